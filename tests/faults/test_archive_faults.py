"""Faults of the archive: a store that is away, fails, is slow or full, or whose answers are cut off; and a folder on a full disk. No
write of clients fails, the lag and the failures are counted, and once the fault is over, recovery goes on and has everything.
"""

import os
import socket
import time

import pytest
from harness import faulty_store, tables
from harness.faulty_store import FaultyStore
from harness.object_store import READER, Folder
from harness.steady_writer import SteadyWriter
from harness.waiting import DEADLINE_S, wait_until

LAG_S = 5.0  # more than a healthy archive of this interval ever has
LONG_S = 600
INTERVAL = {"STATOR_ARCHIVE_INTERVAL": "1"}
RECOVERY = {"PointInTimeRecoveryEnabled": True}
FAULTS = {
    "away": faulty_store.is_away,
    "error-500": faulty_store.answers(500, "InternalError"),
    "error-503": faulty_store.answers(503, "SlowDown"),
    "full": faulty_store.refuses_writes(507, "InsufficientStorage"),
    "cut-off": faulty_store.cuts_answers,
    "slow": faulty_store.is_slow(LAG_S),
}


@pytest.fixture
def faulty(object_store):
    one = FaultyStore(object_store.port)
    yield one
    one.close()


@pytest.fixture
def deaf():
    """An address where nobody listens."""
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{bound.getsockname()[1]}"


def latest(client, table):
    """Up to when the table can be restored; 0: not at all yet."""
    answer = client.describe_continuous_backups(TableName=table)[
        "ContinuousBackupsDescription"
    ]
    moment = answer["PointInTimeRecoveryDescription"].get("LatestRestorableDateTime")
    return moment.timestamp() if moment else 0


def follows(client, table):
    """Waits until the archive has what was written before this call."""
    now = time.time() + 1  # the answer has whole seconds
    wait_until(lambda: latest(client, table) >= now, "the archive follows")


class Written:
    """A table with point-in-time recovery, and a client that writes to it all the time."""

    def __init__(self, server):
        self.server = server
        self.client = server.client()
        self.table = tables.create(self.client)
        self.client.update_continuous_backups(
            TableName=self.table, PointInTimeRecoverySpecification=RECOVERY
        )
        follows(self.client, self.table)
        self.writer = SteadyWriter(
            self.table, [("127.0.0.1", server.port)], rate=50, timeout=DEADLINE_S
        )
        self.writer.start()

    def lags(self, seconds):
        return self.server.metric("stator_archive_lag_seconds") > seconds

    def wait_for_lag(self, long_run):
        """Until changes have waited longer than ever without a fault; in a long run for ten minutes."""
        seconds = LONG_S if long_run else LAG_S
        wait_until(lambda: self.lags(seconds), "the lag shows", seconds + DEADLINE_S)

    def compare(self):
        """Nothing failed, and what is restored has all that was written."""
        self.writer.finish()
        assert self.writer.failures == {}
        assert len(self.writer.acknowledged) == self.writer.sent > 0
        follows(self.client, self.table)
        wait_until(lambda: not self.lags(LAG_S), "nothing lags any more")
        copy = tables.unique_name("copy")
        self.client.restore_table_to_point_in_time(
            SourceTableName=self.table,
            TargetTableName=copy,
            UseLatestRestorableTime=True,
        )
        wait_until(
            lambda: (
                self.client.describe_table(TableName=copy)["Table"]["TableStatus"]
                == "ACTIVE"
            ),
            "it is whole",
        )
        assert {
            item["pk"]["S"] for item in tables.scan_all(self.client, copy)
        } == self.writer.keys()


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("fault", FAULTS)
def test_a_store_that_fails_for_a_while(
    object_store, faulty, own_server, tmp_path, long_run, fault
):
    environment = object_store.bucket().environment(endpoint=faulty.endpoint)
    written = Written(
        own_server(
            data_dir=tmp_path / "data", env={**os.environ, **INTERVAL, **environment}
        )
    )
    failures = written.server.metric("stator_archive_failures_total")
    with faulty.failing(FAULTS[fault]):
        written.wait_for_lag(long_run and fault != "slow")  # A slow store keeps up, so its lag stops growing.
        if fault != "slow":
            counted = lambda: (
                written.server.metric("stator_archive_failures_total") > failures
            )
            wait_until(counted, "failures are counted")
        wait_until(lambda: faulty.failures > 0, "a request meets the fault")
    written.compare()


