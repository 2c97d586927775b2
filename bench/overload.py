#!/usr/bin/env python3
"""Fairness and useful work under overload, on three processes.

    deploy/python bench/overload.py                 about a minute
    deploy/python bench/overload.py --timeout 1     clients that leave before the server's own timeout

First, puts and consistent gets go to the leader of a small table, while 2 and then 48 clients scan another table through the same
node. Then Scans arrive at five times the peak rate, whether or not earlier ones have finished. A response is useful if it is a page
that arrives within the timeout. The exit code is 1 if a p99 more than doubles, or the useful rate is below 0.8 of the peak.
"""

import argparse
import asyncio
import collections
import contextlib
import json
import re
import resource
import sys
import time
from typing import Any

from comparison import data, shared

ITEMS = 30_000
SCAN: dict[str, Any] = {"TableName": "heavy", "FilterExpression": "a < :zero", "ExpressionAttributeValues": {":zero": {"N": "0"}}}


async def send(port: int, operation: str, body: dict[str, Any]) -> int:
    """Returns the status. Each request has its own connection, which is closed if the request is cancelled."""
    text = json.dumps(body)
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    with contextlib.closing(writer):
        fields = f"Host: localhost\r\nX-Amz-Target: DynamoDB_20120810.{operation}\r\nContent-Length: {len(text)}"
        writer.write(f"POST / HTTP/1.1\r\n{fields}\r\n\r\n{text}".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        await reader.readexactly(int(re.findall(rb"(?i)content-length: (\d+)", head)[0]))
        return int(head.split()[1])


async def scan_until(port: int, end: float) -> int:
    pages = 0
    while time.monotonic() < end:
        pages += await send(port, "Scan", SCAN) == 200 and time.monotonic() < end
    return pages


async def p99_ms(port: int, operation: str, end: float) -> float:
    latencies = []
    while (begin := time.monotonic()) < end:
        key = {"pk": {"S": str(begin)}}
        body: dict[str, Any] = {"Item": key} if operation == "PutItem" else {"Key": key, "ConsistentRead": True}
        status = await send(port, operation, body | {"TableName": "small"})
        latencies.append((time.monotonic() - begin) * 1000 if status == 200 else float("inf"))
        await asyncio.sleep(0.005)
    return sorted(latencies)[len(latencies) * 99 // 100]


async def beside_scanners(port: int, scanners: int, seconds: float) -> tuple[float, float, float]:
    """Returns the p99 of puts and of gets, and the pages a second."""
    end = time.monotonic() + seconds
    scans = asyncio.gather(*(scan_until(port, end) for _ in range(scanners)))
    puts, gets = await asyncio.gather(p99_ms(port, "PutItem", end), p99_ms(port, "GetItem", end))
    rate = sum(await scans) / seconds
    print(f"{scanners:2} scanners: p99 of puts {puts:.1f} ms, of consistent gets {gets:.1f} ms; {rate:.0f} pages/s", flush=True)
    return puts, gets, rate


async def useful_rate(port: int, rate: float, seconds: float, timeout: float) -> float:
    """Counts only after the queue has had time to reach its steady length."""
    begin, warm_up = time.monotonic(), 1.5 * timeout
    outcomes: collections.Counter[str] = collections.Counter()

    async def scan() -> None:
        try:
            outcome = str(await asyncio.wait_for(send(port, "Scan", SCAN), timeout))
        except (OSError, EOFError) as error:
            outcome = type(error).__name__
        outcomes[outcome] += warm_up <= time.monotonic() - begin < warm_up + seconds

    async with asyncio.TaskGroup() as scans:
        for number in range(int(rate * (warm_up + seconds))):
            await asyncio.sleep(begin + number / rate - time.monotonic())
            scans.create_task(scan())
    print(f"{rate:.0f} Scans/s offered, {outcomes.total() / seconds:.0f}/s ended: {dict(outcomes)}")
    return outcomes["200"] / seconds


async def measure(port: int, items: int, seconds: float, timeout: float) -> bool:
    for first in range(0, items, 25):
        batch = [{"PutRequest": {"Item": {"pk": {"S": f"{n:020}"}, "a": {"N": str(n)}}}} for n in range(first, first + 25)]
        assert await send(port, "BatchWriteItem", {"RequestItems": {"heavy": batch}}) == 200
    few, many = [await beside_scanners(port, scanners, seconds) for scanners in (2, 48)]
    puts, gets = many[0] / few[0], many[1] / few[1]
    print(f"p99 beside 48 scanners over that beside 2: puts {puts:.2f}, consistent gets {gets:.2f} (aim: at most 2)")
    end = time.monotonic() + seconds
    peak = max(few[2], many[2], sum(await asyncio.gather(*(scan_until(port, end) for _ in range(16)))) / seconds)
    useful = await useful_rate(port, 5 * peak, seconds, timeout) / peak
    print(f"useful responses at five times the capacity, over the peak of {peak:.0f}/s: {useful:.2f} (aim: at least 0.8)")
    return puts <= 2 and gets <= 2 and useful >= 0.8


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seconds", type=float, default=6, help="length of each measurement (default: 6)")
    parser.add_argument("--timeout", type=float, default=5, help="seconds after which a client leaves (default: 5)")
    parser.add_argument("--items", type=int, default=ITEMS, help=f"items in the scanned table (default: {ITEMS})")
    parser.add_argument(
        "--forwarded", action="store_true", help="send consistent Scans through a node that does not lead their table"
    )
    options = parser.parse_args()
    SCAN["ConsistentRead"] = options.forwarded
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with shared.scratch_folder() as folder, contextlib.ExitStack() as stack:
        cluster = shared.cluster(folder / "data", 3, shared.BINARY, [])
        stack.callback(cluster.end)
        cluster.start()
        for table in ("heavy", "small"):
            data.create(data.Caller(cluster.ports()[0]), table)
        cluster.wait_until_whole()
        node = cluster.leader_of("heavy") % 3 + 1 if options.forwarded else cluster.leader_of("small")
        port = cluster.node(node)["port"]
        met = asyncio.run(measure(port, options.items, options.seconds, options.timeout))
    sys.exit(0 if met else 1)


if __name__ == "__main__":
    main()
