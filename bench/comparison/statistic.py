"""Medians of rounds, and their ratios."""

import dataclasses
import math
import statistics
from collections.abc import Sequence

MARGIN_VALUES_MIN = 10


@dataclasses.dataclass(frozen=True)
class Sample:
    """One measurement: requests a second, milliseconds, and microseconds of the server's processor for a request."""

    rate: float
    p50: float
    p99: float
    processor: float

    def __str__(self) -> str:
        return f"{self.rate:>9,.0f}/s  p50 {self.p50:.2f} ms  p99 {self.p99:.2f} ms  CPU {self.processor:.1f} us"


def middle(samples: Sequence[Sample]) -> Sample:
    """Of each figure the median."""
    return Sample(*(statistics.median(values) for values in zip(*map(dataclasses.astuple, samples), strict=True)))


def ratio(ours: Sequence[Sample], theirs: Sequence[Sample]) -> float:
    """The quotient of the median rates, so that a reader can check it against the rates that a table shows."""
    return middle(ours).rate / middle(theirs).rate


def median_with_margin(values: Sequence[float]) -> str:
    """With enough values, adds the median's approximate 95 % confidence interval, which is the notch of a box plot."""
    if len(values) < MARGIN_VALUES_MIN:
        return f"{statistics.median(values):.2f}" if values else "-"
    lower, median, upper = statistics.quantiles(values)
    return f"{median:.3f} ± {1.57 * (upper - lower) / math.sqrt(len(values)):.3f}"
