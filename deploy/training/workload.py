"""The requests of the training. Their proportions tell the compiler which branches are likely, so plain puts and gets prevail."""

import base64
import json
import random
import time
from typing import Any

from training.client import RETRY_PAUSE_S, TIMEOUT_S, Client, TrainingError

Json = dict[str, Any]
ITEMS, LISTS, INDEXED = "Items", "Lists", "Indexed"
KEYS = 200  # of each connection in each table
BATCH = 25
CONDITION_FAILED = b"ConditionalCheckFailed"
CONDITIONS: list[tuple[str, Json]] = [
    ("begins_with(body, :a)", {":a": {"S": "a"}}),
    ("attribute_exists(pk) AND (attribute_not_exists(hits) OR hits < :a)", {":a": {"N": "1000000"}}),
    ("price BETWEEN :a AND :b", {":a": {"N": "10"}, ":b": {"N": "500.5"}}),
    ("contains(tags, :a) OR size(body) > :b", {":a": {"S": "red"}, ":b": {"N": "100"}}),
    ("NOT address.city IN (:a, :b)", {":a": {"S": "Zürich"}, ":b": {"S": "Oslo"}}),
    ("paid = :a OR body <> :b", {":a": {"BOOL": True}, ":b": {"S": "none"}}),
]
FILTERS = [condition for condition in CONDITIONS if "pk" not in condition[0]]  # a Query may not filter by its key
UPDATES: list[tuple[str, Json]] = [
    ("SET body = :u", {":u": {"S": "changed " * 60}}),
    ("ADD hits :u", {":u": {"N": "1"}}),
    ("SET price = if_not_exists(price, :u) + :u REMOVE note", {":u": {"N": "2.25"}}),
    ("SET history = list_append(if_not_exists(history, :u), :u) ADD tags :v", {":u": {"L": [{"N": "7"}]}, ":v": {"SS": ["new"]}}),
]


