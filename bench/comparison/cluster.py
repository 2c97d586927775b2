"""Three processes of Stator beside three of etcd."""
from __future__ import annotations

import argparse
import contextlib
import dataclasses
import functools
import json
import pathlib

from comparison import data, in_turns, load, peers, shared, tables, work
from comparison.process import Failed, Process, say
from comparison.results import Raw
from comparison.statistic import Sample, middle, ratio

NODES = 3
TITLES = {"stator": "Stator's leader", "nodes": "Stator's three nodes", "endpoint": "Stator's endpoint", "etcd": "etcd's leader"}


def start_stator(chosen: argparse.Namespace, folder: pathlib.Path, stack: contextlib.ExitStack) -> dict[str, in_turns.Runner]:
    """Returns a runner for each way in which clients reach the cluster."""
    cluster = shared.cluster(folder / "stator", NODES, chosen.binary, chosen.flags)
    stack.callback(cluster.end)
    cluster.start()
    data.create(data.Caller(cluster.node(1)["port"]), in_turns.TABLE)
    cluster.wait_until_whole()
    nodes, endpoint = cluster.state()["nodes"], cluster.state()["endpoint"]

    def processor_seconds() -> float:
        cluster.check()
        return sum(shared.processor_seconds(process["pid"]) for process in [*nodes, endpoint])

    def runner(port: int, *more_ports: int) -> in_turns.Runner:
        return in_turns.runner(load.Target(port, processor_seconds, more_ports), in_turns.PUTS)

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
    """Leader is compared with leader. With a fixed node, an election would decide which of the two has to forward."""
    known = peers.known(chosen.binary)
    for name in chosen.only:
        peers.install(known[name])
    measured = []
    with contextlib.ExitStack() as stack:
        runners = start_stator(chosen, folder, stack) if tables.OURS in chosen.only else {}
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


def text(raw: Raw) -> str:
    rows, verdicts, shares = [], [], []
    for connections, by_name in samples_of(raw).items():
        for name, samples in by_name.items():
            rows.append([
                f"{TITLES[name]}, {connections}", tables.rate(by_name, name), tables.number(middle(samples).p50),
                ", ".join(tables.number(sample.p99) for sample in samples), tables.processor(by_name, name),
            ])  # fmt: skip
        if {"stator", "etcd"} <= by_name.keys():
            lower = sum(ours.p99 < theirs.p99 for ours, theirs in zip(by_name["stator"], by_name["etcd"], strict=True))
            verdicts.append(f"{lower} of {raw['rounds']} rounds with {connections} connections")
        if "endpoint" in by_name:
            others = {"nodes": "of the three nodes' rate", "stator": "of the leader's", "etcd": "times etcd's"}
            ratios = [f"{ratio(by_name['endpoint'], by_name[name]):.2f} {words}" for name, words in others.items() if name in by_name]
            shares.append(f"With {connections} connections, the launcher's endpoint has {', '.join(ratios)}.")
    columns = ["puts a second", "p50, ms", "p99 of each round, ms", "processor time for a put, µs"]
    if verdicts:
        shares.append(f"The leader's p99 is below etcd's in {', and in '.join(verdicts)}.")
    return (
        f"`{raw['command']}`: {tables.rounds_of(raw)}. Puts of 100 B are synced on a majority before the answer. In brackets: the rate "
        f"of Stator's leader over that line's.\n\n{tables.table('sent to, connections', columns, rows)}\n\n{' '.join(shares)}"
    )


def lead_over_etcd(raw: Raw) -> float | None:
    """How many times etcd's puts Stator takes, with the number of connections at which that is least."""
    compared = [by_name for by_name in samples_of(raw).values() if {"stator", "etcd"} <= by_name.keys()]
    return min((ratio(by_name["stator"], by_name["etcd"]) for by_name in compared), default=None)
