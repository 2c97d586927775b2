"""Consumers that were written for DynamoDB Streams follow a table through a split and a failover, unchanged."""

import os
import subprocess

import pytest
from harness.server import ROOT
from harness.stream_program import StreamProgram, follow_through_faults


@pytest.mark.timeout(600)
def test_a_javascript_consumer(own_cluster, tmp_path):
    node = ROOT / "tests/tools/javascript"
    subprocess.run([node, "--version"], check=True, capture_output=True, timeout=600)  # installs it
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    environment = os.environ | {"AWS_EC2_METADATA_DISABLED": "true"}

    def start(_, arn):
        command = [node, f"{ROOT}/build/javascript/tests/follow.mjs", arn, *cluster.endpoints()]
        return StreamProgram(command, tmp_path / "errors", env=environment)

    ids = [record["eventID"] for record in follow_through_faults(cluster, start)]
    assert len(ids) == len(set(ids)), "no record comes twice to who remembers where it was"
