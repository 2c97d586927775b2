"""Three nodes with 200 partitions, 512 MB and small disks lose a node under a heavy load, get it back, and then run out of space.

No node ends or exceeds its memory, and nothing is lost."""

import collections

import pytest
from harness import raw_http, tables
from harness.large_items import BY_ACTORS, MIB, LargeItems, peak_mib
from harness.server import dynamodb_client
from harness.stream_reader import StreamReader
from harness.waiting import wait_until

MEMORY_MIB = 512
TABLES, PARTITIONS = 24, 8  # and the index, which has as many partitions as a table
ITEM_BYTES = 300_000
RESERVE_MIB = 256  # the default of --disk-reserve
INDEXED = {
    "TableName": "indexed",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "group")],
    "GlobalSecondaryIndexes": [
        {"IndexName": "groups", "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    ],
    "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
}


def check_items_index_and_stream(load):
    load.check()
    client = load.nodes.client(3, attempts=10)

    def index_counts():
        pages = client.get_paginator("scan").paginate(TableName="indexed", IndexName="groups", ProjectionExpression="n")
        return [int(item["n"]["N"]) for page in pages for item in page["Items"]]

    wait_until(lambda: index_counts() == [load.count] * len(load.keys), "the index has all writes")
    streams = dynamodb_client(client.meta.endpoint_url, service="dynamodbstreams", attempts=10)
    reader = StreamReader([streams], client.describe_table(TableName="indexed")["Table"]["LatestStreamArn"])
    counts = collections.defaultdict(list)
    for record in reader.read_until(len(load.keys) * (load.count + 1)):
        image = record["dynamodb"]["NewImage"]
        counts[image["pk"]["S"]].append(int(image["n"]["N"]))
    assert list(counts.values()) == [list(range(load.count + 1))] * len(load.keys)


def fill_and_free(nodes):
    table = tables.create(nodes.client(attempts=10))
    runaway = LargeItems(nodes, [table], 500, ITEM_BYTES)
    runaway.put_all()

    def is_refused():
        for disk in nodes.disks.values():  # again and again, because the nodes free parts of their logs meanwhile
            disk.fill(leave=(RESERVE_MIB - 4) * MIB)
        if not all(nodes.metric(number, "stator_disk_full") for number in nodes.numbers):
            return False
        request = {"TableName": table, "Item": runaway.item({"pk": {"S": tables.unique_name()}}, 0)}
        return raw_http.call(nodes.places[0].port, "PutItem", request).status == 503

    wait_until(is_refused, "the disks are full", interval=0.2)
    for key in runaway.keys[:20]:
        runaway.call("DeleteItem", {"TableName": table, "Key": key})
        assert runaway.call("GetItem", {"TableName": table, "Key": key, "ConsistentRead": True}) == {}
    runaway.call("DeleteTable", {"TableName": table})
    wait_until(lambda: not any(nodes.metric(number, "stator_disk_full") for number in nodes.numbers), "the disks have room", interval=0.5)
    runaway.call("PutItem", {"TableName": "plain-1", "Item": runaway.item({"pk": {"S": "afterwards"}}, 0)})


@pytest.mark.timeout(1800)
def test_nodes_stay_within_their_memory_and_their_disks(own_nodes, long_run, progress, request):
    rounds, disk_mib = (20, 6000) if long_run else (3, 2500)  # a round writes 58 MB of items
    nodes = own_nodes(disk_mib=disk_mib, memory_mib=MEMORY_MIB, args=BY_ACTORS, partitions_per_table=PARTITIONS)

    def check_memory(phase):
        nodes.check()
        peaks = [peak_mib(nodes, number) for number in nodes.numbers if number not in nodes.down]
        progress(f"{phase}: at most {peaks} of {MEMORY_MIB} MiB")
        assert max(peaks) < MEMORY_MIB or request.config.getoption("--any-memory")

    client = nodes.client(attempts=10)
    client.create_table(**INDEXED)
    names = ["indexed", *(tables.create(client, name=f"plain-{number}") for number in range(1, TABLES))]
    load = LargeItems(nodes, names, PARTITIONS, ITEM_BYTES)
    load.put_all()
    check_memory("three nodes")

    nodes.kill(3)
    load.run(rounds)
    check_memory("without node 3")

    nodes.restart(3)
    load.run(1)
    nodes.wait_until_whole(600)
    check_items_index_and_stream(load)
    check_memory("node 3 has caught up")

    fill_and_free(nodes)
    nodes.wait_until_whole()
    check_items_index_and_stream(load)
    check_memory("the disks were full")
