"""What a user has started ends with that user's rights, and never reaches the server's own files."""

import json
import os

import pytest
from harness import tables
from harness.access import Access, allow, deny, table_arn
from harness.kinesis import ARN as KINESIS_ARN
from harness.kinesis import KEYS, Kinesis
from harness.waiting import wait_until
from harness.webhook import Webhook

STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}
RECOVERY = {"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": True}}


@pytest.fixture
def start(own_server):
    def started(*args, **options):
        access = Access(own_server(args=["--auth", "on", *args], **options))
        access.root_key = access.json("key", "create", "root")
        access.root = access.client(access.root_key)
        return access

    return started


def put(access, table, name):
    access.root.put_item(TableName=table, Item={"pk": {"S": name}})


def logged(access, text):
    wait_until(lambda: text in access.server.log_path.read_text(), f"the log says: {text}")


def create_trigger(access, key, name, table, hook, **more):
    body = {"TriggerName": name, "TableName": table, "Webhook": hook.url, "StartMilliseconds": 0} | more
    assert access.call(key, "Stator_20261224.CreateTrigger", body).status == 200


@pytest.mark.parametrize("revoke", ["policy remove reader p0", "user disable reader", "key remove {AccessKeyId}"])
def test_a_live_tail_ends_with_the_right(start, revoke):
    access = start()
    table = tables.create(access.root, **STREAM)
    key = access.user("reader", [allow("dynamodb:GetRecords")])
    tail = access.tail(key, table)
    put(access, table, "before")
    assert len(tail.take(1)[0]) == 1
    access.run(*revoke.format(**key).split())
    put(access, table, "after")
    rest = tail.response.read().decode()
    assert "AccessDeniedException" in rest and '"after"' not in rest


@pytest.mark.parametrize("action", ["dynamodb:GetRecords", "dynamodb:CreateTrigger"])
def test_a_trigger_pauses_without_the_right_and_ends_with_its_user(start, action):
    access, hook, control = start(), Webhook(), Webhook()
    table = tables.create(access.root, **STREAM)
    key = access.user("maker", [allow("dynamodb:*")])
    create_trigger(access, key, "copy", table, hook, **{"Stator-Requester": ""})  # which would be the operator
    create_trigger(access, access.root_key, "control", table, control)
    access.run("key", "remove", key["AccessKeyId"])  # the trigger is the user's, not the key's
    put(access, table, "a")
    wait_until(lambda: hook.names() == ["a"], "the trigger runs")
    assert "Requester" not in access.call(access.root_key, "Stator_20261224.ListTriggers", {}).body.decode()

    access.policy("maker", "no", [deny(action)])
    logged(access, "trigger copy is paused")
    put(access, table, "b")
    wait_until(lambda: "b" in control.names(), "another trigger gets it")
    assert hook.names() == ["a"]
    access.run("policy", "remove", "maker", "no")
    wait_until(lambda: "b" in hook.names(), "it goes on where it stopped")

    access.run("user", "remove", "maker")
    access.user("maker", [allow("dynamodb:*")])
    put(access, table, "c")
    logged(access, "The rights of user maker have ended")
    wait_until(lambda: "c" in control.names(), "another trigger gets it")
    assert "c" not in hook.names()
    hook.close()
    control.close()


def test_a_paused_trigger_notes_the_streams_that_it_owes(start):
    access, hook = start(), Webhook()
    table = tables.create(access.root, **STREAM)
    create_trigger(access, access.user("maker", [allow("dynamodb:*")]), "copy", table, hook)
    put(access, table, "a")
    wait_until(lambda: hook.names() == ["a"], "the trigger runs")
    access.policy("maker", "no", [deny("dynamodb:GetRecords")])
    logged(access, "trigger copy is paused")
    access.root.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    label = access.root.update_table(TableName=table, **STREAM)["TableDescription"]["LatestStreamLabel"]

    def rows():
        return [item["row"]["S"] for item in access.root.scan(TableName="stator-consumer-groups")["Items"]]

    wait_until(lambda: f"stream/{label}" in rows(), "the stream has the row that makes a gap of its expiry")
    hook.close()


def test_a_kinesis_destination_needs_the_right_to_its_stream(start):
    stream = Kinesis()
    access = start("--kinesis-endpoint", stream.url, env=os.environ | KEYS)
    table = tables.create(access.root)
    client = access.client(access.user("sender", [allow("dynamodb:*"), allow("kinesis:*"), deny("kinesis:*", "arn:aws:kinesis:*:1:stream/x")]))
    other = KINESIS_ARN.replace("changes", "x")  # of another account than the policy names, and at the same endpoint
    assert "kinesis:PutRecords" in tables.refusal(client.enable_kinesis_streaming_destination, TableName=table, StreamArn=other)[1]
    client.enable_kinesis_streaming_destination(TableName=table, StreamArn=KINESIS_ARN)

    def status():
        return client.describe_kinesis_streaming_destination(TableName=table)["KinesisDataStreamDestinations"][0]["DestinationStatus"]

    wait_until(lambda: status() == "ACTIVE", "the destination is active")
    put(access, table, "a")
    wait_until(lambda: stream.records, "a record arrives")
    access.policy("sender", "no", [deny("kinesis:PutRecords")])
    logged(access, "kinesis/changes is paused")
    put(access, table, "b")
    assert [record["dynamodb"]["Keys"]["pk"]["S"] for _, record in stream.records] == ["a"]
    stream.close()


