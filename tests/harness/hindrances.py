"""What can keep background work (harness/background_work.py) from going on."""

import contextlib
import itertools
import random

from harness import tables
from harness.background_work import (
    BODY_INDEX,
    LARGE_ITEM_BYTES,
    LAST_NODE,
    NEIGHBOUR,
    TABLE,
    DeleteTable,
    IndexBuild,
    Transfer,
    administer,
    connect_to_leader,
    partitions_of,
    running_nodes,
    wipe_last_node,
)
from harness.bulky_tables import BATCH_ITEMS, MIB, STRIPES, Connection
from harness.waiting import wait_until
from harness.workload import Workload

RESERVE_MIB = 32
FAST_LINK = 1000  # megabytes a second


def all_problems(nodes):
    return [problem for number in running_nodes(nodes) for problem in nodes.problems(number)]


class Hindrance:
    """`with hindrance.around(work):` begins the work, and hinders it until the block ends. The block calls renew() regularly."""

    node_count = 1  # that it needs at least
    # With so little memory the write buffers are small, so a small table already has many table files.
    memory_mib, size_mib = 256, 40
    stripes = (7,)  # of the work's items; in a single one, they fill table files sooner
    disk_mib = 0
    own_networks = False

    def __init__(self, nodes, slow_disk):
        self.nodes, self.slow_disk = nodes, slow_disk

    def prepare(self):
        """It comes before the work's own preparation, which may take a node down."""

    def around(self, work):
        raise NotImplementedError

    def renew(self):
        pass


class FullDisk(Hindrance):
    """Another program leaves 60 MiB, and takes whatever the node frees. The write buffers have their largest size, which is the
    default on most machines, so the files of level 0 alone are larger than the free space."""

    memory_mib, size_mib, disk_mib = 4096, 250, 2000
    left_mib = 60

    @contextlib.contextmanager
    def around(self, work):
        self.disk = self.nodes.disks[work.node]
        if work.frees_space:
            level_0 = 'stator_leveldb_bytes{database="items",level="0"}'
            wait_until(lambda: self.nodes.metric(work.node, level_0) > FullDisk.left_mib * MIB, "level 0 has large files")
        # A second write-ahead log belongs to a flush, which would take the room that is left.
        stripe = self.nodes.node_folder(work.node) / f"stores/0/items-{self.stripes[0]}"
        wait_until(lambda: len(list(stripe.glob("*.log"))) <= 1, "the write buffer is flushed")
        self.fill_and_begin(work)
        yield
        if isinstance(work, DeleteTable) and self.left_mib > RESERVE_MIB:
            assert "No space left" not in self.nodes.log(work.node), "the deletion has used up the free space"
        self.disk.empty()

    def fill_and_begin(self, work):
        self.renew()
        work.begin()

    def renew(self):
        self.disk.fill(leave=self.left_mib * MIB)


class DiskFillsHalfway(FullDisk):
    """The same, but only once the work is under way."""

    def fill_and_begin(self, work):
        before = work.files()
        with self.slow_disk.delayed(100):  # so that it has not ended by then
            work.begin()
            wait_until(lambda: work.has_begun(before), "the work has begun")
            self.renew()


class DiskRunsOutHalfway(DiskFillsHalfway):
    """Not even a write buffer fits any more."""

    left_mib = 3


class Writers(Workload):
    """They add tiny items to a table, and later overwrite them, so the table's size hardly changes."""

    enough = 20
    THREADS, KEYS = 3, 20_000

    def __init__(self, work, table):
        super().__init__(work.nodes, table)
        self.pause_s = 0.2 if work.copies_live_rows else 0.01
        for thread in range(self.THREADS):
            self.repeat(self._write, random.Random(thread))

    def _write(self, draw, _turn):
        puts = [{"PutRequest": {"Item": {"pk": {"S": f"w{key}"}}}} for key in draw.sample(range(self.KEYS), BATCH_ITEMS)]
        with Connection(self.cluster.address(1)) as connection:
            status, response = connection.call("BatchWriteItem", {"RequestItems": {self.table: puts}})
        assert status == 200 or status >= 500 or "ResourceNotFound" in response["__type"], response
        self.responses += status == 200

    @contextlib.contextmanager
    def writing(self):
        """Unlike running(), this works while a node is down."""
        self.start()
        try:
            self.wait_for_progress()
            yield
            self.wait_for_progress()
        finally:
            self.stop()


class SteadyWrites(Hindrance):
    @contextlib.contextmanager
    def around(self, work):
        with Writers(work, TABLE).writing():
            work.begin()
            yield


class SlowSyncs(Hindrance):
    """Clients of another table notice them, so the budget for background work falls."""

    @contextlib.contextmanager
    def around(self, work):
        with Writers(work, NEIGHBOUR).writing(), self.slow_disk.delayed(30):
            work.begin()
            yield


