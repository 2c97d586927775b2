"""Damage that the check of a single node's items does not see: on all nodes of a region, and in a strong table's journal."""

import os
import re
import subprocess
import time

import pytest
from harness import tables
from harness.file_damage import garble
from harness.marked_items import WRITTEN, damage_items
from harness.owned import ended_after
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    LocalRegions,
    Region,
    add_replica,
    items_of,
    make_strong,
    table_status,
    when_free,
)
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.server import BINARY
from harness.waiting import wait_until

TABLE = "orders"


def wait_until_marked(observer, name):
    mark = re.compile(rf'^stator_region_replica_damaged\S*replica_region="{name}".* 1$', re.MULTILINE)
    wait_until(lambda: mark.search(observer.metrics()), f"{name} is marked")


def test_a_region_whose_nodes_are_all_damaged_does_not_release_the_last_sound_replica(request, tmp_path):
    with ended_after(request) as made:
        made.append(regions := LocalRegions(tmp_path / "cluster", [WEST], nodes=3))
        made.append(east := Region(EAST, data_dir=tmp_path / EAST))
        regions.start()
        east.start()
        west = regions.clusters[WEST]

        def region_command(*words, text=None):
            command = [BINARY, "region", *words, "--data-dir", west.data_dir]
            return subprocess.run(command, input=text, capture_output=True, text=True, timeout=60, check=True).stdout

        east.run("region", "add", "-", stdin=region_command("show"))
        region_command("add", "-", text=east.description())
        wait_until(lambda: east.pairs()[WEST]["state"] == "connected", "the regions are connected")
        tables.create(east.client(), name=TABLE)
        tables.put_many(east.client(), TABLE, WRITTEN.values())
        add_replica(east.client(), TABLE, WEST)
        copied = time.time()
        # Otherwise the items are sent again, and those writes find the damage.
        wait_until(lambda: east.floor() > copied, "all regions are known to have the items")
        west.wait_until_whole()
        west.stop()
        regions.start()  # writes the items to table files
        west.wait_until_whole()
        west.stop()
        for node in (1, 2, 3):
            damage_items(west.node_folder(node), "items*", 0.5)
        regions.start()

        when_free(east.client().delete_table, TableName=TABLE)

        def waits():
            return any("a removal waits" in west.log_path(node).read_text() for node in (1, 2, 3))

        wait_until(lambda: waits() or table_status(east.client(), TABLE) is None, "the removal is decided")
        # The nodes may have been rebuilt from each other's logs. Then the removal is right to end.
        holder = east.client() if table_status(east.client(), TABLE) else regions.client(WEST, attempts=10)
        assert items_of(holder, TABLE) == WRITTEN


@pytest.fixture
def three(own_regions):
    return own_regions(EAST, WEST, SOUTH)


@pytest.mark.parametrize("witness", [False, True])
def test_a_member_whose_journal_cannot_be_opened_is_damaged(three, witness):
    east, west, south = three
    other = tables.create(south.client())  # its first partition comes before the journal in their file
    tables.put_many(south.client(), other, [{"pk": {"S": str(n)}, "body": {"S": os.urandom(500).hex()}} for n in range(200)])
    tables.create(east.client(), name=TABLE)
    make_strong(east.client(), TABLE, *(([WEST], SOUTH) if witness else ([WEST, SOUTH],)))
    west.stop()  # so the others keep all entries
    # The journal may need an election, which can outlast the timeout of a request.
    tables.put_many(east.client(attempts=5), TABLE, WRITTEN.values())
    south.stop()
    # The versions of the journal's state precede its first entry, and may begin in an earlier block.
    damage_items(south.data_dir, "items", 0, lambda file, at: garble(file, at - 6000, 6100))
    south.start()
    west.start()
    wait_until_marked(east, SOUTH)


def test_a_replica_that_cannot_read_an_entry_to_apply_is_damaged(three):
    east, west, _ = three
    west.run("kms", "create", "--alias", "western")
    tables.create(east.client(), name=TABLE, SSESpecification={"Enabled": True})
    make_strong(east.client(), TABLE, [WEST, SOUTH])
    key = {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/western"}
    when_free(west.client().update_table, TableName=TABLE, SSESpecification=key)
    west.run("kms", "disable", "western")  # so its entries stay unapplied
    three[2].stop()  # so it has them all
    # The journal may need an election, which can outlast the timeout of a request.
    tables.put_many(east.client(attempts=5), TABLE, WRITTEN.values())
    three[2].start()
    west.stop()
    west.start()
    west.stop()
    damage_items(west.data_dir, "items", 0.5)
    west.start()
    west.run("kms", "enable", "western")
    wait_until_marked(east, WEST)
