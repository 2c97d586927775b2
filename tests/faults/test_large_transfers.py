"""Snapshots that take long. A slow link keeps each one under way until the test has done its part."""

import base64
import http.client
import itertools
import json
import random
import re
import shutil
import subprocess

from harness import raw_http, tables
from harness.commands import run
from harness.waiting import DEADLINE_S, during, wait_until

MIB = 1 << 20
ITEMS_PER_MIB = 4
BODY = base64.b64encode(random.Random(1).randbytes(MIB // ITEMS_PER_MIB * 3 // 4)).decode()
LOG_MIB = 256  # that is kept for any member
SLOW, FAST = 1, 1000  # megabytes a second
STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}


class Partition:
    """A table of one partition with `size_mib` of items, and a follower that is to receive a snapshot of it."""

    def __init__(self, nodes, size_mib, **shape):
        self.nodes, self.size_mib = nodes, size_mib
        self.table = tables.create(nodes.client(), **shape)
        nodes.wait_until_whole()
        self.leader = nodes.leader_of(self.table)
        self.receiver = next(number for number in nodes.numbers if number != self.leader)
        self.versions = {}
        self.begun_at_first = None
        self._counter = itertools.count()
        self.write(size_mib)

    def write(self, mebibytes):
        """Overwrites the items in turn. The requests have no ids, for which the log would be kept as well."""
        connection = http.client.HTTPConnection(*self.nodes.address(self.leader), timeout=DEADLINE_S)

        def put(item):
            body = json.dumps({"TableName": self.table, "Item": item})
            connection.request("POST", "/", body, raw_http.headers_for("PutItem"))
            response = connection.getresponse()
            response.read()
            return response.status == 200

        for version in itertools.islice(self._counter, mebibytes * ITEMS_PER_MIB):
            key = str(version % (self.size_mib * ITEMS_PER_MIB))
            item = {"pk": {"S": key}, "version": {"N": str(version)}, "body": {"S": BODY}}
            wait_until(lambda item=item: put(item), "the item is written")
            self.versions[key] = str(version)
        connection.close()

    def begin_transfer(self, as_voter=False, writing_mib=0):
        """The receiver loses its folder, or else falls behind the log. Returns once it has a part of the snapshot."""
        if not as_voter:
            self.nodes.wait_until_whole()
        self.nodes.kill(self.receiver)
        if as_voter:
            self.write(LOG_MIB + 64)
        else:
            shutil.rmtree(self.nodes.node_folder(self.receiver))
        self.nodes.network.limit_rate(self.receiver, SLOW)
        self.nodes.launch(self.receiver)
        wait_until(lambda: self.write(writing_mib) or self.snapshots_begun(), self.nodes.log_tail, interval=0.1)
        # The slow link may break before the first piece is acknowledged. The leader then begins again, since nothing is lost.
        while (begun := self.snapshots_begun()) != self.begun_at_first:
            self.begun_at_first = begun
            self.wait_until_sent(self.sent_mib() + 4, writing_mib)

    def sent_mib(self):
        return self.nodes.metric(self.leader, 'stator_link_bytes_total{class="bulk",direction="out"}') / MIB

    def wait_until_sent(self, mebibytes, writing_mib=0):
        wait_until(lambda: self.write(writing_mib) or self.sent_mib() >= mebibytes, self.nodes.log_tail, interval=0.1)

    def log_mib(self):
        return self.nodes.metric(self.leader, 'stator_leveldb_bytes{database="log",level="0"}') / MIB

    def snapshots_begun(self):
        logs = "".join(self.nodes.log(number) for number in self.nodes.numbers)
        return len(re.findall(r"partition [1-9]\d*: sending a snapshot", logs))

    def finish(self):
        """Waits for the receiver, and checks the items of its own replica."""
        self.nodes.network.limit_rate(self.receiver, FAST)
        self.nodes.wait_until_whole()
        others = [number for number in self.nodes.numbers if number != self.receiver]
        for number in others:
            assert run("cluster", "drain", str(number), "--peers", self.peers()).returncode == 0
        wait_until(lambda: self.nodes.leader_of(self.table) == self.receiver, "the receiver leads")
        items = tables.scan_all(self.nodes.client(self.receiver, attempts=10), self.table, ConsistentRead=True)
        assert {item["pk"]["S"]: item["version"]["N"] for item in items} == self.versions
        assert all(item["body"]["S"] == BODY for item in items)

    def peers(self):
        return ",".join(place.link_address for place in self.nodes.places)


def test_a_transfer_outlasts_a_pause_and_a_trim(own_nodes):
    nodes = own_nodes(own_networks=True, args=["--stream-retention", "8"])
    partition = Partition(nodes, 2, **STREAM)
    partition.write(40)
    partition.begin_transfer(writing_mib=1)
    (third,) = set(nodes.numbers) - {partition.leader, partition.receiver}
    wait_until(lambda: nodes.metric(third, "stator_stream_log_bytes") < MIB, "the other follower has trimmed", interval=0.1)
    nodes.pause(partition.receiver)
    wait_until(lambda: nodes.metric(partition.leader, "stator_link_peers") == 1, "the connection is broken", interval=0.1)
    nodes.resume(partition.receiver)
    partition.finish()
    assert partition.snapshots_begun() == partition.begun_at_first, nodes.log_tail()
    wait_until(lambda: nodes.metric(partition.leader, "stator_stream_log_bytes") < MIB, "the leader has trimmed too", interval=0.1)


def test_a_voter_goes_on_where_it_was_after_it_was_cut_off(own_nodes):
    nodes = own_nodes(own_networks=True)
    partition = Partition(nodes, 48)
    partition.begin_transfer(as_voter=True)
    nodes.network.limit_rate(partition.receiver, 4)
    partition.wait_until_sent(24)
    nodes.network.isolate(partition.receiver, from_clients=False)
    partition.write(8)
    for _ in during(15, interval=1):
        nodes.check()
    nodes.network.heal()
    partition.finish()
    assert partition.snapshots_begun() == partition.begun_at_first, nodes.log_tail()
    assert partition.sent_mib() < 48 + 12, "no more than a few windows were repeated"


def test_a_slow_receiver_pins_a_bounded_log(own_nodes):
    nodes = own_nodes(own_networks=True)
    partition = Partition(nodes, 64)
    partition.begin_transfer()
    nodes.network.limit_rate(partition.receiver, 0.25)
    for _ in range(32):
        partition.write(16)
        # The margin is for the writes between two cuts, and for segments that are only partly in use.
        assert partition.log_mib() < LOG_MIB + 2 * partition.sent_mib() + 160
    partition.finish()


def test_a_busy_partition_needs_only_one_snapshot(own_nodes):
    nodes = own_nodes(own_networks=True)
    partition = Partition(nodes, 128)
    partition.begin_transfer()
    nodes.network.limit_rate(partition.receiver, 16)
    partition.wait_until_sent(80)
    nodes.network.limit_rate(partition.receiver, 0.25)
    partition.write(LOG_MIB + 48)
    nodes.network.limit_rate(partition.receiver, 8)
    wait_until(lambda: re.search(r"partition [1-9]\d*: installing", nodes.log(partition.receiver)), nodes.log_tail)
    partition.write(64)  # the log is cut several times while the receiver lacks nearly all of it
    partition.finish()
    assert partition.snapshots_begun() == partition.begun_at_first, nodes.log_tail()


def test_a_transfer_to_a_dead_node_makes_way_for_its_replacement(own_nodes):
    nodes = own_nodes(own_networks=True, spares=1)
    partition = Partition(nodes, 48)
    partition.begin_transfer(as_voter=True)
    nodes.kill(partition.receiver)
    spare = nodes.add()
    done = run("cluster", "decommission", str(partition.receiver), "--peers", partition.peers())
    assert done.returncode == 0, done.stdout
    assert re.search(r"partition [1-9]\d*: installing", nodes.log(spare))


def test_decommission_shows_the_progress_of_a_copy(own_nodes):
    nodes = own_nodes(own_networks=True, spares=1)
    partition = Partition(nodes, 40)
    nodes.network.limit_rate(4, SLOW)
    nodes.add()
    command = [nodes.binary, "cluster", "decommission", str(partition.receiver), "--peers", partition.peers()]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        copied = []
        for line in process.stdout:
            copied += [int(amount) for amount in re.findall(r"holds 1 replica.*; copying replicas: (\d+) MB so far$", line)]
            if len(set(copied)) == 2:
                nodes.network.limit_rate(4, FAST)
    assert process.returncode == 0
    assert len(set(copied)) >= 2 and copied == sorted(copied)
