#!/usr/bin/env python3
"""What a test suite pays: a reset beside a small and a large seed, and parallel workers on one server with --database-per-key.

    deploy/python bench/suites.py
    deploy/python bench/suites.py --runners     whole suites under pytest, vitest and jest, whose tests make one write

A test makes five writes to a seeded table with two global indexes. The two servers take turns, so other load affects both alike.
"""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import re
import statistics
import time
from collections.abc import Iterator

from comparison import data, shared, suite_runners
from comparison.process import Process, run_script

SEEDS = (50, 50_000)
WORKERS = 16
WORKER_SEED = 5_000
TESTS = 200
WORKER_TESTS = 20
RUNNER_TESTS = 50
INDEXED = ("kind", "code")
TABLE = {
    "TableName": "Products",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": name, "AttributeType": "S"} for name in ("pk", *INDEXED)],
    "GlobalSecondaryIndexes": [
        {"IndexName": name, "KeySchema": [{"AttributeName": name, "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
        for name in INDEXED
    ],
}


def write_seed(project: pathlib.Path, items: int) -> None:
    project.mkdir(exist_ok=True)
    (project / "table.json").write_text(json.dumps(TABLE))
    rows = ({"pk": f"p{key}", "kind": f"k{key % 7}", "code": f"c{key}", "text": "x" * 200} for key in range(items))
    (project / "Products.jsonl").write_text("\n".join(map(json.dumps, rows)))


@contextlib.contextmanager
def seeded_server(binary: pathlib.Path, items: int, *flags: str) -> Iterator[tuple[Process, data.Caller, data.Caller]]:
    """Yields the process, and callers of its API and its admin port."""
    with shared.scratch_folder() as folder:
        project, log = folder / "project", folder / "log"
        write_seed(project, items)
        port, admin_port = shared.free_port(), shared.free_port()
        ports = [f"--port={port}", f"--admin-port={admin_port}"]
        process = Process([str(binary), "serve", "--in-memory", "--dev", f"--init={project}", *ports, *flags], log)
        try:
            process.wait_for(lambda: "Ctrl-C" in log.read_text())
            yield process, data.Caller(port), data.Caller(admin_port)
        finally:
            process.kill()


def run_test(api: data.Caller, admin: data.Caller, prefix: str = "") -> float:
    """Returns the milliseconds of its reset."""
    headers = {"x-amz-target": "DynamoDB_20120810.PutItem", "content-type": "application/x-amz-json-1.0"}
    for key in ("p1", "p2", "p3", "new1", "new2"):
        api.send(f"{prefix}/", headers, json.dumps({"TableName": "Products", "Item": {name: {"S": key} for name in ("pk", *INDEXED)}}))
    begun = time.perf_counter()
    admin.send(f"{prefix}/reset", {}, "")
    return 1000 * (time.perf_counter() - begun)


def measure_resets(binary: pathlib.Path) -> None:
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(seeded_server(binary, items)) for items in SEEDS]
        turns = [[run_test(api, admin) for _, api, admin in servers] for _ in range(TESTS)]
    small, large = map(statistics.median, zip(*turns, strict=True))
    print(f"median reset: {small:.2f} ms with {SEEDS[0]} items, {large:.2f} ms with {SEEDS[1]:,}; ratio {large / small:.2f}, at most 3")


def tree_memory_bytes(pid: int) -> int:
    """The proportional set size of a process and its children, so that the program counts once."""
    total = 0
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if re.search(rf"^P?Pid:\s+{pid}$", (folder / "status").read_text(), re.MULTILINE):
                total += 1024 * sum(map(int, re.findall(r"^Pss: +(\d+)", (folder / "smaps").read_text(), re.MULTILINE)))
    return total


def measure_workers(binary: pathlib.Path, items: int) -> None:
    with seeded_server(binary, items, "--database-per-key") as (process, api, _), concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:

        def seconds_for(tests: int) -> float:
            begun = time.perf_counter()
            list(pool.map(lambda worker: [run_test(api, api, f"/databases/{worker}") for _ in range(tests)], range(WORKERS)))
            return time.perf_counter() - begun

        first, rest = seconds_for(1), seconds_for(WORKER_TESTS)
        memory = tree_memory_bytes(process.pid) / 1e6
    print(f"{WORKERS} workers, {items:,} items: first tests {first:.2f} s, {WORKERS * WORKER_TESTS:,} more {rest:.1f} s, {memory:.0f} MB")


def measure_runners(binary: pathlib.Path) -> None:
    with shared.scratch_folder() as folder:
        project = suite_runners.Project(folder, binary)
        for items in (SEEDS[0], WORKER_SEED):
            write_seed(project.seed, items)
            for runner in suite_runners.RUNNERS:
                project.seconds_of(runner, 1)  # fills the runner's caches
                one, many = (project.seconds_of(runner, tests) for tests in (1, 1 + RUNNER_TESTS))
                print(f"{runner}, {items:,} items: one test {one:.2f} s, each further one {1000 * (many - one) / RUNNER_TESTS:.0f} ms", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the server to measure")
    parser.add_argument("--runners", action="store_true", help="time the Python and npm packages instead")
    chosen = parser.parse_args()
    binary = chosen.binary.resolve()
    if chosen.runners:
        measure_runners(binary)
        return
    measure_resets(binary)
    for items in (SEEDS[0], WORKER_SEED):
        measure_workers(binary, items)


if __name__ == "__main__":
    run_script(main)
