"""Clients of a strongly consistent table work in all of its regions while each region in turn is cut off."""

import subprocess

import pytest
from harness import tables
from harness.owned import ended_after
from harness.regions import (
    SOUTH,
    WEST,
    LocalRegions,
    dissolve,
    items_of,
    make_strong,
    wait_until_equal,
)
from harness.register_clients import RegisterClients
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.server import BINARY
from harness.waiting import wait_until

# The clients sign for us-east-1, to which the other regions would forward their requests.
REGIONS = [WEST, SOUTH, "ca-central-1"]


@pytest.mark.parametrize("witness", ["", REGIONS[2]], ids=["three_replicas", "witness"])
def test_two_regions_go_on_without_the_third(request, tmp_path, checker, long_run, witness):
    operations = 500 if long_run else 20  # reads, and as many writes, in each region between two faults
    with ended_after(request) as made:
        regions = LocalRegions(tmp_path / "data", REGIONS, args=["--partitions-per-table", "2"])
        made.append(regions)
        regions.start()
        replicas = [name for name in REGIONS if name != witness]
        clients = [regions.client(name, attempts=10) for name in replicas]  # dissolving answers 503 for a moment
        table = tables.create(clients[0])
        make_strong(clients[0], table, replicas[1:], witness)
        addresses = {name: regions.clusters[name].addresses()[0] for name in replicas}
        load = RegisterClients(table, addresses.values(), clients=4 * len(replicas), pause=0.03, regional=True)

        def go_on(without=""):
            counts = [(address, read) for name, address in addresses.items() if name != without for read in (False, True)]
            goals = {count: load.answered[count] + operations for count in counts}
            wait_until(
                lambda: load.wrong or all(load.answered[count] >= goal for count, goal in goals.items()),
                f"all regions go on without {without or 'a fault'}",
                300,
            )

        load.start()
        try:
            go_on()
            for name in REGIONS:
                regions.run("cut", name)
                go_on(without=name)
                regions.run("heal")
                go_on()
            regions.clusters[WEST].kill(1)
            go_on(without=WEST)
            regions.clusters[WEST].restart(1)
            go_on()
        finally:
            history = load.finish()
        checker.check(history, f"strong-{len(replicas)}-replicas")

        items = wait_until_equal(clients, table, ConsistentRead=True)
        verified = subprocess.run(
            [BINARY, "region", "verify", table, "--data-dir", tmp_path / "data" / WEST], capture_output=True, text=True, check=False
        )
        assert f"compared {len(items)} items" in verified.stdout and verified.returncode == 0, verified
        dissolve(clients[1], table, [name for name in replicas if name != SOUTH], witness)
        assert items_of(clients[1], table, ConsistentRead=True) == items
