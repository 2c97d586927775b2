"""Every operation and route of the registry, under every kind of policy and in every state of its table.

Requests are built from the registry: each required member gets the value that its name has in `values`. A new operation joins
without an edit, unless it has a member of a new name or is a new route.
"""

import dataclasses
import json
import socket
import subprocess

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.access import Access, allow, deny, table_arn
from harness.kinesis import ARN as KINESIS_ARN
from harness.request_samples import LOADED_ROWS, STORED_DEFINITION
from harness.server import BINARY, Server
from harness.waiting import wait_until
from harness.webhook import Webhook

RULES = json.loads(subprocess.run([BINARY.parent / "tests/rules_dump"], check=True, capture_output=True).stdout)
TABLE = "payroll"
COPY = "copy"
KEY = {"pk": {"S": "a"}}
ITEM = KEY | {"pay": {"S": "SECRET"}}
SCHEMA = {
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "BillingMode": "PAY_PER_REQUEST",
}
ROLE = "arn:aws:iam::000000000000:role/"
BULK_OPERATION = "arn:aws:dynamodb:us-east-1:000000000000:bulk-operation/"
TARGET = {"ServiceNamespace": "dynamodb", "ResourceId": f"table/{TABLE}", "ScalableDimension": "dynamodb:table:ReadCapacityUnits"}


def values(table, stream, iterator, webhook):
    """By member: those that are given only where they are required, and those that are given wherever they exist."""
    arn, record = table_arn(table), "01700000000000-abcdef01"
    insert = {"Statement": f"INSERT INTO {table} VALUE {{'pk': 'b'}}"}
    required = TARGET | {
        "BackupArn": f"{arn}/backup/{record}",
        "BackupName": "nightly",
        "BulkOperationArn": BULK_OPERATION + record,
        "Definition": STORED_DEFINITION,
        "ExportArn": f"{arn}/export/{record}",
        "GlobalTableName": table,
        "ImportArn": f"{arn}/import/{record}",
        "IndexName": "nearby",
        "InputS3Configuration": {"S3Bucket": "files", "InputFormat": "ION"},
        "Item": {"pk": {"S": "b"}},
        "Key": KEY,
        "KeyId": "alias/aws/dynamodb",
        "Load": 1_000_000,
        "OutputS3Configuration": {"S3Bucket": "files", "OutputType": ["CONDITION_CHECK_FAILURE"]},
        "Policy": json.dumps({"Statement": allow("dynamodb:DescribeTable", Principal={"AWS": "000000000000"})}),
        "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True},
        "PolicyName": "track",
        "ReplicaUpdates": [{"Create": {"RegionName": "eu-west-1"}}],
        "ReplicationGroup": [{"RegionName": "eu-west-1"}],
        "ResourceARN": "arn:aws:application-autoscaling:us-east-1:000000000000:scalable-target/0",
        "ResourceArn": arn,
        "ResourceId": f"table/{table}",
        "Rows": LOADED_ROWS,
        "SearchVector": [{"N": "1"}],
        "Secret": "secret",
        "S3Bucket": "files",
        "S3BucketSource": {"S3Bucket": "files"},
        "ScheduledActionName": "nightly",
        "ShardId": "shardId-00000001700000000000-00000001",
        "ShardIterator": iterator,
        "ShardIteratorType": "TRIM_HORIZON",
        "Statement": f"SELECT * FROM {table}",
        "Statements": [{"Statement": f"SELECT * FROM {table} WHERE pk = 'a'"}],
        "StreamArn": stream,
        "TableArn": arn,
        "TableCreationParameters": SCHEMA | {"TableName": table},
        "TagKeys": ["team"],
        "Tags": [{"Key": "team", "Value": "a"}],
        "TargetTableName": COPY,
        "Time": 1,
        "TimeToLiveSpecification": {"Enabled": True, "AttributeName": "until"},
        "TopK": 1,
        "TransactStatements": [insert],
        "TriggerName": "audit",
    }
    always = SCHEMA | {
        "SourceTableName": table,
        "TableName": table,
        "UseLatestRestorableTime": True,
        "Webhook": webhook,
    }
    return required, always


