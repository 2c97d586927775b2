"""Partitions of a table and of its index split under writers and scanners: no call fails after the SDK's own retries, no scan misses
an item or shows it twice, nothing that was acknowledged is lost, and the index is the table, also after a restart of all.

Short in CI; tests/run --long splits 100 times.
"""

import collections
import itertools
import os
import random
import shutil
import threading
import time

import pytest

from harness import tables
from harness.balanced import balanced_client
from harness.cluster import partitions
from harness.kill_point import KillPoint
from harness.tables import GROUP_DEFINITIONS, GROUP_INDEX
from harness.waiting import wait_until
from harness.workload import Workload

WRITERS = 3
GROUPS = 40
ANCHORS = 600  # items that nobody changes: every scan shows each of them once


def new_item(key, draw):
    return {
        "pk": {"S": key},
        "group": {"S": f"g{draw.randrange(GROUPS)}"},
        "rank": {"N": str(draw.randrange(1000))},
        "count": {"N": "0"},
    }


class Load(Workload):
    """Writers, each with items of its own, and scanners. What was acknowledged is in `written`."""

    pause_s = 0.005

    def __init__(self, cluster, table, say, seed):
        super().__init__(cluster, table, say)
        self.written = [{} for _ in range(WRITERS)]
        self.unknown = set()  # keys of calls that failed
        self.failed = []
        self.wrong = []  # what scans said that cannot be
        self.calls = collections.Counter()
        self.slowest = 0.0  # write
        self._turns = itertools.count()
        draw = random.Random(seed)
        client = balanced_client(cluster, self._turns)
        anchors = [new_item(f"anchor-{number:05}", draw) for number in range(ANCHORS)]
        for first in range(0, ANCHORS, 25):
            requests = [{"PutRequest": {"Item": item}} for item in anchors[first : first + 25]]
            assert client.batch_write_item(RequestItems={table: requests})["UnprocessedItems"] == {}
        self.anchors = {item["pk"]["S"]: item for item in anchors}
        # Segments are scanned with default reads, which a follower may serve before it has applied the last anchors.
        for node in map(cluster.client, cluster.numbers):
            wait_until(lambda node=node: node.scan(TableName=table, Select="COUNT")["Count"] == ANCHORS, "each node shows the anchors")
        for number in range(WRITERS):
            self.repeat(self._write, balanced_client(cluster, self._turns), number, random.Random(seed + number))
        for read in (self._scan, self._scan_segments, self._batch_get):
            self.repeat(self._read, balanced_client(cluster, self._turns), read)

    def _write(self, client, number, draw, turn):
        own = self.written[number]
        key = f"w{number}-{turn:06}" if not own or draw.random() < 0.4 else draw.choice(list(own))
        begun = time.monotonic()
        try:
            own[key] = self._change(client, key, own.get(key), draw)
            self.responses += 1
        except Exception as error:  # whatever it is, a user would have seen it
            self.failed.append((key, repr(error)))
            self.unknown.add(key)
            own.pop(key, None)
        self.slowest = max(self.slowest, time.monotonic() - begun)

    def _change(self, client, key, before, draw):
        """The item as it is then; None: there is none."""
        choice = draw.random()
        if before and choice < 0.2:
            client.delete_item(TableName=self.table, Key={"pk": {"S": key}})
            return None
        if before and choice < 0.7:  # applied once, whatever is retried
            answer = client.update_item(
                TableName=self.table,
                Key={"pk": {"S": key}},
                UpdateExpression="ADD #count :one SET #group = :group",
                ExpressionAttributeNames={"#count": "count", "#group": "group"},
                ExpressionAttributeValues={":one": {"N": "1"}, ":group": {"S": f"g{draw.randrange(GROUPS)}"}},
                ReturnValues="ALL_NEW",
            )
            if int(answer["Attributes"]["count"]["N"]) != int(before["count"]["N"]) + 1:
                self.wrong.append(f"{key}: {before} became {answer['Attributes']}")
            return answer["Attributes"]
        item = new_item(key, draw)
        client.put_item(TableName=self.table, Item=item)
        return item

    def _read(self, client, read, _turn):
        try:
            seen = collections.Counter(key for key in read(client) if key.startswith("anchor-"))
        except Exception as error:
            self.failed.append((read.__name__, repr(error)))
            return
        self.calls[read.__name__] += 1
        if len(seen) != ANCHORS or max(seen.values()) != 1:
            missing = sorted(set(self.anchors) - set(seen))[:5]
            self.wrong.append(f"{read.__name__}: {len(seen)} anchors, missing {missing}, twice {seen.most_common(1)}")

    def _scan(self, client):
        pages = client.get_paginator("scan").paginate(TableName=self.table, ConsistentRead=True, Limit=97)
        return [item["pk"]["S"] for page in pages for item in page["Items"]]

    def _scan_segments(self, client):
        keys = []
        for segment in range(5):
            pages = client.get_paginator("scan").paginate(TableName=self.table, Segment=segment, TotalSegments=5)
            keys += [item["pk"]["S"] for page in pages for item in page["Items"]]
        return keys

    def _batch_get(self, client):
        keys = []
        names = list(self.anchors)
        for first in range(0, ANCHORS, 100):
            wanted = [{"pk": {"S": name}} for name in names[first : first + 100]]
            answer = client.batch_get_item(RequestItems={self.table: {"Keys": wanted, "ConsistentRead": True}})
            if answer["UnprocessedKeys"]:
                self.wrong.append("a batch was not answered whole")
            keys += [item["pk"]["S"] for item in answer["Responses"][self.table]]
        return keys

    def check(self):
        """Each node has what was acknowledged, and the index comes to be the table."""
        self.say(f"{self.responses} writes, the slowest in {self.slowest:.2f} s; {dict(self.calls)}; failed: {self.failed[:3]}")
        assert self.wrong == []
        expected = self.anchors | {key: item for own in self.written for key, item in own.items() if item}
        for number in self.cluster.numbers:
            client = self.cluster.client(number)
            held = {item["pk"]["S"]: item for item in tables.scan_all(client, self.table, ConsistentRead=True)}
            differs = {
                key: (expected.get(key), held.get(key))
                for key in (expected.keys() | held.keys()) - self.unknown
                if expected.get(key) != held.get(key)
            }
            assert differs == {}, f"says node {number}"

            def index_is_the_table(client=client, held=held):
                entries = tables.scan_all(client, self.table, IndexName="by-group")
                return len(entries) == len(held) and {entry["pk"]["S"]: entry for entry in entries} == held

            wait_until(index_is_the_table, f"node {number}: the index is the table")


