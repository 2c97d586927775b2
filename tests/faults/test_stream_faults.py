"""A live tail and a consumer group rebuild a table while its leaders, the tail's connections and the group's members are killed."""

import http.client
import itertools
import random
import subprocess
import threading
import time

import pytest
from harness import tables
from harness.cluster import partitions
from harness.live_tail import LiveTail
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.server import BINARY
from harness.stream_writers import BOTH, Writers
from harness.webhook import Webhook


class CutTail:
    """A live tail that is cut after a few records, and goes on at another node."""

    def __init__(self, cluster, table, draw):
        self.cluster, self.table, self.draw = cluster, table, draw
        self.records, self.cuts = [], 0
        self._stopping = False
        self._thread = threading.Thread(target=self._follow, daemon=True)
        self._thread.start()

    def _follow(self):
        last = None
        while not self._stopping:
            try:
                tail = LiveTail(self.draw.choice(self.cluster.ports()), self.table, start="trim_horizon", last=last, timeout=2)
                for last, _, record in itertools.islice(tail.events(), self.draw.randint(1, 40)):
                    self.records.append(record)
                tail.close()
                self.cuts += 1
            except (OSError, http.client.IncompleteRead):  # its node is gone, or nothing came for a while
                pass

    def finish(self):
        self._stopping = True
        self._thread.join()


@pytest.mark.timeout(900)
def test_a_tail_and_a_group_follow_through_faults(own_cluster, long_run, progress):
    cluster = own_cluster(args=["--partitions-per-table", "2"])
    table = tables.create(cluster.client(), StreamSpecification=BOTH)
    hook, draw, members = Webhook(), random.Random(3), []

    def join():
        command = [BINARY, "stream", "consume", table, "--group", "g", "--from", "trim_horizon", "--webhook", hook.url]
        members.append(subprocess.Popen([*command, "--endpoint", ",".join(cluster.endpoints())], stderr=subprocess.DEVNULL))

    try:
        for _ in range(3):
            join()
        writers = Writers(cluster, table, seed=3)
        if not long_run:
            writers.pause_s = 0.02
        writers.start()
        tail = CutTail(cluster, table, draw)
        for number in range(20 if long_run else 3):
            if number == 1:
                cluster.run("split", table)
            leader = partitions(cluster.wait_until_whole(), table)[0]["leader"]
            cluster.kill(leader)
            members.pop(0).kill()
            join()
            time.sleep(2)
            cluster.restart(leader)
        cluster.wait_until_whole()
        writers.stop()
        writers.wait_until_rebuilt_by(lambda: tail.records, "the tail has all changes")
        writers.wait_until_rebuilt_by(hook.records, "the group has all changes")
        tail.finish()
        ids = [record["eventID"] for record in tail.records]
        assert len(ids) == len(set(ids)), "a tail that resumes gets no record twice"
        progress(f"{writers.responses} writes, {len(ids)} records over {tail.cuts} tails, {len(hook.records())} to the group")
    finally:
        for member in members:
            member.kill()
            member.wait()
        hook.close()
