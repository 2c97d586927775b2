"""A Stator process under test: started on free ports, watched, killed or stopped by its own pid.

The binary is $STATOR_BINARY, else build/release/stator. Everything that it prints goes to a log file under
build/test-logs, and whatever fails shows that log's tail.
"""

import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
import weakref

import boto3
from botocore.config import Config

from harness.ports import free_ports
from harness.waiting import DEADLINE_S, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = pathlib.Path(os.environ.get("STATOR_BINARY", ROOT / "build/release/stator"))
LOGS = ROOT / "build/test-logs"
POLL_INTERVAL_S = 0.005
LOG_TAIL_LINES = 40
# For harness/stored_tables.py: the servers and clusters that exist, and functions that get the endpoint and the name of each table
# that a client is about to delete.
WATCHED = weakref.WeakSet()
BEFORE_DELETE = []


class ServerDied(Exception):
    """The process ended although nobody asked it to."""


class Server:
    """One process. Not thread-safe, but for the read-only properties."""

    def __init__(self, *, data_dir=None, args=(), binary=BINARY, env=None, ca=None, watched=True, cwd=None):
        """`data_dir` None: --in-memory. The ports are picked free at the first start and kept over restarts. `ca`: the file of the
        authority whose certificate the server shows, where `args` give it one. `watched`: its tables may be backed up and
        restored elsewhere, so if it is in memory, its archive is a temporary folder."""
        self.data_dir = data_dir
        self.args = list(args)
        self.binary = str(binary)
        self.env = env
        self.ca = ca
        self.cwd = cwd
        self.port = 0
        self.admin_port = 0
        self.token_file = None  # of the generated admin token
        self.process = None
        self.archive_folder = None
        if watched:
            WATCHED.add(self)
        if watched and not data_dir and "--archive" not in self.args and "STATOR_ARCHIVE" not in (env or os.environ):
            self.archive_folder = pathlib.Path(tempfile.mkdtemp(prefix="stator-archive-"))
            weakref.finalize(self, shutil.rmtree, self.archive_folder, ignore_errors=True)
        LOGS.mkdir(parents=True, exist_ok=True)
        descriptor, path = tempfile.mkstemp(prefix="stator-", suffix=".log", dir=LOGS)
        os.close(descriptor)
        self.log_path = pathlib.Path(path)

    @property
    def endpoint(self):
        return f"{'https' if self.ca else 'http'}://127.0.0.1:{self.port}"

    @property
    def pid(self):
        return self.process.pid

    def command(self):
        where = ["--data-dir", str(self.data_dir)] if self.data_dir else ["--in-memory"]
        where += ["--archive", str(self.archive_folder)] if self.archive_folder and "--archive" not in self.args else []
        ports = ["--port", str(self.port), "--admin-port", str(self.admin_port)]
        return [self.binary, "serve", "--host", "127.0.0.1", *ports, *where, *self.args]

    def launch(self):
        """Starts the process and returns at once; start() waits until it serves."""
        if not os.access(self.binary, os.X_OK):
            raise FileNotFoundError(f"no server to test: {self.binary} (tests/run builds it; STATOR_BINARY names another)")
        # If the system picked them, it could give them to another worker's server while this one restarts.
        self.port = self.port or free_ports(1)[0]
        self.admin_port = self.admin_port or free_ports(1)[0]
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                self.command(), stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, env=self.env, cwd=self.cwd
            )

    def start(self):
        """Returns once it answers on its port, with the seconds that took. Raises ServerDied with the log's tail otherwise."""
        begun = time.monotonic()
        seen = self.log_path.stat().st_size
        self.launch()

        def serves():
            self.check()
            return self._read_banner(seen) and self._answers()

        try:
            wait_until(serves, "the server responds", interval=POLL_INTERVAL_S)
        except AssertionError as error:
            self.kill()
            raise ServerDied(f"{error}\n{self.log_tail()}") from None
        return time.monotonic() - begun

    def _read_banner(self, seen):
        text = self.log_path.read_bytes()[seen:].decode(errors="replace")
        endpoint = re.search(r"endpoint.*?https?://127\.0\.0\.1:(\d+)", text)
        metrics = re.search(r"metrics.*?https?://127\.0\.0\.1:(\d+)", text)
        if not endpoint or not metrics:
            return False
        self.port, self.admin_port = int(endpoint[1]), int(metrics[1])
        token = re.search(r"^  token +(.*)$", text, re.MULTILINE)
        self.token_file = token and pathlib.Path(self.cwd or ".", token[1])
        return True

    def _answers(self):
        try:
            with urllib.request.urlopen(self.endpoint + "/", timeout=5, context=self.tls()) as response:
                return response.status == 200
        except (urllib.error.URLError, OSError):
            return False

    def tls(self):
        """For clients of Python's own; None: it speaks plain HTTP."""
        return ssl.create_default_context(cafile=self.ca) if self.ca else None

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def check(self):
        """Raises ServerDied if the process has ended."""
        if self.process is not None and self.process.poll() is not None:
            raise ServerDied(f"the server ended by itself, {describe_exit(self.process.returncode)}\n{self.log_tail()}")

    def kill(self):
        """SIGKILL: nothing is flushed, nobody is told."""
        self.process.kill()
        self.process.wait()

    def end(self):
        """Whatever state it is in: no process is left."""
        if self.alive():
            self.kill()

    def stop(self):
        """SIGTERM; returns the exit code. Raises ServerDied where it does not end in time (it is killed then)."""
        if self.process.poll() is not None:
            return self.process.returncode
        self.process.send_signal(signal.SIGTERM)
        try:
            return self.process.wait(DEADLINE_S)
        except subprocess.TimeoutExpired:
            self.kill()
            raise ServerDied(f"still running {DEADLINE_S} s after SIGTERM\n{self.log_tail()}") from None

    def rss_bytes(self):
        """Resident memory, or None once the process has ended."""
        return _status_bytes(self.pid, "VmRSS")

    def peak_rss_bytes(self):
        """The most it ever had resident since its start."""
        return _status_bytes(self.pid, "VmHWM")

    def log_tail(self):
        lines = self.log_path.read_text(errors="replace").splitlines()[-LOG_TAIL_LINES:]
        return f"--- the end of {self.log_path} ---\n" + "\n".join(lines)

    def client(self, **config):
        return dynamodb_client(self.endpoint, ca=self.ca, **config)

    def streams(self, **config):
        return dynamodb_client(self.endpoint, service="dynamodbstreams", **config)

    def admin_headers(self):
        return token_headers(self.token_file)

    def metrics(self):
        """The admin port's /metrics, as text."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.admin_port}/metrics", headers=self.admin_headers())
        with urllib.request.urlopen(request, timeout=DEADLINE_S) as response:
            return response.read().decode()

    def metric(self, name):
        """The value of one series, by its whole name."""
        return next(float(line.rpartition(" ")[2]) for line in self.metrics().splitlines() if line.rpartition(" ")[0] == name)


def token_headers(path):
    """The header with the token of that file, if there is one."""
    try:
        return {"Authorization": f"Bearer {path.read_text().strip()}"} if path else {}
    except FileNotFoundError:
        return {}


def _status_bytes(pid, field):
    try:
        status = pathlib.Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return None
    found = re.search(rf"^{field}:\s+(\d+) kB", status, re.M)
    return int(found[1]) * 1024 if found else None


def describe_exit(code):
    if code >= 0:
        return f"exit code {code}"
    return f"signal {signal.Signals(-code).name}"


def dynamodb_client(endpoint, *, attempts=1, read_timeout=DEADLINE_S, connections=64, service="dynamodb", ca=None):
    """A boto3 client. One attempt a call unless told, so that a test sees each answer."""
    client = boto3.client(
        service,
        endpoint_url=endpoint,
        verify=str(ca) if ca else None,
        region_name="us-east-1",
        aws_access_key_id="test",
        aws_secret_access_key="test",
        config=Config(
            retries={"total_max_attempts": attempts, "mode": "standard"},
            connect_timeout=read_timeout,
            read_timeout=read_timeout,
            max_pool_connections=connections,
        ),
    )

    def before_delete(params, **_):
        for function in list(BEFORE_DELETE):
            function(endpoint, params.get("TableName"))

    client.meta.events.register("before-parameter-build.dynamodb.DeleteTable", before_delete)
    return client
