"""One item whose counter each write raises. A small request then makes a large stream record, and a missing record shows.

The writes have no request id, which would keep their entries in the Raft log for a minute."""

from harness import raw_http, tables
from harness.stream_reader import StreamReader
from harness.waiting import wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
KEY = {"pk": {"S": "only"}}


def write_once(port, operation, request):
    """A write that timed out may have been applied. The condition of `request` has to fail after that."""

    def is_applied():
        response = raw_http.call(port, operation, request)
        return response.status == 200 or b"ConditionalCheckFailedException" in response.body

    wait_until(is_applied, "the item is written")


def create(client, port, body_bytes):
    """A table with a stream, and the item with the count 0. Each record has the body twice."""
    table = tables.create(client, StreamSpecification=STREAM)
    request = {"TableName": table, "Item": KEY | {"n": {"N": "0"}, "body": {"S": "x" * body_bytes}}}
    write_once(port, "PutItem", request | {"ConditionExpression": "attribute_not_exists(pk)"})
    return table


def try_to_count(port, table):
    """Whether the write was acknowledged."""
    request = {"TableName": table, "Key": KEY, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    return raw_http.call(port, "UpdateItem", request).status == 200


def count(port, table, times):
    for _ in range(times):
        wait_until(lambda: try_to_count(port, table), "a write is acknowledged")


def count_exactly(port, table, start, times):
    """Raises the counter from `start`. Unlike in count(), a repeated write is not counted twice."""
    request = {"TableName": table, "Key": KEY, "UpdateExpression": "ADD n :one", "ConditionExpression": "n = :before"}
    for before in range(start, start + times):
        write_once(port, "UpdateItem", request | {"ExpressionAttributeValues": {":one": {"N": "1"}, ":before": {"N": str(before)}}})


def counter(client, table):
    return int(client.get_item(TableName=table, Key=KEY, ConsistentRead=True)["Item"]["n"]["N"])


def streamed_counts(client, streams, table):
    """The counts in the stream, up to the present one. The records are not kept, as they may be gigabytes."""
    reader = StreamReader([streams], client.describe_table(TableName=table)["Table"]["LatestStreamArn"])
    last, counts = counter(client, table), []

    def has_the_last():
        while reader.poll():
            counts.extend(int(record["dynamodb"]["NewImage"]["n"]["N"]) for record in reader.records)
            reader.records.clear()
        return last in counts

    wait_until(has_the_last, f"the stream has the count {last}")
    return counts


def check_stream(client, streams, table):
    assert streamed_counts(client, streams, table) == list(range(counter(client, table) + 1))
