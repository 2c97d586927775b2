"""A consumer of a stream as its users write one: shards from DescribeStream, parents before their children, GetRecords until a
shard ends. What it has seen can be compared with the table.
"""

import collections

from harness.waiting import during, wait_until


class StreamReader:
    """Reads from the beginning of the stream. `clients`: asked in turn, so that each node is. Not thread-safe."""

    def __init__(self, clients, arn, limit=1000):
        self.clients = collections.deque(clients)
        self.arn = arn
        self.limit = limit
        self.iterators = {}  # of open shards, by id
        self.done = set()
        self.parents = {}
        self.records = []
        self.numbers = collections.defaultdict(list)  # sequence numbers as seen, by shard

    @property
    def client(self):
        self.clients.rotate()
        return self.clients[0]

    def shards(self):
        found, last = [], None
        while True:
            start = {"ExclusiveStartShardId": last} if last else {}
            page = self.client.describe_stream(StreamArn=self.arn, **start)["StreamDescription"]
            found += page["Shards"]
            last = page.get("LastEvaluatedShardId")
            if not last:
                return found

    def look(self):
        """Begins the shards whose parents are read."""
        shards = self.shards()
        there = {shard["ShardId"] for shard in shards}
        for shard in shards:
            name, parent = shard["ShardId"], shard.get("ParentShardId")
            self.parents[name] = parent
            if name in self.done or name in self.iterators or (parent in there and parent not in self.done):
                continue
            self.iterators[name] = self.client.get_shard_iterator(
                StreamArn=self.arn, ShardId=name, ShardIteratorType="TRIM_HORIZON"
            )["ShardIterator"]

    def poll(self):
        """One page of each open shard. Returns how many records came."""
        self.look()
        came = 0
        for name, iterator in list(self.iterators.items()):
            page = self.client.get_records(ShardIterator=iterator, Limit=self.limit)
            came += len(page["Records"])
            self.records += page["Records"]
            self.numbers[name] += [record["dynamodb"]["SequenceNumber"] for record in page["Records"]]
            if "NextShardIterator" in page:
                self.iterators[name] = page["NextShardIterator"]
            else:
                del self.iterators[name]
                self.done.add(name)
        return came

    def read_until(self, count):
        """Returns all records once there are so many."""

        def has_all():
            while len(self.records) < count and self.poll():
                pass
            return len(self.records) >= count

        wait_until(has_all, lambda: f"{len(self.records)} of {count} records came")
        return self.records

    def read_out(self, quiet_s=1.0):
        """Returns all records once none has come, and no shard has ended, for a while."""

        def advances():
            ended = len(self.done)
            return self.poll() or len(self.done) > ended

        while any(advances() for _ in during(quiet_s, 0.02)):
            pass
        return self.records

    def check_order(self):
        """In each shard sequence numbers rise, so that none comes twice."""
        for name, numbers in self.numbers.items():
            assert [int(number) for number in numbers] == sorted({int(number) for number in numbers}), name

    def table(self, key="pk"):
        """The items as the records leave them; each record follows from the one before it."""
        items = {}
        for record in self.records:
            change, name = record["dynamodb"], record["dynamodb"]["Keys"][key]["S"]
            assert change.get("OldImage") == items.get(name), record
            assert record["eventName"] == event_of(change)
            if "NewImage" in change:
                items[name] = change["NewImage"]
            else:
                del items[name]
        return items


def event_of(change):
    if "OldImage" not in change:
        return "INSERT"
    return "MODIFY" if "NewImage" in change else "REMOVE"


def first_of_each(records):
    """Leaves out the records that came again."""
    first = {}
    for record in records:
        first.setdefault(record["eventID"], record)
    return list(first.values())


def rebuilt(records):
    """The table as the records make it; of one that came again the first counts."""
    reader = StreamReader([None], None)
    reader.records = first_of_each(records)
    return reader.table()
