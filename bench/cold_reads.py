"""This build beside another one, on a table that is not in the page cache. They take turns; it takes about two minutes.

    deploy/python bench/cold_reads.py OTHER/stator

The disk is emulated: a read of a table file takes 1 ms, a sequential one as much for each 128 KiB, and any number run at once. So
this shows what waits for what, not the figures of a real volume. Needs wrk (deploy/install bench) and the build's target slow_read.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import statistics
from typing import Any

from comparison import in_turns, load, shared, work
from comparison.cold import ITEM_BYTES, TABLE, Node, start_node
from comparison.options import at_least
from comparison.process import run_script, say
from comparison.statistic import Sample, median_with_margin, middle

KEY = {"pk": {"S": work.KEY}}


@dataclasses.dataclass(frozen=True)
class Case:
    title: str
    templates: list[work.Template]
    cold: bool = True
    alone: bool = False  # on one connection


def request(operation: str, **fields: Any) -> list[work.Template]:
    return [work.Template(1, "/", operation, json.dumps(fields))]


# Writes come last, because they bring items into memory.
CASES = [
    Case("GetItem from the page cache", work.dynamodb("get", ITEM_BYTES), cold=False),
    Case("GetItem", work.dynamodb("get", ITEM_BYTES)),
    Case("Query of one item", request("Query", TableName=TABLE, KeyConditionExpression="pk = :k", ExpressionAttributeValues={":k": KEY["pk"]})),
    Case(f"Scan of {work.SCAN_PAGE} items", work.dynamodb("scan", ITEM_BYTES)),
    Case("BatchGetItem of 100, one at a time", request("BatchGetItem", RequestItems={TABLE: {"Keys": [KEY] * 100}}), alone=True),
    Case("PutItem of an existing item", work.dynamodb("put", ITEM_BYTES)),
]


def measure(case: Case, nodes: dict[str, Node], options: argparse.Namespace) -> str:
    """Returns a row of the table."""
    samples: dict[str, list[Sample]] = {name: [] for name in nodes}
    reads: dict[str, list[float]] = {name: [] for name in nodes}
    for number, name in in_turns.turns(nodes, options.rounds):
        node = nodes[name]
        settings = load.Load(options.seconds, 1 if case.alone else options.connections, options.items, 100 * CASES.index(case) + number + 1)
        before = node.disk.reads()
        with node.disk.delayed(options.delay if case.cold else 0):
            figures = load.wrk(load.target_of(node.server), case.templates, settings, keys="in-turn")
        samples[name].append(load.sample_of(figures))
        reads[name].append((node.disk.reads() - before) / figures["requests"])
        say(f"{case.title} {number + 1}/{options.rounds} {name:<9} {samples[name][-1]}")
    baseline, this = middle(samples["baseline"]), middle(samples["this"])
    ratio = median_with_margin([ours.rate / theirs.rate for ours, theirs in zip(samples["this"], samples["baseline"], strict=True)])
    return (
        f"| {case.title} | {this.rate:,.0f} ({baseline.rate:,.0f}) | {ratio} | {this.p50:.1f} ({baseline.p50:.1f}) "
        f"| {statistics.median(reads['this']):.1f} ({statistics.median(reads['baseline']):.1f}) |"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], allow_abbrev=False)
    parser.add_argument("baseline", type=pathlib.Path, help="the other build of stator")
    parser.add_argument("--cores", type=at_least(1), default=4, help="the servers' --cores (default: 4)")
    parser.add_argument("--items", type=at_least(1000), default=200_000, help="items of 1 KB in the table (default: 200,000)")
    parser.add_argument("--delay", type=at_least(1), default=1000, help="microseconds that a read takes (default: 1,000)")
    parser.add_argument("--rounds", type=at_least(1), default=3, help="rounds of each (default: 3)")
    parser.add_argument("--seconds", type=at_least(1), default=2, help="seconds a round (default: 2)")
    parser.add_argument("--connections", type=at_least(1), default=64, help="wrk's connections (default: 64)")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        binaries = {"baseline": options.baseline.resolve(), "this": shared.BINARY}
        nodes = {name: start_node(stack, binary, options.cores, options.items) for name, binary in binaries.items()}
        rows = [measure(case, nodes, options) for case in CASES]
        peaks = {name: shared.memory_bytes(node.server.pid, "VmHWM") >> 20 for name, node in nodes.items()}
    print("| Request | Per second | Ratio | p50, ms | Disk reads per request |", "| --- | ---: | ---: | ---: | ---: |", *rows, sep="\n")
    print(f"\nThe baseline's figures are in brackets. Peak memory was {peaks['this']} ({peaks['baseline']}) MiB.")


if __name__ == "__main__":
    run_script(main)
