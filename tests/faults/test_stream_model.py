"""An outside reader gets every record that has not expired, in order for each key, and an error exactly when it has missed one.

A seed orders the writes, quiet periods, splits, failovers, restarts and lost folders. The model is the list of unread writes.
"""

import random
import shutil
import time

import pytest
from harness import tables
from harness.checkpoint_reader import (
    NOT_FOUND,
    TRIMMED,
    CheckpointReader,
    wait_until_expired,
)
from harness.waiting import during

RETENTION_S = 3


class Model:
    def __init__(self, cluster, draw):
        self.cluster, self.draw = cluster, draw
        self.client, self.streams = cluster.client(attempts=20), cluster.streams(attempts=20)
        self.table = tables.create(self.client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
        self.arn = self.client.describe_table(TableName=self.table)["Table"]["LatestStreamArn"]
        self.reader = CheckpointReader(self.streams, self.arn)
        self.version = 0
        self.unread = {}  # by key and version: the time before the write
        self.newest = {}  # by key: the last version that was read
        self.refused = set()  # a checkpoint before a gap is refused until the shard has another record

    def write(self):
        self.version += 1
        count = 16 if self.version == 1 else self.draw.choice([1, 5, 16])  # a partition with one item cannot be split
        keys = self.draw.sample("abcdefghijklmnop", count)
        self.unread |= {(key, self.version): time.time() for key in keys}
        tables.put_many(self.client, self.table, [{"pk": {"S": key}, "version": {"N": str(self.version)}} for key in keys])

    def write_until_shards_close(self):
        for _ in during(RETENTION_S / 4, 0.03):
            self.write()

    def read(self):
        records, errors = self.reader.run()
        unread, self.unread = self.unread, {}
        expired = {write for write, at in unread.items() if at + RETENTION_S < time.time()}
        for image in (record["dynamodb"]["NewImage"] for record in records):
            key, version = image["pk"]["S"], int(image["version"]["N"])
            assert version > self.newest.get(key, 0), "a record is repeated or out of order"
            self.newest[key] = version
            unread.pop((key, version), None)
        assert set(unread) <= expired, "a record within the retention is missing"
        assert errors or not unread, "records were skipped without an error"
        codes = {code for checkpoint, code in errors.items() if checkpoint not in self.refused}
        assert TRIMMED not in codes or unread, f"nothing was missed: {errors}"
        # A shard goes when a later record passes the retention, which is a moment before that record's file is deleted.
        assert NOT_FOUND not in codes or expired, f"nothing unread has expired: {errors}"
        self.refused |= set(errors)

    def short_quiet(self):
        for _ in during(RETENTION_S / 4, 0.2):
            self.read()

    def long_quiet(self):
        for _ in during(RETENTION_S, 0.5):  # so that closed shards pass the retention too
            wait_until_expired(self.streams, self.arn)

    def split(self):
        self.cluster.run("split", self.table)

    def failover(self):
        leader = self.cluster.leader_of(self.table)
        self.cluster.kill(leader)
        self.cluster.restart(leader)
        self.cluster.wait_until_whole()

    def restart(self):
        self.cluster.kill(*self.cluster.numbers)
        self.cluster.restart(*self.cluster.numbers)
        self.cluster.wait_until_whole()

    def replace_folders(self):
        """Afterwards every replica has come from a snapshot."""
        for number in self.cluster.numbers:
            self.cluster.kill(number)
            shutil.rmtree(self.cluster.node_folder(number))
            self.cluster.restart(number)
            self.cluster.wait_until_whole()


@pytest.mark.timeout(1800)
def test_a_reader_with_checkpoints(own_cluster, long_run, fault_seed):
    draw = random.Random(fault_seed)
    model = Model(own_cluster(args=["--stream-retention", str(RETENTION_S), "--partitions-per-table", "1"]), draw)
    faults = [model.split, model.failover, model.restart, *([model.replace_folders] if long_run else [])]
    for _ in range(3 if long_run else 1):
        # Each round has every fault, and one absence in which records expire unread.
        absences = [[fault, model.long_quiet] for fault in faults] + [[model.write, model.long_quiet, model.write]]
        for absence in draw.sample(absences, len(absences)):
            present = [draw.choice([model.write, model.write_until_shards_close]), draw.choice([model.read, model.short_quiet])]
            for step in [*present, *draw.sample(absence, len(absence)), *draw.choice([[], [model.write]]), model.read]:
                print(step.__name__)
                step()
