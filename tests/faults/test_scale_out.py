"""Tables get the partitions that their size and load need, also within an item collection."""

import concurrent.futures
import itertools
import json
import random
import threading

import pytest
from botocore.exceptions import ClientError
from harness import raw_http, tables
from harness.balanced import balanced_client
from harness.cluster import partitions
from harness.stream_reader import StreamReader
from harness.waiting import wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
BY_STATUS = {"IndexName": "by-status", "KeySchema": [{"AttributeName": "st", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
LOCAL = BY_STATUS | {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "st", "KeyType": "RANGE"}]}
COLLECTION = {"KeyConditionExpression": "pk = :p", "ExpressionAttributeValues": {":p": {"S": "sensor"}}}


def key_of(number):
    return {"pk": {"S": "sensor"}, "sk": {"S": f"{number:04}"}}


def admin(server, path):
    return raw_http.request(server.admin_port, "GET", path, None, {}).body.decode()


def partition_counts(server):
    return {table["name"]: len(table["partitions"]) for table in json.loads(admin(server, "/cluster"))["tables"]}


def test_a_collection_and_an_index_with_one_value_split_under_writes(own_cluster):
    cluster = own_cluster(nodes=4, args=["--partitions-per-table", "1", "--split-load", "3"])
    client = balanced_client(cluster, itertools.count())
    streamed = {"StreamSpecification": STREAM, "Tags": [{"Key": "stator:split-collections", "Value": "on"}]}
    table = tables.create(client, sort_key=True, attributes=["st"], GlobalSecondaryIndexes=[BY_STATUS], **streamed)
    items = [key_of(number) | {"st": {"S": "open"}, "n": {"N": "0"}} for number in range(120)]
    tables.put_many(client, table, items)
    stop = threading.Event()

    def cost():
        return client.query(TableName=table, **COLLECTION, ConsistentRead=True, ReturnConsumedCapacity="TOTAL")["ConsumedCapacity"]

    cost_in_one_partition = cost()

    def write(first):
        """Each item has one writer, so any other result than its last write would not be linearizable."""
        draw = random.Random(first)
        while not stop.wait(0.02):
            number = draw.randrange(first, len(items), 2)
            client.update_item(
                TableName=table, Key=key_of(number), UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": {"N": "1"}}
            )
            items[number]["n"] = {"N": str(int(items[number]["n"]["N"]) + 1)}
            assert client.get_item(TableName=table, Key=key_of(number), ConsistentRead=True)["Item"] == items[number]

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, first) for first in range(2)]
        try:
            cluster.wait_for(lambda status: min(len(partitions(status, name)) for name in (table, f"{table}/by-status")) > 1, "both split")
            cluster.run("split", table, "--partitions", 5)
        finally:
            stop.set()
    for writer in writers:
        writer.result()

    assert cost() == cost_in_one_partition
    for limit in 1, 7, 1000:
        assert tables.query_all(client, table, **COLLECTION, Limit=limit, ConsistentRead=True) == items
        assert tables.query_all(client, table, **COLLECTION, Limit=limit, ConsistentRead=True, ScanIndexForward=False) == items[::-1]
    in_index = {
        "IndexName": "by-status",
        "KeyConditionExpression": "st = :s",
        "ExpressionAttributeValues": {":s": {"S": "open"}},
        "Limit": 17,
    }
    wait_until(lambda: tables.query_all(client, table, **in_index) == items, "the index has every change")
    wait_until(lambda: tables.query_all(client, table, **in_index, ScanIndexForward=False) == items[::-1], "the index reads backwards")
    # The queries cause further splits, during which a new shard responds with 503.
    reader = StreamReader([cluster.streams(attempts=8)], client.describe_table(TableName=table)["Table"]["LatestStreamArn"])
    reader.read_until(sum(1 + int(item["n"]["N"]) for item in items))
    assert reader.table("sk") == {item["sk"]["S"]: item for item in items}


def test_a_collection_that_is_too_large_to_be_read_splits_by_size(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "1", "--split-size", "50", "--memory", "768MB"])
    client = cluster.client()
    table = tables.create(client, sort_key=True)
    draw = random.Random(1)
    tables.put_many(client, table, (key_of(number) | {"data": {"B": draw.randbytes(100_000)}} for number in range(540)))
    cluster.wait_for(lambda status: len(partitions(status, table)) == 2, "the collection has split")
    keys = tables.query_all(client, table, **COLLECTION, ProjectionExpression="pk, sk", ScanIndexForward=False)
    assert keys == [key_of(number) for number in reversed(range(540))]


def test_queries_count_as_load_and_what_cannot_split_is_named(own_server):
    server = own_server(args=["--cores", "3", "--split-load", "2"])
    client = server.client()
    queried, hot, queue = (tables.create(client, sort_key=True, prefix=prefix) for prefix in ("queried", "hot", "queue"))
    local = tables.create(client, sort_key=True, prefix="local", attributes=["st"], LocalSecondaryIndexes=[LOCAL])
    tables.put_many(client, queried, map(key_of, range(100)))
    draw, jobs = random.Random(1), map(key_of, itertools.count())

    def has_reacted():
        key = key_of(draw.randrange(100))
        assert client.query(TableName=queried, **COLLECTION, ExclusiveStartKey=key, Limit=5)["Count"] == min(5, 99 - int(key["sk"]["S"]))
        client.put_item(TableName=hot, Item=key_of(0))
        client.put_item(TableName=local, Item=key)
        job = next(jobs)
        client.put_item(TableName=queue, Item=job)
        for _ in range(2):  # The polls are a third of the queue's work, which would be enough for one side of a cut.
            assert client.query(TableName=queue, **COLLECTION, Limit=25, ConsistentRead=True)["Items"] == [job]
        client.delete_item(TableName=queue, Key=job)
        problems = admin(server, "/problems")
        counts = partition_counts(server)
        assert [counts[name] for name in (hot, local, queue)] == [1, 1, 1]
        return counts[queried] > 1 and all(f"table {name} is busy" in problems for name in (hot, local, queue))

    wait_until(has_reacted, "one table has split, and three are problems", interval=0.02)


def test_a_throttled_table_splits_for_a_hot_collection_but_not_for_its_settings(own_server):
    server = own_server(args=["--throttling", "on", "--cores", "1"])
    client = server.client()
    warm = tables.create(client, WarmThroughput={"ReadUnitsPerSecond": 12_000, "WriteUnitsPerSecond": 256_000})
    mistyped = tables.create(client)
    units = {"ReadCapacityUnits": 5, "WriteCapacityUnits": 256_000}
    client.update_table(TableName=mistyped, BillingMode="PROVISIONED", ProvisionedThroughput=units)
    table = tables.create(client, sort_key=True)
    tables.put_many(client, table, (key_of(number) | {"text": {"S": "x" * 300_000}} for number in range(12)))
    draw = random.Random(1)

    def has_split():
        with pytest.raises(ClientError, match="ConditionalCheckFailed"):  # it costs the 293 units of the stored item
            client.put_item(TableName=table, Item=key_of(draw.randrange(12)), ConditionExpression="attribute_not_exists(pk)")
        return partition_counts(server)[table] > 1

    wait_until(has_split, "the table has split", interval=0.05)
    assert [partition_counts(server)[name] for name in (warm, mistyped)] == [1, 1]
