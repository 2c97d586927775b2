"""A table's stream live: GET /streams/TABLE and `stator stream tail`."""

import json
import subprocess
import time

import pytest
from harness import raw_http, tables
from harness.live_tail import LiveTail
from harness.waiting import DEADLINE_S

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


@pytest.fixture
def streamed(client):
    with tables.temporary(client, StreamSpecification=BOTH) as name:
        yield name


@pytest.fixture
def tail(server):
    """Opens tails; all are closed after the test."""
    made = []

    def start(table, **options):
        made.append(LiveTail(server.port, table, **options))
        return made[-1]

    yield start
    for one in made:
        one.close()


def put(client, table, *names):
    for name in names:
        client.put_item(TableName=table, Item={"pk": {"S": name}})


def names(records):
    return [record["dynamodb"]["Keys"]["pk"]["S"] for record in records]


def test_records_come_as_they_are_written(client, streamed, tail):
    put(client, streamed, "before")
    live = tail(streamed)
    assert live.response.getheader("Content-Type") == "text/event-stream"
    assert live.response.getheader("X-Accel-Buffering") == "no"
    for number in range(20):
        put(client, streamed, f"p{number}")
        records, _ = live.take(1)
        assert names(records) == [f"p{number}"]
    assert records[0]["eventSourceARN"] == client.describe_table(TableName=streamed)["Table"]["LatestStreamArn"]


def test_a_token_goes_on_exactly_behind_its_record(client, streamed, tail):
    put(client, streamed, *(f"{number}" for number in range(30)))
    seen, last = [], None
    while len(seen) < 30:
        live = tail(streamed, start="trim_horizon", last=last)
        records, last = live.take(min(4, 30 - len(seen)))
        seen += names(records)
        live.close()
    assert seen == [f"{number}" for number in range(30)]


def test_the_first_token_outlives_its_stream(client, streamed, tail):
    put(client, streamed, "before")
    first = tail(streamed).first_id()
    put(client, streamed, "away")
    client.update_table(TableName=streamed, StreamSpecification={"StreamEnabled": False})
    client.update_table(TableName=streamed, StreamSpecification=BOTH)
    put(client, streamed, "in the next stream")
    (_, _, record), (last, event, _) = tail(streamed, last=first).events()
    assert (names([record]), event) == (["away"], "end")
    assert names(tail(streamed, last=last).take(1)[0]) == ["in the next stream"]


def test_a_time_in_the_future_has_a_token_too(streamed, tail):
    assert tail(streamed, start="2999-01-01T00:00:00Z").first_id()


def test_a_write_wakes_the_read_that_waits_for_it(server, client, streamed):
    """Tails and consumers read like this. If only their timeouts ended such reads, the one that began first would end first."""
    streams = server.streams()

    def begin_read(table):
        arn = client.describe_table(TableName=table)["Table"]["LatestStreamArn"]
        (shard,) = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
        iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="LATEST")["ShardIterator"]
        request = raw_http.request_bytes("GetRecords", {"ShardIterator": iterator, "Stator-Tails": True})
        connection = raw_http.connect(server.port)
        connection.sendall(request.replace(b"DynamoDB_", b"DynamoDBStreams_", 1))
        return connection

    def is_woken(read, table, name):
        put(client, table, name)
        return names(raw_http.read_answer(read).json()["Records"]) == [name]

    def later_read_ends_first(idle, attempt):
        with begin_read(idle) as earlier:
            for name in "abc":
                with begin_read(streamed) as later:
                    if not is_woken(later, streamed, f"{name}{attempt}"):
                        return False
            return raw_http.is_waiting(earlier) and is_woken(earlier, idle, f"last{attempt}")

    with tables.temporary(client, StreamSpecification=BOTH) as idle:
        assert any(later_read_ends_first(idle, attempt) for attempt in range(10))  # a read can time out on a slow machine


def test_from_a_time(client, streamed, tail):
    put(client, streamed, "old")
    time.sleep(1.1)
    now = str(time.time())
    put(client, streamed, "new")
    assert names(tail(streamed, start=now).take(1)[0]) == ["new"]
    assert names(tail(streamed, start="2020-01-01T00:00:00Z").take(2)[0]) == ["old", "new"]


def test_it_ends_with_its_stream(client, streamed, tail):
    put(client, streamed, "last")
    live = tail(streamed, start="trim_horizon")
    assert len(live.take(1)[0]) == 1
    client.update_table(TableName=streamed, StreamSpecification={"StreamEnabled": False})
    assert [event for _, event, _ in live.events()] == ["end"]


def test_what_cannot_be_followed_is_said(client, table, tail):
    assert tail("nobody-knows-it").response.status == 404
    live = tail(table)
    assert live.response.status == 404
    assert "has no stream" in json.loads(live.response.read())["message"]
    assert tail(table, start="yesterday!").response.status == 400


def test_other_gets_answer_as_ever(server):
    live = LiveTail(server.port, "x")
    live.connection.close()
    live.connection.request("GET", "/stream")
    assert live.connection.getresponse().read().startswith(b"healthy: ")


@pytest.mark.parametrize("output", ["json", "pretty"])
def test_the_command(client, server, streamed, output):
    put(client, streamed, "a", "b")
    command = [server.binary, "stream", "tail", streamed, "--from", "trim_horizon", "--output", output]
    with subprocess.Popen([*command, "--endpoint", server.endpoint], stdout=subprocess.PIPE, text=True) as running:
        lines = [running.stdout.readline() for _ in range(2 if output == "json" else 4)]
        running.kill()
    if output == "json":
        assert names(json.loads(line) for line in lines) == ["a", "b"]
    else:
        assert 'INSERT {"pk":{"S":"a"}}' in lines[0]
        assert lines[1] == '  + {"pk":{"S":"a"}}\n'


def test_the_command_says_what_is_wrong(server, streamed):
    def run(*words):
        return subprocess.run([server.binary, "stream", *words], capture_output=True, text=True, timeout=DEADLINE_S, check=False)

    missing = run("tail", "nobody-knows-it", "--endpoint", server.endpoint)
    assert (missing.returncode, "not found" in missing.stderr) == (1, True)
    for words in (["tail"], ["tail", streamed, "--output", "xml"], ["tail", streamed, "--endpoint", "ftp://x"], ["follow"]):
        wrong = run(*words)
        assert wrong.returncode == 2 and wrong.stderr.count("\n") == 1, wrong
