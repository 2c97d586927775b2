"""A policy on dynamodb:Attributes sees an attribute wherever a request can name one.

The requests are derived from the API's model, so a new field fails here until it is in NAMING or NOT_NAMING. In the samples, @ stands
for the attribute.
"""

import json
import re

import pytest
from harness import tables
from harness.access import Access, allow, deny

TABLE = "guarded"
VALUE = {"S": "a"}
KEY = {"pk": VALUE}
EQUALS = {"ComparisonOperator": "EQ", "AttributeValueList": [VALUE]}
PATHS = ["@", "#n", "@.part", "@[0]"]
# These are valid both in expressions and in PartiQL.
COMMON_CONDITIONS = [
    *("@ = :v", ":v < @", "known <> @", "@.part = :v", "@[0] = :v", "size(@) > size(known)", "size(known) > size(@)"),
    *("@ BETWEEN :v AND :v", "known BETWEEN @ AND :v", "known BETWEEN :v AND @", "@ IN (:v, :v)", "known IN (:v, @)"),
    *("begins_with(@, :v)", "begins_with(known, @)", "contains(@, :v)", "contains(known, @)", "attribute_type(@, :t)"),
    *("NOT @ = :v", "known = :v AND @ = :v", "known = :v OR @ = :v", "@ = :v OR known = :v"),
]
COMMON_UPDATES = [
    *("SET @ = :v", "SET @.part = :v", "SET known = @", "SET known = @ + :n", "SET known = :n - @", "SET known = :v REMOVE @"),
    *("SET known = if_not_exists(@, :v)", "SET known = if_not_exists(known, @)", "REMOVE @[0]"),
    *("SET known = list_append(@, known)", "SET known = list_append(known, @)"),
]
CONDITIONS = [*COMMON_CONDITIONS, "attribute_exists(#n)", "attribute_not_exists(@)"]
VALUES = {":v": VALUE, ":t": {"S": "S"}, ":n": {"N": "1"}, ":s": {"SS": ["a"]}}
LITERALS = {":v": "'a'", ":t": "'S'", ":n": "1", ":s": "<<'a'>>"}

NAMING = {
    "Item": [KEY | {"@": VALUE}],
    "ProjectionExpression": [*PATHS, "known, @"],
    "ConditionExpression": CONDITIONS,
    "FilterExpression": CONDITIONS,
    "UpdateExpression": [*COMMON_UPDATES, "REMOVE #n", "ADD @ :n", "DELETE @ :s"],
    "KeyConditionExpression": ["@ = :v", "#n = :v"],
    "KeyConditions": [{"@": EQUALS}],
    "AttributesToGet": [["@"], ["known", "@"]],
    "AttributeUpdates": [{"@": {"Value": VALUE}}, {"@": {"Action": "DELETE"}}, {"@": {"Action": "ADD", "Value": VALUES[":n"]}}],
    "Expected": [{"@": {"Exists": False}}, {"@": {"Value": VALUE}}, {"known": EQUALS, "@": EQUALS}],
    "QueryFilter": [{"known": EQUALS, "@": EQUALS}],
    "ScanFilter": [{"known": EQUALS, "@": EQUALS}],
}
# A policy has to allow the key attributes in any case. Placeholders count where an expression uses them.
NOT_NAMING = {
    *("Key", "Keys", "ExclusiveStartKey", "ExpressionAttributeNames", "ExpressionAttributeValues", "TableName", "IndexName"),
    *("ConditionalOperator", "ConsistentRead", "Limit", "ScanIndexForward", "Segment", "Select", "TotalSegments"),
    *("ReturnConsumedCapacity", "ReturnItemCollectionMetrics", "ReturnValues", "ReturnValuesOnConditionCheckFailure"),
}
REQUIRED = {"TableName": TABLE, "Key": KEY, "Keys": [KEY], "Item": KEY, "UpdateExpression": "REMOVE known"}
POLICIES = {
    "allow-list": [allow("dynamodb:*", Condition={"ForAllValues:StringEquals": {"dynamodb:Attributes": ["pk", "known", "price"]}})],
    "deny-list": [allow("dynamodb:*"), deny("dynamodb:*", Condition={"ForAnyValue:StringEquals": {"dynamodb:Attributes": "salary"}})],
}


