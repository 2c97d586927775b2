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
    warm_up = {name: rounds.warm_up_s(name) for name in servers.running}
    raw = {"rounds": plan.rounds, "seconds": plan.seconds, "items": plan.items, "warm_up": warm_up, "work": measured, "costs": costs}
    return raw, servers.reasons + rounds.reasons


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


def method(raw: Raw, described: list[peers.Peer]) -> str:
    longer = "".join(f" ({seconds} s for {peers.described(name).title})" for name, seconds in raw.get("warm_up", {}).items() if seconds > 1)
    return (
        f"The tables hold {raw['items']:,} items that compress well. Each workload begins with a warm-up of 1 s{longer}. Scans read the "
        f"table that the writes have overwritten, unless the row says fresh table. {tables.durability(described)}"
    )


def text(raw: Raw) -> str:
    found = samples_of(raw)
    described = [peers.described(name) for name in raw["costs"]]
    parts, titles = ["The number in brackets is Stator's rate divided by the other server's."], [peer.title for peer in described]
    for connections in sorted({point.connections for point in found}):
        rows = tables.of_work({point: samples for point, samples in found.items() if point.connections == connections}, described, tables.rate)
        parts.append(tables.table(f"Requests per second, {connections} connections", titles, rows))
    return "\n\n".join([*parts, method(raw, described)])


def resources(raw: Raw) -> str:
    found = samples_of(raw)
    described = [peers.described(name) for name in raw["costs"]]
    sizes = [one["size"] for one in raw["work"]]
    shown = {point: samples for point, samples in basic(found).items() if point.size == min(sizes)} or found
    costs = {name: tables.Costs(**cost) for name, cost in raw["costs"].items()}
    rows = tables.of_work(shown, described, tables.latency, ": p50 / p99, ms")
    rows += tables.of_work(shown, described, tables.processor, ": CPU time, µs")
    rows += tables.of_costs(costs, described, work.SIZES[work.base_size(sizes)])
    return tables.table("Latency and resources", [peer.title for peer in described], rows)
