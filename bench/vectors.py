"""Vector search on Fashion-MNIST, beside pgvector and Stator's own exact search: recall, rates, loading, a restart and memory.

Needs the packages of `deploy/install bench`, and installs pgvector with deploy/pgvector.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import os
import shutil
import time

from comparison import (
    in_turns,
    options,
    publish,
    results,
    shared,
    vector_data,
    vector_postgres,
)
from comparison.process import Failed, run_script, say
from comparison.results import Raw
from comparison.vector_data import GROUPS, ITEMS_MAX, QUERIES, TOP_K, Dataset
from comparison.vector_stator import Stator

SERVERS = ["stator", "exact", "pgvector"]
DEFAULT_GRAPH_MIN = 10_000
SETTLE_S = 30


class Benchmark:
    """The steps of a run. Each adds to `figures`, by the name of the server."""

    def __init__(self, chosen: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self._chosen, self._stack = chosen, stack
        self._folder = stack.enter_context(shared.scratch_folder())
        self._dataset = Dataset(vector_data.images("train", chosen.items), vector_data.images("t10k", QUERIES))
        self.figures: dict[str, Raw] = {name: {} for name in chosen.only}

    def _note(self, name: str, **figures: object) -> None:
        say(f"{name}: {figures}")
        self.figures[name] |= figures

    def _start(self, name: str) -> Stator:
        # A small run has graphs too, even after half is deleted.
        graph_min = 2 * ITEMS_MAX if name == "exact" else min(DEFAULT_GRAPH_MIN, self._chosen.items // 4)
        flags = ["--vector-graph-min", str(graph_min), *self._chosen.flags]
        return self._stack.enter_context(contextlib.closing(Stator(self._dataset, self._folder / name, self._chosen.binary, flags)))

    def _note_recall(self, stator: Stator, field: str, eligible: range, group: int | None = None) -> None:
        before = stator.searches()
        recall = self._dataset.recall(stator.answers(group), eligible)
        methods = {method: count - before[method] for method, count in stator.searches().items()}
        self._note("stator", **{field: recall, f"{field}_methods": methods})

    def _load_and_restart(self) -> Stator:
        stator = self._start("stator")
        self._note("stator", empty_bytes=stator.server.process.memory_bytes(), **stator.fill())
        stator.server.settle(SETTLE_S)
        stator.close()
        if "exact" in self.figures:
            shutil.copytree(self._folder / "stator", self._folder / "exact")
            os.sync()  # or writing the copy would slow the restart
        begun = time.monotonic()
        stator = self._start("stator")
        stator.wait_for_index(self._chosen.items)
        self._note("stator", restart=time.monotonic() - begun)
        return stator

    def _start_pgvector(self) -> in_turns.Runner:
        folder = self._stack.enter_context(shared.scratch_folder())
        postgres = self._stack.enter_context(contextlib.closing(vector_postgres.Postgres(self._dataset, folder)))
        self._note("pgvector", **postgres.fill(), version=postgres.version(), index_bytes=postgres.index_bytes())
        self._note("pgvector", **postgres.match_recall(self.figures["stator"]["recall"]))
        return postgres.measure

    def _measure_rates(self, stator: Stator) -> None:
        by_method, runners = {"graph": stator}, {"stator": stator.runner()}
        stator.server.settle(SETTLE_S)
        if "pgvector" in self.figures:
            runners["pgvector"] = self._start_pgvector()
        if "exact" in self.figures:
            exact = by_method["exact"] = self._start("exact")
            exact.wait_for_index(self._chosen.items)
            runners["exact"] = exact.runner()
        for name, samples in in_turns.measure(runners, in_turns.load_of(self._chosen, keys=1), self._chosen.rounds).items():
            self.figures[name]["samples"] = [dataclasses.asdict(sample) for sample in samples]
        for method, server in by_method.items():
            searches = server.searches()
            if searches[method] < 0.9 * sum(searches.values()):
                raise Failed(f"the method {method} was to be measured, but the searches were {searches}")

    def run(self) -> None:
        keys = self._dataset.keys
        stator = self._load_and_restart()
        self._note_recall(stator, "recall", keys)
        self._measure_rates(stator)
        resident = stator.server.process.memory_bytes() - self.figures["stator"]["empty_bytes"]
        self._note("stator", index_bytes=stator.metrics()["stator_vector_memory_bytes"], resident_bytes=resident)
        self._note_recall(stator, "recall_filtered", keys[::GROUPS], group=0)
        stator.delete(keys[1::2])
        stator.wait_for_index(len(keys[::2]))
        self._note_recall(stator, "recall_halved", keys[::2])


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--items", type=options.at_least(GROUPS * TOP_K), default=ITEMS_MAX, metavar="N", help="[%(default)s]")
    parser.add_argument("--only", type=options.some_of(SERVERS), default=SERVERS, metavar="NAME,...", help=f"[{','.join(SERVERS)}]")
    parser.add_argument("--connections", type=options.at_least(1), default=8, metavar="N", help="[%(default)s]")
    parser.add_argument("--rounds", type=options.at_least(1), default=results.ROUNDS_MIN, help="[%(default)s]")
    parser.add_argument("--seconds", type=options.at_least(1), default=3, help="seconds of a round [%(default)s]")
    options.add_common(parser)
    chosen = parser.parse_args()
    if chosen.items > ITEMS_MAX:
        parser.error(f"--items: the data set has {ITEMS_MAX} images")
    if "stator" not in chosen.only:
        parser.error("--only must include stator, with which the others are compared")
    if not chosen.binary.exists():
        parser.error(f"there is no {chosen.binary}")
    if chosen.write_docs and (reason := results.too_short(chosen.rounds, chosen.seconds)):
        parser.error(reason)
    return chosen


def main() -> None:
    chosen = parse()
    if "pgvector" in chosen.only:
        vector_postgres.install()
    with contextlib.ExitStack() as stack:
        benchmark = Benchmark(chosen, stack)
        benchmark.run()
    raw = {
        "command": options.command("bench/vectors.py"), "rounds": chosen.rounds, "seconds": chosen.seconds,
        "connections": chosen.connections, "items": chosen.items, "dimensions": vector_data.DIMENSIONS, "top_k": TOP_K,
        "queries": QUERIES, "timed_queries": vector_data.TIMED_QUERIES, "servers": benchmark.figures,
    }  # fmt: skip
    publish.report("vectors", raw, chosen)


if __name__ == "__main__":
    run_script(main)
