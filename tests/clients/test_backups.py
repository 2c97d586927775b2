"""Backups and recovery to a point in time by boto3: the states that a client sees, what a restore brings back, and each wrong
request's error."""

import datetime
import os
import subprocess
import time

import pytest
from harness import tables
from harness.object_store import Folder
from harness.server import BINARY
from harness.waiting import WAKE_UP_DEADLINE_S, wait_until

TIMEOUT_S = WAKE_UP_DEADLINE_S
ITEMS = [{"pk": {"S": f"p{number}"}, "group": {"S": f"g{number % 3}"}, "b": {"B": bytes([number, 0, 255])}} for number in range(40)]
INDEX = {
    "IndexName": "by-group",
    "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
    "Projection": {"ProjectionType": "KEYS_ONLY"},
}
ON = {"PointInTimeRecoveryEnabled": True}


def by_key(items):
    return sorted(items, key=lambda item: item["pk"]["S"])


def wait_active(client, table):
    wait_until(lambda: client.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE", f"{table} is whole", TIMEOUT_S)


def back_up(client, table, name="nightly"):
    arn = client.create_backup(TableName=table, BackupName=name)["BackupDetails"]["BackupArn"]
    described = lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]
    wait_until(lambda: described()["BackupStatus"] == "AVAILABLE", "the backup is there", TIMEOUT_S)
    return arn


@pytest.fixture
def filled(client):
    with tables.temporary(client, attributes=["group"], GlobalSecondaryIndexes=[INDEX]) as table:
        tables.put_many(client, table, ITEMS)
        yield table


@pytest.fixture(params=["folder", "bucket"])
def archive(request, tmp_path):
    return Folder(tmp_path / "archive") if request.param == "folder" else request.getfixturevalue("object_store").bucket()


@pytest.fixture
def recoverable(own_server, tmp_path, archive):
    """A server of its own that archives every second: (client, server)."""
    server = own_server(data_dir=tmp_path / "data", env={**os.environ, "STATOR_ARCHIVE_INTERVAL": "1", **archive.environment()})
    return server.client(), server


def run_backup(server, archive, *words, code=0):
    """`stator backup`; returns what it prints."""
    env = {"AWS_ENDPOINT_URL_DYNAMODB": server.endpoint, **archive.environment()}
    done = subprocess.run([BINARY, "backup", *words], check=False, capture_output=True, text=True, env=env)
    assert done.returncode == code, done.stderr + done.stdout
    return done.stdout


def test_a_backup_outlives_its_table_and_comes_back(client, filled):
    created = client.create_backup(TableName=filled, BackupName="nightly")["BackupDetails"]
    assert (created["BackupStatus"], created["BackupType"], created["BackupName"]) == ("CREATING", "USER", "nightly")
    arn = created["BackupArn"]
    wait_until(
        lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE",
        "the backup is there",
        TIMEOUT_S,
    )
    described = client.describe_backup(BackupArn=arn)["BackupDescription"]
    assert described["SourceTableDetails"]["TableName"] == filled
    assert described["SourceTableDetails"]["ItemCount"] == len(ITEMS)
    assert [index["IndexName"] for index in described["SourceTableFeatureDetails"]["GlobalSecondaryIndexes"]] == ["by-group"]
    client.put_item(TableName=filled, Item={"pk": {"S": "later"}})
    client.delete_table(TableName=filled)
    assert [backup["BackupArn"] for backup in client.list_backups(TableName=filled)["BackupSummaries"]] == [arn]

    target = tables.unique_name("restored")
    made = client.restore_table_from_backup(TargetTableName=target, BackupArn=arn)["TableDescription"]
    assert made["TableStatus"] == "CREATING"
    assert made["RestoreSummary"]["SourceBackupArn"] == arn
    assert made["RestoreSummary"]["RestoreInProgress"]
    wait_active(client, target)
    assert "RestoreSummary" not in client.describe_table(TableName=target)["Table"]
    assert by_key(tables.scan_all(client, target)) == by_key(ITEMS)
    query = {"KeyConditionExpression": "#g = :g", "ExpressionAttributeNames": {"#g": "group"}}
    found = tables.query_all(client, target, IndexName="by-group", ExpressionAttributeValues={":g": {"S": "g1"}}, **query)
    assert len(found) == len([item for item in ITEMS if item["group"]["S"] == "g1"])

    deleted = client.delete_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]
    assert deleted["BackupStatus"] == "DELETED"
    assert tables.refusal(client.describe_backup, BackupArn=arn)[0] == "BackupNotFoundException"
    client.delete_table(TableName=target)


