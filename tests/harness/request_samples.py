"""A valid request of every operation, and the tables, streams and backups that they name."""

import dataclasses
import json
from collections.abc import Callable
from typing import Any

from harness.kinesis import ARN as KINESIS_ARN
from harness.waiting import wait_until

Json = dict[str, Any]
Call = Callable[[str, Json], Json]  # operation and body to the answer; fails unless that is a success

TABLE = "music"  # stays as it is, so that requests keep reaching items and records
SCRATCH = "scratch"
TABLE_ARN = "arn:aws:dynamodb:us-east-1:000000000000:table/"
SCALING = "AnyScaleFrontendService."
BUCKET = "files"
ROLE = "deploy"
TAIL = "tail"


@dataclasses.dataclass(frozen=True)
class Sample:
    """`operation` is named as in the server's metrics. `refused`: the server refuses even the valid request."""

    operation: str
    body: Json
    refused: bool = False


KEY = {"p": {"S": "a"}, "s": {"N": "1"}}
ITEM = KEY | {
    "g": {"S": "x"},
    "l": {"B": "AAE="},
    "n": {"N": "5"},
    "m": {"M": {"a": {"N": "1"}, "l": {"L": [{"S": "t"}, {"NULL": True}, {"BOOL": False}]}}},
    "ss": {"SS": ["u", "v"]},
    "ns": {"NS": ["1", "2.5"]},
    "bs": {"BS": ["AA=="]},
}
# As `stator restore` sends them: the record of a table with the key pk (S), and the row of its item "a".
STORED_DEFINITION = (
    "AQEAAAABAADDAejD8/AJGwAAAAAEAAgAAQAAAAAAAAABAAAAAgIAAA05EGeOYwYADTkQZ45jBgAdAAAAGgAAAB0AAAAiAQAALAAAAAEAAQAAAAAAAAAAADEAAAAXAAAA"
    "PAAAAAUAAABNAAAABwAAAAAAAAAAAAAAb2RkAAAAAAA0ZDBjNjk3MC0xNGJkLTQ5MGYtOThmYy00MDU2ZTZkYjJiZjIAAAAAAQAAAAAAAAABAAAAEgAAAHBrAAAAAAAA"
    "BAAAAAEAAQABAAAAAAAAAAEAAAASAAAAcGsAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAgA="
)
LOADED_ROWS = (
    "EwAAAPZVjlFidd7iSFkcx87oXa5hAAAAAAAAAAAAAAAASAAAAAAAAAAAAAEAAQAAABcAAAAEAAAAAAACAAUAAAASAAAABAAAAAEAAQBwawAAAAAAAAAAAAAAAAAAAQAA"
    "AAoAAABhAAAAAAAAAA=="
)
THROUGHPUT = {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
TAGS = [{"Key": "team", "Value": "a"}]
POLICY = {
    "Version": "2012-10-17",
    "Statement": [
        {
            "Effect": "Allow",
            "Principal": {"AWS": ["arn:aws:iam::000000000000:root"]},
            "Action": ["dynamodb:GetItem"],
            "Resource": "*",
            "Condition": {"ForAllValues:StringLike": {"dynamodb:LeadingKeys": ["${aws:username}*"]}},
        }
    ],
}


def key_schema(*names: str) -> list[Json]:
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ["HASH", "RANGE"], strict=False)]


