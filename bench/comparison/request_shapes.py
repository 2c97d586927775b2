"""The requests of --cpu-time: each kind of operation, with small and large inputs of many shapes. The seed decides their contents."""

import base64
import dataclasses
import json
import random
import string
from collections.abc import Callable, Iterable
from typing import Any

from comparison import data, shared, work

Json = dict[str, Any]
Step = Callable[[int], object]  # takes the step's number
KEYS = 50  # Steps take turns with so many items, so that the table does not grow with a server's speed.


@dataclasses.dataclass(frozen=True)
class Subject:
    """A table of one server that one shape has to itself. It does not exist yet."""

    caller: data.Caller
    name: str
    chance: random.Random

    def create(self, name: str = "", *, indexes: int = 0, stream: bool = False) -> Json:
        def schema(partition: str) -> list[Json]:
            return [{"AttributeName": partition, "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}]

        indexed = [f"group{number}" for number in range(indexes)]
        fields: Json = {"TableName": name or self.name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": schema("pk")}
        fields["AttributeDefinitions"] = [{"AttributeName": one, "AttributeType": "S"} for one in ("pk", "sk", *indexed)]
        if indexed:
            projection = {"ProjectionType": "ALL"}
            fields["GlobalSecondaryIndexes"] = [{"IndexName": one, "KeySchema": schema(one), "Projection": projection} for one in indexed]
        if stream:
            fields["StreamSpecification"] = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
        table: Json = self.caller.request("CreateTable", **fields)["TableDescription"]
        return table

    def fill(self, items: Iterable[Json]) -> None:
        puts = [json.dumps({"PutRequest": {"Item": item}}) for item in items]
        for first in range(0, len(puts), work.BATCH):
            data.write_batch(self.caller, {self.name: puts[first : first + work.BATCH]})

    def repeat(self, operation: str, fields_of: Callable[[int], Json], variants: int = KEYS) -> Step:
        """The bodies are made once, and the responses are not parsed, so the server waits little for this program."""
        bodies, headers = [json.dumps(fields_of(number)) for number in range(variants)], shared.headers_for(operation)
        return lambda number: self.caller.send("/", headers, bodies[number % variants])

    def on_table(self, operation: str, fields_of: Callable[[int], Json], variants: int = KEYS) -> Step:
        return self.repeat(operation, lambda number: {"TableName": self.name} | fields_of(number), variants)

    def word(self, length: int = 8) -> str:
        return "".join(self.chance.choices(string.ascii_lowercase, k=length))

    def text(self, length: int, letters: str = string.ascii_lowercase + "    ") -> Json:
        return {"S": "".join(self.chance.choices(letters, k=length))}

    def number(self) -> Json:
        return {"N": str(round(self.chance.uniform(-1000, 1000), 6))}

    def binary(self, length: int) -> str:
        return base64.b64encode(self.chance.randbytes(length)).decode()

    def tree(self, depth: int) -> Json:
        if depth == 0:
            return self.text(12) if self.chance.random() < 0.5 else self.number()
        children = [self.tree(depth - 1) for _ in range(3)]
        return {"L": children} if depth % 2 else {"M": {self.word(): child for child in children}}


Prepare = Callable[[Subject], Step]
Attributes = Callable[[Subject], Json]


def key(collection: int, place: int = 0) -> Json:
    return {"pk": {"S": f"key{collection}"}, "sk": {"S": f"{place:06}"}}


def record(subject: Subject) -> Json:
    groups = {f"group{number}": {"S": subject.word(1)} for number in range(2)}
    return groups | {"title": subject.text(60), "price": subject.number(), "tags": {"SS": [subject.word(4), subject.word(5)]}}


LARGE_ITEMS: dict[str, Attributes] = {
    "a text of 300 KB": lambda subject: {"body": subject.text(300_000)},
    "a text of 200 KB with escapes": lambda subject: {"body": subject.text(150_000, 'abcdefgh "\\\n\té€')},
    "a binary value of 300 KB": lambda subject: {"body": {"B": subject.binary(300_000)}},
    "a set of 5,000 strings": lambda subject: {"body": {"SS": [subject.word(16) for _ in range(5000)]}},
    "a set of 5,000 numbers": lambda subject: {"body": {"NS": [str(one) for one in subject.chance.sample(range(10**9), 5000)]}},
    "a set of 2,000 binary values": lambda subject: {"body": {"BS": [subject.binary(32) for _ in range(2000)]}},
    "a list of 1,536 numbers": lambda subject: {"body": {"L": [subject.number() for _ in range(1536)]}},
    "3,000 attributes": lambda subject: {subject.word(): subject.number() for _ in range(3000)},
    "a nested document": lambda subject: {"body": subject.tree(7)},
    "2,000 numbers of 38 digits": lambda subject: {"body": {"L": [{"N": f"{subject.chance.randrange(10**38)}e-19"} for _ in range(2000)]}},
    "a text of 300 KB in Japanese": lambda subject: {"body": subject.text(100_000, "あいうえお漢字表")},
}


def put(attributes: Attributes, variants: int = KEYS, *, indexes: int = 0, stream: bool = False) -> Prepare:
    def prepare(subject: Subject) -> Step:
        subject.create(indexes=indexes, stream=stream)
        # Two variants share each key, so that each put changes its item.
        return subject.on_table("PutItem", lambda number: {"Item": key(number % (variants // 2)) | attributes(subject)}, variants)

    return prepare


def get(attributes: Attributes, variants: int = KEYS) -> Prepare:
    def prepare(subject: Subject) -> Step:
        subject.create()
        subject.fill(key(number) | attributes(subject) for number in range(variants))
        return subject.on_table("GetItem", lambda number: {"Key": key(number)}, variants)

    return prepare


def on_records(step_of: Prepare, collections: int = KEYS, places: int = 1, indexes: int = 0) -> Prepare:
    def prepare(subject: Subject) -> Step:
        subject.create(indexes=indexes)
        subject.fill(key(number, place) | record(subject) for number in range(collections) for place in range(places))
        return step_of(subject)

    return prepare


def change(number: int) -> Json:
    values = {":n": {"N": "1"}}
    return {"Key": key(number), "UpdateExpression": "ADD price :n", "ConditionExpression": "attribute_exists(title)", "ExpressionAttributeValues": values}


def long_update(subject: Subject) -> Step:
    def fields_of(number: int) -> Json:
        expression = "SET " + ", ".join(f"a{place} = :v{place}" for place in range(200))
        values = {f":v{place}": subject.number() for place in range(200)}
        return {"Key": key(number % 5), "UpdateExpression": expression, "ExpressionAttributeValues": values}

    return subject.on_table("UpdateItem", fields_of, 10)


def update_of(attributes: Attributes, expression: str, value: Callable[[int], Json], **more: object) -> Prepare:
    """Each of the ten values is the :v of one request, and all go to one item."""

    def prepare(subject: Subject) -> Step:
        subject.create()
        subject.fill([key(0) | attributes(subject)])
        fields = {"Key": key(0), "UpdateExpression": expression, **more}
        return subject.on_table("UpdateItem", lambda number: fields | {"ExpressionAttributeValues": {":v": value(number)}}, 10)

    return prepare


def put_and_delete(subject: Subject) -> Step:
    put_one, delete_one = put(record)(subject), subject.on_table("DeleteItem", lambda number: {"Key": key(number % (KEYS // 2))})
    return lambda number: (put_one(number), delete_one(number))


def batch_write(attributes: Attributes, *, indexes: int = 0) -> Prepare:
    def prepare(subject: Subject) -> Step:
        def fields_of(number: int) -> Json:
            items = [key(place, number % 2) | attributes(subject) for place in range(work.BATCH)]
            return {"RequestItems": {subject.name: [{"PutRequest": {"Item": item}} for item in items]}}

        subject.create(indexes=indexes)
        return subject.repeat("BatchWriteItem", fields_of, 4)

    return prepare


def batch_get(subject: Subject) -> Step:
    return subject.repeat("BatchGetItem", lambda _: {"RequestItems": {subject.name: {"Keys": [key(one) for one in range(100)]}}}, 1)


def query(attribute: str, value: str, values: Json | None = None, **more: object) -> Prepare:
    fields = {"KeyConditionExpression": f"{attribute} = :k", "ExpressionAttributeValues": {":k": {"S": value}} | (values or {}), **more}
    return lambda subject: subject.on_table("Query", lambda _: fields, 1)


def scan(**fields: object) -> Prepare:
    return lambda subject: subject.on_table("Scan", lambda _: fields, 1)


def transaction(operation: str, action: str, count: int, fields_of: Callable[[int], Json]) -> Prepare:
    def prepare(subject: Subject) -> Step:
        actions = [{action: {"TableName": subject.name} | fields_of(number)} for number in range(count)]
        return subject.repeat(operation, lambda _: {"TransactItems": actions}, 1)

    return prepare


SELECT = "SELECT * FROM \"{}\" WHERE pk = 'key{}' AND sk = '000000'"
SELECT_SOME = "SELECT title FROM \"{}\" WHERE pk = 'key{}' AND price > 0"
UPDATE = "UPDATE \"{}\" SET price = price + 1 WHERE pk = 'key{}' AND sk = '000000'"
SELECT_IN = 'SELECT * FROM "{}" WHERE pk IN [' + ", ".join(f"'key{number}'" for number in range(KEYS)) + "]"
UPDATE_LONG = 'UPDATE "{}" SET body = [' + ", ".join(f"<<{number}, -1>>" for number in range(500)) + "] WHERE pk = 'key{}' AND sk = '000000'"
MANY_WORDS = {f":w{number}": {"S": f"word{number}"} for number in range(100)}


def statement(text: str, variants: int = KEYS) -> Prepare:
    return lambda subject: subject.repeat("ExecuteStatement", lambda number: {"Statement": text.format(subject.name, number)}, variants)


def statements(operation: str, field: str, text: str, count: int) -> Prepare:
    def prepare(subject: Subject) -> Step:
        return subject.repeat(operation, lambda _: {field: [{"Statement": text.format(subject.name, one)} for one in range(count)]}, 1)

    return prepare


def stream_records(subject: Subject) -> Step:
    def headers(operation: str) -> dict[str, str]:
        return shared.headers_for(operation) | {"X-Amz-Target": f"DynamoDBStreams_20120810.{operation}"}

    def request(operation: str, **fields: object) -> Any:
        return json.loads(subject.caller.send("/", headers(operation), json.dumps(fields)))

    arn = subject.create(stream=True)["LatestStreamArn"]
    subject.fill(key(number) | record(subject) for number in range(100))
    shard = request("DescribeStream", StreamArn=arn)["StreamDescription"]["Shards"][0]["ShardId"]
    iterator = request("GetShardIterator", StreamArn=arn, ShardId=shard, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    body = json.dumps({"ShardIterator": iterator})
    return lambda _: subject.caller.send("/", headers("GetRecords"), body)


def table_of_a_test(indexes: int) -> Prepare:
    def prepare(subject: Subject) -> Step:
        items = [key(number) | record(subject) for number in range(5)]

        def step(number: int) -> None:
            name = f"{subject.name}-{number}"
            subject.create(name, indexes=indexes)
            for item in items:
                subject.caller.request("PutItem", TableName=name, Item=item)
            subject.caller.request("Scan", TableName=name)
            subject.caller.request("DeleteTable", TableName=name)

        return step

    return prepare


SHAPES: dict[str, Prepare] = {
    "PutItem, 150 B": put(record),
    "PutItem, 150 B, two indexes and a stream": put(record, indexes=2, stream=True),
    "GetItem, 150 B": get(record),
    **{f"PutItem, {title}": put(attributes, 4) for title, attributes in LARGE_ITEMS.items()},
    **{f"GetItem, {title}": get(attributes, 2) for title, attributes in LARGE_ITEMS.items()},
    "UpdateItem with a condition": on_records(lambda subject: subject.on_table("UpdateItem", change)),
    "UpdateItem, 200 attributes": on_records(long_update),
    "UpdateItem, a number in an item of 300 KB": update_of(LARGE_ITEMS["a text of 300 KB"], "ADD price :v", lambda _: {"N": "1"}),
    "UpdateItem, an element of a list of 1,536": update_of(
        LARGE_ITEMS["a list of 1,536 numbers"], "SET body[700] = :v", lambda number: {"N": str(number)}, ReturnValues="ALL_NEW"
    ),
    "UpdateItem, a set of 5,000 strings": update_of(
        LARGE_ITEMS["a set of 5,000 strings"], "ADD body :v SET newest = :v", lambda number: {"SS": [f"tag{number}"]}
    ),
    "PutItem and DeleteItem": put_and_delete,
    "BatchWriteItem, 25 items": batch_write(record),
    "BatchWriteItem, 25 lists of 384 numbers": batch_write(lambda subject: {"body": {"L": [subject.number() for _ in range(384)]}}),
    "BatchWriteItem, 25 items, two indexes": batch_write(record, indexes=2),
    "BatchGetItem, 100 items": on_records(batch_get, 100),
    "Query, newest 10": on_records(query("pk", "key0", Limit=10, ScanIndexForward=False), 1, 100),
    "Query, 1,000 items": on_records(query("pk", "key0"), 1, 1000),
    "Query, 1,000 items, filtered": on_records(query("pk", "key0", {":p": {"N": "900"}}, FilterExpression="price > :p"), 1, 1000),
    "Query of an index": on_records(query("group0", "a", IndexName="group0"), 500, indexes=1),
    "Scan, 1,000 items": on_records(scan(), 1000),
    "Scan, 1,000 items, counted": on_records(scan(Select="COUNT"), 1000),
    "Scan, 1,000 items, projected": on_records(scan(ProjectionExpression="pk, price"), 1000),
    "Scan, 1,000 items, IN of 100 values": on_records(
        scan(FilterExpression=f"title IN ({', '.join(MANY_WORDS)})", ExpressionAttributeValues=MANY_WORDS), 1000
    ),
    "Scan, a segment of 1,000 items": on_records(scan(Segment=3, TotalSegments=8), 1000),
    "TransactWriteItems, 2 updates": on_records(transaction("TransactWriteItems", "Update", 2, change)),
    "TransactWriteItems, 100 updates": on_records(transaction("TransactWriteItems", "Update", 100, change), 100),
    "TransactGetItems, 100 items": on_records(transaction("TransactGetItems", "Get", 100, lambda number: {"Key": key(number)}), 100),
    "PartiQL, SELECT of an item": on_records(statement(SELECT)),
    "PartiQL, SELECT among 1,000 items": on_records(statement(SELECT_SOME, 1), 1, 1000),
    "PartiQL, SELECT of 50 keys": on_records(statement(SELECT_IN, 1)),
    "PartiQL, UPDATE with a literal of 6 KB": on_records(statement(UPDATE_LONG)),
    "PartiQL, UPDATE": on_records(statement(UPDATE)),
    "PartiQL, a batch of 25 SELECTs": on_records(statements("BatchExecuteStatement", "Statements", SELECT, 25)),
    "PartiQL, a transaction of 100 updates": on_records(statements("ExecuteTransaction", "TransactStatements", UPDATE, 100), 100),
    "GetRecords, 100 records": stream_records,
    "DescribeTable": on_records(lambda subject: subject.on_table("DescribeTable", lambda _: {}, 1)),
    "DescribeTimeToLive": on_records(lambda subject: subject.on_table("DescribeTimeToLive", lambda _: {}, 1)),
    "ListTables": lambda subject: subject.repeat("ListTables", lambda _: {}, 1),
    "A test's table: create, 5 puts, Scan, delete": table_of_a_test(0),
    "A test's table with two indexes": table_of_a_test(2),
}
