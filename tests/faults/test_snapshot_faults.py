"""A snapshot on a secured cluster, beside writes, splits and kills; and what a rolling upgrade refuses."""

import json
import random

import pytest
from harness import commands, tables
from harness.encryption import MASTER_KEY
from harness.nodes import Nodes, Place
from harness.owned import ended_after
from harness.previous_release import previous_release
from harness.secured_nodes import SecuredNodes
from harness.seeds import chosen_seed
from harness.server import BINARY
from harness.snapshot_copy import Copy, is_of_snapshot, items_of
from harness.stream_writers import BOTH
from harness.waiting import wait_until
from harness.workload import Workload, ignoring_outages

ITEMS = 9000


class RandomWrites(Workload):
    pause_s = 0.1  # the cluster is whole only at a moment at which no replica lags

    def __init__(self, cluster, table):
        super().__init__(cluster, table)
        for number in cluster.numbers:
            self.repeat(self._write, cluster.client(number, retries={"total_max_attempts": 1}), random.Random(chosen_seed() + number))

    def _write(self, client, draw, _turn):
        key = {"pk": {"S": f"k{draw.randrange(ITEMS + 500)}"}}
        for _ in range(2):
            with ignoring_outages():
                if draw.random() < 0.2:
                    client.delete_item(TableName=self.table, Key=key)
                else:
                    client.update_item(TableName=self.table, Key=key, UpdateExpression="ADD v :one", ExpressionAttributeValues={":one": {"N": "1"}})
                self.responses += 1

    def check(self):
        """The copy is compared with the table instead."""


@pytest.fixture
def copy():
    one = Copy()
    yield one
    one.close()


@pytest.mark.timeout(600)
def test_a_copy_is_exact_after_splits_and_kills_on_a_secured_cluster(request, tmp_path, monkeypatch, copy):
    with ended_after(request) as made:
        made.append(nodes := SecuredNodes(tmp_path, {"partitions-per-table": 2}))
        nodes.start()
        monkeypatch.setenv("AWS_ACCESS_KEY_ID", nodes.key["AccessKeyId"])
        monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", nodes.key["SecretAccessKey"])

        def stator(*words):
            done = commands.run(*words, "--endpoint", f"https://127.0.0.1:{nodes.places[0].port}", "--ca-bundle", nodes.authority)
            assert done.returncode == 0, done.stdout
            return done.stdout

        def reading_node():
            owner = next(row for row in tables.scan_all(nodes.client(), "stator-consumer-groups") if row["row"]["S"] == "snapshot")["owner"]
            return int(owner["S"].rpartition("@")[2].partition(".")[0])

        table = tables.create(nodes.client(), StreamSpecification=BOTH)
        tables.put_many(nodes.client(), table, [{"pk": {"S": f"k{number}"}} for number in range(ITEMS)])
        writes = RandomWrites(nodes, table)
        with writes.running():
            copy.allow(5)
            options = ["--from", "snapshot", "--header", "Authorization: Bearer dummy", "--timeout", "5", "--parallel", "2"]
            stator("trigger", "create", table, "--webhook", copy.url, *options)
            for turn in range(3):
                copy.wait_until_holding()
                writes.wait_for_progress()
                split = commands.run("cluster", "split", table, "--peers", nodes.peers, "--certs", nodes.secrets)
                assert split.returncode == 0, split.stdout
                writes.wait_for_progress()
                if turn == 1:
                    stator("trigger", "pause", table)
                    stator("trigger", "resume", table)
                else:
                    nodes.kill(number := reading_node())
                    nodes.restart(number)
                copy.allow(30)
                nodes.wait_until_whole()
            copy.allow()
            wait_until(lambda: not is_of_snapshot(copy.records()[-1]), "the stream follows")
        copy.wait_until_equal(items_of(nodes.client(), table))
        copy.check_history()
        assert json.loads(stator("trigger", "status", "-o", "json"))[0]["gaps"] == 0
        assert {headers["Authorization"] for headers in copy.headers} == {"Bearer dummy"}


@pytest.mark.timeout(1800)
def test_they_are_refused_until_an_upgrade_is_finalized(request, tmp_path, copy):
    with ended_after(request) as made:
        places = [Place(tmp_path / f"node-{number}", args=MASTER_KEY) for number in (1, 2, 3)]
        made.append(nodes := Nodes(places, binary=previous_release()))
        nodes.start()

        def stator(*words):
            return commands.run(*words, "--endpoint", nodes.endpoint(1)).stdout

        table = tables.create(nodes.client(), StreamSpecification=BOTH)
        nodes.client().put_item(TableName=table, Item={"pk": {"S": "a"}})
        create = ["trigger", "create", table, "--webhook", copy.url]
        new = [[*create, "--name", "s", "--from", "snapshot"], [*create, "--name", "h", "--header", "A: b"], ["trigger", "pause", table]]
        assert "created" in stator(*create)
        assert all("too old" in stator(*words) for words in new)
        wait_until(lambda: json.loads(stator("trigger", "status", table, "-o", "json"))[0]["members"], "the trigger runs")
        assert "too old" in stator("stream", "groups", "rewind", table, table, "--to", "snapshot")
        nodes.binary = BINARY
        for number in nodes.numbers:
            nodes.terminate(number)
            nodes.restart(number)
            nodes.wait_until_whole()
        assert all("finalize-version" in stator(*words) for words in new)
        finalize = ["cluster", "finalize-version", "--peers", ",".join(place.link_address for place in nodes.places)]
        wait_until(lambda: commands.run(*finalize).returncode == 0, "the upgrade is finalized", interval=0.3)
        assert "created" in stator(*new[0])
        copy.wait_until_equal(items_of(nodes.client(), table))
