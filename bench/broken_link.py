"""The time from a break of one link between three processes until all requests succeed again. Needs root and nft. Takes a minute.

Writes go to all nodes in turn and to all partitions, with a short timeout and no retries.
"""

import argparse
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests"))
from harness import networks, tables  # type: ignore[import-not-found]
from harness.nodes import Nodes, Place  # type: ignore[import-not-found]
from harness.steady_writer import SteadyWriter  # type: ignore[import-not-found]
from harness.waiting import wait_until  # type: ignore[import-not-found]

RATE = 200
TIMEOUT_S = 0.5
OBSERVED_S = 8.0
AIM_S = 3.0


def outage(nodes: Nodes, table: str, fault: Callable[[int, int], None], node: int) -> float:
    """Seconds from the fault until the first write after which none failed."""
    writer = SteadyWriter(table, nodes.addresses(), rate=RATE, timeout=TIMEOUT_S)
    writer.start()
    try:
        time.sleep(1)
        first: int = writer.sent
        fault(node, node % 3 + 1)
        time.sleep(OBSERVED_S)
    finally:
        writer.finish()
    failed = set(range(first, writer.sent)) - set(map(int, writer.keys()))
    return (max(failed) + 1 - first) / RATE if failed else 0.0


def measure(network: networks.Network, nodes: Nodes, rounds: int) -> None:
    faults: dict[str, Callable[[int, int], None]] = {
        "cut in one direction": network.drop,
        "cut in both directions": network.cut,
        "30% of the packets lost": lambda one, other: network.lose_between(one, other, 30),
    }
    table = tables.create(nodes.client())
    for turn, (name, fault) in enumerate(faults.items()):
        outages = []
        for number in range(rounds):
            wait_until(lambda: not any(nodes.metric(n, 'stator_problems{kind="link_broken"}') for n in nodes.numbers), "all links work")
            nodes.wait_until_whole()
            outages.append(outage(nodes, table, fault, (turn * rounds + number) % 3 + 1))
            network.heal()
        print(f"{name:<24} median {statistics.median(outages):.2f} s, maximum {max(outages):.2f} s (aim: {AIM_S:.0f} s)", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--rounds", type=int, default=1, metavar="N", help="breaks of each kind [1]")
    rounds = parser.parse_args().rounds
    if reason := "--rounds must be at least 1" if rounds < 1 else networks.why_not():
        parser.error(reason)
    with tempfile.TemporaryDirectory(prefix="stator-broken-link-") as folder:
        network = networks.Network()
        places = [
            Place(pathlib.Path(folder, str(n)), host=network.host(n), port=8000, admin_port=8100, link_port=8200, before=network.within(n))
            for n in network.numbers
        ]
        nodes = Nodes(places, partitions_per_table=6)
        try:
            nodes.start()
            measure(network, nodes, rounds)
        finally:
            nodes.end()
            network.close()


if __name__ == "__main__":
    main()
