"""A ClientRequestToken names one transaction for ten minutes, through any node, with any items, and across restarts.

Each payment begins with a receipt under a new key, so no two requests have the same first item.
"""

import uuid

import pytest
from harness import tables

ACCOUNT = {"pk": {"S": "account"}}


def payment(table):
    receipt = {"TableName": table, "Item": {"pk": {"S": str(uuid.uuid4())}}}
    charge = {"TableName": table, "Key": ACCOUNT, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}
    return {"ClientRequestToken": "order-1", "TransactItems": [{"Put": receipt}, {"Update": charge}]}


def check_token_is_used(client, table, first):
    assert tables.refusal(client.transact_write_items, **payment(table))[0] == "IdempotentParameterMismatchException"
    client.transact_write_items(**first)
    items = tables.scan_all(client, table, ConsistentRead=True)
    assert len(items) == 2 and ACCOUNT | {"n": {"N": "1"}} in items


def test_every_node_refuses_a_used_token(own_cluster):
    cluster = own_cluster()
    table = tables.create(cluster.client())
    first = payment(table)
    cluster.client().transact_write_items(**first)
    for number in cluster.numbers:
        check_token_is_used(cluster.client(number, attempts=8), table, first)


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_a_single_process_refuses_a_used_token_after_a_restart(own_server, tmp_path, end):
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(server.client())
    first = payment(table)
    server.client().transact_write_items(**first)
    getattr(server, end)()
    server.start()
    check_token_is_used(server.client(), table, first)
