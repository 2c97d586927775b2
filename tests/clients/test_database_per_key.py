"""With --database-per-key, one port serves a separate database for each access key."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import signal
import subprocess
import sys
import urllib.parse

import boto3
import pytest
from harness import raw_http, tables
from harness.init_project import Project, stack
from harness.server import BINARY, dynamodb_client
from harness.shared_server import shared_server
from harness.waiting import DEADLINE_S, wait_until
from harness.webhook import Webhook

pytestmark = pytest.mark.no_round_trip
SERVE = [str(BINARY), "serve", "--in-memory", "--port=0", "--admin-port=0"]
SONG = {"Artist": {"S": "Can"}, "SongTitle": {"S": "new song"}}


def signed(key, region="us-east-1"):
    return f"AWS4-HMAC-SHA256 Credential={key}/20260101/{region}/dynamodb/aws4_request, SignedHeaders=host, Signature=0"


def call(server, key, operation="Scan", region="us-east-1", **fields):
    return raw_http.call(server.port, operation, {"TableName": "Music", **fields}, Authorization=signed(key, region))


def command(folder, *words, key="", **variables):
    environment = {"HOME": str(folder), "AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": key, **variables}
    return subprocess.run([BINARY, *words], cwd=folder, env=environment, capture_output=True, text=True, timeout=DEADLINE_S, check=False)


def has_ended(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except OSError:
        return True


def connect(server):
    return contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=DEADLINE_S))


def test_each_key_has_its_own_items_faults_and_resets():
    with shared_server() as server, concurrent.futures.ThreadPoolExecutor(8) as pool, connect(server) as connection:

        def put(number):
            return call(server, "ab"[number % 2], "PutItem", Item=SONG | {"Artist": {"S": str(number)}}).status

        assert set(pool.map(put, range(20))) == {200}
        assert server.request("POST", "/databases/a/faults", {"kind": "error"}).status == 200
        assert [call(server, key).status for key in "ab"] == [500, 200]
        assert server.request("POST", "/databases/a/reset").json() == {"tables": 1}
        for key, count in (("a", 5), ("b", 15), ("a", 5)):
            connection.request("POST", "/", '{"TableName":"Music"}', raw_http.headers_for("Scan", Authorization=signed(key)))
            assert json.load(connection.getresponse())["Count"] == count
        assert dynamodb_client(f"{server.endpoint}/databases/b").scan(TableName="Music")["Count"] == 15
        assert call(server, "b", region="eu-west-1").json()["Count"] == 15
        assert set(server.databases()) == {"a", "b"}


def test_responses_and_live_tails_pass_unchanged():
    with shared_server() as server, connect(server) as connection:
        client = boto3.client("dynamodb", "eu-west-1", endpoint_url=server.endpoint, aws_access_key_id="a", aws_secret_access_key="a")
        connection.request("GET", "/streams/Music?from=trim_horizon", headers={"Authorization": signed("a")})
        with connection.getresponse() as tail:
            large = SONG | {"text": {"S": "x" * 390_000}}
            client.put_item(TableName="Music", Item=large)
            assert client.get_item(TableName="Music", Key=SONG)["Item"] == large
            assert any(b"new song" in line for line in tail)
            assert client.describe_endpoints()["Endpoints"][0]["Address"] == f"127.0.0.1:{server.port}"
            assert tables.refusal(client.scan, TableName="absent")[0] == "ResourceNotFoundException"
            assert server.stop() == 0


def test_the_limit_is_stated_and_a_drop_makes_room():
    with shared_server("--databases-max=1") as server:
        assert call(server, "a", "PutItem", Item=SONG).status == 200
        refusal = tables.refusal(server.client().list_tables)[1]
        assert "limit of 1 databases" in refusal and "--database-idle-timeout" in refusal
        pid = server.databases()["a"]
        assert [server.request("POST", "/databases/a/drop").json()["dropped"] for _ in range(2)] == [True, False]
        assert call(server, "a").json()["Count"] == 5
        wait_until(lambda: has_ended(pid), "the dropped database ends")


def test_more_than_64_keys_keep_their_databases():
    with shared_server("--memory=4GB") as server:
        assert server.request("GET", "/databases").json()["databases_max"] >= 100
        assert {call(server, f"test{number}", "PutItem", Item=SONG).status for number in range(65)} == {200}
        assert call(server, "test0").json()["Count"] == 6


def test_the_default_limit_follows_the_memory_and_the_seed_data(tmp_path):
    def limit(memory, **options):
        with shared_server(f"--memory={memory}", **options) as server:
            return server.request("GET", "/databases").json()["databases_max"]

    items = "".join(json.dumps({"id": str(number), "text": os.urandom(100_000).hex()}) + "\n" for number in range(100))
    Project(tmp_path).write({"template.yaml": stack("TableName: Music"), "Music.jsonl": items})
    assert 64 == limit("256MB") <= limit("4GB", init=tmp_path) < limit("4GB")


def test_only_idle_keys_are_dropped():
    flags = ["--database-idle-timeout=1s", "--separate-regions"]
    with shared_server(*flags) as server, connect(server) as holder, connect(server) as reader:
        holder.request("POST", "/databases/kept/hold")
        reader.request("GET", "/streams/Music", headers={"Authorization": signed("tail")})
        with holder.getresponse(), reader.getresponse():
            assert call(server, "kept").status == call(server, "tail", region="eu-west-1").status == 200
            assert call(server, "idle", "PutItem", Item=SONG).status == 200
            wait_until(lambda: "idle" not in server.databases(), "the idle database is dropped")
            assert (server.regions("kept"), server.regions("tail")) == (["us-east-1"], ["eu-west-1", "us-east-1"])
            assert call(server, "idle").json()["Count"] == 5


def test_regions_can_be_separate_and_are_reset_and_dropped_together(tmp_path):
    regions = ["ap-south-1", "eu-west-1"]
    with shared_server("--separate-regions", "--databases-max=3", cwd=tmp_path) as server:
        assert call(server, "a", "PutItem", regions[0], Item=SONG).status == 200
        assert [call(server, "a", region=region).json()["Count"] for region in regions] == [6, 5]
        assert call(server, "a", "PutItem", regions[1], Item=SONG).status == call(server, "b", "PutItem", Item=SONG).status == 200
        assert b"limit of 3" in call(server, "a").body
        assert command(tmp_path, "fault", "add", "error", key="a", AWS_REGION=regions[1]).returncode == 0
        assert [call(server, "a", region=region).status for region in regions] == [200, 500]
        assert server.request("POST", "/databases/a/reset").json() == {"tables": 1}
        assert [call(server, "a", region=region).json()["Count"] for region in regions] == [5, 5]
        assert server.regions("a") == regions
        assert server.request("POST", "/databases/a/drop").json()["dropped"]
        assert list(server.databases()) == ["b"] and call(server, "b").json()["Count"] == 6


def test_commands_find_the_database_of_their_key(tmp_path):
    with shared_server(cwd=tmp_path) as server:
        named = f"{server.endpoint}/databases/a"
        ways = [
            ([], {"key": "a"}),
            ([], {"key": "a", "AWS_ENDPOINT_URL": server.endpoint, "AWS_REGION": "eu-west-1"}),
            ([], {"key": "b", "AWS_ENDPOINT_URL": named}),
            (["--endpoint-url", server.endpoint], {"key": "a"}),
            (["--endpoint-url", named], {}),
            (["--admin", named], {"key": "b"}),
            (["--admin", f"http://127.0.0.1:{server.admin_port}"], {"key": "a"}),
        ]
        assert call(server, "b", "PutItem", Item=SONG).status == 200
        for number, (flags, variables) in enumerate(ways):
            assert call(server, "a", "PutItem", Item=SONG).status == 200
            assert call(server, "a", TableName=f"absent{number}").status == 400
            assert f"absent{number}" in command(tmp_path, "requests", *flags, **variables).stdout
            added = command(tmp_path, "fault", "add", "error", *flags, **variables)
            assert (added.stderr, call(server, "a").status) == ("", 500)
            assert "the access key a at" in command(tmp_path, "reset", *flags, **variables).stdout
            assert [call(server, key).json()["Count"] for key in "ab"] == [5, 6]
        assert "several databases" in command(tmp_path, "reset", "--admin", f"{named},{server.endpoint}/databases/b").stderr
        assert "a database for each access key" in command(tmp_path, "user", "list", "--endpoint-url", server.endpoint).stderr
        assert set(server.databases()) == {"a", "b"}
        assert json.loads(command(tmp_path, "reset", "-o", "json").stdout) == {"key": "local", "tables": 1}


def test_commands_ignore_a_token_that_is_meant_for_other_servers(tmp_path):
    token = tmp_path / "token"
    token.write_text("t" * 40)
    token.chmod(0o600)
    with shared_server() as server:
        for words in (["reset"], ["fault", "list"], ["requests"]):
            done = command(tmp_path, *words, "--endpoint-url", server.endpoint, key="a", STATOR_ADMIN_TOKEN_FILE=str(token))
            assert (done.returncode, done.stderr) == (0, "")
        assert set(server.databases()) == {"a"}


def test_commands_without_a_fixed_key_advise_a_url_with_one(tmp_path):
    config = tmp_path / "config"
    config.write_text("[profile p]\ncredential_process = false\n")
    with shared_server() as server:
        for words in (["reset"], ["fault", "list"], ["requests"]):
            done = command(tmp_path, *words, "--endpoint-url", server.endpoint, "--profile=p", AWS_CONFIG_FILE=str(config))
            assert done.returncode == 1 and "--endpoint-url URL/databases/KEY" in done.stderr and "no server" not in done.stderr
            done = command(tmp_path, *words, "--endpoint-url", f"{server.endpoint}/databases/a", "--profile=p", AWS_CONFIG_FILE=str(config))
            assert (done.returncode, done.stderr) == (0, "")


def test_the_admin_port_does_not_serve_the_api():
    with shared_server() as server:
        headers = raw_http.headers_for("ListTables") | {"x-stator-key": "a"}
        for method, path in (("POST", "/reset"), ("POST", "/faults"), ("GET", "/cluster")):
            response = raw_http.request(server.admin_port, method, path, b"{}", headers)
            assert response.status == 400 and b"This is the admin port" in response.body
        assert server.databases() == {}


def test_any_key_has_its_own_database_by_every_route(tmp_path):
    keys = ["not used", "not needed", "not", "a,b", "a/b", "a", "a/20260101/b", "held- a", "a\tb", "clé", "k" * 200 + "1", "k" * 200 + "2"]
    with shared_server() as server:
        for key in keys:
            client = boto3.client("dynamodb", "local", endpoint_url=server.endpoint, aws_access_key_id=key, aws_secret_access_key="any")
            assert client.scan(TableName="Music")["Count"] == 5, key
            client.put_item(TableName="Music", Item=SONG)
            encoded = urllib.parse.quote(key, safe="")
            presigned = f"/?X-Amz-Credential={encoded}%2F20260101%2Fus-east-1%2Fdynamodb%2Faws4_request"
            for path in (f"/databases/{encoded}", presigned):
                headers = {name: value for name, value in raw_http.headers_for("Scan").items() if name != "Authorization"}
                assert server.request("POST", path, {"TableName": "Music"}, **headers).json()["Count"] == 6, path
            assert command(tmp_path, "reset", "--endpoint-url", server.endpoint, key=key).returncode == 0
            assert client.scan(TableName="Music")["Count"] == 5, key
            client.put_item(TableName="Music", Item=SONG)
        assert call(server, "\xe9").status == 200  # some SDKs send Latin-1
        assert len(server.databases()) == len(keys) + 1 and "not used" in server.databases()


def test_any_region_has_its_own_database():
    regions = ["us-east-1", "US_EAST_1", "us east", "a/b", "c/b", "a,b", "", "a" * 200]
    with shared_server("--separate-regions") as server:
        for region in regions:
            assert call(server, "a", region=region).json()["Count"] == 5, region
            assert call(server, "a", "PutItem", region, Item=SONG).status == 200
            assert server.request("GET", "/databases/a/faults", **{"x-stator-region": urllib.parse.quote(region)}).status == 200
        assert server.regions("a") == sorted(regions)
        assert b"control characters" in server.request("GET", "/databases/a/faults", **{"x-stator-region": "%0a"}).body
        assert server.request("POST", "/databases/a/reset").status == 200
        assert {call(server, "a", region=region).json()["Count"] for region in regions} == {5}


def test_events_name_the_region_of_their_database(tmp_path):
    event = "{Type: DynamoDB, Properties: {Stream: !GetAtt Orders.StreamArn, StartingPosition: LATEST}}"
    mailer = f"  Mailer: {{Type: 'AWS::Serverless::Function', Properties: {{Events: {{E: {event}}}}}}}"
    table = "TableName: !Sub 'in-${AWS::Region}', StreamSpecification: {StreamViewType: NEW_IMAGE}"
    Project(tmp_path).write({"template.yaml": stack(table, mailer)})
    with (
        contextlib.closing(Webhook()) as hook,
        shared_server("--separate-regions", "--init-function", f"Mailer={hook.url}", init=tmp_path) as server,
    ):

        def check(key, region, named):
            hook.events.clear()
            assert call(server, key, "PutItem", region, TableName="in-us-east-1", Item={"id": {"S": "a"}}).status == 200
            arn = call(server, key, "DescribeTable", region, TableName="in-us-east-1").json()["Table"]["LatestStreamArn"]
            wait_until(lambda: hook.events, "the function is called")
            record = hook.events[0][2][0]
            assert (record["awsRegion"], record["eventSourceARN"], arn.split(":")[3]) == (named, arn, named)

        check("a", "eu-west-1", "eu-west-1")
        check("not used", "eu-west-1", "eu-west-1")
        check("b", "US_EAST_1", "US_EAST_1")
        check("c", "a:b", "us-east-1")
        assert server.request("POST", "/databases/a/reset").status == 200
        check("a", "eu-west-1", "eu-west-1")


def test_databases_get_the_settings_without_a_warning(tmp_path):
    Project(tmp_path).write({"more/template.yaml": stack("TableName: Other"), "settings.toml": "delay-transient-statuses = true\n"})
    flags = ["--init", tmp_path / "more", "--config", tmp_path / "settings.toml", "--cores=auto", "--init-stage", ""]
    with shared_server(*flags, "--log-level=info") as server:
        assert call(server, "a", "ListTables").json()["TableNames"] == ["Music", "Other"]
        assert call(server, "a", "DeleteTable").status == 200
        assert call(server, "a", "DescribeTable").json()["Table"]["TableStatus"] == "DELETING"
        assert "is repeated" not in server.log_path.read_text()


def test_a_held_database_ends_with_its_connection():
    with shared_server() as server, connect(server) as connection:
        connection.request("POST", "/databases/a/hold")
        with connection.getresponse() as hold:
            assert (hold.status, server.request("POST", "/databases/a/hold").status) == (200, 409)
            assert list(server.databases()) == ["a"]
        wait_until(lambda: not server.databases(), "the database is dropped")
        assert b"is stopped" in call(server, "held-a").body and not server.databases()


def test_a_database_that_fails_is_reported_and_others_go_on(tmp_path):
    project = Project(tmp_path).write({"template.yaml": stack("TableName: Music")})
    with shared_server(init=tmp_path) as server:
        assert call(server, "a").status == call(server, "b").status == 200
        os.kill(server.databases()["a"], signal.SIGKILL)
        wait_until(lambda: b"has ended" in call(server, "a").body, "the end is noticed")
        project.write({"Music.jsonl": "{"})
        assert b"did not start: init: " in (refusal := call(server, "c").body) and b"Music.jsonl" in refusal
        assert "Music.jsonl" in server.log_path.read_text()
        with connect(server) as connection:
            connection.request("POST", "/databases/held-c/hold")
            with connection.getresponse():
                assert all(b"Music.jsonl" in server.request("POST", "/databases/held-c/reset").body for _ in range(2))
        project.write({"Music.jsonl": '{"id": "a"}'})
        assert [call(server, key).json()["Count"] for key in "bc"] == [0, 1]


def test_only_the_routes_of_tests_are_open():
    with shared_server() as server:
        assert b"/databases/KEY/reset" in server.request("POST", "/reset").body
        assert server.request("POST", "/databases/a/reset", Origin="http://example.com").status == 403
        assert server.request("GET", "/?X-Amz-Credential=a", Origin="http://localhost:3000").status == 403
        assert server.request("GET", "/?X-Amz-Credential=a", Origin="http://example.com").body.startswith(b"healthy")
        for path in ("/databases/a/access", "/databases/a/reset/../access", "/databasesx/reset", "/databases/a"):
            assert server.request("POST", path).status == 404
        for key in ("%0a", "%00"):
            assert server.request("POST", f"/databases/{key}/reset").status == 400
        assert server.databases() == {}
        assert raw_http.request(server.admin_port, "GET", "/readyz", None, {}).status == 200
        assert b"/databases/KEY" in raw_http.request(server.admin_port, "POST", "/reset", b"", {}).body
        for port in (server.port, server.admin_port):
            assert raw_http.request(port, "POST", "/reset", b"", {"x-stator-key": "a", "Origin": "http://example.com"}).status == 403


@pytest.mark.parametrize("how", ["kill", "stator stop"])
def test_databases_end_with_their_server(tmp_path, how):
    with shared_server(cwd=tmp_path) as server:
        assert call(server, "a").status == 200
        pid = server.databases()["a"]
        if how == "kill":
            server.kill()
        else:
            subprocess.run([BINARY, "stop"], cwd=tmp_path, check=True)
        wait_until(lambda: has_ended(pid), "the database ends")


@pytest.mark.parametrize(
    ("flags", "message"),
    [
        ("--database-per-key", "give in-memory and dev too"),
        ("--database-per-key --dev --auth=on", "cannot be combined with auth"),
        ("--database-per-key --dev --init=nowhere", "nowhere: No such file"),
        ("--database-per-key --dev -sharedDb", "the opposite of -sharedDb"),
        ("--separate-regions", "needs database-per-key"),
        ("--database-idle-timeout=5m", "needs database-per-key"),
        ("--detach --exit-with-parent", "not both"),
    ],
)
def test_a_start_that_cannot_work_is_refused(tmp_path, flags, message):
    done = subprocess.run([*SERVE, *flags.split()], cwd=tmp_path, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
    assert done.returncode != 0 and message in done.stderr


def test_a_server_ends_with_a_parent_that_gave_it_no_pipe():
    program = "import subprocess, sys; subprocess.run(sys.argv[1:], stdin=subprocess.DEVNULL)"
    with subprocess.Popen([sys.executable, "-c", program, *SERVE, "-o", "json", "--exit-with-parent"], stdout=subprocess.PIPE) as parent:
        try:
            started = json.loads(parent.stdout.readline())
            assert dynamodb_client(started["endpoint"]).list_tables()["TableNames"] == []
        finally:
            parent.kill()
    wait_until(lambda: has_ended(started["pid"]), "the server ends")


def test_a_detached_server_prints_only_json(tmp_path):
    started = json.loads(subprocess.check_output([*SERVE, "--detach", "-o", "json"], env={"TMPDIR": str(tmp_path)}))
    try:
        refusal = raw_http.request(int(started["endpoint"].rpartition(":")[2]), "POST", "/reset", b"", {})
        assert started["admin_url"] + "/reset" in refusal.body.decode()
    finally:
        os.kill(started["pid"], signal.SIGKILL)
