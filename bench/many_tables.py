#!/usr/bin/env python3
"""What a table costs where there are many: the time to make one more, and what the node does for those that are there.

    deploy/python bench/many_tables.py                        with a data folder, at 100, 1,000, 3,000 and 10,000 tables
    deploy/python bench/many_tables.py --in-memory --tables 100,3000
    deploy/python bench/many_tables.py --binary OTHER/stator  the same with another build, to compare

Each line is of one process alone: what a sync of 300 bytes takes on that disk just then (a CreateTable waits for a few of them),
CreateTable (median of 40, one after the other) and the processor time that one costs, DescribeTable, a page of ListTables and a GetItem
(medians of 40), one scrape of /metrics and /cluster, the processor that it takes while nobody asks for anything, and its memory. In
the end it is killed and started again, until it serves.
"""

import argparse
import functools
import http.client
import os
import pathlib
import statistics
import time
from collections.abc import Callable

from comparison import data, shared
from comparison.process import Process, processor_ms, run_script

SAMPLES = 40
IDLE_S = 5.0


class Server:
    """One process, which counts as started once /readyz says so."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, in_memory: bool) -> None:
        self.port, self.admin = shared.free_port(), shared.free_port()
        storage = ["--in-memory"] if in_memory else ["--data-dir", str(folder / "data")]
        self.process = Process([str(binary), "serve", "--port", str(self.port), "--admin-port", str(self.admin), *storage], folder / "log")

    def is_ready(self) -> bool:
        try:
            return self.fetch("/readyz")[0] == 200
        except OSError:
            return False

    def fetch(self, path: str) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.admin, timeout=120)
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read()

    def processor_seconds(self) -> float:
        return processor_ms(self.process.pid) / 1000


def median_ms(calls: list[Callable[[], object]]) -> float:
    took = []
    for call in calls:
        begun = time.perf_counter()
        call()
        took.append(1000 * (time.perf_counter() - begun))
    return statistics.median(took)


def sync_ms(folder: pathlib.Path) -> float:
    with open(folder / "sync", "ab", buffering=0) as file:

        def sync() -> None:
            file.write(bytes(300))
            os.fdatasync(file.fileno())

        return median_ms([sync] * SAMPLES)


def measure(server: Server, tables: int, folder: pathlib.Path) -> None:
    client = data.Caller(server.port)
    sync = sync_ms(folder)
    names = [f"more-{tables}-{number}" for number in range(SAMPLES)]
    before, begun = server.processor_seconds(), time.monotonic()
    time.sleep(IDLE_S)
    idle = (server.processor_seconds() - before) / (time.monotonic() - begun)
    before, begun = server.processor_seconds(), time.monotonic()
    create = median_ms([functools.partial(data.create, client, name) for name in names])
    spent = server.processor_seconds() - before - idle * (time.monotonic() - begun)
    describe = median_ms([functools.partial(client.request, "DescribeTable", TableName=name) for name in names])
    listing = median_ms([lambda: client.request("ListTables", ExclusiveStartTableName="table-00050")] * SAMPLES)
    get = median_ms([functools.partial(client.request, "GetItem", TableName=name, Key={"pk": {"S": "a"}}) for name in names])
    metrics = median_ms([lambda: server.fetch("/metrics")])
    cluster = median_ms([lambda: server.fetch("/cluster")])
    for name in names:
        client.request("DeleteTable", TableName=name)
    print(f"{tables:>7} {sync:>6.2f} {create:>12.2f} {1000 * spent / SAMPLES:>7.2f} {describe:>9.2f} {listing:>10.2f} {get:>8.2f} {metrics:>9.0f} {cluster:>9.0f} "
          f"{100 * idle:>7.1f} {server.process.memory_bytes() / 2**20:>11.0f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the server to measure")
    parser.add_argument("--tables", default="100,1000,3000,10000", metavar="N,...", help="rising numbers of tables")
    parser.add_argument("--in-memory", action="store_true", help="without a data folder")
    options = parser.parse_args()
    with shared.scratch_folder() as folder:
        server = Server(options.binary, folder, options.in_memory)
        try:
            server.process.wait_for(server.is_ready)
            print(" tables   sync  CreateTable     CPU  Describe  ListTables  GetItem  /metrics  /cluster  idle CPU  memory\n"
                  "            ms           ms      ms        ms          ms       ms        ms        ms         %     MiB", flush=True)
            there = 0
            for tables in (int(number) for number in options.tables.split(",")):
                begun = time.monotonic()
                data.each(functools.partial(data.create, data.Caller(server.port)), (f"table-{number:05}" for number in range(there, tables)))
                took = time.monotonic() - begun
                measure(server, tables, folder)
                print(f"        {tables - there} tables made in {took:.1f} s over {data.LOADERS} connections", flush=True)
                there = tables
            server.process.kill()
            if not options.in_memory:
                server = Server(options.binary, folder, in_memory=False)
                print(f"started again with {there} tables in {server.process.wait_for(server.is_ready):.1f} s", flush=True)
        finally:
            server.process.kill()


if __name__ == "__main__":
    run_script(main)
