"""Every checker can fail. Each workload runs, its result is damaged, and its check has to name that damage. So does `stator cluster drill`.

A damage either changes the table after the workload, or falsifies one of its calls in a proxy. The checker of linearizability has
its own tests in test_linearizability.py.
"""

import contextlib
import functools
import os
import random
import re
import signal
import subprocess
import urllib.parse
import uuid

import pytest
from harness import bank, tables
from harness.ballast import Ballast
from harness.base_cluster import BaseCluster
from harness.cluster import process_runs
from harness.default_writer import DefaultWriter
from harness.drill import Drill
from harness.item_reads import item_in, reads_by_key
from harness.item_writes import STATEMENTS
from harness.ledger import Load
from harness.numbered_changes import NumberedWriters
from harness.service_proxy import Refusal, ServiceProxy
from harness.shared_items import SharedItems
from harness.stream_reader import StreamReader, rebuilt
from harness.stream_writers import (
    BOTH,
    DELETE,
    PUT,
    UPDATE,
    Call,
    Writers,
    contradiction,
)
from harness.waiting import DEADLINE_S, wait_until
from harness.writers_in_order import WritersInOrder


class ProxiedServer(BaseCluster):
    """Lets workloads take a server behind a proxy for a cluster of one node."""

    numbers = (1,)

    def __init__(self, server):
        super().__init__(server.binary)
        self.proxy, self.check = ServiceProxy(server, foreign=False), server.check
        self.client = functools.cache(self.client)  # Creating one takes longer than many calls.

    def address(self, _number, _port="port"):
        return "127.0.0.1", urllib.parse.urlsplit(self.proxy.endpoint).port

    def wait_until_whole(self):
        self.check()


@pytest.fixture
def node(server, monkeypatch):
    monkeypatch.setattr(bank, "IN_FLIGHT_S", 0)  # No call is given up here.
    one = ProxiedServer(server)
    yield one
    one.proxy.end()


class Stream(Writers):
    def __init__(self, node):
        super().__init__(node, tables.create(node.client(), StreamSpecification=BOTH), seed=1)

    def check(self):
        """The stream agrees with the table whatever the damage, so only the writers' calls can show it."""
        arn = self.cluster.client().describe_table(TableName=self.table)["Table"]["LatestStreamArn"]
        reader = StreamReader([self.cluster.streams()], arn)
        wait_until(lambda: rebuilt(reader.read_out(quiet_s=0)) == self.items(), "the stream agrees with the table")
        assert self.difference(reader.records) is None


# Where clients would share items, there is only one, so that no other overwrites a falsified write.
WORKLOADS = {
    "stream": lambda node, _: Stream(node),
    "bank": lambda node, _: bank.Bank(node, node.client(), lambda _: node.client(), print, clients=1, accounts=6),
    "shared": lambda node, checker: SharedItems(node, checker, "checkers-shared", print, clients=1, timeout_s=DEADLINE_S),
    "in-order": lambda node, _: WritersInOrder(node, tables.create(node.client()), seed=1),
    "numbered": lambda node, _: NumberedWriters(node, tables.create(node.client()), items=20, rate=1000, seed=1, clients=1),
    "ledger": lambda node, _: Load(node, print, writers=1),
    "drill": lambda node, checker: Drill(node, checker, "checkers", print, rate=200, timeout=DEADLINE_S, clients=1, hasty=DEADLINE_S),
    "ballast": lambda node, _: Ballast(node, print, items=8, body_bytes=10, timeout_s=DEADLINE_S).fill(),
    "default": lambda node, _: DefaultWriter(node.endpoint(1), tables.create(node.client())),
}


def key_of(item):
    return {name: item[name] for name in ("pk", "sk") if name in item}


def altered(value):
    return {"N": str(int(value["N"]) + 1000)} if "N" in value else {"S": "9" + value["S"]}


def afterwards(change, attribute="pk"):
    """Calls change(client, table, item) with the first item that has the attribute."""

    def damage(workload, _proxy, client):
        workload.start().wait_for_progress()
        workload.stop()
        items = [item for item in tables.scan_all(client, workload.table, ConsistentRead=True) if attribute in item]
        change(client, workload.table, min(items, key=lambda item: str(key_of(item))))

    return damage