def attributes(**types: str) -> list[Json]:
    return [{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()]


GLOBAL_INDEX = {
    "IndexName": "by-g",
    "KeySchema": key_schema("g"),
    "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["n"]},
    "ProvisionedThroughput": THROUGHPUT,
}
LOCAL_INDEX = {"IndexName": "by-l", "KeySchema": key_schema("p", "l"), "Projection": {"ProjectionType": "ALL"}}


def table_definition(name: str) -> Json:
    return {
        "TableName": name,
        "KeySchema": key_schema("p", "s"),
        "AttributeDefinitions": attributes(p="S", s="N", g="S", l="B"),
        "BillingMode": "PROVISIONED",
        "ProvisionedThroughput": THROUGHPUT,
        "GlobalSecondaryIndexes": [GLOBAL_INDEX],
        "LocalSecondaryIndexes": [LOCAL_INDEX],
        "StreamSpecification": STREAM,
        "Tags": TAGS,
        "TableClass": "STANDARD",
        "DeletionProtectionEnabled": False,
    }


def prepare(call: Call, webhook: str) -> list[Sample]:
    """Makes what the samples name. Sent once in this order, all of them succeed, but for those marked as refused."""
    for name in (TABLE, SCRATCH, "doomed"):
        call("CreateTable", table_definition(name))
    for number in range(1, 5):
        call("PutItem", {"TableName": TABLE, "Item": ITEM | {"s": {"N": str(number)}}})
    return [
        *item_samples(),
        *statement_samples(call),
        *search_samples(call),
        *stream_samples(call, webhook),
        *backup_samples(call),
        *bulk_samples(call),
        *scaling_samples(call),
        *table_samples(),
        *global_table_samples(),
        *access_samples(),
    ]


def item_samples() -> list[Sample]:
    table = {"TableName": TABLE}
    told = {"ReturnConsumedCapacity": "INDEXES", "ReturnItemCollectionMetrics": "SIZE"}
    names = {"ExpressionAttributeNames": {"#n": "n"}}
    condition = names | {
        "ConditionExpression": "attribute_not_exists(z) OR (#n BETWEEN :v AND :v AND NOT size(m.l[0]) IN (:v))",
        "ExpressionAttributeValues": {":v": {"N": "1"}},
        "ReturnValuesOnConditionCheckFailure": "ALL_OLD",
    }
    update = condition | {"UpdateExpression": "SET #n = if_not_exists(#n, :v) + :v, k = :v REMOVE y ADD c :v"}
    projection = names | {"ProjectionExpression": "#n, m.l[1], p"}
    expected = {"Expected": {"z": {"Exists": False}, "n": {"ComparisonOperator": "NOT_NULL"}}, "ConditionalOperator": "OR"}
    equals_a = {"p": {"ComparisonOperator": "EQ", "AttributeValueList": [{"S": "a"}]}}
    above_0 = {"n": {"ComparisonOperator": "GT", "AttributeValueList": [{"N": "0"}]}}
    other = [{"p": {"S": "b"}, "s": {"N": str(number)}} for number in range(4)]
    page = table | {"Limit": 2, "ReturnConsumedCapacity": "TOTAL"}
    by_p = {"KeyConditionExpression": "p = :p AND s >= :s", "ExpressionAttributeValues": {":p": {"S": "a"}, ":s": {"N": "0"}}}
    by_g = {"IndexName": "by-g", "KeyConditionExpression": "g = :g", "ExpressionAttributeValues": {":g": {"S": "x"}}}
    actions = [
        {"Put": table | condition | {"Item": ITEM | other[0]}},
        {"Update": table | update | {"Key": other[1]}},
        {"Delete": table | {"Key": other[2]}},
        {"ConditionCheck": condition | {"TableName": SCRATCH, "Key": other[3]}},
    ]
    writes = [{"PutRequest": {"Item": ITEM}}, {"DeleteRequest": {"Key": other[0]}}]
    return [
        Sample("PutItem", table | told | condition | {"Item": ITEM, "ReturnValues": "ALL_OLD"}),
        Sample("PutItem", table | expected | {"Item": ITEM}),
        Sample("GetItem", table | projection | {"Key": KEY, "ConsistentRead": True}),
        Sample("GetItem", table | {"Key": KEY, "AttributesToGet": ["n"]}),
        Sample("UpdateItem", table | told | update | {"Key": KEY, "ReturnValues": "UPDATED_NEW"}),
        Sample("UpdateItem", table | {"Key": KEY, "AttributeUpdates": {"ss": {"Action": "ADD", "Value": {"SS": ["w"]}}}}),
        Sample("DeleteItem", table | told | condition | {"Key": other[0], "ReturnValues": "ALL_OLD"}),
        Sample("Query", page | by_p | projection | {"ExclusiveStartKey": KEY, "ScanIndexForward": False}),
        Sample("Query", page | by_g | {"ExclusiveStartKey": KEY | {"g": {"S": "x"}}, "Select": "COUNT"}),
        Sample("Query", page | {"IndexName": "by-l", "KeyConditions": equals_a, "QueryFilter": above_0}),
        Sample("Scan", page | {"FilterExpression": "contains(ss, g)", "Segment": 0, "TotalSegments": 1, "ExclusiveStartKey": KEY}),
        Sample("Scan", page | {"IndexName": "by-l", "ScanFilter": above_0, "ExclusiveStartKey": KEY | {"l": {"B": "AAE="}}}),
        Sample("BatchGetItem", {"RequestItems": {TABLE: projection | {"Keys": [KEY, other[0]]}, SCRATCH: {"Keys": [KEY]}}}),
        Sample("BatchWriteItem", told | {"RequestItems": {TABLE: writes}}),
        Sample("TransactGetItems", {"TransactItems": [{"Get": table | projection | {"Key": key}} for key in (KEY, other[0])]}),
        Sample("TransactWriteItems", told | {"TransactItems": actions}),
        Sample("TransactWriteItems", {"TransactItems": actions[:1], "ClientRequestToken": "once"}),
    ]


def search_samples(call: Call) -> list[Sample]:
    table = {"TableName": "searched"}
    vector = [{"N": "0.5"}, {"N": "-2"}]
    schema = [{"AttributeName": name, "SearchSchemaElementType": kind} for name, kind in (("g", "HASH"), ("n", "INLINE_FILTER"))]
    index = {"VectorAttribute": {"AttributeName": "v"}, "Dimensions": 2, "Projection": {"ProjectionType": "ALL"}}
    indexes = [
        index | {"IndexName": "whole", "DistanceFunction": "COSINE"},
        index | {"IndexName": "by-g", "DistanceFunction": "EUCLIDEAN", "SearchSchema": schema},
    ]
    keys = {"KeySchema": key_schema("p"), "AttributeDefinitions": attributes(p="S", g="S", n="N")}
    call("CreateTable", table | keys | {"BillingMode": "PAY_PER_REQUEST", "VectorIndexes": indexes})
    call("PutItem", table | {"Item": ITEM | {"v": {"L": vector}}})
    search = table | {"SearchVector": vector, "TopK": 2, "ReturnConsumedCapacity": "TOTAL"}
    condition = {
        "SearchConditionExpression": "g = :g AND (#n IN (:n) OR NOT #n BETWEEN :n AND :n OR attribute_exists(n))",
        "ExpressionAttributeNames": {"#n": "n"},
        "ExpressionAttributeValues": {":g": {"S": "x"}, ":n": {"N": "5"}},
    }
    return [
        Sample("SearchVectors", search | {"IndexName": "whole", "ProjectionExpression": "v, m.l[1], p"}),
        Sample("SearchVectors", search | condition | {"IndexName": "by-g"}),
        Sample("PutItem", table | {"Item": KEY | {"g": ITEM["g"], "n": ITEM["n"], "v": {"L": vector}}}),
        Sample("CreateTable", keys | {"TableName": "vectors", "BillingMode": "PAY_PER_REQUEST", "VectorIndexes": indexes}),
        Sample("UpdateTable", {"TableName": "vectors", "VectorIndexUpdates": [{"Delete": {"IndexName": "whole"}}]}),
        Sample("UpdateTable", {"TableName": "vectors", "VectorIndexUpdates": [{"Create": indexes[0]}]}),
    ]


def statement_samples(call: Call) -> list[Sample]:
    select = {"Statement": f'SELECT p, m.l[0] FROM "{TABLE}" WHERE p IN [?, \'b\'] AND s > 0', "Parameters": [{"S": "a"}], "Limit": 1}
    token = call("ExecuteStatement", select)["NextToken"]
    update = {"Statement": f"UPDATE {TABLE} SET n = n + ? REMOVE y WHERE p = 'a' AND s = 2", "Parameters": [{"N": "1"}]}
    insert = {"Statement": f"INSERT INTO {TABLE} VALUE {{'p': 'c', 's': 1, 'v': [<<1, 2>>, {{'a': NULL}}]}}"}
    delete = {"Statement": f"DELETE FROM {TABLE} WHERE p = 'c' AND s = 1", "ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    return [
        Sample("ExecuteStatement", select | {"NextToken": token, "ConsistentRead": False}),
        Sample("ExecuteStatement", {"Statement": f'SELECT * FROM "{TABLE}"."by-g" WHERE begins_with(g, \'x\') OR n IS MISSING'}),
        Sample("ExecuteStatement", insert),
        Sample("BatchExecuteStatement", {"Statements": [update, delete], "ReturnConsumedCapacity": "TOTAL"}),
        Sample("ExecuteTransaction", {"TransactStatements": [update, insert]}),
    ]


def stream_samples(call: Call, webhook: str) -> list[Sample]:
    stream = {"StreamArn": call("DescribeTable", {"TableName": TABLE})["Table"]["LatestStreamArn"]}
    wait_until(lambda: call("DescribeStream", stream)["StreamDescription"]["Shards"], "the stream has a shard")
    shard = call("DescribeStream", stream)["StreamDescription"]["Shards"][0]["ShardId"]
    place = stream | {"ShardId": shard, "ShardIteratorType": "TRIM_HORIZON"}
    iterator = call("GetShardIterator", place) | {"Limit": 2}
    number = call("GetRecords", iterator)["Records"][0]["dynamodb"]["SequenceNumber"]
    kinesis = {"TableName": SCRATCH, "StreamArn": KINESIS_ARN}
    call("EnableKinesisStreamingDestination", kinesis)

    def is_active() -> bool:
        destinations = call("DescribeKinesisStreamingDestination", {"TableName": SCRATCH})["KinesisDataStreamDestinations"]
        return bool(destinations[0]["DestinationStatus"] == "ACTIVE")

    wait_until(is_active, "the destination is active")
    precision = {"ApproximateCreationDateTimePrecision": "MICROSECOND"}
    pattern = {"eventName": ["INSERT", {"prefix": "M"}], "dynamodb": {"SizeBytes": [{"numeric": [">", 0, "<=", 9]}]}}
    trigger = {"TriggerName": "hook", "TableName": SCRATCH, "Webhook": webhook, "OnFailure": webhook, "BatchSize": 10}
    return [
        Sample("ListStreams", {"TableName": TABLE, "Limit": 5, "ExclusiveStartStreamArn": stream["StreamArn"]}),
        Sample("DescribeStream", stream | {"Limit": 5, "ExclusiveStartShardId": shard}),
        Sample("GetShardIterator", place | {"ShardIteratorType": "AFTER_SEQUENCE_NUMBER", "SequenceNumber": number}),
        Sample("GetShardIterator", place | {"ShardIteratorType": "AT_TIMESTAMP", "Timestamp": 1.5}),
        Sample("GetRecords", iterator),
        Sample("GetRecords", iterator | {"Stator-Tails": True, "Stator-Counts": False}),
        Sample("EnableKinesisStreamingDestination", kinesis | {"TableName": "doomed", "EnableKinesisStreamingConfiguration": precision}),
        Sample("DescribeKinesisStreamingDestination", {"TableName": SCRATCH}),
        Sample("DisableKinesisStreamingDestination", kinesis),
        Sample("UpdateKinesisStreamingDestination", kinesis | {"UpdateKinesisStreamingConfiguration": precision}, refused=True),
        Sample("CreateTrigger", trigger | {"Filters": [json.dumps(pattern)], "MaximumRetryAttempts": 1, "StartMilliseconds": 0}),
        Sample("UpdateTrigger", trigger | {"MaximumRetryAttempts": 2, "Headers": {"Authorization": "dummy"}}),
        Sample("PauseTrigger", {"TriggerName": "hook"}),
        Sample("ResumeTrigger", {"TriggerName": "hook"}),
        Sample("ListTriggers", {}),
        Sample("DeleteTrigger", {"TriggerName": "hook"}),
        Sample(TAIL, {"table": TABLE, "from": "trim_horizon"}),
        Sample(TAIL, {"table": TABLE, "from": "2020-01-02T03:04:05Z", "Last-Event-ID": "AQEBAQE"}),
    ]


def backup_samples(call: Call) -> list[Sample]:
    table = {"TableName": TABLE}
    recovery = {"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True, "RecoveryPeriodInDays": 7}}
    call("UpdateContinuousBackups", table | recovery)
    backups = [call("CreateBackup", table | {"BackupName": name})["BackupDetails"]["BackupArn"] for name in ("kept", "doomed")]

    def status(arn: str) -> str:
        return str(call("DescribeBackup", {"BackupArn": arn})["BackupDescription"]["BackupDetails"]["BackupStatus"])

    wait_until(lambda: all(status(arn) == "AVAILABLE" for arn in backups), "the backups are made")
    export = {"TableArn": TABLE_ARN + TABLE, "S3Bucket": BUCKET, "S3Prefix": "out", "ExportFormat": "ION", "ClientToken": "once"}
    imported = {
        "S3BucketSource": {"S3Bucket": BUCKET, "S3KeyPrefix": "in"},
        "InputFormat": "CSV",
        "InputCompressionType": "NONE",
        "InputFormatOptions": {"Csv": {"Delimiter": ",", "HeaderList": ["p", "v"]}},
        "TableCreationParameters": {
            "TableName": "imported",
            "KeySchema": key_schema("p"),
            "AttributeDefinitions": attributes(p="S"),
            "BillingMode": "PAY_PER_REQUEST",
        },
        "ClientToken": "once",
    }
    export_arn = call("ExportTableToPointInTime", export)["ExportDescription"]["ExportArn"]
    import_arn = call("ImportTable", imported)["ImportTableDescription"]["ImportArn"]
    overrides = {"GlobalSecondaryIndexOverride": [GLOBAL_INDEX], "LocalSecondaryIndexOverride": [LOCAL_INDEX]}
    latest = {"SourceTableName": TABLE, "TargetTableName": "recovered", "UseLatestRestorableTime": True}
    listing = {"Limit": 5, "TimeRangeLowerBound": 1.5, "BackupType": "ALL", "ExclusiveStartBackupArn": backups[0]}
    stored = {"Definition": STORED_DEFINITION, "Time": 1, "Secret": "secret"}
    loads = [
        {"TableName": name, "Secret": "secret", "Load": call("BeginLoad", stored | {"TableName": name})["Load"]}
        for name in ("loading", "loaded")
    ]
    return [
        Sample("BeginLoad", stored | {"TableName": "begun"}),
        Sample("LoadRows", loads[0] | {"Rows": LOADED_ROWS}),
        Sample("EndLoad", loads[1] | {"Abandon": False}),
        Sample("CreateBackup", {"TableName": SCRATCH, "BackupName": "more"}),
        Sample("CancelJobs", {"TableName": SCRATCH}),
        Sample("CancelBackup", {"BackupArn": backups[0]}),
        Sample("DescribeBackup", {"BackupArn": backups[0]}),
        Sample("ListBackups", table | listing),
        Sample("DeleteBackup", {"BackupArn": backups[1]}),
        Sample("RestoreTableFromBackup", overrides | {"BackupArn": backups[0], "TargetTableName": "restored"}),
        Sample("UpdateContinuousBackups", recovery | {"TableName": SCRATCH}),
        Sample("DescribeContinuousBackups", table),
        Sample("RestoreTableToPointInTime", latest | {"ProvisionedThroughputOverride": THROUGHPUT}),
        Sample("ExportTableToPointInTime", export),
        Sample("DescribeExport", {"ExportArn": export_arn}),
        Sample("ListExports", {"TableArn": TABLE_ARN + TABLE, "MaxResults": 1}),
        Sample("ImportTable", imported),
        Sample("DescribeImport", {"ImportArn": import_arn}),
        Sample("ListImports", {"PageSize": 1}),
    ]


def bulk_samples(call: Call) -> list[Sample]:
    call("CreateTable", table_definition("bulk"))
    place = {"S3Bucket": BUCKET, "S3BucketOwner": "000000000000"}
    start = {
        "TableName": "bulk",
        "InputS3Configuration": place | {"S3KeyPrefix": "in", "InputFormat": "DYNAMODB_JSON", "InputCompressionType": "NONE"},
        "OutputS3Configuration": place | {"S3KeyPrefix": "out", "S3SseAlgorithm": "AES256", "OutputType": ["ERROR"]},
        "MaxWriteRequestUnits": 1024,
        "PerformanceTier": "STANDARD",
        "ClientToken": "once",
    }
    arn = call("StartBulkPutItems", start)["BulkOperationDescription"]["BulkOperationArn"]
    return [
        Sample("StartBulkPutItems", start),
        Sample("DescribeBulkOperation", {"BulkOperationArn": arn}),
        Sample("ListBulkOperations", {"MaxResults": 1, "NextToken": "39" * 24}),
        Sample("CancelBulkOperation", {"BulkOperationArn": arn + "0"}, refused=True),  # the real one may or may not have ended
    ]


def scaling_samples(call: Call) -> list[Sample]:
    namespace = {"ServiceNamespace": "dynamodb"}
    target = namespace | {"ResourceId": f"table/{SCRATCH}", "ScalableDimension": "dynamodb:table:WriteCapacityUnits"}
    other = target | {"ScalableDimension": "dynamodb:table:ReadCapacityUnits"}
    bounds = {"MinCapacity": 1, "MaxCapacity": 50}
    call(SCALING + "RegisterScalableTarget", other | bounds)
    arn = {"ResourceARN": call(SCALING + "RegisterScalableTarget", target | bounds)["ScalableTargetARN"]}
    tracking = {
        "TargetValue": 70.0,
        "PredefinedMetricSpecification": {"PredefinedMetricType": "DynamoDBWriteCapacityUtilization"},
        "ScaleInCooldown": 60,
        "DisableScaleIn": False,
    }
    policy = target | {"PolicyName": "track"}
    action = target | {"ScheduledActionName": "nightly"}
    schedule = {"Schedule": "cron(0/5 1-3 ? * MON,FRI *)", "StartTime": 1.5, "EndTime": 4e9, "ScalableTargetAction": bounds}
    page = namespace | {"MaxResults": 1, "NextToken": "YQ=="}
    bodies = {
        "RegisterScalableTarget": target | bounds | {"SuspendedState": {"DynamicScalingInSuspended": True}},
        "PutScalingPolicy": policy | {"PolicyType": "TargetTrackingScaling", "TargetTrackingScalingPolicyConfiguration": tracking},
        "PutScheduledAction": action | schedule,
        "TagResource": arn | {"Tags": {"team": "a"}},
        "ListTagsForResource": arn,
        "UntagResource": arn | {"TagKeys": ["team"]},
        "DescribeScalableTargets": page | {"ResourceIds": [target["ResourceId"]]},
        "DescribeScalingPolicies": page | target | {"PolicyNames": ["track"]},
        "DescribeScheduledActions": page | {"ScheduledActionNames": ["nightly"]},
        "DescribeScalingActivities": page | target,
        "DeleteScalingPolicy": policy,
        "DeleteScheduledAction": action,
        "DeregisterScalableTarget": other,
    }
    return [Sample(SCALING + name, body) for name, body in bodies.items()]


def table_samples() -> list[Sample]:
    table = {"TableName": SCRATCH}
    arn = {"ResourceArn": TABLE_ARN + SCRATCH}
    new_index = {"Create": GLOBAL_INDEX | {"IndexName": "by-h", "KeySchema": key_schema("h", "s")}}
    return [
        Sample("CreateTable", table_definition("created") | {"ResourcePolicy": json.dumps(POLICY)}),
        Sample("DescribeTable", table),
        Sample("ListTables", {"Limit": 2, "ExclusiveStartTableName": "created"}),
        Sample("UpdateTimeToLive", table | {"TimeToLiveSpecification": {"Enabled": True, "AttributeName": "n"}}),
        Sample("DescribeTimeToLive", table),
        Sample("TagResource", arn | {"Tags": TAGS}),
        Sample("ListTagsOfResource", arn),
        Sample("UntagResource", arn | {"TagKeys": ["team"]}),
        Sample("PutResourcePolicy", arn | {"Policy": json.dumps(POLICY), "ConfirmRemoveSelfResourceAccess": False}),
        Sample("GetResourcePolicy", arn),
        Sample("DeleteResourcePolicy", arn),
        Sample("UpdateContributorInsights", table | {"IndexName": "by-g", "ContributorInsightsAction": "ENABLE"}),
        Sample("DescribeContributorInsights", table | {"IndexName": "by-g"}),
        Sample("ListContributorInsights", table | {"MaxResults": 1}),
        Sample("UpdateTable", table | {"ProvisionedThroughput": THROUGHPUT | {"ReadCapacityUnits": 9}}),
        Sample("UpdateTable", {"TableName": "created", "StreamSpecification": {"StreamEnabled": False}}),
        Sample("UpdateTable", table | {"AttributeDefinitions": attributes(h="S", s="N"), "GlobalSecondaryIndexUpdates": [new_index]}),
        Sample("DeleteTable", {"TableName": "doomed"}),
        Sample("CreateTable", table_definition("doomed") | {"SSESpecification": {"Enabled": False}}),
        Sample("DescribeLimits", {}),
        Sample("TrentService.DescribeKey", {"KeyId": "alias/aws/dynamodb"}),
        Sample("DescribeEndpoints", {}),
    ]


def global_table_samples() -> list[Sample]:
    name = {"GlobalTableName": SCRATCH}
    region = {"RegionName": "eu-west-1"}
    scaling = {"MinimumUnits": 1, "MaximumUnits": 5, "AutoScalingDisabled": False}
    return [
        Sample("ListGlobalTables", region | {"Limit": 1}),
        Sample("CreateGlobalTable", name | {"ReplicationGroup": [region]}, refused=True),
        Sample("DescribeGlobalTable", name, refused=True),
        Sample("DescribeGlobalTableSettings", name, refused=True),
        Sample("UpdateGlobalTable", name | {"ReplicaUpdates": [{"Create": region}]}, refused=True),
        Sample("UpdateGlobalTableSettings", name | {"ReplicaSettingsUpdate": [region]}, refused=True),
        Sample("DescribeTableReplicaAutoScaling", {"TableName": SCRATCH}, refused=True),
        Sample("UpdateTableReplicaAutoScaling", {"TableName": SCRATCH, "ProvisionedWriteCapacityAutoScalingUpdate": scaling}, True),
    ]


def access_samples() -> list[Sample]:
    version = {"Version": "2011-06-15"}
    policy = {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "dynamodb:*", "Resource": "*"}}
    role = {"RoleArn": f"arn:aws:iam::000000000000:role/{ROLE}", "RoleSessionName": "job", "Policy": json.dumps(policy)}
    return [
        Sample("sts", version | {"Action": "GetCallerIdentity"}),
        Sample("sts", version | {"Action": "GetSessionToken", "DurationSeconds": 900}),
        Sample("sts", version | role | {"Action": "AssumeRole", "DurationSeconds": 900}),
    ]
