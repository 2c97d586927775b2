"""The differences that are known: tests/clients/known_differences.toml, and which of them a pair of answers matches."""

import base64
import dataclasses
import itertools
import pathlib
import re
import tomllib

from . import compare, values

FILE = pathlib.Path(__file__).resolve().parents[1] / "clients/known_differences.toml"
WRAPPER = re.compile(r"ExpressionAttributeValues contains invalid value: (.*?)\.? for key :\w+", re.S)
GLOBAL, LOCAL = "GlobalSecondaryIndexes", "LocalSecondaryIndexes"

# Families of answers, for differences of order: of two mistakes in a request each server tells the one that it looks at first.
FAMILIES = {
    # An expression, its placeholders, or a parameter that does not go with another.
    "expression": re.compile(
        r"Invalid (Update|Condition|Projection|Filter|KeyCondition)Expression: |Expression(AttributeNames|AttributeValues) "
        r"|Value provided in ExpressionAttribute"
    ),
    # Placeholders alone: there without an expression, or without a use.
    "placeholder": re.compile(r"ExpressionAttribute(Names|Values) |Value provided in ExpressionAttribute"),
    # A value that no attribute may have.
    "value": re.compile(r"The parameter cannot be converted|Supplied AttributeValue|Attempting to store|Number (over|under)flow|Input collection"
                        r"|One or more parameter values were invalid: (Input collection|An (string|number) set|Binary sets|Null attribute)"
                        r"|One or more parameter values are not valid"),  # fmt: skip
    # An action of AttributeUpdates.
    "update": re.compile(r"One or more parameter values were invalid: (ADD action|DELETE action|Only DELETE|Cannot update)"),
    # A member's presence, length, range or enumeration.
    "constraint": re.compile(r"\d+ validation errors? detected: |Value of \w+: Member must|Value .* failed to satisfy constraint: "),
    # A parameter of before expressions, and what goes with it.
    "legacy": re.compile(r"One or more parameter values were invalid: (Invalid number of argument|ComparisonOperator|AttributeValues inside|Duplicate value in"
                         r"|Value |AttributeValueList|Exists)|ConditionalOperator|The BETWEEN condition|Conditions can be of length"),
    # Segments and Select, which need no table.
    "page": re.compile(r"The (Total)?Segments? parameter|(\d+ validation error detected: )?(Must specify|Cannot specify|ALL_PROJECTED_ATTRIBUTES can)"),
    # A key against the table's key schema.
    "key": re.compile(r"The number of conditions on the keys|One of the required keys|Invalid attribute value type|Hash primary key values|The provided key element"
                      r"|One or more parameter values were invalid: (Type mismatch for key|Missing the key|Size of hashkey|Aggregated size)"),
    # A key condition against the keys that are read.
    "condition": re.compile(r"Query (key )?condition|Attempted conditional constraint|Conditions can be of length"
                            r"|One or more parameter values were invalid: (Condition parameter type|Size of hashkey|Aggregated size)"),
    # What an index has and does not have.
    "index": re.compile(r"Consistent read|Key attributes must be scalars|(QueryFilter|Filter Expression) can only contain|.*secondary index key"
                        r"|One or more parameter values were invalid: (Global secondary index|Secondary index|Select type|Type mismatch for Index Key|Size limit exceeded)"),
    # The keys of a batch among themselves.
    "batch": re.compile(r"Provided list of item keys contains duplicates|The list of keys in RequestItems|The batch write request list"),
    # A start key.
    "start": re.compile(r"The provided starting key|Exclusive Start Key|The query can return at most one row"),
}  # fmt: skip


