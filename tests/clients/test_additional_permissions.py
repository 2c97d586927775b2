"""A request is refused to a user who has every permission but one that it needs because of its contents.

test_access_rules.py covers the action that each operation declares. These are the others (docs/reference/permissions.md).
"""

import json
import pathlib
import re

from harness.access import Access, allow, deny, table_arn
from harness.kinesis import ARN as KINESIS_ARN
from harness.pipelined_client import target_of
from harness.request_samples import (
    LOADED_ROWS,
    POLICY,
    SCALING,
    STORED_DEFINITION,
    TAGS,
    table_definition,
)

TABLE = {"TableName": "music"}
ARN = table_arn("music")
NEW = table_definition("copy")
BACKUP = {"BackupArn": f"{ARN}/backup/01700000000000-abcdef01"}
KEY = {"Key": {"pk": {"S": "a"}}}
ITEMS = "Scan Query GetItem PutItem UpdateItem DeleteItem BatchWriteItem"
REGION = {"RegionName": "eu-west-1"}
LEAVING = REGION | {"DisassociationMode": "WAIT_FOR_REPLICATION"}
TRIGGER = TABLE | {"TriggerName": "hook", "Webhook": "http://127.0.0.1:1/"}
WITNESS = {"RegionName": "eu-west-2"}
THROTTLING = [{"Key": "stator:throttling", "Value": "off"}]
TARGET = {"ServiceNamespace": "dynamodb", "ResourceId": "table/music", "ScalableDimension": "dynamodb:table:ReadCapacityUnits"}
BOUNDS = {"MinCapacity": 1, "MaxCapacity": 5}
TRACKING = {"TargetValue": 50, "PredefinedMetricSpecification": {"PredefinedMetricType": "DynamoDBReadCapacityUtilization"}}
LOAD = TABLE | {"Secret": "secret", "Load": 1}
# The record of a table with a time to live, an ordinary tag and the tag stator:throttling.
FULL_DEFINITION = (
    "AQEAAAgCAAAXjveDugtNAwAAAAAEAAgAAQAAAAAAAAACAAAAAgIAAEUTdxfhYwYARRN3F+FjBgAdAAAAGgAAAB0AAAAiAQAALAAAAAEAAQAAAAAAAAAAADEA"
    "AAAXAAAAPAAAAAUAAABNAAAAJwAAAHQAAAADAAoAb2RkAAAAAAA0YTNmZDc3Yy1iMWMxLTQ5MTQtOGU3MS00OGU3NzE1ZjhmNGYAAAAAAQAAAAAAAAABAAAA"
    "EgAAAHBrAAAAAAAABAAAAAEAAQABAAAAAAAAAAEAAAASAAAAcGsAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACAAAAAAA"
    "AgANAAAAIgAAAA0AAAAKAAAADQAAAIoAAAAVAAAAGgAAAHRlYW0AAAAAYQAAAAAAAABzdGF0b3I6dGhyb3R0bGluZwAAAAAAAABvZmYAAAAAAAAAAAAAAAAA"
    "AAAAAAAAAAAAAAAAAAAAACQAAAACAAAAKAAAAAIAAAAsAAAAAgABADkAAAAHAAAAOQAAAAcAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAABAAAAAAAAAGSReBfhYwYAAQAAAAoAAAB0AAAAAAAAAAAAAAABAAMAAAAAAAIACAA="
)
STATEMENTS = {
    "PartiQLSelect": "SELECT * FROM music WHERE pk = 'a'",
    "PartiQLInsert": "INSERT INTO music VALUE {'pk': 'a'}",
    "PartiQLUpdate": "UPDATE music SET n = 1 WHERE pk = 'b'",
    "PartiQLDelete": "DELETE FROM music WHERE pk = 'c'",
}
EXISTS = [{"Statement": STATEMENTS["PartiQLDelete"]}, {"Statement": "EXISTS(SELECT * FROM music WHERE pk = 'a' AND n = 1)"}]
WRITES = [
    {"Put": TABLE | {"Item": {"pk": {"S": "b"}}}},
    {"Update": TABLE | {"Key": {"pk": {"S": "c"}}, "UpdateExpression": "REMOVE n"}},
    {"Delete": TABLE | {"Key": {"pk": {"S": "d"}}}},
    {"ConditionCheck": TABLE | KEY | {"ConditionExpression": "attribute_exists(n)"}},
]
IMPORTED = {
    "TableName": "copy",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
}
BULK = {
    "InputS3Configuration": {"S3Bucket": "files", "InputFormat": "ION"},
    "OutputS3Configuration": {"S3Bucket": "files", "OutputType": ["CONDITION_CHECK_FAILURE"]},
}


def replica(verb, witness=False):
    updates = TABLE | {"ReplicaUpdates": [{verb: REGION}]}
    return updates | {"GlobalTableWitnessUpdates": [{verb: WITNESS}]} if witness else updates


