"""A master key can be replaced and retired while the nodes run, and no step out of order makes anything unreadable."""

import contextlib
import json
import signal
import types

from botocore.exceptions import ClientError
from harness import commands, raw_http, tables
from harness.access import Access, audit_events
from harness.encryption import MASTER_KEY, put_key_inside
from harness.stream_writers import BOTH
from harness.waiting import wait_until
from harness.webhook import Webhook

OLD, NEW = "11" * 32, "22" * 32
SECURED = ["--auth", "on", "--encrypt-data", "on"]


def write_keys(path, *keys):
    path.with_suffix(".new").write_text("\n".join(keys) + "\n")
    path.with_suffix(".new").rename(path)


def is_accepted(access, key):
    try:
        return bool(access.client(key).list_tables())
    except ClientError:
        return False


def status(access):
    done = access.run("master-key", "status", check=False)
    return done.stdout + done.stderr


def wait_for_status(access, text):
    wait_until(lambda: text in status(access), lambda: f"{text!r} in\n{status(access)}", interval=0.2)


def make_keys_and_backup(access):
    """Returns an access key and a temporary key."""
    key = access.user("alice", rights=True)
    client = access.client(key)
    client.create_backup(TableName=tables.create(client), BackupName="before")
    wait_until(lambda: client.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "the backup is made")
    return key, access.client(key, "sts").get_session_token()["Credentials"]


def test_a_single_process_reseals_by_itself_after_sighup(own_server, tmp_path):
    source, data, archive = tmp_path / "key", tmp_path / "data", tmp_path / "archive"
    write_keys(source, OLD)
    server = own_server(data_dir=data, args=[*SECURED, f"--master-key=command:cat {source}", f"--archive={archive}"], watched=False)
    access = Access(server)
    key, temporary = make_keys_and_backup(access)
    write_keys(source, NEW, OLD)
    server.process.send_signal(signal.SIGHUP)
    wait_for_status(access, "unused")
    # The status needs only the first copy of a resealed key. A write of the second one would create the folder again.
    copies = [path.with_name(path.name.replace("-1.json", "-2.json")) for path in archive.glob("keys/*-1.json")]
    wait_until(lambda: copies and all(path.exists() for path in copies), "the archive has both copies of each key")

    # While the archive is not mounted, nobody can tell whether it needs the old key. The retry needs no second signal.
    archive.rename(tmp_path / "away")
    write_keys(source, NEW)
    server.process.send_signal(signal.SIGHUP)
    wait_until(lambda: "cannot tell which keys the archive needs" in server.log_path.read_text(), "the reload is refused")
    (tmp_path / "away").rename(archive)
    wait_until(lambda: "master-key can be loaded again" in server.log_path.read_text(), "the reload is retried")
    assert server.stop() == 0
    server.start()
    assert is_accepted(access, key) and is_accepted(access, temporary)
    assert commands.run("backup", "verify", archive, "--master-key", source).returncode == 0

    access.run("master-key", "reseal", "--revoke-temporary-keys")
    assert is_accepted(access, key) and not is_accepted(access, temporary)
    assert is_accepted(access, access.client(key, "sts").get_session_token()["Credentials"])
    wait_until(lambda: audit_events(data, options="revoke_temporary_keys=true", outcome="done"), "the command is audited")


def test_a_restart_without_a_needed_key_is_reported(own_server, tmp_path):
    source, archive = tmp_path / "key", tmp_path / "archive"
    write_keys(source, OLD)
    assert commands.run("backup", "init", archive, "--encrypt").returncode == 0
    args = ["--auth", "on", f"--master-key={source}", f"--archive={archive}"]
    server = own_server(data_dir=tmp_path / "data", args=args, watched=False)
    access = Access(server)
    keys = make_keys_and_backup(access)
    assert server.stop() == 0

    def says(path, text):
        return text in raw_http.request(server.admin_port, "GET", path, None, server.admin_headers()).body

    write_keys(source, NEW)
    server.start()
    access.user("bob", rights=True)  # so that some secret opens
    wait_until(lambda: says("/jobs", b"some backups may be unreadable"), "the archive's job fails", interval=0.2)
    wait_until(lambda: says("/problems", b"cannot open 2 of the users' secrets"), "the secrets are reported", interval=0.2)
    assert "no node has the key" in status(access)
    assert access.run("master-key", "reseal", check=False).returncode == 1

    write_keys(source, NEW, OLD)
    wait_for_status(access, "unused")
    write_keys(source, NEW)
    assert "unused" not in access.run("master-key", "status", "--check")
    assert all(is_accepted(access, key) for key in keys) and not says("/problems", b"cannot open")
    assert commands.run("backup", "verify", archive, "--master-key", source).returncode == 0