def test_overrides_of_a_restore(client, filled):
    arn = back_up(client, filled)
    renamed = {**INDEX, "IndexName": "other-name", "ProvisionedThroughput": {"ReadCapacityUnits": 3, "WriteCapacityUnits": 4}}
    target = tables.unique_name("restored")
    client.restore_table_from_backup(
        TargetTableName=target,
        BackupArn=arn,
        BillingModeOverride="PROVISIONED",
        ProvisionedThroughputOverride={"ReadCapacityUnits": 5, "WriteCapacityUnits": 6},
        GlobalSecondaryIndexOverride=[renamed],
    )
    wait_active(client, target)
    table = client.describe_table(TableName=target)["Table"]
    assert table["ProvisionedThroughput"]["WriteCapacityUnits"] == 6
    assert [(index["IndexName"], index["ProvisionedThroughput"]["ReadCapacityUnits"]) for index in table["GlobalSecondaryIndexes"]] == [
        ("other-name", 3)
    ]
    bare = tables.unique_name("restored")
    client.restore_table_from_backup(TargetTableName=bare, BackupArn=arn, GlobalSecondaryIndexOverride=[])
    wait_active(client, bare)
    assert "GlobalSecondaryIndexes" not in client.describe_table(TableName=bare)["Table"]

    def refused(**more):
        return tables.refusal(client.restore_table_from_backup, TargetTableName="another", BackupArn=arn, **more)[:2]

    other = {**INDEX, "Projection": {"ProjectionType": "ALL"}}
    assert "does not match a secondary index" in refused(GlobalSecondaryIndexOverride=[other])[1]
    assert "Must override ProvisionedThroughput" in refused(BillingModeOverride="PROVISIONED")[1]
    units = {"ReadCapacityUnits": 1, "WriteCapacityUnits": 1}
    assert "Cannot override ProvisionedThroughput" in refused(ProvisionedThroughputOverride=units)[1]
    exists = tables.refusal(client.restore_table_from_backup, TargetTableName=target, BackupArn=arn)
    assert exists[:2] == ("TableAlreadyExistsException", f"Table already exists: {target}")
    for table in (target, bare):
        client.delete_table(TableName=table)


def test_listed_backups(client):
    with tables.temporary(client) as table:
        arns = [back_up(client, table, f"number-{number}") for number in range(3)]
        first = client.list_backups(TableName=table, Limit=2)
        assert [backup["BackupArn"] for backup in first["BackupSummaries"]] == arns[:2]
        rest = client.list_backups(TableName=table, ExclusiveStartBackupArn=first["LastEvaluatedBackupArn"])
        assert [backup["BackupArn"] for backup in rest["BackupSummaries"]] == arns[2:]
        assert "LastEvaluatedBackupArn" not in rest
        assert client.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"] == []
        yesterday = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=1)
        assert client.list_backups(TableName=table, TimeRangeUpperBound=yesterday)["BackupSummaries"] == []
        assert len(client.list_backups(TableName=table, TimeRangeLowerBound=yesterday)["BackupSummaries"]) == 3


def test_refusals(client):
    missing = "arn:aws:dynamodb:us-east-1:000000000000:table/none/backup/01489173575360-b308cd7d"
    assert tables.refusal(client.create_backup, TableName="none", BackupName="abc")[:2] == (
        "TableNotFoundException",
        "Table not found: none",
    )
    for call in (client.describe_backup, client.delete_backup):
        assert tables.refusal(call, BackupArn=missing)[:2] == ("BackupNotFoundException", f"Backup not found: {missing}")
    with tables.temporary(client) as table:
        off = tables.refusal(
            client.restore_table_to_point_in_time, SourceTableName=table, TargetTableName="other", UseLatestRestorableTime=True
        )
        assert off[:2] == (
            "PointInTimeRecoveryUnavailableException",
            f"Point in time recovery is not enabled for table '{table}'",
        )


