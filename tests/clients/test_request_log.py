"""Slow and failed requests in the log, on the admin port, and in `stator requests`."""

import functools
import http.server
import json
import os
import re
import subprocess
import threading

import pytest
from harness import commands, raw_http, tables
from harness.access import Access
from harness.cluster import partitions
from harness.dev_routes import post
from harness.server import BINARY
from harness.waiting import wait_until

SECRET = "hunter2"
PHASES = ("queue_us", "forwarding_us", "replication_us", "disk_us")


def admin(server):
    return ["--admin", f"http://127.0.0.1:{server.admin_port}"]


def listed(*where):
    return {one["id"]: one for one in json.loads(commands.run("requests", *where, "--output", "json").stdout)["requests"]}


def send(port, operation="Scan", **body):
    return raw_http.call(port, operation, body or {"TableName": "absent"}).headers["x-amzn-requestid"]


def test_failed_requests_are_listed_and_logged_without_values(own_server):
    server = own_server()
    assert commands.run("requests", *admin(server)).stdout == "No slow or failed requests.\n"
    table, key = tables.create(server.client()), {"pk": {"S": SECRET}}
    cases = [
        ("GetItem", {"TableName": "absent", "Key": key}, "absent"),
        ("BatchGetItem", {"RequestItems": {"absent": {"Keys": [key]}, table: {"Keys": [key]}}}, f"absent,{table}"),
        ("PutItem", {"TableName": table, "Item": key | {"v": {"N": SECRET}}}, ""),
        ("PutItem", {"TableName": table, "Item": key | {"v": {"SS": [SECRET, SECRET]}}}, ""),
        ("ExecuteStatement", {"Statement": f"SELECT * FROM absent WHERE pk = '{SECRET}'"}, "absent"),
    ]
    responses = [raw_http.call(server.port, operation, body) for operation, body, _ in cases]
    assert any(SECRET.encode() in response.body for response in responses)
    records, text, log = (listed(*admin(server)), commands.run("requests", *admin(server)).stdout, server.log_path.read_text())
    for (operation, _, names), response in zip(cases, responses, strict=True):
        one = records[response.headers["x-amzn-requestid"]]
        assert (one["operation"], one["table"], one["error"], one["status"]) == (operation, names, response.error_name(), 400)
        assert f"failed request id={one['id']} operation={operation}" in log
        assert re.search(f"{operation} .* {one['error']} .* {one['id']}", text)
    assert SECRET not in json.dumps(records) + text + log


@pytest.mark.parametrize("mode", ["off", "problems", "all"])
def test_the_list_is_bounded_and_the_setting_chooses_what_is_logged(own_server, mode):
    server = own_server(args=["--log-requests", mode])
    failed = [send(server.port) for _ in range(300)]
    send(server.port, "ListTables", Limit=1)
    quick = [one for one in listed(*admin(server)).values() if one["total_us"] < 500_000]
    assert len(quick) == 256
    assert any(one["status"] == 200 for one in quick) == (mode == "all")
    lines = server.log_path.read_text().count("request id=")
    assert {"off": lines == 0, "problems": 10 <= lines < len(failed), "all": lines == len(failed) + 1}[mode]


def test_the_user_is_named_to_operators_only(own_server):
    server = own_server(args=["--auth", "on"])
    access = Access(server)
    denied = tables.refusal(access.client(access.user("ada")).scan, TableName="orders")[3]["ResponseMetadata"]["RequestId"]
    unsigned = send(server.port)
    records = {one["id"]: one for one in access.json("requests")["requests"]}
    assert records[denied]["user"].endswith(":user/ada") and records[denied]["error"] == "AccessDeniedException"
    assert records[unsigned]["user"] == ""
    for path in ("/requests", "/console/peer/requests?node=1"):
        assert raw_http.request(server.admin_port, "GET", path, None, {"Host": "elsewhere.example"}).status in (401, 403)


def test_following_prints_each_request_once_across_a_restart(own_server, tmp_path):
    server, output, sent = own_server(), tmp_path / "followed", []

    def fail_and_wait():
        sent.append(send(server.port))
        wait_until(lambda: sent[-1] in output.read_text(), "the request to be printed")

    command = [BINARY, "requests", *admin(server), "--follow", "--output", "json"]
    with output.open("w") as file, subprocess.Popen(command, stdout=file) as follower:
        try:
            fail_and_wait()
            fail_and_wait()
            server.stop()
            server.start()
            fail_and_wait()
        finally:
            follower.kill()
    assert [json.loads(line)["id"] for line in output.read_text().splitlines()] == sent


