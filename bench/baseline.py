"""This build beside another one: puts and gets on both request paths, an import, a backup and its restore. They take turns.

    deploy/python bench/baseline.py OTHER/stator

Needs wrk: deploy/install bench.
"""

import argparse
import importlib
import pathlib
import statistics
from typing import Any

from comparison import shared
from job_times import JOBS, time_jobs, write_items

# These have no types.
in_turns: Any = importlib.import_module("in_turns")
Server: Any = importlib.import_module("harness.server").Server


def compare_requests(binaries: dict[str, pathlib.Path], cores: int, options: argparse.Namespace) -> None:
    with shared.scratch_folder() as folder:
        servers = {name: Server(data_dir=folder / name, binary=binary, args=["--cores", str(cores)]) for name, binary in binaries.items()}
        with in_turns.filled(servers):
            for kind in ("GetItem", "PutItem"):
                print(f"{kind} with --cores {cores}")
                in_turns.compare(servers, options, kind=kind)


def time_jobs_on_new_server(binary: pathlib.Path, items: pathlib.Path) -> dict[str, float]:
    with shared.scratch_folder() as folder:
        server = Server(data_dir=folder / "data", binary=binary)
        try:
            server.start()
            return time_jobs(binary, server.endpoint, items)
        finally:
            server.end()


def compare_jobs(binaries: dict[str, pathlib.Path], options: argparse.Namespace) -> None:
    rounds: dict[str, list[dict[str, float]]] = {name: [] for name in binaries}
    with shared.scratch_folder() as folder:
        items = write_items(folder / "items.jsonl", options.items)
        for number in range(options.rounds):
            for name in sorted(binaries, reverse=number % 2 == 1):
                rounds[name].append(time_jobs_on_new_server(binaries[name], items))
    for job in JOBS:
        baseline, this = (statistics.median(one[job] for one in rounds[name]) for name in binaries)
        print(f"{job:<8} baseline {baseline:.2f} s, this {this:.2f} s: {baseline / this:.2f} of the rate")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("baseline", type=pathlib.Path, help="the other build of stator")
    parser.add_argument("--items", type=int, default=100_000, help="items of the import and the backup (default: 100,000)")
    in_turns.add_options(parser)
    options = parser.parse_args()
    binaries = {"baseline": options.baseline.resolve(), "this": shared.BINARY}
    for cores in (2, 8):
        compare_requests(binaries, cores, options)
    compare_jobs(binaries, options)


if __name__ == "__main__":
    main()