def table_with_index(client):
    table = tables.unique_name("split")
    client.create_table(
        TableName=table,
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=GROUP_DEFINITIONS,
        GlobalSecondaryIndexes=[GROUP_INDEX],
        BillingMode="PAY_PER_REQUEST",
    )
    client.get_waiter("table_exists").wait(TableName=table, WaiterConfig={"Delay": 1, "MaxAttempts": 30})
    return table


@pytest.mark.timeout(1800)
def test_splits_under_load(own_cluster, long_run, progress):
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    table = table_with_index(cluster.client())
    with Load(cluster, table, progress, seed=1).running() as load:
        splits = 100 if long_run else 8
        begun = time.monotonic()
        for number in range(splits):
            told = cluster.run("split", f"{table}/by-group" if number % 4 == 3 else table)
            assert "partitions" in told.stdout
        progress(f"{splits} splits in {time.monotonic() - begun:.1f} s")
        # The command returns when the metadata leader has recorded the split, and the status may come from another node.
        cluster.wait_for(lambda s: len(partitions(s, table) + partitions(s, f"{table}/by-group")) >= 2 + splits, "all splits show")
        status = cluster.wait_until_whole()
        of_index = splits // 4
        assert len(partitions(status, table)) == 1 + splits - of_index
        assert len(partitions(status, f"{table}/by-group")) == 1 + of_index
    assert load.failed == []
    cluster.stop()
    cluster.start()
    cluster.wait_until_whole()
    load.check()


