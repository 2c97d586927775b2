#!/usr/bin/env python3
"""Counts the round trips between zones that transactions take, and how many of them commit on hot items. Needs root.

    deploy/python bench/contention.py                              this build
    deploy/python bench/contention.py --baseline OTHER/stator      beside another one

Each of the four hot items has a partition of its own. A transfer updates two of them without a condition, so only conflicts cancel
it. Requests arrive at all nodes at random moments, and are never retried.
"""

import argparse
import importlib
import pathlib
import random
import statistics
import time
import uuid
from collections.abc import Sequence
from typing import Any

from comparison import contention_report, open_loop, options, publish, shared, zones
from comparison.process import run_script
from comparison.results import Raw

tables: Any = importlib.import_module("harness.tables")

ROUND_TRIP_MS = 20
FLAGS = ["--memory", "1GB", "--split-size", "0", "--split-load", "0"]
QUIET_SECONDS, QUIET_RATE = 5, 20
HOT_SECONDS = 30
HOT_TABLES = [f"hot-{number}" for number in range(4)]
HOT_KEY = {"pk": {"S": "hot"}}
TRANSFER_RATES, UPDATE_RATE, READ_RATE = (5, 20, 50, 150), 20, 10
WRITE, READ, UPDATE = "TransactWriteItems", "TransactGetItems", "UpdateItem"
draw = random.Random(1)


def run_load(nodes: Any, clients: Sequence[open_loop.Client], seconds: float) -> list[open_loop.Call]:
    with open_loop.running([place.port for place in nodes.places], clients) as calls:
        time.sleep(seconds)
    if errors := [call.error for call in calls if call.error and "TransactionConflict" not in call.error]:
        raise SystemExit(f"A request failed: {errors[0]}")
    return calls


def round_trips(calls: Sequence[open_loop.Call]) -> float:
    return statistics.median([call.ms for call in calls] or [0]) / ROUND_TRIP_MS


def transaction(operation: str, actions: list[dict[str, Any]]) -> dict[str, Any]:
    """SDKs give each write a token."""
    return {"TransactItems": actions} | ({"ClientRequestToken": str(uuid.uuid4())} if operation == WRITE else {})


def count_round_trips(binary: pathlib.Path) -> dict[str, float]:
    def client(operation: str, action: str, key_field: str) -> open_loop.Client:
        def one() -> dict[str, Any]:
            return {action: {"TableName": "items", key_field: {"pk": {"S": draw.randbytes(8).hex()}}}}

        return open_loop.Client(operation, lambda: transaction(operation, [one() for _ in range(3)]), QUIET_RATE)

    with zones.cluster(binary, ROUND_TRIP_MS, 32, FLAGS) as nodes:
        tables.create(nodes.client(), name="items")
        nodes.wait_until_whole()
        clients = [client(WRITE, "Put", "Item"), client(READ, "Get", "Key")]
        return {one.operation: round_trips(run_load(nodes, [one], QUIET_SECONDS)) for one in clients}


def add_one(table: str) -> dict[str, Any]:
    return {"TableName": table, "Key": HOT_KEY, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}


def contend(nodes: Any, rate: int) -> dict[str, float]:
    def transfer() -> dict[str, Any]:
        return transaction(WRITE, [{"Update": add_one(table)} for table in draw.sample(HOT_TABLES, 2)])

    def read() -> dict[str, Any]:
        return {"TransactItems": [{"Get": {"TableName": table, "Key": HOT_KEY}} for table in draw.sample(HOT_TABLES, 2)]}

    clients = [
        open_loop.Client(WRITE, transfer, rate),
        open_loop.Client(READ, read, READ_RATE),
        open_loop.Client(UPDATE, lambda: add_one(draw.choice(HOT_TABLES)), UPDATE_RATE),
    ]
    calls = run_load(nodes, clients, HOT_SECONDS)
    writes, reads, updates = ([call for call in calls if call.operation == one.operation] for one in clients)
    commits = [call for call in writes if not call.error]
    end = max(call.began for call in calls)  # What commits after the load has ended meets no contention.
    return {
        "offered": rate,
        "commits": sum(call.began + call.ms / 1000 <= end for call in commits) / HOT_SECONDS,
        "cancelled": 1 - len(commits) / len(writes),
        "transfer": round_trips(commits),
        "reads_cancelled": statistics.mean(bool(call.error) for call in reads),
        "update": round_trips(updates),
    }


def measure(binary: pathlib.Path) -> Raw:
    counts = count_round_trips(binary)
    with zones.cluster(binary, ROUND_TRIP_MS, 1, FLAGS) as nodes:
        for table in HOT_TABLES:
            tables.create(nodes.client(), name=table)
        nodes.wait_until_whole()
        loads = [contend(nodes, rate) for rate in TRANSFER_RATES]
    return {"rounds": 1, "seconds": HOT_SECONDS, "round_trip_ms": ROUND_TRIP_MS, "counts": counts, "loads": loads}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--baseline", type=pathlib.Path, help="another build to measure; it is not published")
    options.add_outputs(parser)
    parser.set_defaults(binary=shared.BINARY)
    chosen = parser.parse_args()
    publish.report("contention", {"command": options.command("bench/contention.py"), **measure(chosen.binary)}, chosen)
    if chosen.baseline:
        print(f"\nThe baseline:\n\n{contention_report.text(measure(chosen.baseline))}")


if __name__ == "__main__":
    run_script(main)
