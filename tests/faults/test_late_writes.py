"""A frozen server does not start the writes that have waited in its sockets."""

import contextlib
import os
import signal
import socket
import ssl
import subprocess
import time

from harness import raw_http, regions, tables
from harness.files import thread_files
from harness.server import BINARY
from harness.waiting import DEADLINE_S, wait_until

TABLE = "orders"


@contextlib.contextmanager
def frozen(server):
    os.kill(server.pid, signal.SIGSTOP)
    try:
        wait_until(lambda: all(") T " in stat for stat in thread_files(server.pid, "stat")), "every thread has stopped")
        yield
    finally:
        os.kill(server.pid, signal.SIGCONT)


def put(key, size=1):
    return {"TableName": TABLE, "Item": {"pk": {"S": key}, "pad": {"S": "x" * size}}}


def writes():
    retry = {"amz_sdk_invocation_id": "0b1c2d3e-0000-4000-8000-000000000001", "amz_sdk_request": "attempt=2; max=3"}
    return [
        (503, raw_http.request_bytes("PutItem", put("small"))),
        (503, raw_http.request_bytes("PutItem", put("larger than the socket's buffer", 390_000))),
        (500, raw_http.request_bytes("PutItem", put("retried"), **retry)),
        (503, raw_http.request_bytes("TransactWriteItems", {"TransactItems": [{"Put": put("transaction")}]})),
        (503, raw_http.request_bytes("ExecuteStatement", {"Statement": "INSERT INTO orders VALUE {'pk': 'statement'}"})),
        (503, raw_http.request_bytes("DeleteTable", {"TableName": TABLE})),
    ]


def status_of(connection, operation, body):
    connection.sendall(raw_http.request_bytes(operation, body))
    return raw_http.read_answer(connection).status


def test_a_write_is_not_started_after_its_client_has_left(own_server):
    server = own_server(watched=False)
    tables.create(server.client(), name=TABLE)
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(raw_http.connect(server.port)) for _ in writes()]
        assert {status_of(connection, "ListTables", {}) for connection in connections} == {200}
        with frozen(server):
            connections += [stack.enter_context(raw_http.connect(server.port)) for _ in writes()]
            for connection, (_, request) in zip(connections, 2 * writes(), strict=True):
                connection.sendall(request)
                connection.shutdown(socket.SHUT_WR)
            time.sleep(2)
        assert [raw_http.read_answer(one).status for one in connections] == [status for status, _ in 2 * writes()]
    assert tables.scan_all(server.client(), TABLE) == []


def test_the_alert_that_closes_tls_does_not_make_a_write_look_new(own_server, tmp_path):
    certs = tmp_path / "certs"
    subprocess.run([BINARY, "cluster", "certs", "--out", certs], check=True, capture_output=True)
    args = ["--tls-cert", certs / "node.crt", "--tls-key", certs / "node.key"]
    server = own_server(args=args, ca=certs / "authority.crt", watched=False)
    tables.create(server.client(), name=TABLE)
    with server.tls().wrap_socket(raw_http.connect(server.port), server_hostname="127.0.0.1") as connection:
        assert status_of(connection, "ListTables", {}) == 200
        with frozen(server):
            connection.sendall(raw_http.request_bytes("PutItem", put("old")))
            time.sleep(2)
            connection.settimeout(0)
            with contextlib.suppress(ssl.SSLWantReadError):
                connection.unwrap()
            socket.socket.shutdown(connection, socket.SHUT_WR)  # SSLSocket's own method would stop decrypting
        connection.settimeout(DEADLINE_S)
        assert raw_http.read_answer(connection).status == 503
    assert tables.scan_all(server.client(), TABLE) == []


def test_a_write_expires_while_its_client_waits_but_reads_and_new_writes_do_not(own_server):
    server = own_server(watched=False)
    tables.create(server.client(), name=TABLE)
    with raw_http.connect(server.port) as writer, raw_http.connect(server.port) as reader, raw_http.connect(server.port) as late:
        assert {status_of(connection, "ListTables", {}) for connection in (writer, reader, late)} == {200}
        with frozen(server):
            writer.sendall(raw_http.request_bytes("PutItem", put("old")))
            reader.sendall(raw_http.request_bytes("Scan", {"TableName": TABLE}))
            time.sleep(5.2)
            late.sendall(raw_http.request_bytes("PutItem", put("new")))
        assert [raw_http.read_answer(connection).status for connection in (writer, reader, late)] == [503, 200, 200]
        assert status_of(writer, "PutItem", put("next")) == 200
    assert {item["pk"]["S"] for item in tables.scan_all(server.client(), TABLE)} == {"new", "next"}


def test_a_write_from_another_region_is_not_started_after_that_region_gave_up():
    east, west = (regions.Region(name, args=["--forward-regions", "on"], watched=False) for name in ("us-east-1", "eu-west-1"))
    with contextlib.ExitStack() as stack:
        for region in (east, west):
            stack.callback(region.end)
            region.start()
        regions.pair(east, west)
        forwarded = west.client(region="us-east-1")
        tables.create(forwarded, name=TABLE)
        with frozen(east):
            assert tables.refusal(forwarded.put_item, **put("old"))
        west.wait_until_connected(east)
        west.client(region="us-east-1", attempts=8).put_item(**put("new"))
        assert [item["pk"]["S"] for item in tables.scan_all(east.client(), TABLE)] == ["new"]
