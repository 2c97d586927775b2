"""One command line: every command finds its server and certificates in the same way, prints JSON, and has readable help."""

import contextlib
import http.server
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import urllib.error
import urllib.request
from urllib.parse import urlsplit

import pytest
from harness import networks
from harness.commands import all_help
from harness.server import BINARY, Server
from harness.waiting import DEADLINE_S, wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
COMMANDS = [
    ["backup", "list"], ["trigger", "list"], ["stream", "groups"], ["sql", "\\d"], ["user", "list"], ["kms", "list"],
    ["cluster", "status"],
]


@pytest.fixture
def environment(tmp_path):
    """Nothing in it names a server."""
    return {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "STATOR_"))} | {"HOME": str(tmp_path)}


@pytest.fixture
def stator(tmp_path, environment):
    def run(*words, code=0, **variables):
        done = subprocess.run(
            [BINARY, *map(str, words)], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=60, check=False,
            cwd=tmp_path, env=environment | {name: str(value) for name, value in variables.items()},
        )
        assert done.returncode == code, f"{words}: {done.stdout}{done.stderr}"
        return done

    return run


@pytest.fixture
def nobody():
    """The URL of a port that refuses connections."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{held.getsockname()[1]}"


@pytest.fixture(scope="module")
def secure(tmp_path_factory):
    certs = tmp_path_factory.mktemp("certs")
    subprocess.run([BINARY, "cluster", "certs", "--out", certs], check=True, capture_output=True)
    started = Server(args=["--tls-cert", str(certs / "node.crt"), "--tls-key", str(certs / "node.key")], ca=certs / "authority.crt")
    started.start()
    yield started
    started.end()


def create_table(client, name="Music"):
    client.create_table(
        TableName=name, BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}], StreamSpecification=STREAM,
    )
    client.get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 0.1, "MaxAttempts": 300})


@pytest.mark.parametrize("command", COMMANDS, ids=lambda words: words[0])
def test_flags_come_before_variables_and_those_before_profiles(command, stator, secure, nobody, tmp_path):
    config = tmp_path / "config"
    config.write_text(
        f"[default]\nendpoint_url = {nobody}\n[profile there]\nendpoint_url = {secure.endpoint}\nca_bundle = {secure.ca}\n"
    )
    given = {"AWS_CONFIG_FILE": config, "AWS_CA_BUNDLE": secure.ca, "https_proxy": nobody, "ALL_PROXY": nobody}
    stator(*command, "--profile", "there", AWS_CONFIG_FILE=config)
    stator(*command, AWS_PROFILE="there", AWS_CONFIG_FILE=config)
    stator(*command, AWS_ENDPOINT_URL=secure.endpoint, **given)
    stator(*command, AWS_ENDPOINT_URL=nobody, AWS_ENDPOINT_URL_DYNAMODB=secure.endpoint, **given)
    stator(*command, "--endpoint-url", f"{nobody},{secure.endpoint}", "--ca-bundle", secure.ca, AWS_ENDPOINT_URL_DYNAMODB=nobody)
    refused = stator(*command, code=1, **given).stderr
    assert f"{nobody.removeprefix('http://')} cannot be reached: Connection refused; start the server" in refused
    assert "AWS_CA_BUNDLE" in stator(*command, "--endpoint", secure.endpoint, code=1).stderr
    assert "no profile 'none'" in stator(*command, "--endpoint", secure.endpoint, "--profile", "none", code=1).stderr


def test_a_server_that_is_down_is_not_a_missing_table(stator, nobody):
    assert "cannot be reached" in stator("sql", "\\d Music", "--endpoint", nobody, code=1).stderr


def test_without_a_bundle_openssl_says_whom_to_trust(stator, secure):
    stator("backup", "list", "--endpoint", secure.endpoint, SSL_CERT_FILE=secure.ca)
    missing = stator("backup", "list", "--endpoint", secure.endpoint, "--ca-bundle", "none.crt", SSL_CERT_FILE=secure.ca, code=1)
    assert "none.crt" in missing.stderr


@pytest.mark.parametrize("command", [["user", "list"], ["insights", "Music"], ["cluster", "status"]], ids=lambda words: words[0])
def test_a_mistyped_folder_does_not_lead_to_another_server(command, stator, server):
    assert "mistyped" in stator(*command, "--data-dir", "mistyped", code=1, AWS_ENDPOINT_URL=server.endpoint).stderr


def test_an_admin_port_of_another_process_is_not_used(stator, server):
    """A port mapping makes a node's own number for its admin port lead elsewhere."""
    with socket.create_server(("127.0.0.1", 0)) as mapped:
        mapped.settimeout(60)
        endpoint = f"http://127.0.0.1:{mapped.getsockname()[1]}"
        with subprocess.Popen([BINARY, "user", "list", "--endpoint", endpoint], stderr=subprocess.PIPE, text=True) as asking:
            with mapped.accept()[0] as connection:
                connection.recv(65536)
                connection.sendall(f"HTTP/1.1 200 OK\r\nx-stator-admin: {server.admin_port} 1\r\nContent-Length: 0\r\n\r\n".encode())
            assert "give --admin" in asking.communicate(timeout=60)[1]
    assert asking.returncode == 1


