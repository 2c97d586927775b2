"""The Kinesis Client Library with the DynamoDB Streams adapter, unchanged: it follows a table through a split and a failover, and
keeps its leases in Stator. Only tests/run --clients collects it.
"""

import os
import subprocess

import pytest
from harness import tables
from harness.checkpoint_reader import wait_until_expired
from harness.server import ROOT
from harness.stream_program import BOTH, StreamProgram, follow_through_faults
from harness.waiting import wait_until
from harness.webhook import names

SOURCE = ROOT / "tests/clients/kcl"
BUILT = ROOT / "build/kcl"
KEYS = {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_EC2_METADATA_DISABLED": "true"}


def classpath():
    """Of the compiled consumer and all that it needs."""
    file = BUILT / "classpath"
    maven = ["mvn", "--batch-mode", "--no-transfer-progress", "--quiet", "--file", SOURCE / "pom.xml"]
    goals = ["compile", "dependency:build-classpath", f"-Dmdep.outputFile={file}"]
    done = subprocess.run([*maven, *goals], capture_output=True, text=True, timeout=1200, check=False)
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr[-2000:]
    return f"{BUILT / 'classes'}:{file.read_text().strip()}"


@pytest.mark.timeout(1800)
def test_the_kinesis_client_library(own_cluster, tmp_path, progress):
    path = classpath()
    cluster = own_cluster(args=["--partitions-per-table", "1"])

    def start(table, arn):
        command = ["java", "-cp", path, "stator.Follow", cluster.endpoint(1), arn, f"leases-of-{table}"]
        return StreamProgram(command, tmp_path / "errors", env=os.environ | KEYS)

    records = follow_through_faults(cluster, start)
    (leases,) = [name for name in cluster.client().list_tables()["TableNames"] if name.startswith("leases-of-")]
    held = tables.scan_all(cluster.client(), leases)
    progress(f"{len(records)} records, {len(held)} leases")
    assert len(held) >= 2, "shards of before and after the split"


@pytest.mark.timeout(1800)
def test_a_worker_restarts_after_its_last_record_has_expired(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--partitions-per-table", "1"])
    client = server.client(attempts=5)
    table = tables.create(client, StreamSpecification=BOTH)
    arn = client.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    command = ["java", "-cp", classpath(), "stator.Follow", server.endpoint, arn, "leases"]

    def work(day):
        worker = StreamProgram(command, tmp_path / day, env=os.environ | KEYS)
        try:
            client.put_item(TableName=table, Item={"pk": {"S": day}})
            number = wait_until(lambda: worker.records, "the worker has the record")[-1]["dynamodb"]["SequenceNumber"]
            wait_until(lambda: tables.scan_all(client, "leases")[0]["checkpoint"]["S"] == number, "the checkpoint is stored")
            assert names(worker.records) == [day]
        finally:
            worker.end()

    work("friday")
    for args in (["--stream-retention", "1"], []):
        assert server.stop() == 0
        server.args = args
        server.start()
        wait_until_expired(server.streams(), arn)
    work("monday")
