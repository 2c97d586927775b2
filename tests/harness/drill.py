"""A drill: a cluster under load while something is done to it. A steady writer tells how long nobody could write; register
clients keep a history; in the end everything acknowledged has to be there and porcupine has to find the history
linearizable.
"""

import math
import time

from harness import tables
from harness.register_clients import HASTY_S, PATIENT_S, RegisterClients
from harness.steady_writer import SteadyWriter
from harness.waiting import during, wait_until
from harness.workload import Workload

SETTLED_S = 0.6  # the same leader for so long: leaders move back to a node that came back
LOOK_S = 0.05


class Drill(Workload):
    """A cluster of tables with one partition, a table in it, and the load."""

    def __init__(self, cluster, checker, name, say, *, rate=100, timeout=PATIENT_S, body_bytes=100, clients=8, hasty=HASTY_S,
                 seed=1):
        super().__init__(cluster, tables.create(cluster.client()), say)
        self.checker = checker
        self.name = name
        self.other_keys = set()  # of the items that the test itself writes to the table
        self.gaps = {}  # what was done: [longest time without an acknowledgement]
        cluster.wait_until_whole()
        self.writer = SteadyWriter(
            self.table, cluster.addresses(), rate=rate, timeout=timeout, body_bytes=body_bytes
        )
        self.registers = RegisterClients(self.table, cluster.addresses(), clients=clients, hasty=hasty, seed=seed)

    def start(self):
        self.writer.start()
        self.registers.start()
        return self

    def stop(self):
        self.writer.finish()
        self.registers.stop()

    def wait_for_progress(self, acknowledgements=20):
        """Until so many writes that are sent from now on have been acknowledged."""
        earlier, sent = len(self.writer.acknowledged), self.writer.sent

        def enough():
            return sum(int(key) >= sent for _, key, _ in self.writer.acknowledged[earlier:]) >= acknowledgements

        wait_until(lambda: enough() or not self.alive(), "writes go on")
        self._check_running()

    def alive(self):
        return self.registers.is_alive() and self.writer.is_alive()

    def _check_running(self):
        self.cluster.check()
        if self.registers.wrong:
            raise self.registers.wrong
        assert self.alive(), "the load has ended"

    def settled_leader(self, settled=SETTLED_S):
        return settled_leader(self.cluster, self.table, settled)

    def around(self, what, event, seconds):
        """The longest time without an acknowledgement depends on the machine, so it is only reported."""
        begun = time.monotonic()
        super().around(what, event, seconds)
        gap = self.writer.longest_gap(begun, time.monotonic())
        self.gaps.setdefault(what, []).append(gap)
        self._check_running()

    def check(self):
        """Nothing is lost, changed or added, and what was seen is linearizable. The cluster has to be whole."""
        history = self.registers.finish()
        for what, gaps in self.gaps.items():
            self.say(f"{what}: {len(gaps)} times, longest time without an acknowledgement p50 {percentile(gaps, 50):.3f} s, "
                     f"p99 {percentile(gaps, 99):.3f} s")
        sent, others = self.writer.sent_keys(), self.registers.keys() | self.other_keys
        for number in self.cluster.numbers:
            held = {item["pk"]["S"]: item for item in tables.scan_all(self.cluster.client(number), self.table, ConsistentRead=True)}
            lost = self.writer.keys() - held.keys()
            assert not lost, f"{len(lost)} acknowledged items are not on node {number}: {sorted(lost)[:5]}"
            changed = sorted(key for key in sent & held.keys() if held[key] != self.writer.item(key))
            assert not changed, f"{len(changed)} items have changed on node {number}: {changed[:5]}"
            extra = held.keys() - sent - others
            assert not extra, f"nobody wrote {len(extra)} items of node {number}: {sorted(extra)[:5]}"
        verdict = self.checker.check(history, self.name)
        self.say(f"nothing lost of {len(self.writer.acknowledged)} acknowledged writes (of {self.writer.sent}; "
                 f"{self.writer.failures}); linearizable: {verdict['operations']} operations on {verdict['keys']} items, "
                 f"{verdict['maybe']} of unknown outcome, decided in {verdict['seconds']:.1f} s")
        return verdict


def settled_leader(cluster, table, settled=SETTLED_S):
    """The leader of the table's partition, once it has been the same for a while."""

    def unchanged():
        leader = cluster.leader_of(table)
        return all(cluster.leader_of(table) == leader for _ in during(settled, LOOK_S)) and leader

    return wait_until(unchanged, f"{table} keeps its leader")


def percentile(values, percent):
    """The smallest of the values that so many percent of them do not exceed."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(len(ordered) * percent / 100) - 1)]