def imported(access, client, bucket, prefix):
    """The ended import's description."""
    schema = {
        "TableName": tables.unique_name(),
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        "BillingMode": "PAY_PER_REQUEST",
    }
    source = {"S3Bucket": bucket, "S3KeyPrefix": prefix}
    begun = client.import_table(S3BucketSource=source, InputFormat="DYNAMODB_JSON", TableCreationParameters=schema)

    def description():
        return access.root.describe_import(ImportArn=begun["ImportTableDescription"]["ImportArn"])["ImportTableDescription"]

    wait_until(lambda: description()["ImportStatus"] != "IN_PROGRESS", "the import ends")
    return description()


def test_an_import_needs_the_right_to_each_object(start, tmp_path):
    for name in ("open/a.json", "secret/b.json"):
        (tmp_path / "files" / name).parent.mkdir(parents=True)
        (tmp_path / "files" / name).write_text(json.dumps({"Item": {"pk": {"S": name}}}))
    access = start("--s3-endpoint", f"file://{tmp_path}")
    client = access.client(access.user("loader", [allow("*"), deny("s3:GetObject", "arn:aws:s3:::files/secret/*")]))
    assert imported(access, client, "files", "open/")["ImportedItemCount"] == 1
    assert tables.refusal(imported, access, client, "files", "secret/")[0] == "AccessDeniedException"
    for prefix in ("", "secret"):
        assert imported(access, client, "files", prefix)["FailureCode"] == "S3AccessDenied"


@pytest.mark.parametrize("archive", ["{folder}/files/archive", "s3://files/archive"])
def test_not_even_root_reaches_the_archive_or_the_data_folder(start, tmp_path, archive):
    (tmp_path / "files").mkdir()
    (tmp_path / "link").symlink_to(tmp_path / "files")
    access = start("--s3-endpoint", f"file://{tmp_path}", "--archive", archive.format(folder=tmp_path), data_dir=tmp_path / "data")
    table = tables.create(access.root)
    access.root.update_continuous_backups(TableName=table, **RECOVERY)
    wait_until(lambda: any((tmp_path / "files/archive").rglob("*.*")), "the archive has objects")
    for bucket, prefix in [("files", "archive/"), ("link", "archive/"), ("files", "./archive/"), ("data", "")]:
        assert imported(access, access.root, bucket, prefix)["FailureCode"] == "S3AccessDenied"
    assert imported(access, access.root, "files", "").get("ProcessedItemCount", 0) == 0

    begun = access.root.export_table_to_point_in_time(TableArn=table_arn(table), S3Bucket="files", S3Prefix="archive")

    def export():
        return access.root.describe_export(ExportArn=begun["ExportDescription"]["ExportArn"])["ExportDescription"]

    wait_until(lambda: export()["ExportStatus"] != "IN_PROGRESS", "the export ends")
    assert export()["FailureCode"] == "S3AccessDenied"


@pytest.mark.parametrize(("folder", "status"), [("s3", "COMPLETED"), ("tables", "FAILED")])
def test_buckets_may_lie_below_an_archive_but_not_among_its_objects(start, tmp_path, folder, status):
    archive = tmp_path / "archive"
    archive.mkdir()
    access = start("--s3-endpoint", f"file://{archive / folder}", "--archive", str(archive), data_dir=tmp_path / "data")
    access.root.update_continuous_backups(TableName=tables.create(access.root), **RECOVERY)
    wait_until(lambda: (archive / "tables").exists(), "the archive has objects")
    (archive / folder / "files").mkdir(parents=True)
    (archive / folder / "files/a.json").write_text(json.dumps({"Item": {"pk": {"S": "a"}}}))
    assert imported(access, access.root, "files", "a")["ImportStatus"] == status


def test_no_import_reaches_the_folders_of_other_servers_or_a_secret(start, own_server, own_cluster, tmp_path):
    own_server(data_dir=tmp_path / "other/data", watched=False).stop()
    own_cluster(name="launched", nodes=1).stop()
    secrets = ["etc/settings.toml", "etc/decisions.1", "etc/authority.key", "etc/launcher.toml", "etc/launcher.conf"]
    secrets += ["backups/archive.json", "backups/tables/items"]
    for name in [*secrets, "etc/free"]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    (tmp_path / "etc/launcher.conf").write_text('# Ours.\ncores = 1\nmisspelt = 1\n"auth" = "on"\n')
    (tmp_path / "etc/free").write_text("a." * 100_000 + "a = 1\nregion=eu#id=7,x\nport=80#1,x\n")  # too deep for TOML
    files = ["--config", str(tmp_path / "etc/settings.toml"), "--audit-log", str(tmp_path / "etc/decisions")]
    access = start("--s3-endpoint", f"file://{tmp_path}", *files, data_dir=tmp_path / "data")
    for place in [*secrets, "other/data/stores", "launched/cluster.json"]:
        assert imported(access, access.root, *place.split("/", 1))["FailureCode"] == "S3AccessDenied", place
    (tmp_path / "etc/quoting").write_text("pk,program\na,\"\nhost = 'localhost'\n\"\n")
    for name in ("free", "quoting"):
        assert imported(access, access.root, "etc", name).get("FailureCode") != "S3AccessDenied"
