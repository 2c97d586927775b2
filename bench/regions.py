"""Global tables between single-process regions on this machine, with their data on disk:

deploy/python bench/regions.py lag --rate 1000 --seconds 20       how long a write takes to reach the other region
deploy/python bench/regions.py cpu --baseline OLD/stator          the source's processor time for a put, beside a plain table's
deploy/python bench/regions.py fill --items 100000 1000000        how fast a new replica fills, and with how much memory
deploy/python bench/regions.py strong --seconds 15                strong writes over narrow links, alone and beside a copy
deploy/python bench/regions.py verify --items 100000              how long equal replicas take to compare, and how much is sent
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import contextlib
import http.client
import json
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "tests"), str(HERE / "side_by_side")]
import in_turns
import side_by_side
from harness import tables
from harness.raw_http import headers_for
from harness.region_wires import Wires
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    Region,
    add_replica,
    make_strong,
    pair,
    table_status,
    update_replica,
)
from harness.server import Server
from harness.steady_writer import SteadyWriter
from harness.waiting import wait_until

TABLE = side_by_side.TABLE
LOADERS = 4
BATCH = 25
ITEM_BYTES = 98  # of those that load() writes
PROBE_PAUSE_S = 0.02
POLL_PAUSE_S = 0.0005
COPIED_ITEM_BYTES = 20_000
STRONG_WRITERS = 3  # in each region


class Connection:
    """Requests without an SDK, whose own time would be most of what is measured."""

    def __init__(self, server: Server) -> None:
        self.http = http.client.HTTPConnection("127.0.0.1", server.port)

    def call(self, operation: str, **body: Any) -> Any:
        self.http.request("POST", "/", json.dumps(body).encode(), headers_for(operation))
        response = self.http.getresponse()
        answer = json.loads(response.read())
        if response.status != 200:
            sys.exit(f"{operation}: {answer}")
        return answer


@contextlib.contextmanager
def two_regions() -> Iterator[tuple[Region, Region]]:
    east, west = (Region(name, data_dir=side_by_side.fresh_folder(name)) for name in (EAST, WEST))
    try:
        east.start()
        west.start()
        pair(east, west)
        yield east, west
    finally:
        east.end()
        west.end()


def measure_lag(options: argparse.Namespace) -> None:
    """From the acknowledgement of a probe in one region until a read in the other one finds it."""
    with two_regions() as (east, west):
        add_replica(east.client(), tables.create(east.client(), name=TABLE), WEST)
        writer = SteadyWriter(TABLE, [("127.0.0.1", east.port)], rate=options.rate, timeout=10.0)
        source, replica = Connection(east), Connection(west)
        millis: list[float] = []
        writer.start()
        end = time.monotonic() + options.seconds
        try:
            while time.monotonic() < end or len(millis) < 2:
                key = {"pk": {"S": f"probe-{len(millis)}"}}
                source.call("PutItem", TableName=TABLE, Item=key)
                written = time.monotonic()
                while "Item" not in replica.call("GetItem", TableName=TABLE, Key=key):
                    time.sleep(POLL_PAUSE_S)
                millis.append(1000 * (time.monotonic() - written))
                time.sleep(PROBE_PAUSE_S)
        finally:
            writer.finish()
        percentiles = statistics.quantiles(millis, n=100, method="inclusive")
        print(f"{len(writer.acknowledged) / options.seconds:,.0f} writes a second: lag p50 {percentiles[49]:.1f} ms, "
              f"p99 {percentiles[98]:.1f} ms, of {len(millis)} probes")  # fmt: skip


def measure_cpu(options: argparse.Namespace) -> None:
    plain = {"plain": Server(data_dir=side_by_side.fresh_folder("plain"))}
    if options.baseline:
        plain = {"baseline": Server(data_dir=side_by_side.fresh_folder("baseline"), binary=options.baseline)} | plain
    with two_regions() as (east, _), contextlib.ExitStack() as stack:
        for server in plain.values():
            stack.callback(server.end)
            server.start()
        servers = plain | {"global": east}
        for server in servers.values():
            tables.create(server.client(), name=TABLE)
        add_replica(east.client(), TABLE, WEST)
        in_turns.compare(servers, options)


def load(server: Server, items: int) -> None:
    def part(loader: int) -> None:
        connection = Connection(server)
        for first in range(loader * BATCH, items, LOADERS * BATCH):
            rows = [{"pk": {"S": f"{number:08}"}, "f": {"S": "x" * 87}} for number in range(first, min(first + BATCH, items))]
            left = {TABLE: [{"PutRequest": {"Item": row}} for row in rows]}
            while left:
                left = connection.call("BatchWriteItem", RequestItems=left)["UnprocessedItems"]

    with ThreadPoolExecutor(LOADERS) as pool:
        list(pool.map(part, range(LOADERS)))


def measure_fill(options: argparse.Namespace) -> None:
    for items in options.items:
        with two_regions() as (east, west):
            tables.create(east.client(), name=TABLE)
            load(east, items)
            east.stop()  # so that its peak of memory is that of sending
            east.start()
            east.wait_until_connected(west)
            begun = time.monotonic()
            add_replica(east.client(), TABLE, WEST, seconds=3600)
            seconds = time.monotonic() - begun
            pages = west.client().get_paginator("scan").paginate(TableName=TABLE, Select="COUNT")
            memory = [region.peak_rss_bytes() / 2**20 for region in (east, west)]
            if (arrived := sum(page["Count"] for page in pages)) != items:
                sys.exit(f"{arrived} of {items} items arrived")
            print(f"{items:,} items in {seconds:.1f} s, {items / seconds:,.0f} a second; "
                  f"peak memory {memory[0]:.0f} MiB in the source, {memory[1]:.0f} MiB in the replica")  # fmt: skip


def time_strong_writes(regions: list[Region], seconds: float) -> dict[str, list[float]]:
    """Milliseconds, by region."""
    millis: dict[str, list[float]] = {region.name: [] for region in regions}
    end = time.monotonic() + seconds

    def write(number: int) -> None:
        region = regions[number % len(regions)]
        connection = Connection(region)
        while (begun := time.monotonic()) < end:
            connection.call("PutItem", TableName=TABLE, Item={"pk": {"S": str(number)}})
            millis[region.name].append(1000 * (time.monotonic() - begun))

    with ThreadPoolExecutor(STRONG_WRITERS * len(regions)) as pool:
        list(pool.map(write, range(STRONG_WRITERS * len(regions))))
    return millis


def measure_strong(options: argparse.Namespace) -> None:
    """The copy is from east to west, and lasts longer than the measurement."""
    with contextlib.ExitStack() as stack:
        regions = [Region(name, data_dir=side_by_side.fresh_folder(name)) for name in (EAST, WEST, SOUTH)]
        for region in regions:
            stack.callback(region.end)
            region.start()
        wires = Wires(*regions)
        stack.callback(wires.end)
        client = regions[0].client()
        make_strong(client, tables.create(client, name=TABLE), [WEST, SOUTH])
        copied = tables.create(client)
        bytes_per_second = options.mbit * 1_000_000 // 8
        items = (options.seconds + 2) * bytes_per_second // COPIED_ITEM_BYTES
        for number in range(items):
            client.put_item(TableName=copied, Item={"pk": {"S": str(number)}, "f": {"B": os.urandom(COPIED_ITEM_BYTES)}})
        wires.delay_s, wires.bytes_per_second = options.round_trip / 2000, bytes_per_second
        alone = time_strong_writes(regions, options.seconds)
        update_replica(client, copied, "Create", WEST)
        begun = time.monotonic()
        beside = time_strong_writes(regions, options.seconds)
        wait_until(lambda: table_status(client, copied) == "ACTIVE", "the copy ends", 3600)
        print(f"the copy ran at {8e-6 * items * COPIED_ITEM_BYTES / (time.monotonic() - begun):.1f} Mbit/s")
        for name in alone:
            before, during = (statistics.quantiles(millis[name], n=100, method="inclusive") for millis in (alone, beside))
            print(f"{name}: p50 {before[49]:.0f} ms and p99 {before[98]:.0f} ms alone, "
                  f"{during[49]:.0f} and {during[98]:.0f} ms beside the copy")  # fmt: skip


def measure_verify(options: argparse.Namespace) -> None:
    with two_regions() as (east, _):
        tables.create(east.client(), name=TABLE)
        load(east, options.items)
        add_replica(east.client(), TABLE, WEST, seconds=3600)
        begun = time.monotonic()
        found = json.loads(east.run("region", "verify", TABLE, "--output", "json").stdout)
        seconds = time.monotonic() - begun
        if found["items"] != options.items:
            sys.exit(f"{found['items']} of {options.items} items were compared")
        print(f"{options.items:,} items in {seconds:.1f} s; {found['sent_bytes']:,} bytes between the regions, "
              f"{found['sent_bytes'] / (options.items * ITEM_BYTES):.2%} of their size")  # fmt: skip


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(required=True)
    lag = commands.add_parser("lag")
    lag.add_argument("--rate", type=int, default=1000, help="writes a second (default: 1000)")
    lag.add_argument("--seconds", type=int, default=20, help="(default: 20)")
    lag.set_defaults(run=measure_lag)
    cpu = commands.add_parser("cpu")
    in_turns.add_options(cpu)
    cpu.add_argument("--baseline", help="another binary, whose plain table is measured too")
    cpu.set_defaults(run=measure_cpu)
    fill = commands.add_parser("fill")
    fill.add_argument("--items", type=int, nargs="+", default=[100_000, 1_000_000], help="(default: 100000 1000000)")
    fill.set_defaults(run=measure_fill)
    strong = commands.add_parser("strong")
    strong.add_argument("--seconds", type=int, default=15, help="of each measurement (default: 15)")
    strong.add_argument("--round-trip", type=int, default=80, help="milliseconds (default: 80)")
    strong.add_argument("--mbit", type=int, default=10, help="Mbit/s in each direction (default: 10)")
    strong.set_defaults(run=measure_strong)
    verify = commands.add_parser("verify")
    verify.add_argument("--items", type=int, default=100_000, help="(default: 100000)")
    verify.set_defaults(run=measure_verify)
    options = parser.parse_args()
    options.run(options)


if __name__ == "__main__":
    main()
