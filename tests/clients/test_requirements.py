"""A cluster stores the protections that it requires. Nodes and regions that have less get no clients and no replicas."""

import contextlib
import json
import os
import random
import shutil
import subprocess

import pytest
from botocore.exceptions import ClientError
from harness import raw_http, tables
from harness.access import Access, allow, audit_events, table_arn
from harness.encryption import ENCRYPTED, MASTER_KEY
from harness.nodes import Nodes, Place
from harness.owned import ended_after
from harness.ports import free_ports
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    LocalRegions,
    Region,
    add_replica,
    items_of,
    pair,
    update_replica,
    wait_until_equal,
    when_free,
)
from harness.repair import repair
from harness.server import ServerDied
from harness.waiting import DEADLINE_S, wait_until

AUTH = ["--auth", "on"]
KEY = {"STATOR_MASTER_KEY": "env:KEY", "KEY": "5a" * 32}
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


def check_status(binary, admin_port):
    command = [binary, "cluster", "status", "--check", "--admin", f"http://127.0.0.1:{admin_port}"]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def test_only_a_flag_weakens_a_single_process(own_server, tmp_path):
    data = tmp_path / "data"
    (tmp_path / "off.toml").write_text('auth = "off"\n')

    def run(*args, **variables):
        server = own_server(data_dir=data, args=[*args, *MASTER_KEY], env=os.environ | variables, watched=False)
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


def test_damage_and_a_repair_do_not_switch_auth_off(own_server, tmp_path):
    data, noise = tmp_path / "data", random.Random(1)
    access = Access(own_server(data_dir=data, args=AUTH, watched=False))
    tables.create(access.client(access.user("owner", [allow("*")])))
    for number in range(12):  # so that other blocks have access keys
        access.user(f"user{number}", [allow("dynamodb:GetItem", [table_arn(noise.randbytes(40).hex()) for _ in range(100)])])
    access.server.stop()
    for _ in range(2):  # a start moves the rows to table files
        own_server(data_dir=data, args=AUTH, watched=False).stop()
    for file in (file for file in data.rglob("*") if file.is_file()):
        file.write_bytes(file.read_bytes().replace(b"auth=on", b"auth=XX"))
    assert "auth will be required" in repair(data, "--yes", "--disable-keys", "none").stdout
    with pytest.raises(ServerDied, match="requires auth on"):
        own_server(data_dir=data, watched=False)


def test_a_node_with_less_than_is_required_serves_no_client(started, tmp_path):
    nodes = started(Nodes([Place(tmp_path / f"node-{number}", args=list(AUTH), environment=KEY) for number in (1, 2, 3)]))
    place = nodes.places[2]
    wait_until(lambda: "auth=on" in nodes.says(3)["required"], "auth is required")
    nodes.terminate(3)
    place.args = ["--auth", "off", "--dev"]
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
    assert raw_http.request(place.admin_port, "POST", "/reset", b"", {}).status == 503
    assert not nodes.ready(3)
    status = check_status(nodes.binary, nodes.places[0].admin_port)
    assert status.returncode == 1 and "node 3 serves no clients: it runs with auth off" in status.stdout

    nodes.terminate(3)
    place.args += ["--weaken", "auth"]
    nodes.launch(3)
    nodes.wait_until_whole()
    assert answer().status == 200