def special(table):
    """Where a member's name does not say what it holds, or one of several optional members is needed."""
    kinesis = {"StreamArn": KINESIS_ARN}
    tracking = {"TargetValue": 50, "PredefinedMetricSpecification": {"PredefinedMetricType": "DynamoDBReadCapacityUtilization"}}
    precision = {"UpdateKinesisStreamingConfiguration": {"ApproximateCreationDateTimePrecision": "MICROSECOND"}}
    return {
        "BatchGetItem": {"RequestItems": {table: {"Keys": [KEY]}}},
        "BatchWriteItem": {"RequestItems": {table: [{"DeleteRequest": {"Key": KEY}}]}},
        "TransactGetItems": {"TransactItems": [{"Get": {"TableName": table, "Key": KEY}}]},
        "TransactWriteItems": {"TransactItems": [{"Delete": {"TableName": table, "Key": KEY}}]},
        "Query": {"KeyConditionExpression": "pk = :a", "ExpressionAttributeValues": {":a": KEY["pk"]}},
        "UpdateTable": {"AttributeDefinitions": None, "BillingMode": None, "DeletionProtectionEnabled": False},
        "EnableKinesisStreamingDestination": kinesis,
        "DisableKinesisStreamingDestination": kinesis,
        "UpdateKinesisStreamingDestination": kinesis | precision,
        "AnyScaleFrontendService.TagResource": {"Tags": {"team": "a"}},
        "AnyScaleFrontendService.PutScalingPolicy": {
            "PolicyType": "TargetTrackingScaling",
            "TargetTrackingScalingPolicyConfiguration": tracking,
        },
    }


def resources(table, stream):
    """By type of resource: the ARNs of that type that belong to the table."""
    arn = table_arn(table)
    own_target = "*" if table == TABLE else table
    return {
        "*": "*" if table == TABLE else arn,
        "table": arn,
        "index": f"{arn}/index/*",
        "stream": stream,
        "global-table": f"arn:aws:dynamodb::000000000000:global-table/{table}",
        "scalable-target": f"arn:aws:application-autoscaling:*:*:scalable-target/{own_target}",
        "bulk-operation": BULK_OPERATION + own_target,
        "role": ROLE + table,
    } | {kind: f"{arn}/{kind}/*" for kind in ("backup", "export", "import")}


@dataclasses.dataclass
class World:
    """A server with one table, which has an item, a stream, a trigger and a key."""

    access: Access
    root: dict[str, str]
    hook: Webhook
    stream: str = ""
    iterator: str = ""

    def send(self, rule, key, table=TABLE):
        """The status and the text of the answer."""
        if "target" not in rule:
            return getattr(self, rule["name"])(key, table)
        stream, iterator = (text.replace(TABLE, table) for text in (self.stream, self.iterator))
        required, always = values(table, stream, iterator, self.hook.url)
        given = special(table).get(rule["name"], {})
        body = {name: always[name] for name in rule["members"] if name in always} | given
        for name, member in rule["members"].items():
            if member["required"] and name not in body:
                body[name] = required[name] if name in required else member["example"]
        answer = self.access.call(key, rule["target"], body)
        return answer.status, answer.body.decode()

    def LiveTail(self, key, table):
        tail = self.access.tail(key, table)
        status = tail.response.status
        text = tail.response.read().decode() if status != 200 else ""
        tail.close()
        return status, text

    def AssumeRole(self, key, table):
        try:
            self.access.client(key, "sts").assume_role(RoleArn=ROLE + table, RoleSessionName="test")
        except ClientError as error:
            return 400, str(error)
        return 200, ""

    def user(self, name, statement, table):
        """Has `statement(actions, arn)` for the declared actions, on the table's resource of the declared type."""
        arns = resources(table, self.stream.replace(TABLE, table))
        actions = {kind: set() for kind in arns}
        for rule in RULES:
            actions[rule["resource"]].update(rule["actions"].split())
        return self.access.user(name, [statement(sorted(actions[kind]), arn) for kind, arn in arns.items()])


@pytest.fixture
def world():
    hook = Webhook()
    with socket.create_server(("127.0.0.1", 0)) as silent_store:  # never answers, so an import goes on for the whole test
        server = Server(
            args=["--auth", "on", "--s3-endpoint", f"http://127.0.0.1:{silent_store.getsockname()[1]}"],
            env={"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any"},
        )
        server.start()
        try:
            access = Access(server)
            made = World(access, access.json("key", "create", "root"), hook)
            access.run("kms", "create", "--alias", TABLE)
            access.run("role", "add", TABLE)
            client, streams = access.client(made.root), access.client(made.root, "dynamodbstreams")
            tables.create(
                client,
                name=TABLE,
                StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
                SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": f"alias/{TABLE}"},
            )
            client.put_item(TableName=TABLE, Item=ITEM)
            client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
            made.stream = client.describe_table(TableName=TABLE)["Table"]["LatestStreamArn"]
            shard = streams.describe_stream(StreamArn=made.stream)["StreamDescription"]["Shards"][0]["ShardId"]
            place = {"StreamArn": made.stream, "ShardId": shard, "ShardIteratorType": "TRIM_HORIZON"}
            made.iterator = streams.get_shard_iterator(**place)["ShardIterator"]
            assert made.send(rule_of("CreateTrigger"), made.root)[0] == 200
            yield made
            server.check()
        finally:
            server.end()
            hook.close()


