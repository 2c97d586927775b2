"""The CPU time that a server spends on requests of many shapes, beside the peers', on disk and in memory."""

import argparse
import contextlib
import dataclasses
import http.client
import itertools
import pathlib
import random
import re
import statistics
import time
from collections.abc import Iterator

from comparison import data, orders, peers, tables
from comparison.peers import Server
from comparison.process import Failed, processor_ms, say
from comparison.request_shapes import SHAPES, Step, Subject
from comparison.results import Raw

ROUND_S = 0.15
STEPS_MIN = 2
AFTERMATH_S = 0.01  # for work that follows a response, such as updating indexes
PUBLISHED_LEADS = 5
STORAGES = ("on disk", "in memory")


@dataclasses.dataclass
class Sender:
    """Repeats the step of one shape at one server."""

    server: Server
    step: Step
    numbers: Iterator[int] = dataclasses.field(default_factory=itertools.count)

    def run(self, seconds: float) -> float:
        """Returns the microseconds of CPU time for a step."""
        before, end, steps = processor_ms(self.server.process.pid), time.monotonic() + seconds, 0
        while steps < STEPS_MIN or time.monotonic() < end:
            self.step(next(self.numbers))
            steps += 1
        time.sleep(AFTERMATH_S)
        return 1000 * (processor_ms(self.server.process.pid) - before) / steps


def measure_shape(title: str, servers: list[Server], chosen: argparse.Namespace, reasons: list[str]) -> dict[str, float]:
    """The servers take turns in each round, so that a change of the machine's speed affects all alike."""
    senders = []
    for server in servers:
        subject = Subject(data.Caller(server.port), f"shape{list(SHAPES).index(title)}", random.Random(f"{chosen.seed} {title}"))
        try:
            sender = Sender(server, SHAPES[title](subject))
            sender.run(ROUND_S * server.peer.warm_up_s)
        except (Failed, OSError, http.client.HTTPException) as failure:
            reasons.append(f"{server.peer.title}, {title}: {failure}")
            continue
        senders.append(sender)
    rounds = [[sender.run(ROUND_S) for sender in senders] for _ in range(chosen.rounds)]
    return {sender.server.peer.name: statistics.median(costs) for sender, costs in zip(senders, zip(*rounds, strict=True), strict=True)}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    on_disk, found, reasons = [], [], list[str]()
    for peer in orders.servers_of(chosen, chosen.flags):
        try:
            peers.install(peer)
            on_disk.append(peer)
        except Failed as failure:
            reasons.append(f"{peer.title}: {failure}")
    for storage, kinds in zip(STORAGES, (on_disk, map(peers.in_memory, on_disk)), strict=True):
        with contextlib.ExitStack() as stack:
            servers = []
            for peer in kinds:
                servers.append(Server(peer, folder / storage / peer.name))
                stack.callback(servers[-1].stop)
            for title in filter(re.compile(chosen.shapes).search, SHAPES):
                costs = measure_shape(title, servers, chosen, reasons)
                say(f"{title}, {storage}: " + ", ".join(f"{name} {cost:,.0f} us" for name, cost in costs.items()))
                found.append({"title": title, "storage": storage, "costs": costs})
    return {"rounds": chosen.rounds, "seconds": ROUND_S, "work": found}, reasons


@dataclasses.dataclass(frozen=True, order=True)
class Lead:
    times: float  # the best other server's CPU time, divided by Stator's
    title: str
    ours: float
    best: float
    best_name: str


def leads_of(raw: Raw) -> list[Lead]:
    """The smallest first. A request that only one side has served has none."""
    leads = []
    for one in raw["work"]:
        others = [(cost, name) for name, cost in one["costs"].items() if name != tables.OURS]
        if others and (ours := one["costs"].get(tables.OURS)):
            best, name = min(others)
            leads.append(Lead(best / ours, f"{one['title']}, {one['storage']}", ours, best, name))
    return sorted(leads)


def text(raw: Raw) -> str:
    leads = leads_of(raw)
    if not leads:
        return "A lead needs Stator and another server."

    def row(lead: Lead) -> list[str]:
        name = orders.BASELINE.capitalize() if lead.best_name == orders.BASELINE else peers.described(lead.best_name).title
        return [lead.title, tables.number(lead.ours), f"{tables.number(lead.best)} ({name})", tables.number(lead.times)]

    return (
        "`bench/compare --cpu-time` sends requests of many shapes on one connection, to servers on disk and in memory. The lead is the "
        f"CPU time of the best other server, divided by Stator's. Of {len(leads)} measurements, the median lead is "
        f"{statistics.median(lead.times for lead in leads):.1f}, and Stator loses {sum(lead.times < 1 for lead in leads)}. "
        "These are the smallest leads:\n\n"
        + tables.table("CPU time, µs", ["Stator", "Best other server", "Lead"], [row(lead) for lead in leads[:PUBLISHED_LEADS]])
    )
