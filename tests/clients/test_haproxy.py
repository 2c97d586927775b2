"""deploy/cluster/haproxy.cfg keeps every node that can serve, also by a name that only the hosts file knows."""

import csv
import re
import shutil
import socket
import struct
import subprocess
import types

import pytest
from harness import decoys, networks, raw_http, tables
from harness.haproxy import is_listening
from harness.nodes import Nodes, Place
from harness.owned import ended_after
from harness.server import ROOT, dynamodb_client
from harness.waiting import wait_until

own_network = decoys.own_network  # a fixture
HAPROXY = shutil.which("haproxy") or shutil.which("haproxy", path="/usr/sbin")
pytestmark = pytest.mark.skipif(not HAPROXY, reason="haproxy is not installed (deploy/install test)")


def configuration(nodes, listener, admin_socket):
    text = (ROOT / "deploy/cluster/haproxy.cfg").read_text()
    text = re.sub(r"  server .*\n", "", text).replace("bind :8000", f"bind fd@{listener.fileno()}")
    text = text.replace("maxconn 8000", f"maxconn 100\n  stats socket {admin_socket}").replace("inter 1s", "inter 100ms")
    text = text.replace("timeout connect 1s", "timeout connect 1s\n  timeout check 5s")
    return text + "".join(f"  server {n} localhost:{one.port} port {one.admin_port}\n" for n, one in enumerate(nodes.places, 1))


def ask(admin_socket, command):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(admin_socket))
        connection.sendall(command.encode() + b"\n")
        return connection.makefile().read()


def passes(nodes, number, probe):
    return raw_http.request(nodes.places[number - 1].admin_port, "GET", probe, None, {}).status == 200


def test_all_three_survivors_of_five_stay(request, tmp_path):
    admin_socket, file = tmp_path / "admin", tmp_path / "haproxy.cfg"

    def states():
        return {row["svname"]: row["status"] for row in csv.DictReader(ask(admin_socket, "show stat -1 4 -1").splitlines())}

    with ended_after(request) as made, socket.create_server(("127.0.0.1", 0)) as listener:
        nodes = Nodes([Place(tmp_path / f"node-{number}") for number in range(1, 6)])
        made.append(nodes)
        nodes.start()
        table = tables.create(nodes.client())
        wait_until(lambda: all(passes(nodes, number, "/caught-up") for number in nodes.numbers), "all nodes have caught up")
        last, *dead = nodes.says(1)["tables"][0]["partitions"][0]["replicas"]
        nodes.kill(*dead)
        wait_until(lambda: not passes(nodes, last, "/readyz"), "the partition has lost its leader")
        file.write_text(configuration(nodes, listener, admin_socket))
        with subprocess.Popen([HAPROXY, "-f", file], pass_fds=[listener.fileno()], env={}) as haproxy:
            try:
                wait_until(lambda: is_listening(admin_socket), "HAProxy runs")
                wanted = {str(number): "DOWN" if number in dead else "UP" for number in nodes.numbers}
                wait_until(lambda: states() == wanted, "HAProxy has checked all nodes")
                assert "Resolvers section system" not in ask(admin_socket, "show resolvers")
                client = dynamodb_client(f"http://127.0.0.1:{listener.getsockname()[1]}", attempts=8)
                assert client.list_tables()["TableNames"] == [table]
            finally:
                haproxy.kill()


@pytest.mark.skipif(networks.why_not() is not None, reason=str(networks.why_not()))
@pytest.mark.parametrize("resets", [True, False])
def test_an_abandoned_request_is_not_delivered_after_an_outage(own_network, own_server, tmp_path, resets):
    def unacknowledged():
        return sum(int(line.split()[2]) for line in networks.run("ss", "-Htn", f"dport = {node.port}").splitlines())

    node, file = own_server(watched=False), tmp_path / "haproxy.cfg"
    with socket.create_server(("127.0.0.1", 0)) as listener:
        file.write_text(configuration(types.SimpleNamespace(places=[node]), listener, tmp_path / "admin"))
        with subprocess.Popen([HAPROXY, "-f", file], pass_fds=[listener.fileno()], env={}) as haproxy:
            try:
                with socket.create_connection(listener.getsockname()) as client:
                    client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
                    client.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
                    assert client.recv(65536)
                    rule = f"type filter hook input priority 0; tcp dport {node.port} drop;"
                    networks.run("nft", f"table inet outage {{ chain in {{ {rule} }}; }}")
                    client.sendall(b"a request")
                    wait_until(unacknowledged, "HAProxy has sent the request")
                wait_until(lambda: not unacknowledged(), "HAProxy has withdrawn the request")
            finally:
                haproxy.kill()
