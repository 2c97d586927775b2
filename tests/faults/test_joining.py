"""What a node is checked for when a cluster is formed, and when the node joins or replaces another."""

import json
import shutil
import time

import pytest
from harness import raw_http, tables
from harness.commands import run
from harness.nodes import Place
from harness.owned import ended_after
from harness.pipelined_client import target_of
from harness.ports import free_ports
from harness.secured_nodes import SecuredNodes
from harness.waiting import wait_until

ITEM = {"pk": {"S": "kept"}}


@pytest.fixture
def secured(request, tmp_path):
    """Not started yet."""
    with ended_after(request) as made:
        made.append(SecuredNodes(tmp_path, {"partitions-per-table": 3}))
        yield made[0]


def wait_for_problem(nodes, number, text):
    wait_until(lambda: text in json.dumps((nodes.says(number) or {}).get("problems")), nodes.log_tail, interval=0.1)


@pytest.mark.parametrize("auth", ["off", "on"])
def test_a_node_without_a_cluster_tells_clients_what_is_missing(own_server, tmp_path, auth):
    args = ["--node-id", "1", "--cluster-addr", f"127.0.0.1:{free_ports(1)[0]}", "--auth", auth]
    (tmp_path / "key").write_text("1" * 64)
    args += ["--master-key", tmp_path / "key"]
    response = raw_http.call(own_server(data_dir=tmp_path / "data", args=args, watched=False).port, "ListTables", {})
    assert response.status == 503 and b"stator cluster init" in response.body


def test_init_compares_master_keys_and_returns_with_a_leader(secured):
    key = secured.files(3) / "master.key"
    right, wrong = key.read_text(), "2" * 64 + "\n"
    key.write_text(wrong)
    for number in secured.numbers:
        secured.launch(number)
    refused = secured.init()
    assert refused.returncode == 1 and "node 3" in refused.stdout and "lacks the master key" in refused.stdout
    key.write_text(right + wrong)
    wait_until(lambda: "the master key was reloaded" in secured.log(3), secured.log_tail)
    wait_until(lambda: all(map(secured.says, secured.numbers)), "the nodes have started")
    assert secured.init().returncode == 0
    assert all(secured.says(number)["ready"] for number in secured.numbers)


def test_init_without_certificates_says_that_the_node_is_running(secured):
    secured.launch(1)
    wait_until(lambda: secured.says(1), "the node has started")
    refused = run("cluster", "init", "--peers", secured.peers.split(",")[0])
    assert refused.returncode == 1 and "it is running" in refused.stdout and "--certs" in refused.stdout


def test_ids_join_in_any_order(secured):
    secured.start()
    for number in reversed([secured.add_machine(), secured.add_machine()]):
        secured.restart(number)
    assert [node["id"] for node in secured.says(4)["nodes"]] == [1, 2, 3, 4, 5]


def test_a_node_whose_settings_differ_is_named_and_leads_nothing(own_nodes, tmp_path):
    nodes = own_nodes([Place(tmp_path / f"node-{n}", args=["--throttling", "on" if n == 1 else "off"]) for n in (1, 2, 3)])
    wait_for_problem(nodes, 1, "node 1 runs with throttling on, but nodes 2, 3 with off")
    table = tables.create(nodes.client(1))
    wait_until(lambda: nodes.says(2)["metadata"]["leader"] in (2, 3) and nodes.leader_of(table) != 1, "the others lead")


def test_a_rolling_restart_changes_a_setting_that_must_agree(own_cluster):
    cluster = own_cluster()
    tables.create(cluster.client())
    cluster.launch("--throttling", "on")
    cluster.run("rolling-restart")
    check = ("cluster", "status", "--check", "--data-dir", cluster.data_dir)
    wait_until(lambda: run(*check).returncode == 0, lambda: run(*check).stdout, interval=0.3)