def changing(attribute):
    """A changed key makes an extra item."""
    return afterwards(lambda client, table, item: put(client, table, item | {attribute: altered(item[attribute])}), attribute)


def put(client, table, item):
    client.put_item(TableName=table, Item=item)


def falsifying(operation, respond):
    """respond(request, forward, client) returns a false response or Refusal, or None to wait for another call. The workload then stops."""

    def damage(workload, proxy, client):
        def handle(request, forward):
            response = None if workload.stopping.is_set() else respond(request, forward, client)
            if response is None:
                return forward(request)
            workload.stopping.set()
            if isinstance(response, Refusal):
                raise response
            return response

        proxy.handlers[operation] = handle
        workload.start()
        wait_until(workload.stopping.is_set, f"a call of {operation} is falsified")

    return damage


def ignore_write(request, _forward, _client):
    return None if "ReturnValues" in request else {}  # The drill's registers ask for values, and are not tested here.


def ignore_change_of_an_item(request, _forward, client):
    return {} if "Item" in client.get_item(TableName=request["TableName"], Key=request["Key"], ConsistentRead=True) else None


def add_too_much(request, forward, _client):
    values = (request["TransactItems"][0]["Update"] if "TransactItems" in request else request)["ExpressionAttributeValues"]
    name = ":amount" if ":amount" in values else ":one"
    values[name] = altered(values[name])
    return forward(request)


def going_back(operation, of_index=False):
    """A read returns a value that an earlier one has returned, and that has been overwritten since."""

    def damage(workload, proxy, client):
        def respond(request, forward, _client):
            if "SELECT" not in str(request) and operation in STATEMENTS or of_index != ("by-tag" in str(request)):
                return None
            response = forward(request)
            for record in workload.reads.records:
                earlier, item = record["output"]["item"], item_in(response, record["key"])
                if earlier and item and f"'{record['key']}'" in str(request) and item["v"]["S"] != earlier["value"]:
                    item["v"]["S"] = earlier["value"]
                    return response
            return None

        falsifying(operation, respond)(workload, proxy, client)

    return damage


def denying(operation, denial):
    """The write is made, and denial(request) is the response."""

    def respond(request, forward, _client):
        if "SELECT" in str(request) or "filler" in str(request):
            return None
        response = forward(request)
        return None if response.get("UnprocessedItems") or "Error" in str(response) else denial(request)

    return falsifying(operation, respond)


def forget_token(request, forward, _client):
    try:
        forward(request)
    except Refusal as refusal:
        if "IdempotentParameterMismatch" in str(refusal):
            return forward(request | {"ClientRequestToken": str(uuid.uuid4())})
        raise
    return None


READS = [operation for operation, _ in reads_by_key("table", "key")] + ["Query", "Scan"]
STALE_READS = {f"stale {operation}": going_back(operation) for operation in READS}
STALE_READS |= {f"stale {operation} of an index": going_back(operation, of_index=True) for operation in ("Query", "Scan")}
DENIALS = {
    "throttled put": denying("PutItem", lambda _: Refusal("ThrottlingException")),
    "unavailable update": denying("UpdateItem", lambda _: Refusal("ServiceUnavailable", 503)),
    "cancelled transaction": denying("TransactWriteItems", lambda _: Refusal("TransactionCanceledException")),
    "unprocessed items": denying("BatchWriteItem", lambda request: {"UnprocessedItems": request["RequestItems"]}),
    "refused statements": denying(
        "BatchExecuteStatement", lambda request: {"Responses": [{"Error": {"Code": "ThrottlingError"}} for _ in request["Statements"]]}
    ),
}
DAMAGES = {
    **STALE_READS,
    **DENIALS,
    "forgotten token": falsifying("TransactWriteItems", forget_token),
    "extra item": changing("pk"),
    "extra sort key": changing("sk"),
    "extra attribute": afterwards(lambda client, table, item: put(client, table, item | {"extra": {"S": "extra"}})),
    "lost item": afterwards(lambda client, table, item: client.delete_item(TableName=table, Key=key_of(item))),
    "changed body": changing("body"),
    "changed turn": changing("turn"),
    "changed balance": changing("balance"),
    "lost put": falsifying("PutItem", ignore_write),
    "lost update": falsifying("UpdateItem", ignore_change_of_an_item),
    "lost deletion": falsifying("DeleteItem", ignore_change_of_an_item),
    "lost transfer": falsifying("TransactWriteItems", ignore_write),
    "wrong sum": falsifying("UpdateItem", add_too_much),
    "wrong transfer": falsifying("TransactWriteItems", add_too_much),
}

