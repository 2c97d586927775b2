"""How clients' connections leave silent and stopping nodes, spread over a cluster, and make room for each other."""

import contextlib
import json
import os
import signal
import time
from urllib.parse import urlsplit

import pytest
from harness import commands, raw_http, tables
from harness.haproxy import HAPROXY, TRUSTS_HAPROXY, balancer
from harness.nodes import Place
from harness.ports import free_ports
from harness.server import BINARY
from harness.waiting import wait_until

PING = b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
needs_haproxy = pytest.mark.skipif(
    not HAPROXY, reason="haproxy is not installed (deploy/install test)"
)


def get(port, path):
    return raw_http.request(port, "GET", path, None, {})


def ping(connection):
    connection.sendall(PING)
    return raw_http.read_answer(connection)


def closes(response):
    assert response.status == 200
    return response.headers.get("connection") == "close"


def connection_to(stack, port, node):
    """One that the balancer at `port` has given to this node."""

    def attempt():
        connection = stack.enter_context(raw_http.connect(port))
        return (
            ping(connection).headers["x-stator-admin"].split()[0]
            == str(node["admin_port"])
            and connection
        )

    return wait_until(attempt, "a connection reaches the node")


def haproxy_for(stack, cluster):
    nodes = [cluster.node(number) for number in cluster.numbers]
    proxy = stack.enter_context(
        balancer(
            [
                Place(None, port=one["port"], admin_port=one["admin_port"])
                for one in nodes
            ]
        )
    )
    proxy.wait_for("UP", *cluster.numbers)
    return proxy


@pytest.fixture
def stack():
    with contextlib.ExitStack() as opened:
        yield opened


@pytest.mark.parametrize(
    "front", ["endpoint", pytest.param("haproxy", marks=needs_haproxy)]
)
def test_only_the_connections_of_a_silent_node_end(own_cluster, stack, front):
    cluster = own_cluster(args=TRUSTS_HAPROXY)
    table = tables.create(cluster.client())
    port = (
        haproxy_for(stack, cluster).port
        if front == "haproxy"
        else urlsplit(cluster.shared_endpoint()).port
    )
    healthy, waiting, idle = (
        connection_to(stack, port, cluster.node(number)) for number in (1, 2, 2)
    )
    cluster.pause(2)
    waiting.sendall(
        raw_http.request_bytes(
            "PutItem", {"TableName": table, "Item": {"pk": {"S": "late"}}}
        )
    )
    time.sleep(
        1.1
    )  # a node still serves a request that is less than a second old, even if its client has closed
    assert raw_http.read_answer(waiting) is None
    assert raw_http.read_answer(idle) is None
    assert ping(healthy) is not None  # the status is 503 whenever node 3 stalls too
    cluster.resume(2)
    cluster.wait_until_whole()
    assert (
        tables.scan_all(cluster.client(2, attempts=5), table, ConsistentRead=True) == []
    )


@needs_haproxy
@pytest.mark.parametrize("how", ["sigterm", "drain"])
def test_a_leaving_node_fails_readiness_and_ends_its_connections_itself(
    own_cluster, stack, how
):
    cluster = own_cluster(args=["--drain-delay", "300", *TRUSTS_HAPROXY])
    cluster.wait_until_whole()
    proxy, node = haproxy_for(stack, cluster), cluster.node(3)
    connection = connection_to(stack, proxy.port, node)
    if how == "drain":
        cluster.run("drain", "3")
    else:
        os.kill(node["pid"], signal.SIGTERM)
    proxy.wait_for("NOLB", 3)
    assert closes(ping(connection))
    ready = (
        200 if how == "drain" else 503
    )  # released scripts wait for it before they undrain
    expected = [[503, 503, 503, 200], [ready, ready, 503, 200]]

    def probes():
        paths = "/readyz", "/readyz?verbose", "/routable", "/livez"
        return [
            [get(node[port], path).status for path in paths]
            for port in ("port", "admin_port")
        ]

    # A node that has handed over a leadership is not ready until it knows the new leader.
    wait_until(
        lambda: probes() == expected,
        lambda: f"the probes give {expected}, not {probes()}",
    )
    wait_until(lambda: get(node["port"], "/ping").status == 200, "the node is healthy")


