"""Encryption at rest, as an operator sees it: nothing can be read in the folder, and a wrong key is named before anything is touched."""

import os
import subprocess

import pytest
from harness import commands, tables
from harness.cluster import Cluster
from harness.encryption import ENCRYPTED, MASTER_KEY, put_key_inside
from harness.files import content, files_in
from harness.server import BINARY, Server
from harness.waiting import wait_until

TABLE = "secrets"
SECRET = "the-plaintext-that-nobody-may-find"
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


def files_with_secret(folder):
    return [path for path in files_in(folder) if SECRET.encode() in content(path)]


def fill(client, name, count=300):
    for number in range(count):
        client.put_item(TableName=name, Item={"pk": {"S": f"{SECRET}-{number}"}, "v": {"S": SECRET * 20}})


@pytest.fixture
def start():
    """Starts servers; all have ended after the test."""
    started = []

    def one(folder, *args):
        started.append(Server(data_dir=folder, args=args))
        started[-1].start()
        return started[-1]

    yield one
    for server in started:
        server.end()


def refusal(folder, *args):
    done = subprocess.run(
        [BINARY, "serve", "--port", "0", "--admin-port", "0", "--data-dir", folder, *args],
        capture_output=True, text=True, timeout=60, check=False,
    )
    assert done.returncode == 1
    return done.stderr


def test_nothing_can_be_read_in_the_folder(start, tmp_path):
    folder = tmp_path / "data"
    server = start(folder, *ENCRYPTED)
    client = server.client()
    tables.create(client, name=TABLE, StreamSpecification=STREAM)
    fill(client, TABLE)
    assert files_with_secret(folder) == []
    server.kill()
    assert files_with_secret(folder) == []
    server = start(folder, *ENCRYPTED)
    assert server.client().scan(TableName=TABLE, Select="COUNT")["Count"] == 300
    assert server.stop() == 0
    assert files_with_secret(folder) == []
    key = folder / "master.key"
    key.write_text("0" * 64)
    before = {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    assert "is sealed with master key" in refusal(folder)
    key.unlink()
    assert "master.key is missing" in refusal(folder)
    del before[key]
    assert before == {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    assert start(folder, *MASTER_KEY).client().scan(TableName=TABLE, Select="COUNT")["Count"] == 300


def test_a_clear_folder_is_encrypted_while_it_serves(start, tmp_path):
    folder = tmp_path / "data"
    server = start(folder)
    client = server.client()
    tables.create(client, name=TABLE)
    fill(client, TABLE)
    assert server.stop() == 0
    assert files_with_secret(folder)
    server = start(folder, *ENCRYPTED)
    wait_until(lambda: files_with_secret(folder) == [], "the folder is encrypted")
    assert server.client().scan(TableName=TABLE, Select="COUNT")["Count"] == 300


def test_only_an_explicit_off_decrypts(start, tmp_path):
    folder = tmp_path / "data"

    def writes_in_clear(*args):
        server = start(folder, *args, *MASTER_KEY)
        mark = os.urandom(16).hex()
        server.client().put_item(TableName=tables.create(server.client()), Item={"pk": {"S": mark}})
        found = any(mark.encode() in content(path) for path in files_in(folder))
        assert server.stop() == 0
        return found

    assert not writes_in_clear("--encrypt-data", "on")
    assert not writes_in_clear()
    assert writes_in_clear("--encrypt-data", "off")
    assert writes_in_clear()


def test_a_cluster_with_everything_on(tmp_path):
    """TLS between the nodes, and encrypted folders. The certificates are the launcher's."""
    cluster = Cluster(tmp_path / "c", args=MASTER_KEY, env={**os.environ, "STATOR_ENCRYPT_DATA": "on"})
    try:
        cluster.start("--cluster-tls", "required")
        client = cluster.client()
        tables.create(client, name=TABLE)
        fill(client, TABLE, 50)
        assert files_with_secret(tmp_path) == []
        assert list((tmp_path / "c").rglob("master.key")) == []
    finally:
        cluster.run("purge", code=None)


def back_up(client):
    arn = client.create_backup(TableName=TABLE, BackupName="one")["BackupDetails"]["BackupArn"]
    wait_until(lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE", "done")
    return arn


def with_key_inside(cluster):
    """The cluster as version 0.2.0 encrypted it by default."""
    cluster.stop()
    put_key_inside(cluster.node_folder(1))
    cluster.args = []
    cluster.start("--reset", "master-key")
    return cluster


@pytest.mark.parametrize("hidden", ["reset", "unmounted"])
def test_a_purge_keeps_the_key_of_an_archive_that_it_cannot_see(
    own_cluster, tmp_path, hidden
):
    archive = tmp_path / "elsewhere"
    cluster = with_key_inside(own_cluster(nodes=1, args=[*ENCRYPTED, *(["--archive", str(archive)] if hidden == "reset" else [])]))
    fill(cluster.client(), tables.create(cluster.client(), name=TABLE), 1)
    back_up(cluster.client())
    cluster.run("stop")
    if hidden == "reset":
        cluster.run("start", "--reset", "archive")
    else:
        (tmp_path / "data/archive").rename(archive)
        (tmp_path / "data/archive").mkdir()
    cluster.run("purge")
    key = f"file:{cluster.data_dir}/master.key"
    assert (
        SECRET
        in commands.run(
            "restore", "--from", archive, "--table", TABLE, "--master-key", key
        ).stdout
    )


@pytest.mark.parametrize("elsewhere", [False, True])
def test_a_purge_keeps_the_key_of_the_archive(own_cluster, tmp_path, elsewhere):
    archive = tmp_path / ("elsewhere" if elsewhere else "data/archive")
    env = os.environ | ({"STATOR_ARCHIVE": str(archive)} if elsewhere else {})
    cluster = with_key_inside(own_cluster(nodes=1, args=ENCRYPTED, env=env))
    fill(cluster.client(), tables.create(cluster.client(), name=TABLE), 1)
    arn = back_up(cluster.client())
    assert f"{cluster.data_dir}/master.key" in cluster.run("purge").stderr
    key = ["--master-key", f"file:{cluster.data_dir}/master.key"] if elsewhere else []
    assert SECRET in commands.run("restore", "--from", archive, "--table", TABLE, *key).stdout

    cluster.start()  # a new cluster in the same folder
    client = cluster.client()
    wait_until(lambda: client.list_backups()["BackupSummaries"], "the new cluster lists the backup")
    client.restore_table_from_backup(TargetTableName=TABLE, BackupArn=arn)
    wait_until(lambda: client.describe_table(TableName=TABLE)["Table"]["TableStatus"] == "ACTIVE", "it is restored")
    assert SECRET in str(tables.scan_all(client, TABLE))
