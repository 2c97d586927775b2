#!/usr/bin/env python3
"""What clients notice of a hung disk, a slow disk, and planned maintenance, on three processes.

    deploy/python bench/impaired_node.py                  all three, in about a minute
    deploy/python bench/impaired_node.py --only slow

For the disks, a client without retries sends 200 puts a second to all three nodes, for a table of six partitions. It needs the build
target slow_sync. For maintenance, boto3 with its default retries uses the launcher's endpoint. The exit code is 1 if an aim is missed.
"""

# mypy: disable-error-code="import-not-found"
import argparse
import contextlib
import pathlib
import sys
import tempfile
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from harness import tables
from harness.cluster import Cluster
from harness.default_writer import no_failed_call
from harness.drill import percentile
from harness.nodes import Nodes, Place
from harness.slow_disk import HANG_MS, SlowDisk
from harness.steady_writer import SteadyWriter

PARTITIONS = 6
MEASURED_S = 5
DELAYED_S = 0.25  # a put that takes longer counts as affected by the hung disk


@contextlib.contextmanager
def puts_beside(disk: SlowDisk, folder: pathlib.Path) -> Iterator[SteadyWriter]:
    places = [Place(folder / f"node-{number}", environment=disk.environment if number == 1 else {}) for number in (1, 2, 3)]
    with contextlib.ExitStack() as stack:
        nodes = Nodes(places, partitions_per_table=PARTITIONS)
        stack.callback(nodes.end)
        nodes.start()
        writer = SteadyWriter(tables.create(nodes.client()), nodes.addresses(), timeout=6)
        writer.start()
        stack.callback(writer.finish)
        time.sleep(4)  # until the leaders are balanced
        yield writer


def hung_disk(folder: pathlib.Path) -> bool:
    disk = SlowDisk(folder / "delay")
    with puts_beside(disk, folder) as writer, disk.delayed(HANG_MS):
        begun = last_affected = time.monotonic()
        failed = 0
        while time.monotonic() < begun + 10:
            time.sleep(0.01)
            if (count := sum(list(writer.failures.values()))) != failed:
                failed, last_affected = count, time.monotonic()
    delayed = [moment for moment, _, seconds in writer.acknowledged if seconds > DELAYED_S]
    outage: float = max([last_affected, *delayed]) - begun
    print(f"hung disk: the last failed or delayed put ended after {outage:.2f} s (aim: 3); {failed} of {writer.sent} failed")
    return outage <= 3


def p99_ms(writer: SteadyWriter) -> float:
    begun = time.monotonic()
    time.sleep(MEASURED_S)
    return 1000 * float(percentile(writer.latencies(begun, time.monotonic()), 99))


def slow_disk(folder: pathlib.Path) -> bool:
    disk = SlowDisk(folder / "delay")
    with puts_beside(disk, folder) as writer:
        healthy = p99_ms(writer)
        with disk.delayed(250):
            time.sleep(10)
            slow = p99_ms(writer)
    failed = sum(writer.failures.values())
    print(f"250 ms syncs: p99 {slow:.1f} ms after 10 s, {healthy:.1f} ms before, ratio {slow / healthy:.2f} (aim: 2); {failed} failed")
    return slow <= 2 * healthy and not failed


def maintenance(folder: pathlib.Path) -> bool:
    """Raises AssertionError if a call fails or is applied twice."""
    cluster = Cluster(folder / "data", args=["--partitions-per-table", str(PARTITIONS)])
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.end)
        cluster.start()
        writers = [stack.enter_context(no_failed_call(cluster.shared_endpoint(), tables.create(cluster.client()))) for _ in range(4)]
        for number in cluster.numbers:
            for verb in ("drain", "restart", "undrain"):
                cluster.run(verb, number)
                writers[0].wait_for_progress(20)
            cluster.wait_for(lambda status: status["healthy"], "the cluster is healthy")
    # A failed call would have raised its error.
    print(f"drain, restart and undrain of each node: 0 of {sum(writer.responses for writer in writers)} calls failed (aim: 0)")
    return True


def main() -> int:
    parts = {"hung": hung_disk, "slow": slow_disk, "drain": maintenance}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", choices=parts)
    only = parser.parse_args().only
    met = []
    for name in [only] if only else parts:
        with tempfile.TemporaryDirectory(prefix="stator-impaired-") as folder:
            met.append(parts[name](pathlib.Path(folder)))
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
