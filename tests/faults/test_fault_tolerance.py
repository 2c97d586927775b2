"""A cluster knows what it can lose and tells its operator, and neither a repair nor an old build makes things worse."""

import base64
import json
import os
import re
import shutil
import socket
import subprocess

import pytest
from harness import raw_http, tables
from harness.commands import run
from harness.nodes import Place
from harness.server import BINARY
from harness.waiting import DEADLINE_S, during, wait_until
from harness.wall_clock import WallClock

MIB = 1024 * 1024
NEXT_BUILD = {"STATOR_TEST_FORMAT_MAX": "99"}


def build():
    return run("--version").stdout.split()[1]


def status_of(nodes, *words):
    return run("cluster", "status", "--admin", f"http://127.0.0.1:{nodes.places[0].admin_port}", *words)


def test_status_and_drain_say_what_can_be_lost(own_cluster):
    cluster = own_cluster()
    tables.create(cluster.client())
    cluster.wait_for(lambda status: status["healthy"] and status["can_lose"] == "any one node or zone", "all is well")
    assert len(re.findall(rf" \d+% +\S+ +{re.escape(build())}$", cluster.run("status").stdout, re.MULTILINE)) == 3
    assert "warning" not in cluster.run("drain", 2).stdout
    cluster.kill(3)
    cluster.wait_for(lambda status: status["can_lose"] == "no node", "the loss is noticed")
    warning = "do not stop node 2 now: the metadata and 1 partition would have no majority, because node 3 is down"
    wait_until(lambda: warning in cluster.run("drain", 2).stdout, "drain warns")


def test_a_fourth_node_gets_replicas_after_a_pause_and_its_zone_can_be_lost(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "2"])
    tables.create(cluster.client())
    cluster.run("pause-moves")
    cluster.add("--zone", "c")
    assert "warning" not in cluster.rolling_restart().stderr
    assert cluster.wait_until_whole()["nodes"][3]["replicas"] == 0
    assert "notice    moves are paused" in cluster.run("status").stdout
    waits = re.compile(r"^planner   not moving partition .* to node 4 to even out the nodes, because moves are paused", re.MULTILINE)
    wait_until(lambda: waits.search(cluster.run("status").stdout), lambda: cluster.run("status").stdout, interval=0.3)
    cluster.run("resume-moves")
    cluster.wait_for(lambda status: status["nodes"][3]["replicas"] and status["healthy"] and not status["critical_zones"], "it moved")
    cluster.kill(3, 4)
    tables.create(cluster.client(attempts=10))


def test_a_node_that_keeps_crashing_is_reported_until_it_is_restarted(own_cluster):
    cluster = own_cluster()
    for _ in range(6):
        cluster.kill(3)
        cluster.restart(3)
    assert re.search(r"node 3 has crashed \d times in a row", cluster.run("status", "--check", code=1).stdout)
    cluster.restart(3)
    cluster.wait_for(lambda status: status["healthy"], "the crashes are forgotten")