def test_a_table_as_it_was(recoverable, archive):
    client, server = recoverable
    table = tables.create(client)
    tables.put_many(client, table, ITEMS)
    answer = client.update_continuous_backups(
        TableName=table, PointInTimeRecoverySpecification={**ON, "RecoveryPeriodInDays": 7}
    )["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
    assert (answer["PointInTimeRecoveryStatus"], answer["RecoveryPeriodInDays"]) == ("ENABLED", 7)

    def recovery():
        return client.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]

    def wait_for(moment):
        wait_until(
            lambda: recovery().get("LatestRestorableDateTime", recovery) != recovery
            and recovery()["LatestRestorableDateTime"].timestamp() >= moment,
            "the archive follows",
            TIMEOUT_S,
        )

    wait_for(recovery()["EarliestRestorableDateTime"].timestamp() + 1)  # the items were read once
    earliest = recovery()["EarliestRestorableDateTime"].timestamp()
    good = max(int(earliest), int(time.time())) + 1  # a whole second, between the two states
    time.sleep(good + 0.1 - time.time())
    for item in ITEMS:  # the mistake
        client.delete_item(TableName=table, Key={"pk": item["pk"]})
    client.put_item(TableName=table, Item={"pk": {"S": "left"}})
    server.kill()  # what was written is in the log, and comes to the archive after the start
    server.start()
    client = server.client()
    wait_for(time.time())
    client.restore_table_to_point_in_time(SourceTableName=table, TargetTableName="before", RestoreDateTime=good)
    client.restore_table_to_point_in_time(SourceTableName=table, TargetTableName="after", UseLatestRestorableTime=True)
    for name, items in (("before", ITEMS), ("after", [{"pk": {"S": "left"}}])):
        wait_active(client, name)
        assert by_key(tables.scan_all(client, name)) == by_key(items)
    early = tables.refusal(
        client.restore_table_to_point_in_time, SourceTableName=table, TargetTableName="never", RestoreDateTime=good - 3600
    )
    assert early[0] == "InvalidRestoreTimeException"
    assert "to any moment from" in run_backup(server, archive, "verify", archive.archive)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": False})
    assert recovery() == {"PointInTimeRecoveryStatus": "DISABLED"}
    wait_until(lambda: not any("tables/" in name for name in archive.names()), "its objects are gone", TIMEOUT_S)


def test_the_command(recoverable, archive):
    client, server = recoverable
    table = tables.create(client)
    tables.put_many(client, table, ITEMS)

    arn = run_backup(server, archive, "create", table).strip()
    assert arn in run_backup(server, archive, "list", table)
    run_backup(server, archive, "restore", arn, "copy")
    assert by_key(tables.scan_all(client, "copy")) == by_key(ITEMS)
    assert f"backup of table {table}" in run_backup(server, archive, "verify", archive.archive)
    archive.cut(next(name for name in archive.names() if name.endswith(".jsonl.zst")))
    assert "DAMAGED" in run_backup(server, archive, "verify", archive.archive, code=1)


def test_a_deleted_table_leaves_a_last_backup(recoverable):
    client, _ = recoverable
    table = tables.create(client)
    tables.put_many(client, table, ITEMS)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification=ON)
    client.delete_table(TableName=table)
    assert table not in client.list_tables()["TableNames"]

    def last():
        return client.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"]

    wait_until(lambda: [backup["BackupStatus"] for backup in last()] == ["AVAILABLE"], "the last backup is there", TIMEOUT_S)
    backup = last()[0]
    assert backup["BackupName"] == f"{table}$DeletedTableBackup"
    assert (backup["BackupExpiryDateTime"] - backup["BackupCreationDateTime"]).days == 35
    refused = tables.refusal(client.delete_backup, BackupArn=backup["BackupArn"])
    assert "User is not allowed to delete the system backup" in refused[1]
    client.restore_table_from_backup(TargetTableName=table, BackupArn=backup["BackupArn"])
    wait_active(client, table)
    assert by_key(tables.scan_all(client, table)) == by_key(ITEMS)


def test_nodes_share_a_bucket(own_cluster, object_store):
    """Whichever node leads the table does the work; all find its result."""
    cluster = own_cluster(env={**os.environ, **object_store.bucket().environment()})
    client = cluster.client(1)
    table = tables.create(client)
    tables.put_many(client, table, ITEMS)
    arn = back_up(client, table)
    cluster.kill(cluster.leader_of(table))
    survivor = cluster.client(next(number for number in cluster.numbers if number not in cluster.down), attempts=10)
    target = tables.unique_name("restored")
    survivor.restore_table_from_backup(TargetTableName=target, BackupArn=arn)
    wait_active(survivor, target)
    assert by_key(tables.scan_all(survivor, target, ConsistentRead=True)) == by_key(ITEMS)
