"""Three nodes with default settings hold many times their memory in data, and serve a steady load through restarts, a rebuild and
the deletion of a large table. A cgroup limits each node together with its page cache.

With --long, each node has ten times its memory and the load runs for an hour, which takes about 40 GB of disk. STATOR_TIMES_MEMORY,
STATOR_NODE_MIB and STATOR_MINUTES set other values.
"""

import contextlib
import itertools
import os
import re
import shutil
import sys
import threading
import time

import boto3
import pytest
from harness import networks, tables
from harness.balanced import balanced_client
from harness.ballast import Ballast
from harness.bank import Bank
from harness.cluster import cpu_seconds
from harness.ledger import Load
from harness.nodes import prepared_nodes
from harness.server import ROOT, _status_bytes
from harness.stream_reader import StreamReader
from harness.stream_writers import BOTH, Writers
from harness.waiting import DEADLINE_S, during, wait_until
from harness.workload import Workload, ignoring_outages

sys.path.insert(0, str(ROOT / "bench"))
from comparison.memory_limit import MemoryLimit, Unavailable

MIB = 1 << 20
MEMORY_BYTES = int(os.environ.get("STATOR_NODE_MIB", "512")) * MIB  # 512 is the least that docs/operate/sizing.md allows.
LARGE_ITEM_BYTES, SMALL_ITEM_BYTES = 100_000, 500
SMALL_ITEMS_SHARE, DELETED_SHARE = 0.03, 0.2  # of the bytes of the large table that stays
ROUND_TRIP_MS = 2
HANG_S = 60  # Nodes time requests out after 5 s.
EVENT_DEADLINE_S = 7200
REPORT_EVERY_S = 60
STUCK = re.compile(r".* is stuck\b.*")


@pytest.fixture
def nodes(request, tmp_path, monkeypatch):
    if why_not := networks.why_not():
        pytest.skip(why_not)
    for variable in ("STATOR_MEMORY", "STATOR_CORES", "STATOR_TEST_REQUEST_TIMEOUT"):  # conftest.py sets them
        monkeypatch.delenv(variable, raising=False)
    with contextlib.ExitStack() as stack:
        try:
            limits = [stack.enter_context(contextlib.closing(MemoryLimit(MEMORY_BYTES, suffix=f"-{number}"))) for number in range(3)]
        except Unavailable as reason:
            pytest.skip(f"no cgroup can be made: {reason}")
        cluster = stack.enter_context(prepared_nodes(tmp_path, round_trip_ms=ROUND_TRIP_MS, partitions_per_table=0))
        request.node.stator_servers = [cluster]
        for place, limit in zip(cluster.places, limits, strict=True):
            place.before = limit.around([])
        cluster.start()
        yield cluster


class SdkTimer:
    """Times each attempt of the boto3 clients that are created after it."""

    def __init__(self, monkeypatch):
        self.slowest_s, self.timeouts, self.failures = 0, 0, 0
        self._thread = threading.local()
        session = boto3.Session()
        session.events.register("before-send", self._begin)
        session.events.register("response-received", self._end)
        monkeypatch.setattr(boto3, "DEFAULT_SESSION", session)

    def _begin(self, **_):
        self._thread.begun = time.monotonic()

    def _end(self, response_dict, **_):
        seconds = time.monotonic() - self._thread.begun
        self.slowest_s = max(self.slowest_s, seconds)
        self.timeouts += seconds >= HANG_S
        self.failures += response_dict is None or response_dict["status_code"] >= 500


