"""An index is made while clients write and the leaders of its table are killed: in the end it is the table, entry by entry.

Short in CI; tests/run --long has 200,000 items and 500 writes a second.
"""

import contextlib
import random
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError

from harness import tables
from harness.tables import GROUP_DEFINITIONS, GROUP_INDEX
from harness.waiting import wait_until
from harness.workload import Workload

GROUPS = 50
WRITERS = 4


def item(number, draw):
    made = {"pk": {"S": f"p{number:07}"}, "rank": {"N": str(draw.randrange(1000))}, "pad": {"S": "x" * 40}}
    if draw.random() < 0.9:  # the others have no entry
        made["group"] = {"S": f"g{draw.randrange(GROUPS)}"}
    return made


class Writers(Workload):
    """Put, move and delete items at a steady rate, through each node in turn."""

    pause_s, enough = 0, 100

    def __init__(self, cluster, table, items, rate, timeout):
        super().__init__(cluster, table)
        self.items, self.interval, self.timeout = items, WRITERS / rate, timeout
        self.clients = [cluster.client(number) for number in cluster.numbers]
        self.begun = time.monotonic()
        for seed in range(WRITERS):
            self.repeat(self._write, random.Random(seed))

    def _write(self, draw, turn):
        client = self.clients[turn % len(self.clients)]
        number = draw.randrange(self.items + self.items // 10)
        with contextlib.suppress(BotoCoreError, ClientError):  # The node may be down.
            if draw.random() < 0.25:
                client.delete_item(TableName=self.table, Key={"pk": {"S": f"p{number:07}"}})
            else:
                client.put_item(TableName=self.table, Item=item(number, draw))
            self.responses += 1
        self.stopping.wait(self.begun + turn * self.interval - time.monotonic())

    def check(self):
        client = self.clients[0]
        base = {pk: one for pk, one in all_items(client, self.table, ConsistentRead=True).items() if "group" in one}
        wait_until(lambda: all_items(client, self.table, IndexName="by-group") == base, "the index is the table", self.timeout)


def all_items(client, table, **more):
    pages = client.get_paginator("scan").paginate(TableName=table, **more)
    return {one["pk"]["S"]: one for page in pages for one in page["Items"]}


def kill_the_leader(cluster, table):
    leader = cluster.leader_of(table)
    cluster.kill(leader)
    cluster.restart(leader)
    cluster.wait_until_whole()
    return leader


@pytest.mark.timeout(3600)
def test_an_index_made_under_writes_and_kills_is_the_table(own_cluster, long_run, progress):
    count, rate, patience = (200_000, 500, 900) if long_run else (8_000, 200, 120)
    cluster = own_cluster()
    client = cluster.client(1)
    table = tables.unique_name("drill")
    client.create_table(
        TableName=table,
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        AttributeDefinitions=GROUP_DEFINITIONS[:1],
        BillingMode="PAY_PER_REQUEST",
    )
    draw = random.Random(7)
    tables.put_many(client, table, [item(number, draw) for number in range(count)])
    with Writers(cluster, table, count, rate, patience).running() as writers:
        begun = time.monotonic()
        client.update_table(TableName=table, AttributeDefinitions=GROUP_DEFINITIONS, GlobalSecondaryIndexUpdates=[{"Create": GROUP_INDEX}])
        killed = [kill_the_leader(cluster, table) for _ in range(2)]

        def active():
            described = cluster.client(1).describe_table(TableName=table)["Table"]
            return [one["IndexStatus"] for one in described.get("GlobalSecondaryIndexes", [])] == ["ACTIVE"]

        wait_until(active, "the index is active", patience)
        built = time.monotonic() - begun
    progress(f"{count} items, nodes {killed} killed, active after {built:.1f} s; {writers.responses} writes")