def rule_of(name):
    return next(rule for rule in RULES if rule["name"] == name)


def deletions_last(rules):
    return sorted(rules, key=lambda rule: (rule["name"] == "DeleteTable", "Delete" in rule["name"]))


def not_refused(world, key):
    """The operations that are not refused for one of their declared actions."""
    answers = {rule["name"]: world.send(rule, key) for rule in RULES}
    return {
        rule["name"]: answers[rule["name"]]
        for rule in RULES
        if not any(f"not authorized to perform: {action} on" in answers[rule["name"]][1] for action in rule["actions"].split())
    }


def test_each_needs_its_declared_action_on_its_declared_resource(world):
    assert not_refused(world, world.access.user("without-policy")) == {}
    assert not_refused(world, world.user("elsewhere", allow, "another")) == {}
    denied = world.user("denied", deny, TABLE)
    world.access.policy("denied", "all", [allow("*")])
    assert not_refused(world, denied) == {}

    allowed = world.user("allowed", allow, TABLE)
    beyond = [allow("dynamodb:*", table_arn(COPY)), allow(["s3:GetObject", "s3:PutObject"], "arn:aws:s3:::files/*")]
    beyond.append(allow("dynamodb:BulkPutItems", table_arn(TABLE)))
    world.access.policy("allowed", "beyond", [*beyond, allow("kinesis:PutRecords", KINESIS_ARN)])
    answers = {rule["name"]: world.send(rule, allowed) for rule in deletions_last(RULES)}
    assert {name: answer for name, answer in answers.items() if "AccessDenied" in answer[1] or answer[0] >= 500} == {}


def test_a_backup_is_not_cancelled_by_a_user_who_may_not_delete_it(world):
    key = world.access.user("careful", [allow("*"), deny("dynamodb:DeleteBackup")])
    assert "not authorized to perform: dynamodb:DeleteBackup" in world.send(rule_of("CancelBackup"), key)[1]


def test_a_locked_table_gives_no_data_and_takes_none(world):
    client = world.access.client(world.root)
    world.access.run("kms", "disable", TABLE)
    wrong = {}
    for rule in RULES:
        if rule["name"] == "DeleteTable":
            continue
        _, text = answer = world.send(rule, world.root)
        makes_table = "TableCreationParameters" in rule.get("members", {})
        moves_data = rule["items"] or (rule["lasting"] and not makes_table) or "dynamodb:GetRecords" in rule["actions"]
        if "SECRET" in text or (moves_data and "KMS key disabled error" not in text):
            wrong[rule["name"]] = answer
    assert wrong == {}
    world.access.run("kms", "enable", TABLE)
    assert tables.scan_all(client, TABLE) == [ITEM]
    assert client.list_backups()["BackupSummaries"] == []
    assert tables.refusal(client.describe_table, TableName=COPY)[0] == "ResourceNotFoundException"


def test_a_table_that_is_being_filled_can_only_be_described_and_cancelled(world):
    client = world.access.client(world.root)
    assert world.send(rule_of("ImportTable"), world.root, "filling")[0] == 200
    wait_until(lambda: client.describe_table(TableName="filling"), "the table is known")
    about_tables = [rule for rule in RULES if rule["resource"] in ("table", "index", "stream") or "ResourceId" in rule.get("members", {})]
    about_tables.append(rule_of("StartBulkPutItems"))
    ending = ("DeleteTable", "CancelJobs")
    answers = {rule["name"]: world.send(rule, world.root, "filling") for rule in about_tables if rule["name"] not in ending}
    lists = {name for name in answers if name.startswith("AnyScaleFrontendService.Describe")}
    done = {name for name, (status, text) in answers.items() if status >= 500 or (status == 200 and "ResourceNotFound" not in text)}
    assert done - lists == {"DescribeTable", "DeleteTrigger"}  # the trigger is another table's
    assert client.describe_table(TableName="filling")["Table"]["TableStatus"] == "CREATING"
    assert world.send(rule_of("CancelJobs"), world.root, "filling") == (200, '{"Cancelled":1}')
    assert [one["ImportStatus"] for one in client.list_imports()["ImportSummaryList"]] == ["FAILED"]
