#!/usr/bin/env python3
"""Counts the round trips between zones that a request waits for, and times the rebuild of a node at two distances. Needs root.

    deploy/python bench/round_trips.py                              this build
    deploy/python bench/round_trips.py --baseline OTHER/stator      beside another one

A long round trip makes them countable: a figure is the median latency divided by it. Requests arrive at random moments, whether or
not earlier ones have ended.
"""

import argparse
import base64
import concurrent.futures
import contextlib
import importlib
import pathlib
import random
import shutil
import statistics
import time
from collections.abc import Iterator
from typing import Any

from comparison import open_loop, options, publish, round_trips_report, shared, zones
from comparison.process import run_script
from comparison.results import Raw

drill: Any = importlib.import_module("harness.drill")
raw_http: Any = importlib.import_module("harness.raw_http")
tables: Any = importlib.import_module("harness.tables")
waiting: Any = importlib.import_module("harness.waiting")

TABLE = "items"
BUSY_RATE = 400
LOAD_SECONDS = 3
NEAR_MS = 1
LOADING_THREADS = 16
draw = random.Random(1)


def random_key() -> dict[str, Any]:
    return {"pk": {"S": draw.randbytes(8).hex()}}


def client_of(operation: str, key_field: str = "", rate: float = BUSY_RATE, **fields: bool) -> open_loop.Client:
    return open_loop.Client(operation, lambda: {"TableName": TABLE, **fields, **({key_field: random_key()} if key_field else {})}, rate)


@contextlib.contextmanager
def cluster(binary: pathlib.Path, round_trip_ms: float, partitions: int = 1, items: int = 100) -> Iterator[Any]:
    with zones.cluster(binary, round_trip_ms, partitions, ["--memory", "1GB", "--split-size", "0", "--split-load", "0"]) as nodes:
        tables.create(nodes.client(), name=TABLE)
        tables.put_many(nodes.client(), TABLE, (random_key() for _ in range(items)))
        nodes.wait_until_whole()
        yield nodes


def count_round_trips(binary: pathlib.Path, round_trip_ms: float) -> dict[str, float]:
    def median(port: int, *clients: open_loop.Client) -> float:
        """Measures the first client while the others run beside it."""
        draw.seed(draw.random())  # The clients' process gets a copy, and would otherwise repeat the keys of the last measurement.
        with open_loop.running([port], clients) as calls:
            time.sleep(LOAD_SECONDS)
        if errors := [call.error for call in calls if call.error]:
            raise SystemExit(f"A request failed: {errors[0]}")
        return statistics.median(call.ms for call in calls if call.operation == clients[0].operation) / round_trip_ms

    put, figures = client_of("PutItem", "Item"), {}
    with cluster(binary, round_trip_ms) as nodes:
        leader = drill.settled_leader(nodes, TABLE)
        ports = {"the leader": nodes.places[leader - 1].port, "a follower": nodes.places[leader % 3].port}
        for place, port in ports.items():
            figures[f"Put at {place}"] = median(port, put)
            figures[f"Consistent get at {place}"] = median(port, client_of("GetItem", "Key", ConsistentRead=True))
        figures["Default get at a follower, beside puts"] = median(ports["a follower"], client_of("GetItem", "Key"), put)
    with cluster(binary, round_trip_ms, partitions=32) as nodes:
        figures["Consistent Scan of 100 items in 32 partitions"] = median(nodes.places[0].port, client_of("Scan", rate=5, ConsistentRead=True))
    return figures


def rebuild_seconds(binary: pathlib.Path, round_trip_ms: float, megabytes: int) -> float:
    # An SDK's writes have request IDs, which keep the log from being cut for minutes. The node would then get no snapshot.
    with cluster(binary, round_trip_ms, items=0) as nodes:
        leader = drill.settled_leader(nodes, TABLE)

        def put() -> bool:
            item = random_key() | {"value": {"B": base64.b64encode(draw.randbytes(100_000)).decode()}}
            return bool(raw_http.call(nodes.places[leader - 1].port, "PutItem", {"TableName": TABLE, "Item": item}).status == 200)

        with concurrent.futures.ThreadPoolExecutor(LOADING_THREADS) as pool:
            list(pool.map(lambda _: waiting.wait_until(put, "an item is written"), range(10 * megabytes)))
        nodes.wait_until_whole()
        lost = leader % 3 + 1
        nodes.kill(lost)
        shutil.rmtree(nodes.places[lost - 1].folder)
        began = time.monotonic()
        nodes.restart(lost)
        waiting.wait_until(
            lambda: "installing a snapshot" in nodes.log_path(lost).read_text(),
            "a snapshot arrives; if the node was rebuilt from the log instead, raise --megabytes",
            60 + megabytes / 4,
        )
        nodes.wait_until_whole()
        return time.monotonic() - began


def measure(binary: pathlib.Path, round_trip_ms: float, megabytes: int) -> Raw:
    raw: Raw = {"rounds": 1, "seconds": LOAD_SECONDS, "round_trip_ms": round_trip_ms, "counts": count_round_trips(binary, round_trip_ms)}
    if megabytes:
        near, far = (rebuild_seconds(binary, ms, megabytes) for ms in (NEAR_MS, round_trip_ms))
        raw["rebuild"] = {"megabytes": megabytes, "near_ms": NEAR_MS, "near": near, "far": far}
    return raw


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--baseline", type=pathlib.Path, help="another build to measure; it is not published")
    parser.add_argument("--round-trip-ms", type=float, default=20, help="between the nodes (default: 20)")
    parser.add_argument("--megabytes", type=int, default=400, help="that the rebuild copies; 0 leaves it out (default: 400)")
    options.add_outputs(parser)
    parser.set_defaults(binary=shared.BINARY)
    chosen = parser.parse_args()
    raw = measure(chosen.binary, chosen.round_trip_ms, chosen.megabytes)
    publish.report("round_trips", {"command": options.command("bench/round_trips.py"), **raw}, chosen)
    if chosen.baseline:
        print(f"\nThe baseline:\n\n{round_trips_report.text(measure(chosen.baseline, chosen.round_trip_ms, chosen.megabytes))}")


if __name__ == "__main__":
    run_script(main)
