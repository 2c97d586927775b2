"""Every kind of write and of strong read meets on a few items of three tables, of which one is throttled.

Each item's history has to be linearizable, no refused write may take effect, and a token may be applied for only one request.
A later write could hide a refused one that took effect, so calls also put receipts: items that nothing else writes.
"""

import asyncio
import collections
import contextlib
import dataclasses
import itertools
import json
import random
import time
import uuid

from harness import tables
from harness.exchanges import Exchanges, NotSent, Unanswered
from harness.history import DELETE, GET, PUT, UPDATE, History, shown
from harness.item_reads import consistent_reads, is_complete, item_in
from harness.item_writes import (
    MADE,
    MISMATCH,
    REFUSED,
    SINGLE,
    SORT_VALUE,
    STATEMENTS,
    TRANSACTIONS,
    UNKNOWN,
    WRITE_KINDS,
    Write,
    claims_of,
    error_name,
    write_request,
)
from harness.register_clients import ATTEMPTS, BACKOFF_S, HASTY_S, PATIENT_S
from harness.workload import Workload

INDEX = "by-tag"
WRITE_UNITS = 10  # of the throttled table
OPERATIONS_OF_ITEM_MAX = 60  # longer histories cost the checker too much
TOKEN_REUSE_MAX_S = 60
IN_FLIGHT_S = 5  # the request timeout: an attempt that a client gave up on may go on for so long
FILLERS = [{"pk": {"S": f"filler-{number}"}, "sk": {"S": SORT_VALUE}, "padding": {"S": "x" * 4000}} for number in range(25)]


@dataclasses.dataclass
class WriteCall:
    client: int
    kind: str
    writes: list
    token: str | None
    called: int = 0  # when the first attempt after the last refusal began
    returned: int = 0
    claims: list = dataclasses.field(default_factory=list)  # one for each write
    response: str = ""


def create_table(client, **options):
    keys = [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "tag", "KeyType": "RANGE"}]
    index = {"IndexName": INDEX, "KeySchema": keys, "Projection": {"ProjectionType": "ALL"}}
    return tables.create(client, prefix="shared", sort_key=True, attributes=["tag"], LocalSecondaryIndexes=[index], **options)


