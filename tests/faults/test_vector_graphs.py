"""Graphs of vector indexes on real processes: they survive restarts and key rotations, and answers stay right without them."""

import contextlib
import math
import os
import random
import urllib.request

import pytest
from harness import raw_http, tables
from harness.cluster import partitions
from harness.seeds import chosen_seed
from harness.vector_tables import point, vector, vector_index
from harness.waiting import DEADLINE_S, wait_until

COUNT, DIMENSIONS = 2000, 4
GRAPHS = ["--vector-graph-min", "100"]


class Points:
    def __init__(self, client, port):
        self.random = random.Random(str(chosen_seed()))
        self.table = "points"
        tables.create(client, name=self.table, VectorIndexes=[vector_index(dimensions=DIMENSIONS)])
        self.model = {}
        self.replace(port, COUNT)

    def draw(self):
        return [self.random.randrange(10_000) for _ in range(DIMENSIONS)]

    def replace(self, port, count):
        for first in range(0, count, 25):
            batch = {str(number): self.draw() for number in range(first, first + 25)}
            request = {"RequestItems": {self.table: [{"PutRequest": {"Item": point(key, *at)}} for key, at in batch.items()]}}
            done = {"UnprocessedItems": {}}
            wait_until(lambda r=request, done=done: raw_http.call(port, "BatchWriteItem", r).json() == done, "it is written")
            self.model |= batch

    def are_found(self, client):
        """Each score must be of the item's current vector, and the recall at least 0.97."""
        found = 0
        for _ in range(20):
            query = self.draw()
            distances = {key: math.dist(query, at) for key, at in self.model.items()}
            results = client.search_vectors(TableName=self.table, IndexName="near", SearchVector=vector(*query)["L"], TopK=10)
            scores = {result["Item"]["pk"]["S"]: result["Score"] for result in results["SearchResults"]}
            if len(scores) != 10 or scores != pytest.approx({key: distances[key] for key in scores}):
                return False
            found += len(scores.keys() & set(sorted(distances, key=distances.get)[:10]))
        return found >= 194


def scrape(admin_port):
    with urllib.request.urlopen(f"http://127.0.0.1:{admin_port}/metrics", timeout=DEADLINE_S) as response:
        return response.read()


def searches(server, method):
    return server.metric(f'stator_vector_searches_total{{method="{method}"}}')


def wait_for_graph(server):
    wait_until(lambda: server.metric("stator_vector_cached") == COUNT, "the vectors are loaded")
    wait_until(lambda: server.metric("stator_vector_graph_backlog") == 0, "it is built")  # sanitizers slow it down a lot


def test_a_graph_is_saved_encrypted_and_goes_with_its_table(own_server, tmp_path):
    key = tmp_path / "master.key"
    key.touch(0o600)
    key.write_text(os.urandom(32).hex() + "\n")
    server = own_server(data_dir=tmp_path / "data", args=[*GRAPHS, "--encrypt-data", "on", "--master-key", f"file:{key}"])
    points = Points(server.client(), server.port)
    wait_for_graph(server)
    assert server.stop() == 0
    (file,) = tmp_path.rglob("*.graph")
    saved = file.read_bytes()
    assert b"stgraph" not in saved

    server.start()
    wait_for_graph(server)
    assert points.are_found(server.client()) and searches(server, "graph") >= 10
    assert server.stop() == 0
    assert file.read_bytes() == saved, "the graph was built again"

    key.write_text(os.urandom(32).hex() + "\n" + key.read_text())
    server.start()
    wait_until(lambda: file.read_bytes() != saved, "the file has the new key")
    points.replace(server.port, 400)
    server.kill()
    server.start()
    wait_for_graph(server)
    wait_until(lambda: points.are_found(server.client()), "the index has the new vectors")
    assert server.metric("stator_storage_damage_total") == 0

    server.client().delete_table(TableName=points.table)
    wait_until(lambda: not file.exists() and server.metric("stator_vector_memory_bytes") == 0, "the graph is gone")


@pytest.mark.parametrize("memory", ["0", "1MB"])
def test_what_does_not_fit_is_searched_on_disk(own_server, memory):
    server = own_server(args=[*GRAPHS, "--vector-memory", memory])
    points = Points(server.client(), server.port)
    if memory != "0":
        points.replace(server.port, 3 * COUNT)
        wait_until(lambda: server.metric("stator_vector_uncached_partitions") == 1, "some vectors have left the memory")
        wait_until(lambda: "raise --vector-memory" in server.log_path.read_text(), "the log names the remedy")
    wait_until(lambda: points.are_found(server.client()), "the index has the vectors")
    assert searches(server, "disk") >= 20 and server.metric("stator_vector_memory_bytes") <= (0 if memory == "0" else 2**20)
    assert memory == "0" or server.metric("stator_vector_cached") > COUNT


def test_waiting_searches_leave_memory_for_other_requests(own_server):
    """The components are long, so the dimensions alone do not tell what a search holds."""
    server = own_server(args=["--vector-memory", "0", "--cores", "1", "--memory", "256MB"])
    client = server.client(attempts=10)
    table, other = tables.create(client, VectorIndexes=[vector_index(dimensions=4096)]), tables.create(client)
    for number in range(400):
        assert raw_http.call(server.port, "PutItem", {"TableName": table, "Item": point(str(number), *[number] * 4096)}).status == 200
    search = {"TableName": table, "IndexName": "near", "SearchVector": vector(*["0." + "3" * 36] * 4096)["L"], "TopK": 1}
    request = raw_http.request_bytes("SearchVectors", search)
    # A body of this size is parsed on the same thread as the searches, so unparsed searches do not pile up.
    get = raw_http.encode({"TableName": other, "Key": {"pk": {"S": "a"}}}).ljust(70_000)
    with contextlib.ExitStack() as stack:
        for _ in range(300):
            stack.enter_context(raw_http.connect(server.port)).sendall(request)
            assert raw_http.call(server.port, "GetItem", get).status == 200
        assert raw_http.call(server.port, "PutItem", {"TableName": other, "Item": point("a", *[1] * 20_000)}).status == 200
    wait_until(lambda: raw_http.call(server.port, "SearchVectors", search).status == 200, "searches are admitted again")
    client.delete_table(TableName=table)


def test_answers_stay_right_through_a_split_and_a_failover(own_cluster):
    cluster = own_cluster(args=GRAPHS)
    points = Points(cluster.client(attempts=10), cluster.ports()[0])
    index = f"{points.table}/near"
    for _ in range(2):  # the second time, half of the graph is replaced
        wait_until(lambda: points.are_found(cluster.client(attempts=10)), "the index has the vectors")
        points.replace(cluster.ports()[0], COUNT // 2)
    ports = [cluster.node(number)["admin_port"] for number in (1, 2, 3)]
    wait_until(lambda: all(b"\nstator_index_marks_waiting 0\n" in scrape(port) for port in ports), "the index has caught up")
    wait_until(lambda: points.are_found(cluster.client(attempts=10)), "the index has the vectors")  # an election resets that metric
    before = len(partitions(cluster.status(), index))
    cluster.run("split", index)
    assert points.are_found(cluster.client(attempts=10))
    cluster.wait_for(lambda status: len(partitions(status, index)) > before, "the index has split")
    leader = cluster.leader_of(index)
    cluster.kill(leader)
    assert points.are_found(cluster.client(leader % 3 + 1, attempts=10))
