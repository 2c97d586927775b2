"""A global table's tombstones are kept apart from its items. They still have to follow splits, and to survive a repair."""

from harness import tables
from harness.file_damage import garble
from harness.owned import ended_after
from harness.regions import EAST, WEST, LocalRegions, add_replica, items_of
from harness.repair import repair
from harness.waiting import wait_until

KEYS = [{"pk": {"S": f"{number:03}-{number**99}"}} for number in range(400)]
LAST = {"pk": {"S": "last"}}


def delete_all(client, table):
    for first in range(0, len(KEYS), 25):
        deletions = [{"DeleteRequest": {"Key": key}} for key in KEYS[first : first + 25]]
        assert not client.batch_write_item(RequestItems={table: deletions})["UnprocessedItems"]


def test_late_puts_lose_in_both_halves_of_a_split(request, tmp_path):
    with ended_after(request) as made:
        made.append(regions := LocalRegions(tmp_path / "regions", nodes=3))
        regions.start()
        east, west = (regions.client(name, attempts=10) for name in (EAST, WEST))
        table = tables.create(east)
        add_replica(east, table, WEST)
        regions.run("cut", WEST)
        tables.put_many(west, table, KEYS)
        west.put_item(TableName=table, Item=LAST)
        delete_all(east, table)
        regions.clusters[EAST].run("split", table)
        regions.run("heal")
        for client in (west, east):
            wait_until(lambda at=client: items_of(at, table).keys() == {"last"}, "only the last put is left")


def test_a_repair_brings_back_no_item_whose_tombstone_is_intact(own_regions):
    east, west = own_regions(EAST, WEST)
    table = tables.create(east.client())
    add_replica(east.client(), table, WEST)
    west.stop()
    tables.put_many(east.client(), table, [*KEYS, LAST])
    east.stop()
    east.start()
    delete_all(east.client(), table)
    east.stop()
    garble(max(east.data_dir.glob("stores/0/items-3/*.ldb")), 100, 100)  # the deletions of the items' rows come first
    done = repair(east.data_dir, answer="yes\n")
    assert done.returncode == 0, done.stdout
    east.start()
    assert items_of(east.client(), table).keys() == {"last"}
