"""Three processes of Stator beside three of etcd."""
import argparse
import contextlib
import dataclasses
import functools
import json
import pathlib
from typing import Any

from comparison import data, in_turns, load, peers, shared, tables, work
from comparison.process import Failed, Process, say
from comparison.results import Raw
from comparison.statistic import Sample, middle, ratio

NODES = 3
MANY_PARTITIONS = 64
TITLES = {
    "endpoint": "Stator's endpoint",
    "nodes": "All three Stator nodes",
    "stator": "Stator's leader",
    "partitions": f"Stator's endpoint, {MANY_PARTITIONS} partitions",
    "etcd": "etcd's leader",
}


def start_nodes(stack: contextlib.ExitStack, binary: pathlib.Path, folder: pathlib.Path, partitions: int, *flags: str, items: int = 0) -> Any:
    """Returns the harness's Cluster, which has in_turns.TABLE with that many items."""
    cluster = shared.cluster(folder / f"stator{partitions}", NODES, binary, ["--partitions-per-table", str(partitions), *flags])
    stack.callback(cluster.end)
    cluster.start()
    caller = data.Caller(cluster.node(1)["port"])
    data.create(caller, in_turns.TABLE)
    cluster.wait_until_whole()
    data.fill_table(caller, in_turns.SIZE, items)
    return cluster


def target_of(cluster: Any, port: int, *more_ports: int) -> load.Target:
    """The processor time is that of all the cluster's processes."""
    processes = [*cluster.state()["nodes"], cluster.state()["endpoint"]]

    def processor_seconds() -> float:
        cluster.check()
        return sum(shared.processor_seconds(process["pid"]) for process in processes)

    return load.Target(port, processor_seconds, more_ports)


def start_stator(chosen: argparse.Namespace, folder: pathlib.Path, stack: contextlib.ExitStack, partitions: int) -> dict[str, in_turns.Runner]:
    """Returns a runner for each way in which clients reach the cluster."""
    cluster = start_nodes(stack, chosen.binary, folder, partitions, *chosen.flags)
    nodes, endpoint = cluster.state()["nodes"], cluster.state()["endpoint"]

    def runner(*ports: int) -> in_turns.Runner:
        return in_turns.runner(target_of(cluster, *ports), in_turns.PUTS)

    def to_leader(settings: load.Load) -> Sample:
        return runner(cluster.node(cluster.leader_of(in_turns.TABLE))["port"])(settings)

    return {"stator": to_leader, "nodes": runner(*(node["port"] for node in nodes)), "endpoint": runner(endpoint["port"])}


def start_etcd(folder: pathlib.Path, stack: contextlib.ExitStack) -> in_turns.Runner:
    peer_ports = [shared.free_port() for _ in range(NODES)]
    members = {}
    for number in range(NODES):
        port = shared.free_port()
        members[port] = Process(peers.etcd_member(folder / f"etcd{number}", port, number, peer_ports), folder / f"etcd{number}.log")
        stack.callback(members[port].kill)
    for port, member in members.items():
        member.wait_for(functools.partial(peers.answers, port, "etcd"))
    for port in members:
        status = json.loads(data.Caller(port).send("/v3/maintenance/status", {}, "{}"))
        if status.get("leader") == status["header"]["member_id"]:
            target = load.Target(port, lambda: sum(member.processor_seconds() for member in members.values()))
            return in_turns.runner(target, work.etcd("put", in_turns.SIZE))
    raise Failed("etcd has no leader")


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    """etcd is called at its leader. With a fixed node, an election would decide whether it has to forward."""
    known = peers.known(chosen.binary)
    for name in chosen.only:
        peers.install(known[name])
    measured = []
    with contextlib.ExitStack() as stack:
        runners = {}
        if tables.OURS in chosen.only:
            runners = start_stator(chosen, folder, stack, 1)
            runners["partitions"] = start_stator(chosen, folder, stack, MANY_PARTITIONS)["endpoint"]
        if "etcd" in chosen.only:
            runners["etcd"] = start_etcd(folder, stack)
        for connections in chosen.connections:
            say(f"{connections} connections")
            settings = load.Load(chosen.seconds, connections, in_turns.MANY_KEYS, chosen.seed, refused_max=0)
            for name, samples in in_turns.measure(runners, settings, chosen.rounds).items():
                measured.append({"connections": connections, "peer": name, "rounds": [dataclasses.asdict(sample) for sample in samples]})
    return {"rounds": chosen.rounds, "seconds": chosen.seconds, "work": measured}, []


def samples_of(raw: Raw) -> dict[int, dict[str, list[Sample]]]:
    """By connections and server."""
    found: dict[int, dict[str, list[Sample]]] = {}
    for one in raw["work"]:
        found.setdefault(one["connections"], {})[one["peer"]] = [Sample(**sample) for sample in one["rounds"]]
    return found


def row_of(name: str, by_name: dict[str, list[Sample]]) -> list[str]:
    samples = by_name[name]
    median = middle(samples)
    lead = f" ({ratio(samples, by_name['etcd']):.1f})" if name != "etcd" and "etcd" in by_name else ""
    others = (median.p50, median.p99, max(sample.p99 for sample in samples), median.processor)
    return [TITLES[name], tables.number(median.rate) + lead, *map(tables.number, others)]


def text(raw: Raw) -> str:
    columns = ["Puts per second", "p50, ms", "p99, ms", "p99 of the worst round, ms", "CPU time per put, µs"]
    introduction = (
        "Each put of 100 B is synced on a majority before the response. The number in brackets is the rate divided by etcd's. "
        "The CPU time is that of all processes of a cluster together."
    )
    parts = [introduction]
    for connections, by_name in samples_of(raw).items():
        parts.append(tables.table(f"Target of {connections} connections", columns, [row_of(name, by_name) for name in TITLES if name in by_name]))
    return "\n\n".join(parts)


def lead_over_etcd(raw: Raw, name: str = "endpoint") -> float | None:
    """The rate through the endpoint, which is what users call, divided by etcd's. Of several numbers of connections, the worst counts."""
    compared = [by_name for by_name in samples_of(raw).values() if {name, "etcd"} <= by_name.keys()]
    return min((ratio(by_name[name], by_name["etcd"]) for by_name in compared), default=None)
