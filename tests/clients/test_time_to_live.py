"""Time to live over HTTP: items are deleted once their time has come, and only then; indexes lose them too."""

import time

import pytest

from harness import tables
from harness.steady_writer import SteadyWriter
from harness.tables import refusal
from harness.waiting import wait_until

SPECIFICATION = {"Enabled": True, "AttributeName": "expires"}
INDEX = {"IndexName": "by-body", "KeySchema": [{"AttributeName": "body", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}


@pytest.fixture
def expiring(client, table):
    client.update_time_to_live(TableName=table, TimeToLiveSpecification=SPECIFICATION)
    return table


def in_seconds(seconds):
    return {"N": str(int(time.time()) + seconds)}


def wait_until_gone(client, table, pk):
    wait_until(lambda: not there(client, table, pk), f"{pk} has expired")


def there(client, table, pk):
    return "Item" in client.get_item(TableName=table, Key={"pk": {"S": pk}}, ConsistentRead=True)


def test_expired_items_go_and_others_stay(client, expiring):
    rows = {
        "expired": in_seconds(-60),
        "later": in_seconds(3600),
        "long-ago": in_seconds(-6 * 366 * 24 * 3600),
        "text": {"S": str(int(time.time()) - 60)},
        "negative": {"N": "-5"},
    }
    for pk, value in rows.items():
        client.put_item(TableName=expiring, Item={"pk": {"S": pk}, "expires": value})
    client.put_item(TableName=expiring, Item={"pk": {"S": "none"}})
    wait_until_gone(client, expiring, "expired")
    assert [pk for pk in [*rows, "none"] if there(client, expiring, pk)] == ["later", "long-ago", "text", "negative", "none"]


def test_an_item_expires_a_moment_after_its_time(client, expiring):
    expires = in_seconds(2)
    client.put_item(TableName=expiring, Item={"pk": {"S": "soon"}, "expires": expires})
    wait_until_gone(client, expiring, "soon")
    assert time.time() >= int(expires["N"])


def test_a_life_that_was_prolonged_counts(client, expiring):
    client.put_item(TableName=expiring, Item={"pk": {"S": "a"}, "expires": in_seconds(2)})
    client.update_item(
        TableName=expiring,
        Key={"pk": {"S": "a"}},
        UpdateExpression="SET expires = :e",
        ExpressionAttributeValues={":e": in_seconds(3600)},
    )
    client.put_item(TableName=expiring, Item={"pk": {"S": "b"}, "expires": in_seconds(3)})
    wait_until_gone(client, expiring, "b")
    assert there(client, expiring, "a")


def test_items_of_before_expire_too(client, table):
    tables.put_many(client, table, [{"pk": {"S": f"p{n}"}, "expires": in_seconds(-10)} for n in range(700)])
    client.put_item(TableName=table, Item={"pk": {"S": "stays"}, "expires": in_seconds(3600)})
    client.update_time_to_live(TableName=table, TimeToLiveSpecification=SPECIFICATION)
    wait_until(lambda: client.scan(TableName=table, Select="COUNT", ConsistentRead=True)["Count"] == 1, "one item is left", interval=0.1)


def test_items_expire_beside_writes_that_do_not_end(server):
    """The feed of an index has something to do nearly always then."""
    client = server.client()
    with tables.temporary(client, attributes=["body"], GlobalSecondaryIndexes=[INDEX]) as table:
        client.update_time_to_live(TableName=table, TimeToLiveSpecification=SPECIFICATION)
        writer = SteadyWriter(table, [("127.0.0.1", server.port)], rate=1000, timeout=5.0)
        writer.start()
        try:
            for _ in range(3):
                client.put_item(TableName=table, Item={"pk": {"S": "a"}, "expires": in_seconds(1)})
                wait_until_gone(client, table, "a")
        finally:
            writer.finish()


def test_described(client, table):
    describe = lambda: client.describe_time_to_live(TableName=table)["TimeToLiveDescription"]  # noqa: E731
    assert describe() == {"TimeToLiveStatus": "DISABLED"}
    client.update_time_to_live(TableName=table, TimeToLiveSpecification=SPECIFICATION)
    assert describe()["AttributeName"] == "expires"
    code, message, *_ = refusal(lambda: client.update_time_to_live(TableName=table, TimeToLiveSpecification=SPECIFICATION))
    assert (code, message) == ("ValidationException", "TimeToLive is already enabled")
