"""Requests through a node that does not lead have the same answers and effects as JSON (log format 6), in a cluster of two versions,
and as typed messages (after finalize-version). A retry is recognised whichever form it takes."""

import json
import os

from harness import raw_http
from harness.prometheus import series_of
from harness.request_mutation import Mutator, to_json
from harness.request_samples import (
    ITEM,
    KEY,
    SCRATCH,
    TABLE,
    item_samples,
    table_definition,
)
from harness.waiting import wait_until

TYPED = {"PutItem", "UpdateItem", "DeleteItem", "BatchWriteItem", "TransactWriteItems", "TransactGetItems", "GetItem", "Query", "Scan"}
MUTATIONS = 600
PADDING = 1_000_000


def succeed(port, operation, body, **headers):
    answer = raw_http.call(port, operation, body, **headers)
    assert answer.status == 200, answer
    return answer.json()


def follower_of(cluster, table):
    leader = cluster.leader_of(table)
    return cluster.node(next(number for number in cluster.numbers if number != leader))


def create(cluster, name):
    succeed(cluster.ports()[0], "CreateTable", table_definition(name))
    cluster.client().get_waiter("table_exists").wait(TableName=name, WaiterConfig={"Delay": 0.1, "MaxAttempts": 300})


def outcomes(cluster, suffix):
    """The answers to the same requests on new tables, then their items. `suffix` names the tables, and is taken out again."""
    # A token would be remembered from one call of this to the next.
    samples = [one for one in item_samples() if one.operation in TYPED and "ClientRequestToken" not in one.body]
    # Only consistent reads are sure to be forwarded, and to give the same response each time.
    samples = [one for one in samples if one.body.get("IndexName") != "by-g"]
    mutator = Mutator(samples, "forwarded")
    requests = [("PutItem", {"TableName": TABLE, "Item": ITEM}), *[(one.operation, one.body) for one in samples]]
    requests += [mutator.next() for _ in range(MUTATIONS)]
    for table in (TABLE, SCRATCH):
        create(cluster, table + suffix)
    port = follower_of(cluster, TABLE + suffix)["port"]
    found = []
    for operation, body in requests:
        if operation in ("GetItem", "Query", "Scan") and isinstance(body, dict):
            body["ConsistentRead"] = True
        text = to_json(body).replace(f'"{TABLE}"', f'"{TABLE}{suffix}"').replace(f'"{SCRATCH}"', f'"{SCRATCH}{suffix}"')
        answer = raw_http.call(port, operation, text.encode(errors="surrogatepass"))
        assert answer.status < 500, (operation, text[:1000], answer)
        found.append((operation, answer.status, answer.body.replace(suffix.encode(), b"")))
    assert {operation for operation, status, _ in found if status == 200} == TYPED
    for table in (TABLE, SCRATCH):
        items = succeed(port, "Scan", {"TableName": table + suffix, "ConsistentRead": True})["Items"]
        found.append(sorted(json.dumps(item, sort_keys=True) for item in items))
    return found


def forwards_json(cluster, table):
    """Whether the spaces in a request reach the link."""
    node = follower_of(cluster, table)

    def sent():
        series = series_of(raw_http.request(node["admin_port"], "GET", "/metrics", None, {}).body.decode())
        return sum(value for name, value in series.items() if name.startswith("stator_link_bytes_total") and '"out"' in name)

    before = sent()
    succeed(node["port"], "PutItem", json.dumps({"TableName": table, "Item": KEY | {"p": {"S": "padded"}}}) + " " * PADDING)
    return sent() - before > PADDING


def add_once(cluster, table, call):
    update = {"UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}, "ReturnValues": "ALL_NEW"}
    port = follower_of(cluster, table)["port"]
    answer = succeed(port, "UpdateItem", {"TableName": table, "Key": KEY} | update, amz_sdk_invocation_id=call)
    return int(answer["Attributes"]["n"]["N"])


def write_batch(cluster, table, call):
    writes = [{"PutRequest": {"Item": KEY | {"p": {"S": name}}}} for name in ("first", "second")]
    succeed(follower_of(cluster, table)["port"], "BatchWriteItem", {"RequestItems": {table: writes}}, amz_sdk_invocation_id=call)


def check_upgrade(cluster, use_new_version):
    expected = outcomes(cluster, "-v6")
    create(cluster, "retried")
    use_new_version()
    cluster.restart(1)
    cluster.wait_until_whole()
    assert outcomes(cluster, "-mx") == expected

    cluster.restart(2)
    cluster.restart(3)
    cluster.wait_until_whole()
    wait_until(lambda: forwards_json(cluster, "retried"), "JSON is forwarded until the upgrade is finalized")
    assert add_once(cluster, "retried", "before") == 1
    write_batch(cluster, "retried", "batch")
    second = {"TableName": "retried", "Key": KEY | {"p": {"S": "second"}}}
    succeed(cluster.ports()[0], "DeleteItem", second)

    wait_until(lambda: "the cluster writes format 14" in cluster.run("finalize-version", code=None).stdout, "all are registered")
    wait_until(lambda: not forwards_json(cluster, "retried"), "typed messages are forwarded")
    assert add_once(cluster, "retried", "before") == 1
    assert add_once(cluster, "retried", "after") == 2
    assert add_once(cluster, "retried", "after") == 2
    write_batch(cluster, "retried", "batch")
    assert succeed(cluster.ports()[0], "GetItem", second | {"ConsistentRead": True}) == {}
    assert outcomes(cluster, "-v7") == expected


def test_both_forms_have_the_same_answers_and_effects(own_cluster):
    cluster = own_cluster(env={**os.environ, "STATOR_TEST_FORMAT_MAX": "6"})

    def use_new_version():
        cluster.env = {**os.environ, "STATOR_TEST_FORMAT_MAX": "14"}

    check_upgrade(cluster, use_new_version)
