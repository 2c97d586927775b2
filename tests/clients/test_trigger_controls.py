"""Pausing a trigger, and the headers that it sends, whose values nothing shows."""

import contextlib
import json
import subprocess
import tarfile

import pytest
from harness import commands, raw_http, tables
from harness.snapshot_copy import Copy
from harness.stream_writers import BOTH
from harness.waiting import wait_until
from harness.webhook import Webhook

SECRET = "Bearer s3cr3t-t0ken"


@pytest.fixture
def webhook():
    with contextlib.ExitStack() as stack:
        yield lambda *answer: stack.enter_context(contextlib.closing(Webhook(*answer)))


def stator(server, *words, code=0):
    done = commands.run(*words, "--endpoint", server.endpoint)
    assert done.returncode == code, done.stdout
    assert "s3cr3t" not in done.stdout
    return done.stdout


def put(server, table, key):
    server.client().put_item(TableName=table, Item={"pk": {"S": key}})


def test_a_paused_trigger_keeps_its_records_through_an_update_and_a_restart(own_server, tmp_path, webhook):
    server, hook, witness = own_server(data_dir=tmp_path / "data"), webhook(), webhook()
    table = tables.create(server.client(), StreamSpecification=BOTH)
    stator(server, "trigger", "create", table, "--name", "t", "--webhook", hook.url)
    put(server, table, "a")
    wait_until(hook.names, "the trigger runs")
    stator(server, "trigger", "pause", "t")
    put(server, table, "b")
    stator(server, "trigger", "update", "t", "--batch-size", "5")
    assert server.stop() == 0
    server.start()
    stator(server, "trigger", "create", table, "--webhook", witness.url, "--from", "trim_horizon")
    wait_until(lambda: witness.names() == ["a", "b"], "another trigger has both")
    (status,) = json.loads(stator(server, "trigger", "status", "t", "-o", "json"))
    assert (status["paused"], status["behind"], hook.names()) == (True, 1, ["a"])
    assert "t is paused" in stator(server, "stream", "groups") and "(paused)" in stator(server, "trigger", "list")
    stator(server, "trigger", "resume", "t")
    wait_until(lambda: hook.names() == ["a", "b"], "the record that waited has come")
    assert "not found" in stator(server, "trigger", "pause", "absent", code=1)


def test_a_pause_waits_for_the_call_that_is_under_way(own_server):
    server = own_server()
    table = tables.create(server.client(), StreamSpecification=BOTH)
    with contextlib.closing(Copy(allowed=0)) as copy:
        stator(server, "trigger", "create", table, "--webhook", copy.url)
        put(server, table, "a")
        copy.wait_until_holding()
        words = [server.binary, "trigger", "pause", table, "--endpoint", server.endpoint]
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as pause:
            first = pause.stdout.readline()
            copy.allow()
            assert "waiting" in first
            assert pause.stdout.read().startswith(f"trigger {table} paused") and copy.names() == ["a"]


def test_a_header_reaches_only_its_webhook(own_server, tmp_path, webhook):
    server = own_server(data_dir=tmp_path / "data", args=["--dev", "--log-requests", "all"])
    rejection = json.dumps({"errorType": SECRET.split()[1], "errorMessage": f"{SECRET} is wrong"})
    hook, failures, other = webhook(lambda _: (401, rejection)), webhook(), webhook()
    table = tables.create(server.client(), StreamSpecification=BOTH)
    (tmp_path / "headers").write_text("X-Key: s3cr3t: too\r\n")
    options = ["--header", f"Authorization: {SECRET}", "--header", f"@{tmp_path}/headers", "--on-failure", failures.url, "--retries", "0"]
    stator(server, "trigger", "create", *options, table, "--name", "t", "--webhook", hook.url, "-o", "json")
    stator(server, "trigger", "update", "t", "--batch-size", "5", "-o", "json")
    put(server, table, "a")
    wait_until(failures.records, "the record is given up")
    assert (hook.headers[0]["Authorization"], hook.headers[0]["X-Key"]) == (SECRET, "s3cr3t: too")
    assert json.loads(stator(server, "trigger", "list", "-o", "json"))[0]["HeaderNames"] == ["Authorization", "X-Key"]
    for words in (["trigger", "list"], ["trigger", "status"], ["stream", "groups", "describe", table, "t"], ["export", "stator-consumer-groups"]):
        stator(server, *words)

    for wrong in (SECRET, f"{SECRET}: x", f"Host: {SECRET}", f"A: {SECRET}\r\nB: 1", f"A: {SECRET * 500}", "A:", "", "@/absent/file"):
        assert "header" in stator(server, "trigger", "update", "t", "--header", wrong, code=2)
    assert "quotes" in stator(server, "trigger", "update", "t", "--header", "X-Key:", "s3cr3t", code=2)
    update = {"TriggerName": "t", "TableName": table, "Webhook": other.url}
    for wrong in ({"A": SECRET + "\n"}, {"A": [SECRET]}, SECRET):
        refused = raw_http.call(server.port, "", update | {"Headers": wrong}, X_Amz_Target="Stator_20261224.UpdateTrigger")
        assert refused.status == 400 and b"s3cr3t" not in refused.body
    assert "--no-header" in stator(server, "trigger", "update", "t", "--webhook", other.url, code=1)
    assert raw_http.call(server.port, "", update, X_Amz_Target="Stator_20261224.UpdateTrigger").status == 200
    put(server, table, "b")
    wait_until(other.names, "the new webhook has a record")
    assert "s3cr3t" not in str(other.headers + failures.headers + failures.events)

    stator(server, "trigger", "update", "t", "--header", f"A: {SECRET}")
    report = commands.run("bug-report", "--admin", f"http://127.0.0.1:{server.admin_port}", "--out", tmp_path / "report.tar.gz")
    assert report.returncode == 0, report.stdout
    with tarfile.open(tmp_path / "report.tar.gz") as files:
        assert not [file.name for file in files if file.isfile() and b"s3cr3t" in files.extractfile(file).read()]
    assert "s3cr3t" not in server.log_path.read_text()
    assert not [path for path in (tmp_path / "data").rglob("*") if path.is_file() and b"s3cr3t" in path.read_bytes()]
    assert "HeaderNames" not in stator(server, "trigger", "update", "t", "--no-header", "-o", "json")
