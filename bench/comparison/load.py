"""Measures one piece of work on one server: wrk sends HTTP, redis-benchmark speaks to Redis."""

import csv
import dataclasses
import http.client
import math
import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Callable
from typing import Any

from comparison import data, shared, work
from comparison.peers import Server, program
from comparison.process import Failed
from comparison.statistic import Sample

SCRIPT = pathlib.Path(__file__).with_name("requests.lua")
REFUSED_MAX = 0.001  # of all requests; with more, the rate would be one of refusals
SLOW = 10  # times as long, where nothing was answered
ANSWER_TIMEOUT_S = 30.0
FIRST_REQUESTS = 2000  # of redis-benchmark, which takes no duration: they show how many fill it


class Missing(Failed):
    """The server has no such operation."""


@dataclasses.dataclass(frozen=True)
class Load:
    seconds: int
    connections: int
    keys: int
    seed: int
    noise: pathlib.Path | None = None  # random text for requests.lua
    refused_max: float = REFUSED_MAX
    oldest: int = 0  # the first key of a queue


@dataclasses.dataclass(frozen=True)
class Target:
    """Where wrk sends its requests, and the processor time that the processes behind that port have used so far."""

    port: int
    processor_seconds: Callable[[], float]  # raises if a process has ended
    more_ports: tuple[int, ...] = ()  # each gets as many of the connections as `port`


def target_of(server: Any) -> Target:
    """Takes a peer's Server, or one of the tests' harness."""
    if isinstance(server, Server):
        return Target(server.port, server.process.processor_seconds)

    def processor_seconds() -> float:
        server.check()
        return shared.processor_seconds(server.pid)

    return Target(server.port, processor_seconds)


def measure(server: Server, name: str, size: int, load: Load) -> Sample:
    """Raises Missing where the server lacks the operation, and Failed where it does not do it."""
    if server.peer.protocol == "redis":
        command = work.redis(name, size)
        if not command:
            raise Missing
        return run_redis(server, command, load)
    templates = work.etcd(name, size) if server.peer.protocol == "etcd" else work.dynamodb(name, size)
    if not templates:
        raise Missing
    kind = work.WORKS[name]
    if kind.connections_max:
        load = dataclasses.replace(load, connections=min(load.connections, kind.connections_max))
    if kind.table == work.QUEUE:
        load = dataclasses.replace(load, keys=work.QUEUE_ITEMS, oldest=data.trim_queue(data.Caller(server.port)))
    sample = run_wrk(server, templates, load, kind.keys)
    server.settle()  # what it has left to do must not slow the next server
    return sample


def run_wrk(server: Server, templates: list[work.Template], load: Load, keys: str, tables: int = 1) -> Sample:
    """For longer where nothing was answered in the time."""
    for seconds in (load.seconds, SLOW * load.seconds):
        figures = wrk(target_of(server), templates, dataclasses.replace(load, seconds=seconds), keys, tables)
        if figures["requests"]:
            return sample_of(figures)
        server.settle()
    raise Failed(f"no answer in {SLOW * load.seconds} s")


def sample_of(figures: dict[str, float]) -> Sample:
    if not figures["requests"]:
        raise Failed("no request was answered; give more --seconds")
    return Sample(figures["rate"], figures["p50"], figures["p99"], figures["processor"] * 1e6 / figures["requests"])


def wrk_figures(output: str) -> dict[str, float]:
    """Reads requests, rate, and p50 and p99 in milliseconds from what wrk printed."""
    figures = {"requests": float(re.findall(r"(\d+) requests in", output)[0]), "rate": float(re.findall(r"Requests/sec:\s+(\S+)", output)[0])}
    for percentile, number, unit in re.findall(r"^\s+(50|99)%\s+([0-9.]+)(us|ms|s)", output, re.MULTILINE):
        figures[f"p{percentile}"] = float(number) * {"us": 0.001, "ms": 1, "s": 1000}[unit]
    return figures


def wrk(target: Target, templates: list[work.Template], load: Load, keys: str = "uniform", tables: int = 1) -> dict[str, float]:
    """Runs wrk once. Returns requests, rate, p50, p99, and the server's processor time in seconds."""
    ports = [target.port, *target.more_ports]
    connections = math.ceil(load.connections / len(ports)) * len(ports)
    with tempfile.NamedTemporaryFile("w", prefix="stator-requests-") as file:
        for template in templates:
            file.write(f"{template.text(target.port)}\0" * template.weight)
        file.flush()
        before = target.processor_seconds()
        done = subprocess.run(
            [program("wrk"), f"-t{len(ports)}", f"-c{connections}", f"-d{load.seconds}s", "--timeout", "30s", "--latency", "-s", str(SCRIPT),
             f"http://127.0.0.1:{target.port}", "--", str(load.seed), file.name, str(load.keys), keys, str(tables), str(load.noise or ""),
             str(load.oldest)],
            env={**os.environ, "WRK_PORTS": " ".join(map(str, ports))}, capture_output=True, text=True, check=False,
        )  # fmt: skip
        used = target.processor_seconds() - before
    if done.returncode != 0 or "requests in" not in done.stdout:
        raise Failed(f"wrk: {(done.stderr or done.stdout).strip()[-300:]}")
    figures = wrk_figures(done.stdout)
    refused = sum(int(number) for number in re.findall(r"Non-2xx or 3xx responses: (\d+)", done.stdout))
    errors = re.search(r"Socket errors: (.*)", done.stdout)
    if errors:
        raise Failed(f"socket errors: {errors[1]}")
    if refused > load.refused_max * figures["requests"]:
        raise Failed(f"{refused} of {figures['requests']:.0f} requests were refused; asked once more: {answer(target, templates[0])}")
    return figures | {"processor": used}


def answer(target: Target, template: work.Template) -> str:
    """To one request."""
    body = template.body.replace(work.NOISE, "A")
    for key in range(body.count(work.KEY)):
        body = body.replace(work.KEY, f"{key:08}", 1)
    connection = http.client.HTTPConnection("127.0.0.1", target.port, timeout=ANSWER_TIMEOUT_S)
    try:
        connection.request("POST", template.path, body, template.headers())
        response = connection.getresponse()
        return f"{response.status} {response.read()[:200].decode(errors='replace')}"
    except (OSError, http.client.HTTPException) as failure:
        return repr(failure)
    finally:
        connection.close()


def run_redis(server: Server, command: list[str], load: Load) -> Sample:
    first = benchmark_redis(server, command, load, FIRST_REQUESTS)
    return benchmark_redis(server, command, load, max(FIRST_REQUESTS, int(first.rate * load.seconds)))


def benchmark_redis(server: Server, command: list[str], load: Load, requests: int) -> Sample:
    before = server.process.processor_seconds()
    done = subprocess.run(
        ["redis-benchmark", "-p", str(server.port), "-c", str(load.connections), "-n", str(requests), "-r", str(load.keys), "--csv", *command],
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    used = server.process.processor_seconds() - before
    rows = list(csv.DictReader(line for line in done.stdout.splitlines() if line.startswith('"')))
    if done.returncode != 0 or not rows:
        raise Failed(f"redis-benchmark: {(done.stderr or done.stdout).strip()[-300:]}")
    return Sample(float(rows[0]["rps"]), float(rows[0]["p50_latency_ms"]), float(rows[0]["p99_latency_ms"]), used * 1e6 / requests)
