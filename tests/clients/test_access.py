"""Users, signatures and policies, as people and their SDKs meet them: a server with --auth on, and one without."""

import http.client
import json
import os
import subprocess
import urllib.parse

import pytest
from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from harness import tables
from harness.access import Access, allow, table_arn
from harness.live_tail import LiveTail
from harness.server import Server
from harness.waiting import DEADLINE_S

ITEM = {"pk": {"S": "alice"}, "price": {"N": "1"}}


@pytest.fixture(scope="module")
def guarded():
    """One server for the module, with the key of somebody who may do everything."""
    server = Server(args=["--auth", "on", "--audit", "all"])
    server.start()
    access = Access(server)
    access.root = access.client(access.json("key", "create", "root"))
    yield access
    assert server.stop() == 0


def refusal(call, **arguments):
    with pytest.raises(ClientError) as caught:
        call(**arguments)
    error = caught.value.response["Error"]
    return error["Code"], error["Message"]


def test_only_signed_requests_are_taken(guarded):
    key = guarded.user("signer", rights=True)
    assert guarded.client(key).list_tables()["TableNames"] is not None
    unknown = {"AccessKeyId": "test", "SecretAccessKey": "test"}
    assert refusal(guarded.client(unknown).list_tables) == (
        "UnrecognizedClientException", "The security token included in the request is invalid.",
    )
    code, message = refusal(guarded.client(key | {"SecretAccessKey": "wrong"}).list_tables)
    assert code == "InvalidSignatureException" and message.startswith("The request signature we calculated does not match")
    connection = http.client.HTTPConnection("127.0.0.1", guarded.server.port, timeout=DEADLINE_S)
    connection.request("POST", "/", "{}", {"X-Amz-Target": "DynamoDB_20120810.ListTables"})
    answer = connection.getresponse()
    assert answer.status == 400 and b"MissingAuthenticationTokenException" in answer.read()
    connection.close()


def test_keys_and_users_are_disabled_and_removed(guarded):
    key = guarded.user("leaver", rights=True)
    client = guarded.client(key)
    for command in (["key", "disable", key["AccessKeyId"]], ["user", "disable", "leaver"]):
        client.list_tables()
        guarded.run(*command)
        assert refusal(client.list_tables)[0] == "UnrecognizedClientException"
        guarded.run(command[0], "enable", command[2])
    client.list_tables()
    guarded.run("user", "remove", "leaver")
    assert refusal(client.list_tables)[0] == "UnrecognizedClientException"
    assert "leaver" not in guarded.run("user", "list") + guarded.run("key", "list") + guarded.run("policy", "list")


def test_a_new_user_may_do_nothing(guarded):
    client = guarded.client(guarded.user("nobody"))
    code, message = refusal(client.describe_table, TableName="orders")
    assert code == "AccessDeniedException"
    who, why = message.split(" on resource: ")
    assert who == "User: arn:aws:iam::000000000000:user/nobody is not authorized to perform: dynamodb:DescribeTable"
    assert why == f"{table_arn('orders')} because no identity-based policy allows the dynamodb:DescribeTable action"


def test_fine_grained_access(guarded):
    """The developer guide's example: each user has the items of his own name, and some of their attributes."""
    with tables.temporary(guarded.root) as table:
        condition = {
            "ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["${aws:username}"], "dynamodb:Attributes": ["pk", "price"]},
            "StringEqualsIfExists": {"dynamodb:Select": "SPECIFIC_ATTRIBUTES"},
        }
        actions = ["dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Query", "dynamodb:UpdateItem", "dynamodb:PartiQLSelect"]
        client = guarded.client(guarded.user("alice", [allow(actions, table_arn(table), Condition=condition)]))
        client.put_item(TableName=table, Item=ITEM)
        found = client.get_item(TableName=table, Key={"pk": {"S": "alice"}}, ProjectionExpression="price")
        assert found["Item"] == {"price": {"N": "1"}}
        for call, arguments in (
            (client.put_item, {"Item": {"pk": {"S": "bob"}}}),
            (client.put_item, {"Item": ITEM | {"salary": {"N": "1"}}}),
            (client.get_item, {"Key": {"pk": {"S": "alice"}}}),
            (client.scan, {}),
            (client.update_item, {"Key": {"pk": {"S": "alice"}}, "UpdateExpression": "SET price = salary"}),
        ):
            assert refusal(call, TableName=table, **arguments)[0] == "AccessDeniedException"
        assert refusal(client.execute_statement, Statement=f"SELECT price FROM \"{table}\" WHERE pk = 'bob'")[0] == "AccessDeniedException"
        assert len(client.execute_statement(Statement=f"SELECT price FROM \"{table}\" WHERE pk = 'alice'")["Items"]) == 1


