"""A reset in memory replaces a table's stream without loading the table again, and consumers see the stream of a new table."""

import contextlib
import subprocess
import threading
import time

import pytest
from harness import raw_http, tables
from harness.dev_routes import post
from harness.init_project import Project
from harness.waiting import wait_until
from harness.webhook import Webhook

pytestmark = pytest.mark.no_round_trip
SEEDS = [f"seed{number:02}" for number in range(60)]
TABLE = {
    "TableName": "Orders",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"},
}


def key(name):
    return {"pk": {"S": name}}


class Shop:
    """A server with one seeded table that has a stream."""

    def __init__(self, own_server, folder, *flags, seeds=SEEDS, text="seed", resources=None):
        template = {"Resources": {"Orders": {"Type": "AWS::DynamoDB::Table", "Properties": TABLE}, **(resources or {})}}
        Project(folder).write({"template.json": template, "Orders.json": [{"pk": name, "text": text} for name in seeds]})
        self.server = own_server(args=["--dev", "--init", folder, *flags])
        self.client, self.streams = self.server.client(), self.server.streams()
        wait_until(self.reset_in_place, "the files are old enough for their timestamps to count")

    def describe(self):
        return self.client.describe_table(TableName="Orders")["Table"]

    def reset_in_place(self):
        before = self.describe()["TableId"]
        assert post(self.server, "/reset")[0] == 200
        return self.describe()["TableId"] == before

    def put(self, name, text="new"):
        self.client.put_item(TableName="Orders", Item=key(name) | {"text": {"S": text}})

    def shards(self, arn=None):
        return self.streams.describe_stream(StreamArn=arn or self.describe()["LatestStreamArn"])["StreamDescription"]["Shards"]

    def iterator(self, shard, kind="TRIM_HORIZON", arn=None, **start):
        where = {"StreamArn": arn or self.describe()["LatestStreamArn"], "ShardId": shard["ShardId"], "ShardIteratorType": kind}
        return self.streams.get_shard_iterator(**where, **start)["ShardIterator"]

    def read(self, iterator, limit=1000):
        records = []
        while iterator:
            page = self.streams.get_records(ShardIterator=iterator, Limit=limit)
            records += page["Records"]
            iterator = page["Records"] and page.get("NextShardIterator")
        return records

    def records(self, limit=1000, **start):
        return [record for shard in self.shards() for record in self.read(self.iterator(shard, **start), limit)]


def names(records):
    return [record["dynamodb"]["Keys"]["pk"]["S"] for record in records]


def changes(records):
    return [(one["eventName"], one["dynamodb"].get("OldImage"), one["dynamodb"].get("NewImage")) for one in records]


@pytest.mark.parametrize("partitions", [1, 3])
def test_each_test_sees_the_stream_of_a_new_table(own_server, tmp_path, partitions):
    shop = Shop(own_server, tmp_path, "--partitions-per-table", str(partitions))
    seen, event_ids = [], []
    for limit in (1000, 7, 60, 61):
        shop.put("new")
        shop.put("seed01")
        shop.client.delete_item(TableName="Orders", Key=key("seed02"))
        arn, shards = shop.describe()["LatestStreamArn"], shop.shards()
        by_shard = [shop.read(shop.iterator(shard), limit) for shard in shards]
        seen.append(sorted(map(changes, by_shard), key=str))  # Shards are listed in the order in which they happened to begin.
        event_ids += [record["eventID"] for records in by_shard for record in records]
        assert [one["StreamArn"] for one in shop.streams.list_streams()["Streams"]] == [arn]
        assert [set(shard) for shard in shards] == [{"ShardId", "SequenceNumberRange"}] * partitions
        iterator = shop.iterator(shards[0])
        assert shop.reset_in_place()
        assert tables.refusal(shop.streams.describe_stream, StreamArn=arn)[0] == "ResourceNotFoundException"
        assert tables.refusal(shop.streams.get_records, ShardIterator=iterator)[0] == "ResourceNotFoundException"
    assert sum(map(len, seen[0])) == len(SEEDS) + 3 and seen == [seen[0]] * 4
    assert len(set(event_ids)) == len(event_ids)


def test_every_kind_of_position_skips_earlier_tests(own_server, tmp_path):
    shop = Shop(own_server, tmp_path)
    shop.put("earlier")
    before = time.time()
    assert shop.reset_in_place()
    after = time.time()
    (shard,) = shop.shards()
    latest = shop.iterator(shard, "LATEST")
    shop.put("new")
    records = shop.records()
    numbers = [record["dynamodb"]["SequenceNumber"] for record in records]
    assert names(records)[-1] == "new" and sorted(names(records)[:-1]) == SEEDS and numbers == sorted(set(numbers))
    assert shop.records(kind="AT_SEQUENCE_NUMBER", SequenceNumber=shard["SequenceNumberRange"]["StartingSequenceNumber"]) == records
    assert shop.records(kind="AFTER_SEQUENCE_NUMBER", SequenceNumber=numbers[9]) == records[10:]
    assert shop.records(kind="AFTER_SEQUENCE_NUMBER", SequenceNumber=numbers[-2]) == shop.read(latest) == records[-1:]
    for moment, expected in ((before - 0.001, records), (after, records[-1:])):
        body = {"StreamArn": shop.describe()["LatestStreamArn"], "ShardId": shard["ShardId"], "ShardIteratorType": "AT_TIMESTAMP"}
        target = {"X-Amz-Target": "DynamoDBStreams_20120810.GetShardIterator"}
        start = raw_http.call(shop.server.port, "", body | {"Timestamp": moment}, **target)
        assert shop.read(start.json()["ShardIterator"]) == expected


