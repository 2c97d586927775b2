"""The probes, /problems, the metric and `stator cluster status` agree about a cluster in trouble."""

import contextlib
import json
import os
import shutil
import subprocess

import pytest
from botocore.exceptions import BotoCoreError, ClientError
from harness import raw_http, tables
from harness.file_damage import garble
from harness.nodes import Nodes, Place
from harness.owned import ended_after
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.waiting import wait_until

KEPT = {"pk": {"S": "kept"}}


@pytest.fixture
def five(request, tmp_path):
    """With five nodes, a partition can lose its majority while the cluster keeps its own."""
    with ended_after(request) as made:
        made.append(
            Nodes([Place(tmp_path / f"node-{number}") for number in range(1, 6)])
        )
        made[0].start()
        yield made[0]


def ask(nodes, number, path):
    try:
        return raw_http.request(
            nodes.places[number - 1].admin_port, "GET", path, None, {}
        )
    except OSError:
        return raw_http.Answer(0, {}, b'{"problems": []}')


def passes(nodes, number, probe):
    return ask(nodes, number, probe).status == 200


def problems(nodes, number):
    """The texts, by kind and subject."""
    return {
        (one["kind"], one["subject"]): one["text"]
        for one in ask(nodes, number, "/problems").json()["problems"]
    }


def check(nodes, number, *flags):
    admin = f"http://127.0.0.1:{nodes.places[number - 1].admin_port}"
    command = [nodes.binary, "cluster", "status", "--check", "--admin", admin, *flags]
    return subprocess.run(
        command, capture_output=True, text=True, timeout=60, check=False
    )


def filled_table(nodes):
    """Its name, and the nodes of its one partition."""
    table = tables.create(nodes.client())
    nodes.client().put_item(TableName=table, Item=KEPT)
    wait_until(
        lambda: all(passes(nodes, number, "/caught-up") for number in nodes.numbers),
        "all nodes have caught up",
    )
    return table, nodes.says(1)["tables"][0]["partitions"][0]["replicas"]


def test_a_node_is_routable_until_it_reaches_neither_a_majority_nor_a_leader(five):
    table, (last, *dead) = filled_table(five)
    survivors = set(five.numbers) - set(dead)

    five.kill(*dead)
    wait_until(
        lambda: ("no_leader", f"table {table}") in problems(five, last),
        "the partition has lost its leader",
    )
    assert not passes(five, last, "/readyz")
    assert not passes(five, last, "/caught-up")
    assert all(passes(five, number, "/routable") for number in survivors)

    five.kill(*survivors - {last})
    wait_until(
        lambda: not passes(five, last, "/routable"), "the last node takes no clients"
    )
    assert five.metric(last, 'stator_problems{kind="majority_lost"}') == 1
    failed = raw_http.call(five.places[last - 1].port, "PutItem", {"TableName": table, "Item": KEPT})
    assert failed.status >= 500
    assert failed.headers["connection"] == "close", "the retry has to pass the load balancer again"
    checked = check(five, last)
    assert checked.returncode == 1
    assert "    bring the missing nodes back" in checked.stdout
    assert "/console/runbook.html#statormajoritylost" in checked.stdout


def test_a_node_is_rebuilding_until_a_second_one_may_be_stopped(five):
    table, (second, absent, emptied) = filled_table(five)
    rebuilding = ("rebuilding", f"node {emptied}")

    folder = five.places[emptied - 1].folder
    five.kill(absent, emptied)
    shutil.rmtree(folder)
    five.launch(emptied)
    wait_until(lambda: "last complete copy" in five.log(emptied), "the node has to wait")
    # It is admitted while the other replicas run, but cannot record that until one of them is down again.
    (folder / "CLUSTER.new").mkdir()
    five.launch(absent)
    wait_until(lambda: "cannot join the cluster" in five.log(emptied), "the node is admitted")
    five.kill(absent)
    # The partition has no leader to copy from, so the rebuild stops after the metadata.
    wait_until(lambda: ("no_leader", f"table {table}") in problems(five, second), "the leader is lost")
    (folder / "CLUSTER.new").rmdir()
    text = f"node {emptied}: rebuilding, 1 of 2"
    wait_until(
        lambda: problems(five, emptied).get(rebuilding) == text,
        "the node shows its progress",
    )
    wait_until(
        lambda: passes(five, emptied, "/routable"), "it forwards requests meanwhile"
    )
    assert not passes(five, emptied, "/caught-up")
    assert five.metric(emptied, 'stator_problems{kind="rebuilding"}') == 1
    status = json.loads(check(five, second, "--output", "json").stdout)
    assert text in status["problems"]
    assert [
        one["runbook"] for one in status["problem_details"] if one["text"] == text
    ] == ["statornoderebuilding"]

    five.launch(absent)
    wait_until(lambda: rebuilding not in problems(five, emptied), "the rebuild is over")
    five.kill(
        second
    )  # at once: the partition now depends on the vote of the new replica
    client = five.client(emptied, attempts=10)
    assert (
        client.get_item(TableName=table, Key=KEPT, ConsistentRead=True)["Item"] == KEPT
    )
    client.put_item(TableName=table, Item={"pk": {"S": "new"}})

    five.launch(second)
    wait_until(
        lambda: all(passes(five, number, "/caught-up") for number in five.numbers),
        "all nodes have caught up",
    )
    wait_until(lambda: check(five, emptied).returncode == 0, "the cluster is healthy")
    five.kill(second)
    wait_until(
        lambda: ("node_down", f"node {second}") in problems(five, emptied),
        "the loss is noticed",
    )
    wait_until(
        lambda: passes(five, emptied, "/caught-up"),
        "the loss of another node does not fail the probe",
    )


def test_a_single_process_is_unhealthy_with_a_full_disk_but_stays_routable(
    own_cluster, tmp_path
):
    cluster = own_cluster(
        nodes=1, args=["--disk-reserve", shutil.disk_usage(tmp_path).total // 2**20]
    )
    shown = cluster.run("status", "--check", code=1).stdout
    assert (
        "health    node 1 refuses writes: its disk is full\nadvice    Enlarge the disk"
        in shown
    )
    port = cluster.node(1)["admin_port"]
    for path in ("/routable", "/caught-up", "/console/runbook.html"):
        assert raw_http.request(port, "GET", path, None, {}).status == 200


def test_a_damaged_node_holds_up_a_rollout(request, tmp_path):
    """It keeps its damaged replica while another node is down, and gives it up as soon as that one is back."""
    with ended_after(request) as made:
        nodes = Nodes([Place(tmp_path / f"node-{number}") for number in (1, 2, 3)])
        made.append(nodes)
        nodes.start()
        table, _ = filled_table(nodes)
        items = [{"pk": {"S": str(number)}, "v": {"B": os.urandom(50_000)}} for number in range(40)]
        tables.put_many(nodes.client(), table, items)
        nodes.terminate(1)
        nodes.restart(1)
        wait_until(lambda: all(passes(nodes, number, "/caught-up") for number in nodes.numbers), "all nodes have caught up")
        nodes.terminate(3)
        file = max((tmp_path / "node-1").glob("stores/0/items-*/*.ldb"), key=lambda path: path.stat().st_size)
        garble(file, file.stat().st_size // 3, 64)

        def damage():
            with contextlib.suppress(BotoCoreError, ClientError):
                tables.scan_all(nodes.client(1), table)
            return [one for one in ask(nodes, 1, "/problems").json()["problems"] if one["kind"] == "storage_damaged"]

        wait_until(damage, "the damage is found")
        assert damage()[0]["blocks_restarts"]
        assert not passes(nodes, 1, "/caught-up")
