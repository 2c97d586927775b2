"""`stator stream consume`: members of a group share a table's shards; each record reaches a command or a webhook at least once, in
order for each key.
"""

import contextlib
import json
import signal
import subprocess
import threading

import pytest
from harness import tables
from harness.option_pairs import in_pairs, label
from harness.waiting import DEADLINE_S, wait_until
from harness.webhook import Webhook, names

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


@pytest.fixture
def streamed(client):
    with tables.temporary(client, StreamSpecification=BOTH) as name:
        yield name


@pytest.fixture
def consume(server, client):
    """Starts members of groups; all end with the test."""
    running = []

    def start(table, group, *options, **more):
        command = [server.binary, "stream", "consume", table, "--group", group, "--endpoint", server.endpoint, *options]
        running.append(subprocess.Popen(command, stderr=subprocess.PIPE, text=True, **more))
        return running[-1]

    yield start
    for one in running:
        one.kill()
        one.wait()
        one.stderr.close()
    with contextlib.suppress(client.exceptions.ResourceNotFoundException):
        client.delete_table(TableName="stator-consumer-groups")


@pytest.fixture
def webhook():
    made = []

    def start(*arguments):
        made.append(Webhook(*arguments))
        return made[-1]

    yield start
    for one in made:
        one.close()


def put(client, table, *names):
    for name in names:
        client.put_item(TableName=table, Item={"pk": {"S": name}})


def wait_for(condition):
    wait_until(condition, "the group has got that far")


def events_in(file):
    """Leaves out a line that is still being written."""
    return [json.loads(line) for line in file.read_text().split("\n")[:-1]] if file.exists() else []


def test_a_command_gets_events_and_a_restart_goes_on(client, streamed, consume, tmp_path):
    file = tmp_path / "events"
    command = ["--exec", f'cat >> {file}; echo >> {file}; test "$STATOR_GROUP" = g', "--from", "trim_horizon"]

    def seen():
        return [name for event in events_in(file) for name in names(event["Records"])]

    put(client, streamed, "a", "b", "c")
    first = consume(streamed, "g", *command)
    wait_for(lambda: seen() == ["a", "b", "c"])
    record = events_in(file)[0]["Records"][0]
    assert record["eventSourceARN"] == client.describe_table(TableName=streamed)["Table"]["LatestStreamArn"]
    first.send_signal(signal.SIGTERM)
    assert first.wait(DEADLINE_S) == 0
    put(client, streamed, "d")
    consume(streamed, "g", *command)
    wait_for(lambda: len(seen()) > 3)
    assert seen() == ["a", "b", "c", "d"], "what was done with does not come again"
    consume(streamed, "other", *[word.replace("= g", "= other") for word in command])
    wait_for(lambda: seen()[4:] == ["a", "b", "c", "d"])


def test_another_member_takes_over_from_one_that_dies(client, streamed, consume, webhook):
    hook = webhook()
    members = [consume(streamed, "g", "--webhook", hook.url, "--from", "trim_horizon", "--timeout", "5") for _ in range(2)]
    put(client, streamed, "a")
    wait_for(lambda: hook.names() == ["a"])
    assert hook.events[0][0].endswith("/invocations")
    members[0].kill()
    put(client, streamed, "b")
    wait_for(lambda: "b" in hook.names())
    members[0] = consume(streamed, "g", "--webhook", hook.url, "--timeout", "5")
    members[1].kill()
    put(client, streamed, "c")
    wait_for(lambda: "c" in hook.names())
    assert list(dict.fromkeys(hook.names())) == ["a", "b", "c"]


def test_a_member_that_is_stopped_keeps_its_shard_until_its_event_ends(client, streamed, consume, webhook):
    began, released = threading.Event(), threading.Event()

    def respond(_event):
        if not began.is_set():
            began.set()
            released.wait(DEADLINE_S)
        return 200, ""

    def beats():
        rows = tables.scan_all(client, "stator-consumer-groups")
        return [int(row["beat"]["N"]) for row in rows if "beat" in row and row["group"]["S"] == f"{streamed}/g"]

    hook = webhook(respond)
    options = ["--webhook", hook.url, "--from", "TRIM_HORIZON", "--timeout", "900"]
    put(client, streamed, "a")
    first = consume(streamed, "g", *options)
    assert began.wait(DEADLINE_S)
    put(client, streamed, "b")
    first.terminate()
    second = consume(streamed, "g", *options)
    assert "--from is ignored" in second.stderr.readline()
    wait_for(lambda: min(beats()) > 6)  # a silent member would have lost its shard by now
    assert (len(beats()), hook.names()) == (2, [])
    released.set()
    wait_for(lambda: "b" in hook.names())
    assert (hook.names(), first.wait(DEADLINE_S)) == (["a", "b"], 0)
    assert "--from" not in first.stderr.read()


def test_members_that_create_the_table_of_groups_at_once_all_run(client, streamed, consume, webhook):
    hook = webhook()
    put(client, streamed, "a")
    members = [consume(streamed, f"g{number}", "--webhook", hook.url, "--from", "trim_horizon") for number in range(8)]
    wait_for(lambda: len(hook.names()) >= len(members) or any(one.poll() is not None for one in members))
    assert [one.poll() for one in members] == [None] * len(members)