def test_a_backup_that_failed_first_leaves_one_copy(
    object_store, faulty, own_server, tmp_path
):
    bucket = object_store.bucket()
    environment = bucket.environment(endpoint=faulty.endpoint)
    server = own_server(data_dir=tmp_path / "data", env={**os.environ, **environment})
    client = server.client()
    table = tables.create(client)
    tables.put_many(client, table, [{"pk": {"S": str(n)}} for n in range(100)])
    with faulty.failing(
        faulty_store.refuses_writes(500, "InternalError", of="base.json")
    ):
        arn = client.create_backup(TableName=table, BackupName="nightly")[
            "BackupDetails"
        ]["BackupArn"]
        counted = lambda: server.metric("stator_archive_failures_total") > 0
        wait_until(counted, "the first attempt fails")
        assert any("/items/" in name for name in bucket.names())

    def status():
        answer = client.describe_backup(BackupArn=arn)["BackupDescription"]
        return answer["BackupDetails"]["BackupStatus"]

    wait_until(lambda: status() == "AVAILABLE", "the backup is there")
    assert (
        len({name.split("/items/")[0] for name in bucket.names() if "/items/" in name})
        == 1
    )


def test_an_export_needs_only_the_right_to_put(object_store, faulty, own_server, tmp_path):
    bucket = object_store.bucket()
    environment = bucket.environment(endpoint=faulty.endpoint) | {"STATOR_ARCHIVE": str(tmp_path / "archive")}
    client = own_server(data_dir=tmp_path / "data", env={**os.environ, **environment}).client()
    table = tables.create(client)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification=RECOVERY)
    source = client.describe_table(TableName=table)["Table"]["TableArn"]
    denied = faulty_store.answers(403, "AccessDenied")
    with faulty.failing(lambda handler: handler.reply(200, b"") if handler.command == "PUT" else denied(handler)):
        arn = client.export_table_to_point_in_time(TableArn=source, S3Bucket=bucket.name)["ExportDescription"]["ExportArn"]
        status = lambda: client.describe_export(ExportArn=arn)["ExportDescription"]["ExportStatus"]
        wait_until(lambda: status() != "IN_PROGRESS", "the export has ended")
    assert status() == "COMPLETED"


@pytest.mark.timeout(1800)
def test_a_folder_on_a_full_disk(small_disks, own_server, tmp_path, long_run):
    disk = small_disks("archive-disk", 64)
    archive = Folder(disk.folder / "archive")
    written = Written(
        own_server(
            data_dir=tmp_path / "data",
            env={**os.environ, **INTERVAL, **archive.environment()},
        )
    )
    disk.fill(leave=0)
    written.wait_for_lag(long_run)
    assert "No space left" in written.server.log_path.read_text()
    disk.empty()
    written.compare()


@pytest.mark.parametrize("wrong", ["key", "rights", "bucket", "address"])
def test_a_wrong_setting_is_told_and_harms_no_write(
    object_store, own_server, tmp_path, deaf, wrong
):
    bucket = object_store.bucket()
    environment, told = {
        "key": (bucket.environment(user=("nobody", "nothing")), "InvalidAccessKeyId"),
        "rights": (bucket.environment(user=READER), "AccessDenied"),
        "bucket": (
            bucket.environment() | {"STATOR_ARCHIVE": "s3://no-such-bucket/a"},
            "NoSuchBucket",
        ),
        "address": (
            bucket.environment(endpoint=deaf),
            "cannot be reached",
        ),
    }[wrong]
    server = own_server(
        data_dir=tmp_path / "data", env={**os.environ, **INTERVAL, **environment}
    )
    client = server.client()
    table = tables.create(client)
    if wrong == "rights":  # what else is wrong shows without a backup
        client.update_continuous_backups(
            TableName=table, PointInTimeRecoverySpecification=RECOVERY
        )
    wait_until(
        lambda: server.metric("stator_archive_failures_total") >= 3,
        "failures are counted",
    )
    client.put_item(TableName=table, Item={"pk": {"S": "a"}})
    log = server.log_path.read_text()
    assert told in log and "s3://" in log
    assert server.stop() == 0
