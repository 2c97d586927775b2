"""The throughput of one table on clusters of several sizes. Each node has a small CPU quota, so one machine stands for several."""

import argparse
import concurrent.futures
import contextlib
import importlib
import itertools
import json
import math
import pathlib
import statistics
import threading
from typing import Any

from comparison import chart, cpu_quota, data, load, shared, tables, work
from comparison.process import say
from comparison.results import Raw

TITLES = {"put": "PutItem", "get": "GetItem", "query": "Query"}
TABLE = work.table(work.FILL_SIZE)
READ_ITEMS = 10_000
CONNECTIONS_PER_NODE = 96
WARM_UP_STEP_S = 15
SDK_PAUSE_S = 0.05


def template_of(kind: str) -> work.Template:
    """Puts add new items, and reads are eventually consistent."""
    if kind == "put":
        return work.new_item("dynamodb")
    key = {"S": work.KEY}
    fields = {"Key": {"pk": key}} if kind == "get" else {"KeyConditionExpression": "pk = :pk", "ExpressionAttributeValues": {":pk": key}}
    return work.Template(1, "/", TITLES[kind], json.dumps({"TableName": TABLE, **fields}))


class LimitedCluster:
    """A launcher's cluster whose nodes have quotas. `stack` ends it."""

    def __init__(self, chosen: argparse.Namespace, size: int, folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self._chosen, self._stack = chosen, stack
        self._seeds = itertools.count(1)
        self._noise = work.write_noise(folder, 1)
        self._nodes: list[dict[str, Any]] = []
        totals = ["--cores", str(size * math.ceil(chosen.quota)), "--memory", f"{size}GB"]
        self._cluster = shared.cluster(folder / str(size), size, chosen.binary, [*totals, *chosen.flags])
        stack.callback(self._cluster.end)
        self._cluster.start()
        caller = data.Caller(self._cluster.ports()[0])
        data.create(caller, TABLE)
        data.fill_table(caller, work.FILL_SIZE, READ_ITEMS)
        self._limit_new_nodes()

    def _limit_new_nodes(self) -> None:
        for node in self._cluster.state()["nodes"][len(self._nodes) :]:
            self._stack.enter_context(cpu_quota.limited(node["pid"], self._chosen.quota))
            self._nodes.append(node)

    def _grow(self, size: int) -> None:
        while len(self._nodes) < size:
            self._cluster.add()
            self._limit_new_nodes()

    def partitions(self) -> int:
        return sum(len(table["partitions"]) for table in self._cluster.status()["tables"])

    def rate(self, kind: str, seconds: int, refused_max: float = load.REFUSED_MAX) -> float:
        ports, pids = zip(*((node["port"], node["pid"]) for node in self._nodes), strict=True)
        before = [shared.processor_seconds(pid) for pid in pids]
        plan = load.Load(
            seconds, CONNECTIONS_PER_NODE * len(ports), READ_ITEMS, next(self._seeds), self._noise if kind == "put" else None, refused_max
        )
        rate = load.wrk(load.Target(ports[0], lambda: 0, ports[1:]), [template_of(kind)], plan)["rate"]
        self._cluster.check()
        busy = [
            f"{(shared.processor_seconds(pid) - used) / seconds / self._chosen.quota:.0%}" for pid, used in zip(pids, before, strict=True)
        ]
        say(f"  {len(ports)} nodes, {self.partitions()} partitions, {TITLES[kind]}: {rate:,.0f} a second; quotas used: {' '.join(busy)}")
        say(f"    leaders/replicas: {self.placement()}")
        return rate

    def placement(self) -> str:
        return " ".join(f"{node['leaders']}/{node['replicas']}" for node in self._cluster.status()["nodes"])

    def _sdk_failures(self, kind: str, stop: threading.Event) -> int:
        """Counts the calls that fail after three attempts, the default of most SDKs."""
        errors: Any = importlib.import_module("botocore.exceptions")
        client, failures = self._cluster.client(attempts=3), 0
        for number in itertools.takewhile(lambda _: not stop.wait(SDK_PAUSE_S), itertools.count()):
            key = {"pk": {"S": f"sdk{number}"}}
            try:
                client.put_item(TableName=TABLE, Item=key) if kind == "put" else client.get_item(TableName=TABLE, Key=key)
            except (errors.ClientError, errors.BotoCoreError) as failure:
                say(f"  an SDK call failed: {failure}")
                failures += 1
        return failures

    def warm_up(self, kind: str, size: int) -> int:
        """Grows to `size` meanwhile. Returns the number of failed SDK calls."""
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            failures, grown = (pool.submit(self._sdk_failures, kind, stop), pool.submit(self._grow, size))
            try:
                for left in range(self._chosen.warm_up, 0, -WARM_UP_STEP_S):
                    self.rate(kind, min(left, WARM_UP_STEP_S), refused_max=1)
            finally:
                stop.set()
        grown.result()
        return failures.result()


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> Raw:
    kinds = [chosen.only] if chosen.only else list(TITLES)
    sizes: list[Raw] = []
    with contextlib.ExitStack() as stack:
        for size in chosen.nodes:
            if not (sizes and chosen.grow):
                stack.close()
                cluster = LimitedCluster(chosen, size, folder, stack)
            failures = cluster.warm_up(kinds[0], size)
            rates = {kind: [cluster.rate(kind, chosen.seconds) for _ in range(chosen.rounds)] for kind in kinds}
            sizes.append({"nodes": size, "partitions": cluster.partitions(), "sdk_failures": failures, "rates": rates})
            ratio = statistics.median(rates[kinds[0]]) / statistics.median(sizes[0]["rates"][kinds[0]])
            say(f"{TITLES[kinds[0]]} on {size} nodes: {ratio:.2f} times the rate of {chosen.nodes[0]}")
    return {"rounds": chosen.rounds, "seconds": chosen.seconds, "quota": chosen.quota, "warm_up": chosen.warm_up, "sizes": sizes}


def medians(raw: Raw) -> dict[str, dict[str, float]]:
    """Requests a second, by operation and size of the cluster."""
    return {
        TITLES[kind]: {f"{size['nodes']} nodes": statistics.median(size["rates"][kind]) for size in raw["sizes"]}
        for kind in raw["sizes"][0]["rates"]
    }


def text(raw: Raw) -> str:
    sizes = raw["sizes"]
    rates = {title: list(by_size.values()) for title, by_size in medians(raw).items()}
    rows = [[f"{title} per second", *(f"{rate:,.0f}" for rate in row), f"{row[-1] / row[0]:.2f}"] for title, row in rates.items()]
    for title, field in (("Partitions in the end", "partitions"), ("Failed SDK calls during the warm-up", "sdk_failures")):
        rows.append([title, *(str(size[field]) for size in sizes), tables.NOTHING])
    columns = [*(f"{size['nodes']} nodes" for size in sizes), f"Ratio of {sizes[-1]['nodes']} to {sizes[0]['nodes']}"]
    return (
        f"Each node has a quota of {raw['quota']:g} cores and {CONNECTIONS_PER_NODE} client connections. One table with items of 1 KB is "
        f"measured after {raw['warm_up']} s of {next(iter(rates))} calls. Reads are eventually consistent."
        f"\n\n{tables.table('Measurement', columns, rows)}"
    )


def chart_of(raw: Raw) -> str:
    subtitle = f"One table with default settings, {raw['quota']:g} cores for each node"
    return chart.image("Throughput by the number of nodes", chart.draw_bars(medians(raw), 4, chart.WIDTH, subtitle, chart.COLORS["Stator"]))
