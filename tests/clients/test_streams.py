"""Streams by boto3: what is shown of each write, how shards are found and read, and each wrong request's error."""

import contextlib
import datetime
import re
import time

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.checkpoint_reader import CheckpointReader
from harness.stream_reader import StreamReader
from harness.waiting import wait_until

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


@pytest.fixture
def streams(server):
    return server.streams()


@pytest.fixture
def streamed(client):
    """A table with a stream of both images."""
    with tables.temporary(client, StreamSpecification=BOTH) as name:
        yield name


@contextlib.contextmanager
def refusal(*codes, match=None):
    with pytest.raises(ClientError, match=match) as refused:
        yield
    assert refused.value.response["Error"]["Code"] in codes


def arn_of(client, table):
    return client.describe_table(TableName=table)["Table"]["LatestStreamArn"]


def reader(client, streams, table):
    return StreamReader([streams], arn_of(client, table))


def change(client, table):
    """A put, an identical one, a change, a deletion, a deletion of nothing."""
    client.put_item(TableName=table, Item={"pk": {"S": "a"}, "n": {"N": "1"}})
    client.put_item(TableName=table, Item={"pk": {"S": "a"}, "n": {"N": "1.0"}})
    update = {"UpdateExpression": "SET n = n + :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    client.update_item(TableName=table, Key={"pk": {"S": "a"}}, **update)
    client.delete_item(TableName=table, Key={"pk": {"S": "a"}})
    client.delete_item(TableName=table, Key={"pk": {"S": "a"}})


@pytest.mark.parametrize("view", ["KEYS_ONLY", "NEW_IMAGE", "OLD_IMAGE", "NEW_AND_OLD_IMAGES"])
def test_each_view_shows_its_images(client, streams, view):
    one, two = {"pk": {"S": "a"}, "n": {"N": "1"}}, {"pk": {"S": "a"}, "n": {"N": "2"}}
    with tables.temporary(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": view}) as table:
        change(client, table)
        records = reader(client, streams, table).read_until(3)
        new = [one, two, None] if "NEW" in view else [None] * 3
        old = [None, one, two] if "OLD" in view else [None] * 3
        assert [record["eventName"] for record in records] == ["INSERT", "MODIFY", "REMOVE"]
        assert [record["dynamodb"].get("NewImage") for record in records] == new
        assert [record["dynamodb"].get("OldImage") for record in records] == old
        for record, images in zip(records, zip(new, old)):
            assert record["dynamodb"]["Keys"] == {"pk": {"S": "a"}}
            assert record["dynamodb"]["StreamViewType"] == view
            assert record["dynamodb"]["SizeBytes"] == 3 + 6 * sum(image is not None for image in images)
            assert re.fullmatch(r"[0-9a-f]{32}", record["eventID"])
            assert (record["eventSource"], record["eventVersion"], record["awsRegion"]) == ("aws:dynamodb", "1.1", "us-east-1")
            assert "userIdentity" not in record
            age = datetime.datetime.now(datetime.UTC) - record["dynamodb"]["ApproximateCreationDateTime"]
            assert datetime.timedelta(seconds=-2) < age < datetime.timedelta(minutes=10)
        assert len({record["eventID"] for record in records}) == 3


def test_batches_have_a_record_an_item(client, streams, streamed):
    items = [{"pk": {"S": f"p{number}"}} for number in range(25)]
    client.batch_write_item(RequestItems={streamed: [{"PutRequest": {"Item": item}} for item in items]})
    client.batch_write_item(RequestItems={streamed: [{"DeleteRequest": {"Key": item}} for item in items[:10]]})
    consumer = reader(client, streams, streamed)
    consumer.read_until(35)
    consumer.check_order()
    assert consumer.table() == {item["pk"]["S"]: item for item in items[10:]}


def test_a_failed_condition_shows_nothing(client, streams, streamed):
    client.put_item(TableName=streamed, Item={"pk": {"S": "a"}})
    with refusal("ConditionalCheckFailedException"):
        client.put_item(TableName=streamed, Item={"pk": {"S": "a"}, "n": {"N": "1"}}, ConditionExpression="attribute_not_exists(pk)")
    client.put_item(TableName=streamed, Item={"pk": {"S": "b"}})
    consumer = reader(client, streams, streamed)
    consumer.read_until(2)
    assert len(consumer.read_out(0.3)) == 2


def test_expired_items_are_removed_by_the_service(client, streams, streamed):
    client.update_time_to_live(TableName=streamed, TimeToLiveSpecification={"Enabled": True, "AttributeName": "e"})
    client.put_item(TableName=streamed, Item={"pk": {"S": "a"}, "e": {"N": str(int(time.time()) - 10)}})
    put, removed = reader(client, streams, streamed).read_until(2)
    assert (put["eventName"], removed["eventName"]) == ("INSERT", "REMOVE")
    assert removed["userIdentity"] == {"PrincipalId": "dynamodb.amazonaws.com", "Type": "Service"}


def test_a_stream_is_turned_on_and_off(client, streams, table):
    client.put_item(TableName=table, Item={"pk": {"S": "before"}})
    assert "LatestStreamArn" not in client.describe_table(TableName=table)["Table"]
    told = client.update_table(TableName=table, StreamSpecification=BOTH)["TableDescription"]
    assert told["StreamSpecification"] == BOTH
    client.put_item(TableName=table, Item={"pk": {"S": "first"}})  # at once: nothing is missed
    first = told["LatestStreamArn"]
    assert first.endswith("/stream/" + told["LatestStreamLabel"])
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}", told["LatestStreamLabel"])
    with refusal("ValidationException", match="already has an enabled stream"):
        client.update_table(TableName=table, StreamSpecification=BOTH)
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    client.put_item(TableName=table, Item={"pk": {"S": "between"}})
    described = client.describe_table(TableName=table)["Table"]
    assert described["LatestStreamArn"] == first
    assert "StreamSpecification" not in described
    with refusal("ValidationException", match="has no stream to disable"):
        client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    client.put_item(TableName=table, Item={"pk": {"S": "second"}})
    second = arn_of(client, table)
    assert second != first
    assert [stream["StreamArn"] for stream in streams.list_streams(TableName=table)["Streams"]] == [second, first]
    for arn, status, key in ((first, "DISABLED", "first"), (second, "ENABLED", "second")):
        assert streams.describe_stream(StreamArn=arn)["StreamDescription"]["StreamStatus"] == status
        consumer = StreamReader([streams], arn)
        consumer.read_until(1)
        assert [record["dynamodb"]["Keys"]["pk"]["S"] for record in consumer.read_out(0.3)] == [key]
        assert bool(consumer.iterators) == (status == "ENABLED")


def test_a_deleted_tables_stream_is_read(client, streams):
    name = tables.create(client, StreamSpecification=BOTH)
    change(client, name)
    arn = arn_of(client, name)
    client.delete_table(TableName=name)
    with refusal("ResourceNotFoundException"):
        client.describe_table(TableName=name)
    assert name not in client.list_tables()["TableNames"]
    assert [stream["StreamArn"] for stream in streams.list_streams(TableName=name)["Streams"]] == [arn]
    consumer = StreamReader([streams], arn)
    assert len(consumer.read_until(3)) == 3
    wait_until(lambda: not consumer.poll() and not consumer.iterators, "its shards have ended")
    with tables.temporary(client, name=name, StreamSpecification=BOTH):
        assert arn_of(client, name) != arn
        assert len(StreamReader([streams], arn).read_until(3)) == 3


def test_iterators_of_each_type(client, streams, streamed):
    arn = arn_of(client, streamed)
    (shard,) = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]

    def read(kind, **more):
        iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType=kind, **more)
        page = streams.get_records(ShardIterator=iterator["ShardIterator"])
        return [record["dynamodb"]["Keys"]["pk"]["S"] for record in page["Records"]]

    for number in range(4):
        client.put_item(TableName=streamed, Item={"pk": {"S": f"{number}"}})
    numbers = [record["dynamodb"]["SequenceNumber"] for record in reader(client, streams, streamed).read_until(4)]
    assert numbers == sorted(numbers)
    assert all(re.fullmatch(r"[1-9]\d{20,39}", number) for number in numbers)
    assert read("TRIM_HORIZON") == ["0", "1", "2", "3"]
    assert read("AT_SEQUENCE_NUMBER", SequenceNumber=numbers[2]) == ["2", "3"]
    assert read("AFTER_SEQUENCE_NUMBER", SequenceNumber=numbers[2]) == ["3"]
    assert read("AT_SEQUENCE_NUMBER", SequenceNumber=shard["SequenceNumberRange"]["StartingSequenceNumber"]) == ["0", "1", "2", "3"]
    assert read("LATEST") == []
    assert read("AT_TIMESTAMP", Timestamp=datetime.datetime(2020, 1, 1)) == ["0", "1", "2", "3"]


