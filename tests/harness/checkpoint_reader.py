"""A reader that knows only the documented protocol of DynamoDB Streams, and keeps nothing but its checkpoints between runs."""

import botocore.exceptions

from harness.stream_reader import StreamReader
from harness.waiting import wait_until

TRIMMED = "TrimmedDataAccessException"
NOT_FOUND = "ResourceNotFoundException"


class CheckpointReader:
    def __init__(self, streams, arn):
        self.streams, self.arn = streams, arn
        self.checkpoints = {}  # by shard: the iterator type and the sequence number at which it continues
        self.finished = set()

    def run(self):
        """Reads to the end of the stream. Returns the records, and the errors by shard and checkpoint."""
        records, errors = [], {}
        while True:
            finished = len(self.finished)
            listed = {shard["ShardId"]: shard for shard in StreamReader([self.streams], self.arn).shards()}
            parents = {shard["ParentShardId"] for shard in listed.values() if "ParentShardId" in shard}
            for name in (parents | set(self.checkpoints)) - set(listed) - self.finished:
                errors[name, None] = NOT_FOUND
                self.finished.add(name)
            for name, shard in listed.items():
                self.checkpoints.setdefault(name, ("AT_SEQUENCE_NUMBER", shard["SequenceNumberRange"]["StartingSequenceNumber"]))
                if name not in self.finished and shard.get("ParentShardId") in {None, *self.finished}:
                    self._read_shard(name, records, errors)
            if len(self.finished) == finished:
                return records, errors

    def _read_shard(self, name, records, errors):
        start = dict(zip(("ShardIteratorType", "SequenceNumber"), self.checkpoints[name], strict=True))
        while name not in self.finished:
            try:
                iterator = self.streams.get_shard_iterator(StreamArn=self.arn, ShardId=name, **start)["ShardIterator"]
                while iterator:
                    page = self.streams.get_records(ShardIterator=iterator)
                    iterator = page.get("NextShardIterator")
                    if page["Records"]:
                        records += page["Records"]
                        self.checkpoints[name] = ("AFTER_SEQUENCE_NUMBER", records[-1]["dynamodb"]["SequenceNumber"])
                    elif iterator:
                        return
                self.finished.add(name)
            except botocore.exceptions.ClientError as error:
                code = errors[name, self.checkpoints[name]] = error.response["Error"]["Code"]
                assert code in (TRIMMED, NOT_FOUND), error
                start = {"ShardIteratorType": "TRIM_HORIZON"}
                if code == NOT_FOUND:
                    self.finished.add(name)


def wait_until_expired(streams, arn):
    wait_until(lambda: not CheckpointReader(streams, arn).run()[0], "all records have expired", interval=0.3)
