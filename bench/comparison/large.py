"""Puts of new items into a large table, random gets straight after them, and a start after a kill."""

import argparse
import dataclasses
import json
import os
import pathlib
import random
import re
import shutil

from comparison import data, in_turns, load, orders, shared, tables, work
from comparison.peers import Peer, Server
from comparison.process import Failed, say
from comparison.results import Raw

FLAGS = ["--memory", "2GB"]
DISTINCT_ITEMS = 9973
LOADED_AT_ONCE = 100_000
GET_SECONDS_MAX = 5  # gets leave no work for later, so short rounds do
INTRODUCTION = """### A large table

`bench/compare --large` loads 1 KB items that compress to about 0.6. It then measures puts of new items, random gets
straight after them, and a start after a kill.

"""


def fill(server: Server, items: int, noise: str) -> None:
    caller, chance, is_etcd = data.Caller(server.port), random.Random(1), server.peer.protocol == "etcd"
    template = json.dumps({"requestPut": orders.etcd_item(work.KEY)} if is_etcd else {"PutRequest": {"Item": orders.item(work.KEY)}})

    def random_text(run: re.Match[str]) -> str:
        first = chance.randrange(len(noise) - len(run[0]))
        return noise[first : first + len(run[0])]

    puts = [re.sub(f"{work.NOISE}+", random_text, template.replace(work.VALUE, str(number))) for number in range(DISTINCT_ITEMS)]

    def write(first: int) -> None:
        keys = range(first, min(first + work.BATCH, items))
        batch = [puts[key % DISTINCT_ITEMS].replace(work.KEY, f"{key:08}" if is_etcd else str(key)) for key in keys]
        if is_etcd:
            data.write_etcd_batch(caller, batch)
        else:
            data.write_batch(caller, {orders.TABLE: batch})

    if not is_etcd:
        data.create(caller, orders.TABLE)
    for first in range(0, items, LOADED_AT_ONCE):
        say(f"  {server.peer.title} has {first:,} of {items:,} items")
        data.each(write, range(first, min(first + LOADED_AT_ONCE, items), work.BATCH))


def copy_folder(source: pathlib.Path, target: pathlib.Path) -> None:
    """LevelDB never changes a table file, so copies on one file system share them."""

    def copy(old: str, new: str) -> None:
        if old.endswith(".ldb") and source.stat().st_dev == target.stat().st_dev:
            os.link(old, new)
        else:
            shutil.copy2(old, new)

    shutil.copytree(source, target, copy_function=copy)


def read_into_page_cache(folder: pathlib.Path) -> None:
    """Otherwise the first server would read the shared files from the disk, and the second from memory."""
    for path in filter(pathlib.Path.is_file, folder.rglob("*")):
        with path.open("rb", buffering=0) as file:
            while file.read(tables.MIB):
                pass


def prepare(peer: Peer, chosen: argparse.Namespace, folder: pathlib.Path, noise: pathlib.Path) -> None:
    """Gives the peer a copy of its loaded folder, which is made if it is missing."""
    kept = (chosen.keep or folder) / f"{tables.OURS if peer.name == orders.BASELINE else peer.name}-{chosen.items}"
    if not kept.exists():
        unfinished = kept.with_suffix(".loading")
        shutil.rmtree(unfinished, ignore_errors=True)
        server = Server(peer, unfinished)
        try:
            fill(server, chosen.items, noise.read_text())
        finally:
            server.stop()
        server.data.rename(kept)
        shutil.rmtree(unfinished)
    copy_folder(kept, folder / peer.name / "data")
    read_into_page_cache(folder / peer.name / "data")


def check_last_item(server: Server, items: int) -> None:
    """A get of a missing item succeeds too, and is faster."""
    get = orders.get(server.peer.protocol)
    body = get.body.replace(orders.NUMBER, str(items - 1)).replace(work.KEY, f"{items - 1:08}")
    if not {"Item", "kvs"} & json.loads(data.Caller(server.port).send(get.path, get.headers(), body)).keys():
        raise Failed(f"the table lacks the last of its {items:,} items")


def measure_server(peer: Peer, chosen: argparse.Namespace, folder: pathlib.Path, noise: pathlib.Path) -> Raw:
    prepare(peer, chosen, folder, noise)
    server, run = Server(peer, folder / peer.name), Raw()
    try:
        check_last_item(server, chosen.items)
        for kind, template, seconds in (("put", orders.put, chosen.seconds), ("get", orders.get, min(chosen.seconds, GET_SECONDS_MAX))):
            settings = load.Load(seconds, chosen.connections[0], chosen.items, chosen.seed, noise, refused_max=0)
            runner = in_turns.runner(load.target_of(server), [template(peer.protocol)])
            run[kind] = [dataclasses.asdict(sample) for sample in in_turns.measure({kind: runner}, settings, chosen.rounds)[kind]]
        run["memory"] = shared.memory_bytes(server.process.pid, "VmHWM") / tables.MIB
        server.process.kill()
        server = Server(peer, folder / peer.name)
        check_last_item(server, chosen.items)
        return run | {"start": server.start_seconds}
    finally:
        server.process.kill()


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    noise, flags = work.write_noise(folder, chosen.seed), chosen.flags or FLAGS
    raw, reasons = orders.measure_each(chosen, orders.servers_of(chosen, flags), folder, lambda peer: measure_server(peer, chosen, folder, noise))
    return raw | {"items": chosen.items, "flags": flags}, reasons


def text(raw: Raw) -> str:
    runs = raw["servers"]
    rows = orders.rows_of(runs, "put") + orders.rows_of(runs, "get")
    for title, field in (("Peak memory, MiB", "memory"), ("Start after a kill, s", "start")):
        rows.append([title, *(tables.number(run[field]) for run in runs.values())])
    return INTRODUCTION + f"The table starts with {raw['items']:,} items, and Stator runs with `{' '.join(raw['flags'])}`. {orders.table_of(raw, rows)}"
