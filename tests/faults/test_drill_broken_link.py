"""One link between three processes stays broken. Every node serves, status names the link, and histories stay linearizable."""

import subprocess

import pytest
from harness import tables
from harness.drill import Drill, settled_leader
from harness.nodes import Place
from harness.server import BINARY
from harness.waiting import DEADLINE_S, during, wait_until

FAULTS = {
    "the leader's packets to one node vanish": lambda network, leader, other: network.drop(leader, other),
    "one node's packets to the leader vanish": lambda network, leader, other: network.drop(other, leader),
    "a link of the leader loses packets": lambda network, leader, other: network.lose_between(leader, other, 40),
}


@pytest.fixture
def nodes(network, own_nodes, tmp_path):
    """They require TLS of each other."""
    certs = tmp_path / "certs"
    subprocess.run([BINARY, "cluster", "certs", "--out", certs], check=True, capture_output=True)
    ports = {"port": 8000, "admin_port": 8100, "link_port": 8200}
    tls = ["--cluster-certs", str(certs), "--cluster-tls", "required"]
    places = [
        Place(tmp_path / f"node-{number}", host=network.host(number), **ports, before=network.within(number), args=list(tls))
        for number in network.numbers
    ]
    return own_nodes(places, init_args=["--certs", str(certs)])


def wait_for_status(nodes, line):
    place = nodes.places[0]
    command = [BINARY, "cluster", "status", "--admin", f"http://{place.host}:{place.admin_port}"]

    def status():
        return subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False).stdout

    wait_until(lambda: status().count(line) == 1, lambda: f"status says once: {line}\n{status()}", interval=0.3)


@pytest.mark.timeout(3600)
def test_every_node_serves(nodes, network, checker, long_run, progress):
    drill = Drill(nodes, checker, "broken-link", progress, rate=50, clients=6)

    def break_link(what, turn):
        leader = drill.settled_leader()
        # The links take turns, because one that fails again at once is bypassed for longer.
        other, relay = sorted(set(nodes.numbers) - {leader}, reverse=turn % 2 == 1)
        drill.around(what, lambda: FAULTS[what](network, leader, other), 0)
        link = f"the link between node {min(leader, other)} and node {max(leader, other)}"
        wait_for_status(nodes, f"{link} is broken or loses packets; node {relay} relays")
        wait_until(lambda: nodes.metric(other, f'stator_peer_relayed{{peer="{leader}"}}') == 1, "the metric names the peer")
        for number in nodes.numbers:
            client, item = nodes.client(number), {"pk": {"S": f"{what} {number}"}}
            drill.other_keys.add(item["pk"]["S"])
            client.put_item(TableName=drill.table, Item=item)
            assert client.get_item(TableName=drill.table, Key=item, ConsistentRead=True)["Item"] == item
        drill.wait_for_progress(100)
        network.heal()
        wait_for_status(nodes, "health    ok")

    with drill.running():
        for turn, what in enumerate(list(FAULTS) * (10 if long_run else 1)):
            break_link(what, turn)


def test_a_link_that_drops_only_large_packets_stays_bypassed(nodes, network):
    table = tables.create(nodes.client())
    leader = settled_leader(nodes, table)
    other = leader % 3 + 1
    network.drop_large(leader, other)
    client = nodes.client(leader)

    def relayed():
        client.put_item(TableName=table, Item={"pk": {"S": "large"}, "body": {"B": bytes(range(256)) * 20}})
        return nodes.metric(leader, f'stator_peer_relayed{{peer="{other}"}}') == 1

    wait_until(relayed, "the link is bypassed", interval=0.3)
    # A link that works is used again after 3 s.
    assert all(relayed() for _ in during(5, 0.3))


def test_a_node_that_accepts_plain_connections_does_not_relay_for_nodes_that_require_tls(nodes, network):
    nodes.kill(2)
    nodes.places[1].args[-1] = "optional"
    nodes.launch(2)
    wait_until(lambda: nodes.metric(1, 'stator_peer_connected{peer="2"}') == 1, "node 2 is connected")
    network.cut(1, 3)
    wait_until(lambda: nodes.metric(1, 'stator_peer_connected{peer="3"}') == 0, "node 3 is lost")
    for _ in during(1.5, 0.1):
        assert nodes.metric(1, 'stator_peer_connected{peer="3"}') == 0