# The operation, a request, and the actions that it needs.
CASES = [
    ("CreateTable", NEW | {"Tags": TAGS}, "TagResource"),
    ("CreateTable", NEW | {"ResourcePolicy": json.dumps(POLICY)}, "PutResourcePolicy"),
    ("CreateTable", NEW | {"Tags": THROTTLING}, "UpdateTable"),
    ("TagResource", {"ResourceArn": ARN, "Tags": THROTTLING}, "UpdateTable"),
    ("UntagResource", {"ResourceArn": ARN, "TagKeys": ["stator:throttling"]}, "UpdateTable"),
    ("UntagResource", {"ResourceArn": ARN, "TagKeys": ["stator:loading"]}, "UpdateTable"),
    ("UpdateTable", replica("Create"), f"CreateTable CreateTableReplica {ITEMS}"),
    ("UpdateTable", replica("Delete"), "DeleteTable DeleteTableReplica"),
    ("UpdateTable", TABLE | {"ReplicaUpdates": [{"Disassociate": LEAVING}]}, "DeleteTableReplica"),
    ("UpdateTable", replica("Create", True) | {"MultiRegionConsistency": "STRONG"}, "CreateGlobalTableWitness"),
    ("UpdateTable", replica("Delete", True), "DeleteGlobalTableWitness"),
    ("RestoreTableFromBackup", BACKUP | {"TargetTableName": "copy"}, ITEMS),
    ("RestoreTableToPointInTime", {"SourceTableName": "music", "TargetTableName": "copy", "UseLatestRestorableTime": True}, ITEMS),
    ("CancelBackup", BACKUP, "DeleteBackup"),
    ("BeginLoad", TABLE | {"Definition": STORED_DEFINITION, "Time": 1, "Secret": "secret"}, f"CreateTable {ITEMS}"),
    ("BeginLoad", TABLE | {"Definition": FULL_DEFINITION, "Time": 1, "Secret": "secret"}, "UpdateTimeToLive TagResource UpdateTable"),
    ("LoadRows", LOAD | {"Rows": LOADED_ROWS}, ITEMS),
    ("EndLoad", LOAD, ITEMS),
    ("ExportTableToPointInTime", {"TableArn": ARN, "S3Bucket": "files"}, "ExportTableToPointInTime s3:PutObject"),
    (
        "ImportTable",
        {"S3BucketSource": {"S3Bucket": "files"}, "InputFormat": "ION", "TableCreationParameters": IMPORTED},
        "ImportTable s3:GetObject",
    ),
    ("StartBulkPutItems", TABLE | BULK, "BulkPutItems Scan s3:GetObject s3:PutObject"),
    ("EnableKinesisStreamingDestination", TABLE | {"StreamArn": KINESIS_ARN}, "EnableKinesisStreamingDestination kinesis:PutRecords"),
    ("CreateTrigger", TRIGGER, "GetRecords"),
    ("UpdateTrigger", TRIGGER, "GetRecords DeleteTrigger"),
    ("TransactGetItems", {"TransactItems": [{"Get": TABLE | KEY}]}, "GetItem"),
    ("TransactWriteItems", {"TransactItems": WRITES}, "PutItem UpdateItem DeleteItem ConditionCheckItem"),
    ("ExecuteTransaction", {"TransactStatements": EXISTS}, "ConditionCheckItem"),
    *(("ExecuteStatement", {"Statement": text}, action) for action, text in STATEMENTS.items()),
    *(("BatchExecuteStatement", {"Statements": [{"Statement": text}]}, action) for action, text in STATEMENTS.items()),
    *(("ExecuteTransaction", {"TransactStatements": [{"Statement": text}]}, action) for action, text in STATEMENTS.items()),
    (SCALING + "RegisterScalableTarget", TARGET | BOUNDS, "UpdateTable"),
    (
        SCALING + "PutScalingPolicy",
        TARGET | {"PolicyName": "track", "PolicyType": "TargetTrackingScaling", "TargetTrackingScalingPolicyConfiguration": TRACKING},
        "UpdateTable",
    ),
    (
        SCALING + "PutScheduledAction",
        TARGET | {"ScheduledActionName": "nightly", "Schedule": "rate(1 day)", "ScalableTargetAction": BOUNDS},
        "UpdateTable",
    ),
]
NEEDS = [(name, body, action if ":" in action else f"dynamodb:{action}") for name, body, needs in CASES for action in needs.split()]
ACTIONS = sorted({action for _, _, action in NEEDS})


def test_every_action_that_the_server_can_demand_has_a_case():
    sources = (pathlib.Path(__file__).parents[2] / "api/access").glob("*_demands.cpp")
    sources = [path for path in sources if path.name != "group_demands.cpp"]  # It names the actions that it exempts.
    assert sorted({action for path in sources for action in re.findall(r'"([a-z0-9-]+:[A-Z]\w+)"', path.read_text())}) == ACTIONS


def test_each_is_refused_without_one_of_its_actions(own_server):
    access = Access(own_server(args=["--auth", "on"], watched=False))
    keys = {action: access.user(action.replace(":", "-"), [allow("*"), deny(action)]) for action in ACTIONS}
    not_refused = []
    for name, body, action in NEEDS:
        text = access.call(keys[action], target_of(name), body).body.decode()
        if f"not authorized to perform: {action} on" not in text:
            not_refused.append((name, action, text))
    assert not not_refused, "\n".join(map(str, not_refused))
