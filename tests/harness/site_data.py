"""Fills a site (harness/sites.py) with every kind of data that a folder can hold, and remembers what was acknowledged."""

import collections
import copy
import math
import time
import zlib

from harness import raw_http, tables
from harness.regions import WEST, add_replica, items_of, wait_until_equal
from harness.sites import RARELY
from harness.stream_reader import StreamReader
from harness.vector_tables import vector, vector_index
from harness.waiting import wait_until

ORDERS, GLOBAL, PLAIN, BALLAST = "orders", "global", "plain", "ballast"
INDEXES = {"by-colour": ["colour"], "by-size": ["pk", "size"]}  # of ORDERS: a global and a local one
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
KEYS = 100
# A Raft log is cut when the items are synced, which 16 MiB of entries bring about, and only if that frees 4 MiB. With a stream, an
# entry has the item twice.
LARGE_BYTES = 390_000
LARGE_WRITES = {GLOBAL: 7, ORDERS: 7, BALLAST: 22}


class Reference:
    """What clients were told. Items are by table and by the key 'pk'."""

    def __init__(self):
        self.items = {table: {} for table in (ORDERS, GLOBAL, PLAIN, BALLAST)}
        self.versions = collections.defaultdict(list)  # all that an item ever was, by (table, key)
        self.changes = collections.Counter()  # by table
        self.streams = {}  # ARNs, by table
        self.shards = {}  # the id of the first one, by table
        self.records = {}  # by table
        self.seconds = {}  # the items of ORDERS, by time

    def wrote(self, table, key, item):
        self.changes[table] += 1
        if item is None:
            del self.items[table][key]
        else:
            self.items[table][key] = item
            self.versions[table, key].append(item)

    def copy(self):
        """One that further writes can be added to."""
        other = copy.copy(self)
        other.items = {table: dict(items) for table, items in self.items.items()}
        other.versions = collections.defaultdict(list, {key: list(items) for key, items in self.versions.items()})
        other.changes, other.records = self.changes.copy(), dict(self.records)
        return other


def item_of(table, key, version):
    item = {"pk": {"S": key}, "version": {"N": str(version)}}
    if table == ORDERS:
        item |= {"sk": {"S": "only"}, "colour": {"S": f"colour-{version % 7}"}, "size": {"S": f"size-{version % 5}"}}
        item["v"] = vector(version, zlib.crc32(key.encode()) / 2**32)
    return item


def indexed(items):
    """Those of ORDERS that its indexes have."""
    return {key: item for key, item in items.items() if "colour" in item}


def key_of(item):
    return {name: item[name] for name in ("pk", "sk") if name in item}


