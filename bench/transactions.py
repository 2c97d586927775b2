#!/usr/bin/env python3
"""What a transaction of two puts takes beside one PutItem: within one partition, and over two.

    deploy/python bench/transactions.py                 500 requests of each
    deploy/python bench/transactions.py --requests 2000
    deploy/python bench/transactions.py --cluster       on three processes

One connection; the requests take turns, so that other load on the machine meets all alike. Before each there is a pause:
a transaction over two partitions writes once more after its answer. Compared are medians.
"""

import argparse
import contextlib
import json
import statistics
import time
import uuid
from collections.abc import Callable
from typing import Any

from comparison import data, shared
from comparison.process import run_script

Json = dict[str, Any]


def put(table: str, number: int) -> Json:
    return {"TableName": table, "Item": {"pk": {"S": f"{number:08}"}, "f": {"S": "x" * 87}}}


def transaction(*puts: Json) -> tuple[str, Json]:
    return "TransactWriteItems", {"TransactItems": [{"Put": one} for one in puts], "ClientRequestToken": str(uuid.uuid4())}


PAUSE_S = 0.03

KINDS: dict[str, Callable[[int], tuple[str, Json]]] = {
    "PutItem": lambda number: ("PutItem", put("Left", number)),
    "transaction, one partition": lambda number: transaction(put("Left", number), put("Left", number + 1)),
    "transaction, two partitions": lambda number: transaction(put("Left", number), put("Right", number)),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--requests", type=int, default=500, help="requests of each kind (default: 500)")
    parser.add_argument("--cluster", action="store_true", help="three processes instead of one")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        if options.cluster:
            cluster = shared.cluster(stack.enter_context(shared.scratch_folder()) / "data", 3, shared.BINARY, [])
            stack.callback(cluster.end)
            cluster.start()
            caller = data.Caller(cluster.node(1)["port"])
        else:
            caller = data.Caller(stack.enter_context(shared.serving()).port)
        for table in ("Left", "Right"):
            data.create(caller, table)
        times = measure(caller, options.requests)
    medians = {kind: statistics.median(taken) for kind, taken in times.items()}
    for kind, median in medians.items():
        print(f"{kind:<28} {median * 1e3:7.2f} ms  {median / medians['PutItem']:5.2f} times a PutItem")


def measure(caller: data.Caller, requests: int) -> dict[str, list[float]]:
    """{kind: [seconds a request]}. The first tenth warms up and is not counted."""
    times: dict[str, list[float]] = {kind: [] for kind in KINDS}
    for number in range(requests + requests // 10):
        for kind, request in KINDS.items():
            operation, body = request(number * 2)
            text = json.dumps(body)
            time.sleep(PAUSE_S)
            begun = time.perf_counter()
            caller.call(operation, text)
            taken = time.perf_counter() - begun
            if number >= requests // 10:
                times[kind].append(taken)
    return times


if __name__ == "__main__":
    run_script(main)
