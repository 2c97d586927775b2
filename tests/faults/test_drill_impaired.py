"""A node that runs but cannot serve is named, and the others take over its work."""

import secrets
import types

import pytest
from harness import tables
from harness.access import Access
from harness.drill import Drill, settled_leader
from harness.nodes import Place
from harness.partial_faults import SICK_DISKS
from harness.secured_nodes import make_secrets
from harness.slow_disk import HANG_MS, SlowDisk
from harness.waiting import wait_until
from harness.workload import ignoring_outages


def routable(nodes):
    return {number for number in nodes.numbers if nodes.routable(number)}


def wait_until_named(nodes, number, cause, words):
    def named():
        problems = nodes.problems(number)
        return (
            all(cause in nodes.says(asked)["nodes"][number - 1]["impairments"] for asked in nodes.numbers)
            and nodes.metric(number, f'stator_node_impaired{{cause="{cause}"}}') == 1
            and [problem["subject"] for problem in problems if words in problem["text"]] == [f"node {number}"]
        )

    wait_until(named, lambda: f"all nodes name {cause}\n{nodes.log_tail()}")


@pytest.mark.timeout(900)
@pytest.mark.parametrize("cause", ["disk_slow", "disk_hung"])
def test_histories_stay_linearizable_while_the_leaders_disk_is_impaired(own_nodes, tmp_path, checker, long_run, progress, cause):
    hangs = cause == "disk_hung"
    disks = {number: SlowDisk(tmp_path / f"delay-{number}") for number in (1, 2, 3)}
    nodes = own_nodes([Place(tmp_path / f"node-{number}", environment=disk.environment) for number, disk in disks.items()])
    drill = Drill(nodes, checker, cause, progress)
    with drill.running():
        for _ in range(5 if long_run else 1):
            leader = drill.settled_leader()
            with disks[leader].delayed(HANG_MS if hangs else 400):
                wait_until_named(nodes, leader, cause, "completes no syncs" if hangs else "much slower")
                wait_until(lambda leader=leader: nodes.leader_of(drill.table) != leader, "another node leads")
                expected = {1, 2, 3} - ({leader} if hangs else set())
                wait_until(lambda expected=expected: routable(nodes) == expected, f"nodes {expected} are routable")
                drill.wait_for_progress(100)
            wait_until(lambda: routable(nodes) == {1, 2, 3}, "all nodes are routable again")


def test_a_node_whose_reads_fail_hands_over_although_it_writes_nothing(own_nodes):
    """All items have one partition key, so most of the store's databases have no table files."""
    nodes = own_nodes(cold_store=True, sick_disks=True)
    table = tables.create(nodes.client(), sort_key=True)
    keys = [{"pk": {"S": "one"}, "sk": {"S": str(key)}} for key in range(400)]
    tables.put_many(nodes.client(), table, [key | {"body": {"B": secrets.token_bytes(10_000)}} for key in keys])
    leader = settled_leader(nodes, table)
    client, fault = nodes.client(leader % 3 + 1), SICK_DISKS["failing_reads"]
    fault.begin(nodes, leader)

    def reads_all():
        with ignoring_outages():
            return all("Item" in client.get_item(TableName=table, Key=key, ConsistentRead=True) for key in keys)

    wait_until(reads_all, "another node serves the reads")
    fault.wait_for_handover(nodes, leader)
    fault.end(nodes, leader)


def test_a_stall_of_all_disks_fails_the_probes_and_moves_no_leadership(own_nodes, tmp_path, checker, progress):
    disk = SlowDisk(tmp_path / "delay")
    nodes = own_nodes([Place(tmp_path / f"node-{number}", environment=disk.environment) for number in (1, 2, 3)])
    drill = Drill(nodes, checker, "all-disks", progress)
    with drill.running():
        leader = drill.settled_leader()
        with disk.delayed(HANG_MS):
            wait_until(lambda: not routable(nodes), "no node is routable")
            assert [one["impairments"] for one in nodes.says(leader)["nodes"]] == [[], [], []]
            assert nodes.leader_of(drill.table) == leader
        wait_until(lambda: routable(nodes) == {1, 2, 3}, "all nodes are routable again")


def test_a_node_with_the_wrong_master_key_takes_no_clients(own_nodes, tmp_path):
    right_key = secrets.token_hex(32)
    certs = make_secrets(tmp_path / "certs", "1")  # Without a certificate, such a node could not connect to the others.
    args = ["--auth", "on", "--master-key", "env:THE_KEY", "--cluster-tls", "required", "--cluster-certs", str(certs)]
    places = [Place(tmp_path / f"node-{number}", args=args, environment={"THE_KEY": right_key}) for number in (1, 2, 3)]
    nodes = own_nodes(places, init_args=["--certs", certs])
    third = nodes.places[2]
    access = Access(types.SimpleNamespace(binary=nodes.binary, admin_port=third.admin_port, endpoint=f"http://127.0.0.1:{third.port}"))
    user = access.user("app", rights=True)
    session = access.client(user, "sts").get_session_token()["Credentials"]

    def restart_with(key):
        nodes.terminate(3)
        third.environment["THE_KEY"] = key
        nodes.restart(3)

    restart_with(secrets.token_hex(32))
    wait_until_named(nodes, 3, "keys_unusable", "users' secrets")
    wait_until_named(nodes, 3, "settings_differ", "master key")
    wait_until(lambda: routable(nodes) == {1, 2}, "only the others are routable")
    for credentials in (user, session):
        response = access.call(credentials, "DynamoDB_20120810.ListTables", {})
        assert response.status == 503 and b"master key" in response.body
    assert tables.refusal(nodes.client(3).list_tables)[0] == "UnrecognizedClientException"

    restart_with(right_key)
    wait_until(lambda: routable(nodes) == {1, 2, 3}, "all nodes are routable again")
    assert access.client(user).list_tables()["TableNames"] == []