def test_json_output(stator, own_server, tmp_path, nobody):
    server = own_server(data_dir=tmp_path / "data")
    create_table(server.client())

    def text(*words):
        return stator(*words, AWS_ENDPOINT_URL=server.endpoint)

    def answer(*words):
        return json.loads(text(*words, "-o", "json").stdout)

    (tmp_path / "songs.csv").write_text("pk\na\n")
    assert answer("import", "songs.csv", "-t", "Music", "--dry-run")["dry_run"]
    assert answer("import", "songs.csv", "-t", "Music")["written"] == 1
    assert answer("sql", "SELECT * FROM Music") == {"pk": {"S": "a"}}

    arn = answer("backup", "create", "Music")["BackupDescription"]["BackupDetails"]["BackupArn"]
    assert [backup["BackupArn"] for backup in answer("backup", "list")] == [arn]
    assert text("backup", "list").stdout.split() == ["AVAILABLE", "Music", "Music", arn], "what scripts read from a pipe"
    header, row = (line.split() for line in text("backup", "list", "-o", "text").stdout.splitlines())
    assert header == ["STATUS", "TABLE", "NAME", "ARN", "CREATED", "BYTES"] and re.fullmatch(r"20.*T.*Z", row[4])
    assert answer("backup", "restore", arn, "Copy")["Table"]["TableStatus"] == "ACTIVE"
    assert all(finding["ok"] for finding in answer("backup", "verify", "data/archive"))

    restore = ["restore", "--from", "data/archive", "--backup", arn]
    assert json.loads(text(*restore, "--output", "items", "--format", "json").stdout)["items"] == 1
    told = text(*restore, "--output", "json").stderr
    assert "1 item of table" in told and "./json" in told and (tmp_path / "json").exists()

    assert "not the ARN of a backup" in stator("backup", "delete", "Music", code=2).stderr
    assert answer("backup", "delete", arn)["BackupDescription"]["BackupDetails"]["BackupArn"] == arn
    assert answer("backup", "list") == []
    assert "not found" in stator("backup", "delete", arn, code=1, AWS_ENDPOINT_URL=server.endpoint).stderr

    assert answer("trigger", "create", "Music", "--webhook", nobody)["TriggerName"] == "Music"
    assert answer("trigger", "delete", "Music") == {"TriggerName": "Music", "UnreadRecords": 0}

    assert "SecretAccessKey" in answer("user", "add", "alice")
    assert isinstance(answer("user", "disable", "alice"), dict)
    assert "\t" in text("user", "list").stdout, "what scripts read from a pipe"
    header, row = text("user", "list", "-o", "text").stdout.splitlines()
    assert "\t" not in row and row[header.rindex(" ")] == " "

    assert answer("cluster", "status", "--check")["healthy"]
    assert answer("cluster", "certs")["ok"]


def test_the_status_of_any_cluster(stator, own_cluster, environment):
    cluster = own_cluster()
    create_table(cluster.client())
    nodes = cluster.status()["nodes"]
    admin = ["--admin", nodes[0]["admin"]]

    def status(*words, code=0):
        return json.loads(stator("cluster", "status", *words, "-o", "json", code=code).stdout)

    wait_until(lambda: status(*admin)["healthy"] and cluster.status()["healthy"], "the table's replicas are up to date")
    for where in (admin, ["--peers", nodes[1]["link"]], ["--endpoint", nodes[2]["endpoint"]]):
        seen = status(*where)
        assert [(node["id"], node["state"], node["pid"]) for node in seen["nodes"]] == [(1, "up", None), (2, "up", None), (3, "up", None)]
        assert [table["name"] for table in seen["tables"]] == ["Music"]

    watch = [BINARY, "cluster", "status", *admin, "--watch", "-o", "json"]
    with subprocess.Popen(watch, stdout=subprocess.PIPE, text=True, env=environment) as watching:
        try:
            assert json.loads(watching.stdout.readline())["nodes"][0]["state"] == "up"
            cluster.kill(1)
            wait_until(lambda: "node 1 is down" in json.loads(watching.stdout.readline())["problems"], "it asks another node")
        finally:
            watching.send_signal(signal.SIGINT)
    assert watching.returncode == 0

    cluster.down.add(2)
    assert json.loads(cluster.run("kill", 2, "-o", "json").stdout)["ok"]
    for where in (["--admin", nodes[2]["admin"]], ["--data-dir", cluster.data_dir]):
        assert not status(*where, "--check", code=1)["healthy"]
        wait_until(lambda where=where: "replication lag unknown" in stator("cluster", "status", *where).stdout, "the lag is unknown")


