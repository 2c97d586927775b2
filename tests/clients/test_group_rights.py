"""A user reads and changes only the consumer groups of streams that the user may read, by whichever request."""

import contextlib
import json
import pathlib
import re
import subprocess
import types

import pytest
from harness import decoys, tables
from harness.access import Access, allow, deny, table_arn, wait_until_key_is_accepted
from harness.waiting import wait_until
from harness.webhook import Webhook

stator = decoys.stator  # a fixture
GROUPS = "stator-consumer-groups"
STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}
SCHEMA = {
    "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": name, "AttributeType": "S"} for name in ("group", "row")],
    "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}, {"AttributeName": "row", "KeyType": "RANGE"}],
}
MANUAL = (pathlib.Path(__file__).parents[2] / "docs/reference/streams.md").read_text()
CONSUMER = json.loads(re.search(r"consumer.json <<'END'\n(.*?)\nEND", MANUAL, re.DOTALL)[1])["Statement"]
ALL_BUT_PAYMENTS = [allow("*"), deny("*", table_arn("Payments") + "*")]
ONLY_MUSIC = [allow("s3:*"), allow("*", [table_arn(name) + "*" for name in (GROUPS, "Music", "Copy")])]


def prepare(access):
    access.root_key = access.user("operator", rights=True)
    access.root = access.client(access.root_key)
    wait_until_key_is_accepted(access.root)
    for name in ("Music", "Payments"):
        tables.create(access.root, name=name, **STREAM)
    return access


@pytest.fixture
def access(own_server, tmp_path):
    return prepare(Access(own_server(args=["--auth", "on", "--s3-endpoint", f"file://{tmp_path}"])))


def variables(access, key):
    return {
        "AWS_ACCESS_KEY_ID": key["AccessKeyId"],
        "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"],
        "AWS_ENDPOINT_URL": access.server.endpoint,
    }


def row(group, name="start"):
    return {"group": {"S": group}, "row": {"S": name}}


def statement(text, group):
    return {"Statement": text.format(f'"{GROUPS}"'), "Parameters": [{"S": group}]}


def requests_by_key(group):
    """Batches and transactions begin with a row of Music, which must not cover the rest."""
    own, key, named = row("Music/own"), row(group), {"TableName": GROUPS}
    is_absent = {"ConditionExpression": "attribute_not_exists(absent)"}
    update = {"Key": key, "UpdateExpression": "REMOVE absent", **named}
    parts = {
        "Put": {"Item": key, **named},
        "Update": update,
        "ConditionCheck": {"Key": key, **named, **is_absent},
        "Delete": {"Key": key, **named},
    }
    where = """ WHERE "group" = ? AND "row" = 'start'"""
    select, own_select = (statement("SELECT * FROM {}" + where, one) for one in (group, "Music/own"))
    by_group = {"group": {"ComparisonOperator": "EQ", "AttributeValueList": [key["group"]]}}
    return [
        ("GetItem", {"Key": key, **named}),
        ("GetItem", {"Key": key, "TableName": table_arn(GROUPS)}),
        ("PutItem", parts["Put"]),
        ("UpdateItem", update),
        ("DeleteItem", parts["Delete"]),
        ("Query", {"KeyConditions": by_group, **named}),
        ("BatchGetItem", {"RequestItems": {GROUPS: {"Keys": [own, key]}}}),
        ("BatchWriteItem", {"RequestItems": {GROUPS: [{"PutRequest": {"Item": own}}, {"DeleteRequest": {"Key": key}}]}}),
        ("TransactGetItems", {"TransactItems": [{"Get": {"Key": one, **named}} for one in (own, key)]}),
        *[("TransactWriteItems", {"TransactItems": [{"Put": {"Item": own, **named}}, {kind: parts[kind]}]}) for kind in parts],
        ("ExecuteStatement", statement("INSERT INTO {} VALUE {{'group': ?, 'row': 'start'}}", group)),
        ("ExecuteStatement", statement("UPDATE {} SET n = 1" + where, group)),
        ("ExecuteStatement", statement("""SELECT * FROM {} WHERE "group" IN ['Music/own', ?]""", group)),
        ("BatchExecuteStatement", {"Statements": [own_select, select]}),
        ("ExecuteTransaction", {"TransactStatements": [own_select, select]}),
        ("ExecuteStatement", statement("DELETE FROM {}" + where, group)),
    ]


