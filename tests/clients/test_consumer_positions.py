"""A consumer's position names its history: after a data folder is put back from a copy, every kind of consumer gets the new changes,
and none reports a gap that did not happen."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import threading
import time

import pytest
from harness import commands, raw_http, tables
from harness.files import files_in
from harness.kinesis import ARN, KEYS, Kinesis
from harness.live_tail import LiveTail
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.stream_program import BOTH, StreamProgram
from harness.stream_reader import StreamReader
from harness.waiting import DEADLINE_S, wait_until
from harness.webhook import Webhook, names

GROUPS = "stator-consumer-groups"


@pytest.fixture
def hook():
    with contextlib.closing(Webhook()) as one:
        yield one


def write(server, table, prefix, count):
    client = server.client()
    for number in range(count):
        client.put_item(TableName=table, Item={"pk": {"S": f"{prefix}{number}"}})
    return [f"{prefix}{number}" for number in range(count)]


def stator(server, *words):
    return subprocess.run([server.binary, *words, "--endpoint", server.endpoint], capture_output=True, check=True, timeout=60).stdout


def gaps(server):
    return {group["group"].split("/")[0]: group["gaps"] for group in json.loads(stator(server, "stream", "groups", "--output", "json"))}


@contextlib.contextmanager
def member(server, table, hook, group="g", start="trim_horizon"):
    words = ["stream", "consume", table, "--group", group, "--from", start, "--webhook", hook.url, "--endpoint", server.endpoint]
    with subprocess.Popen([server.binary, *words], stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.terminate()


def rows(server, prefix):
    answer = raw_http.call(
        server.port, "Scan", {"TableName": GROUPS, "ConsistentRead": True}
    ).json()
    return [
        item for item in answer.get("Items", []) if item["row"]["S"].startswith(prefix)
    ]


def leases(server):
    return rows(server, "shardId-")


def beat(server):
    return int(rows(server, "member/")[0]["beat"]["N"])


def is_saved(server, number, groups):
    return [lease.get("place") for lease in leases(server)] == [{"S": number}] * groups


def copy_folder(server, copy):
    assert server.stop() == 0
    shutil.copytree(server.data_dir, copy)
    server.start()


def put_folder_back(server, copy):
    assert server.stop() == 0
    shutil.rmtree(server.data_dir)
    copy.rename(server.data_dir)
    server.start()


def test_consumers_miss_nothing_after_the_folder_is_put_back(
    own_server, tmp_path, hook, request
):
    kinesis, triggered = Kinesis(), Webhook()
    request.addfinalizer(kinesis.close)
    request.addfinalizer(triggered.close)
    server = own_server(data_dir=tmp_path / "data", args=["--kinesis-endpoint", kinesis.url], env=os.environ | KEYS)
    table = tables.create(server.client(), StreamSpecification=BOTH)
    arn = server.client().describe_table(TableName=table)["Table"]["LatestStreamArn"]
    server.client().enable_kinesis_streaming_destination(TableName=table, StreamArn=ARN)
    stator(server, "trigger", "create", table, "--webhook", triggered.url)
    reader = StreamReader([server.streams(attempts=3)], arn)
    with member(server, table, hook):
        wait_until(lambda: len(leases(server)) == 3, "all groups read")
        early = write(server, table, "early", 5)
        wait_until(
            lambda: is_saved(
                server, reader.read_until(5)[-1]["dynamodb"]["SequenceNumber"], 3
            ),
            "all have the records",
        )
        copy_folder(server, tmp_path / "copy")

        lost = write(server, table, "lost", 20)
        last = reader.read_until(25)[-1]["dynamodb"]["SequenceNumber"]
        wait_until(lambda: is_saved(server, last, 3), "all have the records that will be lost")
        with contextlib.closing(LiveTail(server.port, table, "trim_horizon")) as tail:
            token = tail.take(25)[1]
        put_folder_back(server, tmp_path / "copy")

        new = write(server, table, "new", 40)
        assert names(reader.read_until(65)) == early + lost + new
        assert len({record["eventID"] for record in reader.records}) == 65
        with contextlib.closing(LiveTail(server.port, table, last=token)) as tail:
            assert names(tail.take(40)[0]) == new
        for one in (hook, triggered):
            wait_until(lambda one=one: set(one.names()) == {*early, *lost, *new}, "the group has the new records")
        wait_until(lambda: is_saved(server, reader.records[-1]["dynamodb"]["SequenceNumber"], 3), "all have saved their new places")
    assert set(names(kinesis.changes())) == {*early, *lost, *new}, "also for who drops records by their eventID"
    assert set(gaps(server).values()) == {0}

    # A number alone does not say where the two histories part, so it is refused.
    (shard,) = reader.numbers
    start = {"StreamArn": arn, "ShardId": shard, "ShardIteratorType": "AFTER_SEQUENCE_NUMBER"}
    assert tables.refusal(server.streams().get_shard_iterator, **start, SequenceNumber=last)[1] == "Invalid SequenceNumber for the shard"
    server.streams().get_shard_iterator(**start, SequenceNumber=reader.numbers[shard][4])


def switch_stream(server, table, specification):
    server.client().update_table(TableName=table, StreamSpecification=specification)
    wait_until(
        lambda: (
            server.client().describe_table(TableName=table)["Table"]["TableStatus"]
            == "ACTIVE"
        ),
        "the table is ACTIVE",
    )


def test_a_member_does_not_end_a_shard_that_is_open_again(
    own_server, tmp_path, request
):
    """The folder is put back while the member delivers the last record of a closed shard."""
    delivering, put_back = threading.Event(), threading.Event()

    def answer(event):
        if names(event["Records"]) == ["lost0"]:
            delivering.set()
            put_back.wait(2 * DEADLINE_S)
        return 200, ""

    hook = Webhook(answer)
    request.addfinalizer(hook.close)
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client(), StreamSpecification=BOTH)
    with member(server, table, hook) as process:
        wait_until(lambda: leases(server), "the member reads")
        process.send_signal(signal.SIGSTOP)
        try:
            copy_folder(server, tmp_path / "copy")
            write(server, table, "lost", 1)
            switch_stream(server, table, {"StreamEnabled": False})
        finally:
            process.send_signal(signal.SIGCONT)
        assert delivering.wait(DEADLINE_S)
        put_folder_back(server, tmp_path / "copy")
        put_back.set()
        new = write(server, table, "new", 3)
        wait_until(
            lambda: set(new) <= set(hook.names()), "the group has the new records"
        )


@pytest.mark.parametrize("replaced", [False, True])
def test_a_member_outlives_a_folder_that_had_neither_its_group_nor_the_end_of_its_stream(
    own_server, tmp_path, hook, replaced
):
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client(), StreamSpecification=BOTH)
    copy_folder(server, tmp_path / "copy")
    with member(server, table, hook):
        wait_until(lambda: leases(server), "the member reads")
        write(server, table, "lost", 3)
        switch_stream(server, table, {"StreamEnabled": False})
        wait_until(lambda: is_saved(server, "over", 1), "the shard is over")
        if replaced:
            switch_stream(server, table, BOTH)
            wait_until(
                lambda: (
                    [one.get("place") == {"S": "over"} for one in leases(server)]
                    == [False]
                ),
                "it reads the next stream",
            )
        # The member remembers the rows that it has read in its last turn.
        beats = beat(server)
        wait_until(lambda: beat(server) > beats + 1, "the member has had a turn")
        put_folder_back(server, tmp_path / "copy")
        new = write(server, table, "new", 5)
        wait_until(
            lambda: set(new) <= set(hook.names()), "the group has the new records"
        )


def test_a_tail_goes_back_to_a_stream_whose_end_was_lost(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client(), StreamSpecification=BOTH)

    def follow(**start):
        with contextlib.closing(LiveTail(server.port, table, **start)) as tail:
            events = list(tail.events())
        return [event or names([data])[0] for _, event, data in events], events[-1][0]

    copy_folder(server, tmp_path / "copy")
    write(server, table, "lost", 3)
    switch_stream(server, table, {"StreamEnabled": False})
    _, token = follow(start="trim_horizon")
    put_folder_back(server, tmp_path / "copy")
    for prefix in ("new", "next"):
        write(server, table, prefix, 1)
        switch_stream(server, table, {"StreamEnabled": False})
        switch_stream(server, table, BOTH)
    seen, token = follow(last=token)
    assert (seen, follow(last=token)[0]) == (["new0", "end"], ["next0", "end"])


def test_a_group_whose_place_is_of_another_history_reads_its_shard_again(server, hook):
    with tables.temporary(server.client(), StreamSpecification=BOTH) as table:
        written = write(server, table, "a", 3)
        with member(server, table, hook):
            wait_until(lambda: hook.names() == written, "the group has the records")
        (lease,) = [one for one in leases(server) if one["group"]["S"] == f"{table}/g"]
        server.client().put_item(TableName=GROUPS, Item=lease | {"place": {"S": str(int(lease["place"]["S"]) + 500)}})
        written += write(server, table, "b", 3)
        with member(server, table, hook):
            wait_until(lambda: hook.names()[3:] == written, "the group has all records again")


def test_a_member_keeps_its_place_while_the_key_of_its_table_is_disabled(
    own_server, hook
):
    server = own_server()

    def kms(*words):
        commands.run("kms", *words, "--admin", f"http://127.0.0.1:{server.admin_port}")

    kms("create", "--alias", "k")
    encrypted = {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/k"}
    table = tables.create(
        server.client(), StreamSpecification=BOTH, SSESpecification=encrypted
    )
    with member(server, table, hook):
        written = write(server, table, "before", 3)
        wait_until(lambda: hook.names() == written, "the group has the records")
        kms("disable", "k")
        wait_until(
            lambda: "cannot be read" in str(rows(server, "start")),
            "the member has given up several reads",
        )
        kms("enable", "k")
        written += write(server, table, "after", 1)
        wait_until(lambda: "after0" in hook.names(), "the group has the next record")
    assert hook.names() == written


def test_a_group_counts_what_a_repair_dropped_of_a_shard_that_it_had_not_begun(
    own_server, tmp_path, hook
):
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client(), StreamSpecification=BOTH)
    with member(server, table, hook, start="latest"):
        wait_until(lambda: leases(server), "the member reads")
    server.client().delete_table(TableName=table)
    wait_until(
        lambda: table not in server.client().list_tables()["TableNames"],
        "the table is gone",
    )
    tables.create(server.client(), name=table, StreamSpecification=BOTH)
    write(server, table, "a", 100)
    assert server.stop() == 0
    server.start()  # the Raft log no longer replaces the records
    assert server.stop() == 0
    changes = max(
        files_in(server.data_dir / "stores/0/changes"),
        key=lambda path: path.stat().st_size,
    )
    with changes.open("r+b") as file:
        file.seek(changes.stat().st_size // 2)
        file.write(b"\xff" * 64)
    commands.run("repair", "--data-dir", server.data_dir, "--yes")
    server.start()
    with member(server, table, hook):
        write(server, table, "after", 1)
        wait_until(lambda: "after0" in hook.names(), "the group has the next record")
    assert "a0" not in hook.names()
    assert sum(gaps(server).values()) > 0


def expire_until(server, operation, request, error):
    """Runs the server with a short retention until the request fails with `error`. No other step of a test is then in a hurry."""
    target = {"X_Amz_Target": f"DynamoDBStreams_20120810.{operation}"}
    for args in (["--stream-retention", "1"], []):
        assert server.stop() == 0
        server.args = args
        server.start()
        if args:
            wait_until(lambda: raw_http.call(server.port, "", request, **target).error_name() == error, f"the answer is {error}")


def test_consumers_that_have_every_record_report_no_gap(own_server, tmp_path, hook):
    """The table is idle for longer than the retention, while the trigger runs and the other consumers are away."""
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client(), StreamSpecification=BOTH)
    stator(server, "trigger", "create", table, "--webhook", hook.url)
    with member(server, table, hook), contextlib.closing(LiveTail(server.port, table, "trim_horizon")) as tail:
        write(server, table, "only", 1)
        (record,), token = tail.take(1)
        wait_until(lambda: is_saved(server, record["dynamodb"]["SequenceNumber"], 2), "both groups have the record")
    start = {"StreamArn": record["eventSourceARN"], "ShardId": leases(server)[0]["row"]["S"], "ShardIteratorType": "AT_SEQUENCE_NUMBER"}
    expire_until(server, "GetShardIterator", start | {"SequenceNumber": record["dynamodb"]["SequenceNumber"]}, "TrimmedDataAccessException")

    second = int(time.time()) + 1
    wait_until(lambda: time.time() >= second, "the group's start time has come")
    before_restart = time.strftime("%FT%TZ", time.gmtime(second))
    assert server.stop() == 0
    server.start()
    with member(server, table, hook), member(server, table, hook, "late", before_restart):
        wait_until(
            lambda: sum("resume" in lease for lease in leases(server)) == 3,
            "all groups read",
        )
        write(server, table, "next", 1)
        wait_until(lambda: hook.names().count("next0") == 3, "all groups have the next record")
    assert list(gaps(server).values()) == [0, 0, 0]
    with contextlib.closing(LiveTail(server.port, table, last=token)) as tail:
        _, event, data = next(tail.events())
    assert event is None and names([data]) == ["next0"]


def test_a_tail_reads_or_reports_each_stream_of_a_table_that_is_created_again(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")

    def live_once(key):
        client = server.client()
        tables.create(client, name="again", StreamSpecification=BOTH)
        write(server, "again", key, 1)
        with contextlib.closing(LiveTail(server.port, "again")) as tail:
            arn = client.describe_table(TableName="again")["Table"]["LatestStreamArn"]
            client.delete_table(TableName="again")
            return arn, list(tail.events())[-1][0]

    def follow(token):
        with contextlib.closing(LiveTail(server.port, "again", last=token)) as tail:
            events = list(tail.events())
        return [event or names([data])[0] for _, event, data in events], events[-1][0]

    _, token = live_once("first")
    expire_until(server, "DescribeStream", {"StreamArn": live_once("expired")[0]}, "ResourceNotFoundException")
    live_once("third")
    live_once("fourth")
    seen, token = follow(token)
    assert seen == ["trimmed", "third0", "end"]
    assert follow(token)[0] == ["fourth0", "end"]


@pytest.mark.no_round_trip
def test_the_largest_record_reaches_consumers_at_every_node(cluster, hook, tmp_path):
    """As JSON, two images of long numbers are larger than a message between nodes."""
    with tables.temporary(cluster.client(), StreamSpecification=BOTH) as table:
        other = next(number for number in cluster.numbers if number != cluster.leader_of(table))
        for digit in "12":
            item = {"pk": {"S": "large"}, "numbers": {"L": [{"N": f"{digit}E125"}] * 130_000}}
            assert raw_http.call(cluster.ports()[0], "PutItem", {"TableName": table, "Item": item}).status == 200
        cluster.client().put_item(TableName=table, Item={"pk": {"S": "after"}})
        where = [table, "--from", "trim_horizon", "--endpoint", cluster.endpoint(other)]
        tail = StreamProgram([cluster.binary, "stream", "tail", *where], tmp_path / "tail.log")
        group = StreamProgram([cluster.binary, "stream", "consume", *where, "--group", "g", "--webhook", hook.url], tmp_path / "group.log")
        try:
            wait_until(lambda: hook.names() == names(tail.records) == ["large", "large", "after"], "both have all records")
            assert len(json.dumps(tail.records[1], separators=(",", ":"))) > 32 * 1024 * 1024
        finally:
            tail.end()
            group.end()
