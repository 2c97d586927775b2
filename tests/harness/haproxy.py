"""Runs deploy/cluster/haproxy.cfg on loopback, with other addresses and nothing else changed but the limit on connections."""

import contextlib
import csv
import dataclasses
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

from harness.nodes import Place
from harness.server import ROOT
from harness.waiting import wait_until

HAPROXY = shutil.which("haproxy") or shutil.which("haproxy", path="/usr/sbin")
TRUSTS_HAPROXY = ["--trusted-proxies", "127.0.0.1"]  # for nodes on loopback


@dataclasses.dataclass
class Balancer:
    port: int
    admin_socket: pathlib.Path

    def ask(self, command: str) -> str:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self.admin_socket))
            connection.sendall(command.encode() + b"\n")
            return connection.makefile().read()

    def states(self) -> dict[int, str]:
        """By node: UP, NOLB or DOWN, followed by a count while it changes."""
        return {
            int(row["svname"]): row["status"]
            for row in csv.DictReader(self.ask("show stat -1 4 -1").splitlines())
        }

    def count_downs(self) -> dict[int, int]:
        """How often each node has been marked down."""
        return {
            int(row["svname"]): int(row["chkdown"])
            for row in csv.DictReader(self.ask("show stat -1 4 -1").splitlines())
        }

    def wait_for(self, state: str, *numbers: int) -> None:
        wait_until(
            lambda: all(self.states()[number] == state for number in numbers),
            f"HAProxy shows {numbers} as {state}",
        )


def is_listening(path: pathlib.Path) -> bool:
    with socket.socket(socket.AF_UNIX) as connection:
        return connection.connect_ex(str(path)) == 0


@contextlib.contextmanager
def balancer(places: Sequence[Place], **environment: str) -> Iterator[Balancer]:
    assert HAPROXY, "haproxy is not installed (deploy/install test)"
    with (
        tempfile.TemporaryDirectory() as folder,
        socket.create_server(("127.0.0.1", 0)) as listener,
    ):
        admin_socket, file = (
            pathlib.Path(folder, "admin"),
            pathlib.Path(folder, "haproxy.cfg"),
        )
        text = re.sub(
            r"  server .*\n", "", (ROOT / "deploy/cluster/haproxy.cfg").read_text()
        )
        text = re.sub(r"(?m)^  bind .*", f"  bind fd@{listener.fileno()}", text)
        text = text.replace(
            "maxconn 8000", f"maxconn 200\n  stats socket {admin_socket}"
        )
        servers = [
            f"  server {number} {one.host}:{one.port} port {one.admin_port}\n"
            for number, one in enumerate(places, 1)
        ]
        file.write_text(text + "".join(servers))
        with subprocess.Popen(
            [HAPROXY, "-f", file],
            pass_fds=[listener.fileno()],
            env=environment,
            stderr=subprocess.DEVNULL,
        ) as process:
            try:
                wait_until(lambda: is_listening(admin_socket), "HAProxy runs")
                yield Balancer(listener.getsockname()[1], admin_socket)
            finally:
                process.kill()
