"""The budget for background work follows the delays of clients, wherever these arise."""

import shutil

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


def test_a_log_that_fills_a_rebuilt_node_is_paced(own_nodes, tmp_path):
    nodes = own_nodes([Place(tmp_path / f"node-{number}") for number in (1, 2, 3)])
    client = nodes.client(1, attempts=10)
    table = tables.create(client)
    for number in range(60):  # too few entries for the log to be cut
        client.put_item(TableName=table, Item={"pk": {"S": str(number)}, "text": {"S": "x" * 300_000}})
    nodes.terminate(3)
    shutil.rmtree(nodes.places[2].folder)

    def is_limited():
        client.get_item(TableName=table, Key={"pk": {"S": "none"}})  # Without clients, nothing is paced.
        return any(nodes.metric(number, 'stator_background_limited{class="repair"}') for number in (1, 2))

    assert not is_limited()
    nodes.launch(3)
    wait_until(is_limited, "the leader paces the copy")
    nodes.wait_until_whole()
    assert not any("sending a snapshot" in nodes.log_path(number).read_text() for number in (1, 2))
