"""Triggers and the archive's jobs share a bounded part of a node's memory, and all of them get their turn."""

import contextlib
import random
import threading

import pytest
from harness import commands, tables
from harness.large_items import MIB
from harness.waiting import during, wait_until
from harness.webhook import Webhook, names

USED = 'stator_memory_used_bytes{purpose="background"}'
SHARE_BYTES = 8 * MIB
SHARDS = 16
BODY = {"S": "x" * 200_000}


@pytest.fixture
def small_server(own_server, tmp_path):
    flags = ["--memory", "256MB", "--vector-memory", "0", "--partitions-per-table", str(SHARDS)]
    return own_server(data_dir=tmp_path / "data", args=flags)


def trigger_with_backlog(server, hook, count, *more):
    client = server.client(attempts=10)
    table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
    keys = sorted(map(str, range(count)))
    for key in keys:
        client.put_item(TableName=table, Item={"pk": {"S": key}, "body": BODY})
    options = ["--webhook", hook.url, "--from", "trim_horizon", "--timeout", "300", "--endpoint-url", server.endpoint]
    created = commands.run("trigger", "create", table, *options, *more)
    assert created.returncode == 0, created.stdout
    return keys


def test_a_hanging_trigger_holds_part_of_the_share_and_stops_no_other(small_server):
    released, held = threading.Event(), []

    def hang(event):
        held.extend(names(event["Records"]))
        released.wait()
        return 200, ""

    with contextlib.closing(Webhook(hang)) as hanging, contextlib.closing(Webhook()) as working:
        try:
            keys = trigger_with_backlog(small_server, hanging, 4 * SHARDS)
            wait_until(lambda: held, "the handler hangs")
            others = trigger_with_backlog(small_server, working, SHARDS)
            wait_until(lambda: sorted(set(working.names())) == others, "the other trigger delivers")
            assert len(set(held)) * len(BODY["S"]) < SHARE_BYTES / 2
            assert 0 < small_server.metric(USED) < SHARE_BYTES
        finally:
            released.set()
        wait_until(lambda: sorted(set(hanging.names())) == keys, "all shards have had their turn")
    wait_until(lambda: small_server.metric(USED) == 0, "the memory is given back")


def test_shards_that_wait_for_a_retry_give_way_to_others(small_server):
    tried = set()

    def refuse(event):
        tried.add(names(event["Records"])[0])
        event["Records"].clear()
        return 500, ""

    with contextlib.closing(Webhook(refuse)) as failing:
        trigger_with_backlog(small_server, failing, 4 * SHARDS, "--retries", "1000")
        wait_until(lambda: len(tried) >= 6, "more shards have had their turn than fit at once")


def test_backups_that_do_not_fit_wait_for_their_turn(small_server):
    client = small_server.client(attempts=10)
    table = tables.create(client)
    for key in range(20):
        client.put_item(TableName=table, Item={"pk": {"S": str(key)}, "body": {"B": random.Random(key).randbytes(200_000)}})
    for number in range(4):
        client.create_backup(TableName=table, BackupName=f"backup-{number}")

    def are_complete():
        for _ in during(0.1, 0.01):
            assert small_server.metric(USED) <= 2 * 30 * MIB
        return [backup["BackupStatus"] for backup in client.list_backups()["BackupSummaries"]] == ["AVAILABLE"] * 4

    wait_until(are_complete, "all backups are complete")
    wait_until(lambda: small_server.metric(USED) == 0, "the memory is given back")
