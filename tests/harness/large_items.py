"""A load that makes nodes hold much memory: large items in many tables, whose counters small requests raise."""

import base64
import http.client
import json
import random
import re
from concurrent.futures import ThreadPoolExecutor

from harness import raw_http
from harness.server import _status_bytes
from harness.waiting import wait_until

MIB = 1 << 20
BY_ACTORS = ["--cores", "4"]


def peak_mib(nodes, number):
    """The kernel's high-water mark of the process, which misses no peak as sampling would."""
    return _status_bytes(nodes.processes[number].pid, "VmHWM") // MIB


def by_purpose(nodes, number, family):
    page = raw_http.request(nodes.places[number - 1].admin_port, "GET", "/metrics", None, {}).body.decode()
    series = re.findall(rf'^stator_memory_{family}_bytes{{purpose="(\w+)"}} (\S+)$', page, re.MULTILINE)
    return {name: float(value) for name, value in series}


def in_parallel(function, arguments, threads):
    with ThreadPoolExecutor(threads) as pool:
        return list(pool.map(function, arguments))


class LargeItems:
    """Each item has the same body, which does not compress, and the count `n`. Requests go to all nodes that run."""

    def __init__(self, nodes, table_names, keys, body_bytes):
        self.nodes = nodes
        self.tables = table_names
        self.keys = [{"pk": {"S": str(key)}} for key in range(keys)]
        self.items = [(table, key) for key in self.keys for table in table_names]
        self._random = random.Random(1)
        self.body = {"S": base64.b64encode(self._random.randbytes(body_bytes * 3 // 4)).decode()}
        self.count = 0

    def call(self, operation, request, call_id="first"):
        """Retries what an SDK would retry."""
        body, last = json.dumps(request), [None]

        def attempt():
            self.nodes.check()
            number = self._random.choice([number for number in self.nodes.numbers if number not in self.nodes.down])
            try:
                last[0] = raw_http.call(self.nodes.places[number - 1].port, operation, body, amz_sdk_invocation_id=call_id)
            except (ConnectionError, http.client.IncompleteRead):  # a node that is short of memory drops slow readers
                return False
            return last[0].status < 500

        wait_until(attempt, lambda: f"{operation} succeeds: {last[0]}", interval=0.2)
        assert last[0].status == 200, last[0]
        return last[0].json()

    def item(self, key, count):
        return key | {"group": key["pk"], "n": {"N": str(count)}, "body": self.body}

    def put_all(self, threads=16):
        in_parallel(lambda one: self.call("PutItem", {"TableName": one[0], "Item": self.item(one[1], 0)}), self.items, threads)

    def count_to(self, count, threads=64):
        """Raises each counter by one, with the new item returned. For an earlier count, these are retries of the same calls."""

        def update(one):
            table, key = one
            request = {"TableName": table, "Key": key, "UpdateExpression": "ADD n :one", "ReturnValues": "ALL_NEW"}
            request["ExpressionAttributeValues"] = {":one": {"N": "1"}}
            returned = self.call("UpdateItem", request, f"count-{count}")["Attributes"]
            assert returned == self.item(key, count), f"{one} returned {returned['n']} instead of {count}"

        in_parallel(update, self.items, threads)
        self.count = max(self.count, count)

    def read_batch(self, table):
        """The counts of all items of the table, by BatchGetItem."""
        wanted, counts = {table: {"Keys": self.keys, "ConsistentRead": True}}, {}
        while wanted:
            response = self.call("BatchGetItem", {"RequestItems": wanted})
            for item in response["Responses"][table]:
                assert item["body"] == self.body and item["pk"]["S"] not in counts
                counts[item["pk"]["S"]] = int(item["n"]["N"])
            wanted = response["UnprocessedKeys"]
        assert len(counts) == len(self.keys)
        return set(counts.values())

    def check(self):
        assert in_parallel(self.read_batch, self.tables, 32) == [{self.count}] * len(self.tables)

    def run(self, rounds):
        """Raises all counters so many times, beside batch reads."""
        with ThreadPoolExecutor(1) as reader:
            for count in range(self.count + 1, self.count + 1 + rounds):
                reads = reader.submit(in_parallel, self.read_batch, self.tables, 32)
                self.count_to(count)
                assert set().union(*reads.result()) <= {count - 1, count}
