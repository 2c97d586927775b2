"""Strongly consistent global tables as clients and operators see them, on regions of one process each."""

import concurrent.futures
import contextlib
import json

import pytest
from botocore.exceptions import ClientError
from harness import raw_http, tables
from harness.access import allow
from harness.encryption import ENCRYPTED
from harness.owned import ended_after
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    LocalRegions,
    Region,
    add_replica,
    dissolve,
    items_of,
    make_strong,
    pair,
    replica_states,
    strong_updates,
    table_status,
    update_replica,
    wait_until_equal,
)
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.tables import refusal
from harness.waiting import wait_until

UNSUPPORTED = "not supported for global tables with MultiRegionConsistency set to STRONG"
ATTEMPTS = 10


@contextlib.contextmanager
def three_regions(*args):
    regions = [Region(name, args=args) for name in (EAST, WEST, SOUTH)]
    try:
        for region in regions:
            region.start()
        pair(*regions)
        yield regions
    finally:
        for region in regions:
            region.end()


@pytest.fixture(scope="module")
def all_regions():
    with three_regions("--partitions-per-table", "2") as regions:
        yield regions
        assert [region.stop() for region in regions] == [0, 0, 0]


@pytest.fixture
def regions(request, all_regions):
    request.node.stator_servers = all_regions
    yield all_regions
    for region in all_regions:
        region.check()


@pytest.fixture
def clients(regions):
    return [region.client(attempts=ATTEMPTS) for region in regions]


def key(name):
    return {"pk": {"S": name}}


def read(client, table, name):
    return client.get_item(TableName=table, Key=key(name), ConsistentRead=True).get("Item")


def stored_tables(region, table):
    """With the hidden ones, but not what is left of a deleted table."""
    names = [one["name"] for one in json.loads(raw_http.request(region.admin_port, "GET", "/cluster", None, {}).body)["tables"]]
    return sorted(name for name in names if name.startswith(table) and not name.rpartition("//")[2].isdigit())


def test_every_region_reads_what_any_has_written(clients):
    east, west, south = clients
    table = tables.create(east)
    make_strong(east, table, [WEST, SOUTH])
    for number, writer in enumerate(clients * 2, 1):
        writer.update_item(
            TableName=table, Key=key("a"), UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": {"N": "1"}}
        )
        assert [read(client, table, "a")["n"] for client in clients] == [{"N": str(number)}] * 3
    absent = {"TableName": table, "Item": key("b"), "ConditionExpression": "attribute_not_exists(pk)"}
    west.put_item(**absent)
    assert refusal(south.put_item, **absent)[0] == "ConditionalCheckFailedException"
    south.batch_write_item(RequestItems={table: [{"DeleteRequest": {"Key": key("a")}}, {"PutRequest": {"Item": key("c")}}]})
    east.execute_statement(Statement=f"""INSERT INTO "{table}" VALUE {{'pk': 'd'}}""")
    assert sorted(items_of(west, table, ConsistentRead=True)) == ["b", "c", "d"]
    described = south.describe_table(TableName=table)["Table"]
    assert (described["MultiRegionConsistency"], replica_states(south, table)) == ("STRONG", {EAST: "ACTIVE", WEST: "ACTIVE"})
    assert not {"GlobalTableWitnesses", "StreamSpecification"} & described.keys()


def test_what_a_strong_table_refuses(clients):
    east, west, _ = clients
    table, plain = tables.create(east), tables.create(west)
    make_strong(east, table, [WEST, SOUTH])
    puts = [{"Put": {"TableName": name, "Item": key("a")}} for name in (plain, table)]
    for call, parameters in [
        (west.transact_write_items, {"TransactItems": puts}),
        (west.transact_get_items, {"TransactItems": [{"Get": {"TableName": table, "Key": key("a")}}]}),
        (west.execute_transaction, {"TransactStatements": [{"Statement": f"""INSERT INTO "{table}" VALUE {{'pk': 'a'}}"""}]}),
        (west.update_time_to_live, {"TableName": table, "TimeToLiveSpecification": {"Enabled": True, "AttributeName": "t"}}),
        (west.delete_table, {"TableName": table}),
        (west.update_table, {"TableName": table, **strong_updates("Delete", [SOUTH])}),
    ]:
        code, message = refusal(call, **parameters)[:2]
        assert (code, UNSUPPORTED in message) == ("ValidationException", True), message
    assert items_of(west, plain) == items_of(west, table, ConsistentRead=True) == {}


def test_only_an_empty_table_without_local_indexes_becomes_strong(clients):
    east = clients[0]
    schema = [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "other", "KeyType": "RANGE"}]
    index = {"IndexName": "local", "KeySchema": schema, "Projection": {"ProjectionType": "ALL"}}
    indexed = tables.create(east, sort_key=True, attributes=["other"], LocalSecondaryIndexes=[index])
    creation = strong_updates("Create", [WEST, SOUTH])
    assert UNSUPPORTED in refusal(east.update_table, TableName=indexed, **creation)[1]
    table = tables.create(east)
    east.put_item(TableName=table, Item=key("a"))
    assert "must be empty" in refusal(east.update_table, TableName=table, **creation)[1]
    east.delete_item(TableName=table, Key=key("a"))
    make_strong(east, table, [WEST, SOUTH])


