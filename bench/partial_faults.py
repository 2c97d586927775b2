#!/usr/bin/env python3
"""What the clients of the healthy nodes notice while one node of three half works, and whether overload is mistaken for that.

    deploy/python bench/partial_faults.py                           all, in about four minutes
    deploy/python bench/partial_faults.py --only overload --overload-seconds 600

Each node has its own network, and they are 2 ms apart. Clients without retries send 200 requests a second to the two healthy nodes,
for a table of six partitions. For the faults of links these are puts. For those of disks every other one is a consistent get, and
the stores are cold. For overload, 48 clients scan and 16 write batches through one node. It needs root and the build targets
sick_disk, slow_read and small_buffers. The exit code is 1 if an aim is missed.
"""

# mypy: disable-error-code="import-not-found,misc"
import argparse
import asyncio
import base64
import contextlib
import json
import os
import pathlib
import random
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from harness import networks, tables
from harness.drill import percentile
from harness.exchanges import Exchanges, NotSent, Unanswered
from harness.nodes import Nodes, prepared_nodes
from harness.partial_faults import SICK_DISKS, SICK_LINKS, findings, leaders
from harness.steady_writer import SteadyWriter
from harness.waiting import wait_until

VICTIM = 1
ONE_WAY_MS = 1
STORED_ITEMS, ITEM_BYTES = 4_000, 4_000
MEASURED_S = 10


