"""The vectors of bench/vectors.py, from Fashion-MNIST (Zalando Research) or WordNet (Princeton University), and their recall."""

import gzip
import os
import pathlib
import subprocess
from collections.abc import Sequence
from typing import Any

import numpy
from numpy.typing import NDArray

from comparison import shared
from comparison.process import Failed, say

FOLDER = pathlib.Path("/usr/share/datasets/fashion-mnist")
HEADER_BYTES, IMAGE_SIDE = 16, 28
EMBEDDINGS = shared.ROOT / "build/wordnet-minilm.npz"
ITEMS_MAX = {"fashion-mnist": 60_000, "wordnet": 50_000}
TOP_K = 10
QUERIES = 500
TIMED_QUERIES = 128  # pgbench takes no more scripts
GROUPS = 100  # an item's group is its key modulo this, so a filter on the group keeps 1 %
COPIES, TOPICS = 40, 20

Vectors = NDArray[Any]  # of bytes or floats
Answers = Sequence[Sequence[int]]  # the keys that each query found


def images(name: str, count: int) -> Vectors:
    path = FOLDER / f"{name}-images-idx3-ubyte.gz"
    if not path.exists():
        raise Failed(f"there is no {path}; `deploy/install bench` installs it")
    with gzip.open(path) as file:
        content = file.read(HEADER_BYTES + count * IMAGE_SIDE**2)
    return numpy.frombuffer(content, numpy.uint8, offset=HEADER_BYTES).reshape(count, -1)


def embeddings() -> Any:
    if not EMBEDDINGS.exists():
        say(f"embedding WordNet into {EMBEDDINGS}, which takes several minutes")
        example = shared.ROOT / "examples/dictionary"
        script = pathlib.Path(__file__).with_name("vector_embed.py")
        command = [shared.ROOT / "deploy/python", "--with", example, "-P", script, EMBEDDINGS, ITEMS_MAX["wordnet"], QUERIES]
        if subprocess.run([str(word) for word in command], env=os.environ | {"PYTHONPATH": str(example)}, check=False).returncode != 0:
            raise Failed("WordNet could not be embedded; that needs `deploy/install bench` and access to the Hugging Face Hub")
    return numpy.load(EMBEDDINGS)


class Dataset:
    """An item's key is its row in `items`. With `cosine`, all vectors have length 1, so both distances give the same order."""

    def __init__(self, items: Vectors, queries: Vectors, cosine: bool = False, tolerance: float = 0, *, product: bool = False) -> None:
        self.distance_function = "DOT_PRODUCT" if product else "COSINE" if cosine else "EUCLIDEAN"
        self.items, self.queries, self.cosine, self._tolerance = items, queries, cosine, tolerance
        self.dimensions = items.shape[1]
        self.keys = range(len(items))
        # Squared distances without the query's own length, which changes no order.
        wide = items.astype(numpy.float64)
        self._distances = (0 if product else numpy.einsum("ij,ij->i", wide, wide)) - 2 * (queries.astype(numpy.float64) @ wide.T)

    def recall(self, answers: Answers, eligible: Sequence[int]) -> float:
        """The percentage of the nearest eligible items that were found. Any of several items at the same distance counts."""
        hits, rows, allowed = 0, numpy.array(eligible), set(eligible)
        for distances, found in zip(self._distances, answers, strict=True):
            if len(found) > TOP_K or len(set(found)) < len(found) or not allowed.issuperset(found):
                raise Failed(f"a search returned too many, repeated, deleted or filtered items: {found}")
            limit = numpy.partition(distances[rows], TOP_K - 1)[TOP_K - 1]
            hits += sum(1 for key in found if distances[key] <= limit + self._tolerance)
        return 100 * hits / (TOP_K * len(answers))


def load(name: str, count: int) -> tuple[Dataset, Vectors]:
    """Also returns queries that are unlike the items: single words, or images that lie on their side."""
    if name == "wordnet":
        arrays = embeddings()
        return Dataset(arrays["items"][:count], arrays["queries"], cosine=True), arrays["words"]
    queries = images("t10k", QUERIES)
    return Dataset(images("train", count), queries), queries.reshape(-1, IMAGE_SIDE, IMAGE_SIDE).swapaxes(1, 2).reshape(QUERIES, -1)


def in_form_of(source: Dataset, vectors: Vectors) -> Vectors:
    fitted: Vectors = vectors / numpy.linalg.norm(vectors, axis=1, keepdims=True) if source.cosine else vectors.round().clip(0, 255)
    return fitted.astype(source.items.dtype)


def near_duplicates(source: Dataset, count: int) -> Dataset:
    """Copies that differ slightly, like the results of separate calls to a model. Any copy of a nearest vector counts."""
    draw = numpy.random.default_rng(1)
    copies = draw.permutation(numpy.repeat(source.items[: count // COPIES], COPIES, axis=0))
    noise, tolerance = (1e-4, 0.002) if source.cosine else (0.25, 4000)
    return Dataset(in_form_of(source, copies + noise * draw.standard_normal(copies.shape)), source.queries, source.cosine, tolerance)


def dense_topics(source: Dataset, count: int) -> Dataset:
    """Items and queries are moved most of the way to one of a few centres. The items of a topic are stored together."""

    def gathered(vectors: Vectors) -> Vectors:
        centres = source.items[-TOPICS:][numpy.arange(len(vectors)) * TOPICS // len(vectors)]
        return in_form_of(source, 0.85 * centres + 0.15 * vectors)

    return Dataset(gathered(source.items[:count]), gathered(source.queries), source.cosine)