@dataclasses.dataclass(frozen=True)
class Known:
    """One operation, one request shape: what Stator answers and what DynamoDB Local does. Texts are masked (compare.masked)."""

    operation: str
    shape: str
    ours: str
    local: str
    only: str | None
    why: str
    source: str
    rare: bool = False

    def matches(self, operation, request, ours, local, table=None):
        """`ours` and `local` as compare.normal gives them; `table`: the CreateTable request, or None."""
        if operation != self.operation or not self._tells(ours, local):
            return False
        if self.shape in REQUESTS and not REQUESTS[self.shape](request, table):
            return False
        if "ItemCollectionMetrics" in ours and not _expects_metrics(request, table):
            return False
        if self.only in OF_INDEXES:
            indexes = [index for index in _indexes(table) if "Item" in request or index["IndexName"] == request.get("IndexName")]
            return any(OF_INDEXES[self.only](request, ours, local, index) for index in indexes)
        return self.only is None or DIFFERENCES[self.only](request, ours, local)

    def _tells(self, ours, local):
        """Whether the answers are of this kind: accepted, or refused with these texts."""
        if isinstance(ours, list) and isinstance(local, list):
            left, right = _texts(ours, local)
            return _fits(self.local, local[1], right) and _fits(self.ours, ours[1], left)
        if isinstance(ours, list):
            return self.local == "accepted" and _fits(self.ours, ours[1], compare.masked(ours[2]))
        if isinstance(local, list):
            return self.ours == "accepted" and _fits(self.local, local[1], compare.masked(local[2]))
        return self.only is not None and self.ours == self.local == "accepted"


def _texts(ours, local):
    """Both messages masked, without what wraps the error of an expression's value: the difference is in what is wrapped."""
    left, right = WRAPPER.fullmatch(ours[2]), WRAPPER.fullmatch(local[2])
    if left and right:
        return compare.masked(left[1]), compare.masked(right[1]).removesuffix(".")
    return compare.masked(ours[2]), compare.masked(local[2])


def _fits(expected, error, text):
    if expected.startswith("<"):
        return error == "ValidationException" and FAMILIES[expected.strip("<>")].match(text) is not None
    name, _, message = expected.rpartition(" | ")
    return error == (name or "ValidationException") and text.removesuffix(".") == message.removesuffix(".")


def _without(body, *members):
    return {name: value for name, value in body.items() if name not in members}


def _units(body):
    """The capacity units of an answer, of one table or of several."""
    capacity = body.get("ConsumedCapacity", {})
    entries = capacity if isinstance(capacity, list) else [capacity]
    return [entry["CapacityUnits"] for entry in entries if "CapacityUnits" in entry]


def _capacity_only(ours, local):
    return _without(ours, "ConsumedCapacity") == _without(local, "ConsumedCapacity")


def _extra_units(ours, local):
    """How many more units Stator charges for the one table. It is 0 if the responses differ in more than their capacity."""
    comparable = _capacity_only(ours, local) and len(_units(ours)) == len(_units(local)) == 1
    return _units(ours)[0] - _units(local)[0] if comparable else 0


def _read_unit(request):
    return 1.0 if request.get("ConsistentRead") else 0.5


def _nothing_read(request, ours, local):
    """An answer without an item read: half a unit or one, where DynamoDB Local counts none."""
    return ours.get("ScannedCount") == 0 and _units(local) == [0.0] and _extra_units(ours, local) == _read_unit(request)


def _missing_keys_read(request, ours, local):
    """A batch that asked for keys that are not there: each costs what the smallest item costs."""
    reads, found = request["RequestItems"], ours.get("Responses", {})
    missing = sum((len(read["Keys"]) - len(found.get(name, []))) * _read_unit(read) for name, read in reads.items())
    return 0 < missing == _extra_units(ours, local)


def _missing_deleted(request, ours, local):
    """A batch that deletes what is not there: one unit each, where DynamoDB Local counts two. It has no ItemCollectionMetrics either."""
    writes = [write for listed in request["RequestItems"].values() for write in listed]
    deletes = sum("DeleteRequest" in write for write in writes)
    saved = -_extra_units(_without(ours, "ItemCollectionMetrics"), local)
    return saved in range(1, deletes + 1) and _units(ours)[0] >= len(writes)


def _capacity_not_asked_for(request, ours, local):
    """A delete that returns no item, for which DynamoDB Local reports the one unit of a missing item."""
    unasked = request.get("ReturnConsumedCapacity") in (None, "NONE")
    return unasked and ours == _without(local, "ConsumedCapacity") == {} and _units(local) == [1.0]


