"""Faults with which a node goes on running, and what the cluster has to make of each."""

import dataclasses
import errno
import re
from collections.abc import Callable
from typing import Any

from harness.sick_disk import HANG_MS
from harness.waiting import wait_until

# The lines with which a node finds fault with its own speed.
FINDING = re.compile(r"this node is impaired causes=\S*(?:disk_slow|disk_hung|stuck).*|this node is stuck.*|the links of this node are slow")


@dataclasses.dataclass(frozen=True)
class PartialFault:
    """The cluster is made by prepared_nodes(), with `own_networks` for the links and with `sick_disks` for the others."""

    begin: Callable[[Any, int], None]
    kind: str  # of the problem that names the node
    words: str  # in its text
    keeps_clients: bool

    def is_named(self, nodes: Any, victim: int) -> bool:
        asked = victim % len(nodes.numbers) + 1 if self.kind == "node_down" else victim
        named = [one["text"] for one in nodes.problems(asked) if (one["kind"], one["subject"]) == (self.kind, f"node {victim}")]
        return any(self.words in text for text in named)

    def wait_for_handover(self, nodes: Any, victim: int) -> None:
        """Until the victim is named and leads nothing, and only the right nodes take clients."""
        others = [number for number in nodes.numbers if number != victim]
        wait_until(lambda: self.is_named(nodes, victim), lambda: f"{self.kind} says '{self.words}'\n{nodes.log_tail()}")
        wait_until(lambda: not leaders(nodes, others[0]) & {victim, None}, lambda: f"node {victim} leads nothing\n{nodes.log_tail()}")
        assert all(nodes.routable(number) for number in others)
        if self.kind != "node_down":
            assert nodes.says(victim) and nodes.metrics(victim), "its admin port must not hang with its disk"
            assert nodes.routable(victim) == self.keeps_clients

    def end(self, nodes: Any, victim: int) -> None:
        if nodes.network:
            nodes.network.heal()
        if nodes.sick_disks:
            nodes.sick_disks[victim].heal()
        if self.kind == "node_down":
            nodes.kill(victim)
            nodes.restart(victim)


def leaders(nodes: Any, asked: int) -> set[int | None]:
    status = nodes.says(asked)
    return {status["metadata"]["leader"], *(one["leader"] for table in status["tables"] for one in table["partitions"])}


def findings(nodes: Any, number: int) -> list[str]:
    return FINDING.findall(nodes.log(number))


def slow(calls: str, words: str) -> PartialFault:
    return PartialFault(lambda nodes, victim: nodes.sick_disks[victim].sicken(calls, delay_ms=300), "node_impaired", words, True)


def stopped(calls: str, words: str, **how: int) -> PartialFault:
    return PartialFault(lambda nodes, victim: nodes.sick_disks[victim].sicken(calls, **how), "node_impaired", words, False)


def fail_writes(nodes: Any, victim: int) -> None:
    nodes.down.add(victim)  # a node ends when a write has failed
    nodes.sick_disks[victim].sicken("writes", error=errno.EIO)


SICK_LINKS = {
    "late_links": PartialFault(lambda nodes, victim: nodes.network.delay(victim, 500), "link_slow", "links are slow", True),
    "lossy_links": PartialFault(lambda nodes, victim: nodes.network.lose_around(victim, 10), "link_slow", "lose packets", True),
}
SICK_DISKS = {
    "slow_reads": slow("reads", "reads much slower"),
    "hung_reads": stopped("reads", "reads from the disk hang or fail", delay_ms=HANG_MS),
    "failing_reads": stopped("reads", "reads from the disk hang or fail", error=errno.EIO),
    "slow_writes": slow("writes", "stores items much slower"),
    "hung_writes": stopped("writes", "cannot store items", delay_ms=HANG_MS),
    "failing_writes": PartialFault(fail_writes, "node_down", "is unreachable", False),
    "slow_creations": slow("creations", "stores items much slower"),
    "hung_creations": stopped("creations", "cannot store items", delay_ms=HANG_MS),
    "failing_creations": stopped("creations", "no inodes left", error=errno.ENOSPC),
}