@pytest.mark.parametrize(
    ("status", "body", "message"),
    [(200, '{"node":2,"cluster_id":"another"}', "is another server"), (401, "this needs --admin-token-file", "was not sent")],
)
def test_the_token_goes_to_no_other_server_at_an_advertised_address(stator, own_cluster, tmp_path, status, body, message):
    (tmp_path / "token").write_text("0123456789abcdef" * 2)
    token = ["--admin-token-file", str(tmp_path / "token")]
    nodes = own_cluster(args=["--advertise-host", "127.0.0.2", *token]).status()["nodes"]
    authorizations = []

    class OtherServer(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            authorizations.append(self.headers["Authorization"])
            self.send_response(status)
            self.end_headers()
            self.wfile.write(body.encode())

    with http.server.HTTPServer(("127.0.0.2", urlsplit(nodes[1]["admin"]).port), OtherServer) as other:
        threading.Thread(target=other.serve_forever, daemon=True).start()
        assert "does not answer" in stator("cluster", "status", "--admin", nodes[0]["admin"], *token, "--check", code=1).stdout
        refused = stator("cluster", "status", "--peers", nodes[1]["link"], *token, code=1).stderr
        stator("insights", "absent", "--admin", nodes[0]["admin"], *token, code=1)
        console = urllib.request.Request(
            nodes[0]["admin"] + "/console/peer/console/history?node=2", headers={"Authorization": "Bearer " + "0123456789abcdef" * 2}
        )
        asked = len(authorizations)
        wait_until(lambda: ask_ignoring_refusal(console) or len(authorizations) > asked, "the console asks node 2")
        other.shutdown()
    assert authorizations[:6] == [None] * 6 and not any(authorizations)
    assert message in refused


def ask_ignoring_refusal(request):
    with contextlib.suppress(urllib.error.HTTPError):
        urllib.request.urlopen(request, timeout=DEADLINE_S).close()


def test_the_token_reaches_the_nodes_that_have_it(stator, own_cluster, tmp_path):
    (tmp_path / "token").write_text("0123456789abcdef" * 2)
    (tmp_path / "wrong").write_text("fedcba9876543210" * 2)
    cluster = own_cluster(args=["--admin-token-file", str(tmp_path / "token")])
    node = cluster.wait_until_whole()["nodes"][0]
    for where in (["--admin", node["admin"]], ["--peers", node["link"]], ["--endpoint-url", cluster.endpoint(1)]):
        assert "does not answer" not in stator("cluster", "status", *where, "--admin-token-file", "token").stdout
    assert "was not sent" in stator("user", "list", "--endpoint-url", cluster.endpoint(1), "--admin-token-file", "wrong", code=1).stderr


def test_named_nodes_get_the_token_although_they_predate_the_proof(stator, tmp_path):
    token = "0123456789abcdef" * 2
    (tmp_path / "token").write_text(token)
    authorized = set()

    class OlderNode(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            number = servers.index(self.server) + 1
            has_token = self.headers["Authorization"] == f"Bearer {token}"
            if has_token:
                authorized.add((number, urlsplit(self.path).path))
            self.send_response(200 if has_token else 401)
            self.end_headers()
            nodes = [{"id": one, "admin": url, "connected": True} for one, url in enumerate(urls, 1)]
            self.wfile.write(json.dumps({"node": number, "cluster_id": "one", "nodes": nodes}).encode())

    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), OlderNode)) for _ in range(3)]
        urls = [f"http://127.0.0.1:{server.server_port}" for server in servers]
        for server in servers:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.shutdown)
        named = ["--admin", f"{urls[0]}/,{urls[1]}", "--admin-token-file", "token"]  # the first is not spelled as it is advertised
        stator("insights", "Orders", *named, code=1)  # these nodes have no counts
        stator("cluster", "status", *named, "--check", code=1)
    assert authorized == {(number, path) for number in (1, 2) for path in ("/cluster", "/insights", "/jobs")}


