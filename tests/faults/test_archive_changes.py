"""What was changed about an archive or its tables, by accident or on purpose, goes neither unnoticed nor against the settings."""

from harness import tables
from harness.archive_site import TABLE, Site, stator
from harness.waiting import wait_until


def test_an_encrypted_archive_that_lost_its_label_stays_encrypted(own_server, tmp_path):
    key = tmp_path / "key"
    key.touch(mode=0o600)
    key.write_text("1" * 64 + "\n")
    stator("backup", "init", tmp_path / "archive", "--encrypt")
    for name in ("lost", "new"):
        site = Site(own_server, tmp_path, name, args=["--master-key", f"file:{key}"])
        tables.create(site.client, name=TABLE)
        site.put("secret")
        site.back_up()
        site.server.stop()
        (site.archive / "archive.json").unlink()
    assert {path.read_bytes().partition(b"\n")[0] for path in site.objects("backups/")} == {b"stator-sealed"}
    assert "new objects are encrypted" in stator("backup", "init", site.archive).stdout


def test_a_server_does_not_return_to_the_archive_that_it_has_left(own_server, tmp_path):
    """It used to, if it was stopped right after its first backup in the new one."""
    site = Site(own_server, tmp_path)
    tables.create(site.client, name=TABLE)
    site.client.delete_backup(BackupArn=site.back_up())
    wait_until(lambda: not site.objects("backups/"), "the first archive has no backup")
    site.server.stop()
    former = site.server.args
    site.server.args = ["--archive", str(tmp_path / "second"), "--archive-interval", "3600"]
    stator("backup", "init", tmp_path / "second")
    site.start()
    site.back_up()
    site.server.kill()
    site.server.args = former
    site.start()
    site.logs("is an older copy or another archive")


def test_a_restore_of_all_tables_names_one_that_was_deleted_after_its_moment(own_server, tmp_path):
    site = Site(own_server, tmp_path)
    for name in ("payments", TABLE):
        tables.create(site.client, name=name)
        site.client.update_continuous_backups(
            TableName=name, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True}
        )
    before = site.archived()
    site.client.delete_table(TableName="payments")
    site.logs("table payments was backed up")
    after = site.archived()
    site.server.stop()
    for moment, code in ((before, 1), (after, 0)):
        new = own_server()
        said = stator("restore", "--from", site.archive, "--all", "--at", moment, "--endpoint", new.endpoint, code=code).stderr
        assert ("Table 'payments' existed at that time" in said) == (moment == before)
        assert new.client().list_tables()["TableNames"] == [TABLE]


def test_an_override_can_keep_indexes_that_differ_only_in_their_names(own_server, tmp_path):
    site = Site(own_server, tmp_path)
    key = [{"AttributeName": "pk", "KeyType": "HASH"}]
    indexes = [{"IndexName": name, "KeySchema": key, "Projection": {"ProjectionType": "ALL"}} for name in ("one", "two")]
    site.client.create_table(
        TableName=TABLE,
        KeySchema=key,
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
        GlobalSecondaryIndexes=indexes,
        BillingMode="PAY_PER_REQUEST",
    )
    site.put("a")
    site.client.restore_table_from_backup(TargetTableName="copy", BackupArn=site.back_up(), GlobalSecondaryIndexOverride=indexes)
    assert site.keys("copy") == ["a"]
    assert [site.client.scan(TableName="copy", IndexName=index["IndexName"])["Count"] for index in indexes] == [1, 1]
