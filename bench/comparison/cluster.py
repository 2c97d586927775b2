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


def start_stator(chosen: argparse.Namespace, folder: pathlib.Path, stack: contextlib.ExitStack) -> in_turns.Runner:
    cluster = shared.cluster(folder / "stator", NODES, chosen.binary, chosen.flags)
    stack.callback(cluster.end)
    cluster.start()
    data.create(data.Caller(cluster.node(1)["port"]), in_turns.TABLE)
    cluster.wait_until_whole()

    def processor_seconds() -> float:
        cluster.check()
        return sum(shared.processor_seconds(cluster.node(number)["pid"]) for number in cluster.numbers)

    leader = cluster.node(cluster.leader_of(in_turns.TABLE))
    return in_turns.runner(load.Target(leader["port"], processor_seconds), in_turns.PUTS)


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
    """The load goes to each leader. With a fixed node, an election would decide which of the two has to forward."""
    known = peers.known(chosen.binary)
    for name in chosen.only:
        peers.install(known[name])
    measured = []
    with contextlib.ExitStack() as stack:
        runners = {name: start_etcd(folder, stack) if name == "etcd" else start_stator(chosen, folder, stack) for name in chosen.only}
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
    rows, verdicts = [], []
    for connections, by_name in samples_of(raw).items():
        for name, samples in by_name.items():
            rows.append([
                f"{peers.described(name).title}, {connections} connections", tables.rate(by_name, name), tables.number(middle(samples).p50),
                ", ".join(tables.number(sample.p99) for sample in samples), tables.processor(by_name, name),
            ])  # fmt: skip
        if len(by_name) == 2:
            lower = sum(ours.p99 < theirs.p99 for ours, theirs in zip(by_name["stator"], by_name["etcd"], strict=True))
            verdicts.append(f"{lower} of {raw['rounds']} rounds with {connections} connections")
    columns = ["puts a second", "p50, ms", "p99 of each round, ms", "processor time for a put, µs"]
    parts = [
        (
            f"`{raw['command']}`: {tables.rounds_of(raw)}. Puts of 100 B go to the leader, and are synced on a majority before the "
            f"answer. {tables.BRACKETS}"
        ),
        tables.table("", columns, rows),
    ]
    if verdicts:
        parts.append(f"Stator's p99 is below etcd's in {', and in '.join(verdicts)}.")
    return "\n\n".join(parts)


def lead_over_etcd(raw: Raw) -> float | None:
    """How many times etcd's puts Stator takes, with the number of connections at which that is least."""
    return min((ratio(both["stator"], both["etcd"]) for both in samples_of(raw).values() if len(both) == 2), default=None)