def test_a_server_without_the_list_is_told_to_upgrade(tmp_path):
    (tmp_path / "cluster").write_text('{"nodes": []}')
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as older:
        threading.Thread(target=older.serve_forever, daemon=True).start()
        done = commands.run("requests", "--admin", f"http://127.0.0.1:{older.server_port}")
        older.shutdown()
    assert done.returncode == 1
    assert "runs a version that lists no requests: upgrade it" in done.stdout


def test_a_cluster_accounts_for_the_time_of_forwarded_writes(own_cluster):
    cluster = own_cluster(args=["--log-requests", "all"])
    table = tables.create(cluster.client())
    puts = [send(port, "PutItem", TableName=table, Item={"pk": {"S": str(port)}}) for port in cluster.ports()]
    records = listed("--data-dir", str(cluster.data_dir))
    assert [records[put]["node"] for put in puts] == [1, 2, 3]
    assert any(records[put]["forwarding_us"] for put in puts)
    for put in puts:
        assert records[put]["disk_us"] > 0
        assert sum(records[put][phase] for phase in PHASES) == records[put]["total_us"]
        assert (records[put]["client"], records[put]["partition"]) == ("127.0.0.1", int(partitions(cluster.status(), table)[0]["id"]))
        assert records[put]["served_by"] in cluster.numbers
    assert any(records[put]["served_by"] != records[put]["node"] for put in puts)


@pytest.mark.parametrize("threshold", ["1", "60000"])
def test_the_threshold_decides_what_is_slow(own_server, threshold):
    server = own_server(args=["--slow-request-ms", threshold])
    table = tables.create(server.client())
    puts = [{"PutRequest": {"Item": {"pk": {"S": str(key)}, "list": {"L": [{"N": "1"}] * 10_000}}}} for key in range(25)]
    batch = send(server.port, "BatchWriteItem", RequestItems={table: puts})
    assert (batch in listed(*admin(server))) == (threshold == "1")
    if threshold == "1":
        line = rf"slow request id={batch} .* client=127.0.0.1 partition=[1-9]"
        wait_until(lambda: re.search(line, server.log_path.read_text()), "the request is logged")


