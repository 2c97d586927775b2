"""Rules for known differences in successful responses. An entry of known_differences.toml names its rule with `only`."""

from . import values
from .request_parts import (
    GLOBAL,
    LOCAL,
    PROTECTED,
    canonical_key,
    expects_metrics,
    is_protected,
    key_conditions,
    key_names,
    named_attributes,
    only_removes,
    projects,
    update_actions,
    without,
)


def _units(body):
    """The capacity units of a response, of one table or of several."""
    capacity = body.get("ConsumedCapacity", {})
    entries = capacity if isinstance(capacity, list) else [capacity]
    return [entry["CapacityUnits"] for entry in entries if "CapacityUnits" in entry]


def _capacity_only(ours, local):
    return without(ours, "ConsumedCapacity") == without(local, "ConsumedCapacity")


def _extra_units(ours, local):
    """How many more units Stator charges for the one table. It is 0 if the responses differ in more than their capacity."""
    comparable = _capacity_only(ours, local) and len(_units(ours)) == len(_units(local)) == 1
    return _units(ours)[0] - _units(local)[0] if comparable else 0


def _read_unit(request):
    return 1.0 if request.get("ConsistentRead") else 0.5


def _nothing_read(request, ours, local):
    """A response without an item read: half a unit or one, where DynamoDB Local counts none."""
    return ours.get("ScannedCount") == 0 and _units(local) == [0.0] and _extra_units(ours, local) == _read_unit(request)


def _missing_keys_read(request, ours, local):
    """A batch that asked for keys that are not there: each costs what the smallest item costs."""
    reads, found = request["RequestItems"], ours.get("Responses", {})
    missing = sum((len(read["Keys"]) - len(found.get(name, []))) * _read_unit(read) for name, read in reads.items())
    return 0 < missing == _extra_units(ours, local)


def _missing_deleted(request, ours, local):
    """A batch deletes missing items at one unit each. DynamoDB Local counts two, and has no ItemCollectionMetrics."""
    writes = [write for listed in request["RequestItems"].values() for write in listed]
    deletes = sum("DeleteRequest" in write for write in writes)
    saved = -_extra_units(without(ours, "ItemCollectionMetrics"), local)
    return saved in range(1, deletes + 1) and _units(ours)[0] >= len(writes)


def _capacity_not_asked_for(request, ours, local):
    """A delete that returns no item, for which DynamoDB Local reports the one unit of a missing item."""
    unasked = request.get("ReturnConsumedCapacity") in (None, "NONE")
    return unasked and ours == without(local, "ConsumedCapacity") == {} and _units(local) == [1.0]


def _stopped_at_bound(request, ours, local):
    """A table's page reaches its Limit at the last key that its condition allows. Only DynamoDB Local has a LastEvaluatedKey."""
    if request.get("IndexName") or ours.get("ScannedCount") != request.get("Limit") or without(local, "LastEvaluatedKey") != ours:
        return False
    backward = request.get("ScanIndexForward") is False
    closed = ("EQ", "BETWEEN", "GE", "BEGINS_WITH") if backward else ("EQ", "BETWEEN", "LE")
    conditions = key_conditions(request).items()
    last = {name: operands[0 if backward else -1] for name, (operator, operands) in conditions if operator in closed}
    return local.get("LastEvaluatedKey") == canonical_key(last)


def _elements(request, ours, local):
    """Updated elements of lists alone, where DynamoDB Local returns the lists that they are in."""
    return _updated_parts(request, ours, local, int)


def _neighbours(request, ours, local):
    """Updated entries of maps alone, where DynamoDB Local returns what else is in the map."""
    return _updated_parts(request, ours, local, str)


def _updated_parts(request, ours, local, step_type):
    """Whether a target has a nested step of this type, and Stator returns exactly the targets in DynamoDB Local's attributes."""
    paths = [path for _, path, _ in update_actions(request)]
    left, right = ours.get("Attributes", {}), local.get("Attributes", {})
    return (
        request.get("ReturnValues") in ("UPDATED_NEW", "UPDATED_OLD")
        and any(isinstance(step, step_type) for path in paths for step in path[1:])
        and without(ours, "Attributes") == without(local, "Attributes")
        and left.keys() == right.keys()
        and {"M": left} == _projected({"M": right}, paths)
    )


def _projected(value, paths):
    """The parts of an attribute value at these paths, or None if it has none of them."""
    if [] in paths:
        return value
    children = value["M"].items() if "M" in value else enumerate(value.get("L", []))
    kept = {step: part for step, child in children if (part := _projected(child, [path[1:] for path in paths if path[0] == step]))}
    if not kept:
        return None
    return {"M": kept} if "M" in value else {"L": list(kept.values())}