def noise(size: int) -> str:
    return base64.b64encode(os.urandom(size * 3 // 4)).decode()


class PutsAndGets(SteadyWriter):
    async def _put(self, number: int) -> None:
        if number // len(self.addresses) % 2:
            await super()._put(number)
            return
        body = {"TableName": self.table, "Key": {"pk": {"S": f"stored-{random.randrange(STORED_ITEMS)}"}}, "ConsistentRead": True}
        status = None
        with contextlib.suppress(NotSent, Unanswered):
            status, _ = await self._exchanges.call(self.addresses[number % len(self.addresses)], "GetItem", json.dumps(body), self.timeout)
        if status != 200:
            self._failed("get")


def set_distances(nodes: Nodes, victim_late_ms: int = 0) -> None:
    nodes.network.heal()
    for number in nodes.numbers:
        nodes.network.delay(number, ONE_WAY_MS + (victim_late_ms if number == VICTIM else 0))


@contextlib.contextmanager
def cluster(**options: Any) -> Iterator[tuple[Nodes, str]]:
    with tempfile.TemporaryDirectory(prefix="stator-partial-") as folder, prepared_nodes(pathlib.Path(folder), **options) as nodes:
        nodes.start()
        yield nodes, tables.create(nodes.client())


def fill(nodes: Nodes, table: str) -> None:
    items = [{"pk": {"S": f"stored-{number}"}, "body": {"S": noise(ITEM_BYTES)}} for number in range(STORED_ITEMS)]
    tables.put_many(nodes.client(), table, items)


@contextlib.contextmanager
def requests_beside_victim(*, cold: bool) -> Iterator[tuple[Nodes, SteadyWriter]]:
    with cluster(own_networks=True, sick_disks=cold, cold_store=cold, partitions_per_table=6) as (nodes, table):
        if cold:
            fill(nodes, table)
        set_distances(nodes)
        healthy = [nodes.address(number) for number in nodes.numbers if number != VICTIM]
        clients = PutsAndGets(table, healthy, timeout=6, body_bytes=ITEM_BYTES) if cold else SteadyWriter(table, healthy, timeout=6)
        clients.start()
        try:
            wait_until(lambda: leaders(nodes, 2) == {1, 2, 3}, "each node leads")
            time.sleep(4)
            yield nodes, clients
        finally:
            clients.finish()


def p99_ms(clients: SteadyWriter) -> float:
    begun = time.monotonic()
    time.sleep(MEASURED_S)
    return 1000 * float(percentile(clients.latencies(begun, time.monotonic()), 99))


def cause(nodes: Nodes, fault: Callable[[Nodes, int], None], seconds: float) -> str:
    """Returns so many seconds after the fault began, and says when the victim's leaderships had left."""
    fault(nodes, VICTIM)
    begun = time.monotonic()
    while (stays := leaders(nodes, 2) & {VICTIM, None}) and time.monotonic() < begun + seconds:
        time.sleep(0.1)
    left = "its leaderships have not left" if stays else f"its leaderships left after {time.monotonic() - begun:.1f} s"
    time.sleep(max(0, begun + seconds - time.monotonic()))
    return left


def sick_links(fault: Callable[[Nodes, int], None], aim_ms: Callable[[float], float]) -> bool:
    with requests_beside_victim(cold=False) as (nodes, clients):
        calm = p99_ms(clients)
        left = cause(nodes, fault, 5)
        later = p99_ms(clients)
    print(f"p99 of puts {calm:.1f} ms before, {later:.1f} ms from 5 s on (aim: {aim_ms(calm):.0f}); {left}; failed: {clients.failures}")
    return later <= aim_ms(calm)


def sick_disk(name: str) -> bool:
    with requests_beside_victim(cold=True) as (nodes, clients):
        left = cause(nodes, SICK_DISKS[name].begin, 10)
        early = sum(clients.failures.values())
        time.sleep(MEASURED_S)
    later = sum(clients.failures.values()) - early
    print(f"{early} requests failed in the first 10 s, and {later} from then on (aim: 0); {left}")
    return not later


async def flood(address: tuple[str, int], table: str, seconds: float) -> list[int]:
    scan = {"TableName": table, "FilterExpression": "contains(body, :x)", "ExpressionAttributeValues": {":x": {"S": "absent"}}}
    bodies = [noise(10 * ITEM_BYTES) for _ in range(25)]
    end, exchanges = time.monotonic() + seconds, Exchanges()

    def batch() -> dict[str, Any]:
        first = random.randrange(10 * STORED_ITEMS)
        items = ({"pk": {"S": str(first + i)}, "body": {"S": body}} for i, body in enumerate(bodies))
        return {"RequestItems": {table: [{"PutRequest": {"Item": item}} for item in items]}}

    async def repeat(operation: str, body: Callable[[], dict[str, Any]]) -> int:
        served = 0
        while time.monotonic() < end:
            with contextlib.suppress(NotSent, Unanswered):
                served += (await exchanges.call(address, operation, json.dumps(body()), 6))[0] == 200
        return served

    with contextlib.closing(exchanges):
        return await asyncio.gather(*(repeat("Scan", lambda: scan) for _ in range(48)), *(repeat("BatchWriteItem", batch) for _ in range(16)))


def overload(seconds: float) -> bool:
    with cluster() as (nodes, table):
        fill(nodes, table)
        served = asyncio.run(flood(nodes.address(nodes.leader_of(table)), table, seconds))
        found = {number: lines for number in nodes.numbers if (lines := findings(nodes, number))}
    print(f"{sum(served)} requests served in {seconds:.0f} s; {len(found)} nodes found fault with themselves (aim: 0)", found or "")
    return not found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parts: dict[str, Callable[[], bool]] = {
        "late_50": lambda: sick_links(lambda nodes, _: set_distances(nodes, 50), lambda calm: 3 * calm),
        "late_500": lambda: sick_links(lambda nodes, _: set_distances(nodes, 500), lambda calm: 3 * calm),
        "lossy": lambda: sick_links(SICK_LINKS["lossy_links"].begin, lambda _: 100),
        "hung_reads": lambda: sick_disk("hung_reads"),
        "hung_writes": lambda: sick_disk("hung_writes"),
        "overload": lambda: overload(chosen.overload_seconds),
    }
    parser.add_argument("--only", choices=parts, action="append")
    parser.add_argument("--overload-seconds", type=float, default=60)
    chosen = parser.parse_args()
    if problem := networks.why_not():
        parser.error(problem)
    met = []
    for name in chosen.only or parts:
        print(f"{name}: ", end="", flush=True)
        met.append(parts[name]())
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
