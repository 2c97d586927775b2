"""Counts the instructions, allocations and system calls of one PutItem and one GetItem in a single process, under valgrind.

    deploy/python bench/request_cost.py [--binary build/release/stator] [--profiles FOLDER]

Counts hardly depend on what else the machine does, so they show changes that are too small for a timing. Each is the difference
between a long run and a short one, over the difference in requests. Instructions are those of all threads, without the kernel's.
"""

import argparse
import collections
import contextlib
import dataclasses
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

from comparison import data, shared, work
from comparison.process import Failed, Process

CONNECTIONS = 32
SIZES = (100, 1000)
SHORT_RUN, LONG_RUN = 8, 72  # requests on each connection
KEYS = CONNECTIONS * LONG_RUN
TIMEOUT_S = 120.0
ALLOCATOR = re.compile(r"operator new|(malloc|calloc|realloc|aligned_alloc|posix_memalign)$")
CLOCK = re.compile(r"clock_gettime|gettimeofday|time_syscall")  # system calls only under valgrind, which hides the vDSO


@dataclasses.dataclass(frozen=True)
class Counts:
    instructions: int
    allocations: int
    system_calls: int


def read_profile(path: pathlib.Path) -> Counts:
    """Of a file in callgrind's format, written without compressed names."""
    fields: dict[str, str] = collections.defaultdict(str)  # the latest value of each
    allocations = clock_reads = 0
    for line in path.read_text(errors="replace").splitlines():
        if not (field := re.match(r"(\w+)[=:] *(.*)", line)):
            continue
        fields[field[1]] = field[2]
        if field[1] != "calls":
            continue
        calls, callee, caller = int(field[2].split()[0]), fields["cfn"], fields["fn"]
        if ALLOCATOR.match(callee) and not ALLOCATOR.match(caller):
            allocations += calls
        if CLOCK.match(callee):
            clock_reads += calls
    totals = dict(zip(fields["events"].split(), map(int, fields["totals"].split()), strict=False))
    return Counts(totals["Ir"], allocations, totals["sysCount"] - clock_reads)


def send_requests(port: int, template: work.Template, rounds: int) -> None:
    """Sends on all connections, then reads from all, so that the server sees batches as it does under load."""
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_connection(("127.0.0.1", port), TIMEOUT_S)) for _ in range(CONNECTIONS)]
        answers = [stack.enter_context(connection.makefile("rb")) for connection in sockets]
        for first in range(0, rounds * CONNECTIONS, CONNECTIONS):
            # Each run writes other values, since a put that changes nothing costs less.
            requests = [work.filled_in(template.text(port), (first + number) * 7919 % KEYS, rounds).encode() for number in range(CONNECTIONS)]
            for connection, request in zip(sockets, requests, strict=True):
                connection.sendall(request)
            for answer in answers:
                head = b""
                while (line := answer.readline()).strip():
                    head += line
                length = re.search(rb"Content-Length: (\d+)", head)
                body = answer.read(int(length[1])) if length else b""
                if not head.startswith(b"HTTP/1.1 200"):
                    raise Failed(f"{template.operation} was refused: {head + body!r}")


class CountedServer:
    """A server under callgrind. Counting starts with the first measurement, which makes the start quick."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path) -> None:
        self.port = shared.free_port()
        self._folder = folder
        self._dumps = 0
        self.process = Process(
            ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--collect-systime=yes", "--compress-strings=no",
             f"--callgrind-out-file={folder}/profile", str(binary), "serve", "--port", str(self.port),
             "--admin-port", str(shared.free_port()), "--data-dir", str(folder / "data")],
            folder / "log",
        )  # fmt: skip

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def profile(self, template: work.Template, rounds: int) -> pathlib.Path:
        self._command("instrumentation", "on")
        self._command("zero")
        send_requests(self.port, template, rounds)
        self._command("dump")
        self._dumps += 1
        return self._folder / f"profile.{self._dumps}"

    def _command(self, *words: str) -> None:
        subprocess.run(["vgdb", f"--pid={self.process.pid}", *words], check=True, capture_output=True, timeout=TIMEOUT_S)


def measure(server: CountedServer, profiles: pathlib.Path | None) -> None:
    print("| request | instructions | allocations | system calls |\n|---|---|---|---|")
    requests = (LONG_RUN - SHORT_RUN) * CONNECTIONS
    caller = data.Caller(server.port)
    for size in SIZES:
        data.create(caller, work.table(size))
        data.fill_table(caller, size, KEYS)
    for size in SIZES:
        for name in ("put", "get"):
            template = work.dynamodb(name, size)[0]
            short = read_profile(server.profile(template, SHORT_RUN))
            profile = server.profile(template, LONG_RUN)
            long = read_profile(profile)
            print(
                f"| {template.operation}, {work.SIZES[size]} | {(long.instructions - short.instructions) / requests:,.0f} "
                f"| {(long.allocations - short.allocations) / requests:.1f} "
                f"| {(long.system_calls - short.system_calls) / requests:.2f} |",
                flush=True,
            )
            if profiles:
                profiles.mkdir(parents=True, exist_ok=True)
                shutil.copy(profile, profiles / f"{name}-{size}.callgrind")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="an optimised build [%(default)s]")
    parser.add_argument("--profiles", type=pathlib.Path, help="a folder for the profiles of the long runs, for callgrind_annotate")
    options = parser.parse_args()
    if not shutil.which("valgrind"):
        parser.exit(1, "valgrind is missing: install the package of that name\n")
    with tempfile.TemporaryDirectory(prefix="stator-request-cost-") as folder:
        server = CountedServer(options.binary, pathlib.Path(folder))
        try:
            server.process.wait_for(server.listens)
            measure(server, options.profiles)
        except Failed as failure:
            parser.exit(1, f"{failure}\n")
        finally:
            server.process.stop()


if __name__ == "__main__":
    main()
