"""A consumer of a stream that reads by all nodes while leaders are killed, partitions split and folders are lost: it sees each
change once, in the order of each item, and rebuilds the table exactly.
"""

import http.client
import itertools
import random
import shutil
import subprocess
import threading
import time

import pytest
from harness import tables
from harness.balanced import balanced_client
from harness.cluster import partitions
from harness.live_tail import LiveTail
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.server import BINARY
from harness.stream_reader import StreamReader, rebuilt
from harness.stream_writers import Writers
from harness.waiting import wait_until
from harness.webhook import Webhook

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


def begin(cluster):
    client = cluster.client()
    table = tables.create(client, StreamSpecification=BOTH)
    return table, client.describe_table(TableName=table)["Table"]["LatestStreamArn"]


def reader_of(cluster, arn):
    return StreamReader([balanced_client(cluster, itertools.count(), "dynamodbstreams")], arn)


def check(cluster, table, reader):
    """The records make the table, each from the one before it."""
    reader.read_out()
    reader.check_order()
    held = {item["pk"]["S"]: item for item in tables.scan_all(cluster.client(), table, ConsistentRead=True)}
    assert reader.table() == held


@pytest.mark.timeout(900)
def test_leaders_are_killed_and_partitions_split(own_cluster, long_run, progress):
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    table, arn = begin(cluster)
    writers = Writers(cluster, table, seed=1)
    reader = reader_of(cluster, arn)
    for number in range(20 if long_run else 4):
        if number % 2 == 1:
            cluster.run("split", table)
        leader = partitions(cluster.wait_until_whole(), table)[0]["leader"]
        cluster.kill(leader)
        for _ in range(10):
            reader.poll()
        cluster.restart(leader)
    cluster.wait_until_whole()
    writers.finish()
    progress(f"{writers.writes} writes, {len(writers.failed)} failed, {len(reader.records)} records so far")
    check(cluster, table, reader)
    progress(f"{len(reader.records)} records in {len(reader.numbers)} shards")
    check(cluster, table, reader_of(cluster, arn))  # a second one, from the beginning


@pytest.mark.timeout(900)
def test_a_member_that_lost_its_folder_has_all_records(own_cluster, progress):
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    table, arn = begin(cluster)
    writers = Writers(cluster, table, seed=2)
    wait_until(lambda: writers.writes >= 100, "the partition has items to split")
    cluster.run("split", table)
    for number in cluster.numbers:  # in the end nobody is there who was at the beginning
        cluster.kill(number)
        shutil.rmtree(cluster.node_folder(number))
        cluster.restart(number)
        cluster.wait_until_whole()
    writers.finish()
    progress(f"{writers.writes} writes, {len(writers.failed)} failed")
    check(cluster, table, reader_of(cluster, arn))
    cluster.stop()
    cluster.start()
    cluster.wait_until_whole()
    check(cluster, table, reader_of(cluster, arn))


class CutTail:
    """A live tail that is cut after a few records, and goes on at another node."""

    def __init__(self, cluster, table, draw):
        self.cluster, self.table, self.draw = cluster, table, draw
        self.records, self.cuts = [], 0
        self._stopping = False
        self._thread = threading.Thread(target=self._follow, daemon=True)
        self._thread.start()

    def _follow(self):
        last = None
        while not self._stopping:
            try:
                tail = LiveTail(self.draw.choice(self.cluster.ports()), self.table, start="trim_horizon", last=last, timeout=2)
                for last, _, record in itertools.islice(tail.events(), self.draw.randint(1, 40)):
                    self.records.append(record)
                tail.close()
                self.cuts += 1
            except (OSError, http.client.IncompleteRead):  # its node is gone, or nothing came for a while
                pass

    def finish(self):
        self._stopping = True
        self._thread.join()


@pytest.mark.timeout(900)
def test_a_tail_and_a_group_follow_through_faults(own_cluster, long_run, progress):
    cluster = own_cluster(args=["--partitions-per-table", "2"])
    table, _ = begin(cluster)
    hook, draw, members = Webhook(), random.Random(3), []

    def join():
        command = [BINARY, "stream", "consume", table, "--group", "g", "--from", "trim_horizon", "--webhook", hook.url]
        members.append(subprocess.Popen([*command, "--endpoint", ",".join(cluster.endpoints())], stderr=subprocess.DEVNULL))

    try:
        for _ in range(3):
            join()
        writers = Writers(cluster, table, seed=3)
        tail = CutTail(cluster, table, draw)
        for number in range(20 if long_run else 3):
            if number == 1:
                cluster.run("split", table)
            leader = partitions(cluster.wait_until_whole(), table)[0]["leader"]
            cluster.kill(leader)
            members.pop(0).kill()
            join()
            time.sleep(2)
            cluster.restart(leader)
        cluster.wait_until_whole()
        writers.finish()
        held = {item["pk"]["S"]: item for item in tables.scan_all(cluster.client(), table, ConsistentRead=True)}

        def group():
            return [record for _, _, records in hook.events for record in records]

        def is_there(records):
            try:
                return rebuilt(records()) == held
            except (AssertionError, KeyError):  # a shard of another member is behind
                return False

        for records in (lambda: list(tail.records), group):
            wait_until(lambda records=records: is_there(records), "the records make the table", interval=0.2)
        tail.finish()
        ids = [record["eventID"] for record in tail.records]
        assert len(ids) == len(set(ids)), "a tail that resumes gets no record twice"
        progress(f"{writers.writes} writes, {len(ids)} records over {tail.cuts} tails, {len(group())} to the group")
    finally:
        for member in members:
            member.kill()
            member.wait()
        hook.close()
