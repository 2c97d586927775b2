"""A backup, a restore or an export has the moment that it names, or fails. Reading a table ends although writes go on and the store
fails. Neither a forgotten flag nor a snapshot of the data folder costs any history."""

import collections
import os
import shutil
import signal
import threading
import time
from copy import copy as shallow_copy

import pytest
from botocore.exceptions import ClientError
from harness import faulty_store, raw_http, tables
from harness.archive_site import ARN, TABLE, Site, SiteInBucket, stator
from harness.faulty_store import FaultyStore
from harness.waiting import wait_until

# 2.4 MB in the archive's JSON, so four of them fill an object. It ends with a page of one to three, so it holds four to six.
LARGE = {"S": "\x01" * 400_000}


def without_archive(site):
    """Starts the server again with its archive away. Returns the function that brings it back."""
    site.back_up()
    away = site.restart_without_archive()
    return lambda: away.rename(site.archive)


def test_a_backup_names_the_moment_that_it_has(site):
    def named(arn):
        wait_until(lambda: site.backups()[arn] == "AVAILABLE", "the backup is there")
        return site.client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupCreationDateTime"]

    idle = site.client.create_backup(TableName=TABLE, BackupName="idle")["BackupDetails"]
    assert named(idle["BackupArn"]) == idle["BackupCreationDateTime"]

    bring_back = without_archive(site)
    late = site.begin_backup()
    before = time.time()
    site.client.delete_item(TableName=TABLE, Key={"pk": {"S": "a"}})
    after = time.time()
    bring_back()
    assert before <= named(late).timestamp() <= after + 0.001
    assert site.restored(late) == []


@pytest.mark.parametrize("written", [False, True])
def test_the_latest_moment_has_no_later_writes(site, written):
    bring_back = without_archive(site)
    os.makedirs(site.server.data_dir / "s3/bucket")
    site.recover()
    target = site.begin_restore()
    arn = site.client.export_table_to_point_in_time(TableArn=ARN + TABLE, S3Bucket="bucket")["ExportDescription"]["ExportArn"]
    if written:
        site.put("later")
    bring_back()

    def export():
        return site.client.describe_export(ExportArn=arn)["ExportDescription"]

    wait_until(lambda: export()["ExportStatus"] != "IN_PROGRESS", "the export has ended")
    if written:
        assert export()["FailureCode"] == "PointInTimeRecoveryUnavailable"
        with pytest.raises(ClientError, match="the first moment that can be restored"):
            site.keys(target)
    else:
        assert (export()["ItemCount"], site.keys(target)) == (1, ["a"])


def test_an_old_copy_of_the_archive_in_the_default_place_is_not_used(site):
    site.back_up()
    site.server.stop()
    default = site.server.data_dir / "archive"
    shutil.copytree(site.archive, default)
    site.start()
    site.recover()
    second = site.archived()
    site.server.stop()
    flags, site.server.args = site.server.args, site.server.args[2:]
    site.start()
    site.logs("is an older copy or another archive")
    site.put("b")
    site.server.stop()
    site.server.args = flags
    site.start()
    assert (site.restored(second), site.restored()) == (["a"], ["a", "b"])
    assert not (default / "tables").exists() and "new timeline" not in site.server.log_path.read_text()

    site.server.stop()
    site.server.args = flags[2:]
    stator("backup", "init", default)
    site.start()
    assert site.restored() == ["a", "b"]


def test_the_newest_backup_is_chosen_although_it_has_lost_its_entry(site):
    site.back_up()
    site.put("later")
    (site.archive / "backups" / site.back_up().rpartition("/")[2] / "backup.json").unlink()
    assert '"later"' in stator("restore", "--from", site.archive, "--table", TABLE).stdout


