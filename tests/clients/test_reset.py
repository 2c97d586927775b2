"""A reset leaves nothing of earlier tests, and a server in memory stays bounded without one."""

import contextlib
import json
import os
import subprocess

import pytest
from harness import raw_http, tables
from harness.access import Access
from harness.dev_routes import post
from harness.init_project import Project, stack
from harness.kinesis import ARN, KEYS, Kinesis
from harness.server import dynamodb_client
from harness.waiting import wait_until
from harness.webhook import Webhook

pytestmark = pytest.mark.no_round_trip
STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}
MIB = 2**20


@pytest.fixture
def seed(tmp_path):
    settings = "StreamSpecification: {StreamViewType: NEW_IMAGE}, PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true}"
    return Project(tmp_path / "seed").write({"template.yaml": stack(settings), "Orders.csv": "id\na\n"}).folder


def stream_arns(streams):
    return [one["StreamArn"] for one in streams.list_streams()["Streams"]]


def deleted_partitions(admin_port):
    return raw_http.request(admin_port, "GET", "/cluster", None, {}).body.count(b"DELETING")


def test_no_streams_partitions_or_backups_remain(own_server, seed, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--dev", "--init", seed])
    client, streams = server.client(), server.streams()
    client.create_backup(TableName="Orders", BackupName="mine")
    for _ in range(3):
        client.delete_table(TableName=tables.create(client, **STREAM))
        earlier = stream_arns(streams)
        assert deleted_partitions(server.admin_port) > 0
        assert post(server, "/reset") == (200, {"tables": 1})
        assert stream_arns(streams) == [client.describe_table(TableName="Orders")["Table"]["LatestStreamArn"]]
        assert deleted_partitions(server.admin_port) == 0
        assert {tables.refusal(streams.describe_stream, StreamArn=arn)[0] for arn in earlier} == {"ResourceNotFoundException"}
    assert [one["BackupName"] for one in client.list_backups(BackupType="ALL")["BackupSummaries"]] == ["mine"]
    server.kill()
    server.start()
    assert len(stream_arns(server.streams())) == server.client().scan(TableName="Orders")["Count"] == 1


def test_each_node_of_a_cluster_can_purge(own_cluster, seed):
    cluster = own_cluster(args=["--dev", "--init", seed])
    for number in cluster.numbers:
        tables.create(cluster.client(number), **STREAM)
        admin_port = cluster.node(number)["admin_port"]
        assert raw_http.request(admin_port, "POST", "/reset", b"", {}).status == 200
        assert len(stream_arns(dynamodb_client(cluster.endpoint(number), service="dynamodbstreams"))) == 1
        assert deleted_partitions(admin_port) == 0


def test_only_an_operator_can_purge(own_server):
    access = Access(own_server(args=["--dev", "--auth", "on"]))
    key = access.user("owner", rights=True)
    client, streams = access.client(key), access.client(key, "dynamodbstreams")
    client.delete_table(TableName=tables.create(client, **STREAM))
    for target in ("DynamoDB_20120810.ListTables", "Stator_20261224.ListTriggers"):
        assert access.call(key, target, {}).status == 200
        assert access.call(key, target.split(".")[0] + ".PurgeDeleted", {}).error_name() == "UnknownOperationException"
    assert post(access.server, "/reset")[0] == 403
    assert len(stream_arns(streams)) == 1
    assert post(access.server, "/reset", headers={"x-stator-command": "1"})[0] == 200
    assert stream_arns(streams) == []


def test_scalable_targets_go_with_their_tables(own_server):
    server = own_server(args=["--dev"])
    client, scaling = server.client(), server.client(service="application-autoscaling")
    table = tables.create(client)
    client.update_table(TableName=table, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5})
    target = {"ResourceId": f"table/{table}", "ScalableDimension": "dynamodb:table:ReadCapacityUnits"}
    scaling.register_scalable_target(ServiceNamespace="dynamodb", MinCapacity=1, MaxCapacity=9, **target)
    assert post(server, "/reset")[0] == 200
    assert scaling.describe_scalable_targets(ServiceNamespace="dynamodb")["ScalableTargets"] == []


