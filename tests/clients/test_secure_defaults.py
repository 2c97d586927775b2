"""A single server keeps its protections without being asked: against web pages, other accounts of the machine, the commands of
its triggers, and text that clients wrote."""

import json
import os
import stat
import subprocess

import pytest
from harness import raw_http, tables
from harness.ports import free_ports
from harness.server import BINARY
from harness.waiting import wait_until
from harness.webhook import Webhook

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
FOREIGN = "https://elsewhere.example"


def stator(*words, **options):
    return subprocess.run([BINARY, *map(str, words)], capture_output=True, text=True, timeout=60, check=False, **options)


def list_triggers(server, origin):
    headers = raw_http.headers_for("", Origin=origin) | {"X-Amz-Target": "Stator_20261224.ListTriggers"}
    return raw_http.request(server.port, "POST", "/", b"{}", headers)


def test_a_foreign_page_gets_only_health_checks(server):
    assert raw_http.call(server.port, "ListTables", {}, Origin=FOREIGN).error_name() == "AccessDeniedException"
    assert raw_http.call(server.port, "ListTables", {}, Host=f"db.example:{server.port}").status == 200
    assert raw_http.request(server.port, "GET", "/", None, {"Origin": FOREIGN}).status == 200
    assert list_triggers(server, "http://localhost:3000").status == 200
    assert list_triggers(server, FOREIGN).error_name() == "AccessDeniedException"

    def admin(path, **headers):
        return raw_http.request(server.admin_port, "GET", path, None, headers).status

    name = {"Host": f"elsewhere.example:{server.admin_port}"}
    browser = {"User-Agent": "Mozilla/5.0", "Accept-Language": "en"}
    for path in ("/metrics", "/cluster", "/jobs"):
        assert admin(path, Origin=FOREIGN) == admin(path, **name, **browser) == 403
        assert admin(path, **name) == admin(path, **browser) == 200
    assert admin("/readyz", **name, **browser) == 200


def test_a_named_origin_may_use_triggers(own_server):
    assert list_triggers(own_server(args=["--cors", FOREIGN]), FOREIGN).status == 200


def test_a_server_that_allows_all_pages_keeps_its_own_operations_local(own_server):
    server = own_server(args=["--cors", "*"])
    assert raw_http.call(server.port, "ListTables", {}, Origin=FOREIGN).headers["access-control-allow-origin"] == "*"
    assert list_triggers(server, FOREIGN).error_name() == "AccessDeniedException"
    assert list_triggers(server, "http://localhost:3000").status == 200


def test_user_commands_need_the_token(own_server, tmp_path):
    token, wrong = tmp_path / "token", tmp_path / "wrong"
    token.write_text("right\n")
    wrong.write_text("wrong\n")
    own_server(data_dir=tmp_path / "data", args=["--admin-token-file", token])
    where = ["--data-dir", tmp_path / "data"]
    for words in (["user", "add", "mallory"], ["key", "create", "root"], ["kms", "create"], ["policy", "list"]):
        assert "asks for a token" in stator(*words, *where).stderr
        assert "refuses the token" in stator(*words, *where, "--admin-token-file", wrong).stderr
    assert stator("user", "add", "alice", *where, "--admin-token-file", token).returncode == 0
    listed = stator("user", "list", *where, env=os.environ | {"STATOR_ADMIN_TOKEN_FILE": str(token)}).stdout
    assert "alice" in listed and "mallory" not in listed


@pytest.mark.parametrize("command", [["user", "list"], ["insights", "orders"]])
def test_a_folder_without_a_server_is_an_error(own_server, tmp_path, command):
    mistyped = stator(*command, "--data-dir", tmp_path / "dta")
    assert mistyped.returncode == 1 and "is not the data folder" in mistyped.stderr
    assert stator(*command, "--data-dir", "").returncode == 2
    stopped = own_server(data_dir=tmp_path / "data")
    assert stopped.stop() == 0
    own_server(args=[], data_dir=tmp_path / "other")
    # As if the other server had taken the port.
    (tmp_path / "data/admin.url").write_bytes((tmp_path / "other/admin.url").read_bytes())
    assert "no server is running in" in stator(*command, "--data-dir", tmp_path / "data").stderr


@pytest.mark.parametrize("exists", [False, True])
def test_new_folders_are_private(own_server, tmp_path, exists):
    data, archive = tmp_path / "data", tmp_path / "archive"
    if exists:
        data.mkdir(mode=0o755)
    client = own_server(data_dir=data, args=["--archive", archive]).client()
    arn = client.create_backup(TableName=tables.create(client), BackupName="one")["BackupDetails"]["BackupArn"]
    wait_until(
        lambda: client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE",
        "the backup is done",
    )
    assert [stat.S_IMODE(folder.stat().st_mode) for folder in (data, data / "stores", archive)] == [0o700] * 3


