"""What is asked of the servers: each piece of work as templates of requests, which requests.lua fills in."""

import base64
import dataclasses
import json
import pathlib
import random
from collections.abc import Sequence
from typing import Any

from comparison import shared

BATCH = 25
SCAN_PAGE = 100
LIST_ITEMS = 10  # of 100 bytes, under each partition key of the table of lists
LISTS = "Lists"
LONG_LIST = "long"  # the partition key of more than a page of 1 MB
FRESH = "Fresh"  # a table that nothing overwrites
QUEUE, QUEUE_ITEMS, QUEUE_PAGE = "Queue", 1000, 10  # its name is also its one partition key
# A slow server takes a second for 32 pages of 1 MB, and those under way at the end of a round would not count.
PAGE_CONNECTIONS = 4
NOISE_BYTES = 6_000_000  # values are random slices of these; far more than a database compresses at a time
KEY, VALUE, TABLE, NOISE = "KEY00000", "VALUE000", "TABLE000", "~"  # what requests.lua replaces
SIZES = {100: "100 B", 1000: "1 KB", 10000: "10 KB"}
FILL_SIZE = 1000
BASIC = ["put", "get"]


@dataclasses.dataclass(frozen=True)
class Template:
    weight: int
    path: str
    operation: str  # of DynamoDB; empty: none
    body: str
    own_headers: dict[str, str] = dataclasses.field(default_factory=dict)  # replace the usual ones, as for a real signature

    def headers(self) -> dict[str, str]:
        return (shared.headers_for(self.operation) if self.operation else {"Content-Type": "application/json"}) | self.own_headers

    def text(self, port: int) -> str:
        """The whole HTTP request. Filling in its placeholders does not change its length."""
        headers = {"Host": f"127.0.0.1:{port}", **self.headers(), "Content-Length": len(self.body)}
        return "\r\n".join([f"POST {self.path} HTTP/1.1", *(f"{name}: {text}" for name, text in headers.items()), "", self.body])


@dataclasses.dataclass(frozen=True)
class Work:
    name: str
    title: str
    keys: str = "uniform"  # how requests.lua chooses them
    sized: bool = True  # whether there is one for each size of items
    table: str = ""  # if it is not that of the size
    connections_max: int | None = None


# In the order of a round, so the scans follow the writes.
WORKS = {
    work.name: work
    for work in [
        Work("put", "PutItem"),
        Work("get", "GetItem, ConsistentRead"),
        Work("update", "UpdateItem with a condition"),
        Work("batch-write", f"BatchWriteItem, {BATCH} items", keys="in-turn"),
        Work("batch-get", f"BatchGetItem, {BATCH} items", keys="in-turn"),
        Work("transact", "TransactWriteItems, 2 items", keys="in-turn"),
        Work("ycsb-a", "YCSB A: half reads, half updates", keys="zipf"),
        Work("ycsb-b", "YCSB B: 95 % reads", keys="zipf"),
        Work("query", "Query of 1 KB", sized=False, table=LISTS),
        Work("query-page", f"Query of 1 MB, up to {PAGE_CONNECTIONS} at once", sized=False, table=LISTS, connections_max=PAGE_CONNECTIONS),
        Work("scan", f"Scan, {SCAN_PAGE} items of 1 KB", sized=False),
        Work("scan-filter", "Scan with a filter", sized=False),
        Work("fresh-scan", "Scan, fresh table", sized=False, table=FRESH),
        Work("fresh-scan-filter", "Scan with a filter, fresh table", sized=False, table=FRESH),
        Work("queue", f"Queue: read the oldest {QUEUE_PAGE}, put, delete", keys="queue", sized=False, table=QUEUE),
    ]
}


def base_size(sizes: Sequence[int]) -> int:
    """The size for what is measured at only one."""
    return 1000 if 1000 in sizes else min(sizes)


def table(size: int) -> str:
    return f"Items{size}"


def value(size: int) -> str:
    """Of the attribute f, with which an item has `size` bytes."""
    return VALUE + "x" * (size - len("pk" + KEY + "f" + VALUE))


def item(size: int) -> dict[str, Any]:
    return {"pk": {"S": KEY}, "f": {"S": value(size)}}


