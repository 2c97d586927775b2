"""A cluster by hand: `stator serve` with an address for the others, and one `stator cluster init`."""

import json
import socket
import subprocess

import pytest

from harness import raw_http, tables
from harness.owned import ended_after
from harness.ports import free_ports
from harness.server import BINARY, Server
from harness.waiting import DEADLINE_S, wait_until


@pytest.fixture
def serve(request, tmp_path):
    """Starts nodes: serve(their links' ports, their numbers), all told of all links."""
    with ended_after(request) as started:

        def start(links, numbers):
            join = ",".join(f"127.0.0.1:{port}" for port in links)
            for link, number in zip(links, numbers):
                args = ["--node-id", str(number), "--cluster-addr", f"127.0.0.1:{link}", "--join", join, "--zone", f"z{number}"]
                one = Server(data_dir=tmp_path / f"data-{link}", args=args)
                started.append(one)
                one.start()
            return list(started)

        yield start


def init(links):
    peers = ",".join(f"127.0.0.1:{port}" for port in links)
    return subprocess.run(
        [BINARY, "cluster", "init", "--peers", peers], capture_output=True, text=True, timeout=DEADLINE_S
    )


def ready(server):
    return raw_http.request(server.admin_port, "GET", "/readyz", None, {}).status == 200


def wait_until_ready(servers):
    def all_ready():
        for server in servers:
            server.check()
        return all(map(ready, servers))

    wait_until(all_ready, "the nodes are ready")


def test_nodes_wait_until_they_are_made_a_cluster_once(serve):
    links = free_ports(3)
    servers = serve(links, [1, 2, 3])
    assert not any(ready(server) for server in servers)
    done = init(links)
    assert done.returncode == 0 and "is initialised" in done.stdout, done.stdout + done.stderr
    wait_until_ready(servers)
    table = tables.create(servers[0].client())
    servers[1].client().put_item(TableName=table, Item={"pk": {"S": "x"}})
    assert "Item" in servers[2].client().get_item(TableName=table, Key={"pk": {"S": "x"}}, ConsistentRead=True)

    again = init(links)
    assert again.returncode == 0 and "already initialised" in again.stdout
    told = json.loads(raw_http.request(servers[0].admin_port, "GET", "/cluster", None, {}).body)
    assert told["cluster_id"] in done.stdout and told["cluster_id"] in again.stdout
    assert {node["id"]: node["zone"] for node in told["nodes"]} == {1: "z1", 2: "z2", 3: "z3"}

    # Nobody has to be told again after a restart.
    for server in servers:
        assert server.stop() == 0
    for server in servers:
        server.launch()
    wait_until_listening(servers)
    wait_until_ready(servers)
    assert "Item" in servers[0].client().get_item(TableName=table, Key={"pk": {"S": "x"}}, ConsistentRead=True)


def wait_until_listening(servers):
    def listens(server):
        server.check()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", server.admin_port)) == 0

    wait_until(lambda: all(map(listens, servers)), "the admin ports are open")


def test_several_clusters_are_not_made_one(serve):
    links = free_ports(3)
    for number, link in enumerate(links, 1):
        servers = serve([link], [number])  # a node that knew of the others would join the first cluster
        assert init([link]).returncode == 0
    wait_until_ready(servers)
    refused = init(links)
    assert refused.returncode == 1 and "two clusters cannot be merged" in refused.stderr
    assert len(refused.stderr.splitlines()) == 1


def test_two_nodes_of_one_number_are_refused(serve):
    links = free_ports(3)
    servers = serve(links, [1, 2, 1])
    refused = init(links)
    assert refused.returncode == 1 and "are both node 1" in refused.stderr
    assert not any(ready(server) for server in servers)
