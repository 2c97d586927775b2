"""A handler that builds a copy of a table from a snapshot and the stream, and the model that its records are checked against."""

import itertools
import threading

from harness import tables
from harness.stream_reader import rebuilt
from harness.waiting import DEADLINE_S, wait_until
from harness.webhook import Webhook


def is_of_snapshot(record):
    return record["dynamodb"]["SequenceNumber"].startswith("0")


def items_of(client, table):
    return {item["pk"]["S"]: item for item in tables.scan_all(client, table, ConsistentRead=True)}


class Copy(Webhook):
    """Takes as many events as it is allowed, and holds the next one."""

    def __init__(self, allowed=10**9):
        self.allowed, self.calls, self.is_holding = allowed, 0, False
        self._changed = threading.Condition()
        super().__init__(self._answer)

    def _answer(self, _event):
        with self._changed:
            self.is_holding = self.calls >= self.allowed
            self._changed.wait_for(lambda: self.calls < self.allowed, DEADLINE_S)
            self.calls += 1
        return 200, ""

    def allow(self, more=10**9):
        with self._changed:
            self.allowed, self.is_holding = self.calls + more, False
            self._changed.notify_all()

    def wait_until_holding(self):
        wait_until(lambda: self.is_holding, "an event is held")

    def items(self):
        """What a handler has that applies every record, repeated or not."""
        last = {record["dynamodb"]["Keys"]["pk"]["S"]: record["dynamodb"].get("NewImage") for record in self.records()}
        return {key: item for key, item in last.items() if item}

    def wait_until_equal(self, items):
        wait_until(lambda: self.items() == items, lambda: f"the copy has {len(self.items())} of {len(items)} items", interval=0.2)

    def check_history(self):
        """The snapshot comes first, and each later record's old image is the copy's item. So no item goes back or skips a write."""
        records = self.records()
        assert not any(map(is_of_snapshot, itertools.dropwhile(is_of_snapshot, records)))
        assert rebuilt(records) == self.items()

    def close(self):
        self.allow()
        super().close()