def test_what_fails_comes_again_until_it_is_given_up(client, streamed, consume, webhook, tmp_path):
    hook = webhook(lambda event: (500 if "bad" in names(event["Records"]) else 200, ""))
    given_up = tmp_path / "given up"
    put(client, streamed, "a", "b", "bad", "c", "d")
    options = ["--bisect", "--retries", "1", "--failures", str(given_up), "--from", "trim_horizon"]
    consume(streamed, "g", "--webhook", hook.url, *options)
    wait_for(lambda: hook.names() == ["a", "b", "c", "d"])
    (failure,) = events_in(given_up)
    assert names(failure["Records"]) == ["bad"]
    assert failure["DDBStreamBatchInfo"]["batchSize"] == 1


def failure_report(records, failing):
    """Lists those of the records whose keys are in `failing`, in that order."""
    numbers = {name: record["dynamodb"]["SequenceNumber"] for name, record in zip(names(records), records)}
    return json.dumps({"batchItemFailures": [{"itemIdentifier": numbers[name]} for name in failing if name in numbers]})


@pytest.mark.parametrize(("failing", "repeated"), [("", ""), ("c", "cd"), ("bd", "bcd"), ("db", "bcd"), ("cad", "abcd"), ("dd", "d")])
def test_delivery_resumes_at_the_earliest_reported_failure(client, streamed, consume, webhook, failing, repeated):
    hook = webhook(lambda event: (200, failure_report(event["Records"], "" if hook.events else failing)))
    put(client, streamed, *"abcd")
    consume(streamed, "g", "--webhook", hook.url, "--report-failures", "--from", "trim_horizon")
    wait_for(lambda: hook.events)
    put(client, streamed, "z")
    wait_for(lambda: "z" in hook.names())
    assert "".join(hook.names()) == f"abcd{repeated}z"


DELIVERY_OPTIONS = in_pairs(
    failing=["", "c", "eb"], filters=[[], ["bcde"], ["ab", "bce"]], batch=[1, 3, 100], parallel=[1, 3], bisect=[False, True], report=[False, True]
)


@pytest.mark.parametrize("case", DELIVERY_OPTIONS, ids=label)
def test_every_selected_record_is_handled_or_reported_as_dropped(client, streamed, consume, webhook, tmp_path, case):
    failing, handled, file = set(case["failing"]), set(), tmp_path / "dropped"

    def respond(event):
        keys = set(names(event["Records"]))
        if keys & failing and not case["report"]:
            return 500, ""
        handled.update(keys - failing)
        return 200, failure_report(event["Records"], case["failing"])

    def dropped():
        return {name for report in events_in(file) for name in names(report["Records"])}

    hook = webhook(respond)
    put(client, streamed, *"abcdef")
    options = [f"--batch-size={case['batch']}", f"--parallel={case['parallel']}", "--retries=1", f"--failures={file}"]
    options += ["--bisect"] * case["bisect"] + ["--report-failures"] * case["report"]
    options += ["--filter=" + json.dumps({"dynamodb": {"Keys": {"pk": {"S": list(keys)}}}}) for keys in case["filters"]]
    consume(streamed, "g", "--webhook", hook.url, "--from", "trim_horizon", *options)
    selected = set("".join(case["filters"]) or "abcdef")
    wait_for(lambda: handled | dropped() >= selected)
    assert handled | dropped() == selected
    assert all(len(records) <= case["batch"] for _, _, records in hook.events)
    if case["bisect"] or case["batch"] == 1 or not failing:
        assert dropped() == failing


def test_an_event_has_at_most_six_mebibytes(client, streamed, consume, tmp_path):
    for name in "abcd":  # 2.3 MB each, as JSON
        client.put_item(TableName=streamed, Item={"pk": {"S": name}, "text": {"S": "\x01" * 380_000}})
    file = tmp_path / "events"
    consume(streamed, "g", "--exec", f"wc -c >> {file}", "--from", "trim_horizon", "--batch-size", "3", "--batch-window", "1")
    wait_for(lambda: sum(events_in(file)) > 4 * 6 * 380_000)
    assert max(events_in(file)) <= 6 * 2**20


def test_filters_and_parallel_batches(client, streamed, consume, webhook):
    hook = webhook()
    for turn in range(5):
        for name in "abcdefgh":
            client.put_item(TableName=streamed, Item={"pk": {"S": name}, "turn": {"N": str(turn)}})
    pattern = {"eventName": ["MODIFY"], "dynamodb": {"NewImage": {"turn": {"N": [{"numeric": ["<", 4]}]}}}}
    options = ["--filter", json.dumps(pattern), "--parallel", "4", "--batch-size", "2", "--from", "trim_horizon"]
    consume(streamed, "g", "--webhook", hook.url, *options)
    wait_for(lambda: len(hook.names()) == 24)
    turns = {}
    for _, _, records in hook.events:
        assert len(records) <= 2
        for record in records:
            image = record["dynamodb"]["NewImage"]
            turns.setdefault(image["pk"]["S"], []).append(image["turn"]["N"])
    assert turns == {name: ["1", "2", "3"] for name in "abcdefgh"}


def test_what_is_wrong_is_said(server, table, streamed):
    def run(*words):
        command = [server.binary, "stream", "consume", *words, "--endpoint", server.endpoint]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)

    none = run(table, "--group", "g", "--exec", "true")
    assert (none.returncode, "has no stream" in none.stderr) == (1, True)
    pattern = run(streamed, "--group", "g", "--exec", "true", "--filter", '{"eventName":"INSERT"}')
    assert (pattern.returncode, "eventName takes a list" in pattern.stderr) == (1, True)
    for words in (["--exec", "true"], ["--group", "g"], ["--group", "g", "--exec", "x", "--webhook", "http://127.0.0.1:1"]):
        wrong = run(streamed, *words)
        assert wrong.returncode == 2 and wrong.stderr.count("\n") == 1, wrong
