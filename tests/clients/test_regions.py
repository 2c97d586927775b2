"""Regions as operators see them: pairing, certificates, removal, access control, and the launcher's rehearsals."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import tables
from harness.access import Access, allow
from harness.owned import ended_after
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    LocalRegions,
    Region,
    add_replica,
    items_of,
    pair,
    replica_states,
    table_status,
    update_replica,
    wait_until_equal,
)
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.server import BINARY, ServerDied
from harness.tables import refusal
from harness.waiting import DEADLINE_S, wait_until


@pytest.fixture
def started(request):
    """started(thing) starts it, and ends it after the test."""
    with ended_after(request) as made:

        def start(one):
            made.append(one)
            one.started = one.start()
            return one

        yield start


def stator(*words):
    return subprocess.run([BINARY, *map(str, words)], capture_output=True, text=True, timeout=60, check=False)


def item(key, value=""):
    return {"pk": {"S": key}, "value": {"S": value}}


def certificates(folder):
    assert stator("cluster", "certs", "--out", folder).returncode == 0
    return ["--region-certs", str(folder)]


@pytest.mark.parametrize(
    "arguments, text",
    [
        (["--region", "US East"], "lower-case letters"),
        (["--region", EAST], "needs region-addr"),
        (["--region-addr", "127.0.0.1:1"], "give region too"),
        (["--region", EAST, "--region-addr", "192.0.2.1:8300"], "needs region-certs"),
    ],
)
def test_settings_that_make_no_region_are_refused(arguments, text):
    done = stator("serve", "--in-memory", *arguments)
    assert (done.returncode, text in done.stderr) == (2, True), done.stderr


def test_a_server_without_a_name_says_what_is_missing(server):
    done = stator("region", "show", "--admin", f"http://127.0.0.1:{server.admin_port}")
    assert (done.returncode, "--region NAME" in done.stderr) == (1, True), done.stderr


def test_the_name_is_stored_once(started, tmp_path):
    region = started(Region(EAST, data_dir=tmp_path / "data"))
    description = region.description()
    region.stop()
    with pytest.raises(ServerDied, match="belongs to region us-east-1"):
        started(Region(WEST, data_dir=tmp_path / "data")).process.wait(DEADLINE_S)
    region.start()
    assert region.description() == description


def test_only_a_sound_description_of_another_region_is_added(started):
    east, west = started(Region(EAST)), started(Region(WEST))
    sound = json.loads(west.description())
    for text, why in (
        ("not json", "not a region's description"),
        (east.description(), "describes this region"),
        (json.dumps(sound | {"cluster_id": "1"}), "32 hex digits"),
        (json.dumps(sound | {"addresses": ["nowhere"]}), "is invalid"),
        (json.dumps(sound | {"addresses": ["192.0.2.1:8300"]}), "not a loopback address"),
    ):
        assert why in east.run("region", "add", "-", stdin=text, code=1).stderr
    assert east.pairs() == {}

    east.add(west)
    assert "Another cluster" in east.run("region", "add", "-", stdin=json.dumps(sound | {"cluster_id": "1" * 32}), code=1).stderr
    wait_until(lambda: f"{WEST} is not paired with {EAST}" in east.pairs()[WEST].get("error", ""), "the refusal shows")
    name = tables.create(east.client())
    code, message, *_ = refusal(update_replica, east.client(), name, "Create", WEST)
    assert (code, "stator region add" in message) == ("ValidationException", True), message
    assert (replica_states(east.client(), name), west.client().list_tables()["TableNames"]) == ({}, [])
    east.run("region", "remove", WEST)
    assert east.pairs() == {}


def test_each_region_must_show_a_certificate_of_its_own_authority(started, tmp_path):
    east, west, south = (started(Region(name, args=certificates(tmp_path / name))) for name in (EAST, WEST, SOUTH))
    assert "PRIVATE KEY" not in east.description()
    pair(east, west)
    name = tables.create(east.client())
    add_replica(east.client(), name, WEST)
    # The east trusts the west's authority, but not for the south.
    south.add(east)
    wrong = json.loads(south.description()) | {"authority": json.loads(west.description())["authority"]}
    east.run("region", "add", "-", stdin=json.dumps(wrong))
    for one, other in ((east, south), (south, east)):
        wait_until(
            lambda one=one, other=other: "does not match the authority" in one.pairs()[other.name].get("error", ""), "refused"
        )
    assert (
        "does not match the authority" in refusal(update_replica, south.client(), tables.create(south.client()), "Create", EAST)[1]
    )
    assert east.client().list_tables()["TableNames"] == [name]
    assert "speaks TLS" in started(Region("plain")).run("region", "add", "-", stdin=east.description(), code=1).stderr


def test_a_dead_region_is_removed_by_force_and_the_survivors_level_what_it_sent(started, tmp_path):
    east, west = started(Region(EAST)), started(Region(WEST, data_dir=tmp_path / "west"))
    south = started(Region(SOUTH, data_dir=tmp_path / "south"))
    pair(east, west, south)
    name = tables.create(east.client())
    for region in (WEST, SOUTH):
        add_replica(east.client(), name, region)
    west.stop()
    south.client().put_item(TableName=name, Item=item("only-east-got-it"))
    wait_until(lambda: items_of(east.client(), name), "the east has the item")
    south.kill()
    west.start()
    assert "--force" in east.run("region", "remove", SOUTH, code=1).stderr
    code, message, *_ = refusal(update_replica, east.client(), name, "Delete", SOUTH)
    assert (code, "unreachable" in message) == ("ResourceInUseException", True), message

    east.run("region", "remove", SOUTH, "--force")
    assert (list(east.pairs()), replica_states(east.client(), name)) == ([WEST], {WEST: "ACTIVE"})
    assert list(wait_until_equal([east.client(), west.client()], name)) == ["only-east-got-it"]

    south.start()  # it learns from the west that it was removed
    wait_until(lambda: not replica_states(south.client(), name), "its table is independent")
    south.client().put_item(TableName=name, Item=item("alone"))


def test_replicas_need_rights_and_a_forwarded_request_is_authenticated_where_it_is_served(started, tmp_path):
    forwards, auth = ["--forward-regions", "on"], ["--auth", "on"]
    east, south = started(Region(EAST, args=forwards, data_dir=tmp_path / "east")), started(Region(SOUTH, args=forwards))
    pair(east, south)
    east.stop()
    east.args += auth
    east.start()
    west = started(Region(WEST, args=[*forwards, *auth]))
    pair(east, west)
    key = json.loads(east.run("user", "add", "alice", "-o", "json").stdout)
    client = east.client(key=key)

    def may(*actions):
        policy = {"Version": "2012-10-17", "Statement": [allow([f"dynamodb:{action}" for action in actions])]}
        east.run("policy", "put", "alice", "p", "-", stdin=json.dumps(policy))

    may("CreateTable", "DescribeTable", "UpdateTable")
    name = tables.create(client)
    assert "dynamodb:CreateTableReplica" in refusal(update_replica, client, name, "Create", WEST)[1]
    may("Create*", "DescribeTable", "UpdateTable", "*Item", "Query", "Scan")
    add_replica(client, name, WEST)
    assert "dynamodb:DeleteTableReplica" in refusal(update_replica, client, name, "Delete", WEST)[1]

    through_east = east.client(region=WEST, key=key)
    assert refusal(through_east.describe_table, TableName=name)[0] == "UnrecognizedClientException"
    west.run("user", "add", "alice", "--no-key")
    assert "not an access key" in west.run("key", "import", "alice", "-", stdin="{}", code=1).stderr
    assert key["SecretAccessKey"] not in west.run("key", "import", "alice", "-", "-o", "json", stdin=json.dumps(key)).stdout
    assert refusal(through_east.describe_table, TableName=name)[0] == "AccessDeniedException"
    west.run("policy", "put", "alice", "AmazonDynamoDBReadOnlyAccess")
    assert replica_states(through_east, name) == {EAST: "ACTIVE"}
    east.wait_until_connected(south)
    assert "runs with --auth on" in refusal(east.client(region=SOUTH).list_tables)[1]


def test_a_live_tail_is_authorized_in_the_region_that_serves_it(started):
    west = started(Region(WEST, args=["--auth", "on"]))
    access = Access(west)  # it signs for the east
    stream = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
    name = tables.create(access.client(access.user("owner", [allow("*")])), StreamSpecification=stream)
    for region, status in ((EAST, 400), (WEST, 200)):
        key = access.user(region, [allow("*", Condition={"StringEquals": {"aws:RequestedRegion": region}})])
        tail = access.tail(key, name)
        assert tail.response.status == status
        tail.close()


def test_the_launcher_starts_cuts_delays_and_heals_regions(started, tmp_path):
    regions = started(LocalRegions(tmp_path / "data"))
    assert [(one["name"], [node["ready"] for node in one["nodes"]]) for one in regions.started["regions"]] == [
        (EAST, [True]),
        (WEST, [True]),
    ]
    east, west = regions.client(EAST), regions.client(WEST)
    name = tables.create(east)
    add_replica(east, name, WEST)

    def link():
        return regions.status()[EAST]["paired_regions"][0]

    regions.run("cut", WEST)
    east.put_item(TableName=name, Item=item("a", "east"))
    west.put_item(TableName=name, Item=item("a", "west"))
    regions.run("restart", 1, "--region", WEST)
    wait_until(lambda: link()["pending_writes"] and link()["lag_ms"], "the write is pending")
    assert (link()["state"], items_of(east, name)["a"]["value"]["S"]) == ("cut", "east")
    regions.run("delay", 30)
    regions.run("heal")
    west = regions.client(WEST)
    assert wait_until_equal([east, west], name) == {"a": item("a", "west")}
    wait_until(lambda: link()["conflicts"] and not link()["pending_writes"], "the conflict is counted")
    assert "delayed by 30 ms" in regions.run("status").stdout

    assert "choose one with --region" in regions.run("kill", 1, code=1).stderr
    assert "no region mars-1" in regions.run("cut", "mars-1", code=1).stderr
    regions.run("stop")
    assert [one["name"] for one in json.loads(regions.run("start", "--output", "json").stdout)["regions"]] == [EAST, WEST]
    assert link()["state"] == "connected"
    regions.run("purge")
    assert not list((tmp_path / "data").glob("**/node-*"))


def test_verify_compares_replicas_and_leaves_out_writes_on_their_way(started):
    east, west = started(Region(EAST, args=["--partitions-per-table", "3"])), started(Region(WEST))
    pair(east, west)
    table = tables.create(east.client())
    assert "no global table" in east.run("region", "verify", table, code=1).stderr
    for number in range(30):  # more than one page
        east.client().put_item(TableName=table, Item=item(str(number), "x" * 390_000))
    add_replica(east.client(), table, WEST)
    wait_until(lambda: replica_states(west.client(), table) and table_status(west.client(), table) == "ACTIVE", "the west is active")
    for region in (east, west):
        found = json.loads(region.run("region", "verify", table, "--output", "json").stdout)
        assert (found["items"], found["different"], found["in_flight"], found["regions"]) == (30, 0, 0, [WEST, EAST])
        assert found["sent_bytes"] < 10_000
    with ThreadPoolExecutor(1) as pool:
        writes = pool.submit(lambda: [west.client().put_item(TableName=table, Item=item(str(number))) for number in range(60)])
        while not writes.done():
            assert "no differences" in east.run("region", "verify", table, "--repair").stdout
        writes.result()
