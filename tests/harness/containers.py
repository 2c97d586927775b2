"""Runs the command of a container without an engine: in a namespace of harness.networks, with mounts of its own and a name
server of the test's. The programs are this machine's, and run as root."""

import os
import pathlib
import re
import shlex
import socket
import subprocess
import threading
from collections.abc import Mapping, Sequence

from harness.networks import TEST, Network
from harness.server import BINARY, ROOT

DOCKERFILE = (ROOT / "deploy/Dockerfile").read_text().replace("\\\n", "")
# Empty file systems hide this machine's, so that mount points can be made there.
MOUNT_ROOTS = ("/run", "/var/lib")


def instruction(name: str) -> str:
    """The arguments of the Dockerfile's last instruction of that name."""
    return str(re.findall(rf"^{name} (.*)$", DOCKERFILE, re.MULTILINE)[-1])


def image_environment() -> dict[str, str]:
    return dict(word.split("=", 1) for word in instruction("ENV").split())


class Containers:
    """Host N of the network has the names that `names` maps to N."""

    def __init__(self, network: Network, folder: pathlib.Path, names: Mapping[str, int]) -> None:
        self.network = network
        self.folder = folder
        self.addresses = {name: network.host(number) for name, number in names.items()}
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        (folder / "bin").mkdir(parents=True)
        (folder / "bin/stator").symlink_to(pathlib.Path(BINARY).resolve())
        (folder / "resolv.conf").write_text(f"nameserver {network.host(TEST)}\n")
        self.name_server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.name_server.bind((network.host(TEST), 53))
        self.name_server.settimeout(0.1)
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self._answer_names)
        self.thread.start()

    def _answer_names(self) -> None:
        """RFC 1035, for one question about an IPv4 address."""
        while not self.ending.is_set():
            try:
                query, client = self.name_server.recvfrom(512)
            except TimeoutError:
                continue
            at, labels = 12, []
            while query[at]:
                labels.append(query[at + 1 : at + 1 + query[at]].decode())
                at += 1 + query[at]
            address = self.addresses.get(".".join(labels).lower())
            wanted = query[at + 1 : at + 3] == b"\0\1"
            answer = b"\xc0\x0c\0\1\0\1\0\0\0\1\0\4" + socket.inet_aton(address) if address and wanted else b""
            head = query[:2] + bytes([0x85, 0x80 if address else 0x83, 0, 1, 0, bool(answer), 0, 0, 0, 0])
            self.name_server.sendto(head + query[12 : at + 5] + answer, client)

    def start(
        self, name: str, host: int, command: Sequence[str], environment: Mapping[str, str], mounts: Mapping[str, pathlib.Path]
    ) -> subprocess.Popen[bytes]:
        """`mounts`: by the path in the container. One outside MOUNT_ROOTS becomes the working directory."""
        steps = [["mount", "--bind", str(self.folder / "resolv.conf"), "/etc/resolv.conf"]]
        steps += [["mount", "-t", "tmpfs", "none", root] for root in MOUNT_ROOTS]
        directory = self.folder
        for target, source in mounts.items():
            if not target.startswith(MOUNT_ROOTS):
                directory = source
                continue
            steps += [["mkdir", "-p", target]] if source.is_dir() else [["install", "-D", "/dev/null", target]]
            steps += [["mount", "--bind", str(source), target]]
        script = " && ".join([*map(shlex.join, steps), 'exec "$@"'])
        with open(self.folder / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(
                [*self.network.within(host), "unshare", "--mount", "sh", "-c", script, "sh", *command],
                env={"PATH": f"{self.folder / 'bin'}:{os.environ['PATH']}:/usr/sbin", **environment},
                cwd=directory, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT,
            )
        return self.processes[name]

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text()

    def end(self) -> None:
        for name, process in self.processes.items():
            process.kill()
            process.wait()
            print(f"--- {name}\n{self.log(name)[-2000:]}")  # pytest shows it if the test failed
        self.ending.set()
        self.thread.join()
        self.name_server.close()
