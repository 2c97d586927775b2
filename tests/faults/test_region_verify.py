"""`stator region verify` names the keys whose writes a replica has lost, and `--repair` never guesses which region is right."""

import hashlib
import json
import struct
import time

import pytest
from harness import tables
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    add_replica,
    items_of,
    make_strong,
)
from harness.waiting import wait_until

ODD_KEY = "new\x1b[2J\x9b\u202e\n"
LOG_BLOCK_BYTES, LOG_HEADER = 32 * 1024, struct.Struct("<IHB")
SPACE_BYTES, ITEM_ROW, TOMBSTONE_ROW = 8, b"\x01", b"\x18"


def log_checksum(data):
    """LevelDB's masked CRC-32C."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    crc ^= 0xFFFFFFFF
    return ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF


def logged_writes(region, key):
    """For each write of the key in the write-ahead logs: the file, where the record begins, and where the row's key begins."""
    found = []
    # Stripe 0 has none of these items. It has their expiry rows, where the last byte of the timestamp can look like a row's kind.
    for path in sorted(region.data_dir.glob("stores/0/items-*/*.log")):
        log, at = path.read_bytes(), 0
        while at + LOG_HEADER.size <= len(log) and (size := LOG_HEADER.unpack_from(log, at)[1]):
            end = at + LOG_HEADER.size + size
            for kind in (ITEM_ROW, TOMBSTONE_ROW):
                kind_at = log.find(kind + hashlib.md5(b"Outliers" + key.encode()).digest(), at, end)
                found += [(path, at, kind_at - SPACE_BYTES)] if kind_at >= 0 else []
            at = end + (-end % LOG_BLOCK_BYTES if -end % LOG_BLOCK_BYTES < LOG_HEADER.size else 0)
    return found


def lose_write(path, record_at, key_at):
    """As a bug might, so that no check notices it: moves the row to an unused space, and corrects the record's checksum."""
    log = bytearray(path.read_bytes())
    log[key_at] ^= 0x40
    _, size, kind = LOG_HEADER.unpack_from(log, record_at)
    body_at = record_at + LOG_HEADER.size
    LOG_HEADER.pack_into(log, record_at, log_checksum(log[body_at - 1 : body_at + size]), size, kind)
    path.write_bytes(log)


@pytest.fixture
def regions(own_regions):
    return own_regions(EAST, WEST, SOUTH)


def put(region, table, key, value="old"):
    region.client().put_item(TableName=table, Item={"pk": {"S": key}, "v": {"S": value}})


def values(regions, table):
    """Of the items, which must be the same in all these regions."""
    first, *others = [items_of(region.client(), table, ConsistentRead=True) for region in regions]
    assert all(items == first for items in others)
    return {key: item["v"]["S"] for key, item in first.items()}


def write_and_lose(regions, table, strong=False):
    """The west loses a change, a new item, and a deletion whose tombstone all regions have collected."""
    east, west, _ = regions

    def wait_until_logged(writes):
        for region in regions:
            wait_until(lambda at=region: all(len(logged_writes(at, key)) == writes[key] for key in writes), f"{region.name}: {writes}")

    put(east, table, "changed")
    put(east, table, "deleted")
    wait_until_logged({"changed": 1, "deleted": 1})
    east.client().delete_item(TableName=table, Key={"pk": {"S": "deleted"}})
    deleted = time.time()
    wait_until(lambda: time.time() > deleted + 1, "a later write can raise a strong table's floor above the tombstone")
    put(east, table, "changed", "new")
    put(east, table, ODD_KEY, "new")
    written = time.time()
    wait_until_logged({"changed": 2, ODD_KEY: 1, "deleted": 4})  # its item and its tombstone each come and go
    if not strong:
        wait_until(lambda: all(region.floor() > written for region in regions), "no write counts as being on its way")
    west.kill()
    for write in logged_writes(west, "changed")[1:] + logged_writes(west, "deleted")[1:] + logged_writes(west, ODD_KEY):
        lose_write(*write)
    west.start()
    for region in regions[::2]:
        region.wait_until_connected(west)
        west.wait_until_connected(region)


def test_repair_leaves_a_missing_item_until_a_region_is_preferred(regions):
    east, west, south = regions
    table = tables.create(east.client())
    for name in (WEST, SOUTH):
        add_replica(east.client(), table, name)
    write_and_lose(regions, table)
    *lines, summary = east.run("region", "verify", table, code=1).stdout.splitlines()
    found = {json.loads(line.split("  ")[0])["pk"]["S"]: line.split("  ")[2] for line in lines}
    assert found == {"changed": f"{WEST}: older", "deleted": f"{WEST}: newest", ODD_KEY: f"{WEST}: missing"}
    assert all(line.isascii() and line.isprintable() for line in lines) and summary.endswith("3 differ")

    repaired = west.run("region", "verify", table, "--repair", code=1).stdout
    assert "1 repaired, 2 differ" in repaired and "--prefer" in repaired
    assert values([east, south], table) == {"changed": "new", ODD_KEY: "new"}
    assert values([west], table) == {"changed": "new", "deleted": "old"}

    assert "no active replica in" in east.run("region", "verify", table, "--repair", "--prefer", "mars-1", code=1).stderr
    report = json.loads(south.run("region", "verify", table, "--repair", "--prefer", EAST, "-o", "json").stdout)
    assert (report["different"], report["repaired"]) == (2, 2)
    assert values(regions, table) == {"changed": "new", ODD_KEY: "new"}


def test_a_strong_table_is_repaired_from_the_preferred_region(regions):
    east, west, _ = regions
    table = tables.create(east.client())
    make_strong(east.client(), table, [WEST, SOUTH])
    write_and_lose(regions, table, strong=True)
    assert "3 differ" in east.run("region", "verify", table, "--repair", code=1).stdout
    assert f"preferred region, {EAST}" in west.run("region", "verify", table, "--repair", "--prefer", EAST, code=1).stderr

    put(west, table, "changed", "by hand")
    assert "2 repaired" in east.run("region", "verify", table, "--repair", "--prefer", EAST).stdout
    assert values(regions, table) == {"changed": "by hand", ODD_KEY: "new"}
