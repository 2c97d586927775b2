"""A sustained fill: minutes of new items that do not compress, under random keys, for one server after the other.

Short rounds on a small table fit into memory. This shows what compaction or a growing B-tree costs.
"""

import argparse
import http.client
import os
import pathlib
import shutil
import statistics
from collections.abc import Callable, Sequence

from comparison import data, load, peers, shared, tables, work
from comparison.peers import Peer, Server
from comparison.process import Failed, say
from comparison.results import Raw

EDGE_INTERVALS = 3  # at the start and at the end, whose rates are compared


def fill(server: Server, chosen: argparse.Namespace, noise: pathlib.Path) -> Raw:
    """Starts wrk again for each interval, at once, so that the server gets no time to catch up."""
    if server.peer.protocol == "dynamodb":
        data.create(data.Caller(server.port), work.table(work.FILL_SIZE))
    server.settle()
    templates, pid = [work.new_item(server.peer.protocol)], server.process.pid
    written, processor = server.process.written_bytes(), server.process.processor_seconds()
    rates, p99s, items, anonymous = [], [], 0, 0
    intervals = chosen.fill_seconds // chosen.seconds
    for number in range(intervals):
        settings = load.Load(chosen.seconds, chosen.connections[0], 1, chosen.seed * intervals + number, noise, refused_max=0)
        figures = load.wrk(load.target_of(server), templates, settings)
        rates.append(round(figures["rate"]))
        p99s.append(figures["p99"])
        items += int(figures["requests"])
        anonymous = max(anonymous, shared.memory_bytes(pid, "RssAnon"))
        say(f"  {server.peer.title} {(number + 1) * chosen.seconds:>4} s {rates[-1]:>9,}/s  p99 {p99s[-1]:.1f} ms")
    if not items:
        raise Failed("no put was answered")
    return {
        "interval": chosen.seconds, "connections": chosen.connections[0], "rates": rates, "p99": p99s, "items": items,
        "written": server.process.written_bytes() - written, "processor": server.process.processor_seconds() - processor,
        "memory": shared.memory_bytes(pid, "VmHWM"), "anonymous": anonymous, "disk": server.disk_bytes(),
    }  # fmt: skip


def fill_new_server(peer: Peer, chosen: argparse.Namespace, folder: pathlib.Path, noise: pathlib.Path) -> Raw:
    peers.install(peer)
    os.sync()  # the previous server's writes must not slow this one
    server = Server(peer, folder)
    try:
        return fill(server, chosen, noise)
    finally:
        server.stop()
        shutil.rmtree(folder)


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> tuple[Raw, list[str]]:
    """The figures by server, and why one is missing."""
    noise = work.write_noise(folder, chosen.seed)
    known, servers, reasons = peers.known(chosen.binary, chosen.flags), {}, []
    for name in chosen.only:
        try:
            servers[name] = fill_new_server(known[name], chosen, folder / name, noise)
        except (Failed, OSError, http.client.HTTPException) as failure:
            reasons.append(f"{known[name].title}: {failure}")
            say(f"left out: {reasons[-1]}")
    return {"servers": {name: {"flags": chosen.flags if name == tables.OURS else [], **run} for name, run in servers.items()}}, reasons


def edge_of(rates: Sequence[float]) -> int:
    """The intervals at each end: fewer in a short fill, so that the ends do not overlap."""
    return max(1, min(EDGE_INTERVALS, len(rates) // 2))


def ends(rates: Sequence[float]) -> tuple[float, float]:
    """The rate at the start and at the end."""
    return statistics.mean(rates[: edge_of(rates)]), statistics.mean(rates[-edge_of(rates) :])


def last_over_first(rates: Sequence[float]) -> float:
    first, last = ends(rates)
    return last / first if first else 0.0


def write_amplification(run: Raw) -> float:
    return float(run["written"] / (run["items"] * work.FILL_SIZE))


def text(raw: Raw) -> str:
    runs: dict[str, Raw] = raw["servers"]
    described = [peers.described(name) for name in runs]
    one = next(iter(runs.values()))
    edge = edge_of(one["rates"]) * one["interval"]
    figures: dict[str, Callable[[Raw], float]] = {
        "Items put": lambda run: run["items"],
        f"Puts per second, first {edge} s": lambda run: ends(run["rates"])[0],
        f"Puts per second, last {edge} s": lambda run: ends(run["rates"])[1],
        "Last rate divided by first": lambda run: last_over_first(run["rates"]),
        f"p99 in the worst {one['interval']} s, ms": lambda run: max(run["p99"]),
        "CPU time per put, µs": lambda run: 1e6 * run["processor"] / run["items"],
        "Write amplification": write_amplification,
        "Disk space at the end, MiB": lambda run: run["disk"] / tables.MIB,
        "Peak memory, MiB": lambda run: run["memory"] / tables.MIB,
        "Peak memory without mapped files, MiB": lambda run: run["anonymous"] / tables.MIB,
    }
    rows = [[title, *(tables.number(figure(run)) for run in runs.values())] for title, figure in figures.items()]
    flags = "".join(f" Stator runs with `{' '.join(run['flags'])}`." for run in runs.values() if run["flags"])
    return (
        f"In this benchmark, {one['connections']} connections put new 1 KB items that do not compress, under random keys. The servers run "
        f"one after the other for the same time, so a faster server ends with a larger table.{flags} {tables.durability(described)}"
        f"\n\n{tables.table('Measurement', [peer.title for peer in described], rows)}\n\n"
        "Write amplification is the number of bytes written to disk (`write_bytes` in `/proc/PID/io`) per byte of the items."
    )
