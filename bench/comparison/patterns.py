"""Common access patterns: their rates beside the peers, and whether a step costs more as a table's history grows."""

import argparse
import bisect
import contextlib
import itertools
import pathlib
import random
import shutil
import statistics
from collections.abc import Iterator, Sequence

from comparison import data, load, orders, shared, step_load, tables
from comparison.pattern_steps import PATTERNS, create_table
from comparison.peers import Peer, Server
from comparison.process import processor_ms, say
from comparison.results import Raw
from comparison.step_load import Progress

INTRODUCTION = """`bench/compare --patterns` repeats the step of each pattern on a new table. All servers keep their data on disk.
The lead is Stator's rate divided by the best other one. The growth is Stator's CPU time for a step in the second
half of the steps, divided by that in the first tenth.

"""


def figures_of(samples: Sequence[Progress], rounds: int, seconds: int) -> Raw:
    """The median rate of the rounds, and the microseconds of CPU time for an early and for a late step."""

    def steps_by(moment: float) -> int:
        return samples[bisect.bisect_right(samples, moment, key=lambda sample: sample.seconds) - 1].steps

    def cost(first: Progress, last: Progress) -> float:
        return 1e6 * (last.cpu_seconds - first.cpu_seconds) / (last.steps - first.steps)

    end = samples[-1]
    tenth = next(sample for sample in samples if 10 * sample.steps >= end.steps)
    half = next(sample for sample in reversed(samples) if 2 * sample.steps <= end.steps)
    rates = [(steps_by((number + 1) * seconds) - steps_by(number * seconds)) / seconds for number in range(rounds)]
    return {"rate": statistics.median(rates), "steps": end.steps, "early": cost(samples[0], tenth), "late": cost(half, end)}


def run_steps(target: load.Target, name: str, table: str, chosen: argparse.Namespace, seconds: int) -> list[Progress]:
    chance = random.Random(chosen.seed)
    steps = (PATTERNS[name].step(table, number, chance) for number in itertools.count())
    return step_load.run(target, steps, chosen.connections[0], seconds)


def measure_pattern(target: load.Target, name: str, chosen: argparse.Namespace, title: str) -> Raw:
    found = figures_of(run_steps(target, name, name, chosen, chosen.rounds * chosen.seconds), chosen.rounds, chosen.seconds)
    say(f"{title}, {name}: {found['rate']:,.0f}/s, CPU time {found['early']:.0f} us, then {found['late']:.0f} us")
    return found


def target_of(port: int, *pids: int) -> load.Target:
    return load.Target(port, lambda: sum(map(processor_ms, pids)) / 1000)


@contextlib.contextmanager
def serving(peer: Peer, folder: pathlib.Path) -> Iterator[load.Target]:
    server = Server(peer, folder)
    try:
        yield target_of(server.port, server.process.pid)
    finally:
        server.stop()


def measure_peer(peer: Peer, chosen: argparse.Namespace, folder: pathlib.Path) -> Raw:
    """One process runs all patterns, so that a JVM stays warm."""
    found: Raw = {}
    with serving(peer, folder) as target:
        for name, pattern in PATTERNS.items():
            for table in (f"{name}-warm-up", name):
                create_table(data.Caller(target.port), pattern, table)
            run_steps(target, name, f"{name}-warm-up", chosen, 1 if found else peer.warm_up_s)
            found[name] = measure_pattern(target, name, chosen, peer.title)
    return {"plain": found}


def measure_stator(peer: Peer, binary: pathlib.Path, chosen: argparse.Namespace, folder: pathlib.Path) -> Raw:
    """Each pattern gets new processes, so that its first steps have no history at all."""
    found: Raw = {"plain": {}, "global": {}}
    for name, pattern in PATTERNS.items():
        with serving(peer, folder) as target:
            create_table(data.Caller(target.port), pattern, name)
            found["plain"][name] = measure_pattern(target, name, chosen, peer.title)
        with shared.two_regions(folder, binary, chosen.flags) as (east, west):
            create_table(data.Caller(east.port), pattern, name)
            shared.add_replica(east, name, west)
            found["global"][name] = measure_pattern(target_of(east.port, east.pid, west.pid), name, chosen, f"{peer.title}, global")
        shutil.rmtree(folder)
    return found


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    def measure_server(peer: Peer) -> Raw:
        binary = {tables.OURS: chosen.binary, orders.BASELINE: chosen.baseline}.get(peer.name)
        return measure_stator(peer, binary, chosen, folder / peer.name) if binary else measure_peer(peer, chosen, folder / peer.name)

    return orders.measure_each(chosen, orders.servers_of(chosen, chosen.flags), folder, measure_server)


def row_of(runs: dict[str, Raw], name: str) -> list[str]:
    rates = {server: run["plain"][name]["rate"] for server, run in runs.items()}
    row = [PATTERNS[name].title, *map(tables.number, rates.values())]
    if tables.OURS not in runs:
        return row + 3 * [tables.NOTHING]
    ours, best = rates.pop(tables.OURS), max(rates.values(), default=0)
    row.append(tables.number(ours / best) if best else tables.NOTHING)
    growths = (runs[tables.OURS][kind][name]["late"] / runs[tables.OURS][kind][name]["early"] for kind in ("plain", "global"))
    return row + [tables.number(growth) for growth in growths]


def text(raw: Raw) -> str:
    columns = [*(run["title"] for run in raw["servers"].values()), "Lead", "Growth", "Growth, global table"]
    rows = [row_of(raw["servers"], name) for name in PATTERNS]
    return INTRODUCTION + tables.table(f"Steps per second, {raw['connections']} connections", columns, rows)