def create_padded_table(nodes, name):
    """Its 40 MB take next to no room in table files, whose size shows whether space was freed."""
    tables.create(nodes.client(attempts=10), name=name)
    with connect_to_leader(nodes, name) as connection:
        connection.put(name, ({"pk": {"S": str(key)}, "padding": {"S": "x" * LARGE_ITEM_BYTES}} for key in range(400)))
    return name


def kill_receiver_during_copy(nodes, table):
    """Starts the last node, which has lost its folder, and kills it once it has a part of the table. Returns the partition."""
    partition = partitions_of(nodes, table)[0]["id"]
    nodes.network.limit_rate(LAST_NODE, 4)
    nodes.launch(LAST_NODE)

    def logged(text):
        return next((number for number in nodes.numbers if f"partition {partition}: {text}" in nodes.log(number)), None)

    sender = wait_until(lambda: logged("sending a snapshot"), "the copy has begun")
    nodes.network.limit_rate(LAST_NODE, 1)
    sent = 'stator_link_bytes_total{class="bulk",direction="out"}'
    goal = nodes.metric(sender, sent) + 6 * MIB
    wait_until(lambda: nodes.metric(sender, sent) > goal, "a part of the copy is sent", interval=0.1)
    nodes.kill(LAST_NODE)
    nodes.network.limit_rate(LAST_NODE, FAST_LINK)
    wait_until(lambda: logged("the snapshot for replica"), "the copy waits for its receiver")
    assert not logged("installing"), "the copy has ended before the kill"


class DeadPeer(Hindrance):
    """One node of three is dead. For a transfer, it is the receiver, which dies halfway."""

    node_count = 3

    @contextlib.contextmanager
    def around(self, work):
        if isinstance(work, Transfer):
            kill_receiver_during_copy(self.nodes, TABLE)
        else:
            self.nodes.kill(LAST_NODE)
            work.begin()
        yield
        self.nodes.restart(LAST_NODE)


class StalledCopy(Hindrance):
    """The copy of another table waits for a dead receiver. Its snapshot is newer than the rows of the work."""

    node_count, own_networks = 3, True
    stripes = range(STRIPES)  # Few files then have only dead rows, and the others have to be rewritten.

    @contextlib.contextmanager
    def around(self, work):
        table = create_padded_table(self.nodes, "copied")
        wipe_last_node(self.nodes)
        kill_receiver_during_copy(self.nodes, table)
        work.begin()
        yield
        self.nodes.restart(LAST_NODE)


class StuckIndexBuild(Hindrance):
    """The index of another table cannot be built, because that table is over its space limit."""

    def prepare(self):
        self.table = create_padded_table(self.nodes, "limited")

    @contextlib.contextmanager
    def around(self, work):
        client, table = self.nodes.client(attempts=10), self.table
        limit_space(self.nodes, table)
        definitions = [{"AttributeName": "pk", "AttributeType": "S"}]
        with until_index_is_limited(self.nodes, self.slow_disk):
            client.update_table(TableName=table, AttributeDefinitions=definitions, GlobalSecondaryIndexUpdates=[{"Create": BODY_INDEX}])

        def is_built():
            return client.describe_table(TableName=table)["Table"]["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE"

        work.begin()
        yield
        assert not is_built()
        administer(self.nodes, 1, "space", "limit", table, "none")
        wait_until(is_built, "the other table's index is built")


def limit_space(nodes, table):
    """Returns once the table, which has more than a megabyte, refuses to grow."""
    administer(nodes, 1, "space", "limit", table, "1MB")
    puts = ({"TableName": table, "Item": {"pk": {"S": f"probe{number}"}}} for number in itertools.count())
    with Connection(nodes.address(1)) as connection:
        wait_until(lambda: connection.call("PutItem", next(puts))[0] == 400, "the limit is in force", interval=0.1)


@contextlib.contextmanager
def until_index_is_limited(nodes, slow_disk):
    """The block creates an index. Its partition learns of the limit a moment later, and the build must not end before that."""
    with slow_disk.delayed(200):
        yield
        wait_until(lambda: any("over its space limit" in problem["text"] for problem in all_problems(nodes)), "the build waits", interval=0.25)


class SpaceLimit(Hindrance):
    """The work's own table is over its space limit."""

    @contextlib.contextmanager
    def around(self, work):
        limit_space(self.nodes, TABLE)
        with until_index_is_limited(self.nodes, self.slow_disk) if isinstance(work, IndexBuild) else contextlib.nullcontext():
            work.begin()
        yield
        administer(self.nodes, 1, "space", "limit", TABLE, "none")


HINDRANCES = {
    "full_disk": FullDisk,
    "disk_fills_halfway": DiskFillsHalfway,
    "disk_runs_out_halfway": DiskRunsOutHalfway,
    "slow_syncs": SlowSyncs,
    "steady_writes": SteadyWrites,
    "dead_peer": DeadPeer,
    "stalled_copy": StalledCopy,
    "stuck_index_build": StuckIndexBuild,
    "space_limit": SpaceLimit,
}
