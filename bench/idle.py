#!/usr/bin/env python3
"""Measures the CPU time and the disk writes of three idle nodes with ten tables and five triggers.

    deploy/python bench/idle.py                      this build
    deploy/python bench/idle.py --baseline BINARY    and another build at the same time
"""

import argparse
import contextlib
import importlib
import pathlib
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from comparison import shared
from comparison.process import processor_ms, run_script

tables: Any = importlib.import_module("harness.tables")
waiting: Any = importlib.import_module("harness.waiting")
webhook: Any = importlib.import_module("harness.webhook")

TABLES = 10
TRIGGERS = 5
SETTLE_S = 20


@contextlib.contextmanager
def idle_cluster(binary: pathlib.Path) -> Iterator[list[int]]:
    """Yields the ids of the processes once each trigger has delivered a change."""
    with shared.scratch_folder() as folder, contextlib.closing(webhook.Webhook()) as hook, contextlib.ExitStack() as stack:
        cluster = shared.cluster(folder / "data", 3, binary, [])
        stack.callback(cluster.end)
        cluster.start()
        client = cluster.client(attempts=10)
        for number in range(TABLES):
            table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
            if number < TRIGGERS:
                create = ["trigger", "create", table, "--webhook", hook.url, "--endpoint-url", cluster.endpoint(1)]
                subprocess.run([binary, *create], check=True, capture_output=True)
            client.put_item(TableName=table, Item={"pk": {"S": table}})
        waiting.wait_until(lambda: len(set(hook.names())) == TRIGGERS, "the triggers run")
        yield [cluster.node(number)["pid"] for number in cluster.numbers]


def usage(pids: list[int]) -> tuple[float, int]:
    """Returns the milliseconds of CPU time so far, and the bytes that the kernel has counted as written to disk."""
    lines = [line.split() for pid in pids for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines()]
    return sum(map(processor_ms, pids)), sum(int(value) for name, value in lines if name == "write_bytes:")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--baseline", type=pathlib.Path, help="another build to measure")
    parser.add_argument("--seconds", type=int, default=90, help="duration of the measurement (default: 90)")
    options = parser.parse_args()
    binaries = list(filter(None, (shared.BINARY, options.baseline)))
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(idle_cluster(binary)) for binary in binaries]
        time.sleep(SETTLE_S)
        before = [usage(pids) for pids in clusters]
        time.sleep(options.seconds)
        after = [usage(pids) for pids in clusters]
    used = [(end[0] - start[0], end[1] - start[1]) for start, end in zip(before, after, strict=True)]
    for binary, (cpu_ms, written) in zip(binaries, used, strict=True):
        print(f"{binary}: {cpu_ms / options.seconds / 10:.1f} % of a core, {written / options.seconds / 1000:.1f} KB/s")
    if options.baseline:
        print(f"ratio: {used[0][0] / used[1][0]:.2f} of the CPU time, {used[0][1] / max(used[1][1], 1):.3f} of the writes")


if __name__ == "__main__":
    run_script(main)
