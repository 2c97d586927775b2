"""--init reads what Terraform has made of tests/data/terraform, and what `stator export` has made of that."""

import json
import subprocess

import pytest
from harness.init_project import Project, stack
from harness.server import BINARY, ROOT

DATA = ROOT / "tests/data/terraform"
LATE = 'module.queue["late"].aws_dynamodb_table.this.name'
GIVEN = ["--init-parameter", f"{LATE}=queue-late"]
NAMES = ["queue-late", "queue-mail", "shop-orders"]


def project_with(folder, *names):
    return Project(folder).write({f"infra/{name}": (DATA / name).read_text() for name in ("main.tf", *names)})


@pytest.mark.parametrize("file", ["plan.json", "state.json", "terraform.tfstate"])
def test_each_form_gives_the_same_tables(own_server, tmp_path, file):
    project = project_with(tmp_path, file).write({"infra/orders.csv": "pk,sk\na,b\n"})
    given = GIVEN if file == "plan.json" else []
    assert (project.names(*given), project.warnings) == (NAMES, "")
    client = own_server(args=["--init", tmp_path, *given]).client()
    orders = client.describe_table(TableName="shop-orders")["Table"]
    indexes = orders["GlobalSecondaryIndexes"] + orders["LocalSecondaryIndexes"]
    assert {one["IndexName"]: ([key["AttributeName"] for key in one["KeySchema"]], one["Projection"]) for one in indexes} == {
        "by-city": (["city"], {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["note"]}),
        "by-total": (["total"], {"ProjectionType": "ALL"}),
        "largest": (["pk", "total"], {"ProjectionType": "KEYS_ONLY"}),
    }
    assert orders["StreamSpecification"]["StreamViewType"] == "NEW_IMAGE"
    assert client.scan(TableName="shop-orders")["Count"] == 1
    assert client.list_tags_of_resource(ResourceArn=orders["TableArn"])["Tags"] == [{"Key": "team", "Value": "shop"}]
    assert client.describe_time_to_live(TableName="shop-orders")["TimeToLiveDescription"]["AttributeName"] == "expires"
    assert "DISABLED" not in str(client.describe_continuous_backups(TableName="shop-orders"))
    assert client.describe_table(TableName="queue-late")["Table"]["ProvisionedThroughput"]["WriteCapacityUnits"] == 4


def test_a_plan_comes_before_the_state_and_its_unknown_value_is_named(tmp_path):
    assert f"{LATE} is not known until the plan is applied" in project_with(tmp_path, "plan.json", "terraform.tfstate").error()


def test_unknown_indexes_are_not_taken_for_none(tmp_path):
    plan = json.loads((DATA / "plan.json").read_text())
    del plan["planned_values"]["root_module"]["resources"][0]["values"]["global_secondary_index"]
    plan["resource_changes"][0]["change"]["after_unknown"]["global_secondary_index"] = True
    assert "orders.global_secondary_index is not known" in Project(tmp_path).write({"plan.json": plan}).error(*GIVEN)


@pytest.mark.parametrize("path", [".", "infra/main.tf"])
def test_source_files_get_the_commands(tmp_path, path):
    assert "cd infra && terraform init && terraform plan -out=tfplan && terraform show -json" in project_with(tmp_path).error(path)


def test_a_state_beside_other_definitions_is_read_only_if_it_is_named(tmp_path):
    project = project_with(tmp_path, "terraform.tfstate").write({"infra/template.yaml": stack()})
    assert project.names() == ["Orders"] and "terraform.tfstate is skipped" in project.warnings
    assert project.names("infra/terraform.tfstate") == NAMES


def test_a_jest_configuration_is_a_last_resort_too(tmp_path):
    table = {"TableName": "Jest", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "BillingMode": "PAY_PER_REQUEST",
             "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}
    project = Project(tmp_path).write({"jest-dynalite-config.json": {"tables": [table]}})
    assert project.names() == ["Jest"]
    assert project.write({"infra/template.yaml": stack()}).names() == ["Orders"]


def test_all_tables_are_exported_as_a_seed_folder(own_server, tmp_path):
    server = own_server(args=["--init", DATA / "state.json"])
    server.client().put_item(TableName="queue-mail", Item={"id": {"N": "1"}})
    command = [BINARY, "export", f"{tmp_path}/seed/", "--endpoint-url", server.endpoint]
    subprocess.run(command, check=True)
    assert "--force" in subprocess.run(command, capture_output=True, text=True, check=False).stderr
    copy = own_server(args=["--init", tmp_path / "seed"]).client()
    assert [copy.scan(TableName=name)["Count"] for name in NAMES] == [0, 1, 0]
