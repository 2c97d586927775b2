"""--init: tables and data at start-up, of a single process and of a cluster; and /reset, which returns to them."""

import gzip
import json
import os
import subprocess
import sys

import pytest
from harness import tables
from harness.dev_routes import post
from harness.regions import EAST, SOUTH, WEST, Region, add_replica, make_strong, pair
from harness.server import BINARY, ROOT, ServerDied
from harness.waiting import DEADLINE_S, wait_until

MUSIC = ROOT / "examples/music"
ORDERS = {
    "TableName": "orders.v2",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "N"}],
}
SESSIONS = """
Resources:
  Sessions:
    Type: AWS::DynamoDB::Table
    Properties:
      KeySchema: [{AttributeName: pk, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: pk, AttributeType: S}]
      ProvisionedThroughput: {ReadCapacityUnits: "5", WriteCapacityUnits: 7}
      TimeToLiveSpecification: {AttributeName: until, Enabled: true}
      PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true}
      DeletionProtectionEnabled: true
      Tags: [{Key: team, Value: web}]
"""


@pytest.fixture
def seed(tmp_path):
    folder = tmp_path / "seed"
    folder.mkdir()
    (folder / "orders.json").write_text(json.dumps(ORDERS, indent="\t"), encoding="utf-16")
    lines = [json.dumps({"id": number % 60, "version": number, "Resources": "KeySchema"}) for number in range(70)]
    (folder / "orders.v2.jsonl.gz").write_bytes(gzip.compress("\n".join(lines).encode()))
    (folder / "stack.yml").write_text(SESSIONS, newline="\r\n")
    (folder / "Sessions.json").write_text('[{"pk": "a", "Resources": ["x"]}]')
    (folder / "README.md").write_text("not read")
    return folder


def orders(client):
    return {int(item["id"]["N"]): int(item["version"]["N"]) for item in tables.scan_all(client, "orders.v2", ConsistentRead=True)}


SEEDED = {number % 60: number for number in range(70)}


def test_tables_settings_and_items_are_there_at_the_first_request(own_server, seed, tmp_path):
    client = own_server(data_dir=tmp_path / "data", args=["--init", seed]).client()
    assert orders(client) == SEEDED
    assert tables.scan_all(client, "Sessions") == [{"pk": {"S": "a"}, "Resources": {"L": [{"S": "x"}]}}]
    table = client.describe_table(TableName="Sessions")["Table"]
    assert (table["ProvisionedThroughput"]["ReadCapacityUnits"], table["DeletionProtectionEnabled"]) == (5, True)
    assert client.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"] == [{"Key": "team", "Value": "web"}]
    assert client.describe_time_to_live(TableName="Sessions")["TimeToLiveDescription"]["AttributeName"] == "until"
    recovery = client.describe_continuous_backups(TableName="Sessions")["ContinuousBackupsDescription"]
    assert recovery["PointInTimeRecoveryDescription"]["PointInTimeRecoveryStatus"] == "ENABLED"


