#!/usr/bin/env python3
"""Measures the peak memory of three nodes by their number of partitions, while one is down and when it catches up.

    deploy/python bench/peak_memory.py                           20, 200 and 2,000 partitions, with --memory 512MB
    deploy/python bench/peak_memory.py --binary OTHER/stator     another build
"""

import argparse
import contextlib
import importlib
import pathlib
from typing import Any

from comparison import shared
from comparison.process import run_script

large_items: Any = importlib.import_module("harness.large_items")
harness_nodes: Any = importlib.import_module("harness.nodes")
tables: Any = importlib.import_module("harness.tables")

TABLES_MIN = 20  # so that one batch can read all items of a table
ITEMS = 2000
ITEM_BYTES = 50_000
ROUNDS = 2


def measure(binary: pathlib.Path, partitions: int, memory_mib: int) -> str:
    count = max(TABLES_MIN, partitions // 50)
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        options = {"binary": binary, "memory_mib": memory_mib, "partitions_per_table": partitions // count}
        nodes = stack.enter_context(harness_nodes.prepared_nodes(folder, args=large_items.BY_ACTORS, **options))
        nodes.start()
        client = nodes.client(attempts=10)
        load = large_items.LargeItems(nodes, [tables.create(client) for _ in range(count)], ITEMS // count, ITEM_BYTES)
        nodes.wait_until_whole()
        empty = large_items.peak_mib(nodes, 1)
        load.put_all()
        nodes.kill(3)
        load.run(ROUNDS)
        nodes.restart(3)
        nodes.wait_until_whole(600)
        load.check()
        *survivors, returned = (large_items.peak_mib(nodes, number) for number in nodes.numbers)
    return f"{partitions} partitions: empty {empty} MiB, survivors {max(survivors)} MiB, returning node {returned} MiB"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the build to measure")
    parser.add_argument("--partitions", type=int, nargs="+", default=[20, 200, 2000], help="multiples of 20, or of 50 above 1,000")
    parser.add_argument("--memory-mib", type=int, default=512, help="--memory of each node (default: 512)")
    options = parser.parse_args()
    for partitions in options.partitions:
        print(measure(options.binary, partitions, options.memory_mib), flush=True)


if __name__ == "__main__":
    run_script(main)
