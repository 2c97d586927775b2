"""Writers of a table whose stream is followed while things go wrong."""

import collections
import functools
import itertools
import random

from harness import tables
from harness.balanced import balanced_client
from harness.stream_reader import rebuilt
from harness.workload import Workload, ignoring_outages

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
WRITERS = 3
KEYS = 60  # of each writer


def _identity(effect, item):
    return effect, item["pk"]["S"], item.get("turn", {}).get("N")


class Writers(Workload):
    """Puts, updates and deletions, which may fail. Each item is one writer's. Each node in `pinned` gets one more writer."""

    def __init__(self, cluster, table, seed, pinned=(), **client_options):
        super().__init__(cluster, table)
        self._acknowledged = []  # A write is identified by the version of the item that it created or removed.
        turns = itertools.count()
        clients = [balanced_client(cluster, turns, **client_options) for _ in range(WRITERS)]
        for number, client in enumerate([*clients, *map(cluster.client, pinned)]):
            self.repeat(self._write, client, number, random.Random(seed + number))

    def _write(self, client, number, draw, turn):
        key, choice = {"pk": {"S": f"w{number}-{draw.randrange(KEYS)}"}}, draw.random()
        version = {**key, "turn": {"N": str(turn)}}
        with ignoring_outages():
            if choice < 0.2:
                if old := client.delete_item(TableName=self.table, Key=key, ReturnValues="ALL_OLD").get("Attributes"):
                    self._acknowledged.append(_identity("removed", old))
            elif choice < 0.5:
                client.put_item(TableName=self.table, Item=version)
                self._acknowledged.append(_identity("created", version))
            else:
                expression, values = "ADD n :one SET turn = :turn", {":one": {"N": "1"}, ":turn": version["turn"]}
                client.update_item(TableName=self.table, Key=key, UpdateExpression=expression, ExpressionAttributeValues=values)
                self._acknowledged.append(_identity("created", version))
            self.responses += 1

    def items(self):
        return {item["pk"]["S"]: item for item in tables.scan_all(self.cluster.client(), self.table, ConsistentRead=True)}

    _final_items = functools.cached_property(items)

    def missing_writes(self, records):
        """The acknowledged writes without a record. Comparing the records with the table misses a write that both have lost."""
        changes = (record["dynamodb"] for record in records)
        return collections.Counter(self._acknowledged) - collections.Counter(
            _identity("created", one["NewImage"]) if "NewImage" in one else _identity("removed", one["OldImage"]) for one in changes
        )

    def is_rebuilt_by(self, records):
        """The writers have stopped, so the table is scanned only once."""
        records = list(records)
        try:
            return rebuilt(records) == self._final_items and not self.missing_writes(records)
        except (AssertionError, KeyError):  # a shard is behind another one
            return False
