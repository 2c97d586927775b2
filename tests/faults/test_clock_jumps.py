"""All clocks are wrong by an hour, and are then corrected. Nothing waits for that hour, and nothing is lost.

Each rule is a generator with three parts: before the jump, while the clocks are wrong, and after the correction.
"""

import contextlib
import datetime
import os
import re
import subprocess
import time
import urllib.request

import pytest
from harness import tables
from harness.checkpoint_reader import CheckpointReader
from harness.nodes import Place
from harness.owned import ended_after
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    Region,
    add_replica,
    dissolve,
    items_of,
    make_strong,
    pair,
    table_status,
    wait_until_equal,
)
from harness.server import BINARY, dynamodb_client
from harness.waiting import wait_until
from harness.wall_clock import WallClock
from harness.webhook import Webhook, names

HOUR = 3600
JUMPS = pytest.mark.parametrize("offset", [HOUR, -HOUR], ids=["ahead", "behind"])
STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
KEYS = "abcdefgh"  # enough to reach both partitions

pytestmark = pytest.mark.no_round_trip


def time_of(admin):
    """The time that the server goes by, which follows its wall clock with a delay."""
    with urllib.request.urlopen(f"{admin}/jobs", timeout=30) as response:
        return max(map(int, re.findall(r'"last_success": ?(\d+)', response.read().decode())), default=0)


class Site:
    """A single process or a cluster, whose nodes share one clock."""

    def __init__(self, clock, endpoint, admins, restart):
        self.clock, self.endpoint, self.admins, self.restart = clock, endpoint, admins, restart
        self.client = self.client_of("dynamodb")
        self.cleanup = contextlib.ExitStack()

    def client_of(self, service):
        return dynamodb_client(self.endpoint, service=service, attempts=10)

    def set_clock(self, offset):
        self.clock.set(f"{offset:+}")
        wait_until(lambda: all(abs(time_of(one) - time.time() - offset) < 600 for one in self.admins), "the nodes follow the clock")

    def put(self, table, *keys, **attributes):
        for key in keys:
            self.client.put_item(TableName=table, Item={"pk": {"S": key}, **attributes})

    def keys(self, table, **parameters):
        wait_until(lambda: table_status(self.client, table) == "ACTIVE", f"{table} is active")
        return sorted(items_of(self.client, table, **parameters))

    def command(self, *words):
        return [BINARY, *words, "--endpoint", self.endpoint]

    def webhook(self):
        return self.cleanup.enter_context(contextlib.closing(Webhook()))

    def trigger(self, table):
        hook = self.webhook()
        command = self.command("trigger", "create", table, "--name", tables.unique_name(), "--webhook", hook.url)
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stderr
        return hook

    def recoverable_table(self):
        table = tables.create(self.client)
        self.client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        return table


def receives(hook, keys):
    wait_until(lambda: set(keys) <= set(hook.names()), lambda: f"the webhook has {list(keys)}, and not only {hook.names()}")


