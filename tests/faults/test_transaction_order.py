"""Consistent reads of one item keep the order of transactions, on nodes that are far enough apart to make a difference.

Each transaction adds 1 to a counter in two tables that different nodes lead, so a later read may never return a lower count.
"""

import concurrent.futures
import contextlib
import itertools
import threading

import pytest
from harness import tables
from harness.previous_release import previous_release
from harness.server import BINARY
from harness.waiting import wait_until

ROUND_TRIP_MS = 20
KEY = {"pk": {"S": "counter"}, "sk": {"S": "a"}}
PADDING = {"S": "x" * 5000}  # two read units
UNRESOLVED = "stator_transaction_unresolved_reads_total"


def get(client, table):
    response = client.get_item(TableName=table, Key=KEY, ConsistentRead=True, ProjectionExpression="n", ReturnConsumedCapacity="TOTAL")
    assert response["Item"].keys() == {"n"} and response["ConsumedCapacity"]["CapacityUnits"] == 2
    return response["Item"]


def batch_get(client, table):
    keys = [KEY | {"sk": {"S": "absent"}}, KEY]
    (item,) = client.batch_get_item(RequestItems={table: {"Keys": keys, "ConsistentRead": True}})["Responses"][table]
    return item


def select(condition):
    def read(client, table):
        (item,) = client.execute_statement(Statement=f'SELECT * FROM "{table}" WHERE {condition}', ConsistentRead=True)["Items"]
        return item

    return read


def batch_select(client, table):
    statement = {"Statement": f"""SELECT * FROM "{table}" WHERE pk = 'counter' AND sk = 'a'""", "ConsistentRead": True}
    return client.batch_execute_statement(Statements=[statement])["Responses"][0]["Item"]


READS = {
    "GetItem": get,
    "BatchGetItem": batch_get,
    "SELECT": select("pk = 'counter' AND sk = 'a'"),
    "SELECT with a filter": select("pk = 'counter' AND sk = 'a' AND n >= 0"),
    "SELECT of several keys": select("pk IN ['absent', 'counter'] AND sk = 'a'"),
    "BatchExecuteStatement": batch_select,
}


def create_counters(nodes):
    names = [tables.create(nodes.client(), sort_key=True) for _ in range(3)]
    for table in names:
        nodes.client().put_item(TableName=table, Item={**KEY, "n": {"N": "0"}, "padding": PADDING})
    wait_until(lambda: {nodes.leader_of(table) for table in names} == {1, 2, 3}, "each node leads a table")
    return names


@contextlib.contextmanager
def counting(client, names):
    """The first table is the home."""
    update = {"Key": KEY, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    stop = threading.Event()

    def count():
        while not stop.is_set():
            client.transact_write_items(TransactItems=[{"Update": {"TableName": table, **update}} for table in names])

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(count)
        try:
            yield
        finally:
            stop.set()
        writer.result()


def misses(nodes, names, read, pairs=30):
    """How often the second table showed less than the home had just shown. The three nodes take turns."""
    clients = itertools.cycle([nodes.client(number) for number in nodes.numbers])
    counts = [[int(read(client, table)["n"]["N"]) for table in names] for client in itertools.islice(clients, pairs)]
    assert counts[-1][0] > counts[0][0], "no transaction has committed"
    return sum(earlier > later for earlier, later in itertools.pairwise(itertools.chain.from_iterable(counts)))


def test_no_read_misses_what_an_earlier_one_saw(own_nodes):
    nodes = own_nodes(round_trip_ms=ROUND_TRIP_MS)
    *names, third = create_counters(nodes)
    with counting(nodes.client(nodes.leader_of(third)), names):
        missed = {name: misses(nodes, names, read) for name, read in READS.items()}
    assert not any(missed.values()), missed


@pytest.mark.timeout(2 * 3600)  # The first run builds the previous release.
def test_gets_work_while_the_home_runs_the_previous_release(own_nodes):
    nodes = own_nodes(round_trip_ms=ROUND_TRIP_MS, binary=previous_release())
    names = create_counters(nodes)
    nodes.binary = str(BINARY)
    for upgraded in nodes.numbers:
        nodes.terminate(upgraded)
        nodes.restart(upgraded)
        nodes.wait_until_whole()
        wait_until(lambda: {nodes.leader_of(table) for table in names} == {1, 2, 3}, "each node leads a table")
        led_by = {nodes.leader_of(table): table for table in names}
        pair = [led_by[3], led_by[1]]
        with counting(nodes.client(2), pair):
            assert misses(nodes, pair, get) == 0
