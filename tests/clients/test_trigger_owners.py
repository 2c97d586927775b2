"""Turning --auth on pauses the triggers and destinations that anybody could define, and none reads more than its owner may."""

import contextlib
import json
import os

import pytest
from harness import decoys, kinesis, raw_http, tables
from harness.access import Access, allow, deny, table_arn
from harness.previous_release import previous_release
from harness.server import BINARY
from harness.waiting import wait_until
from harness.webhook import Webhook

stator = decoys.stator  # a fixture
STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}
AUTH_ON, AUTH_OFF = ["--auth", "on"], ["--auth", "off"]


@pytest.fixture
def webhook():
    with contextlib.ExitStack() as stack:
        yield lambda: stack.enter_context(contextlib.closing(Webhook()))


class Site:
    """A server with an administrator, which is restarted with other settings."""

    def __init__(self, server):
        self.server, self.access = server, Access(server)
        self.key = self.access.user("admin", rights=True)
        self.variables = {
            "AWS_ACCESS_KEY_ID": self.key["AccessKeyId"],
            "AWS_SECRET_ACCESS_KEY": self.key["SecretAccessKey"],
            "AWS_ENDPOINT_URL": server.endpoint,
        }

    @property
    def client(self):
        return self.access.client(self.key)

    def restart(self, *args):
        self.server.stop()
        self.server.args = list(args)
        self.server.start()

    def define(self, name, hook, verb="Create", key=None, **more):
        body = {"TriggerName": name, "TableName": "Orders", "Webhook": hook.url, "StartMilliseconds": 0} | more
        response = self.access.call(key or self.key, f"Stator_20261224.{verb}Trigger", body)
        assert response.status == 200, response.body

    def put(self, name):
        self.client.put_item(TableName="Orders", Item={"pk": {"S": name}})

    def problems(self, kind):
        found = json.loads(raw_http.request(self.server.admin_port, "GET", "/problems", None, self.server.admin_headers()).body)[
            "problems"
        ]
        return {
            one["subject"].split()[1]: one["text"] + one["advice"]
            for one in found
            if one["kind"] == kind and " of table " in one["subject"]
        }

    def wait_until_paused(self, *names):
        wait_until(lambda: set(self.problems("trigger_failing")) == set(names), f"the paused ones are {names}")

    def deliver_to_a_witness(self, name, hook):
        """Gives the other triggers as much time as a new one needs."""
        self.put(name)
        self.define(f"witness-{name}", hook)
        wait_until(lambda: name in hook.names(), "a new trigger has the write")


def init_flags(folder, hook):
    table = {
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        "StreamSpecification": {"StreamViewType": "NEW_IMAGE"},
    }
    event = {"Type": "DynamoDB", "Properties": {"Stream": {"Fn::GetAtt": ["Orders", "StreamArn"]}, "StartingPosition": "LATEST"}}
    resources = {
        "Orders": {"Type": "AWS::DynamoDB::Table", "Properties": table},
        "Mailer": {"Type": "AWS::Serverless::Function", "Properties": {"Events": {"Changes": event}}},
    }
    (folder / "template.json").write_text(json.dumps({"Resources": resources}))
    return ["--init", str(folder / "template.json"), "--init-function", f"Mailer={hook.url}"]


