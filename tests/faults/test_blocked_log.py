"""A server whose log nobody reads starts, serves and stops as usual, and accounts for each line once the log is read again."""

import contextlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

from harness import raw_http, tables
from harness.ports import free_ports
from harness.server import Server
from harness.waiting import DEADLINE_S, wait_until

DROPPED = "stator_log_lines_dropped_total"


class LogPipe:
    """The stdout and stderr of a server. It is read only when the test says so."""

    def __init__(self, path: pathlib.Path) -> None:
        os.mkfifo(path)
        self.own_end = os.open(path, os.O_RDWR | os.O_NONBLOCK)
        self.server_end = os.open(path, os.O_WRONLY)
        self.text = ""

    def fill(self) -> None:
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(self.own_end, bytes(4096))

    def read(self) -> str:
        with contextlib.suppress(BlockingIOError):
            while True:
                self.text += os.read(self.own_end, 1 << 20).replace(b"\0", b"").decode()
        return self.text


@contextlib.contextmanager
def logging_to(log: LogPipe, server: Server) -> Iterator[None]:
    server.port, server.admin_port = free_ports(2)
    server.process = subprocess.Popen(server.command(), stdin=subprocess.DEVNULL, stdout=log.server_end, stderr=log.server_end)
    try:
        yield
    finally:
        server.end()
        os.close(log.own_end)
        os.close(log.server_end)


def is_ready(server: Server) -> bool:
    server.check()
    with contextlib.suppress(ConnectionError):
        return bool(raw_http.request(server.admin_port, "GET", "/readyz", None, {}).status == 200)
    return False


def send_failing_requests(server: Server, count: int) -> None:
    """Each leaves one line, which the table's name makes long."""
    for _ in range(count):
        assert raw_http.call(server.port, "Scan", {"TableName": "absent" * 42}).status == 400


def test_a_blocked_log_holds_up_nothing_and_its_dropped_lines_are_reported(tmp_path: pathlib.Path) -> None:
    key_command = f"command:echo from the key command >&2; echo {os.urandom(32).hex()}"
    server = Server(args=["--log-requests", "all", "--master-key", key_command], watched=False)
    log = LogPipe(tmp_path / "log")
    log.fill()
    with logging_to(log, server):
        wait_until(lambda: is_ready(server), "the server is ready")
        sent = 0
        while server.metric(DROPPED) == 0:
            assert sent < 100_000, "the queue has no bound"
            send_failing_requests(server, 500)
            sent += 500
        dropped_before = server.metric(DROPPED)
        tables.create(server.client())
        assert is_ready(server)

        wait_until(lambda: "has dropped lines" in log.read(), "the log reports the gap", interval=0.001)
        dropped = server.metric(DROPPED)
        assert dropped > dropped_before
        assert [int(count) for count in re.findall(r"has dropped lines .* lines=(\d+)", log.text)] == [dropped]
        assert sent - dropped <= log.text.count("failed request id=") <= sent
        assert "stderr of a command that prints keys" in log.text and "serves the DynamoDB API" in log.text

        request_id = raw_http.call(server.port, "ListTables", {}).headers["x-amzn-requestid"]
        wait_until(lambda: request_id in log.read(), "the log goes on")
        log.fill()
        server.process.terminate()
        assert server.process.wait(DEADLINE_S) == 0
