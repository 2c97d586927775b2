"""HTTPS on the API and the admin port: clients with the authority's certificate, `stator`'s own commands, and those who come without."""

import json
import os
import socket
import ssl
import subprocess
import time
import urllib.error
import urllib.request

import pytest
from harness import raw_http, tables
from harness.server import BINARY, Server
from harness.waiting import DEADLINE_S, wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
TOKEN = "let-me-in"


def make_certificates(folder):
    subprocess.run([BINARY, "cluster", "certs", "--out", folder], check=True, capture_output=True)


@pytest.fixture(scope="module")
def certs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("certs")
    make_certificates(folder)
    (folder / "token").write_text(TOKEN + "\n")
    return folder


@pytest.fixture(scope="module")
def server(certs):
    files = ["--tls-cert", certs / "node.crt", "--tls-key", certs / "node.key", "--admin-token-file", certs / "token"]
    started = Server(args=[str(word) for word in files], ca=certs / "authority.crt")
    started.start()
    yield started
    started.end()


@pytest.fixture
def client(server):
    return server.client()


def stator(*words, **options):
    return subprocess.run([BINARY, *[str(word) for word in words]], capture_output=True, text=True, timeout=60, check=False, **options)


def test_an_sdk_with_the_authority(client):
    with tables.temporary(client) as name:
        large = "x" * 300_000  # over many of TLS's records
        for number in range(20):
            client.put_item(TableName=name, Item={"pk": {"S": str(number)}, "v": {"S": large}})
        assert client.get_item(TableName=name, Key={"pk": {"S": "7"}})["Item"]["v"]["S"] == large
        assert sum(page["Count"] for page in client.get_paginator("scan").paginate(TableName=name)) == 20


def test_a_connection_is_kept(server):
    plain = socket.create_connection(("127.0.0.1", server.port), timeout=DEADLINE_S)
    with server.tls().wrap_socket(plain, server_hostname="127.0.0.1") as connection:
        assert connection.version() == "TLSv1.3"
        for _ in range(3):
            connection.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            assert connection.recv(65536).startswith(b"HTTP/1.1 200")


def test_plain_http_is_told_what_to_do(server):
    with pytest.raises(urllib.error.HTTPError) as refused:
        urllib.request.urlopen(f"http://127.0.0.1:{server.port}/", timeout=DEADLINE_S)
    assert refused.value.code == 400
    assert "https://" in json.load(refused.value)["message"]


@pytest.mark.parametrize(("version", "ciphers"), [
    (ssl.TLSVersion.TLSv1, "ALL:@SECLEVEL=0"),
    (ssl.TLSVersion.TLSv1_1, "ALL:@SECLEVEL=0"),
    (ssl.TLSVersion.TLSv1_2, "AES128-SHA:AES256-GCM-SHA384:@SECLEVEL=0"),  # without forward secrecy
    (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES128-SHA256:@SECLEVEL=0"),  # CBC
])
def test_what_is_weak_is_refused(server, version, ciphers):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_ciphers(ciphers)
    context.minimum_version = context.maximum_version = version
    with socket.create_connection(("127.0.0.1", server.port), timeout=DEADLINE_S) as plain, pytest.raises((ssl.SSLError, ConnectionError)):
        context.wrap_socket(plain)


def test_slow_handshakes_hold_up_nobody(server, client):
    idle = [socket.create_connection(("127.0.0.1", server.port), timeout=DEADLINE_S) for _ in range(100)]
    client.list_tables()
    assert all(map(raw_http.is_waiting, idle)), "the server did not have to give up on them first"
    for one in idle:
        one.close()


def test_a_new_certificate_is_shown_without_a_restart(server, certs):
    def shown():
        plain = socket.create_connection(("127.0.0.1", server.port), timeout=DEADLINE_S)
        with server.tls().wrap_socket(plain, server_hostname="localhost") as connection:
            return connection.getpeercert()["serialNumber"]

    before = shown()
    (certs / "node.crt").write_text("half of it")
    time.sleep(1.1)  # it looks once a second
    assert shown() == before, "what cannot be used is not taken"
    make_certificates(certs)
    wait_until(lambda: shown() != before, "the new certificate is shown")


def test_commands_of_ours(server, client, certs):
    with tables.temporary(client, StreamSpecification=STREAM) as name:
        client.put_item(TableName=name, Item={"pk": {"S": "a"}})
        words = ["sql", "--endpoint", server.endpoint, "-o", "json", f'SELECT * FROM "{name}"']
        assert "certificate" in stator(*words).stderr
        assert '"pk"' in stator(*words, "--ca-bundle", certs / "authority.crt").stdout
        trusting = {**os.environ, "AWS_CA_BUNDLE": str(certs / "authority.crt")}
        tail = ["stream", "tail", name, "--from", "trim_horizon", "--endpoint", server.endpoint]
        with subprocess.Popen([BINARY, *tail], stdout=subprocess.PIPE, text=True, env=trusting) as process:
            assert json.loads(process.stdout.readline())["dynamodb"]["Keys"]["pk"]["S"] == "a"
            client.put_item(TableName=name, Item={"pk": {"S": "b"}})
            assert json.loads(process.stdout.readline())["dynamodb"]["Keys"]["pk"]["S"] == "b"
            process.kill()


def test_the_admin_port_asks_for_its_token(server):
    def status(path, **headers):
        request = urllib.request.Request(f"https://127.0.0.1:{server.admin_port}{path}", headers=headers)
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE_S, context=server.tls()) as response:
                return response.status
        except urllib.error.HTTPError as error:
            return error.code

    assert status("/livez") == status("/readyz") == 200
    assert status("/metrics") == status("/cluster") == status("/jobs") == status("/requests") == 401
    assert status("/metrics", Authorization="Bearer let-me-i") == 401
    assert status("/metrics", Authorization=f"Bearer {TOKEN}") == 200


@pytest.mark.parametrize(("words", "why"), [
    (["--tls-cert", "/none.crt"], "cannot read /none.crt"),
    (["--tls-cert", "{certs}/node.crt"], "no key in PEM"),
    (["--tls-cert", "{certs}/node.crt", "--tls-key", "{certs}/authority.key"], "does not belong to the certificate"),
    (["--tls-key", "{certs}/node.key"], "needs tls-cert"),
    (["--admin-token-file", "/none"], "cannot read /none"),
])
def test_wrong_files_are_named(certs, words, why):
    done = stator("serve", "--in-memory", "--port", "0", "--admin-port", "0", *[word.format(certs=certs) for word in words])
    assert done.returncode != 0
    assert why in done.stderr
    assert done.stderr.count("\n") == 1
