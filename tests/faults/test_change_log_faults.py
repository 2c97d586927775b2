"""The files of stream records have the safeguards of the rest of a store: a failed write ends the node, the scrub reads them, and
a rebuild copies them in bounded memory."""

import shutil

import pytest
from harness import counted_writes
from harness.file_damage import error_lines, flip, garble
from harness.nodes import Place
from harness.regions import client_of
from harness.server import _status_bytes
from harness.waiting import DEADLINE_S, wait_until

MIB = 1024 * 1024
LARGE_BYTES = 390_000
STORE_FAILED = 3  # the exit code


def change_files(folder):
    return sorted((folder / "stores/0/changes").glob("*-*-*"))


def port_of(nodes, number):
    return nodes.addresses()[number - 1][1]


def check_stream_through(nodes, number, table):
    streams = client_of(f"http://127.0.0.1:{port_of(nodes, number)}", "us-east-1", "dynamodbstreams", attempts=8)
    counted_writes.check_stream(nodes.client(number, attempts=8), streams, table)


def test_a_leader_that_cannot_write_stream_records_exits_and_its_peers_take_over(small_disks, own_nodes, tmp_path):
    disks = {number: small_disks(f"disk-{number}", 64) for number in (1, 2, 3)}
    nodes = own_nodes([Place(tmp_path / f"node-{number}", args=["--disk-reserve", "0"]) for number in disks])
    # Only the change logs are on the small disks, so that no other file can be the first to fail.
    nodes.terminate(*nodes.numbers)
    for number, disk in disks.items():
        changes = tmp_path / f"node-{number}/stores/0/changes"
        changes.mkdir(exist_ok=True)
        changes.symlink_to(shutil.move(changes, disk.folder))
    nodes.restart(*nodes.numbers)
    table = counted_writes.create(nodes.client(attempts=8), port_of(nodes, 1), LARGE_BYTES)
    counted_writes.count(port_of(nodes, 1), table, 3)
    nodes.wait_until_whole()
    leader = nodes.leader_of(table)
    other = leader % 3 + 1

    disks[leader].fill(leave=0)
    nodes.down.add(leader)
    acknowledged = 3
    while "No space left" not in nodes.log(leader):
        assert acknowledged < 30, "the leader does not notice that its disk is full"
        acknowledged += counted_writes.try_to_count(port_of(nodes, other), table)
        nodes.check()
    assert nodes.processes[leader].wait(DEADLINE_S) == STORE_FAILED
    assert "stores/0/changes" in error_lines(nodes.log(leader))
    wait_until(lambda: counted_writes.try_to_count(port_of(nodes, other), table), "the peers take writes")

    disks[leader].empty()
    nodes.restart(leader)
    nodes.wait_until_whole()
    assert counted_writes.counter(nodes.client(leader, attempts=8), table) > acknowledged
    for number in nodes.numbers:
        check_stream_through(nodes, number, table)


@pytest.mark.timeout(1800)
def test_a_node_is_rebuilt_with_a_large_stream_inside_its_memory(own_nodes, tmp_path, long_run, request, progress):
    stream_mib, memory_mib = (2048, 256) if long_run else (150, 128)
    nodes = own_nodes([Place(tmp_path / f"node-{number}", args=["--memory", f"{memory_mib}MB"]) for number in (1, 2, 3)])
    table = counted_writes.create(nodes.client(attempts=8), port_of(nodes, 1), LARGE_BYTES)
    leader = nodes.leader_of(table)
    counted_writes.count(port_of(nodes, leader), table, stream_mib * MIB // (2 * LARGE_BYTES) + 1)
    new = nodes.leader_of(table) % 3 + 1
    folder = tmp_path / f"node-{new}"
    nodes.kill(new)
    shutil.rmtree(folder)
    nodes.launch(new)

    def has_the_stream():
        nodes.check()
        return nodes.ready(new) and nodes.metric(new, "stator_stream_log_bytes") >= (stream_mib - 16) * MIB

    wait_until(has_the_stream, "the new node has copied the stream", 600)
    nodes.wait_until_whole(300)
    assert "installing a snapshot" in nodes.log(new), "the Raft log was not cut"
    peak_mib = _status_bytes(nodes.processes[new].pid, "VmHWM") / MIB
    progress(f"{stream_mib} MiB of stream records were copied with at most {peak_mib:.0f} of {memory_mib} MiB of memory")
    assert peak_mib < memory_mib or request.config.getoption("--any-memory")
    check_stream_through(nodes, new, table)
    nodes.end()
    for place in nodes.places:
        shutil.rmtree(place.folder)  # pytest would keep gigabytes


@pytest.mark.parametrize("damage", [flip, lambda path, at: garble(path, at, 100)], ids=["one-bit", "many-bytes"])
def test_the_scrub_names_a_damaged_file(own_server, tmp_path, damage):
    server = own_server(data_dir=tmp_path / "data", args=["--scrub-rate", "1000"])
    table = counted_writes.create(server.client(), server.port, 200)
    counted_writes.count(server.port, table, 50)
    assert server.stop() == 0
    server.start()  # each run of the process begins a file
    counted_writes.count(server.port, table, 50)
    assert server.stop() == 0
    oldest = change_files(tmp_path / "data")[0]
    damage(oldest, oldest.stat().st_size // 2)

    # A start does not read old files, and nobody reads the stream. The scrub's first pass begins at once.
    server.start()
    wait_until(lambda: oldest.name in error_lines(server.log_path.read_text()), "the log names the file")
    wait_until(lambda: server.metric("stator_storage_damage_total") > 0, "the damage is counted")
