"""The audit log has each decision and each command, whatever the log level, and counts what it drops."""

import json
import stat

import pytest
from harness import raw_http, tables
from harness.access import Access, allow, audit_events, table_arn
from harness.server import ServerDied
from harness.waiting import wait_until


def admin_status(server, method, path, token):
    headers = {"Authorization": f"Bearer {token}", "x-stator-command": "1"}
    body = b'{"Command":"ListUsers"}' if method == "POST" else b""
    return raw_http.request(server.admin_port, method, path, body, headers).status


def test_decisions_and_commands_are_logged_without_secrets(own_server, tmp_path):
    data = tmp_path / "data"
    access = Access(own_server(data_dir=data, args=["--auth", "on", "--audit", "all", "--log-level", "off"], watched=False))
    key = access.user("alice", [allow(["dynamodb:CreateTable", "dynamodb:Describe*", "dynamodb:PutItem"], Sid="NotForTheLog")])
    client = access.client(key)
    table = tables.create(client)
    client.put_item(TableName=table, Item={"pk": {"S": "a private item"}})
    tables.refusal(client.scan, TableName=table)
    tables.refusal(access.client(key | {"SecretAccessKey": "wrong"}).scan, TableName=table)
    secret = key["SecretAccessKey"].replace("/", "a")  # A slash would end the id in the signature's scope.
    tables.refusal(access.client({"AccessKeyId": secret, "SecretAccessKey": key["AccessKeyId"]}).scan, TableName=table)
    temporary = access.client(key, "sts").get_session_token()["Credentials"]
    access.run("user", "disable", "alice")
    access.run("user", "remove", "nobody", check=False)
    assert access.server.stop() == 0

    alice = {"user": "arn:aws:iam::000000000000:user/alice", "key": key["AccessKeyId"], "source": "127.0.0.1"}
    for wanted in (
        alice | {"action": "dynamodb:PutItem", "resource": table_arn(table), "outcome": "allowed", "policy": "user/alice/p0"},
        alice | {"action": "dynamodb:Scan", "resource": table_arn(table), "outcome": "refused"},
        alice | {"action": "sts:IssueKey", "resource": temporary["AccessKeyId"], "outcome": "allowed"},
        {"key": key["AccessKeyId"], "action": "dynamodb:Scan", "outcome": "refused", "error": "InvalidSignatureException"},
        {"key": "(malformed)", "action": "dynamodb:Scan", "outcome": "refused", "error": "UnrecognizedClientException"},
        {"user": "operator", "source": "127.0.0.1", "action": "admin:AddKey", "resource": "alice", "key": key["AccessKeyId"]},
        {"action": "admin:PutPolicy", "resource": "user/alice/p0", "outcome": "done"},
        {"action": "admin:SetUser/disable", "resource": "alice", "outcome": "done"},
        {"action": "admin:RemoveUser", "resource": "nobody", "outcome": "failed"},
    ):
        assert len(audit_events(data, **wanted)) == 1, wanted
    events = audit_events(data)
    assert (events[0]["action"], events[-1]["action"]) == ("audit:Start", "audit:Stop")
    assert [text for text in (key["SecretAccessKey"], "a private item", "NotForTheLog") if text in json.dumps(events)] == []
    assert stat.S_IMODE((data / "audit.log").stat().st_mode) == 0o600