def test_wrong_requests(client, streams, streamed):
    arn = arn_of(client, streamed)
    (shard,) = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    place = {"StreamArn": arn, "ShardId": shard["ShardId"]}
    number = shard["SequenceNumberRange"]["StartingSequenceNumber"]
    with refusal("ValidationException", match="Invalid StreamArn"):
        streams.describe_stream(StreamArn="x" * 40)
    with refusal("ResourceNotFoundException"):
        streams.describe_stream(StreamArn=arn[:-1] + ("0" if arn[-1] != "0" else "1"))
    with refusal("ResourceNotFoundException", match="Stream does not exist"):
        streams.get_shard_iterator(StreamArn=arn.replace("/stream/2", "/stream/1"), ShardId=shard["ShardId"], ShardIteratorType="LATEST")
    with refusal("ResourceNotFoundException"):
        streams.get_shard_iterator(StreamArn=arn, ShardId="s" * 40, ShardIteratorType="LATEST")
    with refusal("ResourceNotFoundException"):
        streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"][:-8] + "0000ffff", ShardIteratorType="LATEST")
    for kind, more in (
        ("AT_SEQUENCE_NUMBER", {}),
        ("LATEST", {"SequenceNumber": number}),
        ("AT_SEQUENCE_NUMBER", {"SequenceNumber": "9" * 30}),
        ("AT_TIMESTAMP", {}),
        ("LATEST", {"Timestamp": datetime.datetime(2020, 1, 1)}),
        ("AT_TIMESTAMP", {"Timestamp": datetime.datetime(2900, 1, 1)}),
        ("OLDEST", {}),
    ):
        with refusal("ValidationException"):
            streams.get_shard_iterator(**place, ShardIteratorType=kind, **more)
    with refusal("ValidationException", match="Invalid ShardIterator"):
        streams.get_records(ShardIterator="nonsense")
    iterator = streams.get_shard_iterator(**place, ShardIteratorType="LATEST")["ShardIterator"]
    with refusal("ValidationException"):
        streams.get_records(ShardIterator=iterator, Limit=1001)
    with refusal("ValidationException"):
        streams.list_streams(Limit=101)


