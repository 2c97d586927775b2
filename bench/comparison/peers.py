"""The servers that are compared: how each is installed, started, and asked whether it answers."""

import dataclasses
import http.client
import json
import pathlib
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Sequence

from comparison import shared
from comparison.process import Failed, Process

DYNALITE = shared.ROOT / "build/bench/node_modules/dynalite/cli.js"
ANSWER_TIMEOUT_S = 5.0
SETTLE_MAX_S, SETTLE_STEP_S, BUSY = 3.0, 0.1, 0.25  # of a core
JVM_WARM_UP_S = 5  # its compiler shares the cores with the load
NAMES = ["stator", "dynalite", "dynamodb-local", "dynoxide", "etcd", "redis"]
SYNCED, ON_DISK, IN_MEMORY = "synced before the response", "stored on disk without a sync", "kept in memory"


@dataclasses.dataclass(frozen=True)
class Peer:
    name: str
    title: str
    protocol: str  # dynamodb, etcd or redis
    keeps: str  # how it keeps a write: SYNCED, ON_DISK or IN_MEMORY
    install: Sequence[str]  # does nothing where it is installed; nothing at all: there is nothing to install
    command: Callable[[pathlib.Path, int], list[str]]  # folder of its data, port
    warm_up_s: int = 1  # for each kind of work


class Server:
    """A peer that runs, on a free port, with its data and its log in a folder that is kept."""

    def __init__(self, peer: Peer, folder: pathlib.Path, *more: str) -> None:
        """`more` goes to its command line."""
        self.peer = peer
        self.data = folder / "data"
        self.data.mkdir(parents=True, exist_ok=True)
        self.port = shared.free_port()
        self.process = Process([*peer.command(self.data, self.port), *more], folder / "log")
        try:
            self.start_seconds = self.process.wait_for(lambda: answers(self.port, peer.protocol))
        except BaseException:
            self.process.stop()
            raise

    def settle(self, seconds_max: float = SETTLE_MAX_S) -> None:
        """Until it has done what was asked of it before: requests whose client went away, say. Some work may go on for long."""
        end = time.monotonic() + seconds_max
        busy = 1.0
        while busy > BUSY and time.monotonic() < end:
            before = self.process.processor_seconds()
            time.sleep(SETTLE_STEP_S)
            busy = (self.process.processor_seconds() - before) / SETTLE_STEP_S

    def disk_bytes(self, files: str = "*") -> int:
        """What its data takes of the disk."""
        total = 0
        for path in self.data.rglob(files):
            try:
                total += path.stat().st_blocks * 512
            except FileNotFoundError:  # it was deleted just now
                continue
        return total

    def stop(self) -> None:
        self.process.stop()


def answers(port: int, protocol: str) -> bool:
    try:
        return redis_answers(port) if protocol == "redis" else http_answers(port, protocol)
    except (OSError, http.client.HTTPException):
        return False


def http_answers(port: int, protocol: str) -> bool:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=ANSWER_TIMEOUT_S)
    try:
        if protocol == "etcd":
            connection.request("POST", "/v3/kv/put", json.dumps({"key": "aGVsbG8=", "value": "aGVsbG8="}))
        else:
            connection.request("POST", "/", "{}", shared.headers_for("ListTables"))
        return connection.getresponse().status == 200
    finally:
        connection.close()


def redis_answers(port: int) -> bool:
    with socket.create_connection(("127.0.0.1", port), ANSWER_TIMEOUT_S) as connection:
        connection.sendall(b"PING\r\n")
        return connection.recv(5) == b"+PONG"


