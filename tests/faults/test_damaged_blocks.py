"""A damaged block of a table file costs a node of a cluster only the replicas that had rows in it."""

import contextlib
import os
import random
import re

from botocore.exceptions import BotoCoreError, ClientError
from harness import tables
from harness.commands import run
from harness.file_damage import error_lines, flip, garble
from harness.files import content
from harness.kill_point import KillPoint
from harness.ledger import Load
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until

TABLES = ("before", "middle", "after")
NO_SCRUB = ("--scrub-rate", "0")
FAST_SCRUB = ("--scrub-rate", "1000")
PLAN = "replicas that may have lost rows have to be replaced"
RESTART = "restarting to get rid of the damaged data"
REPAIRED = "It was repaired; nothing is lost"


def items_of(table, version="new"):
    """The random text keeps their blocks from being compressed."""
    draw = random.Random(f"{table} {version}")
    bodies = (f"{draw.randbytes(400).hex()}<{table} {version}>" for _ in range(400))
    return {
        str(n): {"pk": {"S": str(n)}, "body": {"S": body}}
        for n, body in enumerate(bodies)
    }


def scan(client, table, **parameters):
    return {
        item["pk"]["S"]: item for item in tables.scan_all(client, table, **parameters)
    }


def filled_nodes(own_nodes, stopped, *args):
    """Three tables share the files of the `stopped` nodes. Earlier files have older values of the middle one."""
    nodes = own_nodes(args=args)
    client = nodes.client(attempts=10)
    for table in TABLES:
        tables.create(client, name=table)

    def write_and_stop(names, version):
        for table in names:
            tables.put_many(client, table, items_of(table, version).values())
        for number in stopped:
            own = nodes.client(number, attempts=10)
            wait_until(
                lambda own=own: all(
                    scan(own, name) == items_of(name, version) for name in names
                ),
                "it has the items",
            )
        nodes.terminate(*stopped)

    write_and_stop(["middle"], "old")
    nodes.restart(*stopped)
    write_and_stop(TABLES, "new")
    return nodes