def test_a_write_that_races_the_creation_is_in_all_replicas_or_prevents_it(clients):
    east = clients[0]

    def create(table):
        try:
            east.update_table(TableName=table, **strong_updates("Create", [WEST, SOUTH]))
        except ClientError as error:
            assert "must be empty" in str(error)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        for head_start in range(6):
            table = tables.create(east)
            creation = pool.submit(create, table)
            for _ in range(head_start):
                east.get_item(TableName=table, Key=key("a"))
            east.put_item(TableName=table, Item=key("a"))
            creation.result()
            wait_until(lambda table=table: table_status(east, table) == "ACTIVE", "the creation has ended")
            holders = clients if replica_states(east, table) else [east]
            assert [read(client, table, "a") for client in holders] == [key("a")] * len(holders)


def test_a_witness_shows_no_table_and_keeps_nothing_afterwards(regions, clients):
    east, west, south = clients
    table = tables.create(east)
    make_strong(east, table, [WEST], witness=SOUTH)
    assert west.describe_table(TableName=table)["Table"]["GlobalTableWitnesses"] == [
        {"RegionName": SOUTH, "WitnessStatus": "ACTIVE"}
    ]
    assert (table_status(south, table), [name for name in south.list_tables()["TableNames"] if table in name]) == (None, [])
    assert refusal(read, south, table, "a")[0] == "ResourceNotFoundException"
    shared = next(one for one in regions[0].pairs()[SOUTH]["tables"] if one["name"] == table)
    assert (shared["consistency"], shared["witness"], "lag_ms" in shared) == ("STRONG", True, False)
    assert f"strongly consistent tables shared with {SOUTH}" in regions[0].run("region", "list").stdout

    tables.create(south, name=table)
    south.put_item(TableName=table, Item=key("own"))
    east.put_item(TableName=table, Item=key("a"))
    series = f'stator_journal_leader{{table="{table}//witness"}}'.encode()
    wait_until(lambda: series in raw_http.request(regions[2].admin_port, "GET", "/metrics", None, {}).body, "the witness votes")
    dissolve(west, table, [EAST], witness=SOUTH)
    assert not {"MultiRegionConsistency", "GlobalTableWitnesses"} & west.describe_table(TableName=table)["Table"].keys()
    wait_until(lambda: [stored_tables(region, table) for region in regions] == [[], [table], [table]], "the journal is gone")
    assert (list(items_of(west, table)), list(items_of(south, table))) == (["a"], ["own"])


def test_a_table_is_strong_then_eventual_then_strong_again(clients):
    east, west, south = clients
    table = tables.create(east)
    make_strong(east, table, [WEST, SOUTH])
    west.put_item(TableName=table, Item=key("a"))
    dissolve(east, table, [WEST, SOUTH])
    east.transact_write_items(TransactItems=[{"Put": {"TableName": table, "Item": key("b")}}])
    wait_until(lambda: table_status(west, table) is None and table_status(south, table) is None, "the replicas are gone")
    add_replica(east, table, WEST)
    assert sorted(wait_until_equal([east, west], table)) == ["a", "b"]
    for name in "ab":
        west.delete_item(TableName=table, Key=key(name))
    update_replica(east, table, "Delete", WEST)
    wait_until(lambda: table_status(west, table) is None, "the replica is gone")
    make_strong(east, table, [WEST, SOUTH])
    south.put_item(TableName=table, Item=key("a"))
    assert [read(client, table, "a") for client in clients] == [key("a")] * 3


