"""A region that is started on an older copy of its data folder is repaired, or fenced with the cause and the remedy."""

import shutil
import time

import pytest
from botocore.exceptions import ClientError
from harness import tables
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
    pair,
    replica_states,
    table_status,
    update_replica,
    wait_until_equal,
    when_free,
)
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until


class Pair:
    """A table in both regions with the item 'gone', and a copy of the west's folder. `third` gets a replica and is stopped."""

    def __init__(self, made, folder, third=None):
        self.folder, self.copy = folder / "west", folder / "copy"
        self.regions = [Region(EAST), Region(WEST, data_dir=self.folder)] + ([third] if third else [])
        made += self.regions
        for region in self.regions:
            region.start()
        pair(*self.regions)
        self.table = tables.create(self.east)
        self.put(self.east, "gone")
        add_replica(self.east, self.table, WEST)
        if third:
            add_replica(self.east, self.table, third.name)
            # Without a floor, the restarted west would send nothing until all regions have reported.
            wait_until(self.regions[1].floor, "the west has a floor")
            third.stop()
        self.regions[1].stop()
        shutil.copytree(self.folder, self.copy)
        self.regions[1].start()

    @property
    def east(self):
        return self.regions[0].client()

    @property
    def west(self):
        return self.regions[1].client()

    def put(self, client, key):
        client.put_item(TableName=self.table, Item={"pk": {"S": key}})

    def write_in_both(self):
        self.put(self.east, "east")
        self.put(self.west, "west")
        self.east.delete_item(TableName=self.table, Key={"pk": {"S": "gone"}})
        assert sorted(wait_until_equal([self.east, self.west], self.table)) == ["east", "west"]

    def put_copy_back(self):
        self.regions[1].kill()
        shutil.rmtree(self.folder)
        shutil.copytree(self.copy, self.folder)
        self.regions[1].start()

    def refusal(self):
        """Why the west serves no items; empty if it does."""
        try:
            items_of(self.west, self.table)
        except ClientError as error:
            return error.response["Error"]["Message"]
        return ""


@pytest.fixture
def both(request, tmp_path):
    with ended_after(request) as made:
        yield Pair(made, tmp_path)


def test_a_copy_from_a_moment_ago_gets_back_what_it_lacks(request, tmp_path):
    """While the south is down, the floor cannot pass the copy, however long the writes take."""
    with ended_after(request) as made:
        south = Region(SOUTH, data_dir=tmp_path / "south")
        both = Pair(made, tmp_path, south)
        both.write_in_both()
        both.put_copy_back()
        south.start()
        wait_until(lambda: sorted(items_of(both.west, both.table)) == ["east", "west"], "the west has the writes again")


def test_a_copy_from_before_tombstones_were_collected_is_fenced_until_it_is_replaced(both):
    both.write_in_both()
    deleted = time.time()
    # The count of tombstones cannot show this, because it starts again from zero in each epoch.
    wait_until(lambda: both.regions[0].floor() > deleted, "the floor passes the tombstone")
    both.put_copy_back()
    cause = f"{both.table} in {WEST} is outdated"
    wait_until(lambda: cause in both.refusal(), "the west refuses clients")
    for region in both.regions:
        wait_until(lambda region=region: cause in region.run("region", "list").stdout, "the status shows the cause")
    wait_until(lambda: cause in both.regions[1].log_path.read_text(), "the log has the cause")
    wait_until(lambda: replica_states(both.east, both.table) == {WEST: "REGION_DISABLED"}, "the east shows the damage")
    assert table_status(both.west, both.table) == "UPDATING"
    for region in both.regions:
        assert f'stator_region_replica_damaged{{table="{both.table}",replica_region="{WEST}"}} 1' in region.metrics()
        checked = region.run("cluster", "status", "--check", code=1)
        assert cause in checked.stdout
    with pytest.raises(ClientError, match="No other replica"):
        both.east.delete_table(TableName=both.table)
    with pytest.raises(ClientError, match="No other replica"):
        update_replica(both.west, both.table, "Delete", EAST)
    assert "Fewer than two replicas" in both.regions[0].run("region", "verify", both.table, code=1).stderr

    when_free(lambda: update_replica(both.east, both.table, "Delete", WEST))
    wait_until(lambda: not replica_states(both.east, both.table) and not table_status(both.west, both.table), "it is deleted")
    add_replica(both.east, both.table, WEST)
    assert sorted(items_of(both.west, both.table)) == ["east", "west"]