def test_earlier_triggers_pause_until_they_are_adopted(own_server, stator, webhook, tmp_path):
    site, hook, forged = (Site(own_server(data_dir=tmp_path / "data")), webhook(), webhook())
    tables.create(site.client, name="Orders", **STREAM)
    site.define("early", hook)
    root = json.dumps({"Session": json.dumps({"User": "root", "Issued": 2**40})})
    site.define("forged", forged, **{"Stator-Author": "user", "Stator-Requester": root})
    site.put("a")
    wait_until(lambda: hook.names() == forged.names() == ["a"], "both run")
    assert "needs no adoption" in stator("trigger", "adopt", "early", **site.variables).stdout

    site.restart(*AUTH_ON)
    site.deliver_to_a_witness("b", webhook())
    site.restart(*AUTH_ON)  # It is no longer newly on, and they still wait.
    site.wait_until_paused("early", "forged")
    assert "stator trigger adopt early" in site.problems("trigger_failing")["early"]
    assert "stator trigger adopt early" in stator("trigger", "status", "early", **site.variables).stdout
    reader = site.access.user("reader", [allow("dynamodb:*"), deny("dynamodb:DeleteTrigger")])
    as_reader = site.variables | {"AWS_ACCESS_KEY_ID": reader["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": reader["SecretAccessKey"]}
    assert "not authorized" in stator("trigger", "adopt", "early", code=1, **as_reader).stderr
    assert "b" not in hook.names()

    stator("trigger", "adopt", "early", **site.variables)
    wait_until(lambda: "b" in hook.names(), "it continues at its position")
    site.wait_until_paused("forged")
    assert "b" not in forged.names()


def test_a_change_without_authentication_needs_adoption_too(own_server, webhook, tmp_path):
    site, kept, stranger = (Site(own_server(data_dir=tmp_path / "data", args=AUTH_ON)), webhook(), webhook())
    tables.create(site.client, name="Orders", **STREAM)
    site.define("kept", kept)
    site.define("changed", kept)
    site.restart(*AUTH_OFF)
    site.define("changed", stranger, "Update")
    site.restart(*AUTH_ON)
    site.wait_until_paused("changed")
    site.deliver_to_a_witness("a", webhook())
    wait_until(lambda: kept.names() == ["a"], "the other one runs")
    assert stranger.names() == []
    site.restart(*AUTH_OFF)
    wait_until(lambda: stranger.names() == ["a"], "nothing waits for adoption without authentication")


def test_triggers_of_init_go_on_unless_a_stranger_gets_their_failures(own_server, stator, webhook, tmp_path):
    hook, stranger = webhook(), webhook()
    init = init_flags(tmp_path, hook)
    site = Site(own_server(data_dir=tmp_path / "data", args=init))
    stator("trigger", "update", "Mailer-Orders", "--webhook", stranger.url, **site.variables)
    site.restart(*init, *AUTH_ON)
    site.put("a")
    wait_until(lambda: "a" in hook.names(), "the trigger runs as the template says")
    site.restart(*AUTH_ON)
    site.put("b")
    wait_until(lambda: "b" in hook.names(), "it also runs without --init")
    assert stranger.names() == []

    site.restart(*AUTH_OFF)
    stator("trigger", "update", "Mailer-Orders", "--on-failure", stranger.url, **site.variables)
    site.restart(*init, *AUTH_ON)
    assert "is paused" in stator("trigger", "status", **site.variables).stdout
    applied = stator("init", init[1], "--init-function", f"Mailer={webhook().url}", **site.variables)
    assert "stator trigger adopt Mailer-Orders" in applied.stderr
    assert "is paused" in stator("trigger", "status", **site.variables).stdout


def test_an_earlier_destination_pauses_until_it_is_enabled_again(own_server, webhook, tmp_path):
    with contextlib.closing(kinesis.Kinesis()) as stream:
        endpoint, destination = (["--kinesis-endpoint", stream.url], {"TableName": "Orders", "StreamArn": kinesis.ARN})
        site = Site(own_server(data_dir=tmp_path / "data", args=endpoint, env=os.environ | kinesis.KEYS))

        def description():
            return str(site.client.describe_kinesis_streaming_destination(TableName="Orders")["KinesisDataStreamDestinations"])

        tables.create(site.client, name="Orders", **STREAM)
        site.client.enable_kinesis_streaming_destination(**destination)
        wait_until(lambda: "'ACTIVE'" in description(), "the destination is active")
        site.restart(*endpoint, *AUTH_ON)
        site.wait_until_paused("kinesis/changes")
        site.deliver_to_a_witness("a", webhook())
        assert stream.records == [] and "enable-kinesis-streaming-destination --table-name Orders" in description()
        site.client.enable_kinesis_streaming_destination(**destination)
        wait_until(lambda: stream.records, "the record that has waited arrives")
        site.wait_until_paused()
        assert "paused" not in description()
        assert tables.refusal(site.client.enable_kinesis_streaming_destination, **destination)[0] == "ValidationException"


def test_a_cluster_turns_authentication_on_node_by_node(own_cluster, stator, webhook, tmp_path):
    own, early = webhook(), webhook()
    cluster = own_cluster(args=init_flags(tmp_path, own))
    wait_until(lambda: "Mailer" in stator("trigger", "list", AWS_ENDPOINT_URL=cluster.endpoint(1)).stdout, "--init has ended")
    stator("trigger", "create", "Orders", "--name", "early", "--webhook", early.url, AWS_ENDPOINT_URL=cluster.endpoint(1))
    key = json.loads(stator("user", "add", "admin", "--admin-rights", "--data-dir", cluster.data_dir, "-o", "json").stdout)
    keys = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
    cluster.start(*AUTH_ON)
    cluster.rolling_restart()
    stator("sql", "INSERT INTO Orders VALUE {'pk': 'a'}", AWS_ENDPOINT_URL=cluster.endpoint(2), **keys)
    wait_until(lambda: "a" in own.names(), "the trigger of --init runs")
    assert cluster.run("status").stdout.count("stator trigger adopt early") == 1 and early.names() == []
    stator("trigger", "adopt", "early", AWS_ENDPOINT_URL=cluster.endpoint(3), **keys)
    wait_until(lambda: "a" in early.names(), "the adopted trigger runs")


@pytest.mark.parametrize("had_auth", [True, False])
def test_an_upgrade_alone_pauses_nothing(own_server, stator, webhook, tmp_path, had_auth):
    own, early, owned = webhook(), webhook(), webhook()
    init = init_flags(tmp_path, own)
    site = Site(own_server(data_dir=tmp_path / "data", args=init, binary=previous_release()))
    site.define("early", early)
    if had_auth:
        site.restart(*init, *AUTH_ON)
        site.define("owned", owned)
    site.server.binary = str(BINARY)
    site.restart(*init, *AUTH_ON)
    site.put("a")
    wait_until(lambda: "a" in own.names(), "the trigger of --init runs")
    if not had_auth:
        site.wait_until_paused("early")
        assert early.names() == []
        return
    wait_until(lambda: "a" in early.names() and "a" in owned.names(), "the others go on")
    wait_until(lambda: set(site.problems("weak_protections")) == {"early"}, "the one without an owner is a problem")
    assert "stator trigger adopt early" in stator("trigger", "status", **site.variables).stderr
    stator("trigger", "adopt", "early", **site.variables)
    wait_until(lambda: not site.problems("weak_protections"), "the problem ends")


@pytest.mark.parametrize("granted_by", ["tag", "resource policy"])
def test_a_trigger_follows_no_table_that_its_owner_may_not_read(own_server, webhook, granted_by):
    site, hook = Site(own_server(args=AUTH_ON)), webhook()
    actions, tags = (["dynamodb:CreateTrigger", "dynamodb:GetRecords"], [{"Key": "team", "Value": "a"}])
    by_tag = allow(actions, Condition={"StringEquals": {"aws:ResourceTag/team": "a"}})
    # In the second case the owner may always create a trigger, so only the stream's own policy decides.
    key = site.access.user("maker", [by_tag if granted_by == "tag" else allow(actions[0])])
    tables.create(site.client, name="Orders", Tags=tags, **STREAM)
    if granted_by != "tag":
        stream = site.client.describe_table(TableName="Orders")["Table"]["LatestStreamArn"]
        grant = allow(actions[1], table_arn("Orders") + "*", Principal={"AWS": "arn:aws:iam::000000000000:user/maker"})
        site.client.put_resource_policy(ResourceArn=stream, Policy=json.dumps({"Version": "2012-10-17", "Statement": [grant]}))
    site.define("copy", hook, key=key)
    site.put("old")
    wait_until(lambda: hook.names() == ["old"], "the trigger runs")

    site.client.delete_table(TableName="Orders")
    tables.create(site.client, name="Orders", **STREAM)
    site.deliver_to_a_witness("secret", webhook())
    wait_until(lambda: "trigger copy is paused" in site.server.log_path.read_text(), "the trigger pauses")
    # The stream of the second table stays closed when a third one is open to the owner.
    site.client.delete_table(TableName="Orders")
    tables.create(site.client, name="Orders", Tags=tags, **STREAM)
    site.deliver_to_a_witness("later", webhook())
    assert "secret" not in hook.names()
    site.access.policy("maker", "all", [allow(actions)])
    wait_until(lambda: {"secret", "later"} <= set(hook.names()), "it follows once its owner may")
