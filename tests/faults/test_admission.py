"""What admission needs from real connections. AdmissionSimulation tests the order of work and its deadlines."""

import contextlib
import socket

from harness import raw_http, tables
from harness.waiting import wait_until

ABANDONED = 'stator_shed_work_total{reason="abandoned"}'


def listed(server):
    return raw_http.request(server.admin_port, "GET", "/requests", None, {}).json()["requests"]


def test_reads_of_clients_that_have_left_are_dropped(own_server):
    server = own_server()
    client = server.client()
    table = tables.create(client)
    tables.put_many(client, table, [{"pk": {"S": str(number)}, "v": {"S": "a" * 300_000}} for number in range(3)])
    scan = {
        "TableName": table,
        "FilterExpression": " OR ".join(["contains(v,:p)"] * 100),
        "ExpressionAttributeValues": {":p": {"S": "a" * 200 + "b" + "a" * 55}},
    }

    def send_and_leave():
        for _ in range(200):
            with raw_http.connect(server.port) as connection:
                connection.sendall(raw_http.request_bytes("Scan", scan))
        return server.metric(ABANDONED)

    wait_until(send_and_leave, "a dropped Scan")
    dropped = wait_until(lambda: [one for one in listed(server) if one["cause"] == "abandoned"], "its record")[0]
    assert (dropped["operation"], dropped["table"], dropped["status"], dropped["disk_us"]) == ("Scan", table, 503, 0)
    assert dropped["queue_us"] == dropped["total_us"]


def test_a_client_that_has_only_finished_sending_is_served(server, table):
    def is_served():
        with raw_http.connect(server.port) as connection:
            connection.sendall(raw_http.request_bytes("Scan", {"TableName": table}))
            connection.shutdown(socket.SHUT_WR)
            return raw_http.read_answer(connection).status == 200

    wait_until(is_served, "a response")


def test_requests_that_find_no_memory_count_as_server_errors(own_server):
    server = own_server(args=["--memory", "256MB"])
    request = raw_http.request_bytes("ListTables", b"{}" + b" " * 1_000_000)
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(raw_http.connect(server.port)) for _ in range(80)]
        for connection in connections:
            connection.sendall(request[:-1])
        wait_until(lambda: server.metric("stator_request_memory_bytes") > 30_000_000, "the bodies to arrive")
        for connection in connections:
            connection.sendall(request[-1:])
        responses = [raw_http.read_answer(connection) for connection in connections]
    refused = sum(one.status == 503 and b"Too many requests are in memory" in one.body for one in responses)
    series = [line for line in server.metrics().splitlines() if line.startswith("stator_request_errors_total{")]
    assert sum(float(line.split()[-1]) for line in series if '"system"' in line) == refused > 0
    assert sum(one["status"] == 503 for one in listed(server)) == refused
