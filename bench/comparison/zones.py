"""Nodes with a delay between them. Needs root."""

import contextlib
import importlib
import pathlib
from collections.abc import Iterator, Sequence
from typing import Any

from comparison import shared

_nodes: Any = importlib.import_module("harness.nodes")


@contextlib.contextmanager
def cluster(binary: pathlib.Path, round_trip_ms: float | None, partitions: int, flags: Sequence[str], count: int = 3) -> Iterator[Any]:
    """Runs the harness's Nodes. Only this thread, and what it starts meanwhile, can reach them."""
    options = {"binary": binary, "round_trip_ms": round_trip_ms, "partitions_per_table": partitions, "args": flags}
    with shared.scratch_folder() as folder, _nodes.prepared_nodes(folder, count, **options) as nodes:
        nodes.start()
        yield nodes
