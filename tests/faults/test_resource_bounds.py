"""Requests within the service's limits that take far more of a node than their size suggests."""

import pytest
from botocore.exceptions import ClientError
from harness import tables


def test_transaction_whose_index_marks_exceed_a_log_entry_is_refused(own_server):
    client = own_server().client()
    keys = [{"AttributeName": "a", "KeyType": "HASH"}, {"AttributeName": "b", "KeyType": "RANGE"}]
    client.create_table(
        TableName="wide",
        BillingMode="PAY_PER_REQUEST",
        KeySchema=keys,
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in "ab"],
        GlobalSecondaryIndexes=[
            {"IndexName": f"index{i}", "KeySchema": keys, "Projection": {"ProjectionType": "KEYS_ONLY"}} for i in range(20)
        ],
    )
    # A zero byte takes two in an encoded key.
    items = [{"a": {"S": str(i).ljust(2000, "\0")}, "b": {"S": "\0" * 1000}} for i in range(50)]
    for item in items:
        client.put_item(TableName="wide", Item=item)
    deletions = [{"Delete": {"TableName": "wide", "Key": item}} for item in items]
    with pytest.raises(ClientError) as caught:
        client.transact_write_items(TransactItems=deletions)
    assert "Use smaller transactions" in caught.value.response["CancellationReasons"][0]["Message"]
    client.transact_write_items(TransactItems=deletions[:20])
    assert client.scan(TableName="wide", Select="COUNT", ConsistentRead=True)["Count"] == 30


def test_an_error_quotes_only_the_beginning_of_a_huge_value(client):
    message = tables.refusal(client.list_exports, NextToken="€" * 1_000_000)[1]
    assert message.endswith("€...")
    assert len(message) < 50_000


# This short update makes an item of 400 KB that takes 10 MB of memory.
DENSE_UPDATE = {
    "UpdateExpression": "SET " + ",".join(f"a{number}=:v" for number in range(200)),
    "ExpressionAttributeValues": {":v": {"L": [{"NULL": True}] * 1000}},
}


def keys_of(count):
    return [{"pk": {"S": str(number)}} for number in range(count)]


def test_items_loaded_for_writes_have_a_bound(own_server):
    client = own_server().client()
    table = tables.create(client)
    keys = keys_of(30)
    for key in keys:
        client.update_item(TableName=table, Key=key, **DENSE_UPDATE)
    checks = [{"ConditionCheck": {"TableName": table, "Key": key, "ConditionExpression": "attribute_exists(pk)"}} for key in keys]
    for _ in range(2):  # the memory of a refused transaction is free again
        code, message, *_ = tables.refusal(client.transact_write_items, TransactItems=checks)
        assert code == "ServiceUnavailable"
        assert "fewer large items" in message
        client.transact_write_items(TransactItems=checks[:10])  # DynamoDB's 4 MB
    gets = [{"Get": {"TableName": table, "Key": key}} for key in keys]
    assert tables.refusal(client.transact_get_items, TransactItems=gets)[0] == "ServiceUnavailable"
    # The writes of a batch do not need their items at the same time.
    deletions = [{"DeleteRequest": {"Key": key}} for key in keys[:25]]
    assert client.batch_write_item(RequestItems={table: deletions})["UnprocessedItems"] == {}


@pytest.mark.parametrize("partitions", [1, 4])
def test_a_transaction_deletes_a_hundred_of_the_largest_plain_items(own_server, partitions):
    client = own_server(args=["--partitions-per-table", str(partitions)]).client()
    table = tables.create(client)
    keys = keys_of(100)
    tables.put_many(client, table, [key | {"text": {"S": "a" * 400_000}} for key in keys])
    client.transact_write_items(TransactItems=[{"Delete": {"TableName": table, "Key": key}} for key in keys])
    assert tables.scan_all(client, table, ConsistentRead=True) == []


def test_new_items_of_a_transaction_that_is_too_large_are_not_kept(own_server, request):
    server = own_server()
    client = server.client()
    table = tables.create(client)
    updates = [{"Update": {"TableName": table, "Key": key} | DENSE_UPDATE} for key in keys_of(40)]
    response = tables.refusal(client.transact_write_items, TransactItems=updates)[3]
    assert "Use smaller transactions" in response["CancellationReasons"][0]["Message"]
    assert request.config.getoption("--any-memory") or server.peak_rss_bytes() < 200 << 20