def test_writes_that_reach_the_archive_late_cost_no_history(site):
    site.recover()
    site.archived()
    late = {path: path.read_bytes() for pattern in ("tables/*/*/progress.json", "owners/*.json") for path in site.archive.glob(pattern)}
    assert len(late) == 2
    site.put("b")
    second = site.archived()
    # Each start stores a new token, and group 0 remembers the last 16.
    (claim,) = site.archive.glob("owners/*.json")
    for _ in range(17):
        site.server.stop()
        stored = claim.read_bytes()
        site.start()
        wait_until(lambda stored=stored: claim.read_bytes() != stored, "the server claims the archive")
    site.server.stop()
    for path, content in late.items():
        path.write_bytes(content)
    assert '"b"' in stator("restore", "--from", site.archive, "--table", TABLE).stdout

    site.start()
    site.put("c")
    assert (site.restored(second), site.restored()) == (["a", "b"], ["a", "b", "c"])
    assert len(list(site.archive.glob("tables/*/*/progress.json"))) == len(list(site.archive.glob("owners/*.json"))) == 1


def test_timelines_that_wait_for_their_deletion_are_not_restored(site, own_server, tmp_path):
    site.recover()
    site.archived()
    site.server.stop()
    site = Site(own_server, tmp_path, interval=60)  # it deletes nothing for three minutes
    site.recover(on=False)
    site.recover()
    site.restored()
    site.recover(on=False)
    wait_until(lambda: len(list(site.archive.glob("tables/*/*/retired.json"))) == 2, "both timelines are marked")
    assert "has no table" in stator("restore", "--from", site.archive, "--table", TABLE, code=1).stderr
    stator("backup", "verify", site.archive)


def test_a_time_to_live_from_after_the_moment_stays_off(site, own_server):
    site.recover()
    second = site.archived()
    site.client.update_time_to_live(TableName=TABLE, TimeToLiveSpecification={"Enabled": True, "AttributeName": "created"})
    later = site.archived()
    for moment, status in ((second, "DISABLED"), (later, "ENABLED")):
        new = own_server()
        said = stator("restore", "--from", site.archive, "--all", "--at", moment, "--endpoint", new.endpoint).stderr
        assert new.client().describe_time_to_live(TableName=TABLE)["TimeToLiveDescription"]["TimeToLiveStatus"] == status
        assert ("gets no time to live" in said) == (status == "DISABLED")


def test_the_output_of_a_restore_does_not_replace_a_link(site, tmp_path):
    site.back_up()
    (tmp_path / "items").touch()
    (tmp_path / "link").symlink_to(tmp_path / "items")
    stator("restore", "--from", site.archive, "--table", TABLE, "--output", tmp_path / "link")
    assert (tmp_path / "link").is_symlink() and '"a"' in (tmp_path / "items").read_text()


def test_an_override_cannot_give_two_indexes_one_name(site):
    def index(name, *keys):
        schema = [{"AttributeName": key, "KeyType": kind} for key, kind in zip(keys, ("HASH", "RANGE"), strict=False)]
        return [{"IndexName": name, "KeySchema": schema, "Projection": {"ProjectionType": "ALL"}}]

    site.client.create_table(
        TableName="indexed",
        KeySchema=index("", "pk", "sk")[0]["KeySchema"],
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "other")],
        LocalSecondaryIndexes=index("local", "pk", "other"),
        GlobalSecondaryIndexes=index("global", "other"),
        BillingMode="PAY_PER_REQUEST",
    )
    assert site.keys("indexed") == []
    arn = site.client.create_backup(TableName="indexed", BackupName="nightly")["BackupDetails"]["BackupArn"]
    wait_until(lambda: site.backups()[arn] == "AVAILABLE", "the backup is there")
    with pytest.raises(ClientError, match="Duplicate index name: local"):
        site.client.restore_table_from_backup(TargetTableName="copy", BackupArn=arn, GlobalSecondaryIndexOverride=index("local", "other"))


def test_a_folder_that_is_put_back_has_a_gap_although_the_other_history_is_gone(site, tmp_path):
    site.recover()
    site.archived()
    site.server.stop()
    shutil.copytree(site.server.data_dir, tmp_path / "copy")
    site.start()
    site.put("undone")
    second = site.archived()
    site.recover(on=False)
    wait_until(lambda: not site.objects("tables/"), "the history is deleted")
    site.server.stop()
    shutil.rmtree(site.server.data_dir)
    (tmp_path / "copy").rename(site.server.data_dir)
    site.start()
    assert site.restored() == ["a"]
    assert tables.refusal(site.begin_restore, second)[0] == "InvalidRestoreTimeException"


