"""Writers of a table whose stream is followed while things go wrong, and the comparison of its records with their calls."""

import collections
import dataclasses
import functools
import itertools
import random

from harness import tables
from harness.balanced import balanced_client
from harness.stream_reader import first_of_each, rebuilt
from harness.waiting import wait_until
from harness.workload import Workload, ignoring_outages

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
WRITERS = 3
KEYS = 60  # of each writer
PUT, UPDATE, DELETE = "put", "update", "deletion"


@dataclasses.dataclass
class Call:
    """A call takes effect at most once. One that is not acknowledged may do so at any later time, or never."""

    kind: str
    key: str
    turn: int
    is_acknowledged: bool = False
    removed: dict | None = None  # the item that an acknowledged deletion has returned

    def applied_to(self, old):
        """The item that a put or an update leaves."""
        item = {"pk": {"S": self.key}, "turn": {"N": str(self.turn)}}
        return item if self.kind == PUT else item | {"n": {"N": str(int((old or {}).get("n", {"N": 0})["N"]) + 1)}}


def _contradiction(calls, versions):
    """Why the calls on one item cannot have led to its versions, or None. The first version is None, as is that after a removal."""
    writes = {str(call.turn): call for call in calls if call.kind != DELETE}
    places, removals = {}, {}  # in `versions`: by the turn of a write, and by that of the version that was removed
    for place, (old, new) in enumerate(itertools.pairwise(versions), 1):
        turn = (new or old).get("turn", {}).get("N")
        if new is None:
            removals[turn] = place
        elif turn not in writes:
            return f"nobody wrote {new}"
        elif places.setdefault(turn, place) != place:
            return f"{writes[turn]} took effect twice"
        elif new != writes[turn].applied_to(old):
            return f"{writes[turn]} turned {old} into {new}"

    reached = 0  # the earliest version that the item can have had after the acknowledged calls so far
    for call in (call for call in calls if call.is_acknowledged):
        is_change = call.kind != DELETE or call.removed is not None
        if call.kind != DELETE:
            place = places.get(str(call.turn))
        elif not is_change:
            place = next((place for place in range(reached, len(versions)) if versions[place] is None), None)
        else:
            place = removals.pop(call.removed.get("turn", {}).get("N"), None)
            if place is not None and versions[place - 1] != call.removed:
                return f"{call} has removed {versions[place - 1]}"
        if place is None:
            return f"{call} has no record"
        if is_change and place <= reached:
            return f"{call} took effect before an earlier call"
        reached = place

    if len(removals) > sum(call.kind == DELETE and not call.is_acknowledged for call in calls):
        return f"nobody deleted {[versions[place - 1] for place in removals.values()]}"
    return None


def contradiction(calls, records):
    """Why the calls cannot have led to the records, or None. Each record has to follow from the one before it, which rebuilt()
    checks. Comparing the records with the table would miss whatever both have wrong."""
    by_key, versions = collections.defaultdict(list), collections.defaultdict(lambda: [None])
    for call in calls:
        by_key[call.key].append(call)
    for record in records:
        versions[record["dynamodb"]["Keys"]["pk"]["S"]].append(record["dynamodb"].get("NewImage"))
    return next(filter(None, (_contradiction(by_key[key], versions[key]) for key in sorted(by_key.keys() | versions.keys()))), None)


class Writers(Workload):
    """Puts, updates and deletions, which may fail. Each item is one writer's. Each node in `pinned` gets one more writer."""

    def __init__(self, cluster, table, seed, pinned=(), **client_options):
        super().__init__(cluster, table)
        self.calls = []
        turns = itertools.count()
        clients = [balanced_client(cluster, turns, **client_options) for _ in range(WRITERS)]
        for number, client in enumerate([*clients, *map(cluster.client, pinned)]):
            self.repeat(self._write, client, number, random.Random(seed + number))

    def _write(self, client, number, draw, turn):
        name, choice = f"w{number}-{draw.randrange(KEYS)}", draw.random()
        call, key = Call(DELETE if choice < 0.2 else PUT if choice < 0.5 else UPDATE, name, turn), {"pk": {"S": name}}
        self.calls.append(call)
        with ignoring_outages():
            if call.kind == DELETE:
                call.removed = client.delete_item(TableName=self.table, Key=key, ReturnValues="ALL_OLD").get("Attributes")
            elif call.kind == PUT:
                client.put_item(TableName=self.table, Item=call.applied_to(None))
            else:
                expression, values = "ADD n :one SET turn = :turn", {":one": {"N": "1"}, ":turn": {"N": str(turn)}}
                client.update_item(TableName=self.table, Key=key, UpdateExpression=expression, ExpressionAttributeValues=values)
            call.is_acknowledged = True
            self.responses += 1

    def items(self):
        return {item["pk"]["S"]: item for item in tables.scan_all(self.cluster.client(), self.table, ConsistentRead=True)}

    _final_items = functools.cached_property(items)

    def difference(self, records):
        """Why the records are not all changes of the table, or None. The writers have stopped, so the table is scanned only once."""
        records = first_of_each(list(records))
        try:
            if rebuilt(records) != self._final_items:
                return "the records do not lead to the table's items"
        except (AssertionError, KeyError) as error:  # a shard is behind another one
            return f"a record does not follow from the one before it: {error}"
        return contradiction(self.calls, records)

    def wait_until_rebuilt_by(self, records, what):
        """`records` is a function that returns those that have arrived."""
        wait_until(lambda: not self.difference(records()), lambda: f"{what}: {self.difference(records())}", interval=0.2)
