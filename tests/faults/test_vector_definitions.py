"""Vector indexes wait for upgrades, and come back when a cluster is recovered."""

import os
import shutil

from harness import tables
from harness.owned import ended_after
from harness.regions import (
    EAST,
    WEST,
    LocalRegions,
    add_replica,
    items_of,
    update_replica,
)
from harness.tables import refusal
from harness.vector_tables import add_index, nearest, point, settled, vector_index
from harness.waiting import wait_until

NEAR = vector_index()


def upgrade(cluster):
    cluster.rolling_restart({**os.environ, "STATOR_TEST_FORMAT_MAX": "9"})
    wait_until(lambda: "the cluster writes format 9" in cluster.run("finalize-version", code=None).stdout, "the upgrade is final")


def test_no_vector_index_reaches_a_region_that_writes_an_earlier_format(request, tmp_path):
    with ended_after(request) as made:
        regions = LocalRegions(tmp_path, nodes=3)
        made.append(regions)
        regions.all.env = {**os.environ, "STATOR_TEST_FORMAT_MAX": "8"}
        regions.start()
        upgrade(regions.clusters[EAST])
        east, west = (regions.client(name, attempts=10) for name in (EAST, WEST))
        table = tables.create(east)
        add_replica(east, table, WEST)
        assert "finalize-version" in refusal(tables.create, west, VectorIndexes=[NEAR])[1]
        assert "finalize-version" in refusal(add_index, west, table, NEAR)[1]
        older = f"Region {WEST} cannot hold a table with vector indexes yet"
        assert older in refusal(update_replica, east, tables.create(east, VectorIndexes=[NEAR]), "Create", WEST)[1]
        assert older in refusal(add_index, east, table, NEAR)[1]
        east.put_item(TableName=table, Item=point("a", 1, 2))
        wait_until(lambda: items_of(west, table), "the table is still replicated")
        upgrade(regions.clusters[WEST])
        add_index(east, table, NEAR)
        wait_until(lambda: "VectorIndexes" in settled(west, table), "the other region has the index")
        wait_until(lambda: nearest(west, table) == ["a"], "the index has the item")


def test_a_cluster_that_is_recovered_from_one_node_rebuilds_its_vector_indexes(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "3"])
    client = cluster.client(attempts=10)
    table = tables.create(client, attributes=["shop"], VectorIndexes=[NEAR, vector_index("by-shop", shop="HASH")])
    keys = [str(number) for number in range(20)]
    tables.put_many(client, table, [point(key, key, 0, shop="x") for key in keys])
    cluster.wait_until_whole()
    cluster.stop()
    for node in (2, 3):
        shutil.rmtree(cluster.node_folder(node))
    cluster.run("recover", "--yes")
    assert nearest(client, table) == nearest(client, table, "by-shop", shop="x") == keys