def test_the_level_changes_has_options_and_no_items(own_server, tmp_path):
    data = tmp_path / "data"
    server = own_server(data_dir=data, args=["--auth", "on", "--audit", "changes"], watched=False)
    access = Access(server)
    key = access.user("alice", rights=True)
    client = access.client(key)
    table = tables.create(client, DeletionProtectionEnabled=True)
    client.put_item(TableName=table, Item={"pk": {"S": "a"}})
    client.scan(TableName=table)
    client.list_backups()
    tables.refusal(client.update_table, TableName=table, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-year"}}])
    access.call(key, "DynamoDB_20120810.UpdateTable", {"TableName": table, "Unknown": 1, "DeletionProtectionEnabled": False})
    client.delete_table(TableName=table)
    access.run("kms", "remove", access.json("kms", "create")["KeyId"], "--days", "7")
    for words in (["remove", "west-1"], ["remove", "west-1", "--force"], ["verify", table, "--repair", "--prefer", "west-1"]):
        access.run("region", *words, check=False)
    assert server.stop() == 0

    assert [(event["action"], event.get("options")) for event in audit_events(data, outcome="allowed")] == [
        ("dynamodb:CreateTable", "DeletionProtectionEnabled=true"),
        ("dynamodb:UpdateTable", "GlobalSecondaryIndexUpdates.Delete.IndexName=by-year"),
        ("dynamodb:UpdateTable", "DeletionProtectionEnabled=false"),
        ("dynamodb:DeleteTable", None),
    ]
    assert audit_events(data, action="audit:Start", resource="changes")
    options = [event["options"] for event in audit_events(data, user="operator") if "options" in event]
    assert options == ["Days=7", "force=true", "prefer=west-1"]
    with pytest.raises(ServerDied, match="requires audit changes, and it runs with audit refused"):
        own_server(data_dir=data, args=["--auth", "on"], watched=False)


def test_a_burst_of_refusals_is_accounted_for(own_server, tmp_path):
    data, sent = tmp_path / "data", 400
    server = own_server(data_dir=data, args=["--auth", "on"], watched=False)
    for _ in range(sent):
        assert raw_http.call(server.port, "ListTables", {}).status == 400

    def dropped():
        return sum(event["dropped"] for event in audit_events(data, action="audit:Drop", reason="rate_limit"))

    wait_until(lambda: len(audit_events(data, outcome="refused")) + dropped() == sent, "each refusal is logged or counted")
    assert server.metric('stator_audit_dropped_total{reason="rate_limit"}') == dropped()


def test_the_metrics_token_only_reads_metrics_and_wrong_tokens_are_logged(own_server, tmp_path):
    data = tmp_path / "data"
    for name in ("admin", "metrics"):
        (tmp_path / name).write_text(f"token-of-{name}")
    tokens = ["--admin-token-file", tmp_path / "admin", "--metrics-token-file", tmp_path / "metrics"]
    server = own_server(data_dir=data, args=[*map(str, tokens), "--dev"], watched=False)
    for name, status in (("admin", 200), ("metrics", 200), ("nobody", 401)):
        assert admin_status(server, "GET", "/metrics", f"token-of-{name}") == status
    for method, path in (("GET", "/cluster"), ("GET", "/insights?table=t"), ("POST", "/access"), ("POST", "/reset")):
        assert admin_status(server, method, path, "token-of-metrics") == 401
    assert server.stop() == 0
    refused = audit_events(data, outcome="refused", error="WrongToken", source="127.0.0.1")
    paths = ("/metrics", "/cluster", "/insights", "/access", "/reset")
    assert [event["action"] for event in refused] == [f"admin:{path}" for path in paths]
    assert "token-of" not in (data / "audit.log").read_text()


@pytest.mark.parametrize("path", ["/dev/null", "{folder}/missing/audit.log"])
def test_a_server_does_not_start_without_its_audit_log(own_server, tmp_path, path):
    with pytest.raises(ServerDied, match="audit-log: "):
        own_server(args=["--auth", "on", "--audit-log", path.format(folder=tmp_path)], watched=False)


def test_commands_to_the_cluster_are_logged(own_cluster):
    cluster = own_cluster()
    table = tables.create(cluster.client())
    cluster.run("split", table, "--partitions", 2)
    cluster.stop()
    folders = [cluster.node_folder(number) for number in cluster.numbers if (cluster.node_folder(number) / "audit.log").exists()]
    events = [event for folder in folders for event in audit_events(folder, action="admin:Split", outcome="done")]
    assert [(event["resource"], event["options"]) for event in events] == [(table, "partitions=2")]
