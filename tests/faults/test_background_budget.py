"""The budget for background work follows the delays of clients, wherever these arise."""

from harness import tables
from harness.nodes import Place
from harness.slow_disk import SlowDisk
from harness.waiting import during, wait_until

RATE = "stator_background_budget_rate"
INITIAL_RATE, UNLIMITED_RATE = 32e6, 1024e6  # os/background_rate.h


def test_slow_syncs_lower_the_rate_of_a_node_without_clients_until_the_clients_leave(own_nodes, tmp_path):
    disk = SlowDisk(tmp_path / "delay")
    nodes = own_nodes([Place(tmp_path / f"node-{number}", environment=disk.environment) for number in (1, 2, 3)])
    client = nodes.client(1, attempts=10)
    table = tables.create(client)

    def rates_during_puts():
        for _ in during(1):
            client.put_item(TableName=table, Item={"pk": {"S": "key"}})
            yield nodes.metric(3, RATE)

    def falls_with_slow_syncs():
        # A new leader does not know yet how quick a commit can be, so each attempt begins with quick puts.
        list(rates_during_puts())
        with disk.delayed(100):
            return any(rate < INITIAL_RATE for rate in rates_during_puts())

    wait_until(falls_with_slow_syncs, "node 3 slows its background work down")
    wait_until(lambda: nodes.metric(3, RATE) == UNLIMITED_RATE, "node 3 no longer limits its background work")