def test_indexes_are_replicated_and_streams_are_regional(regions, clients):
    east, west, _ = clients
    table = tables.create(east)
    make_strong(east, table, [WEST], witness=SOUTH)
    west.update_table(TableName=table, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    east.put_item(TableName=table, Item={**key("a"), "group": {"S": "g"}})
    index = {
        "IndexName": "by-group",
        "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
        "Projection": {"ProjectionType": "ALL"},
    }
    east.update_table(
        TableName=table,
        AttributeDefinitions=[{"AttributeName": "group", "AttributeType": "S"}],
        GlobalSecondaryIndexUpdates=[{"Create": index}],
    )

    def indexes():
        return [one["IndexStatus"] for one in west.describe_table(TableName=table)["Table"].get("GlobalSecondaryIndexes", [])]

    wait_until(lambda: indexes() == ["ACTIVE"] and list(items_of(west, table, IndexName="by-group")) == ["a"], "the index")
    streams, arn = regions[1].client("dynamodbstreams"), west.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    records = []
    for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        start = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
        records += streams.get_records(ShardIterator=start["ShardIterator"])["Records"]
    assert [(record["eventName"], record["dynamodb"]["Keys"]) for record in records] == [("INSERT", key("a"))]
    assert "LatestStreamArn" not in east.describe_table(TableName=table)["Table"]
    west.update_table(TableName=table, StreamSpecification={"StreamEnabled": False})


def test_items_of_the_greatest_size_are_backed_up_and_survive_a_restart_of_all_regions(request, tmp_path):
    with ended_after(request) as made:
        regions = LocalRegions(tmp_path / "data", [EAST, WEST, SOUTH], args=ENCRYPTED)
        made.append(regions)
        regions.start()
        east, west = (regions.client(name, attempts=ATTEMPTS) for name in (EAST, WEST))
        table = tables.create(east, SSESpecification={"Enabled": True, "SSEType": "KMS"})
        make_strong(east, table, [WEST], witness=SOUTH)
        old, new = ({**key("a"), "v": {"S": letter * (400 * 1024 - 4)}} for letter in "xy")
        east.put_item(TableName=table, Item=old)
        assert west.put_item(TableName=table, Item=new, ReturnValues="ALL_OLD")["Attributes"] == old
        regions.run("stop")
        regions.run("start")
        assert read(east, table, "a") == new
        backup = east.create_backup(TableName=table, BackupName="all")["BackupDetails"]["BackupArn"]
        wait_until(
            lambda: east.describe_backup(BackupArn=backup)["BackupDescription"]["BackupDetails"]["BackupStatus"] == "AVAILABLE",
            "the backup is made",
        )
        east.restore_table_from_backup(TargetTableName="restored", BackupArn=backup)
        wait_until(lambda: table_status(east, "restored") == "ACTIVE", "the table is restored")
        assert (read(east, "restored", "a"), replica_states(east, "restored")) == (new, {})


def test_a_consistent_scan_waits_for_the_other_regions_only_once(request, tmp_path):
    with ended_after(request) as made:
        regions = LocalRegions(tmp_path / "data", [EAST, WEST, SOUTH], args=["--partitions-per-table", "16"])
        made.append(regions)
        regions.start()
        east, west = (regions.client(name, attempts=ATTEMPTS) for name in (EAST, WEST))
        table = tables.create(east)
        make_strong(east, table, [WEST], witness=SOUTH)
        regions.run("delay", 200)  # a round trip for each partition would outlast the request
        names = [f"item-{number:02}" for number in range(25)]
        unwritten = {table: [{"PutRequest": {"Item": key(name)}} for name in names]}
        while unwritten:
            unwritten = east.batch_write_item(RequestItems=unwritten)["UnprocessedItems"]
        assert sorted(items_of(west, table, ConsistentRead=True)) == names


def test_a_lost_region_is_removed_by_force():
    with three_regions() as regions:
        east, west, south = (region.client(attempts=ATTEMPTS) for region in regions)
        full, witnessed = tables.create(east), tables.create(east)
        make_strong(east, full, [WEST, SOUTH])
        make_strong(east, witnessed, [WEST], witness=SOUTH)
        for table in (full, witnessed):
            east.put_item(TableName=table, Item=key("a"))
        regions[0].end()
        assert "--force" in regions[2].run("region", "remove", EAST, code=1).stderr
        for region in regions[1:]:
            region.run("region", "remove", EAST, "--force")
        wait_until(lambda: all(EAST not in region.pairs() for region in regions[1:]), "the region is removed")
        wait_until(lambda: table_status(west, witnessed) == "ACTIVE", "the last replica has a plain table")
        assert (replica_states(west, witnessed), replica_states(west, full)) == ({}, {SOUTH: "ACTIVE"})
        west.put_item(TableName=full, Item=key("b"))
        dissolve(south, full, [WEST])
        assert (sorted(items_of(south, full)), list(items_of(west, witnessed))) == (["a", "b"], ["a"])


def test_a_witness_needs_rights_of_its_own():
    with three_regions("--auth", "on") as regions:
        client = regions[0].client(key=json.loads(regions[0].run("user", "add", "alice", "-o", "json").stdout))

        def may(*more):
            actions = [f"dynamodb:{action}" for action in ("*Table", "*TableReplica", "*Item", "Query", "Scan", *more)]
            regions[0].run("policy", "put", "alice", "p", "-", stdin=json.dumps({"Version": "2012-10-17", "Statement": [allow(actions)]}))

        may()
        table = tables.create(client)
        assert "dynamodb:CreateGlobalTableWitness" in refusal(make_strong, client, table, [WEST], SOUTH)[1]
        may("CreateGlobalTableWitness")
        make_strong(client, table, [WEST], SOUTH)
        assert "dynamodb:DeleteGlobalTableWitness" in refusal(dissolve, client, table, [WEST], SOUTH)[1]
