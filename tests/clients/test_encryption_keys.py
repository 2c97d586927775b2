"""Keys that tables name: `stator kms` makes them, SSESpecification names them, and a disabled one locks its tables."""

import json
import subprocess

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.access import Access
from harness.tables import GROUP_DEFINITIONS, GROUP_INDEX, refusal
from harness.waiting import wait_until

ITEM = {"pk": {"S": "a"}, "group": {"S": "g"}, "rank": {"N": "1"}}
KEY = {"pk": {"S": "a"}}


def named(key):
    return {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key}


@pytest.fixture
def access(own_server, tmp_path):
    return Access(own_server(data_dir=tmp_path / "data"))


def data_calls(client, table):
    """Every way to a table's items."""
    get, put = {"TableName": table, "Key": KEY}, {"TableName": table, "Item": ITEM}
    by_group = {
        "KeyConditionExpression": "#g = :g",
        "ExpressionAttributeNames": {"#g": "group"},
    }
    return [
        (client.get_item, get),
        (client.get_item, get | {"ConsistentRead": True}),
        (client.put_item, put),
        (client.update_item, get),
        (client.delete_item, get),
        (client.scan, {"TableName": table}),
        (client.scan, {"TableName": table, "IndexName": "by-group"}),
        (
            client.query,
            {
                "TableName": table,
                "IndexName": "by-group",
                "ExpressionAttributeValues": {":g": {"S": "g"}},
            }
            | by_group,
        ),
        (client.batch_get_item, {"RequestItems": {table: {"Keys": [KEY]}}}),
        (
            client.batch_write_item,
            {"RequestItems": {table: [{"PutRequest": {"Item": ITEM}}]}},
        ),
        (client.transact_get_items, {"TransactItems": [{"Get": get}]}),
        (client.transact_write_items, {"TransactItems": [{"Put": put}]}),
        (
            client.execute_statement,
            {"Statement": f"SELECT * FROM \"{table}\" WHERE pk = 'a'"},
        ),
        (client.execute_statement, {"Statement": f'SELECT * FROM "{table}"'}),
        (
            client.execute_transaction,
            {
                "TransactStatements": [
                    {"Statement": f"SELECT * FROM \"{table}\" WHERE pk = 'a'"}
                ]
            },
        ),
    ]


def test_a_disabled_key_locks_its_tables(access):
    client, streams = access.server.client(), access.server.streams()
    made = access.json("kms", "create", "--alias", "orders")
    shape = {
        "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
        "GlobalSecondaryIndexes": [GROUP_INDEX],
        "AttributeDefinitions": GROUP_DEFINITIONS,
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    }
    client.create_table(
        TableName="locked", SSESpecification=named("alias/orders"), **shape
    )
    open_table = tables.create(client)
    client.put_item(TableName="locked", Item=ITEM)
    arn = client.describe_table(TableName="locked")["Table"]["LatestStreamArn"]
    shard = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"][0][
        "ShardId"
    ]
    iterator = streams.get_shard_iterator(
        StreamArn=arn, ShardId=shard, ShardIteratorType="TRIM_HORIZON"
    )["ShardIterator"]
    assert len(streams.get_records(ShardIterator=iterator)["Records"]) == 1

    access.run("kms", "disable", "orders")
    calls = [
        *data_calls(client, "locked"),
        (streams.get_records, {"ShardIterator": iterator}),
    ]
    for call, parameters in calls:
        code, message, status, _ = refusal(call, **parameters)
        assert (code, status) == ("ValidationException", 400), (
            call.__name__,
            parameters,
        )
        assert message.startswith(
            f"KMS key disabled error: com.amazonaws.services.kms.model.DisabledException: {made['Arn']} is disabled. (Service: AWSKMS;"
        )
    table = client.describe_table(TableName="locked")["Table"]
    assert table["TableStatus"] == "INACCESSIBLE_ENCRYPTION_CREDENTIALS"
    assert (
        table["SSEDescription"]["Status"] == "ENABLED"
        and table["SSEDescription"]["KMSMasterKeyArn"] == made["Arn"]
    )
    assert table["SSEDescription"]["InaccessibleEncryptionDateTime"]
    assert streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    client.tag_resource(
        ResourceArn=table["TableArn"], Tags=[{"Key": "k", "Value": "v"}]
    )
    client.put_item(TableName=open_table, Item=ITEM)
    mixed = {"RequestItems": {open_table: {"Keys": [KEY]}, "locked": {"Keys": [KEY]}}}
    assert refusal(client.batch_get_item, **mixed)[0] == "ValidationException"

    access.server.stop()
    access.server.start()
    client = access.server.client()
    assert (
        refusal(client.get_item, TableName="locked", Key=KEY)[0]
        == "ValidationException"
    )
    access.run("kms", "enable", "orders")
    assert client.describe_table(TableName="locked")["Table"]["TableStatus"] == "ACTIVE"
    assert client.get_item(TableName="locked", Key=KEY)["Item"] == ITEM
    for call, parameters in data_calls(client, "locked"):
        call(**parameters)
    access.run("kms", "remove", made["KeyId"], "--days", "7")
    assert (
        "is pending deletion."
        in refusal(client.get_item, TableName="locked", Key=KEY)[1]
    )
    client.delete_table(TableName="locked")


