"""The archive on ordinary days: a clean stop, a table that is idle or seldom written, a repair, and folder markers in a bucket."""

import contextlib
import json
import os
import re
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import unquote

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from harness import raw_http, tables
from harness.archive_site import TABLE, Site, SiteInBucket, stator
from harness.commands import run
from harness.encryption import KEY_FILE, MASTER_KEY
from harness.faulty_store import FaultyStore
from harness.file_damage import garble
from harness.mock_aws import MockAws, error
from harness.repair import repair
from harness.waiting import wait_until
from harness.wall_clock import WallClock

DAY_S = 86_400
MOCK_ARCHIVE = "s3://backups/a"


@pytest.fixture
def aws(monkeypatch):
    with contextlib.closing(MockAws()) as mock:
        for name, value in {"AWS_ENDPOINT_URL_S3": mock.endpoint, "AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any"}.items():
            monkeypatch.setenv(name, value)
        yield mock


def stored(aws, suffix):
    return [name for name in list(aws.objects) if name.endswith(suffix)]


def archived_keys(archive, *words, table=TABLE):
    done = run("restore", "--from", archive, "--table", table, *map(str, words))
    assert done.returncode == 0, done.stdout
    return sorted(json.loads(line)["Item"]["pk"]["S"] for line in done.stdout.splitlines() if line.startswith("{"))


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_clean_stop_archives_the_last_writes(own_server, own_cluster, tmp_path, nodes):
    archive = tmp_path / "archive"
    args = ["--archive", str(archive), "--archive-interval", "3600"]
    server = own_server(data_dir=tmp_path / "data", args=args) if nodes == 1 else own_cluster(args=args)
    client = server.client(attempts=8)
    names = [tables.create(client) for _ in range(3)]
    for name in names:
        client.update_continuous_backups(TableName=name, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    wait_until(lambda: run("backup", "verify", archive).stdout.count("to any moment") == len(names), "all histories have begun")
    writer, acknowledged = server.client(attempts=1), {name: set() for name in names}

    def write(key):
        for name in names:
            with contextlib.suppress(BotoCoreError, ClientError):
                writer.put_item(TableName=name, Item={"pk": {"S": key}})
                acknowledged[name].add(key)

    wait_until(lambda: write("first") or all(acknowledged.values()), "each table has an item")
    with ThreadPoolExecutor() as pool:
        stopped = pool.submit(server.stop)
        wait_until(lambda: write(str(time.monotonic())) or stopped.done(), "the nodes have stopped")
        stopped.result()
    # A node that still serves a write during the stop may be left without a majority to archive it. It must then say so.
    logs = server.data_dir.glob("node-*/stator.log")
    has_warned = any("it may lack the last changes" in log.read_text() for log in logs)
    for name in names:
        assert ({"first"} if has_warned else acknowledged[name]) <= set(archived_keys(archive, table=name))


def test_a_stop_without_the_archive_ends_and_says_what_is_missing(site):
    site.recover()
    site.archived()
    site.restart_without_archive()
    assert site.server.stop() == 0
    site.logs(f"keep the data folder tables=1 oldest={TABLE}")


def test_commands_take_printed_times_and_refuse_empty_ones(site):
    site.recover()
    site.archived()
    for printed in re.search(r"from (\S+) to (\S+)", stator("backup", "verify", site.archive).stdout).groups():
        assert archived_keys(site.archive, "--at", printed) == ["a"]
    for words in (
        ["restore", "--from", site.archive, "--table", TABLE, "--at"],
        ["backup", "restore", TABLE, "copy", "--at"],
        ["stream", "tail", TABLE, "--from"],
        ["stream", "consume", TABLE, "--group", "g", "--exec", "true", "--from"],
        ["stream", "groups", "rewind", TABLE, "g", "--to"],
        ["trigger", "create", TABLE, "--exec", "true", "--from"],
    ):
        assert "a time" in stator(*words, "", "--endpoint", site.server.endpoint, code=2).stderr


def test_a_deleted_item_leaves_the_history_of_a_quiet_table(own_server, tmp_path):
    clock = WallClock(tmp_path, 1)
    site = Site(lambda **options: own_server(env={**os.environ, **clock.environment()}, **options), tmp_path).with_table()
    site.put("erased")
    one_day = {"PointInTimeRecoveryEnabled": True, "RecoveryPeriodInDays": 1}
    site.client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification=one_day)
    site.archived()
    site.client.delete_item(TableName=TABLE, Key={"pk": {"S": "erased"}})
    site.archived()
    old = [path for path in site.objects("tables/") if path.suffix == ".zst"]
    clock.set(f"+{3 * DAY_S}")
    wait_until(lambda: not any(path.exists() for path in old), "the first day's objects are gone")
    assert site.restored() == ["a"]
    assert len(list(site.archive.glob("tables/*/*/bases/*/base.json"))) == 1


