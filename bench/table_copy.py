"""`stator copy` between two servers: its rate beside `stator import`, its memory, and its lag under steady writes.

    deploy/python bench/table_copy.py                              100,000 items of 1 KB
    deploy/python bench/table_copy.py --items 1000000 --rounds 1

Each round loads a new server. The lag is the time until a probe that was written to the source can be read at the target.
"""

import argparse
import concurrent.futures
import pathlib
import re
import statistics
import subprocess
import time
from typing import Any

from comparison import data, in_turns, shared, work
from comparison.options import at_least
from comparison.process import Failed, Process, run_script, say

TABLE = "Copied"
POLL_S = 0.01


def timed(folder: pathlib.Path, *words: str, binary: pathlib.Path = shared.BINARY) -> tuple[float, float]:
    """Runs a command. Returns its seconds, and its peak memory in MB."""
    begun, peak = time.monotonic(), 0
    with open(folder / "log", "wb") as log, subprocess.Popen([binary, *words], cwd=folder, stdout=log, stderr=log) as process:
        while process.poll() is None:
            peak = max(peak, shared.memory_bytes(process.pid, "VmHWM"))
            time.sleep(POLL_S)
    if process.returncode != 0:
        raise Failed((folder / "log").read_text()[-500:])
    return time.monotonic() - begun, peak / 1e6


def measure_rates(folder: pathlib.Path, source: Any, options: argparse.Namespace) -> None:
    caller = data.Caller(source.port)
    data.create(caller, TABLE)
    data.fill_table(caller, options.size, options.items, TABLE)
    timed(folder, "export", TABLE, "items.jsonl", "--endpoint-url", source.endpoint)
    commands = {
        "import": ["import", "items.jsonl", "--table", TABLE, "--key", "pk", "--endpoint-url"],
        "copy": ["copy", TABLE, "--from", source.endpoint, "--to"],
    }
    if options.baseline:
        commands["earlier"] = commands["copy"]
    runs: dict[str, list[tuple[float, float]]] = {name: [] for name in [*commands, "verify"]}
    for number, name in in_turns.turns(commands, options.rounds):
        with shared.serving() as target:
            binary = options.baseline.resolve() if name == "earlier" else shared.BINARY
            runs[name].append(timed(folder, *commands[name], target.endpoint, binary=binary))
            say(f"  {number + 1}/{options.rounds} {name:<7} {runs[name][-1][0]:.2f} s")
            if name == "copy" and number == 0:
                runs["verify"].append(timed(folder, *commands[name], target.endpoint, "--verify"))
    rates = {name: options.items / statistics.median(seconds for seconds, _ in rounds) for name, rounds in runs.items()}
    for name, rounds in runs.items():
        print(f"{name:<7} {rates[name]:9,.0f} items/s, at most {max(peak for _, peak in rounds):.0f} MB")
    for name in sorted(commands.keys() - {"copy"}):
        print(f"copy beside {name}: {rates['copy'] / rates[name]:.2f} of the rate", flush=True)


def write_steadily(caller: data.Caller, options: argparse.Namespace) -> float:
    """Returns the rate that it has reached."""
    begun, count, item = time.monotonic(), int(options.rate * options.seconds), work.item(options.size)

    def put(number: int) -> None:
        time.sleep(max(0.0, begun + number / options.rate - time.monotonic()))
        caller.request("PutItem", TableName=TABLE, Item=item | {"pk": {"S": str(number)}})

    data.each(put, range(count))
    return count / (time.monotonic() - begun)


def measure_lag(folder: pathlib.Path, source: Any, target: Any, options: argparse.Namespace) -> None:
    old, new, log = data.Caller(source.port), data.Caller(target.port), folder / "follow.log"
    data.create(old, TABLE)
    old.request("UpdateTable", TableName=TABLE, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
    sides = ["--from", source.endpoint, "--to", target.endpoint]
    follower = Process([str(shared.BINARY), "copy", TABLE, *sides, "--follow", "--state-file", str(folder / "state")], log)

    def probe(number: int) -> float:
        key = {"pk": {"S": f"probe-{number}"}}
        old.request("PutItem", TableName=TABLE, Item=key)
        return follower.wait_for(lambda: "Item" in new.request("GetItem", TableName=TABLE, Key=key))

    try:
        follower.wait_for(lambda: " lag " in log.read_text())
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            rate, lags = pool.submit(write_steadily, old, options), [probe(0)]
            while not rate.done():
                lags.append(probe(len(lags)))
    finally:
        follower.stop()
    shown = max(map(float, re.findall(r" lag (\S+) s", log.read_text())))
    print(f"lag at {rate.result():,.0f} writes/s: median {statistics.median(lags):.2f} s, at most {max(lags):.2f} s; shown: at most {shown} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--items", type=at_least(1), default=100_000, help="items to copy (default: 100000)")
    parser.add_argument("--size", type=at_least(100), default=1000, help="bytes of an item (default: 1000)")
    parser.add_argument("--rounds", type=at_least(1), default=3, help="rounds of each command (default: 3)")
    parser.add_argument("--rate", type=at_least(1), default=1000, help="writes a second while it follows (default: 1000)")
    parser.add_argument("--seconds", type=at_least(1), default=10, help="of these writes (default: 10)")
    parser.add_argument("--baseline", type=pathlib.Path, help="an earlier binary, which also copies between the same servers")
    options = parser.parse_args()
    with shared.scratch_folder() as folder:
        with shared.serving() as source:
            measure_rates(folder, source, options)
        with shared.serving() as source, shared.serving() as target:
            measure_lag(folder, source, target, options)


if __name__ == "__main__":
    run_script(main)