def _canonical(key):
    return {name: {"N": compare.canonical(value["N"])} if "N" in value else value for name, value in key.items()}


def _key_conditions(request):
    """{attribute: (operator, operands)} of a Query, in the forms that expressions.py and calls.py generate."""
    if legacy := request.get("KeyConditions"):
        return {name: (one["ComparisonOperator"], one.get("AttributeValueList", [])) for name, one in legacy.items()}
    names, operands = request.get("ExpressionAttributeNames") or {}, request.get("ExpressionAttributeValues") or {}
    operators = {"=": "EQ", "<": "LT", "<=": "LE", ">": "GT", ">=": "GE", ",": "BEGINS_WITH", "BETWEEN": "BETWEEN"}
    pattern = r"(#?\w+)\s*([<>]=?|=|,|BETWEEN)\s*(:\w+)(?:\s+AND\s+(:\w+))?"
    return {
        names.get(name, name): (operators[operator.upper()], [operands[one] for one in used if one])
        for name, operator, *used in re.findall(pattern, request.get("KeyConditionExpression") or "", re.I)
    }


def _stopped_at_bound(request, ours, local):
    """A table's page reaches its Limit at the last key that its condition allows. Only DynamoDB Local has a LastEvaluatedKey."""
    if request.get("IndexName") or ours.get("ScannedCount") != request.get("Limit") or _without(local, "LastEvaluatedKey") != ours:
        return False
    backward = request.get("ScanIndexForward") is False
    closed = ("EQ", "BETWEEN", "GE", "BEGINS_WITH") if backward else ("EQ", "BETWEEN", "LE")
    conditions = _key_conditions(request).items()
    last = {name: operands[0 if backward else -1] for name, (operator, operands) in conditions if operator in closed}
    return local.get("LastEvaluatedKey") == _canonical(last)


def _actions(request):
    """(keyword, target path, remaining text) of each action of an UpdateExpression. A list index in a path is an int."""
    names = request.get("ExpressionAttributeNames") or {}
    _, *clauses = re.split(r"(?<![#:])\b(SET|REMOVE|ADD|DELETE)\b", request.get("UpdateExpression") or "", flags=re.I)
    for keyword, clause in zip(clauses[::2], clauses[1::2]):
        while (flat := re.sub(r"\([^()]*\)", "", clause)) != clause:  # Commas between arguments do not separate actions.
            clause = flat
        for target, rest in re.findall(r"([^\s=,]+)([^,]*)", clause):
            path = [int(step) if step.isdigit() else names.get(step, step) for step in re.findall(r"#?\w+", target)]
            yield keyword.upper(), path, rest.strip(" =")


def _elements(request, ours, local):
    """Updated elements of lists alone, where DynamoDB Local returns the lists that they are in."""
    return _updated_parts(request, ours, local, int)


def _neighbours(request, ours, local):
    """Updated members of maps alone, where DynamoDB Local returns what else is in the map."""
    return _updated_parts(request, ours, local, str)


