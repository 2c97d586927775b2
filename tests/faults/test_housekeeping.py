"""Cleanup does not hold up the index feed. Its progress is counted in bytes of the log, so no time is asserted."""

import concurrent.futures
import itertools
import os

from harness import tables
from harness.waiting import wait_until
from harness.wall_clock import WallClock

TRANSACTIONS = 10_000
RECORD_BYTES_MIN = 50  # in the log, for the deletion of a transaction's record
PUT_BYTES_MAX = 5000


def test_puts_reach_an_index_while_old_transactions_are_forgotten(own_server, tmp_path):
    clock = WallClock(tmp_path, 1)
    server = own_server(data_dir=tmp_path / "data", env=os.environ | clock.environment())
    client = server.client()
    index = {"IndexName": "by-phase", "KeySchema": [{"AttributeName": "phase", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    table = tables.create(client, attributes=["phase"], GlobalSecondaryIndexes=[index])

    def transact(number):
        client.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": {"pk": {"S": str(number)}}}}])

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(transact, range(TRANSACTIONS)))
    logged = [server.metric("stator_log_written_bytes_total")]
    clock.set("+610")

    def cleanup_during_each_put():
        return [after - before for before, after in itertools.pairwise(logged) if after - before > PUT_BYTES_MAX]

    def put_and_find():
        key = {"S": f"put-{len(logged)}"}
        client.put_item(TableName=table, Item={"pk": key, "phase": key})
        query = {"IndexName": "by-phase", "KeyConditionExpression": "phase = :p", "ExpressionAttributeValues": {":p": key}}
        wait_until(lambda: client.query(TableName=table, **query)["Count"], "the index has the put", interval=0)
        logged.append(server.metric("stator_log_written_bytes_total"))
        return sum(cleanup_during_each_put()) > TRANSACTIONS * RECORD_BYTES_MIN and logged[-1] - logged[-2] <= PUT_BYTES_MAX

    wait_until(lambda: put_and_find() or cleanup_during_each_put(), "the cleanup begins")
    # A fast machine would do most of the cleanup during pauses between the puts.
    wait_until(put_and_find, "the records are forgotten", interval=0)
    # If the feed waited for the cleanup, one put could see it begin, and the next would see it end.
    assert len(cleanup_during_each_put()) > 2