def test_commands_of_triggers_inherit_no_secret(own_server, tmp_path):
    key, older = "5a" * 32, "6b" * 32
    (tmp_path / "token").write_text("the-token")
    secrets = {"THE_KEY": f"{key}\n{older}", "ITS_COPY": key, "OLDER": older}
    secrets |= {"TOKEN": "the-token", "AWS_SECRET_ACCESS_KEY": "of-the-store"}
    server = own_server(
        args=["--trigger-exec", "on", "--master-key", "env:THE_KEY"],
        env=os.environ | secrets | {"STATOR_ADMIN_TOKEN_FILE": str(tmp_path / "token"), "HARMLESS": "kept"},
    )
    table = tables.create(server.client(), StreamSpecification=STREAM)
    server.client().put_item(TableName=table, Item={"pk": {"S": "a"}})
    seen = tmp_path / "seen"
    command = f"(env; ls -l /proc/$$/fd; cat /proc/$$/cmdline) > {seen}.new && mv {seen}.new {seen}"
    made = stator("trigger", "create", table, "--exec", command, "--from", "trim_horizon", "--endpoint", server.endpoint)
    assert made.returncode == 0, made.stderr
    wait_until(seen.exists, "the command has run")
    text = seen.read_text()
    assert "HARMLESS=kept" in text and "STATOR_GROUP=" in text
    assert [secret for secret in (*secrets.values(), "STATOR_ADMIN_TOKEN_FILE", "socket:", "&& mv") if secret in text] == []


def test_the_stderr_of_a_trigger_is_one_bounded_line_of_the_log(own_server):
    server = own_server(args=["--trigger-exec", "on"])
    table = tables.create(server.client(), StreamSpecification=STREAM)
    server.client().put_item(TableName=table, Item={"pk": {"S": "a"}})
    command = r"(seq 100000; printf '\033[2J\nFORGED\n') >&2"
    create = ["trigger", "create", table, "--exec", command, "--endpoint", server.endpoint]
    assert stator(*create, "--from", "trim_horizon").returncode == 0
    wait_until(lambda: r"\x1b[2J\nFORGED" in server.log_path.read_text(), "the end of its stderr is logged")
    assert server.log_path.stat().st_size < 50_000


def test_the_status_of_a_trigger_does_not_show_its_address(own_server):
    server = own_server()
    table = tables.create(server.client(), StreamSpecification=STREAM)
    server.client().put_item(TableName=table, Item={"pk": {"S": "a"}})
    where, (closed,) = ["--endpoint", server.endpoint], free_ports(1)
    hook = ["--webhook", f"http://127.0.0.1:{closed}/"]
    assert stator("trigger", "create", table, *hook, "--from", "trim_horizon", *where).returncode == 0
    wait_until(lambda: "the webhook cannot be reached" in stator("trigger", "status", *where).stdout, "the error is shown")
    assert "127.0.0.1" not in stator("trigger", "status", *where).stdout


def test_control_characters_are_escaped(own_server):
    server, message = own_server(args=["--dev"]), "\x1b[2J\x9b\nFORGED"  # Only --dev logs a function's message.
    hook = Webhook(lambda event: (200, "" if hook.events else json.dumps({"errorType": "Error", "errorMessage": message})))
    try:
        table = tables.create(server.client(), StreamSpecification=STREAM)
        server.client().put_item(TableName=table, Item={"pk": {"S": "a"}})
        where = ["--endpoint", server.endpoint]
        assert stator("trigger", "create", table, "--webhook", hook.url, "--from", "trim_horizon", *where).returncode == 0
        wait_until(lambda: "FORGED" in server.log_path.read_text(), "the error is logged")
        # Earlier releases stored the message, and so can any member of a group.
        groups = {"TableName": "stator-consumer-groups"}
        (row,) = (row for row in server.client().scan(**groups, ConsistentRead=True)["Items"] if "problem" in row)
        server.client().put_item(**groups, Item=row | {"problem": {"S": message}})
        for text in (stator("trigger", "status", *where).stdout, server.log_path.read_text()):
            assert r"[2J\x9b" in text and "\x1b" not in text and "\nFORGED" not in text
        as_json = stator("trigger", "status", "--output", "json", *where).stdout
        assert "\x9b" not in as_json and "\x9b" in json.loads(as_json)[0]["last_error"]
    finally:
        hook.close()


@pytest.mark.parametrize(
    "text, error",
    [(None, "this is a folder"), ("\n\ncores = 100000\n", "stator.toml:3"), ('data-dir = "~/tables"\n', "~ is not expanded")],
)
def test_a_file_that_is_not_read_as_meant_starts_no_server(tmp_path, text, error):
    path = tmp_path / "stator.toml"
    path.mkdir() if text is None else path.write_text(text)
    for command in (["serve", "--port", "0", "--admin-port", "0"], ["cluster", "start"]):
        done = stator(*command, "--config", path, cwd=tmp_path)
        assert done.returncode == 2 and error in done.stderr
