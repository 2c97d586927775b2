"""What a store has been through costs nothing at its next start: neither weeks of compactions, nor a deletion that is half done."""

import base64
import json
import os
import pathlib
import re
import struct

from harness import raw_http, tables
from harness.waiting import wait_until

MIB = 1 << 20
BLOCK = 32768
HEADER = 7


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def record(edit, size):
    """A record of LevelDB's log format that leaves less than a header of `size`. It is filled with fields that change nothing."""
    body = b"\x01" + edit + b"\x09\x00" * ((size - HEADER - len(edit)) // 2)
    crc = crc32c(body)
    masked = ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF
    return (struct.pack("<IH", masked, len(body) - 1) + body).ljust(size, b"\0")


def block_of_compactions():
    """One block of a MANIFEST, in which 250 tables are added to level 5 and deleted again."""
    numbers = [bytes([128 + i % 128, 128 + i // 128, 100]) for i in range(250)]
    key = b"\x30" + bytes(40) + b"\x01" + bytes(7)
    added = b"".join(b"\x07\x05" + number + b"\x64" + key + key for number in numbers)
    first = record(added, HEADER + len(added))
    return first + record(b"".join(b"\x06\x05" + number for number in numbers), BLOCK - len(first))


def manifests(folder):
    return list(folder.glob("stores/0/items*/MANIFEST-*[0-9]"))


def io_bytes(server, field):
    return int(re.search(rf"{field}: (\d+)", pathlib.Path(f"/proc/{server.pid}/io").read_text())[1])


def put_batch(server, table, items):
    request = {"RequestItems": {table: [{"PutRequest": {"Item": item}} for item in items]}}
    while request["RequestItems"]:
        response = raw_http.call(server.port, "BatchWriteItem", json.dumps(request))
        assert response.status == 200, response
        request["RequestItems"] = response.json()["UnprocessedItems"]


def noise(size):
    return {"B": base64.b64encode(os.urandom(size)).decode()}


def encryption_flags(folder):
    key_file = folder / "master.key"
    key_file.write_text(os.urandom(32).hex())
    key_file.chmod(0o600)
    return ["--encrypt-data", "on", "--master-key", f"file:{key_file}"]


def test_a_start_needs_no_memory_for_the_compactions_of_an_earlier_release(own_server, tmp_path):
    folder = tmp_path / "data"
    server = own_server(data_dir=folder, args=["--memory", "512MB"])
    table = tables.create(server.client())
    tables.put_many(server.client(), table, ({"pk": {"S": str(number)}} for number in range(100)))
    server.stop()
    server.start()
    young = server.peak_rss_bytes()
    server.stop()
    block = block_of_compactions()
    for path in manifests(folder):
        with path.open("ab") as file:
            file.write(record(b"", BLOCK - file.tell() % BLOCK) + block * (16 * MIB // BLOCK))
    server.start()
    assert server.peak_rss_bytes() < young + 32 * MIB
    assert len(tables.scan_all(server.client(), table)) == 100
    assert sum(path.stat().st_size for path in manifests(folder)) < MIB


def test_a_running_server_keeps_its_encrypted_manifests_short(own_server, tmp_path):
    folder = tmp_path / "data"
    server = own_server(data_dir=folder, args=["--memory", "256MB", *encryption_flags(tmp_path)])
    table = tables.create(server.client(), sort_key=True)
    # One partition key means one stripe, and a MANIFEST has the first and last key of each table.
    keys = [{"pk": {"S": "p" * 2048}, "sk": {"S": str(number).ljust(1024)}} for number in range(25)]
    largest = rounds = 0

    def is_folded():
        nonlocal largest, rounds
        rounds += 1
        put_batch(server, table, [key | {"round": {"N": str(rounds)}, "noise": noise(50_000)} for key in keys])
        size = max(path.stat().st_size for path in manifests(folder))
        largest = max(largest, size)
        assert largest < 2 * MIB
        return size < largest / 2

    wait_until(is_folded, "a MANIFEST is folded", interval=0)
    for _ in range(10):
        is_folded()
    server.kill()
    server.start()
    assert [item["round"]["N"] for item in tables.scan_all(server.client(), table)] == [str(rounds)] * len(keys)


def stored_bytes(server):
    return sum(map(float, re.findall(r'(?m)^stator_leveldb_bytes{database="items".* (\S+)$', server.metrics())))


def test_a_large_table_is_freed_without_being_read_also_through_a_kill(own_server, tmp_path):
    items, item_bytes = 10_000, 50_000
    server = own_server(data_dir=tmp_path / "data", args=["--memory", "256MB", "--scrub-rate", "0", *encryption_flags(tmp_path)])
    before, deleted, after = (tables.create(server.client()) for _ in range(3))
    value = noise(item_bytes)
    for first in range(0, items, 25):
        put_batch(server, deleted, [{"pk": {"S": str(first + i)}, "noise": value} for i in range(25)])
        for table in (before, after):
            put_batch(server, table, [{"pk": {"S": str(first)}}])
    server.client().delete_table(TableName=deleted)
    wait_until(lambda: stored_bytes(server) < items * item_bytes * 0.8, "the first files are gone", interval=0.01)
    server.kill()

    server.start()
    wait_until(lambda: stored_bytes(server) < items * item_bytes / 20, "the space is freed")
    assert io_bytes(server, "rchar") < items * item_bytes
    for table in (before, after):
        assert len(tables.scan_all(server.client(), table)) == items / 25
