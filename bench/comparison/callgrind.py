"""Runs a server under valgrind's callgrind, and reads its counts. They hardly depend on what else the machine does."""

import collections
import contextlib
import dataclasses
import itertools
import pathlib
import re
import shutil
import socket
import subprocess
from collections.abc import Iterable, Sequence

from comparison import shared
from comparison.process import Failed, Process

TIMEOUT_S = 120.0
ALLOCATOR = re.compile(r"operator new|(malloc|calloc|realloc|aligned_alloc|posix_memalign)$")
CLOCK = re.compile(r"clock_gettime|gettimeofday|time_syscall")  # system calls only under valgrind, which hides the vDSO


@dataclasses.dataclass(frozen=True)
class Counts:
    instructions: int  # of all threads, without the kernel's
    allocations: int
    system_calls: int
    calls: collections.Counter[str]  # by the signature of the called function

    def calls_of(self, name: str) -> int:
        return sum(count for signature, count in self.calls.items() if signature.startswith(f"{name}("))


def read_profile(path: pathlib.Path) -> Counts:
    """Of a file in callgrind's format, written without compressed names."""
    fields: dict[str, str] = collections.defaultdict(str)  # the latest value of each
    calls: collections.Counter[str] = collections.Counter()
    allocations = system_calls = 0
    for previous, line in itertools.pairwise(path.read_text(errors="replace").splitlines()):
        if not (field := re.match(r"(\w+)[=:] *(.*)", line)):
            costs = line.split()  # the position, then the events
            if len(costs) > 2 and not previous.startswith("calls=") and not CLOCK.match(fields["fn"]):
                system_calls += int(costs[2])
            continue
        fields[field[1]] = field[2]
        if field[1] != "calls":
            continue
        count, callee, caller = int(field[2].split()[0]), fields["cfn"], fields["fn"]
        calls[callee] += count
        if ALLOCATOR.match(callee) and not ALLOCATOR.match(caller):
            allocations += count
    return Counts(int(fields["totals"].split()[0]), allocations, system_calls, calls)


def send_in_rounds(port: int, connections: int, rounds: Iterable[Sequence[str]]) -> None:
    """Sends a request on each connection, then reads from all, so that the server sees batches as it does under load."""
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT_S)) for _ in range(connections)]
        responses = [stack.enter_context(connection.makefile("rb")) for connection in sockets]
        for requests in rounds:
            for connection, request in zip(sockets, requests, strict=True):
                connection.sendall(request.encode())
            for response in responses:
                head = b""
                while (line := response.readline()).strip():
                    head += line
                length = re.search(rb"Content-Length: (\d+)", head)
                body = response.read(int(length[1])) if length else b""
                if not head.startswith(b"HTTP/1.1 200"):
                    raise Failed(f"a request was refused: {head + body!r}")


class CountedServer:
    """Counting starts with the first call of begin(), which makes the server's start quick."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, flags: Sequence[str] = ()) -> None:
        if not shutil.which("valgrind"):
            raise Failed("valgrind is missing: install the package of that name")
        folder.mkdir(exist_ok=True)
        self.port, self.admin_port = shared.free_port(), shared.free_port()
        self._folder = folder
        self._dumps = 0
        self.process = Process(
            ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--collect-systime=yes", "--compress-strings=no", "--fair-sched=yes",
             f"--callgrind-out-file={folder}/profile", str(binary), "serve", "--port", str(self.port),
             "--admin-port", str(self.admin_port), "--data-dir", str(folder / "data"), *flags],
            folder / "log",
        )  # fmt: skip

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def begin(self) -> None:
        self._command("instrumentation", "on")
        self._command("zero")

    def end(self) -> pathlib.Path:
        """Returns the profile of the time since begin()."""
        self._command("dump")
        self._dumps += 1
        return self._folder / f"profile.{self._dumps}"

    def _command(self, *words: str) -> None:
        subprocess.run(["vgdb", f"--pid={self.process.pid}", *words], check=True, capture_output=True, timeout=TIMEOUT_S)
