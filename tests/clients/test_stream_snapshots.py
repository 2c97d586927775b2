"""`--from snapshot` and `rewind --to snapshot`: a handler that starts empty ends with an exact copy, and no item goes back."""

import collections
import itertools
import json
import random
import subprocess

import pytest
from harness import commands, tables
from harness.access import Access, allow, deny
from harness.seeds import chosen_seed
from harness.snapshot_copy import Copy, is_of_snapshot, items_of
from harness.stream_writers import BOTH
from harness.waiting import wait_until
from harness.webhook import names


@pytest.fixture
def copy():
    one = Copy()
    yield one
    one.close()


def stator(server, *words, code=0):
    done = commands.run(*words, "--endpoint", server.endpoint)
    assert done.returncode == code, done.stdout
    return done.stdout


def status(server):
    (group,) = json.loads(stator(server, "stream", "groups", "-o", "json"))
    return group


def version(key, number):
    return {"pk": {"S": key}, "v": {"N": str(number)}}


def filled(client, count, view="NEW_AND_OLD_IMAGES"):
    table = tables.create(client, StreamSpecification=BOTH | {"StreamViewType": view})
    tables.put_many(client, table, [version(f"k{number}", 0) for number in range(count)])
    return table


def change_some(client, table, draw, count, turn):
    """Each key changes three times, so that the scan finds a later value than the stream's first."""
    keys = [f"k{number}" for number in draw.sample(range(count + count // 10), 100)]
    for step in range(3):
        tables.put_many(client, table, [version(key, 3 * turn + step + 1) for key in keys])
    client.batch_write_item(RequestItems={table: [{"DeleteRequest": {"Key": {"pk": {"S": key}}}} for key in keys[:20]]})


@pytest.mark.parametrize("view", ["NEW_AND_OLD_IMAGES", "NEW_IMAGE"])
def test_a_trigger_gets_an_exact_copy_beside_writes_and_a_kill(own_server, tmp_path, copy, view):
    server, draw, count = own_server(data_dir=tmp_path / "data"), random.Random(chosen_seed()), 4500
    table = filled(server.client(), count, view)
    copy.allow(2)
    options = ["--webhook", copy.url, "--from", "snapshot", "--batch-size", "300", "--timeout", "2"]
    stator(server, "trigger", "create", table, *options)
    for turn in range(3):
        copy.wait_until_holding()
        if turn == 0:
            assert status(server)["snapshot"]["delivered"] == 600 and status(server)["behind"] > 0
            assert "reads a snapshot: 600 items delivered" in stator(server, "trigger", "status")
        change_some(server.client(), table, draw, count, turn)
        if turn == 1:
            server.kill()
            server.start()
        copy.allow(4)
    copy.allow()
    copy.wait_until_equal(items_of(server.client(), table))
    wait_until(lambda: status(server)["behind"] == 0, "the trigger has caught up")
    assert (status(server)["snapshot"]["finished"], status(server)["gaps"]) == (True, 0)
    snapshot = list(filter(is_of_snapshot, copy.records()))
    assert {record["eventName"] for record in snapshot} == {"INSERT"}
    assert len(snapshot) < count + 1500, "it has resumed, and not begun again"
    if view == "NEW_AND_OLD_IMAGES":
        assert set(names(snapshot)) == {f"k{number}" for number in range(count)}
        copy.check_history()
    versions = collections.defaultdict(list)
    for record in copy.records():
        if image := record["dynamodb"].get("NewImage"):
            versions[image["pk"]["S"]].append(int(image["v"]["N"]))
    # After --timeout, an event of the stream may come again.
    assert all(list(dict.fromkeys(seen)) == sorted(set(seen)) for seen in versions.values())


def test_a_group_begins_with_a_snapshot_and_is_rewound_to_one(own_server, copy):
    server = own_server()
    client = server.client()
    table = tables.create(client, sort_key=True, sort_type="N", StreamSpecification=BOTH)
    item = {"pk": {"S": "a"}, "sk": {"N": "-1.5"}, "b": {"B": b"\0"}, "m": {"M": {"s": {"SS": ["\u00e4\n"]}}}}
    words = ["stream", "consume", table, "--group", "g", "--from", "snapshot", "--webhook", copy.url, "--max-concurrency", "1"]
    with subprocess.Popen([server.binary, *words, "--endpoint", server.endpoint]) as member:
        try:
            wait_until(lambda: '"finished":true' in stator(server, "stream", "groups", "-o", "json"), "the empty table is read")
            client.put_item(TableName=table, Item=item)
            wait_until(copy.records, "the stream's record has come")
            stator(server, "stream", "groups", "rewind", table, "g", "--to", "snapshot")
            wait_until(lambda: len(copy.records()) == 2, "the snapshot's record has come")
            client.delete_item(TableName=table, Key={"pk": item["pk"], "sk": item["sk"]})
            wait_until(lambda: len(copy.records()) == 3, "the deletion has come")
        finally:
            member.terminate()
    written, scanned, deleted = copy.records()
    assert (is_of_snapshot(scanned), deleted["eventName"]) == (True, "REMOVE")
    for record in (written, scanned):
        del record["eventID"], record["dynamodb"]["SequenceNumber"], record["dynamodb"]["ApproximateCreationDateTime"]
    assert scanned == written


def test_the_rest_of_a_snapshot_is_not_skipped_silently(own_server, copy):
    server = own_server()
    table = filled(server.client(), 5)
    copy.allow(0)
    stator(server, "trigger", "create", table, "--webhook", copy.url, "--from", "snapshot")
    copy.wait_until_holding()
    for position in ("trim_horizon", "2020-01-01T00:00:00Z"):
        assert "--skip-unread" in stator(server, "stream", "groups", "rewind", table, table, "--to", position, code=1)
    assert "--from snapshot" in stator(server, "trigger", "delete", table)
    copy.allow()


def test_no_deletion_is_skipped_if_the_row_of_a_snapshot_is_lost(own_server, copy):
    server = own_server()
    client = server.client()
    table = filled(client, 5)
    stator(server, "trigger", "create", table, "--webhook", copy.url, "--from", "snapshot")
    copy.wait_until_equal(items_of(client, table))
    stator(server, "trigger", "pause", table)
    client.delete_item(TableName=table, Key={"pk": {"S": "k1"}})
    (row,) = [row for row in tables.scan_all(client, "stator-consumer-groups") if row["row"]["S"] == "snapshot"]
    client.delete_item(TableName="stator-consumer-groups", Key={"group": row["group"], "row": row["row"]})
    stator(server, "trigger", "resume", table)
    copy.wait_until_equal(items_of(client, table))


def test_a_scan_that_outlasts_the_retention_is_a_gap(own_server, tmp_path, copy):
    server = own_server(data_dir=tmp_path / "data", args=["--stream-retention", "1"])
    client = server.client()
    table = filled(client, 20)
    copy.allow(0)
    stator(server, "trigger", "create", table, "--webhook", copy.url, "--from", "snapshot")
    copy.wait_until_holding()
    client.put_item(TableName=table, Item=version("k1", 1))

    turns = itertools.count()

    def is_trimmed():
        client.put_item(TableName=table, Item=version("other", next(turns)))
        return status(server)["gaps"]

    wait_until(is_trimmed, "the gap is reported", interval=0.3)
    copy.allow()
    client.put_item(TableName=table, Item=version("last", 1))
    wait_until(lambda: status(server)["snapshot"]["finished"], "the snapshot ends all the same")


def test_a_replaced_stream_is_a_gap_and_the_snapshot_begins_again(own_server, copy):
    server = own_server()
    client = server.client()
    table = filled(client, 2500)
    copy.allow(0)
    stator(server, "trigger", "create", table, "--webhook", copy.url, "--from", "snapshot", "--batch-size", "1000")
    copy.wait_until_holding()
    stator(server, "table", "update", table, "--stream", "off")
    tables.put_many(client, table, [version(f"k{number}", 1) for number in range(100)])
    stator(server, "table", "update", table, "--stream", "on")
    copy.allow()
    copy.wait_until_equal(items_of(client, table))
    assert status(server)["gaps"] == 1


def test_more_written_keys_than_are_kept_in_memory(own_server, copy):
    server = own_server()
    client = server.client()
    table = tables.create(client, StreamSpecification=BOTH)
    keys = [f"{number:02000}" for number in range(12_000)]
    tables.put_many(client, table, [version(key, 0) for key in keys])
    copy.allow(0)
    stator(server, "trigger", "create", table, "--webhook", copy.url, "--from", "snapshot", "--timeout", "900")
    copy.wait_until_holding()
    tables.put_many(client, table, [version(key, 1) for key in keys[500:]])
    copy.allow()
    copy.wait_until_equal(items_of(client, table))
    copy.check_history()


def test_a_snapshot_needs_the_right_to_scan_whole_items(own_server, tmp_path, copy):
    access = Access(own_server(data_dir=tmp_path / "data", args=["--auth", "on"]))
    client = access.client(access.user("admin", rights=True))
    table = filled(client, 5)
    whole = {"StringNotEquals": {"dynamodb:Select": "SPECIFIC_ATTRIBUTES"}}
    user = access.user("worker", [allow("dynamodb:*")], [deny("dynamodb:Scan", f"arn:aws:dynamodb:*:*:table/{table}", Condition=whole)])
    trigger = {"TriggerName": "copy", "TableName": table, "Webhook": copy.url}
    refused = access.call(user, "Stator_20261224.CreateTrigger", trigger | {"FromSnapshot": True})
    assert refused.status == 400 and b"dynamodb:Scan" in refused.body
    assert access.call(user, "Stator_20261224.CreateTrigger", trigger).status == 200

    def rows():
        return {row["row"]["S"]: row for row in tables.scan_all(client, "stator-consumer-groups", ConsistentRead=True)}

    client.put_item(TableName=table, Item=version("k0", 1))
    wait_until(copy.records, "the trigger runs")
    # Whoever may write the group's rows can ask for a snapshot, so the owner's right is checked while it is read.
    rewound = {"row": {"S": "generation"}, "id": {"S": "1"}, "fromSnapshot": {"N": "1"}}
    start = rows()["start"]
    client.put_item(TableName="stator-consumer-groups", Item=rewound | {"group": start["group"], "time": start["time"], "rewoundAt": start["time"]})
    wait_until(lambda: "dynamodb:Scan" in rows()["start"].get("problem", {}).get("S", ""), "the refusal is reported")
    assert len(copy.records()) == 1
    access.policy("worker", "p1", [allow("dynamodb:Scan")])
    copy.wait_until_equal(items_of(client, table))
