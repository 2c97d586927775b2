"""A server validates new certificates and tokens, keeps the previous ones while they are bad, and retries by itself."""

import json
import os
import pathlib
import select
import shutil
import signal
import socket
import ssl
import subprocess
import urllib.error
import urllib.request

import pytest
from harness import commands, tables
from harness.server import BINARY
from harness.waiting import DEADLINE_S, wait_until

PAIR = ("node.key", "node.crt")


def certify(folder, *words):
    done = commands.run("cluster", "certs", "--out", folder, *words)
    assert done.returncode == 0, done.stdout
    return done.stdout


def openssl(folder, words):
    return subprocess.check_output(["openssl", *words.split()], cwd=folder, text=True)


def expired_certificate(folder):
    openssl(folder, "req -new -key node.key -subj /CN=node -out request")
    return openssl(folder, "x509 -req -in request -CA authority.crt -CAkey authority.key -days 0")


def contents(folder, *names):
    return {name: (folder / name).read_text() for name in names}


def install(folder, files):
    """Replaces each file at once, or deletes it if its text is None."""
    for name, text in files.items():
        if text is None:
            (folder / name).unlink()
        else:
            (folder / "next").write_text(text)
            (folder / "next").rename(folder / name)


def problems(server, token="first"):
    url = f"https://127.0.0.1:{server.admin_port}/problems"
    request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"})
    with urllib.request.urlopen(request, timeout=DEADLINE_S, context=server.tls()) as response:
        return "\n".join(problem["text"] for problem in json.load(response)["problems"])


def shows(server, pem, name="localhost"):
    plain = socket.create_connection(("127.0.0.1", server.port), timeout=DEADLINE_S)
    with server.tls().wrap_socket(plain, server_hostname=name) as connection:
        return connection.getpeercert(binary_form=True) == ssl.PEM_cert_to_DER_cert(pem)


@pytest.fixture
def files(tmp_path):
    folder = tmp_path / "files"
    certify(folder, "--hosts", "db.example.com,192.0.2.1,2001:db8::1")
    install(folder, {"admin": "first", "metrics": "scraper", "key": "11" * 32})
    return folder


@pytest.fixture
def other(tmp_path):
    certify(tmp_path / "other")
    return tmp_path / "other"


@pytest.fixture
def server(own_server, files, tmp_path):
    flags = {"tls-cert": "node.crt", "tls-key": "node.key", "admin-token-file": "admin", "metrics-token-file": "metrics"}
    args = [f"--{flag}={files / name}" for flag, name in (flags | {"master-key": "key"}).items()]
    return own_server(args=args, ca=shutil.copy(files / "authority.crt", tmp_path), watched=False)


def test_a_bad_file_is_reported_and_the_previous_one_stays(server, files, other):
    certificate = (files / "node.crt").read_text()
    mistakes = [
        ({"node.crt": certificate[:100]}, "holds no certificate"),
        ({"node.key": None}, "tls-cert: cannot read"),
        ({"node.key": openssl(files, "genpkey -algorithm ed25519")}, "does not belong"),
        ({"node.crt": expired_certificate(files)}, "has expired"),
        (contents(other, "node.key"), "does not belong"),
        (contents(other, *PAIR), "is not accepted by authority.crt"),
        (contents(other, *PAIR, "authority.crt"), "is from another authority"),
        ({"admin": ""}, "holds no token"),
        ({"admin": "scraper"}, "holds the same token"),
        ({"key": "11" * 16}, "cannot reload master-key"),
        ({"key": "22" * 32}, "is missing, and is needed"),
    ]
    for wrong, reason in mistakes:
        right = contents(files, *wrong)
        install(files, wrong)
        wait_until(lambda reason=reason: reason in problems(server), reason, interval=0.1)
        assert shows(server, certificate), reason
        install(files, right)
    wait_until(lambda: not problems(server), "the problems end", interval=0.1)

    install(files, {"admin": "second"})
    wait_until(lambda: "the token was reloaded" in server.log_path.read_text(), "the new token is loaded")
    assert not problems(server, "second")
    with pytest.raises(urllib.error.HTTPError, match="401"):
        problems(server, "first")


def test_a_renewed_certificate_keeps_its_names(server, files):
    assert "previous certificate: db.example.com, 192.0.2.1, 2001:db8::1\n" in certify(files, "--hosts", "new.example.com")
    renewed = (files / "node.crt").read_text()
    wait_until(lambda: shows(server, renewed), "the new certificate is in use")
    assert all(shows(server, renewed, name) for name in ("db.example.com", "192.0.2.1", "2001:db8::1", "new.example.com"))
    install(files, {"node.crt": "damaged"})
    assert "its names were not kept" in certify(files)


def test_the_authority_is_changed_in_three_steps(server, files, other):
    both = (files / "authority.crt").read_text() + (other / "authority.crt").read_text()
    pathlib.Path(server.ca).write_text(both)
    for count, step in enumerate([{"authority.crt": both}, contents(other, *PAIR), contents(other, "authority.crt")], 1):
        install(files, step)
        wait_until(lambda count=count: server.log_path.read_text().count("certificate was reloaded") == count, f"step {count}")
    assert shows(server, (other / "node.crt").read_text())


def test_an_expired_certificate_is_replaced_together_with_its_authority(server, files, other):
    assert server.stop() == 0
    install(files, {"node.crt": expired_certificate(files)})
    server.launch()
    wait_until(lambda: server.log_path.read_text().count("serves the DynamoDB API") == 2, "the server has started")
    install(files, contents(other, *PAIR, "authority.crt"))
    wait_until(lambda: "certificate was reloaded" in server.log_path.read_text(), server.log_tail)


def test_sighup_stops_a_server_only_if_its_terminal_was_closed(tmp_path):
    window, terminal = os.openpty()
    command = ["env", "--default-signal=HUP", "setsid", "--ctty", BINARY, "serve", "--in-memory", "--port=0", "--admin-port=0"]
    process = subprocess.Popen(command, cwd=tmp_path, stdin=terminal, stdout=terminal, stderr=terminal)
    os.close(terminal)

    def read_until(text):
        shown = b""
        while text not in shown:
            assert select.select([window], [], [], DEADLINE_S)[0], shown
            shown += os.read(window, 4096)

    try:
        read_until(b"endpoint")
        process.send_signal(signal.SIGHUP)
        read_until(b"reloading certificates")
        os.close(window)
        assert process.wait(DEADLINE_S) == 0
    finally:
        process.kill()
        process.wait()


def test_nodes_reconnect_despite_a_certificate_of_another_authority(own_cluster, files, other):
    cluster = own_cluster(args=["--cluster-tls", "required", "--cluster-certs", files])

    def kinds(status):
        return [problem["kind"] for problem in status["problem_details"]]

    install(files, contents(other, *PAIR))
    cluster.wait_for(lambda status: kinds(status) == ["reload_failing"] * 3, "all nodes refuse it")
    assert "node 2 cannot reload cluster-certs" in cluster.run("status", "--check", code=1).stdout
    cluster.pause(3)
    url = f"http://127.0.0.1:{cluster.node(1)['admin_port']}/problems"
    wait_until(lambda: b"node_down" in urllib.request.urlopen(url, timeout=DEADLINE_S).read(), "the connections close")
    cluster.resume(3)
    cluster.wait_for(lambda status: kinds(status) == ["reload_failing"] * 3, "the node is connected again")
    tables.create(cluster.client(3, attempts=8))
    certify(files)
    cluster.wait_until_whole()
