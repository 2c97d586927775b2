"""Rounds in which every server does each piece of work in turn, in a new order each time."""

import dataclasses
import http.client
import random
from collections.abc import Sequence

from comparison import load, results, work
from comparison.peers import Server
from comparison.process import Failed, say
from comparison.statistic import Sample


@dataclasses.dataclass(frozen=True)
class Point:
    """A piece of work with one size of items and one number of connections."""

    work: str
    size: int
    connections: int

    @property
    def title(self) -> str:
        kind = work.WORKS[self.work]
        return f"{kind.title}, {work.SIZES[self.size]}" if kind.sized else kind.title

    def __str__(self) -> str:
        of_size = f" {work.SIZES[self.size]}" if work.WORKS[self.work].sized else ""
        return f"{self.work}{of_size}, {self.connections} connections"


@dataclasses.dataclass(frozen=True)
class Plan:
    """The work at the base, which is one size and one number of connections, and then with each other size and number."""

    works: Sequence[str]
    sizes: Sequence[int]
    connections: Sequence[int]
    items: int
    seconds: int
    rounds: int
    seed: int
    brief: bool = False  # work other than puts and gets is measured only at the base

    @property
    def base_size(self) -> int:
        return work.base_size(self.sizes)

    def _at_all_sizes(self, name: str) -> bool:
        return work.WORKS[name].sized and (not self.brief or name in work.BASIC)

    def points(self) -> list[Point]:
        first = self.connections[0]
        sized = [Point(name, size, first) for name in self.works for size in self.sizes if self._at_all_sizes(name) or size == self.base_size]
        return sized + [Point(name, self.base_size, more) for more in self.connections[1:] for name in self.works]


Results = dict[Point, dict[str, list[Sample]]]


class Rounds:
    """What they found: the samples by point and server, and why something is missing."""

    def __init__(self, plan: Plan, servers: dict[str, Server]) -> None:
        self._plan = plan
        self._servers = servers
        self.results: Results = {}
        self.reasons: list[str] = []
        self._left_out: set[tuple[str, str]] = set()  # work and server

    def warm_up_s(self, server: str) -> int:
        """Rounds that are too short to be published get only a short warm-up."""
        return self._servers[server].peer.warm_up_s if self._plan.seconds >= results.SECONDS_MIN else 1

    def run(self) -> None:
        order = random.Random(self._plan.seed)
        for name in self._plan.works:  # it warms up, and shows who can do it
            for server in self._servers:
                self._measure(Point(name, self._plan.base_size, self._plan.connections[0]), server, self.warm_up_s(server), 0)
        for number in range(1, self._plan.rounds + 1):
            for point in self._plan.points():
                for server in order.sample(list(self._servers), len(self._servers)):
                    sample = self._measure(point, server, self._plan.seconds, number)
                    if sample:
                        self.results.setdefault(point, {}).setdefault(server, []).append(sample)
                        say(f"  {number}/{self._plan.rounds} {point!s:<40} {server:<15} {sample}")

    def _measure(self, point: Point, name: str, seconds: int, number: int) -> Sample | None:
        if (point.work, name) in self._left_out:
            return None
        keys = self._plan.items // work.LIST_ITEMS if point.work == "query" else self._plan.items
        try:
            settings = load.Load(seconds, point.connections, keys, self._plan.seed + number)
            return load.measure(self._servers[name], point.work, point.size, settings)
        except load.Missing:
            self._left_out.add((point.work, name))
        except (Failed, OSError, http.client.HTTPException) as failure:
            self._left_out.add((point.work, name))
            self.reasons.append(f"{self._servers[name].peer.title}, {point}: {failure}")
            say(f"  left out: {self.reasons[-1]}")
        return None
