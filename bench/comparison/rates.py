"""One process of Stator beside other databases, in short rounds on a small table."""

import argparse
import contextlib
import dataclasses
import pathlib

from comparison import peers, tables, work
from comparison.results import Raw
from comparison.rounds import Plan, Point, Results, Rounds
from comparison.servers import Servers
from comparison.statistic import Sample


def plan_of(chosen: argparse.Namespace) -> Plan:
    return Plan(chosen.work, chosen.sizes, chosen.connections, chosen.items, chosen.seconds, chosen.rounds, chosen.seed, chosen.brief)


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    """Each figure of each round, and why something is missing."""
    plan, known = plan_of(chosen), peers.known(chosen.binary, chosen.flags)
    with contextlib.closing(Servers(folder, plan)) as servers:
        servers.start(known[name] for name in chosen.only)
        rounds = Rounds(plan, servers.running)
        rounds.run()
        servers.note_memory()
    measured = [
        {**dataclasses.asdict(point), "peer": name, "rounds": [dataclasses.asdict(sample) for sample in samples]}
        for point, by_name in rounds.results.items()
        for name, samples in by_name.items()
    ]
    costs = {name: dataclasses.asdict(servers.costs[name]) for name in servers.running}
    return {"rounds": plan.rounds, "seconds": plan.seconds, "items": plan.items, "work": measured, "costs": costs}, servers.reasons + rounds.reasons


def samples_of(raw: Raw) -> Results:
    """Without the servers that failed before their last round."""
    found: Results = {}
    for one in raw["work"]:
        if len(one["rounds"]) == raw["rounds"]:
            point = Point(one["work"], one["size"], one["connections"])
            found.setdefault(point, {})[one["peer"]] = [Sample(**sample) for sample in one["rounds"]]
    return found


def basic(found: Results) -> Results:
    """The puts and gets with the fewest connections: what the chart and the README show."""
    fewest = min((point.connections for point in found), default=0)
    return {point: samples for point, samples in found.items() if point.work in work.BASIC and point.connections == fewest}


def text(raw: Raw) -> str:
    found = samples_of(raw)
    described = [peers.described(name) for name in raw["costs"]]
    parts = [
        (
            f"`{raw['command']}`: {tables.rounds_of(raw)}. Each table has {raw['items']:,} items, which compress well, and puts "
            f"overwrite them. {tables.durability(described)}"
        )
    ]
    for connections in sorted({point.connections for point in found}):
        parts += [
            f"Requests a second with {connections} connections. {tables.BRACKETS} A dash means not measured.",
            tables.of_work({point: samples for point, samples in found.items() if point.connections == connections}, described, tables.rate),
        ]
    if shown := basic(found) or found:
        parts += [
            "Milliseconds until the answer, p50 / p99:", tables.of_work(shown, described, tables.latency),
            "Processor time of the server for a request, in µs:", tables.of_work(shown, described, tables.processor),
        ]  # fmt: skip
    costs = {name: tables.Costs(**cost) for name, cost in raw["costs"].items()}
    size = work.base_size([one["size"] for one in raw["work"]])
    return "\n\n".join([*parts, "The process:", tables.of_costs(costs, described, work.SIZES[size])])
