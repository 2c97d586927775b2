"""Backups and recovery to a point in time, while writers go on and a leader is killed: what is restored is a state that the
history allows."""

import os
import random
import subprocess
import time

import pytest
from harness import tables
from harness.server import BINARY
from harness.waiting import wait_until
from harness.writers_in_order import WritersInOrder


def recovery_of(client, table):
    described = client.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]
    return described["PointInTimeRecoveryDescription"]


def latest(client, table):
    time_of = recovery_of(client, table).get("LatestRestorableDateTime")
    return time_of.timestamp() if time_of else 0


def is_available(client, backup):
    return client.describe_backup(BackupArn=backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE"


def restored(client, target):
    """The items of a table that is being restored, once it is whole."""
    wait_until(lambda: client.describe_table(TableName=target)["Table"]["TableStatus"] == "ACTIVE", f"{target} is whole")
    return tables.scan_all(client, target, ConsistentRead=True)


@pytest.mark.timeout(600)
def test_restored_moments_are_states_that_the_history_allows(own_cluster, long_run, progress):
    cluster = own_cluster(args=["--partitions-per-table", "2"], env={**os.environ, "STATOR_ARCHIVE_INTERVAL": "1"})
    client = cluster.client(attempts=8)
    table = tables.create(client)
    client.update_continuous_backups(
        TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True}
    )
    with WritersInOrder(cluster, table, seed=1).running() as writers:
        first = lambda: recovery_of(client, table)["EarliestRestorableDateTime"].timestamp()
        wait_until(lambda: latest(client, table) > first(), "the items were read once")
        begun = latest(client, table)
        backups = []
        for round_number in range(10 if long_run else 1):
            backups.append(client.create_backup(TableName=table, BackupName="under-way")["BackupDetails"]["BackupArn"])
            leader = cluster.leader_of(table)
            cluster.kill(leader)
            time.sleep(1)
            if round_number % 2 == 0:
                client = cluster.client(1 + leader % 3, attempts=8)
                cluster.run("split", table, code=None)
            cluster.restart(leader)
        ended = time.time()
        wait_until(lambda: latest(client, table) > ended, "the archive follows")
    draw = random.Random(7)
    moments = [draw.randint(int(begun) + 1, int(ended)) for _ in range(50 if long_run else 3)]
    for number, moment in enumerate(moments):
        client.restore_table_to_point_in_time(
            SourceTableName=table, TargetTableName=f"then-{number}", RestoreDateTime=moment
        )
    for number, moment in enumerate(moments):
        writers.check_restored(restored(client, f"then-{number}"), moment)
    for number, arn in enumerate(backups):
        wait_until(lambda arn=arn: is_available(client, arn), "the backup is complete")
        client.restore_table_from_backup(TargetTableName=f"backup-{number}", BackupArn=arn)
        writers.check_restored(restored(client, f"backup-{number}"))
    checked = subprocess.run([BINARY, "backup", "verify", cluster.data_dir / "archive"], check=False, capture_output=True, text=True)
    assert checked.returncode == 0, checked.stdout
    progress(f"{sum(map(len, writers.histories))} writes; {len(moments)} moments and {len(backups)} backups restored")
