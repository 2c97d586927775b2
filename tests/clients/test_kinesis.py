"""Kinesis destinations: each change of a table reaches the stream, in the service's form and in order for each item."""

import itertools
import os
import time

import pytest
from harness import tables
from harness.kinesis import ARN, KEYS, Kinesis
from harness.server import Server
from harness.waiting import wait_until

OTHER = ARN.replace("changes", "others")


@pytest.fixture(scope="module")
def kinesis_server():
    """One whose endpoint is a stream that is new for each test."""
    stream = Kinesis()
    server = Server(args=["--kinesis-endpoint", stream.url], env=os.environ | KEYS)
    server.start()
    yield server, stream
    assert server.stop() == 0
    stream.close()


@pytest.fixture
def stator(request, kinesis_server):
    server, _ = kinesis_server
    request.node.stator_servers = [server]
    yield server
    server.check()


@pytest.fixture
def stream(kinesis_server):
    _, stream = kinesis_server
    stream.refuses, stream.away = lambda record: False, False
    stream.records.clear()
    yield stream
    assert stream.violations == []


@pytest.fixture
def client(stator):
    return stator.client()


@pytest.fixture
def table(client):
    with tables.temporary(client) as name:
        yield name


def destinations(client, table):
    return client.describe_kinesis_streaming_destination(TableName=table)[
        "KinesisDataStreamDestinations"
    ]


def wait_for(client, table, status, stream=ARN):
    def reached():
        return any(
            one["StreamArn"] == stream and one["DestinationStatus"] == status
            for one in destinations(client, table)
        )

    wait_until(reached, f"the destination is {status}")


def enable(client, table, **settings):
    answer = client.enable_kinesis_streaming_destination(
        TableName=table, StreamArn=ARN, **settings
    )
    assert answer["DestinationStatus"] == "ENABLING"
    wait_for(client, table, "ACTIVE")


def put(client, table, key, number, **more):
    client.put_item(
        TableName=table, Item={"pk": {"S": key}, "n": {"N": str(number)}, **more}
    )


def test_records_have_the_services_form_and_both_images(client, table, stream):
    put(client, table, "a", 0)
    enable(client, table)
    put(client, table, "a", 1)
    client.delete_item(TableName=table, Key={"pk": {"S": "a"}})
    wait_until(lambda: len(stream.changes()) == 2, "both changes are there")
    changed, removed = stream.changes()
    assert list(changed) == [
        "awsRegion",
        "eventID",
        "eventName",
        "userIdentity",
        "recordFormat",
        "tableName",
        "dynamodb",
        "eventSource",
    ]
    assert (changed["awsRegion"], changed["tableName"], changed["eventSource"]) == (
        "eu-west-1",
        table,
        "aws:dynamodb",
    )
    assert (changed["eventName"], changed["userIdentity"], changed["recordFormat"]) == (
        "MODIFY",
        None,
        "application/json",
    )
    change = changed["dynamodb"]
    assert change["Keys"] == {"pk": {"S": "a"}}
    assert change["OldImage"] == {"pk": {"S": "a"}, "n": {"N": "0"}}
    assert change["NewImage"] == {"pk": {"S": "a"}, "n": {"N": "1"}}
    assert change["SizeBytes"] == 14  # keys 3, a 0 takes a byte less than a 1
    assert abs(change["ApproximateCreationDateTime"] / 1e3 - time.time()) < 600
    assert change["ApproximateCreationDateTimePrecision"] == "MILLISECOND"
    assert removed["eventName"] == "REMOVE"
    assert removed["dynamodb"]["OldImage"]["n"] == {"N": "1"}
    assert "NewImage" not in removed["dynamodb"]


