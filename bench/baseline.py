"""This build beside another one: puts and gets on both request paths, an import, a backup and its restore. They take turns.

    deploy/python bench/baseline.py OTHER/stator
    deploy/python bench/baseline.py OTHER/stator --only requests --starts 3 --rounds 8 --seconds 1     for a noisy machine; 4 minutes
    deploy/python bench/baseline.py OTHER/stator --only cluster      puts on three nodes, with 1 and 64 partitions

Needs wrk: deploy/install bench.
"""

import argparse
import contextlib
import pathlib
import statistics

from comparison import cluster, in_turns, shared
from comparison.job_times import JOBS, time_jobs, write_items
from comparison.options import at_least
from comparison.process import run_script

REQUESTS = {"GetItem": (in_turns.GETS, in_turns.STORED_KEYS), "PutItem": (in_turns.PUTS, in_turns.MANY_KEYS)}


def compare_requests(binaries: dict[str, pathlib.Path], cores: int, options: argparse.Namespace) -> None:
    """Two processes of one build differ by several percent. More starts even that out, and more rounds do not."""
    samples: dict[str, in_turns.Samples] = {kind: {name: [] for name in binaries} for kind in REQUESTS}
    for _ in range(options.starts):
        with in_turns.filled({name: {"binary": binary, "args": ["--cores", str(cores)]} for name, binary in binaries.items()}) as servers:
            for kind, (templates, keys) in REQUESTS.items():
                found = in_turns.measure(in_turns.runners(servers, templates), in_turns.load_of(options, keys), options.rounds)
                for name in binaries:
                    samples[kind][name] += found[name]
    for kind in REQUESTS:
        print(f"{kind} with --cores {cores}")
        in_turns.report(samples[kind])


def compare_clusters(binaries: dict[str, pathlib.Path], partitions: int, options: argparse.Namespace) -> None:
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        runners = {
            name: cluster.start_stator(argparse.Namespace(binary=binary, flags=[]), folder / name, stack, partitions)["nodes"]
            for name, binary in binaries.items()
        }
        print(f"PutItem on three nodes with --partitions-per-table {partitions}")
        in_turns.compare(runners, options)


def compare_jobs(binaries: dict[str, pathlib.Path], options: argparse.Namespace) -> None:
    rounds: dict[str, list[dict[str, float]]] = {name: [] for name in binaries}
    with shared.scratch_folder() as folder:
        items = write_items(folder / "items.jsonl", options.items)
        for _, name in in_turns.turns(binaries, options.rounds):
            with shared.serving(binaries[name]) as server:
                rounds[name].append(time_jobs(binaries[name], server.endpoint, items))
    for job in JOBS:
        baseline, this = (statistics.median(one[job] for one in rounds[name]) for name in binaries)
        print(f"{job:<8} baseline {baseline:.2f} s, this {this:.2f} s: {baseline / this:.2f} of the rate")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("baseline", type=pathlib.Path, help="the other build of stator")
    parser.add_argument("--items", type=int, default=100_000, help="items of the import and the backup (default: 100,000)")
    parser.add_argument("--only", choices=["requests", "cluster", "jobs"], help="only puts and gets, only a cluster, or only the three jobs")
    parser.add_argument("--starts", type=at_least(1), default=1, help="times that the puts and gets are run, on new servers (default: 1)")
    in_turns.add_options(parser)
    options = parser.parse_args()
    binaries = {"baseline": options.baseline.resolve(), "this": shared.BINARY}
    if options.only in (None, "requests"):
        for cores in (2, 8):
            compare_requests(binaries, cores, options)
    if options.only in (None, "cluster"):
        for partitions in (1, cluster.MANY_PARTITIONS):
            compare_clusters(binaries, partitions, options)
    if options.only in (None, "jobs"):
        compare_jobs(binaries, options)


if __name__ == "__main__":
    run_script(main)
