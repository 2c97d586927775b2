"""Stator beside itself: with more items, tables, partitions and threads."""

import argparse
import dataclasses
import functools
import http.client
import pathlib
import random
import statistics
import time
from collections.abc import Callable, Sequence

from comparison import bulk, data, load, peers, tables, work
from comparison.peers import Server
from comparison.process import Failed, say
from comparison.results import Raw
from comparison.statistic import Sample, middle, ratio

SIZE = 100
ITEMS = 10_000
KINDS = ("get", "put")  # in this order, so that gets find the items on the disk and not in the write buffers
PARTITIONS_PER_TABLE_MAX = 50  # the server takes up to 64
COMPACTION_MAX_S = 30.0  # after the load


@dataclasses.dataclass(frozen=True)
class Setting:
    title: str
    items: int = ITEMS
    tables: int = 1
    more: tuple[str, ...] = ()  # of the server's command line


def settings(chosen: argparse.Namespace) -> list[Setting]:
    """The first is what the others are compared with. Only --full has the steps below each maximum."""

    def steps(most: int, *smaller: int) -> list[int]:
        return [*(count for count in smaller if chosen.full and count < most), most]

    few = min(ITEMS, chosen.items_max)
    found = [Setting(f"{few:,} items, 1 table", few)]
    found += [Setting(f"{count:,} items", count) for count in steps(chosen.items_max, 1_000_000) if count > few]
    found += [Setting(f"{count:,} tables", few, count) for count in steps(chosen.tables_max, 100, 1000) if count > 1]
    for count in steps(chosen.partitions_max, 10, 100):
        if (each := min(count, PARTITIONS_PER_TABLE_MAX)) > 1:
            found.append(Setting(f"{count // each * each:,} partitions", few, count // each, ("--partitions-per-table", str(each))))
    return found + [Setting(f"`--http-threads {count}`", few, more=("--http-threads", str(count))) for count in steps(chosen.threads_max, 1, 2, 4, 8)]


class Scale:
    """Each setting has a folder, which is filled once; in each round a server is started on each in turn."""

    def __init__(self, chosen: argparse.Namespace, folder: pathlib.Path) -> None:
        self._chosen = chosen
        self._folder = folder
        self._noise = work.write_noise(folder, chosen.seed)
        self._peer = peers.known(chosen.binary, chosen.flags)["stator"]
        self._found: dict[Setting, Raw] = {}
        self._reasons: list[str] = []

    def fill(self, compared: Sequence[Setting]) -> None:
        peers.install(self._peer)
        for setting in compared:
            self._found[setting] = {"title": setting.title, "starts": [], "memory": [], **{kind: [] for kind in KINDS}}
            self._try(setting, self._fill)

    def measure(self) -> tuple[Raw, list[str]]:
        """Each figure of each round, and why something is missing."""
        order = random.Random(self._chosen.seed)
        for number in range(1, self._chosen.rounds + 1):
            for setting in order.sample(list(self._found), len(self._found)):
                self._try(setting, functools.partial(self._measure, number))
        raw = {"rounds": self._chosen.rounds, "seconds": self._chosen.seconds, "connections": self._chosen.connections[0]}
        return raw | {"work": list(self._found.values())}, self._reasons

    def _try(self, setting: Setting, step: Callable[[Server, Setting], None]) -> None:
        """On a server of this setting, which is stopped then. After a failure, the setting is published as failed."""
        if self._found[setting].get("failed"):
            return
        try:
            server = Server(self._peer, self._folder / setting.title, *setting.more)
            try:
                step(server, setting)
            finally:
                server.stop()
        except (Failed, OSError, http.client.HTTPException) as failure:
            self._found[setting]["failed"] = True
            self._reasons.append(f"{setting.title}: {failure}")
            say(f"left out: {self._reasons[-1]}")

    def _fill(self, server: Server, setting: Setting) -> None:
        begun, names = time.monotonic(), [data.table_of_many(number) for number in range(setting.tables)]
        data.each(functools.partial(data.create, data.Caller(server.port)), names)
        bulk.load(server.port, bulk.batches(work.item(SIZE), setting.items, names, self._noise.read_text()))
        say(f"{setting.title}: filled in {time.monotonic() - begun:.0f} s")
        server.stop()
        # A start writes what the load left in the write buffers into table files. That belongs to the load, as do the compactions.
        server = Server(self._peer, server.data.parent, *setting.more)
        try:
            server.settle(COMPACTION_MAX_S)
            self._found[setting]["disk"] = server.disk_bytes()
        finally:
            server.stop()

    def _measure(self, number: int, server: Server, setting: Setting) -> None:
        found, chosen = self._found[setting], self._chosen
        found["starts"].append(server.start_seconds)
        server.settle()
        for place, kind in enumerate(KINDS):
            # The first run opens the table files, and does not count. Each run has its own seed, or it would find its keys cached.
            for run in range(2):
                seed = chosen.seed + 4 * number + 2 * place + run
                offered = load.Load(chosen.seconds, chosen.connections[0], setting.items, seed, self._noise)
                sample = load.run_wrk(server, work.dynamodb(kind, SIZE, data.MANY + work.TABLE), offered, "uniform", setting.tables)
            found[kind].append(dataclasses.asdict(sample))
            say(f"  {number}/{chosen.rounds} {setting.title:<30} {kind} {sample}")
        found["memory"].append(server.process.memory_bytes())


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    scale = Scale(chosen, folder)
    scale.fill(settings(chosen))
    return scale.measure()


def cells_of(one: Raw, first: Raw) -> list[str]:
    rates, p99s = [], []
    for kind in KINDS:
        own, base = ([Sample(**sample) for sample in row[kind]] for row in (one, first))
        rates.append(tables.number(middle(own).rate) + (f" ({ratio(own, base):.2f})" if base and one is not first else ""))
        p99s.append(tables.number(middle(own).p99))
    others = (1000 * statistics.median(one["starts"]), statistics.median(one["memory"]) / tables.MIB, one["disk"] / tables.MIB)
    return [*rates, " / ".join(p99s), *map(tables.number, others)]


def table_of(raw: Raw) -> str:
    columns = ["Gets per second", "Puts per second", "p99 of gets / puts, ms", "Start-up, ms", "Memory, MiB", "Disk, MiB"]
    failed = ["failed", *[tables.NOTHING] * (len(columns) - 1)]
    return tables.table("Setup", columns, [[one["title"], *(failed if one.get("failed") else cells_of(one, raw["work"][0]))] for one in raw["work"]])


def text(raw: Raw) -> str:
    return (
        "Each row differs from the first in one respect. The number in brackets is its rate divided by the first row's. Requests for "
        f"random items of {SIZE} B arrive on {raw['connections']} connections, and each round follows a restart and a warm-up.\n\n{table_of(raw)}"
    )