def test_a_clients_streams_come_and_go_and_nothing_is_lost(
    stator, client, table, stream
):
    enable(client, table)
    description = client.describe_table(TableName=table)["Table"]
    assert (
        "StreamSpecification" not in description
        and "LatestStreamArn" not in description
    )
    turns = [
        {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"},
        {"StreamEnabled": False},
        {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
    ]
    for number in range(1, 41):
        put(client, table, "a", number)
        if number % 10 == 0 and turns:
            client.update_table(TableName=table, StreamSpecification=turns.pop(0))
    wait_until(
        lambda: stream.histories("n").get("a", [])[-1:] == [40], "all changes are there"
    )
    assert stream.histories("n")["a"] == list(range(1, 41))
    olds = [
        record["dynamodb"].get("OldImage", {}).get("n", {}).get("N")
        for record in stream.changes()
    ]
    assert olds == [None, *map(str, range(1, 40))]
    listed = client.describe_table(TableName=table)["Table"]
    assert listed["StreamSpecification"] == {
        "StreamEnabled": True,
        "StreamViewType": "NEW_IMAGE",
    }
    assert len(stator.streams().list_streams(TableName=table)["Streams"]) == 2, (
        "those that a client turned on"
    )


def test_refused_records_come_again_in_the_order_of_their_item(client, table, stream):
    enable(client, table)
    calls = iter(range(1_000_000))
    stream.refuses = lambda record: next(calls) % 3 == 0
    for number in range(1, 31):
        for key in ("a", "b", "c"):
            put(client, table, key, number)
    wait_until(
        lambda: sum(map(len, stream.histories("n").values())) == 90,
        "all changes are there",
    )
    assert stream.histories("n") == {key: list(range(1, 31)) for key in ("a", "b", "c")}


def test_a_stream_that_is_away_delays_and_loses_nothing(client, table, stream):
    enable(client, table)
    stream.away = True
    for number in range(1, 6):
        put(client, table, "a", number)
    before = stream.calls
    wait_until(lambda: stream.calls > before + 1, "it is tried again")
    assert stream.records == []
    stream.away = False
    wait_until(
        lambda: stream.histories("n").get("a") == [1, 2, 3, 4, 5],
        "all changes are there",
    )


def test_items_of_all_sizes(client, table, stream):
    """The largest come alone, and those that no record can hold come without the images that are too large."""
    enable(client, table)
    for number in range(1, 16):
        put(client, table, f"k{number}", number, body={"S": "x" * 390_000})
    put(client, table, "deep", 16, body={"L": [{"NULL": True}] * 190_000})
    wait_until(lambda: len(stream.changes()) == 16, "all changes are there")
    deep = next(
        one["dynamodb"]
        for one in stream.changes()
        if one["dynamodb"]["Keys"]["pk"]["S"] == "deep"
    )
    assert "NewImage" not in deep


def test_the_states_of_a_destination(client, table, stream):
    def refused(call, arn=ARN, **settings):
        code, message, *_ = tables.refusal(
            call, TableName=table, StreamArn=arn, **settings
        )
        assert code == "ValidationException"
        return message

    micros = {"ApproximateCreationDateTimePrecision": "MICROSECOND"}
    assert "must be ACTIVE to perform DISABLE" in refused(
        client.disable_kinesis_streaming_destination
    )
    enable(client, table)
    assert "must be DISABLED or ENABLE_FAILED" in refused(
        client.enable_kinesis_streaming_destination, OTHER
    )
    client.update_kinesis_streaming_destination(
        TableName=table, StreamArn=ARN, UpdateKinesisStreamingConfiguration=micros
    )
    wait_for(client, table, "ACTIVE")
    put(client, table, "a", 1)
    others = itertools.count()

    def is_precise():
        put(client, table, "b", next(others))
        precisions = [
            change["dynamodb"]["ApproximateCreationDateTimePrecision"]
            for change in stream.changes()
        ]
        return "MICROSECOND" in precisions

    wait_until(is_precise, "times are in microseconds")
    wait_until(lambda: stream.histories("n").get("a") == [1], "the change is there")
    answer = client.disable_kinesis_streaming_destination(
        TableName=table, StreamArn=ARN
    )
    assert answer["DestinationStatus"] == "DISABLING"
    wait_for(client, table, "DISABLED")
    put(client, table, "a", 2)
    enable(client, table, EnableKinesisStreamingConfiguration=micros)
    assert destinations(client, table) == [
        {"StreamArn": ARN, "DestinationStatus": "ACTIVE", **micros}
    ]
    put(client, table, "a", 3)
    wait_until(
        lambda: stream.histories("n").get("a") == [1, 3],
        "what was written meanwhile is not sent",
    )
    last = stream.changes()[-1]["dynamodb"]
    assert last["ApproximateCreationDateTimePrecision"] == "MICROSECOND"
    assert abs(last["ApproximateCreationDateTime"] / 1e6 - time.time()) < 600


def test_what_a_deleted_table_had_written_arrives(client, stream):
    name = tables.create(client)
    enable(client, name)
    stream.away = True
    for number in range(1, 4):
        put(client, name, "a", number)
    client.delete_table(TableName=name)
    stream.away = False
    wait_until(
        lambda: stream.histories("n").get("a") == [1, 2, 3], "all changes are there"
    )


def test_what_a_deleted_table_loses_is_counted(own_server, request):
    stream = Kinesis()
    request.addfinalizer(stream.close)
    server = own_server(args=["--kinesis-endpoint", stream.url, "--stream-retention", "1"], env=os.environ | KEYS)
    name = tables.create(server.client())
    enable(server.client(), name)
    stream.away = True
    put(server.client(), name, "a", 1)
    server.client().delete_table(TableName=name)
    series = f'stator_stream_group_gaps_total{{group="kinesis/changes",kind="kinesis",table="{name}"}}'
    wait_until(lambda: series in server.metrics() and server.metric(series) > 0, "the gap is counted")


def test_a_restart_loses_nothing_and_metrics_tell_of_the_lag(
    own_server, tmp_path, request
):
    stream = Kinesis()
    request.addfinalizer(stream.close)
    server = own_server(
        data_dir=tmp_path / "data",
        args=["--kinesis-endpoint", stream.url],
        env=os.environ | KEYS,
    )
    name = tables.create(server.client())
    enable(server.client(), name)
    put(server.client(), name, "a", 1)
    wait_until(
        lambda: stream.histories("n").get("a") == [1], "the first change is there"
    )
    stream.away = True
    for number in range(2, 5):
        put(server.client(), name, "a", number)
    labels = f'{{group="kinesis/changes",kind="kinesis",table="{name}"}}'
    wait_until(
        lambda: f"stator_stream_group_lag_records{labels} 3\n" in server.metrics(),
        "the lag is told",
    )
    # The lag may have been measured before the first delivery failed.
    wait_until(lambda: server.metric(f"stator_stream_group_failures{labels}") > 0, "the failure is counted")
    server.kill()
    server.start()
    stream.away = False
    wait_until(
        lambda: stream.histories("n").get("a") == [1, 2, 3, 4],
        "all changes are there",
    )
    assert stream.violations == []


def test_without_an_endpoint_enabling_fails_and_names_the_setting(server):
    client = server.client()
    with tables.temporary(client) as name:
        client.enable_kinesis_streaming_destination(TableName=name, StreamArn=ARN)
        wait_for(client, name, "ENABLE_FAILED")
        (one,) = destinations(client, name)
        assert "--kinesis-endpoint" in one["DestinationStatusDescription"]
