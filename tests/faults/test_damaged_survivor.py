"""`stator cluster recover` when the only folder that is left is damaged too: it goes on, and reports what is lost."""

import shutil

import pytest
from harness import counted_writes
from harness.cluster import wait_until_applied
from harness.encryption import ENCRYPTED
from harness.file_damage import garble, names
from harness.repair import RECENT_CHANGES, STREAM_RECORDS, losses
from harness.request_timeout import short_request_timeout  # noqa: F401

SURVIVOR = 3
# So many large writes that the Raft log is cut behind them, and the change log has their only copy.
EARLY_WRITES, BODY_BYTES = 100, 100_000
LATE_WRITES = 30


@pytest.fixture
def survivor(own_cluster):
    """A cluster whose last node was killed, and its table. The early writes were followed by a clean stop."""
    cluster = own_cluster(args=ENCRYPTED)
    table = counted_writes.create(cluster.client(attempts=8), cluster.node(1)["port"], BODY_BYTES)
    counted_writes.count_exactly(cluster.node(SURVIVOR)["port"], table, 0, EARLY_WRITES)
    cluster.wait_until_whole()
    cluster.restart(SURVIVOR)
    counted_writes.count_exactly(cluster.node(SURVIVOR)["port"], table, EARLY_WRITES, LATE_WRITES)
    written = counted_writes.counter(cluster.client(SURVIVOR, attempts=8), table)
    assert written == EARLY_WRITES + LATE_WRITES
    cluster.wait_until_whole()
    wait_until_applied(cluster, SURVIVOR, table)
    cluster.kill(*cluster.numbers)
    for number in set(cluster.numbers) - {SURVIVOR}:
        shutil.rmtree(cluster.node_folder(number))
    return cluster, table, written


def recover(cluster, table, damaged):
    """Returns the losses that are reported for the table."""
    done = cluster.run("recover", "--yes")
    cluster.down.clear()
    report = done.stdout + done.stderr
    assert names(report, damaged.relative_to(cluster.node_folder(SURVIVOR))), report
    cluster.wait_until_whole()
    return losses(report)[table]


def counts_on_each_node(cluster, table, count):
    """After one more write. The new nodes have what the survivor has."""
    counted_writes.count_exactly(cluster.node(1)["port"], table, count, 1)
    first, *others = (
        counted_writes.streamed_counts(cluster.client(number, attempts=8), cluster.streams(number, attempts=8), table)
        for number in cluster.numbers
    )
    assert others == [first, first]
    return first


def test_a_damaged_stream_file_moves_the_beginning_of_the_stream(survivor):
    cluster, table, written = survivor
    oldest = min((cluster.node_folder(SURVIVOR) / "stores/0/changes").glob("*-*-*"))
    garble(oldest, oldest.stat().st_size // 4, 1000)
    assert recover(cluster, table, oldest) == {STREAM_RECORDS}
    assert counted_writes.counter(cluster.client(SURVIVOR, attempts=8), table) == written
    counts = counts_on_each_node(cluster, table, written)
    assert 0 < counts[0] <= EARLY_WRITES and counts == list(range(counts[0], written + 2))


def test_a_damaged_tail_of_the_raft_log_loses_at_most_recent_changes(survivor):
    cluster, table, written = survivor
    newest = max((cluster.node_folder(SURVIVOR) / "stores/0/log").glob("segment-*.log"))
    # Synced records follow the damage, so it cannot be taken for a write that the kill tore.
    garble(newest, LATE_WRITES * BODY_BYTES, 1000)
    lost = recover(cluster, table, newest)
    left = counted_writes.counter(cluster.client(SURVIVOR, attempts=8), table)
    assert lost <= {RECENT_CHANGES, STREAM_RECORDS}
    assert EARLY_WRITES <= left <= written and (left == written or RECENT_CHANGES in lost)
    counts = counts_on_each_node(cluster, table, left)
    assert counts == list(range(counts[0], left + 2)) and (counts[0] == 0 or STREAM_RECORDS in lost)
