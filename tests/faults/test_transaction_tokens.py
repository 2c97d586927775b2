"""A ClientRequestToken names one transaction, whichever node gets it and whatever fails, until a cancellation or a reset frees it."""

import concurrent.futures
import itertools
import os
import uuid

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from harness import raw_http, tables
from harness.cluster import partitions
from harness.previous_release import previous_release
from harness.server import BINARY
from harness.waiting import wait_until

TOKENS = "stator://tokens"
MISMATCH = "IdempotentParameterMismatchException"


def pay(client, table, token, **condition):
    """Stores a receipt under a new key, so that no two requests have the same home. Returns the name of the error, or "done"."""
    receipt = {"Put": {"TableName": table, "Item": {"pk": {"S": uuid.uuid4().hex}, "token": {"S": token}}, **condition}}
    try:
        client.transact_write_items(TransactItems=[receipt], ClientRequestToken=token)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "done"


def paid_tokens(client, table):
    return sorted(item["token"]["S"] for item in tables.scan_all(client, table))


def test_tokens_outlast_a_split_and_the_leader_of_their_partition(own_cluster):
    cluster = own_cluster()
    clients = {number: cluster.client(number, attempts=10) for number in cluster.numbers}
    first, second = tables.create(clients[1]), tables.create(clients[1])
    tokens = [f"order-{number:02}" for number in range(20)]
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:  # All nodes ask for the table of tokens at once.
        for token in tokens:
            outcomes = list(pool.map(lambda client, token=token: pay(client, first, token), clients.values()))
            assert sorted(outcomes) == [MISMATCH, MISMATCH, "done"]
    assert sorted(clients[1].list_tables()["TableNames"]) == sorted([first, second])
    cluster.split(TOKENS)
    wait_until(lambda: len(partitions(cluster.status(), TOKENS)) == 2, "the table of tokens has split")
    leader = cluster.leader_of(TOKENS)
    cluster.kill(leader)
    survivor = next(client for number, client in clients.items() if number != leader)
    assert {pay(survivor, second, token) for token in tokens} == {MISMATCH}
    assert pay(survivor, second, "free", ConditionExpression="attribute_exists(pk)") == "TransactionCanceledException"
    assert pay(survivor, first, "free") == "done"
    assert paid_tokens(survivor, first) == ["free", *tokens]
    assert paid_tokens(survivor, second) == []


def test_a_killed_process_has_the_token_of_each_transaction_that_it_has(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", watched=False)
    client = server.client()
    table = tables.create(client)
    numbers, sent = itertools.count(), []

    def pay_until_killed():
        with pytest.raises(BotoCoreError):
            while True:
                sent.append(token := f"order-{next(numbers):06}")
                pay(client, table, token)

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        payers = [pool.submit(pay_until_killed) for _ in range(8)]
        wait_until(lambda: len(sent) > 100, "transactions are running")
        server.kill()
        for payer in payers:
            payer.result()
    server.start()
    client = server.client()
    assert {pay(client, table, token) for token in sent} <= {MISMATCH, "done"}
    assert paid_tokens(client, table) == sorted(sent)


def test_a_reset_frees_tokens_on_all_nodes_and_a_deleted_table_does_not(own_cluster):
    cluster = own_cluster(args=["--dev"])
    kept, deleted = tables.create(cluster.client(1)), tables.create(cluster.client(1))
    assert pay(cluster.client(1), deleted, "order") == "done"
    cluster.client(1).delete_table(TableName=deleted)
    assert pay(cluster.client(2), kept, "order") == MISMATCH
    for number in cluster.numbers:
        assert raw_http.request(cluster.node(1)["admin_port"], "POST", "/reset", b"", {}).status == 200
        client = cluster.client(number)
        assert pay(client, tables.create(client), "order") == "done"


def test_the_same_request_runs_again_only_once_all_its_tables_were_replaced(own_server, tmp_path):
    client = own_server(data_dir=tmp_path / "data", args=["--dev"]).client()
    home, other = tables.create(client), tables.create(client)
    add = {"Key": {"pk": {"S": "count"}}, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}

    def send():
        actions = [{"Update": {"TableName": table, **add}} for table in (home, other)]
        client.transact_write_items(TransactItems=actions, ClientRequestToken="order")

    def replace(table):
        client.delete_table(TableName=table)
        client.get_waiter("table_not_exists").wait(TableName=table, WaiterConfig={"Delay": 0.05, "MaxAttempts": 200})
        tables.create(client, name=table)

    def is_outcome_unknown():
        try:
            send()
        except ClientError as error:
            assert "outcome of that request is unknown" in str(error)
            return True
        return False

    def counts():
        return [[item["n"]["N"] for item in tables.scan_all(client, table)] for table in (home, other)]

    send()
    replace(home)
    assert pay(client, other, "order") == MISMATCH
    # The server keeps a deleted table for a moment. Until it is dropped, its record still shows the request to be a repetition.
    wait_until(is_outcome_unknown, "the deleted table is dropped")
    assert counts() == [[], ["1"]]
    replace(other)
    send()
    send()
    assert counts() == [["1"], ["1"]]


def check_upgrade(cluster, upgrade):
    table = tables.create(cluster.client(1))
    upgrade()
    assert [pay(cluster.client(1), table, "before") for _ in range(2)] == ["done", MISMATCH]
    assert TOKENS not in [one["name"] for one in cluster.says(1)["tables"]]
    wait_until(lambda: "the cluster writes format 14" in cluster.run("finalize-version", code=None).stdout, "all are registered")
    wait_until(lambda: {cluster.says(number)["active_version"] for number in cluster.numbers} == {14}, "all nodes know the format")
    assert pay(cluster.client(1), table, "before") == MISMATCH
    assert [pay(cluster.client(number), table, "after") for number in cluster.numbers] == ["done", MISMATCH, MISMATCH]


def test_tokens_are_claimed_once_an_upgrade_is_finalized(own_cluster):
    cluster = own_cluster(env={**os.environ, "STATOR_TEST_FORMAT_MAX": "13"})
    check_upgrade(cluster, lambda: cluster.rolling_restart({**os.environ, "STATOR_TEST_FORMAT_MAX": "14"}))


@pytest.mark.timeout(2 * 3600)  # The first run builds the previous release.
def test_tokens_are_claimed_after_an_upgrade_from_the_previous_release(own_cluster):
    cluster = own_cluster(binary=previous_release())

    def upgrade():
        cluster.binary = str(BINARY)
        cluster.rolling_restart()

    check_upgrade(cluster, upgrade)
