"""The check that whatever the tests store, restores (harness/stored_tables.py), checked itself, and the list in model/table_fields.h."""

import functools
import json

import pytest
from harness import commands, raw_http, round_trip, stored_tables, tables
from harness import server as servers
from harness.dev_routes import post
from harness.owned import ended_after
from harness.regions import EAST, WEST, Region, add_replica, pair
from harness.service_proxy import ServiceProxy, refusing
from harness.table_copy import TableCopy
from harness.table_fields import carriers_of_settings, settings_lost_by
from harness.vector_tables import vector, vector_index
from harness.waiting import wait_until

pytestmark = pytest.mark.no_round_trip
ITEM = {"pk": {"S": "a"}, "group": {"S": "g"}, "rank": {"S": "1"}}
BILLING_MODES = ["PAY_PER_REQUEST", "PROVISIONED"]
NOT_IN_BACKUPS = {"ResourcePolicy", "GlobalTableSourceArn", "GlobalTableSettingsReplicationMode"}
EXPIRY = {"TimeToLiveSpecification": {"Enabled": True, "AttributeName": "expires"}}


def filled_table(client):
    name = tables.create(client, attributes=["group", "rank"], GlobalSecondaryIndexes=[tables.GROUP_INDEX])
    client.put_item(TableName=name, Item=ITEM | {"table": {"S": name}})
    return name


def test_tables_are_checked_before_their_deletion_or_after_the_test(own_server):
    client = own_server().client()
    watch = stored_tables.Watch(tables_max=10)
    servers.BEFORE_DELETE.append(watch.before_delete)
    deleted = filled_table(client)
    filled_table(client)
    client.delete_table(TableName=deleted)
    assert watch.outcomes["restored"] == 1
    watch.check_new_tables()
    assert watch.outcomes["restored"] == 2


def table_with_every_setting(billing):
    """All numbers differ, so that a restore cannot take one for another."""

    def capacity(units):
        warm = {"WarmThroughput": {"ReadUnitsPerSecond": 20_000 + units, "WriteUnitsPerSecond": 10_000 + units}}
        if billing == "PROVISIONED":
            return warm | {"ProvisionedThroughput": {"ReadCapacityUnits": units, "WriteCapacityUnits": units + 1}}
        return warm | {"OnDemandThroughput": {"MaxReadRequestUnits": 30_000 + units, "MaxWriteRequestUnits": 40_000 + units}}

    def keys(sort_key):
        return {"KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": sort_key, "KeyType": "RANGE"}]}

    projection = {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["group"]}
    return {
        "TableName": "settings",
        "AttributeDefinitions": [{"AttributeName": name, "AttributeType": "S"} for name in ("pk", "sk", "group", "rank")],
        **keys("sk"),
        "BillingMode": billing,
        **capacity(100),
        "GlobalSecondaryIndexes": [tables.GROUP_INDEX | capacity(200)],
        "LocalSecondaryIndexes": [{"IndexName": "by-rank", "Projection": projection} | keys("rank")],
        **({} if billing == "PROVISIONED" else {"VectorIndexes": [vector_index()]}),
        "StreamSpecification": {"StreamEnabled": True, "StreamViewType": "OLD_IMAGE"},
        "SSESpecification": {"Enabled": True},
        "Tags": [{"Key": "team", "Value": "a"}],
        "TableClass": "STANDARD_INFREQUENT_ACCESS",
        "DeletionProtectionEnabled": True,
    }


def settings_at(server, name="settings"):
    send = functools.partial(raw_http.call, server.port)
    describe = functools.partial(round_trip.call, send, "DescribeTable", TableName=name)
    wait_until(lambda: round_trip.is_active(describe()["Table"]), f"{name} is ACTIVE")
    return round_trip.read_settings(send, describe()["Table"])


def create_with_every_setting(server, billing):
    """Returns the table's settings."""
    client = server.client()
    client.create_table(**table_with_every_setting(billing))
    client.update_time_to_live(TableName="settings", **EXPIRY)
    return settings_at(server)


def check_carried(carrier, original, found):
    """Exactly the settings that the list does not give to `carrier` must differ."""
    lost = set(settings_lost_by(carrier))
    if original["billing"] == "PAY_PER_REQUEST":
        lost.discard("billing")  # a table that loses its mode gets this one
    if "capacity" in lost:
        for settings in (original, found):
            settings["indexes"] = {name: [keys, projection] for name, (keys, projection, _) in settings["indexes"].items()}
    assert {name for name in original if found[name] != original[name]} == lost


def test_the_tests_see_every_declared_setting(own_server):
    server = own_server()
    plain = settings_at(server, tables.create(server.client()))
    full = create_with_every_setting(server, "PROVISIONED")
    declared = {setting for setting, _ in carriers_of_settings()}
    assert declared == set(full) - {"vector indexes"}, "read_settings() in harness/round_trip.py must read each setting"
    assert {name for name in declared if full[name] == plain[name]} == set(), "table_with_every_setting() must set each one"


