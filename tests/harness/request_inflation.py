"""Requests in which one list, map, string, value or expression has any size. They are derived from the operations' shapes."""

import copy
import dataclasses
import functools
import json
import math
from collections.abc import Callable, Iterator
from typing import Any

from harness import request_samples
from harness.cost_probe import Input
from harness.request_samples import KEY, TABLE, TABLE_ARN, Json

Path = tuple[str, ...]  # member names; ELEMENT steps into the first element of a list or a map
ELEMENT = "*"
BODY_BYTES = 15_000_000
EXPRESSION_BYTES = 4000


@dataclasses.dataclass(frozen=True)
class Case:
    """`make(tenths)` gives the input at that many tenths of its full size. The stored item grows with it, unless `same_item`."""

    name: str
    make: Callable[[int], Input]
    same_item: bool = False
    huge: str = ""  # if it fills a body: the shape that grows, and how
    kind: str = ""  # the same for cases in which the same thing grows in the same way, wherever it is


def stored_item(tenths: int) -> Json:
    """At ten tenths it is nearly as large as an item may be. A table with a local index would count it twice."""
    size = 1000 * tenths
    item: Json = KEY | {"n": {"N": "5"}, "t": {"S": "a" * 9 * size}, "k": {"L": [{"NULL": True}] * 4 * size}}
    item |= {"m": {"M": {f"z{i:04}": {"NULL": True} for i in range(size)}}, "ss": {"SS": [f"z{i:04}" for i in range(size)]}}
    return item | {f"z{i:04}": {"S": "value"} for i in range(size)}


# Values that get a request past its first checks, by the name of the member or of the shape.
KNOWN: Json = {
    "TableName": TABLE,
    "ResourceArn": TABLE_ARN + TABLE,
    "TableArn": TABLE_ARN + TABLE,
    "Key": KEY,
    "ExclusiveStartKey": KEY,
    "Item": KEY,
    "ComparisonOperator": "IN",
    "AttributeValueList": [{"S": "x"}],
    "Action": "PUT",
    "SearchVector": [{"N": "1"}],
    "Value": {"S": "x"},
    "S3Bucket": request_samples.BUCKET,
    "UpdateExpression": "REMOVE y",
    "ConditionExpression": "attribute_exists(p)",
    "Statement": f"SELECT * FROM {TABLE} WHERE p = 'a' AND s = 1",
}
KEY_PREFIXES = {"ExpressionAttributeNameMap": "#a", "ExpressionAttributeValueMap": ":a"}
JSON_TYPES = {"string": str, "list": list, "map": dict, "value": dict}

VALUES: dict[str, Callable[[int], Json]] = {
    "S": lambda n: {"S": "a" * 4 * n + "b"},
    "B": lambda n: {"B": "YWFh" * n},
    "N": lambda n: {"N": "0" * n + "1"},
    "L": lambda n: {"L": [{"NULL": True}] * n},
    "M": lambda n: {"M": {f"a{n - i:06}": {"NULL": True} for i in range(n)}},
    "SS": lambda n: {"SS": [f"a{n - i:07}" for i in range(n)]},
    "NS": lambda n: {"NS": [str(n - i) for i in range(n)]},
}


