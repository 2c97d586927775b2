"""Whether one order of all transactions explains what their clients saw, real time included. Each transaction appends a number of its
own to lists, so the final lists say in which order their writers came (after Elle's list-append)."""

import bisect
import dataclasses
import graphlib
import itertools

DONE, CANCELED, UNKNOWN = "done", "canceled", "unknown"


@dataclasses.dataclass
class Seen:
    number: int
    begun: float
    ended: float = float("inf")
    outcome: str = UNKNOWN
    writes: tuple = ()
    reads: dict = dataclasses.field(default_factory=dict)  # key: the list as it was seen


def anomaly(seen, lists):
    """What cannot be explained, as a text; None: all can. `lists`: {key: [number, ...]}, in the end."""
    for one in seen:
        found = [lists.get(key, []).count(one.number) for key in one.writes]
        if any(count > 1 for count in found):
            return f"{one.number} was written twice"
        if any(found) and not all(found):
            return f"{one.number} was done in part"
        if one.outcome == DONE and not all(found):
            return f"{one.number} was acknowledged, and is lost"
        if one.outcome == CANCELED and any(found):
            return f"{one.number} was said to be cancelled, and is there"
    before = {one.number: set() for one in seen}
    for numbers in lists.values():
        for earlier, later in itertools.pairwise(numbers):
            before[later].add(earlier)
    done = sorted((one for one in seen if one.outcome == DONE), key=lambda one: one.ended)
    ends = [one.ended for one in done]
    for place, one in enumerate(done):  # a chain of moments, joined by who ended, left by who begins
        before[("moment", place)] = {one.number} | ({("moment", place - 1)} if place else set())
    for one in seen:
        if place := bisect.bisect_left(ends, one.begun):
            before[one.number].add(("moment", place - 1))
        if one.outcome != DONE:
            continue
        for key, numbers in one.reads.items():
            if numbers != lists.get(key, [])[: len(numbers)]:
                return f"{one.number} saw {key} as it never was"
            if numbers:
                before[one.number].add(numbers[-1])
            if len(numbers) < len(lists.get(key, [])):
                before[lists[key][len(numbers)]].add(one.number)
    try:
        graphlib.TopologicalSorter(before).prepare()
    except graphlib.CycleError as circle:
        return f"no order explains this circle: {circle.args[1]}"
    return None
