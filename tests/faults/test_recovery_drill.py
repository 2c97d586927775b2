"""Recovery to a point in time after an hour in which a million changes were made, leaders killed and partitions split: each restored
second is a state that the clients' history allows. STATOR_SEED repeats the moments of the faults and the choice of the seconds."""

import json
import os
import random
import subprocess
import threading
import time

import pytest
from harness import tables
from harness.cluster import partitions
from harness.numbered_changes import (
    NEVER,
    Change,
    NumberedChanges,
    NumberedWriters,
    contradictions,
    numbers_in,
    numbers_of,
    possible,
)
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.server import BINARY
from harness.waiting import wait_until

RATE = 300  # changes a second
SPLIT_LOAD = 100  # requests a second, so that partitions split by themselves, too
ITEMS, ITEMS_LONG = 500, 20_000
ROUNDS, ROUNDS_LONG = 3, 24
PAUSE_S, PAUSE_LONG_S = 3, 140  # between two rounds
SECONDS, SECONDS_LONG = 3, 50
AT_ONCE = 2  # restores
RESTORE_TIMEOUT_S = 600
INTERVAL = {"STATOR_ARCHIVE_INTERVAL": "2"}


def restorable(client, table):
    """(earliest, latest) second."""
    answer = client.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
    return tuple(int(answer[f"{end}RestorableDateTime"].timestamp()) for end in ("Earliest", "Latest"))


class Faults:
    """Kills leaders and splits partitions; every other round both at once."""

    def __init__(self, cluster, table, draw):
        self.cluster, self.table, self.draw = cluster, table, draw
        self.moments = []  # seconds since 1970

    def round(self, number):
        before = partitions(self.cluster.wait_until_whole(), self.table)
        splitting = threading.Thread(target=self.cluster.run, args=("split", self.table), kwargs={"code": None})
        if number % 2 == 0:
            splitting.start()
            time.sleep(self.draw.random() * 0.15)
        leader = self.draw.choice([partition["leader"] for partition in before])
        self.cluster.kill(leader)
        self.moments.append(int(time.time()))
        time.sleep(self.draw.uniform(0.3, 2))
        self.cluster.restart(leader)
        if number % 2 == 0:
            splitting.join()


def drawn(draw, window, moments, count):
    """Seconds of the window, half of them soon after faults."""
    earliest, latest = window
    near = [min(latest, draw.choice(moments) + draw.randint(0, 5)) for _ in range(count // 2)]
    return near + [draw.randint(earliest, latest) for _ in range(count - len(near))]


def restore_without_a_cluster(archive, table, second, output):
    command = [BINARY, "restore", "--from", archive, "--table", table, "--at", str(second), "--output", output]
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    with open(output, encoding="utf-8") as lines:
        return numbers_of(json.loads(line)["Item"] for line in lines)


@pytest.mark.timeout(3 * 3600)
def test_drawn_seconds_are_states_that_the_history_allows(own_cluster, tmp_path, long_run, fault_seed, progress):
    draw = random.Random(fault_seed)
    cluster = own_cluster(
        args=["--partitions-per-table", "1"], env={**os.environ, **INTERVAL, "STATOR_SPLIT_LOAD": str(SPLIT_LOAD)}
    )
    client = cluster.client(attempts=8)
    table = tables.create(client)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    writers = NumberedWriters(cluster, table, items=ITEMS_LONG if long_run else ITEMS, rate=RATE, seed=fault_seed)
    history, faults = writers.history, Faults(cluster, table, draw)
    with writers.running():
        wait_until(lambda: len(set(restorable(client, table))) == 2, "the items were read once")
        for number in range(ROUNDS_LONG if long_run else ROUNDS):
            time.sleep(PAUSE_LONG_S if long_run else PAUSE_S)
            faults.round(number)
            writers.wait_for_progress()
            if long_run:
                progress(f"round {number + 1}: {history.outcomes()}; {len(partitions(cluster.status(), table))} partitions")
    ended = time.time() + 1
    wait_until(lambda: restorable(client, table)[1] >= ended, "the archive follows")
    progress(f"{history.outcomes()}; {len(faults.moments)} leaders killed, {len(partitions(cluster.status(), table))} partitions")
    if long_run:  # the restored tables are written for long enough that they would split
        cluster.rolling_restart(env={**os.environ, **INTERVAL})

    seconds = drawn(draw, restorable(client, table), faults.moments, SECONDS_LONG if long_run else SECONDS)
    failures = []

    def check(held, second, how):
        wrong = contradictions(history, held, second)
        if wrong:
            failures.append("\n".join([f"seed {fault_seed}, {how} as of {second}: {len(wrong)} items of {len(held)} are wrong", *wrong[:5]]))
            progress(failures[-1])

    for first in range(0, len(seconds), AT_ONCE):
        begun = time.monotonic()
        together = {f"then-{place}": seconds[place] for place in range(first, min(first + AT_ONCE, len(seconds)))}
        for name, second in together.items():
            client.restore_table_to_point_in_time(SourceTableName=table, TargetTableName=name, RestoreDateTime=second)
        for name, second in together.items():
            whole = lambda name=name: client.describe_table(TableName=name)["Table"]["TableStatus"] == "ACTIVE"
            wait_until(whole, f"{name} is whole", RESTORE_TIMEOUT_S)
            check(numbers_in(client, name), second, "restored in the cluster")
            client.delete_table(TableName=name)
        progress(f"{first + len(together)} seconds restored, the last ones in {time.monotonic() - begun:.1f} s")
    cluster.stop()
    for second in seconds[::10]:
        held = restore_without_a_cluster(cluster.data_dir / "archive", table, second, tmp_path / f"{second}.json")
        check(held, second, "restored from the archive alone")
    assert not failures, "\n".join(failures)


ITEM = 7


def history_of(*operations):
    """Of one item: change 1 from 10.0 to 10.5, change 2 from 20.0 to 20.5, and so on."""
    moments = (10.0 * number + ended for number in range(1, len(operations) + 1) for ended in (0, 0.5))
    history = NumberedChanges(lambda: next(moments))
    for operation in operations:
        history.acknowledge(history.begin(ITEM, deletes=operation == "delete"))
    return history


@pytest.mark.parametrize(
    ("second", "held", "right"),
    [
        (9, {}, True),
        (10.2, {}, True),  # while the first one is under way
        (10.2, {ITEM: 1}, True),
        (15, {ITEM: 1}, True),
        (15, {}, False),  # lost
        (25, {ITEM: 1}, False),  # the second one is lost
        (25, {ITEM: 2}, True),
        (25, {ITEM: 4}, False),  # of the future
        (35, {}, True),
        (35, {ITEM: 2}, False),  # back although it was deleted
        (45, {}, False),
        (45, {ITEM: 4}, True),
        (45, {ITEM: 4, 8: 1}, False),  # an item that nobody wrote
    ],
)
def test_the_checker_finds_what_cannot_be(second, held, right):
    assert (contradictions(history_of("put", "put", "delete", "put"), held, second) == []) == right


def test_a_change_without_an_answer_may_come_later():
    changes = [
        Change(1, 10.0, 10.5, deletes=False), Change(2, 20.0, NEVER, deletes=False), Change(3, 30.0, 30.5, deletes=False)
    ]
    assert possible(changes, 15) == {1}
    assert possible(changes, 25) == {1, 2}
    assert possible(changes, 35) == {2, 3}