class FollowedStream(Writers):
    """A reader keeps up with the writers, and gets each change once."""

    def __init__(self, cluster, say, seed):
        super().__init__(cluster, tables.create(cluster.client(), StreamSpecification=BOTH), seed, read_timeout=DEADLINE_S)
        self.say = say
        self._arn = cluster.client().describe_table(TableName=self.table)["Table"]["LatestStreamArn"]
        self._reader = self._new_reader()
        self.repeat(self._poll)

    def _new_reader(self):
        return StreamReader([balanced_client(self.cluster, itertools.count(), "dynamodbstreams", read_timeout=DEADLINE_S)], self._arn)

    def _poll(self, _turn):
        with ignoring_outages():
            self._reader.poll()

    def check(self):
        for reader in (self._reader, self._new_reader()):
            self.wait_until_rebuilt_by(reader.read_out, "the stream has all changes")
            reader.check_order()
            assert reader.table() == self.items()
        self.say(f"the stream's {len(self._reader.records)} records agree with its table")


def file_sizes(nodes, number, pattern):
    """Of the files in the node's item databases, which come and go meanwhile."""
    sizes = []
    with contextlib.suppress(FileNotFoundError):
        for path in nodes.node_folder(number).glob(f"stores/0/items*/{pattern}"):
            with contextlib.suppress(FileNotFoundError):
                sizes.append(path.stat().st_size)
    return sizes


def data_bytes(nodes):
    return [sum(file_sizes(nodes, number, "*.ldb")) for number in nodes.numbers]


def in_mib(sizes):
    return " / ".join(f"{size // MIB:,}" for size in sizes) + " MiB"


class Monitor(Workload):
    """Reports progress, and keeps the figures that a restart would reset. `timers` have timed all requests."""

    pause_s = 1

    def __init__(self, nodes, say, timers):
        super().__init__(nodes, None, say)
        self.timers, self.durations = timers, {}
        self._begun = time.monotonic()
        self._peak_bytes = dict.fromkeys(nodes.numbers, 0)
        self._cpu_seconds = {}  # by process
        self._last_report = self._begun, 0
        self.repeat(self._sample)

    def _sample(self, turn):
        self._cpu_seconds[os.getpid()] = cpu_seconds(os.getpid())
        for number in self.cluster.numbers:
            with contextlib.suppress(Exception):  # The process may be ending.
                pid = self.cluster.pid(number)
                self._peak_bytes[number] = max(self._peak_bytes[number], _status_bytes(pid, "VmHWM"))
                self._cpu_seconds[pid] = cpu_seconds(pid)
        if turn % REPORT_EVERY_S == 0:
            self.report()

    def report(self):
        now, used = time.monotonic(), sum(self._cpu_seconds.values())
        (then, used_then), self._last_report = self._last_report, (now, used)
        self.say(
            f"minute {(now - self._begun) / 60:.0f}: data {in_mib(data_bytes(self.cluster))}, "
            f"peak memory {in_mib(self._peak_bytes.values())}, {(used - used_then) / (now - then):.2f} cores, "
            f"{sum(timer.failures for timer in self.timers)} failed requests, "
            f"slowest request {max(timer.slowest_s for timer in self.timers):.1f} s"
        )

    @contextlib.contextmanager
    def timing(self, what):
        self.say(f"{what} begins")
        begun = time.monotonic()
        yield
        self.durations[what] = time.monotonic() - begun
        self.say(f"{what} took {self.durations[what]:.1f} s")

    def summarize(self):
        self.report()
        self.say(", ".join(f"{what} {seconds:.1f} s" for what, seconds in self.durations.items()))
        for number in self.cluster.numbers:
            files, manifests = (file_sizes(self.cluster, number, pattern) for pattern in ("*.ldb", "MANIFEST-*"))
            self.say(f"node {number}: {len(files):,} table files, {sum(manifests) // 1024:,} KiB in {len(manifests)} MANIFESTs")

    def check(self):
        self.raise_errors()  # also if the kernel has killed a node for memory
        assert [line for number in self.cluster.numbers for line in STUCK.findall(self.cluster.log(number))] == []
        assert sum(timer.timeouts for timer in self.timers) == 0, f"requests got no response for {HANG_S} s"


def restart(nodes, number, end):
    end(number)
    nodes.restart(number)
    nodes.wait_until_whole(EVENT_DEADLINE_S)


