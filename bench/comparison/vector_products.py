"""bench/vectors.py --dot-product: the recall of queries that weigh the components differently than the stored vectors do."""

import contextlib
import pathlib
from collections.abc import Iterator, Sequence

import numpy

from comparison import shared, tables, vector_data
from comparison.process import Failed, say
from comparison.vector_data import GROUPS, QUERIES, Dataset, Vectors
from comparison.vector_stator import HALF_FILTER, Stator, put_bodies

ITEMS = 20_000
FACTORS = 23
AIM_PERCENT = 97


def cases(count: int) -> Iterator[tuple[str, Vectors, Vectors]]:
    """Yields a title, items, and twice QUERIES queries."""
    draw = numpy.random.default_rng(1)
    factors, ratings = draw.normal(0, 0.2, (count, FACTORS)), draw.normal(3.5, 0.3, count)
    users = draw.normal(0, 0.2, (2 * QUERIES, FACTORS))
    yield "Factors and a rating, weighted", numpy.c_[factors, ratings], numpy.c_[users, numpy.full(len(users), 0.3)]
    unequal = factors * draw.lognormal(0, 0.5, (count, 1))
    yield "The same with unequal lengths, signed", numpy.c_[unequal, ratings], numpy.c_[users, draw.normal(0, 1, len(users))]
    liked, disliked = vector_data.images("t10k", 4 * QUERIES).astype(float).reshape(2, 2 * QUERIES, -1)
    yield "Fashion-MNIST, one image minus another", vector_data.images("train", count), liked - disliked


def measure(stator: Stator, dataset: Dataset, warm_up: Vectors, *, filtered: bool) -> tuple[float, float]:
    """Returns the recall and the share of searches that used the graph, in percent."""
    condition = HALF_FILTER if filtered else ""
    eligible = [key for key in dataset.keys if not filtered or key % GROUPS < GROUPS // 2]
    answers, methods = stator.settled_answers(warm_up, dataset.queries, condition)
    return dataset.recall(answers, eligible), 100 * methods["graph"] / sum(methods.values())


def run(binary: pathlib.Path, baseline: pathlib.Path | None, count: int, flags: Sequence[str]) -> None:
    builds = {"Stator": binary} | ({"Earlier build": baseline} if baseline else {})
    rows: dict[str, list[tuple[float, float]]] = {}
    for title, items, queries in cases(count):
        dataset, bodies = Dataset(items, queries[QUERIES:], product=True), put_bodies(items)
        for name, build in builds.items():
            say(f"{name}: {title}")
            with shared.scratch_folder() as folder, contextlib.closing(Stator(dataset, folder / "stator", build, flags)) as stator:
                stator.fill(bodies)
                for row, filtered in ((title, False), (f"{title}, filtered", True)):
                    rows.setdefault(row, []).append(measure(stator, dataset, queries[:QUERIES], filtered=filtered))
    cells = [[title, *(f"{recall:.1f} ({by_graph:.0f})" for recall, by_graph in figures)] for title, figures in rows.items()]
    print(tables.table("Recall, % (searches by graph, %)", list(builds), cells))
    if missed := [title for title, figures in rows.items() if figures[0][0] < AIM_PERCENT]:
        raise Failed(f"the recall is below {AIM_PERCENT} % for: {'; '.join(missed)}")
