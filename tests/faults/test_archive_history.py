"""An archive that is absent, damaged, encrypted, written by another copy of the data folder, or all that is left of a cluster: each
restore gives what the table held, or says why it cannot."""

import concurrent.futures
import json
import os
import shutil
import time

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.access import Access, allow
from harness.archive_site import ARN, TABLE, Site, stator
from harness.encryption import ENCRYPTED, MASTER_KEY
from harness.files import content, files_in
from harness.nodes import Place
from harness.waiting import wait_until


def index(name, *keys):
    schema = [{"AttributeName": key, "KeyType": kind} for key, kind in zip(keys, ("HASH", "RANGE"), strict=False)]
    return {"IndexName": name, "KeySchema": schema, "Projection": {"ProjectionType": "ALL"}}


def pair(key):
    return key["AccessKeyId"], key["SecretAccessKey"]


def test_recovery_is_usable_at_once_and_up_to_now(site):
    site.recover()
    assert {"EarliestRestorableDateTime", "LatestRestorableDateTime"} <= set(site.recovery())
    first = site.begin_restore(int(time.time()))
    assert site.restored() == site.keys(first) == ["a"]
    site.put("b")
    assert site.restored() == ["a", "b"]
    future = tables.refusal(site.begin_restore, int(time.time()) + 60)
    assert future[0] == "InvalidRestoreTimeException"


def test_a_failed_restore_leaves_its_reason(site):
    arn = site.back_up()
    (manifest,) = site.archive.glob("backups/*/*/base.json")
    manifest.write_bytes(manifest.read_bytes().replace(b'"Items"', b'"Htems"'))
    with pytest.raises(ClientError, match=r"ResourceNotFound.*Its restore failed at .*damaged.*base\.json"):
        site.restored(arn)


def test_an_absent_archive_is_waited_for(site):
    site.recover()
    second = site.archived()
    away = site.restart_without_archive()
    site.put("b")
    arn, target = site.begin_backup(), site.begin_restore()
    site.logs("The archive is unreachable")
    assert not site.archive.exists()
    assert tables.refusal(site.recover, False)[0] == "ResourceInUseException"
    away.rename(site.archive)
    assert site.keys(target) == ["a", "b"]
    wait_until(lambda: site.backups()[arn] == "AVAILABLE", "the backup is there")
    assert site.restored(second) == ["a"]


def test_recovery_that_ended_before_anything_was_archived_leaves_the_archive_new(site):
    shutil.rmtree(site.archive, ignore_errors=True)
    site.archive.touch()  # a file in its place delays the first write
    for on in (True, False, True):
        site.recover(on)
    site.archive.unlink()
    assert site.restored(site.back_up()) == site.restored() == ["a"]


def test_a_path_that_is_not_utf8_costs_no_history(site, tmp_path):
    site.recover()
    site.archived()
    earliest = site.recovery()["EarliestRestorableDateTime"]
    right, wrong = site.server.args[1], str(tmp_path / os.fsdecode(b"caf\xe9"))

    def move_archive(source, target):
        site.server.stop()
        os.rename(source, target)
        site.server.args = ["--archive", target, *site.server.args[2:]]
        site.start()

    move_archive(right, wrong)
    wait_until(lambda: b"not valid UTF-8" in site.server.log_path.read_bytes(), "the claim is refused")
    move_archive(wrong, right)
    site.archived()
    assert site.recovery()["EarliestRestorableDateTime"] == earliest


def test_jobs_can_be_cancelled(site):
    done = site.back_up()
    away = site.restart_without_archive()
    site.begin_backup()
    target = site.begin_restore(done)
    for table in (TABLE, target):
        assert stator("backup", "cancel", table, "--endpoint", site.server.endpoint).stdout == "jobs cancelled: 1\n"
    assert "It was cancelled" in tables.refusal(site.client.describe_table, TableName=target)[1]
    assert site.backups() == {done: "AVAILABLE"}
    site.client.delete_table(TableName=TABLE)
    away.rename(site.archive)
    assert site.restored(done) == ["a"]


def test_a_lost_archive_is_replaced_on_request(site):
    site.recover()
    site.archived()
    site.server.stop()
    shutil.rmtree(site.archive)
    stator("backup", "init", site.archive)
    site.start()
    site.logs("begins a new timeline")
    assert site.restored() == ["a"]


