"""--dev: each kind of fault as an SDK sees it, and who may add one."""

import json
import subprocess

import boto3
import botocore.exceptions
import pytest
from harness import tables
from harness.dev_routes import post
from harness.server import BINARY, Server
from harness.waiting import DEADLINE_S, wait_until


@pytest.fixture(scope="module")
def dev_server():
    server = Server(args=["--dev"])
    server.start()
    yield server
    assert server.stop() == 0


@pytest.fixture
def server(dev_server):
    assert post(dev_server, "/reset")[0] == 200
    return dev_server


def fault(server, *words, code=0):
    command = [BINARY, "fault", *words, "--admin", f"http://127.0.0.1:{server.admin_port}"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
    assert done.returncode == code, done.stderr
    return done.stdout + done.stderr


def key(number):
    return {"pk": {"S": f"{number:02}"}}


def stored(client, table):
    return sorted(int(item["pk"]["S"]) for item in tables.scan_all(client, table))


@pytest.mark.parametrize(("kind", "error"), [("throttle", "ProvisionedThroughputExceededException"), ("error", "InternalServerError")])
def test_a_seed_refuses_the_same_requests_and_they_change_nothing(server, client, kind, error):
    def accepted(seed):
        table = tables.create(client)
        fault(server, "add", kind, "--table", table, "--operation", "PutItem", "--rate", "0.5", "--seed", seed)
        written = []
        for number in range(40):
            try:
                client.put_item(TableName=table, Item=key(number))
                written.append(number)
            except botocore.exceptions.ClientError as refusal:
                assert refusal.response["Error"]["Code"] == error
        assert stored(client, table) == written and 10 < len(written) < 30
        assert json.loads(fault(server, "list", "-o", "json"))["faults"][-1]["injected"] == 40 - len(written)
        return written

    assert accepted("7") == accepted("7") != accepted("8")


def test_a_vector_search_is_throttled_with_the_error_that_its_model_has(server, client):
    table = tables.create(client)
    fault(server, "add", "throttle", "--table", table)
    search = {"TableName": table, "IndexName": "nearby", "SearchVector": [{"N": "1"}], "TopK": 1}
    assert tables.refusal(client.search_vectors, **search)[0] == "ThrottlingException"


def test_a_fault_of_a_table_reaches_batches_and_statements_until_it_is_cleared(server, client):
    table, other = tables.create(client), tables.create(client)
    fault(server, "add", "throttle", "--table", table)
    both = {name: {"Keys": [key(1)]} for name in (other, table)}
    statements = [{"Statement": f"""SELECT * FROM "{name}" WHERE pk = 'a'"""} for name in (other, table)]
    for call, parameters in [(client.batch_get_item, {"RequestItems": both}), (client.batch_execute_statement, {"Statements": statements})]:
        assert tables.refusal(call, **parameters)[0] == "ProvisionedThroughputExceededException"
    assert client.scan(TableName=other)["Count"] == client.describe_table(TableName=table)["Table"]["ItemCount"] == 0
    assert f"throttle 100% of requests on {table}" in fault(server, "list")
    fault(server, "clear", "1")
    assert "no fault 1" in fault(server, "clear", "1", code=1)
    assert client.scan(TableName=table)["Count"] == 0


def test_a_count_fails_exactly_the_next_matching_requests(server, client):
    table, other = tables.create(client), tables.create(client)
    assert "the next 2" in fault(server, "add", "error", "--table", table, "--count", "2")
    client.put_item(TableName=other, Item=key(0))
    for number in (1, 2):
        assert tables.refusal(client.put_item, TableName=table, Item=key(number))[0] == "InternalServerError"
    client.put_item(TableName=table, Item=key(3))
    assert stored(client, table) == [3]
    assert [(one["count"], one["injected"]) for one in json.loads(fault(server, "list", "-o", "json"))["faults"]] == [(2, 2)]


def test_a_missing_table_is_a_warning_and_a_delay_may_have_a_unit(server, client, table):
    assert "warning: there is no table 'Musik'" in fault(server, "add", "throttle", "--table", "Musik")
    for delay in ("1500", "1500ms", "1.5s"):
        assert fault(server, "add", "latency", "--table", table, "--delay", delay).endswith(f"add 1500 ms to 100% of requests on {table}\n")
    for delay in ("2 days", "1.500", "s"):
        assert "such as 500ms" in fault(server, "add", "latency", "--delay", delay, code=2)


GROUP = [{"AttributeName": "g", "AttributeType": "S"}]
INDEX = {"IndexName": "by-group", "KeySchema": [{"AttributeName": "g", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
SLOW = {
    "TableName": "Slow", "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
}


def statuses(client):
    """Of the table and its indexes."""
    table = client.describe_table(TableName="Slow")["Table"]
    return [table["TableStatus"], *(index["IndexStatus"] for index in table.get("GlobalSecondaryIndexes", []))]


def test_slow_statuses_last_and_refuse_until_the_fault_is_cleared(server, client):
    def refused(call, **parameters):
        return tables.refusal(call, **{"TableName": "Slow", **parameters})[0]

    def next_phase():
        fault(server, "clear")
        fault(server, "add", "slow-status", "--delay", "1h")

    next_phase()
    client.create_table(**SLOW)
    assert statuses(client) == ["CREATING"]
    assert (refused(client.put_item, Item=key(1)), refused(client.delete_table)) == ("ResourceNotFoundException", "ResourceInUseException")
    next_phase()
    client.update_table(TableName="Slow", AttributeDefinitions=GROUP, GlobalSecondaryIndexUpdates=[{"Create": INDEX}])
    client.put_item(TableName="Slow", Item=key(2))
    assert (statuses(client), stored(client, "Slow")) == (["UPDATING", "CREATING"], [2])
    assert (refused(client.scan, IndexName="by-group"), refused(client.delete_table)) == ("ValidationException", "ResourceInUseException")
    assert "backfilling" in tables.refusal(client.execute_statement, Statement='SELECT * FROM Slow."by-group"')[1]
    next_phase()
    wait_until(lambda: statuses(client) == ["ACTIVE", "ACTIVE"], "the index is built")
    client.update_table(TableName="Slow", GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-group"}}])
    assert statuses(client) == ["UPDATING", "DELETING"]
    next_phase()
    wait_until(lambda: statuses(client) == ["ACTIVE"], "the index is gone")
    client.delete_table(TableName="Slow")
    assert (statuses(client), client.list_tables()["TableNames"]) == (["DELETING"], ["Slow"])
    assert refused(client.create_table, **SLOW) == "ResourceInUseException"
    fault(server, "clear")
    assert (refused(client.describe_table), client.list_tables()["TableNames"]) == ("ResourceNotFoundException", [])


def check_statements_on_a_creating_table(client, add_fault):
    table = tables.create(client)
    add_fault()
    client.create_table(**SLOW)
    statements = [{"Statement": f"INSERT INTO \"{name}\" VALUE {{'pk': '{n}'}}"} for n, name in enumerate(["Slow", table] * 10)]
    answers = client.batch_execute_statement(Statements=statements)["Responses"]
    assert [answer.get("Error", {}).get("Code") for answer in answers] == ["ResourceNotFound", None] * 10
    assert stored(client, table) == list(range(1, 20, 2))
    reasons = tables.refusal(client.execute_transaction, TransactStatements=statements[:2])[3]["CancellationReasons"]
    assert [reason["Code"] for reason in reasons] == ["ResourceNotFound", "None"]


def test_statements_on_a_creating_table_fail_like_those_on_a_missing_one(server, client):
    check_statements_on_a_creating_table(client, lambda: fault(server, "add", "slow-status", "--delay", "1h"))
    fault(server, "clear")
    assert stored(client, "Slow") == []
    client.delete_table(TableName="Slow")


def test_the_flag_of_dynamodb_local_shows_statuses_for_a_while_and_refuses_nothing(own_server):
    client = own_server(args=["-delayTransientStatuses"]).client()

    def is_shown_as_creating():
        """A busy machine may take longer than the status lasts."""
        client.delete_table(TableName="Slow")
        client.create_table(**SLOW)
        client.put_item(TableName="Slow", Item=key(1))
        return statuses(client) == ["CREATING"]

    client.create_table(**SLOW)
    wait_until(is_shown_as_creating, "a new table is CREATING")
    wait_until(lambda: statuses(client) == ["ACTIVE"], "the status ends by itself")
    assert stored(client, "Slow") == [1]


def check_unprocessed_items(client, table):
    left, rounds = {table: [{"PutRequest": {"Item": {**key(number), "n": {"N": "1" * 38}}}} for number in range(25)]}, 0
    while left:
        answer = client.batch_write_item(RequestItems=left, ReturnConsumedCapacity="TOTAL")
        sent, left, rounds = len(left[table]), answer["UnprocessedItems"], rounds + 1
        waiting = [int(one["PutRequest"]["Item"]["pk"]["S"]) for one in left.get(table, [])]
        assert sorted(stored(client, table) + waiting) == list(range(25))
        assert answer["ConsumedCapacity"][0]["CapacityUnits"] == sent - len(waiting)
    assert rounds > 2
    asked = {"Keys": [key(number) for number in range(25)], "ProjectionExpression": "pk", "ConsistentRead": True}
    answer = client.batch_get_item(RequestItems={table: asked})
    found, waiting = answer["Responses"][table], answer["UnprocessedKeys"][table]["Keys"]
    assert found and sorted(found + waiting, key=str) == asked["Keys"]


def test_unprocessed_items_are_exactly_those_that_were_not_written(server, client, table):
    fault(server, "add", "unprocessed", "--rate", "0.6")
    check_unprocessed_items(client, table)


def test_partly_refused_batches_that_are_forwarded(own_cluster):
    cluster = own_cluster(args=["--dev", "--partitions-per-table", "3"])
    table = tables.create(cluster.client())
    subprocess.run([BINARY, "fault", "add", "unprocessed", "--rate", "0.6", "--data-dir", cluster.data_dir], check=True, timeout=DEADLINE_S)
    check_unprocessed_items(cluster.client(), table)
    slow_status = [BINARY, "fault", "add", "slow-status", "--delay", "1h", "--data-dir", cluster.data_dir]
    check_statements_on_a_creating_table(cluster.client(), lambda: subprocess.run(slow_status, check=True, timeout=DEADLINE_S))


def test_a_conflict_cancels_a_transaction(server, client):
    table, other = tables.create(client), tables.create(client)
    fault(server, "add", "conflict", "--table", table)
    actions = [{"Put": {"TableName": name, "Item": key(1)}} for name in (other, table)]
    code, _, _, response = tables.refusal(client.transact_write_items, TransactItems=actions)
    assert (code, [reason["Code"] for reason in response["CancellationReasons"]]) == (
        "TransactionCanceledException", ["None", "TransactionConflict"],
    )
    client.put_item(TableName=table, Item=key(2))
    fault(server, "add", "conflict", "--operation", "PutItem")
    assert tables.refusal(client.put_item, TableName=table, Item=key(3))[0] == "TransactionConflictException"
    assert (stored(client, other), stored(client, table)) == ([], [2])


def test_latency_outlasts_a_timeout_and_the_write_happens(server, client, table):
    fault(server, "add", "latency", "--operation", "PutItem", "--delay", "2000")
    with pytest.raises(botocore.exceptions.ReadTimeoutError):
        server.client(read_timeout=0.2).put_item(TableName=table, Item=key(1))
    client.put_item(TableName=table, Item=key(2))
    wait_until(lambda: stored(client, table) == [1, 2], "the write whose client has left is applied too")


def test_an_index_lags_and_catches_up(server, client):
    table = tables.create(client, attributes=["g"], GlobalSecondaryIndexes=[INDEX])

    def indexed():
        return client.scan(TableName=table, IndexName="by-group")["Count"]

    fault(server, "add", "index-lag", "--table", table, "--delay", "3600000")
    client.put_item(TableName=table, Item={**key(1), "g": {"S": "a"}})
    assert (stored(client, table), indexed()) == ([1], 0)
    fault(server, "clear")
    fault(server, "add", "index-lag", "--delay", "300")
    client.put_item(TableName=table, Item={**key(2), "g": {"S": "a"}})
    wait_until(lambda: indexed() == 2, "the index has both")


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ({"kind": "slow"}, "one of throttle"),
        ({"kind": "error", "rate": 0}, "above 0"),
        ({"kind": "error", "tabel": "abc"}, "only the members"),
        ({"kind": "error", "operation": "putitem"}, "such as PutItem"),
        ({"kind": "unprocessed", "operation": "Query"}, "cannot be injected into Query"),
        ({"kind": "latency", "delay_ms": 4001}, "1 to 4000 ms"),
        ({"kind": "error", "count": 0}, "at least 1"),
        ({"kind": "index-lag", "delay_ms": 1, "count": 1}, "leave out the count"),
        ({"kind": "slow-status", "delay_ms": 1, "operation": "PutItem"}, "cannot be injected into PutItem"),
        ([], "JSON object"),
    ],
)
def test_a_fault_that_cannot_work_is_refused(server, body, message):
    status, answer = post(server, "/faults", body)
    assert status == 400 and message in answer["message"]


def test_a_web_page_cannot_reset(server):
    assert post(server, "/reset", headers={"Origin": "http://example.test"})[0] == 403


def test_all_is_refused_without_dev(own_server):
    plain = own_server()
    table = tables.create(plain.client())
    for path in ("/reset", "/faults", "/faults/clear"):
        status, answer = post(plain, path, {"kind": "error"})
        assert status == 403 and "--dev" in answer["message"]
    assert "--dev" in fault(plain, "list", code=1)
    assert stored(plain.client(), table) == []


def test_with_auth_only_an_operator_may(own_server, tmp_path):
    guarded = own_server(data_dir=tmp_path, args=["--dev", "--auth", "on"])
    assert [post(guarded, "/reset", headers=headers)[0] for headers in ({}, {"x-stator-command": "1"})] == [403, 200]


def test_with_auth_a_deleted_table_shows_only_its_status(own_server, tmp_path):
    """Policies that depend on the table's tags no longer apply to it."""
    guarded = own_server(data_dir=tmp_path, args=["--dev", "--auth", "on"])
    add_user = [BINARY, "user", "add", "alice", "--admin-rights", "--output", "json", "--data-dir", tmp_path]
    user = json.loads(subprocess.run(add_user, check=True, capture_output=True, timeout=DEADLINE_S).stdout)
    keys = {"aws_access_key_id": user["AccessKeyId"], "aws_secret_access_key": user["SecretAccessKey"]}
    client = boto3.client("dynamodb", endpoint_url=guarded.endpoint, region_name="us-east-1", **keys)
    table = tables.create(client)
    fault(guarded, "add", "slow-status", "--delay", "1h")
    client.delete_table(TableName=table)
    described = client.describe_table(TableName=table)["Table"]
    assert described["TableStatus"] == "DELETING" and not {"KeySchema", "AttributeDefinitions", "TableId"} & set(described)
