"""Commands name the remedy for common mistakes, and their advice never leads to AWS."""

import functools
import re
import shlex

import pytest
from harness import decoys, tables

stator = decoys.stator  # a fixture


@pytest.fixture
def run(stator, server):
    return functools.partial(stator, AWS_ENDPOINT_URL=server.endpoint)


def test_import_names_what_it_would_lose(run, tmp_path):
    (tmp_path / "template.yaml").write_text("Resources: {}\n")
    (tmp_path / "rows.csv").write_text("device,seq,version\na,1,1.10\na,2,1.1\na,10,2.0\n")
    command = ["import", ".", "--table", "Readings", "--dry-run", "--key", "device"]
    notes = run(*command, "--sort-key", "seq").stderr
    assert all(note in notes for note in ("template.yaml is skipped", "--sort-key seq:N", "--text version"))
    assert "keeps only 1 item" in run(*command).stderr
    assert "import with" not in run(*command, "--sort-key", "seq:S", "--text", "version").stderr


def test_restoring_a_backup_by_name_prints_a_command_that_works(run, client, table):
    run("backup", "create", table)
    refusal = run("backup", "restore", table, f"{table}-copy", code=1).stderr
    run(*shlex.split(re.search("`stator (.*)`", refusal)[1]))
    client.delete_table(TableName=f"{table}-copy")


def test_a_filter_that_cannot_match_gets_a_warning(run):
    for pattern, warning in (
        ('{"eventname": ["INSERT"]}', "did you mean eventName"),
        ('{"$or": [{"dynamodb.newImage.a.S": ["x"]}]}', "did you mean NewImage"),
        ('{"dynamodb": {"NewImage": {"city": ["Oslo"]}}}', "does not end with a type"),
        ('{"dynamodb": {"NewImage": {"a": {"M": {"b": {"N": ["1"]}}}}}, "userIdentity": {"type": ["Service"]}}', ""),
    ):
        told = run("trigger", "create", "missing", "--webhook", "http://127.0.0.1:1", "--filter", pattern, code=1).stderr
        assert warning in told and ("warning" in told) == bool(warning)


def test_hints_and_the_banner_do_not_lead_to_aws(run, server):
    for statement in ("CREATE TABLE t (a int)", "ALTER TABLE t", "DROP TABLE t", "BEGIN", "UPSERT INTO t"):
        assert "aws " not in run("sql", statement, code=1).stderr
    assert f"AWS_ENDPOINT_URL_DYNAMODB_STREAMS={server.endpoint}" in server.log_path.read_text()


def test_flags_of_a_server(stator, own_server):
    flags = "-jar DynamoDBLocal.jar --stream-retention 24h --disk-reserve 1GB --cors http://a.test --cors http://b.test"
    server = own_server(args=flags.split())
    tables.create(server.client())
    assert "--cors is repeated, and only its last value counts; separate several by commas" in server.log_tail()
    assert "rolling-restart" in stator("reset", "--endpoint-url", server.endpoint, code=1).stderr
    assert "'2678400' is not a number from 1 to 2592000 (seconds" in stator("serve", "--stream-retention", "31d", code=2).stderr
