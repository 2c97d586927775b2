"""The vectors of bench/vectors.py, which are the images of Fashion-MNIST (Zalando Research), and the recall of answers."""

import gzip
import pathlib
from collections.abc import Sequence

import numpy
from numpy.typing import NDArray

from comparison.process import Failed

FOLDER = pathlib.Path("/usr/share/datasets/fashion-mnist")
HEADER_BYTES = 16
ITEMS_MAX, DIMENSIONS = 60_000, 784
TOP_K = 10
QUERIES = 500
TIMED_QUERIES = 128  # pgbench takes no more scripts
GROUPS = 100  # an item's group is its key modulo this, so a filter on the group keeps 1 %

Pixels = NDArray[numpy.uint8]
Answers = Sequence[Sequence[int]]  # the keys that each query found


def images(name: str, count: int) -> Pixels:
    path = FOLDER / f"{name}-images-idx3-ubyte.gz"
    if not path.exists():
        raise Failed(f"there is no {path}; `deploy/install bench` installs it")
    with gzip.open(path) as file:
        content = file.read(HEADER_BYTES + count * DIMENSIONS)
    return numpy.frombuffer(content, numpy.uint8, offset=HEADER_BYTES).reshape(count, DIMENSIONS)


class Dataset:
    """An item's key is its row in `items`."""

    def __init__(self, items: Pixels, queries: Pixels) -> None:
        self.items, self.queries = items, queries
        self.keys = range(len(items))
        # Squared distances without the query's own length, which changes no order. They are integers, and exact in 64 bits.
        wide = items.astype(numpy.float64)
        self._distances = numpy.einsum("ij,ij->i", wide, wide) - 2 * (queries.astype(numpy.float64) @ wide.T)

    def recall(self, answers: Answers, eligible: range) -> float:
        """The percentage of the nearest eligible items that were found. Any of several items at the same distance counts."""
        hits = 0
        for distances, found in zip(self._distances, answers, strict=True):
            if len(found) > TOP_K or len(set(found)) < len(found) or any(key not in eligible for key in found):
                raise Failed(f"a search returned too many, repeated, deleted or filtered items: {found}")
            limit = numpy.partition(distances[eligible.start : eligible.stop : eligible.step], TOP_K - 1)[TOP_K - 1]
            hits += sum(1 for key in found if distances[key] <= limit)
        return 100 * hits / (TOP_K * len(answers))
