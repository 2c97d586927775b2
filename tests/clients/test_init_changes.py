"""`stator init`, --init and `stator reset` follow a project as it changes, and turn its functions into triggers."""

import contextlib
import functools
import json

import pytest
from harness import decoys
from harness.access import Access
from harness.init_project import ID_KEYS, Project, stack, table
from harness.waiting import wait_until
from harness.webhook import Webhook

stator = decoys.stator  # a fixture
STREAM = {"StreamSpecification": {"StreamViewType": "NEW_IMAGE"}}
ARN = {"Fn::GetAtt": ["Orders", "StreamArn"]}
PATTERN = {"dynamodb": {"NewImage": {"id": {"S": ["7"]}, "total": {"N": [{"numeric": [">", 5]}]}, "x": {"S": [{"exists": False}]}}}}
EVENT = {"StartingPosition": "TRIM_HORIZON", "BatchSize": 3, "FilterCriteria": {"Filters": [{"Pattern": json.dumps(PATTERN)}]}}
SERVICE = {"service": "shop", "provider": {"name": "aws"}}
MAILER = {"Type": "AWS::Serverless::Function", "Properties": {"Events": {"E": {"Type": "DynamoDB", "Properties": EVENT | {"Stream": ARN}}}}}


def orders(properties, **resources):
    return {"Resources": {"Orders": {"Type": "AWS::DynamoDB::Table", "Properties": ID_KEYS | properties}, **resources}}


