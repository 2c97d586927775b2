#!/usr/bin/env python3
"""What streams cost: a put with a stream of both images beside one without, live tails that have nothing to tell, and the disk.

    deploy/python bench/streams.py                     5 rounds of 5 s of each kind of put; then 1,000 live tails
    deploy/python bench/streams.py --retention 60      records are kept for a minute, while 1,000 puts a second come for four

The puts go to two processes, and change 10,000 items that are there. The rounds alternate. Compared are the processor time that the
server takes for each put, which other load on the machine changes least, and the rate. Needs wrk: deploy/install bench.
"""

import argparse
import resource
import socket
import statistics
import time
from typing import Any

from comparison import in_turns, load, shared
from comparison.in_turns import PUTS, STORED_KEYS, TABLE
from comparison.process import run_script

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
QUIET_S = 10


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    parser.add_argument("--tails", type=int, default=1000, help="live tails (default: 1000)")
    parser.add_argument("--retention", type=int, help="measure the disk instead, with records kept for so many seconds")
    parser.add_argument("--rate", type=int, default=1000, help="puts a second, with --retention (default: 1000)")
    options = parser.parse_args()
    if options.retention:
        measure_disk(options)
        return
    with in_turns.filled({"none": {}, "stream": {}}) as servers:
        servers["stream"].client().update_table(TableName=TABLE, StreamSpecification=BOTH)
        in_turns.compare(in_turns.runners(servers, PUTS), options, STORED_KEYS)
        servers["none"].stop()
        measure_tails(servers["stream"], options.tails)


def measure_tails(server: Any, count: int) -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    before = server.rss_bytes()
    tails = []
    for _ in range(count):
        tail = socket.create_connection(("127.0.0.1", server.port), timeout=20)
        tail.sendall(f"GET /streams/{TABLE} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        assert tail.recv(4096).startswith(b"HTTP/1.1 200")
        tails.append(tail)
    time.sleep(5)
    held, busy = server.rss_bytes(), shared.processor_seconds(server.pid)
    time.sleep(QUIET_S)
    used = shared.processor_seconds(server.pid) - busy
    print(f"{count} live tails: {(held - before) / count / 1024:.0f} KiB each, {used / QUIET_S * 100:.1f} % of a processor while idle")
    for tail in tails:
        tail.close()


def measure_disk(options: argparse.Namespace) -> None:
    """Puts for four times the retention; prints what is on the disk."""
    with shared.serving(args=["--stream-retention", str(options.retention)]) as server:
        in_turns.fill(server)
        server.client().update_table(TableName=TABLE, StreamSpecification=BOTH)
        begun, puts = time.monotonic(), 0
        for step in range(16):
            until = begun + (step + 1) * options.retention / 4
            worst: list[float] = []
            while not worst or time.monotonic() < until:
                settings = load.Load(1, max(1, options.rate // 250), STORED_KEYS, seed=puts, refused_max=0)
                result = load.wrk(load.target_of(server), PUTS, settings)
                puts += int(result["requests"])
                worst.append(result["p99"])
                time.sleep(max(0.0, min(until, begun + puts / options.rate) - time.monotonic()))
            kept = sum(one.stat().st_size for one in server.data_dir.rglob("changes/*")) / 2**20
            print(f"{time.monotonic() - begun:5.0f} s  {puts:9,.0f} puts  {kept:7.1f} MiB of records  "
                  f"p99 {statistics.median(worst):.1f} ms", flush=True)


if __name__ == "__main__":
    run_script(main)
