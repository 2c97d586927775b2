"""Reads the parts of generated requests that the rules of known differences need: keys, expressions and indexes."""

import re

from . import compare, values

GLOBAL, LOCAL = "GlobalSecondaryIndexes", "LocalSecondaryIndexes"
PROTECTED = "DeletionProtectionEnabled"


def without(body, *fields):
    return {name: value for name, value in body.items() if name not in fields}


def canonical_key(key):
    return {name: {"N": compare.canonical(value["N"])} if value.get("N") else value for name, value in key.items() if value}


def key_conditions(request):
    """{attribute: (operator, operands)} of a Query, in the forms that expressions.py and calls.py generate."""
    if legacy := request.get("KeyConditions"):
        return {name: (one.get("ComparisonOperator"), one.get("AttributeValueList") or []) for name, one in legacy.items() if one}
    names, operands = request.get("ExpressionAttributeNames") or {}, request.get("ExpressionAttributeValues") or {}
    operators = {"=": "EQ", "<": "LT", "<=": "LE", ">": "GT", ">=": "GE", ",": "BEGINS_WITH", "BETWEEN": "BETWEEN"}
    pattern = r"(#?\w+)\s*([<>]=?|=|,|BETWEEN)\s*(:\w+)(?:\s+AND\s+(:\w+))?"
    return {
        names.get(name, name): (operators[operator.upper()], [operands[one] for one in used if one])
        for name, operator, *used in re.findall(pattern, request.get("KeyConditionExpression") or "", re.IGNORECASE)
    }


def update_actions(request):
    """(keyword, target path, remaining text) of each action of an UpdateExpression. A list index in a path is an int."""
    names = request.get("ExpressionAttributeNames") or {}
    _, *clauses = re.split(r"(?<![#:])\b(SET|REMOVE|ADD|DELETE)\b", request.get("UpdateExpression") or "", flags=re.IGNORECASE)
    for keyword, clause in zip(clauses[::2], clauses[1::2]):
        while (flat := re.sub(r"\([^()]*\)", "", clause)) != clause:  # Commas between arguments do not separate actions.
            clause = flat
        for target, rest in re.findall(r"([^\s=,]+)([^,]*)", clause):
            path = [int(step) if step.isdigit() else names.get(step, step) for step in re.findall(r"#?\w+", target)]
            yield keyword.upper(), path, rest.strip(" =")


def only_removes(request):
    """Whether an UpdateItem has nothing but REMOVE and DELETE: of an item that is not there it makes none."""
    if request.get("AttributeUpdates"):
        return all((update or {}).get("Action") == "DELETE" for update in request["AttributeUpdates"].values())
    return bool(re.match(r"\s*(REMOVE|DELETE)\b", request.get("UpdateExpression") or "", re.IGNORECASE)) and not re.search(
        r"\b(SET|ADD)\b", request["UpdateExpression"], re.IGNORECASE)  # fmt: skip


def expects_metrics(request, table):
    return request.get("ReturnItemCollectionMetrics") == "SIZE" and any(index["Local"] for index in indexes_of(table))


def is_protected(table):
    return bool((table or {}).get(PROTECTED))


def table_after(table, accepted):
    """The CreateTable request, with the deletion protection that these accepted (operation, request) pairs leave."""
    for operation, request in accepted:
        if operation == "CreateTable":
            table = request
        elif operation == "UpdateTable" and request.get(PROTECTED) is not None:
            table = table | {PROTECTED: request[PROTECTED]}
    return table


def indexes_of(table):
    """The indexes of a CreateTable request, each with its kind and the table's key attributes."""
    listed = [(kind, index) for kind in (LOCAL, GLOBAL) for index in (table or {}).get(kind, [])]
    return [index | {"Local": kind == LOCAL, "TableKeys": key_names(table)} for kind, index in listed]


def key_names(described):
    return [key["AttributeName"] for key in described["KeySchema"]]


def projects(index, attribute):
    keys = key_names(index) + index["TableKeys"]
    return index["Projection"]["ProjectionType"] == "ALL" or attribute in keys + index["Projection"].get("NonKeyAttributes", [])


def named_attributes(request, expression):
    """The attributes at the top of an expression's paths."""
    names = request.get("ExpressionAttributeNames") or {}
    words = re.findall(r"(?<![:.#\w])#?\w+", request.get(expression) or "")
    return {names.get(word, word) for word in words} & {*values.NAMES, "pk", "sk"}