def test_a_data_folder_that_is_put_back_leaves_the_other_history_alone(site, tmp_path):
    site.recover()
    shared, before = site.back_up(), site.archived()
    site.server.stop()
    shutil.copytree(site.server.data_dir, tmp_path / "copy")
    site.start()
    site.put("undone")
    later, undone = site.back_up(), site.archived()
    site.server.stop()
    shutil.rmtree(site.server.data_dir)
    (tmp_path / "copy").rename(site.server.data_dir)
    theirs = {path: content(path) for path in site.objects("tables/") + site.objects("backups/") if path.suffix != ".new"}
    site.start()
    site.put("new")
    assert site.restored() == ["a", "new"]
    assert site.restored(before) == ["a"]
    wait_until(lambda: later in site.backups(), "the other history's backup is listed")
    assert site.restored(later) == ["a", "undone"]
    assert "`stator restore --at`" in tables.refusal(site.begin_restore, undone)[1]

    source = ["restore", "--from", site.archive, "--table", TABLE]
    assert "undone" in stator(*source, "--at", undone).stdout
    ids = [line.split()[0] for line in stator(*source, code=1).stderr.splitlines() if line.startswith("  ")]
    found = [sorted(json.loads(line)["Item"]["pk"]["S"] for line in stator(*source, "--id", one).stdout.splitlines()) for one in ids]
    assert found == [["a", "undone"], ["a", "new"]]

    own = site.back_up()
    for arn in (shared, later, own):
        site.client.delete_backup(BackupArn=arn)
    site.recover(False)
    wait_until(lambda: set(site.objects("tables/") + site.objects("backups/")) == set(theirs), "its own objects are gone")
    assert {path: content(path) for path in theirs} == theirs


def stop_with_a_change_that_the_archive_lacks(site):
    """Returns the second up to which the archive has all, and where the archive was moved."""
    site.recover()
    second = site.archived()
    away = site.restart_without_archive()
    site.put("b")
    site.server.stop()
    site.server.args += ["--stream-retention", "1"]
    return second, away


def change_files(site):
    return {path.name for path in files_in(site.server.data_dir / "stores/0/changes")}


