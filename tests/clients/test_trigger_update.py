"""`stator trigger update` changes a trigger without moving its position, within the rules for a new trigger."""

import contextlib
import functools
import json

from harness import decoys, tables
from harness.access import Access, allow
from harness.waiting import wait_until
from harness.webhook import Webhook

stator = decoys.stator  # a fixture
STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}


def test_an_update_keeps_the_backlog_and_a_deletion_counts_it(stator, own_server):
    server = own_server()
    trigger = functools.partial(stator, "trigger", AWS_ENDPOINT_URL=server.endpoint)
    table = tables.create(server.client(), StreamSpecification=STREAM)
    pattern = '{"eventName": ["INSERT"]}'
    failing = Webhook(lambda event: (200 if "delivered" in json.dumps(event) else 404, ""))
    with contextlib.closing(failing), contextlib.closing(Webhook()) as working:
        for name in ("corrected", "deleted"):
            criteria = json.dumps({"Filters": [{"Pattern": pattern}]})
            trigger("create", table, "--name", name, "--webhook", failing.url, "--batch-size", 1, "--bisect", "--filter", criteria)
        for key in ("delivered", "a", "b", "c"):
            server.client().put_item(TableName=table, Item={"pk": {"S": key}})
        wait_until(lambda: [one["behind"] for one in json.loads(trigger("status", "-o", "json").stdout)] == [3, 3], "both are stuck")
        before = json.loads(trigger("list", "-o", "json").stdout)[0]
        assert before["Filters"] == [pattern]
        after = json.loads(trigger("update", "corrected", "--webhook", working.url, "-o", "json").stdout)
        assert after == before | {"Webhook": working.url}
        wait_until(lambda: "c" in working.names(), "the backlog arrives")
        assert set(working.names()) == {"a", "b", "c"}
        assert "3 records were unread" in trigger("delete", "deleted").stdout
        cleared = json.loads(trigger("update", "corrected", "--no-filter", "--bisect=false", "-o", "json").stdout)
        assert cleared == after | {"Filters": [], "BisectBatchOnFunctionError": False}
    assert "--trigger-exec on" in trigger("update", "corrected", "--exec", "true", code=1).stderr
    assert "stator trigger list" in trigger("update", "deleted", "--retries", 1, code=1).stderr
    assert "give a setting" in trigger("update", "corrected", code=2).stderr


def test_an_update_needs_the_rights_to_delete_and_create(own_server, tmp_path):
    access = Access(own_server(data_dir=tmp_path / "data", args=["--auth", "on"]))
    root = access.user("owner", rights=True)
    for name in ("Secret", "Own"):
        tables.create(access.client(root), name=name, StreamSpecification=STREAM)
    rights = {"dynamodb:CreateTrigger", "dynamodb:DeleteTrigger", "dynamodb:GetRecords"}
    with contextlib.closing(Webhook()) as hook:

        def call(key, verb="Update", table="Secret"):
            return access.call(key, f"Stator_20261224.{verb}Trigger", {"TriggerName": "hook", "TableName": table, "Webhook": hook.url})

        assert call(root, "Create").status == 200
        for number, missing in enumerate(sorted(rights)):
            assert missing.encode() in call(access.user(f"user{number}", [allow(sorted(rights - {missing}))])).body
        neighbour = access.user("neighbour", [allow("dynamodb:*", "arn:aws:dynamodb:*:*:table/Own*")])
        assert b"ResourceNotFound" in call(neighbour, table="Own").body
        assert call(access.user("entitled", [allow(sorted(rights))])).status == 200
    access.run("user", "remove", "entitled")
    paused = "trigger hook is paused: The rights of user entitled have ended"
    wait_until(lambda: paused in access.server.log_tail(), "the trigger runs as the user who updated it")
