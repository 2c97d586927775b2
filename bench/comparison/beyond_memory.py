"""A table that grows far beyond the server's memory: what each kind of work costs at two sizes, and what deleting it costs."""

import argparse
import base64
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import time
from collections.abc import Iterator

from comparison import (
    bulk,
    data,
    load,
    memory_limit,
    open_loop,
    orders,
    peers,
    tables,
    work,
)
from comparison.memory_limit import MemoryLimit
from comparison.peers import Peer, Server
from comparison.process import Failed, say
from comparison.results import Raw
from comparison.statistic import Sample, middle

TABLE, OTHER_TABLE = "orders", "other"
LOAD_STEPS = 5  # to each size. The last one gives the rate.
OTHER_RATE = 200  # puts a second, and as many gets
OTHER_ITEMS = 1000
QUIET_S = 15
SETTLE_MAX_S, DELETION_MAX_S = 60, 900
DB_BENCH_READS = 20_000


def disk_reads(folder: pathlib.Path) -> int:
    """The kernel counts them only for the whole device."""
    device = folder.stat().st_dev
    return int(pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[0])


class Items:
    """The requests for items that compress to about 0.6, in the protocol of one server."""

    def __init__(self, protocol: str, size: int) -> None:
        self.is_etcd = protocol == "etcd"
        repeated = ("lorem ipsum " * size)[: size * 45 // 100]
        noise = size - len(repeated)
        if self.is_etcd:
            self.item: Raw = {"key": work.KEY, "value": work.NOISE * (noise // 3 * 4) + base64.b64encode(repeated.encode()).decode()}
            self.put = work.Template(1, "/v3/kv/put", "", json.dumps(self.item))
            self.reads = {"get": orders.get(protocol)}
            return
        key = {"S": work.KEY}
        self.item = {"pk": key, "text": {"S": work.NOISE * noise + repeated}}
        self.put = self._request("PutItem", Item=self.item)
        query = self._request("Query", KeyConditionExpression="pk = :k", ExpressionAttributeValues={":k": key})
        self.reads = {"get": self._request("GetItem", Key={"pk": key}), "query": query}

    @staticmethod
    def _request(operation: str, **fields: object) -> work.Template:
        return work.Template(1, "/", operation, json.dumps({"TableName": TABLE, **fields}))

    def load(self, port: int, keys: range, noise: str, deadline: float) -> None:
        def bodies() -> Iterator[str]:
            for body in bulk.batches(self.item, keys.stop, [TABLE], noise, keys.start):
                if time.monotonic() > deadline:
                    raise TimeoutError
                yield body

        if not self.is_etcd:
            bulk.load(port, bodies())
            return
        caller = data.Caller(port)

        def write(body: str) -> None:
            puts = json.loads(body)["RequestItems"][TABLE]
            data.write_etcd_batch(caller, (json.dumps({"requestPut": put["PutRequest"]["Item"]}) for put in puts))

        data.each(write, bodies())


class Run:
    """One server, from its empty folder to the deletion of the table."""

    def __init__(self, peer: Peer, chosen: argparse.Namespace, folder: pathlib.Path, noise: pathlib.Path) -> None:
        self._chosen, self._noise = chosen, noise
        self._items = Items(peer.protocol, chosen.item_bytes)
        self.server = Server(peer, folder)
        self.loaded = 0
        self._written_by_load = 0

    def create_tables(self) -> None:
        for name in () if self._items.is_etcd else (TABLE, OTHER_TABLE):
            data.create(data.Caller(self.server.port), name)

    def grow_to(self, items: int) -> Raw:
        first, noise, rate = self.loaded, self._noise.read_text(), 0.0
        deadline = time.monotonic() + self._chosen.load_seconds
        for step in range(1, LOAD_STEPS + 1):
            keys = range(self.loaded, first + (items - first) * step // LOAD_STEPS)
            begun, written = time.monotonic(), self.server.process.written_bytes()
            self._items.load(self.server.port, keys, noise, deadline)
            rate, self.loaded = len(keys) / (time.monotonic() - begun), keys.stop
            self._written_by_load += self.server.process.written_bytes() - written
            say(f"  {self.server.peer.title} has {self.loaded:,} items, and loads {rate:,.0f} a second")
        return {"items": items, "load": rate, "written": self._written_by_load / items, "disk": self.server.disk_bytes()}

    def _wrk(self, request: work.Template, connections: int, number: int) -> dict[str, float]:
        """Each round has its own seed, or it would find its keys in memory."""
        offered = load.Load(self._chosen.seconds, connections, self.loaded, self._chosen.seed + number, self._noise)
        return load.wrk(load.target_of(self.server), [request], offered)

    def measure(self) -> Raw:
        found: Raw = {}
        seeds = iter(range(1000))
        for kind, request in (("put", self._items.put), ("get", self._items.reads["get"])):
            rounds = [self._wrk(request, self._chosen.connections[0], next(seeds)) for _ in range(self._chosen.rounds)]
            found[kind] = [dataclasses.asdict(load.sample_of(figures)) for figures in rounds]
        self.server.settle(SETTLE_MAX_S)
        for kind, request in self._items.reads.items():
            before = disk_reads(self.server.data)
            requests = self._wrk(request, 1, next(seeds))["requests"]
            found[f"{kind}_reads"] = (disk_reads(self.server.data) - before) / requests
        self.server.process.kill()
        self.server = Server(self.server.peer, self.server.data.parent)
        return found | {"start": self.server.start_seconds}

    def delete(self) -> Raw:
        """Ends when nine tenths of the items' space are free. Another table is in use meanwhile, and for a while before."""

        def key() -> Raw:
            return {"pk": {"S": str(random.randrange(OTHER_ITEMS))}}

        def item_bytes() -> int:
            return self.server.disk_bytes("*.ldb")

        clients = [
            open_loop.Client("PutItem", lambda: {"TableName": OTHER_TABLE, "Item": key()}, OTHER_RATE),
            open_loop.Client("GetItem", lambda: {"TableName": OTHER_TABLE, "Key": key()}, OTHER_RATE),
        ]
        self.server.settle(SETTLE_MAX_S)
        with open_loop.running([self.server.port], clients) as calls:
            time.sleep(QUIET_S)
            full, used, begun = item_bytes(), self.server.process.processor_seconds(), time.monotonic()
            data.Caller(self.server.port).request("DeleteTable", TableName=TABLE)
            while item_bytes() > full / 10:
                if time.monotonic() - begun > DELETION_MAX_S:
                    raise Failed(f"the table's space is not free after {DELETION_MAX_S} s")
                time.sleep(1)
            found = {"seconds": time.monotonic() - begun, "cpu": self.server.process.processor_seconds() - used}
        if failed := next((call for call in calls if call.error), None):
            raise Failed(f"{failed.operation} failed beside the deletion: {failed.error}")
        for name, during in (("p99_before", False), ("p99_during", True)):
            found[name] = statistics.quantiles([call.ms for call in calls if (call.began >= begun) == during], n=100)[-1]
        return found


def measure_server(peer: Peer, chosen: argparse.Namespace, folder: pathlib.Path, limit: MemoryLimit) -> Raw:
    """A server that fails on the way, as for lack of memory, keeps the figures that it has reached."""
    limited = dataclasses.replace(peer, command=lambda data_folder, port: limit.around(peer.command(data_folder, port)))
    run = Run(limited, chosen, folder / peer.name, folder / "noise")
    found: Raw = {"sizes": []}
    try:
        run.create_tables()
        for items in (chosen.items // chosen.growth, chosen.items):
            found["sizes"].append(run.grow_to(items) | run.measure())
        if peer.name in (tables.OURS, orders.BASELINE):
            found["deletion"] = run.delete()
    except (Failed, OSError, http.client.HTTPException) as failure:
        say(f"{peer.title} has failed: {failure!r}")
        found |= {"failed_after": run.loaded, "timeout": chosen.load_seconds if isinstance(failure, TimeoutError) else 0}
    finally:
        run.server.process.kill()
    return found


def measure_db_bench(chosen: argparse.Namespace, folder: pathlib.Path, limit: MemoryLimit) -> Raw:
    """RocksDB without a server, so only its disk traffic can be compared."""

    def run(*flags: str) -> int:
        """Returns the bytes that it wrote."""
        command = [peers.program("db_bench"), f"--db={folder}", f"--num={chosen.items}", f"--value_size={chosen.item_bytes}", *flags]
        command += ["--compression_ratio=0.6", "--bloom_bits=10", "--level_compaction_dynamic_level_bytes=true"]
        with subprocess.Popen(limit.around(command), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            raise Failed(f"db_bench {flags[0]} ended with status {os.waitstatus_to_exitcode(status)}")
        return 512 * usage.ru_oublock

    written = run("--benchmarks=filluniquerandom,waitforcompaction")
    before = disk_reads(folder)
    run("--benchmarks=readrandom", "--use_existing_db=true", f"--reads={DB_BENCH_READS}")
    found = {"items": chosen.items, "written": written / chosen.items, "get_reads": (disk_reads(folder) - before) / DB_BENCH_READS}
    found["disk"] = sum(path.stat().st_size for path in folder.iterdir())
    shutil.rmtree(folder)
    return {"title": "db_bench", "sizes": [found]}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    work.write_noise(folder, chosen.seed)
    try:
        limit = MemoryLimit(chosen.memory_mib * tables.MIB)
    except memory_limit.Unavailable as reason:
        raise Failed(f"--beyond-memory needs a cgroup of its own, and usually root: {reason}") from reason
    with contextlib.closing(limit):
        servers = orders.servers_of(chosen, ["--memory", f"{chosen.memory_mib}MB", *chosen.flags])
        raw, reasons = orders.measure_each(chosen, servers, folder, lambda peer: measure_server(peer, chosen, folder, limit))
        if chosen.only != [tables.OURS]:
            raw["servers"]["db_bench"] = measure_db_bench(chosen, folder / "db_bench", limit)
    return raw | {"memory_mib": chosen.memory_mib, "item_bytes": chosen.item_bytes}, reasons


def figures_of(size: Raw) -> dict[str, float | None]:
    def scaled(field: str, unit: float = 1) -> float | None:
        return size[field] / unit if field in size else None

    def rate(kind: str) -> float | None:
        return middle([Sample(**sample) for sample in size[kind]]).rate if kind in size else None

    return {
        "Disk space, GB": scaled("disk", 1e9),
        "Items loaded per second": scaled("load"),
        "KB written for each loaded item": scaled("written", 1e3),
        "Overwrites per second": rate("put"),
        "Gets per second": rate("get"),
        "Disk reads of a get": scaled("get_reads"),
        "Disk reads of a Query that names one item": scaled("query_reads"),
        "Start after a kill, s": scaled("start"),
    }


def text(raw: Raw) -> str:
    runs = raw["servers"].values()
    columns = {f"{run['title']}, {size['items']:,} items": figures_of(size) for run in runs for size in run["sizes"]}
    rows = [[name, *(tables.NOTHING if one[name] is None else tables.number(one[name] or 0) for one in columns.values())] for name in figures_of({})]
    introduction = (
        f"A cgroup limits each server and its page cache to {raw['memory_mib']} MiB. Items have {raw['item_bytes']:,} bytes, which compress "
        f"to about 60 % of that, and are loaded in batches. Overwrites and gets of random items follow at once, on {raw['connections']} connections."
    )
    notes = []
    for run in filter(lambda run: "failed_after" in run, runs):
        cause = f"did not finish loading within {run['timeout']} s" if run.get("timeout") else "failed"
        notes.append(f"{run['title']} {cause}. Before that, it had loaded {run['failed_after']:,} items.")
    if "db_bench" in raw["servers"]:
        notes.append("`db_bench` is RocksDB without a server or a Raft log, so only its disk traffic is shown.")
    for run in runs:
        if deletion := run.get("deletion"):
            shown = {name: tables.number(value) for name, value in deletion.items()}
            notes.append(
                f"After DeleteTable, {run['title']} frees nine tenths of the space in {shown['seconds']} s, with {shown['cpu']} s of CPU time. "
                f"Another table with {2 * OTHER_RATE} requests a second has a p99 of {shown['p99_during']} ms meanwhile, "
                f"and of {shown['p99_before']} ms before."
            )
    return f"{introduction}\n\n{tables.table('Measurement', list(columns), rows)}\n\n{' '.join(notes)}"
