"""A table of --init or `stator init` is closed to clients until it is full, whatever happens to its loader."""

import json
import subprocess

import pytest
from harness import commands, raw_http, tables
from harness.dev_routes import post
from harness.init_project import ID_KEYS, Project
from harness.nodes import prepared_nodes
from harness.server import BINARY
from harness.waiting import DEADLINE_S, wait_until

ABSENT = "ResourceNotFoundException"
PAID = {"state": {"S": "paid"}}


def key(number):
    return {"id": {"S": str(number)}}


def project_of(folder, rows):
    definition = ID_KEYS | {"TableName": "orders", "DeletionProtectionEnabled": True}
    data = "id,state\n" + "".join(f"{number},seeded\n" for number in range(rows))
    return Project(folder / "project").write({"orders.table.json": definition, "orders.csv": data}).folder


def status(port):
    response = raw_http.call(port, "DescribeTable", {"TableName": "orders"})
    return json.loads(response.body)["Table"]["TableStatus"] if response.status == 200 else None


def is_paid(port, number):
    return raw_http.call(port, "PutItem", {"TableName": "orders", "Item": key(number) | PAID}).status == 200


def states(client):
    return [item["state"]["S"] for item in tables.scan_all(client, "orders", ConsistentRead=True)]


def mark(load, loader="gone"):
    return [{"Key": "stator:loading", "Value": f"{load}@{loader} 00000000"}]


def begin_load(client, load, loader="gone"):
    """Leaves what a loader leaves that is killed. Returns the ARN by which that loader names the table."""
    client.create_table(TableName="orders", **ID_KEYS, DeletionProtectionEnabled=True, Tags=mark(load, loader))
    arn = f"arn:aws:dynamodb:us-east-1:{load}:table/orders"
    client.put_item(TableName=arn, Item=key("left") | {"state": {"S": "left"}})
    return arn


def test_only_the_current_loader_reaches_an_unfinished_table(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    client = server.client()
    earlier = begin_load(client, "load-1")
    client.delete_table(TableName="orders")
    current = begin_load(client, "load-2")
    plain = current.replace("load-2", "000000000000")
    assert status(server.port) == "CREATING"
    for name in (plain, earlier):
        put = {"TableName": name, "Item": key(1)}
        for call, request in (
            (client.put_item, put),
            (client.get_item, {"TableName": name, "Key": key("left")}),
            (client.scan, {"TableName": name}),
            (client.batch_write_item, {"RequestItems": {name: [{"PutRequest": {"Item": key(1)}}]}}),
            (client.transact_write_items, {"TransactItems": [{"Put": put}]}),
            (client.execute_statement, {"Statement": "INSERT INTO orders VALUE {'id': '1'}"}),
            (client.update_table, {"TableName": name, "DeletionProtectionEnabled": False}),
            (client.untag_resource, {"ResourceArn": name, "TagKeys": ["stator:loading"]}),
        ):
            assert tables.refusal(call, **request)[0] == ABSENT, request
    assert tables.refusal(client.create_backup, TableName="orders", BackupName="half")[0] == "TableNotFoundException"
    assert tables.refusal(client.delete_table, TableName=earlier)[0] == ABSENT

    client.untag_resource(ResourceArn=current, TagKeys=["stator:loading"])
    assert (status(server.port), states(client)) == ("ACTIVE", ["left"])
    assert tables.refusal(client.put_item, TableName=current, Item=key(1))[0] == ABSENT
    # A mark would get the table deleted.
    assert tables.refusal(client.tag_resource, ResourceArn=current, Tags=mark("load-2"))[0] == ABSENT
    assert tables.refusal(client.tag_resource, ResourceArn=plain, Tags=mark("load-2"))[0] == "ValidationException"


@pytest.mark.parametrize("loader", ["1", "command"])
def test_a_loader_that_starts_again_begins_with_an_empty_table(own_server, tmp_path, loader):
    server = own_server(data_dir=tmp_path / "data")
    begin_load(server.client(), "load-1", loader)
    project = project_of(tmp_path, 30)
    if loader == "command":
        assert commands.run("init", project, "--endpoint-url", server.endpoint).returncode == 0
    else:
        server.kill()
        server.args = ["--init", project]
        server.start()
    assert states(server.client()) == ["seeded"] * 30
    # A node recognizes its own load. A command has to wait for the timeout, because the load may be that of another command.
    assert ("load was interrupted" in server.log_tail()) == (loader == "command")


def start_slow_command(server, folder, batches, delay_ms):
    assert post(server, "/faults", {"kind": "latency", "operation": "BatchWriteItem", "delay_ms": delay_ms})[0] == 200
    return subprocess.Popen([BINARY, "init", project_of(folder, 25 * batches), "--endpoint-url", server.endpoint])


@pytest.mark.parametrize(("batches", "delay_ms"), [(4, 100), (10, 2000)], ids=["short", "beyond-the-timeout"])
def test_the_command_overwrites_no_write(own_server, tmp_path, batches, delay_ms):
    server = own_server(args=["--dev"])
    with start_slow_command(server, tmp_path, batches, delay_ms) as command:
        wait_until(lambda: is_paid(server.port, 25 * batches - 1), "the table takes writes")
        assert command.wait(DEADLINE_S) == 0
    assert sorted(states(server.client())) == ["paid"] + ["seeded"] * (25 * batches - 1)
    assert "load was interrupted" not in server.log_tail()


def test_the_table_of_a_loader_that_never_returns_is_deleted(own_server):
    server = own_server()
    begin_load(server.client(), "load-1")
    wait_until(lambda: status(server.port) is None, "the table is deleted", interval=0.5)


@pytest.mark.parametrize("fault", ["none", "kill", "pause"])
def test_a_cluster_overwrites_no_write(tmp_path, fault):
    rows = 3_000 if fault == "none" else 20_000
    with prepared_nodes(tmp_path, args=["--init", str(project_of(tmp_path, rows))]) as nodes:
        for number in nodes.numbers:
            nodes.launch(number)
        nodes.form()
        witness = 1
        if fault != "none":
            wait_until(lambda: status(nodes.places[0].port) == "CREATING", "the load has begun")
            listed = nodes.client(1, attempts=8).list_tags_of_resource(ResourceArn="arn:aws:dynamodb:us-east-1:0:table/orders")
            loader = next(int(tag["Value"].split("@")[1].split()[0]) for tag in listed["Tags"] if tag["Key"] == "stator:loading")
            getattr(nodes, fault)(loader)
            witness = loader % 3 + 1
        wait_until(lambda: is_paid(nodes.places[witness - 1].port, rows - 1), "the table takes writes", 4 * DEADLINE_S)
        client = nodes.client(witness, attempts=8)
        expected = ["paid"] + ["seeded"] * (rows - 1)
        assert sorted(states(client)) == expected
        if fault != "none":
            assert any("load was interrupted" in nodes.log(number) for number in nodes.numbers)
            (nodes.resume if fault == "pause" else nodes.launch)(loader)
        nodes.wait_until_whole()
        assert sorted(states(client)) == expected
