"""A server whose table is not in the page cache, on an emulated disk. It needs the build's target slow_read."""

import contextlib
import dataclasses
import importlib
import pathlib
from typing import Any

from comparison import data, load, shared, work

ITEM_BYTES = 1000
TABLE = work.table(ITEM_BYTES)


@dataclasses.dataclass(frozen=True)
class Node:
    server: Any
    disk: Any  # the harness's ColdDisk; reads are slow only within its delayed()


def start_node(stack: contextlib.ExitStack, binary: pathlib.Path, cores: int, items: int) -> Node:
    disk = importlib.import_module("harness.cold_disk").ColdDisk(stack.enter_context(shared.scratch_folder()) / "disk")
    server = stack.enter_context(shared.serving(binary, [f"--cores={cores}", "--memory=512MB", "--scrub-rate=0"]))
    caller = data.Caller(server.port)
    data.create(caller, TABLE)
    data.fill_table(caller, ITEM_BYTES, items)
    server.stop()
    server.env = disk.environment
    server.start()
    # These gets open the table files.
    load.wrk(load.target_of(server), work.dynamodb("get", ITEM_BYTES), load.Load(seconds=2, connections=64, keys=items, seed=0))
    return Node(server, disk)
