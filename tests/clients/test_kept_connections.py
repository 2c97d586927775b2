"""HTTPS calls of webhooks and Kinesis keep their connections, and notice closed ones and a renewed bundle of certificates."""

import contextlib
import http.server
import itertools
import json
import os
import ssl
import threading
from typing import NamedTuple

import pytest
from harness import commands, tables
from harness.kinesis import ARN, KEYS
from harness.mock_http import MockHttpServer
from harness.waiting import WAKE_UP_DEADLINE_S, wait_until

pytestmark = pytest.mark.no_round_trip

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}


class Call(NamedTuple):
    connection: int
    path: str
    is_signed: bool


class Receiver:
    """A webhook and a Kinesis stream over HTTP/1.1. `before_response()` returns whether to respond; if not, the connection is closed."""

    def __init__(self, certs=None, server_class=MockHttpServer):
        self.calls, self.open, self.refused_handshakes = [], set(), 0
        self.before_response, self.closes_after_response = lambda: True, False
        self.reads_body = True
        receiver, numbers = self, itertools.count()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        if certs:
            context.load_cert_chain(certs / "node.crt", certs / "node.key")

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def do_POST(self):
                records = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["Records"] if receiver.reads_body else []
                self.close_connection = True
                if not receiver.before_response():
                    return
                body = json.dumps({"Records": [{"SequenceNumber": "1"}] * len(records)}).encode()
                self.close_connection = receiver.closes_after_response
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
                receiver.calls.append(Call(self.client_address, self.path, "Authorization" in self.headers))

        class Server(server_class):
            def finish_request(self, request, _):
                number = next(numbers)
                receiver.open.add(number)
                try:
                    connection = context.wrap_socket(request, server_side=True) if certs else request
                except OSError:
                    receiver.refused_handshakes += 1
                else:
                    with contextlib.suppress(OSError), connection:
                        Handler(connection, number, self)
                        if certs:
                            connection.setblocking(False)
                            connection.unwrap()  # sends close_notify
                receiver.open.remove(number)

        self.server = Server(("127.0.0.1", 0), Handler)
        self.url = f"{'https' if certs else 'http'}://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def end(self):
        self.server.shutdown()
        self.server.server_close()


def stator(server, *words):
    done = commands.run(*words, "--endpoint-url", server.endpoint)
    assert done.returncode == 0, done.stdout


def make_certificates(folder):
    assert commands.run("cluster", "certs", "--out", folder).returncode == 0
    return folder


@pytest.fixture(scope="module")
def certs(tmp_path_factory):
    return make_certificates(tmp_path_factory.mktemp("certs"))


class Site:
    """A server whose system bundle is `bundle`, and a table with a stream."""

    def __init__(self, request, own_server, tmp_path, certs, receiver):
        self.receiver, self.bundle, self.keys = receiver, tmp_path / "bundle.pem", itertools.count()
        request.addfinalizer(receiver.end)
        self.bundle.write_text((certs / "authority.crt").read_text())
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        environment |= KEYS | {"SSL_CERT_FILE": str(self.bundle)}
        self.server = own_server(args=["--partitions-per-table", "1", "--kinesis-endpoint", receiver.url], env=environment)
        request.addfinalizer(self.server.stop)  # first, since a receiver may be waiting for it
        self.client = self.server.client()
        self.table = tables.create(self.client, StreamSpecification=STREAM)

    def add_trigger(self, name, *words):
        stator(self.server, "trigger", "create", self.table, "--name", name, "--webhook", f"{self.receiver.url}/{name}", *words)

    def put(self):
        self.client.put_item(TableName=self.table, Item={"pk": {"S": str(next(self.keys))}})

    def deliver(self, calls=1):
        expected = len(self.receiver.calls) + calls
        self.put()
        wait_until(lambda: len(self.receiver.calls) >= expected, "the record arrives")


@pytest.fixture
def site(request, own_server, tmp_path, certs):
    return Site(request, own_server, tmp_path, certs, Receiver(certs))


def test_each_destination_keeps_a_connection_of_its_own_until_it_is_idle(site):
    site.add_trigger("first")
    site.add_trigger("second")
    site.client.enable_kinesis_streaming_destination(TableName=site.table, StreamArn=ARN)
    wait_until(lambda: "'ACTIVE'" in str(site.client.describe_kinesis_streaming_destination(TableName=site.table)), "it is active")
    for _ in range(10):
        site.deliver(3)
    uses = set(site.receiver.calls)
    assert {(use.path, use.is_signed) for use in uses} == {("/first", False), ("/second", False), ("/", True)}
    assert len({use.connection for use in uses}) == len(uses) <= 9  # a stalled machine may let some expire
    wait_until(lambda: not site.receiver.open, "idle connections are closed")


def test_a_connection_that_the_receiver_closes_costs_no_attempt(site):
    site.add_trigger("once", "--retries", "0")
    site.receiver.closes_after_response = True
    for _ in range(3):
        site.deliver()
        wait_until(lambda: not site.receiver.open, "the receiver has closed it")
    site.receiver.closes_after_response = False
    site.deliver()
    responds = iter([False])  # as if it had closed the connection just when the request arrived
    site.receiver.before_response = lambda: next(responds, True)
    site.deliver()


def test_a_receiver_that_does_not_read_the_body_costs_no_attempt(site):
    site.receiver.reads_body = False
    site.add_trigger("once", "--retries", "0")
    for _ in range(4):
        site.deliver()


def test_plain_http_connections_are_not_kept(request, own_server, tmp_path, certs):
    site = Site(request, own_server, tmp_path, certs, Receiver())
    site.add_trigger("hook")
    for _ in range(3):
        site.deliver()
    assert len({call.connection for call in site.receiver.calls}) == 3


def test_a_renewed_bundle_takes_effect_at_the_next_call(site, certs, tmp_path):
    site.add_trigger("hook")
    site.deliver()
    site.bundle.write_text((make_certificates(tmp_path / "others") / "authority.crt").read_text())
    site.put()
    wait_until(lambda: site.receiver.refused_handshakes, "the receiver is no longer trusted")
    assert len(site.receiver.calls) == 1
    (tmp_path / "next.pem").write_text(site.bundle.read_text() + (certs / "authority.crt").read_text())
    (tmp_path / "next.pem").rename(site.bundle)
    wait_until(lambda: len(site.receiver.calls) == 2, "it is trusted again")


def test_a_receiver_that_serves_one_connection_at_a_time_gets_all_events(request, own_server, tmp_path, certs):
    site = Site(request, own_server, tmp_path, certs, Receiver(certs, http.server.HTTPServer))
    site.add_trigger("first")
    site.add_trigger("second")

    def both_were_called():
        site.put()  # so that no connection becomes idle
        return len({call.path for call in site.receiver.calls}) == 2

    # After a minute, the first connection would be replaced anyway.
    wait_until(both_were_called, "the second connection is served", WAKE_UP_DEADLINE_S)


def test_at_most_64_connections_are_kept(site):
    triggers = 66
    for number in range(triggers):
        site.add_trigger(f"hook{number}")
    for _ in range(2):
        site.deliver(triggers)
    assert len({call.connection for call in site.receiver.calls}) > triggers
