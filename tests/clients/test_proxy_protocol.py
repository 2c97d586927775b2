"""Servers take a client's address from the PROXY protocol, but only from the balancers in --trusted-proxies."""

import contextlib
import json
import socket
import ssl
import struct
from urllib.parse import urlsplit

import pytest
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from harness import commands, raw_http
from harness.access import Access, allow, audit_events, credentials
from harness.haproxy import HAPROXY, TRUSTS_HAPROXY, balancer
from harness.nodes import Place
from harness.owned import ended_after
from harness.regions import EAST, WEST, Region, pair
from harness.waiting import DEADLINE_S, wait_until

needs_haproxy = pytest.mark.skipif(
    not HAPROXY, reason="haproxy is not installed (deploy/install test)"
)
CLIENT, STRANGER, FAR = "127.0.0.7", "127.0.0.8", "203.0.113.9"
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"
TEXT = f"PROXY TCP4 {FAR} 10.0.0.1 4711 8000\r\n".encode()
ADDRESSES = socket.inet_aton(FAR) + bytes(8)


def binary(rest=ADDRESSES, command=0x21, protocol=0x11):
    return SIGNATURE + struct.pack("!BBH", command, protocol, len(rest)) + rest


def list_tables(port, source, *, header=(), inside=b"", ca=None, key=None, region=EAST):
    """Sends the parts of `header` first, and `inside` before the request. Returns None if there is no response."""
    request = AWSRequest(
        "POST", "http://127.0.0.1/", raw_http.headers_for("ListTables"), "{}"
    )
    if key:
        SigV4Auth(credentials(key), "dynamodb", region).add_auth(request)
    with contextlib.ExitStack() as stack:
        connection = stack.enter_context(
            socket.create_connection(("127.0.0.1", port), DEADLINE_S, (source, 0))
        )
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            for part in header:
                connection.sendall(part)
            if ca:
                context = ssl.create_default_context(cafile=ca)
                connection = stack.enter_context(
                    context.wrap_socket(connection, server_hostname="127.0.0.1")
                )
            connection.sendall(
                inside
                + raw_http.request_bytes("ListTables", {}, **dict(request.headers))
            )
            return raw_http.read_answer(connection)
        except ssl.SSLError, ConnectionError:
            return None


def logged_client(server, response):
    """The address in the request log's line for this response."""
    assert response.status == 200

    def find_line():
        lines = server.log_path.read_text().split("\n")[:-1]
        return next(
            (line for line in lines if response.headers["x-amzn-requestid"] in line),
            None,
        )

    return (
        wait_until(find_line, "the request is logged")
        .partition(" client=")[2]
        .split()[0]
        .strip('"')
    )


def is_refused(response):
    return response is None or response.status in (400, 505)


def only_from(address):
    return [
        allow(
            "dynamodb:ListTables",
            Condition={"IpAddress": {"aws:SourceIp": f"{address}/32"}},
        )
    ]


@pytest.fixture(params=["plain", "tls"])
def start(request, own_server, tmp_path):
    """Starts a server that logs all requests. Its `ca` is None without TLS."""
    flags, ca = ["--log-requests", "all"], None
    if request.param == "tls":
        assert (
            commands.run(
                "cluster", "certs", "--out", tmp_path / "certs", "--hosts", "127.0.0.1"
            ).returncode
            == 0
        )
        flags += [
            "--tls-cert",
            str(tmp_path / "certs/node.crt"),
            "--tls-key",
            str(tmp_path / "certs/node.key"),
        ]
        ca = tmp_path / "certs/authority.crt"
    return lambda *args, **options: own_server(
        args=[*flags, *args], ca=ca, watched=False, **options
    )


@contextlib.contextmanager
def haproxy_before(server):
    place = Place(None, port=server.port, admin_port=server.admin_port)
    with balancer([place], **({"NODES_USE_TLS": "1"} if server.ca else {})) as proxy:
        wait_until(
            lambda: ",L7OK," in proxy.ask("show stat -1 4 -1"), "a check has passed"
        )
        yield proxy.port


@needs_haproxy
def test_policies_and_logs_see_the_client_behind_haproxy(start, tmp_path):
    data = tmp_path / "data"
    server = start("--auth", "on", *TRUSTS_HAPROXY, data_dir=data)
    target = ["--data-dir", data, *(["--ca-bundle", server.ca] if server.ca else [])]
    key = json.loads(commands.run("user", "add", "alice", "-o", "json", *target).stdout)
    (tmp_path / "policy.json").write_text(
        json.dumps({"Version": "2012-10-17", "Statement": only_from(CLIENT)})
    )
    assert (
        commands.run(
            "policy", "put", "alice", "near", tmp_path / "policy.json", *target
        ).returncode
        == 0
    )
    with haproxy_before(server) as port:
        assert (
            logged_client(server, list_tables(port, CLIENT, ca=server.ca, key=key))
            == CLIENT
        )
        assert (
            list_tables(port, STRANGER, ca=server.ca, key=key).error_name()
            == "AccessDeniedException"
        )
        wait_until(
            lambda: audit_events(data, outcome="refused", source=STRANGER),
            "the refusal is audited",
        )
        for forged in (
            TEXT.replace(FAR.encode(), CLIENT.encode()),
            binary(socket.inet_aton(CLIENT) + bytes(8)),
        ):
            for where in {"header": [forged]}, {"inside": forged}:
                response = list_tables(port, STRANGER, ca=server.ca, key=key, **where)
                assert (
                    response is None
                    or response.body == b"The request cannot be read.\n"
                )
    assert "--trusted-proxies" not in server.log_path.read_text()


