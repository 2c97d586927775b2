"""All nodes of a cluster killed at one moment under load, and started again: nothing acknowledged is lost. And a folder that
is lost while another node is down: what cannot be known is not made up."""

import os
import random
import shutil
import time

import botocore.exceptions
import pytest

from harness import tables
from harness.cluster import partitions
from harness.ledger import Load
from harness.request_timeout import SHORT_TIMEOUT
from harness.waiting import during

ROUNDS = 3
ROUNDS_LONG = {"killed": 20, "power lost": 200}
ROWS = 200
# The launcher has waited half a minute before this, which is long enough for an election that should not happen.
NO_ELECTION_S = 1


@pytest.mark.timeout(3600)
@pytest.mark.parametrize("how", ROUNDS_LONG)
def test_all_nodes_killed_at_once(own_cluster, long_run, fault_seed, progress, how):
    """A kill alone loses nothing that was written, since the system has it. Where the power is lost, what was not synced is gone:
    then the processes keep that to themselves until they sync it (storage/files/env_unsynced.h)."""
    moments = random.Random(fault_seed)
    cluster = own_cluster(env={**os.environ, "STATOR_TEST_POWER_LOSS": "1" if how == "power lost" else "0"})
    load = Load(cluster, progress, seed=fault_seed).start()
    rounds = ROUNDS_LONG[how] if long_run else ROUNDS
    try:
        for number in range(1, rounds + 1):
            load.wait_for_progress()
            time.sleep(moments.uniform(0, 0.05))
            cluster.check()
            cluster.kill(*cluster.numbers)
            begun = time.monotonic()
            cluster.start()
            progress(f"round {number}/{rounds}: all three ready again after {time.monotonic() - begun:.2f} s")
        load.wait_for_progress()
    finally:
        load.stop()
    cluster.kill(*cluster.numbers)
    cluster.start()
    cluster.wait_until_whole()
    load.check()
    cluster.stop()
    cluster.start()
    load.check()


def put_rows(client, table):
    items = [{"pk": {"S": str(number)}, "body": {"S": "x" * 200}} for number in range(ROWS)]
    tables.put_many(client, table, items)
    return {item["pk"]["S"] for item in items}


@pytest.mark.timeout(900)
def test_a_lost_folder_while_another_node_is_down(own_cluster, progress):
    """Of three copies one is down and one is gone: the third may not be the newest, so nobody leads, and the logs say why.
    When the one that was down is back, everything is."""
    cluster = own_cluster(env=os.environ | SHORT_TIMEOUT)
    table = tables.create(cluster.client())
    rows = put_rows(cluster.client(), table)
    cluster.wait_until_whole()
    cluster.kill(2)
    cluster.kill(3)
    shutil.rmtree(cluster.node_folder(3))
    cluster.restart(3, code=1)

    for _ in during(NO_ELECTION_S, 0.2):
        status = cluster.status()
        assert not status["nodes"][0]["ready"] and not status["nodes"][2]["ready"]
        assert all(partition["leader"] in (None, 1) for partition in partitions(status, table))
    client = cluster.client(1)
    for call in (
        lambda: client.put_item(TableName=table, Item={"pk": {"S": "new"}}),
        lambda: client.get_item(TableName=table, Key={"pk": {"S": "0"}}, ConsistentRead=True),
    ):
        with pytest.raises(botocore.exceptions.ClientError) as refused:
            call()
        assert refused.value.response["ResponseMetadata"]["HTTPStatusCode"] >= 500
    logs = cluster.log(1) + cluster.log(3)
    assert "majority" in logs or "quorum" in logs, "why nobody is elected is in the logs"

    begun = time.monotonic()
    cluster.restart(2)
    cluster.wait_until_whole()
    progress(f"whole again {time.monotonic() - begun:.2f} s after the restart of the node that was down")
    for number in cluster.numbers:
        found = {item["pk"]["S"] for item in tables.scan_all(cluster.client(number), table, ConsistentRead=True)}
        assert rows <= found <= rows | {"new"}
