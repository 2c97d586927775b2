"""Vector indexes on real processes: graphs move with their leader, indexes share the nodes' memory, and a lack of it is reported."""

import json
import os
import random
import re
import signal
import urllib.request

import pytest
from harness import raw_http, tables
from harness.cluster import partitions
from harness.vector_tables import point, vector, vector_index
from harness.waiting import DEADLINE_S, wait_until

TABLE, INDEX = "points", "points/near"
LARGE = {"count": 1000, "dimensions": 1024}  # too much for 1 MB, but not for three times that


def load(client, port, count, dimensions):
    """Returns the vectors. A key is a position in that list."""
    tables.create(client, name=TABLE, VectorIndexes=[vector_index(dimensions=dimensions, projection="KEYS_ONLY")])
    draw = random.Random(1)
    vectors = [draw.choices(range(1000), k=dimensions) for _ in range(count)]
    for first in range(0, count, 25):
        request = {"RequestItems": {TABLE: [{"PutRequest": {"Item": point(str(key), *vectors[key])}} for key in range(first, first + 25)]}}
        wait_until(lambda r=request: raw_http.call(port, "BatchWriteItem", r).json() == {"UnprocessedItems": {}}, "it is written")
    return vectors


def nearest_key(client, query):
    results = client.search_vectors(TableName=TABLE, IndexName="near", SearchVector=vector(*query)["L"], TopK=1)["SearchResults"]
    return int(results[0]["Item"]["pk"]["S"])


def admin_page(port, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/{path}", timeout=DEADLINE_S) as response:
        return response.read().decode()


def vector_metrics(cluster, number):
    page = admin_page(cluster.node(number)["admin_port"], "metrics")
    return {name: float(value) for name, value in re.findall(r"^stator_vector_(\S+) (\S+)$", page, re.MULTILINE)}


def memory_problems(port):
    return [one["text"] for one in json.loads(admin_page(port, "problems"))["problems"] if one["kind"] == "vector_memory_low"]


@pytest.mark.parametrize("move", ["drain", "stop", "decommission"])
def test_a_planned_move_takes_the_graph_along(own_cluster, tmp_path, move):
    count = 3000  # its graph is sent in several pieces
    cluster = own_cluster(args=["--vector-graph-min", "100", "--partitions-per-table", "1"])
    vectors = load(cluster.client(attempts=10), cluster.ports()[0], count, dimensions=8)

    def has_graph(number):
        metrics = vector_metrics(cluster, number)
        return (metrics["cached"], metrics["graph_backlog"]) == (count, 0)

    wait_until(lambda: has_graph(cluster.leader_of(INDEX)), "the graph is built")
    cluster.wait_until_whole()
    old = cluster.leader_of(INDEX)
    old_log = tmp_path / "old.log"
    old_log.hardlink_to(cluster.log_path(old))  # the folder of a decommissioned node may be removed
    if move == "stop":
        cluster.down.add(old)
        os.kill(cluster.node(old)["pid"], signal.SIGTERM)
    elif move == "drain":
        cluster.run("drain", old)
    else:
        cluster.add("--zone", cluster.node(old)["zone"])
        cluster.decommission(old)
    new = wait_until(lambda: {cluster.leader_of(INDEX)} - {old}, "another node leads").pop()
    assert has_graph(new)
    assert nearest_key(cluster.client(new, attempts=10), vectors[7]) == 7
    assert vector_metrics(cluster, new)['searches_total{method="graph"}'] >= 1
    # A fast machine would have built a graph by now too, so this checks what the successor had before it led.
    assert re.search(r"vector graphs were handed over .* backlog=0", old_log.read_text())
    if move == "drain":
        cluster.run("undrain", old)
        wait_until(lambda: cluster.leader_of(INDEX) == old, "the balancer has returned the leadership")
        assert has_graph(old) and "vector graphs were handed over" in cluster.log_path(new).read_text()


def test_an_index_splits_and_uses_the_memory_of_all_nodes(own_cluster):
    cluster = own_cluster(args=["--vector-memory", "1MB", "--partitions-per-table", "1"])
    vectors = load(cluster.client(attempts=10), cluster.ports()[0], **LARGE)
    cluster.wait_for(lambda status: {one["leader"] for one in partitions(status, INDEX)} == {1, 2, 3}, "each node leads a part")
    wait_until(lambda: not any(memory_problems(cluster.node(number)["admin_port"]) for number in cluster.numbers), "all parts fit")
    keys = list(range(0, len(vectors), 200))
    wait_until(lambda: [nearest_key(cluster.client(attempts=10), vectors[key]) for key in keys] == keys, "the vectors are found")


@pytest.mark.parametrize("memory", ["0", "1MB"])
def test_a_lack_of_memory_is_a_problem_while_it_lasts(own_server, memory):
    server = own_server(args=["--vector-memory", memory])
    vectors = load(server.client(), server.port, **LARGE)
    problems = wait_until(lambda: memory_problems(server.admin_port), "the problem is reported")
    assert problems == [f"vector index {INDEX} on node 1 does not fit into memory"]
    assert nearest_key(server.client(attempts=10), vectors[7]) == 7
    server.client().delete_table(TableName=TABLE)
    wait_until(lambda: not memory_problems(server.admin_port), "the problem is gone")


def test_more_vector_memory_ends_the_problem(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--vector-memory", "1MB"])
    vectors = load(server.client(), server.port, **LARGE)
    wait_until(lambda: memory_problems(server.admin_port), "the problem is reported")
    server.end()
    server = own_server(data_dir=tmp_path / "data", args=["--vector-memory", "16MB"])
    wait_until(lambda: f"stator_vector_cached {len(vectors)}\n" in admin_page(server.admin_port, "metrics"), "all vectors are cached")
    assert not memory_problems(server.admin_port)


@pytest.mark.parametrize("remedy", ["undrain", "restart"])
def test_a_node_that_returns_ends_the_problem(own_cluster, remedy):
    """The index fits into the memory of three nodes, but not of two."""
    cluster = own_cluster(args=["--vector-memory", "1MB", "--partitions-per-table", "6", "--split-size", "0"])
    load(cluster.client(attempts=10), cluster.ports()[0], count=1400, dimensions=1024)
    ports = [cluster.node(number)["admin_port"] for number in (1, 2)]
    if remedy == "restart":
        cluster.kill(3)
    else:
        cluster.run("drain", 3)
    wait_until(lambda: any(map(memory_problems, ports)), "the problem is reported")
    if remedy == "undrain":
        cluster.run("undrain", 3)
    else:
        cluster.restart(3)
    ports = [cluster.node(number)["admin_port"] for number in cluster.numbers]
    wait_until(lambda: not any(map(memory_problems, ports)), "the problem is gone")


def test_added_nodes_end_the_problem(own_cluster):
    cluster = own_cluster(args=["--vector-memory", "1MB", "--partitions-per-table", "6", "--split-size", "0"])
    load(cluster.client(attempts=10), cluster.ports()[0], count=3000, dimensions=1024)

    def has_problem():
        return any(memory_problems(cluster.node(number)["admin_port"]) for number in cluster.numbers)

    wait_until(has_problem, "the problem is reported")
    # The zones are new, because the planner cannot pass a vector index to another node in its leader's own zone.
    for zone in "xyz":
        cluster.add("--zone", zone)
    cluster.wait_for(lambda status: len({one["leader"] for one in partitions(status, INDEX)} - {None}) == 6, "each node leads a part")
    wait_until(lambda: not has_problem(), "the problem is gone", interval=0.5)
