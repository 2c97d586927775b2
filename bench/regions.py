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
import json
import os
import statistics
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from comparison import data, in_turns, shared
from comparison.in_turns import TABLE
from comparison.process import run_script
from harness import tables
from harness.region_wires import Wires
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    Region,
    add_replica,
    make_strong,
    table_status,
    update_replica,
)
from harness.steady_writer import SteadyWriter
from harness.waiting import wait_until

PROBE_PAUSE_S = 0.02
POLL_PAUSE_S = 0.0005
COPIED_ITEM_BYTES = 20_000
STRONG_WRITERS = 3  # in each region


@contextlib.contextmanager
def running(*names: str) -> Iterator[list[Region]]:
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        regions = [Region(name, data_dir=folder / name) for name in names]
        for region in regions:
            stack.callback(region.end)
            region.start()
        yield regions


@contextlib.contextmanager
def two_regions() -> Iterator[tuple[Region, Region]]:
    with shared.scratch_folder() as folder, shared.two_regions(folder) as (east, west):
        yield east, west


def measure_lag(options: argparse.Namespace) -> None:
    """From the acknowledgement of a probe in one region until a read in the other one finds it."""
    with two_regions() as (east, west):
        add_replica(east.client(), tables.create(east.client(), name=TABLE), WEST)
        writer = SteadyWriter(TABLE, [("127.0.0.1", east.port)], rate=options.rate, timeout=10.0)
        source, replica = data.Caller(east.port), data.Caller(west.port)
        millis: list[float] = []
        writer.start()
        end = time.monotonic() + options.seconds
        try:
            while time.monotonic() < end or len(millis) < 2:
                key = {"pk": {"S": f"probe-{len(millis)}"}}
                source.request("PutItem", TableName=TABLE, Item=key)
                written = time.monotonic()
                while "Item" not in replica.request("GetItem", TableName=TABLE, Key=key):
                    time.sleep(POLL_PAUSE_S)
                millis.append(1000 * (time.monotonic() - written))
                time.sleep(PROBE_PAUSE_S)
        finally:
            writer.finish()
        percentiles = statistics.quantiles(millis, n=100, method="inclusive")
        print(f"{len(writer.acknowledged) / options.seconds:,.0f} writes a second: lag p50 {percentiles[49]:.1f} ms, "
              f"p99 {percentiles[98]:.1f} ms, of {len(millis)} probes")  # fmt: skip


def measure_cpu(options: argparse.Namespace) -> None:
    baseline = {"baseline": {"binary": options.baseline}} if options.baseline else {}
    with two_regions() as (east, _), in_turns.filled(baseline | {"plain": {}}, items=0) as plain:
        in_turns.fill(east, items=0)
        add_replica(east.client(), TABLE, WEST)
        in_turns.compare(in_turns.runners(plain | {"global": east}, in_turns.PUTS), options)


def measure_fill(options: argparse.Namespace) -> None:
    for items in options.items:
        with two_regions() as (east, west):
            in_turns.fill(east, items)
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
        connection = data.Caller(region.port)
        while (begun := time.monotonic()) < end:
            connection.request("PutItem", TableName=TABLE, Item={"pk": {"S": str(number)}})
            millis[region.name].append(1000 * (time.monotonic() - begun))

    with ThreadPoolExecutor(STRONG_WRITERS * len(regions)) as pool:
        list(pool.map(write, range(STRONG_WRITERS * len(regions))))
    return millis


def measure_strong(options: argparse.Namespace) -> None:
    """The copy is from east to west, and lasts longer than the measurement."""
    with running(EAST, WEST, SOUTH) as regions, contextlib.ExitStack() as stack:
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
        in_turns.fill(east, options.items)
        add_replica(east.client(), TABLE, WEST, seconds=3600)
        begun = time.monotonic()
        found = json.loads(east.run("region", "verify", TABLE, "--output", "json").stdout)
        seconds = time.monotonic() - begun
        if found["items"] != options.items:
            sys.exit(f"{found['items']} of {options.items} items were compared")
        print(f"{options.items:,} items in {seconds:.1f} s; {found['sent_bytes']:,} bytes between the regions, "
              f"{found['sent_bytes'] / (options.items * in_turns.SIZE):.2%} of their size")  # fmt: skip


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
    run_script(main)