@pytest.mark.parametrize("days", [1, 35])
def test_a_deleted_table_keeps_its_history_within_its_period(own_server, tmp_path, days):
    """The history used to go as soon as the final backup was complete, which has the mistake that the user wants to undo."""
    clock = WallClock(tmp_path, 1)
    site = Site(lambda **options: own_server(env={**os.environ, **clock.environment()}, **options), tmp_path).with_table()
    period = {"PointInTimeRecoveryEnabled": True, "RecoveryPeriodInDays": days}
    site.client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification=period)
    before = site.archived()
    site.put("mistake")
    site.client.delete_table(TableName=TABLE)
    site.logs(f"table {TABLE} was backed up")
    # Once a backup that is deleted later has gone, the history has had its turn too.
    tables.create(site.client, name="other")
    arn = site.client.create_backup(TableName="other", BackupName="one")["BackupDetails"]["BackupArn"]
    wait_until(lambda: site.backups()[arn] == "AVAILABLE", "the backup is there")
    site.client.delete_backup(BackupArn=arn)
    wait_until(lambda: not site.objects(f"backups/{arn.rpartition('/')[2]}"), "the backup is gone")

    server = ["--endpoint", site.server.endpoint]
    advice = stator("backup", "restore", TABLE, TABLE, "--at", before, *server, code=1).stderr
    stator(*re.search(r"`stator (restore .*?)`", advice)[1].replace("ARCHIVE", str(site.archive)).split(), *server)
    assert site.keys(TABLE) == ["a"]
    site.client.delete_table(TableName=TABLE)
    everything = ["restore", "--from", site.archive, "--all", "--at", before, *server]
    stator(*everything, *re.search(r"give (--id \S+)", stator(*everything, code=1).stderr)[1].split())
    assert site.keys(TABLE) == ["a"]
    site.client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": False})
    site.server.stop()
    clock.set(f"+{days * DAY_S + (7200 if days == 1 else 60)}")
    site.start()
    wait_until(lambda: not site.objects("tables/"), "the history is gone")
    assert len(site.client.list_backups(BackupType="SYSTEM")["BackupSummaries"]) == (days == 1)


def test_old_history_expires_while_new_changes_do_not_fit(own_server, aws, tmp_path):
    clock = WallClock(tmp_path, 1)
    environment = {**os.environ, **clock.environment()}
    site = Site(lambda **options: own_server(env=environment, **options), tmp_path, args=["--archive", MOCK_ARCHIVE]).with_table()
    three_days = {"PointInTimeRecoveryEnabled": True, "RecoveryPeriodInDays": 3}
    site.client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification=three_days)
    site.archived()
    [old] = stored(aws, "base.json")
    site.put("b")
    site.archived()
    clock.set(f"+{3 * DAY_S - 3600}")
    wait_until(lambda: len(stored(aws, "base.json")) == 2, "the table is copied again")
    copied = site.recovery()["LatestRestorableDateTime"]
    wait_until(lambda: (site.recovery()["LatestRestorableDateTime"] - copied).total_seconds() > 1, "the copy is on record")
    aws.refuse = lambda method, name: error(403, "QuotaExceeded") if method == "PUT" and name.endswith(".zst") else None
    site.put("unarchived")
    site.logs("QuotaExceeded")
    clock.set(f"+{3 * DAY_S + 3 * 3600}")
    wait_until(lambda: old not in aws.objects, "the first copy is gone")
    assert archived_keys(MOCK_ARCHIVE) == ["a", "b"]


def test_an_idle_table_is_copied_into_an_archive_that_was_started_again(own_server, aws, tmp_path):
    site = Site(own_server, tmp_path, args=["--archive", MOCK_ARCHIVE]).with_table()
    site.recover()
    wait_until(lambda: stored(aws, "idle.json"), "the table is idle")
    assert run("backup", "init", "s3://new/a").returncode == 0
    label, respond = aws.objects["new/a/archive.json"], aws.s3

    def replace_archive(key, method, target, body):
        # A claim begins with this listing, so the archive changes between two claims, and no request fails.
        if unquote(target).endswith("prefix=a/owners/") and "new/a/archive.json" in aws.objects:
            [mark] = stored(aws, "idle.json")  # The server stores marks without a check, so one can reach the new archive.
            aws.objects = {"backups/a/archive.json": label, mark: aws.objects[mark]}
        return respond(key, method, target, body)

    aws.s3 = replace_archive
    wait_until(lambda: "new/a/archive.json" not in aws.objects and stored(aws, "base.json"), "the table is copied again")
    site.archived()
    assert archived_keys(MOCK_ARCHIVE) == ["a"]


