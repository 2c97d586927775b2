"""SIGKILL of a partition's leader under steady writes, as bench/failover.py measures it: here it is only asked that nothing
acknowledged is lost, and that writes go on."""

import statistics
import sys

import pytest

from harness.server import ROOT
from harness.waiting import DEADLINE_S

sys.path.insert(0, str(ROOT / "bench"))
import failover

ROUNDS = 2
ROUNDS_LONG = 20


@pytest.mark.timeout(1800)
def test_nothing_acknowledged_is_lost_with_the_leader(own_cluster, long_run, progress, monkeypatch):
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    restart = cluster.restart

    def restart_once_writes_resume(killed):
        survivor = cluster.client(killed % 3 + 1, attempts=5)
        (table,) = survivor.list_tables()["TableNames"]
        survivor.put_item(TableName=table, Item={"pk": {"S": "without the old leader"}})
        restart(killed)

    monkeypatch.setattr(cluster, "restart", restart_once_writes_resume)
    if not long_run:
        monkeypatch.setattr(failover, "AFTER_S", 1.0)
    kills, restarts, lost = failover.measure(cluster, ROUNDS_LONG if long_run else ROUNDS, 200, DEADLINE_S, progress)
    progress(f"gaps at kills: p50 {statistics.median(kills):.3f} s, maximum {max(kills):.3f} s; "
             f"at restarts: maximum {max(restarts):.3f} s")
    assert lost == set()