@pytest.mark.parametrize("bulk", ["items", "stream"])
def test_a_replica_is_rebuilt_only_once_it_fits(small_disks, own_nodes, tmp_path, bulk):
    disk = small_disks("disk", 200)
    folders = [tmp_path / "node-1", tmp_path / "node-2", tmp_path / "node-3", disk.folder / "node"]
    args = ["--disk-reserve", "16", "--replace-dead-after", "5"]
    nodes = own_nodes([Place(folder, tmp_path / f"{n}.log", args=args) for n, folder in enumerate(folders)])
    client = nodes.client(attempts=10)
    stream = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}} if bulk == "stream" else {}
    table = tables.create(client, **stream)
    disk.fill(leave=32 * MIB)
    for key in [0] * 96 if stream else range(64):
        client.put_item(TableName=table, Item={"pk": {"S": str(key)}, "value": {"B": os.urandom(MIB // 4)}})
    nodes.kill(3)
    missing = re.compile(r"no room for 1 replica: the disks lack about \d+ MB on node 4")
    wait_until(lambda: missing.search(status_of(nodes).stdout), lambda: status_of(nodes).stdout, interval=0.3)
    assert nodes.says(1)["tables"][0]["partitions"][0]["replicas"] == [1, 2, 3]
    client.put_item(TableName=table, Item={"pk": {"S": "meanwhile"}})
    disk.empty()
    wait_until(lambda: nodes.says(1).get("critical_nodes") == [], lambda: status_of(nodes).stdout, interval=0.3)


def test_a_restore_does_not_begin_on_a_disk_that_is_too_small(small_disks, own_nodes, tmp_path):
    folders = [tmp_path / "node-1", tmp_path / "node-2", tmp_path / "node-3", small_disks("disk", 70).folder / "node"]
    args = ["--disk-reserve", "12", "--archive", str(tmp_path / "archive")]
    nodes = own_nodes([Place(folder, tmp_path / f"{n}.log", args=args) for n, folder in enumerate(folders)])
    client = nodes.client(attempts=10)
    table = tables.create(client)
    for key in range(128):
        client.put_item(TableName=table, Item={"pk": {"S": str(key)}, "value": {"B": os.urandom(MIB // 4)}})
    wait_until(lambda: client.describe_table(TableName=table)["Table"]["ItemCount"] == 128, "the size is known")
    backup = client.create_backup(TableName=table, BackupName="all")["BackupDetails"]["BackupArn"]
    wait_until(lambda: client.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "the backup is complete")
    client.restore_table_from_backup(TargetTableName="restored", BackupArn=backup)

    def is_restored():
        assert all(one["partitions"][0]["replicas"] == [1, 2, 3] for one in nodes.says(1)["tables"])
        return client.describe_table(TableName="restored")["Table"]["TableStatus"] == "ACTIVE"

    wait_until(is_restored, "the restore is complete")


def test_a_node_where_a_copy_ran_out_of_room_is_not_chosen_forever(small_disks, own_nodes, tmp_path):
    """Node 4 is preferred for its zone. Its disk is full only during the copy, as if the estimated size had been too low."""
    disk = small_disks("disk", 300)
    folders = [disk.folder / "node" if n == 4 else tmp_path / f"node-{n}" for n in range(1, 6)]
    args = ["--disk-reserve", "64", "--replace-dead-after", "5"]
    nodes = own_nodes([Place(folder, tmp_path / f"{n}.log", args=args, zone="abccb"[n]) for n, folder in enumerate(folders)])
    table = tables.create(nodes.client(attempts=10))

    def replicas():
        return sorted(nodes.says(1)["tables"][0]["partitions"][0]["replicas"])

    # The copy has to be a snapshot. With an SDK's request ids, the leader would keep its log and replay that.
    port = nodes.places[nodes.leader_of(table) - 1].port
    for key in range(160):
        item = {"pk": {"S": str(key)}, "value": {"B": base64.b64encode(os.urandom(MIB // 4)).decode()}}
        assert raw_http.call(port, "PutItem", {"TableName": table, "Item": item}).status == 200
    room = 160 * MIB  # enough for the reserve and the copy, but not for a margin of the copy's size as well
    disk.fill(leave=room)
    assert replicas() == [1, 2, 3]
    nodes.kill(3)

    wait_until(lambda: disk.free_bytes() < room - 2 * MIB, "the copy to node 4 begins", interval=0.001)
    nodes.pause(4)
    disk.fill(leave=90 * MIB)
    nodes.resume(4)
    wait_until(lambda: replicas() == [1, 2, 5], lambda: status_of(nodes).stdout, interval=0.3)
    assert "refused a snapshot" in nodes.log_path(4).read_text()

    nodes.pause(4)  # so that it cannot report the empty disk
    disk.empty()
    disk.fill(leave=room)
    nodes.resume(4)
    for _ in during(15, 0.3):
        assert replicas() == [1, 2, 5]
    logs = nodes.log_path(1).read_text() + nodes.log_path(2).read_text()
    assert len(set(re.findall(r"partition 1: sending a snapshot to replica (\d+)", logs))) == 2  # to node 4, and then to node 5

    # This shows that nothing but the lack of room kept the replica away.
    disk.empty()
    wait_until(lambda: replicas() in ([1, 2, 4], [1, 4, 5]), lambda: status_of(nodes).stdout, interval=0.3)
    nodes.check()


def test_an_emptied_node_copies_only_what_fits(small_disks, own_nodes, tmp_path):
    """The partitions are small, so they are copied by replaying their logs."""
    disk = small_disks("disk", 200)
    folders = [tmp_path / "node-1", tmp_path / "node-2", disk.folder / "node"]
    args = ["--disk-reserve", "8"]
    nodes = own_nodes([Place(folder, tmp_path / f"{n}.log", args=args) for n, folder in enumerate(folders)], partitions_per_table=12)
    client = nodes.client(attempts=10)
    table = tables.create(client)
    nodes.kill(3)
    for key in range(160):
        client.put_item(TableName=table, Item={"pk": {"S": str(key)}, "value": {"B": os.urandom(MIB // 4)}})
    shutil.rmtree(folders[2])
    disk.fill(leave=45 * MIB)
    nodes.launch(3)

    def has_copied_some():
        status = status_of(nodes).stdout
        return re.search(r"no room for \d+ replicas: the disks lack about \d+ MB on node 3", status) and re.search(r"rebuilding, [3-9] of", status)

    wait_until(has_copied_some, lambda: status_of(nodes).stdout, interval=0.3)
    for _ in during(5, 0.2):
        assert shutil.disk_usage(disk.folder).free > 2 * MIB
        nodes.check()
    disk.empty()
    wait_until(lambda: nodes.says(1).get("critical_nodes") == [], lambda: status_of(nodes).stdout, interval=0.3)


def test_a_replica_that_no_longer_fits_an_emptied_node_goes_elsewhere(small_disks, own_nodes, tmp_path):
    disk = small_disks("disk", 200)
    folders = [tmp_path / "node-1", tmp_path / "node-2", disk.folder / "node", tmp_path / "node-4"]
    nodes = own_nodes([Place(folder, tmp_path / f"{n}.log", args=["--disk-reserve", "16"]) for n, folder in enumerate(folders)])
    client = nodes.client(attempts=10)
    table = tables.create(client)
    nodes.kill(3)
    for key in range(96):
        client.put_item(TableName=table, Item={"pk": {"S": str(key)}, "value": {"B": os.urandom(MIB // 4)}})
    shutil.rmtree(folders[2])
    disk.fill(leave=45 * MIB)
    assert nodes.says(1)["tables"][0]["partitions"][0]["replicas"] == [1, 2, 3]
    nodes.launch(3)
    wait_until(lambda: nodes.says(1)["tables"][0]["partitions"][0]["replicas"] == [1, 2, 4], lambda: status_of(nodes).stdout)


def test_a_certificate_is_a_notice_before_it_expires_and_a_problem_afterwards(own_nodes, tmp_path):
    certs, clock = tmp_path / "certs", WallClock(tmp_path, 1)
    assert run("cluster", "certs", "--out", certs, "--days", "2").returncode == 0
    args = ["--cluster-tls", "required", "--cluster-certs", str(certs)]
    places = [Place(tmp_path / f"node-{n}", args=args, environment=clock.environment()) for n in (1, 2, 3)]
    nodes = own_nodes(places, init_args=["--certs", certs])
    wait_until(lambda: status_of(nodes, "--check").returncode == 0, lambda: status_of(nodes).stdout)
    assert "notice    the cluster certificate of node 2 expires on" in status_of(nodes).stdout
    clock.set("+3d")
    problems = json.loads(status_of(nodes, "-o", "json").stdout)["problem_details"]
    assert [one["blocks_restarts"] for one in problems if one["kind"] == "certificate_expired"] == [True] * 3


def test_a_folder_of_a_later_build_is_refused_and_left_as_it_is(own_server, tmp_path):
    folder = tmp_path / "data"
    later = own_server(data_dir=folder, env=os.environ | NEXT_BUILD)
    table = tables.create(later.client())
    later.stop()

    def contents():
        return {path: path.read_bytes() for path in (folder / "stores").rglob("*") if path.is_file()}

    before = contents()
    for command in (later.command(), [BINARY, "repair", "--data-dir", folder]):
        refused = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        assert refused.returncode == 1 and f"run Stator {build()} or later" in refused.stderr, refused.stderr
    assert contents() == before
    needs = folder / "stores/NEEDS"
    needs.write_text("1" + needs.read_text())  # damage must not lock out the right build
    assert own_server(data_dir=folder, env=os.environ | NEXT_BUILD).client().list_tables()["TableNames"] == [table]
    assert needs.read_bytes() == before[needs]


def test_a_cluster_needs_the_later_build_only_once_it_is_finalized(own_cluster):
    cluster = own_cluster()
    this_build = {"STATOR_TEST_FORMAT_MAX": cluster.run("finalize-version").stdout.split()[-1]}
    for environment in (NEXT_BUILD, this_build, NEXT_BUILD):
        cluster.rolling_restart(os.environ | environment)
    cluster.run("finalize-version")
    needs = cluster.node_folder(2) / "stores/NEEDS"
    wait_until(lambda: needs.exists() and needs.read_text().startswith("99\n"), "the folder records the format")
    cluster.kill(2)
    cluster.env = os.environ | this_build
    assert f"run Stator {build()} or later" in cluster.run("restart", 2, code=1).stderr


def test_the_launcher_restarts_an_emptied_node_whose_port_was_taken(own_cluster):
    cluster = own_cluster()
    tables.create(cluster.client())
    cluster.wait_until_whole()
    cluster.kill(3)
    shutil.rmtree(cluster.node_folder(3))
    with socket.create_server(("127.0.0.1", cluster.node(3)["link_port"])):
        cluster.restart(3)
    cluster.wait_until_whole()


def test_a_decommission_warns_and_finishes_while_the_other_node_of_the_zone_is_down(own_cluster):
    cluster = own_cluster(nodes=5, args=["--partitions-per-table", "2"])
    tables.create(cluster.client())
    cluster.wait_until_whole()
    cluster.kill(4)
    assert "warning: some partitions get two replicas in one zone" in cluster.decommission(1).stderr
    cluster.restart(4)
    cluster.wait_for(lambda status: status["healthy"] and not status["critical_zones"], "every zone has its replicas again")
