"""Clients that hold connections or memory keep neither probes nor other clients out, and the server stays within its memory."""

import contextlib
import signal
import socket
import subprocess
import urllib.request

import pytest
from harness import raw_http, tables
from harness.live_tail import LiveTail
from harness.server import BINARY
from harness.waiting import wait_until

MIB = 1 << 20
ADMIN_CONNECTIONS = 256
ADMIN_HANDSHAKES = ADMIN_CONNECTIONS // 2
# After ten seconds the server closes silent connections anyway, and a probe would get through without eviction.
BEFORE_STRANGERS_EXPIRE_S = 9
HELD = {
    "nothing": b"",
    "half a head": b"GET /livez HTTP/1.1\r\n",
    "a whole request": b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "most of a body": b"POST /livez HTTP/1.1\r\nHost: localhost\r\nContent-Length: 65000\r\n\r\n" + b"x" * 64_000,
}


def probe(server):
    url = f"{'https' if server.ca else 'http'}://127.0.0.1:{server.admin_port}/livez"
    with urllib.request.urlopen(url, timeout=BEFORE_STRANGERS_EXPIRE_S, context=server.tls() if server.ca else None) as answer:
        return answer.status


@pytest.mark.parametrize("held", HELD)
def test_probes_are_answered_while_strangers_hold_all_connections(own_server, held):
    server = own_server()
    with contextlib.ExitStack() as stack:
        for _ in range(ADMIN_CONNECTIONS + 50):
            with contextlib.suppress(ConnectionError):
                stack.enter_context(raw_http.connect(server.admin_port)).sendall(HELD[held])
        assert probe(server) == 200


def test_probes_are_answered_while_strangers_begin_no_handshake(own_server, tmp_path):
    subprocess.run([BINARY, "cluster", "certs", "--out", tmp_path], check=True, capture_output=True)
    files = ["--tls-cert", str(tmp_path / "node.crt"), "--tls-key", str(tmp_path / "node.key")]
    server = own_server(args=files, ca=tmp_path / "authority.crt")
    with contextlib.ExitStack() as stack:
        # The server is paused, so that it finds the whole burst in its listen queue, and the probe at the end of it.
        server.process.send_signal(signal.SIGSTOP)
        try:
            connections = [stack.enter_context(raw_http.connect(server.admin_port)) for _ in range(3 * ADMIN_CONNECTIONS)]
            for connection in connections:
                connection.settimeout(BEFORE_STRANGERS_EXPIRE_S)
        finally:
            server.process.send_signal(signal.SIGCONT)
        # Each eviction waits for two threads in turn, so on a busy machine all of them together may outlast the timeout.
        for evicted in connections[:-ADMIN_HANDSHAKES]:
            assert evicted.recv(1) == b""
        with server.tls().wrap_socket(connections[-1], server_hostname="127.0.0.1") as last:
            last.sendall(HELD["a whole request"])
            assert last.recv(100).startswith(b"HTTP/1.1 200")
        assert probe(server) == 200


def test_slow_live_tails_keep_to_the_memory_of_requests_and_lose_nothing(own_server, tmp_path, request):
    server = own_server(data_dir=tmp_path / "data", args=["--memory", "256MB", "--partitions-per-table", "8"], watched=False)
    client = server.client(attempts=10)
    table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"})
    keys = [str(number) for number in range(120)]
    tables.put_many(client, table, [{"pk": {"S": key}, "v": {"S": "x" * 100_000}} for key in keys])
    before = server.peak_rss_bytes()
    with contextlib.ExitStack() as stack:
        for _ in range(40):
            slow = stack.enter_context(socket.create_connection(("127.0.0.1", server.port)))
            slow.sendall(f"GET /streams/{table}?from=trim_horizon HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        tail = stack.enter_context(contextlib.closing(LiveTail(server.port, table, "trim_horizon", timeout=120)))
        records, _ = tail.take(len(keys))
        assert sorted(record["dynamodb"]["Keys"]["pk"]["S"] for record in records) == sorted(keys)
        wait_until(lambda: raw_http.call(server.port, "ListTables", {}).status == 200, "the API has memory left")
        if not request.config.getoption("--any-memory"):
            assert server.peak_rss_bytes() - before < 160 * MIB
