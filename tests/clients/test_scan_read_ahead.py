"""A Scan that reads partitions ahead returns the pages and the capacity of one that does not, as that of a throttled table."""

import random

from harness import tables

SCANS = [
    {},
    {"ConsistentRead": True},
    {"Select": "COUNT"},
    {"Segment": 1, "TotalSegments": 3},
    {"FilterExpression": "begins_with(pk, :one)", "ExpressionAttributeValues": {":one": {"S": "1"}}},
    {"IndexName": "local", "Select": "ALL_ATTRIBUTES"},
    *({"Limit": limit, "ProjectionExpression": "pk, sk"} for limit in (7, 30, 64, 139, 140, 141)),
]
LOCAL_INDEX = {
    "IndexName": "local",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "other", "KeyType": "RANGE"}],
    "Projection": {"ProjectionType": "KEYS_ONLY"},
}


def pages_of(server, table):
    paginator = server.client(attempts=10).get_paginator("scan")
    return [
        [page | {"ResponseMetadata": None} for page in paginator.paginate(TableName=table, ReturnConsumedCapacity="INDEXES", **scan)]
        for scan in SCANS
    ]


def test_pages_and_capacity_are_those_of_reading_in_turn(own_server, tmp_path):
    server = own_server(data_dir=tmp_path, args=["--partitions-per-table", "32"])
    client = server.client(attempts=5)
    table = tables.create(client, sort_key=True, attributes=["other"], LocalSecondaryIndexes=[LOCAL_INDEX])
    # A few large items and one long collection make the estimates wrong.
    sizes = [300_000] * 4 + [40_000] * 16 + [10] * 120
    random.Random(1).shuffle(sizes)
    items = [{"pk": str(min(number, 100)), "sk": str(number), "other": "o", "padding": "x" * size} for number, size in enumerate(sizes)]
    tables.put_many(client, table, ({name: {"S": text} for name, text in item.items()} for item in items))
    ahead = pages_of(server, table)
    assert len(ahead[0]) == 2
    assert sum(page["Count"] for page in ahead[0]) == len(items)
    server.stop()
    in_turn = pages_of(own_server(data_dir=tmp_path, args=["--throttling", "on"]), table)
    assert [scan for scan, ours, theirs in zip(SCANS, ahead, in_turn, strict=True) if ours != theirs] == []