def test_a_node_without_a_cluster_is_not_ready_on_its_api_port(own_server, tmp_path):
    server = own_server(
        data_dir=tmp_path / "data",
        args=["--node-id", "1", "--cluster-addr", f"127.0.0.1:{free_ports(1)[0]}"],
    )
    for path in (
        "/readyz",
        "/readyz/",
        "/routable",
        "/routable?leaving=404",
        "/caught-up",
    ):
        assert get(server.port, path).status == 503, path
    for path in "/", "/ping", "/livez":
        assert get(server.port, path).status == 200, path


def test_an_old_connection_ends_with_a_response_that_says_so(own_server, stack):
    aging, lasting = (own_server(args=["--connection-age", age]).port for age in "10")
    old, pipelining, kept = (
        stack.enter_context(raw_http.connect(port)) for port in (aging, aging, lasting)
    )
    time.sleep(1)
    wait_until(lambda: closes(ping(old)), "the server asks the client to reconnect")
    assert old.recv(1) == b""
    assert not closes(ping(kept))
    pipelining.sendall(PING * 200 + PING.replace(b"Host", b"Connection: close\r\nHost"))
    assert pipelining.makefile("rb").read().count(b"HTTP/1.1 200") == 201


@pytest.fixture
def limited(tmp_path):
    """A server's command that leaves it room for 100 connections."""
    script = tmp_path / "stator"
    script.write_text(f'#!/bin/sh\nulimit -n 400\nexec "{BINARY}" "$@"\n')
    script.chmod(0o755)
    return script


def test_connections_without_a_handshake_lock_nobody_out(
    own_server, stack, limited, tmp_path
):
    certs = tmp_path / "certs"
    assert commands.run("cluster", "certs", "--out", certs).returncode == 0
    flags = [
        "--tls-cert",
        str(certs / "node.crt"),
        "--tls-key",
        str(certs / "node.key"),
    ]
    server = own_server(binary=limited, args=flags, ca=certs / "authority.crt")
    for _ in range(150):
        stack.enter_context(raw_http.connect(server.port))
    assert server.client().list_tables()["TableNames"] == []


@pytest.mark.parametrize("threads", ["1", "3"])
def test_leaked_connections_make_room_oldest_first_and_are_reported(
    own_server, stack, limited, threads
):
    server = own_server(binary=limited, args=["--http-threads", threads])

    def problems():
        return [
            one["text"]
            for one in json.loads(get(server.admin_port, "/problems").body)["problems"]
        ]

    def connect():
        connection = stack.enter_context(raw_http.connect(server.port))
        assert ping(connection).status == 200
        return connection

    leaked = [connect() for _ in range(100)]
    time.sleep(1.1)
    ping(leaked[0])
    leaked[1].sendall(PING[:10])
    ping(leaked[4])  # on the same thread, which has then read those bytes
    for _ in range(4):
        connect()
    assert [
        number for number, one in enumerate(leaked) if not raw_http.is_waiting(one)
    ] == [2, 3, 5, 6]
    assert problems() == [
        "node 1 has 100 of at most 100 client connections, 100 of them from 127.0.0.1"
    ]
    stack.close()
    wait_until(lambda: not problems(), "the problem ends with the leak")


def test_only_problems_of_the_nodes_hold_up_a_restart(own_cluster):
    cluster = own_cluster()
    os.kill(cluster.state()["endpoint"]["pid"], signal.SIGKILL)

    def only_the_endpoint_is_missing(status):
        return [one["blocks_restarts"] for one in status["problem_details"]] == [False]

    cluster.wait_for(only_the_endpoint_is_missing, "the endpoint is the only problem")
    cluster.run("status", "--check", code=1)
    wait_until(
        lambda: cluster.run("status", "--check-restart", code=None).returncode == 0,
        "a restart is allowed without the endpoint",
    )
    cluster.kill(2)
    cluster.run("status", "--check-restart", code=1)
