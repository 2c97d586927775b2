"""Builds end while clients add items faster than the minimum rate of background work, and faster than the feed can follow.

Slow syncs keep the budget low and let marks pile up. No speed is asserted: a build or a cycle of marks that follows the new items
does not end as long as the clients write.
"""

import contextlib
import itertools
import random
import time

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.nodes import Place
from harness.slow_disk import SlowDisk
from harness.waiting import wait_until
from harness.workload import Workload, ignoring_outages

OLD_ITEMS, EXPIRED_ITEMS = 2000, 30
INSERTERS = 12
SYNC_MS = 50
TIMEOUT_S = 180
PADDING = {"S": "x" * 3500}  # so that the minimum rate covers fewer items than the clients add
FAR_FUTURE = {"N": "4000000000"}
# An update of `visits` leaves the item's entry as it is, and so leaves no mark.
INDEX = tables.GROUP_INDEX | {"Projection": {"ProjectionType": "KEYS_ONLY"}}
REFUSALS = {"ProvisionedThroughputExceededException", "TransactionCanceledException", "TransactionConflictException"}


def key_of(partition, number):
    return {"pk": {"S": partition}, "sk": {"S": f"{number:09}"}}


def item_of(key, rank):
    return key | {"group": {"S": f"g{rank % 50}"}, "rank": {"N": str(rank)}, "until": FAR_FUTURE, "padding": PADDING}


@contextlib.contextmanager
def ignoring_refusals():
    try:
        with ignoring_outages():
            yield
    except ClientError as error:
        if error.response["Error"]["Code"] not in REFUSALS:
            raise


class BusyWriters(Workload):
    """Many clients insert items, and one changes the old items in every way."""

    def __init__(self, nodes, table, ascending):
        super().__init__(nodes, table)
        self.ascending, self.batches = ascending, itertools.count()
        self.clients = [nodes.client(number) for number in nodes.numbers]
        for _ in range(INSERTERS):
            self.repeat(self._insert)
        self.repeat(self._change, random.Random(1))

    def _insert(self, turn):
        first = 25 * next(self.batches)
        items = [item_of(key_of("log" if self.ascending else f"new{n}", n), n) for n in range(first, first + 25)]
        with ignoring_refusals():
            self.clients[turn % 3].batch_write_item(RequestItems={self.table: [{"PutRequest": {"Item": item}} for item in items]})
            self.responses += 1

    def _change(self, draw, turn):
        client, table = self.clients[turn % 3], {"TableName": self.table}
        keys = [key_of(f"old{number}", 0) for number in draw.sample(range(OLD_ITEMS), 4)]
        visit = table | {"UpdateExpression": "ADD visits :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
        with ignoring_refusals():
            client.update_item(Key=keys[0], **visit)
            actions = [{"Update": visit | {"Key": keys[1]}}, {"Delete": table | {"Key": keys[2]}}]
            client.transact_write_items(TransactItems=[*actions, {"Put": table | {"Item": item_of(keys[3], turn)}}])

    def check(self):
        def entries(**parameters):
            names = {f"#{name}": name for name in ("pk", "sk", "group", "rank")}
            projection = {"ProjectionExpression": ",".join(names), "ExpressionAttributeNames": names}
            items = tables.scan_all(self.clients[0], self.table, **projection, **parameters)
            return sorted([str(item[name]) for name in names.values()] for item in items if "group" in item)

        def is_fed():
            return not any(self.cluster.metric(number, "stator_index_lag_seconds") for number in self.cluster.numbers)

        wait_until(is_fed, "the marks are settled", TIMEOUT_S)
        wait_until(lambda: entries(IndexName="by-group") == entries(ConsistentRead=True), "the index equals the table", TIMEOUT_S)


@pytest.mark.timeout(900)
@pytest.mark.parametrize(("keys", "faults"), [("ascending", False), ("random", True)])
def test_a_time_to_live_and_an_index_are_built_beside_steady_inserts(own_nodes, tmp_path, keys, faults):
    disk = SlowDisk(tmp_path / "delay")
    nodes = own_nodes([Place(tmp_path / f"node-{number}", environment=disk.environment) for number in (1, 2, 3)])
    client = nodes.client(1, attempts=10)
    table = tables.create(client, sort_key=True)
    tables.put_many(client, table, (item_of(key_of(f"old{number}", 0), number) for number in range(OLD_ITEMS)))
    expired = [key_of(f"expired{number}", 0) for number in range(EXPIRED_ITEMS)]
    tables.put_many(client, table, (item_of(key, 0) | {"until": {"N": str(int(time.time()) - 60)}} for key in expired))

    def is_active():
        writers.raise_errors()
        return client.describe_table(TableName=table)["Table"]["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE"

    def have_expired():
        return not any("Item" in client.get_item(TableName=table, Key=key) for key in expired)

    with BusyWriters(nodes, table, keys == "ascending").running() as writers, disk.delayed(SYNC_MS):
        writers.wait_for_progress()
        client.update_time_to_live(TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
        wait_until(have_expired, "the items that had expired are deleted", TIMEOUT_S)
        updates = [{"Create": INDEX}]
        client.update_table(TableName=table, AttributeDefinitions=tables.GROUP_DEFINITIONS, GlobalSecondaryIndexUpdates=updates)
        if faults:
            leader = nodes.leader_of(table)
            nodes.split(table)
            nodes.kill(leader)
            nodes.restart(leader)
        wait_until(is_active, "the index is active", TIMEOUT_S)