class Victim:
    """A node whose files get damaged."""

    def __init__(self, nodes, number):
        self.nodes, self.number, self.folder = nodes, number, nodes.node_folder(number)
        self.incarnation = content(self.folder / "INCARNATION")

    def garble_middle_table(self, damage=lambda file, at: garble(file, at, 100)):
        """It goes by the file's size, which also works if that is encrypted."""
        file = max(
            self.folder.glob("stores/0/items-*/*.ldb"),
            key=lambda one: one.stat().st_size,
        )
        damage(file, file.stat().st_size // 2)
        return file

    def log(self):
        return self.nodes.log(self.number)

    def replaced_replicas(self):
        return {
            one
            for ids in re.findall(rf"{PLAN}: (.*)", self.log())
            for one in ids.split(", ")
        }

    def wait_until_repaired(self, meanwhile=lambda: None):
        def repaired():
            meanwhile()
            assert content(self.folder / "INCARNATION") == self.incarnation, (
                "the whole folder is replaced"
            )
            return (
                REPAIRED in self.log()
                and not (self.folder / "stores/0/items/LOST").exists()
            )

        wait_until(repaired, lambda: f"the file is repaired\n{self.nodes.log_tail()}")
        self.nodes.wait_until_whole()
        assert "storage_damaged" not in [
            problem["kind"] for problem in self.nodes.says(self.number)["problems"]
        ]

    def check_own_copy(self, *options):
        """A node forwards the reads that it cannot serve, so only without the others does it show what it has."""
        self.nodes.stop()
        done = run("cluster", "recover", "--from", self.folder, "--yes", *options)
        assert done.returncode == 0, done.stdout
        assert "damaged" not in done.stdout.replace(str(self.folder), "")
        self.nodes.restart(self.number)
        for table in TABLES:
            assert scan(self.nodes.client(self.number, attempts=10), table) == items_of(
                table
            )


def test_the_scrub_finds_it_in_an_encrypted_folder_under_load(
    own_nodes, tmp_path, progress
):
    key = tmp_path / "master.key"
    key.touch(0o600)
    key.write_text(os.urandom(32).hex() + "\n")
    master_key = ("--master-key", f"file:{key}")
    nodes = filled_nodes(
        own_nodes, [2], *FAST_SCRUB, "--encrypt-data", "on", *master_key
    )
    victim = Victim(nodes, 2)
    file = victim.garble_middle_table()
    load = Load(nodes, progress, writers=3)
    with load.running():
        nodes.launch(2)
        victim.wait_until_repaired()
        load.wait_for_progress()
    assert len(victim.replaced_replicas()) == 1
    assert file.name in error_lines(victim.log())
    assert nodes.metric(2, "stator_storage_damage_total") > 0
    wait_until(
        lambda: nodes.metric(2, "stator_scrub_last_pass_timestamp_seconds") > 0,
        "the scrub has ended",
    )
    assert victim.log().count(RESTART) == 1
    assert b"<after new>" not in content(file)
    victim.check_own_copy(*master_key)


def test_a_read_finds_it_and_kills_interrupt_the_repair(own_nodes, tmp_path):
    nodes = filled_nodes(own_nodes, [2], *NO_SCRUB)
    victim = Victim(nodes, 2)
    victim.garble_middle_table()
    kill_point = KillPoint(tmp_path)
    nodes.env = kill_point.environment()
    client = nodes.client(2)
    newest = items_of("middle")

    def read():
        # Its new replica may lag, as any other. But the old one must not hide the loss.
        with contextlib.suppress(BotoCoreError, ClientError):
            found = scan(
                client, "middle", ConsistentRead=bool(victim.replaced_replicas())
            )
            assert found == newest

    def is_killed():
        read()
        assert content(victim.folder / "INCARNATION") == victim.incarnation, (
            "the whole folder is replaced"
        )
        return nodes.processes[2].poll() is not None

    for line in (PLAN, RESTART, REPAIRED):
        with kill_point.at(line):
            nodes.launch(2)
            wait_until(is_killed, f"it logs: {line}")
    nodes.launch(2)
    victim.wait_until_repaired(read)
    assert len(victim.replaced_replicas()) == 1
    victim.check_own_copy()


def test_a_compaction_finds_it_while_a_peer_is_down(own_nodes):
    nodes = filled_nodes(own_nodes, [2], *NO_SCRUB)
    victim = Victim(nodes, 2)
    file = victim.garble_middle_table()
    nodes.terminate(3)
    client = nodes.client(1, attempts=10)

    def is_compacted():
        """Each stop adds a table file."""
        nodes.restart(2)
        tables.put_many(client, "after", items_of("after").values())
        if not file.exists():
            return True
        nodes.terminate(2)
        return False

    wait_until(is_compacted, "a compaction has replaced the file")
    assert scan(nodes.client(2, attempts=10), "middle") == items_of("middle")
    wait_until(lambda: "kept for now" in victim.log(), "the repair waits for the peer")
    nodes.restart(3)
    victim.wait_until_repaired()
    assert len(victim.replaced_replicas()) == 1
    victim.check_own_copy()


def test_a_flipped_bit_costs_no_replica(own_nodes):
    nodes = filled_nodes(own_nodes, [2], *FAST_SCRUB)
    victim = Victim(nodes, 2)
    victim.garble_middle_table(flip)
    nodes.launch(2)
    victim.wait_until_repaired()
    assert not victim.replaced_replicas()
    victim.check_own_copy()


def test_a_replica_that_cannot_be_opened_is_replaced_before_the_start(own_nodes):
    nodes = filled_nodes(own_nodes, [2], *NO_SCRUB)
    victim = Victim(nodes, 2)
    mark = b"<middle old>"
    file = max(
        victim.folder.glob("stores/0/items/*.ldb"),
        key=lambda one: one.read_bytes().count(mark),
    )
    garble(
        file, file.read_bytes().rindex(mark), 400
    )  # the partition's definition follows its last item
    nodes.launch(2)
    victim.wait_until_repaired()
    assert "permission to replace the replicas that lost rows" in victim.log()
    victim.check_own_copy()


def test_two_nodes_lose_rows_of_the_same_partition(own_nodes):
    nodes = filled_nodes(own_nodes, [2, 3], *FAST_SCRUB)
    victims = [Victim(nodes, 2), Victim(nodes, 3)]
    for victim in victims:
        victim.garble_middle_table()
    for victim in victims:
        nodes.launch(victim.number)
    for victim in victims:
        victim.wait_until_repaired()
        assert len(victim.replaced_replicas()) == 1
    victims[1].check_own_copy()
