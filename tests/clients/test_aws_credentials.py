"""The server and the commands find credentials as the SDKs do, renew them, and name a source that they cannot use."""

import contextlib
import json
import subprocess

import pytest
from harness import tables
from harness.access import Access, allow
from harness.files import replace_text
from harness.mock_aws import MockAws, error
from harness.server import BINARY
from harness.waiting import DEADLINE_S, wait_until

KEYS = "aws_access_key_id = base\naws_secret_access_key = secret\n"
ROLE = "role_arn = role\nsource_profile = default\n" + KEYS
VARIABLES = {"AWS_ACCESS_KEY_ID": "variable", "AWS_SECRET_ACCESS_KEY": "secret"}


def process(**fields):
    output = json.dumps({"Version": 1, "AccessKeyId": "printed", "SecretAccessKey": "hidden"} | fields)
    return f"credential_process = printf %s '{output}'\n"


# The default profile, the variables, and the keys that sign the requests for STS and then those for S3.
SOURCES = {
    "process": (process() + KEYS, {}, ["printed"]),
    "role": (ROLE, {}, ["base", "role-1"]),
    "variables first": (ROLE, VARIABLES, ["variable"]),
    "chain": (
        "role_arn = last\nsource_profile = a\n[profile a]\nrole_arn = first\nsource_profile = b\n[profile b]\n" + process(),
        {},
        ["printed", "first-1", "last-2"],
    ),
    "token in profile": ("role_arn = web\nweb_identity_token_file = token\n", {}, ["", "web-1"]),
    "token in variables": (KEYS, {"AWS_ROLE_ARN": "pod", "AWS_WEB_IDENTITY_TOKEN_FILE": "token"}, ["", "pod-1"]),
}
UNUSABLE = {
    "sso_session": "sso_session = work\n" + KEYS,
    "mfa_serial": "mfa_serial = device\n" + ROLE,
    "credential_source = Other": "role_arn = role\ncredential_source = Other\n" + KEYS,
    "needs either source_profile": "role_arn = role\n" + KEYS,
    "circle": "role_arn = role\nsource_profile = default\n",
    "does not exist": "role_arn = role\nsource_profile = absent\n",
    "empty or unreadable": "role_arn = web\nweb_identity_token_file = absent\n" + KEYS,
    "credential_process: the command fails": "credential_process = false\n" + KEYS,
    "Version is 1": process(Version=2),
    "expired at": process(Expiration="2020-01-01T00:00:00Z"),
    "no valid": process(SessionToken="a\r\nb"),
}


@pytest.fixture
def aws():
    with contextlib.closing(MockAws()) as mock:
        yield mock


def configure(home, profile):
    (home / ".aws").mkdir(exist_ok=True)
    (home / ".aws/config").write_text("[default]\n" + profile)


def run(environment, *words):
    options = {"env": environment, "cwd": environment["HOME"], "input": "for the command", "timeout": DEADLINE_S}
    return subprocess.run([BINARY, *words], capture_output=True, text=True, check=False, **options)


def read_archive(aws, home, variables):
    return run(aws.environment(home) | variables, "restore", "--from", "s3://archive/a", "--s3-endpoint", aws.endpoint, "--table", "any")


@pytest.mark.parametrize("source", SOURCES)
def test_each_source_gives_its_keys(aws, tmp_path, source):
    profile, variables, signers = SOURCES[source]
    configure(tmp_path, profile)
    (tmp_path / "token").write_text("identity\n")
    read_archive(aws, tmp_path, variables)
    assert [key for key, _ in aws.assumed] + list(set(aws.signers)) == signers


@pytest.mark.parametrize("cause", UNUSABLE)
def test_an_unusable_source_is_named_and_not_replaced(aws, tmp_path, cause):
    configure(tmp_path, UNUSABLE[cause])
    printed = read_archive(aws, tmp_path, {}).stderr
    assert cause in printed and "hidden" not in printed
    assert aws.signers == aws.assumed == []


def test_only_a_server_that_checks_signatures_needs_a_usable_source(aws, own_server, server, table, tmp_path):
    secured = own_server(args=["--auth", "on"], watched=False)
    aws.sts_error = error(403, "ExpiredToken")
    for cause, profile in (UNUSABLE | {"ExpiredToken": ROLE}).items():
        configure(tmp_path, profile)
        done = run(aws.environment(tmp_path), "table", "list", "--endpoint-url", server.endpoint)
        assert table in done.stdout, done.stderr
        refused = run(aws.environment(tmp_path), "table", "list", "--endpoint-url", secured.endpoint)
        assert refused.returncode == 1 and cause in refused.stderr