def test_a_snapshot_of_a_running_server_deletes_nothing_of_it(site, own_server, tmp_path):
    site.recover()
    arn, second = site.back_up(), site.archived()
    # The original stays paused until the copy has claimed the archive, as if its interval were long.
    os.kill(site.server.pid, signal.SIGSTOP)
    try:
        shutil.copytree(site.server.data_dir, tmp_path / "snapshot")
        (claim,) = site.archive.glob("owners/*.json")
        stored = claim.read_bytes()
        copy = Site(own_server, tmp_path, "snapshot", interval=3)
        copy.client.delete_backup(BackupArn=arn)
        copy.recover(False)
        wait_until(lambda: claim.read_bytes() != stored, "the copy claims the archive")
    finally:
        os.kill(site.server.pid, signal.SIGCONT)
    copy.logs("stays: it is not this cluster's alone")
    assert site.restored(arn) == site.restored(second) == ["a"]


class SiteWithLargeItems(SiteInBucket):
    """Its table has one item collection."""

    def __init__(self, own_server, object_store, folder):
        super().__init__(own_server, FaultyStore(object_store.port), object_store.bucket(), folder / "data")
        self.items = 0
        tables.create(self.client, name=TABLE, sort_key=True)

    def append(self, count):
        for _ in range(count):
            self.client.put_item(TableName=TABLE, Item={"pk": {"S": "log"}, "sk": {"S": f"{self.items:04}"}, "text": LARGE})
            self.items += 1


@pytest.fixture
def in_bucket(request, monkeypatch, own_server, object_store, tmp_path):
    """The fixture's parameter, if there is one, is the server's memory."""
    if memory := getattr(request, "param", None):
        monkeypatch.setenv("STATOR_MEMORY", memory)
    one = SiteWithLargeItems(own_server, object_store, tmp_path)
    yield one
    one.store.close()


def stores_lines(handler):
    return handler.command == "PUT" and handler.path.endswith(".jsonl.zst")


def test_a_backup_ends_although_writes_outpace_the_store(in_bucket):
    in_bucket.append(7)  # two objects, and the second one is not full

    def slower_than_the_writer(handler):
        if stores_lines(handler):
            in_bucket.append(7)
        handler.reply(*handler.forward())

    with in_bucket.store.failing(slower_than_the_writer):
        arn = in_bucket.back_up()
    # Seven that were there, and those of the one object that was stored before the last item was read.
    assert len(in_bucket.restored(arn)) == 14


def test_jobs_continue_behind_the_last_object_that_was_stored(in_bucket):
    puts = collections.Counter()

    def takes_every_other_object(handler):
        kind = next((part for part in ("/backups/", "/bases/", "/changes/") if part in handler.path), None)
        puts[kind] += stores_lines(handler)
        if stores_lines(handler) and puts[kind] % 2 == 0:
            faulty_store.answers(403, "AccessDenied")(handler)
        else:
            handler.reply(*handler.forward())

    in_bucket.append(7)
    with in_bucket.store.failing(takes_every_other_object):
        in_bucket.recover()
        arn = in_bucket.back_up()
        in_bucket.archived()
    with in_bucket.store.failing(faulty_store.refuses_writes(403, "AccessDenied", of=".jsonl.zst")):
        in_bucket.append(7)
    with in_bucket.store.failing(takes_every_other_object):
        in_bucket.archived()
    assert min(puts[kind] for kind in ("/backups/", "/bases/", "/changes/")) >= 2
    assert (len(in_bucket.restored(arn)), len(in_bucket.restored())) == (7, 14)


