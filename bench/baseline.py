"""This build beside the previous release, in alternating rounds. It prints each ratio with its spread, in under ten minutes.

    deploy/python bench/baseline.py                       puts, gets, Scans and transactions: on one process, on three, and cold
    deploy/python bench/baseline.py OTHER/stator          beside another build
    deploy/python bench/baseline.py --only cold --starts 4
    deploy/python bench/baseline.py --only jobs           an import, a backup and its restore

The first run builds the previous release. Needs wrk (deploy/install bench) and the build's target slow_read.
"""

import argparse
import contextlib
import dataclasses
import functools
import pathlib
import statistics
import subprocess
from collections.abc import Callable, Iterator

from comparison import cluster, cold, in_turns, load, shared, work
from comparison.job_times import JOBS, time_jobs, write_items
from comparison.options import at_least
from comparison.process import Failed, run_script, say
from comparison.statistic import median_with_margin, middle

# Reads come first, so that the faster build has no more items to read than the other.
TITLES = {"get": "GetItem", "scan": f"Scan of {work.SCAN_PAGE} items", "put": "PutItem", "transact": "TransactWriteItems of 2 items"}
COLD_ITEMS = 200_000
COLD_READ_MICROS = 1000

Binaries = dict[str, pathlib.Path]


@contextlib.contextmanager
def one_process(binary: pathlib.Path, cores: int) -> Iterator[load.Target]:
    with shared.serving(binary, ["--cores", str(cores)]) as server:
        in_turns.fill(server)
        yield load.target_of(server)


@contextlib.contextmanager
def three_nodes(binary: pathlib.Path, partitions: int) -> Iterator[load.Target]:
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        nodes = cluster.start_nodes(stack, binary, folder, partitions, items=in_turns.STORED_KEYS)
        yield cluster.target_of(nodes, *(node["port"] for node in nodes.state()["nodes"]))


@contextlib.contextmanager
def cold_process(binary: pathlib.Path) -> Iterator[load.Target]:
    with contextlib.ExitStack() as stack:
        node = cold.start_node(stack, binary, cores=4, items=COLD_ITEMS)
        with node.disk.delayed(COLD_READ_MICROS):
            yield load.target_of(node.server)


@dataclasses.dataclass(frozen=True)
class Setup:
    title: str
    start: Callable[[pathlib.Path], contextlib.AbstractContextManager[load.Target]]
    works: tuple[str, ...] = tuple(TITLES)
    item_bytes: int = in_turns.SIZE
    read_keys: int = in_turns.STORED_KEYS
    written_keys: int = in_turns.MANY_KEYS


SETUPS = {
    "requests": [
        Setup("One process", functools.partial(one_process, cores=2)),
        Setup("One process, --cores 8", functools.partial(one_process, cores=8), works=("get", "put", "transact")),
    ],
    "cluster": [
        Setup("Three nodes, 1 partition", functools.partial(three_nodes, partitions=1), works=("put", "transact")),
        Setup(f"Three nodes, {cluster.MANY_PARTITIONS} partitions", functools.partial(three_nodes, partitions=cluster.MANY_PARTITIONS)),
    ],
    "cold": [Setup("One process, cold", cold_process, item_bytes=cold.ITEM_BYTES, read_keys=COLD_ITEMS, written_keys=COLD_ITEMS)],
}


def row_of(setup: Setup, kind: str, samples: in_turns.Samples) -> str:
    pairs = list(zip(samples["baseline"], samples["this"], strict=True))
    rate = median_with_margin([this.rate / base.rate for base, this in pairs])
    processor = median_with_margin([base.processor / this.processor for base, this in pairs if this.processor])
    per_second = f"{middle(samples['this']).rate:,.0f} ({middle(samples['baseline']).rate:,.0f})"
    return f"| {setup.title} | {TITLES[kind]} | {per_second} | {rate} | {processor} |"


def compare_requests(binaries: Binaries, setup: Setup, options: argparse.Namespace) -> list[str]:
    """Returns rows of the table. Two processes of one build differ by several percent; more starts even that out, more rounds do not."""
    samples: dict[str, in_turns.Samples] = {kind: {name: [] for name in binaries} for kind in setup.works}
    for start in range(options.starts):
        with contextlib.ExitStack() as stack:
            order = list(binaries)[:: -1 if start % 2 else 1]
            targets = {name: stack.enter_context(setup.start(binaries[name])) for name in order}
            for number, kind in enumerate(setup.works):
                say(f"{setup.title}: {TITLES[kind]}")
                templates = work.dynamodb(kind, setup.item_bytes, tokens=True)
                # Keys are taken in turn, so that transactions do not conflict and no cold item is read twice in a round.
                runners = {name: in_turns.runner(target, templates, "in-turn") for name, target in targets.items()}
                keys = setup.read_keys if kind in ("get", "scan") else setup.written_keys
                settings = load.Load(options.seconds, options.connections, keys, seed=1000 * start + 100 * number)
                for name, found in in_turns.measure(runners, settings, options.rounds).items():
                    samples[kind][name] += found
    return [row_of(setup, kind, samples[kind]) for kind in setup.works]


def compare_jobs(binaries: Binaries, options: argparse.Namespace) -> None:
    rounds: dict[str, list[dict[str, float]]] = {name: [] for name in binaries}
    with shared.scratch_folder() as folder:
        items = write_items(folder / "items.jsonl", options.items)
        for _, name in in_turns.turns(binaries, options.rounds):
            with shared.serving(binaries[name]) as server:
                rounds[name].append(time_jobs(binaries[name], server.endpoint, items))
    for job in JOBS:
        baseline, this = (statistics.median(one[job] for one in rounds[name]) for name in binaries)
        print(f"{job:<8} baseline {baseline:.2f} s, this {this:.2f} s: {baseline / this:.2f} of the rate")


def previous_release() -> pathlib.Path:
    done = subprocess.run([shared.ROOT / "tests/tools/previous_release"], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise Failed("the previous release is not available; name another build of stator as the argument")
    return pathlib.Path(done.stdout.strip())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("baseline", nargs="?", type=pathlib.Path, help="the other build of stator (default: the previous release)")
    parser.add_argument("--items", type=int, default=100_000, help="items of the import and the backup (default: 100,000)")
    parser.add_argument("--only", choices=[*SETUPS, "jobs"], help="only one process, a cluster, a cold table, or the three jobs")
    parser.add_argument("--starts", type=at_least(1), default=2, help="times that the requests are run, on new servers (default: 2)")
    in_turns.add_options(parser, seconds=1)
    options = parser.parse_args()
    binaries = {"baseline": (options.baseline or previous_release()).resolve(), "this": shared.BINARY}
    if options.only == "jobs":
        compare_jobs(binaries, options)
        return
    setups = [setup for name, group in SETUPS.items() if options.only in (None, name) for setup in group]
    rows = [row for setup in setups for row in compare_requests(binaries, setup, options)]
    print("| Servers | Request | Per second | Ratio of rates | Ratio at equal CPU time |", "| --- | --- | ---: | ---: | ---: |", *rows, sep="\n")
    print("\nThe baseline's rates are in brackets. Above 1, this build is faster. From ten rounds in all, a ratio has its 95 % interval.")


if __name__ == "__main__":
    run_script(main)