def test_the_status_of_a_launchers_folder_names_a_weak_node_that_joined_by_hand(own_cluster, tmp_path):
    cluster = own_cluster(args=AUTH)
    join = ["--cluster-addr", f"127.0.0.1:{free_ports(1)[0]}", "--join", f"127.0.0.1:{cluster.state()['nodes'][0]['link_port']}"]
    ports = [word for flag, port in zip(("--port", "--admin-port"), free_ports(2), strict=True) for word in (flag, str(port))]
    command = [cluster.binary, "serve", "--data-dir", tmp_path / "joined", *ports, *join]
    command += ["--master-key", cluster.node_folder(1) / "master.key"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as joined:
        try:
            wait_until(lambda: "node 4 serves no clients" in cluster.run("status").stdout, "the status names the node")
            cluster.run("status", "--check", code=1)
        finally:
            joined.kill()


def test_a_node_that_is_rebuilt_stores_no_item_until_it_encrypts(started, tmp_path):
    nodes = started(Nodes([Place(tmp_path / f"node-{number}", args=["--encrypt-data", "on"], environment=KEY) for number in (1, 2, 3)]))
    place, client, secret = nodes.places[2], nodes.client(1), "a-text-that-no-disk-may-show"
    wait_until(lambda: "encrypt-data=on" in nodes.says(3)["required"], "encryption is required")
    table = tables.create(client)
    client.put_item(TableName=table, Item={"pk": {"S": secret}})
    nodes.terminate(3)
    shutil.rmtree(place.folder)
    for place.args, place.environment in (([], {}), (["--encrypt-data", "off"], KEY)):
        nodes.launch(3)
        assert nodes.processes[3].wait(DEADLINE_S) == 1
        assert "the cluster requires encrypt-data on" in nodes.log_path(3).read_text().splitlines()[-1]
        assert [file for file in place.folder.rglob("*") if file.is_file() and secret.encode() in file.read_bytes()] == []
    status = check_status(nodes.binary, nodes.places[0].admin_port)
    assert status.returncode == 1 and "node 3 " in status.stdout

    place.args = []
    nodes.launch(3)
    nodes.wait_until_whole()
    assert "encrypt-data=on" in nodes.says(3)["protections"]
    assert list(items_of(nodes.client(3), table, ConsistentRead=True)) == [secret]

    # Its replicas open again when it gives the protection up.
    nodes.terminate(3)
    place.args = ["--encrypt-data", "off", "--weaken", "encrypt-data"]
    nodes.launch(3)
    nodes.wait_until_whole()


def test_a_rolling_restart_switches_auth_on_and_off(own_cluster):
    cluster = own_cluster()
    cluster.run("start", *AUTH)
    cluster.restart(1)
    cluster.client(3).list_tables()
    problems = cluster.run("status", "--check", code=1).stdout
    assert "node 3 serves with auth off" in problems and "node 1 serves" not in problems
    cluster.rolling_restart()
    assert "weak_protections" not in {problem["kind"] for problem in cluster.status()["problem_details"]}
    # The check also fails while a leadership returns to a restarted node.
    wait_until(lambda: cluster.run("status", "--check", code=None).returncode == 0, lambda: cluster.run("status").stdout)
    assert tables.refusal(cluster.client(3).list_tables)[0] == STRANGER
    cluster.stop()
    cluster.start("--auth", "off")
    cluster.client(3).list_tables()


def encrypt(region, level):
    region.stop()
    region.args = [*region.args[: region.args.index("--encrypt-data")], "--encrypt-data", level, *MASTER_KEY]
    region.start()


def put_and_compare(regions, table, key):
    """Writes in each region, and waits until all have everything. Returns the keys."""
    for region in regions:
        region.client().put_item(TableName=table, Item={"pk": {"S": f"{key} {region.name}"}})
    return set(wait_until_equal([region.client() for region in regions], table))


def wait_until_refused(source, target):
    table = tables.create(source.client())

    def is_refused():
        why = tables.refusal(update_replica, source.client(), table, "Create", target.name)[1]
        return f"{EAST} requires encrypt-data on" in why

    wait_until(is_refused, f"{source.name} cannot add a replica in {target.name}")


def test_a_weaker_region_is_not_paired(started, tmp_path):
    east, west = (started(Region(name, args=ENCRYPTED, data_dir=tmp_path / name)) for name in (EAST, WEST))
    south = started(Region(SOUTH))
    refused = east.run("region", "add", "-", stdin=south.description(), code=1)
    assert f"requires encrypt-data on, and {SOUTH} has encrypt-data off" in refused.stderr
    of_an_earlier_release = {name: value for name, value in json.loads(west.description()).items() if name != "protections"}
    east.run("region", "add", "-", stdin=json.dumps(of_an_earlier_release), code=1)


@pytest.mark.parametrize("remedy", ["strong again", "both weakened"])
def test_replication_with_a_weakened_region_pauses_and_loses_nothing(started, tmp_path, remedy):
    both = east, west = [started(Region(name, args=ENCRYPTED, data_dir=tmp_path / name)) for name in (EAST, WEST)]
    pair(east, west)
    table = tables.create(east.client())
    add_replica(east.client(), table, WEST)

    encrypt(west, "off")
    encrypt(east, "on")  # it remembers across a restart
    east.add(west)  # renewing the addresses lowers nothing
    for region in both:
        region.client().put_item(TableName=table, Item={"pk": {"S": region.name}})
    for one, other in (both, (west, east)):
        wait_until(lambda one=one, other=other: "was weakened" in one.pairs()[other.name].get("error", ""), "the status says why")
        wait_until_refused(one, other)
        assert list(items_of(one.client(), table)) == [one.name]
    status = check_status(east.binary, east.admin_port)
    assert status.returncode == 1 and f"{WEST} has encrypt-data off" in status.stdout

    encrypt(*((west, "on") if remedy == "strong again" else (east, "off")))
    assert len(put_and_compare(both, table, "later")) == 4
    wait_until(lambda: check_status(east.binary, east.admin_port).returncode == 0, "all connections are back")


def test_a_weakened_node_waits_until_no_node_claims_the_protection_to_another_region(started, tmp_path):
    def place(number):
        args = ["--region", WEST, "--region-addr", f"127.0.0.1:{free_ports(1)[0]}", *AUTH]
        return Place(tmp_path / f"node-{number}", args=args, environment=KEY)

    def of_west(*words, stdin=""):
        command = [west.binary, "region", *words, "--admin", f"http://127.0.0.1:{west.places[0].admin_port}"]
        return subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=60, check=True).stdout

    def answer():
        with contextlib.suppress(OSError):
            return raw_http.call(west.places[2].port, "ListTables", {})
        return None

    east, west = started(Region(EAST, args=AUTH)), started(Nodes([place(number) for number in (1, 2, 3)]))
    wait_until(lambda: "auth=on" in west.says(1)["required"], "auth is required")
    east.run("region", "add", "-", stdin=of_west("show"))
    of_west("add", "-", stdin=east.description())
    west.terminate(2, 3)
    west.places[2].args[-1] = "off"
    west.places[2].args += ["--weaken", "auth"]
    west.launch(3)

    def awaits_node_2():
        now = answer()
        assert now is None or now.status == 503
        return now is not None and b"node 2 has not confirmed" in now.body

    wait_until(awaits_node_2, "the node says why it waits")
    west.launch(2)
    wait_until(lambda: answer().status == 200, "the weakened node serves")


