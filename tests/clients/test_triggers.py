"""`stator trigger`: the server itself hands a table's changes to webhooks and commands, as far as its operator allows it."""

import contextlib
import json
import subprocess
import threading
import urllib.request

import pytest
from harness import tables
from harness.server import Server
from harness.waiting import DEADLINE_S, wait_until
from harness.webhook import Webhook, names

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
GROUPS = "stator-consumer-groups"


@pytest.fixture(scope="module")
def shared_stator():
    server = Server(args=["--trigger-exec", "on"])
    server.start()
    yield server
    assert server.stop() == 0


@pytest.fixture
def stator(request, shared_stator):
    request.node.stator_servers = [shared_stator]
    yield shared_stator
    shared_stator.check()


@pytest.fixture
def streamed(stator):
    with tables.temporary(stator.client(), StreamSpecification=BOTH) as name:
        yield name


@pytest.fixture
def hook():
    one = Webhook()
    yield one
    one.close()


def run(server, *words):
    command = [server.binary, *words, "--endpoint", server.endpoint]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


@pytest.fixture
def create(stator):
    made = []

    def start(table, *options, name=None):
        made.append(name or table)
        done = run(stator, "trigger", "create", table, *(["--name", name] if name else []), *options)
        assert done.returncode == 0, done.stderr
        return made[-1]

    yield start
    for name in made:
        run(stator, "trigger", "delete", name)


def put(server, table, *keys):
    client = server.client()
    for key in keys:
        client.put_item(TableName=table, Item={"pk": {"S": key}})


def status(server, name):
    (one,) = json.loads(run(server, "trigger", "status", name, "--output", "json").stdout)
    return one


def metrics(server):
    with urllib.request.urlopen(f"http://127.0.0.1:{server.admin_port}/metrics", timeout=DEADLINE_S) as answer:
        lines = answer.read().decode().splitlines()
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))}


def test_a_webhook_gets_what_is_written_from_then_on(stator, streamed, create, hook):
    put(stator, streamed, "before")
    name = create(streamed, "--webhook", hook.url)
    put(stator, streamed, "a", "b")
    wait_until(lambda: hook.names() == ["a", "b"], "the webhook has both")
    path, _, records = hook.events[0]
    assert path.endswith("/2015-03-31/functions/function/invocations")  # as the runtime interface emulator has it
    assert records[0]["eventSourceARN"] == stator.client().describe_table(TableName=streamed)["Table"]["LatestStreamArn"]
    listed = json.loads(run(stator, "trigger", "list", "--output", "json").stdout)
    assert [(one["TriggerName"], one["Webhook"]) for one in listed] == [(name, hook.url)]
    assert name in run(stator, "trigger", "list").stdout
    assert run(stator, "trigger", "delete", name).returncode == 0
    assert json.loads(run(stator, "trigger", "list", "--output", "json").stdout) == []
    rows = stator.client().scan
    wait_until(lambda: rows(TableName="stator-consumer-groups")["Items"] == [], "its places are forgotten")


def test_a_command_runs_where_the_operator_allows_it(stator, streamed, create, tmp_path, server, client):
    file = tmp_path / "events"
    command = ["--exec", f'cat >> {file}; echo "$STATOR_GROUP" >> {file}', "--from", "trim_horizon"]
    put(stator, streamed, "a")
    create(streamed, *command, name="writes")
    wait_until(lambda: file.exists() and file.read_text().endswith("writes\n"), "the command has run")
    assert names(json.loads(file.read_text().removesuffix("writes\n"))["Records"]) == ["a"]
    with tables.temporary(client, StreamSpecification=BOTH) as other:
        refused = run(server, "trigger", "create", other, *command)
    assert (refused.returncode, "--trigger-exec" in refused.stderr) == (1, True)


def test_a_hook_that_hangs_holds_up_nobody_else(stator, streamed, create, hook):
    released = threading.Event()
    waiting = []

    def hang(event):
        waiting.append(event)
        released.wait(2 * DEADLINE_S)
        return 200, ""

    hangs = Webhook(hang)
    try:
        create(streamed, "--webhook", hangs.url, name="hangs")
        create(streamed, "--webhook", hook.url, name="works")
        put(stator, streamed, "k0")
        wait_until(lambda: len(waiting) == 1, "one hangs")
        put(stator, streamed, *(f"k{number}" for number in range(1, 50)))
        wait_until(lambda: len(hook.names()) == 50, "the other trigger has all")
        wait_until(lambda: status(stator, "hangs")["behind"] == 50, "what hangs is behind")
        wait_until(lambda: status(stator, "works")["behind"] == 0, "the other trigger has saved its position")
        assert status(stator, "works")["kind"] == "trigger"
        lag = f'stator_stream_group_lag_records{{group="hangs",kind="trigger",table="{streamed}"}}'
        wait_until(lambda: metrics(stator).get(lag) == 50, "the metrics say so, too")
        assert metrics(stator)["stator_stream_records_written_total"] >= 50
        assert metrics(stator)["stator_stream_records_returned_total"] >= 50
        released.set()
        wait_until(lambda: status(stator, "hangs")["behind"] == 0, "it catches up")
    finally:
        released.set()
        hangs.close()