@pytest.mark.parametrize(("auth", "expected"), [("off", "INSERT"), ("on", "credential_process: the command fails")])
def test_a_live_tail_with_a_failing_source(aws, own_server, tmp_path, auth, expected):
    server = own_server(args=["--auth", auth], watched=False)
    access = Access(server)
    client = access.client(access.user("owner", rights=True))
    table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    client.put_item(TableName=table, Item={"pk": {"S": "a"}})
    configure(tmp_path, "credential_process = false\n")
    command = [BINARY, "stream", "tail", table, "--from", "trim_horizon", "--endpoint-url", server.endpoint]
    with subprocess.Popen(command, env=aws.environment(tmp_path), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as tail:
        try:
            assert expected in tail.stdout.readline()
        finally:
            tail.kill()


def test_a_credential_process_does_not_read_the_input_of_the_command(aws, tmp_path):
    configure(tmp_path, process().replace("printf", "cat >taken; printf"))
    read_archive(aws, tmp_path, {})
    assert (tmp_path / "taken").read_text() == ""


def test_the_server_renews_its_keys_with_the_current_token(aws, own_server, tmp_path):
    token = tmp_path / "token"
    token.write_text("first")
    configure(tmp_path, f"role_arn = web\nweb_identity_token_file = {token}\n")
    aws.key_seconds = 3
    flags = ["--archive", "s3://archive/a", "--s3-endpoint", aws.endpoint, "--archive-interval", "1"]
    server = own_server(data_dir=tmp_path / "data", args=flags, env=aws.environment(tmp_path), watched=False)
    client = server.client()
    table = tables.create(client)
    wait_until(lambda: aws.signers, "the server reaches the archive")
    issue_keys = aws.sts

    def refuse_first_token(key, body):
        """A request with that token may still be on its way when the file changes, and must not get keys for an hour."""
        response = issue_keys(key, body)
        return error(400, "InvalidIdentityToken") if b"WebIdentityToken=first" in body else response

    aws.sts = refuse_first_token

    def fails():
        client.create_backup(TableName=table, BackupName="any")
        return "for web failed: InvalidIdentityToken (from 127.0.0.1:" in server.log_path.read_text()

    wait_until(fails, "the keys expire", interval=1)
    aws.key_seconds = 3600
    replace_text(token, "second+/=")
    wait_until(lambda: aws.signers[-1] == f"web-{len(aws.assumed)}", "the server has new keys")
    assert [aws.assumed[at][1]["WebIdentityToken"] for at in (0, -1)] == ["first", "second+/="]


def test_keys_that_expire_during_a_verification_are_no_damage(aws, tmp_path):
    aws.objects["archive/a/backups/01700000000000-00000000/backup.json"] = b"{}"
    aws.refuse = lambda _, name: "/backups/" in name and error(400, "ExpiredToken")
    done = run(aws.environment(tmp_path) | VARIABLES, "backup", "verify", "s3://archive/a", "--s3-endpoint", aws.endpoint)
    assert "ExpiredToken" in done.stderr and "DAMAGED" not in done.stdout


def test_a_command_assumes_a_role_of_a_secured_server(aws, own_server, tmp_path):
    server = own_server(args=["--auth", "on"], watched=False)
    access = Access(server)
    key = access.user("alice", [allow("sts:AssumeRole")])
    table = tables.create(access.client(access.json("key", "create", "root")))
    access.run("role", "add", "reader")
    access.policy("role/reader", "all", [allow("dynamodb:*")])
    role = "role_arn = arn:aws:iam::000000000000:role/reader\ncredential_source = Environment\n"
    configure(tmp_path, f"[profile reader]\n{role}[profile sso]\nsso_session = work\n")
    variables = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
    environment = aws.environment(tmp_path) | variables | {"AWS_ENDPOINT_URL_STS": server.endpoint}
    select = ["sql", f'SELECT * FROM "{table}"', "--endpoint-url", server.endpoint]
    assert "not authorized" in run(environment, *select).stderr
    done = run(environment, *select, "--profile", "reader")
    assert done.returncode == 0, done.stderr
    assert "uses sso_session" in run(environment, *select, "--profile", "sso").stderr