def test_streams_are_listed_in_pages(client, streams):
    names = [tables.create(client, StreamSpecification=BOTH) for _ in range(3)]
    seen, start = [], {}
    while True:
        page = streams.list_streams(Limit=1, **start)
        seen += [stream["TableName"] for stream in page["Streams"]]
        if "LastEvaluatedStreamArn" not in page:
            break
        start = {"ExclusiveStartStreamArn": page["LastEvaluatedStreamArn"]}
    assert [name for name in seen if name in names] == sorted(names, reverse=True)
    for name in names:
        client.delete_table(TableName=name)


def test_a_page_has_a_megabyte(client, streams, streamed):
    for number in range(8):
        client.put_item(TableName=streamed, Item={"pk": {"S": f"{number}"}, "body": {"S": "x" * 300_000}})
    consumer = reader(client, streams, streamed)
    pages = []
    while len(consumer.records) < 8:
        pages.append(consumer.poll())
    assert max(pages) <= 4
    assert len(consumer.table()) == 8


def test_everything_is_there_after_a_kill(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    client = server.client()
    table = tables.create(client, StreamSpecification=BOTH)
    consumer = reader(client, server.streams(), table)
    for life in range(3):
        for number in range(40):
            client.put_item(TableName=table, Item={"pk": {"S": f"{number}"}, "life": {"N": str(life)}})
        if life == 1:
            consumer.poll()
        server.kill()
        server.start()
    consumer.read_until(120)
    consumer.check_order()
    assert consumer.table() == {f"{number}": {"pk": {"S": f"{number}"}, "life": {"N": "2"}} for number in range(40)}


def test_old_records_go(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--stream-retention", "6"])
    client, streams = server.client(), server.streams()
    table = tables.create(client, StreamSpecification=BOTH)
    arn = arn_of(client, table)
    (shard,) = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    place = {"StreamArn": arn, "ShardId": shard["ShardId"]}
    iterator = streams.get_shard_iterator(**place, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    client.put_item(TableName=table, Item={"pk": {"S": "old"}})

    def is_trimmed():
        client.put_item(TableName=table, Item={"pk": {"S": "new"}, "at": {"N": str(time.monotonic())}})
        return shard["ShardId"] not in {one["ShardId"] for one in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]}

    wait_until(is_trimmed, "the first shard is gone", interval=0.2)
    with refusal("TrimmedDataAccessException", "ResourceNotFoundException"):
        streams.get_records(ShardIterator=iterator)
    records, _ = CheckpointReader(streams, arn).run()  # more records may expire while it reads
    assert records and all(record["dynamodb"]["Keys"]["pk"]["S"] == "new" for record in records)
