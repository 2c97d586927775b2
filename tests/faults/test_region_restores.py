"""A restore from another region waits while its source is away, and fails with the cause once that is gone for good."""

import os
import subprocess

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.encryption import ENCRYPTED
from harness.owned import ended_after
from harness.regions import EAST, WEST, LocalRegions, items_of
from harness.server import BINARY
from harness.waiting import wait_until

TABLE = "orders"


@pytest.fixture
def started(request, tmp_path):
    """started(nodes) gives two regions. The east has a table with recovery and a backup, whose objects have many pieces."""
    with ended_after(request) as made:

        def start(nodes, *args):
            regions = LocalRegions(tmp_path / "regions", nodes=nodes, args=["--partitions-per-table", "2", *args])
            made.append(regions)
            regions.start()
            east = regions.client(EAST, attempts=5)
            tables.create(east, name=TABLE)
            tables.put_many(east, TABLE, ({"pk": {"S": f"{n}"}, "data": {"B": os.urandom(300_000)}} for n in range(10)))
            east.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
            backup = east.create_backup(TableName=TABLE, BackupName="nightly")["BackupDetails"]["BackupArn"]
            wait_until(lambda: east.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "it is complete")
            return regions, backup

        yield start


def begin_restores(regions, backup):
    """Slowly enough that neither ends before the test has disturbed it. Returns the names of the new tables."""
    regions.run("delay", 300)
    west = regions.client(WEST, attempts=5)
    source = backup.partition("/backup/")[0]
    west.restore_table_to_point_in_time(TargetTableName="latest", SourceTableArn=source, UseLatestRestorableTime=True)
    west.restore_table_from_backup(TargetTableName="copy", BackupArn=backup)
    return "latest", "copy"


def outcome(regions, table):
    """ACTIVE, or why the restore has failed."""
    west = regions.client(WEST, attempts=10)

    def status():
        try:
            return west.describe_table(TableName=table)["Table"]["TableStatus"]
        except ClientError as error:
            return error.response["Error"]["Message"]

    wait_until(lambda: status() != "CREATING", f"the restore of {table} ends")
    return status()


def assert_restored(regions, names):
    regions.run("delay", 0)
    assert [outcome(regions, name) for name in names] == ["ACTIVE"] * len(names)
    expected = items_of(regions.client(EAST, attempts=10), TABLE, ConsistentRead=True)
    assert len(expected) == 10
    assert all(items_of(regions.client(WEST, attempts=10), name, ConsistentRead=True) == expected for name in names)


def test_restores_survive_killed_nodes_and_a_source_node_with_an_old_state(started):
    regions, backup = started(3, *ENCRYPTED)
    east, west = regions.clusters[EAST], regions.clusters[WEST]
    east.kill(3)
    east.leader_of(TABLE)
    names = begin_restores(regions, backup)
    east.kill(1, 2)
    west.kill(west.leader_of("copy"))
    east.restart(3, 2)  # the third lacks the grants
    assert_restored(regions, names)


def test_restores_wait_for_an_archive_that_is_not_mounted(started):
    regions, backup = started(1)
    east = regions.clusters[EAST]
    names = begin_restores(regions, backup)
    east.kill(1)
    archive = next(east.data_dir.glob("**/archive.json")).parent
    away = archive.rename(archive.with_name("unmounted"))
    east.restart(1)
    regions.run("delay", 0)
    log = regions.clusters[WEST].log_path(1)
    wait_until(lambda: "its label archive.json is not there" in log.read_text(), "an attempt fails")
    away.replace(archive)
    assert_restored(regions, names)


def test_restores_fail_once_their_source_is_deleted(started):
    regions, backup = started(1)
    names = begin_restores(regions, backup)
    east = regions.client(EAST)
    east.delete_backup(BackupArn=backup)
    east.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": False})
    for name in names:
        assert "Its restore failed" in outcome(regions, name)


def test_restores_fail_once_their_region_is_removed(started):
    regions, backup = started(1)
    names = begin_restores(regions, backup)
    regions.clusters[EAST].kill(1)
    subprocess.run([BINARY, "region", "remove", EAST, "--force", "--data-dir", regions.clusters[WEST].data_dir], check=True)
    for name in names:
        assert "no longer paired" in outcome(regions, name)
