"""Workloads meet faults. Each workload has to make progress during and after each fault, and to pass its check in the end.

CI runs a fixed selection that has every workload and every fault. The long tier repeats it many times, and runs all pairs.
A cold store is a further condition: CI runs a seeded sample of the pairs on it, and the long tier all of them.
"""

import collections
import contextlib
import functools
import itertools
import json
import os
import random
import shutil

import pytest
from harness import commands, kinesis, tables
from harness.balanced import balanced_client
from harness.ballast import Ballast
from harness.bank import Bank
from harness.cluster import partitions
from harness.drill import Drill
from harness.ledger import Load
from harness.partial_faults import SICK_DISKS, SICK_LINKS, findings
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.shared_items import SharedItems
from harness.sick_disk import CALLS
from harness.stream_reader import StreamReader
from harness.stream_writers import BOTH, Writers, contradiction
from harness.waiting import wait_until
from harness.webhook import Webhook

RESERVE_MIB = 32
HALF_RESERVE_BYTES = RESERVE_MIB * 1024 * 1024 // 2
JOINS_MAX, SPLITS_MAX = 2, 10
COLD_SAMPLES = 3


def registers(run):
    return Drill(run.cluster, run.request.getfixturevalue("checker"), run.request.node.name, run.say, seed=run.seed)


def shared(run):
    return SharedItems(run.cluster, run.request.getfixturevalue("checker"), run.request.node.name, run.say, seed=run.seed)


def ledger(run):
    load = Load(run.cluster, run.say, seed=run.seed)
    load.enough = 60
    return load


def bank(run):
    def client_of(number):
        """Half of the clients stay with one node, and the others repeat their tokens at the next."""
        if number % 2:
            return balanced_client(run.cluster, itertools.count(number), attempts=1)
        return run.cluster.client(number % 3 + 1, read_timeout=5)

    clients, accounts = (50, 100) if run.is_long else (6, 9)
    return Bank(run.cluster, run.cluster.client(), client_of, run.say, clients=clients, accounts=accounts, seed=run.seed)


class FollowedWriters(Writers):
    pause_s, enough = 0.02, 30

    def __init__(self, run, **options):
        # The writers that call all nodes in turn hang at a silent node, but one of two pinned writers continues.
        super().__init__(run.cluster, tables.create(run.cluster.client(), **options), run.seed, pinned=(1, 2))


class Stream(FollowedWriters):
    """A reader gets each change once, and in order for each item."""

    def __init__(self, run):
        super().__init__(run, StreamSpecification=BOTH)
        arn = self.cluster.client().describe_table(TableName=self.table)["Table"]["LatestStreamArn"]
        turns = (turn for turn in itertools.count() if turn % len(self.cluster.numbers) + 1 != run.victim)
        self.new_reader = functools.partial(StreamReader, [balanced_client(self.cluster, turns, "dynamodbstreams")], arn)
        self.reader = self.new_reader()

    def wait_for_progress(self, count=None):
        before = len(self.reader.records)
        super().wait_for_progress(count)
        self.reader.read_until(before + 1)

    def check_reader(self, reader):
        reader.read_out()
        reader.check_order()
        assert reader.table() == self.items()
        assert contradiction(self.calls, reader.records) is None

    def check(self):
        self.check_reader(self.reader)
        self.check_reader(self.new_reader())
        restart_all(self.cluster)
        self.check_reader(self.new_reader())


class Trigger(FollowedWriters):
    """A webhook gets each change, in order for each item."""

    def __init__(self, run):
        if run.cluster.test_host != "127.0.0.1":
            run.cluster.env = os.environ | {"STATOR_TRIGGER_HOSTS": run.cluster.test_host}
            restart_all(run.cluster)
        super().__init__(run, StreamSpecification=BOTH)
        self.hook = Webhook(host=self.cluster.test_host)
        run.request.addfinalizer(self.hook.close)
        self.command("create", self.table, "--webhook", self.hook.url, "--timeout", "5")

    def command(self, *words):
        done = commands.run("trigger", *words, "--endpoint", ",".join(self.cluster.endpoints()))
        assert done.returncode == 0, done.stdout
        return done.stdout

    def wait_for_progress(self, count=None):
        before = len(self.hook.events)
        super().wait_for_progress(count)
        wait_until(lambda: len(self.hook.events) > before + 20, "the webhook gets more events")

    def check(self):
        self.wait_until_rebuilt_by(self.hook.records, "the webhook has all changes")
        assert len(json.loads(self.command("status", "--output", "json"))) == 1