def test_a_timeline_is_retired_although_recovery_goes_off_and_on_during_a_visit(own_server, aws, tmp_path):
    site = Site(own_server, tmp_path, args=["--archive", MOCK_ARCHIVE], interval=600).with_table()
    site.recover()
    assert site.restored() == ["a"]
    site.server.stop()
    held, released = threading.Event(), threading.Event()

    def hold_progress(method, name):
        if method == "PUT" and name.endswith("/progress.json"):
            held.set()
            released.wait()

    def jobs(kind):
        return [job for job in raw_http.request(site.server.admin_port, "GET", "/jobs", None, {}).json()["jobs"] if job["kind"] == kind]

    aws.refuse = hold_progress
    try:
        site.start()  # For three intervals after a restart, timelines are marked as retired instead of being deleted.
        wait_until(held.is_set, "the first visit stores its progress")
        site.recover(on=False)
        site.recover()
        plans = jobs("backup_plan")[0]["steps"]
        wait_until(lambda: jobs("backup_plan")[0]["steps"] > plans + 2, "the planner has seen the new timeline")
        # A mark that is stored now refers to the previous progress, so the held write would void it.
        wait_until(lambda: stored(aws, "retired.json") or not jobs("timeline_deletion"), "no mark is about to be stored")
    finally:
        released.set()
    wait_until(lambda: stored(aws, "retired.json"), "the first timeline is marked")
    assert site.restored() == ["a"]
    site.recover(on=False)
    wait_until(lambda: len(stored(aws, "retired.json")) == 2, "both timelines are marked")
    assert "has no table" in run("restore", "--from", MOCK_ARCHIVE, "--table", TABLE).stdout


@pytest.mark.parametrize("encrypted", ["off", "on"])
def test_an_idle_table_costs_one_request_in_an_interval(own_server, object_store, tmp_path, monkeypatch, encrypted):
    bucket, requests = object_store.bucket(), []
    for name, value in {**bucket.environment(), "STATOR_ENCRYPT_DATA": encrypted, "STATOR_MASTER_KEY": f"file:{KEY_FILE}"}.items():
        monkeypatch.setenv(name, value)
    key = MASTER_KEY if encrypted == "on" else []

    def count(handler):
        if "tables" in handler.path:
            requests.append((handler.command, handler.path.rpartition("/")[2]))
        handler.reply(*handler.forward())

    with contextlib.closing(FaultyStore(object_store.port)) as store, store.failing(count):
        site = SiteInBucket(own_server, store, bucket, tmp_path / "data").with_table()
        site.recover()
        wait_until(lambda: requests[-3:] == [("PUT", "idle.json")] * 3, "visits only store a mark")
        idle = site.archived()
        assert archived_keys(bucket.archive, *key, "--at", idle) == site.restored(idle) == ["a"]
        wait_until(lambda: requests[-1] == ("PUT", "idle.json"), "the table is idle again")
        site.put("b")
        written = site.archived()
        site.server.kill()
    assert archived_keys(bucket.archive, *key, "--at", written) == ["a", "b"]

    def with_markers(handler):
        status, body = handler.forward()
        if listed := re.search(rb"<Prefix>([^<]*/(?:owners|keys|tables|backups)/)</Prefix>", body):
            markers = b"".join(b"<Contents><Key>%s%s</Key></Contents>" % (listed[1], name) for name in (b"", b"0/", b"0/0/"))
            body = body.replace(listed[0], listed[0] + markers)
        handler.reply(status, body)

    with contextlib.closing(FaultyStore(object_store.port)) as store, store.failing(with_markers):
        verified = run("backup", "verify", bucket.archive, *key, "--s3-endpoint", store.endpoint)
    assert (verified.returncode, verified.stdout) == (0, run("backup", "verify", bucket.archive, *key).stdout)


@pytest.mark.parametrize("copied", [False, True])
def test_a_repaired_folder_continues_its_history_unless_it_is_a_copy(site, tmp_path, copied):
    site.recover()
    site.put(*map(str, range(200)))
    before = site.archived()
    site.server.stop()
    folder = site.server.data_dir
    if copied:
        shutil.copytree(folder, tmp_path / "copy")
        site.start()
        site.archived()
        site.server.stop()
        shutil.rmtree(folder)
        (tmp_path / "copy").rename(folder)
    garble(max(folder.glob("stores/0/items-3/*.ldb")), 10, 100)
    stopped = time.time()
    assert repair(folder, "--yes").returncode == 0
    site.start()
    site.archived()
    site.put("later")
    site.server.stop()
    source = ["restore", "--from", site.archive, "--table", TABLE]
    assert "--id" in stator(*source, code=1).stderr if copied else "later" in archived_keys(site.archive)
    assert len(archived_keys(site.archive, "--at", before)) == 201
    assert "choose a time" in stator(*source, "--at", stopped, code=1).stderr, "the repaired state is dated before the repair"
