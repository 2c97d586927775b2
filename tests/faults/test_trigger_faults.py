"""A trigger goes on when the node dies that runs it, and when partitions split: its webhook receives each change, in order for each
item.
"""

import json
import subprocess

import pytest
from harness import tables
from harness.cluster import partitions
from harness.server import BINARY
from harness.stream_reader import rebuilt
from harness.stream_writers import Writers
from harness.waiting import wait_until
from harness.webhook import Webhook

BOTH = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}


def trigger(cluster, *words):
    command = [BINARY, "trigger", *words, "--endpoint", ",".join(cluster.endpoints())]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True).stdout


@pytest.mark.timeout(600)
def test_the_others_go_on_with_it(own_cluster, progress):
    cluster = own_cluster(args=["--partitions-per-table", "2"])
    table = tables.create(cluster.client(), StreamSpecification=BOTH)
    hook = Webhook()
    try:
        trigger(cluster, "create", table, "--webhook", hook.url, "--timeout", "5")
        writers = Writers(cluster, table, seed=7)
        wait_until(lambda: hook.events, "it runs")
        for number in range(2):
            leader = partitions(cluster.wait_until_whole(), table)[number]["leader"]
            cluster.kill(leader)
            received = len(hook.events)
            wait_until(lambda received=received: len(hook.events) > received + 20, "the others go on")
            cluster.restart(leader)
            if number == 0:
                cluster.run("split", table)
        writers.finish()
        cluster.wait_until_whole()
        held = {item["pk"]["S"]: item for item in tables.scan_all(cluster.client(), table, ConsistentRead=True)}

        def records():
            return [record for _, _, records in hook.events for record in records]

        def is_there():
            try:
                return rebuilt(records()) == held
            except (AssertionError, KeyError):  # a shard of another node is behind
                return False

        wait_until(is_there, "the webhook has received all")
        (told,) = json.loads(trigger(cluster, "status", "--output", "json"))
        progress(f"{writers.writes} writes, {len(records())} records to the webhook; {told}")
    finally:
        hook.close()