def test_regions_switch_a_protection_on_one_after_the_other(started, tmp_path):
    clear = ["--encrypt-data", "off"]
    east, west, south = (started(Region(name, args=clear, data_dir=tmp_path / name)) for name in (EAST, WEST, SOUTH))
    pair(east, west, south)
    table = tables.create(east.client())
    add_replica(east.client(), table, WEST)

    encrypt(east, "on")
    assert len(put_and_compare([east, west], table, "meanwhile")) == 2
    wait_until_refused(east, west)
    wait_until_refused(west, east)
    assert f"{WEST} shares no new tables" in east.run("region", "list").stdout
    # Two seconds after its restart, the east proposes a new epoch, which may outbid this change.
    refused = tables.refusal(when_free, lambda: update_replica(west.client(), table, "Create", SOUTH))
    assert "and ap-south-1 has encrypt-data off" in refused[1]

    encrypt(west, "on")
    second = tables.create(west.client())

    def is_added():
        with contextlib.suppress(ClientError):
            return update_replica(west.client(), second, "Create", EAST)
        return None

    wait_until(is_added, "the first region has learned that the second one encrypts")
    encrypt(west, "off")
    wait_until(lambda: "was weakened" in east.pairs()[WEST].get("error", ""), "it is required from then on")


def test_an_added_region_inherits_the_protections(started, tmp_path):
    regions = started(LocalRegions(tmp_path / "data", [EAST], args=[*AUTH, "--audit", "all", *ENCRYPTED]))
    more = LocalRegions(tmp_path / "data", [EAST, WEST])
    regions.clusters |= more.clusters
    more.all.env = os.environ | {"STATOR_AUTH": "off", "STATOR_AUDIT": "off", "STATOR_TRIGGER_EXEC": "on"}
    (tmp_path / "on.toml").write_text('auth = "on"\n')
    more.run("start", *more.args, "--config", tmp_path / "on.toml")
    assert "trigger-exec" not in more.clusters[WEST].state()["settings"]
    assert tables.refusal(more.client(WEST).list_tables)[0] == STRANGER
    assert {"audit": "all", "encrypt-data": "on"}.items() <= more.clusters[WEST].state()["settings"].items()
