"""The access patterns of --patterns: the table of each, and the requests of one step."""

import dataclasses
import json
import random
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from comparison import data, work

Request = tuple[str, str]  # the operation, and the fields of its JSON body without the braces
PLAYERS, SENSORS, DOCUMENTS, ACCOUNTS = 1000, 10, 10, 10
SESSION_SECONDS = 1
PAYLOAD = f'"payload":{{"S":"{"x" * 100}"}}'


def key(name: object, place: int = 0) -> str:
    return f'"pk":{{"S":"{name}"}},"sk":{{"N":"{place}"}}'


def put(table: str, attributes: str) -> Request:
    return "PutItem", f'"TableName":"{table}","Item":{{{attributes},{PAYLOAD}}}'


def add(table: str, name: object, amount: int) -> Request:
    change = f'"UpdateExpression":"ADD score :n","ExpressionAttributeValues":{{":n":{{"N":"{amount}"}}}}'
    return "UpdateItem", f'"TableName":"{table}","Key":{{{key(name)}}},{change}'


def query(table: str, attribute: str, value: object, more: str) -> Request:
    condition = f'"KeyConditionExpression":"{attribute} = :v","ExpressionAttributeValues":{{":v":{{"S":"{value}"}}}}'
    return "Query", f'"TableName":"{table}",{condition},{more}'


def job(table: str, number: int, _: random.Random) -> Iterator[Request]:
    yield put(table, f'{key(number)},"board":{{"S":"pending"}},"score":{{"N":"{number}"}}')
    yield query(table, "board", "pending", '"IndexName":"by-score","Limit":1')
    yield "UpdateItem", f'"TableName":"{table}","Key":{{{key(number)}}},"UpdateExpression":"REMOVE board"'


def score(table: str, _: int, chance: random.Random) -> Iterator[Request]:
    yield add(table, chance.randrange(PLAYERS), chance.randrange(1, 100))
    yield query(table, "board", "all", '"IndexName":"by-score","ScanIndexForward":false,"Limit":10')


def reading(table: str, number: int, chance: random.Random) -> Iterator[Request]:
    yield put(table, key(number % SENSORS, number))
    yield query(table, "pk", chance.randrange(SENSORS), '"ScanIndexForward":false,"Limit":10')


def session(table: str, number: int, _: random.Random) -> Iterator[Request]:
    yield put(table, f'{key(number)},"expires":{{"N":"{int(time.time()) + SESSION_SECONDS}"}}')
    yield "GetItem", f'"TableName":"{table}","Key":{{{key(number)}}}'


def count(table: str, _number: int, _: random.Random) -> Iterator[Request]:
    yield add(table, "counter", 1)


def edit(table: str, _: int, chance: random.Random) -> Iterator[Request]:
    yield add(table, chance.randrange(DOCUMENTS), 1)
    yield query(table, "pk", chance.randrange(DOCUMENTS), '"ScanIndexForward":false,"ProjectionExpression":"sk"')


def transfer(table: str, number: int, chance: random.Random) -> Iterator[Request]:
    payer, payee = chance.sample(range(ACCOUNTS), 2)
    actions = ",".join(f'{{"Update":{{{add(table, account, amount)[1]}}}}}' for account, amount in ((payer, -1), (payee, 1)))
    yield "TransactWriteItems", f'"ClientRequestToken":"{table}-{number}","TransactItems":[{actions}]'


def players() -> list[str]:
    return [f'{key(player)},"board":{{"S":"all"}},"score":{{"N":"0"}}' for player in range(PLAYERS)]


def documents() -> list[str]:
    """Each collection has a text of 200 KB and four small items."""
    chance = random.Random(1)
    words = [chance.randbytes(3).hex() for _ in range(500)]
    texts = [" ".join(chance.choices(words, k=length)) for length in (28_500, 10, 10, 10, 10)]
    return [f'{key(name, place)},"body":{{"S":"{text}"}}' for name in range(DOCUMENTS) for place, text in enumerate(texts)]


@dataclasses.dataclass(frozen=True)
class Pattern:
    title: str
    step: Callable[[str, int, random.Random], Iterator[Request]]  # takes the table and the step's number
    items: Callable[[], Sequence[str]] = tuple  # with which the table begins
    indexed: bool = False
    expires: bool = False


PATTERNS = {
    "jobs": Pattern("Job queue on a sparse index: add, find the oldest, finish", job, indexed=True),
    "leaderboard": Pattern("Leaderboard: score, read the top ten", score, players, indexed=True),
    "series": Pattern("Time series: append, read the newest ten", reading),
    "sessions": Pattern("Sessions that expire: put, get", session, expires=True),
    "counter": Pattern("Hot counter: add", count),
    "documents": Pattern("200 KB items: update a number, query newest first", edit, documents),
    "transfers": Pattern("Transfers between ten accounts", transfer),
}


def create_table(caller: data.Caller, pattern: Pattern, table: str) -> None:
    def schema(partition: str, sort: str) -> list[dict[str, str]]:
        return [{"AttributeName": partition, "KeyType": "HASH"}, {"AttributeName": sort, "KeyType": "RANGE"}]

    types = {"pk": "S", "sk": "N"}
    fields: dict[str, Any] = {"TableName": table, "BillingMode": "PAY_PER_REQUEST", "KeySchema": schema("pk", "sk")}
    if pattern.indexed:
        types |= {"board": "S", "score": "N"}
        index = {"IndexName": "by-score", "KeySchema": schema("board", "score"), "Projection": {"ProjectionType": "ALL"}}
        fields["GlobalSecondaryIndexes"] = [index]
    fields["AttributeDefinitions"] = [{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()]
    caller.call("CreateTable", json.dumps(fields))
    if pattern.expires:
        caller.request("UpdateTimeToLive", TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
    puts = [f'{{"PutRequest":{{"Item":{{{item}}}}}}}' for item in pattern.items()]
    for first in range(0, len(puts), work.BATCH):
        data.write_batch(caller, {table: puts[first : first + work.BATCH]})