@pytest.mark.parametrize("billing", BILLING_MODES)
def test_restores_carry_the_declared_settings(own_server, request, tmp_path, billing):
    source = own_server(args=["--archive", tmp_path / "archive"])
    original, client = create_with_every_setting(source, billing), source.client()
    arn = client.create_backup(TableName="settings", BackupName="one")["BackupDetails"]["BackupArn"]
    wait_until(lambda: client.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "the backup is complete")
    client.restore_table_from_backup(TargetTableName="by-api", BackupArn=arn)
    check_carried("kRestoreTable", dict(original), settings_at(source, "by-api"))
    # A server that cannot load tables gets them through DynamoDB's requests, which are written by other code.
    for can_load in (True, False):
        target = own_server()
        proxy = ServiceProxy(target)
        request.addfinalizer(proxy.end)
        proxy.handlers["BeginLoad"] = refusing("UnknownOperationException")
        restore = ["restore", "--from", tmp_path / "archive", "--endpoint-url", (target if can_load else proxy).endpoint]
        for carrier, name, words in [("kRestoreAll", "settings", ["--all"]), ("kRestoreInto", "new", ["--backup", arn, "--into", "new"])]:
            done = commands.run(*restore, *words)
            assert done.returncode == 0, done.stdout
            check_carried(carrier, dict(original), settings_at(target, name))


def test_a_new_replica_carries_the_declared_settings(request):
    with ended_after(request) as regions:
        regions += [Region(EAST), Region(WEST)]
        for region in regions:
            region.start()
        pair(*regions)
        original = create_with_every_setting(regions[0], "PAY_PER_REQUEST")
        add_replica(regions[0].client(), "settings", WEST)
        check_carried("kNewReplica", original, settings_at(regions[1]))


def test_a_copy_carries_the_declared_settings_and_names_the_others(own_server, tmp_path):
    source, target = own_server(), own_server()
    original = create_with_every_setting(source, "PROVISIONED")
    output = TableCopy(tmp_path, "settings", source.endpoint, target.endpoint).run()
    check_carried("kTableCopy", original, settings_at(target))
    words = {"billing": "created on demand", "encrypted": "encryption key"}
    assert {name for name in settings_lost_by("kTableCopy") if words.get(name, name) not in output} == set()


def test_a_copy_names_warm_throughput_only_if_it_was_raised(own_server, tmp_path):
    source, target = own_server(), own_server()
    warm = {"WarmThroughput": {"ReadUnitsPerSecond": 12_000, "WriteUnitsPerSecond": 4_001}}
    for name, setting in [("plain", {}), ("warm-index", warm)]:
        request = table_with_every_setting("PAY_PER_REQUEST") | {"TableName": name}
        del request["WarmThroughput"]
        source.client().create_table(**request | {"GlobalSecondaryIndexes": [tables.GROUP_INDEX | setting]})
        settings_at(source, name)  # waits until it is active
        (tmp_path / name).mkdir()
        output = TableCopy(tmp_path / name, name, source.endpoint, target.endpoint).run()
        assert ("warm throughput" in output) == bool(setting), output


@pytest.mark.parametrize("billing", BILLING_MODES)
def test_a_reset_brings_back_every_setting(own_server, tmp_path, billing):
    original = create_with_every_setting(own_server(), billing)
    (tmp_path / "tables.json").write_text(json.dumps(table_with_every_setting(billing) | EXPIRY))
    server = own_server(args=["--dev", "--init", tmp_path / "tables.json"])
    assert settings_at(server) == original
    server.client().update_table(TableName="settings", TableClass="STANDARD")
    assert post(server, "/reset") == (200, {"tables": 1})
    assert settings_at(server) == original


@pytest.mark.parametrize("billing", BILLING_MODES)
def test_a_table_with_every_setting_survives(own_server, tmp_path, billing):
    """The sample of other tests' tables may have none with a rare setting."""
    server = own_server(data_dir=tmp_path / "data")
    client = server.client()
    fields = set(client.meta.service_model.operation_model("CreateTable").input_shape.members)
    assert fields.difference(*map(table_with_every_setting, BILLING_MODES)) <= NOT_IN_BACKUPS, "add the new field to the table"
    create_with_every_setting(server, billing)
    client.put_item(TableName="settings", Item=ITEM | {"sk": {"S": "b"}, "v": vector(1, 2)})
    round_trip.RoundTrip(stored_tables.source_of(server, server.port), "settings").run()


def test_a_copy_that_differs_fails_the_check(own_server, monkeypatch):
    server = own_server()
    trip = round_trip.RoundTrip(stored_tables.source_of(server, server.port), filled_table(server.client()))
    restore = trip.restore

    def restore_with_other_expectations(*arguments):
        trip.expected.items.append("another item")
        trip.expected.settings["billing"] = "PROVISIONED"
        restore(*arguments)

    monkeypatch.setattr(trip, "restore", restore_with_other_expectations)
    with pytest.raises(AssertionError, match="billing: PAY_PER_REQUEST instead of PROVISIONED\nthe table lacks 1 items"):
        trip.run()


def test_a_server_in_memory_restores_from_an_archive_in_memory(own_server):
    """The other servers of the tests get a folder as their archive."""
    server = own_server(watched=False)
    send, name = functools.partial(raw_http.call, server.port), filled_table(server.client())
    trip = round_trip.RoundTrip(round_trip.Source(send, archive=None), name)
    arn = server.client().create_backup(TableName=name, BackupName="one")["BackupDetails"]["BackupArn"]
    wait_until(lambda: server.client().list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "the backup is complete")
    trip.restore_by_api(send, arn)