def test_the_headers_of_a_trigger_follow_the_key(own_server, tmp_path):
    source = tmp_path / "key"
    write_keys(source, OLD)
    server = own_server(data_dir=tmp_path / "data", args=[f"--master-key={source}"], watched=False)
    access, table = Access(server), tables.create(server.client(), StreamSpecification=BOTH)
    with contextlib.closing(Webhook()) as hook:
        created = commands.run("trigger", "create", table, "--webhook", hook.url, "--header", "A: secret", "--endpoint", server.endpoint)
        assert created.returncode == 0, created.stdout
        assert "headers of triggers" in status(access) and "trigger" not in access.run("key", "list")
        assert server.stop() == 0

        write_keys(source, NEW)
        server.start()
        server.client().put_item(TableName=table, Item={"pk": {"S": "a"}})
        wait_until(lambda: "its headers cannot be opened" in server.log_path.read_text(), "the trigger is refused")
        assert not hook.headers
        write_keys(source, NEW, OLD)
        wait_for_status(access, "unused")
        wait_until(lambda: hook.headers, "the trigger runs again")
        assert server.stop() == 0

        write_keys(source, NEW)
        server.start()
        server.client().put_item(TableName=table, Item={"pk": {"S": "b"}})
        wait_until(lambda: "b" in hook.names(), "the trigger runs without the old key")
        assert {headers["A"] for headers in hook.headers} == {"secret"}
    assert commands.run("trigger", "delete", table, "--endpoint", server.endpoint).returncode == 0
    assert "headers of triggers" not in status(access)


def access_to(cluster, number):
    admin_port = cluster.node(number)["admin_port"]
    return Access(types.SimpleNamespace(binary=cluster.binary, admin_port=admin_port, endpoint=cluster.endpoint(number)))


def test_a_cluster_retires_its_key_despite_steps_out_of_order(own_cluster):
    # Each node needs a file of its own, which only a cluster with the key in its folders has.
    cluster = own_cluster(args=[*SECURED, *MASTER_KEY])
    cluster.stop()
    put_key_inside(*map(cluster.node_folder, cluster.numbers))
    cluster.args = []
    cluster.start("--reset", "master-key")
    nodes = [access_to(cluster, number) for number in cluster.numbers]
    sources = [cluster.node_folder(number) / "master.key" for number in cluster.numbers]
    first, old = nodes[0], sources[0].read_text().strip()
    keys = list(make_keys_and_backup(first))
    disabled = first.json("key", "create", "alice")
    first.run("key", "disable", disabled["AccessKeyId"])

    # The third node is forgotten, and cannot open a new secret until it gets the key.
    for source in sources[:2]:
        write_keys(source, NEW, old)
    assert "differ in their current key" in first.run("master-key", "reseal", check=False).stderr
    keys.append(first.user("bob", rights=True))
    wait_until(lambda: "a secret cannot be opened" in cluster.log_path(3).read_text(), "the third node has the secret")
    assert not is_accepted(nodes[2], keys[-1])
    write_keys(sources[2], NEW, old)
    wait_until(lambda: is_accepted(nodes[2], keys[-1]), "the node recovers without a restart")

    # The old key is removed too early.
    assert first.run("master-key", "status", "--check", check=False).returncode == 1
    write_keys(sources[1], NEW)
    wait_for_status(first, "is needed for access keys")
    assert is_accepted(nodes[1], keys[0])
    write_keys(sources[1], NEW, old)

    cluster.kill(3)
    assert "all nodes must report" in first.run("master-key", "reseal", check=False).stderr
    cluster.restart(3)
    follower = nodes[cluster.wait_until_whole()["metadata"]["leader"] % 3]
    follower.run("master-key", "reseal")
    wait_for_status(first, "unused")
    for source in sources:
        write_keys(source, NEW)
    (left,) = json.loads(first.run("master-key", "status", "--check", "--output", "json"))["keys"]
    assert left["current_on"] == [1, 2, 3]
    assert left["needed_for"] == ["access keys", "data folders", "temporary keys", "the archive", "tokens"]
    cluster.stop()
    cluster.start()
    wait_until(lambda: all(is_accepted(node, key) for node in nodes for key in keys), "all keys work without the old master key")
    assert not is_accepted(first, disabled)