def rebuild(nodes, number):
    nodes.kill(number)
    shutil.rmtree(nodes.node_folder(number))
    nodes.launch(number)
    nodes.wait_until_whole(EVENT_DEADLINE_S)


def delete(nodes, ballast):
    """Returns once the table is gone, and every node has freed most of its space."""
    goals = [size - 0.7 * ballast.count * ballast.body_bytes for size in data_bytes(nodes)]
    client = nodes.client(attempts=10)
    client.delete_table(TableName=ballast.table)

    def is_freed():
        nodes.check()
        is_small = all(size <= goal for size, goal in zip(data_bytes(nodes), goals, strict=True))
        return is_small and ballast.table not in client.list_tables()["TableNames"]

    wait_until(is_freed, "the deleted table's space is free", EVENT_DEADLINE_S, interval=2)


def small_workloads(nodes, say, seed):
    ledger, stream = Load(nodes, say, writers=3, seed=seed), FollowedStream(nodes, say, seed)
    bank = Bank(nodes, nodes.client(), lambda number: nodes.client(number + 1), say, clients=3, accounts=100, seed=seed)
    ledger.pause_s, stream.pause_s, bank.pause_s = 0.4, 0.4, 1.5
    ledger.enough = stream.enough = bank.enough = 10
    return [ledger, stream, bank]


@pytest.mark.timeout(0)  # Each wait has its own deadline.
def test_nodes_with_many_times_their_memory_in_data(nodes, long_run, fault_seed, progress, monkeypatch):
    load_s = 60 * float(os.environ.get("STATOR_MINUTES", "60" if long_run else "1"))
    kept_bytes = MEMORY_BYTES * float(os.environ.get("STATOR_TIMES_MEMORY", "10" if long_run else "1"))

    def ballast(share, body_bytes, pause_s):
        items = int(share * kept_bytes / body_bytes)
        one = Ballast(nodes, progress, items=items, body_bytes=body_bytes, timeout_s=HANG_S, seed=fault_seed)
        one.pause_s = pause_s
        return one

    timer = SdkTimer(monkeypatch)
    large, small = ballast(1, LARGE_ITEM_BYTES, pause_s=1), ballast(SMALL_ITEMS_SHARE, SMALL_ITEM_BYTES, pause_s=0.3)
    deleted = ballast(DELETED_SHARE, LARGE_ITEM_BYTES, pause_s=1)
    workloads = [large, small, *small_workloads(nodes, progress, fault_seed)]
    monitor = Monitor(nodes, progress, [timer, large, small, deleted])
    events = [  # with the share of the load's duration after which each begins
        (0.1, "the restart", lambda: restart(nodes, 1, nodes.terminate)),
        (0.2, "the restart after a kill", lambda: restart(nodes, 2, nodes.kill)),
        (0.3, "the rebuild", lambda: rebuild(nodes, 3)),
        (0.7, "the deletion", lambda: delete(nodes, deleted)),
    ]

    def run_until(moment):
        for _ in during(moment - time.monotonic(), interval=1):
            for workload in (monitor, *workloads):
                workload.raise_errors()

    with contextlib.ExitStack() as stack:
        stack.callback(monitor.summarize)
        stack.callback(monitor.start().stop)
        for one in (small, deleted, large):
            with monitor.timing(f"writing {one.count:,} items of {one.body_bytes:,} bytes"):
                one.fill()
        nodes.wait_until_whole(EVENT_DEADLINE_S)
        for workload in workloads:
            stack.callback(workload.start().stop)
        begun = time.monotonic()
        for share, what, event in events:
            run_until(begun + share * load_s)
            with monitor.timing(what):
                event()
            for workload in workloads:
                workload.wait_for_progress()
        run_until(begun + load_s)
        for workload in workloads:
            workload.stop()
        with monitor.timing("the check"):
            nodes.wait_until_whole()
            for workload in workloads:
                workload.check()
        assert min(data_bytes(nodes)) >= kept_bytes
        monitor.check()