def test_changes_are_kept_beyond_the_retention_until_they_are_archived(site):
    second, away = stop_with_a_change_that_the_archive_lacks(site)
    site.start()
    # A stream's later record is trimmed, so the change would have been, too.
    kept = change_files(site)
    streamed = tables.create(site.client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    site.client.put_item(TableName=streamed, Item={"pk": {"S": "a"}})
    wait_until(lambda: any(not name.endswith("-" + "1".zfill(20)) for name in change_files(site) - kept), "the stream is trimmed")
    away.rename(site.archive)
    assert site.restored() == ["a", "b"]
    assert site.restored(second) == ["a"]
    assert "new timeline" not in site.server.log_path.read_text()


def test_the_seconds_before_a_gap_stay_restorable(site):
    second, away = stop_with_a_change_that_the_archive_lacks(site)
    kept, args = change_files(site), site.server.args
    site.server.args = [*args, "--disk-reserve", "1000000"]  # on a full disk, a discard overrides holds
    site.start()
    stator("space", "discard", TABLE, "--before", "now", "--admin", f"http://127.0.0.1:{site.server.admin_port}")
    wait_until(lambda: not kept & change_files(site), "the change log is trimmed")
    site.server.stop()
    site.server.args = args
    away.rename(site.archive)
    site.start()
    site.logs("begins a new timeline")
    assert site.restored() == ["a", "b"]
    assert site.restored(second) == ["a"]
    assert len(stator("restore", "--from", site.archive, "--table", TABLE).stdout.splitlines()) == 2
    stator("backup", "verify", site.archive)


def test_a_restore_outlives_its_source(site):
    site.recover()
    site.put("b")
    second = site.archived()
    away = site.restart_without_archive()
    target = site.begin_restore(second)
    site.recover(on=False)  # or the history would stay with the final backup
    site.client.delete_table(TableName=TABLE)
    away.rename(site.archive)
    assert site.keys(target) == ["a", "b"]
    wait_until(lambda: not site.objects("tables/"), "the timeline goes after its last reader")


def test_a_lost_cluster_comes_back(own_server, tmp_path):
    old = Site(own_server, tmp_path)
    tables.create(
        old.client, name=TABLE, sort_key=True, attributes=["day"], LocalSecondaryIndexes=[index("local", "pk", "day")],
        GlobalSecondaryIndexes=[index("global", "day")], Tags=[{"Key": "team", "Value": "shop"}], DeletionProtectionEnabled=True,
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
    )  # fmt: skip
    items = [
        {"pk": {"S": key}, "sk": {"S": "1"}, "day": {"S": "monday"}, "email": email}
        for key, email in (("ann", {"S": "ann@example.com"}), ("bob", {"NULL": True}))
    ]
    tables.put_many(old.client, TABLE, items)
    old.client.update_continuous_backups(
        TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True, "RecoveryPeriodInDays": 7}
    )
    old.client.update_time_to_live(TableName=TABLE, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    # Bob's item does not fit this index, and stays in the table.
    old.client.update_table(
        TableName=TABLE,
        AttributeDefinitions=[{"AttributeName": "email", "AttributeType": "S"}],
        GlobalSecondaryIndexUpdates=[{"Create": index("later", "email")}],
    )
    arn = old.back_up()
    old.archived()
    old.server.kill()

    new = Site(own_server, tmp_path, "new")
    wait_until(lambda: new.backups() == {arn: "AVAILABLE"}, "the old cluster's backup is listed")
    copy = new.begin_restore(arn)
    stator("restore", "--from", new.archive, "--all", "--endpoint", new.server.endpoint)
    for table in (TABLE, copy):
        assert new.keys(table) == ["ann", "bob"]
        for name, count in (("local", 2), ("global", 2), ("later", 1)):
            wait_until(lambda t=table, n=name, c=count: len(tables.scan_all(new.client, t, IndexName=n)) == c, f"{name} is filled")
    described = new.client.describe_table(TableName=TABLE)["Table"]
    assert (described["DeletionProtectionEnabled"], described["StreamSpecification"]["StreamViewType"]) == (True, "NEW_IMAGE")
    assert new.client.list_tags_of_resource(ResourceArn=ARN + TABLE)["Tags"] == [{"Key": "team", "Value": "shop"}]
    assert new.client.describe_time_to_live(TableName=TABLE)["TimeToLiveDescription"]["AttributeName"] == "until"
    assert new.recovery()["RecoveryPeriodInDays"] == 7


def test_through_the_api_a_large_table_gets_its_global_indexes_after_its_items(own_server, tmp_path):
    old = Site(own_server, tmp_path)
    indexes = [index("by-day", "day"), index("by-day-and-key", "day", "pk")]
    tables.create(old.client, name=TABLE, attributes=["day"], GlobalSecondaryIndexes=indexes)
    lines = [json.dumps({"pk": str(number)} | ({} if number % 100 else {"day": "monday"})) for number in range(10_000)]
    (tmp_path / "items.jsonl").write_text("\n".join(lines))
    stator("import", tmp_path / "items.jsonl", "--table", TABLE, "--endpoint", old.server.endpoint)
    old.back_up()
    old.server.kill()

    access = Access(own_server(args=["--dev", "--auth", "on"]))
    new = access.server
    actions = [f"dynamodb:{name}" for name in ("CreateTable", "DescribeTable", "BatchWriteItem")]
    writer = access.user("writer", [allow([*actions, "dynamodb:UpdateTable", "dynamodb:Scan"])])

    def fail(operation):
        access.run("fault", "add", "error", "--operation", operation)

    def has_failed():
        return access.json("fault", "list")["faults"][-1]["injected"] > 0

    # Errors such as a failover causes, after the items are written, do not end the restore.
    fail("UpdateTable")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        restore = pool.submit(stator, "restore", "--from", old.archive, "--all", "--endpoint", new.endpoint, key=pair(writer))
        try:
            wait_until(lambda: restore.done() or has_failed(), "UpdateTable has failed")
            fail("DescribeTable")
            access.run("fault", "clear", str(access.json("fault", "list")["faults"][0]["id"]))
            wait_until(lambda: restore.done() or has_failed(), "DescribeTable has failed")
        finally:
            access.run("fault", "clear")
        restore.result()
    assert new.metric("stator_index_build_items_total") == 2 * len(lines)
    described = access.client(writer).describe_table(TableName=TABLE)["Table"]["GlobalSecondaryIndexes"]
    assert [{name: one[name] for name in indexes[0]} for one in described] == indexes
    assert [len(tables.scan_all(access.client(writer), TABLE, IndexName=one["IndexName"])) for one in indexes] == [100, 100]

    key = access.user("copier", [allow(actions)])
    into = ["--table", TABLE, "--into", "copy", "--endpoint", access.server.endpoint]
    stator("restore", "--from", old.archive, *into, key=pair(key))
    assert len(access.client(key).describe_table(TableName="copy")["Table"]["GlobalSecondaryIndexes"]) == 2


def test_a_new_cluster_restores_from_an_archive_without_writing_to_it(site, own_server, tmp_path):
    arn = site.back_up()
    site.server.stop()
    before = {path: content(path) for path in site.objects("")}
    new = Site(own_server, tmp_path, "new")
    wait_until(new.backups, "the old cluster's backup is listed")
    assert new.restored(arn) == ["a"]
    assert {path: content(path) for path in new.objects("")} == before


def test_nodes_that_are_started_without_the_archive_serve(own_nodes, tmp_path):
    nodes = own_nodes([Place(tmp_path / f"node-{number}", args=["--archive", str(tmp_path / "archive")]) for number in range(3)])
    client = nodes.client(attempts=8)
    table = tables.create(client)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    nodes.kill(*nodes.numbers)
    for place in nodes.places:
        place.args.clear()
    nodes.restart(*nodes.numbers)
    wait_until(lambda: any("has no archive" in nodes.log(number) for number in nodes.numbers), "a node says what it lacks")
    nodes.client(attempts=8).put_item(TableName=table, Item={"pk": {"S": "a"}})
    nodes.check()


def test_an_encrypted_data_folder_has_an_encrypted_archive(own_server, tmp_path):
    site = Site(own_server, tmp_path, args=ENCRYPTED)
    tables.create(site.client, name=TABLE)
    site.put("private")
    site.recover()
    assert site.restored(site.back_up()) == site.restored() == ["private"]
    found = {path: content(path) for path in site.objects("tables/") + site.objects("backups/") if path.suffix != ".new"}
    stored = [one for path, one in found.items() if one or path.exists()]  # each visit deletes the previous copy of the progress
    assert stored and all(one.startswith(b"stator-sealed\n") for one in stored)
    assert "--master-key" in stator("backup", "verify", site.archive, code=1).stderr
    locked = stator("restore", "--from", site.archive, "--table", TABLE, code=1).stderr
    assert "--master-key" in locked and "no table" not in locked
    assert "private" in stator("restore", "--from", site.archive, "--table", TABLE, *MASTER_KEY).stdout

    os.makedirs(site.server.data_dir / "s3/bucket")
    arn = site.client.export_table_to_point_in_time(TableArn=ARN + TABLE, S3Bucket="bucket")["ExportDescription"]["ExportArn"]
    export = lambda: site.client.describe_export(ExportArn=arn)["ExportDescription"]
    wait_until(lambda: export()["ExportStatus"] == "FAILED", "the export into the data folder is refused")
    assert "--s3-endpoint" in export()["FailureMessage"]
    assert not list(files_in(site.server.data_dir / "s3"))


def test_a_cluster_that_only_reads_an_archive_seals_it_with_a_new_master_key(own_server, tmp_path):
    key = tmp_path / "key"

    def write_keys(*digits):
        (tmp_path / "next").write_text("".join(digit * 64 + "\n" for digit in digits))
        (tmp_path / "next").chmod(0o600)
        (tmp_path / "next").rename(key)

    write_keys("1")
    args = ["--encrypt-data", "on", "--master-key", f"file:{key}"]
    lost = Site(own_server, tmp_path, args=args)
    tables.create(lost.client, name=TABLE)
    lost.back_up()
    lost.server.stop()
    old = set(lost.objects("keys/"))
    new = Site(own_server, tmp_path, "new", args=args)
    wait_until(new.backups, "the old backup is listed")
    write_keys("2", "1")
    wait_until(lambda: len(list(new.archive.glob("keys/*.json"))) == 2 * len(old), "the keys are sealed again")
    new.server.stop()
    write_keys("2")
    for path in old:
        path.unlink()
    stator("backup", "verify", new.archive, "--master-key", f"file:{key}")


def test_tables_that_are_deleted_together_each_get_a_last_backup(site):
    names = [tables.create(site.client) for _ in range(8)]
    for name in names:
        site.client.update_continuous_backups(TableName=name, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: site.client.delete_table(TableName=name), names))
    assert sorted(one["TableName"] for one in site.client.list_backups(BackupType="SYSTEM")["BackupSummaries"]) == sorted(names)


def test_a_start_without_the_archive_flag_costs_no_history(site):
    site.recover()
    second = site.archived()
    site.server.stop()
    flags, site.server.args = site.server.args, site.server.args[2:]
    site.start()
    site.logs("The archive is unreachable")
    site.server.stop()
    site.server.args = flags
    site.start()
    assert site.restored(second) == ["a"]


def test_a_backup_that_is_later_than_recovery_is_the_latest_state(site):
    site.recover()
    site.archived()
    site.server.stop()
    site.server.args[3] = "3600"  # the archive's interval
    site.start()
    site.put("b")
    site.back_up()
    site.server.kill()
    assert '"b"' in stator("restore", "--from", site.archive, "--table", TABLE).stdout
