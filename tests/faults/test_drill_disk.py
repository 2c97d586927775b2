"""Drills on three processes, each with a small disk of its own (ext4 on a loop device) that fills up: first nearly, then to
the last byte. Nothing that was acknowledged may be lost, reads go on, and so do writes once there is room.
"""

import pytest

from harness import raw_http, tables
from harness.drill import Drill
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import during, wait_until

DISK_MIB = 160
RESERVE_MIB = 32
MIB = 1024 * 1024
KEY = {"pk": {"S": "before"}}


@pytest.fixture
def nodes(own_nodes):
    return own_nodes(disk_mib=DISK_MIB, args=["--disk-reserve", str(RESERVE_MIB)])


def put(nodes, table, number):
    """What a write through that node answers."""
    return raw_http.call(nodes.addresses()[number - 1][1], "PutItem", {"TableName": table, "Item": KEY})


@pytest.mark.timeout(900)
def test_a_disk_that_is_nearly_full(nodes, checker, long_run, progress):
    """The leader hands over. If no node has room, writes are refused while what was accepted still fits."""
    drill = Drill(nodes, checker, "disk-nearly-full", progress)
    drill.other_keys.add(KEY["pk"]["S"])
    with drill.running():
        for _ in range(10 if long_run else 1):
            leader = drill.settled_leader()
            assert put(nodes, drill.table, leader).status == 200
            nodes.disks[leader].fill(leave=(RESERVE_MIB - 4) * MIB)
            wait_until(lambda: nodes.leader_of(drill.table) != leader, "a node with room leads")
            drill.wait_for_progress()
            for number in set(nodes.numbers) - {leader}:
                nodes.disks[number].fill(leave=(RESERVE_MIB - 4) * MIB)
            wait_until(lambda: all(nodes.metric(number, "stator_disk_full") for number in nodes.numbers), "no node has room")
            drill.settled_leader()
            refused = put(nodes, drill.table, leader)
            assert refused.status == 503 and int(refused.headers["x-amz-retry-after"]) > 0, refused
            assert nodes.disks[leader].free_bytes() > RESERVE_MIB * MIB / 2
            for number in nodes.numbers:
                read = nodes.client(number).get_item(TableName=drill.table, Key=KEY, ConsistentRead=True)
                assert read["Item"] == KEY
            for disk in nodes.disks.values():
                disk.empty()
            wait_until(lambda: put(nodes, drill.table, leader).status == 200, "writes are taken again")
            nodes.check()
            drill.wait_for_progress()


@pytest.mark.timeout(900)
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_disk_that_is_full(nodes, checker, long_run, progress, role):
    """Something else takes the last byte, again and again. The node waits, and the others go on. With room again it catches up,
    without a restart."""
    drill = Drill(nodes, checker, f"disk-full-{role}", progress, body_bytes=1_000)
    with drill.running():
        for _ in range(10 if long_run else 1):
            leader = drill.settled_leader()
            full = leader if role == "leader" else next(n for n in nodes.numbers if n != leader)

            def fills():
                wait_until(lambda: nodes.disks[full].fill(leave=0) or nodes.leader_of(drill.table) != full, "another node leads")

            drill.around(f"the {role}'s disk is full", fills, 2.0 if long_run else 0)
            for _ in during(3, 0.1):
                nodes.disks[full].fill(leave=0)
            drill.wait_for_progress()
            nodes.disks[full].empty()
            nodes.wait_until_whole()


def test_a_process_alone_with_a_full_disk_goes_on_reading(small_disks, own_server):
    disk = small_disks("disk", DISK_MIB)
    server = own_server(data_dir=disk.folder / "data", args=["--disk-reserve", "0"])
    client = server.client()
    table = tables.create(client)
    client.put_item(TableName=table, Item=KEY)
    disk.fill(leave=0)

    large = {"TableName": table, "Item": KEY | {"body": {"S": "x" * 100_000}}}
    refused = lambda: raw_http.call(server.port, "PutItem", large).status >= 500
    wait_until(refused, "a write that has no room is refused")
    assert client.get_item(TableName=table, Key=KEY, ConsistentRead=True)["Item"]["pk"] == KEY["pk"]
    disk.empty()
    server.kill()
    server.start()
    assert client.get_item(TableName=table, Key=KEY, ConsistentRead=True)["Item"]["pk"] == KEY["pk"]
    client.put_item(TableName=table, Item=KEY)
