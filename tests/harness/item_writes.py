"""Every kind of write of an item, and what its response claims. The table has the keys pk and sk, and a local index on `tag`."""

import collections
import dataclasses

from harness.history import DELETE, PUT, UPDATE
from harness.item_reads import item_in

MADE, REFUSED, UNKNOWN = "made", "refused", "unknown"
SORT_VALUE = "s"
SINGLE = "a single write"  # PutItem, UpdateItem or DeleteItem
TRANSACTIONS = ("TransactWriteItems", "ExecuteTransaction")
STATEMENTS = ("ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction")
WRITE_KINDS = (SINGLE, "BatchWriteItem", "TransactWriteItems", *STATEMENTS)
MISMATCH = "IdempotentParameterMismatchException"
FINAL_ERRORS = ("ConditionalCheckFailedException", "DuplicateItemException", "TransactionCanceledException", MISMATCH)
RETRIED_ERRORS = ("ProvisionedThroughputExceededException", "ThrottlingException", "TransactionConflictException")


@dataclasses.dataclass(frozen=True)
class Write:
    """BatchWriteItem cannot update. A statement puts only an item that is missing, and updates only one that exists."""

    table: str
    key: str  # no two tables have the same
    op: str
    value: str  # no two writes have the same

    def key_attributes(self):
        return {"pk": {"S": self.key}, "sk": {"S": SORT_VALUE}}

    def fields(self):
        if self.op == PUT:
            return {"Item": self.key_attributes() | {"v": {"S": self.value}, "tag": {"S": "t"}}}
        update = {"UpdateExpression": "SET v = :v, tag = :t", "ExpressionAttributeValues": {":v": {"S": self.value}, ":t": {"S": "t"}}}
        return {"Key": self.key_attributes()} | (update if self.op == UPDATE else {})

    def single(self):
        return {"TableName": self.table} | self.fields()

    def statement(self):
        where = f"WHERE pk = '{self.key}' AND sk = '{SORT_VALUE}'"
        texts = {
            PUT: f"""INSERT INTO "{self.table}" VALUE {{'pk': '{self.key}', 'sk': '{SORT_VALUE}', 'v': '{self.value}', 'tag': 't'}}""",
            UPDATE: f"""UPDATE "{self.table}" SET v = '{self.value}' {where}""",
            DELETE: f"""DELETE FROM "{self.table}" {where}""",
        }
        return {"Statement": texts[self.op]}


def write_request(kind, writes, token=None):
    """Returns the operation and its request."""
    if kind == SINGLE:
        return f"{writes[0].op.title()}Item", writes[0].single()
    if kind == "ExecuteStatement":
        return kind, writes[0].statement()
    if kind == "BatchExecuteStatement":
        return kind, {"Statements": [write.statement() for write in writes]}
    if kind == "BatchWriteItem":
        by_table = collections.defaultdict(list)
        for write in writes:
            by_table[write.table].append({f"{write.op.title()}Request": write.fields()})
        return kind, {"RequestItems": by_table}
    request = {"ClientRequestToken": token} if token else {}
    if kind == "ExecuteTransaction":
        return kind, request | {"TransactStatements": [write.statement() for write in writes]}
    return kind, request | {"TransactItems": [{write.op.title(): write.single()} for write in writes]}


def error_name(response):
    return response.get("__type", "").partition("#")[2]


def claims_of(kind, writes, status, response):
    """Returns a claim for each write, and whether the response is final. Otherwise an SDK retries."""
    error = error_name(response)
    if status == 500 or error == "TransactionInProgressException":
        return [UNKNOWN] * len(writes), False
    if status != 200:
        assert status == 503 or error in FINAL_ERRORS + RETRIED_ERRORS, f"{kind} of {writes}: {status} {response}"
        return [REFUSED] * len(writes), error in FINAL_ERRORS
    if kind == "BatchWriteItem":
        return [REFUSED if item_in(response["UnprocessedItems"], write.key) else MADE for write in writes], True
    if kind == "BatchExecuteStatement":
        codes = [part.get("Error", {}).get("Code") for part in response["Responses"]]
        assert "ValidationError" not in codes, response
        return [{None: MADE, "InternalServerError": UNKNOWN}.get(code, REFUSED) for code in codes], True
    return [MADE] * len(writes), True