def test_a_locked_table_is_not_had_by_restoring_it(access):
    client = access.server.client()
    access.run("kms", "create", "--alias", "orders")
    table = tables.create(client, SSESpecification=named("alias/orders"))
    client.put_item(TableName=table, Item=ITEM)
    backup = client.create_backup(TableName=table, BackupName="one")["BackupDetails"][
        "BackupArn"
    ]
    wait_until(
        lambda: (
            client.describe_backup(BackupArn=backup)["BackupDescription"][
                "BackupDetails"
            ]["BackupStatus"]
            == "AVAILABLE"
        ),
        "the backup",
    )
    restore = {"TargetTableName": "restored", "BackupArn": backup}
    access.run("kms", "disable", "orders")
    for override in (
        {},
        {"SSESpecificationOverride": {"Enabled": True}},
        {"SSESpecificationOverride": {"Enabled": False}},
    ):
        assert (
            "DisabledException"
            in refusal(client.restore_table_from_backup, **restore, **override)[1]
        )
    access.run("kms", "enable", "orders")
    client.restore_table_from_backup(
        **restore, SSESpecificationOverride={"Enabled": False}
    )
    client.get_waiter("table_exists").wait(
        TableName="restored", WaiterConfig={"Delay": 1, "MaxAttempts": 30}
    )
    access.run("kms", "disable", "orders")
    assert client.get_item(TableName="restored", Key=KEY)["Item"] == ITEM


def test_a_table_is_made_with_its_key_or_not_at_all(access):
    client = access.server.client()
    # As before there were keys of Stator's own.
    old = tables.create(
        client, SSESpecification=named("arn:aws:kms:eu-west-1:111111111111:key/0")
    )
    access.run("kms", "create")
    for key in ("alias/none", "0", "arn:aws:kms:us-east-1:000000000000:key/0"):
        with pytest.raises(ClientError) as refused:
            tables.create(client, name="none", SSESpecification=named(key))
        assert refused.value.response["Error"]["Message"].startswith(
            "KMS validation error: com.amazonaws.services.kms.model.NotFoundException: "
        )
    assert (
        refusal(client.describe_table, TableName="none")[0]
        == "ResourceNotFoundException"
    )
    client.put_item(TableName=old, Item=ITEM)


def test_the_commands(access, tmp_path):
    """Found by the data folder as by the address, and refused in words that help."""

    def run(*words):
        command = [
            access.server.binary,
            "kms",
            *words,
            "--data-dir",
            str(tmp_path / "data"),
        ]
        return subprocess.run(
            command, capture_output=True, text=True, check=False, timeout=60
        )

    told = run("create", "--alias", "one")
    assert (
        told.returncode == 0
        and "arn:aws:kms:us-east-1:000000000000:key/" in told.stdout
    )
    assert run("alias", "one", "two").returncode == 0
    entries = json.loads(run("list", "--output", "json").stdout)["Entries"]
    assert [(entry["State"], entry["Aliases"]) for entry in entries] == [
        ("Enabled", ["alias/aws/dynamodb"]),
        ("Enabled", ["alias/one", "alias/two"]),
    ]
    assert "alias/one,alias/two" in run("list").stdout
    assert run("unalias", "one").returncode == 0
    for words, cause in (
        (["disable", "one"], "There is no key one"),
        (["disable", "alias/aws/dynamodb"], "cannot be changed"),
        (["create", "--alias", "two"], "is an alias of"),
        (["remove", "two", "--days", "3"], "is removed after 7 to 30 days"),
    ):
        refused = run(*words)
        assert refused.returncode == 1 and cause in refused.stderr, refused
    assert "`stator kms enable` cancels that" in run("remove", "two").stdout
    assert run("enable", "two").returncode == 0
