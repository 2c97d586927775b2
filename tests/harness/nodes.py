"""A cluster of Stator processes started by hand: for drills that give each node an address, a disk, an environment or a
network of its own, which the launcher (harness/cluster.py) has no flags for.
"""

import contextlib
import dataclasses
import json
import os
import pathlib
import signal
import subprocess
import urllib.error
import urllib.request

from harness.cluster import process_runs
from harness.node_logs import NodeLogs
from harness.ports import free_ports
from harness.server import BINARY, _status_bytes, dynamodb_client
from harness.waiting import DEADLINE_S, wait_until


@dataclasses.dataclass
class Place:
    """Where a node runs, and how."""

    folder: pathlib.Path
    log: pathlib.Path = None  # beside the folder, unless said otherwise
    host: str = "127.0.0.1"
    port: int = 0  # 0: three free ones are chosen
    admin_port: int = 0
    link_port: int = 0
    before: list = dataclasses.field(default_factory=list)  # words before the binary's
    environment: dict = dataclasses.field(default_factory=dict)
    args: list = dataclasses.field(default_factory=list)
    zone: str = ""  # by default, each node has its own
    link_host: str = ""  # by default, `host`

    @property
    def link_address(self):
        return f"{self.link_host or self.host}:{self.link_port}"


class Nodes(NodeLogs):
    """Nodes 1 to the number of places. Not thread-safe, but for addresses and clients."""

    def __init__(self, places, *, binary=BINARY, partitions_per_table=1, init_args=()):
        self.places = [self._with_ports(place) for place in places]
        self.binary = str(binary)
        self.partitions_per_table = partitions_per_table
        self.init_args = init_args
        self.processes = {}
        self.down = set()  # nodes that a test took down; the others are expected to live

    @staticmethod
    def _with_ports(place):
        if place.port:
            return place
        ports = free_ports(3, place.host)
        return dataclasses.replace(place, port=ports[0], admin_port=ports[1], link_port=ports[2])

    # --- processes ---

    def start(self):
        """Starts all, makes one cluster of them, and returns once it is whole."""
        for number in self.numbers:
            self.launch(number)
        peers = ",".join(place.link_address for place in self.places)
        done = subprocess.run(
            [*self.places[0].before, self.binary, "cluster", "init", "--peers", peers, *self.init_args],
            capture_output=True, text=True, timeout=DEADLINE_S,
        )
        assert done.returncode == 0, done.stdout + done.stderr + self.log_tail()
        self.wait_until_whole()

    def command(self, number):
        place = self._place(number)
        others = ",".join(one.link_address for one in self.places if one is not place)
        return [
            *place.before, self.binary, "serve", "--host", place.host, "--port", str(place.port),
            "--admin-port", str(place.admin_port), "--data-dir", str(place.folder), "--node-id", str(number),
            "--cluster-addr", place.link_address, "--join", others, "--zone", place.zone or f"z{number}",
            "--partitions-per-table", str(self.partitions_per_table), *place.args,
        ]

    def launch(self, number):
        """Starts one and returns at once."""
        place = self._place(number)
        place.folder.mkdir(parents=True, exist_ok=True)
        with open(self.log_path(number), "ab") as log:
            self.processes[number] = subprocess.Popen(
                self.command(number), stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
                env=os.environ | {"STATOR_DRAIN_DELAY": "0"} | place.environment,
            )
        self.down.discard(number)

    def kill(self, *numbers):
        self._end(signal.SIGKILL, numbers)

    def terminate(self, *numbers):
        """SIGTERM, and waits until they have ended. Raises AssertionError where one does not end with 0."""
        self._end(signal.SIGTERM, numbers)
        codes = {number: self.processes[number].returncode for number in numbers}
        assert not any(codes.values()), f"exit codes {codes}\n{self.log_tail()}"

    def _end(self, number_of_signal, numbers):
        self.down.update(numbers)
        for number in numbers:
            self.processes[number].send_signal(number_of_signal)
        for number in numbers:
            self.processes[number].wait(DEADLINE_S)

    def pause(self, *numbers):
        for number in numbers:
            self.processes[number].send_signal(signal.SIGSTOP)
        # The other threads keep working until the one that receives the signal is scheduled.
        files = [pathlib.Path(f"/proc/{self.processes[number].pid}/status") for number in numbers]
        wait_until(lambda: all("State:\tT" in file.read_text() for file in files), "the nodes are paused", interval=0.001)

    def resume(self, *numbers):
        for number in numbers:
            self.processes[number].send_signal(signal.SIGCONT)

    def restart(self, *numbers):
        """Starts again what has ended, and returns once it is ready."""
        for number in numbers:
            self.launch(number)
        wait_until(lambda: all(self.ready(number) for number in numbers) or self._ended(), "the nodes are ready")
        self.check()

    def end(self):
        """Whatever state it is in: no process is left. The files stay."""
        for process in self.processes.values():
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            process.wait()

    # --- what it is made of ---

    @property
    def numbers(self):
        return range(1, len(self.places) + 1)

    def _place(self, number):
        return self.places[number - 1]

    def log_path(self, number):
        place = self._place(number)
        return place.log or place.folder.with_name(place.folder.name + ".log")

    def addresses(self):
        """(host, port) of each node's API."""
        return [(place.host, place.port) for place in self.places]

    def client(self, number=1, **config):
        place = self._place(number)
        return dynamodb_client(f"http://{place.host}:{place.port}", **config)

    def rss_bytes(self, number):
        return _status_bytes(self.processes[number].pid, "VmRSS")

    # --- looking and waiting ---

    def _ask(self, number, path):
        """(status, body) of the admin port; None where it does not answer."""
        place = self._place(number)
        try:
            with urllib.request.urlopen(f"http://{place.host}:{place.admin_port}{path}", timeout=DEADLINE_S) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError:
            return None

    def ready(self, number):
        answer = self._ask(number, "/readyz")
        return answer is not None and answer[0] == 200

    def says(self, number):
        """What one node knows of the cluster; None where it does not answer."""
        answer = self._ask(number, "/cluster")
        return json.loads(answer[1]) if answer and answer[0] == 200 else None

    def metric(self, number, name):
        """The value of one series, by its whole name."""
        answer = self._ask(number, "/metrics")
        assert answer is not None, f"node {number} says nothing\n{self.log_tail()}"
        return next(float(line.rpartition(" ")[2]) for line in answer[1].splitlines() if line.rpartition(" ")[0] == name)

    def _running(self):
        return [number for number in self.numbers if number not in self.down]

    def _ended(self):
        return [number for number in self._running() if not process_runs(self.processes[number].pid)]

    def check(self):
        """Raises AssertionError if a node that nobody took down has ended."""
        ended = self._ended()
        assert not ended, f"nodes {ended} ended by themselves\n{self.log_tail()}"

    def wait_until_whole(self, deadline=DEADLINE_S):
        """Every node is ready and knows the leader of each partition, none lags behind."""
        wait_until(lambda: self._ended() or self._is_whole(), "the cluster is whole", deadline)
        self.check()

    def _is_whole(self):
        for number in self.numbers:
            told = self.says(number) if self.ready(number) else None
            if told is None or told["metadata"]["leader"] is None or len(told["nodes"]) != len(self.places):
                return False
            # A replica is listed as soon as it is placed, before it votes. Earlier releases do not tell the difference.
            if not told.get("fully_replicated", True):
                return False
            for partition in (one for table in told["tables"] for one in table["partitions"]):
                replicas = min(len(self.places), 3)
                if partition["leader"] is None or len(partition["replicas"]) != replicas or partition.get("lag_entries"):
                    return False
        return True

    def leaders_of(self, table, of=None):
        """For each node asked that answers: the node that it takes for the leader of the table's first partition."""
        said = {}
        for number in of or self._running():
            told = self.says(number)
            for one in told["tables"] if told else []:
                if one["name"] == table and one["partitions"]:
                    said[number] = one["partitions"][0]["leader"]
        return said

    def leader_of(self, table, of=None):
        """The leader of the table's first partition, once all nodes that are asked agree on one."""
        asked = list(of or self._running())

        def agreed():
            said = self.leaders_of(table, asked)
            return len(said) == len(asked) and len(set(said.values())) == 1 and said[asked[0]]

        return wait_until(agreed, lambda: f"all agree on the leader of {table}: {self.leaders_of(table, asked)}\n{self.log_tail()}")