def _updated_parts(request, ours, local, step_type):
    """Whether a target has a nested step of this type, and Stator returns exactly the targets in DynamoDB Local's attributes."""
    paths = [path for _, path, _ in _actions(request)]
    left, right = ours.get("Attributes", {}), local.get("Attributes", {})
    return (
        request.get("ReturnValues") in ("UPDATED_NEW", "UPDATED_OLD")
        and any(isinstance(step, step_type) for path in paths for step in path[1:])
        and _without(ours, "Attributes") == _without(local, "Attributes")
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


def only_removes(request):
    """Whether an UpdateItem has nothing but REMOVE and DELETE: of an item that is not there it makes none."""
    if request.get("AttributeUpdates"):
        return all((update or {}).get("Action") == "DELETE" for update in request["AttributeUpdates"].values())
    return bool(re.match(r"\s*(REMOVE|DELETE)\b", request.get("UpdateExpression") or "", re.I)) and not re.search(
        r"\b(SET|ADD)\b", request["UpdateExpression"], re.I)  # fmt: skip


def _made_by_removing(request, ours, local):
    """The item that DynamoDB Local makes of its key alone, shown by ALL_NEW."""
    made = request.get("ReturnValues") == "ALL_NEW" and local.get("Attributes") == _canonical(request["Key"])
    return made and only_removes(request) and _without(ours, "ItemCollectionMetrics") == _without(local, "Attributes")


def _expects_metrics(request, table):
    return request.get("ReturnItemCollectionMetrics") == "SIZE" and any(index["Local"] for index in _indexes(table))


def _no_metrics(request, ours, local):
    """ItemCollectionMetrics, which DynamoDB Local never returns."""
    kept = _without(ours, "ItemCollectionMetrics")
    return "ItemCollectionMetrics" in ours and (kept == local or _capacity_not_asked_for(request, kept, local))


def _described(*responses):
    return [response.get("Table") or response.get("TableDescription") or {} for response in responses]


def _same_table(left, right, ignored=(), changed_indexes=()):
    """Whether two descriptions differ only in `ignored`, in the throughput of `changed_indexes`, and in our zeros on demand."""
    on_demand = left.get("BillingModeSummary", {}).get("BillingMode") == "PAY_PER_REQUEST"

    def same_index(mine, other):
        zeros = on_demand and mine.get("ProvisionedThroughput") == {"ReadCapacityUnits": 0, "WriteCapacityUnits": 0}
        skipped = ["ProvisionedThroughput"] if zeros or mine["IndexName"] in changed_indexes else []
        # DynamoDB Local leaves out the ItemCount of a new index.
        return _without(mine, *skipped) == {"ItemCount": 0} | _without(other, *skipped)

    mine, other = (sorted(one.get(GLOBAL, []), key=lambda index: index["IndexName"]) for one in (left, right))
    same_indexes = len(mine) == len(other) and all(map(same_index, mine, other))
    return same_indexes and _without(left, GLOBAL, *ignored) == _without(right, GLOBAL, *ignored)


def _index_throughput(request, ours, local):
    """The zeros that a global index has on demand, which DynamoDB Local leaves out."""
    left, right = _described(ours, local)
    return {"ProvisionedThroughput" in index for index in right.get(GLOBAL, [])} == {False} and _same_table(left, right)


def _before_the_change(request, ours, local):
    """An UpdateTable's answer: throughput and definitions from before the change. DynamoDB Local has done it all, and knows no protection."""
    left, right = _described(ours, local)
    updates = request.get("GlobalSecondaryIndexUpdates") or []
    may_differ = {
        "ProvisionedThroughput": "ProvisionedThroughput" in request or "BillingMode" in request,
        "BillingModeSummary": "BillingMode" in request,
        "AttributeDefinitions": "AttributeDefinitions" in request or any("Delete" in update for update in updates),
        "DeletionProtectionEnabled": left.get("DeletionProtectionEnabled") and request.get("DeletionProtectionEnabled", True),
    }
    changed = [update["Update"]["IndexName"] for update in updates if "Update" in update]
    return _same_table(left, right, [field for field, may in may_differ.items() if may], changed)


def _forgotten(request, ours, local):
    """A DescribeTable after an UpdateTable: protection that DynamoDB Local forgot, throughput that an index keeps on demand."""
    left, right = _described(ours, local)
    return _same_table(left, right, ["DeletionProtectionEnabled"] if left.get("DeletionProtectionEnabled") else [])


def _deleted(request, ours, local):
    """The keys and indexes of a table that is being deleted: the service does not show them any more."""
    left, right = _described(ours, local)
    return "KeySchema" in right and left == _without(right, "AttributeDefinitions", "KeySchema", GLOBAL, LOCAL)


def _fetches(request, ours, local, index):
    """A Scan of a local index that fetches from the table what the index does not have: the fetches count for the table."""
    asked = {*(request.get("AttributesToGet") or []), *_named(request, "ProjectionExpression")}
    if asked and _nothing_read(request, ours, local):
        return True  # The example in known.jsonl is an empty page, which "capacity of nothing read" excuses anyway.
    lacks = not all(_has(index, name) for name in (values.NAMES if request.get("Select") == "ALL_ATTRIBUTES" else asked))
    return index["Local"] and lacks and 0 < _extra_units(ours, local) == ours["ScannedCount"] * _read_unit(request)


def _removes(request, ours, local):
    """Nothing but removals, one of them at a nested path, and Stator shows no item."""
    return only_removes(request) and "Attributes" not in ours and any(len(path) > 1 for _, path, _ in _actions(request))


def _indexes(table):
    """The indexes of a CreateTable request, each with its kind and the table's key attributes."""
    listed = [(kind, index) for kind in (LOCAL, GLOBAL) for index in (table or {}).get(kind, [])]
    return [index | {"Local": kind == LOCAL, "TableKeys": _keys(table)} for kind, index in listed]


def _keys(described):
    return [key["AttributeName"] for key in described["KeySchema"]]


def _in_no_index(request, ours, local, index):
    """An item that the index does not hold. Where it did not hold the former one either, DynamoDB Local charges a write even so.

    Which item was there before is not looked at here: that its removal is charged is in tests/data/api/index_writes.txt."""
    present = [name in request["Item"] for name in _keys(index) if name not in index["TableKeys"]]
    return sorted(present) == [False, True] and _extra_units(ours, local) == -1 and _units(ours)[0] >= 1


def _has(index, attribute):
    keys = _keys(index) + index["TableKeys"]
    return index["Projection"]["ProjectionType"] == "ALL" or attribute in keys + index["Projection"].get("NonKeyAttributes", [])


def _named(request, expression):
    """The attributes at the top of an expression's paths."""
    names = request.get("ExpressionAttributeNames") or {}
    words = re.findall(r"(?<![:.#\w])#?\w+", request.get(expression) or "")
    return {names.get(word, word) for word in words} & {*values.NAMES, "pk", "sk"}


def _fetched_twice(request, ours, local, index):
    """Attributes that a local index has, and that DynamoDB Local reads from the table even so: one read an item."""
    asked = _named(request, "ProjectionExpression")
    projected = bool(asked) and all(_has(index, name) for name in asked)
    return index["Local"] and projected and 0 < -_extra_units(ours, local) == ours["ScannedCount"] * _read_unit(request)


def _equals(request, ours, local, index):
    """The same items, in another order among those that are equal in the index."""
    if _without(ours, "Items") != _without(local, "Items") or "Items" not in ours:
        return False
    ranges = [key["AttributeName"] for key in index["KeySchema"] if key["KeyType"] == "RANGE"]
    order = [[[item.get(name) for name in ranges] for item in body["Items"]] for body in (ours, local)]
    return order[0] == order[1] and sorted(map(str, ours["Items"])) == sorted(map(str, local["Items"]))


def _filtered_by_the_table(request, ours, local, index):
    """A filter by an attribute that a global index does not have. Only the items that pass it may differ."""
    if index["Local"] or "Items" not in ours or _without(ours, "Items", "Count") != _without(local, "Items", "Count"):
        return False
    filtered = {*(request.get("ScanFilter") or request.get("QueryFilter") or {}), *_named(request, "FilterExpression")}
    return ours["Count"] == len(ours["Items"]) and not all(_has(index, name) for name in filtered)


def _reads(request):
    """The entries of a BatchGetItem, or the request itself for other operations."""
    return list(request["RequestItems"].values()) if "RequestItems" in request else [request]


def _has_expression(request, *ignored):
    return any(name.endswith("Expression") and text for name, text in _without(request, *ignored).items())


def _stray_names(request, table):
    return any(one.get("ExpressionAttributeNames") is not None and not _has_expression(one) for one in _reads(request))


def _stray_values(request, table):
    return request.get("ExpressionAttributeValues") is not None and not _has_expression(request, "ProjectionExpression")


def _empty_legacy(request, table):
    legacy = ("AttributesToGet", "AttributeUpdates", "Expected", "KeyConditions", "QueryFilter", "ScanFilter")
    return _has_expression(request) and any(request.get(name) in ({}, []) for name in legacy)


def _long_partition_key(request, table):
    read = next((index for index in _indexes(table) if index["IndexName"] == request.get("IndexName")), table)
    _, operands = _key_conditions(request).get(_keys(read)[0], (None, []))
    return any(len(one.get("S", "").encode() or base64.b64decode(one.get("B", ""))) > 2048 for one in operands)


def _restarts_one_item(request, table):
    equal = {name for name, (operator, _) in _key_conditions(request).items() if operator == "EQ"}
    return request.get("ExclusiveStartKey") and not request.get("IndexName") and equal == set(_keys(table))


def _two_spellings(request, table):
    pairs = (pair for read in _reads(request) for pair in itertools.combinations(read["Keys"], 2))
    return any(one != other and _canonical(one) == _canonical(other) for one, other in pairs)


def _index_key_operands(request, table, action):
    keys = [[name] for index in _indexes(table) for name in _keys(index)]
    legacy = (request.get("AttributeUpdates") or {}).items()
    actions = [*_actions(request), *((update.get("Action"), [name], update.get("Value")) for name, update in legacy if update)]
    return [operand for keyword, path, operand in actions if keyword == action and path in keys and operand]


def _throughput_on_demand(request, table):
    if request.get("TableClass") not in (None, "STANDARD", "STANDARD_INFREQUENT_ACCESS"):
        return True  # The example in known.jsonl has an invalid class, which has no rule of its own.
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
    "if_not_exists with an attribute that is there, and another that is not":
        lambda request, _: re.search(r"if_not_exists\s*\([^,]+,\s*[#\w]", request.get("UpdateExpression") or ""),
    "an operand that makes an index key one of another type":
        lambda request, table: any(not re.fullmatch(r":\w+", one) for one in _index_key_operands(request, table, "SET")),
    "members of a set taken out of an index key": lambda request, table: _index_key_operands(request, table, "DELETE"),
    "throughput beside PAY_PER_REQUEST": _throughput_on_demand,
    "a change of the table's class": lambda request, _: request.get("TableClass") in ("STANDARD", "STANDARD_INFREQUENT_ACCESS"),
    "the throughput that the table has already": lambda request, _: "ProvisionedThroughput" in request or any(
        "Update" in update for update in request.get("GlobalSecondaryIndexUpdates") or []),
    "time to live disabled where it is not enabled":
        lambda request, _: (request.get("TimeToLiveSpecification") or {}).get("Enabled") is False,
}  # fmt: skip