def test_a_deleted_table_keeps_its_history_until_its_last_backup_is_complete(in_bucket, long_run):
    deleted, refused = [], []

    def refuses_backups(handler, full=False):
        """The first refusal says that the store is full."""
        if handler.command == "DELETE" and "/changes/" in handler.path:
            deleted.append(handler.path)
        if handler.command != "PUT" or "/backups/" not in handler.path:
            return handler.reply(*handler.forward())
        refused.append(handler.path)
        error = (507, "XMinioStorageFull") if full or len(refused) == 1 else (403, "AccessDenied")
        return faulty_store.answers(*error)(handler)

    in_bucket.recover()
    in_bucket.archived()
    in_bucket.append(1)
    in_bucket.archived()
    with in_bucket.store.failing(refuses_backups):
        in_bucket.client.delete_table(TableName=TABLE)
        # A timeline that is given up later shows that the server has got round to deleting.
        tables.create(in_bucket.client, name=TABLE, sort_key=True)
        in_bucket.recover()
        in_bucket.archived()
        in_bucket.append(1)
        in_bucket.archived()
        uuid = in_bucket.client.describe_table(TableName=TABLE)["Table"]["TableId"]
        in_bucket.recover(on=False)
        wait_until(lambda: any(uuid in path for path in deleted), "the second table's history is deleted")
        assert all(uuid in path for path in deleted)

    if long_run:
        with in_bucket.store.failing(lambda handler: refuses_backups(handler, full=True)):
            wait_until(lambda: any(uuid not in path for path in deleted), "the first table's history makes room")


def last_backups(site):
    return {one["BackupArn"]: one["BackupStatus"] for one in site.client.list_backups(BackupType="SYSTEM")["BackupSummaries"]}


def test_only_its_arn_cancels_a_last_backup_that_cannot_be_stored(in_bucket):
    def cancel(name, code=0):
        return stator("backup", "cancel", name, "--endpoint", in_bucket.server.endpoint, code=code).stdout

    def delete_with_recovery():
        before = set(last_backups(in_bucket))
        in_bucket.append(1)
        in_bucket.recover()
        in_bucket.client.delete_table(TableName=TABLE)
        wait_until(lambda: TABLE not in in_bucket.client.list_tables()["TableNames"], "the table is gone")
        (arn,) = set(last_backups(in_bucket)) - before
        return arn

    with in_bucket.store.failing(faulty_store.refuses_writes(507, "XMinioStorageFull", of="/backups/")):
        kept = delete_with_recovery()
        tables.create(in_bucket.client, name=TABLE, sort_key=True)
        cancelled = delete_with_recovery()
        cancel(TABLE, code=1)
        assert cancel(cancelled) == "jobs cancelled: 1\n"
        in_bucket.logs(f"the last backup of deleted table {TABLE} was given up")
        assert last_backups(in_bucket) == {kept: "CREATING"}
    wait_until(lambda: last_backups(in_bucket) == {kept: "AVAILABLE"}, "the other one is complete")
    assert cancel(kept) == "jobs cancelled: 0\n"
    assert in_bucket.restored(kept) == ["log"]


def test_a_store_that_takes_objects_between_its_refusals_is_not_full(in_bucket, long_run):
    """The pauses after eight refusals add up to more than the minute after which an archive counts as full."""
    objects, early_deletions = [], []

    def refuses_every_other_object(handler):
        # A visit that is still running when the table is deleted replaces the numbered copy of its progress.
        is_history = "/tables/" in handler.path and "/progress/" not in handler.path
        if handler.command == "DELETE" and is_history and "CREATING" in last_backups(in_bucket).values():
            early_deletions.append(handler.path)
        if stores_lines(handler) and "/backups/" in handler.path:
            objects.append(handler.path)
            if len(objects) % 2 == 1:
                return faulty_store.answers(507, "XMinioStorageFull")(handler)
        return handler.reply(*handler.forward())

    in_bucket.append(32 if long_run else 5)
    in_bucket.recover()
    in_bucket.archived()
    with in_bucket.store.failing(refuses_every_other_object):
        in_bucket.client.delete_table(TableName=TABLE)
        wait_until(lambda: list(last_backups(in_bucket).values()) == ["AVAILABLE"], "the backup is complete", seconds=300)
    assert early_deletions == []


