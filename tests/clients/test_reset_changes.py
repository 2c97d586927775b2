"""A reset in memory undoes a test's changes in place, and the next test cannot tell that from a new server."""

import contextlib
import json
import random
import time

import pytest
from botocore.exceptions import ClientError
from harness import raw_http, tables
from harness.dev_routes import post
from harness.init_project import ID_KEYS, Project
from harness.waiting import wait_until

pytestmark = pytest.mark.no_round_trip


def schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]


ALL = {"Projection": {"ProjectionType": "ALL"}}
EXPIRY = {"TimeToLiveSpecification": {"Enabled": True, "AttributeName": "expires"}}
DEFINITIONS = [
    {
        "TableName": "Orders",
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": schema("pk", "n"),
        "AttributeDefinitions": [{"AttributeName": name, "AttributeType": kind} for name, kind in zip(("pk", "n", "city"), "SNS")],
        "GlobalSecondaryIndexes": [{"IndexName": "global", "KeySchema": schema("city"), **ALL}],
        "LocalSecondaryIndexes": [{"IndexName": "local", "KeySchema": schema("pk", "city"), **ALL}],
    },
    {"TableName": "Events", **ID_KEYS, "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}},
    {"TableName": "Kept", **ID_KEYS, "PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True}},
]
NEW = {"id": {"S": "new"}}


@pytest.fixture
def project(tmp_path):
    orders = [{"pk": "a", "n": number, "city": f"c{number}"} for number in range(6)]
    files = {"tables.json": {"tables": DEFINITIONS}, "Orders.json": orders, "Events.csv": "id\nseed\n", "Kept.csv": "id\nseed\n"}
    return Project(tmp_path / "seed").write(files)


def reset(server):
    """Returns the tables that were created again."""
    def ids():
        names = raw_http.call(server.port, "ListTables", {}).json()["TableNames"]
        return {(name, raw_http.call(server.port, "DescribeTable", {"TableName": name}).json()["Table"]["TableId"]) for name in names}

    before = ids()
    assert post(server, "/reset")[0] == 200
    return {name for name, _ in ids() - before}


@pytest.fixture
def seeded(own_server, project):
    server = own_server(args=["--dev", "--init", project.folder])
    wait_until(lambda: not reset(server), "the files are old enough for their timestamps to count")
    return server


def orders_of(client):
    return [tables.scan_all(client, "Orders", **index) for index in ({}, {"IndexName": "global"}, {"IndexName": "local"})]


def write_at_random(client, rng):
    number = rng.randrange(10)
    key = {"pk": {"S": "a"}, "n": {"N": rng.choice(["{}", "{}.00", "{}0E-1"]).format(number)}}
    item = key | {"city": {"S": f"other{number}"}}
    where = f"WHERE pk = 'a' AND n = {number}"
    texts = [f"DELETE FROM Orders {where}", f"UPDATE Orders SET city = 'x' {where}", f"INSERT INTO Orders VALUE {{'pk': 'b', 'n': {number}}}"]
    statement = {"Statement": rng.choice(texts)}
    table = rng.choice(["Orders", "arn:aws:dynamodb:us-east-1:000000000000:table/Orders"])
    writes = [
        lambda: client.put_item(TableName=table, Item=item),
        lambda: client.put_item(TableName=table, Item=NEW),
        lambda: client.delete_item(TableName=table, Key=key),
        lambda: client.update_item(TableName=table, Key=key, UpdateExpression="REMOVE city"),
        lambda: client.batch_write_item(RequestItems={table: [{"PutRequest": {"Item": item}}]}),
        lambda: client.transact_write_items(TransactItems=[{"Delete": {"TableName": table, "Key": key}}]),
        lambda: client.execute_statement(**statement),
        lambda: client.batch_execute_statement(Statements=[statement]),
        lambda: client.execute_transaction(TransactStatements=[statement]),
        lambda: client.create_table(**DEFINITIONS[0]),
    ]
    with contextlib.suppress(ClientError):
        rng.choice(writes)()


def test_every_kind_of_write_is_undone_in_place(seeded):
    client, rng = seeded.client(), random.Random(96)
    seed = orders_of(client)
    for _ in range(20):
        for _ in range(6):
            write_at_random(client, rng)
        assert reset(seeded) == set()
        assert orders_of(client) == seed


def test_other_changes_replace_only_their_table(seeded, project):
    client = seeded.client()
    seed, arn = orders_of(client), client.describe_table(TableName="Orders")["Table"]["TableArn"]
    for change in (
        lambda: client.tag_resource(ResourceArn=arn, Tags=[{"Key": "a", "Value": "b"}]),
        lambda: client.update_table(TableName="Orders", DeletionProtectionEnabled=True),
        lambda: client.update_time_to_live(TableName="Orders", **EXPIRY),
        lambda: client.update_contributor_insights(TableName="Orders", ContributorInsightsAction="ENABLE"),
        lambda: client.create_backup(TableName="Orders", BackupName="mine"),
        lambda: client.delete_table(TableName="Orders"),
        lambda: post(seeded, "/faults", {"kind": "index-lag", "table": "Orders", "delay_ms": 60_000}),
    ):
        change()
        assert reset(seeded) == {"Orders"}
        assert orders_of(client) == seed
    assert len(client.list_backups()["BackupSummaries"]) == 1
    wait_until(lambda: b"DELETING" not in raw_http.request(seeded.admin_port, "GET", "/cluster", None, {}).body, "old partitions go")
    for name in ("aaaa", "bbbb"):
        project.write({"Kept.csv": f"id\n{name}\n"})
        assert reset(seeded) == {"Kept"}
        assert tables.scan_all(client, "Kept") == [{"id": {"S": name}}]


def test_neither_a_stream_nor_recovery_shows_an_earlier_test(seeded):
    client, streams = seeded.client(), seeded.streams()
    for table in ("Events", "Kept"):
        client.put_item(TableName=table, Item=NEW)
    written = time.time()
    assert reset(seeded) == set()
    (arn,) = [one["StreamArn"] for one in streams.list_streams()["Streams"]]
    (shard,) = streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    start = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    assert [one["dynamodb"]["Keys"] for one in streams.get_records(ShardIterator=start)["Records"]] == [{"id": {"S": "seed"}}]
    recovery = client.describe_continuous_backups(TableName="Kept")["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]
    assert recovery["EarliestRestorableDateTime"].timestamp() >= int(written)
    client.restore_table_to_point_in_time(SourceTableName="Kept", TargetTableName="Copy", UseLatestRestorableTime=True)
    wait_until(lambda: client.describe_table(TableName="Copy")["Table"]["TableStatus"] == "ACTIVE", "the restore ends")
    assert tables.scan_all(client, "Copy") == [{"id": {"S": "seed"}}]


@pytest.mark.parametrize("in_memory", [True, False])
def test_tokens_and_request_ids_count_only_until_the_reset(own_server, project, tmp_path, in_memory):
    server = own_server(data_dir=None if in_memory else tmp_path / "data", args=["--dev", "--init", project.folder])
    client = server.client()
    for amount in (1, 1, 1, 2):
        update = {"TableName": "Kept", "Key": NEW, "UpdateExpression": "ADD n :n", "ExpressionAttributeValues": {":n": {"N": str(amount)}}}
        for _ in range(2):
            client.transact_write_items(TransactItems=[{"Update": update}], ClientRequestToken="fixed")
            assert raw_http.call(server.port, "UpdateItem", update, amz_sdk_invocation_id="fixed").status == 200
        assert client.get_item(TableName="Kept", Key=NEW)["Item"]["n"] == {"N": str(2 * amount)}
        reset(server)


def test_exports_and_their_tokens_are_forgotten(own_server, project, tmp_path):
    (tmp_path / "buckets/exports").mkdir(parents=True)
    server = own_server(args=["--dev", "--init", project.folder, "--s3-endpoint", f"file://{tmp_path}/buckets"])
    client = server.client()
    arn = client.describe_table(TableName="Kept")["Table"]["TableArn"]
    for prefix in "ab":
        client.export_table_to_point_in_time(TableArn=arn, S3Bucket="exports", S3Prefix=prefix, ClientToken="fixed")
        wait_until(lambda: client.list_exports()["ExportSummaries"][0]["ExportStatus"] == "COMPLETED", "the export ends")
        reset(server)
        assert client.list_exports()["ExportSummaries"] == []
    assert len(list(tmp_path.rglob("manifest-summary.json"))) == 2


def test_expiry_can_be_held_and_expired_seeds_return(own_server, tmp_path):
    past = int(time.time()) - 60
    definitions = [{"TableName": name, **ID_KEYS, **EXPIRY} for name in ("Held", "Free")]
    project = Project(tmp_path).write({"tables.json": definitions, "Held.csv": f"id,expires\nold,{past}\n"})
    server = own_server(args=["--dev", "--init", project.folder])
    client = server.client()
    (warning,) = json.loads(raw_http.request(server.admin_port, "GET", "/dev", None, {}).body)["warnings"]
    assert "Held.csv: 1 item has expired" in warning
    wait_until(lambda: not tables.scan_all(client, "Held"), "the seed expires")
    assert post(server, "/faults", {"kind": "hold-expiry", "count": 1})[0] == 400

    def is_held():
        reset(server)
        assert post(server, "/faults", {"kind": "hold-expiry", "table": "Held"})[0] == 200
        for _ in range(2):
            client.put_item(TableName="Free", Item=NEW | {"expires": {"N": str(past)}})
            wait_until(lambda: not tables.scan_all(client, "Free"), "the other table is swept")
        return tables.scan_all(client, "Held")

    wait_until(is_held, "the fault comes within the pause after a reset")
    post(server, "/faults/clear")
    wait_until(lambda: not tables.scan_all(client, "Held"), "expiry goes on")
