"""Makes the tables, and fills the servers with what the work reads and changes."""

import concurrent.futures
import http.client
import json
import random
import socket
import threading
from collections.abc import Callable, Iterable
from typing import Any

from comparison import shared, work
from comparison.peers import Server
from comparison.process import Failed

LOADERS = 8
TIMEOUT_S = 120.0
MANY = "Items-"  # and a number: the names of many tables
LONG_LIST_ITEMS = 1500  # of 1 KB


class Caller:
    """Sends requests without an SDK, whose own time would be most of what is measured. Each thread has its own connection."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._own = threading.local()

    def send(self, path: str, headers: dict[str, str], body: str) -> bytes:
        if not hasattr(self._own, "connection"):
            self._own.connection = http.client.HTTPConnection("127.0.0.1", self._port, timeout=TIMEOUT_S)
        connection: http.client.HTTPConnection = self._own.connection
        connection.request("POST", path, body, headers)
        response = connection.getresponse()
        answer = response.read()
        if response.status != 200:
            raise Failed(f"{headers.get('X-Amz-Target', path)} is refused: {answer[:300].decode(errors='replace')}")
        return answer

    def call(self, operation: str, body: str) -> Any:
        return json.loads(self.send("/", shared.headers_for(operation), body))

    def request(self, operation: str, **members: Any) -> Any:
        return self.call(operation, json.dumps(members))


def create(caller: Caller, name: str, *, sorted_by: str = "") -> None:
    keys = {"pk": "HASH"} | ({sorted_by: "RANGE"} if sorted_by else {})
    caller.call("CreateTable", json.dumps({
        "TableName": name, "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": key, "KeyType": kind} for key, kind in keys.items()],
        "AttributeDefinitions": [{"AttributeName": key, "AttributeType": "S"} for key in keys],
    }))  # fmt: skip


def fill(server: Server, size: int, items: int) -> None:
    """What the work of one size reads and changes."""
    caller = Caller(server.port)
    if server.peer.protocol == "redis":
        fill_redis(server.port, size, items)
    elif server.peer.protocol == "etcd":
        fill_etcd(caller, size, items)
    else:
        create(caller, work.table(size))
        fill_table(caller, size, items)


def write_etcd_batch(caller: Caller, puts: Iterable[str]) -> None:
    """Sends the puts as one transaction, because each single put would wait for the disk."""
    caller.send("/v3/kv/txn", {}, f'{{"success":[{",".join(puts)}]}}')


def fill_etcd(caller: Caller, size: int, items: int) -> None:
    put = f'{{"requestPut":{work.etcd("put", size)[0].body}}}'

    def write(first: int) -> None:
        write_etcd_batch(caller, (put.replace(work.KEY, f"{key:08}") for key in range(first, min(first + work.BATCH, items))))

    each(write, range(0, items, work.BATCH))


def fill_redis(port: int, size: int, items: int) -> None:
    """Redis' own protocol, a batch of commands at a time."""
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as connection, connection.makefile("rb") as answers:
        for first in range(0, items, work.BATCH):
            keys = range(first, min(first + work.BATCH, items))
            for key in keys:
                words = [word.replace("__rand_int__", f"{key:012}") for word in work.redis("put", size)]
                parts = [f"*{len(words)}", *(part for word in words for part in (f"${len(word)}", word)), ""]
                connection.sendall("\r\n".join(parts).encode())
            for _ in keys:
                if not (answer := answers.readline()).startswith(b"+OK"):
                    raise Failed(f"SET is refused: {answer!r}")


def fill_table(caller: Caller, size: int, items: int, name: str = "") -> None:
    """Items 0 to items - 1, in batches, by default into the table of their size."""
    put = json.dumps({"PutRequest": {"Item": work.item(size)}})

    def write(first: int) -> None:
        keys = range(first, min(first + work.BATCH, items))
        write_batch(caller, {name or work.table(size): [work.filled_in(put, key, random.randrange(10**8)) for key in keys]})

    each(write, range(0, items, work.BATCH))


def table_of_many(number: int) -> str:
    return f"{MANY}{number:08}"


def write_batch(caller: Caller, rows: dict[str, list[str]]) -> None:
    """Until nothing is left unprocessed."""
    body = ",".join(f'"{name}":[{",".join(puts)}]' for name, puts in rows.items())
    while True:
        left = caller.call("BatchWriteItem", f'{{"RequestItems":{{{body}}}}}').get("UnprocessedItems")
        if not left:
            return
        body = json.dumps(left)[1:-1]


def fill_lists(caller: Caller, lists: int) -> None:
    """Under each key a list of 1 KB, and one of more than a page."""
    create(caller, work.LISTS, sorted_by="sk")
    rows = [(f"{key:08}", place, 100) for key in range(lists) for place in range(work.LIST_ITEMS)]
    rows += [(work.LONG_LIST, place, 1000) for place in range(LONG_LIST_ITEMS)]

    def write(first: int) -> None:
        items = [
            {"pk": {"S": key}, "sk": {"S": f"{place:04}"}, "f": {"S": "x" * (size - 17)}}
            for key, place, size in rows[first : first + work.BATCH]
        ]
        write_batch(caller, {work.LISTS: [json.dumps({"PutRequest": {"Item": item}}) for item in items]})

    each(write, range(0, len(rows), work.BATCH))


def fill_queue(caller: Caller) -> None:
    create(caller, work.QUEUE, sorted_by="sk")
    puts = [json.dumps({"PutRequest": {"Item": work.item(100) | work.queue_key(f"{place:08}")}}) for place in range(work.QUEUE_ITEMS)]
    each(lambda first: write_batch(caller, {work.QUEUE: puts[first : first + work.BATCH]}), range(0, len(puts), work.BATCH))


def trim_queue(caller: Caller) -> int:
    """Returns the place of the oldest item, after deleting those that an earlier run's last requests left behind.

    They would fill the first page, so that no Query had to pass over deleted items.
    """
    places = [item["sk"]["S"] for item in caller.request("Query", **work.queue_query(ProjectionExpression="sk"))["Items"]]
    oldest = int(places[-1]) + 1 - work.QUEUE_ITEMS
    for place in places:
        if int(place) < oldest:
            caller.request("DeleteItem", TableName=work.QUEUE, Key=work.queue_key(place))
    return oldest


def each[Value](function: Callable[[Value], object], values: Iterable[Value]) -> None:
    """In several threads, few values ahead: there may be millions."""
    left = iter(values)
    lock = threading.Lock()

    def work_off() -> None:
        while True:
            with lock:
                value = next(left, None)
            if value is None:
                return
            function(value)

    with concurrent.futures.ThreadPoolExecutor(LOADERS) as pool:
        for future in [pool.submit(work_off) for _ in range(LOADERS)]:
            future.result()