def _made_by_removing(request, ours, local):
    """The item that DynamoDB Local makes of its key alone, shown by ALL_NEW."""
    made = request.get("ReturnValues") == "ALL_NEW" and local.get("Attributes") == canonical_key(request["Key"])
    return made and only_removes(request) and without(ours, "ItemCollectionMetrics") == without(local, "Attributes")


def _no_metrics(request, ours, local):
    """ItemCollectionMetrics, which DynamoDB Local never returns."""
    kept = without(ours, "ItemCollectionMetrics")
    return "ItemCollectionMetrics" in ours and (kept == local or _capacity_not_asked_for(request, kept, local))


def has_right_metrics(request, ours, table):
    """Any ItemCollectionMetrics were asked for, and name exactly the partition keys that the request writes."""
    if "ItemCollectionMetrics" not in ours:
        return True
    if not expects_metrics(request, table):
        return False
    writes, metrics = [request], [ours["ItemCollectionMetrics"]]
    if batch := request.get("RequestItems"):
        writes = [write.get("PutRequest") or write["DeleteRequest"] for write in batch[values.TABLE]]
        metrics = ours["ItemCollectionMetrics"].get(values.TABLE, [])
    written = {str(canonical_key({"pk": (write.get("Item") or write["Key"])["pk"]})) for write in writes}
    return written == {str(one.get("ItemCollectionKey")) for one in metrics}


def has_right_protection(ours, table):
    """A description shows the deletion protection that was last set."""
    return isinstance(ours, list) or all(is_protected(one) == is_protected(table) for one in _described(ours) if one)


def _described(*responses):
    return [response.get("Table") or response.get("TableDescription") or {} for response in responses]


def _same_table(left, right, ignored=(), changed_indexes=()):
    """Whether two descriptions differ only in `ignored`, in the throughput of `changed_indexes`, and in our zeros on demand."""
    on_demand = left.get("BillingModeSummary", {}).get("BillingMode") == "PAY_PER_REQUEST"

    def same_index(mine, other):
        zeros = on_demand and mine.get("ProvisionedThroughput") == {"ReadCapacityUnits": 0, "WriteCapacityUnits": 0}
        skipped = ["ProvisionedThroughput"] if zeros or mine["IndexName"] in changed_indexes else []
        # DynamoDB Local leaves out the ItemCount of a new index.
        return without(mine, *skipped) == {"ItemCount": 0} | without(other, *skipped)

    mine, other = (sorted(one.get(GLOBAL, []), key=lambda index: index["IndexName"]) for one in (left, right))
    same_indexes = len(mine) == len(other) and all(map(same_index, mine, other))
    return same_indexes and without(left, GLOBAL, *ignored) == without(right, GLOBAL, *ignored)


def _index_throughput(request, ours, local):
    """The zeros that a global index has on demand, which DynamoDB Local leaves out."""
    left, right = _described(ours, local)
    return {"ProvisionedThroughput" in index for index in right.get(GLOBAL, [])} == {False} and _same_table(left, right)


def _before_the_change(request, ours, local):
    """UpdateTable returns the old throughput and definitions. DynamoDB Local returns the new ones, and no protection."""
    left, right = _described(ours, local)
    updates = request.get("GlobalSecondaryIndexUpdates") or []
    may_differ = {
        "ProvisionedThroughput": "ProvisionedThroughput" in request or "BillingMode" in request,
        "BillingModeSummary": "BillingMode" in request,
        "AttributeDefinitions": "AttributeDefinitions" in request or any("Delete" in update for update in updates),
        PROTECTED: left.get(PROTECTED) and request.get(PROTECTED, True),
    }
    changed = [update["Update"]["IndexName"] for update in updates if "Update" in update]
    return _same_table(left, right, [field for field, may in may_differ.items() if may], changed)


def _provisions_on_demand(request, ours, local):
    """An UpdateTable sets throughput on an on-demand table or its index. Only DynamoDB Local's response shows the billing mode."""
    changes = [request, *(update.get("Update", {}) for update in request.get("GlobalSecondaryIndexUpdates") or [])]
    mode = request.get("BillingMode") or local.get("TableDescription", {}).get("BillingModeSummary", {}).get("BillingMode")
    return mode == "PAY_PER_REQUEST" and any("ProvisionedThroughput" in change for change in changes)


def _forgotten(request, ours, local):
    """A DescribeTable after an UpdateTable: protection that DynamoDB Local forgot, throughput that an index keeps on demand."""
    left, right = _described(ours, local)
    return _same_table(left, right, [PROTECTED] if left.get(PROTECTED) else [])


def _deleted(request, ours, local):
    """The keys and indexes of a table that is being deleted: the service does not show them any more."""
    left, right = _described(ours, local)
    return "KeySchema" in right and left == without(right, "AttributeDefinitions", "KeySchema", GLOBAL, LOCAL)


