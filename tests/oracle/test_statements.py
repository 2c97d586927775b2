"""Random PartiQL statements to Stator and to DynamoDB Local: equal items and equal errors, but for the differences listed here. Only
with --long: needs Java and tests/tools/dynamodb_local."""

import json
import re

import pytest

from . import compare, values, wire
from .choices import Choices
from .local import Local
from .statements import Statements

STATEMENTS = 20_000
STATEMENTS_A_TABLE = 40
SEED = 1
SCHEMA = {
    "TableName": values.TABLE,
    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "sk", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}, {"AttributeName": "sk", "AttributeType": "N"}],
    "BillingMode": "PAY_PER_REQUEST",
}
NOT_WELL_FORMED = "Statement wasn't well formed, can't be processed: "

# What DynamoDB Local 3.1.0 answers, what Stator does, and why they may differ.
DIFFERENCES = [
    (r"DuplicateItem: .*", r"DuplicateItemException: .*", "the model of the API names the error DuplicateItemException"),
    (rf"ValidationException: {NOT_WELL_FORMED}.*", rf"ValidationException: ({NOT_WELL_FORMED}|1 validation error detected: |Unsupported ).*",
     "it repeats the statement where the service says what is wrong with it"),
    (r"ValidationException: (Unsupported (token|clause|operation)|Unexpected from source|Unrecognized function).*",
     rf"ValidationException: ({NOT_WELL_FORMED}|Unsupported operation|Unrecognized function).*", "words of its own for what the language lacks"),
    (r"ValidationException: Two document paths overlap.*", r"ValidationException: Two document paths overlap.*", "it names the two in another order"),
    (r"ValidationException: Two document paths overlap.*", r"ValidationException: Incorrect operand type .*", "of two mistakes it reports the other one"),
    (r"ConditionalCheckFailedException: .*", r"ValidationException: .*This attribute is part of the key", "it looks for the item first"),
    (r"InternalFailure: .*", r"accepted", "it fails on ORDER BY where not all attributes are selected"),
]  # fmt: skip


@pytest.fixture(scope="module")
def local():
    one = Local().start()
    yield one
    one.stop()


def answer_of(connection, request):
    """("accepted", items) or (error, None). Without ORDER BY the order of a scan is the server's own."""
    answer = connection.call("ExecuteStatement", request)
    if answer.status != 200:
        return f"{answer.error}: {answer.message}", None
    items = compare.normal("Query", request, answer).get("Items", [])
    return "accepted", items if " ORDER BY" in request["Statement"] else sorted(items, key=json.dumps)


def explained(ours, local):
    return any(re.fullmatch(theirs, local[0], re.DOTALL) and re.fullmatch(stators, ours[0], re.DOTALL) for theirs, stators, _ in DIFFERENCES)


def begin(connections):
    for connection in connections:
        connection.call("DeleteTable", {"TableName": values.TABLE})
        connection.settle(values.TABLE)
        assert connection.call("CreateTable", SCHEMA).status == 200
        connection.settle(values.TABLE)


@pytest.mark.timeout(3600)
def test_both_answer_statements_alike(server, local, progress):
    connections = wire.Connection(server.port), wire.Connection(local.port)
    statements = Statements(Choices.from_seed(SEED))
    counts, unknown = {"items": 0, "errors": 0, "explained": 0}, {}
    fresh = 0
    for _ in range(STATEMENTS):
        if fresh == 0:
            begin(connections)
            fresh = STATEMENTS_A_TABLE
        fresh -= 1
        request = statements.request()
        ours, theirs = (answer_of(connection, request) for connection in connections)
        if ours == theirs:
            counts["errors" if ours[1] is None else "items"] += 1
            continue
        if explained(ours, theirs):
            counts["explained"] += 1
        else:
            text = f"{request}\n  Stator: {ours}\n  Local:  {theirs}"
            kind = (compare.masked(ours[0]), compare.masked(theirs[0]))
            unknown[kind] = min(unknown.get(kind, text), text, key=len)
        if not request["Statement"].startswith("SELECT") and "accepted" in (ours[0], theirs[0]):
            fresh = 0  # one has changed its table and the other has not
    progress(f"{STATEMENTS} statements: {counts}")
    assert not unknown, f"{len(unknown)} unknown differences\n" + "\n".join(unknown.values())
