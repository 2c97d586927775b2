"""Chooses a few combinations of options in which each value of an option meets each value of every other option."""

import itertools


def in_pairs(**options):
    """Takes a list of values for each option, and returns a dictionary for each combination. The choice is always the same."""
    rows = itertools.product(*(range(len(values)) for values in options.values()))
    pairs = {row: set(itertools.combinations(enumerate(row), 2)) for row in rows}
    missing, chosen = set().union(*pairs.values()), []
    while missing:
        best = max(pairs, key=lambda row: len(pairs[row] & missing))
        missing -= pairs[best]
        chosen.append({name: values[index] for (name, values), index in zip(options.items(), best, strict=True)})
    return chosen


def label(combination):
    """Returns a test's id."""
    return ",".join(f"{name}={'+'.join(value) if isinstance(value, list) else value}" for name, value in combination.items())
