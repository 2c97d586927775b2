"""Three nodes with a delay between them. Needs root."""

import contextlib
import importlib
import pathlib
from collections.abc import Iterator, Sequence
from typing import Any

from comparison import shared

_distant_zones: Any = importlib.import_module("harness.distant_zones")
_nodes: Any = importlib.import_module("harness.nodes")


@contextlib.contextmanager
def cluster(binary: pathlib.Path, round_trip_ms: float, partitions: int, flags: Sequence[str]) -> Iterator[Any]:
    """Runs the harness's Nodes. Only this thread, and what it starts meanwhile, can reach them."""
    with shared.scratch_folder() as folder, _distant_zones.distant_zones(round_trip_ms):
        nodes = _nodes.Nodes(_distant_zones.places(folder, flags), binary=binary, partitions_per_table=partitions)
        try:
            nodes.start()
            yield nodes
        finally:
            nodes.end()
