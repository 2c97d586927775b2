"""Two regions of three processes write to the same items while leaders die and the regions are cut off from each other for
longer than their change logs last. Access control, encryption, streams, a trigger and recovery are on."""

import contextlib
import json
import random
import subprocess
import time

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from harness import tables
from harness.access import wait_until_key_is_accepted
from harness.encryption import ENCRYPTED
from harness.owned import ended_after
from harness.regions import (
    EAST,
    WEST,
    LocalRegions,
    add_replica,
    client_of,
    items_of,
    wait_until_equal,
)
from harness.server import BINARY
from harness.waiting import wait_until
from harness.webhook import Webhook
from harness.workload import Workload

RETENTION_S = 3
KEYS = 200
BATCH = 10
SETTINGS = ["--auth", "on", *ENCRYPTED, "--stream-retention", str(RETENTION_S), "--partitions-per-table", "2"]
INDEX = {
    "IndexName": "by-group",
    "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
    "Projection": {"ProjectionType": "ALL"},
}


class Writer(Workload):
    """Puts and deletes items that all writers share, and numbers items of its own."""

    def __init__(self, name, client, table):
        super().__init__(None, table)
        self.name, self.client = name, client
        self.random = random.Random(name)
        self.own = []
        self.failures = []
        self.repeat(self.write)

    def change(self, key):
        if self.random.random() < 0.25:
            return {"DeleteRequest": {"Key": {"pk": {"S": key}}}}
        attributes = {"pk": key, "group": f"g{self.random.randrange(5)}", "by": f"{self.name} {self.responses}"}
        return {"PutRequest": {"Item": {name: {"S": value} for name, value in attributes.items()}}}

    def write(self, _turn):
        own = f"{self.name}-{len(self.own)}"
        changes = [self.change(f"k{key}") for key in self.random.sample(range(KEYS), BATCH)]
        try:
            left = self.client.batch_write_item(RequestItems={self.table: changes})["UnprocessedItems"]
            self.client.put_item(TableName=self.table, Item={"pk": {"S": own}})
        except (BotoCoreError, ClientError) as error:
            self.failures.append(error)
            return
        self.failures += left.values()
        self.own.append(own)
        self.responses += BATCH

    def check(self):
        assert set(self.own) - items_of(self.client, self.table, ConsistentRead=True).keys() == set()


def stator(*words, key=None, stdin=""):
    environment = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]} if key else None
    done = subprocess.run([BINARY, *map(str, words)], input=stdin, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.timeout(1800)
def test_regions_converge_after_kills_and_a_long_cut(request, tmp_path, long_run, progress):
    share = (100_000 if long_run else 2_000) // 5
    with ended_after(request) as made, contextlib.closing(Webhook()) as hook:
        regions = LocalRegions(tmp_path / "data", nodes=3, args=SETTINGS)
        made.append(regions)
        regions.start()
        keys = {
            name: json.loads(stator("user", "add", "app", "--admin-rights", "-o", "json", "--data-dir", cluster.data_dir))
            for name, cluster in regions.clusters.items()
        }
        for name, cluster in regions.clusters.items():
            for endpoint in cluster.endpoints():
                wait_until_key_is_accepted(client_of(endpoint, name, key=keys[name], attempts=10))
        clients = {name: regions.client(name, key=keys[name], attempts=10) for name in regions.names}
        table = tables.create(clients[EAST], attributes=["group"], GlobalSecondaryIndexes=[INDEX])
        writers = [Writer(f"{EAST}-{number}", clients[EAST], table) for number in range(2)]

        def go_on(at_least_until=0.0):
            goal = sum(writer.responses for writer in writers) + share
            wait_until(
                lambda: sum(writer.responses for writer in writers) >= goal and time.monotonic() > at_least_until, "writes", 900
            )

        def kill_leader(name):
            leader = regions.clusters[name].leader_of(table)
            regions.clusters[name].kill(leader)
            go_on()
            regions.clusters[name].restart(leader)

        for writer in writers:
            writer.start()
        try:
            add_replica(clients[EAST], table, WEST)
            for client in clients.values():
                client.update_continuous_backups(
                    TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True}
                )
            endpoint = regions.clusters[WEST].shared_endpoint()
            stator("trigger", "create", table, "--webhook", hook.url, "--endpoint-url", endpoint, key=keys[WEST])
            for number in range(2):
                writers.append(Writer(f"{WEST}-{number}", clients[WEST], table))
                writers[-1].start()
            kill_leader(EAST)
            kill_leader(WEST)
            for cluster in regions.clusters.values():
                cluster.wait_for(lambda status: all(node["ready"] for node in status["nodes"]), "all nodes are ready")

            # Without retries, so that a write which fails because of the cut shows.
            hasty = [Writer(f"{name}-cut", regions.client(name, key=keys[name]), table) for name in regions.names]
            regions.run("cut", WEST)
            for writer in hasty:
                writers.append(writer)
                writer.start()
            go_on(at_least_until=time.monotonic() + 4 * RETENTION_S)
            for writer in hasty:
                writer.stop()
                assert (writer.failures, writer.responses > 0) == ([], True)
            kill_leader(EAST)
            regions.run("heal")
            kill_leader(WEST)
        finally:
            for writer in writers:
                writer.stopping.set()
            for writer in writers:
                writer.stop()

        both = list(clients.values())
        items = wait_until_equal(both, table, 300, ConsistentRead=True)
        for writer in writers:
            writer.check()
        indexed = {key: item for key, item in items.items() if "group" in item}
        wait_until(
            lambda: all(items_of(client, table, IndexName="by-group") == indexed for client in both), "the indexes agree"
        )

        def links():
            return [region["paired_regions"][0] for region in regions.status().values()]

        wait_until(
            lambda: not any(link["pending_writes"] or link["tombstones"] for link in links()), "tombstones are collected"
        )
        assert wait_until_equal(both, table, ConsistentRead=True) == items

        def trigger_sees_the_east():
            clients[EAST].put_item(TableName=table, Item={"pk": {"S": "last"}, "at": {"N": str(time.time_ns())}})
            return "last" in hook.names()

        wait_until(trigger_sees_the_east, "the west's trigger gets a write of the east")
        for cluster in regions.clusters.values():
            cluster.check()
        progress(f"{sum(writer.responses for writer in writers)} conflicting writes; both regions have the same {len(items)} items")
        regions.run("stop")
