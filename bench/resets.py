#!/usr/bin/env python3
"""Whether a test server grows: memory, disk use and the time of a reset, after 500 resets and after 5,000.

    deploy/python bench/resets.py
    deploy/python bench/resets.py --resets 1000 --binary OTHER/stator

The table has a stream and 100 KB of items. Buffers and log files fill and empty in cycles, so sizes are the highest of the last 5 % of
the resets. Times are taken in turns from two servers, of which one has had a tenth of the resets, so other load affects both alike.
"""

import argparse
import contextlib
import json
import pathlib
import random
import statistics
import time

from comparison import data, shared
from comparison.process import Process, run_script

TIMED_RESETS = 100
TABLE = {
    "TableName": "Orders",
    "BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
    "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
}


class ResetServer:
    def __init__(self, command: list[str], folder: pathlib.Path, in_memory: bool) -> None:
        self.folder, self.log = folder, folder.with_suffix(".log")
        port, admin_port = shared.free_port(), shared.free_port()
        storage = ["--in-memory"] if in_memory else ["--data-dir", str(folder)]
        self.process = Process([*command, "--port", str(port), "--admin-port", str(admin_port), *storage], self.log)
        self.api = data.Caller(port)
        self.admin = data.Caller(admin_port)

    def reset_ms(self) -> float:
        self.api.request("PutItem", TableName="Orders", Item={"pk": {"S": "new"}})  # or the reset would have nothing to do
        begun = time.perf_counter()
        self.admin.send("/reset", {}, "")
        return 1000 * (time.perf_counter() - begun)

    def disk_bytes(self) -> int:
        total = 0
        for file in self.folder.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                total += 512 * file.stat().st_blocks
        return total

    def sizes_after(self, resets: int, sampled: int) -> tuple[float, float]:
        """Returns the memory and the disk use in MB."""
        self.process.wait_for(lambda: "Ctrl-C" in self.log.read_text())
        memory = disk = 0
        for left in reversed(range(resets)):
            self.reset_ms()
            if left < sampled and left % 5 == 0:
                memory, disk = max(memory, self.process.memory_bytes()), max(disk, self.disk_bytes())
        return memory / 1e6, disk / 1e6


def measure(binary: pathlib.Path, resets: int, in_memory: bool) -> None:
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        project, rng = folder / "project", random.Random(1)
        project.mkdir()
        (project / "table.json").write_text(json.dumps(TABLE))
        (project / "Orders.json").write_text(json.dumps([{"pk": str(key), "text": rng.randbytes(500).hex()} for key in range(100)]))
        servers, sizes = [], []
        for count in (resets, resets // 10):
            servers.append(ResetServer([str(binary), "serve", "--dev", "--init", str(project)], folder / str(count), in_memory))
            stack.callback(servers[-1].process.kill)
            sizes.append(servers[-1].sizes_after(count, max(resets // 20, 1)))
        turns = [[server.reset_ms() for server in servers] for _ in range(TIMED_RESETS)]
    late, early = ((*size, statistics.median(turn[at] for turn in turns)) for at, size in enumerate(sizes))
    print(f"{'in memory' if in_memory else 'on disk':<12}{resets // 10:>8}{resets:>8}   ratio")
    for name, before, after in zip(("memory, MB", "disk, MB", "reset, ms"), early, late, strict=True):
        if before:
            print(f"{name:>12}{before:>8.1f}{after:>8.1f}{after / before:>8.2f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the server to measure")
    parser.add_argument("--resets", type=int, default=5000, help="the larger number of resets")
    parser.add_argument("--only", choices=("memory", "disk"), help="where the server keeps its data [both in turn]")
    options = parser.parse_args()
    for storage in [options.only] if options.only else ["memory", "disk"]:
        measure(options.binary, options.resets, storage == "memory")


if __name__ == "__main__":
    run_script(main)
