"""One `stator serve` process, from a free port to a client that uses it."""

from __future__ import annotations

import atexit
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import threading
from collections.abc import Sequence
from types import TracebackType
from typing import IO, TYPE_CHECKING, Any, Literal

import boto3

if TYPE_CHECKING:
    from mypy_boto3_dynamodb import DynamoDBClient, DynamoDBServiceResource
    from typing_extensions import Self

REGION = "us-east-1"
START_TIMEOUT_S = 30.0
STOP_TIMEOUT_S = 30.0
ADMIN_TIMEOUT_S = 600.0
LOG_TAIL_LINES = 20
_NOT_STARTED = "the server does not run: call start(), or use it in a `with` block"
_ENDPOINT = re.compile(r"^ +endpoint +(http://\S+)$")
_METRICS = re.compile(r"^ +metrics +(http://\S+)/metrics$")

FaultKind = Literal["throttle", "error", "latency", "unprocessed", "conflict", "index-lag", "slow-status"]


class ServerError(Exception):
    """The server did not start, ended by itself, or refused a command. The text says why."""


def binary() -> pathlib.Path:
    """The program `stator`: $STATOR_BINARY, else the one that came with this package."""
    chosen = os.environ.get("STATOR_BINARY")
    return pathlib.Path(chosen) if chosen else pathlib.Path(__file__).with_name("bin") / "stator"


def client_environment(endpoint_url: str) -> dict[str, str]:
    """Server.environment() for a server that does not run yet."""
    return {
        "AWS_ENDPOINT_URL_DYNAMODB": endpoint_url,
        "AWS_ENDPOINT_URL_DYNAMODB_STREAMS": endpoint_url,
        "AWS_ACCESS_KEY_ID": "any",
        "AWS_SECRET_ACCESS_KEY": "any",
        "AWS_REGION": REGION,
        "AWS_DEFAULT_REGION": REGION,
    }


def _admin_headers() -> dict[str, str]:
    """A server inherits STATOR_ADMIN_TOKEN_FILE, and then requires that token."""
    headers = {"x-stator-command": "1"}
    file = os.environ.get("STATOR_ADMIN_TOKEN_FILE", "")
    with contextlib.suppress(OSError):  # the server reports an unreadable file, unless a flag overrides the variable
        if os.path.isfile(file):
            headers["authorization"] = "Bearer " + pathlib.Path(file).read_text("latin-1").strip()
    return headers


