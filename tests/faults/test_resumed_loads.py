"""A restore or an import that is killed continues after the items that it has stored, and ends with exactly the right table. The object
store withholds one object, so the kill comes at a known place."""

import contextlib
import itertools
import json
import re
import threading
import time

import pytest
from harness import raw_http, tables
from harness.mock_aws import MockAws
from harness.waiting import wait_until

TEXT_BYTES = 30_000
COUNT = 1000  # enough for four objects of a backup, and for several checkpoints
ATTRIBUTES = ("pk", "sk", "day", "rank")
# What precedes the number of an object. A copy that takes more than one archive interval also numbers its turns.
ITEMS_PREFIX = r"/items/(?:\d+-)?"


def key_schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"), strict=False)]


def definition(name):
    keys_only = {"Projection": {"ProjectionType": "KEYS_ONLY"}}
    return {
        "TableName": name,
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": key_schema("pk", "sk"),
        "AttributeDefinitions": [{"AttributeName": attribute, "AttributeType": "S"} for attribute in ATTRIBUTES],
        "GlobalSecondaryIndexes": [{"IndexName": "by-day", "KeySchema": key_schema("day")} | keys_only],
    }


def make_item(number, version):
    values = {"pk": f"k{number}", "sk": "s", "day": f"d{version}", "rank": f"r{version}", "text": version * TEXT_BYTES}
    return {name: {"S": value} for name, value in values.items()}


def as_file(items):
    return "".join(json.dumps({"Item": item}) + "\n" for item in items).encode()


def assert_table_has(client, items, indexes):
    """Of several items with one key, the last one counts."""
    expected = {item["pk"]["S"]: item for item in items}
    assert {item["pk"]["S"]: item for item in tables.scan_all(client, "target", ConsistentRead=True)} == expected
    for index, key in indexes.items():
        entries = sorted((entry["pk"]["S"], entry[key]["S"]) for entry in tables.scan_all(client, "target", IndexName=index))
        assert entries == sorted((pk, item[key]["S"]) for pk, item in expected.items())
    wait_until(lambda: client.describe_table(TableName="target")["Table"]["ItemCount"] == len(expected), "each item is counted once")


@pytest.fixture
def aws():
    with contextlib.closing(MockAws()) as mock:
        yield mock


