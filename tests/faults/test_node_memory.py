"""A node stays within --memory however many partitions and clients want some, and gives up no guarantee for that."""

import pytest
from harness import tables
from harness.large_items import (
    BY_ACTORS,
    MIB,
    LargeItems,
    by_purpose,
    in_parallel,
    peak_mib,
)
from harness.waiting import wait_until

MEMORY_MIB = 256
IN_FLIGHT = ("requests", "writes", "replication", "catch_up", "link", "indexes")


@pytest.fixture
def start_nodes(own_nodes):
    return lambda memory_mib: own_nodes(memory_mib=memory_mib, args=BY_ACTORS, partitions_per_table=16)


@pytest.fixture
def check_memory(request):
    def check(nodes):
        for number in nodes.numbers:
            assert peak_mib(nodes, number) < MEMORY_MIB or request.config.getoption("--any-memory")
            wait_until(lambda n=number: not any(map(by_purpose(nodes, n, "used").get, IN_FLIGHT)), "all reservations are given back")
            used, shares = by_purpose(nodes, number, "used"), by_purpose(nodes, number, "share")
            assert [purpose for purpose in ("log_cache", "retries") if used[purpose] > shares[purpose]] == []

    return check


def load_of(nodes, table_count, keys, body_bytes):
    load = LargeItems(nodes, [tables.create(nodes.client(attempts=10)) for _ in range(table_count)], keys, body_bytes)
    load.put_all()
    return load


def test_caches_evict_while_a_node_is_down_and_retries_still_apply_once(start_nodes, check_memory):
    nodes = start_nodes(MEMORY_MIB)
    load = load_of(nodes, 2, 32, 300_000)
    nodes.kill(3)
    for count in range(1, 6):
        load.count_to(count)
    nodes.restart(3)
    nodes.wait_until_whole()
    check_memory(nodes)
    nodes.kill(1)
    for count in (1, 5):
        load.count_to(count)
    load.check()


def test_many_large_batch_reads_get_all_their_items(start_nodes, check_memory):
    nodes = start_nodes(MEMORY_MIB)
    load = load_of(nodes, 1, 100, 100_000)
    assert in_parallel(load.read_batch, load.tables * 48, 48) == [{0}] * 48
    check_memory(nodes)


def test_a_node_adapts_to_a_lower_setting_as_the_runbook_advises(start_nodes, check_memory):
    """The node was killed while it planned with more memory than it had, and starts again with what it had written by then."""
    nodes = start_nodes(8192)
    assert sum(by_purpose(nodes, 1, "share").values()) == 8192 * MIB
    load = load_of(nodes, 2, 32, 300_000)
    load.run(4)
    nodes.kill(*nodes.numbers)
    for place in nodes.places:
        place.args = ["--memory", f"{MEMORY_MIB}MB"]
    nodes.restart(*nodes.numbers)
    load.run(1)
    load.check()
    check_memory(nodes)
