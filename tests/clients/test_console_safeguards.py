"""The console does not act on what is out of date: a table that was replaced or locked, or an old measurement of a lag."""

import os
import subprocess
import time

import pytest
from harness import tables
from harness.console_forms import dialog, row, submit
from harness.owned import ended_after
from harness.request_timeout import SHORT_TIMEOUT
from harness.server import BINARY, Server
from harness.waiting import wait_until
from playwright.sync_api import expect

pytestmark = pytest.mark.xdist_group("console_safeguards")  # the tests share a server
STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}}


@pytest.fixture(scope="module")
def server(browser, request):
    """Within the browser's network."""
    with ended_after(request) as started:
        started.append(one := Server(watched=False, env=os.environ | SHORT_TIMEOUT))
        one.start()
        yield one


@pytest.fixture(scope="module")
def client(server):
    return server.client()


def show(console, server, view):
    console.open(f"http://127.0.0.1:{server.admin_port}", view)


def test_emptying_stops_at_a_table_that_was_created_again(console, server, client):
    items = [{"pk": {"S": str(n)}} for n in range(60)]
    table = tables.create(client, DeletionProtectionEnabled=True)
    tables.put_many(client, table, items)

    def replace_after_the_first_batch(route):
        if not route.request.headers.get("x-amz-target", "").endswith(".BatchWriteItem"):
            return route.continue_()
        response = route.fetch()
        client.update_table(TableName=table, DeletionProtectionEnabled=False)
        client.delete_table(TableName=table)
        client.get_waiter("table_not_exists").wait(TableName=table, WaiterConfig={"Delay": 0.1, "MaxAttempts": 300})
        tables.create(client, name=table)
        tables.put_many(client, table, items)
        return route.fulfill(response=response)

    show(console, server, f"tables/{table}")
    console.page.route(f"{server.endpoint}/", replace_after_the_first_batch)
    console.press("Empty…")
    expect(dialog(console).get_by_text("This table has deletion protection")).to_be_visible()
    submit(console, confirm=table, refusal="has been created again")
    assert len(tables.scan_all(client, table)) == len(items)


def test_emptying_sends_no_batch_after_cancel(console, server, client):
    table = tables.create(client)
    client.put_item(TableName=table, Item={"pk": {"S": "kept"}})
    seen = []

    def cancel_before_the_first_batch(route):
        if route.request.method != "POST":
            return route.continue_()
        seen.append(route.request.headers.get("x-amz-target", "").split(".")[-1])
        # The page describes the table too, at any time. All such requests wait for the same cancellation.
        if "Scan" in seen and seen[-1] == "DescribeTable":
            console.page.evaluate("""() => window.cancellation ??= new Promise((resolve) => {
                const open = document.querySelector("dialog[open]");
                open.addEventListener("close", () => resolve());
                open.close();
            })""")
        return route.continue_()

    show(console, server, f"tables/{table}")
    expect(row(console, "Items", "kept")).to_be_visible()
    console.page.route(f"{server.endpoint}/", cancel_before_the_first_batch)
    console.press("Empty…")
    submit(console, confirm=table)
    expect(console.page.get_by_text("Stopped after deleting 0 items")).to_be_visible()
    assert len(tables.scan_all(client, table)) == 1


def stator(server, *words):
    subprocess.run([BINARY, *words, "--endpoint", server.endpoint], check=True, capture_output=True)


def measured_lag(console, server, table):
    """Of the table's group; empty until it has been measured."""
    groups = console.page.request.get(f"http://127.0.0.1:{server.admin_port}/console/history").json()["groups"]
    return next((group for group in groups if group["table"] == table), {})


def leave_a_measured_group(console, server, table):
    words = ["stream", "consume", table, "--group", "g", "--exec", "true", "--endpoint", server.endpoint]
    with subprocess.Popen([BINARY, *words]) as member:
        try:
            wait_until(lambda: measured_lag(console, server, table), "the group is measured")
        finally:
            member.terminate()


def test_a_rewind_to_a_time_asks_although_the_group_has_no_lag(console, server, client):
    table = tables.create(client, **STREAM)
    leave_a_measured_group(console, server, table)
    show(console, server, f"streams/{table}")
    console.press("Details")
    console.press("Rewind…")
    ten_minutes_ago = time.strftime("%Y-%m-%dT%H:%M", time.localtime(time.time() - 600))
    submit(console, {"Time, in your time zone": ten_minutes_ago}, confirm="g", refusal="would be skipped")


def test_the_lag_of_only_some_shards_has_no_count(console, server, client):
    stator(server, "kms", "create", "--alias", "earlier")
    table = tables.create(client, SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/earlier"}, **STREAM)
    leave_a_measured_group(console, server, table)
    client.put_item(TableName=table, Item={"pk": {"S": "unread"}})
    client.delete_table(TableName=table)
    client.get_waiter("table_not_exists").wait(TableName=table, WaiterConfig={"Delay": 0.1, "MaxAttempts": 300})
    tables.create(client, name=table, **STREAM)
    stator(server, "kms", "disable", "earlier")
    client.put_item(TableName=table, Item={"pk": {"S": "readable"}})
    written = time.time()
    wait_until(lambda: measured_lag(console, server, table)["measured"] > written, "the group is measured again")
    assert measured_lag(console, server, table)["seconds"] > 0, "the alert still needs the lag of the other shards"
    assert measured_lag(console, server, table)["records"] is None


def test_the_list_shows_that_a_table_is_locked(console, server, client):
    stator(server, "kms", "create", "--alias", "k")
    table = tables.create(client, SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/k"})
    stator(server, "kms", "disable", "k")
    show(console, server, "tables")
    expect(row(console, "All tables", table)).to_contain_text("Inaccessible encryption credentials")


def test_another_server_that_has_taken_the_port_is_not_called(console, request):
    with ended_after(request) as servers:
        servers.extend(Server(watched=False) for _ in range(2))
        shown, other = servers
        shown.start()
        tables.create(shown.client(), name="orders")
        show(console, shown, "tables/orders")
        console.page.get_by_text("No items").wait_for()
        console.press("Delete table…")
        shown.stop()
        other.port = shown.port
        other.start()
        tables.create(other.client(), name="orders")
        console.page.get_by_text("Disconnected").wait_for()
        submit(console, confirm="orders", refusal="does not answer")
        assert other.client().list_tables()["TableNames"] == ["orders"]

        other.stop()
        other.admin_port = shown.admin_port
        other.start()
        expect(dialog(console)).to_contain_text("restarted or replaced")
        expect(dialog(console).locator("[type=submit]")).to_be_disabled()
        console.press("Cancel")
        expect(dialog(console)).to_have_count(0)