@pytest.mark.parametrize("lost", ["/items/", "/changes/", "/base.json"])
def test_a_backup_is_whole_although_its_objects_were_deleted_meanwhile(in_bucket, lost):
    stored = []

    def loses_the_first_object(handler):
        if stores_lines(handler) and in_bucket.items == 1:
            in_bucket.append(1)  # so that the backup has changes
        if handler.command == "PUT" and lost in handler.path:
            stored.append(handler.path)
            if len(stored) == 1:
                return handler.reply(200, b"")
        return handler.reply(*handler.forward())

    in_bucket.append(1)
    with in_bucket.store.failing(loses_the_first_object):
        begun = in_bucket.client.create_backup(TableName=TABLE, BackupName="nightly")["BackupDetails"]
        arn = begun["BackupArn"]
        wait_until(lambda: in_bucket.backups()[arn] == "AVAILABLE", "the backup is there")
    assert stored
    # A manifest can be stored again without reading the table, so that backup keeps the moment of its request.
    moment = in_bucket.client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupCreationDateTime"]
    expected = (False, ["log"]) if lost == "/base.json" else (True, ["log", "log"])
    assert (moment > begun["BackupCreationDateTime"], in_bucket.restored(arn)) == expected


def test_an_entry_that_arrives_after_its_backup_was_cancelled_is_deleted(in_bucket):
    held, deleted = [], []

    def holds_the_entry(handler):
        if handler.command == "PUT" and handler.path.endswith("/backup.json"):
            held.append(shallow_copy(handler))
            return faulty_store.answers(403, "AccessDenied")(handler)
        handler.reply(*handler.forward())
        return deleted.append(handler.path) if handler.command == "DELETE" else None

    in_bucket.append(1)
    with in_bucket.store.failing(holds_the_entry):
        arn = in_bucket.begin_backup()
        wait_until(lambda: held, "the entry is on its way")
        stator("backup", "cancel", arn, "--endpoint", in_bucket.server.endpoint)
        wait_until(lambda: any(path.endswith("/base.json") for path in deleted), "the backup's objects are deleted")
        assert held[0].forward()[0] == 200
        wait_until(lambda: any(path.endswith("/backup.json") for path in deleted), "the entry is deleted too")


def test_the_first_items_are_read_although_writes_outpace_the_store(in_bucket):
    """Each object takes longer than a turn, and clients write more meanwhile than it holds."""
    in_bucket.append(13)
    stored = []

    def slower_than_the_writer(handler):
        if stores_lines(handler) and "/bases/" in handler.path:
            until = time.monotonic() + 1
            in_bucket.append(7)
            wait_until(lambda: time.monotonic() > until, "the turn is over")
        if stores_lines(handler):
            stored.append("items" if "/bases/" in handler.path else "changes")
        handler.reply(*handler.forward())

    with in_bucket.store.failing(slower_than_the_writer):
        in_bucket.recover()
        in_bucket.logs(f"the items of table {TABLE} were read")
    assert stored[:3] == ["items"] * 3


@pytest.mark.parametrize("in_bucket", ["2GB"], indirect=True)  # with 1GB, a node visits only six tables at once
def test_tables_whose_items_are_being_read_take_turns_with_the_others(in_bucket):
    """Eight tables occupy all threads with their first objects, and their second ones are never stored."""
    reading, first, second = set(), threading.Event(), threading.Event()
    names = [tables.create(in_bucket.client) for _ in range(8)]

    def holds_items(handler):
        if stores_lines(handler) and "/bases/" in handler.path and not first.is_set():
            reading.add(handler.path)
            first.wait()
        elif stores_lines(handler) and handler.path.endswith("2.jsonl.zst") and "/bases/" in handler.path:
            second.wait()
        handler.reply(*handler.forward())

    def has_waited():
        """For longer than a turn, with its job in the queue."""
        jobs = raw_http.request(in_bucket.server.admin_port, "GET", "/jobs", None, {}).json()["jobs"]
        queued = any(job["kind"] == "recovery" and job.get("table") == TABLE for job in jobs)
        return queued and time.monotonic() > turns_end

    with in_bucket.store.failing(holds_items):
        try:
            for name in names:
                tables.put_many(in_bucket.client, name, [{"pk": {"S": str(number)}, "text": LARGE} for number in range(5)])
            for name in names:
                in_bucket.client.update_continuous_backups(
                    TableName=name, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True}
                )
            wait_until(lambda: len(reading) == len(names), "the items are being read")
            turns_end = time.monotonic() + 1
            in_bucket.recover()
            wait_until(has_waited, "the small table waits")
            first.set()
            in_bucket.logs(f"the items of table {TABLE} were read")
        finally:
            first.set()
            second.set()
