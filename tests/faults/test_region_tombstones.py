"""A global table's tombstones are kept apart from its items. They still have to follow splits, and to survive a repair."""

import os

import pytest
from harness import tables
from harness.file_damage import garble
from harness.regions import EAST, WEST, add_replica, items_of
from harness.repair import repair
from harness.waiting import wait_until

KEYS = [{"pk": {"S": f"{number:03}-{number**99}"}} for number in range(400)]
LAST = {"pk": {"S": "last"}}


def delete_all(region, table):
    for first in range(0, len(KEYS), 25):
        deletions = [{"DeleteRequest": {"Key": key}} for key in KEYS[first : first + 25]]
        assert not region.client().batch_write_item(RequestItems={table: deletions})["UnprocessedItems"]


@pytest.fixture
def replicas(own_regions):
    east, west = own_regions(EAST, WEST)
    table = tables.create(east.client())
    add_replica(east.client(), table, WEST)
    return east, west, table


def test_late_puts_lose_after_a_restart_and_splits(replicas):
    east, west, table = replicas
    east.stop()
    tables.put_many(west.client(), table, [*KEYS, LAST])
    west.stop()
    east.start()
    delete_all(east, table)
    east.stop()
    east.args += ["--split-size", "1"]
    east.start()
    filling = {f"large-{number}" for number in range(30)}
    tables.put_many(east.client(), table, ({"pk": {"S": key}, "body": {"B": os.urandom(100_000)}} for key in filling))
    wait_until(lambda: east.metric(f'stator_table_partitions{{table="{table}"}}') > 1, "the table has split")
    west.start()
    for region in (west, east):
        wait_until(lambda at=region: items_of(at.client(), table, ProjectionExpression="pk").keys() == filling | {"last"}, f"{region.name} agrees")


def test_a_repair_brings_back_no_item_whose_tombstone_is_intact(replicas):
    east, west, table = replicas
    west.stop()
    tables.put_many(east.client(), table, [*KEYS, LAST])
    east.stop()
    east.start()
    delete_all(east, table)
    east.stop()
    garble(max(east.data_dir.glob("stores/0/items-3/*.ldb")), 100, 100)  # the deletions of the items' rows come first
    done = repair(east.data_dir, answer="yes\n")
    assert done.returncode == 0, done.stdout
    east.start()
    assert items_of(east.client(), table).keys() == {"last"}
