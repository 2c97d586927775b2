"""A sender that gives up, or is killed, resets its connection. Otherwise Linux would deliver the request after an outage."""

import socket
import subprocess

import pytest
from harness import commands, ports, tables
from harness.server import BINARY
from harness.table_copy import STREAM, TableCopy, numbered
from harness.waiting import DEADLINE_S

pytestmark = pytest.mark.no_round_trip


class Receiver:
    """A server that responds only if the test does."""

    def __init__(self, listener):
        self._listener = listener
        self.address = f"127.0.0.1:{listener.getsockname()[1]}"
        self.url = f"http://{self.address}"

    def is_reset_after(self, action):
        """Calls `action(connection)` once a request has begun to arrive."""
        with self._listener.accept()[0] as connection:
            connection.settimeout(DEADLINE_S)
            assert connection.recv(1)
            action(connection)
            try:
                while connection.recv(65536):
                    pass
            except ConnectionResetError:
                return True
            return connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0  # a reset after the end of the input


@pytest.fixture
def receiver():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(DEADLINE_S)
        yield Receiver(listener)


@pytest.mark.parametrize("ending", ["cancelled", "killed", "response"])
def test_a_command_resets_only_without_a_response(request, receiver, tmp_path, ending):
    body = b'{"__type":"AccessDeniedException"}'
    copy = TableCopy(tmp_path, "Orders", receiver.url, receiver.url)
    request.addfinalizer(copy.kill)
    copy.start()
    actions = {
        "cancelled": lambda _: copy.stop(code=1),
        "killed": lambda _: copy.kill(),
        "response": lambda connection: connection.sendall(b"HTTP/1.1 400 Bad\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)),
    }
    assert receiver.is_reset_after(actions[ending]) == (ending != "response")


def test_a_killed_server_resets_its_webhook(receiver, own_server):
    server = own_server()
    table = tables.create(server.client(), StreamSpecification=STREAM)
    commands.run("trigger", "create", table, "--name", "mailer", "--webhook", receiver.url, "--endpoint-url", server.endpoint)
    tables.put_many(server.client(), table, numbered(1))
    assert receiver.is_reset_after(lambda _: server.kill())


@pytest.mark.parametrize("peer", ["archive", "node"])
def test_a_killed_process_resets_its_other_connections(request, receiver, tmp_path, peer):
    own = f"127.0.0.1:{ports.free_ports(1)[0]}"
    words = {
        "archive": ["restore", "--from", "s3://bucket/archive", "--s3-endpoint", receiver.url, "--table", "Orders"],
        "node": ["serve", "--port", "0", "--admin-port", "0", "--cluster-addr", own, "--join", receiver.address],
    }
    environment = {"HOME": str(tmp_path), "AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_REGION": "us-east-1"}
    process = subprocess.Popen([BINARY, *words[peer]], cwd=tmp_path, env=environment)

    def kill(*_):
        process.kill()
        process.wait()

    request.addfinalizer(kill)
    assert receiver.is_reset_after(kill)
