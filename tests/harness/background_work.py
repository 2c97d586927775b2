"""Each kind of background work behind one interface, for tests that hinder it (harness/hindrances.py)."""

import functools
import itertools
import re
import shutil
import subprocess
import time

from harness import commands, tables
from harness.bulky_tables import (
    MIB,
    Connection,
    bulky_item,
    hash_of,
    keys_in,
    table_file_bytes,
    table_files,
)
from harness.waiting import DEADLINE_S, wait_until

TABLE = "work"
NEIGHBOUR = "neighbour"  # a small table whose rows share files with those of the work
LAST_NODE = 3  # of a cluster; it is the one that dies or receives a copy
LARGE_ITEM_BYTES, SMALL_ITEM_BYTES = 100_000, 500
BODY_INDEX = {"IndexName": "copy", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}


def running_nodes(nodes):
    return [number for number in nodes.numbers if number not in nodes.down]


def partitions_of(nodes, table, number=1):
    return next(one["partitions"] for one in nodes.says(number)["tables"] if one["name"] == table)


def steer(nodes, *words):
    """Runs `stator cluster WORDS`."""
    done = commands.run("cluster", *words, "--peers", ",".join(nodes.places[number - 1].link_address for number in running_nodes(nodes)))
    assert done.returncode == 0, done.stdout


def administer(nodes, number, *words):
    """Runs `stator WORDS` on the node's own machine, as the commands that change it require."""
    command = [*nodes.places[number - 1].before, nodes.binary, *words, "--admin", nodes.endpoint(number, "admin_port")]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def connect_to_leader(nodes, table):
    """The log is kept for the ids of forwarded writes, and a new replica would then get that log instead of a snapshot."""
    nodes.wait_until_whole()
    return Connection(nodes.address(nodes.leader_of(table)))


def wipe_last_node(nodes):
    nodes.wait_until_whole()
    nodes.kill(LAST_NODE)
    shutil.rmtree(nodes.node_folder(LAST_NODE))


