"""A replica whose items cannot be read, for a damaged file or a key that is gone, is never the sound copy, and can be removed."""

import os
import shutil
import signal
import subprocess

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.encryption import ENCRYPTED
from harness.file_damage import flip, garble
from harness.marked_items import MARK, WRITTEN, damage_items, garble_items
from harness.owned import ended_after
from harness.ports import free_ports
from harness.region_wires import Wires
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    Region,
    add_replica,
    dissolve,
    items_of,
    make_strong,
    pair,
    replica_states,
    strong_updates,
    table_status,
    update_replica,
    when_free,
)
from harness.repair import repair
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until
from harness.wall_clock import WallClock

TABLE = "orders"
LATE = {f"late-{key}": item | {"pk": {"S": f"late-{key}"}} for key, item in WRITTEN.items()}
KEY = {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/orders"}


@pytest.fixture
def wired(request, tmp_path):
    """Like `own_regions`, but the regions are paired through wires, which come first in the result. All have the filled table."""
    with ended_after(request) as made:

        def make(*names):
            regions = [Region(name, data_dir=tmp_path / name) for name in names]
            made.extend(regions)
            for region in regions:
                region.start()
            made.append(wires := Wires(*regions))
            client = regions[0].client()
            tables.create(client, name=TABLE)
            fill(regions[0])
            for name in names[1:]:
                when_free(lambda name=name: add_replica(client, TABLE, name))
            return wires, *regions

        yield make


def fill(region):
    tables.put_many(region.client(), TABLE, WRITTEN.values())


def damage_a_file(region, damage):
    """Damages items that are far from the ends of their table, where other tables' rows may share a block. The first stripe
    is spared, since it has a strong table's journal."""
    damage_items(region.data_dir, "items-*", 0.5, damage)


def stop_and_damage(region, damage=garble_items):
    region.stop()
    region.start()
    region.stop()
    damage_a_file(region, damage)


def wait_until_marked(observer, name):
    wait_until(lambda: replica_states(observer.client(), TABLE)[name] == "REGION_DISABLED", f"{name} is marked")


def wait_until_deleted(*regions):
    wait_until(lambda: not any(table_status(region.client(), TABLE) for region in regions), "the removal ends")


@pytest.fixture
def both(own_regions):
    east, west = own_regions(EAST, WEST)
    tables.create(east.client(), name=TABLE)
    fill(east)
    add_replica(east.client(), TABLE, WEST)
    return east, west


def test_a_replica_with_a_damaged_file_is_not_sound_and_can_be_replaced(both):
    east, west = both
    other = tables.create(east.client())
    add_replica(east.client(), other, WEST)
    stop_and_damage(west)
    west.start()
    wait_until_marked(east, WEST)
    with pytest.raises(ClientError, match="has unreadable items"):
        items_of(west.client(), TABLE)
    # The deletion is refused for another reason until the east has reconnected, and while the west proposes a change.
    delete = east.client().delete_table
    wait_until(lambda: "No other replica" in tables.refusal(delete, TableName=TABLE)[1], "the refusal names the last replica")

    when_free(lambda: update_replica(east.client(), TABLE, "Delete", WEST))
    wait_until_deleted(west)
    assert items_of(east.client(), TABLE) == WRITTEN
    # The damaged store still holds the sound copy of another table.
    assert replica_states(east.client(), other) == {WEST: "ACTIVE"}
    when_free(east.client().delete_table, TableName=other)
    wait_until(lambda: not table_status(east.client(), other), "the other table's replica is removed")


@pytest.mark.parametrize("leaving", [WEST, EAST])
def test_a_flipped_bit_sets_no_mark_and_stops_no_removal(both, leaving):
    east, west = both
    stop_and_damage(west, flip)
    for file in west.data_dir.glob("stores/0/items/*.ldb"):  # the definitions, without which a partition does not open
        flip(file, file.stat().st_size // 2)
    west.start()
    assert items_of(west.client(), TABLE) == WRITTEN
    wait_until(lambda: "has a flipped bit" in west.log_path.read_text(), "the west reports the damage")
    changed = {key: {"pk": item["pk"]} for key, item in WRITTEN.items()}
    tables.put_many(east.client(), TABLE, changed.values())
    gone, staying = (west, east) if leaving == WEST else (east, west)
    when_free(lambda: update_replica(staying.client(), TABLE, "Delete", leaving))
    wait_until_deleted(gone)
    assert "holds items of this replica" not in west.log_path.read_text()
    assert items_of(staying.client(), TABLE) == changed


def garble_the_footer(file, _):
    garble(file, file.stat().st_size - 64, 16)


def garble_the_local_index(file, _):
    """Its entries follow all items, and here they are half of the file."""
    garble(file, file.stat().st_size * 3 // 4, 100)


@pytest.mark.parametrize(
    "damage",
    [garble_items, garble_the_local_index, garble_the_footer, os.truncate, lambda file, _: file.unlink()],
    ids=["items", "local-index", "footer", "truncated", "deleted"],
)
def test_the_last_sound_replica_stays_although_nothing_has_met_the_damage_of_the_other(own_regions, damage):
    east, west = own_regions(EAST, WEST, args=["--scrub-rate", "0"])
    keys = [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "rank", "KeyType": "RANGE"}]
    index = {"IndexName": "by-rank", "KeySchema": keys, "Projection": {"ProjectionType": "ALL"}}
    tables.create(east.client(), name=TABLE, sort_key=True, attributes=["rank"], LocalSecondaryIndexes=[index])
    items = [item | {"sk": {"S": "one"}, "rank": {"S": "first"}} for item in WRITTEN.values()]
    tables.put_many(east.client(), TABLE, items)
    add_replica(east.client(), TABLE, WEST)
    west.stop()
    west.start()
    assert len(tables.scan_all(west.client(), TABLE)) == len(items)  # now the blocks are cached and the files are open
    damage_a_file(west, damage)

    when_free(east.client().delete_table, TableName=TABLE)
    wait_until_marked(east, WEST)
    wait_until(lambda: table_status(east.client(), TABLE) == "ACTIVE", "the removal is cancelled")
    assert len(tables.scan_all(east.client(), TABLE)) == len(items)


def test_the_last_replica_does_not_depend_on_its_logs(own_regions):
    east, west = own_regions(EAST, WEST, args=["--scrub-rate", "0"])
    tables.create(east.client(), name=TABLE)
    fill(east)
    add_replica(east.client(), TABLE, WEST)
    for pattern in ("items-*/*.log", "log/segment-*"):
        for file in west.data_dir.glob(f"stores/0/{pattern}"):
            if (at := file.read_bytes().find(MARK)) >= 0:
                garble_items(file, at)
    when_free(east.client().delete_table, TableName=TABLE)
    wait_until_deleted(east)
    west.kill()
    assert f"table {TABLE}: {len(WRITTEN)} items" in repair(west.data_dir, "--yes").stdout


def test_the_last_replica_can_still_open_its_keys(own_regions):
    east, west = own_regions(EAST, WEST, args=ENCRYPTED)
    tables.create(east.client(), name=TABLE)
    fill(east)
    add_replica(east.client(), TABLE, WEST)
    (west.data_dir / "KEYS").write_text("garbled")
    when_free(east.client().delete_table, TableName=TABLE)
    wait_until_deleted(east)
    west.stop()
    west.start()
    assert items_of(west.client(), TABLE) == WRITTEN


def test_a_replica_that_is_damaged_while_it_is_deleted_keeps_its_unsent_writes(wired):
    wires, east, west = wired(EAST, WEST)
    west.stop()
    west.start()
    wires.bytes_per_second = 20_000
    tables.put_many(west.client(), TABLE, LATE.values())
    when_free(west.client().delete_table, TableName=TABLE)
    west.kill()
    damage_a_file(west, garble_items)
    west.start()
    wait_until(lambda: not replica_states(east.client(), TABLE), "the removal ends")
    wait_until(lambda: table_status(west.client(), TABLE) in ("UPDATING", None), "the west learns of its removal")
    when_free(lambda: update_replica(west.client(), TABLE, "Disassociate", WEST, DisassociationMode="WAIT_FOR_REPLICATION"))
    client = west.client()
    assert {key: client.get_item(TableName=TABLE, Key={"pk": {"S": key}}).get("Item") for key in LATE} == LATE


def test_a_replica_that_is_being_deleted_passes_on_the_writes_of_a_lost_region(wired):
    wires, east, west, south = wired(EAST, WEST, SOUTH)
    wait_until(lambda: set(replica_states(west.client(), TABLE).values()) == {"ACTIVE"}, "the west knows all replicas")
    wires.set_cut(east, west, True)
    tables.put_many(east.client(), TABLE, LATE.values())
    wait_until(lambda: items_of(south.client(), TABLE) == WRITTEN | LATE, "the south has the writes")
    when_free(south.client().delete_table, TableName=TABLE)
    wait_until(lambda: replica_states(west.client(), TABLE)[SOUTH] == "DELETING", "the west knows of the deletion")
    east.kill()
    west.run("region", "remove", EAST, "--force")
    south.run("region", "remove", EAST, "--force")
    wait_until_deleted(south)
    assert items_of(west.client(), TABLE) == WRITTEN | LATE


def test_a_replica_that_is_being_deleted_passes_on_the_writes_of_a_damaged_one(wired):
    wires, east, west, south = wired(EAST, WEST, SOUTH)
    wait_until(lambda: set(replica_states(west.client(), TABLE).values()) == {"ACTIVE"}, "the west knows all replicas")
    wires.set_cut(east, west, True)
    tables.put_many(east.client(), TABLE, LATE.values())
    wait_until(lambda: items_of(south.client(), TABLE) == WRITTEN | LATE, "the south has the writes")
    stop_and_damage(east)
    east.start()
    wait_until_marked(south, EAST)
    wires.set_cut(east, west, False)
    when_free(south.client().delete_table, TableName=TABLE)
    wait_until_deleted(south)
    assert items_of(west.client(), TABLE) == WRITTEN | LATE


def test_a_replica_whose_partition_does_not_open_holds_up_no_removal(request, tmp_path):
    with ended_after(request) as made:
        address = f"127.0.0.1:{free_ports(1)[0]}"
        member = ["--node-id", "1", "--zone", "a", "--cluster-addr", address, "--join", address]
        made.append(east := Region(EAST, data_dir=tmp_path / EAST))
        made.append(west := Region(WEST, data_dir=tmp_path / WEST, args=member))
        made.append(south := Region(SOUTH, data_dir=tmp_path / SOUTH))
        east.start()
        south.start()
        with subprocess.Popen([west.binary, "cluster", "init", "--peers", address]) as init:
            west.start()
        assert init.returncode == 0
        pair(east, west, south)
        tables.create(east.client(), name=TABLE)
        fill(east)
        for name in (WEST, SOUTH):
            when_free(lambda name=name: add_replica(east.client(), TABLE, name))
        west.stop()
        file = max(west.data_dir.glob("stores/0/items/*.ldb"), key=lambda one: one.stat().st_size)
        garble(file, file.read_bytes().rindex(MARK), 400)  # the partition's definition follows its last item
        west.start()
        wait_until_marked(east, WEST)
        for region in (east, south):  # after a restart, both the remover and the leaver wait for the others' reports
            region.stop()
            region.start()
        tables.put_many(south.client(), TABLE, LATE.values())
        for gone in (south, west):
            when_free(lambda gone=gone: update_replica(east.client(), TABLE, "Delete", gone.name))
            wait_until_deleted(gone)
        assert items_of(east.client(), TABLE) == WRITTEN | LATE


def test_a_replica_with_a_full_disk_can_be_deleted_after_the_other_has_restarted(both):
    east, west = both
    west.stop()
    west.args += ["--disk-reserve", str(shutil.disk_usage(west.data_dir).total // 2**20)]
    west.start()
    tables.put_many(east.client(), TABLE, LATE.values())
    east.stop()
    east.start()
    when_free(west.client().delete_table, TableName=TABLE)
    wait_until_deleted(west)
    assert items_of(east.client(), TABLE) == WRITTEN | LATE


def test_a_leader_that_cannot_read_its_journal_lets_another_one_lead(own_regions):
    east, west, south = own_regions(EAST, WEST, SOUTH)
    tables.create(east.client(), name=TABLE)
    make_strong(east.client(), TABLE, [WEST, SOUTH])
    south.stop()
    # The journal may need an election, which can outlast the timeout of a request.
    tables.put_many(east.client(attempts=5), TABLE, WRITTEN.values())
    assert items_of(west.client(), TABLE, ConsistentRead=True) == WRITTEN
    west.stop()
    file = max(west.data_dir.glob("stores/0/items/*.ldb"), key=lambda one: one.stat().st_size)
    garble_items(file, file.stat().st_size // 2)

    def start_and_wait_only_for(region, other):
        region.start()
        read = region.client().scan
        wait_until(lambda: f"for {other} to confirm" in tables.refusal(read, TableName=TABLE, ConsistentRead=True)[1], "the east responds")

    # Both need a response of the east, which must not get to lead.
    start_and_wait_only_for(south, WEST)
    os.kill(south.pid, signal.SIGSTOP)
    start_and_wait_only_for(west, SOUTH)
    east.stop()
    os.kill(south.pid, signal.SIGCONT)
    wait_until(lambda: f'stator_journal_leader{{table="{TABLE}"}} 1' in west.metrics(), "the west leads")
    east.start()
    wait_until(lambda: items_of(south.client(), TABLE) == WRITTEN, "the south catches up")


def test_a_marked_replica_stays_closed_after_a_repair_until_its_items_are_accepted(both):
    east, west = both
    stop_and_damage(west)
    west.start()
    wait_until_marked(east, WEST)
    west.stop()
    assert repair(west.data_dir, "--yes").returncode == 0
    west.start()
    wait_until(lambda: not replica_states(east.client(), TABLE), "the east drops the replica")
    assert table_status(west.client(), TABLE) == "UPDATING"
    when_free(lambda: update_replica(west.client(), TABLE, "Disassociate", WEST, DisassociationMode="WAIT_FOR_REPLICATION"))
    assert len(items_of(west.client(), TABLE)) > len(WRITTEN) / 2


def test_a_repaired_region_does_not_count_as_a_replica(both):
    east, west = both
    stop_and_damage(west)
    assert repair(west.data_dir, "--yes").returncode == 0
    west.start()
    wait_until(lambda: not replica_states(east.client(), TABLE), "the east drops the replica")
    assert not replica_states(west.client(), TABLE)
    assert items_of(east.client(), TABLE) == WRITTEN


def test_a_strong_table_is_not_dissolved_in_a_region_with_a_damaged_file(own_regions):
    east, west, south = own_regions(EAST, WEST, SOUTH)
    tables.create(east.client(), name=TABLE)
    make_strong(east.client(), TABLE, [WEST, SOUTH])
    fill(east)
    assert items_of(west.client(), TABLE, ConsistentRead=True) == WRITTEN
    stop_and_damage(west)
    west.start()
    wait_until_marked(east, WEST)
    with pytest.raises(ClientError, match="has unreadable items"):
        when_free(west.client().update_table, TableName=TABLE, **strong_updates("Delete", [EAST, SOUTH]))
    dissolve(east.client(), TABLE, [WEST, SOUTH])
    wait_until_deleted(west, south)
    assert items_of(east.client(), TABLE) == WRITTEN


@pytest.fixture
def keyed(own_regions, tmp_path):
    """A clock, and three regions that follow it and have a KMS key. The first has the table."""
    clock = WallClock(tmp_path, 1)
    regions = own_regions(EAST, WEST, SOUTH, env=os.environ | clock.environment())
    for region in regions:
        region.run("kms", "create", "--alias", "orders")
    tables.create(regions[0].client(), name=TABLE, SSESpecification=KEY)
    return clock, regions


def test_a_strong_table_whose_keys_are_all_gone_can_be_deleted(keyed):
    clock, regions = keyed
    client = regions[0].client()
    updates = [{"Create": {"RegionName": name, "KMSMasterKeyId": "alias/orders"}} for name in (WEST, SOUTH)]
    client.update_table(TableName=TABLE, MultiRegionConsistency="STRONG", ReplicaUpdates=updates)
    wait_until(lambda: table_status(client, TABLE) == "ACTIVE", "the table is strongly consistent")
    for region in regions:
        region.run("kms", "remove", "orders", "--days", "7")
    clock.set("+8d")
    for name in (WEST, SOUTH):
        wait_until_marked(regions[0], name)
    wait_until_marked(regions[1], EAST)
    dissolve(client, TABLE, [WEST, SOUTH])
    when_free(client.delete_table, TableName=TABLE)
    wait_until_deleted(*regions)


def test_a_removal_does_not_wait_for_a_replica_whose_key_is_gone(keyed):
    clock, (east, west, south) = keyed
    for name in (WEST, SOUTH):
        when_free(lambda name=name: add_replica(east.client(), TABLE, name, KMSMasterKeyId="alias/orders"))
    west.run("kms", "remove", "orders", "--days", "7")
    clock.set("+8d")
    wait_until_marked(east, WEST)
    south.client().put_item(TableName=TABLE, Item=WRITTEN["0"])
    listed = east.run("region", "list").stdout
    assert "locked for good" in listed and "kms enable" not in listed
    when_free(lambda: update_replica(east.client(), TABLE, "Delete", SOUTH))
    wait_until_deleted(south)
    assert items_of(east.client(), TABLE) == {"0": WRITTEN["0"]}