@pytest.fixture
def env(aws, tmp_path):
    settings = {"STATOR_ARCHIVE": "s3://archive/a", "STATOR_S3_ENDPOINT": aws.endpoint, "STATOR_ARCHIVE_INTERVAL": "1"}
    return aws.environment(tmp_path) | settings | {"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}


@contextlib.contextmanager
def stopped_at(aws, pattern, start):
    """Calls `start`, and enters the block once an object that matches `pattern` is requested. Yields the result of `start`."""
    reached, released = threading.Event(), threading.Event()

    def withhold(method, name):
        if method == "GET" and re.fullmatch(pattern, name):
            reached.set()
            released.wait()

    aws.refuse = withhold
    try:
        started = start()
        wait_until(reached.is_set, "the job has reached the object")
        yield started
    finally:
        released.set()


def prepare_backup(client):
    arn = client.create_backup(TableName="source", BackupName="nightly")["BackupDetails"]["BackupArn"]
    wait_until(lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE", arn)
    return lambda: client.restore_table_from_backup(BackupArn=arn, TargetTableName="target")


def prepare_history(client, items):
    """Deletes, replaces and adds some of `items` after the archive has copied them."""

    def latest():
        described = client.describe_continuous_backups(TableName="source")["ContinuousBackupsDescription"]
        return described["PointInTimeRecoveryDescription"].get("LatestRestorableDateTime")

    def await_archive():
        now = time.time()
        return wait_until(lambda: (moment := latest()) and moment.timestamp() > now + 1 and moment, "the archive has the table")

    client.update_continuous_backups(TableName="source", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    await_archive()
    for item in items[:20]:
        client.delete_item(TableName="source", Key={"pk": item["pk"], "sk": item["sk"]})
    items[:20] = []
    changed = [make_item(number, "b") for number in range(COUNT - 10, COUNT + 10)]
    tables.put_many(client, "source", changed)
    items += changed
    moment = await_archive()
    return lambda: client.restore_table_to_point_in_time(SourceTableName="source", TargetTableName="target", RestoreDateTime=moment)


@pytest.mark.parametrize("source", ["backup", pytest.param("history", marks=pytest.mark.long)])
def test_a_restore_continues_after_a_kill(aws, env, own_server, tmp_path, source):
    server = own_server(data_dir=tmp_path / "data", env=env)
    client = server.client()
    by_rank = {"IndexName": "by-rank", "KeySchema": key_schema("pk", "rank"), "Projection": {"ProjectionType": "KEYS_ONLY"}}
    client.create_table(**definition("source"), LocalSecondaryIndexes=[by_rank])
    items = [make_item(number, "a") for number in range(COUNT)]
    tables.put_many(client, "source", items)
    restore = prepare_backup(client) if source == "backup" else prepare_history(client, items)
    with stopped_at(aws, rf"archive/.*{ITEMS_PREFIX}0*4\.jsonl\.zst", restore):
        server.kill()

    requested = []
    aws.refuse = lambda _method, name: requested.append(name)
    server.start()
    client = server.client()
    wait_until(lambda: client.describe_table(TableName="target")["Table"]["TableStatus"] == "ACTIVE", "the table is restored")
    assert_table_has(client, items, {"by-day": "day", "by-rank": "rank"})
    assert min(map(int, re.findall(rf"{ITEMS_PREFIX}(\d+)\.jsonl", " ".join(requested)))) >= 3
    assert server.metric("stator_log_written_bytes_total") < 0.6 * COUNT * TEXT_BYTES


def put_files(aws):
    """Returns the valid items. Later files replace items of the first one, and each file has an invalid item."""
    files = {
        "a": [make_item(number, "a") for number in range(COUNT // 2)],
        "b": [make_item(number, "b") for number in range(COUNT // 2 - 50, COUNT // 2 + 50)],
        "c": [make_item(number, "c") for number in range(0, COUNT // 2 + 60, 10)],
    }
    for name, items in files.items():
        aws.objects[f"files/in/{name}"] = as_file([{"no key": {"S": name}}, *items])
    return files


def start_import(client):
    table = definition("target")
    table["AttributeDefinitions"].pop()  # An import cannot have a local index.
    source = {"S3Bucket": "files", "S3KeyPrefix": "in/"}
    begun = client.import_table(S3BucketSource=source, InputFormat="DYNAMODB_JSON", TableCreationParameters=table)
    return begun["ImportTableDescription"]["ImportArn"]


def assert_imported(aws, client, arn, files):
    def ended():
        described = client.describe_import(ImportArn=arn)["ImportTableDescription"]
        return described["ImportStatus"] != "IN_PROGRESS" and described

    described = wait_until(ended, "the import has ended")
    items = [item for some in files.values() for item in some]
    counts = [described[name] for name in ("ProcessedItemCount", "ImportedItemCount", "ErrorCount", "ProcessedSizeBytes")]
    assert counts == [len(items) + len(files), len(items), len(files), sum(len(aws.objects[f"files/in/{name}"]) for name in files)]
    [report] = [text for name, text in aws.objects.items() if name.endswith("errors.jsonl")]
    assert [json.loads(line)["itemS3Pointer"]["key"] for line in report.splitlines()] == [f"in/{name}" for name in files]
    assert_table_has(client, items, {"by-day": "day"})


@pytest.mark.parametrize("change", ["none", "replaced", pytest.param("deleted", marks=pytest.mark.long)])
def test_an_import_continues_after_a_kill_unless_a_file_has_changed(aws, env, own_server, tmp_path, change):
    """The file that changes is the one whose items were stored after the last checkpoint."""
    server = own_server(data_dir=tmp_path / "data", env=env)
    files = put_files(aws)
    with stopped_at(aws, "files/in/c", lambda: start_import(server.client())) as arn:
        server.kill()
    if change == "replaced":
        files["b"] = [make_item(number + COUNT, "b") for number in range(len(files["b"]))]
        aws.objects["files/in/b"] = as_file([{"no key": {"S": "b"}}, *files["b"]])
    elif change == "deleted":
        del files["b"], files["c"], aws.objects["files/in/b"], aws.objects["files/in/c"]
    server.start()
    assert_imported(aws, server.client(), arn, files)
    repeats_first_file = server.metric("stator_log_written_bytes_total") > len(aws.objects["files/in/a"])
    assert repeats_first_file == (change != "none")


def test_no_item_stays_of_a_file_that_was_replaced_for_one_pass(aws, env, own_server):
    files = put_files(aws)
    other = as_file(make_item(number + COUNT, "x") for number in range(COUNT // 2))
    passes = itertools.count(1)
    aws.refuse = lambda _method, name: (200, other) if name == "files/in/b" and next(passes) == 2 else None
    server = own_server(env=env)
    assert_imported(aws, server.client(), start_import(server.client()), files)
    assert "was interrupted, and continues" in server.log_tail()


def test_another_node_continues_an_import(aws, env, own_cluster):
    cluster = own_cluster(env=env, args=["--partitions-per-table", "3"])
    files = put_files(aws)

    def runs_import(node):
        jobs = raw_http.request(cluster.node(node)["admin_port"], "GET", "/jobs", None, {}).json()["jobs"]
        return any(job["kind"] == "import" for job in jobs)

    with stopped_at(aws, "files/in/c", lambda: start_import(cluster.client())) as arn:
        runner = next(filter(runs_import, cluster.numbers))
        cluster.kill(runner)
    survivors = [node for node in cluster.numbers if node != runner]
    assert_imported(aws, cluster.client(survivors[0], attempts=8), arn, files)
    logs = "".join(cluster.log_path(node).read_text() for node in survivors)
    assert int(re.findall(r"was interrupted, and continues stored=(\d+)", logs)[-1]) > COUNT // 4
    assert "starts again from an empty table" not in logs
