"""For tests of which server a command calls: servers that only record their calls, and data folders in any state."""

import contextlib
import fcntl
import http.server
import os
import socket
import subprocess
import threading

import pytest

from harness.mock_http import MockHttpServer
from harness.networks import steady_network
from harness.server import BINARY

CLEAN = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
LOCKED, DANGLING, LOOP = "locked", "dangling", "loop"


@pytest.fixture
def stator(tmp_path):
    def run(*words, code=0, cwd=tmp_path, **variables):
        environment = CLEAN | {"HOME": str(tmp_path)} | variables
        done = subprocess.run(
            [BINARY, *map(str, words)], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=120, check=False,
            cwd=cwd, env=environment,
        )
        assert done.returncode == code, f"{words}: {done.stdout}{done.stderr}"
        return done

    return run


class Recorder(http.server.BaseHTTPRequestHandler):
    """Plays both ports of a server, notes the server's name for each call, and refuses it."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        is_discovery = self.command == "GET" and self.path in ("/", "/instance")
        if not is_discovery or self.server.notes_discovery:
            self.server.calls.append(self.server.name)
        refusal = b'{"__type":"%s","message":"refused"}' % self.server.error
        body = b'{"instance":"%d"}\n' % self.server.instance if is_discovery else refusal
        self.send_response(200 if is_discovery else 400)
        self.send_header("x-stator-admin", f"{self.server.admin_port} {self.server.instance}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Ipv6Server(MockHttpServer):
    address_family = socket.AF_INET6


@contextlib.contextmanager
def recorder(name, calls, folder=None, port=0, admin_port=None, notes_discovery=False, error=b"Refused", ipv6=False, instance=1):
    """Yields its URL. With `folder`, that looks like the data folder of this running server."""
    with contextlib.ExitStack() as stack:
        server = Ipv6Server(("::1", port), Recorder) if ipv6 else MockHttpServer(("127.0.0.1", port), Recorder)
        stack.enter_context(server)
        server.name, server.calls, server.error, server.instance = name, calls, error, instance
        server.admin_port, server.notes_discovery = admin_port or server.server_port, notes_discovery
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        url = f"http://{'[::1]' if ipv6 else '127.0.0.1'}:{server.server_port}"
        if folder:
            folder.mkdir()
            (folder / "admin.url").write_text(url + "\n")
            (folder / "api.url").write_text(f"{url}\n{instance}\n{folder.stat().st_dev}:{folder.stat().st_ino}\n")
            fcntl.lockf(stack.enter_context((folder / "LOCK").open("w")), fcntl.LOCK_EX)
        yield url


@pytest.fixture
def own_network():
    outside = os.readlink("/proc/thread-self/ns/net")
    with steady_network():
        if os.readlink("/proc/thread-self/ns/net") == outside:
            pytest.skip("the default ports need a network of the test's own")
        yield


def make_entry(path, content, locks):
    if isinstance(content, dict):
        path.mkdir()
        for name, inner in content.items():
            make_entry(path / name, inner, locks)
    elif content == LOCKED:
        fcntl.lockf(locks.enter_context(path.open("w")), fcntl.LOCK_EX)
    elif content in (DANGLING, LOOP):
        path.symlink_to(path.name if content == LOOP else "missing")
    else:
        path.write_text(content.replace("IDENTITY", f"{path.parent.stat().st_dev}:{path.parent.stat().st_ino}"))
