"""Checkpoints outlast a pause in the writes, an open shard lacks no record, and streams have tags."""

import subprocess
import time

import pytest
from harness import tables
from harness.access import Access, allow
from harness.checkpoint_reader import (
    NOT_FOUND,
    TRIMMED,
    CheckpointReader,
    wait_until_expired,
)
from harness.stream_reader import StreamReader
from harness.waiting import wait_until
from harness.webhook import names

STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
TAGS = [{"Key": "team", "Value": "billing"}]


def streamed_table(client):
    table = tables.create(client, StreamSpecification=STREAM)
    return table, client.describe_table(TableName=table)["Table"]["LatestStreamArn"]


def restart(server, *args):
    server.kill()
    server.args = list(args)
    server.start()


@pytest.mark.no_round_trip
def test_only_the_checkpoint_after_the_last_expired_record_stays_valid(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--partitions-per-table", "1"])
    client, streams = server.client(attempts=5), server.streams(attempts=5)
    table, arn = streamed_table(client)
    tables.put_many(client, table, [{"pk": {"S": key}} for key in "abc"])
    complete, behind = CheckpointReader(streams, arn), CheckpointReader(streams, arn)
    records, _ = complete.run()
    (shard,) = complete.checkpoints
    behind.checkpoints[shard] = ("AFTER_SEQUENCE_NUMBER", records[-2]["dynamodb"]["SequenceNumber"])
    restart(server, "--stream-retention", "1")
    wait_until_expired(streams, arn)
    restart(server)
    assert complete.run() == ([], {})
    client.put_item(TableName=table, Item={"pk": {"S": "monday"}})
    for reader, expected in ((complete, []), (behind, [TRIMMED])):
        records, errors = reader.run()
        assert (names(records), list(errors.values())) == (["monday"], expected)


def test_only_a_shard_with_records_closes(own_server):
    server = own_server(args=["--stream-retention", "1", "--partitions-per-table", "1"])
    (written, arn), (_, unwritten) = streamed_table(server.client()), streamed_table(server.client())
    for day in ("friday", "monday"):
        server.client().put_item(TableName=written, Item={"pk": {"S": "key"}, "day": {"S": day}})
        wait_until_expired(server.streams(), arn)
    assert len(StreamReader([server.streams()], unwritten).shards()) == 1


class FlinkSource:
    """As the source of flink-connector-dynamodb, it takes a shard for finished if GetShardIterator refuses its checkpoint."""

    def __init__(self, streams, arn):
        self.streams, self.arn = streams, arn
        self.checkpoints, self.finished = {}, set()

    def run(self):
        """Starts from the saved state, and returns the keys that it reads. Parents are listed first."""
        records = []
        for shard in (one["ShardId"] for one in StreamReader([self.streams], self.arn).shards()):
            if shard not in self.finished:
                records += self._read(shard)
        return names(records)

    def _read(self, shard):
        start = self.checkpoints.get(shard, {"ShardIteratorType": "TRIM_HORIZON"})
        try:
            iterator = self.streams.get_shard_iterator(StreamArn=self.arn, ShardId=shard, **start)["ShardIterator"]
        except (self.streams.exceptions.TrimmedDataAccessException, self.streams.exceptions.ResourceNotFoundException):
            self.finished.add(shard)
            return []
        records = self.streams.get_records(ShardIterator=iterator)["Records"]
        for record in records:
            self.checkpoints[shard] = {"ShardIteratorType": "AFTER_SEQUENCE_NUMBER", "SequenceNumber": record["dynamodb"]["SequenceNumber"]}
        return records


@pytest.mark.no_round_trip
@pytest.mark.parametrize("loss", ["expired", "discarded"])
def test_flink_reads_the_records_after_a_gap(own_server, tmp_path, loss):
    server = own_server(data_dir=tmp_path / "data", args=["--partitions-per-table", "1"])
    client, streams = server.client(attempts=5), server.streams(attempts=5)
    table, arn = streamed_table(client)
    flink = FlinkSource(streams, arn)
    client.put_item(TableName=table, Item={"pk": {"S": "read"}})
    assert flink.run() == ["read"]
    client.put_item(TableName=table, Item={"pk": {"S": "missed"}})
    if loss == "expired":
        restart(server, "--stream-retention", "1")
    else:
        command = [server.binary, "space", "discard", table, "--before", "0s", "--admin", f"http://127.0.0.1:{server.admin_port}"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stderr
    wait_until_expired(streams, arn)
    restart(server)
    assert flink.run() == [] and flink.finished

    def reads_a_new_record():
        client.put_item(TableName=table, Item={"pk": {"S": "new"}, "at": {"N": str(time.monotonic())}})
        return flink.run()

    assert set(wait_until(reads_a_new_record, "Flink reads a record that was written after its start")) == {"new"}


def test_each_stream_has_tags_of_its_own(cluster):
    client = cluster.client()
    table, arn = streamed_table(client)
    for number in cluster.numbers:
        cluster.client(number).tag_resource(ResourceArn=arn, Tags=[*TAGS, {"Key": "old", "Value": ""}])
        cluster.client(number).untag_resource(ResourceArn=arn, TagKeys=["old"])
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    later = client.update_table(TableName=table, StreamSpecification=STREAM)["TableDescription"]
    resources = (arn, later["LatestStreamArn"], later["TableArn"])
    assert [client.list_tags_of_resource(ResourceArn=one)["Tags"] for one in resources] == [TAGS, [], []]
    many = [{"Key": str(number), "Value": ""} for number in range(50)]
    assert tables.refusal(client.tag_resource, ResourceArn=arn, Tags=many)[0] == "ValidationException"
    assert tables.refusal(client.tag_resource, ResourceArn=arn + "0", Tags=TAGS)[0] == NOT_FOUND
    client.delete_table(TableName=table)


def test_tags_of_a_stream_need_rights_on_the_stream(own_server, tmp_path):
    access = Access(own_server(data_dir=tmp_path / "data", args=["--auth", "on"]))
    _, arn = streamed_table(access.client(access.user("owner", rights=True)))
    resources = {"stream": arn, "table": arn.split("/stream/")[0]}
    for own, other in (("stream", "table"), ("table", "stream")):
        client = access.client(access.user(own, [allow("dynamodb:*", resources[own])]))
        calls = ((client.tag_resource, {"Tags": TAGS}), (client.list_tags_of_resource, {}), (client.untag_resource, {"TagKeys": ["a"]}))
        for call, fields in calls:
            call(ResourceArn=resources[own], **fields)
            assert tables.refusal(call, ResourceArn=resources[other], **fields)[0] == "AccessDeniedException"
