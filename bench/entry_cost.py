"""Counts what a log entry costs its leader and a follower, on three nodes under valgrind.

    deploy/python bench/entry_cost.py [--binary build/release/stator] [--profiles FOLDER]

The leader first gets one put at a time, so each has an entry of its own, as on a table of many partitions. Then it gets many at
once, which share entries. What an idle node does in the same time is subtracted. Heartbeats remain, so the counts
vary by about a sixth.
"""

import argparse
import contextlib
import dataclasses
import itertools
import json
import pathlib
import shutil
import subprocess
import time

from comparison import data, in_turns, shared, work
from comparison.callgrind import (
    TIMEOUT_S,
    CountedServer,
    Counts,
    read_profile,
    send_in_rounds,
)
from comparison.process import Failed, run_script

NODES = 3
WARM_UP_PUTS, PUTS = 64, 640
AT_ONCE = {"own": 1, "shared": 32}
ATTEMPTS = 4
EVALUATION = "stator::cluster::ItemMachine::evaluate"
CALLS = {"turns": "stator::actors::ReplicaDriver::drain", "Raft messages": "stator::raft::Node::step"}


@dataclasses.dataclass(frozen=True)
class Nodes:
    binary: pathlib.Path
    peers: str
    servers: list[CountedServer]

    def command(self, *words: str) -> str:
        done = subprocess.run([self.binary, "cluster", *words, "--peers", self.peers], capture_output=True, text=True, check=False, timeout=TIMEOUT_S)
        if done.returncode != 0:
            raise Failed(f"stator cluster {words[0]}: {done.stderr.strip()}")
        return done.stdout

    def leader(self) -> CountedServer:
        tables = json.loads(self.command("status", "--output", "json"))["tables"]
        if (number := next(table["partitions"][0]["leader"] for table in tables if table["name"] == in_turns.TABLE)) is None:
            raise Failed("the table has no leader; run it again on a quieter machine")
        return self.servers[int(number) - 1]


def start(binary: pathlib.Path, folder: pathlib.Path, stack: contextlib.ExitStack) -> Nodes:
    addresses = [f"127.0.0.1:{shared.free_port()}" for _ in range(NODES)]
    nodes = Nodes(binary, ",".join(addresses), [])
    for number, address in enumerate(addresses, 1):
        flags = ["--node-id", str(number), "--cluster-addr", address, "--join", nodes.peers, "--cores", "1"]
        nodes.servers.append(CountedServer(binary, folder / str(number), flags))
        stack.callback(nodes.servers[-1].process.kill)
    for server in nodes.servers:
        server.process.wait_for(server.listens)
    nodes.command("init")
    data.create(data.Caller(nodes.servers[0].port), in_turns.TABLE)
    return nodes


def put(server: CountedServer, keys: range, at_once: int) -> None:
    requests = (work.filled_in(in_turns.PUTS[0].text(server.port), key, key) for key in keys)
    send_in_rounds(server.port, at_once, itertools.batched(requests, at_once, strict=True))


def figures_of(counts: Counts) -> list[int]:
    return [counts.instructions, counts.allocations, *map(counts.calls_of, CALLS.values())]


def measure(nodes: Nodes, title: str, keys: range, profiles: pathlib.Path | None) -> bool:
    """Prints two rows, unless the leader changes. Valgrind can pause a node for long enough."""
    leader = nodes.leader()
    roles = {"leader": leader, "follower": next(server for server in nodes.servers if server is not leader)}
    for server in roles.values():
        server.begin()
    begun = time.monotonic()
    put(leader, keys, AT_ONCE[title])
    seconds = time.monotonic() - begun
    busy = [server.end() for server in roles.values()]
    time.sleep(seconds)
    idle = [server.end() for server in roles.values()]
    if read_profile(busy[0]).calls_of(EVALUATION) != len(keys):
        return False
    for role, with_puts, without in zip(roles, busy, idle, strict=True):
        pairs = zip(figures_of(read_profile(with_puts)), figures_of(read_profile(without)), strict=True)
        instructions, *others = ((more - less) / len(keys) for more, less in pairs)
        print(f"| {title} | {role} | {instructions:,.0f} |", *(f"{figure:.1f} |" for figure in others), flush=True)
        if profiles:
            profiles.mkdir(parents=True, exist_ok=True)
            shutil.copy(with_puts, profiles / f"{title}-{role}.callgrind")
    return True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="an optimised build [%(default)s]")
    parser.add_argument("--profiles", type=pathlib.Path, help="a folder for the profiles, for callgrind_annotate")
    options = parser.parse_args()
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        nodes = start(options.binary, folder, stack)
        # Translating the code for the first time is slow enough to cause elections.
        for server in nodes.servers:
            server.begin()
        put(nodes.servers[0], range(WARM_UP_PUTS), at_once=1)
        columns = ["entries", "node", "instructions of a put", "allocations", *CALLS]
        print(f"| {' | '.join(columns)} |\n{'|---' * len(columns)}|")
        new_keys = (range(first, first + PUTS) for first in itertools.count(WARM_UP_PUTS, PUTS))
        for title in AT_ONCE:
            if not any(measure(nodes, title, next(new_keys), options.profiles) for _ in range(ATTEMPTS)):
                raise Failed("the leader keeps changing; run it again on a quieter machine")


if __name__ == "__main__":
    run_script(main)
