"""Damage on a node's disk, by processes: lost states of partitions, a Raft log that is rotten. In a cluster the node gets
everything anew from the others, by itself, while clients go on; alone it refuses what is damaged, and names the file.
test_damaged_blocks.py has the damage that costs only some replicas.
"""

import os
import random

import pytest

from harness import raw_http, tables
from harness.files import content
from harness.ledger import Load
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until

ITEMS = 400
ROUNDS_LONG = 10


def stores(folder, database, pattern):
    """The files of a database that hold something, the largest first."""
    found = [path for path in (folder / "stores/0").glob(f"{database}/{pattern}") if path.stat().st_size > 0]
    return sorted(found, key=lambda path: -path.stat().st_size)


def garble(path, count, at=None):
    """Changes that many bytes in a row, one bit in each."""
    with path.open("r+b") as file:
        at = at if at is not None else random.randrange(path.stat().st_size - count)
        file.seek(at)
        damaged = bytes(byte ^ 1 << random.randrange(8) for byte in file.read(count))
        file.seek(at)
        file.write(damaged)


def delete_a_table(folder):
    random.choice(stores(folder, "items*", "*.ldb")).unlink()


def garble_each_first_block(folder):
    """The rows of group 0 and the states of partitions are there: without them nothing can be opened."""
    for table in stores(folder, "items", "*.ldb"):
        garble(table, 8, at=random.randrange(100))


def rot_the_raft_log(folder):
    """In the middle of what was synced: votes and entries that the node promised to keep are gone."""
    log = max(stores(folder, "log", "segment-*.log"))  # the open one, which a start reads
    written = len(log.read_bytes().rstrip(b"\0"))
    garble(log, 100, at=written // 3)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("damage", [delete_a_table, garble_each_first_block, rot_the_raft_log])
def test_a_damaged_store_is_made_anew_from_the_others(own_cluster, long_run, progress, damage):
    cluster = own_cluster(env={**os.environ, "STATOR_SCRUB_RATE": "1000"})
    load = Load(cluster, progress).start()
    try:
        for victim in [2, 1, 3] * ROUNDS_LONG if long_run else [2]:
            load.wait_for_progress()
            cluster.restart(victim)  # in order: what was in memory is in tables then
            load.wait_for_progress()
            incarnation = (cluster.node_folder(victim) / "INCARNATION").read_text()
            cluster.kill(victim)
            damage(cluster.node_folder(victim))
            cluster.restart(victim)

            def replaced():
                return content(cluster.node_folder(victim) / "INCARNATION").decode() not in ("", incarnation)

            wait_until(replaced, f"node {victim} has a new data folder")
            cluster.wait_until_whole()
            cluster.check()
            load.wait_for_progress()
    finally:
        load.stop()
    cluster.wait_until_whole()
    load.check()


def test_a_process_alone_refuses_what_is_damaged_and_names_the_file(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    client = server.client()
    table = tables.create(client)
    items = {str(n): {"pk": {"S": str(n)}, "body": {"S": str(n) * 300}} for n in range(ITEMS)}
    tables.put_many(client, table, items.values())
    assert server.stop() == 0
    damaged = stores(tmp_path / "data", "items*", "*.ldb")[0]
    garble(damaged, 8, at=damaged.stat().st_size // 2)
    server.start()

    refused = 0
    for key, item in items.items():
        answer = raw_http.call(server.port, "GetItem", {"TableName": table, "Key": {"pk": {"S": key}}, "ConsistentRead": True})
        refused += answer.status == 500
        assert answer.status == 500 or answer.json()["Item"] == item, key
        assert answer.status != 500 or "see the server's log" in answer.json()["message"]
    assert 0 < refused < ITEMS / 2
    wait_until(lambda: damaged.name in server.log_path.read_text(), "the log names the file")
    assert server.metric("stator_storage_damage_total") > 0
    assert "There is no other copy" in server.log_path.read_text()
