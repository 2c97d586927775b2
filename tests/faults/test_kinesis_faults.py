"""A Kinesis destination goes on when the node dies that sends, and when partitions split: the stream gets each change, in order for
each item.
"""

import os

import pytest
from harness import tables
from harness.cluster import partitions
from harness.kinesis import ARN, KEYS, Kinesis
from harness.stream_reader import rebuilt
from harness.stream_writers import Writers
from harness.waiting import wait_until


@pytest.mark.timeout(600)
def test_the_others_go_on_with_it(own_cluster, progress, request):
    stream = Kinesis()
    request.addfinalizer(stream.close)
    cluster = own_cluster(
        args=["--partitions-per-table", "2"],
        env=os.environ | KEYS | {"STATOR_KINESIS_ENDPOINT": stream.url},
    )
    client = cluster.client()
    table = tables.create(client)
    client.enable_kinesis_streaming_destination(TableName=table, StreamArn=ARN)

    def is_active():
        (one,) = client.describe_kinesis_streaming_destination(TableName=table)[
            "KinesisDataStreamDestinations"
        ]
        return one["DestinationStatus"] == "ACTIVE"

    wait_until(is_active, "the destination is active")
    writers = Writers(cluster, table, seed=7)
    wait_until(lambda: stream.records, "records arrive")
    for number in range(2):
        leader = partitions(cluster.wait_until_whole(), table)[number]["leader"]
        cluster.kill(leader)
        taken = len(stream.records)
        wait_until(
            lambda taken=taken: len(stream.records) > taken + 100,
            "the others go on",
        )
        cluster.restart(leader)
        if number == 0:
            cluster.run("split", table)
    writers.finish()
    cluster.wait_until_whole()
    held = {
        item["pk"]["S"]: item
        for item in tables.scan_all(cluster.client(), table, ConsistentRead=True)
    }

    def is_there():
        try:
            return rebuilt(stream.changes()) == held
        except (AssertionError, KeyError):  # a shard of another node is behind
            return False

    wait_until(is_there, "the stream has all changes")
    progress(
        f"{writers.writes} writes, {len(stream.records)} records, {len(stream.changes())} of them different"
    )
    assert stream.violations == []