def test_a_policy_saved_on_windows(guarded, tmp_path):
    client = guarded.client(guarded.user("windows"))
    file = tmp_path / "policy.json"
    text = '{"Version": "2012-10-17",\r\n"Statement": [{"Effect": "Allow", "Action": "dynamodb:ListTables", "Resource": "*"}]}'
    file.write_bytes(text.replace('"Allow"', "Allow").encode("utf-8-sig"))
    assert "line 2: 'Allow' is no JSON value" in guarded.run("policy", "put", "windows", "own", file, check=False).stderr
    file.write_bytes(text.encode("utf-16"))
    guarded.run("policy", "put", "windows", "own", file)
    client.list_tables()


def test_groups_and_boundaries(guarded):
    client = guarded.client(guarded.user("member"))
    guarded.run("group", "add", "readers")
    guarded.run("policy", "put", "group/readers", "AmazonDynamoDBReadOnlyAccess")
    guarded.run("group", "join", "readers", "member")
    client.list_tables()
    guarded.policy("member", "limits", [allow("dynamodb:Describe*")], "--boundary")
    assert refusal(client.list_tables)[1].endswith("because no permissions boundary allows the dynamodb:ListTables action")
    assert guarded.json("group", "list")["Entries"][0]["Users"] == ["member"]
    guarded.run("policy", "remove", "member", "limits")
    guarded.run("group", "leave", "readers", "member")
    assert refusal(client.list_tables)[0] == "AccessDeniedException"


def test_policy_test_says_which_statement_decides(guarded):
    guarded.user("tester", [allow("dynamodb:*"), {"Sid": "NoDrops", "Effect": "Deny", "Action": "dynamodb:DeleteTable", "Resource": "*"}])
    assert guarded.run("policy", "test", "tester", "GetItem", "orders") == "allowed by user/tester/p0, statement 1\n"
    done = guarded.run("policy", "test", "tester", "DeleteTable", "orders", check=False)
    assert done.returncode == 1
    assert done.stdout == "refused with an explicit deny in an identity-based policy by user/tester/p0, statement 2 (NoDrops)\n"


def test_sts_and_roles(guarded):
    key = guarded.user("builder", [allow("sts:AssumeRole", "arn:aws:iam::000000000000:role/deploy")])
    sts = guarded.client(key, "sts")
    assert sts.get_caller_identity()["Arn"] == "arn:aws:iam::000000000000:user/builder"
    role = {"RoleArn": "arn:aws:iam::000000000000:role/deploy", "RoleSessionName": "build"}
    assert refusal(sts.assume_role, **role)[0] == "AccessDenied"
    guarded.run("role", "add", "deploy")
    guarded.policy("role/deploy", "lists", [allow("dynamodb:List*")])
    session = sts.assume_role(**role)["Credentials"]
    client = guarded.client(session)
    client.list_tables()
    assert "user: arn:aws:sts::000000000000:assumed-role/deploy/build" in refusal(client.describe_limits)[1].lower()
    assert refusal(guarded.client(session | {"SessionToken": session["SessionToken"][:-8] + "AAAAAAA="}).list_tables)[0] == (
        "UnrecognizedClientException"
    )
    narrow = json.dumps({"Version": "2012-10-17", "Statement": [allow("dynamodb:DescribeLimits")]})
    client = guarded.client(sts.assume_role(**role, Policy=narrow)["Credentials"])
    assert refusal(client.list_tables)[1].endswith("because no session policy allows the dynamodb:ListTables action")
    assert guarded.client(sts.get_session_token()["Credentials"], "sts").get_caller_identity()["Arn"].endswith("user/builder")