class Destination(FollowedWriters):
    """A Kinesis data stream gets each change, in order for each item."""

    def __init__(self, run):
        self.stream = kinesis.Kinesis(host=run.cluster.test_host)
        run.request.addfinalizer(self.stream.close)
        run.cluster.env = os.environ | kinesis.KEYS | {"STATOR_KINESIS_ENDPOINT": self.stream.url}
        restart_all(run.cluster)
        super().__init__(run)
        client = self.cluster.client()
        client.enable_kinesis_streaming_destination(TableName=self.table, StreamArn=kinesis.ARN)

        def is_active():
            (one,) = client.describe_kinesis_streaming_destination(TableName=self.table)["KinesisDataStreamDestinations"]
            return one["DestinationStatus"] == "ACTIVE"

        wait_until(is_active, "the destination is active")

    def wait_for_progress(self, count=None):
        before = len(self.stream.records)
        super().wait_for_progress(count)
        wait_until(lambda: len(self.stream.records) > before + 100, "the stream gets more records")

    def check(self):
        self.wait_until_rebuilt_by(self.stream.changes, "the stream has all changes")
        assert self.stream.violations == []


def restart_all(cluster):
    cluster.stop()
    cluster.restart(*cluster.numbers)
    cluster.wait_until_whole()


def kill(run):
    run.hold(run.leader(), run.cluster.kill, run.cluster.restart, seconds=0.5)


def pause(run):
    """The leader's connections stay open, and it continues as if it still led."""
    run.hold(run.leader(), run.cluster.pause, run.cluster.resume)


def wipe(run):
    """Every node loses its folder in turn, so the new copies have to form a majority, and none of the first remains."""
    cluster = run.cluster

    def lose_folder(number):
        cluster.kill(number)
        shutil.rmtree(cluster.node_folder(number))

    for number in cluster.numbers:
        incarnation = cluster.node_folder(number) / "INCARNATION"
        before = incarnation.read_text()
        status = run.hold(number, lose_folder, cluster.restart, seconds=0)
        assert incarnation.read_text() != before
        if len(cluster.numbers) == 3:
            assert all(sorted(one["replicas"]) == [1, 2, 3] for one in partitions(status, run.workload.table))


def split(run):
    if run.counts["split"] <= SPLITS_MAX:
        run.cluster.split(run.draw.choice(run.workload.tables))
        run.cluster.wait_until_whole()


def join(run):
    if run.counts["join"] <= JOINS_MAX:
        run.cluster.add()
        run.cluster.wait_until_whole()


def fill_disk(run):
    """The leader's free space falls below its reserve."""
    disks = run.cluster.disks

    def fill(number):
        wait_until(lambda: disks[number].fill(leave=HALF_RESERVE_BYTES) or run.cluster.metric(number, "stator_disk_full"), "no room")

    run.hold(run.leader(), fill, lambda number: disks[number].empty(), seconds=0.5)


def break_network(cause, seconds=2):
    def fault(run):
        network = run.cluster.network
        run.hold(run.leader(), functools.partial(cause, network), lambda _: network.heal(), seconds)

    return fault


CUTS = {
    "isolate": break_network(lambda network, leader: network.isolate(leader, from_clients=True)),
    "cut_peers": break_network(lambda network, leader: network.isolate(leader, from_clients=False)),
    "cut_one": break_network(lambda network, leader: network.cut(leader, leader % 3 + 1)),
    "deafen": break_network(lambda network, leader: network.deafen(leader)),
    "mute": break_network(lambda network, leader: network.mute(leader)),
    "lose_packets": break_network(lambda network, _: network.lose(10), seconds=5),
}


