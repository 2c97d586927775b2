#!/usr/bin/env python3
"""Counts the round trips between zones that a request waits for, and times the rebuild of a node at two distances. Needs root.

    deploy/python bench/round_trips.py                              this build
    deploy/python bench/round_trips.py --baseline OTHER/stator      beside another one

A long round trip makes them countable: a figure is the median latency divided by it. Requests arrive at random moments, whether or
not earlier ones have ended.
"""

import argparse
import asyncio
import base64
import concurrent.futures
import contextlib
import importlib
import pathlib
import random
import shutil
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

from comparison import shared
from comparison.process import run_script

distant_zones: Any = importlib.import_module("harness.distant_zones")
drill: Any = importlib.import_module("harness.drill")
harness_nodes: Any = importlib.import_module("harness.nodes")
raw_http: Any = importlib.import_module("harness.raw_http")
tables: Any = importlib.import_module("harness.tables")
waiting: Any = importlib.import_module("harness.waiting")

TABLE = "items"
BUSY_RATE = 400
LOAD_SECONDS = 3
NEAR_MS = 1
LOADING_THREADS = 16
draw = random.Random(1)
Request = Callable[[], bytes]


def random_key() -> dict[str, Any]:
    return {"pk": {"S": draw.randbytes(8).hex()}}


def request_of(operation: str, key_field: str = "", **fields: bool) -> Request:
    return lambda: bytes(raw_http.request_bytes(operation, {"TableName": TABLE, **fields, **({key_field: random_key()} if key_field else {})}))


@contextlib.contextmanager
def cluster(binary: pathlib.Path, round_trip_ms: float, partitions: int = 1, items: int = 100) -> Iterator[Any]:
    with shared.scratch_folder() as folder, distant_zones.distant_zones(round_trip_ms):
        places = distant_zones.places(folder, ["--memory", "1GB", "--split-size", "0", "--split-load", "0"])
        nodes = harness_nodes.Nodes(places, binary=binary, partitions_per_table=partitions)
        try:
            nodes.start()
            tables.create(nodes.client(), name=TABLE)
            tables.put_many(nodes.client(), TABLE, (random_key() for _ in range(items)))
            nodes.wait_until_whole()
            yield nodes
        finally:
            nodes.end()


async def send_steadily(port: int, request: Request, rate: float) -> list[float]:
    """Returns the latencies in seconds."""
    idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def send() -> float:
        reader, writer = idle.pop() if idle else await asyncio.open_connection("127.0.0.1", port)
        began = time.monotonic()
        writer.write(request())
        head = await reader.readuntil(b"\r\n\r\n")
        body = await reader.readexactly(int(head.lower().partition(b"content-length:")[2].split()[0]))
        if head.split()[1] != b"200":
            raise SystemExit(f"A request failed: {body.decode()}")
        idle.append((reader, writer))
        return time.monotonic() - began

    due, sent = time.monotonic(), []
    for _ in range(int(rate * LOAD_SECONDS)):
        due += draw.expovariate(rate)
        await asyncio.sleep(due - time.monotonic())
        sent.append(asyncio.create_task(send()))
    latencies = await asyncio.gather(*sent)
    for _, writer in idle:
        writer.close()
    return latencies


def count_round_trips(binary: pathlib.Path, round_trip_ms: float) -> dict[str, float]:
    def median(port: int, *requests: Request, rate: float = BUSY_RATE) -> float:
        """Measures the first kind of request while the others run beside it."""

        async def together() -> list[list[float]]:
            return await asyncio.gather(*(send_steadily(port, request, rate) for request in requests))

        return statistics.median(asyncio.run(together())[0]) * 1000 / round_trip_ms

    put, figures = request_of("PutItem", "Item"), {}
    with cluster(binary, round_trip_ms) as nodes:
        leader = drill.settled_leader(nodes, TABLE)
        ports = {"the leader": nodes.places[leader - 1].port, "a follower": nodes.places[leader % 3].port}
        for place, port in ports.items():
            figures[f"Put at {place}"] = median(port, put)
            figures[f"Consistent get at {place}"] = median(port, request_of("GetItem", "Key", ConsistentRead=True))
        figures["Default get at a follower, beside puts"] = median(ports["a follower"], request_of("GetItem", "Key"), put)
    with cluster(binary, round_trip_ms, partitions=32) as nodes:
        figures["Consistent Scan of 100 items in 32 partitions"] = median(nodes.places[0].port, request_of("Scan", ConsistentRead=True), rate=5)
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


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--baseline", type=pathlib.Path, help="another build to measure")
    parser.add_argument("--round-trip-ms", type=float, default=20, help="between the nodes (default: 20)")
    parser.add_argument("--megabytes", type=int, default=400, help="that the rebuild copies; 0 leaves it out (default: 400)")
    options = parser.parse_args()
    for binary in filter(None, (shared.BINARY, options.baseline)):
        print(binary, flush=True)
        for name, count in count_round_trips(binary, options.round_trip_ms).items():
            print(f"  {name:<48}{count:6.2f}", flush=True)
        if options.megabytes:
            near, far = (rebuild_seconds(binary, ms, options.megabytes) for ms in (NEAR_MS, options.round_trip_ms))
            print(f"  A rebuild takes {near:.1f} s at {NEAR_MS} ms and {far:.1f} s at {options.round_trip_ms} ms: {near / far:.2f} of the rate")


if __name__ == "__main__":
    run_script(main)