def test_status_guesses_no_port(stator):
    assert "./stator-data holds no cluster" in stator("cluster", "status", code=1).stderr


def test_all_help_has_examples_and_names_its_values(stator):
    helps = list(all_help())
    for command, told in helps:
        assert "\nExamples:\n  stator " in told, command
        assert not re.search(r"\b(TEXT|U?INT|FLOAT|REQUIRED|SUBCOMMAND)\b", told), told
    assert len(helps) > 60
    assert "--port PORT" in stator("help", "serve").stdout


@pytest.mark.parametrize(("words", "message"), [
    ("serve --trigger-exec", "--trigger-exec needs a value, as in --trigger-exec on|off"),
    ("cluster stop --auth on", "unknown option --auth"),
    ("backup lst", "unknown command 'lst'; the commands are create, list"),
    ("cluster recover -o json", "--output json needs --yes"),
    ("status", "did you mean `stator cluster status`?"),
    ("version", "did you mean `stator --version`?"),
    ("frobnicate", "there is no command 'frobnicate'; `stator --help`"),
    ("cluster start --node 3", "unknown option --node (did you mean --nodes?)"),
    ("fault add error --rate 2", "'2' is not a number from 0 to 1;"),
    ("backup create", "TABLE is required"),
    ("user add alice bob", "unexpected argument 'bob'"),
    ("insights Music --top 0", "--top: '0' is not a number from 1 to 100"),
    ("trigger list -o xml", "--output: 'xml' is not one of text|json"),
])
def test_usage_errors(stator, words, message):
    assert message in stator(*words.split(), code=2).stderr


def run_with_mounts(mounts, words, environment):
    """Runs the program with the `mounts`, from target to source, which no other process sees."""
    if reason := networks.why_not():
        pytest.skip(reason)
    script = "".join(f"mount --bind {source} {target} && " for target, source in mounts.items()) + 'exec "$@"'
    command = ["unshare", "--mount", "sh", "-c", script, "sh", BINARY, *words]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False, env=environment)


@pytest.mark.parametrize("bundle", ["ssl/certs/ca-certificates.crt", "pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem"])
def test_the_authorities_of_other_distributions_are_found(secure, environment, tmp_path, bundle):
    (tmp_path / "empty").mkdir()
    (tmp_path / "etc" / bundle).parent.mkdir(parents=True)
    shutil.copy(secure.ca, tmp_path / "etc" / bundle)
    mounts = {"/usr/lib/ssl": tmp_path / "empty", "/etc": tmp_path / "etc"}
    plain = {name: value for name, value in environment.items() if not name.startswith("SSL_CERT_")}
    done = run_with_mounts(mounts, ["backup", "list", "--endpoint", secure.endpoint], plain)
    assert done.returncode == 0, done.stderr


def test_a_silent_first_address_leaves_time_for_the_second(environment, tmp_path):
    class NoFaults(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b'{"faults":[]}')

    (tmp_path / "hosts").write_text("127.0.0.1 node.test\n127.0.0.2 node.test\n")
    # A listener whose queue is full answers nothing, like a machine that is switched off.
    with socket.create_server(("127.0.0.1", 0), backlog=0) as silent, socket.create_connection(silent.getsockname()):
        port = silent.getsockname()[1]
        with http.server.HTTPServer(("127.0.0.2", port), NoFaults) as second:
            threading.Thread(target=second.handle_request, daemon=True).start()
            words = ["fault", "list", "--admin", f"http://node.test:{port}"]
            done = run_with_mounts({"/etc/hosts": tmp_path / "hosts"}, words, environment)
    assert done.stdout == "no faults\n", done.stderr


def test_every_mistyped_command_and_option_gets_a_suggestion(stator):
    def mistyped(word):
        return word[:-1] + word[-2:]

    for command, told in all_help():
        if not command:
            continue
        refused = stator(*command[:-1], mistyped(command[-1]), code=2).stderr
        assert re.search(rf"did you mean (`stator )?{command[-1]}`?\?", refused)
        option = max(re.findall(r"^  (?:-\w, )?(--[a-z0-9-]+)", told, re.MULTILINE), key=len)
        if option != "--help":
            assert f"did you mean {option}?" in stator(*command, mistyped(option), code=2).stderr


def test_restore_names_the_flag_that_it_refuses(stator):
    refusal = stator("restore", "--from", "archive", "--table", "Music", "--master-key", "some/path", code=2).stderr
    assert "restore: --master-key: " in refusal and "--from" not in refusal