def sicken(partial):
    """The leader hands over and is named, and no other node finds fault with itself."""

    def fault(run):
        cluster = run.cluster
        # After slow links, the same symptom on the next leader would pass for load (docs/internals/health.md).
        wait_until(lambda: all(one["kind"] != "link_slow" for node in cluster.numbers for one in cluster.problems(node)), "quick links")
        victim = run.leader()

        def findings_of_others():
            """The last victim judges its disk by seconds that have passed, so it may report its own fault only after the repair."""
            return {number: findings(cluster, number) for number in cluster.numbers if number not in (victim, run.last_sick)}

        def begin(_):
            partial.begin(cluster, victim)
            partial.wait_for_handover(cluster, victim)

        # An earlier victim may still be reporting the end of its own fault.
        wait_until(lambda: not any({"disk_slow", "disk_hung"} & {*one["impairments"]} for one in cluster.says(victim)["nodes"]), "no fault")
        before = findings_of_others()
        run.hold(victim, begin, lambda _: partial.end(cluster, victim), seconds=0.5)
        assert findings_of_others() == before
        run.last_sick = victim

    return fault


PARTIAL = {name: sicken(partial) for name, partial in (SICK_LINKS | SICK_DISKS).items()}
FAULTS = {fault.__name__: fault for fault in (kill, pause, wipe, split, join, fill_disk)} | CUTS | PARTIAL
WORKLOADS = {
    "registers": registers, "shared": shared, "ledger": ledger, "bank": bank, "stream": Stream, "trigger": Trigger, "kinesis": Destination,
}


class Run:
    """One workload on one cluster, with a sequence of faults."""

    def __init__(self, request, seed, is_long, say):
        self.request, self.seed, self.is_long, self.say = request, seed, is_long, say
        self.draw, self.counts, self.turns = random.Random(seed), collections.Counter(), itertools.count()
        self.cluster = self.workload = self.fault = self.victim = self.last_sick = None

    def start_cluster(self, faults, partition_count, options):
        """Uses the launcher, unless the options or the faults need more than it offers."""
        if (CUTS | SICK_LINKS).keys() & faults:
            options |= {"own_networks": True}
        if SICK_DISKS.keys() & faults:
            options |= {"sick_disks": True}
        if "fill_disk" in faults:
            options |= {"disk_mib": 1000 if self.is_long else 160, "args": ["--disk-reserve", str(RESERVE_MIB)]}
        if not options:
            return self.request.getfixturevalue("own_cluster")(args=["--partitions-per-table", partition_count])
        spares = min(faults.count("join"), JOINS_MAX)
        return self.request.getfixturevalue("own_nodes")(partitions_per_table=partition_count, spares=spares, **options)

    def __call__(self, workload, faults, long_rounds, partition_count=1, **options):
        faults = faults * (long_rounds if self.is_long else 1)
        self.cluster = self.start_cluster(faults, partition_count, options)
        self.workload = WORKLOADS[workload](self)
        self.cluster.wait_until_whole()
        with self.beside_ballast() if options.get("cold_store") else contextlib.nullcontext(), self.workload.running():
            for fault in faults:
                print(f"{workload} meets {fault}")
                self.fault = fault
                self.counts[fault] += 1
                FAULTS[fault](self)

    @contextlib.contextmanager
    def beside_ballast(self):
        """The writes of another table push the workload's rows into table files, and its queries compete for the readers."""
        with Ballast(self.cluster, self.say, items=400, body_bytes=10_000, seed=self.seed).fill().running():
            before = self.cluster.cold_store.reads()
            yield
            assert self.cluster.cold_store.reads() > before, "no read has reached a table file"

    def leader(self):
        """The leader of a random table. Its partitions take turns."""
        table = self.draw.choice(self.workload.tables)
        first = self.workload.settled_leader() if isinstance(self.workload, Drill) else self.cluster.leader_of(table)
        leaders = [one["leader"] or first for one in partitions(self.cluster.says(first), table)]
        return leaders[next(self.turns) % len(leaders)]

    def hold(self, victim, cause, repair, seconds=2):
        """The fault lasts until the workload has made progress, and at least for about `seconds`. Returns the status after it."""
        seconds *= self.draw.uniform(0.25, 3) if self.is_long else self.draw.uniform(0.8, 1.2)
        self.victim = victim
        self.workload.around(self.fault, lambda: cause(victim), seconds)
        self.workload.around(f"after {self.fault}", lambda: repair(victim), min(seconds, 0.5))
        self.victim = None
        return self.cluster.wait_until_whole()


