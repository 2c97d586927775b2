"""Requests for a resting partition leave its silent leader before the link gives that node up, and each write applies once."""

import concurrent.futures
import itertools
import time

from harness import tables
from harness.drill import settled_leader
from harness.waiting import wait_until

TABLE = "counters"
RESTING_S = 1.5  # a group rests a second after its last write
KINDS = ("update", "statement", "batch", "transaction")


def increment(client, kind):
    update = {
        "TableName": TABLE,
        "Key": {"pk": {"S": kind}},
        "UpdateExpression": "ADD n :one",
        "ExpressionAttributeValues": {":one": {"N": "1"}},
    }
    statement = {"Statement": f"UPDATE {TABLE} SET n = n + 1 WHERE pk = ?", "Parameters": [{"S": kind}]}
    if kind == "update":
        client.update_item(**update)
    elif kind == "statement":
        client.execute_statement(**statement)
    elif kind == "batch":
        assert "Error" not in client.batch_execute_statement(Statements=[statement])["Responses"][0]
    else:
        client.transact_write_items(TransactItems=[{"Update": update}])


def test_writes_go_to_the_next_leader_and_apply_once(own_nodes):
    nodes = own_nodes()
    tables.create(nodes.client(), name=TABLE)
    tables.put_many(nodes.client(), TABLE, [{"pk": {"S": kind}, "n": {"N": "0"}} for kind in KINDS])
    counts = itertools.count(1)

    def is_served_before_the_link_notices():
        leader = settled_leader(nodes, TABLE)
        entry = leader % 3 + 1
        client = nodes.client(entry, attempts=1)
        time.sleep(RESTING_S)
        losses = nodes.log(entry).count("peer lost")
        nodes.pause(leader)
        with concurrent.futures.ThreadPoolExecutor(len(KINDS)) as pool:
            list(pool.map(lambda kind: increment(client, kind), KINDS))
        is_connected = nodes.log(entry).count("peer lost") == losses
        nodes.resume(leader)  # it now finds the first copies in its sockets
        nodes.wait_until_whole()
        stored = {item["pk"]["S"]: int(item["n"]["N"]) for item in tables.scan_all(client, TABLE, ConsistentRead=True)}
        assert stored == dict.fromkeys(KINDS, next(counts))
        return is_connected

    # On a busy machine, an election can take longer than the link's timeout.
    wait_until(is_served_before_the_link_notices, "the writes succeed while the silent leader is still connected")