def is_refused_for_a_stream(response):
    return b"AccessDeniedException" in response.body and b"for each group" in response.body


@pytest.mark.parametrize("policy", [ALL_BUT_PAYMENTS, ONLY_MUSIC], ids=["deny", "allow"])
def test_a_request_by_key_needs_the_streams_of_its_rows(access, policy):
    key = access.user("worker", policy)
    missing = access.call(key, "DynamoDB_20120810.GetItem", {"TableName": GROUPS, "Key": row("Music/g")})
    assert b"ResourceNotFoundException" in missing.body
    access.client(key).create_table(TableName=GROUPS, **SCHEMA)
    for operation, body in requests_by_key("Music/g"):
        assert access.call(key, f"DynamoDB_20120810.{operation}", body).status == 200, body
    for operation, body in requests_by_key("Payments/Music/stream/g"):
        assert is_refused_for_a_stream(access.call(key, f"DynamoDB_20120810.{operation}", body)), body


@pytest.mark.parametrize("policy", [ALL_BUT_PAYMENTS, ONLY_MUSIC], ids=["deny", "allow"])
def test_any_other_request_needs_all_streams(access, policy):
    key, named = access.user("worker", policy), {"TableName": GROUPS}

    def check(operation, body, prefix="DynamoDB_20120810"):
        assert is_refused_for_a_stream(access.call(key, f"{prefix}.{operation}", body)), operation

    for unusual in (STREAM, {"OnDemandThroughput": {"MaxWriteRequestUnits": 1}}):
        refused = access.call(key, "DynamoDB_20120810.CreateTable", named | SCHEMA | unusual).body
        assert b"not authorized to perform: dynamodb:GetRecords" in refused
    source = {"S3BucketSource": {"S3Bucket": "files"}, "InputFormat": "DYNAMODB_JSON"}
    check("ImportTable", source | {"TableCreationParameters": named | SCHEMA})
    check("RestoreTableToPointInTime", {"SourceTableName": "Music", "TargetTableName": GROUPS, "UseLatestRestorableTime": True})
    index = {
        "IndexName": "rows",
        "KeySchema": [{"AttributeName": "row", "KeyType": "HASH"}],
        "Projection": {"ProjectionType": "ALL"},
    }
    created = access.root.create_table(**named, **SCHEMA, **STREAM, GlobalSecondaryIndexes=[index])
    stream = {"StreamArn": created["TableDescription"]["LatestStreamArn"]}
    backup = access.root.create_backup(**named, BackupName="all")["BackupDetails"]["BackupArn"]

    check("Scan", named | {"Select": "COUNT"})
    check("Scan", named | {"ProjectionExpression": "problem"})
    check("Scan", named | {"IndexName": "rows"})
    by_row = {"row": {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": "Music/g"}]}}
    check("Query", named | {"IndexName": "rows", "KeyConditions": by_row})
    check("ExecuteStatement", {"Statement": f'SELECT * FROM "{GROUPS}"'})
    check("ExecuteStatement", statement("""SELECT * FROM {} WHERE "group" = ? OR "row" = 'start'""", "Music/g"))
    check("CreateBackup", named | {"BackupName": "mine"})
    check("RestoreTableFromBackup", {"BackupArn": backup, "TargetTableName": "Copy"})
    check("RestoreTableToPointInTime", {"SourceTableName": GROUPS, "TargetTableName": "Copy", "UseLatestRestorableTime": True})
    check("ExportTableToPointInTime", {"TableArn": table_arn(GROUPS), "S3Bucket": "files"})
    check("UpdateTimeToLive", named | {"TimeToLiveSpecification": {"AttributeName": "time", "Enabled": True}})
    check("UpdateTable", named | {"ReplicaUpdates": [{"Create": {"RegionName": "eu-west-1"}}]})
    check("EnableKinesisStreamingDestination", named | {"StreamArn": "arn:aws:kinesis:eu-west-1:000000000000:stream/all"})
    check("DeleteTable", named)
    check("CreateTrigger", named | {"TriggerName": "all", "Command": "true"}, "Stator_20261224")

    streams = access.client(access.root_key, "dynamodbstreams")
    shard = streams.describe_stream(**stream)["StreamDescription"]["Shards"][0]["ShardId"]
    iterator = streams.get_shard_iterator(**stream, ShardId=shard, ShardIteratorType="LATEST")["ShardIterator"]
    check("GetRecords", {"ShardIterator": iterator}, "DynamoDBStreams_20120810")
    assert access.tail(key, GROUPS).response.status == 400
    assert access.client(key).describe_table(**named)
    reader = access.user("reader", [allow(["dynamodb:Scan", "dynamodb:GetRecords"])])
    assert access.client(reader).scan(**named, Select="COUNT")["Count"] == 0


def test_a_scan_shows_nothing_of_other_groups_at_any_node(own_cluster):
    cluster = own_cluster(args=["--auth", "on", "--partitions-per-table", "3"])
    nodes = [
        Access(
            types.SimpleNamespace(binary=cluster.binary, admin_port=cluster.node(n)["admin_port"], endpoint=cluster.endpoint(n))
        )
        for n in cluster.numbers
    ]
    key, root = nodes[0].user("worker", CONSUMER), prepare(nodes[0]).root
    root.create_table(TableName=GROUPS, **SCHEMA)
    own = [row(f"Music/g{group}", f"r{number}") for group in range(3) for number in range(2)]
    large = [row("Payments/large", f"r{number}") | {"problem": {"S": "x" * 300_000}} for number in range(9)]
    tables.put_many(root, GROUPS, own + large + [row(f"Payments/g{number}") for number in range(9)])
    for node in nodes:
        wait_until_key_is_accepted(node.client(nodes[0].root_key))
        for limit in ({}, {"Limit": 1}, {"Limit": 4}):
            pages = list(node.client(key).get_paginator("scan").paginate(TableName=GROUPS, ConsistentRead=True, **limit))
            assert sorted((item for page in pages for item in page["Items"]), key=str) == own
            assert sum(page["ScannedCount"] for page in pages) == len(own) and "Payments" not in str(pages)
        found = node.client(key).scan(TableName=GROUPS, FilterExpression="attribute_exists(problem)")
        assert (found["Count"], found["ScannedCount"], found.get("LastEvaluatedKey")) == (0, 0, None)
    assert len(tables.scan_all(root, GROUPS, ConsistentRead=True)) == 24


def test_the_policy_of_the_manual_manages_only_its_own_groups(access, stator):
    worker, operator = (variables(access, access.user("worker", CONSUMER)), variables(access, access.root_key))
    with contextlib.closing(Webhook()) as hook:
        command = [
            access.server.binary,
            "stream",
            "consume",
            "Music",
            "--group",
            "g",
            "--from",
            "trim_horizon",
            "--webhook",
            hook.url,
        ]
        with subprocess.Popen(command, env=worker) as member:
            try:
                access.root.put_item(TableName="Music", Item={"pk": {"S": "a"}})
                wait_until(lambda: hook.names() == ["a"], "the group reads")
                stator("trigger", "create", "Payments", "--webhook", hook.url, **operator)
                wait_until(lambda: "Payments" in stator("stream", "groups", **operator).stdout, "the trigger has rows")
                assert [one["table"] for one in json.loads(stator("stream", "groups", "-o", "json", **worker).stdout)] == [
                    "Music"
                ]
                assert "dynamodb:GetRecords" in stator("trigger", "status", **worker).stdout
                stator("stream", "groups", "rewind", "Payments", "Payments", "--to", "latest", "--skip-unread", code=1, **worker)
                stator("stream", "groups", "rewind", "Music", "g", "--to", "trim_horizon", **worker)
                wait_until(lambda: hook.names()[:2] == ["a", "a"], "the group reads again")
                stator("stream", "groups", "delete", "Music", "g", **worker)
                assert member.wait(60) == 0
            finally:
                member.kill()


def test_groups_belong_to_the_last_table_of_their_name_that_had_a_stream(access):
    by_tag = allow("dynamodb:GetRecords", Condition={"StringEquals": {"aws:ResourceTag/team": "a"}})
    key = access.user("worker", [allow("*", table_arn(GROUPS)), by_tag])
    access.root.create_table(TableName=GROUPS, **SCHEMA)

    def may_write():
        return access.call(key, "DynamoDB_20120810.PutItem", {"TableName": GROUPS, "Item": row("Orders/g")}).status == 200

    tables.create(access.root, name="Orders", Tags=[{"Key": "team", "Value": "a"}], **STREAM)
    assert may_write()
    access.root.delete_table(TableName="Orders")
    assert may_write()
    tables.create(access.root, name="Orders")
    assert may_write()
    access.root.update_table(TableName="Orders", **STREAM)
    assert not may_write()
