"""No transaction starves while others keep one item locked without a pause."""

import collections
import concurrent.futures
import contextlib
import threading
import uuid

from harness import tables
from harness.nodes import prepared_nodes
from harness.waiting import wait_until
from harness.wall_clock import WallClock

ROUND_TRIP_MS = 20
HOT = {"pk": {"S": "hot"}}


def increment(table, key=None, **more):
    key = key or {"pk": {"S": uuid.uuid4().hex}}
    return {"Update": {"TableName": table, "Key": key, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}, **more}}


def commits(client, actions, **more):
    try:
        client.transact_write_items(TransactItems=actions, **more)
    except client.exceptions.TransactionCanceledException:
        return False
    return True


@contextlib.contextmanager
def contending(nodes, homes, hot, clients_per_node):
    """Yields the numbers of commits by node, which keep growing."""
    counts, lock, stop = collections.Counter(dict.fromkeys(nodes.numbers, 0)), threading.Lock(), threading.Event()

    def run(number, client):
        while not stop.is_set():
            committed = commits(client, [increment(homes), increment(hot, HOT)])
            with lock:
                counts[number] += committed

    numbers = list(nodes.numbers) * clients_per_node
    with concurrent.futures.ThreadPoolExecutor(len(numbers)) as pool:
        writers = [pool.submit(run, number, nodes.client(number)) for number in numbers]
        try:
            yield counts
        finally:
            stop.set()
        for writer in writers:
            writer.result()


def test_a_token_that_was_refused_many_times_still_commits(own_nodes):
    nodes = own_nodes(round_trip_ms=ROUND_TRIP_MS)
    client = nodes.client()
    homes, hot = tables.create(client), tables.create(client)
    actions = [increment(hot, HOT, ConditionExpression="attribute_exists(opened)"), increment(homes)]
    with contending(nodes, homes, hot, clients_per_node=2):
        assert not any(commits(client, actions, ClientRequestToken="order-1") for _ in range(40))
        client.update_item(TableName=hot, Key=HOT, UpdateExpression="SET opened = :yes", ExpressionAttributeValues={":yes": {"BOOL": True}})
        assert any(commits(client, actions, ClientRequestToken="order-1") for _ in range(5))


def test_a_node_whose_clock_is_ahead_gets_its_turns(tmp_path):
    with prepared_nodes(tmp_path, round_trip_ms=ROUND_TRIP_MS) as nodes:
        clock = WallClock(tmp_path, 3)
        clock.set("+0.8")  # too little to count as a wrong clock, but longer than a transaction is retried
        nodes.places[2].environment |= clock.environment()
        nodes.start()
        homes, hot = tables.create(nodes.client()), tables.create(nodes.client())
        with contending(nodes, homes, hot, clients_per_node=2) as counts:
            wait_until(lambda: counts.total() >= 90, lambda: f"90 commits, not {counts}")
            assert counts[3] >= 10, counts