def test_pages_show_their_index_and_the_items_read_and_returned(own_server):
    server = own_server(args=["--log-requests", "all"])
    client, table = server.client(), "orders"
    client.create_table(
        TableName=table,
        BillingMode="PAY_PER_REQUEST",
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "shop")],
        KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
        GlobalSecondaryIndexes=[
            {"IndexName": "by-shop", "KeySchema": [{"AttributeName": "shop", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
        ],
    )
    for n in range(7):
        client.put_item(TableName=table, Item={"pk": {"S": str(n)}, "n": {"N": str(n)}} | ({"shop": {"S": SECRET}} if n < 5 else {}))
    wait_until(lambda: client.scan(TableName=table, IndexName="by-shop")["Count"] == 5, "the index is current")

    def counted():
        return [server.metric(f'stator_table_{what}_items_total{{table="{table}"}}') for what in ("read", "returned")]

    before, values = counted(), {":s": {"S": SECRET}, ":n": {"N": "2"}}
    query = {"IndexName": "by-shop", "KeyConditionExpression": "shop = :s", "FilterExpression": "n < :n", "ExpressionAttributeValues": values}
    cases = {
        send(server.port, "Query", TableName=table, **query): ("by-shop", 5, 2),
        send(server.port, "Scan", TableName=table, Select="COUNT"): (None, 7, 7),
        send(server.port, "ExecuteStatement", Statement=f'SELECT * FROM {table}."by-shop" WHERE n = 9'): ("by-shop", 5, 0),
        send(server.port, "Scan", TableName=table, IndexName="absent"): ("absent", None, None),
        send(server.port, "GetItem", TableName=table, Key={"pk": {"S": "1"}}): (None, None, None),
    }
    records, text = listed(*admin(server)), commands.run("requests", *admin(server)).stdout
    assert {sent: tuple(map(records[sent].get, ("index", "read_items", "returned_items"))) for sent in cases} == cases
    assert counted() == [before[0] + 17, before[1] + 9]
    assert re.search(r" INDEX +READ +RETURNED ", text) and re.search(r"Query .* by-shop +5 +2 ", text)
    wait_until(lambda: " index=by-shop read_items=5 returned_items=2" in server.log_path.read_text(), "the query is logged")
    assert SECRET not in json.dumps(records)


QUERY = {
    "IndexName": "Absent",
    "KeyConditionExpression": "#k = :k",
    "ExpressionAttributeNames": {"#k": "pk"},
    "ExpressionAttributeValues": {":k": {"S": SECRET}},
}


def fields(record):
    return {one["name"]: one["text"] for one in record.get("fields", [])}


@pytest.mark.parametrize("dev", [True, False])
def test_only_dev_records_messages_and_expressions(own_server, dev):
    server = own_server(args=["--dev"] * dev)
    table = tables.create(server.client())
    put = {"TableName": table, "Item": {"pk": {"S": "a"}, "text": {"S": "x" * 200_000}}, "ConditionExpression": "attribute_exists(pk)"}
    cases = [
        ("Query", QUERY | {"TableName": table}, {"IndexName": "Absent", "KeyConditionExpression": "#k = :k", "ExpressionAttributeNames": '{"#k":"pk"}'}),
        ("Scan", {"TableName": table, "FilterExpression": "a ==\n\x1b[2J"}, {"FilterExpression": "a ==\n\x1b[2J"}),
        ("Scan", {"TableName": table, "FilterExpression": "€" * 1000}, {"FilterExpression": "€" * 341 + "..."}),
        ("TransactWriteItems", {"TransactItems": [{"Put": put}]}, {"TransactItems[0].Put.ConditionExpression": "attribute_exists(pk)"}),
        ("BatchGetItem", {"RequestItems": {"t": {"ProjectionExpression": 7}, "u": []}}, {"RequestItems.t.ProjectionExpression": "7"}),
        ("ExecuteStatement", {"Statement": "SELEC 1"}, {"Statement": "SELEC 1"}),
    ]
    responses = [raw_http.call(server.port, operation, body) for operation, body, _ in cases]
    records, text = listed(*admin(server)), commands.run("requests", *admin(server)).stdout
    for (_, body, expected), response in zip(cases, responses, strict=True):
        one, error = records[response.headers["x-amzn-requestid"]], json.loads(response.body)
        assert (one.get("message"), fields(one)) == ((error.get("message") or error["Message"], expected) if dev else (None, {}))
        assert not dev or one["table"] == body.get("TableName", one["table"])
    assert ("specified index: Absent\n  IndexName: Absent\n" in text) == dev
    assert "\x1b" not in text and SECRET not in text and "Absent" not in server.log_path.read_text()


def test_with_access_control_dev_records_no_data(own_server):
    access = Access(own_server(args=["--dev", "--auth", "on"]))
    owner = access.client(access.user("owner", rights=True))
    table = tables.create(owner)
    tables.refusal(access.client(access.user("ada")).query, TableName=table, **QUERY)
    assert SECRET in tables.refusal(owner.put_item, TableName=table, Item={"pk": {"S": "a"}, "v": {"SS": [SECRET, SECRET]}})[1]
    tables.refusal(owner.scan, TableName=table, FilterExpression=f"pk = '{SECRET}'")
    tables.refusal(owner.execute_statement, Statement=f"SELECT * FROM absent WHERE pk = '{SECRET}'")
    send(access.port, TableName=table, FilterExpression=SECRET)
    denied, *others = (one for one in access.json("requests")["requests"] if one["error"])
    assert "dynamodb:Query" in denied["message"] and list(fields(denied)) == ["IndexName", "KeyConditionExpression"]
    assert len(others) == 4 and SECRET not in json.dumps([denied, others])


def test_a_terminal_gets_narrow_rows_that_name_an_injected_delay(own_server):
    server = own_server(args=["--dev"])
    table = tables.create(server.client(), name="Music")
    post(server, "/faults", {"kind": "latency", "delay_ms": 1000})
    request_id = send(server.port, TableName=table)
    one = listed(*admin(server))[request_id]
    assert one["queue_us"] >= one["injected_us"] > 0
    screen, terminal = os.openpty()
    with open(screen, "rb", buffering=0) as output:
        subprocess.run([BINARY, "requests", *admin(server)], stdout=terminal, check=True)
        os.close(terminal)
        text = ""
        while request_id not in text:
            text += output.read(4096).decode()
    assert "Delay from `stator fault`" in text and max(map(len, text.splitlines())) <= 80


def test_a_command_that_looks_for_its_table_has_not_failed(own_server, tmp_path):
    server = own_server()
    (tmp_path / "new.csv").write_text("pk\na\n")
    assert commands.run("import", tmp_path / "new.csv", "--table", "New", "--key", "pk", "--endpoint-url", server.endpoint).returncode == 0
    of_program = send(server.port, "DescribeTable")
    assert [one["id"] for one in listed(*admin(server)).values() if one["error"] and one["total_us"] < 500_000] in ([of_program], [])
    assert of_program in listed(*admin(server))


def test_a_server_error_keeps_its_reason_and_a_client_error_has_none(own_cluster):
    cluster = own_cluster(env=os.environ | {"STATOR_TEST_REQUEST_TIMEOUT": "2"})
    table = tables.create(cluster.client())
    port, put = cluster.ports()[0], {"TableName": table, "Item": {"pk": {"S": SECRET}}}
    refused = send(port, "PutItem", **put | {"Item": {"pk": {"N": SECRET}}})
    cluster.kill(2, 3)
    response = raw_http.call(port, "PutItem", put | {"ConditionExpression": f"attribute_not_exists({SECRET})"})
    failed, message, where = response.headers["x-amzn-requestid"], response.json()["message"], ["--data-dir", cluster.data_dir]
    assert response.status >= 500
    text = commands.run("requests", *where).stdout
    records = {one["id"]: one for one in json.loads(raw_http.request(cluster.node(1)["admin_port"], "GET", "/requests", None, {}).body)["requests"]}
    assert (records[failed]["reason"], records[refused]["reason"]) == (message, "") and "message" not in records[failed]
    assert re.search(f"{failed} .* {re.escape(message)}\n", text)
    log = cluster.log_path(1).read_text()
    assert re.search(f'id={failed} .* reason="{re.escape(message)}"\n', log)
    assert SECRET not in json.dumps(records) + text + log


IDS = {
    "invocation_id": ("amz-sdk-invocation-id", "0b5c2d0e-7a41-4c55-9d1f-52f0c7be13aa"),
    "amzn_trace_id": ("X-Amzn-Trace-Id", "Root=1-5f84c7a1-0123456789abcdef01234567;Sampled=1"),
    "traceparent": ("traceparent", "00-77aa00bb11cc22dd33ee44ff55aa66bb-1122334455667788-01"),
}


# The fast parser takes only the path "/".
@pytest.mark.parametrize("path", ["/", "/other"])
def test_a_request_is_found_by_each_of_its_ids(own_server, path):
    server = own_server()

    def scan(headers):
        response = raw_http.request(server.port, "POST", path, b'{"TableName":"absent"}', raw_http.headers_for("Scan") | headers)
        return response.headers["x-amzn-requestid"]

    attempts = [scan(dict(IDS.values())) for _ in range(2)]
    hostile, plain = scan({header: 'a status=200 "b' + "x" * 3000 for header, _ in IDS.values()}), scan({})
    records, log = listed(*admin(server)), server.log_path.read_text()
    for field, (_, value) in IDS.items():
        assert records[attempts[0]][field] == value and f" {field}={value}" in log
        assert list(listed(*admin(server), "--id", value)) == attempts
        assert records[hostile][field] == "a?status=200??b" + "x" * 285 + "..."
        assert records[plain][field] == ""
    assert " status=200" not in log
    for trace in ("77AA00BB11CC22DD33EE44FF55AA66BB", "1-77aa00bb-11cc22dd33ee44ff55aa66bb", "5f84c7a10123456789abcdef01234567"):
        assert list(listed(*admin(server), "--id", trace)) == attempts
    assert list(listed(*admin(server), "--id", plain)) == [plain]
    assert commands.run("requests", *admin(server), "--id", "no-such-id").stdout == "No recent slow or failed request has this id.\n"
    assert commands.run("requests", *admin(server), "--id", "").returncode == 2