def test_failures_are_told_and_given_up_elsewhere(stator, streamed, create, hook):
    fails = Webhook(lambda event: (500 if "bad" in names(event["Records"]) else 200, ""))
    try:
        options = ["--bisect", "--retries", "1", "--on-failure", hook.url]
        name = create(streamed, "--webhook", fails.url, *options)
        put(stator, streamed, "a", "bad", "b")
        wait_until(lambda: fails.names() == ["a", "b"], "the others have come")
        wait_until(lambda: hook.names() == ["bad"], "the destination has the one that failed")
        told = status(stator, name)
        assert (told["given_up"], told["last_error"]) == (1, "the webhook answers with status 500")
        assert told["failures"] >= 2
        assert "status 500" in run(stator, "stream", "groups", streamed).stdout
    finally:
        fails.close()


def test_a_failing_destination_of_failures_is_reported(stator, streamed, create):
    with contextlib.closing(Webhook(lambda event: (500, ""))) as fails:
        name = create(streamed, "--webhook", fails.url, "--retries", "0", "--on-failure", fails.url)
        put(stator, streamed, "a")
        wait_until(lambda: "the destination of failures" in status(stator, name)["last_error"], "it is reported")


def test_each_stream_since_its_creation_is_read_in_order(stator, streamed, create):
    client, healthy = stator.client(), threading.Event()

    def switch():
        client.update_table(TableName=streamed, StreamSpecification={"StreamEnabled": False})
        client.update_table(TableName=streamed, StreamSpecification=BOTH)

    hook = Webhook(lambda event: (200 if healthy.is_set() else 503, ""))
    try:
        put(stator, streamed, "of an earlier stream")
        switch()
        name = create(streamed, "--webhook", hook.url, "--from", "trim_horizon")
        put(stator, streamed, "a")
        switch()
        put(stator, streamed, "b")
        table = client.describe_table(TableName=streamed)["Table"]
        client.delete_table(TableName=streamed)
        keys = {member: table[member] for member in ("KeySchema", "AttributeDefinitions")}
        client.create_table(TableName=streamed, BillingMode="PAY_PER_REQUEST", StreamSpecification=BOTH, **keys)
        put(stator, streamed, "c")
        wait_until(lambda: status(stator, name)["behind"] == 3, "the backlog of all streams is counted")
        healthy.set()
        wait_until(lambda: hook.names() == ["a", "b", "c"], "all have come")
        assert status(stator, name)["gaps"] == 0
    finally:
        hook.close()


@pytest.mark.parametrize("harm", ["deleted", "overwritten"])
def test_a_trigger_survives_harm_to_its_rows(stator, streamed, create, hook, harm):
    client = stator.client()
    name = create(streamed, "--webhook", hook.url)
    put(stator, streamed, "a")
    wait_until(lambda: hook.names() == ["a"], "it runs")
    assert GROUPS not in client.list_tables()["TableNames"]
    if harm == "deleted":
        client.delete_table(TableName=GROUPS)
    else:
        for row in client.scan(TableName=GROUPS)["Items"]:
            wrong = {attribute: {"L": []} for attribute in row if attribute not in ("group", "row")}
            client.put_item(TableName=GROUPS, Item=row | wrong)
    put(stator, streamed, "b")
    wait_until(lambda: status(stator, name)["members"] == 1, "its rows are back")
    put(stator, streamed, "c")
    wait_until(lambda: set(hook.names()) == {"a", "b", "c"} and status(stator, name)["behind"] == 0, "it goes on")


def test_records_that_are_trimmed_unread_are_reported():
    server = Server(args=["--stream-retention", "2"])
    server.start()
    healthy = threading.Event()
    hook = Webhook(lambda event: (200 if healthy.is_set() else 503, ""))
    try:
        with tables.temporary(server.client(), StreamSpecification=BOTH) as table:
            assert run(server, "trigger", "create", table, "--webhook", hook.url).returncode == 0
            wait_until(lambda: status(server, table)["members"] == 1, "the trigger runs")  # its start may outlast the retention
            put(server, table, "held")
            wait_until(lambda: hook.events, "the trigger is stuck")
            put(server, table, "lost")
            wait_until(lambda: status(server, table)["behind"] == 0, "the records are trimmed")
            healthy.set()
            wait_until(lambda: status(server, table)["gaps"] > 0, "the gap is counted")
            wait_until(lambda: "trimmed before the group had read them" in server.log_tail(), "the gap is logged")
    finally:
        hook.close()
        assert server.stop() == 0


