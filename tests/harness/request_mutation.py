"""Seeded mistakes in valid requests: wrong types, missing and foreign members, extreme and huge values, damaged texts."""

import contextlib
import json
import random
import re
from collections.abc import Iterator
from typing import Any

from harness.request_samples import SCRATCH, TABLE, Sample

# What json.dumps cannot write is marked in a string, and put in afterwards.
RAW = re.compile(r'"@raw ([^"]*)"')
TWICE = "@twice"
RAW_NUMBERS = ["@raw 1e999", "@raw -0", "@raw 1e-999", "@raw 99999999999999999999999"]
NUMBERS = [0, 1, -1, 2, 100, 1001, 0.5, 1e18, 1e308, -1e308, 2**31 - 1, 2**31, -(2**31), 2**63 - 1, -(2**63), 2**64 - 1, *RAW_NUMBERS]
TEXTS = ["", " ", "\0", "é😀", "\ud800", "true", "0", "-1", "1e126", "1e-131", "9" * 39, "AA==", "====", "*", "arn:", "{}", "[", "#", ":"]
OTHER_TYPES = [None, True, False, 7, 1.5, "x", [], {}, [None], [[]], [{}], ["x"], [1], {"x": None}, {"x": {}}, {"S": 1}, {"N": "x"}]
# Members that nodes put into requests and documents for each other.
PRIVATE_MEMBERS = [
    "Stator-Tails", "Stator-Counts", "Stator-Expired", "Stator-Microseconds", "CreatedMicroseconds", "Partition", "Table", "Phase",
]
# The server connects to these. They keep their address, whatever else happens to them.
ADDRESS_MEMBERS = ["Webhook", "OnFailure"]
# On these tables the operations would take away what most other requests need.
SPARED_TABLES = {"DeleteTable": (TABLE, SCRATCH), "UpdateTable": (TABLE,)}
HUGE_BYTES_MAX = 1_000_000
PUNCTUATION = "/:|.,()[]{}<>'\"?#*-=% \\\n"


def walk(value: Any) -> Iterator[tuple[str, Any]]:
    """All members at any depth."""
    if isinstance(value, dict):
        yield from value.items()
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from walk(child)


def to_json(value: Any) -> str:
    text = json.dumps(value, separators=(",", ":"))
    return RAW.sub(r"\1", text).replace(TWICE, "") if "@" in text else text


def with_address_kept(sample: Sample, name: str, value: Any) -> Any:
    name = name.replace(TWICE, "")
    return sample.body[name] if name in ADDRESS_MEMBERS and isinstance(value, str) else value


class Mutator:
    """Never changes a sample: what leads to a changed value is copied."""

    def __init__(self, samples: list[Sample], seed: str) -> None:
        self.samples = samples
        self.random = random.Random(seed)
        self.members = [member for sample in samples for member in walk(sample.body)]
        self.texts = [value for _, value in self.members if isinstance(value, str)]

    def next(self) -> tuple[str, Any]:
        """An operation and its body."""
        while True:
            sample = self.random.choice(self.samples)
            body = sample.body
            # Now and then a valid one, which brings back what others have deleted.
            for _ in range(self.random.choice((0, 1, 1, 1, 1, 1, 1, 2, 2, 3))):
                body = self._somewhere(body, top=True)
            if sample.operation in ("CreateTrigger", "UpdateTrigger"):
                body = {name: with_address_kept(sample, name, value) for name, value in body.items()}
            if not any(table in to_json(body) for table in SPARED_TABLES.get(sample.operation, ())):
                return sample.operation, body

    def _somewhere(self, value: Any, top: bool = False) -> Any:
        descends = self.random.random() < (0.88 if top else 0.75)
        if value and descends and isinstance(value, dict):
            name = self.random.choice(list(value))
            return value | {name: self._somewhere(value[name])}
        if value and descends and isinstance(value, list):
            at = self.random.randrange(len(value))
            return [*value[:at], self._somewhere(value[at]), *value[at + 1 :]]
        return self._object(value) if top else self._changed(value)

    def _changed(self, value: Any) -> Any:
        draw = self.random.random()
        if draw < 0.2:
            return self.random.choice(OTHER_TYPES)
        if draw < 0.25:
            return self.random.choice(self.members)[1]
        if draw < 0.265:
            return self._huge(value)
        if isinstance(value, dict):
            return self._object(value)
        if isinstance(value, list):
            return self.random.choice((value[1:], value * 2, value[::-1], [*value, None]))
        if isinstance(value, str):
            return self._text(value)
        return not value if isinstance(value, bool) else self.random.choice(NUMBERS)

    def _object(self, value: dict[str, Any]) -> dict[str, Any]:
        draw = self.random.random()
        if draw < 0.3 or not value:
            name, member = self.random.choice(self.members)
            return {name: member} | value
        if draw < 0.45:
            return value | {self.random.choice(PRIVATE_MEMBERS): self.random.choice(OTHER_TYPES)}
        name = self.random.choice(list(value))
        if draw < 0.55:
            return value | {name + TWICE: self.random.choice((value[name], *OTHER_TYPES))}
        rest = {other: member for other, member in value.items() if other != name}
        return rest | {self._text(name): value[name]} if draw < 0.7 else rest

    def _text(self, text: str) -> str:
        draw = self.random.random()
        if draw < 0.5 and text.startswith('{"'):  # a policy or an event pattern
            with contextlib.suppress(ValueError, RecursionError):
                return to_json(self._somewhere(json.loads(text), top=True))
        if draw < 0.15 or not text:
            return self.random.choice(TEXTS)
        if draw < 0.3:
            return self.random.choice(self.texts)
        begin = self.random.randrange(len(text))
        end = begin + self.random.choice((0, 1, 1, 4, len(text)))
        other = self.random.choice(self.texts)
        middles = ("", self.random.choice(PUNCTUATION), self.random.choice("019AZaz"), text[begin:end] * 2, other[begin:])
        return text[:begin] + self.random.choice(middles) + text[end:]

    def _huge(self, value: Any) -> Any:
        count = self.random.choice((26, 33, 101, 256, 2049, 4000, 70_000, 410_000))
        if self.random.random() < 0.2:
            for _ in range(min(count, 101)):
                value = {"L": [value]}
            return value
        if isinstance(value, str):
            return (self.random.choice((value or "x", "(", "[", "NOT ", "a.", "9")) * count)[:count] + value
        count = min(count, 4000, HUGE_BYTES_MAX // len(to_json(value)))
        if isinstance(value, dict) and value:
            name, member = next(iter(value.items()))
            return value | {f"{name}{number}": member for number in range(count)}
        return (value if isinstance(value, list) else [value]) * count
