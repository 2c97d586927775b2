"""What an application behind HAProxy notices when nodes fail, restart and are added. Needs root.

    deploy/python bench/behind_balancer.py            three rounds of each failure
    deploy/python bench/behind_balancer.py --quick    one round, and a --connection-age of 10 s

Each node has a network namespace, and HAProxy runs deploy/cluster/haproxy.cfg. One boto3 client and one JavaScript client,
both with default settings, are each shared by several workers that call `ADD 1`. Other clients send puts directly to two nodes while
the third is silent. It exits with 1 if a call fails, a counter is wrong, or HAProxy drops a healthy node.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Iterator
from typing import Any

import boto3
from botocore.exceptions import BotoCoreError, ClientError
from comparison import open_loop, options, publish
from comparison.results import Raw

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from harness import networks, tables  # type: ignore[import-not-found]
from harness.haproxy import HAPROXY, Balancer, balancer  # type: ignore[import-not-found]
from harness.nodes import Nodes, Place  # type: ignore[import-not-found]
from harness.server import ROOT  # type: ignore[import-not-found]
from harness.waiting import wait_until  # type: ignore[import-not-found]

JAVASCRIPT = ROOT / "tests/tools/javascript"
PYTHON_WORKERS = 10  # the size of boto3's pool
JAVASCRIPT_WORKERS = 20
# All workers call at the same moments. Otherwise two or three connections would carry everything, and might miss the failure.
PAUSE_S = 0.1
PUTS_PER_S = 100
HANG_S = 90
SPREAD_S = 120


@dataclasses.dataclass
class Tally:
    key: str
    acknowledged: int = 0
    failed: int = 0
    retries: int = 0
    longest: float = 0


def count(client: Any, table: str, key: str, stopping: threading.Event) -> Tally:
    tally = Tally(key)
    while not stopping.wait(PAUSE_S - time.monotonic() % PAUSE_S):
        began = time.monotonic()
        try:
            response = client.update_item(
                TableName=table,
                Key={"pk": {"S": key}},
                UpdateExpression="ADD n :one",
                ExpressionAttributeValues={":one": {"N": "1"}},
            )
            tally.retries += response["ResponseMetadata"]["RetryAttempts"]
            tally.acknowledged += 1
        except (BotoCoreError, ClientError) as error:
            print(f"boto3: {error}", file=sys.stderr)
            tally.failed += 1
        tally.longest = max(tally.longest, time.monotonic() - began)
    return tally


class Benchmark:
    def __init__(
        self, network: networks.Network, nodes: Nodes, proxy: Balancer
    ) -> None:
        self.network, self.nodes, self.proxy = network, nodes, proxy
        self.table = tables.create(nodes.client())
        self.put_tables = {
            use: tables.create(nodes.client()) for use in ("busy", "idle")
        }
        self.longest_puts = dict.fromkeys(self.put_tables, 0.0)
        self.failed_puts = 0
        self.tallies: list[Tally] = []
        self.events: dict[
            str, Raw
        ] = {}  # by kind: each SDK's longest call, and the retries of all rounds

    @contextlib.contextmanager
    def application(self, kind: str, event: str) -> Iterator[None]:
        """Runs new clients during the event, and prints a row for each SDK."""
        self.nodes.wait_until_whole()
        self.proxy.wait_for("UP", *self.nodes.numbers)
        endpoint, stopping = f"http://127.0.0.1:{self.proxy.port}", threading.Event()
        client = boto3.client(
            "dynamodb",
            "us-east-1",
            endpoint_url=endpoint,
            aws_access_key_id="any",
            aws_secret_access_key="any",
        )
        words = [
            JAVASCRIPT,
            ROOT / "build/javascript/tests/count.mjs",
            endpoint,
            self.table,
            event,
            JAVASCRIPT_WORKERS,
            PAUSE_S,
        ]
        with (
            concurrent.futures.ThreadPoolExecutor(PYTHON_WORKERS) as pool,
            subprocess.Popen(
                [str(word) for word in words],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
            ) as script,
        ):
            try:
                assert script.stdout and script.stdout.readline(), (
                    "the JavaScript client did not start"
                )
                workers = [
                    pool.submit(count, client, self.table, f"{event}/{n}", stopping)
                    for n in range(PYTHON_WORKERS)
                ]
                time.sleep(3)
                yield
                stopping.set()
                javascript = [
                    Tally(**one)
                    for one in json.loads(script.communicate(timeout=HANG_S)[0])
                ]
            finally:
                stopping.set()
                script.kill()
        client.close()
        figures = self.events.setdefault(kind, {"longest": {}, "retries": 0})
        for sdk, tallies in (
            ("boto3", [worker.result() for worker in workers]),
            ("JavaScript", javascript),
        ):
            self.tallies += tallies
            figures["longest"][sdk] = max(
                figures["longest"].get(sdk, 0), *(one.longest for one in tallies)
            )
            figures["retries"] += sum(one.retries for one in tallies)
            sums = [
                f"{sum(getattr(one, name) for one in tallies):6} {name}"
                for name in ("acknowledged", "retries", "failed")
            ]
            print(
                f"{event:18} {sdk:10}  longest call {max(one.longest for one in tallies):5.2f} s",
                *sums,
                flush=True,
            )

    def kill(self, number: int) -> None:
        with self.application("kill", f"node {number} is killed"):
            self.nodes.kill(number)
            time.sleep(3)
        self.nodes.restart(number)

    def silence(self, number: int) -> None:
        with self.application("silence", f"node {number} is silent"):
            downs = self.proxy.count_downs()
            self.network.isolate(number, from_clients=True)
            time.sleep(8)
        assert self.proxy.count_downs() == downs | {number: downs[number] + 1}, (
            "HAProxy must drop the silent node, and no other"
        )
        self.network.heal()

    @contextlib.contextmanager
    def puts(self, use: str, silent: int, since: float = 0) -> Iterator[None]:
        """Sends puts directly to the other nodes, and prints the longest. It counts from `since` if the clients start after the fault."""
        others = [
            self.nodes.address(number)
            for number in self.nodes.numbers
            if number != silent
        ]
        put = open_loop.Client(
            "PutItem",
            lambda: {
                "TableName": self.put_tables[use],
                "Item": {"pk": {"S": uuid.uuid4().hex}},
            },
            PUTS_PER_S,
        )
        with open_loop.running(others, [put]) as calls:
            yield
        slowest, failed = (
            max(calls, key=lambda call: call.ms),
            sum(1 for call in calls if call.error),
        )
        longest = slowest.ms / 1000 + (slowest.began - since if since else 0)
        self.longest_puts[use] = max(self.longest_puts[use], longest)
        self.failed_puts += failed
        print(
            f"node {silent} is silent   {use} table  longest put  {longest:5.2f} s {failed:6} failed",
            flush=True,
        )

    def silence_beside_puts(self, number: int) -> None:
        def leads_both_tables() -> bool:
            known = {
                table["name"]: table["partitions"]
                for table in self.nodes.wait_until_whole()["tables"]
            }
            return all(
                any(one["leader"] == number for one in known[name])
                for name in self.put_tables.values()
            )

        wait_until(leads_both_tables, f"node {number} has its leaderships")
        with self.puts("busy", number):
            time.sleep(3)  # meanwhile, the groups of the other table go to rest
            began = time.monotonic()
            self.network.isolate(number, from_clients=True)
            with self.puts("idle", number, since=began):
                time.sleep(3)
        self.network.heal()

    def restart_all(self) -> None:
        """As docs/operate/machines.md describes it."""
        first = self.nodes.places[0]
        check = [
            self.nodes.binary,
            "cluster",
            "status",
            "--check-restart",
            "--admin",
            f"http://{first.host}:{first.admin_port}",
        ]
        with self.application("restart", "rolling restart"):
            for number in self.nodes.numbers:
                self.nodes.terminate(number)
                self.nodes.restart(number)
                wait_until(
                    lambda: (
                        subprocess.run(
                            check, capture_output=True, check=False
                        ).returncode
                        == 0
                    ),
                    "a restart is safe",
                )

    def shares(self) -> list[float]:
        """Of each node in the next five seconds. An even share is 1."""

        def counts() -> list[float]:
            return [
                self.nodes.metric(
                    number, 'stator_requests_total{operation="UpdateItem"}'
                )
                for number in self.nodes.numbers
            ]

        before = counts()
        time.sleep(5)
        served = [now - earlier for now, earlier in zip(counts(), before)]
        return [one * len(served) / sum(served) for one in served]

    def grow(self, added: list[Place]) -> None:
        with self.application("grow", "three nodes added"):
            began = time.monotonic()
            self.nodes.places += added
            self.nodes.restart(4, 5, 6)
            while (
                min((shares := self.shares())[3:]) < 0.5
                and time.monotonic() < began + SPREAD_S
            ):
                pass
            seconds = time.monotonic() - began
        print(
            f"after {seconds:.0f} s, nodes 1 to 6 have these parts of an even share:",
            *(f"{one:.2f}" for one in shares),
        )

    def is_correct(self) -> bool:
        items = tables.scan_all(
            self.nodes.client(attempts=5), self.table, ConsistentRead=True
        )
        stored = {item["pk"]["S"]: int(item["n"]["N"]) for item in items}
        wrong = [
            one
            for one in self.tallies
            if not 0 <= stored.get(one.key, 0) - one.acknowledged <= one.failed
        ]
        print(
            f"{sum(one.acknowledged for one in self.tallies)} acknowledged calls; {len(wrong)} wrong counters",
            *wrong,
        )
        return (
            not wrong
            and not self.failed_puts
            and not any(one.failed for one in self.tallies)
        )


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--quick", action="store_true", help="the short form")
    options.add_outputs(parser)
    chosen = parser.parse_args()
    quick = chosen.quick
    if quick and chosen.write_docs:
        parser.error(
            "published figures need all three rounds, so --quick does not take --write-docs"
        )
    if problem := networks.why_not() or (
        not HAPROXY and "haproxy is not installed (deploy/install test)"
    ):
        parser.error(problem)
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ["AWS_CONFIG_FILE"] = os.devnull  # it could change the SDKs' retries
    subprocess.run(
        [JAVASCRIPT, "--version"], check=True, stdout=subprocess.DEVNULL
    )  # installs it while there is a network
    print(f"{os.cpu_count()} cores, load average {os.getloadavg()[0]:.1f}")
    args = [
        "--drain-delay",
        "5",
        *(["--connection-age", "10"] if quick else []),
    ]  # the harness turns the default delay off
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="stator-balancer-"))
        )
        stack.enter_context(networks.steady_network())
        network = stack.enter_context(contextlib.closing(networks.Network(6)))
        args += ["--trusted-proxies", network.host(0)]
        places = [
            Place(
                folder / str(n),
                None,
                network.host(n),
                8000,
                8100,
                8200,
                network.within(n),
                args=args,
                zone="abc"[n % 3],
            )
            for n in network.numbers
        ]
        nodes = Nodes(places[:3], partitions_per_table=6)
        stack.callback(nodes.end)
        nodes.start()
        benchmark = Benchmark(network, nodes, stack.enter_context(balancer(places)))
        victims = [1] if quick else [1, 2, 3]
        for failure in benchmark.kill, benchmark.silence, benchmark.silence_beside_puts:
            for number in victims:
                failure(number)
        benchmark.restart_all()
        benchmark.grow(places[3:])
        if not benchmark.is_correct():
            return 1
    chosen.binary = pathlib.Path(nodes.binary)
    raw = {
        "rounds": len(victims),
        "events": benchmark.events,
        "acknowledged": sum(one.acknowledged for one in benchmark.tallies),
    }
    raw["longest_puts"] = benchmark.longest_puts
    publish.report(
        "failover",
        {"command": options.command("bench/behind_balancer.py"), **raw},
        chosen,
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())
