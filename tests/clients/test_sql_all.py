"""`stator sql --all` changes what single statements would, and applies none twice, whatever happens to it or to its requests."""

import itertools
import json
import random
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.secured_nodes import SecuredNodes
from harness.server import BINARY
from harness.service_proxy import Refusal, ServiceProxy, in_turn, refusing
from harness.waiting import DEADLINE_S, wait_until

CONNECTIONS = 16


class Commands:
    """Runs `stator sql --all` in one folder."""

    def __init__(self, folder):
        self.folder, self.state, self.started = folder, folder / "stator-sql.json", []
        self.environment = {"HOME": str(folder), "AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any"}

    def start(self, endpoint, *words):
        command = [BINARY, "sql", "--all", "--endpoint-url", endpoint, *words]
        pipe = subprocess.PIPE
        self.started.append(subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=pipe, stderr=pipe, text=True))
        return self.started[-1]

    def run(self, endpoint, *words):
        return ended(self.start(endpoint, *words))

    def counts(self, endpoint, *words, code=0):
        done = self.run(endpoint, "-o", "json", *words)
        assert done.returncode == code, done
        return json.loads(done.stdout)

    def await_writes(self, process, more):
        """Returns once the process has changed `more` items, or has ended."""

        def changed():
            state = json.loads((self.state.read_text() if self.state.exists() else "") or '{"changed": 0, "outcomes": ""}')
            return state["changed"] + state["outcomes"].count("c")

        wanted = changed() + more
        wait_until(lambda: process.poll() is not None or changed() >= wanted, "items are changed", interval=0.005)


def ended(process):
    output = process.communicate(timeout=DEADLINE_S)
    return subprocess.CompletedProcess(process.args, process.returncode, *output)


@pytest.fixture
def commands(tmp_path):
    made = Commands(tmp_path)
    yield made
    for process in made.started:
        with process:
            process.kill()


@pytest.fixture
def proxy(server):
    made = ServiceProxy(server)
    yield made
    made.end()


def fill(client, table, count):
    tables.put_many(client, table, ({"pk": {"S": str(i)}, "n": {"N": "0"}} for i in range(count)))
    return f'UPDATE "{table}" SET n = n + 1'


def counters(client, table):
    return {item["pk"]["S"]: int(item["n"]["N"]) for item in tables.scan_all(client, table, ConsistentRead=True)}


def assert_applied_once(values, counts):
    unknown = {key["pk"]["S"] for key in counts["unknown"]}
    assert {key: n for key, n in values.items() if n != 1 and (n != 0 or key not in unknown)} == {}
    assert counts["finished"] and counts["changed"] + len(unknown) == len(values)


STATEMENTS = [
    ("UPDATE {} SET n = n + 1, m.\"a.b\" = 'it''s' REMOVE l[0]", "n BETWEEN 2 AND 7 AND NOT (m.x = 1 OR l[1] >= 5)", "Scan"),
    ("UPDATE {} SET s = set_add(s, <<7>>), l = list_append(l, [true])", "pk = 'a' AND sk > '1' AND size(l) <> 1", "Query"),
    ("UPDATE {} SET s = set_delete(s, <<1>>), c = if_not_exists(c, n), n = 9 - n", "pk IN ('a', 'c', 'a') AND n <= 8", "Query"),
    ("UPDATE {} SET c = sk", "pk = 'b' AND sk BETWEEN '2' AND '4'", "Query"),
    ("UPDATE {} REMOVE m.x", "pk = 'b' AND sk > '1' AND sk < '4'", "Query"),
    ("DELETE FROM {}", "pk = 'c' AND begins_with(sk, '3')", "Query"),
    ("DELETE FROM {}", "c IS MISSING AND (contains(s, 1) OR 3 > n) AND n NOT IN (0, 4) AND n IS NUMERIC", "Scan"),
]