class Server:
    """A server on 127.0.0.1 that runs from start() to stop(), or as long as a `with` block. It never outlives this process.

    It keeps its data in `data_dir` (default: ./stator-data), or nothing with `in_memory`. Port 0 picks a free one, which a
    later start() keeps. `args` are further options of `stator serve`, as in ["--throttling", "on"].
    `init` is a file or folder with tables and data to start with. `dev` allows reset() and add_fault().
    """

    def __init__(
        self,
        *,
        in_memory: bool = False,
        data_dir: str | os.PathLike[str] | None = None,
        port: int = 0,
        args: Sequence[str] = (),
        init: str | os.PathLike[str] | None = None,
        dev: bool = False,
    ) -> None:
        if in_memory and data_dir is not None:
            raise ValueError("give in_memory or data_dir, not both")
        self._where = ["--in-memory"] if in_memory else ["--data-dir", os.fspath(data_dir or "stator-data")]
        self._port = port
        self._args = [*args, *(["--init", os.fspath(init)] if init else []), *(["--dev"] if dev else [])]
        self._process: subprocess.Popen[str] | None = None
        self._watchdog: subprocess.Popen[bytes] | None = None
        self._log: IO[bytes] | None = None
        self._last_log = ""
        self._endpoint_url = ""
        self._admin_url = ""
        self._admin_headers: dict[str, str] = {}

    # --- start and stop ---

    def start(self) -> Self:
        """Returns once the server answers."""
        if self.running:
            return self
        self.stop()  # cleans up after a server that ended by itself
        command = [str(binary()), "serve", "--host", "127.0.0.1", "--port", str(self._port), "--admin-port", "0"]
        self._admin_headers = _admin_headers()
        self._log = tempfile.TemporaryFile()  # noqa: SIM115 - it is open as long as the server runs
        # A session of its own: Ctrl-C in the terminal is for the program, which then stops the server.
        self._process = subprocess.Popen(
            [*command, *self._where, *self._args],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._log, text=True, start_new_session=True,
        )
        atexit.register(self.stop)
        # A killed Python runs no exit handler, but its pipes close. PR_SET_PDEATHSIG would end the server with the calling thread.
        self._watchdog = subprocess.Popen(
            ["/bin/sh", "-c", f"read line; kill {self._process.pid}"],
            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True,
        )
        timer = threading.Timer(START_TIMEOUT_S, self._process.kill)
        timer.start()
        try:
            self._read_banner()
        finally:
            timer.cancel()
        return self

    def _read_banner(self) -> None:
        """The server prints its addresses once it serves, then a last line, and nothing after it."""
        assert self._process is not None and self._process.stdout is not None
        for line in self._process.stdout:
            if endpoint := _ENDPOINT.match(line):
                self._endpoint_url = endpoint[1]
                self._port = int(endpoint[1].rpartition(":")[2])
            elif metrics := _METRICS.match(line):
                self._admin_url = metrics[1]
            elif line.startswith("Ctrl-C"):
                return
        code = self._process.wait()
        self.stop()  # nothing runs any more; the log stays readable
        raise ServerError(f"stator serve ended with exit code {code} before it served:\n{self.log()}")

    def stop(self) -> None:
        """Ends the server in order; what it acknowledged is on disk. Nothing happens where it does not run."""
        self._end(signal.SIGTERM)

    def kill(self) -> None:
        """Ends the server as a crash would. What it acknowledged is on disk all the same."""
        self._end(signal.SIGKILL)

    def _end(self, how: signal.Signals) -> None:
        process, self._process = self._process, None
        atexit.unregister(self.stop)
        if process is None:
            return
        process.send_signal(how)
        if self._watchdog is not None:
            self._watchdog.kill()
            self._watchdog.communicate()
            self._watchdog = None
        try:
            process.wait(STOP_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
        if process.stdout is not None:
            process.stdout.close()
        self._last_log = self.log()
        if self._log is not None:
            self._log.close()
            self._log = None

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self.stop()

    # --- what it is ---

    @property
    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    @property
    def pid(self) -> int:
        if self._process is None:
            raise ServerError(_NOT_STARTED)
        return self._process.pid

    @property
    def endpoint_url(self) -> str:
        """As in "http://127.0.0.1:41234": what SDKs and tools take as their endpoint."""
        if not self._endpoint_url:
            raise ServerError(_NOT_STARTED)
        return self._endpoint_url

    @property
    def admin_url(self) -> str:
        """Where /metrics, /livez and /readyz are."""
        if not self._admin_url:
            raise ServerError(_NOT_STARTED)
        return self._admin_url

    def log(self) -> str:
        """The last lines that the server wrote to stderr."""
        if self._log is None:
            return self._last_log
        # By its own position: the server writes on behind it.
        lines = os.pread(self._log.fileno(), os.fstat(self._log.fileno()).st_size, 0).decode(errors="replace").splitlines()
        return "\n".join(lines[-LOG_TAIL_LINES:])

    # --- for tests: these need dev=True ---

    def reset(self) -> None:
        """Deletes all tables, triggers and faults, and loads `init` again."""
        self._admin("POST", "/reset")

    def add_fault(
        self,
        kind: FaultKind,
        *,
        table: str | None = None,
        operation: str | None = None,
        rate: float = 1.0,
        seed: int = 1,
        delay_ms: int = 0,
        count: int | None = None,
    ) -> int:
        """Injects a fault into `rate` of the requests from now on, or only `count` times, and returns its id."""
        fault = {"kind": kind, "table": table, "operation": operation, "rate": rate, "seed": seed, "delay_ms": delay_ms}
        return int(self._admin("POST", "/faults", fault if count is None else {**fault, "count": count})["id"])

    def faults(self) -> list[dict[str, Any]]:
        """The active faults, each with how often it was `injected`."""
        return list(self._admin("GET", "/faults")["faults"])

    def clear_faults(self, fault: int | None = None) -> None:
        """Ends the fault with that id, or all."""
        self._admin("POST", "/faults/clear", {} if fault is None else {"id": fault})

    def _admin(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        # Not urllib, which would send the request to a proxy that the environment names.
        connection = http.client.HTTPConnection(self.admin_url.removeprefix("http://"), timeout=ADMIN_TIMEOUT_S)
        try:
            connection.request(method, path, json.dumps(body) if body else None, self._admin_headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        finally:
            connection.close()
        if response.status != http.HTTPStatus.OK:
            raise ServerError(f"{method} {path}: {json.loads(text)['message'] if text.startswith('{') else text}")
        return json.loads(text)

    # --- clients ---

    def environment(self) -> dict[str, str]:
        """Variables that make SDKs of 2023 and later use this server, for os.environ or a subprocess."""
        return client_environment(self.endpoint_url)

    def client(self, **options: Any) -> DynamoDBClient:
        """A boto3 client; `options` are those of boto3.client()."""
        return boto3.client("dynamodb", **self._settings(options))

    def resource(self, **options: Any) -> DynamoDBServiceResource:
        """A boto3 resource, as in server.resource().Table("Music")."""
        return boto3.resource("dynamodb", **self._settings(options))

    def _settings(self, options: dict[str, Any]) -> dict[str, Any]:
        return {
            "endpoint_url": self.endpoint_url,
            "region_name": REGION,
            "aws_access_key_id": "any",
            "aws_secret_access_key": "any",
            **options,
        }