def samples_of(shape):
    for field in sorted(shape.members.keys() - NOT_NAMING):
        for sample in NAMING[field]:
            request = {name: REQUIRED[name] for name in shape.required_members if name != field} | {field: sample}
            if field.startswith("KeyCondition"):
                request["IndexName"] = "by-@"
            elif "KeyConditions" in shape.members:
                request |= {"KeyConditionExpression": "pk = :v"} if field.endswith("Expression") else {"KeyConditions": {"pk": EQUALS}}
            text = json.dumps(request)
            if used := {name: value for name, value in VALUES.items() if name in text}:
                request["ExpressionAttributeValues"] = used
            if "#n" in text:
                request["ExpressionAttributeNames"] = {"#n": "@"}
            yield request


def item_requests(model):
    for operation in ("GetItem", "PutItem", "UpdateItem", "DeleteItem", "Query", "Scan"):
        for request in samples_of(model.operation_model(operation).input_shape):
            yield operation, request
    # In a request with several parts, a harmless one comes first.
    other = {"Key": {"pk": {"S": "b"}}}
    for read in samples_of(model.shape_for("KeysAndAttributes")):
        yield "BatchGetItem", {"RequestItems": {TABLE: read}}
    for put in samples_of(model.shape_for("PutRequest")):
        yield "BatchWriteItem", {"RequestItems": {TABLE: [{"DeleteRequest": other}, {"PutRequest": put}]}}
    for kind, first in (("TransactGetItem", "Get"), ("TransactWriteItem", "Delete")):
        for action, shape in model.shape_for(kind).members.items():
            for part in samples_of(shape):
                yield f"{kind}s", {"TransactItems": [{first: {"TableName": TABLE, **other}}, {action: part}]}


def statement_requests():
    where = "WHERE pk = :v"
    statements = [f"INSERT INTO {TABLE} VALUE {{'pk': :v, '@': :v}}"]
    statements += [f"SELECT {paths} FROM {TABLE} {where}" for paths in ("@", 'known, "@"', "@.part", "@[0]")]
    statements += [f"UPDATE {TABLE} {update} {where}" for update in (*COMMON_UPDATES, "SET @ = set_add(@, :s)")]
    for start in (f"SELECT known FROM {TABLE}", f"UPDATE {TABLE} REMOVE known", f"DELETE FROM {TABLE}"):
        statements += [f"{start} {where} AND ({condition})" for condition in (*COMMON_CONDITIONS, "@ IS MISSING", "@ IS NOT NULL")]
    for text in statements:
        statement = {"Statement": re.sub(r":\w", lambda found: LITERALS[found[0]], text)}
        yield "ExecuteStatement", statement
        yield "BatchExecuteStatement", {"Statements": [statement]}
        yield "ExecuteTransaction", {"TransactStatements": [statement]}


@pytest.mark.parametrize("policy", POLICIES)
def test_a_request_is_denied_only_if_it_names_a_forbidden_attribute(own_server, policy):
    access = Access(own_server(args=["--auth", "on"]))
    root = access.client(access.json("key", "create", "root"))
    names = ["price", "salary"]
    indexes = [
        {"IndexName": f"by-{name}", "KeySchema": [{"AttributeName": name, "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
        for name in names
    ]
    tables.create(root, name=TABLE, attributes=names, GlobalSecondaryIndexes=indexes)
    key = access.user("limited", POLICIES[policy])
    wrong = []
    for operation, sample in [*item_requests(root.meta.service_model), *statement_requests()]:
        for name in names:
            request = json.loads(json.dumps(sample).replace("@", name))
            response = access.call(key, f"DynamoDB_20120810.{operation}", request)
            if (b"AccessDenied" in response.body) != (name == "salary"):
                wrong.append(f"{operation} {request}: {response.body}")
    assert not wrong, "\n".join(wrong)