# The damages that can happen to each workload, and what its check says about them.
FINDINGS = {
    "stream": {
        "extra item": "nobody wrote",
        "extra attribute": "took effect twice",
        "lost item": "nobody deleted",
        "changed turn": "nobody wrote",
        "lost put": "'put'.* has no record",
        "lost update": "'update'.* has no record",
        "lost deletion": "'deletion'.* has no record",
        "wrong sum": "'update'.* turned",
    },
    "bank": {
        "extra item": "nobody wrote",
        "extra attribute": "nobody wrote",
        "lost item": "money was lost or made|was done in part",
        "changed balance": "money was lost or made",
        "lost transfer": "was acknowledged, and is lost",
        "wrong transfer": "money was lost or made",
    },
    "shared": {
        "extra item": "nobody wrote",
        "lost item": "not linearizable",
        "lost transfer": "not linearizable",
        "forgotten token": "was applied for 2 requests",
        **dict.fromkeys(STALE_READS, "not linearizable"),
        **dict.fromkeys(DENIALS, "a refused write took effect"),
    },
    "in-order": {
        "extra item": "nobody wrote",
        "extra attribute": "nobody wrote",
        "lost item": "never had such items|changes, not",
        "changed turn": "never had such items",
        "lost put": "changes, not",
        "lost deletion": "changes, not",
    },
    "numbered": {
        "extra item": r"may have \[0\]",
        "extra attribute": "nobody wrote",
        "lost item": "has change 0",
        "changed body": "nobody wrote",
        "lost put": "and may have",
        "lost update": "and may have",
        "lost deletion": r"may have \[0\]",
    },
    "ledger": {
        "extra item": "nobody wrote",
        "extra sort key": "nobody wrote",
        "extra attribute": "nobody wrote",
        "lost item": "the counter is 0",
        "changed body": "another row's body",
        "changed turn": "the register is",
        "lost put": "is lost",
        "lost update": "the counter is 1,",
        "lost deletion": "though deleted",
        "wrong sum": "the counter is 1001",
    },
    "drill": {
        "extra item": "nobody wrote",
        "extra attribute": "have changed",
        "lost item": "are not on node",
        "changed body": "have changed",
        "lost put": "are not on node",
    },
    "ballast": {
        "extra item": "came twice|has changed",
        "extra attribute": "has changed",
        "lost item": "items are lost",
        "changed body": "has changed",
        "lost put": "has version 0",
    },
    "default": dict.fromkeys(["extra item", "extra attribute", "lost item", "lost update", "wrong sum"], "calls have left"),
}


@pytest.fixture
def workload(request, node, checker):
    one = WORKLOADS[request.param](node, checker)
    one.pause_s, one.enough = 0.001, 10
    yield one
    with contextlib.suppress(AssertionError):  # A client may have noticed the damage.
        one.stop()


@pytest.mark.parametrize("workload", WORKLOADS, indirect=True)
def test_an_undamaged_result_passes(workload):
    with workload.running():
        pass


@pytest.mark.parametrize(
    ("workload", "damage", "finding"),
    [pytest.param(name, *case, id=f"{name}-{case[0]}") for name in WORKLOADS for case in FINDINGS[name].items()],
    indirect=["workload"],
)
def test_a_damaged_result_fails(workload, damage, finding, node, client):
    DAMAGES[damage](workload, node.proxy, client)
    with pytest.raises(AssertionError, match=finding):
        workload.stop()
        workload.check()