def indexes(**keys):
    return {
        "AttributeDefinitions": [{"AttributeName": name, "AttributeType": "S"} for name in ("id", *keys.values())],
        "GlobalSecondaryIndexes": [
            {"IndexName": name, "KeySchema": [{"AttributeName": key, "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
            for name, key in keys.items()
        ],
    }


def mapping(source):
    return {"Type": "AWS::Lambda::EventSourceMapping", "Properties": EVENT | {"FunctionName": {"Ref": "Mailer"}, "EventSourceArn": source}}


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path / "shop")


def test_a_project_is_applied_to_a_running_server(stator, own_server, project, tmp_path):
    access = Access(own_server(data_dir=tmp_path / "stator-data", args=["--auth", "on"]))
    key = access.user("owner", rights=True)
    client = access.client(key)
    run = functools.partial(stator, AWS_ACCESS_KEY_ID=key["AccessKeyId"], AWS_SECRET_ACCESS_KEY=key["SecretAccessKey"])

    def apply(properties):
        project.write({"template.json": orders(properties), "Orders.csv": "id,city\n1,Oslo\n2,Rome\n"})
        report = json.loads(run("init", "shop", "-o", "json", AWS_REGION="eu-west-1").stdout)
        return report["changes"], "\n".join(report["warnings"])

    assert apply({}) == (["Orders: created with 2 items"], "")
    stator("init", "shop", code=1)  # without a key
    client.delete_item(TableName="Orders", Key={"id": {"S": "2"}})
    vectors = {"IndexName": "Similar", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": 2, "DistanceFunction": "COSINE"}
    grown = STREAM | indexes(ByCity="city", ByState="state") | {"VectorIndexes": [vectors | {"Projection": {"ProjectionType": "ALL"}}]}
    assert len(apply(grown)[0]) == 4
    assert client.scan(TableName="Orders", IndexName="ByCity")["Count"] == 1
    assert apply(grown) == ([], "")
    before = run("table", "describe", "Orders").stdout
    for properties, remedies in (
        (indexes(ByCity="town"), ["--drop-index ByCity", "--drop-index ByState", "--drop-index Similar", "--stream off"]),
        (grown | {"TimeToLiveSpecification": {"AttributeName": "ends", "Enabled": True}}, ["--ttl ends"]),
        ({"AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "N"}]}, ["stator table delete Orders"]),
    ):
        changes, warnings = apply(properties)
        assert not changes and all(remedy in warnings for remedy in remedies)
    assert run("table", "describe", "Orders").stdout == before


def test_a_restart_and_a_reset_read_the_changed_files(stator, own_cluster, project):
    project.write({"a/template.json": orders({}), "b/template.yaml": stack("TableName: Invoices")})
    cluster = own_cluster(name="stator-data", args=["--dev", "--init", project.folder / "a", "--init", project.folder / "b"])
    assert stator("table", "list").stdout == "Invoices\nOrders\n"
    cluster.stop()
    project.write({"a/template.json": orders(STREAM | indexes(ByCity="city", ByState="state"))})
    cluster.start()
    assert all(part in stator("table", "describe", "Orders").stdout for part in ("ByCity", "ByState", "NEW_IMAGE"))
    project.write({"b/template.yaml": stack("TableName: !Ref Missing")})
    assert "Nothing was reset" in stator("reset", code=1).stderr
    project.write({"b/template.yaml": stack("TableName: Bills")})
    stator("reset")
    assert stator("table", "list").stdout == "Bills\nOrders\n"


def test_the_launcher_names_the_changes_that_it_does_not_apply(own_cluster, project):
    project.write({"template.json": orders(indexes(ByCity="city"))})
    cluster = own_cluster(nodes=1, args=["--init", project.folder])
    project.write({"template.json": orders(indexes(ByCity="town"))})
    assert "`stator init PATH`" in cluster.launch().stderr
    cluster.stop()
    assert "--drop-index ByCity" in cluster.launch().stderr
    project.write({"template.json": orders(indexes(ByCity="city") | {"DeletionProtectionEnabled": True})})
    warnings = cluster.run("restart", 1).stderr
    assert "--deletion-protection on" in warnings and "--drop-index" not in warnings


def test_a_function_receives_the_records_that_match_its_filter(stator, own_server, project):
    project.write({"template.json": orders(STREAM, Mailer=MAILER), "Orders.csv": "id,total\n6,9\n7,9\n"})
    with contextlib.closing(Webhook()) as hook:
        server = own_server(args=["--init", str(project.folder), "--init-function", f"Mailer={hook.url}"])
        wait_until(lambda: hook.events, "the function is called")
        assert [record["dynamodb"]["Keys"] for record in hook.events[0][2]] == [{"id": {"S": "7"}}]
        command = ["init", "shop", "--endpoint-url", server.endpoint, "--init-function"]
        assert stator(*command, f"Mailer={hook.url}").stdout.startswith("0 changes")
        assert "updated the trigger Mailer-Orders" in stator(*command, f"Mailer={hook.url}/moved").stdout
        stator("trigger", "delete", "Mailer-Orders", "--endpoint-url", server.endpoint)
        for summary in ("1 change at", "0 changes at"):
            assert summary in stator(*command, f"Mailer={hook.url}", "--region", "eu-west-1").stdout


def test_a_restart_warns_when_it_undoes_a_trigger_update(stator, own_cluster, project):
    project.write({"template.json": orders(STREAM, Mailer=MAILER)})
    with contextlib.closing(Webhook()) as hook:
        cluster = own_cluster(name="stator-data", args=["--init", project.folder, "--init-function", f"Mailer={hook.url}"])
        update = ["trigger", "update", "Mailer-Orders", "--webhook", f"{hook.url}/moved"]
        for verb in ("rolling-restart", "add"):
            stator(*update)
            assert "stator cluster start --init-function" in cluster.run(verb).stderr
        stator(*update)
        cluster.run("start", "--init-function", f"Mailer={hook.url}/moved")
        assert "trigger" not in cluster.run("restart", 1).stderr
        assert "/moved" in stator("trigger", "list", "-o", "json").stdout


def test_an_invalid_trigger_is_refused_before_a_reset(stator, own_cluster, project):
    project.write({"template.json": orders(STREAM)})
    with contextlib.closing(Webhook()) as hook:
        function = ["--init-function", f"Mailer={hook.url}"]
        own_cluster(name="stator-data", nodes=1, args=["--dev", "--init", project.folder, "--trigger-hosts", "localhost:1", *function])
        stator("table", "create", "Other", "--key", "id")
        for properties, settings, cause, depends_on_server in (
            (STREAM, {"BatchSize": 0}, "batchSize", False),
            (STREAM, {"FilterCriteria": {"Filters": [{"Pattern": "{"}]}}, "Filters", False),
            ({}, {}, "StreamSpecification", False),
            (STREAM, {"EventSourceArn": "arn:aws:dynamodb:::table/Other/stream"}, "its table Other", True),
            (STREAM, {}, "--trigger-hosts", True),
        ):
            source = mapping(ARN)
            source["Properties"] |= settings
            project.write({"template.json": orders(properties, Source=source)})
            assert depends_on_server or cause in project.error(*function)
            assert cause in stator("reset", code=1).stderr
            assert stator("table", "list").stdout == "Orders\nOther\n"


STREAM_EVENTS = [{"http": "GET /"}, {"stream": {"type": "dynamodb", "arn": ARN, "batchSize": 3, "filterPatterns": [PATTERN]}}]
BINDINGS = {
    "SAM": {"template.json": orders(STREAM, Mailer=MAILER)},
    "CloudFormation": {"template.json": orders(STREAM, Source=mapping(ARN), Other=mapping("arn:aws:kinesis:::stream/clicks"))},
    "Serverless": {"serverless.yml": SERVICE | {"resources": orders(STREAM), "functions": {"Mailer": {"events": STREAM_EVENTS}}}},
    "two stacks": {"a.json": orders(STREAM), "b.json": {"Resources": {"Source": mapping("arn:aws:dynamodb:::table/Orders/stream")}}},
}


@pytest.mark.parametrize("kind", BINDINGS)
def test_a_function_becomes_a_trigger_or_is_named(project, kind):
    assert "--init-function Mailer=URL" in project.write(BINDINGS[kind]).run().stderr
    plan = json.loads(project.run("-o", "json", "--init-function", "Mailer=http://127.0.0.1:1,Typo=http://127.0.0.1:1").stdout)
    ((trigger,), (warning,)) = plan["triggers"], plan["warnings"]
    assert (trigger["TableName"], trigger["BatchSize"], trigger["StartMilliseconds"]) == ("Orders", 3, 0)
    assert [json.loads(one) for one in trigger["Filters"]] == [PATTERN]
    assert "Typo is not used" in warning


def test_services_that_share_a_logical_id_get_their_own_tables(project):
    project.write({"eu/infra/template.yaml": stack(), "us/infra/template.json": orders(STREAM), "us/infra/Orders.csv": "id\na\n"})
    assert {name: len(one["data_files"]) for name, one in project.tables().items()} == {"eu-Orders": 0, "us-Orders": 1}
    assert "Orders.csv is not loaded, since only a file" in project.run("us/infra/template.json").stderr


def test_additional_stacks_and_seeds_of_serverless(project):
    seed = {name: {"sources": [{"table": "Orders", "sources": [f"./seed/{name}.json", "gone.json"]}]} for name in ("base", "load")}
    custom = {"additionalStacks": "${file(stacks.yml)}", "dynamodb": {"start": {"seed": "base"}, "seed": seed}}
    project.write({"serverless.yml": SERVICE | {"custom": custom}, "seed/base.json": [{"id": "a"}], "seed/load.json": [{"id": "b"}]})
    project.write({"stacks.yml": f"permanent:\n  Resources:\n    Orders: {table()}\n"})
    assert project.tables()["Orders"]["data_files"] == [{"path": "seed/base.json", "items": 1}]
    assert "start.seed does not ask" in project.warnings and "gone.json is not loaded" in project.warnings


def test_init_and_a_dry_run_print_only_what_differs(stator, own_server, project):
    project.write({"template.json": orders(STREAM, Mailer=MAILER), "Orders.csv": "id,total\n1,9\n2,9\n"})
    server = own_server()
    init = functools.partial(stator, "init", "shop", "--endpoint-url", server.endpoint)
    with contextlib.closing(Webhook()) as hook:
        function = ["--init-function", f"Mailer={hook.url}"]
        assert "would have created the table\n  Orders: would have created the trigger" in init("--dry-run", *function).stderr
        first = init().stderr
        assert "Column 'total'" in first and "Mailer is not called" in first
        assert init(*function).stderr == init().stderr == ""
        assert "0 differences" in init("--dry-run", *function).stderr
    project.write({"template.json": orders(STREAM | indexes(ByCity="city")), "Orders.csv": "id,total\n1,9\n2,8\n3,9\n"})
    assert "would have added the index ByCity" in init("--dry-run").stderr
    (note,) = init().stderr.splitlines()
    assert "differs in 2 items of shop/Orders.csv" in note and "stator reset" in note
    assert server.client().scan(TableName="Orders")["Count"] == 2
    server.stop()
    assert "is not compared" in init("--dry-run").stderr
    assert "template.json" not in init(code=1).stderr
    server.start()


def test_text_columns_stay_text_in_the_files_that_have_them(stator, own_server, project):
    project.write({"template.yaml": stack(), "Orders.csv": "id,zip,n\na,10115,1\n", "Orders.tsv": "id\tn\nb\t2\n"})
    assert "--init-text COLUMN" in project.run().stderr
    project.tables("--init-text", "zip,zap")
    assert project.warnings == "--init-text zap is not used: no CSV file has such a column"
    server = own_server(args=["--dev", "--init", project.folder, "--init-text", "zip"])
    stator("reset", "--endpoint-url", server.endpoint)
    item = server.client().get_item(TableName="Orders", Key={"id": {"S": "a"}})["Item"]
    assert (item["zip"], item["n"]) == ({"S": "10115"}, {"N": "1"})


def test_dates_and_decimals_are_read_as_the_options_say(stator, own_server, project):
    project.write({"template.yaml": stack(), "Orders.csv": 'id,placed,total\na,03/04/2024,"1,500"\n'})
    refusal = stator("serve", "--in-memory", "--port=0", "--admin-port=0", "--init", project.folder, code=1).stderr
    assert "--init-dates month-first: say which, or --init-text placed to keep it as it is». Correct this, or start" in refusal
    assert "with --init-decimal comma" in project.error("--init-dates", "day-first")
    assert "give day-first or month-first" in project.run("--init-dates", "iso", code=2).stderr
    assert "give point or comma" in project.run("--init-decimal", ",", code=2).stderr
    for dates, decimal, placed, total in (("day-first", "comma", "2024-04-03", "1.5"), ("month-first", "point", "2024-03-04", "1500")):
        flags = ["--init-dates", dates, "--init-decimal", decimal]
        assert project.names(*flags) == ["Orders"]
        items = own_server(args=["--init", project.folder, *flags]).client().scan(TableName="Orders")["Items"]
        assert items == [{"id": {"S": "a"}, "placed": {"S": placed}, "total": {"N": total}}]


def test_a_local_cluster_reads_dates_as_told_and_warns_of_an_empty_file(own_cluster, project):
    project.write({"template.yaml": stack(), "Orders.csv": "id,placed\na,03/04/2024\n", "Orders.jsonl": ""})
    cluster = own_cluster(nodes=1, start=False)
    started = cluster.launch("--init", project.folder, "--init-dates", "day-first")
    assert "Orders.jsonl: the file has no items" in started.stdout + started.stderr
    assert cluster.client().scan(TableName="Orders")["Items"] == [{"id": {"S": "a"}, "placed": {"S": "2024-04-03"}}]


def test_a_refusal_names_the_misspelt_property(project):
    properties = indexes(ByCity="city")
    properties["GlobalSecondaryIndex"] = properties.pop("GlobalSecondaryIndexes")
    assert "'GlobalSecondaryIndex' is ignored" in project.write({"template.json": orders(properties)}).error()


def planned_trigger(project, function):
    plan = json.loads(project.run("-o", "json", "--init-function", f"{function}=http://127.0.0.1:1").stdout)
    (trigger,) = plan["triggers"]
    return trigger, "\n".join(plan["warnings"])


@pytest.mark.parametrize(
    "target",
    [
        {"Ref": "Live"},
        {"Fn::Join": [":", [{"Fn::GetAtt": ["Mailer", "Arn"]}, "live"]]},
        {"Fn::Sub": "arn:aws:lambda:${AWS::Region}:1:function:${Mailer}:live"},
        {"Fn::If": ["Never", {"Ref": "Other"}, {"Ref": "Live"}]},
        "shop-mail:live",
    ],
)
def test_a_function_is_found_behind_aliases_and_conditions(project, target):
    source = mapping({"Fn::If": ["Never", "arn:aws:dynamodb:::table/Shared/stream", ARN]})
    source["Properties"]["FunctionName"] = target
    resources = {
        "Other": {"Type": "AWS::Lambda::Function"},
        "Mailer": {"Type": "AWS::Lambda::Function", "Properties": {"FunctionName": "shop-mail"}},
        "Live": {"Type": "AWS::Lambda::Alias", "Properties": {"FunctionName": {"Ref": "Mailer"}}},
    }
    project.write({"template.json": orders(STREAM, Source=source, **resources) | {"Conditions": {"Never": {"Fn::Equals": ["a", "b"]}}}})
    assert "--init-function Mailer=URL" in project.run().stderr
    assert {planned_trigger(project, name)[0]["TriggerName"] for name in ("Mailer", "shop-mail")} == {"Mailer-Orders"}
    if target == {"Ref": "Live"}:  # a trigger that was made through the alias keeps its name, and so its position
        assert planned_trigger(project, "Live")[0]["TriggerName"] == "Live-Orders"


@pytest.mark.parametrize(
    ("setting", "warning"),
    [
        ("filterPatterns: [{dynamodb: {NewImage: {n: {N: [1]}}}}]", "matches no record on AWS: write '1'"),
        ("filterPatterns: [{dynamodb: {NewImage: {n: {N: ['1', {numeric: ['>', 5]}]}}}}]", ""),
        ("enabled: '${ssm:/mail/on}'", "is taken to be enabled"),
        ("enabled: true", ""),
    ],
)
def test_a_serverless_event_that_may_differ_on_aws_gets_a_warning(project, setting, warning):
    function = f"{{name: shop-mail, events: [{{stream: {{type: dynamodb, arn: {json.dumps(ARN)}, {setting}}}}}]}}"
    project.write({"serverless.yml": f"service: shop\nprovider: {{name: aws}}\nresources: {json.dumps(orders(STREAM))}\nfunctions:\n  mail: {function}\n"})
    trigger, warnings = planned_trigger(project, "shop-mail")
    assert trigger["TriggerName"] == "mail-Orders" and warning in warnings and bool(warning) == bool(warnings)
