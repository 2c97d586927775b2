"""DynamoDB Local as a process: its libraries are put into build/dynamodb-local by tests/tools/dynamodb_local."""

import pathlib
import socket
import subprocess

from harness.ports import free_ports
from harness.server import LOGS, ROOT
from harness.waiting import wait_until

LIBRARIES = ROOT / "build/dynamodb-local"


def command_of(libraries, port):
    """In memory: on disk it writes so slowly that filling it would take most of the time."""
    main = "software.amazon.dynamodb.services.local.main.ServerRunner"
    return ["java", f"-Djava.library.path={libraries}", "-cp", f"{libraries}/*", main,
            "-disableTelemetry", "-inMemory", "-sharedDb", "-port", str(port)]  # fmt: skip


class Local:
    """One process, in memory, on a free port."""

    def __init__(self, libraries=LIBRARIES):
        self.libraries = pathlib.Path(libraries)
        self.port = 0
        self._process = None

    def start(self):
        (self.port,) = free_ports(1)
        LOGS.mkdir(parents=True, exist_ok=True)
        command = command_of(self.libraries, self.port)
        with open(LOGS / "dynamodb-local.log", "wb") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        what = f"DynamoDB Local starts: see {LOGS / 'dynamodb-local.log'}"
        try:
            wait_until(lambda: self._process.poll() is not None or self._answers(), what, interval=0.1)
            assert self._process.poll() is None, what
        except AssertionError:
            self.stop()
            raise
        return self

    def _answers(self):
        try:
            socket.create_connection(("127.0.0.1", self.port), timeout=1).close()
            return True
        except OSError:
            return False

    def stop(self):
        self._process.terminate()
        try:
            self._process.wait(10)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