def repeated(head: str, term: str, joiner: str, most: int = 140) -> Callable[[int], str]:
    """`most` keeps the expression within the limit on operators."""
    count = min(most, EXPRESSION_BYTES // len(term.format(i=999) + joiner)) // 10
    return lambda tenths: head + joiner.join(term.format(i=i) for i in range(count * tenths))


# Each of a condition's terms may read the whole item, so these run against the largest item at both sizes.
LONG_CONDITIONS = [
    repeated("", "contains(t, :S)", " OR "),
    repeated("", "contains(k, :N)", " OR "),
    repeated("", "size(t) < :N", " OR ", 90),
    repeated("", "#a.a{i} = :N", " OR "),
    repeated("", "k IN (" + ",".join([":L"] * 60) + ")", " OR "),
]
# :S, :L, :SS and #a grow too, where the expression stays short.
SHORT_CONDITIONS = ["contains(t, :S)", "begins_with(t, :S)", "k = :L", "ss IN (:SS, :SS)", "#a < :S"]
UPDATES = [
    repeated("REMOVE ", "k[{i}]", ",", 500),
    repeated("REMOVE ", "z0{i:03}", ",", 500),
    repeated("SET ", "a{i}=:N", ",", 400),
    repeated("SET ", "m.a{i}=:N", ",", 400),
    repeated("DELETE ", "a{i} :SS", ",", 400),
]
SHORT_UPDATES = [repeated("SET ", "a{i}=:S", ",", 400), "SET k = list_append(:L, k)", "ADD ss :SS", "DELETE ss :SS", "SET #a = :S"]
PROJECTIONS = [repeated("", "z0{i:03}", ",", 600), repeated("", "k[{i}]", ",", 500), repeated("", "#a.a{i}", ",", 30)]
WHERE = f"FROM {TABLE} WHERE p = 'a' AND s = 1"
STATEMENTS = [
    lambda tenths: f"{repeated('SELECT ', 'z0{i:03}', ',', 600)(tenths)} {WHERE}",
    repeated(f"SELECT * {WHERE} AND ", "z0{i:03} <> 1", " AND "),
    repeated(f"SELECT * FROM {TABLE} WHERE ", "(p = 'a' AND s = {i})", " OR ", 50),
    lambda tenths: f"SELECT * FROM {TABLE} WHERE p = ? AND s IN [{repeated('', '{i}', ',', 50)(tenths)}]",
    lambda tenths: f"SELECT * FROM {TABLE} WHERE p = 'a' AND s IN {list(range(50))} AND "
    + repeated("", "z0{i:03} <> 1", " AND ")(tenths),
    lambda tenths: f"SELECT * {WHERE} AND contains(t, ?)",
    lambda tenths: f"UPDATE {TABLE} {repeated('', 'SET a{i} = 1', ' ')(tenths)} WHERE p = 'a' AND s = 1",
    lambda tenths: f"UPDATE {TABLE} {repeated('', 'REMOVE k[{i}]', ' ')(tenths)} WHERE p = 'a' AND s = 1",
    lambda tenths: f"INSERT INTO {TABLE} VALUE {{'p': 'b', 's': 1, " + repeated("", "'a{i}': 1", ",", 400)(tenths) + "}",
    lambda tenths: f"INSERT INTO {TABLE} VALUE {{'p': 'b', 's': 1, 'v': <<" + repeated("", "{i}", ",", 900)(tenths) + ">>}",
]


def smallest(shape: Json, member: str = "") -> Any:
    """A small value of the shape, with its required members."""
    for name in (member, shape["name"]):
        if isinstance(KNOWN.get(name), JSON_TYPES.get(shape["type"], ())):
            return copy.deepcopy(KNOWN[name])
    if shape["type"] == "structure":
        return {name: smallest(shape["members"][name], name) for name in shape["required"]}
    if shape["type"] == "list":
        return [smallest(shape["element"])]
    if shape["type"] == "map":
        key = TABLE if member == "RequestItems" else KEY_PREFIXES.get(shape["name"], "a")
        return {key: smallest(shape["element"])}
    if shape["type"] == "string":
        return shape.get("choice", "a" * max(shape.get("min", 0), 1))
    return {"value": {"S": "x"}, "boolean": False, "number": max(shape.get("min", 1), 1)}[shape["type"]]


def sites(shape: Json, path: Path = ()) -> Iterator[tuple[Path, Json]]:
    """Everything below the shape that can grow."""
    if shape["type"] in JSON_TYPES and "choice" not in shape:
        yield path, shape
    if "element" in shape:
        yield from sites(shape["element"], (*path, ELEMENT))
    for name, member in shape["members"].items():
        yield from sites(member, (*path, name))


def locate(body: Json, shape: Json, path: Path, add: bool = True) -> tuple[Any, Any]:
    """The container of the site, and its key there. Adds what is missing on the way, or raises LookupError."""
    parent: Any = None
    key: Any = None
    value: Any = body
    for step in path:
        shape = shape["element"] if step == ELEMENT else shape["members"][step]
        parent, key = value, step
        if step == ELEMENT:
            key = 0 if isinstance(parent, list) else next(iter(parent))
        elif add and step not in parent:
            parent[step] = smallest(shape, step)
        value = parent[key]
    return parent, key


def varied(value: Any, number: int) -> Any:
    """Another element like `value`, with other names and keys."""
    if isinstance(value, str):
        return f"{value}{number:06}"
    if not isinstance(value, dict):
        return value
    if "s" in value:
        return value | {"s": {"N": str(1000 + number)}}
    named = [name for name in value if name in ("S", "Key") or (name.endswith("Name") and name != "TableName")]
    return {name: varied(one, number) if name in named or isinstance(one, dict) else one for name, one in value.items()}


def grown(value: Any, shape: Json, size: int) -> Any:
    """New names descend, and sort before those of the stored item. That is the worst order for sorted arrays."""
    if shape["type"] == "string":
        return value + "a" * (size - len(value))
    more = range(size - len(value), 0, -1)
    if shape["type"] == "list":
        return value + [value[0] if "choice" in shape["element"] else varied(value[0], number) for number in more]
    prefix, first = KEY_PREFIXES.get(shape["name"], "a"), next(iter(value.values()))
    return value | {f"{prefix}{number:06}": first for number in more}


Change = Callable[[Any, Any, int], None]  # changes parent[key] to that many tenths of its full size


def grow(shape: Json, size: int, repeat: bool = False) -> Change:
    def change(parent: Any, key: Any, tenths: int) -> None:
        # Rounded up, since 25 parts are more than ten times 2.
        parent[key] = grown(parent[key], shape, math.ceil(size * tenths / 10))
        if repeat:
            parent[key][-1] = parent[key][-2]

    return change


def set_value(make: Callable[[int], Json], size: int) -> Change:
    def change(parent: Any, key: Any, tenths: int) -> None:
        parent[key] = make(size * tenths // 10)

    return change


def lengthen_key(parent: Any, key: Any, tenths: int) -> None:
    parent[key] |= {"a" * 6000 * tenths: next(iter(parent[key].values()))}


def set_expression(text: str | Callable[[int], str], operands_grow: bool) -> Change:
    def change(parent: Any, key: Any, tenths: int) -> None:
        for member in [name for name in parent if "Expression" in name or name == "Parameters"]:
            del parent[member]
        parent[key] = written = text if isinstance(text, str) else text(tenths)
        words = set(written.replace(",", " ").replace(")", " ").replace("=", " ").replace("(", " ").split())
        size = 1000 * tenths if operands_grow else 10
        values = {f":{kind}": VALUES[kind](size) for kind in VALUES if f":{kind}" in words}
        optional = {
            "ExpressionAttributeValues": values,
            "ExpressionAttributeNames": {"#a": "a" * 6 * size} if "#a" in written else {},
            "Parameters": [VALUES["S"](size)] * written.count("?"),
        }
        parent.update({member: value for member, value in optional.items() if value})

    return change


def expression_changes(member: str) -> Iterator[tuple[str, Change, bool]]:
    """With each, whether the item stays the same."""
    forms: list[tuple[Any, bool, bool]] = []
    if member in ("ConditionExpression", "FilterExpression", "KeyConditionExpression"):
        forms = [(text, False, True) for text in LONG_CONDITIONS] + [(text, True, False) for text in SHORT_CONDITIONS]
    elif member == "SearchConditionExpression":
        forms = [(repeated("g = :S AND ", "n <> :N", " AND "), False, False), ("g = :S AND #a = :S", True, False)]
    elif member == "UpdateExpression":
        forms = [(text, False, False) for text in UPDATES] + [(text, True, False) for text in SHORT_UPDATES]
    elif member == "ProjectionExpression":
        forms = [(text, False, False) for text in PROJECTIONS] + [("#a.a, #a.b", True, False)]
    elif member == "Statement":
        forms = [(text, True, False) for text in STATEMENTS]
    for number, (text, operands_grow, same_item) in enumerate(forms):
        yield f"expression {number}", set_expression(text, operands_grow), same_item


def changes(path: Path, shape: Json, element_bytes: int) -> Iterator[tuple[str, Change, bool]]:
    """The ways in which a site grows. Those whose name begins with "huge" fill the body."""
    yield from expression_changes(path[-1])
    if shape["type"] == "value":
        for kind, make in VALUES.items():
            yield kind, set_value(make, 20_000), False
            yield f"huge {kind}", set_value(make, BODY_BYTES * 1000 // len(json.dumps(make(1000)))), False
        return
    sizes = [60_000] if shape["type"] == "string" else [1_000, 20_000]
    if shape["type"] == "list" and shape["element"]["type"] == "structure":
        sizes = [300]
    for size in sorted({min(size, shape.get("max", size)) for size in sizes}):
        yield str(size), grow(shape, size), False
        if shape["type"] == "list" and size >= 20:
            yield f"{size} with a repeat", grow(shape, size, repeat=True), False
    yield "huge", grow(shape, BODY_BYTES // (1 if shape["type"] == "string" else element_bytes + 24)), False
    if shape["type"] == "map":
        yield "long key", lengthen_key, False


def inflated(operation: str, shape: Json, base: Json, steps: list[tuple[Path, Change]], tenths: int) -> Input:
    body = json.loads(json.dumps(base))
    for path, _ in steps:
        locate(body, shape, path)
    for path, change in steps:
        body = json.loads(json.dumps(body))  # so that no two elements are one object
        change(*locate(body, shape, path), tenths)
    return Input("request", json.dumps(body, separators=(",", ":")), operation)


def has_site(base: Json, shape: Json, path: Path) -> bool:
    try:
        locate(base, shape, path, add=False)
    except LookupError:
        return False
    return True


def cases_of(operation: str, shape: Json, base: Json, label: str, only_present: bool) -> Iterator[Case]:
    found = [(path, site) for path, site in sites(shape) if not only_present or has_site(base, shape, path)]
    # The keys of a batch or the actions of a transaction grow beside each site, which shows what is copied for each of them.
    parts = [(path, grow(site, site["max"])) for path, site in found if site["type"] == "list" and site.get("max") in (25, 100)]
    for path, site in found:
        parent, key = locate(copy.deepcopy(base), shape, path)
        for how, change, same_item in changes(path, site, len(json.dumps(parent[key]))):
            name = f"{operation} {label} {'.'.join(path)} {how}"
            huge = f"{site['name']} {how}" if how.startswith("huge") else ""
            types = f"{site['type']} {site.get('element', {}).get('type', '')}"
            kind = f"{types if huge else site['name']} {how}"
            yield Case(name, functools.partial(inflated, operation, shape, base, [(path, change)]), same_item, huge, kind)
            if parts and path != parts[0][0] and not huge:
                make = functools.partial(inflated, operation, shape, base, [parts[0], (path, change)])
                yield Case(f"{name} in many", make, same_item, kind=f"{kind} in many")


def request_cases(shapes: Json, samples: list[request_samples.Sample]) -> list[Case]:
    """Every site of every operation grows in the smallest request, and in each sample that has it.

    A full body takes long, so each shape fills a body only in the last place where it occurs.
    """
    cases = [case for name, shape in shapes.items() for case in cases_of(name, shape, smallest(shape), "smallest", False)]
    for number, sample in enumerate(samples):
        cases += cases_of(sample.operation, shapes[sample.operation], sample.body, f"sample {number}", True)
    return list({case.huge or case.name: case for case in cases}.values())