def record(item):
    return {"dynamodb": {"Keys": {"pk": {"S": "k"}}} | ({"NewImage": item} if item else {})}


def simulated_history(draw):
    """Calls on one item, and their records. A call without a response takes effect at once, after later calls, or never."""
    calls, pending, versions = [], [], [None]

    def apply(call):
        old, new = versions[-1], None if call.kind == DELETE else call.applied_to(versions[-1])
        if new != old:
            versions.append(new)
        if call.kind == DELETE and call.is_acknowledged:
            call.removed = old

    for turn in range(1, 20):
        calls.append(call := Call(draw.choice([PUT, UPDATE, DELETE]), "k", turn, is_acknowledged=draw.random() < 0.7))
        if call.is_acknowledged:
            apply(call)
        else:
            pending.append(call)
        while pending and draw.random() < 0.4:
            apply(pending.pop(draw.randrange(len(pending))))
    return calls, list(map(record, versions[1:]))


def test_the_stream_checker_accepts_late_and_missing_writes_without_a_response():
    for seed in range(500):
        assert contradiction(*simulated_history(random.Random(seed))) is None, f"seed {seed}"


def test_the_stream_checker_finds_damage_that_later_writes_cover():
    first, second, third = (Call(PUT, "k", turn, is_acknowledged=True) for turn in (1, 2, 3))
    one, two, three = (call.applied_to(None) for call in (first, second, third))
    deletion = functools.partial(Call, DELETE, "k", 0, is_acknowledged=True)

    def finding(calls, *versions):
        return contradiction(calls, map(record, versions))

    assert "has no record" in finding([first, second, third], one, three)
    assert "has no record" in finding([first, deletion(), second], one, two)
    assert "before an earlier call" in finding([first, deletion(), deletion(removed=one)], one, None)
    assert "before an earlier call" in finding([first, second, third], two, one, three)
    assert "took effect twice" in finding([first, second, third], one, two, one, three)
    assert "has removed" in finding([first, deletion(removed=one | {"n": {"N": "1"}})], one, None)
    assert "nobody deleted" in finding([first, second], one, None, two)


def damaged_drill(cluster, damage):
    """Suspends the command after its kill, and calls damage(client, table, items). Returns the output, once the command has failed."""
    pids = {number: cluster.pid(number) for number in cluster.numbers}
    command = [cluster.binary, "cluster", "drill", "leader-kill", "--rounds", "1", "--rate", "50", "--data-dir", cluster.data_dir]
    env = os.environ | {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True, env=env) as drill:
        try:
            (killed,) = wait_until(lambda: [number for number, pid in pids.items() if not process_runs(pid)], "a node is killed")
            drill.send_signal(signal.SIGSTOP)
            client = cluster.client(killed % 3 + 1, attempts=10)
            (table,) = client.list_tables()["TableNames"]
            damage(client, table, tables.scan_all(client, table, ConsistentRead=True))
            drill.send_signal(signal.SIGCONT)
            output, _ = drill.communicate(timeout=DEADLINE_S)
        finally:
            drill.kill()
    assert drill.returncode == 1, output
    return output


def test_the_drill_command_finds_lost_writes(own_cluster):
    def lose_all(client, table, items):
        """Only the drill knows which of them were acknowledged."""
        for item in items:
            client.delete_item(TableName=table, Key=key_of(item))

    output = damaged_drill(own_cluster(), lose_all)
    assert re.search(r"lost: [1-9]", output) and "acknowledged writes were lost" in output and "never written" not in output, output


def test_the_drill_command_finds_changed_and_extra_items(own_cluster):
    def change_and_add(client, table, items):
        first, second, third, *_ = items
        changed = [first | {"body": {"S": "changed"}}, second | {"extra": {"S": "extra"}}, key_of(third)]
        extra = [first | {"sk": {"N": number}, "body": {"S": f"write {number}"}} for number in ("1000000000", "-1", "0.5")]
        tables.put_many(client, table, [*changed, *extra, items[-1] | {"pk": {"S": "another"}}])

    output = damaged_drill(own_cluster(), change_and_add)
    assert "lost: 0" in output and "changed or never written: 7," in output and "items that the drill did not write" in output, output
