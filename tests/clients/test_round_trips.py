"""The check that whatever the tests store, restores (harness/stored_tables.py), checked itself."""

import functools

import pytest
from harness import raw_http, round_trip, stored_tables, tables
from harness import server as servers
from harness.waiting import wait_until

pytestmark = pytest.mark.no_round_trip
ITEM = {"pk": {"S": "a"}, "group": {"S": "g"}, "rank": {"S": "1"}}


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
