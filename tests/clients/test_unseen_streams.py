"""A stream that begins and expires while no member of a consumer group runs is counted as one gap, and logged."""

import json
import os
import subprocess

from harness import tables
from harness.kinesis import ARN, KEYS, Kinesis
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until
from harness.webhook import Webhook

ON = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
OFF = {"StreamEnabled": False}
SHORT = ["--stream-retention", "1"]
GROUPS = "stator-consumer-groups"


def switch(client, table, specification):
    return client.update_table(TableName=table, StreamSpecification=specification)["TableDescription"]["LatestStreamLabel"]


def label_of(client, table):
    return client.describe_table(TableName=table)["Table"]["LatestStreamLabel"]


def rows(client):
    try:
        return {item["row"]["S"]: item for item in client.scan(TableName=GROUPS, ConsistentRead=True)["Items"]}
    except client.exceptions.ResourceNotFoundException:
        return {}


def gaps(client):
    return int(rows(client).get("start", {}).get("gaps", {"N": 0})["N"])


def has_lease(client, label):
    return any(row.startswith("shardId-") and item["stream"]["S"].endswith(label) for row, item in rows(client).items())


def wait_for_expiry(server, table):
    wait_until(lambda: server.streams().list_streams(TableName=table)["Streams"] == [], "the streams have expired")


def logged(log, label):
    return log.count(f"stream {label}: its records were trimmed")


def test_a_group_counts_the_streams_that_it_slept_through(own_server, tmp_path):
    server = own_server(args=SHORT)
    client = server.client()
    table = tables.create(client, StreamSpecification=ON)
    earlier = switch(client, table, OFF)
    first = switch(client, table, ON)
    log = tmp_path / "log"

    def consume_until(condition, what):
        command = [server.binary, "stream", "consume", table, "--group", "g", "--exec", "true", "--endpoint", server.endpoint]
        with log.open("a") as file, subprocess.Popen(command, stderr=file) as member:
            try:
                wait_until(condition, what)
            finally:
                member.terminate()

    consume_until(lambda: has_lease(client, first), "the group reads the first stream")
    switch(client, table, OFF)
    unseen = [switch(client, table, ON)]
    for _ in range(2):
        client.delete_table(TableName=table)
        tables.create(client, name=table, StreamSpecification=ON)
        unseen.append(label_of(client, table))
    switch(client, table, OFF)
    wait_for_expiry(server, table)
    last = switch(client, table, ON)

    # The first stream's shard was not read to its end, which is a gap of its own.
    def is_settled():
        awaited = [row for row in rows(client) if row.startswith("stream/")]
        return has_lease(client, last) and gaps(client) >= 4 and awaited == [f"stream/{last}"]

    consume_until(is_settled, "the gaps are counted")
    assert [logged(log.read_text(), label) for label in (earlier, first, *unseen, last)] == [0, 0, 1, 1, 1, 0]
    groups = subprocess.run(
        [server.binary, "stream", "groups", table, "--output", "json", "--endpoint", server.endpoint], capture_output=True, check=True
    )
    assert [group["gaps"] for group in json.loads(groups.stdout)] == [4]


def test_a_trigger_counts_the_streams_of_a_table_that_is_gone(own_server, tmp_path, request):
    hook = Webhook()
    request.addfinalizer(hook.close)

    def start(hosts):
        return own_server(data_dir=tmp_path / "data", args=[*SHORT, "--trigger-hosts", hosts])

    server = start("loopback")
    table = tables.create(server.client(), StreamSpecification=ON)
    subprocess.run([server.binary, "trigger", "create", table, "--webhook", hook.url, "--endpoint", server.endpoint], check=True)
    assert server.stop() == 0

    server = start("127.0.0.1:1")  # the trigger does not run
    client = server.client()
    client.delete_table(TableName=table)
    tables.create(client, name=table, StreamSpecification=ON)
    unseen = label_of(client, table)
    client.delete_table(TableName=table)
    wait_for_expiry(server, table)
    assert server.stop() == 0

    server = start("loopback")
    wait_until(lambda: logged(server.log_tail(), unseen), "the gap is logged")
    assert gaps(server.client()) > 0


def test_a_kinesis_destination_counts_streams_that_were_replaced(own_server, tmp_path, request):
    kinesis = Kinesis()
    request.addfinalizer(kinesis.close)
    server = own_server(data_dir=tmp_path / "data", args=[*SHORT, "--kinesis-endpoint", kinesis.url], env=os.environ | KEYS)
    client = server.client()
    table = tables.create(client)
    client.enable_kinesis_streaming_destination(TableName=table, StreamArn=ARN)
    wait_until(lambda: any(row.startswith("shardId-") for row in rows(client)), "the destination reads")
    assert server.stop() == 0

    server = own_server(data_dir=tmp_path / "data", args=SHORT)  # the destination does not run
    client = server.client()
    unseen = switch(client, table, ON)
    switch(client, table, OFF)
    wait_for_expiry(server, table)
    switch(client, table, ON)  # the table's record drops the expired stream
    wait_until(lambda: logged(server.log_tail(), unseen), "the gap is logged")