def program(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise Failed(f"{name} is not installed")
    return path


def dynalite(folder: pathlib.Path, port: int) -> list[str]:
    # createTableMs 0 makes tables usable at once.
    return [program("node"), str(DYNALITE), "--host", "127.0.0.1", "--port", str(port), "--path", str(folder),
            "--createTableMs", "0", "--deleteTableMs", "0"]  # fmt: skip


def dynamodb_local(_: pathlib.Path, port: int) -> list[str]:
    program("java")
    return shared.dynamodb_local_command(port)


def dynamodb_local_on_disk(folder: pathlib.Path, port: int) -> list[str]:
    return [*(word for word in dynamodb_local(folder, port) if word != "-inMemory"), "-dbPath", str(folder)]


def dynoxide(folder: pathlib.Path, port: int) -> list[str]:
    return [str(shared.ROOT / "build/dynoxide/bin/dynoxide"), "serve", "--port", str(port), "--db-path", str(folder / "items.db")]


def etcd_member(folder: pathlib.Path, port: int, number: int, peer_ports: Sequence[int]) -> list[str]:
    """The command of the member that the others reach at peer_ports[number]."""
    client_url, peer_url = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{peer_ports[number]}"
    members = ",".join(f"n{member}=http://127.0.0.1:{peer_port}" for member, peer_port in enumerate(peer_ports))
    # It keeps what was overwritten, and takes no more writes at 2 GB unless told.
    return [program("etcd"), "--name", f"n{number}", "--data-dir", str(folder), "--quota-backend-bytes", str(32 * 1024**3),
            "--listen-client-urls", client_url, "--advertise-client-urls", client_url,
            "--listen-peer-urls", peer_url, "--initial-advertise-peer-urls", peer_url,
            "--initial-cluster", members, "--initial-cluster-state", "new", "--log-level", "error"]  # fmt: skip


def etcd(folder: pathlib.Path, port: int) -> list[str]:
    return etcd_member(folder, port, 0, [shared.free_port()])


def redis(folder: pathlib.Path, port: int) -> list[str]:
    return [program("redis-server"), "--bind", "127.0.0.1", "--port", str(port), "--dir", str(folder),
            "--appendonly", "yes", "--appendfsync", "always", "--save", ""]  # fmt: skip


def known(binary: pathlib.Path, flags: Sequence[str] = ()) -> dict[str, Peer]:
    """By name. `binary` and `flags` are Stator's."""

    def stator(folder: pathlib.Path, port: int) -> list[str]:
        return [str(binary), "serve", "--port", str(port), "--admin-port", str(shared.free_port()), "--data-dir", str(folder), *flags]

    build = [] if binary.exists() else ["deploy/quickstart", "--build-only"]
    peers = [
        Peer("stator", "Stator", "dynamodb", SYNCED, build, stator),
        Peer("dynalite", "dynalite 4", "dynamodb", ON_DISK, ["bench/tools/dynalite"], dynalite),
        Peer("dynamodb-local", "DynamoDB Local", "dynamodb", IN_MEMORY, ["tests/tools/dynamodb_local"], dynamodb_local, JVM_WARM_UP_S),
        Peer("dynoxide", "Dynoxide", "dynamodb", SYNCED, ["bench/tools/dynoxide"], dynoxide),
        Peer("etcd", "etcd", "etcd", SYNCED, ["deploy/install", "bench"], etcd),
        Peer("redis", "Redis", "redis", SYNCED, ["deploy/install", "redis"], redis),
    ]
    return {peer.name: peer for peer in peers}


def in_memory(peer: Peer) -> Peer:
    """The same server without a disk. Takes Stator, Dynoxide, or DynamoDB Local on disk."""
    # The option that names a server's data on disk, and the words that replace it and its value.
    replacements = {"--data-dir": ["--in-memory"], "--db-path": [], "-dbPath": ["-inMemory"]}

    def command(folder: pathlib.Path, port: int) -> list[str]:
        words = peer.command(folder, port)
        at = next(place for place, word in enumerate(words) if word in replacements)
        return [*words[:at], *replacements[words[at]], *words[at + 2 :]]

    return dataclasses.replace(peer, keeps=IN_MEMORY, command=command)


def described(name: str) -> Peer:
    """For its title and how it keeps writes."""
    return known(shared.BINARY)[name]


def install(peer: Peer) -> None:
    """Raises Failed with the reason where that does not succeed."""
    if not peer.install:
        return
    done = subprocess.run(peer.install, cwd=shared.ROOT, text=True, capture_output=True, check=False)
    if done.returncode != 0:
        words = (done.stderr.strip() or done.stdout.strip() or f"exit code {done.returncode}").splitlines()
        raise Failed(f"{' '.join(peer.install)}: {words[-1]}")
