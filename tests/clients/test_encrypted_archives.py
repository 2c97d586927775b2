"""Once data is encrypted, nothing new reaches its archive in the clear, and the archive goes into no plain server unasked."""

import json

import pytest
from harness import tables
from harness.archive_site import TABLE, Site, stator
from harness.encryption import ENCRYPTED, MASTER_KEY
from harness.files import content, files_in
from harness.previous_release import previous_release
from harness.server import BINARY
from harness.waiting import wait_until

SEALED = b"stator-sealed\n"
SECRET = "the-plaintext-that-nobody-may-find"


def plain_objects(archive):
    """Those that may hold items."""
    return {path for path in files_in(archive) if path.suffix == ".zst" and content(path) and not content(path).startswith(SEALED)}


def test_a_plain_archive_gets_only_encrypted_objects_and_keeps_its_old_ones(own_server, tmp_path):
    site = Site(own_server, tmp_path, args=MASTER_KEY).with_table()
    site.recover()
    old_backup, old_second = site.back_up(), site.archived()
    site.server.stop()
    plain = plain_objects(site.archive)
    assert plain
    site.server.args += ["--encrypt-data", "on"]
    site.start()
    site.put("b")
    new_backup, new_second = site.back_up(), site.archived()
    assert plain_objects(site.archive) <= plain
    assert site.restored(old_backup) == site.restored(old_second) == ["a"]
    assert site.restored(new_backup) == site.restored(new_second) == ["a", "b"]
    site.server.stop()
    stator("backup", "verify", site.archive, *MASTER_KEY)
    assert '"a"' in stator("restore", "--from", site.archive, "--backup", old_backup).stdout
    assert "--master-key" in stator("restore", "--from", site.archive, "--backup", new_backup, code=1).stderr


def test_an_archive_that_is_started_again_without_encryption_gets_it(own_server, tmp_path):
    site = Site(own_server, tmp_path, args=ENCRYPTED, interval=3600).with_table()
    site.back_up()
    site.archive.rename(tmp_path / "lost")
    stator("backup", "init", site.archive)
    site.back_up()
    assert plain_objects(site.archive) == set()


def backup_is_plain(cluster):
    archive, client = cluster.data_dir / "archive", cluster.client(attempts=8)
    before = plain_objects(archive)
    arn = client.create_backup(TableName=TABLE, BackupName="one")["BackupDetails"]["BackupArn"]
    wait_until(lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE", "done")
    return bool(plain_objects(archive) - before)


@pytest.mark.parametrize("upgrades", [False, True])
def test_a_cluster_encrypts_its_archive_once_all_nodes_can(own_cluster, upgrades):
    cluster = own_cluster(args=MASTER_KEY, binary=previous_release() if upgrades else BINARY)
    cluster.client().put_item(TableName=tables.create(cluster.client(), name=TABLE), Item={"pk": {"S": "a"}})
    assert backup_is_plain(cluster)
    cluster.binary = str(BINARY)
    cluster.run("start", "--encrypt-data", "on")
    cluster.restart(1)
    cluster.restart(2)
    assert backup_is_plain(cluster), "the third node may not have the key"
    cluster.restart(3)
    wait_until(lambda: all("encrypt-data=on" in cluster.says(number)["required"] for number in cluster.numbers), "all encrypt")
    if upgrades:
        assert backup_is_plain(cluster)
        cluster.run("finalize-version")
    assert not backup_is_plain(cluster)


@pytest.mark.parametrize("encrypted", [True, False])
def test_the_error_report_of_an_import_is_encrypted_with_the_data(own_server, tmp_path, encrypted):
    (tmp_path / "s3/files").mkdir(parents=True)
    (tmp_path / "s3/files/a.json").write_text(json.dumps({"Item": {"pk": {"S": "a"}, "card": {"N": SECRET}}}) + "\n")
    site = Site(own_server, tmp_path, args=["--s3-endpoint", f"file://{tmp_path}/s3", *(ENCRYPTED if encrypted else [])])
    table = {
        "TableName": TABLE,
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        "BillingMode": "PAY_PER_REQUEST",
    }
    begun = site.client.import_table(S3BucketSource={"S3Bucket": "files"}, InputFormat="DYNAMODB_JSON", TableCreationParameters=table)
    arn = begun["ImportTableDescription"]["ImportArn"]
    failure = wait_until(lambda: site.client.describe_import(ImportArn=arn)["ImportTableDescription"].get("FailureMessage"), "it fails")
    assert "stator backup import-errors" in failure
    assert any(SECRET.encode() in content(path) for path in files_in(site.archive)) != encrypted
    assert SECRET in stator("backup", "import-errors", site.archive, arn, *MASTER_KEY).stdout
    assert ("--master-key" in stator("backup", "import-errors", site.archive, arn, code=int(encrypted)).stderr) == encrypted
    assert "has no error report" in stator("backup", "import-errors", site.archive, "0-1", code=1).stderr


@pytest.mark.parametrize("what", [["--all"], ["--table", TABLE, "--into", TABLE]])
def test_a_restore_into_a_plain_server_has_to_be_asked_for(own_server, own_cluster, tmp_path, what):
    site = Site(own_server, tmp_path, args=ENCRYPTED).with_table()
    site.back_up()
    restore = ["restore", "--from", site.archive, *MASTER_KEY, *what]
    plain = own_server(data_dir=tmp_path / "plain")
    assert "--allow-unencrypted" in stator(*restore, "--endpoint", plain.endpoint, code=1).stderr
    assert plain.client().list_tables()["TableNames"] == []
    stator(*restore, "--endpoint", plain.endpoint, "--allow-unencrypted")
    encrypted = own_cluster(nodes=1, args=ENCRYPTED, start=False)
    encrypted.data_dir = tmp_path / "encrypted"
    encrypted.start()
    stator(*restore, "--data-dir", encrypted.data_dir)
    assert len(tables.scan_all(plain.client(), TABLE)) == len(tables.scan_all(encrypted.client(), TABLE)) == 1