def test_the_result_is_that_of_a_statement_for_each_item(client, commands, proxy, fault_seed):
    draw = random.Random(fault_seed)

    def number(end=10):
        return {"N": str(draw.randrange(end))}

    keys = list(itertools.product("abc", "012345"))
    items = [
        {"pk": {"S": pk}, "sk": {"S": sk}, "n": number(), "m": {"M": {"x": number(3)}}, "l": {"L": [number(), number()]}}
        | {"s": {"NS": ["1", "2"]}}
        for pk, sk in keys
    ]
    with tables.temporary(client, sort_key=True) as table, tables.temporary(client, sort_key=True) as model:
        for name in (table, model):
            tables.put_many(client, name, items)
        for change, where, read in STATEMENTS:
            matched = 0
            for pk, sk in keys:
                single = change.format(f'"{model}"') + f" WHERE pk = '{pk}' AND sk = '{sk}' AND NOT NOT ({where}) RETURNING ALL OLD *"
                try:
                    matched += len(client.execute_statement(Statement=single)["Items"])
                except client.exceptions.ConditionalCheckFailedException:
                    continue
            statement = change.format(f'"{table}"') + " WHERE " + where
            proxy.calls.clear()
            assert commands.counts(proxy.endpoint, "--dry-run", statement)["matched"] == matched
            assert {operation for operation, _ in proxy.calls} == {"DescribeTable", read}
            assert commands.counts(proxy.endpoint, statement)["changed"] == matched
            actual, expected = (sorted(tables.scan_all(client, name, ConsistentRead=True), key=str) for name in (table, model))
            assert actual == expected, statement
        commands.state.unlink()
        assert commands.run(proxy.endpoint, f'DELETE FROM "{table}"').stdout == f"{len(actual)} items deleted, of {len(actual)} read\n"
        assert tables.scan_all(client, table, ConsistentRead=True) == [] and not commands.state.exists()


@pytest.mark.parametrize("change", ["UPDATE {} SET c = 1", "UPDATE {} SET n = n + 1 WHERE n = 0", "DELETE FROM {} WHERE n = 0"])
def test_each_write_checks_the_condition_again(client, table, commands, proxy, change):
    fill(client, table, 3)

    def scan_and_interfere(request, forward):
        page = forward(request)
        client.delete_item(TableName=table, Key={"pk": {"S": "0"}})
        client.put_item(TableName=table, Item={"pk": {"S": "1"}, "n": {"N": "5"}})
        return page

    proxy.handlers["Scan"] = scan_and_interfere
    counts = commands.counts(proxy.endpoint, change.format(f'"{table}"'))
    assert (counts["changed"], counts["skipped"]) == ((1, 2) if "WHERE" in change else (2, 1))
    assert counters(client, table).items() >= {"1": 5}.items() and "0" not in counters(client, table)


def losing(error):
    def forward_and_fail(request, forward):
        forward(request)
        raise error

    return forward_and_fail


def faulty_writes():
    lost = [ConnectionResetError(), Refusal("InternalServerError", 500), Refusal("UpstreamReset", 503)]
    return in_turn(*map(losing, lost), refusing("ThrottlingException"), refusing("ServiceUnavailable", 503))


def test_only_a_write_without_effect_is_sent_again(client, table, commands, proxy):
    statement = fill(client, table, 10)
    proxy.handlers["UpdateItem"] = faulty_writes()
    counts = commands.counts(proxy.endpoint, statement, code=1)
    assert len(counts["unknown"]) == 3 and len(proxy.requests("UpdateItem")) == 12
    again = commands.run(proxy.endpoint, statement)
    assert again.returncode == 1 and "already been applied" in again.stderr
    assert again.stdout.splitlines() == [
        *(f"unknown: pk = '{key['pk']['S']}'" for key in counts["unknown"]),
        "7 items updated, of 10 read; 3 unknown",
    ]
    assert set(counters(client, table).values()) == {1}


def test_a_repeatable_write_is_never_unknown(client, table, commands, proxy):
    fill(client, table, 10)
    proxy.handlers["UpdateItem"] = faulty_writes()
    assert commands.counts(proxy.endpoint, f'UPDATE "{table}" SET n = 4, c = pk')["changed"] == 10
    assert set(counters(client, table).values()) == {4} and not commands.state.exists()