class Work:
    """A test calls prepare() and begin(), polls is_done(), and calls check() once nothing hinders the cluster any more."""

    node_count, spares = 1, 0  # that it needs at least
    args = ()
    node = 1  # the one whose disk matters
    frees_space = False
    copies_live_rows = False  # To free space in that way, a node waits ten minutes while it is written to at 256 KB/s.
    item_bytes = LARGE_ITEM_BYTES

    def __init__(self, nodes, size_mib, stripes):
        self.nodes, self.size_mib, self.client = nodes, size_mib, nodes.client(attempts=20)
        self.keys = list(itertools.islice(keys_in(stripes), size_mib * MIB // self.item_bytes))

    def create(self):
        tables.create(self.client, name=TABLE)

    def item(self, key):
        return bulky_item(key, self.item_bytes)

    def prepare(self):
        tables.create(self.client, name=NEIGHBOUR)
        self.create()
        step = len(self.keys) // 20
        self._neighbours = [bulky_item(key, SMALL_ITEM_BYTES) for key in self.keys[::step]]
        with connect_to_leader(self.nodes, TABLE) as connection:
            for at, neighbour in enumerate(self._neighbours):
                connection.put(NEIGHBOUR, [neighbour])
                connection.put(TABLE, map(self.item, self.keys[at * step : (at + 1) * step]))
        self.nodes.wait_until_whole()

    def begin(self):
        raise NotImplementedError

    def is_done(self):
        raise NotImplementedError

    def files(self):
        return set(table_files(self.nodes.node_folder(self.node)))

    def has_begun(self, files_before):
        return self.files() != files_before

    def progress(self):
        """For the message of a failure."""
        return {number: f"{table_file_bytes(self.nodes.node_folder(number)) // MIB} MiB" for number in self.nodes.numbers}

    def remaining_keys(self):
        return self.keys

    def check(self):
        self.check_items(NEIGHBOUR, self._neighbours)
        self.check_items(TABLE, map(self.item, self.remaining_keys()))

    def check_items(self, table, expected, node=1, **scan):
        """Ignores the items of steady writers, which have no body."""
        found, request = {}, {"TableName": table, "FilterExpression": "attribute_exists(body)"} | (scan or {"ConsistentRead": True})
        with Connection(self.nodes.address(node)) as connection:

            def read_page():
                status, page = connection.call("Scan", request)
                assert status == 200 or status >= 500, page
                return status == 200 and page

            while request.get("ExclusiveStartKey", True):
                page = wait_until(read_page, f"a page of {table} is read")
                found |= {item["pk"]["S"]: item for item in page["Items"]}
                request["ExclusiveStartKey"] = page.get("LastEvaluatedKey")
        wrong = [item["pk"]["S"] for item in expected if found.pop(item["pk"]["S"], None) != item]
        assert not wrong and not found, f"{table} lacks or has changed {wrong[:10]}, and should not have {list(found)[:10]}"

    def describe(self, table=TABLE):
        return self.client.describe_table(TableName=table)["Table"]


class Freeing(Work):
    """It is done when the table files have shrunk."""

    frees_space = True

    def prepare(self):
        super().prepare()
        in_files = self.size_mib * MIB // 2
        wait_until(lambda: all(table_file_bytes(self.nodes.node_folder(one)) > in_files for one in self.nodes.numbers), self.progress)

    def is_done(self):
        return all(table_file_bytes(self.nodes.node_folder(number)) < self.size_mib * MIB / 5 for number in running_nodes(self.nodes))


class DeleteTable(Freeing):
    """A new table takes the name, so that steady writes can go on."""

    def begin(self):
        self.client.delete_table(TableName=TABLE)
        wait_until(lambda: TABLE not in self.client.list_tables()["TableNames"], "the table is gone")
        Work.create(self)

    def remaining_keys(self):
        return []


class DeleteSmallItems(DeleteTable):
    item_bytes = SMALL_ITEM_BYTES


class DeleteStreamedTable(DeleteTable):
    """Its partition stays for the stream, and only the items go."""

    def create(self):
        tables.create(self.client, name=TABLE, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})


class FreeMovedReplica(Freeing):
    """Two new nodes in the zone of node 2 take most of the table's partitions, which share their space with those that stay."""

    node_count, spares, node = 3, 2, 2
    copies_live_rows = True
    PARTITIONS = 8

    def prepare(self):
        super().prepare()
        steer(self.nodes, "split", TABLE, "--partitions", str(self.PARTITIONS))
        steer(self.nodes, "pause-moves")
        self.zone = [self.node]
        while self.nodes.spares:
            self.nodes.spares[0].zone = f"z{self.node}"
            self.zone.append(self.nodes.add())
        self.nodes.wait_until_whole()

    def begin(self):
        steer(self.nodes, "resume-moves")

    def is_done(self):
        held = sum(self.node in partition["replicas"] for partition in partitions_of(self.nodes, TABLE))
        # The zone needs one copy of the table, and a node may keep garbage of up to a fifth.
        stored = sum(table_file_bytes(self.nodes.node_folder(number)) for number in self.zone)
        return held <= self.PARTITIONS // 2 and self.nodes.says(1)["fully_replicated"] and stored < 1.25 * self.size_mib * MIB


class Expiry(Freeing):
    """Nineteen items in twenty have expired, and are held until the work begins."""

    args, copies_live_rows = ("--dev",), True
    EXPIRED = int(time.time()) - 3600

    def create(self):
        super().create()
        for number in self.nodes.numbers:
            administer(self.nodes, number, "fault", "add", "hold-expiry", "--table", TABLE)
        self.enable()

    def enable(self):
        self.client.update_time_to_live(TableName=TABLE, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})

    @functools.cached_property
    def _last_key(self):
        return max(filter(self.expires, self.keys), key=hash_of)

    def item(self, key):
        return super().item(key) | ({"expires": {"N": str(self.EXPIRED)}} if self.expires(key) else {})

    def expires(self, key):
        return int(key) % 20 != 0

    def remaining_keys(self):
        return [key for key in self.keys if not self.expires(key)]

    def begin(self):
        for number in running_nodes(self.nodes):
            administer(self.nodes, number, "fault", "clear")

    def has_expired(self):
        """It reads only the item that goes last, since scans over deleted rows would make the store rewrite them."""
        return "Item" not in self.client.get_item(TableName=TABLE, Key={"pk": {"S": self._last_key}}, ConsistentRead=True)

    def is_done(self):
        return super().is_done() and self.has_expired()

    def has_begun(self, files_before):
        return self.has_expired() and super().has_begun(files_before)