def random_item(key: str) -> dict[str, Any]:
    """Has FILL_SIZE bytes, most of them in a random binary value."""
    return {"pk": {"S": key}, "f": {"B": NOISE * ((FILL_SIZE - len("pk" + key + "f")) // 3 * 4)}}  # base64


def write_noise(folder: pathlib.Path, seed: int) -> pathlib.Path:
    """Returns a new file, whose slices replace NOISE."""
    path = folder / "noise"
    path.write_bytes(base64.b64encode(random.Random(seed).randbytes(NOISE_BYTES)))
    return path


def queue_key(place: str) -> dict[str, Any]:
    return {"pk": {"S": QUEUE}, "sk": {"S": place}}


def queue_query(**more: Any) -> dict[str, Any]:
    values = {":pk": {"S": QUEUE}}
    return {"TableName": QUEUE, "KeyConditionExpression": "pk = :pk", "ExpressionAttributeValues": values, "ConsistentRead": True, **more}


def filled_in(text: str, key: int, digits: int) -> str:
    """Replaces KEY and VALUE, for requests that requests.lua does not fill in."""
    return text.replace(KEY, f"{key:08}").replace(VALUE, f"{digits:08}")


def dynamodb(work: str, size: int, of: str | None = None, tokens: bool = False) -> list[Template]:
    """`of`: the table; without it, that of the work or of the size. `tokens`: each transaction has one, as SDKs send it."""
    name = of or WORKS[work].table or table(size)
    key = {"pk": {"S": KEY}}
    get = {"Key": key, "TableName": name, "ConsistentRead": True}
    put = {"Item": item(size), "TableName": name}
    change = {"Key": key, "TableName": name, "UpdateExpression": "SET f = :f", "ExpressionAttributeValues": {":f": {"S": value(size)}}}
    count = {
        "Key": key, "TableName": name, "UpdateExpression": "ADD hits :one",
        "ConditionExpression": "attribute_exists(pk) AND (attribute_not_exists(hits) OR hits < :most)",
        "ExpressionAttributeValues": {":one": {"N": "1"}, ":most": {"N": "1000000000"}},
    }  # fmt: skip
    query = {"TableName": LISTS, "KeyConditionExpression": "pk = :pk"}
    scan = {"TableName": name, "ExclusiveStartKey": key, "Limit": SCAN_PAGE}
    asked: dict[str, list[tuple[int, str, dict[str, Any]]]] = {
        "put": [(1, "PutItem", put)],
        "get": [(1, "GetItem", get)],
        "update": [(1, "UpdateItem", count)],
        "query": [(1, "Query", {**query, "ExpressionAttributeValues": {":pk": {"S": KEY}}})],
        "query-page": [(1, "Query", {**query, "ExpressionAttributeValues": {":pk": {"S": LONG_LIST}}})],
        "scan": [(1, "Scan", scan)],
        "scan-filter": [(1, "Scan", {
            **scan, "FilterExpression": "begins_with(f, :two)", "ExpressionAttributeValues": {":two": {"S": "07"}},
        })],
        "batch-write": [(1, "BatchWriteItem", {"RequestItems": {name: [{"PutRequest": {"Item": item(size)}}] * BATCH}})],
        "batch-get": [(1, "BatchGetItem", {"RequestItems": {name: {"Keys": [key] * BATCH, "ConsistentRead": True}}})],
        "transact": [(1, "TransactWriteItems", {"TransactItems": [{"Put": put}] * 2} | ({"ClientRequestToken": VALUE * 3} if tokens else {}))],
        "ycsb-a": [(50, "GetItem", get), (50, "UpdateItem", change)],
        "ycsb-b": [(95, "GetItem", get), (5, "UpdateItem", change)],
        "queue": [
            (1, "Query", queue_query(Limit=QUEUE_PAGE)),
            (1, "PutItem", {"TableName": name, "Item": item(100) | queue_key(KEY)}),
            (1, "DeleteItem", {"TableName": name, "Key": queue_key(KEY)}),
        ],
    }  # fmt: skip
    return [Template(weight, "/", operation, json.dumps(body)) for weight, operation, body in asked[work.removeprefix("fresh-")]]


def etcd_prefix(size: int) -> str:
    """Any text of base64's alphabet, a multiple of four characters long, is a key."""
    return f"{size:05}"[:4]


def etcd(work: str, size: int) -> list[Template]:
    """Empty where there is nothing like it."""
    key = etcd_prefix(size) + KEY
    filler = base64.b64encode(b"x" * (size - len(KEY) - 6)).decode()  # six bytes are VALUE's
    put = json.dumps({"key": key, "value": VALUE + filler})
    get = json.dumps({"key": key})
    weights = {"put": (1, 0), "get": (0, 1), "ycsb-a": (50, 50), "ycsb-b": (5, 95)}.get(work, (0, 0))
    templates = [Template(weights[0], "/v3/kv/put", "", put), Template(weights[1], "/v3/kv/range", "", get)]
    return [template for template in templates if template.weight]


def new_item(protocol: str) -> Template:
    """A put of FILL_SIZE bytes: a random key of 16 digits, which practically never repeats, and a random binary value."""
    key = VALUE + VALUE
    new = random_item(key)
    if protocol == "etcd":
        return Template(1, "/v3/kv/put", "", json.dumps({"key": f"fillfill{key}", "value": new["f"]["B"]}))  # the key decodes to 18 bytes
    return Template(1, "/", "PutItem", json.dumps({"TableName": table(FILL_SIZE), "Item": new}))


def redis(work: str, size: int) -> list[str]:
    """The command for redis-benchmark, which fills in the key."""
    key = f"{size}:__rand_int__"
    return {"put": ["SET", key, "x" * (size - 16)], "get": ["GET", key]}.get(work, [])
