"""Compares servers or requests that differ in one thing, in alternating rounds on one table of small items."""

import argparse
import contextlib
import dataclasses
import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from comparison import data, load, shared, work
from comparison.options import at_least
from comparison.process import say
from comparison.statistic import Sample, median_with_margin, middle

SIZE = 100
TABLE = work.table(SIZE)
STORED_KEYS = 10_000
MANY_KEYS = 1_000_000  # so that most puts add an item
WARM_UP_S = 2
PUTS, GETS = work.dynamodb("put", SIZE), work.dynamodb("get", SIZE)

Samples = dict[str, list[Sample]]
Runner = Callable[[load.Load], Sample]


def add_options(parser: argparse.ArgumentParser, seconds: int = 5) -> None:
    parser.add_argument("--rounds", type=at_least(1), default=5, help="rounds of each (default: 5)")
    parser.add_argument("--seconds", type=at_least(1), default=seconds, help=f"seconds a round (default: {seconds})")
    parser.add_argument("--connections", type=at_least(1), default=32, help="wrk's connections (default: 32)")


def turns(names: Iterable[str], rounds: int) -> Iterator[tuple[int, str]]:
    """Yields the round's number and a name in the order A B, B A, ..., so that a machine that slows down slows all alike."""
    order = list(names)
    for number in range(rounds):
        yield from zip(itertools.repeat(number), order[::-1] if number % 2 else order)


def fill(server: Any, items: int = STORED_KEYS) -> None:
    caller = data.Caller(server.port)
    data.create(caller, TABLE)
    data.fill_table(caller, SIZE, items)


@contextlib.contextmanager
def filled(settings: Mapping[str, Mapping[str, Any]], items: int = STORED_KEYS) -> Iterator[dict[str, Any]]:
    """Runs a server that has TABLE for each name. Its settings go to shared.serving()."""
    with contextlib.ExitStack() as stack:
        servers = {name: stack.enter_context(shared.serving(**own)) for name, own in settings.items()}
        for server in servers.values():
            fill(server, items)
        yield servers


def runner(target: load.Target, templates: list[work.Template], keys: str = "uniform") -> Runner:
    return lambda settings: load.sample_of(load.wrk(target, templates, settings, keys))


def runners(servers: Mapping[str, Any], templates: list[work.Template]) -> dict[str, Runner]:
    return {name: runner(load.target_of(server), templates) for name, server in servers.items()}


def load_of(chosen: argparse.Namespace, keys: int) -> load.Load:
    return load.Load(chosen.seconds, chosen.connections, keys, seed=0, refused_max=0)


def measure(compared: Mapping[str, Runner], settings: load.Load, rounds: int) -> Samples:
    """Warms each up first. Within a round, all get the same keys."""
    for run in compared.values():
        run(dataclasses.replace(settings, seconds=min(settings.seconds, WARM_UP_S)))
    samples: Samples = {name: [] for name in compared}
    for number, name in turns(compared, rounds):
        samples[name].append(compared[name](dataclasses.replace(settings, seed=settings.seed + number + 1)))
        say(f"  {number + 1}/{rounds} {name:<9} {samples[name][-1]}")
    return samples


def report(samples: Samples) -> None:
    """Prints the medians, and compares the last with the first within each round. Other load changes processor time least."""
    for name, rounds in samples.items():
        print(f"{name:<9} {middle(rounds)}")
    first, *_, last = samples
    pairs = list(zip(samples[first], samples[last], strict=True))
    rate = median_with_margin([other.rate / base.rate for base, other in pairs])
    processor = median_with_margin([base.processor / other.processor for base, other in pairs if other.processor])
    print(f"{last} beside {first}: {rate} of the rate, {processor} of the requests in the same processor time", flush=True)


def compare(compared: Mapping[str, Runner], chosen: argparse.Namespace, keys: int = MANY_KEYS) -> None:
    report(measure(compared, load_of(chosen, keys), chosen.rounds))
