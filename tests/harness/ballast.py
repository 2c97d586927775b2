"""A workload that fills a store with items that do not compress, and then overwrites, gets and queries them at every node."""

import asyncio
import base64
import collections
import contextlib
import itertools
import json
import random
import time
from concurrent.futures import ThreadPoolExecutor

from harness import tables
from harness.exchanges import Exchanges, NotSent, Unanswered
from harness.register_clients import is_throttle
from harness.waiting import wait_until
from harness.workload import Workload

COLLECTION_ITEMS = 4
BURST = 8  # simultaneous queries: more than a node has slots for readers
BATCH_ITEMS, BATCH_BYTES = 25, 1 << 20
NOISE_BYTES = 3 << 20
ABSENT = -1  # as a version
INDEX = {
    "IndexName": "by-group",
    "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
    "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["version"]},
}


class Ballast(Workload):
    """A new table with a global index. Items are numbered, and all of an item follows from its number and its version. Call fill()
    before the workload starts. A request is given up after `timeout_s`, and then counted in `timeouts`."""

    pause_s = 0.1

    def __init__(self, cluster, say, *, items, body_bytes, timeout_s=6, seed=0):
        table = tables.create(
            cluster.client(), sort_key=True, sort_type="N", prefix="ballast", attributes=["group"], GlobalSecondaryIndexes=[INDEX]
        )
        super().__init__(cluster, table, say)
        self.count, self.body_bytes, self.timeout_s = items - items % COLLECTION_ITEMS, body_bytes, timeout_s
        self.slowest_s, self.timeouts, self.failures = 0, 0, 0
        self._noise = base64.b64encode(random.Random(seed).randbytes(NOISE_BYTES)).decode()
        self._acknowledged, self._sent = [0] * self.count, [0] * self.count  # the newest version of each item
        self._whole_bursts = collections.Counter()  # by node
        self._nodes, self._seed = list(cluster.numbers), seed
        self._callers = contextlib.ExitStack()

    def start(self):
        self.repeat(self._overwrite, self._callers.enter_context(self._caller()), random.Random(self._seed))
        for node in self._nodes:
            self.repeat(self._read, self._callers.enter_context(self._caller()), random.Random(self._seed + node), node)
        return super().start()

    def stop(self):
        with self._callers:
            super().stop()

    def fill(self, threads=3):
        """Writes version 0 of all items."""
        size = max(1, min(BATCH_ITEMS, BATCH_BYTES // self.body_bytes))

        def write_share(thread):
            with self._caller() as call:
                for first in range(thread * size, self.count, threads * size):
                    numbers = range(first, min(first + size, self.count))
                    left = {self.table: [{"PutRequest": {"Item": self._item(number, 0)}} for number in numbers]}
                    while left := self._insist(call, "BatchWriteItem", {"RequestItems": left})["UnprocessedItems"]:
                        self.stopping.wait(0.1)

        with ThreadPoolExecutor(threads) as pool:
            list(pool.map(write_share, range(threads)))
        return self

    def wait_for_progress(self, count=3):
        """Every node has to respond to all queries of so many bursts, so all nodes must be running."""
        before = self._whole_bursts.copy()

        def silent_nodes():
            self.raise_errors()
            return [node for node in self._nodes if self._whole_bursts[node] < before[node] + count]

        wait_until(lambda: not silent_nodes(), lambda: f"nodes {silent_nodes()} respond to simultaneous queries")

    def check(self):
        versions = {}
        for item in self._scan(ConsistentRead=True):
            number = self._number_of(item)
            assert number not in versions, f"item {number} came twice"
            versions[number] = self._check_item(number, item, self._acknowledged[number])
        assert len(versions) == self.count, f"items are lost, such as {sorted(set(range(self.count)) - versions.keys())[:5]}"

        def index_agrees():
            entries = ((self._number_of(one), int(one["version"]["N"]), one["group"]) for one in self._scan(IndexName=INDEX["IndexName"]))
            return sorted(entries, key=lambda entry: entry[:2]) == [
                (number, versions[number], self._group(number, versions[number])) for number in range(self.count)
            ]

        wait_until(index_agrees, f"the index of {self.table} agrees with it", interval=1)
        self.say(f"{self.count} items of {self.body_bytes} bytes and their index are intact after {sum(self._sent)} overwrites")

    @staticmethod
    def _key(number):
        return {"pk": {"S": str(number // COLLECTION_ITEMS)}, "sk": {"N": str(number)}}

    @staticmethod
    def _number_of(item):
        return int(item["sk"]["N"])

    def _group(self, number, version):
        return {"S": str((number + version) % (self.count // COLLECTION_ITEMS))}

    def _item(self, number, version):
        start = hash((number, version)) % (len(self._noise) - self.body_bytes)
        body = self._noise[start : start + self.body_bytes]
        return self._key(number) | {"version": {"N": str(version)}, "group": self._group(number, version), "body": {"S": body}}

    def _check_item(self, number, item, oldest):
        """`item` is None if it was not found. Returns its version."""
        version = int(item["version"]["N"]) if item else ABSENT
        assert oldest <= version <= self._sent[number], f"item {number} has version {version}, not {oldest} to {self._sent[number]}"
        assert not item or item == self._item(number, version), f"version {version} of item {number} has changed"
        return version

    def _overwrite(self, call, draw, _turn):
        number = draw.randrange(self.count)
        version = self._sent[number] = self._sent[number] + 1
        # The condition keeps a write that was given up from replacing a later one.
        condition = {"ConditionExpression": "version < :new", "ExpressionAttributeValues": {":new": {"N": str(version)}}}
        request = {"TableName": self.table, "Item": self._item(number, version), **condition}
        if call(draw.choice(self._nodes), "PutItem", [request]) != [None]:
            self._acknowledged[number] = version

    def _read(self, call, draw, node, turn):
        """Every other turn is eventually consistent, so that followers read their own stores too."""
        is_consistent = turn % 2 == 0
        common = {"TableName": self.table, "ConsistentRead": is_consistent}
        numbers = [draw.randrange(self.count) for _ in range(BURST)]
        oldest = [self._acknowledged[number] if is_consistent else ABSENT for number in numbers]

        def query_from(number):
            values = {":pk": self._key(number)["pk"], ":sk": self._key(number)["sk"]}
            return common | {"KeyConditionExpression": "pk = :pk AND sk >= :sk", "ExpressionAttributeValues": values, "Limit": 1}

        pages = call(node, "Query", list(map(query_from, numbers)))
        for number, least, page in zip(numbers, oldest, pages, strict=True):
            if page is not None:
                self._check_item(number, next((item for item in page["Items"] if self._number_of(item) == number), None), least)
        self._whole_bursts[node] += None not in pages

        number = draw.randrange(self.count)
        least = self._acknowledged[number] if is_consistent else ABSENT
        if (found := call(node, "GetItem", [common | {"Key": self._key(number)}])[0]) is not None:
            self._check_item(number, found.get("Item"), least)

        group = self._group(number, 0)
        condition = {"KeyConditionExpression": "#g = :g", "ExpressionAttributeNames": {"#g": "group"}}
        request = {"TableName": self.table, "IndexName": INDEX["IndexName"], "ExpressionAttributeValues": {":g": group}, **condition}
        for entry in (call(node, "Query", [request])[0] or {"Items": []})["Items"]:
            assert self._group(self._number_of(entry), int(entry["version"]["N"])) == group, entry

    def _scan(self, **options):
        request = {"TableName": self.table, **options}
        with self._caller() as call:
            while True:
                page = self._insist(call, "Scan", request)
                yield from page["Items"]
                if "LastEvaluatedKey" not in page:
                    return
                request["ExclusiveStartKey"] = page["LastEvaluatedKey"]

    def _insist(self, call, operation, request):
        """Tries the nodes in turn until one responds."""
        nodes = itertools.cycle(self._nodes)

        def attempt():
            self.cluster.check()
            return call(next(nodes), operation, [request])[0]

        return wait_until(attempt, f"{operation} succeeds", interval=0.2)

    @contextlib.contextmanager
    def _caller(self):
        """Yields call(node, operation, requests) for one thread. It sends the requests at once, which an SDK is too slow for, and
        returns their responses, with None for each that met an outage."""
        with contextlib.closing(asyncio.new_event_loop()) as loop:
            exchanges = Exchanges()

            async def call_all(node, operation, requests):
                return await asyncio.gather(*(self._exchange(exchanges, node, operation, request) for request in requests))

            try:
                yield lambda *arguments: loop.run_until_complete(call_all(*arguments))
            finally:
                exchanges.close()
                loop.run_until_complete(asyncio.sleep(0))  # The loop closes the sockets.

    async def _exchange(self, exchanges, node, operation, request):
        begun = time.monotonic()
        try:
            status, body = await exchanges.call(self.cluster.address(node), operation, request, self.timeout_s)
        except (NotSent, Unanswered) as error:
            self.timeouts += str(error) == "TimeoutError"
            status = None
        self.slowest_s = max(self.slowest_s, time.monotonic() - begun)
        if status is None or status >= 500 or (status != 200 and is_throttle(json.loads(body)["__type"].partition("#")[2])):
            self.failures += 1
            return None
        assert status == 200, f"{operation} at node {node}: {body[:500]}"
        self.responses += 1
        return json.loads(body)
