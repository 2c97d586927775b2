"""--init and `stator init` apply resource policies. With --auth on, they create no table without its policy."""

import json

import pytest
from harness import decoys, raw_http, tables
from harness.access import Access, allow, deny, table_arn
from harness.dev_routes import post
from harness.init_project import ID_KEYS, Project
from harness.server import ROOT

stator = decoys.stator  # a fixture
ALICE = "arn:aws:iam::000000000000:user/alice"
ROLE = {"Fn::GetAtt": ["Reader", "Arn"]}
VIEW = {"StreamViewType": "NEW_IMAGE"}


def document(action, principal=ALICE):
    return {"Version": "2012-10-17", "Statement": [deny(f"dynamodb:{action}", Principal={"AWS": principal})]}


def policy(action, principal=ALICE):
    return {"ResourcePolicy": {"PolicyDocument": document(action, principal)}}


def template(properties, kind="Table"):
    orders = {"Type": f"AWS::DynamoDB::{kind}", "Properties": ID_KEYS | properties}
    return {"template.json": {"Resources": {"Orders": orders, "Reader": {"Type": "AWS::IAM::Role"}}}, "Orders.csv": "id\na\n"}


def with_policies(of_table="Scan", of_stream="GetRecords"):
    return template(policy(of_table) | {"StreamSpecification": VIEW | policy(of_stream)})


def stored(client, table="Orders"):
    """The policies of the table and of its stream."""
    described = client.describe_table(TableName=table)["Table"]
    return [json.loads(client.get_resource_policy(ResourceArn=described[arn])["Policy"]) for arn in ("TableArn", "LatestStreamArn")]


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path / "shop")


def test_the_command_applies_and_updates_policies(stator, own_server, project, tmp_path):
    access = Access(own_server(data_dir=tmp_path / "stator-data", args=["--auth", "on"]))
    key = access.user("owner", rights=True)
    owner, alice = access.client(key), access.client(access.user("alice", [allow("dynamodb:*")]))

    def apply(files, *words, code=0):
        project.write(files)
        keys = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
        return stator("init", "shop", *words, code=code, **keys)

    assert "--init-parameter Reader.Arn=VALUE" in apply(template(policy("Scan", ROLE)), code=1).stderr
    assert owner.list_tables()["TableNames"] == []
    apply({}, "--init-parameter", f"Reader.Arn={ALICE}")
    assert tables.refusal(alice.scan, TableName="Orders")[0] == "AccessDeniedException"
    assert "would have set the table's policy" in apply(with_policies("Query"), "--dry-run").stderr
    assert "3 changes" in apply({}).stdout
    assert stored(owner) == [document("Query"), document("GetRecords")]
    assert "0 changes" in apply({}).stdout
    access.policy("owner", "less", [deny("dynamodb:PutResourcePolicy")])
    assert "cannot be applied" in apply(template({"StreamSpecification": VIEW | policy("DescribeStream")}), code=1).stderr


@pytest.mark.parametrize(
    "files",
    [
        template(policy("Scan", ROLE)),
        template(policy("GetRecords")),
        template({"ResourcePolicy": document("Scan")}),
        template({"StreamSpecification": VIEW | policy("GetRecords", ROLE)}),
        template({"Replicas": {"Fn::If": ["Unknown", [policy("Scan")], []]}}, "GlobalTable"),
    ],
    ids=["unresolved", "invalid", "no-document", "of-stream", "hidden-replica"],
)
def test_only_a_server_without_auth_leaves_a_policy_out(stator, own_server, project, files):
    project.write(files)
    ports = ["--port", "0", "--admin-port", "0"]
    assert "needs its resource policy" in stator("serve", "--in-memory", *ports, "--auth", "on", "--init", "shop", code=1).stderr
    server = own_server()
    assert "a resource policy is left out" in stator("init", "shop", "--endpoint-url", server.endpoint).stderr
    assert server.client().list_tables()["TableNames"] == ["Orders"]


def test_a_server_with_tables_reports_a_policy_that_it_cannot_apply(own_server, project, tmp_path):
    init = ["--init", project.write(template(policy("Scan", ROLE))).folder]
    server = own_server(data_dir=tmp_path / "data", args=init)
    server.stop()
    server.args = [*init, "--auth", "on"]
    server.start()
    assert b"has not applied --init" in raw_http.request(server.admin_port, "GET", "/problems", None, server.admin_headers()).body


def test_a_reset_brings_the_policies_back(own_server, project):
    server = own_server(args=["--dev", "--init", project.write(with_policies()).folder])
    client = server.client()
    for change in (
        lambda: client.put_item(TableName="Orders", Item={"id": {"S": "b"}}),
        lambda: client.delete_resource_policy(ResourceArn=table_arn("Orders")),
    ):
        change()
        assert post(server, "/reset")[0] == 200
        assert stored(client) == [document("Scan"), document("GetRecords")]
    project.write(with_policies(of_stream="DescribeStream"))
    assert post(server, "/reset")[0] == 200
    assert stored(client) == [document("Scan"), document("DescribeStream")]


def test_a_restart_applies_the_policies_of_a_replica(own_server, project, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--init", project.write(template({})).folder])
    server.stop()
    replica = {"Region": "us-east-1", "ReplicaStreamSpecification": policy("GetRecords")} | policy("Scan")
    project.write(template({"StreamSpecification": VIEW, "Replicas": [replica]}, "GlobalTable"))
    server.start()
    assert stored(server.client()) == [document("Scan"), document("GetRecords")]


def terraform_policy(name, **values):
    kind = "aws_dynamodb_resource_policy"
    return {"address": f"{kind}.{name}", "mode": "managed", "type": kind, "name": name, "values": values}


def test_terraforms_policies_find_their_table_and_stream(own_server, project):
    state = json.loads((ROOT / "tests/data/terraform/state.json").read_text())
    resources = state["values"]["root_module"]["resources"]
    for arn, action in ("arn", "Scan"), ("stream_arn", "GetRecords"):
        resources.append(terraform_policy(action, resource_arn=resources[0]["values"][arn], policy=json.dumps(document(action))))
    server = own_server(args=["--init", project.write({"state.json": state}).folder])
    assert stored(server.client(), "shop-orders") == [document("Scan"), document("GetRecords")]


def test_a_plan_names_the_unknown_table_of_a_policy(stator, project):
    plan = json.loads((ROOT / "tests/data/terraform/plan.json").read_text())
    resource = terraform_policy("orders", policy=json.dumps(document("Scan")))
    plan["planned_values"]["root_module"]["resources"].append(resource)
    plan["resource_changes"].append(resource | {"change": {"after_unknown": {"resource_arn": True}}})
    project.write({"plan.json": plan})
    given = ["--init-parameter", 'module.queue["late"].aws_dynamodb_table.this.name=queue-late']
    serve = ["serve", "--in-memory", "--port", "0", "--admin-port", "0", "--auth", "on", "--init", "shop", *given]
    assert f"{resource['address']}.resource_arn=VALUE" in stator(*serve, code=1).stderr
    found = project.tables(*given, "--init-parameter", f"{resource['address']}.resource_arn={table_arn('shop-orders')}")
    assert json.loads(found["shop-orders"]["CreateTable"]["ResourcePolicy"]) == document("Scan")
