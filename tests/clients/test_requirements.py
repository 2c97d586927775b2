"""A cluster stores the protections that it requires. Nodes and regions that have less get no clients and no replicas."""

import json
import os
import shutil
import subprocess

import pytest
from harness import raw_http, tables
from harness.access import audit_events
from harness.nodes import Nodes, Place
from harness.owned import ended_after
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    LocalRegions,
    Region,
    add_replica,
    pair,
    update_replica,
)
from harness.server import ServerDied
from harness.waiting import wait_until

AUTH = ["--auth", "on"]
STRANGER = "UnrecognizedClientException"


@pytest.fixture
def started(request):
    """started(thing) starts it, and ends it after the test."""
    with ended_after(request) as made:

        def start(one):
            made.append(one)
            one.start()
            return one

        yield start


def test_only_a_flag_weakens_a_single_process(own_server, tmp_path):
    data = tmp_path / "data"
    (tmp_path / "off.toml").write_text('auth = "off"\n')

    def run(*args, **variables):
        server = own_server(data_dir=data, args=args, env=os.environ | variables, watched=False)
        assert server.stop() == 0
        return server.log_path.read_text()

    run(*AUTH, "--audit", "all", "--encrypt-data", "on")
    for args, variables in (((), {}), ((), {"STATOR_AUTH": "off"}), (("--config", str(tmp_path / "off.toml")), {})):
        with pytest.raises(ServerDied, match="requires auth on"):
            run(*args, **variables)
    with pytest.raises(ServerDied, match="requires audit all"):
        run(*AUTH)
    assert "stays encrypted" in run(*AUTH, "--audit", "all", STATOR_ENCRYPT_DATA="off")
    run("--auth", "off")
    assert [event["resource"] for event in audit_events(data, action="admin:Weaken")] == ["auth off, audit off"]
    run()


def test_a_node_with_less_than_is_required_serves_no_client(started, tmp_path):
    nodes = started(Nodes([Place(tmp_path / f"node-{number}", args=list(AUTH)) for number in (1, 2, 3)]))
    place = nodes.places[2]
    wait_until(lambda: "auth=on" in nodes.says(3)["required"], "auth is required")
    nodes.terminate(3)
    place.args = ["--auth", "off"]
    nodes.launch(3)

    def answer():
        try:
            return raw_http.call(place.port, "ListTables", {})
        except OSError:
            return None

    def is_refused():
        now = answer()
        assert now is None or now.status == 503  # from its very first answer on
        return now is not None and b"requires auth on" in now.body

    wait_until(is_refused, "the node says what it lacks")
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    assert raw_http.request(place.port, "POST", "/", b"Action=GetSessionToken&Version=2011-06-15", form).status != 200
    assert raw_http.request(place.port, "GET", "/streams/orders", b"", {}).status == 503
    assert not nodes.ready(3)
    command = [nodes.binary, "cluster", "status", "--check", "--admin", f"http://127.0.0.1:{nodes.places[0].admin_port}"]
    status = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert status.returncode == 1 and "node 3 serves no clients: it runs with auth off" in status.stdout

    nodes.terminate(3)
    place.args += ["--weaken", "auth"]
    nodes.launch(3)
    nodes.wait_until_whole()
    assert answer().status == 200


def test_a_node_that_is_rebuilt_without_the_setting_inherits_encryption(started, tmp_path):
    key = {"STATOR_MASTER_KEY": "env:KEY", "KEY": "5a" * 32}
    places = [Place(tmp_path / f"node-{number}", args=["--encrypt-data", "on"], environment=key) for number in (1, 2, 3)]
    nodes = started(Nodes(places))
    wait_until(lambda: "encrypt-data=on" in nodes.says(3)["required"], "encryption is required")
    nodes.terminate(3)
    shutil.rmtree(places[2].folder)
    nodes.places[2].args = []
    nodes.launch(3)
    nodes.wait_until_whole()
    assert "encrypt-data=on" in nodes.says(3)["protections"]


@pytest.mark.timeout(300)
def test_a_rolling_restart_switches_auth_on_and_off(own_cluster):
    cluster = own_cluster()
    cluster.run("start", *AUTH)
    cluster.restart(1)
    cluster.client(3).list_tables()
    problems = cluster.run("status", "--check", code=1).stdout
    assert "node 3 serves with auth off" in problems and "node 1 serves" not in problems
    cluster.rolling_restart()
    cluster.run("status", "--check")
    assert tables.refusal(cluster.client(3).list_tables)[0] == STRANGER
    cluster.stop()
    cluster.start("--auth", "off")
    cluster.client(3).list_tables()


def test_a_weaker_region_is_not_paired_and_gets_no_replica(started, tmp_path):
    encrypted = ["--encrypt-data", "on"]
    east, west = (started(Region(name, args=encrypted, data_dir=tmp_path / name)) for name in (EAST, WEST))
    south = started(Region(SOUTH))
    refused = east.run("region", "add", "-", stdin=south.description(), code=1)
    assert f"requires encrypt-data on, and {SOUTH} has encrypt-data off" in refused.stderr
    of_an_earlier_release = {name: value for name, value in json.loads(west.description()).items() if name != "protections"}
    east.run("region", "add", "-", stdin=json.dumps(of_an_earlier_release), code=1)
    pair(east, west)
    add_replica(east.client(), tables.create(east.client()), WEST)

    west.stop()
    west.args += ["--encrypt-data", "off"]
    west.start()
    east.add(west)  # addresses can still be renewed
    table = tables.create(east.client())

    def is_refused():
        return "requires encrypt-data on" in tables.refusal(update_replica, east.client(), table, "Create", WEST)[1]

    wait_until(is_refused, "the regions are connected, and the replica is refused")


def test_an_added_region_inherits_the_protections(started, tmp_path):
    regions = started(LocalRegions(tmp_path / "data", [EAST], args=[*AUTH, "--audit", "all", "--encrypt-data", "on"]))
    more = LocalRegions(tmp_path / "data", [EAST, WEST])
    regions.clusters |= more.clusters
    more.run("start", *more.args)
    assert tables.refusal(more.client(WEST).list_tables)[0] == STRANGER
    assert {"audit": "all", "encrypt-data": "on"}.items() <= more.clusters[WEST].state()["settings"].items()
