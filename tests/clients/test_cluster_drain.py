"""Planned maintenance: `stator cluster drain`, `undrain` and `decommission --cancel`."""

import concurrent.futures
import json
import re

from harness import raw_http, tables
from harness.default_writer import no_failed_call
from harness.waiting import wait_until


def get(cluster, number, path):
    return raw_http.request(cluster.node(number)["admin_port"], "GET", path, None, {})


def routable(cluster, number):
    return get(cluster, number, "/routable").status == 200


def test_a_drained_node_has_no_leaders_or_clients_even_after_a_restart(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "3"])
    table = tables.create(cluster.client())
    number = cluster.wait_until_whole()["metadata"]["leader"]

    def leads_nothing(status):
        node = status["nodes"][number - 1]
        return status["healthy"] and node["drained"] and node["leaders"] == 0 and status["metadata"]["leader"] != number

    with no_failed_call(cluster.shared_endpoint(), table) as writer:
        assert f"node {number} is drained" in cluster.run("drain", number).stdout
        assert not routable(cluster, number)
        cluster.wait_for(leads_nothing, "the node leads nothing")
        assert re.search(rf"^{number} +\w+ +drained ", cluster.run("status").stdout, re.MULTILINE)
        response = raw_http.call(cluster.node(number)["port"], "ListTables", {})
        assert (response.status, response.headers["connection"]) == (200, "close")

        cluster.restart(number)
        wait_until(lambda: get(cluster, number, "/caught-up").status == 200, "the node has caught up")
        tables.create(cluster.client())
        writer.wait_for_progress()
        cluster.wait_for(leads_nothing, "the node still leads nothing")
        assert not routable(cluster, number)

        cluster.run("undrain", number)
        cluster.wait_for(lambda status: status["nodes"][number - 1]["leaders"] > 0, "its leaders return")
        cluster.restart(number)
        wait_until(lambda: routable(cluster, number), "the node stays undrained")


def test_draining_never_leaves_clients_without_a_node(own_cluster):
    cluster = own_cluster()
    peer = f"127.0.0.1:{cluster.node(1)['link_port']}"
    assert "node 7 is not in the cluster" in cluster.run("drain", 7, "--peers", peer, code=1).stderr
    for number in (1, 2, 2):
        cluster.run("drain", number, "--peers", peer)
    wait_until(lambda: get(cluster, 3, "/cluster").body.count(b'"drained"') == 2, "node 3 knows of both")
    assert "last node that takes clients" in cluster.run("drain", 3, code=1).stderr
    cluster.kill(3)
    wait_until(lambda: routable(cluster, 1) and routable(cluster, 2), "the drained nodes take clients again")


def test_a_decommission_can_be_cancelled_while_its_command_runs(own_cluster):
    # No disk has room for a replica, so the decommission cannot finish first.
    cluster = own_cluster(nodes=4, args=["--partitions-per-table", "4", "--disk-reserve", "1000000"])
    tables.create(cluster.client())

    def phase():
        return json.loads(get(cluster, 1, "/cluster").body)["nodes"][3]["phase"]

    def cancelled():
        # A command that has not received its first response yet would begin again.
        assert "node 4 stays in the cluster" in cluster.run("decommission", 4, "--cancel").stdout
        return command.done()

    for number in cluster.numbers:
        wait_until(lambda number=number: b'"disk_full"]' in get(cluster, number, "/cluster").body, "the disks count as full")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        command = pool.submit(cluster.run, "decommission", 4, code=1)
        wait_until(lambda: phase() == "leaving", "the decommission begins")
        wait_until(cancelled, "the first command ends", interval=0.5)
    assert "its decommission was cancelled" in command.result().stderr
    wait_until(lambda: phase() == "member", "the node is a member again")
    assert cluster.wait_until_whole()["nodes"][3]["replicas"] > 0


def test_a_node_that_has_given_up_everything_can_still_be_kept(own_cluster):
    cluster = own_cluster(nodes=4, args=["--partitions-per-table", "4"])
    table = tables.create(cluster.client())
    peer = f"127.0.0.1:{cluster.node(2)['link_port']}"  # with --peers, the command does not stop the node
    with no_failed_call(cluster.shared_endpoint(), table):
        cluster.run("decommission", 4, "--peers", peer)
        cluster.run("decommission", 4, "--cancel", "--peers", peer)
        cluster.wait_for(lambda status: status["healthy"] and status["nodes"][3]["leaders"] > 0, "the node has its share again")