@pytest.fixture
def run(request, fault_seed, long_run, progress):
    return Run(request, fault_seed, long_run, progress)


def case(name, faults, long_rounds, **options):
    """The name begins with that of a workload."""
    return pytest.param({"workload": name.partition("-")[0], "faults": faults, "long_rounds": long_rounds, **options}, id=name)


DRILLS = [
    case("registers-kills", ["kill"] * 3, 40),
    case("registers-pauses", ["pause"] * 2, 25),
    case("registers-network", list(CUTS), 50),
    # Many entries and rounds of confirmation are in flight when the leader stops, and followers vouch for their reads.
    case("registers-distance", ["pause", "kill"], 20, round_trip_ms=20),
    case("registers-links", list(SICK_LINKS), 5),
    # One table is throttled throughout. Each leader is the home of some transactions, and holds locks of others.
    case("shared-distance", ["split", "pause", "kill"], 15, round_trip_ms=20),
    case("shared-links", ["split", "late_links", "mute"], 10, partition_count=2),
    # Only a cold store keeps reading and writing its files.
    *(case(f"registers-{calls}", [name for name in SICK_DISKS if name.endswith(calls)], 3, cold_store=True) for calls in CALLS),
]
FEATURES = [
    case("ledger", ["wipe", "join"], 2, partition_count=3),
    case("bank", ["kill", "split", "pause", "isolate", "cut_peers", "fill_disk"], 40),
    # Distance widens the time between a decision and its commits, in which gets have to ask the home.
    case("bank-distance", ["kill", "split"], 10, round_trip_ms=20),
    case("stream", ["kill", "split", "kill", "wipe"], 10),
    case("trigger", ["kill", "split", "kill"], 3, partition_count=2),
    case("kinesis", ["kill", "split", "kill"], 3, partition_count=2),
]


def test_ci_has_every_workload_and_every_fault():
    selected = [one.values[0] for one in DRILLS + FEATURES]
    assert {one["workload"] for one in selected} == set(WORKLOADS)
    assert {fault for one in selected for fault in one["faults"]} == set(FAULTS)


@pytest.mark.parametrize("selected", DRILLS)
def test_histories_stay_linearizable(run, selected):
    run(**selected)


@pytest.mark.parametrize("selected", FEATURES)
def test_a_feature_survives(run, selected):
    run(**selected)


@pytest.mark.parametrize("workload", WORKLOADS)
def test_all_pairs(run, workload):
    faults = [fault for fault in FAULTS if fault not in SICK_DISKS]
    run(workload, run.draw.sample(faults, len(faults)), long_rounds=2, memory_mib=512)


@pytest.mark.parametrize("sample", range(COLD_SAMPLES))
def test_a_sample_on_a_cold_store(run, sample):
    """A workload meets a fault of the network and two others. All samples shuffle alike, and each takes another part."""
    others = [fault for fault in FAULTS if fault not in CUTS | PARTIAL]
    workloads, cuts, others = (run.draw.sample(list(names), len(names)) for names in (WORKLOADS, CUTS, others))
    run(workloads[sample], [cuts[sample], *others[sample::COLD_SAMPLES]], long_rounds=1, cold_store=True)


@pytest.mark.parametrize("workload", WORKLOADS)
def test_all_pairs_on_a_cold_store(run, workload):
    run(workload, run.draw.sample(list(FAULTS), len(FAULTS)), long_rounds=1, memory_mib=512, cold_store=True)
