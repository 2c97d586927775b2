"""A node whose executor is stuck fails its probes, gives up its leaderships and exits. A node that only waits does not exit."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import signal
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from harness import commands, raw_http, tables
from harness.cold_disk import ColdDisk
from harness.drill import Drill, settled_leader
from harness.encryption import MASTER_KEY
from harness.nodes import Nodes, Place
from harness.server import Server
from harness.slow_disk import HANG_MS, SlowDisk
from harness.thread_trap import ThreadTrap
from harness.waiting import DEADLINE_S, during, wait_until

STUCK_EXIT_CODE = 4
EXIT_AFTER_S = 60
CAF_WORKER = "caf.multiplexer"  # CAF 0.17 gives its workers this name
# The executor that the log names, by the name of its threads.
EXECUTORS = {name: name for name in ("reader", "committer", "applier", "http-0", "link", "ticker", "metadata")}
EXECUTORS[CAF_WORKER] = "actor-workers"

StartServer = Callable[..., Server]


def status(admin_port: int, path: str) -> int:
    return int(raw_http.request(admin_port, "GET", path, None, {}).status)


def wait_for_probes(admin_port: int, expected: int) -> None:
    paths = ("/readyz", "/routable")
    wait_until(lambda: all(status(admin_port, path) == expected for path in paths), f"the probes return {expected}", interval=0.1)
    assert status(admin_port, "/livez") == 200


def names_executor(log: str, executor: str) -> bool:
    lines = [line.partition("executors=")[2].split()[0] for line in log.splitlines() if "this node is stuck" in line]
    return any(executor in line.split(",") for line in lines)


@contextlib.contextmanager
def requests_waiting(server: Server, table: str) -> Iterator[None]:
    """Sends a large write, which the applier's own thread applies, and a Scan. Their outcome does not matter."""
    client = server.client()
    items = [{"PutRequest": {"Item": {"pk": {"S": str(key)}, "body": {"B": os.urandom(300_000)}}}} for key in range(8)]
    pool = concurrent.futures.ThreadPoolExecutor()
    pool.submit(client.batch_write_item, RequestItems={table: items})
    pool.submit(client.scan, TableName=table)
    try:
        yield
    finally:
        pool.shutdown(wait=False)


def start_with(own_server: StartServer, folder: pathlib.Path, environment: dict[str, str]) -> tuple[Server, str]:
    server = own_server(data_dir=folder, env={**os.environ, "STATOR_CORES": "8", **environment}, watched=False)
    table = tables.create(server.client())
    server.client().put_item(TableName=table, Item={"pk": {"S": "kept"}})
    return server, table


def has_kept_item(server: Server, table: str) -> bool:
    return "Item" in server.client().get_item(TableName=table, Key={"pk": {"S": "kept"}})


@pytest.mark.parametrize("thread", [name for name in EXECUTORS if name != "link"])
def test_a_single_process_names_the_executor_and_recovers(own_server: StartServer, tmp_path: pathlib.Path, thread: str) -> None:
    trap = ThreadTrap(tmp_path / "trap")
    server, table = start_with(own_server, tmp_path / "data", trap.environment)
    with trap.holding(thread), requests_waiting(server, table):
        wait_for_probes(server.admin_port, 503)
        wait_until(lambda: names_executor(server.log_path.read_text(), EXECUTORS[thread]), server.log_tail)
    wait_for_probes(server.admin_port, 200)
    assert has_kept_item(server, table)
    assert server.stop() == 0


