"""Counts what a log entry costs its leader and a follower, on three nodes under valgrind.

    deploy/python bench/entry_cost.py [--binary build/release/stator] [--profiles FOLDER]

One node gets a put for each of the tables that it leads, all at once, so each put has an entry of its own, as on a table of many
partitions. Then it gets as many puts for one table, which share entries. What an idle node does in the same time is subtracted.
"""

import argparse
import contextlib
import dataclasses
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
TABLES = 36
WARM_UP_ROUNDS, ROUNDS = 10, 100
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

    def led_by_first(self) -> list[str]:
        tables = json.loads(self.command("status", "--output", "json"))["tables"]
        return [table["name"] for table in tables if table["name"].startswith(in_turns.TABLE) and table["partitions"][0]["leader"] == 1]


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
    caller = data.Caller(nodes.servers[0].port)
    for number in range(TABLES):
        data.create(caller, f"{in_turns.TABLE}-{number}")
    return nodes


def put(server: CountedServer, tables: list[str], rounds: range) -> None:
    template = in_turns.PUTS[0]
    texts = [dataclasses.replace(template, body=template.body.replace(in_turns.TABLE, table)).text(server.port) for table in tables]
    requests = ([work.filled_in(text, number * len(texts) + place, number) for place, text in enumerate(texts)] for number in rounds)
    send_in_rounds(server.port, len(texts), requests)


def figures_of(counts: Counts) -> list[int]:
    return [counts.instructions, counts.allocations, counts.system_calls, *map(counts.calls_of, CALLS.values())]


def measure(nodes: Nodes, title: str, tables: list[str], first_round: int, profiles: pathlib.Path | None) -> None:
    roles = dict(zip(("leader", "follower"), nodes.servers, strict=False))
    for server in roles.values():
        server.begin()
    begun = time.monotonic()
    put(nodes.servers[0], tables, range(first_round, first_round + ROUNDS))
    seconds = time.monotonic() - begun
    busy = [server.end() for server in roles.values()]
    time.sleep(seconds)
    idle = [server.end() for server in roles.values()]
    for role, with_puts, without in zip(roles, busy, idle, strict=True):
        pairs = zip(figures_of(read_profile(with_puts)), figures_of(read_profile(without)), strict=True)
        instructions, *others = ((more - less) / (ROUNDS * len(tables)) for more, less in pairs)
        print(f"| {title} | {role} | {instructions:,.0f} |", *(f"{figure:.1f} |" for figure in others), flush=True)
        if profiles:
            profiles.mkdir(parents=True, exist_ok=True)
            shutil.copy(with_puts, profiles / f"{title}-{role}.callgrind")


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
        put(nodes.servers[0], [f"{in_turns.TABLE}-{number}" for number in range(TABLES)], range(WARM_UP_ROUNDS))
        if not (tables := nodes.led_by_first()):
            raise Failed("the first node leads no table; run it again on a quieter machine")
        columns = ["entries", "node", "instructions of a put", "allocations", "system calls", *CALLS]
        print(f"{len(tables)} puts at once\n\n| {' | '.join(columns)} |\n{'|---' * len(columns)}|")
        measure(nodes, "own", tables, WARM_UP_ROUNDS, options.profiles)
        measure(nodes, "shared", tables[:1] * len(tables), WARM_UP_ROUNDS + ROUNDS, options.profiles)
        if not set(tables) <= set(nodes.led_by_first()):
            raise Failed("a leader has changed, so the counts are mixed; run it again on a quieter machine")


if __name__ == "__main__":
    run_script(main)
