"""Freeing space destroys no live row, and brings back no deleted one. Tables that share table files are written, split, moved and
deleted, while nodes are killed and disks fill up. After each round, every replica's own copy has to equal a model."""

import itertools
import random
import re
import time

import pytest
from harness import tables
from harness.background_work import steer
from harness.bulky_tables import (
    BATCH_ITEMS,
    MIB,
    Connection,
    bulky_item,
    keys_in,
    table_file_bytes,
)
from harness.waiting import wait_until

REPLICAS = 3
RESERVE_MIB = 32
TABLE_MIB = 24
# Each table has 12 MiB in each of two stripes, which is several table files.
KEYS = list(itertools.islice(keys_in([3, 4]), 4000))
ITEM_BYTES = [6000, 30_000, 150_000]
# Each round has these events, in a random order.
ROUND = ["write", "write", "delete_items", "split", "split", "replace_table", "replace_table", "add_node", "kill", "kill", "change_disk"]
ROUNDS = 4


class ModelTable:
    def __init__(self, name, item_bytes):
        self.name, self.item_bytes = name, item_bytes
        self.keys = KEYS[: TABLE_MIB * MIB // item_bytes]
        self.versions = {}  # of the items that exist

    def item(self, key):
        return bulky_item(key, self.item_bytes, self.versions[key]) if key in self.versions else None


class Run:
    """Each event returns without waiting for the background work that it causes, so the next one meets that work."""

    def __init__(self, nodes, draw):
        self.nodes, self.draw = nodes, draw
        self.client = nodes.client(attempts=30)
        self.counter = itertools.count()
        self.full_node = None
        self.tables = [self.create_table() for _ in range(4)]
        self.load(self.tables)

    def create_table(self):
        return ModelTable(tables.create(self.client, name=f"table{next(self.counter)}", **self.stream()), self.draw.choice(ITEM_BYTES))

    def stream(self):
        """A deleted table with a stream keeps its partitions, and loses only its items."""
        return self.draw.choice([{}, {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}}])

    def put(self, table, keys):
        table.versions |= dict.fromkeys(keys, next(self.counter))
        with Connection(self.nodes.address(1)) as connection:
            connection.put(table.name, map(table.item, keys))

    def load(self, new_tables):
        """All tables get writes in turn, so that the new rows share their files with live neighbours."""
        pieces = 24
        for piece in range(pieces):
            for table in self.tables:
                self.put(table, table.keys[piece::pieces] if table in new_tables else self.draw.sample(table.keys, 2))

    def write(self):
        for table in self.tables:
            self.put(table, self.draw.sample(table.keys, max(BATCH_ITEMS, len(table.keys) // 8)))

    def delete_items(self):
        table = self.draw.choice(self.tables)
        keys = self.draw.sample(table.keys, len(table.keys) // 2)
        with Connection(self.nodes.address(1)) as connection:
            connection.delete(table.name, keys)
        for key in keys:
            table.versions.pop(key, None)

    def split(self):
        table = self.draw.choice(self.tables)
        self.empty_disk()  # An operator's split waits for a replica that has paused.
        steer(self.nodes, "split", table.name)

    def replace_table(self):
        self.client.delete_table(TableName=self.tables.pop(self.draw.randrange(len(self.tables))).name)
        if self.draw.random() < 0.5:
            self.kill()
        self.tables.append(self.create_table())
        self.load(self.tables[-1:])

    def add_node(self):
        """It takes replicas from the others, which then free the rows."""
        if self.nodes.spares:
            self.nodes.add()

    def kill(self):
        number = self.draw.choice(self.nodes.numbers)
        time.sleep(self.draw.random() ** 2)
        self.nodes.kill(number)
        self.nodes.launch(number)
        wait_until(lambda: self.nodes.check() or self.nodes.says(number), f"node {number} responds")

    def change_disk(self):
        self.empty_disk()
        self.full_node = self.draw.choice(self.nodes.numbers)
        self.nodes.disks[self.full_node].fill(leave=self.draw.choice([4, 20, 60]) * MIB)

    def empty_disk(self):
        if self.full_node:
            self.nodes.disks[self.full_node].empty()
        self.full_node = None

    def play_round(self):
        events = self.draw.sample(ROUND, len(ROUND))
        print(*events)
        for event in events:
            getattr(self, event)()
            self.nodes.check()
        self.empty_disk()


def forwarded_requests(nodes, number):
    counts = re.findall(r"^stator_peer_request_duration_seconds_count\S* (\S+)$", nodes.metrics(number), re.MULTILINE)
    return round(sum(map(float, counts)))


def read_everywhere(nodes, table):
    """Reads each key on each node with a default read. Returns the wrong responses, and how many reads were not forwarded."""
    wrong, local = [], 0
    for number in nodes.numbers:
        before = forwarded_requests(nodes, number)
        with Connection(nodes.address(number)) as connection:
            for key in table.keys:
                status, response = connection.call("GetItem", {"TableName": table.name, "Key": {"pk": {"S": key}}})
                if status != 200 or response.get("Item") != table.item(key):
                    wrong.append(f"node {number}, key {key}: {status} {str(response)[:60]}")
        local += len(table.keys) - (forwarded_requests(nodes, number) - before)
    return wrong, local


def check_own_copies(nodes, table):
    """Only the three nodes that hold an item can read it without forwarding. So if three reads of each key were local, every replica
    has shown its own copy of every item. Nothing writes any more, so reading again cannot repair a copy."""
    result = None

    def is_equal():
        nonlocal result
        result = read_everywhere(nodes, table)
        return result == ([], REPLICAS * len(table.keys))

    wait_until(is_equal, lambda: f"{table.name} has {result[1]} local reads of {len(table.keys)} keys; wrong are {result[0][:10]}")


def wait_until_freed(nodes, live_tables):
    """Overwritten items may stay in the files. The limit is the size of the live rows and those of the tables that one round deletes."""
    allowed = 1.5 * REPLICAS * len(live_tables) * TABLE_MIB * MIB

    def stored():
        return sum(table_file_bytes(nodes.node_folder(number)) for number in nodes.numbers)

    wait_until(lambda: stored() < allowed, lambda: f"the space is freed: {stored() // MIB} MiB are left")
    print(f"{stored() // MIB} MiB are stored")


@pytest.mark.long
def test_every_replica_equals_the_model(own_nodes, fault_seed):
    nodes = own_nodes(spares=2, disk_mib=3000, memory_mib=256, args=["--disk-reserve", str(RESERVE_MIB), "--split-load", "0"])
    run = Run(nodes, random.Random(fault_seed))
    for _ in range(ROUNDS):
        run.play_round()
        nodes.wait_until_whole()
        wait_until_freed(nodes, run.tables)
        for table in run.tables:
            check_own_copies(nodes, table)
    assert any("moving partition" in nodes.log(number) for number in nodes.numbers)
