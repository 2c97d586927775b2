"""Replicas that cannot do their part: every part of the cluster draws the same conclusion, and the planner does not wait for them."""

import random
import urllib.error
import urllib.request

import pytest
from harness import commands, tables
from harness.previous_release import previous_release
from harness.server import BINARY
from harness.waiting import DEADLINE_S, wait_until

MIB = 1 << 20
BODY = {"B": random.Random(1).randbytes(MIB // 4)}  # it cannot be compressed


def put(client, table, keys):
    for key in keys:
        client.put_item(TableName=table, Item={"pk": {"S": str(key)}, "body": BODY})


def partitions_of(nodes, number, table):
    return next(one["partitions"] for one in nodes.says(number)["tables"] if one["name"] == table)


def is_caught_up(nodes, number):
    try:
        with urllib.request.urlopen(nodes.endpoint(number, "admin_port") + "/caught-up", timeout=DEADLINE_S):
            return True
    except urllib.error.HTTPError:
        return False


def test_a_paused_replica_is_reported_and_moves_to_a_new_node(own_nodes):
    nodes = own_nodes(disk_mib=500, memory_mib=512, spares=1, args=["--disk-reserve", "48", "--cores", "4"])
    nodes.spares[0].zone = nodes.places[2].zone
    client = nodes.client(1, attempts=12)
    table = tables.create(client)
    nodes.wait_until_whole()
    wait_until(lambda: is_caught_up(nodes, 3), "node 3 has caught up")
    nodes.disks[3].fill(leave=12 * MIB)
    wait_until(lambda: nodes.metric(3, "stator_disk_full") and nodes.leader_of(table) != 3, "node 3 is full, and does not lead")
    put(client, table, range(8))  # too few entries to count as a lag on a disk with room

    paused = [{"node": 3, "condition": "paused"}]
    for number in nodes.numbers:
        wait_until(lambda n=number: partitions_of(nodes, n, table)[0].get("outdated") == paused, nodes.log_tail)
        wait_until(lambda n=number: nodes.metric(n, "stator_partitions_under_replicated") == 1, "the alert's metric counts it")
    wait_until(lambda: not is_caught_up(nodes, 3), "node 3 fails /caught-up")
    wait_until(lambda: all(nodes.says(number).get("can_lose") == "only node 3" for number in nodes.numbers), "all nodes discount it")
    assert "Item" in nodes.client(3, attempts=10).get_item(TableName=table, Key={"pk": {"S": "7"}})
    peers = ["--peers", ",".join(place.link_address for place in nodes.places)]
    other = str(3 - nodes.leader_of(table))
    assert "because node 3 has a full disk" in commands.run("cluster", "drain", other, *peers).stdout
    assert commands.run("cluster", "undrain", other, *peers).returncode == 0

    spare = nodes.add()
    wait_until(lambda: sorted(partitions_of(nodes, 1, table)[0]["replicas"]) == [1, 2, spare], lambda: str(nodes.says(1)))
    nodes.kill(2)
    put(client, table, ["after"])  # it needs the new replica
    assert len(tables.scan_all(client, table, ConsistentRead=True, ProjectionExpression="pk")) == 9


@pytest.mark.timeout(2 * 3600)  # The first run builds the previous release.
def test_an_upgrade_from_the_previous_release_works_with_a_paused_replica(own_nodes):
    nodes = own_nodes(binary=previous_release(), disk_mib=500, memory_mib=512, args=["--disk-reserve", "48"])
    table = tables.create(nodes.client(1))
    nodes.wait_until_whole()
    nodes.disks[3].fill(leave=12 * MIB)
    wait_until(lambda: nodes.metric(3, "stator_disk_full") and nodes.leader_of(table) != 3, "node 3 is full, and does not lead")
    put(nodes.client(1, attempts=12), table, range(8))

    nodes.binary = str(BINARY)
    for number in (1, 3, 2):
        nodes.terminate(number)
        nodes.restart(number)
        for writer in nodes.numbers:
            client, key = nodes.client(writer, attempts=12), f"{number}-{writer}"
            put(client, table, [key])
            assert "Item" in client.get_item(TableName=table, Key={"pk": {"S": key}})
    wait_until(lambda: partitions_of(nodes, 1, table)[0].get("outdated") == [{"node": 3, "condition": "paused"}], nodes.log_tail)

    nodes.disks[3].empty()
    wait_until(lambda: is_caught_up(nodes, 3), "node 3 has caught up")
    nodes.kill(1)
    put(nodes.client(3, attempts=12), table, ["after"])
    assert len(tables.scan_all(nodes.client(3, attempts=12), table, ConsistentRead=True, ProjectionExpression="pk")) == 18


def test_a_partition_splits_for_its_size_while_a_node_is_down(own_nodes):
    nodes = own_nodes(args=["--split-size", "1"])
    client = nodes.client(1, attempts=12)
    table = tables.create(client)
    nodes.wait_until_whole()
    nodes.kill(3)
    for key in range(100):  # the leader now reports a lag
        client.put_item(TableName=table, Item={"pk": {"S": f"small-{key}"}})
    put(client, table, range(6))
    wait_until(lambda: len(partitions_of(nodes, 1, table)) > 1, lambda: str(nodes.says(1)))

    nodes.restart(3)
    nodes.wait_until_whole()
    nodes.kill(2)
    put(client, table, range(6, 10))
    assert len(tables.scan_all(client, table, ConsistentRead=True, ProjectionExpression="pk")) == 110