class Filler:
    def __init__(self, site):
        self.site = site
        self.reference = Reference()

    def call(self, operation, **request):
        """Without an SDK's request id, which would keep the entry in the Raft log for a minute."""
        answers = []

        def accepted():
            answers.append(raw_http.call(self.site.address()[0], operation, request))
            return answers[-1].status != 503  # nothing was done

        wait_until(accepted, f"{operation} is accepted")
        assert answers[-1].status == 200, answers[-1]

    def create_tables(self):
        client = self.site.client()
        global_index, local_index = (
            {
                "IndexName": name,
                "KeySchema": [{"AttributeName": key, "KeyType": kind} for key, kind in zip(keys, ("HASH", "RANGE"), strict=False)],
                "Projection": {"ProjectionType": "ALL"},
            }
            for name, keys in INDEXES.items()
        )
        tables.create(
            client, name=ORDERS, sort_key=True, attributes=["colour", "size"], StreamSpecification=STREAM,
            GlobalSecondaryIndexes=[global_index], LocalSecondaryIndexes=[local_index], VectorIndexes=[vector_index()],
        )
        tables.create(client, name=GLOBAL, StreamSpecification=STREAM)
        tables.create(client, name=PLAIN)
        tables.create(client, name=BALLAST)
        add_replica(client, GLOBAL, WEST)
        client.update_continuous_backups(TableName=ORDERS, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        wait_until(lambda: self.archived_until() > 0, "the archive has the empty table")

    def archived_until(self):
        described = self.site.client().describe_continuous_backups(TableName=ORDERS)["ContinuousBackupsDescription"]
        latest = described["PointInTimeRecoveryDescription"].get("LatestRestorableDateTime")
        return latest.timestamp() if latest else 0

    def write(self, table, count):
        """Items are overwritten and deleted, so that an older version that comes back is noticed."""
        for _ in range(count):
            version = self.reference.changes[table]
            key = f"key-{version * 37 % KEYS}"
            item = item_of(table, key, version)
            if version % 11 == 0 and key in self.reference.items[table]:
                self.call("DeleteItem", TableName=table, Key=key_of(item))
                self.reference.wrote(table, key, None)
            else:
                self.call("PutItem", TableName=table, Item=item)
                self.reference.wrote(table, key, item)

    def write_to_all(self, count):
        for table in (ORDERS, GLOBAL, PLAIN):
            self.write(table, count)
        for number in range(5):
            items = {table: item_of(table, f"pair-{number}", self.reference.changes[table]) for table in (ORDERS, PLAIN)}
            self.call("TransactWriteItems", TransactItems=[{"Put": {"TableName": table, "Item": item}} for table, item in items.items()])
            for table, item in items.items():
                self.reference.wrote(table, f"pair-{number}", item)

    def cut_the_raft_log(self):
        for table, count in LARGE_WRITES.items():
            for version in range(count + 1):
                # The item has no index keys, and ends small, so that reading the tables stays quick.
                item = key_of(item_of(table, "large", 0)) | {"body": {"S": str(version % 10) * (LARGE_BYTES if version < count else 1)}}
                self.call("PutItem", TableName=table, Item=item)
                self.reference.wrote(table, "large", item)

    def note_a_second(self):
        second = math.ceil(time.time())
        wait_until(lambda: time.time() > second + 0.05, "the second is over")
        self.reference.seconds[second] = dict(self.reference.items[ORDERS])
        return second

    def note_the_streams(self):
        client = self.site.client()
        for table in (ORDERS, GLOBAL):
            arn = self.reference.streams[table] = client.describe_table(TableName=table)["Table"]["LatestStreamArn"]
            reader = StreamReader([self.site.client("dynamodbstreams")], arn)
            self.reference.records[table] = reader.read_until(self.reference.changes[table])
            self.reference.shards[table] = reader.shards()[0]["ShardId"]
            assert len(reader.records) == self.reference.changes[table] and reader.table() == self.reference.items[table]


def fill(site, ending):
    """Leaves the site stopped by `ending`, "stop" or "kill", and saved. Returns the reference.

    Each run of a process begins new change-log files. Most changes end up in the change log alone: the Raft log is cut behind them,
    and neither the archive nor the other region has them."""
    filler = Filler(site)
    site.start_peer()
    site.start()
    site.pair()
    filler.create_tables()
    filler.write_to_all(50)
    archived = filler.note_a_second()
    wait_until_equal([site.client(), site.peer.client()], GLOBAL)
    wait_until(lambda: filler.archived_until() >= archived, "the archive has the first second")
    assert site.peer.stop() == 0
    site.stop()

    site.start(RARELY)
    filler.write_to_all(50)
    site.stop()

    site.start(RARELY)
    filler.write_to_all(30)
    filler.cut_the_raft_log()
    filler.write_to_all(30)
    filler.note_a_second()
    filler.write_to_all(10)
    filler.note_the_streams()
    client = site.client()
    expected = indexed(filler.reference.items[ORDERS])
    wait_until(lambda: items_of(client, ORDERS, IndexName="by-colour") == expected, "the index has everything")
    getattr(site, ending)()
    alarms = [line for path in site.log_paths() for line in path.read_text(errors="replace").splitlines() if " critical " in line]
    assert not alarms, f"damage is reported before there is any: {alarms}"
    assert any(site.root.rglob("*.graph"))
    site.save()
    return filler.reference