def test_a_shorter_retention_neither_deletes_nor_hides_stream_records(own_nodes, tmp_path):
    nodes = own_nodes([Place(tmp_path / f"node-{number}") for number in (1, 2, 3)])
    client = nodes.client()
    table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    stream = {"StreamArn": client.describe_table(TableName=table)["Table"]["LatestStreamArn"]}
    client.put_item(TableName=table, Item=ITEM)
    client.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})
    nodes.terminate(3)
    time.sleep(1)  # the closed shard becomes older than node 3's retention
    nodes.places[2].args = ["--stream-retention", "1"]
    nodes.restart(3)
    wait_for_problem(nodes, 3, "runs with stream-retention 1")

    def call(operation, body):
        headers = raw_http.headers_for(operation) | {"X-Amz-Target": target_of(operation)}
        response = raw_http.request(nodes.places[2].port, "POST", "/", json.dumps(body), headers)
        assert response.status == 200, response.body
        return response.json()

    (shard,) = call("DescribeStream", stream)["StreamDescription"]["Shards"]
    iterator = call("GetShardIterator", stream | {"ShardId": shard["ShardId"], "ShardIteratorType": "TRIM_HORIZON"})
    assert [record["dynamodb"]["Keys"] for record in call("GetRecords", iterator)["Records"]] == [ITEM]


@pytest.mark.parametrize("approved", [False, True])
def test_a_replacement_at_another_address_waits_until_the_node_is_dead_or_it_is_approved(secured, approved):
    secured.shared["replace-dead-after"] = 0 if approved else 5
    for number in secured.numbers:
        secured.configure(number)
    replace = ("cluster", "replace", "3", "--peers", secured.peers, "--certs", secured.secrets)
    secured.start()
    table = tables.create(secured.client())
    secured.client().put_item(TableName=table, Item=ITEM)
    machine = secured.add_machine()
    secured.settings[machine]["node-id"] = 3
    secured.launch(machine)
    wait_for_problem(secured, machine, "node 3 is running at")
    claim = f"node 3's id is claimed by the process at 127.0.0.1:{secured.places[-1].link_port}"
    wait_until(lambda: claim in secured.problems(), secured.problems, interval=0.3)
    refused = run(*replace)
    assert refused.returncode == 1 and "node 3 is running at" in refused.stdout
    secured.kill(3)
    if approved:
        wait_for_problem(secured, machine, "stator cluster replace 3")
        assert "node 3 is now the process at" in run(*replace).stdout
    wait_until(lambda: secured.ready(machine), "the replacement has joined", interval=0.3)
    assert "may still be running" in secured.log(machine)
    secured.wait_until_healthy()
    assert tables.scan_all(secured.client(machine), table, ConsistentRead=True) == [ITEM]


def test_two_empty_folders_do_not_retire_the_majority_of_a_partition(own_nodes, tmp_path):
    nodes = own_nodes([Place(tmp_path / f"node-{number}") for number in range(1, 6)])
    table = tables.create(nodes.client())
    nodes.client().put_item(TableName=table, Item=ITEM)
    nodes.wait_until_whole()
    _, first, second = nodes.says(1)["tables"][0]["partitions"][0]["replicas"]
    nodes.kill(first, second)
    for number in (first, second):  # as if their disks had not been mounted
        nodes.places[number - 1].folder = tmp_path / f"empty-{number}"
        nodes.launch(number)
    for number in (first, second):
        wait_for_problem(nodes, number, f"last complete copy of a partition of table {table}")
    nodes.kill(second)
    nodes.places[second - 1].folder = tmp_path / f"node-{second}"
    nodes.launch(second)
    nodes.wait_until_whole()
    assert tables.scan_all(nodes.client(first), table, ConsistentRead=True) == [ITEM]


def test_a_node_on_an_old_copy_of_its_folder_is_rebuilt(own_nodes, tmp_path):
    nodes = own_nodes([Place(tmp_path / f"node-{number}") for number in (1, 2, 3)])
    table = tables.create(nodes.client())
    nodes.terminate(3)
    snapshot = shutil.copytree(nodes.places[2].folder, tmp_path / "snapshot")
    nodes.restart(3)
    client = nodes.client(attempts=8)  # Node 2 may be the leader.
    nodes.pause(2)  # The copy is recognized as old only if node 3 has acknowledged a write since.
    client.put_item(TableName=table, Item=ITEM)
    nodes.resume(2)
    nodes.wait_until_whole()
    nodes.terminate(3)
    nodes.places[2].folder = snapshot
    nodes.launch(3)
    wait_until(lambda: "this node is rebuilt from its peers" in nodes.log(3), nodes.log_tail)
    nodes.wait_until_whole()
    assert tables.scan_all(nodes.client(3), table, ConsistentRead=True) == [ITEM]
