"""A single process with many cores splits a busy table. Clients that never retry notice nothing, and a kill loses nothing."""

import concurrent.futures
import json
import random
import threading

from harness import raw_http, tables
from harness.cluster import partitions
from harness.waiting import wait_until

KEYS = [f"key-{number}" for number in range(60)]
STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
BY_GROUP = {
    "IndexName": "by-group",
    "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
    "Projection": {"ProjectionType": "ALL"},
}


def partition_count(server, table):
    return len(partitions(json.loads(raw_http.request(server.admin_port, "GET", "/cluster", None, {}).body), table))


class Workload:
    """Each method is one step of a client. Writers have keys of their own, so nothing conflicts."""

    def __init__(self, client, table):
        self.client, self.table = client, table
        self.counts = dict.fromkeys(KEYS, 0)
        tables.put_many(client, table, map(self.item, KEYS))

    def item(self, key):
        return {"pk": {"S": key}, "group": {"S": key}, "n": {"N": str(self.counts[key])}}

    def increment(self, key):
        self.counts[key] += 1
        return {
            "TableName": self.table,
            "Key": {"pk": {"S": key}},
            "UpdateExpression": "ADD n :one",
            "ExpressionAttributeValues": {":one": {"N": "1"}},
        }

    def update(self, draw):
        key = draw.choice(KEYS[:20])
        assert self.client.update_item(**self.increment(key), ReturnValues="ALL_NEW")["Attributes"] == self.item(key)

    def transact(self, draw):
        """The reads keep transactions a small part of the work. Otherwise no split would pay."""
        updates = {key: self.increment(key) for key in draw.sample(KEYS[20:40], 4)}
        self.client.transact_write_items(TransactItems=[{"Update": update} for update in updates.values()])
        for key, update in 3 * list(updates.items()):
            assert self.client.get_item(TableName=update["TableName"], Key=update["Key"], ConsistentRead=True)["Item"] == self.item(key)

    def batch(self, draw):
        keys = draw.sample(KEYS[40:], 8)
        self.counts.update({key: self.counts[key] + 1 for key in keys})
        puts = [{"PutRequest": {"Item": self.item(key)}} for key in keys]
        assert self.client.batch_write_item(RequestItems={self.table: puts})["UnprocessedItems"] == {}
        read = self.client.batch_get_item(RequestItems={self.table: {"Keys": [{"pk": {"S": key}} for key in keys]}})
        assert by_key(read["Responses"][self.table]) == by_key(map(self.item, keys))

    def scan(self, _):
        assert sorted(item["pk"]["S"] for item in tables.scan_all(self.client, self.table, Limit=25)) == sorted(KEYS)

    def run_until(self, condition, what):
        stop = threading.Event()

        def repeat(step):
            draw = random.Random(step.__name__)
            while not stop.wait(0.005):
                step(draw)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            clients = [pool.submit(repeat, step) for step in (self.update, self.transact, self.batch, self.scan)]
            try:
                wait_until(lambda: condition() or any(client.done() for client in clients), what)
            finally:
                stop.set()
        for client in clients:
            client.result()

    def check(self):
        expected = by_key(map(self.item, KEYS))
        assert by_key(tables.scan_all(self.client, self.table)) == expected
        wait_until(lambda: by_key(tables.scan_all(self.client, self.table, IndexName="by-group")) == expected, "the index follows")


def by_key(items):
    return sorted(items, key=lambda item: item["pk"]["S"])


def test_a_busy_table_splits_up_to_the_cores(own_server, tmp_path):
    server = own_server(data_dir=tmp_path, args=["--cores", "3", "--split-load", "2"])
    client = server.client()
    table = tables.create(client, attributes=["group"], GlobalSecondaryIndexes=[BY_GROUP], StreamSpecification=STREAM)
    work = Workload(client, table)
    work.run_until(lambda: partition_count(server, table) >= 3, "the table has split twice")
    work.check()

    server.kill()
    server.args = ["--cores", "2"]
    server.start()
    work.client = server.client()
    assert partition_count(server, table) == 3
    work.check()
    work.transact(random.Random(1))
    work.check()

    stream = work.client.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    shards = server.streams().describe_stream(StreamArn=stream)["StreamDescription"]["Shards"]
    assert sum("EndingSequenceNumber" not in shard["SequenceNumberRange"] for shard in shards) == 3
    work.client.delete_table(TableName=table)
    assert tables.refusal(work.client.scan, TableName=table)[0] == "ResourceNotFoundException"