# Of reads of an index that both accept: what may differ, and when.
OF_INDEXES = {
    "fetches of a scanned local index": _fetches,
    "fetches of what the index has": _fetched_twice,
    "order of equals": _equals,
    "capacity of an item that is in no index": _in_no_index,
    "a filter by what is not projected": _filtered_by_the_table,
}

# Of answers that both accept: what may differ, and when.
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
    "removals of an item that is not there": _removes,
    "what an update forgets": _forgotten,
    "description of a deleted table": _deleted,
    "description from before the change": _before_the_change,
    "throughput of indexes on demand": _index_throughput,
}


def load(path=FILE):
    """Every known difference: a [[rule]] stands for one an operation that it lists and one a text of ours that it lists."""
    found = []
    for rule in tomllib.loads(path.read_text())["rule"]:
        for operation in rule["operations"]:
            for ours in rule.get("ours", ["accepted"]):
                found.append(Known(operation, rule["shape"], ours, rule.get("local", "accepted"), rule.get("only"), rule["why"], rule["source"],
                                   rule.get("rare", False)))  # fmt: skip
    return found


def find(known, operation, request, ours, local, table=None):
    """The first that matches, or None. `table`: the CreateTable request, where there is one; differences of indexes need it."""
    return next((one for one in known if one.matches(operation, request, ours, local, table)), None)
