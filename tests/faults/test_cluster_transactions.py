"""Transfers between accounts in three tables while leaders are killed, paused and cut off, partitions split and nodes join: each is
done once or never, the sum stays, what clients saw is serializable, and nothing is held afterwards (harness/bank.py)."""

import itertools
import random
import time

import pytest
from harness.balanced import balanced_client
from harness.bank import Bank
from harness.nodes import Place
from harness.request_timeout import short_request_timeout  # noqa: F401

SIZE = {"clients": 6, "accounts": 9}
SIZE_LONG = {"clients": 50, "accounts": 100}
LONG_S = 600
ANSWERS_BETWEEN_FAULTS = 60
PORTS = {"port": 8000, "admin_port": 8100, "link_port": 8200}


def rounds(long_run, short):
    """Numbers: for ten minutes, or `short` of them."""
    end = time.monotonic() + LONG_S
    return itertools.takewhile(lambda number: time.monotonic() < end if long_run else number < short, itertools.count())


@pytest.mark.timeout(3600)
def test_leaders_fail_partitions_split_and_nodes_join(own_cluster, long_run, fault_seed, progress):
    draw = random.Random(fault_seed)
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    turns = itertools.count()
    bank = Bank(cluster.client(), lambda _: balanced_client(cluster, turns, attempts=1), **SIZE_LONG if long_run else SIZE)
    done = {"killed": 0, "paused": 0, "split": 0, "added": 0}
    try:
        for number in rounds(long_run, 3):
            bank.wait_for_answers(ANSWERS_BETWEEN_FAULTS)
            table = draw.choice(bank.tables)
            if number in (1, 7, 13):
                cluster.run("split", table)
                done["split"] += 1
            if number in (4, 20):
                cluster.add()
                done["added"] += 1
            node = cluster.leader_of(table)
            if number == 0 or draw.random() < 0.5:
                cluster.kill(node)
                bank.wait_for_answers(ANSWERS_BETWEEN_FAULTS)
                cluster.restart(node)
                done["killed"] += 1
            else:
                cluster.pause(node)
                time.sleep(draw.uniform(0.5, 4))
                cluster.resume(node)
                done["paused"] += 1
            cluster.wait_until_whole()
        bank.wait_for_answers(ANSWERS_BETWEEN_FAULTS)
    finally:
        bank.finish()
    progress(f"leaders and partitions: {done}")
    bank.check(cluster.client(), progress)


@pytest.mark.timeout(3600)
def test_leaders_are_cut_off(network, own_nodes, tmp_path, long_run, fault_seed, progress):
    draw = random.Random(fault_seed)
    nodes = own_nodes([
        Place(tmp_path / f"node-{number}", host=network.host(number), **PORTS, before=network.within(number))
        for number in network.numbers
    ])
    clients = {"connections": 1, "read_timeout": 5}
    bank = Bank(
        nodes.client(), lambda number: nodes.client(network.numbers[number % 3], **clients), **SIZE_LONG if long_run else SIZE
    )
    cuts = 0
    try:
        for _ in rounds(long_run, 2):
            bank.wait_for_answers(ANSWERS_BETWEEN_FAULTS)
            network.isolate(nodes.leader_of(draw.choice(bank.tables)), from_clients=draw.random() < 0.5)
            time.sleep(draw.uniform(0.5, 4))
            network.heal()
            nodes.wait_until_whole()
            cuts += 1
        bank.wait_for_answers(ANSWERS_BETWEEN_FAULTS)
    finally:
        bank.finish()
    progress(f"{cuts} leaders cut off")
    bank.check(nodes.client(), progress)