def test_resource_policies(guarded):
    key = guarded.user("guest")
    client = guarded.client(key)
    with tables.temporary(guarded.root) as table:
        arn = table_arn(table)
        assert refusal(guarded.root.get_resource_policy, ResourceArn=arn)[0] == "PolicyNotFoundException"
        guest = "arn:aws:iam::000000000000:user/guest"
        statement = {"Resource": [arn], "Action": ["dynamodb:PutItem", "dynamodb:PutResourcePolicy"], "Effect": "allow", "Principal": {"AWS": [guest]}}
        put = guarded.root.put_resource_policy(ResourceArn=arn, Policy=json.dumps({"Statement": statement}))
        client.put_item(TableName=table, Item=ITEM)
        assert refusal(client.get_item, TableName=table, Key={"pk": {"S": "alice"}})[0] == "AccessDeniedException"
        got = guarded.root.get_resource_policy(ResourceArn=arn)
        assert got["RevisionId"] == put["RevisionId"] and len(put["RevisionId"]) == 13
        assert got["Policy"] == (
            f'{{"Version":"2008-10-17","Statement":[{{"Effect":"Allow","Principal":{{"AWS":"{guest}"}},'
            f'"Action":["dynamodb:PutItem","dynamodb:PutResourcePolicy"],"Resource":"{arn}"}}]}}'
        )
        assert guarded.root.put_resource_policy(ResourceArn=arn, Policy=got["Policy"])["RevisionId"] == put["RevisionId"]
        locked = json.dumps({"Statement": {"Effect": "Deny", "Action": "dynamodb:*", "Resource": arn, "Principal": {"AWS": guest}}})
        assert refusal(client.put_resource_policy, ResourceArn=arn, Policy=locked) == (
            "AccessDeniedException", "The new resource policy will not allow you to update the resource policy in the future.",
        )
        assert refusal(guarded.root.delete_resource_policy, ResourceArn=arn, ExpectedRevisionId="1")[0] == "PolicyNotFoundException"
        assert guarded.root.delete_resource_policy(ResourceArn=arn)["RevisionId"] == put["RevisionId"]
        assert refusal(client.put_item, TableName=table, Item=ITEM)[0] == "AccessDeniedException"


def test_a_live_tail_takes_a_presigned_address(guarded):
    key = guarded.user("watcher", [allow("dynamodb:GetRecords")])
    stream = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
    with tables.temporary(guarded.root, StreamSpecification=stream) as table:
        closed = LiveTail(guarded.server.port, table, "trim_horizon")
        assert closed.response.status == 400
        closed.close()
        request = AWSRequest("GET", f"{guarded.server.endpoint}/streams/{table}?from=trim_horizon")
        SigV4QueryAuth(Credentials(key["AccessKeyId"], key["SecretAccessKey"]), "dynamodb", "us-east-1", expires=60).add_auth(request)
        guarded.root.put_item(TableName=table, Item=ITEM)
        address = urllib.parse.urlsplit(request.url)
        connection = http.client.HTTPConnection("127.0.0.1", guarded.server.port, timeout=DEADLINE_S)
        connection.request("GET", f"{address.path}?{address.query}")
        answer = connection.getresponse()
        assert answer.status == 200 and answer.getheader("Content-Type") == "text/event-stream"
        connection.close()


def test_the_log_names_who_was_refused_and_no_secret(guarded):
    key = guarded.user("logged")
    item = {"pk": {"S": "a secret of the item"}}
    refusal(guarded.client(key).put_item, TableName="orders", Item=item)
    log = guarded.server.log_path.read_text()
    line = next(line for line in log.splitlines() if "user/logged" in line)
    assert "access refused" in line and "action=dynamodb:PutItem" in line and "source=127.0.0.1" in line
    assert key["SecretAccessKey"] not in log and "a secret of the item" not in log


def test_commands_come_from_this_machine_alone(server):
    """A page in a browser can neither set the header nor call itself localhost. That is all that guards a port without a token."""
    connection = http.client.HTTPConnection("127.0.0.1", server.admin_port, timeout=DEADLINE_S)
    command = json.dumps({"Command": "AddKey", "Owner": "root"})
    for headers in ({}, {"Host": "evil.example", "X-Stator-Command": "1"}, {"Host": "127.0.0.1.evil.example", "X-Stator-Command": "1"}):
        connection.request("POST", "/access", command, headers)
        answer = connection.getresponse()
        assert answer.status == 403 and b"AccessKeyId" not in answer.read()
    connection.close()


def test_users_survive_a_restart_and_their_secrets_are_sealed(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--auth", "on"])
    access = Access(server)
    found = subprocess.run(
        [server.binary, "user", "add", "carol", "--admin-rights", "--data-dir", str(tmp_path / "data"), "--output", "json"],
        capture_output=True, text=True, check=True, timeout=60,
    )
    key = json.loads(found.stdout)
    assert server.stop() == 0
    for folder, _, names in os.walk(tmp_path / "data"):
        for name in names:
            with open(os.path.join(folder, name), "rb") as file:
                assert key["SecretAccessKey"].encode() not in file.read(), name
    server.start()
    access.client(key).list_tables()


def test_without_auth_any_credentials_will_do(server):
    access = Access(server)
    anybody = {"AccessKeyId": "any", "SecretAccessKey": "any"}
    access.client(anybody).list_tables()
    sts = access.client(anybody, "sts")
    assert sts.get_caller_identity()["Account"] == "000000000000"
    session = sts.assume_role(RoleArn="arn:aws:iam::000000000000:role/any", RoleSessionName="any")["Credentials"]
    access.client(session).list_tables()
