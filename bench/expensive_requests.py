#!/usr/bin/env python3
"""The latency of small gets while another client sends the most expensive legal requests in a loop.

    deploy/python bench/expensive_requests.py                  5 s beside each kind of request
    deploy/python bench/expensive_requests.py --clients 4      four such clients

One process with --cores 2. A get is due every 5 ms, and its latency counts from then, so a stall delays all gets that fall into it.
The gets go to the table and partition that the expensive requests use. The exit code is 1 if a p99 is above 100 ms.
"""

import argparse
import collections
import gzip
import http.client
import json
import multiprocessing
import sys
import time
from collections.abc import Iterator
from typing import Any

from comparison import data, shared

Json = dict[str, Any]
Request = tuple[str, bytes, dict[str, str]]  # operation, body and further headers

TABLE = {"TableName": "notes"}
INTERVAL_S = 0.005
P99_MAX_MS = 100
# The largest items, of the values that cost most to decode and to search.
DENSE = {"v": {"L": [{"NULL": True}] * 200_000}}
TEXT = {"v": {"S": "a" * 400_000}}
DENSE_ITEMS = 10
# Two lists that differ only at their ends. They are too short to count as a large item or a large request.
LISTS = {last: {"L": [{"N": "1"}] * 2500 + [{"S": last}]} for last in "vw"}
LISTS_AS_VALUES = {f":{name}": value for name, value in LISTS.items()}


def key(name: str) -> Json:
    return {"pk": {"S": name}}


def encoded(operation: str, body: Json, packed: bool = False) -> Request:
    text = json.dumps(body, separators=(",", ":")).encode()
    headers = {"Accept-Encoding": "gzip"} | ({"Content-Encoding": "gzip"} if packed else {})
    return operation, gzip.compress(text) if packed else text, headers


def send(connection: http.client.HTTPConnection, request: Request) -> int:
    operation, body, headers = request
    connection.request("POST", "/", body, headers | {"X-Amz-Target": f"DynamoDB_20120810.{operation}"})
    response = connection.getresponse()
    response.read()
    return response.status


def expensive_requests() -> Iterator[tuple[str, Request]]:
    searches = " AND ".join(["NOT contains(v,:p)"] * 100)
    # glibc searches slowest for a needle of up to 256 bytes that differs in the middle.
    part = {"ExpressionAttributeValues": {":p": {"S": "a" * 200 + "b" + "a" * 55}}}
    condition = TABLE | part | {"ConditionExpression": searches, "UpdateExpression": "REMOVE seen"}
    own_values = {
        "ConditionExpression": " OR ".join([f":v IN ({','.join([':w'] * 100)})"] * 12),
        "ExpressionAttributeValues": LISTS_AS_VALUES,
    }
    paths = {"ConditionExpression": " OR ".join([f"v IN ({','.join('w' * 100)})"] * 12)}
    copies = {"UpdateExpression": "SET " + ",".join(f"c{number}=v" for number in range(100))}
    query = {
        "KeyConditionExpression": "pk = :k",
        "FilterExpression": own_values["ConditionExpression"],
        "ExpressionAttributeValues": LISTS_AS_VALUES | {":k": {"S": "small"}},
    }
    dense = [key(f"dense{number}") for number in range(DENSE_ITEMS)]
    updates = [{"Update": TABLE | {"Key": one, "UpdateExpression": "REMOVE seen"}} for one in dense[:3]]
    checks = [{"ConditionCheck": TABLE | part | {"Key": one, "ConditionExpression": "NOT contains(v,:p)"}} for one in dense[3:]]
    puts = {"RequestItems": {"notes": [{"PutRequest": {"Item": one | DENSE}} for one in dense[:5]]}}
    yield "UpdateItem, 100 searches in 400 KB", encoded("UpdateItem", condition | {"Key": key("text")})
    yield "UpdateItem, 3 million comparisons", encoded("UpdateItem", TABLE | own_values | {"Key": key("other")})
    yield "the same, within a small item", encoded("UpdateItem", TABLE | paths | {"Key": key("lists")})
    yield "the same, in the filter of a Query", encoded("Query", TABLE | query)
    yield "UpdateItem, 100 copies of a list", encoded("UpdateItem", TABLE | copies | {"Key": key("lists")})
    yield "TransactWriteItems, 2 million values", encoded("TransactWriteItems", {"TransactItems": updates + checks})
    yield "BatchWriteItem, 14 MB of JSON", encoded("BatchWriteItem", puts)
    yield "the same, packed into 30 KB", encoded("BatchWriteItem", puts, packed=True)
    yield "BatchGetItem, 2 million values", encoded("BatchGetItem", {"RequestItems": {"notes": {"Keys": dense}}})
    yield "Scan, 100 searches in each item", encoded("Scan", TABLE | part | {"FilterExpression": searches})


def send_until(port: int, request: Request, end: float) -> collections.Counter[int]:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    statuses: collections.Counter[int] = collections.Counter()
    while time.monotonic() < end:
        statuses[send(connection, request)] += 1
    return statuses


def time_gets(port: int, end: float) -> tuple[list[float], int]:
    """The sorted latencies in milliseconds, and how many gets were refused."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    get = encoded("GetItem", TABLE | {"Key": key("small")})
    latencies, refused, due = [], 0, time.monotonic()
    while due < end:
        time.sleep(max(0.0, due - time.monotonic()))
        refused += send(connection, get) != 200
        latencies.append((time.monotonic() - due) * 1000)
        due += INTERVAL_S
    return sorted(latencies), refused


def fill(port: int) -> None:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    data.create(data.Caller(port), TABLE["TableName"])
    dense = [key(f"dense{number}") | DENSE for number in range(DENSE_ITEMS)]
    for item in [key("small"), key("text") | TEXT, key("lists") | LISTS, *dense]:
        assert send(connection, encoded("PutItem", TABLE | {"Item": item})) == 200


def measure(port: int, seconds: float, clients: int) -> bool:
    """Whether the gets kept their latency beside every request."""
    kept = True
    print(f"{'beside':<38} {'p50 ms':>7} {'p99 ms':>7} {'max ms':>7} {'refused':>8}  its answers by status")
    with multiprocessing.Pool(clients) as pool:
        for name, request in expensive_requests():
            end = time.monotonic() + seconds
            senders = pool.starmap_async(send_until, [(port, request, end)] * clients)
            latencies, refused = time_gets(port, end)
            statuses = sum(senders.get(), collections.Counter[int]())
            p50, p99 = latencies[len(latencies) // 2], latencies[len(latencies) * 99 // 100]
            print(f"{name:<38} {p50:7.1f} {p99:7.1f} {latencies[-1]:7.1f} {refused:8}  {dict(statuses)}", flush=True)
            kept &= p99 <= P99_MAX_MS and refused <= len(latencies) // 100
    return kept


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seconds", type=float, default=5, help="seconds beside each request (default: 5)")
    parser.add_argument("--clients", type=int, default=1, help="clients that send the expensive request (default: 1)")
    options = parser.parse_args()
    with shared.serving(args=["--cores", "2"]) as server:
        fill(server.port)
        kept = measure(server.port, options.seconds, options.clients)
    sys.exit(0 if kept else 1)


if __name__ == "__main__":
    main()