def create_tables(client: Client) -> None:
    def schema(*names: str) -> list[Json]:
        return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"), strict=False)]

    def create(table: str, types: dict[str, str], **more: Any) -> None:
        definitions = [{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()]
        client.call("CreateTable", TableName=table, BillingMode="PAY_PER_REQUEST", AttributeDefinitions=definitions, **more)
        deadline = time.monotonic() + TIMEOUT_S
        while b"CREATING" in client.call("DescribeTable", TableName=table):
            if time.monotonic() > deadline:
                raise TrainingError(f"the table {table} did not become active")
            time.sleep(RETRY_PAUSE_S)

    create(ITEMS, {"pk": "S"}, KeySchema=schema("pk"))
    create(LISTS, {"pk": "S", "sk": "S"}, KeySchema=schema("pk", "sk"))
    create(
        INDEXED, {"pk": "S", "sk": "N", "price": "N"}, KeySchema=schema("pk", "sk"),
        GlobalSecondaryIndexes=[{"IndexName": "ByPrice", "KeySchema": schema("pk", "price"), "Projection": {"ProjectionType": "ALL"}}],
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"},
    )  # fmt: skip


class Workload:
    """The requests of one connection. It writes only keys of its own, so its transactions meet no others."""

    def __init__(self, client: Client, seed: int) -> None:
        self._call = client.call
        self._random = random.Random(seed)
        self._owner = f"user-{seed}"

    def run(self, rounds: int) -> None:
        for table in (ITEMS, LISTS):
            for first in range(0, KEYS, BATCH):
                puts = [{"PutRequest": {"Item": self._item(self._key(table, number))}} for number in range(first, first + BATCH)]
                self._call("BatchWriteItem", RequestItems={table: puts})
        mix = {
            self._put: 30, self._get: 35, self._update: 10, self._delete: 3, self._query: 6, self._scan: 4, self._batch_write: 2,
            self._batch_get: 2, self._transact_write: 3, self._transact_get: 1, self._statement: 2,
        }  # fmt: skip
        for send in self._random.sample(list(mix), sum(mix.values()) * rounds, counts=[count * rounds for count in mix.values()]):
            send(self._random.choices((ITEMS, LISTS, INDEXED), (14, 5, 1))[0])

    def _key(self, table: str, number: int) -> Json:
        if table == ITEMS:
            return {"pk": {"S": f"{self._owner}-{number:04}"}}
        return {"pk": {"S": self._owner}, "sk": {"S": f"{number:04}"} if table == LISTS else {"N": str(number)}}

    def _keys(self, table: str, count: int) -> list[Json]:
        """Different keys, of which a fifth have no item at first."""
        return [self._key(table, number) for number in self._random.sample(range(KEYS * 5 // 4), count)]

    def _any_key(self, table: str) -> Json:
        return self._keys(table, 1)[0]

    def _sometimes(self, share: float, **members: Any) -> Json:
        return members if self._random.random() < share else {}

    def _item(self, key: Json) -> Json:
        size = self._random.choices((80, 1000, 8000), (25, 24, 1))[0]
        return key | {"body": {"S": self._random.randbytes(size // 2).hex()}} | self._sometimes(
            0.3,
            price={"N": f"{self._random.uniform(0, 1000):.2f}"}, hits={"N": str(self._random.randrange(10**5))}, paid={"BOOL": size > 100},
            tags={"SS": ["red", "large"]}, sizes={"NS": ["38", "-4.5"]}, note={"S": 'a "quoted" line\n'},
            address={"M": {"city": {"S": self._random.choice(("Zürich", "Lima"))}, "floor": {"NULL": True}}},
            history={"L": [{"N": "1"}, {"S": "ordered"}]}, picture={"B": base64.b64encode(self._random.randbytes(size // 4)).decode()},
        )  # fmt: skip

    def _condition(self, share: float, values: Json, member: str = "ConditionExpression") -> Json:
        """Adds a condition or a filter to a share of the requests. `values` are those of the request's other expressions."""
        text, more = self._random.choice(CONDITIONS if member == "ConditionExpression" else FILTERS)
        if self._random.random() < share:
            return {member: text, "ExpressionAttributeValues": values | more}
        return {"ExpressionAttributeValues": values} if values else {}

    def _read_options(self) -> Json:
        projection = self._sometimes(0.15, ProjectionExpression="pk, #p, address.city, history[0]", ExpressionAttributeNames={"#p": "price"})
        return projection | self._sometimes(0.5, ConsistentRead=True)

    def _change(self, table: str, conditional: float) -> Json:
        text, values = self._random.choice(UPDATES)
        return {"TableName": table, "UpdateExpression": text, **self._condition(conditional, values)}

    def _put(self, table: str) -> None:
        options = self._condition(0.1, {}) | self._sometimes(0.05, ReturnValues="ALL_OLD", ReturnConsumedCapacity="TOTAL")
        self._call("PutItem", TableName=table, Item=self._item(self._any_key(table)), may_fail_with=CONDITION_FAILED, **options)

    def _get(self, table: str) -> None:
        self._call("GetItem", TableName=table, Key=self._any_key(table), **self._read_options())

    def _update(self, table: str) -> None:
        returned = self._sometimes(0.3, ReturnValues=self._random.choice(("ALL_NEW", "UPDATED_NEW")))
        self._call("UpdateItem", Key=self._any_key(table), may_fail_with=CONDITION_FAILED, **self._change(table, 0.4), **returned)

    def _delete(self, table: str) -> None:
        self._call("DeleteItem", TableName=table, Key=self._any_key(table), may_fail_with=CONDITION_FAILED, **self._condition(0.2, {}))

    def _query(self, table: str) -> None:
        text, values = "pk = :pk", {":pk": {"S": self._owner}}
        if table == LISTS:
            text += self._random.choice((" AND sk >= :sk", " AND begins_with(sk, :sk)"))
            values[":sk"] = {"S": "01"}
        options = {"TableName": table, "IndexName": "ByPrice"} if table == INDEXED else {"TableName": LISTS, **self._read_options()}
        options |= self._sometimes(0.8, Limit=10) | self._sometimes(0.2, ScanIndexForward=False)
        self._call("Query", KeyConditionExpression=text, **options, **self._condition(0 if table == INDEXED else 0.2, values, "FilterExpression"))

    def _scan(self, table: str) -> None:
        where = self._sometimes(0.2, Segment=self._random.randrange(4), TotalSegments=4) or {"ExclusiveStartKey": self._any_key(table)}
        options = (self._sometimes(0.1, Select="COUNT") or self._read_options()) | self._sometimes(0.97, Limit=100)
        self._call("Scan", TableName=table, **where, **options, **self._condition(0.5, {}, "FilterExpression"))

    def _batch_write(self, table: str) -> None:
        deleted, *others = self._keys(table, BATCH)
        writes = [{"DeleteRequest": {"Key": deleted}}, *({"PutRequest": {"Item": self._item(key)}} for key in others)]
        self._call("BatchWriteItem", RequestItems={table: writes})

    def _batch_get(self, table: str) -> None:
        self._call("BatchGetItem", RequestItems={table: {"Keys": self._keys(table, BATCH), **self._read_options()}})

    def _transact_write(self, table: str) -> None:
        first, second = self._random.sample(range(KEYS), 2)
        put = {"TableName": table, "Item": self._item(self._key(table, first))}
        update = {"Key": self._key(ITEMS, second), **self._change(ITEMS, 0.2)}
        token = self._sometimes(0.7, ClientRequestToken=self._random.randbytes(16).hex())
        self._call("TransactWriteItems", TransactItems=[{"Put": put}, {"Update": update}], may_fail_with=CONDITION_FAILED, **token)

    def _transact_get(self, table: str) -> None:
        self._call("TransactGetItems", TransactItems=[{"Get": {"TableName": table, "Key": key}} for key in self._keys(table, 3)])

    def _statement(self, table: str) -> None:
        key = self._any_key(table)
        verb = self._random.choice(("SELECT * FROM {}", "UPDATE {} SET hits = 1")).format(json.dumps(table))
        where = " AND ".join(f"{name} = ?" for name in key)
        self._call("ExecuteStatement", Statement=f"{verb} WHERE {where}", Parameters=list(key.values()), may_fail_with=CONDITION_FAILED)