def test_a_table_that_exists_is_left_alone(own_server, seed, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--init", seed])
    server.client().delete_item(TableName="orders.v2", Key={"id": {"N": "5"}})
    server.kill()
    server.start()
    assert set(SEEDED) - set(orders(server.client())) == {5}


def test_nothing_remains_of_a_table_whose_items_were_refused(own_server, seed, tmp_path):
    data = seed / "Sessions.json"
    data.write_text("\n".join(f'{{"pk": "{number}"}}' for number in range(30)) + '\n{"other": 1}\n')
    with pytest.raises(ServerDied, match=r"(?s)exit code 1.*Sessions\.json:31: "):
        own_server(data_dir=tmp_path / "data", args=["--init", seed])
    (seed / "stack.yml").write_text(SESSIONS.replace("pk", "id"))
    data.write_text("\n".join(f'{{"id": "{number}"}}' for number in range(40)))
    client = own_server(data_dir=tmp_path / "data", args=["--init", seed]).client()
    assert (len(tables.scan_all(client, "Sessions")), orders(client)) == (40, SEEDED)


def test_a_cluster_stops_at_a_refused_item_and_goes_on_after_the_correction(own_cluster, seed):
    data = seed / "Sessions.json"
    data.write_text('{"other": 1}')
    cluster = own_cluster(start=False, args=["--init", seed])
    assert "Sessions.json:1: " in cluster.launch(code=1).stderr
    data.write_text('{"pk": "a"}')
    (seed / "stack.yml").write_text(SESSIONS.replace("web", "shop"))
    cluster.start()
    assert tables.scan_all(cluster.client(1), "Sessions", ConsistentRead=True) == [{"pk": {"S": "a"}}]


def test_loading_is_not_throttled_and_leaves_room_for_50_tags(own_server, seed, tmp_path):
    tags = [{"Key": f"k{number}", "Value": "v"} for number in range(49)] + [{"Key": "stator:throttling", "Value": "on"}]
    (seed / "stack.yml").write_text(SESSIONS.replace("7", "1").replace("[{Key: team, Value: web}]", json.dumps(tags)))
    (seed / "Sessions.json").write_text(json.dumps([{"pk": str(number), "text": "x" * 100_000} for number in range(30)]))
    client = own_server(data_dir=tmp_path / "data", args=["--init", seed]).client()
    arn = client.describe_table(TableName="Sessions")["Table"]["TableArn"]
    found = client.get_paginator("list_tags_of_resource").paginate(ResourceArn=arn).build_full_result()["Tags"]
    assert sorted(found, key=str) == sorted(tags, key=str)


LENIENT = """
Resources:
  Lenient:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      KeySchema: [{AttributeName: pk, KeyType: HASH}]
      AttributeDefinitions: [{AttributeName: pk, AttributeType: S}]
      ProvisionedThroughput: {ReadCapacityUnits: 0, WriteCapacityUnits: 0}
      GlobalSecondaryIndexes: [!Ref AWS::NoValue]
      TimeToLiveSpecification: {AttributeName: until, Enabled: yes}
      Replicas: [{Region: !Ref AWS::Region, DeletionProtectionEnabled: true}]
---
"""


def test_templates_may_be_as_lenient_as_for_cloudformation(own_server, seed, tmp_path):
    (seed / "stack.yml").write_text(SESSIONS + LENIENT.replace("Resources:", ""))
    client = own_server(data_dir=tmp_path / "data", args=["--init", seed]).client()
    assert client.describe_table(TableName="Lenient")["Table"]["DeletionProtectionEnabled"]
    assert client.describe_time_to_live(TableName="Lenient")["TimeToLiveDescription"]["AttributeName"] == "until"


@pytest.mark.parametrize(
    ("name", "text", "message"),
    [
        ("stack.yml", SESSIONS.replace("until", "!GetAtt Team.Name"), "stack.yml:9: cannot resolve 'Team.Name'"),
        ("orders.json", '{\n"KeySchema": [\n}', "orders.json:3: neither JSON nor YAML"),
        ("orders.json", f"{json.dumps(ORDERS)}\n{json.dumps(ORDERS)}", "orders.json:2: a second document"),
        ("stack.yml", f"{SESSIONS}---{LENIENT}", "stack.yml:14: a second document"),
        ("twice.json", json.dumps(ORDERS | {"TableClass": "STANDARD"}), "twice.json:1: the table orders.v2 is defined in"),
    ],
)
def test_a_mistake_is_named_before_any_data_is_touched(seed, tmp_path, name, text, message):
    (seed / name).write_text(text)
    command = [BINARY, "serve", "--port", "0", "--admin-port", "0", "--data-dir", tmp_path / "data", "--init", seed]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
    assert (done.returncode, message in done.stderr, (tmp_path / "data").exists()) == (1, True, False), done.stderr


def test_a_server_takes_parameters_and_logs_what_it_leaves_out(own_server, seed, tmp_path):
    name = "    Properties:\n      TableName: !Sub ${AWS::StackName}-${One}-${Two}\n"
    parameters = "Parameters: {One: {Type: String}, Two: {Type: String}}"
    (seed / "stack.yml").write_text(parameters + SESSIONS.replace("    Properties:\n", name))
    (seed / "Session.csv").write_text("pk\nb\n")
    flags = ["--init-stack-name", "shop", "--init-parameter", "One=1", "--init-parameter", "Two=2"]
    server = own_server(data_dir=tmp_path / "data", args=["--init", seed, *flags])
    assert [item["pk"] for item in tables.scan_all(server.client(), "shop-1-2")] == [{"S": "a"}]
    assert f"not named after one: {seed}/Session.csv" in server.log_tail()


def test_a_server_with_data_restarts_without_the_files_and_refuses_a_reset(own_server, seed, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--init", seed, "--dev"])
    server.kill()
    seed.rename(tmp_path / "moved")
    server.start()
    assert post(server, "/reset")[0] == 409
    assert orders(server.client()) == SEEDED


def test_a_failed_first_start_does_not_turn_later_mistakes_into_warnings(own_server, tmp_path):
    (tmp_path / "seed").mkdir()
    (tmp_path / "seed/Sessions.json").write_text('{"other": 1}')
    for template, place in [(SESSIONS, "Sessions.json:1: "), (SESSIONS + "  - [", "stack.yml:13: ")]:
        (tmp_path / "seed/stack.yml").write_text(template)
        with pytest.raises(ServerDied, match=f"(?s)exit code 1.*{place}"):
            own_server(data_dir=tmp_path / "data", args=["--init", tmp_path / "seed"])


def test_a_running_cluster_does_not_depend_on_the_files(own_cluster, seed, tmp_path):
    cluster = own_cluster(start=False)
    assert "no setting was stored" in cluster.launch("--init", tmp_path / "absent", code=1).stderr
    cluster.start()
    cluster.stop()
    cluster.start("--init", seed, "--init-parameter", "Sessions=visits", "--init-parameter", "Unused=1")

    def run(*words):
        command = [BINARY, "cluster", *words, "--data-dir", cluster.data_dir]
        done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
        assert done.returncode == 0, done.stderr
        return done.stderr

    # A new table whose items are refused must not keep this node down, nor the next one waiting.
    (seed / "later.json").write_text(json.dumps(ORDERS | {"TableName": "late"}))
    (seed / "late.jsonl").write_text('{"other": 1}')
    run("restart", "1")
    run("restart", "2")
    (seed / "stack.yml").write_text(SESSIONS + "  - [")
    assert "stack.yml:13: neither JSON nor YAML" in run("rolling-restart")
    seed.rename(tmp_path / "moved")
    assert "--reset init" in run("restart", "2")
    run("add")
    assert orders(cluster.client(1, attempts=8)) == SEEDED
    assert len(tables.scan_all(cluster.client(1, attempts=8), "visits", ConsistentRead=True)) == 1


def test_reset_returns_to_the_state_after_init(own_server, seed, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--init", seed, "--dev"])
    client = server.client()
    for _ in range(3):
        tables.create(client, name="extra", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        trigger = [BINARY, "trigger", "create", "extra", "--webhook", server.endpoint]
        subprocess.run([*trigger, "--endpoint", server.endpoint], check=True, capture_output=True, timeout=DEADLINE_S)
        client.put_item(TableName="orders.v2", Item={"id": {"N": "99"}, "version": {"N": "1"}})
        assert post(server, "/faults", {"kind": "error"})[0] == 200
        assert post(server, "/reset") == (200, {"tables": 2})
        assert (client.list_tables()["TableNames"], orders(client)) == (["Sessions", "orders.v2"], SEEDED)


def reset(*words, code=0, **variables):
    command = [BINARY, "reset", *words]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, env=os.environ | variables)
    assert done.returncode == code, done.stderr
    return done.stdout + done.stderr


def test_the_reset_command_needs_no_particular_node_and_clears_the_faults_of_all(own_cluster, seed):
    cluster = own_cluster(args=["--init", seed, "--dev"])
    folder = ["--data-dir", cluster.data_dir]
    tables.create(cluster.client(), name="extra")
    subprocess.run([BINARY, "fault", "add", "error", *folder], check=True, capture_output=True, timeout=DEADLINE_S)
    cluster.kill(1)
    cluster.leader_of("orders.v2")
    assert "is reset, and has 2 tables" in reset(*folder)
    client = cluster.client(3)
    assert (client.list_tables()["TableNames"], orders(client)) == (["Sessions", "orders.v2"], SEEDED)
    assert json.loads(reset(*folder, "-o", "json")) == {"tables": 2}


def test_the_reset_command_is_refused_without_dev(server):
    with tables.temporary(server.client()) as table:
        assert "started with --dev" in reset("--endpoint-url", server.endpoint, code=1)
        assert table in server.client().list_tables()["TableNames"]


def test_reset_deletes_nothing_if_a_data_file_cannot_be_loaded(own_server, seed):
    server = own_server(args=["--init", seed, "--dev"])
    client, file = server.client(), seed / "orders.v2.jsonl.gz"
    client.put_item(TableName="orders.v2", Item={"id": {"N": "99"}, "version": {"N": "1"}})
    content = file.read_bytes()
    for change in (lambda: file.write_bytes(content[:-20]), lambda: file.write_text('{"other": 1}')):
        change()
        status, answer = post(server, "/reset")
        assert status == 409 and file.name in str(answer)
        assert orders(client) == SEEDED | {99: 1}
    file.write_bytes(content)
    assert (post(server, "/reset")[0], orders(client)) == (200, SEEDED)


def test_reset_waits_for_backups_and_restores(own_server, seed, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--init", seed, "--dev"])
    client = server.client()
    arn = client.create_backup(TableName="orders.v2", BackupName="before")["BackupDetails"]["BackupArn"]
    assert post(server, "/reset") == (200, {"tables": 2})
    wait_until(lambda: client.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "the backup is complete")
    client.restore_table_from_backup(TargetTableName="restored", BackupArn=arn)
    assert post(server, "/reset") == (200, {"tables": 2})
    assert tables.refusal(client.describe_table, TableName="restored")[0] == "ResourceNotFoundException"


def test_reset_deletes_this_regions_replica_of_a_global_table():
    east, west = Region(EAST, args=["--dev"]), Region(WEST)
    try:
        east.start()
        west.start()
        pair(east, west)
        stream = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
        tables.create(east.client(), name="shared", StreamSpecification=stream)
        add_replica(east.client(), "shared", WEST)
        assert f"but this server is {EAST}" in reset("--endpoint-url", east.endpoint, code=1, AWS_REGION=WEST)
        assert east.client().list_tables()["TableNames"] == ["shared"]
        assert "has 0 tables" in reset("--endpoint-url", east.endpoint, AWS_REGION=EAST)
        assert [region.client().list_tables()["TableNames"] for region in (east, west)] == [[], ["shared"]]
    finally:
        east.end()
        west.end()


def test_reset_deletes_a_strongly_consistent_table_in_all_regions():
    regions = east, west, _ = Region(EAST, args=["--dev"]), Region(WEST), Region(SOUTH)
    try:
        for region in regions:
            region.start()
        pair(*regions)
        stream = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
        tables.create(east.client(), name="seats", StreamSpecification=stream)
        make_strong(east.client(), "seats", [WEST], witness=SOUTH)
        assert post(east, "/reset") == (200, {"tables": 0})
        assert east.client().list_tables()["TableNames"] == []
        wait_until(lambda: west.client().list_tables()["TableNames"] == [], "the other replica is gone")
    finally:
        for region in regions:
            region.end()


def test_a_cluster_is_ready_with_its_data(own_cluster, seed):
    cluster = own_cluster(args=["--init", os.path.relpath(seed), "--dev"])
    assert [orders(cluster.client(number)) for number in cluster.numbers] == [SEEDED] * 3
    fault = [BINARY, "fault", "add", "error", "--table", "Sessions", "--data-dir", cluster.data_dir]
    subprocess.run(fault, check=True, capture_output=True, timeout=DEADLINE_S)
    for number in cluster.numbers:
        assert tables.refusal(cluster.client(number).scan, TableName="Sessions")[0] == "InternalServerError"
    assert "answer 500 to 100% of requests on Sessions" in cluster.launch().stderr


PLUGIN_TESTS = """
import boto3, pytest, stator

@pytest.mark.parametrize("time", range(2))
def test_it(stator_server, stator_client, time):
    assert stator_client.scan(TableName="Music")["Count"] == 5
    assert boto3.client("dynamodbstreams").meta.endpoint_url == stator_server.endpoint_url
    stator_client.delete_table(TableName="Music")
    stator_server.reset()
    keys = [{"Artist": {"S": "Nina Simone"}, "SongTitle": {"S": title}} for title in ("Sinnerman", "Feeling Good")]
    fault = stator_server.add_fault("unprocessed", table="Music")
    assert stator_client.batch_get_item(RequestItems={"Music": {"Keys": keys}})["UnprocessedKeys"] == {"Music": {"Keys": keys[1:]}}
    assert [one["injected"] for one in stator_server.faults()] == [1]
    stator_server.clear_faults(fault)
    with pytest.raises(stator.ServerError, match="needs a delay"):
        stator_server.add_fault("latency")
"""


def test_the_pytest_fixtures_offer_init_reset_and_faults(tmp_path):
    (tmp_path / "pytest.ini").write_text(f"[pytest]\nstator_init = {os.path.relpath(MUSIC, tmp_path)}\n")
    (tmp_path / "test_program.py").write_text(PLUGIN_TESTS)
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "deploy/wheel"), "STATOR_BINARY": str(BINARY)}
    command = [sys.executable, "-B", "-m", "pytest", "-p", "stator.pytest_plugin"]
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=120, check=False)
    assert "2 passed" in done.stdout, done.stdout + done.stderr