class EnableTimeToLive(Expiry):
    """Its build has read all items once the few that have expired are gone."""

    args, item_bytes = (), 4000
    frees_space = copies_live_rows = False

    def create(self):
        Work.create(self)

    def expires(self, key):
        return int(key) % 20 == 0

    def begin(self):
        self.enable()

    def is_done(self):
        pages = self.client.get_paginator("scan").paginate(TableName=TABLE, Select="COUNT", FilterExpression="attribute_exists(expires)")
        return self.has_expired() and not any(page["Count"] for page in pages)


class IndexBuild(Work):
    """The index is as large as its table."""

    item_bytes = 4000

    def begin(self):
        definitions = [{"AttributeName": "pk", "AttributeType": "S"}]
        self.client.update_table(TableName=TABLE, AttributeDefinitions=definitions, GlobalSecondaryIndexUpdates=[{"Create": BODY_INDEX}])

    def is_done(self):
        return self.describe()["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE"

    def check(self):
        super().check()
        self.check_items(TABLE, map(self.item, self.keys), IndexName=BODY_INDEX["IndexName"])


class Split(Work):
    """It ends when the leaders of both halves have recounted their items."""

    node_count, item_bytes = 3, 4000

    def begin(self):
        steer(self.nodes, "split", TABLE)

    def is_done(self):
        logs = "".join(map(self.nodes.log, self.nodes.numbers))
        return len(set(re.findall(r"partition (\d+): recounted its items", logs))) == 2


class Transfer(Work):
    """The last node has lost its folder, and gets a copy of the table."""

    node_count, node = 3, LAST_NODE

    def prepare(self):
        super().prepare()
        wipe_last_node(self.nodes)

    def begin(self):
        self.nodes.launch(LAST_NODE)

    def has_begun(self, _files_before):
        partition = partitions_of(self.nodes, TABLE)[0]["id"]
        return any(f"partition {partition}: sending a snapshot" in self.nodes.log(number) for number in self.nodes.numbers)

    def is_done(self):
        status = self.nodes.says(LAST_NODE)
        partition = partitions_of(self.nodes, TABLE)[0]["id"]
        return f"partition {partition}: installing a snapshot" in self.nodes.log(LAST_NODE) and status and status["fully_replicated"]


class Backup(Work):
    """The archive is not on the nodes' disks. test_job_limits.py has the jobs that fail for lack of room."""

    def begin(self):
        self.arn = self.client.create_backup(TableName=TABLE, BackupName="nightly")["BackupDetails"]["BackupArn"]

    def is_done(self):
        return self.client.describe_backup(BackupArn=self.arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE"

    def check(self):
        super().check()
        self.client.restore_table_from_backup(BackupArn=self.arn, TargetTableName="restored")
        wait_until(lambda: self.describe("restored")["TableStatus"] == "ACTIVE", "the backup is restored")
        self.check_items("restored", map(self.item, self.keys))


class Restore(Backup):
    def prepare(self):
        super().prepare()
        super().begin()
        wait_until(super().is_done, "the backup is available")

    def begin(self):
        self.client.restore_table_from_backup(BackupArn=self.arn, TargetTableName="restored")

    def is_done(self):
        return self.describe("restored")["TableStatus"] == "ACTIVE"

    def check(self):
        Work.check(self)
        self.check_items("restored", map(self.item, self.keys))


class Recovery(Work):
    """Point-in-time recovery makes its first copy of the items. A node without peers has the archive on its own disk."""

    def begin(self):
        self.client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})

    def is_done(self):
        return any(f"the items of table {TABLE} were read for recovery" in self.nodes.log(number) for number in self.nodes.numbers)


WORK = {
    "delete_table": DeleteTable,
    "delete_small_items": DeleteSmallItems,
    "delete_streamed_table": DeleteStreamedTable,
    "free_moved_replica": FreeMovedReplica,
    "expiry": Expiry,
    "enable_time_to_live": EnableTimeToLive,
    "index_build": IndexBuild,
    "split": Split,
    "transfer": Transfer,
    "backup": Backup,
    "restore": Restore,
    "recovery": Recovery,
}
