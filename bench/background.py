"""The rates of background jobs, and the latency of clients meanwhile, on one node and on three. Needs root.

    deploy/python bench/background.py                                            the published table and chart
    deploy/python bench/background.py --baseline OTHER/stator --events backup    one job, beside another build

The events run beside a steady application. The jobs among them also run alone, and beside a few gets. Each of these three scenarios
has a new cluster, so that a job always finds the same data. Three nodes are 1 ms apart. They delay each other in a way that none of
them can control, so a single node is measured too, on a core of its own.
"""

import argparse
import collections
import contextlib
import importlib
import json
import math
import os
import pathlib
import random
import re
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from comparison import (
    background_report,
    bulk,
    data,
    open_loop,
    options,
    orders,
    publish,
    shared,
    work,
    zones,
)
from comparison.background_report import EVENTS, ITEMS_MIN, JOBS, SCENARIOS
from comparison.process import run_script, say
from comparison.results import Raw

waiting: Any = importlib.import_module("harness.waiting")

APPLICATION, RESTORED = "application", "restored"
APPLICATION_ITEMS = 5000
ROUND_TRIP_MS, PARTITIONS = 1, 3
STOPPED_NODE = 3  # Clients use the other two.
CALM_S, PAUSE_S, POLL_S, TIMEOUT_S = 10, 2, 0.1, 1800
# Work continues after these events have ended: rows are removed, and leaders move back.
AFTERMATH_S = {"delete": 5, "restart": 4, "rebuild": 2}
NEEDS = {"restore": ["backup"], "delete": ["backup", "restore"]}


def wait(condition: Callable[[], bool], what: str) -> None:
    waiting.wait_until(condition, what, TIMEOUT_S, POLL_S)


