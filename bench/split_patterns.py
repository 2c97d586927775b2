"""Compares each access pattern with and without splits for load, on nodes with CPU quotas. Needs root, and takes 16 minutes."""

import argparse
import contextlib
import itertools
import pathlib
import random
import statistics

from comparison import cpu_quota, data, load, options, shared, step_load, tables
from comparison.pattern_steps import PATTERNS, create_table
from comparison.process import run_script, say

NODES = 6
QUOTA = 0.125
CONNECTIONS = 36
ROUNDS = 6
MEASURED_ROUNDS = 2  # the last ones


def measure(name: str, flags: list[str], chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[float, list[int]]:
    """Returns the steps per second in the end, and the partitions of the table and its index after each round."""
    with contextlib.ExitStack() as stack:
        cluster = shared.cluster(folder, NODES, chosen.binary.resolve(), ["--cores", str(NODES), "--memory", f"{NODES}GB", *flags])
        stack.callback(cluster.end)
        cluster.start()
        first, *others = cluster.ports()
        create_table(data.Caller(first), PATTERNS[name], name)
        for node in cluster.state()["nodes"]:
            stack.enter_context(cpu_quota.limited(node["pid"], QUOTA))
        chance = random.Random(1)
        steps = (PATTERNS[name].step(name, number, chance) for number in itertools.count())
        target = load.Target(first, lambda: 0, tuple(others))
        rates, partitions = [], []
        for _ in range(ROUNDS):
            end = step_load.run(target, steps, CONNECTIONS, chosen.seconds / ROUNDS, retries_server_errors=True)[-1]
            cluster.check()
            rates.append(end.steps / end.seconds)
            partitions.append(sum(len(table["partitions"]) for table in cluster.status()["tables"]))
            say(f"  {' '.join([name, *flags])}: {rates[-1]:,.0f} steps a second, {partitions[-1]} partitions")
        return statistics.mean(rates[-MEASURED_ROUNDS:]), partitions


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    names = list(PATTERNS)
    parser.add_argument("--only", type=options.some_of(names), default=names, metavar="PATTERN,...", help=f"of {', '.join(names)}")
    parser.add_argument("--seconds", type=options.at_least(ROUNDS), default=60, help="of load on each cluster [60]")
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the server [build/release/stator]")
    chosen = parser.parse_args()
    rows = []
    for name in chosen.only:
        with shared.scratch_folder() as folder:
            unsplit, _ = measure(name, ["--split-load", "0"], chosen, folder / "unsplit")
            rate, partitions = measure(name, [], chosen, folder / "default")
        rows.append([PATTERNS[name].title, f"{unsplit:,.0f}", f"{rate:,.0f}", f"{rate / unsplit:.2f}", ", ".join(map(str, partitions))])
    print(tables.table("Steps per second", ["`--split-load 0`", "Default", "Ratio", "Partitions after each round"], rows))


if __name__ == "__main__":
    run_script(main)
