"""Changes with numbers, the history that their clients keep of them, and which of them a table may have as it was at one second.

A change that was never answered may take effect at any later time, or never. One that was refused, never did.
"""

import asyncio
import base64
import collections
import hashlib
import itertools
import json
import random
import time
from array import array
from typing import NamedTuple

from harness import tables
from harness.exchanges import Exchanges, NotSent, Unanswered
from harness.workload import Workload

NO_ITEM = 0  # in the place of a change's number
NEVER = float("inf")
# By how much a client's clock and the stamp of its write may disagree: a leader that has to wait for a processor reads its clock
# before it reads the request.
SLACK_S = 0.1
TIMEOUT_S = 10  # above the five seconds after which a node says that it does not know
KEY_DIGITS = 6
BODY_BYTES = 900


class Change(NamedTuple):
    number: int
    begun: float  # seconds since 1970
    ended: float  # when it was acknowledged; NEVER: nobody knows
    deletes: bool


def possible(changes, second, slack=SLACK_S):
    """The numbers of those changes of one item that may have been its newest at that second; NO_ITEM for a deleted item, or none."""
    begun = [change for change in changes if change.begun <= second + slack]
    # What had ended before this began is overwritten.
    overwritten = max((change.begun for change in begun if change.ended < second - slack), default=None)
    if overwritten is None:
        return {NO_ITEM} | {NO_ITEM if change.deletes else change.number for change in begun}
    return {NO_ITEM if change.deletes else change.number for change in begun if change.ended >= overwritten}


class NumberedChanges:
    """The history, at 21 bytes a change. Items have numbers, too. `clock`: seconds since 1970."""

    def __init__(self, clock=time.time):
        self._clock = clock
        self._items, self._begun, self._ended = array("I"), array("d"), array("d")
        self._deletes, self._refused = bytearray(), set()
        self.acknowledged = 0

    def __len__(self):
        return len(self._items)

    def begin(self, item, *, deletes=False):
        """Returns the change's number."""
        self._items.append(item)
        self._begun.append(self._clock())
        self._ended.append(NEVER)
        self._deletes.append(deletes)
        return len(self._items)

    def acknowledge(self, number):
        self._ended[number - 1] = self._clock()
        self.acknowledged += 1

    def refuse(self, number):
        self._refused.add(number)

    def outcomes(self):
        unknown = len(self) - self.acknowledged - len(self._refused)
        return f"{len(self)} changes, {self.acknowledged} acknowledged, {len(self._refused)} refused, {unknown} unknown"

    def by_item(self):
        """The numbers of each item's changes, but for those that were refused."""
        numbers = collections.defaultdict(lambda: array("I"))
        for number, item in enumerate(self._items, 1):
            if number not in self._refused:
                numbers[item].append(number)
        return numbers

    def change(self, number):
        at = number - 1
        return Change(number, self._begun[at], self._ended[at], bool(self._deletes[at]))


def contradictions(history, held, second):
    """What the history does not allow a table to hold as of that second, a text for each item. `held`: numbers by item."""
    wrong = []
    numbers = history.by_item()
    for item in numbers.keys() | held.keys():
        changes = [history.change(number) for number in numbers.get(item, ())]
        found, allowed = held.get(item, NO_ITEM), possible(changes, second)
        if found not in allowed:
            lines = [f"item {item} as of {second} has change {found}, and may have {sorted(allowed)} ({NO_ITEM}: no item)"]
            lines += [
                f"  change {change.number} {'deletes' if change.deletes else 'writes'}, "
                f"begun {change.begun - second:+.3f} s, ended {change.ended - second:+.3f} s"
                for change in changes
            ]
            wrong.append("\n".join(lines))
    return wrong


class NumberedWriters(Workload):
    """Clients that put, update and delete items at a steady rate. They share one thread."""

    def __init__(self, cluster, table, *, items, rate, seed, clients=32):
        super().__init__(cluster, table)
        self.items, self.rate = items, rate
        self.history = NumberedChanges()
        self._clients = clients
        self._addresses = itertools.cycle(cluster.addresses())
        self._draw = random.Random(seed)
        self.repeat(lambda _turn: asyncio.run(self._work()))

    def check(self):
        """Each item has a change that may have been its last."""
        wrong = contradictions(self.history, numbers_in(self.cluster.client(), self.table), time.time() + SLACK_S)
        assert not wrong, "\n".join(wrong[:5])

    async def _work(self):
        self._exchanges = Exchanges()
        self._turns, self._since = itertools.count(), time.monotonic()
        async with asyncio.TaskGroup() as group:
            for _ in range(self._clients):
                group.create_task(self._client())
        self._exchanges.close()

    async def _client(self):
        while not self.stopping.is_set():
            await asyncio.sleep(max(0, self._since + next(self._turns) / self.rate - time.monotonic()))
            await self._change()

    async def _change(self):
        operation = self._draw.choices(["PutItem", "UpdateItem", "DeleteItem"], [45, 40, 15])[0]
        item = self._draw.randrange(self.items)
        number = self.history.begin(item, deletes=operation == "DeleteItem")
        body = json.dumps({"TableName": self.table} | self._request(operation, item, number))
        while True:
            try:
                status, answer = await self._exchanges.call(next(self._addresses), operation, body, TIMEOUT_S)
                break
            except NotSent:  # that node is down: the next one
                if self.stopping.is_set():
                    return
                await asyncio.sleep(0.01)
            except Unanswered:
                return
        if status == 200:
            self.history.acknowledge(number)
            self.responses += 1
        elif status == 503 or b"Throttling" in answer:
            self.history.refuse(number)
        elif status != 500:
            raise AssertionError(f"{operation}: {status} {answer}")

    def _request(self, operation, item, number):
        written = item_of(item, number)
        if operation == "DeleteItem":
            return {"Key": {"pk": written["pk"]}}
        if operation == "PutItem":
            return {"Item": written}
        return {
            "Key": {"pk": written["pk"]},
            "UpdateExpression": "SET #change = :change, body = :body",
            "ExpressionAttributeNames": {"#change": "change"},
            "ExpressionAttributeValues": {":change": written["change"], ":body": written["body"]},
        }


def item_of(item, number):
    """What a put or an update leaves. The body follows from the change's number, and the archive cannot compress it."""
    body = base64.b64encode(hashlib.shake_128(b"%d" % number).digest(BODY_BYTES)).decode()
    return {"pk": {"S": f"{item:0{KEY_DIGITS}}"}, "change": {"N": str(number)}, "body": {"S": body}}


def numbers_in(client, table):
    return numbers_of(tables.scan_all(client, table, ConsistentRead=True))


def numbers_of(items):
    """{item: number of its change} of items of the API. Fails if one is not as that change has left it."""
    numbers = {}
    for found in items:
        item, number = int(found["pk"]["S"]), int(found["change"]["N"])
        assert number != NO_ITEM and found == item_of(item, number), f"nobody wrote {found}"
        assert item not in numbers, f"item {item} came twice"
        numbers[item] = number
    return numbers
