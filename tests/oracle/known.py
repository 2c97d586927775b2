"""The differences that are known: tests/clients/known_differences.toml, and which of them a pair of answers matches."""

import dataclasses
import pathlib
import re
import tomllib

from . import compare
from .known_requests import REQUESTS
from .known_responses import DIFFERENCES, OF_INDEXES, has_right_metrics, has_right_protection
from .request_parts import indexes_of, table_after

FILE = pathlib.Path(__file__).resolve().parents[1] / "clients/known_differences.toml"
WRAPPER = re.compile(r"ExpressionAttributeValues contains invalid value: (.*?)\.? for key :\w+", re.S)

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
        """`ours` and `local` as compare.normal gives them; `table` as table_after gives it, or None."""
        if operation != self.operation or not self._tells(ours, local):
            return False
        if self.shape in REQUESTS and not REQUESTS[self.shape](request, table):
            return False
        if not has_right_metrics(request, ours, table) or not has_right_protection(ours, table):
            return False
        if self.only in OF_INDEXES:
            indexes = [index for index in indexes_of(table) if "Item" in request or index["IndexName"] == request.get("IndexName")]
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


def find_recorded(known, line):
    """The first that matches a line of known.jsonl, or None."""
    accepted = line["given"] if isinstance(line["ours"], list) else [*line["given"], line["call"]]
    return find(known, *line["call"], line["ours"], line["local"], table_after(line["table"], accepted))
