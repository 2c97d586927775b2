"""Vector search on images or text embeddings, beside pgvector and an earlier build: recall, rates, filters, loading, a restart and memory.

Needs the packages of `deploy/install bench`, and installs pgvector with bench/tools/pgvector.
"""

import argparse
import contextlib
import dataclasses
import os
import pathlib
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
    vector_products,
)
from comparison.process import Failed, run_script, say
from comparison.results import Raw
from comparison.vector_data import GROUPS, ITEMS_MAX, QUERIES, TOP_K, Dataset, Vectors
from comparison.vector_stator import FILTERS, Stator, put_bodies

SERVERS = ["stator", "exact", "pgvector"]
PARTS = {"fashion-mnist": "vectors", "wordnet": "embeddings"}
DEFAULT_GRAPH_MIN = 10_000
HARD_CASE_ITEMS = 10_000
SETTLE_S = 30


class Benchmark:
    """The steps of a run. Each adds to `figures`, by the name of the server."""

    def __init__(self, chosen: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self._chosen, self._stack = chosen, stack
        self._folder = stack.enter_context(shared.scratch_folder())
        self.dataset, self._unlike_queries = vector_data.load(chosen.data, chosen.items)
        self._builds = ["stator", "baseline"] if chosen.baseline else ["stator"]
        self.figures: dict[str, Raw] = {name: {} for name in [*chosen.only, *self._builds]}

    def _note(self, name: str, **figures: object) -> None:
        say(f"{name}: {figures}")
        self.figures[name] |= figures

    def _start(self, name: str, dataset: Dataset) -> Stator:
        # A small run has graphs too, even after half is deleted.
        graph_min = 2 * len(dataset.keys) if name == "exact" else min(DEFAULT_GRAPH_MIN, len(dataset.keys) // 4)
        flags = ["--vector-graph-min", str(graph_min), *self._chosen.flags]
        binary = self._chosen.baseline if name == "baseline" else self._chosen.binary
        return self._stack.enter_context(contextlib.closing(Stator(dataset, self._folder / name, binary, flags)))

    def _discard(self, name: str, stator: Stator) -> None:
        stator.close()
        shutil.rmtree(self._folder / name)

    def _note_recall(self, name: str, stator: Stator, field: str, dataset: Dataset, *, every: int = 1, condition: str = "") -> None:
        answers, methods = stator.settled_answers(dataset.queries, dataset.queries, condition)
        recall = dataset.recall(answers, dataset.keys[::every])
        self._note(name, **{field: recall, f"{field}_methods": methods})

    def _load_and_restart(self, name: str, bodies: list[str]) -> Stator:
        stator = self._start(name, self.dataset)
        self._note(name, empty_bytes=stator.server.process.memory_bytes(), **stator.fill(bodies))
        stator.server.settle(SETTLE_S)
        stator.close()
        if name == "stator" and "exact" in self.figures:
            shutil.copytree(self._folder / name, self._folder / "exact")
            os.sync()  # or writing the copy would slow the restart
        begun = time.monotonic()
        stator = self._start(name, self.dataset)
        stator.wait_for_index(self._chosen.items)
        self._note(name, restart=time.monotonic() - begun)
        self._note_recall(name, stator, "recall", self.dataset)
        stator.server.settle(SETTLE_S)
        return stator

    def _start_pgvector(self) -> in_turns.Runner:
        folder = self._stack.enter_context(shared.scratch_folder())
        postgres = self._stack.enter_context(contextlib.closing(vector_postgres.Postgres(self.dataset, folder)))
        self._note("pgvector", **postgres.fill(), version=postgres.version(), index_bytes=postgres.index_bytes())
        self._note("pgvector", **postgres.match_recall(self.figures["stator"]["recall"]))
        return postgres.measure

    def _measure_rates(self, servers: dict[str, Stator]) -> None:
        if "exact" in self.figures:
            servers = servers | {"exact": self._start("exact", self.dataset)}
            servers["exact"].wait_for_index(self._chosen.items)
        runners = {name: server.runner() for name, server in servers.items()}
        if "pgvector" in self.figures:
            runners["pgvector"] = self._start_pgvector()
        for name, samples in in_turns.measure(runners, in_turns.load_of(self._chosen, keys=1), self._chosen.rounds).items():
            self.figures[name]["samples"] = [dataclasses.asdict(sample) for sample in samples]
        for name, server in servers.items():
            if server.searches()["disk"] > 0.1 * sum(server.searches().values()):
                raise Failed(f"{name} was to search in memory, but its searches were {server.searches()}")

    def _measure_filters(self, name: str, stator: Stator) -> None:
        self._note_recall(name, stator, "recall_filtered", self.dataset, every=GROUPS, condition=FILTERS["equality"])
        settings = dataclasses.replace(in_turns.load_of(self._chosen, keys=1), seconds=2, connections=2)
        cpu_times = {kind: stator.runner(condition)(settings).processor for kind, condition in FILTERS.items()}
        self._note(name, **{f"{kind}_cost": cpu_times[kind] / cpu_times["equality"] for kind in ("list", "range")})

    def _measure_hard_case(self, field: str, dataset: Dataset, *earlier: Vectors) -> None:
        """The items have the `earlier` vectors first."""
        first, *later = (put_bodies(items) for items in (*earlier, dataset.items))
        for name in self._builds:
            stator = self._start(name, dataset)
            stator.fill(first)
            for bodies in later:
                stator.replace(bodies)
            self._note_recall(name, stator, field, dataset)
            self._discard(name, stator)

    def _measure_hard_cases(self) -> None:
        source, count = self.dataset, min(HARD_CASE_ITEMS, self._chosen.items // 3)
        self._note("stator", hard_case_items=count)
        self._measure_hard_case("recall_duplicates", vector_data.near_duplicates(source, count))
        self._measure_hard_case("recall_topics", vector_data.dense_topics(source, count))
        *earlier, last = source.items[: 3 * count].reshape(3, count, -1)
        self._measure_hard_case("recall_replaced", Dataset(last, source.queries, source.cosine), *earlier)

    def run(self) -> None:
        dataset, bodies = self.dataset, put_bodies(self.dataset.items)
        servers = {name: self._load_and_restart(name, bodies) for name in self._builds}
        self._measure_rates(servers)
        for name, stator in servers.items():
            resident = stator.server.process.memory_bytes() - self.figures[name]["empty_bytes"]
            self._note(name, index_bytes=stator.metrics()["stator_vector_memory_bytes"], resident_bytes=resident)
            self._measure_filters(name, stator)
            self._note_recall(name, stator, "recall_unlike", Dataset(dataset.items, self._unlike_queries, dataset.cosine))
            if not self._chosen.quick:
                stator.delete(dataset.keys[1::2])
                stator.wait_for_index(len(dataset.keys[::2]))
                self._note_recall(name, stator, "recall_halved", dataset, every=2)
            self._discard(name, stator)
        if not self._chosen.quick:
            self._measure_hard_cases()


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--data", choices=list(PARTS), default="fashion-mnist", help="[%(default)s]")
    parser.add_argument("--baseline", type=lambda text: pathlib.Path(text).resolve(), metavar="PATH", help="measure this earlier build too")
    parser.add_argument("--dot-product", action="store_true", help="measure only the recall of weighted and signed queries, on other data")
    parser.add_argument("--quick", action="store_true", help="leave out the cases of recall that need further writes")
    parser.add_argument("--items", type=options.at_least(GROUPS * TOP_K), metavar="N", help="[all]")
    parser.add_argument("--only", type=options.some_of(SERVERS), default="stator,pgvector", metavar="NAME,...",
                        help=f"of {', '.join(SERVERS)} [%(default)s]")
    parser.add_argument("--connections", type=options.at_least(1), default=8, metavar="N", help="[%(default)s]")
    parser.add_argument("--rounds", type=options.at_least(1), default=results.ROUNDS_MIN, help="[%(default)s]")
    parser.add_argument("--seconds", type=options.at_least(1), default=3, help="seconds of a round [%(default)s]")
    options.add_common(parser)
    chosen = parser.parse_args()
    chosen.items = chosen.items or (vector_products.ITEMS if chosen.dot_product else ITEMS_MAX[chosen.data])
    if chosen.dot_product and chosen.write_docs:
        parser.error("--dot-product only prints its table, so it does not take --write-docs")
    if chosen.items > ITEMS_MAX[chosen.data]:
        parser.error(f"--items: the data set has {ITEMS_MAX[chosen.data]} vectors")
    if "stator" not in chosen.only:
        parser.error("--only must include stator, with which the others are compared")
    for binary in (chosen.binary, chosen.baseline):
        if binary and not binary.exists():
            parser.error(f"there is no {binary}")
    if chosen.write_docs and (reason := results.too_short(chosen.rounds, chosen.seconds)):
        parser.error(reason)
    return chosen


def main() -> None:
    chosen = parse()
    if chosen.dot_product:
        vector_products.run(chosen.binary, chosen.baseline, chosen.items, chosen.flags)
        return
    if "pgvector" in chosen.only:
        vector_postgres.install()
    with contextlib.ExitStack() as stack:
        benchmark = Benchmark(chosen, stack)
        benchmark.run()
    raw = {
        "command": options.command("bench/vectors.py"), "rounds": chosen.rounds, "seconds": chosen.seconds,
        "connections": chosen.connections, "items": chosen.items, "dimensions": benchmark.dataset.dimensions, "top_k": TOP_K,
        "queries": QUERIES, "timed_queries": vector_data.TIMED_QUERIES, "servers": benchmark.figures, "data": chosen.data,
    }  # fmt: skip
    publish.report(PARTS[chosen.data], raw, chosen)


if __name__ == "__main__":
    run_script(main)