@pytest.mark.timeout(600)
def test_large_partitions_split_by_themselves(own_cluster, progress):
    """And afterwards each half counts what it has."""
    cluster = own_cluster(args=["--partitions-per-table", "1"], env={**os.environ, "STATOR_SPLIT_SIZE": "1"})
    client = cluster.client()
    table = tables.create(client)
    items = [{"pk": {"S": f"p{number:04}"}, "body": {"S": "x" * 6_000}} for number in range(500)]  # 3 MB
    tables.put_many(client, table, items)
    cluster.wait_for(lambda s: len(partitions(s, table)) >= 4, "four partitions of less than a MiB")
    wait_until(lambda: client.describe_table(TableName=table)["Table"]["ItemCount"] == len(items), "counted")
    assert len(tables.scan_all(client, table, ConsistentRead=True)) == len(items)
    progress(f"{len(partitions(cluster.status(), table))} partitions")


@pytest.mark.timeout(600)
def test_busy_partitions_split_by_themselves(own_cluster, progress):
    cluster = own_cluster(args=["--partitions-per-table", "1"], env={**os.environ, "STATOR_SPLIT_LOAD": "5"})
    table = table_with_index(cluster.client())
    with Load(cluster, table, progress, seed=5).running():
        begun = time.monotonic()
        cluster.wait_for(lambda s: len(partitions(s, table)) > 1, "the busy partition has split")
        progress(f"after {time.monotonic() - begun:.1f} s")


@pytest.mark.timeout(1800)
def test_leaders_killed_while_they_split(own_cluster, long_run, progress):
    """At moments before the split is in the log, between its entry and the report, and after it."""
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    table = table_with_index(cluster.client())
    with Load(cluster, table, progress, seed=2).running():
        draw = random.Random(2)
        for number in range(20 if long_run else 4):
            before = partitions(cluster.wait_until_whole(), table)
            splitting = threading.Thread(target=cluster.run, args=("split", table), kwargs={"code": None})
            splitting.start()
            time.sleep(draw.random() * 0.15)
            leader = draw.choice([partition["leader"] for partition in before])
            cluster.kill(leader)
            splitting.join()
            cluster.restart(leader)
            cluster.wait_for(lambda s, n=len(before): len(partitions(s, table)) > n, f"split {number} is recorded")


@pytest.mark.timeout(900)
def test_all_killed_between_the_split_and_its_record(own_cluster, progress, tmp_path):
    """The partition has split, and the map does not say so: the nodes that start again keep both halves, and record it."""
    kill_point = KillPoint(tmp_path)
    cluster = own_cluster(args=["--partitions-per-table", "1"], env=kill_point.environment())
    table = table_with_index(cluster.client())
    with Load(cluster, table, progress, seed=4).running():
        cluster.wait_until_whole()

        def said(words):
            return sum(cluster.log_path(number).read_text().count(words) for number in cluster.numbers)

        # Each replica that applies the split dies at once, before it can tell group 0.
        splitting = threading.Thread(target=cluster.run, args=("split", table), kwargs={"code": None})
        with kill_point.at(" has split: "):
            splitting.start()
            wait_until(lambda: said(" has split: ") > 0, "a replica has split")
            cluster.run("kill", *cluster.numbers, code=None)  # it fails for those that are dead already
        assert said(" was split off ") == 0
        cluster.restart(*cluster.numbers)
        splitting.join()
        cluster.wait_for(lambda s: len(partitions(s, table)) > 1, "the split is recorded")


@pytest.mark.timeout(900)
def test_a_node_that_was_away_while_partitions_split(own_cluster, progress):
    """Its replicas come to the splits by the log; those of a node that lost its folder, by snapshots, each half its own."""
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    table = table_with_index(cluster.client())
    with Load(cluster, table, progress, seed=3).running() as load:
        cluster.kill(3)
        for _ in range(3):
            cluster.run("split", table)
        cluster.restart(3)
        assert len(partitions(cluster.wait_until_whole(), table)) == 4
        cluster.kill(3)
        cluster.run("split", table)
        shutil.rmtree(cluster.node_folder(3))
        cluster.restart(3)
        assert len(partitions(cluster.wait_until_whole(), table)) == 5
    # What it has by now it can lead with.
    cluster.kill(1)
    cluster.wait_for(lambda s: all(p["leader"] in (2, 3) for p in partitions(s, table)), "others lead")
    cluster.restart(1)
    cluster.wait_until_whole()
    load.check()
