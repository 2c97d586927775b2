"""This build beside another one: puts and gets on both request paths, an import, a backup and its restore. They take turns.

    deploy/python bench/baseline.py OTHER/stator

Needs wrk: deploy/install bench.
"""

import argparse
import importlib
import json
import pathlib
import statistics
import subprocess
import time
from typing import Any

from comparison import shared

# These have no types.
in_turns: Any = importlib.import_module("in_turns")
Server: Any = importlib.import_module("harness.server").Server

ITEM_BYTES = 1000
JOBS = ("import", "backup", "restore")


def compare_requests(binaries: dict[str, pathlib.Path], cores: int, options: argparse.Namespace) -> None:
    with shared.scratch_folder() as folder:
        servers = {name: Server(data_dir=folder / name, binary=binary, args=["--cores", str(cores)]) for name, binary in binaries.items()}
        with in_turns.filled(servers):
            for kind in ("GetItem", "PutItem"):
                print(f"{kind} with --cores {cores}")
                in_turns.compare(servers, options, kind=kind)


def time_jobs(binary: pathlib.Path, items: pathlib.Path) -> dict[str, float]:
    """The seconds of each job, on a new server."""
    seconds = {}
    with shared.scratch_folder() as folder:
        server = Server(data_dir=folder / "data", binary=binary)

        def run(job: str, *words: str) -> str:
            begun = time.monotonic()
            done = subprocess.run([binary, *words, "--endpoint", server.endpoint], check=True, capture_output=True, text=True)
            seconds[job] = time.monotonic() - begun
            return done.stdout

        try:
            server.start()
            run("import", "import", str(items), "--table", "Large", "--key", "id")
            arn = run("backup", "backup", "create", "Large").strip().splitlines()[-1]
            run("restore", "backup", "restore", arn, "Restored")
        finally:
            server.end()
    return seconds


def compare_jobs(binaries: dict[str, pathlib.Path], options: argparse.Namespace) -> None:
    rounds: dict[str, list[dict[str, float]]] = {name: [] for name in binaries}
    with shared.scratch_folder() as folder:
        items = folder / "items.jsonl"
        with items.open("w") as file:
            file.writelines(json.dumps({"id": f"{n:09}", "f": "x" * (ITEM_BYTES - 30)}) + "\n" for n in range(options.items))
        for number in range(options.rounds):
            for name in sorted(binaries, reverse=number % 2 == 1):
                rounds[name].append(time_jobs(binaries[name], items))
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