@pytest.mark.parametrize("thread", ["streams", "backup"])
def test_a_stall_in_background_work_sends_no_client_away(own_nodes: Callable[..., Nodes], tmp_path: pathlib.Path, thread: str) -> None:
    nodes, traps = trapped_nodes(own_nodes, tmp_path, cores=8)
    table = tables.create(nodes.client())
    leader = settled_leader(nodes, table)

    def problems() -> list[tuple[str, str, bool]]:
        return [(one["kind"], one["text"], one["blocks_restarts"]) for one in nodes.problems(leader)]

    with traps[leader].holding(thread):
        wait_until(lambda: ("work_stalled", f"node {leader} makes no progress in {thread}", False) in problems(), problems)
        for turn, _ in enumerate(during(2, 0.1)):
            nodes.client(leader).put_item(TableName=table, Item={"pk": {"S": str(turn)}})
            assert nodes.ready(leader) and nodes.routable(leader)
        assert "is stuck" not in nodes.log(leader) and "stage=executors" not in nodes.log(leader)
    wait_until(lambda: all(kind != "work_stalled" for kind, _, _ in problems()), problems)


def test_sigterm_ends_a_stuck_process(own_server: StartServer, tmp_path: pathlib.Path) -> None:
    trap = ThreadTrap(tmp_path / "trap")
    server, table = start_with(own_server, tmp_path / "data", trap.environment)
    with trap.holding("reader"), requests_waiting(server, table):
        wait_for_probes(server.admin_port, 503)

        def is_listed() -> bool:
            return b"it is stuck, with no progress in reader" in raw_http.request(server.admin_port, "GET", "/problems", None, {}).body

        wait_until(is_listed, "/problems names the executor")
        assert server.stop() == STUCK_EXIT_CODE
    server.start()
    assert has_kept_item(server, table)


def test_only_a_deadlock_ends_the_process(own_server: StartServer, tmp_path: pathlib.Path) -> None:
    """The cases run side by side, because each takes more than a minute."""
    traps = {name: ThreadTrap(tmp_path / f"trap-{name}") for name in ("deadlocked", "computing", "suspended")}
    syncs = {name: SlowDisk(tmp_path / f"delay-{name}") for name in ("syncing", "stopping")}
    reads = ColdDisk(tmp_path / "reads")
    faults: dict[str, Any] = {**traps, **syncs, "reading": reads}
    servers, table_of = {}, {}
    for name, fault in faults.items():
        servers[name], table_of[name] = start_with(own_server, tmp_path / name, fault.environment)
    large_items = [{"pk": {"S": f"large-{key}"}, "body": {"B": os.urandom(300_000)}} for key in range(40)]
    tables.put_many(servers["reading"].client(), table_of["reading"], large_items)
    assert servers["reading"].stop() == 0  # the next start moves the rows into table files
    servers["reading"].start()

    with contextlib.ExitStack() as stack:
        began = time.monotonic()
        for name, trap in traps.items():
            stack.enter_context(trap.holding("committer", spins=name == "computing"))
        for disk in syncs.values():
            stack.enter_context(disk.delayed(HANG_MS))
        stack.enter_context(reads.hanging())
        for name, server in servers.items():
            stack.enter_context(requests_waiting(server, table_of[name]))
        wait_until(reads.waiting, "a read hangs")
        for name in faults:
            wait_for_probes(servers[name].admin_port, 503)
        os.kill(servers["suspended"].pid, signal.SIGSTOP)

        deadlocked, stopping = servers.pop("deadlocked"), servers.pop("stopping")
        os.kill(stopping.pid, signal.SIGTERM)
        assert stopping.process.wait(DEADLINE_S) == STUCK_EXIT_CODE
        assert "has not stopped in time" in stopping.log_tail()
        assert deadlocked.process.wait(DEADLINE_S) == STUCK_EXIT_CODE
        assert time.monotonic() - began >= EXIT_AFTER_S
        assert "exits because it is stuck" in deadlocked.log_tail()
        for seconds in (15, 3):
            for _ in during(seconds, 0.5):
                for server in servers.values():
                    server.check()
            os.kill(servers["suspended"].pid, signal.SIGCONT)

    deadlocked.start()
    for name, server in {**servers, "deadlocked": deadlocked}.items():
        wait_for_probes(server.admin_port, 200)
        assert has_kept_item(server, table_of[name])


