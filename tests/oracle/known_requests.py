"""Rules for known differences in validation: which requests one server may reject while the other accepts them."""

import base64
import itertools
import re

from .request_parts import (
    GLOBAL,
    canonical_key,
    indexes_of,
    is_protected,
    key_conditions,
    key_names,
    update_actions,
    without,
)

TABLE_CLASSES = ("STANDARD", "STANDARD_INFREQUENT_ACCESS")


def _reads(request):
    """The entries of a BatchGetItem, or the request itself for other operations."""
    return list(request["RequestItems"].values()) if "RequestItems" in request else [request]


def _has_expression(request, *ignored):
    return any(name.endswith("Expression") and text for name, text in without(request, *ignored).items())


def _stray_names(request, table):
    return any(one.get("ExpressionAttributeNames") is not None and not _has_expression(one) for one in _reads(request))


def _stray_values(request, table):
    return request.get("ExpressionAttributeValues") is not None and not _has_expression(request, "ProjectionExpression")


def _empty_legacy(request, table):
    legacy = ("AttributesToGet", "AttributeUpdates", "Expected", "KeyConditions", "QueryFilter", "ScanFilter")
    return _has_expression(request) and any(request.get(name) in ({}, []) for name in legacy)


def _long_partition_key(request, table):
    read = next((index for index in indexes_of(table) if index["IndexName"] == request.get("IndexName")), table)
    _, operands = key_conditions(request).get(key_names(read)[0], (None, []))
    return any(len(one.get("S", "").encode() or base64.b64decode(one.get("B", ""))) > 2048 for one in operands)


def _restarts_one_item(request, table):
    equal = {name for name, (operator, _) in key_conditions(request).items() if operator == "EQ"}
    return request.get("ExclusiveStartKey") and not request.get("IndexName") and equal == set(key_names(table))


def _two_spellings(request, table):
    pairs = (pair for read in _reads(request) for pair in itertools.combinations(read["Keys"], 2))
    return any(one != other and canonical_key(one) == canonical_key(other) for one, other in pairs)


def _index_key_operands(request, table, action):
    keys = [[name] for index in indexes_of(table) for name in key_names(index)]
    legacy = (request.get("AttributeUpdates") or {}).items()
    actions = [*update_actions(request), *((one.get("Action"), [name], one.get("Value")) for name, one in legacy if one)]
    return [operand for keyword, path, operand in actions if keyword == action and path in keys and operand]


def _throughput_on_demand(request, table):
    throughput = any("ProvisionedThroughput" in one for one in [request, *(request.get(GLOBAL) or [])])
    return throughput and request.get("BillingMode") == "PAY_PER_REQUEST"


# What the request must be if only one server accepts it, by the rule's shape. An error alone does not show that it was deserved.
REQUESTS = {
    "ExpressionAttributeNames without an expression": _stray_names,
    "ExpressionAttributeNames beside KeyConditions": _stray_names,
    "ExpressionAttributeNames beside AttributeUpdates": _stray_names,
    "ExpressionAttributeValues without an expression": _stray_values,
    "ExpressionAttributeValues without a filter": _stray_values,
    "ExpressionAttributeValues beside KeyConditions": _stray_values,
    "ExpressionAttributeValues beside AttributeUpdates": _stray_values,
    "an empty parameter of before expressions beside an expression": _empty_legacy,
    "an empty AttributesToGet": lambda request, _: any(one.get("AttributesToGet") == [] for one in _reads(request)),
    "an empty start key": lambda request, _: request.get("ExclusiveStartKey") == {},
    "a key condition on a partition key of more than 2048 bytes": _long_partition_key,
    "a start key in a query that can match only one item": _restarts_one_item,
    "one key in two spellings of a number": _two_spellings,
    "if_not_exists with a path as its second operand, whatever is stored":
        lambda request, _: re.search(r"if_not_exists\s*\([^,]+,\s*[#\w]", request.get("UpdateExpression") or ""),
    "an operand that makes an index key one of another type":
        lambda request, table: any(not re.fullmatch(r":\w+", one) for one in _index_key_operands(request, table, "SET")),
    "members of a set taken out of an index key": lambda request, table: _index_key_operands(request, table, "DELETE"),
    "throughput beside PAY_PER_REQUEST": _throughput_on_demand,
    "a change of the table's class": lambda request, _: request.get("TableClass") in TABLE_CLASSES,
    "an invalid TableClass": lambda request, _: request.get("TableClass") not in (None, *TABLE_CLASSES),
    "an empty GlobalSecondaryIndexUpdates": lambda request, _: request.get("GlobalSecondaryIndexUpdates") == [],
    "a protected table that is deleted": lambda _, table: is_protected(table),
    "time to live disabled, whether or not it is enabled":
        lambda request, _: (request.get("TimeToLiveSpecification") or {}).get("Enabled") is False,
}  # fmt: skip