def _needs_fetch(request, index):
    """Whether the request asks for attributes that the index does not project."""
    asked = {*(request.get("AttributesToGet") or []), *named_attributes(request, "ProjectionExpression")}
    return not all(projects(index, name) for name in (values.NAMES if request.get("Select") == "ALL_ATTRIBUTES" else asked))


def _fetches(request, ours, local, index):
    """A Scan of a local index that fetches from the table what the index does not have: the fetches count for the table."""
    fetches = index["Local"] and _needs_fetch(request, index)
    return fetches and 0 < _extra_units(ours, local) == ours["ScannedCount"] * _read_unit(request)


def _removes(request, ours, local):
    """Nothing but removals, one of them at a nested path, and Stator shows no item."""
    return only_removes(request) and "Attributes" not in ours and any(len(path) > 1 for _, path, _ in update_actions(request))


def _in_no_index(request, ours, local, index):
    """An item that the index does not hold. Where it did not hold the former one either, DynamoDB Local charges a write even so.

    Which item was there before is not looked at here: that its removal is charged is in tests/data/api/index_writes.txt."""
    present = [name in request["Item"] for name in key_names(index) if name not in index["TableKeys"]]
    return sorted(present) == [False, True] and _extra_units(ours, local) == -1 and _units(ours)[0] >= 1


def _fetched_twice(request, ours, local, index):
    """Attributes that a local index has, and that DynamoDB Local reads from the table even so: one read an item."""
    asked = named_attributes(request, "ProjectionExpression")
    projected = bool(asked) and all(projects(index, name) for name in asked)
    return index["Local"] and projected and 0 < -_extra_units(ours, local) == ours["ScannedCount"] * _read_unit(request)


def _equals(request, ours, local, index):
    """The same items, in another order among those that are equal in the index."""
    if without(ours, "Items") != without(local, "Items") or "Items" not in ours:
        return False
    ranges = [key["AttributeName"] for key in index["KeySchema"] if key["KeyType"] == "RANGE"]
    order = [[[item.get(name) for name in ranges] for item in body["Items"]] for body in (ours, local)]
    return order[0] == order[1] and sorted(map(str, ours["Items"])) == sorted(map(str, local["Items"]))


def _is_entry(request, item, index):
    """Whether the item has only projected attributes, and all keys unless the request selects attributes."""
    selects = request.get("ProjectionExpression") or request.get("AttributesToGet")
    return all(projects(index, name) for name in item) and (selects or item.keys() >= {*key_names(index), *index["TableKeys"]})


def _unprojected_filter(request, ours, local, index):
    """A filter names an attribute that the index does not project, and other items pass it.

    The filter is not evaluated, so any items are excused that have the attributes of an index entry.
    With Select=COUNT only the count shows this. The capacity may differ too, but only as _fetched_twice allows."""
    filtered = {*(request.get("ScanFilter") or request.get("QueryFilter") or {}), *named_attributes(request, "FilterExpression")}
    if all(projects(index, name) for name in filtered) or ours.keys() != local.keys():
        return False
    if "Items" in ours and ours["Count"] != len(ours["Items"]):
        return False
    if not all(_is_entry(request, item, index) for item in ours.get("Items", [])):
        return False
    left, right = (without(page, "Items", "Count") for page in (ours, local))
    return left == right or _fetched_twice(request, left, right, index)


def _global_filter(request, ours, local, index):
    return not index["Local"] and _unprojected_filter(request, ours, local, index)


def _local_filter(request, ours, local, index):
    """If Stator fetches the items, its filter sees all their attributes, and the servers must agree."""
    return index["Local"] and not _needs_fetch(request, index) and _unprojected_filter(request, ours, local, index)


# Of reads of an index that both accept: what may differ, and when.
OF_INDEXES = {
    "fetches of a scanned local index": _fetches,
    "fetches of what the index has": _fetched_twice,
    "order of equals": _equals,
    "capacity of an item that is in no index": _in_no_index,
    "a filter by what is not projected": _global_filter,
    "a filter by what is neither projected nor fetched": _local_filter,
}

# Of other calls that one server or both accept: what may differ, and when.
DIFFERENCES = {
    "capacity of nothing read": _nothing_read,
    "capacity of missing keys": _missing_keys_read,
    "capacity of deletes of what is missing": _missing_deleted,
    "capacity that was not asked for": _capacity_not_asked_for,
    "LastEvaluatedKey at the bound": _stopped_at_bound,
    "elements of lists": _elements,
    "neighbours in maps": _neighbours,
    "an item made by removing": _made_by_removing,
    "item collection metrics": _no_metrics,
    "nested removals that return no item": _removes,
    "what an update forgets": _forgotten,
    "description of a deleted table": _deleted,
    "description from before the change": _before_the_change,
    "throughput of indexes on demand": _index_throughput,
    "throughput for an on-demand table": _provisions_on_demand,
}