def test_a_stream_that_the_test_turns_on_has_no_seed_records(own_server, tmp_path):
    shop = Shop(own_server, tmp_path)
    shop.put("earlier")
    assert shop.reset_in_place()
    seeded = shop.describe()["LatestStreamArn"]
    for specification in ({"StreamEnabled": False}, {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}):
        shop.client.update_table(TableName="Orders", StreamSpecification=specification)
    shop.put("new")
    assert names(shop.records()) == ["new"]
    shop.client.delete_table(TableName="Orders")
    (shard,) = shop.shards(seeded)
    records = shop.read(shop.iterator(shard, arn=seeded))
    assert sorted(names(records)) == SEEDS
    assert shard["SequenceNumberRange"]["EndingSequenceNumber"] == records[-1]["dynamodb"]["SequenceNumber"]


def test_a_failed_condition_changes_nothing(own_server, tmp_path):
    shop = Shop(own_server, tmp_path)
    arn = shop.describe()["LatestStreamArn"]
    put = {"TableName": "Orders", "Item": key("seed01"), "ConditionExpression": "attribute_not_exists(pk)"}
    assert [
        tables.refusal(shop.client.put_item, **put)[0],
        tables.refusal(shop.client.transact_write_items, TransactItems=[{"Put": put}])[0],
        tables.refusal(shop.client.execute_statement, Statement="INSERT INTO Orders VALUE {'pk': 'seed01'}")[0],
    ] == ["ConditionalCheckFailedException", "TransactionCanceledException", "DuplicateItemException"]
    assert shop.reset_in_place() and shop.describe()["LatestStreamArn"] == arn


def test_the_records_of_earlier_tests_are_bounded(own_server, tmp_path):
    shop = Shop(own_server, tmp_path)
    in_place = []
    for _ in range(5):
        shop.put("large", "x" * 300_000)
        in_place.append(shop.reset_in_place())
        assert sorted(names(shop.records())) == SEEDS
    assert in_place == [True, True, True, False, True]


@pytest.mark.parametrize("position", ["TRIM_HORIZON", "LATEST"])
def test_a_trigger_starts_again_in_each_test(own_server, tmp_path, position):
    event = {"Type": "DynamoDB", "Properties": {"Stream": {"Fn::GetAtt": ["Orders", "StreamArn"]}, "StartingPosition": position}}
    mailer = {"Mailer": {"Type": "AWS::Serverless::Function", "Properties": {"Events": {"Changed": event}}}}
    with contextlib.closing(Webhook()) as hook:
        shop = Shop(own_server, tmp_path, "--init-function", f"Mailer={hook.url}", resources=mailer)
        for name in ("first", "second", "third"):
            shop.put(name)
            wait_until(lambda last=name: last in hook.names(), "the test's record has arrived")
            if name != "first":
                assert sorted(hook.names()) == sorted([name, *(SEEDS if position == "TRIM_HORIZON" else [])])
            hook.events.clear()
            assert shop.reset_in_place()


def test_a_write_during_a_reset_has_a_record_or_is_gone(own_server, tmp_path):
    shop = Shop(own_server, tmp_path)

    def write(done, written):
        while not done.is_set():
            body = {"TableName": "Orders", "Item": key(f"late{len(written)}")}
            written.append(raw_http.call(shop.server.port, "PutItem", body))

    for _ in range(5):
        done, written = threading.Event(), []
        writer = threading.Thread(target=write, args=(done, written))
        writer.start()
        try:
            wait_until(lambda so_far=written: so_far, "the first write is done")
            shop.reset_in_place()
        finally:
            done.set()
            writer.join()
        assert {item["pk"]["S"] for item in shop.client.scan(TableName="Orders")["Items"]} == set(names(shop.records())) >= set(SEEDS)
        shop.reset_in_place()
        assert sorted(names(shop.records())) == SEEDS
        assert shop.reset_in_place()


def test_a_running_consumer_gets_the_new_stream_and_nothing_of_the_reset(own_server, tmp_path):
    shop = Shop(own_server, tmp_path)
    with contextlib.closing(Webhook()) as hook:
        command = [shop.server.binary, "stream", "consume", "Orders", "--group", "g", "--from", "trim_horizon", "--webhook", hook.url]
        with subprocess.Popen([*command, "--endpoint-url", shop.server.endpoint]) as consumer:
            try:
                shop.put("before")
                wait_until(lambda: "before" in hook.names(), "the first test's record has arrived")
                assert shop.reset_in_place()
                shop.put("after")
                wait_until(lambda: "after" in hook.names(), "the second test's record has arrived")
            finally:
                consumer.kill()
        arn = shop.describe()["LatestStreamArn"]
        assert sorted(set(names(one for one in hook.records() if one["eventSourceARN"] == arn))) == ["after", *SEEDS]
        assert {record["eventName"] for record in hook.records()} == {"INSERT"}


def test_a_table_that_has_split_since_its_load_is_loaded_again(own_server, tmp_path):
    shop = Shop(own_server, tmp_path, "--cores", "3", "--split-load", "2")
    shop.put("earlier")
    assert shop.reset_in_place()

    def has_split():
        for name in SEEDS[::6]:
            shop.client.get_item(TableName="Orders", Key=key(name), ConsistentRead=True)
        return len(shop.shards()) >= 3

    wait_until(has_split, "the partition has split")
    shop.put("new")
    assert sorted(names(shop.records())) == ["new", *SEEDS]
    assert not shop.reset_in_place()
    assert sorted(names(shop.records())) == SEEDS