@pytest.mark.parametrize("end", ["interrupt", "kill", "power cut"])
def test_an_end_with_requests_under_way(server, client, table, commands, proxy, end):
    statement = fill(client, table, 300)
    held, release = [], threading.Event()

    def hold(request, forward):
        held.append(forward(request))
        release.wait(DEADLINE_S)
        return {}

    proxy.handlers["UpdateItem"] = hold
    process = commands.start(proxy.endpoint, "--rate", "100", statement)
    wait_until(lambda: len(held) == CONNECTIONS, "every connection has a request")
    assert "is in use" in commands.run(proxy.endpoint, statement).stderr
    process.send_signal(signal.SIGINT if end == "interrupt" else signal.SIGKILL)
    release.set()
    assert ("to resume" in ended(process).stderr) == (end == "interrupt")
    assert "holds an unfinished statement" in commands.run(proxy.endpoint, f'DELETE FROM "{table}"').stderr
    if end == "power cut":
        commands.state.write_text(json.dumps(json.loads(commands.state.read_text()) | {"boot_id": "earlier", "outcomes": "." * 300}))
    counts = commands.counts(server.endpoint, statement, code=0 if end == "interrupt" else 1)
    assert len(counts["unknown"]) == {"interrupt": 0, "kill": CONNECTIONS, "power cut": 300}[end]
    assert_applied_once(counters(client, table), counts)


def increment_through_kills(commands, client, table, endpoint, seed, disturb=lambda: None):
    """Another writer adds thousands meanwhile, so the last digits count the command's writes."""
    count, kills = 2500, 6
    statement, stop, draw = fill(client, table, count), threading.Event(), random.Random(seed)

    def write():
        added = dict.fromkeys(map(str, range(count)), 0)
        for key in itertools.takewhile(lambda _: not stop.is_set(), itertools.cycle(added)):
            values = {":n": {"N": "1000"}}
            client.update_item(TableName=table, Key={"pk": {"S": key}}, UpdateExpression="ADD n :n", ExpressionAttributeValues=values)
            added[key] += 1000
        return added

    with ThreadPoolExecutor() as pool:
        writing = pool.submit(write)
        try:
            for kill in range(kills):
                process = commands.start(endpoint, "--rate", "2000", statement)
                commands.await_writes(process, draw.randrange(1, 300))
                if kill == 2:
                    disturb()
                    commands.await_writes(process, 100)
                process.kill()
                ended(process)
            counts = json.loads(commands.run(endpoint, "-o", "json", statement).stdout)
        finally:
            stop.set()
    assert_applied_once({key: n - writing.result()[key] for key, n in counters(client, table).items()}, counts)
    assert len(counts["unknown"]) <= (kills + 2) * CONNECTIONS


def test_kills_beside_another_writer(server, client, table, commands, fault_seed):
    increment_through_kills(commands, client, table, server.endpoint, fault_seed)


def test_an_outage_leaves_only_the_requests_under_way_in_doubt(own_server, commands, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client())
    process = commands.start(server.endpoint, "-o", "json", "--rate", "1000", fill(server.client(), table, 1500))
    commands.await_writes(process, 100)
    server.kill()
    server.start()
    counts = json.loads(ended(process).stdout)
    assert_applied_once(counters(server.client(), table), counts)
    assert len(counts["unknown"]) <= CONNECTIONS


