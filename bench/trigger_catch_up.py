#!/usr/bin/env python3
"""Measures how long a trigger needs to catch up after a minute in which nodes are killed and partitions split.

    deploy/python bench/trigger_catch_up.py                      this build
    deploy/python bench/trigger_catch_up.py --baseline BINARY    and then another build, with the same seed
"""

import argparse
import contextlib
import importlib
import pathlib
import random
import subprocess
import time
from typing import Any

from comparison import shared
from comparison.process import run_script

tables: Any = importlib.import_module("harness.tables")
waiting: Any = importlib.import_module("harness.waiting")
webhook: Any = importlib.import_module("harness.webhook")
stream_writers: Any = importlib.import_module("harness.stream_writers")


def disturb(cluster: Any, table: str, seconds: int, draw: random.Random) -> None:
    for turn, _ in enumerate(waiting.during(seconds)):
        time.sleep(draw.uniform(1, 3))
        if turn % 5 == 1:
            cluster.run("split", table, code=None)
        victim = draw.choice(list(cluster.numbers))
        cluster.kill(victim)
        time.sleep(draw.uniform(0.2, 2))
        cluster.restart(victim)


def measure(binary: pathlib.Path, seconds: int, seed: int, timeout: int) -> None:
    with shared.scratch_folder() as folder, contextlib.closing(webhook.Webhook()) as hook, contextlib.ExitStack() as stack:
        cluster = shared.cluster(folder / "data", 3, binary, ["--partitions-per-table", "2"])
        stack.callback(cluster.end)
        cluster.start()
        client = cluster.client(attempts=10)
        table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        create = ["trigger", "create", table, "--webhook", hook.url, "--endpoint-url", cluster.endpoint(1)]
        subprocess.run([binary, *create, "--timeout", str(timeout)], check=True, capture_output=True)
        writers = stream_writers.Writers(cluster, table, seed).start()
        disturb(cluster, table, seconds, random.Random(seed))
        restarted = time.monotonic()
        writers.stop()
        # These reach every open shard, and arrive after all earlier records of their shards.
        last = {f"last-{number}" for number in range(500)}
        tables.put_many(client, table, [{"pk": {"S": key}} for key in last])
        waiting.wait_until(lambda: last <= set(hook.names()), "the trigger catches up", interval=0.2)
        print(f"{binary}: {writers.responses} writes, caught up {time.monotonic() - restarted:.1f} s after the last restart")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--baseline", type=pathlib.Path, help="another build to measure")
    parser.add_argument("--seconds", type=int, default=60, help="duration of the faults (default: 60)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--timeout", type=int, default=60, help="the trigger's timeout in seconds (default: 60)")
    options = parser.parse_args()
    for binary in filter(None, (shared.BINARY, options.baseline)):
        measure(binary, options.seconds, options.seed, options.timeout)


if __name__ == "__main__":
    run_script(main)