def test_a_stream_that_expires_before_its_first_lease_is_a_gap(own_server, tmp_path, hook):
    def start(hosts):
        return own_server(data_dir=tmp_path / "data", args=["--stream-retention", "1", "--trigger-hosts", hosts])

    server = start("loopback")
    table = tables.create(server.client(), StreamSpecification=BOTH)
    assert run(server, "trigger", "create", table, "--webhook", hook.url).returncode == 0
    assert server.stop() == 0

    server = start("127.0.0.1:1")  # the trigger does not run
    client = server.client()
    with contextlib.suppress(client.exceptions.ResourceNotFoundException):
        client.delete_table(TableName=GROUPS)  # in case it had begun already
    put(server, table, "lost")
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    wait_until(lambda: server.streams().list_streams(TableName=table)["Streams"] == [], "the stream has expired")
    client.update_table(TableName=table, StreamSpecification=BOTH)
    wait_until(lambda: "trimmed before the group had read them" in server.log_tail(), "the gap is logged")
    wait_until(lambda: status(server, table)["gaps"] == 1, "the gap is counted")


def test_an_expired_stream_is_a_gap_although_the_rows_are_deleted(own_server, tmp_path, hook):
    def start(hosts):
        return own_server(data_dir=tmp_path / "data", args=["--stream-retention", "1", "--trigger-hosts", hosts])

    server = start("loopback")
    table = tables.create(server.client(), StreamSpecification=BOTH)
    assert run(server, "trigger", "create", table, "--webhook", hook.url).returncode == 0
    wait_until(lambda: status(server, table)["members"] == 1, "the group has rows")
    assert server.stop() == 0

    server = start("127.0.0.1:1")  # the trigger does not run
    client = server.client()
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    label = client.update_table(TableName=table, StreamSpecification=BOTH)["TableDescription"]["LatestStreamLabel"]
    row = {"S": f"stream/{label}"}
    wait_until(lambda: row in [item["row"] for item in client.scan(TableName=GROUPS)["Items"]], "the stream is noted")
    put(server, table, "lost")
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    wait_until(lambda: server.streams().list_streams(TableName=table)["Streams"] == [], "the stream has expired")
    client.delete_table(TableName=GROUPS)
    wait_until(lambda: f"stream {label}: its records were trimmed" in server.log_tail(), "the gap is logged")


def test_what_is_wrong_is_said(stator, streamed, hook):
    def refused(*words):
        done = run(stator, "trigger", *words)
        assert done.returncode != 0 and done.stderr.count("\n") == 1, done
        return done.stderr

    to = ["--webhook", hook.url]
    assert "not found" in refused("create", "no-such-table", *to)
    assert "--trigger-hosts" in refused("create", streamed, "--webhook", "http://192.0.2.1/")
    assert "eventName takes a list" in refused("create", streamed, *to, "--filter", '{"eventName":"INSERT"}')
    assert "one of --exec and --webhook" in refused("create", streamed)
    assert "not found" in refused("delete", "nobody")
    assert "no trigger nobody" in refused("status", "nobody")


def test_large_events_name_the_region_in_which_the_trigger_was_created(stator, streamed, create, hook):
    tables.put_many(stator.client(), streamed, [{"pk": {"S": str(number)}} for number in range(1200)])
    create(streamed, "--webhook", hook.url, "--from", "1h", "--region", "eu-west-1", "--batch-size", "1100", "--batch-window", "300")
    records = wait_until(lambda: hook.events, "an event arrives")[0][2]
    arn = stator.client().describe_table(TableName=streamed)["Table"]["LatestStreamArn"].replace("us-east-1", "eu-west-1")
    assert (len(records), records[0]["awsRegion"], records[0]["eventSourceARN"]) == (1100, "eu-west-1", arn)


def test_printed_arns_of_keys_name_the_region(stator, monkeypatch):
    monkeypatch.setenv("AWS_REGION", "eu-west-1")
    for verb in ("create", "list"):
        done = run(stator, "kms", verb, "--output", "json")
        assert "arn:aws:kms:eu-west-1:" in done.stdout and "us-east-1" not in done.stdout, done.stderr