def time_to_live(site):
    table = tables.create(site.client)
    site.client.update_time_to_live(TableName=table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "end"})
    yield
    site.put(table, *KEYS)
    yield
    site.put(table, *KEYS[:4], end={"N": str(int(time.time()) + HOUR // 2)})
    site.put(table, *KEYS[4:], end={"N": str(int(time.time()))})
    wait_until(lambda: site.keys(table) == list(KEYS[:4]), "exactly the expired items are gone")


def global_index(site):
    def index(name):
        return {"IndexName": name, "KeySchema": [{"AttributeName": "tag", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}

    tag = [{"AttributeName": "tag", "AttributeType": "S"}]
    table = tables.create(site.client)
    site.client.update_table(TableName=table, AttributeDefinitions=tag, GlobalSecondaryIndexUpdates=[{"Create": index("old")}])
    yield
    site.put(table, *KEYS, tag={"S": "wrong"})
    site.put(table, *KEYS[:4])
    yield
    site.put(table, *KEYS[:2], tag={"S": "wrong"})
    site.put(table, *KEYS[4:])

    def has_items(name):
        indexes = site.client.describe_table(TableName=table)["Table"]["GlobalSecondaryIndexes"]
        return all(one["IndexStatus"] == "ACTIVE" for one in indexes) and site.keys(table, IndexName=name) == list(KEYS[:2])

    wait_until(lambda: has_items("old"), "the index follows")
    site.client.update_table(TableName=table, AttributeDefinitions=tag, GlobalSecondaryIndexUpdates=[{"Create": index("new")}])
    wait_until(lambda: has_items("new"), "a new index is built")


def streams_and_deleted_tables(site):
    table = tables.create(site.client, StreamSpecification=STREAM)
    reader = CheckpointReader(site.client_of("dynamodbstreams"), site.client.describe_table(TableName=table)["Table"]["LatestStreamArn"])
    yield
    site.put(table, *KEYS[:4])
    assert sorted(names(reader.run()[0])) == list(KEYS[:4])
    yield
    site.put(table, *KEYS[4:])
    site.client.delete_table(TableName=table)
    wait_until(lambda: table_status(site.client, table) is None, "the table is deleted")
    records, errors = reader.run()
    assert (sorted(names(records)), errors) == (list(KEYS[4:]), {})
    tables.create(site.client, name=table)


def old_triggers(site):
    busy, quiet = (tables.create(site.client, StreamSpecification=STREAM) for _ in range(2))
    before = site.trigger(busy)
    yield
    site.put(busy, "wrong")
    during = site.trigger(quiet)
    yield
    for table in (busy, quiet):
        site.put(table, *KEYS)
    receives(before, ["wrong", *KEYS])
    receives(during, KEYS)
    for stream in ({"StreamEnabled": False}, STREAM):  # in the new shards, the trigger has no position but its start
        site.client.update_table(TableName=quiet, StreamSpecification=stream)
    site.put(quiet, "next")
    receives(during, ["next"])


def new_triggers(site):
    old = tables.create(site.client, StreamSpecification=STREAM)
    site.put(old, "earlier")
    yield
    young = tables.create(site.client, StreamSpecification=STREAM)
    yield
    for table in (old, young):
        hook = site.trigger(table)
        site.put(table, *KEYS)
        receives(hook, KEYS)
        assert "earlier" not in hook.names()


def consumer_group(site):
    table = tables.create(site.client, StreamSpecification=STREAM)
    hook = site.webhook()

    @contextlib.contextmanager
    def member():
        command = site.command("stream", "consume", table, "--group", table, "--from", "trim_horizon", "--webhook", hook.url)
        with subprocess.Popen(command, env=os.environ | site.clock.environment(), stderr=subprocess.DEVNULL) as process:
            try:
                yield
            finally:
                process.terminate()

    yield
    with member():
        site.put(table, "wrong")
        receives(hook, ["wrong"])
    yield
    with member():
        site.put(table, *KEYS)
        receives(hook, KEYS)


def backups(site):
    written, untouched = tables.create(site.client), tables.create(site.client)
    yield
    site.put(written, "wrong")  # only one of its partitions has a wrong timestamp
    yield
    for table, keys in ((written, [*KEYS, "wrong"]), (untouched, list(KEYS))):
        site.put(table, *KEYS)
        arn = site.client.create_backup(TableName=table, BackupName="nightly")["BackupDetails"]["BackupArn"]

        def status(arn=arn):
            return site.client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"]

        wait_until(lambda: status() == "AVAILABLE", "the backup is complete")
        site.client.restore_table_from_backup(TargetTableName=f"{table}-copy", BackupArn=arn)
        assert site.keys(f"{table}-copy") == keys


def latest_state(site):
    written, untouched = site.recoverable_table(), site.recoverable_table()
    yield
    site.put(written, "wrong")
    young = site.recoverable_table()
    yield
    for table in (written, untouched, young, site.recoverable_table()):
        keys = [*KEYS, "wrong"] if table == written else list(KEYS)
        site.put(table, *KEYS)
        site.client.restore_table_to_point_in_time(SourceTableName=table, TargetTableName=f"{table}-copy", UseLatestRestorableTime=True)
        assert site.keys(f"{table}-copy") == keys
    source = site.client.describe_table(TableName=written)["Table"]["TableArn"]
    arn = site.client.export_table_to_point_in_time(TableArn=source, S3Bucket="exports")["ExportDescription"]["ExportArn"]

    def export():
        return site.client.describe_export(ExportArn=arn)["ExportDescription"]

    wait_until(lambda: export()["ExportStatus"] != "IN_PROGRESS", "the export ends")
    assert export().get("ItemCount") == len(KEYS) + 1, export().get("FailureMessage")


def scheduled_scaling(site):
    scaling = site.client_of("application-autoscaling")
    table = tables.create(site.client)
    units = {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}
    site.client.update_table(TableName=table, BillingMode="PROVISIONED", ProvisionedThroughput=units)
    target = {"ServiceNamespace": "dynamodb", "ResourceId": f"table/{table}", "ScalableDimension": "dynamodb:table:WriteCapacityUnits"}
    yield
    scaling.register_scalable_target(**target, MinCapacity=5, MaxCapacity=50)
    yield

    def schedule_and_look():
        # An action that is put too late never runs. A change of the target makes the server plan at once.
        soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=1)
        at = f"at({soon:%Y-%m-%dT%H:%M:%S})"
        scaling.put_scheduled_action(**target, ScheduledActionName=f"t{soon:%M%S}", Schedule=at, ScalableTargetAction={"MinCapacity": 20})
        return site.client.describe_table(TableName=table)["Table"]["ProvisionedThroughput"]["WriteCapacityUnits"] == 20

    wait_until(schedule_and_look, "a scheduled action runs", interval=1)


def transactions(site):
    table = tables.create(site.client)

    def transact(keys):
        site.client.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": {"pk": {"S": key}}}} for key in keys])
        read = site.client.transact_get_items(TransactItems=[{"Get": {"TableName": table, "Key": {"pk": {"S": key}}}} for key in keys])
        assert [one["Item"]["pk"]["S"] for one in read["Responses"]] == list(keys)

    yield
    transact(KEYS)
    yield
    transact(KEYS[:1])
    transact(KEYS)


RULES = [
    time_to_live,
    global_index,
    streams_and_deleted_tables,
    old_triggers,
    new_triggers,
    consumer_group,
    backups,
    latest_state,
    scheduled_scaling,
    transactions,
]


def run_rules(site, offset, restarts):
    """Runs all rules through one jump and its correction, and names all that fail."""
    running, failures = {rule.__name__: rule(site) for rule in RULES}, {}

    def advance():
        for name in [name for name in running if name not in failures]:
            try:
                next(running[name], None)
            except Exception as error:  # noqa: BLE001
                failures[name] = error

    with site.cleanup:
        advance()
        site.set_clock(offset)
        advance()
        site.set_clock(0)
        if restarts:
            site.restart()
        advance()
    assert not failures, "\n".join(f"{name}: {error!r}" for name, error in failures.items())


def archive_args(folder):
    (folder / "buckets" / "exports").mkdir(parents=True, exist_ok=True)
    return ["--archive", str(folder / "archive"), "--archive-interval", "1", "--s3-endpoint", f"file://{folder}/buckets"]


@JUMPS
@pytest.mark.timeout(900)
@pytest.mark.parametrize("restarts", [False, True], ids=["running", "restarted"])
def test_a_single_process(own_server, tmp_path, offset, restarts):
    clock = WallClock(tmp_path, 1)
    args = ["--partitions-per-table", "2", *archive_args(tmp_path)]
    server = own_server(data_dir=tmp_path / "data", args=args, env=os.environ | clock.environment())

    def restart():
        server.kill()
        server.start()

    run_rules(Site(clock, server.endpoint, [f"http://127.0.0.1:{server.admin_port}"], restart), offset, restarts)


@JUMPS
@pytest.mark.timeout(900)
def test_a_cluster(own_nodes, tmp_path, offset):
    clock = WallClock(tmp_path, 1)
    places = [Place(tmp_path / f"node-{number}", environment=clock.environment(), args=archive_args(tmp_path)) for number in (1, 2, 3)]
    nodes = own_nodes(places, partitions_per_table=2)
    admins = [nodes.endpoint(number, "admin_port") for number in nodes.numbers]
    run_rules(Site(clock, nodes.endpoint(1), admins, None), offset, restarts=False)


def test_a_discard_under_a_clock_that_was_ahead_reaches_no_later_record(own_server, tmp_path):
    clock = WallClock(tmp_path, 1)
    server = own_server(data_dir=tmp_path / "data", env=os.environ | clock.environment())
    site = Site(clock, server.endpoint, [f"http://127.0.0.1:{server.admin_port}"], None)
    table, control = (tables.create(site.client, StreamSpecification=STREAM) for _ in range(2))

    def records_of(name):
        arn = site.client.describe_table(TableName=name)["Table"]["LatestStreamArn"]
        return names(CheckpointReader(site.client_of("dynamodbstreams"), arn).run()[0])

    def discard(name):
        command = [BINARY, "space", "discard", name, "--before", "now", "--admin", site.admins[0]]
        subprocess.run(command, env=os.environ | clock.environment(), capture_output=True, timeout=60, check=True)

    def withdrawal_steps():
        return int(re.search(r'^stator_job_steps_total\{kind="deleted_tables"\} (\d+)', server.metrics(), re.MULTILINE)[1])

    for name in (table, control):
        site.put(name, "old")
    site.set_clock(HOUR)
    discard(table)
    wait_until(lambda: not records_of(table), "the first discard has been carried out")
    site.set_clock(0)
    site.put(table, "new")
    # The server has an hour to withdraw the discard, and the next jump skips that hour.
    steps = withdrawal_steps()
    wait_until(lambda: withdrawal_steps() > steps + 2, "the job that withdraws discards has run")
    # Once the clock has passed the first discard, a second one shows that the streams have been trimmed.
    site.set_clock(HOUR + 700)
    discard(control)
    wait_until(lambda: not records_of(control), "the discarded record is gone")
    assert records_of(table) == ["new"]


@JUMPS
def test_global_tables(request, tmp_path, offset):
    """Only the east has the wrong time."""
    clock = WallClock(tmp_path, 1)
    with ended_after(request) as made:
        made += [Region(EAST, env=os.environ | clock.environment()), Region(WEST), Region(SOUTH)]
        for region in made:
            region.start()
        pair(*made)
        site = Site(clock, made[0].endpoint, [f"http://127.0.0.1:{made[0].admin_port}"], None)
        east, west, south = (region.client(attempts=10) for region in made)
        eventual, strong, later = (tables.create(east) for _ in range(3))
        add_replica(east, eventual, WEST)
        make_strong(east, strong, [WEST, SOUTH])
        site.set_clock(offset)
        for table in (eventual, strong):
            site.put(table, *KEYS)
            wait_until_equal([east, west], table)
        site.set_clock(0)
        for table in (eventual, strong):
            for client, key in ((east, "a"), (west, "b")):
                client.put_item(TableName=table, Item={"pk": {"S": key}, "new": {"BOOL": True}})
            items = wait_until_equal([east, west], table, ConsistentRead=True)
            assert [key for key in KEYS if "new" in items[key]] == ["a", "b"]
        add_replica(east, eventual, SOUTH)
        assert len(wait_until_equal([east, south], eventual)) == len(KEYS)
        dissolve(east, strong, [WEST, SOUTH])
        make_strong(east, later, [WEST, SOUTH])