class Events:
    """Has a method for each of EVENTS, which returns when the event has ended."""

    def __init__(self, nodes: Any, items: int, noise: str) -> None:
        self._nodes, self._items, self._noise = nodes, items, noise
        self._port = nodes.places[0].port
        self._backup_arn = ""
        caller = data.Caller(self._port)
        for table in (APPLICATION, orders.TABLE):
            data.create(caller, table)
        nodes.wait_until_whole()
        data.fill_table(caller, work.FILL_SIZE, APPLICATION_ITEMS, APPLICATION)

    def _request(self, operation: str, **fields: Any) -> Any:
        """Uses a new connection, because the server may close an idle one during a long event."""
        return data.Caller(self._port).request(operation, **fields)

    def _table(self, name: str) -> Any:
        return self._request("DescribeTable", TableName=name)["Table"]

    def _rejoin(self) -> None:
        """The harness's wait_until_whole needs a moment without any lag, which steady writes leave only by chance."""

        def is_whole(number: int) -> bool:
            self._nodes.check()
            return bool(self._nodes.ready(number) and (self._nodes.says(number) or {}).get("fully_replicated"))

        self._nodes.launch(STOPPED_NODE)
        wait(lambda: all(map(is_whole, reversed(self._nodes.numbers))), "the cluster is fully replicated")

    def nothing(self) -> None:
        time.sleep(CALM_S)

    def load(self) -> None:
        item = {"pk": {"S": work.KEY}, "text": {"S": orders.RANDOM_TEXT + orders.REPEATED_TEXT}}
        bodies = bulk.batches(item, self._items, [orders.TABLE], self._noise)
        # The first random letters become the key of the index, whose order is thus unrelated to the table's.
        text_start = re.compile(r'"text": \{"S": "(...)')
        bulk.load(self._port, (text_start.sub(r'"customer": {"S": "\1"}, \g<0>', body) for body in bodies))

    def backup(self) -> None:
        self._backup_arn = self._request("CreateBackup", TableName=orders.TABLE, BackupName="backup")["BackupDetails"]["BackupArn"]

        def details() -> Any:
            return self._request("DescribeBackup", BackupArn=self._backup_arn)["BackupDescription"]["BackupDetails"]

        wait(lambda: details()["BackupStatus"] == "AVAILABLE", "the backup is available")

    def restore(self) -> None:
        self._request("RestoreTableFromBackup", TargetTableName=RESTORED, BackupArn=self._backup_arn)
        wait(lambda: self._table(RESTORED)["TableStatus"] == "ACTIVE", "the table is restored")

    def index(self) -> None:
        key = {"AttributeName": "customer"}
        index = {"IndexName": "by-customer", "KeySchema": [key | {"KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
        definitions = [key | {"AttributeType": "S"}]
        self._request("UpdateTable", TableName=orders.TABLE, AttributeDefinitions=definitions, GlobalSecondaryIndexUpdates=[{"Create": index}])
        wait(lambda: self._table(orders.TABLE)["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE", "the index is built")

    def delete(self) -> None:
        self._request("DeleteTable", TableName=RESTORED)

    def restart(self) -> None:
        self._nodes.terminate(STOPPED_NODE)
        time.sleep(PAUSE_S)
        self._rejoin()

    def rebuild(self) -> None:
        self._nodes.terminate(STOPPED_NODE)
        shutil.rmtree(self._nodes.places[STOPPED_NODE - 1].folder)
        self._rejoin()


def clients_of(scenario: str) -> list[open_loop.Client]:
    draw = random.Random(1)

    def client(operation: str, rate: int, **fields: Any) -> open_loop.Client:
        body = json.dumps({"TableName": APPLICATION, **fields})
        return open_loop.Client(operation, lambda: work.filled_in(body, draw.randrange(APPLICATION_ITEMS), draw.randrange(10**8)), rate)

    key = {"pk": {"S": work.KEY}}
    if scenario == "steady":
        return [client("PutItem", 200, Item=work.item(work.FILL_SIZE)), client("GetItem", 200, Key=key, ConsistentRead=True)]
    return [client("GetItem", 50, Key=key)] if scenario == "gets" else []


def p99_ms(calls: Sequence[open_loop.Call]) -> float:
    return sorted(call.ms for call in calls)[math.ceil(0.99 * len(calls)) - 1]


def summarize(events: dict[str, Raw], calls: Sequence[open_loop.Call], start: float) -> Raw:
    """A call belongs to the event in which it began. A failure in a pause counts for the event before it."""
    for name, event in events.items():
        during = [call for call in calls if event["from"] <= call.began - start < event["to"]]
        operations = sorted({call.operation for call in during})
        event["p99"] = {operation: p99_ms([call for call in during if call.operation == operation]) for operation in operations}
        errors = [call.error for call in calls if call.error and event["from"] <= call.began - start < event["to"] + PAUSE_S]
        event["failures"] = len(errors)
        if errors:
            say(f"  {name}: {len(errors)} requests failed, the first with {errors[0]}")
    by_second = collections.defaultdict(list)
    for call in calls:
        by_second[math.floor(call.began - start)].append(call)
    seconds = sorted(second for second in by_second if second >= 0)
    return {"events": events, "timeline": {str(second): p99_ms(by_second[second]) for second in seconds}}


@contextlib.contextmanager
def cluster(binary: pathlib.Path, count: int, cores: int, flags: Sequence[str]) -> Iterator[Any]:
    if count > 1:
        with zones.cluster(binary, ROUND_TRIP_MS, PARTITIONS, [f"--cores={cores}", *flags]) as nodes:
            yield nodes
        return
    own, *others = everywhere = sorted(os.sched_getaffinity(0))
    try:
        os.sched_setaffinity(0, [own])  # The node inherits this, and the clients the next one.
        with zones.cluster(binary, None, 1, flags, count=1) as nodes:
            os.sched_setaffinity(0, others or [own])
            yield nodes
    finally:
        os.sched_setaffinity(0, everywhere)


def measure(binary: pathlib.Path, count: int, cores: int, scenario: str, chosen: argparse.Namespace) -> Raw:
    measured = {}
    with shared.scratch_folder() as folder:
        flags = ["--memory=2GB", f"--archive={folder / 'archive'}", *chosen.flags]
        with cluster(binary, count, cores, flags) as nodes:
            events = Events(nodes, chosen.items, work.write_noise(folder, 1).read_text())
            with open_loop.running([place.port for place in nodes.places[: STOPPED_NODE - 1]], clients_of(scenario)) as calls:
                start = time.monotonic() + PAUSE_S
                for name in chosen.events:
                    if (scenario != "steady" and name not in JOBS) or (count == 1 and name in ("restart", "rebuild")):
                        continue
                    time.sleep(PAUSE_S)
                    began = time.monotonic()
                    getattr(events, name)()
                    seconds = time.monotonic() - began
                    time.sleep(AFTERMATH_S.get(name, 0))
                    measured[name] = {"from": began - start, "to": time.monotonic() - start, "seconds": seconds}
                    nodes.check()
                    say(f"  {name}: {seconds:.1f} s")
    return summarize(measured, calls, start)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0], allow_abbrev=False)
    parser.add_argument("--nodes", type=options.some_of(["1", "3"]), default=["1", "3"], metavar="N,...", help="with a run for each [1,3]")
    parser.add_argument("--cores", type=options.numbers, default=[2], metavar="N,...", help="of three nodes, with a run for each [2]")
    parser.add_argument("--items", type=options.at_least(1000), default=ITEMS_MIN, help=f"items of 1 KB that the jobs move [{ITEMS_MIN}]")
    parser.add_argument("--baseline", type=pathlib.Path, metavar="PATH", help="another build to measure; it is not published")
    for flag, known in (("--events", list(EVENTS)), ("--scenarios", list(SCENARIOS))):
        parser.add_argument(flag, type=options.some_of(known), default=known, metavar="NAME,...", help=f"of {', '.join(known)} [all]")
    options.add_common(parser)
    chosen = parser.parse_args()
    needed = {"nothing", "load", *chosen.events, *(earlier for name in chosen.events for earlier in NEEDS.get(name, []))}
    chosen.events = [name for name in EVENTS if name in needed]
    for binary in filter(None, (chosen.binary, chosen.baseline)):
        if not binary.exists():
            parser.error(f"there is no {binary}")
    if chosen.write_docs and (reason := background_report.too_short(vars(chosen))):
        parser.error(reason)
    return chosen


def main() -> None:
    chosen = parse()
    binaries = {"stator": chosen.binary} | ({"baseline": chosen.baseline.resolve()} if chosen.baseline else {})
    runs = {  # A single node always gets one core, so it has one run.
        count if count == "1" or len(chosen.cores) == 1 else f"{count} x {cores}-core": (int(count), cores)
        for count in chosen.nodes
        for cores in chosen.cores
    }
    servers: Raw = {name: {label: {} for label in runs} for name in binaries}
    seconds = dict.fromkeys(binaries, 0.0)
    for label, (count, cores) in runs.items():
        for scenario in chosen.scenarios:
            for name, binary in binaries.items():
                say(f"{name}, {label} nodes, {scenario}")
                began = time.monotonic()
                servers[name][label][scenario] = measure(binary, count, cores, scenario, chosen)
                seconds[name] += time.monotonic() - began
    raw = {"command": options.command("bench/background.py"), "rounds": 1, "seconds": round(seconds["stator"]), "items": chosen.items}
    publish.report("background", raw | {"events": chosen.events, "scenarios": chosen.scenarios, "servers": servers}, chosen)


if __name__ == "__main__":
    run_script(main)
