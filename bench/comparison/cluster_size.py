"""The processor time and the messages of a put on clusters of several sizes, with the same load on each partition.

The load is paced and far below the machine's capacity. At full load, nine processes on few cores would batch less than three,
and the figures would describe the machine.
"""
import argparse
import concurrent.futures
import dataclasses
import functools
import pathlib
import random
import statistics
import time
import urllib.request
from collections.abc import Callable, Sequence
from typing import Any

from comparison import data, shared, tables, work
from comparison.process import Failed, processor_ms, say
from comparison.results import Raw

SIZE = 100
CONNECTIONS_PER_NODE = 10
WARM_UP_S = 2
QUIET_S = 3  # without requests, before the idle cost is measured
LATE_MAX = 1.2  # a round may take so many times its planned duration
LINK_CLASSES = ("control", "data", "bulk", "request")


@dataclasses.dataclass(frozen=True)
class Usage:
    """What all nodes together used in a period."""

    seconds: float
    puts: int
    processor_ms: float
    messages: float
    bytes: float


def sent(nodes: Sequence[dict[str, Any]]) -> dict[str, float]:
    """The messages of each class, and the bytes of all, that the nodes have sent each other."""
    totals = dict.fromkeys([*LINK_CLASSES, "bytes"], 0.0)
    for node in nodes:
        with urllib.request.urlopen(f"http://127.0.0.1:{node['admin_port']}/metrics", timeout=30) as answer:
            series = shared.series_of(answer.read().decode())
        for name in LINK_CLASSES:
            totals[name] += series[f'stator_link_frames_total{{class="{name}",direction="out"}}']
            totals["bytes"] += series[f'stator_link_bytes_total{{class="{name}",direction="out"}}']
    return totals


def usage_during(title: str, nodes: Sequence[dict[str, Any]], action: Callable[[], int | None]) -> Usage:
    """`action` returns the number of its puts. The scrapes are outside the processor time."""
    sent_before = sent(nodes)
    begun, before = time.monotonic(), sum(processor_ms(node["pid"]) for node in nodes)
    puts = action() or 0
    seconds, used = time.monotonic() - begun, sum(processor_ms(node["pid"]) for node in nodes) - before
    more = {name: total - sent_before[name] for name, total in sent(nodes).items()}
    classes = ", ".join(f"{more[name]:.0f} {name}" for name in LINK_CLASSES)
    say(f"  {len(nodes)} processes, {title}: {seconds:.1f} s, {puts} puts, CPU {used:.0f} ms, messages: {classes}")
    return Usage(seconds, puts, used, sum(more[name] for name in LINK_CLASSES), more["bytes"])


def put_paced(pool: concurrent.futures.Executor, callers: Sequence[data.Caller], rate: int, seconds: int, seed: int) -> int:
    """Sends `rate` puts a second through each node, at random moments and under random keys. Returns their number."""
    body = work.dynamodb("put", SIZE)[0].body
    each = max(1, rate * seconds // CONNECTIONS_PER_NODE)
    begun = time.monotonic()

    def send(number: int) -> int:
        chance = random.Random(f"{seed} {number}")
        for moment in sorted(chance.uniform(0, seconds) for _ in range(each)):
            time.sleep(max(0.0, begun + moment - time.monotonic()))
            callers[number % len(callers)].call("PutItem", body.replace(work.KEY, f"{chance.randrange(10**8):08}"))
        return each

    puts = sum(pool.map(send, range(len(callers) * CONNECTIONS_PER_NODE)))
    time.sleep(max(0.0, begun + seconds - time.monotonic()))
    return puts


def measure_size(chosen: argparse.Namespace, size: int, folder: pathlib.Path) -> Raw:
    partitions, rate = size * chosen.partitions, chosen.partitions * chosen.rate
    cluster = shared.cluster(folder / str(size), size, chosen.binary, ["--partitions-per-table", str(partitions), *chosen.flags])
    try:
        cluster.start()
        nodes = cluster.state()["nodes"]
        callers = [data.Caller(node["port"]) for node in nodes]
        data.create(callers[0], work.table(SIZE))
        cluster.wait_for(lambda status: [table["status"] for table in status["tables"]] == ["ACTIVE"], "the table is active")
        cluster.wait_until_whole()
        with concurrent.futures.ThreadPoolExecutor(size * CONNECTIONS_PER_NODE) as pool:
            put_paced(pool, callers, rate, WARM_UP_S, 0)
            rounds = [
                usage_during(f"round {number}", nodes, functools.partial(put_paced, pool, callers, rate, chosen.seconds, number))
                for number in range(1, chosen.rounds + 1)
            ]
        time.sleep(QUIET_S)
        idle = usage_during("idle", nodes, lambda: time.sleep(chosen.seconds))
        cluster.check()
    finally:
        cluster.end()
    if statistics.median(one.seconds for one in rounds) > LATE_MAX * chosen.seconds:
        raise Failed(f"{size} processes did not keep up with {size * rate} puts a second: choose a lower --rate")
    return {"nodes": size, "partitions": partitions, "idle": dataclasses.asdict(idle), "rounds": [dataclasses.asdict(one) for one in rounds]}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> Raw:
    sizes = [measure_size(chosen, size, folder) for size in chosen.nodes]
    return {"rounds": chosen.rounds, "seconds": chosen.seconds, "rate": chosen.rate, "sizes": sizes}


def figures(size: Raw) -> dict[str, float]:
    """Of one size of cluster, by the title of their row."""

    def idle(field: str) -> float:
        return float(size["idle"][field] / size["idle"]["seconds"])

    def per_put(field: str, less_per_second: float = 0.0) -> float:
        return float(statistics.median((one[field] - less_per_second * one["seconds"]) / one["puts"] for one in size["rounds"]))

    return {
        "Puts per second": statistics.median(one["puts"] / one["seconds"] for one in size["rounds"]),
        "CPU time per put, µs": 1000 * per_put("processor_ms"),
        "CPU time per put above idle, µs": 1000 * per_put("processor_ms", idle("processor_ms")),
        "Messages between nodes per put": per_put("messages"),
        "Messages per put above idle": per_put("messages", idle("messages")),
        "Bytes between nodes per put": per_put("bytes"),
        "CPU use of an idle node, % of a core": idle("processor_ms") / 10 / size["nodes"],
        "Messages per second from an idle node": idle("messages") / size["nodes"],
    }


def text(raw: Raw) -> str:
    sizes = raw["sizes"]
    found = [figures(size) for size in sizes]
    rows = [
        [title, *(tables.number(one[title]) for one in found), f"{found[-1][title] / first:.2f}" if first > 0 else tables.NOTHING]
        for title, first in found[0].items()
    ]
    columns = [*(f"{size['nodes']} processes" for size in sizes), f"Ratio of {sizes[-1]['nodes']} to {sizes[0]['nodes']}"]
    return (
        f"This benchmark shows how the cost of a put changes with the number of nodes. The table has {sizes[0]['partitions'] // sizes[0]['nodes']} "
        f"partitions per node. Each partition receives {raw['rate']} puts of {SIZE} B per second, sent evenly through all nodes."
        f"\n\n{tables.table('Measurement', columns, rows)}\n\n"
        "CPU time is the sum over all nodes. At this low rate few puts share a sync or a message, so a put costs more than at full load."
    )