def test_a_kinesis_destination_ends_with_records_still_owed(own_server):
    with contextlib.closing(Kinesis()) as kinesis:
        server = own_server(args=["--dev", "--kinesis-endpoint", kinesis.url], env=os.environ | KEYS)
        client = server.client()
        table = tables.create(client)
        client.enable_kinesis_streaming_destination(TableName=table, StreamArn=ARN)
        wait_until(lambda: "ACTIVE" in str(client.describe_kinesis_streaming_destination(TableName=table)), "the destination is active")
        kinesis.refuses = lambda _: True
        client.put_item(TableName=table, Item={"pk": {"S": "owed"}})

        def running_groups():
            jobs = json.loads(raw_http.request(server.admin_port, "GET", "/jobs", None, {}).body)["jobs"]
            return any(job["kind"] == "triggers" and job["progress"] and job["progress"]["done"] for job in jobs)

        wait_until(running_groups, "the delivery runs")
        assert post(server, "/reset")[0] == 200
        wait_until(lambda: not running_groups(), "the delivery has ended")


def test_a_running_consumer_continues_and_a_stopped_one_is_forgotten(own_server):
    server = own_server(args=["--dev"])
    client = server.client()
    tables.create(client, name="Orders", **STREAM)
    with contextlib.closing(Webhook()) as hook:
        command = [server.binary, "stream", "consume", "Orders", "--group", "g", "--from", "trim_horizon", "--webhook", hook.url]
        with subprocess.Popen([*command, "--endpoint-url", server.endpoint]) as consumer:
            try:
                client.put_item(TableName="Orders", Item={"pk": {"S": "before"}})
                wait_until(hook.names, "the first record has arrived")
                assert post(server, "/reset")[0] == 200
                client.put_item(TableName=tables.create(client, name="Orders", **STREAM), Item={"pk": {"S": "after"}})
                wait_until(lambda: "after" in hook.names(), "the new table's record has arrived")
            finally:
                consumer.kill()
    assert post(server, "/reset")[0] == 200
    assert tables.refusal(client.scan, TableName="stator-consumer-groups")[0] == "ResourceNotFoundException"


def test_a_reset_loads_the_data_files_that_the_folder_has(own_server, seed):
    server = own_server(args=["--dev", "--init", seed])
    for old, new, items in (("Orders.csv", "Other.csv", 0), ("Other.csv", "Orders.csv", 1)):
        (seed / old).rename(seed / new)
        assert post(server, "/reset")[0] == 200
        assert server.client().scan(TableName="Orders")["Count"] == items


def test_streams_of_deleted_tables_are_bounded_in_memory(own_server):
    server = own_server(args=["--memory", "128MB"])
    client, streams = server.client(), server.streams()
    names = [f"table-{number:03}" for number in range(160)]
    for name in names:
        tables.create(client, name=name, **STREAM)
        for key in "ab":
            assert raw_http.call(server.port, "PutItem", {"TableName": name, "Item": {"pk": {"S": key}, "text": {"S": "x" * 250_000}}}).status == 200
        client.delete_table(TableName=name)
    bytes_max = (32 + 17) * MIB  # the bound, and what is written between two syncs
    wait_until(lambda: server.metric("stator_stream_log_bytes") < bytes_max, "a sync has trimmed the logs")
    wait_until(lambda: not streams.list_streams(TableName=names[0])["Streams"], "the oldest table is dropped")
    (stream,) = streams.list_streams(TableName=names[-1])["Streams"]
    (shard,) = streams.describe_stream(StreamArn=stream["StreamArn"])["StreamDescription"]["Shards"]
    start = streams.get_shard_iterator(StreamArn=stream["StreamArn"], ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
    assert len(streams.get_records(ShardIterator=start["ShardIterator"])["Records"]) == 2