def trapped_nodes(own_nodes: Callable[..., Nodes], folder: pathlib.Path, cores: int) -> tuple[Nodes, dict[int, ThreadTrap]]:
    traps = {number: ThreadTrap(folder / f"trap-{number}") for number in (1, 2, 3)}
    places = [Place(folder / f"node-{n}", environment={**trap.environment, "STATOR_CORES": str(cores)}) for n, trap in traps.items()]
    return own_nodes(places), traps


def wait_for_takeover(nodes: Nodes, table: str, stuck: int, thread: str) -> None:
    others = [number for number in nodes.numbers if number != stuck]
    wait_for_probes(nodes.places[stuck - 1].admin_port, 503)
    wait_until(lambda: names_executor(nodes.log(stuck), EXECUTORS[thread]), nodes.log_tail)
    wait_until(lambda: nodes.leader_of(table, others) != stuck, "another node leads")
    assert "exits" not in nodes.log(stuck)


@pytest.mark.parametrize(
    ("thread", "cores"), [("reader", 8), ("committer", 8), (CAF_WORKER, 8), ("link", 8), ("metadata", 8), ("http-0", 2)]
)
def test_peers_take_over_under_load(
    own_nodes: Callable[..., Nodes], tmp_path: pathlib.Path, checker: Any, progress: Any, thread: str, cores: int
) -> None:
    nodes, traps = trapped_nodes(own_nodes, tmp_path, cores)
    drill = Drill(nodes, checker, f"stuck-{thread}", progress)
    with drill.running():
        leader = drill.settled_leader()
        with traps[leader].holding(thread), concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(nodes.client(leader, read_timeout=1).scan, TableName=drill.table, ConsistentRead=True)
            wait_for_takeover(nodes, drill.table, leader, thread)
            drill.wait_for_progress()
        wait_for_probes(nodes.places[leader - 1].admin_port, 200)
        nodes.wait_until_whole()


@pytest.mark.parametrize("thread", ["metadata", "ticker"])
def test_peers_take_over_resting_groups(own_nodes: Callable[..., Nodes], tmp_path: pathlib.Path, thread: str) -> None:
    """The health check cannot run without these threads, and an idle group has no heartbeats that its followers could miss."""
    nodes, traps = trapped_nodes(own_nodes, tmp_path, cores=8)
    table = tables.create(nodes.client())
    leader = settled_leader(nodes, table, 3)
    with traps[leader].holding(thread):
        wait_for_takeover(nodes, table, leader, thread)
        nodes.client(leader % 3 + 1, attempts=10).put_item(TableName=table, Item={"pk": {"S": "new"}})
    nodes.wait_until_whole()
    assert "Item" in nodes.client(leader, attempts=10).get_item(TableName=table, Key={"pk": {"S": "new"}}, ConsistentRead=True)


def test_a_change_of_metadata_that_waits_for_a_file_spares_the_link(own_nodes: Callable[..., Nodes]) -> None:
    """With --auth on, each new state waits while the node checks its token files. A pipe stands for a disk that hangs."""
    nodes = own_nodes(args=["--auth", "on", *MASTER_KEY])
    tokens = [place.folder / "admin.token" for place in nodes.places]
    wait_until(lambda: len({token.read_text() for token in tokens}) == 1, "the nodes share their tokens")
    token, pipe = tokens[2], nodes.places[2].folder / "pipe"
    os.mkfifo(pipe)
    with open(pipe, "r+b", buffering=0):
        pipe.replace(token)
        users = (f"user-{number}" for number in itertools.count())
        admin = ["--admin", f"http://127.0.0.1:{nodes.places[0].admin_port}", "--admin-token-file", tokens[0]]

        def is_stuck_after_a_change() -> bool:
            commands.run("user", "add", next(users), *admin)
            return "this node is stuck" in nodes.log(3)

        wait_until(is_stuck_after_a_change, nodes.log_tail, interval=0.5)
        assert names_executor(nodes.log(3), "actor-workers") and not names_executor(nodes.log(3), "link")
        token.unlink()