@needs_haproxy
def test_a_node_without_the_setting_names_the_remedy(start):
    server = start()
    with haproxy_before(server) as port:
        response = list_tables(port, CLIENT, ca=server.ca)
    assert (
        response is None
        if server.ca
        else "--trusted-proxies" in response.json()["message"]
    )
    wait_until(
        lambda: "add it to --trusted-proxies" in server.log_tail(),
        "the remedy is logged",
    )
    assert "source=127.0.0.1" in server.log_tail()


def test_only_a_named_balancer_is_believed(start):
    server = start("--trusted-proxies", "10.0.0.5,127.0.0.0/29")
    for header in TEXT, binary():
        assert (
            logged_client(
                server, list_tables(server.port, CLIENT, header=[header], ca=server.ca)
            )
            == FAR
        )
        assert is_refused(
            list_tables(server.port, STRANGER, header=[header], ca=server.ca)
        )
        assert is_refused(
            list_tables(server.admin_port, CLIENT, header=[header], ca=server.ca)
        )
    for source in CLIENT, STRANGER:
        assert (
            logged_client(server, list_tables(server.port, source, ca=server.ca))
            == source
        )


def test_headers_are_read_as_specified(start):
    server = start(*TRUSTS_HAPROXY)
    six = socket.inet_pton(socket.AF_INET6, "2001:db8::9") + bytes(20)
    valid = {
        TEXT: FAR,
        b"PROXY TCP6 2001:DB8:0::9 ::1 0 65535\r\n": "2001:db8::9",
        b"PROXY UNKNOWN\r\n": "127.0.0.1",
        b"PROXY UNKNOWN " + b"x" * 91 + b"\r\n": "127.0.0.1",
        binary(six, protocol=0x21): "2001:db8::9",
        binary(ADDRESSES + b"\x04" + struct.pack("!H", 2017) + bytes(2017)): FAR,
        binary(command=0x20): "127.0.0.1",
        binary(b"", protocol=0): "127.0.0.1",
    }
    for header, client in valid.items():
        for parts in [header], [bytes([byte]) for byte in header]:
            assert (
                logged_client(
                    server,
                    list_tables(server.port, "127.0.0.1", header=parts, ca=server.ca),
                )
                == client
            )
    changes = [
        (b"TCP4", b"TCP6"),
        (b"TCP4", b"UDP4"),
        (b".113.", b".013."),
        (b" 10.", b"\0 10."),
        (b" 4711", b"  4711"),
    ]
    changes += [
        (b"4711", b"04711"),
        (b"4711", b"65536"),
        (b" 8000", b""),
        (b"\r\n", b"\n"),
    ]
    invalid = [TEXT.replace(*change) for change in changes] + [
        b"PROXY \r\n",
        b"PROXY UNKNOWN " + b"x" * 92 + b"\r\n",
    ]
    invalid += [
        binary(command=0x11),
        binary(command=0x22),
        binary(protocol=0x41),
        binary(protocol=0x13),
    ]
    invalid += [
        binary(ADDRESSES[:-1]),
        binary(protocol=0x21),
        binary(ADDRESSES + bytes(2021)),
    ]
    for header in invalid:
        assert is_refused(
            list_tables(server.port, "127.0.0.1", header=[header], ca=server.ca)
        ), header
    wait_until(
        lambda: "header is invalid" in server.log_path.read_text(),
        "the cause is logged",
    )


def test_the_endpoint_of_a_local_cluster_passes_the_header_on(own_cluster):
    cluster = own_cluster(nodes=1, args=TRUSTS_HAPROXY)
    port = urlsplit(cluster.shared_endpoint()).port
    assert list_tables(port, "127.0.0.1", header=[binary()]).status == 200
    assert is_refused(list_tables(port, STRANGER, header=[binary()]))


def test_a_request_keeps_its_address_in_another_region(request):
    with ended_after(request) as made:
        made += [
            Region(
                name, args=["--auth", "on", "--forward-regions", "on", *TRUSTS_HAPROXY]
            )
            for name in (EAST, WEST)
        ]
        east, west = made
        for region in made:
            region.start()
        pair(east, west)
        key = Access(west).user("alice", only_from(FAR))
        assert (
            list_tables(
                east.port, "127.0.0.1", header=[binary()], key=key, region=WEST
            ).status
            == 200
        )
        assert (
            list_tables(east.port, "127.0.0.1", key=key, region=WEST).error_name()
            == "AccessDeniedException"
        )


@pytest.mark.parametrize(
    ("value", "remedy"),
    [
        ("lb.example.com", "as in 10.0.0.5"),
        ("10.0.0.0/33", "as in 10.0.0.5"),
        ("::/0", "name only"),
    ],
)
def test_the_setting_takes_only_addresses_of_balancers(value, remedy):
    done = commands.run(
        "serve",
        "--in-memory",
        "--port",
        "0",
        "--admin-port",
        "0",
        "--trusted-proxies",
        value,
    )
    assert done.returncode == 2 and remedy in done.stdout