def test_a_secured_cluster_loses_its_leader(commands, tmp_path, fault_seed):
    nodes = SecuredNodes(tmp_path)
    try:
        nodes.start()
        table = tables.create(nodes.client())
        leader = nodes.leader_of(table)
        others = [number for number in nodes.numbers if number != leader]
        endpoints = ",".join(f"https://127.0.0.1:{nodes.places[number - 1].port}" for number in (leader, *others))
        commands.environment["AWS_CA_BUNDLE"] = str(nodes.authority)
        assert commands.run(endpoints, f'DELETE FROM "{table}"').returncode == 1
        commands.environment |= {"AWS_ACCESS_KEY_ID": nodes.key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": nodes.key["SecretAccessKey"]}
        increment_through_kills(commands, nodes.client(others[0]), table, endpoints, fault_seed, lambda: nodes.kill(leader))
    finally:
        nodes.end()


def test_a_refused_item_is_named_and_a_denial_stops_the_run(client, table, commands, proxy):
    statement = fill(client, table, 3)
    client.put_item(TableName=table, Item={"pk": {"S": "\x1b[2J"}})
    proxy.handlers["UpdateItem"] = refusing("AccessDeniedException")
    denied = commands.run(proxy.endpoint, statement)
    assert denied.returncode == 1 and "AccessDeniedException" in denied.stderr
    proxy.handlers.clear()
    done = commands.run(proxy.endpoint, statement)
    assert (done.returncode, done.stdout) == (1, "3 items updated, of 4 read; 1 refused\n")
    assert "refused: pk = '\\x1b[2J'" in done.stderr


def test_a_script_that_is_run_again_repeats_no_increment(server, client, table, commands):
    """The file used to record only the last statement."""
    increment = fill(client, table, 2)
    script = [increment, increment + "0", f'UPDATE "{table}" SET "a" = "n" WHERE "a" <> "n"', f'DELETE FROM "{table}" WHERE pk = 1']
    assert [commands.run(server.endpoint, statement).returncode for statement in script] == [0, 0, 0, 1]
    again = [commands.run(server.endpoint, statement) for statement in script]
    assert ["already been applied" in done.stderr for done in again] == [True, True, False, False]
    assert counters(client, table) == {"0": 11, "1": 11}
    commands.state.unlink()
    assert commands.counts(server.endpoint, increment)["changed"] == 2


def test_mistakes_change_nothing(server, client, table, commands):
    statement = fill(client, table, 1)
    (commands.folder / "other.json").write_text('{"a": 1}')
    for words, message in [
        ([f'SELECT * FROM "{table}"'], "only for UPDATE and DELETE"),
        ([f"{statement}; {statement}"], "Only one query"),
        ([f"{statement} RETURNING ALL NEW *"], "leave out RETURNING"),
        ([f"UPDATE \"{table}\" SET pk = 'a'"], "part of the table's key"),
        ([f"{statement} LIMIT 1"], "LIMIT"),
        ([f"{statement} WHERE pk = 1"], "does not match schema type\n"),
        ([f"{statement} WHERE pk IN ('0', 1)"], "a value for the key pk"),
        ([f"{statement} WHERE pk IN ('0', '')"], "a value for the key pk"),
        ([f'DELETE FROM "{table}" WHERE pk <> "keep"'], "write 'keep' for text"),
        ([f'DELETE FROM "{table}" WHERE pk NOT IN ("keep", "this")'], "write 'keep' for text"),
        ([f'DELETE FROM "{table}" WHERE NOT begins_with(pk, "keep")'], "write 'keep' for text"),
        (["DELETE FROM Absent"], "Absent"),
        ([], "needs one UPDATE or DELETE"),
        ([statement, "--rate", "0"], "--rate"),
        ([statement, "--state-file", "other.json"], "not a state file"),
        ([statement, "--state-file", "absent/state.json"], "cannot be opened"),
    ]:
        done = commands.run(server.endpoint, *words)
        assert done.returncode != 0 and message in done.stderr, done
    for words, message in [([statement], "`stator sql --all`"), ([f"{statement} WHERE pk = '0'", "--dry-run"], "--all")]:
        command = [BINARY, "sql", "--endpoint-url", server.endpoint, *words]
        done = subprocess.run(command, env=commands.environment, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        assert done.returncode != 0 and message in done.stderr, done
    with pytest.raises(ClientError, match="mandatory equality on all key attributes$"):
        client.execute_statement(Statement=statement)
    assert counters(client, table) == {"0": 0}