class SharedItems(Workload):
    """Every second client gives up an attempt early, so that its retry meets that attempt."""

    pause_s, enough = 0.01, 25

    def __init__(self, cluster, checker, name, say, *, clients=8, timeout_s=PATIENT_S, seed=1):
        client = cluster.client()
        throttling = {"Tags": [{"Key": "stator:throttling", "Value": "on"}], "OnDemandThroughput": {"MaxWriteRequestUnits": WRITE_UNITS}}
        names = [create_table(client), create_table(client), create_table(client, **throttling)]
        super().__init__(cluster, names[0], say)
        self.tables, self.checker, self.name = names, checker, name
        self.calls, self.reads, self.counts = [], History(), collections.Counter()
        self._numbers = itertools.count(1)
        self._slots = [self._new_item(names[number]) for number in (0, 1, 2, 0, 1)]  # pairs of a table and a key
        self._operations = collections.Counter()  # by key
        self._last_transaction = None
        self._token, self._token_expires = None, 0
        self._had_doubt = False
        for number in range(clients):
            self.repeat(self._step, number, random.Random(f"{seed}-{number}"), HASTY_S if number % 2 else timeout_s)

    def _step(self, client, draw, timeout_s, _turn):
        dice = draw.random()
        if dice < 0.02:
            self._use_up_capacity(draw, timeout_s)
        elif dice < 0.5:
            self._read(client, draw, timeout_s)
        else:
            self._write(self._draw_call(client, draw), draw, timeout_s)

    def _new_item(self, table):
        return table, f"item-{next(self._numbers)}"

    def _shared_item(self, slot):
        slot %= len(self._slots)
        table, key = self._slots[slot]
        self._operations[key] += 1
        if self._operations[key] >= OPERATIONS_OF_ITEM_MAX:
            self._slots[slot] = self._new_item(table)
        return table, key

    def _draw_call(self, client, draw):
        kind = draw.choice(WRITE_KINDS)
        if kind in (SINGLE, "ExecuteStatement"):
            shared, receipts = draw.choice([(1, 0), (1, 0), (0, 1)])
        else:
            shared, receipts = draw.randint(1, 3), 1 if kind in TRANSACTIONS else 3
        ops = [UPDATE] if kind in STATEMENTS else [PUT] if kind == "BatchWriteItem" else [PUT, UPDATE]
        first = draw.randrange(len(self._slots))
        items = [(*self._shared_item(first + step), DELETE if draw.random() < 0.05 else draw.choice(ops)) for step in range(shared)]
        items += [(*self._new_item(draw.choice(self._slots)[0]), PUT) for _ in range(receipts)]
        writes = [Write(*item, f"value-{next(self._numbers)}") for item in draw.sample(items, len(items))]
        return WriteCall(client, kind, writes, self._draw_token(draw) if kind in TRANSACTIONS and draw.random() < 0.7 else None)

    def _draw_token(self, draw):
        """The request that had the last token may still be under way."""
        if draw.random() < 0.7 or self._token_expires < time.monotonic():
            self._token, self._token_expires = str(uuid.uuid4()), time.monotonic() + TOKEN_REUSE_MAX_S
        return self._token

    def _send(self, draw, operation, request, timeout_s, **headers):
        """Makes one attempt at any node. Returns the status and the response."""

        async def exchange():
            with contextlib.closing(Exchanges()) as exchanges:
                return await exchanges.call(draw.choice(self.cluster.addresses()), operation, request, timeout_s, **headers)

        status, body = asyncio.run(exchange())
        return status, json.loads(body)

    def _write(self, call, draw, timeout_s):
        """Retries as an SDK does. A refusal also speaks for the earlier attempts, so the write cannot have taken effect before it."""
        operation, request = write_request(call.kind, call.writes, call.token)
        if call.kind in TRANSACTIONS:
            self._last_transaction = call
        invocation, call.claims, call.response = str(uuid.uuid4()), [REFUSED] * len(call.writes), "no connection"
        for attempt in range(1, ATTEMPTS + 1):
            headers = {"amz_sdk_invocation_id": invocation, "amz_sdk_request": f"attempt={attempt}; max={ATTEMPTS}"}
            is_final, was_in_doubt = False, UNKNOWN in call.claims
            call.called = call.called if was_in_doubt else History.now()
            try:
                status, response = self._send(draw, operation, request, timeout_s, **headers)
                call.claims, is_final = claims_of(call.kind, call.writes, status, response)
                call.response = (error_name(response) or str(status)) + (" after an attempt of unknown outcome" if was_in_doubt else "")
            except NotSent:
                pass
            except Unanswered:
                call.claims, call.response = [UNKNOWN] * len(call.writes), "no response"
            self._had_doubt |= UNKNOWN in call.claims
            if is_final or self.stopping.wait(draw.random() * BACKOFF_S * 2**attempt):
                break
        call.returned = History.now()
        self.calls.append(call)
        self.counts["a batch refused in part" if {MADE, REFUSED} <= {*call.claims} else call.response] += 1
        self.responses += MADE in call.claims

    def _read(self, client, draw, timeout_s):
        """Each read begins when the one before has returned. Reads are most likely to disagree about an item that a transaction
        has locked, and a GetItem is the first to see that transaction."""
        transaction = self._last_transaction
        if transaction and not transaction.returned:
            table, key, turns = transaction.writes[-1].table, transaction.writes[-1].key, 8
        else:
            table, key, turns = *self._shared_item(draw.randrange(len(self._slots))), 3
        reads = consistent_reads(table, key, SORT_VALUE, INDEX)
        for turn in range(turns):
            operation, request = reads[0] if turn % 2 == 0 and draw.random() < 0.7 else draw.choice(reads)
            called = History.now()
            try:
                status, response = self._send(draw, operation, request, timeout_s)
            except (NotSent, Unanswered):
                return
            assert status == 200 or status >= 500 or error_name(response) == "TransactionCanceledException", (request, response)
            if status != 200 or not is_complete(response):
                return
            via = operation + (" of a local index" if INDEX in json.dumps(request) else "")
            self.reads.ok(client, GET, key, {"via": via}, called, History.now(), applied=True, item=shown(item_in(response, key)))

    def _use_up_capacity(self, draw, timeout_s):
        """A new leader, and a table that was idle, have saved minutes of capacity."""
        request = {"RequestItems": {self.tables[-1]: [{"PutRequest": {"Item": item}} for item in FILLERS]}}
        with contextlib.suppress(NotSent, Unanswered):
            while not self.stopping.is_set():
                status, response = self._send(draw, "BatchWriteItem", request, timeout_s)
                if status != 200 or response["UnprocessedItems"]:
                    return

    def check(self):
        time.sleep(IN_FLIGHT_S if self._had_doubt else 0)
        self._read_all()
        returned = {(record["output"]["item"] or {}).get("value") for record in self.reads.records}
        findings = [*refused_writes_among(self.calls, returned), *misused_tokens(self.calls, returned)]
        self.say(f"{len(self.reads.records)} reads, and writes that got {dict(self.counts)}")
        try:
            self.checker.check(history_of(self.calls, self.reads, returned), self.name)
        except AssertionError as error:
            findings.append(f"not linearizable: {error}")
        assert not findings, "\n".join(findings)

    def _read_all(self):
        client, called = self.cluster.client(attempts=8), History.now()
        items = [item for table in self.tables for item in tables.scan_all(client, table, ConsistentRead=True) if item not in FILLERS]
        stored = {item["pk"]["S"]: item for item in items}
        keys = {write.key for call in self.calls for write in call.writes}
        assert stored.keys() <= keys, f"nobody wrote {stored.keys() - keys}"
        for key in keys:
            self.reads.ok(0, GET, key, {"via": "the last Scan"}, called, History.now(), applied=True, item=shown(stored.get(key)))


def refused_writes_among(calls, returned):
    """`returned` has the values that reads have shown. A refused deletion that took effect shows in the history instead."""
    for call in calls:
        for write, claim in zip(call.writes, call.claims, strict=True):
            if claim == REFUSED and write.value in returned:
                yield f"a refused write took effect: {call.kind} got {call.response} for {write}"


def misused_tokens(calls, returned):
    by_token = collections.defaultdict(list)
    for call in calls:
        if call.token:
            by_token[call.token].append(call)
    for token, users in by_token.items():
        applied = [call for call in users if MADE in call.claims or any(write.value in returned for write in call.writes)]
        if len(applied) > 1:
            yield f"token {token} was applied for {len(applied)} requests"
        if len(users) == 1 and users[0].response.startswith(MISMATCH):
            yield f"token {token} was refused for its only request"


def history_of(calls, reads, returned):
    """No write has a condition, so a put or an update of unknown outcome that no read has shown is as good as never made."""
    history = History()
    history.records += reads.records
    for call in calls:
        for write, claim in zip(call.writes, call.claims, strict=True):
            record = call.client, write.op, write.key, {"value": write.value, "via": call.kind}, call.called
            if claim == MADE:
                history.made(*record, call.returned)
            elif write.value in returned or (claim == UNKNOWN and write.op == DELETE):
                history.maybe(*record)  # if it was refused, refused_writes_among() has reported it
    return history