def test_a_strong_table_loses_no_write_that_the_copy_has_forgotten(request, tmp_path):
    """Only the east and the west have the write. The west forgets it, and then reaches only the south."""
    with ended_after(request) as made:
        made += [Region(name, data_dir=tmp_path / name) for name in (EAST, WEST, SOUTH)]
        east, west, south = made
        for region in made:
            region.start()
        pair(*made)
        table = tables.create(east.client())
        make_strong(east.client(), table, [WEST, SOUTH])

        def put(region, key):
            region.client(attempts=30).put_item(TableName=table, Item={"pk": {"S": key}})

        west.stop()
        shutil.copytree(tmp_path / WEST, tmp_path / "copy")
        west.start()
        west.client(attempts=30).scan(TableName=table, ConsistentRead=True)
        south.kill()
        put(east, "acknowledged")
        for region in (east, west):
            region.kill()
        shutil.rmtree(tmp_path / WEST)
        shutil.copytree(tmp_path / "copy", tmp_path / WEST)
        for region in (west, south):
            region.start()

        def is_refused_and_logged():
            try:
                items = items_of(south.client(), table, ConsistentRead=True)
            except ClientError:
                return f"waits for {EAST} to confirm" in south.log_path.read_text()
            pytest.fail(f"the south serves the table without the east, with the items {list(items)}")

        wait_until(is_refused_and_logged, "the south waits for the east")
        east.start()
        put(south, "later")
        assert sorted(items_of(south.client(attempts=30), table, ConsistentRead=True)) == ["acknowledged", "later"]


def test_a_failover_within_a_region_does_not_wait_for_a_lost_region(request, tmp_path):
    """The clients sign for the east, to which other regions would forward their requests."""
    names = [WEST, SOUTH, "ca-central-1"]
    with ended_after(request) as made:
        regions = LocalRegions(tmp_path / "data", names, nodes=3)
        made.append(regions)
        regions.start()
        table = tables.create(regions.client(WEST))
        make_strong(regions.client(WEST), table, names[1:])
        regions.client(WEST, attempts=30).put_item(TableName=table, Item={"pk": {"S": "0"}})
        regions.run("cut", names[2])
        west = regions.clusters[WEST]
        for number in west.numbers:
            west.kill(number)
            regions.client(SOUTH, attempts=30).put_item(TableName=table, Item={"pk": {"S": str(number)}})
            west.restart(number)
            west.wait_until_whole()
        assert len(items_of(regions.client(SOUTH, attempts=30), table, ConsistentRead=True)) == 1 + len(west.numbers)


def test_a_replica_that_is_being_deleted_stays_if_its_peer_has_forgotten_the_table(request, tmp_path):
    folder, copy = tmp_path / "west", tmp_path / "copy"
    with ended_after(request) as made:
        east, west = Region(EAST), Region(WEST, data_dir=folder)
        made += [east, west]
        east.start()
        west.start()
        pair(east, west)
        west.stop()
        shutil.copytree(folder, copy)
        west.start()
        west.wait_until_connected(east)
        east.wait_until_connected(west)
        client = east.client()
        table = tables.create(client)
        client.put_item(TableName=table, Item={"pk": {"S": "only"}})
        add_replica(client, table, WEST)

        # While the east's key is disabled, its last write cannot be sent, so the removal waits.
        east.run("kms", "create", "--alias", "held")
        key = {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/held"}
        when_free(client.update_table, TableName=table, SSESpecification=key)
        wait_until(lambda: table_status(client, table) == "ACTIVE", "both regions know of the key")
        west.stop()
        client.put_item(TableName=table, Item={"pk": {"S": "unsent"}})
        east.run("kms", "disable", "held")
        west.start()
        when_free(client.delete_table, TableName=table)

        west.kill()
        shutil.rmtree(folder)
        shutil.copytree(copy, folder)
        west.start()
        wait_until(lambda: table_status(client, table) != "DELETING", "the removal ends")
        east.run("kms", "enable", "held")
        assert table_status(client, table) == "ACTIVE"
        assert sorted(items_of(client, table)) == ["only", "unsent"]
