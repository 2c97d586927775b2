"""The product asks for an operation's properties instead of testing which operation it has (docs/internals/adding_an_operation.md).

A comparison counts in each of its usual forms: by address, by name, as an element of a list, as a cast to the operation's request,
and as a call of a predicate that only wraps one of these."""

import functools
import re

import pytest
from source_tree import LAYERS, code, text

COMPARISONS_MAX = 15
# Several operations share each of these types, and a new one joins them without a change to the code that casts.
SHARED_REQUESTS = {
    "BatchRequest",
    "ClockedRequest",
    "LocalRequest",
    "PageRequest",
    "ResourcePolicyRequest",
    "StatementListRequest",
    "StatementRequest",
    "WriteRequest",
}


@functools.cache
def comparison_pattern():
    registry = "".join(text(path) for path in code("api") if path.startswith("api/registry/"))
    names = "|".join(re.findall(r"\{k(\w+),\s+k\w+Work\b", registry))
    constant = rf"(?:\w+::)*k(?:{names})\b"
    operation = rf'(?:&{constant}|{constant}\.name\(\)|"(?:{names})")'
    forms = [
        rf"[=!]=\s*{operation}",
        rf"{operation}\s*[=!]=",
        rf"(?:starts_with|ends_with|compare)\({operation}",
        rf"{operation}(?:,\s*{operation})+",
        rf"dynamic_(?:pointer_)?cast<(?:const )?(?:\w+::)*(?!(?:{'|'.join(SHARED_REQUESTS)})\b)(?:\w+Request|{names})\b",
    ]
    return re.compile("|".join(forms))


def comparisons(sources):
    """Returns a line for each comparison in `sources`, which maps paths to C++."""
    sources = {path: re.sub(r"(?m)(^|[ \t])//.*", "", source) for path, source in sources.items()}
    pattern = comparison_pattern()
    found = []
    for path, source in sources.items():
        matches = pattern.findall(source)
        if not matches:
            continue
        found += [f"{path}: {element.strip()}" for match in matches for element in match.split(",")]
        for name, body in re.findall(r"\bbool (\w+)\([^)]*\)(?: const)? \{\s*return ([^;]*);", source):
            if pattern.search(body):
                callers = sources if path.endswith(".h") else [path]
                calls = [f"{one}: {name}()" for one in callers for _ in re.findall(rf"(?<!bool )\b{name}\(", sources[one])]
                found += calls[1:]  # the body has been counted for the first
    return found


@pytest.mark.parametrize(
    "source, count",
    [
        ("op == &api::kPutItem || &kQuery !=\n op", 2),
        ('op.name() == "Scan" || name != api::kUpdateTable.name()', 2),
        ('is_one_of(name, {"PutItem", "GetItem",\n "Query"})', 3),
        ("const Operation* kWrites[] = {&kPutItem, &kDeleteItem};", 2),
        ("dynamic_cast<const api::PutItemRequest*>(request)", 1),
        ("bool puts(Op op) { return op == &kPutItem; } int n = puts(a) + puts(b) + puts(c);", 3),
        ("dynamic_cast<const api::WriteRequest*>(request)", 0),
        ('request.operation = &kPutItem; call("Query", body);  // op == &kScan', 0),
    ],
)
def test_each_form_of_comparison_counts(source, count):
    assert len(comparisons({"sample.cpp": source})) == count


def test_few_comparisons_with_particular_operations_remain():
    found = comparisons({path: text(path) for path in code(*LAYERS)})
    assert len(found) <= COMPARISONS_MAX, "declare a property, or ask the request:\n" + "\n".join(found)
