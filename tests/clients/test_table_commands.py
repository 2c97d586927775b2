"""`stator table` and `stator export`, checked through an SDK."""

import functools
import json

import pytest
from harness import decoys, tables

stator = decoys.stator  # a fixture


@pytest.fixture
def run(stator, server):
    return functools.partial(stator, AWS_ENDPOINT_URL=server.endpoint)


def test_a_table_from_creation_to_deletion(run, server, client):
    name = tables.unique_name()
    run("table", "create", name, "--key", "id", "--sort-key", "at:N", "--index", "ByCity=city,at", "--local-index", "BySum=sum:N")
    assert name in json.loads(run("table", "list", "-o", "json").stdout)
    client.put_item(TableName=name, Item={"id": {"S": "a"}, "at": {"N": "1"}, "code": {"B": b"x"}})
    changes = ["--stream", "keys-only", "--ttl", "ends", "--recovery", "on", "--deletion-protection", "on", "--index", "ByCode=code:B"]
    run("table", "update", name, *changes, "--insights", "on", "--index", "ByTime=at", "--drop-index", "ByCity")
    assert client.scan(TableName=name, IndexName="ByCode")["Count"] == 1
    assert client.describe_contributor_insights(TableName=name)["ContributorInsightsStatus"] == "ENABLED"
    assert run("table", "describe", name).stdout.splitlines()[1:] == [
        "  status        ACTIVE",
        "  key           id (S), at (N)",
        "  global index  ByCode: code (B)",
        "  global index  ByTime: at (N)",
        "  local index   BySum: id (S), sum (N)",
        "  capacity      on demand",
        "  stream        KEYS_ONLY",
        "  time to live  ends",
        "  recovery      to a point in time",
        "  deletion      protected",
    ]
    assert json.loads(run("table", "update", name, *changes, "-o", "json").stdout)["changes"] == []
    for words, remedy in (
        (["create", name, "--key", "id"], "stator table update"),
        (["describe", "missing"], "stator table list"),
        (["delete", name], "--deletion-protection off"),
        (["update", name, "--stream", "new-image"], "--stream off"),
        (["update", name, "--index", "ByCode=city"], "--drop-index ByCode"),
        (["update", name, "--ttl", "other"], "--ttl off"),
        (["update", name, "--ttl", "off"], "31 minutes"),
        (["update", name, "--index", "city"], "NAME=KEY"),
        (["update", name, "--index", "Other=at:S"], "the type N"),
        (["update", name, "--drop-index", "BySum"], "no global or vector index"),
    ):
        assert remedy in run("table", *words, code=1).stderr
    run("table", "update", name, "--drop-index", "ByCode", "--index", "ByCode=code:N")
    assert "ByCode: code (N)" in run("table", "describe", name).stdout
    run("table", "update", name, "--stream", "off", "--recovery", "off", "--deletion-protection", "off")
    state = json.loads(run("table", "describe", name, "-o", "json").stdout)
    assert state["TimeToLiveAttribute"] == "ends"
    assert not state["PointInTimeRecoveryEnabled"] and "StreamSpecification" not in state["Table"]
    assert server.endpoint in run("table", "delete", name).stdout
    assert tables.refusal(client.describe_table, TableName=name)[0] == "ResourceNotFoundException"


def test_a_mistake_in_one_flag_changes_nothing(run):
    name = tables.unique_name()
    run("table", "create", name, "--key", "id", "--ttl", "x" * 256, code=1)
    run("table", "create", name, "--key", "id", "--sort-key", "at", "--index", "ByYear=year", "--local-index", "BySum=sum")
    before = run("table", "describe", name).stdout
    for words, cause in (
        (["--index", "X=a"], "greater than or equal to 3"),
        (["--index", "New=a,a"], "same name"),
        (["--index", "New=a", "--index", "New=b"], "twice"),
        (["--drop-index", "ByYear"], "twice"),
        (["--index", "BySum=a"], "another name"),
        ([f"--index=New{number}=a" for number in range(21)], "at most 20"),
    ):
        assert cause in run("table", "update", name, "--stream", "on", "--drop-index", "ByYear", *words, code=1).stderr
        assert run("table", "describe", name).stdout == before
    run("table", "delete", name)


@pytest.mark.parametrize("key", ["id", "Item", "N", "NewImage"])
def test_import_reads_an_export_back_exactly(run, client, key):
    source, copy = tables.unique_name(), tables.unique_name()
    run("table", "create", source, "--key", f"{key}:N")
    run("export", source, "empty.jsonl")
    run("import", "empty.jsonl", "--table", source)
    deep = functools.reduce(lambda inner, _: {"M": {"a": inner}}, range(31), {"S": ""})
    values = [{"S": "\0\x1b\x85\n\u2028\ufeff\ufffd😀"}, {"N": "9" * 38}, {"N": "1E-130"}, {"B": b"\xff\0"}, {"NULL": True}, deep]
    values += [{"BOOL": False}, {"L": []}, {"M": {"S": {"S": "x"}}}, {"SS": ["", "a"]}, {"NS": ["1"]}, {"BS": [b"a"]}]
    items = [dict.fromkeys(["Item", "Items", "NewImage", "DeleteRequest"], value) for value in values] + [{}]
    items += [{"page": {"S": "x" * 390_000}}] * (4 if key == "id" else 0)
    tables.put_many(client, source, [item | {key: {"N": str(number)}} for number, item in enumerate(items)])
    assert json.loads(run("export", source, "items.jsonl", "-o", "json").stdout)["items"] == len(items)
    assert "exists" in run("export", source, "items.jsonl", code=1).stderr
    run("import", "items.jsonl", "--table", copy, "--key", key)
    assert tables.scan_all(client, copy) == tables.scan_all(client, source)
    for name in (source, copy):
        client.delete_table(TableName=name)


def test_a_failed_export_leaves_no_file(run, tmp_path):
    assert "stator table list" in run("export", "missing", "items.jsonl", code=1).stderr
    assert "uncompressed JSON" in run("export", "missing", "items.csv", code=1).stderr
    assert not list(tmp_path.iterdir())
