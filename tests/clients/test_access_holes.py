"""A request is authorized for exactly what it does, however it names that."""

import json

import pytest
from harness import raw_http, tables
from harness.access import Access, allow, deny, table_arn
from harness.server import Server
from harness.waiting import wait_until

STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}}
ROLE = "arn:aws:iam::000000000000:role/"
OWN = "Stator_20261224."
DENIED = "AccessDeniedException"


@pytest.fixture(scope="module")
def guarded():
    server = Server(args=["--auth", "on"])
    server.start()
    access = Access(server)
    access.root_key = access.json("key", "create", "root")
    access.root = access.client(access.root_key)
    yield access
    assert server.stop() == 0


def code(call, **arguments):
    return tables.refusal(call, **arguments)[0]


def assume(access, key, role, **more):
    return access.client(key, "sts").assume_role(RoleArn=ROLE + role, RoleSessionName="test", **more)["Credentials"]


def test_a_role_is_assumed_only_by_its_own_arn(guarded):
    guarded.run("role", "add", "admin")
    sts = guarded.client(guarded.user("pathfinder", [allow("sts:AssumeRole", ROLE + "app/*")]), "sts")
    assert code(sts.assume_role, RoleArn=ROLE + "app/admin", RoleSessionName="test") == "AccessDenied"


def test_external_ids_and_chained_roles(guarded):
    condition = {"StringEquals": {"sts:ExternalId": "tenant-7"}}
    trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "000000000000"}, "Condition": condition}
    guarded.run("role", "add", "partner", "--trust", "-", stdin=json.dumps({"Statement": trust}))
    guarded.policy("role/partner", "next", [allow("sts:AssumeRole")])
    key = guarded.user("vendor", [allow("sts:AssumeRole")])
    for wrong in ({}, {"ExternalId": "tenant-8"}):
        assert code(assume, access=guarded, key=key, role="partner", **wrong) == "AccessDenied"
    first = assume(guarded, key, "partner", ExternalId="tenant-7", DurationSeconds=7200)
    assume(guarded, first, "partner", ExternalId="tenant-7", DurationSeconds=3600)
    assert tables.refusal(assume, guarded, first, "partner", ExternalId="tenant-7", DurationSeconds=3601)[:2] == (
        "ValidationError",
        "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role chaining.",
    )


@pytest.mark.parametrize("more", ["", " AND pk <> 'x'", " AND (pk = 'alice' OR n = 1)", " AND begins_with(pk, 'b')"])
def test_statements_are_limited_by_the_key_that_they_write(guarded, more):
    own = {"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["alice"]}}
    client = guarded.client(guarded.user(tables.unique_name("alice"), [allow("dynamodb:PartiQL*", Condition=own)]))
    with tables.temporary(guarded.root) as table:
        guarded.root.put_item(TableName=table, Item={"pk": {"S": "bob"}, "n": {"N": "1"}})
        for verb in (f'UPDATE "{table}" SET n = 2', f'DELETE FROM "{table}"'):
            statement = {"Statement": f"{verb} WHERE pk = 'bob'{more}"}
            assert code(client.execute_statement, **statement) == DENIED
            assert code(client.batch_execute_statement, Statements=[statement]) == DENIED
            assert code(client.execute_transaction, TransactStatements=[statement]) == DENIED


@pytest.mark.parametrize("effect", ["Allow", "Deny"])
def test_a_select_that_scans_is_limited_by_keys_too(guarded, effect):
    own = allow("dynamodb:PartiQLSelect", Condition={"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["alice"]}})
    others = allow("dynamodb:PartiQLSelect", Condition={"ForAnyValue:StringEquals": {"dynamodb:LeadingKeys": ["bob"]}})
    statements = [own] if effect == "Allow" else [allow("dynamodb:PartiQLSelect"), others | {"Effect": "Deny"}]
    client = guarded.client(guarded.user(tables.unique_name("alice"), statements))
    with tables.temporary(guarded.root) as table:
        assert client.execute_statement(Statement=f"SELECT * FROM \"{table}\" WHERE pk = 'alice'")["Items"] == []
        assert code(client.execute_statement, Statement=f'SELECT * FROM "{table}" WHERE pk = 1') == "ValidationException"
        for where in ("", "WHERE pk = 'alice' OR n = 1", "WHERE begins_with(pk, 'b')"):
            assert code(client.execute_statement, Statement=f'SELECT * FROM "{table}" {where}') == DENIED


def test_a_nested_structure_has_only_its_own_fields(own_server):
    """ImportTable gives its parameters to the reader of CreateTable, whose further fields need further rights."""
    server = own_server()
    table = {"TableName": "loaded", "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}
    table["AttributeDefinitions"] = [{"AttributeName": "pk", "AttributeType": "S"}]
    foreign = {"ResourcePolicy": "no policy", "Tags": 7, "DeletionProtectionEnabled": True}
    request = {"S3BucketSource": {"S3Bucket": "missing"}, "InputFormat": "CSV", "TableCreationParameters": table | foreign}
    assert raw_http.call(server.port, "ImportTable", request).json()["ImportTableDescription"]["TableCreationParameters"] == table


def test_the_item_of_a_failed_condition_counts_as_a_return_value(guarded):
    hidden = {"StringEqualsIfExists": {"dynamodb:ReturnValues": ["NONE", "UPDATED_NEW"]}}
    client = guarded.client(guarded.user("blind", [allow("dynamodb:*", Condition=hidden)]))
    old = {"ReturnValuesOnConditionCheckFailure": "ALL_OLD"}
    with tables.temporary(guarded.root) as table:
        write = {"TableName": table, "Key": {"pk": {"S": "a"}}, "ConditionExpression": "attribute_exists(pk)"}
        assert code(client.delete_item, **write) == "ConditionalCheckFailedException"
        assert code(client.delete_item, **write, **old) == DENIED
        assert code(client.update_item, **write, **old, ReturnValues="UPDATED_NEW") == DENIED
        assert code(client.transact_write_items, TransactItems=[{"ConditionCheck": write | old}]) == DENIED
        assert code(client.execute_statement, Statement=f"DELETE FROM \"{table}\" WHERE pk = 'a' AND n = 1", **old) == DENIED


def test_a_backup_is_found_only_under_its_own_table(guarded):
    with tables.temporary(guarded.root) as table:
        arn = guarded.root.create_backup(TableName=table, BackupName="nightly")["BackupDetails"]["BackupArn"]
        details = lambda: guarded.root.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]
        wait_until(lambda: details()["BackupStatus"] == "AVAILABLE", "the backup is made")
        client = guarded.client(guarded.user("borrower", [allow("dynamodb:*", table_arn("mine*"))]))
        forged = arn.replace(table, "mine")
        assert code(client.restore_table_from_backup, BackupArn=arn, TargetTableName="mine") == DENIED
        assert code(client.restore_table_from_backup, BackupArn=forged, TargetTableName="mine") == "BackupNotFoundException"
        assert code(client.describe_backup, BackupArn=forged) == "BackupNotFoundException"
        assert code(client.delete_backup, BackupArn=forged) == "BackupNotFoundException"


def test_an_object_key_cannot_pose_as_a_table(guarded):
    client = guarded.client(guarded.user("poser", [allow("*", "arn:aws:dynamodb:*:*:table/mine*")]))
    export = {"TableArn": table_arn("mine"), "S3Bucket": "other", "S3Prefix": ":dynamodb:::table/mine"}
    assert "s3:PutObject" in tables.refusal(client.export_table_to_point_in_time, **export)[1]


def test_whoever_is_denied_a_stream_gets_it_neither_live_nor_by_trigger_nor_after_deletion(guarded):
    table = tables.create(guarded.root, Tags=[{"Key": "level", "Value": "secret"}], **STREAM)
    stream = guarded.root.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    reading, everything = ["dynamodb:GetRecords", "dynamodb:DescribeStream"], allow("dynamodb:*")
    keys = [
        guarded.user("by-arn", [everything, deny(reading, stream)]),
        guarded.user("by-tag", [everything, deny(reading, Condition={"StringEquals": {"aws:ResourceTag/level": "secret"}})]),
        guarded.user("by-policy", [everything]),
    ]
    policy = {"Statement": deny(reading, stream, Principal={"AWS": "arn:aws:iam::000000000000:user/by-policy"})}
    guarded.root.put_resource_policy(ResourceArn=stream, Policy=json.dumps(policy))
    for key in keys:
        for name in (table, table_arn(table)):
            tail = guarded.tail(key, name)
            assert DENIED in tail.response.read().decode()
            tail.close()
        trigger = {"TriggerName": "copy", "TableName": table, "Webhook": "http://127.0.0.1:1/"}
        assert guarded.call(key, OWN + "CreateTrigger", trigger).error_name() == DENIED
    guarded.root.delete_table(TableName=table)
    guarded.client(guarded.root_key, "dynamodbstreams").describe_stream(StreamArn=stream)
    for key in keys:
        assert code(guarded.client(key, "dynamodbstreams").describe_stream, StreamArn=stream) == DENIED
    guarded.root.delete_resource_policy(ResourceArn=stream)
    guarded.client(keys[2], "dynamodbstreams").describe_stream(StreamArn=stream)


def test_a_new_user_of_the_same_name_inherits_nothing(guarded):
    heir = {"AWS": "arn:aws:iam::000000000000:user/heir"}
    key = guarded.user("heir")
    guarded.run("role", "add", "trusting", "--trust", "-", stdin=json.dumps({"Statement": {
        "Effect": "Allow", "Action": "sts:AssumeRole", "Principal": heir}}))  # fmt: skip
    with tables.temporary(guarded.root) as table:
        policy = {"Statement": allow("dynamodb:Scan", table_arn(table), Principal=heir)}
        guarded.root.put_resource_policy(ResourceArn=table_arn(table), Policy=json.dumps(policy))
        guarded.client(key).scan(TableName=table)
        sessions = [guarded.client(key, "sts").get_session_token()["Credentials"], assume(guarded, key, "trusting")]
        guarded.run("user", "remove", "heir")
        key = guarded.user("heir")
        for session in sessions:
            assert code(guarded.client(session).scan, TableName=table) == "UnrecognizedClientException"
        assert code(guarded.client(key).scan, TableName=table) == DENIED
        assert code(assume, access=guarded, key=key, role="trusting") == "AccessDenied"


def test_a_new_role_of_the_same_name_does_not_revive_temporary_keys(guarded):
    guarded.run("role", "add", "phoenix")
    session = assume(guarded, guarded.root_key, "phoenix")
    guarded.run("role", "remove", "phoenix")
    guarded.run("role", "add", "phoenix")
    assert code(guarded.client(session).list_tables) == "UnrecognizedClientException"


def test_a_backup_does_not_take_the_tags_of_a_later_table(guarded):
    blue = {"StringEquals": {"aws:ResourceTag/team": "blue"}}
    client = guarded.client(guarded.user("blue", [allow("dynamodb:DescribeBackup", Condition=blue)]))
    table = tables.create(guarded.root, Tags=[{"Key": "team", "Value": "red"}])
    arn = guarded.root.create_backup(TableName=table, BackupName="nightly")["BackupDetails"]["BackupArn"]
    wait_until(lambda: "AVAILABLE" in str(guarded.root.describe_backup(BackupArn=arn)), "the backup is made")
    guarded.root.delete_table(TableName=table)
    tables.create(guarded.root, name=table, Tags=[{"Key": "team", "Value": "blue"}])
    assert code(client.describe_backup, BackupArn=arn) == DENIED


@pytest.mark.parametrize(
    ("of_table", "of_stream", "readers"),
    [
        (None, None, {"allow-unless", "deny-if"}),
        ("blue", None, {"allow-if", "deny-unless"}),
        (None, "blue", {"allow-if"}),
        ("red", "blue", {"allow-if"}),
        ("blue", "red", {"allow-unless"}),
        ("blue", "blue", {"allow-if", "deny-unless"}),
    ],
)
def test_a_streams_tag_takes_precedence_but_lifts_no_deny(guarded, of_table, of_stream, readers):
    table = tables.create(guarded.root, **STREAM)
    stream = guarded.root.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    for arn, team in ((table_arn(table), of_table), (stream, of_stream)):
        guarded.root.tag_resource(ResourceArn=arn, Tags=[{"Key": "Team" if team else "other", "Value": team or "blue"}])
    streams = guarded.client(guarded.root_key, "dynamodbstreams")
    shard = streams.describe_stream(StreamArn=stream)["StreamDescription"]["Shards"][0]["ShardId"]
    iterator = streams.get_shard_iterator(StreamArn=stream, ShardId=shard, ShardIteratorType="LATEST")["ShardIterator"]
    for word, operator in (("if", "StringEquals"), ("unless", "StringNotEquals")):
        blue = {"Condition": {operator: {"aws:ResourceTag/team": "blue"}}}
        for name, policy in ((f"allow-{word}", [allow("*", **blue)]), (f"deny-{word}", [allow("*"), deny("*", **blue)])):
            key = guarded.user(f"{name}-{of_table}-{of_stream}", policy)
            reader = guarded.client(key, "dynamodbstreams")
            for call, arguments in (
                (reader.get_records, {"ShardIterator": iterator}),
                (reader.describe_stream, {"StreamArn": stream}),
                (guarded.client(key).untag_resource, {"ResourceArn": stream, "TagKeys": ["absent"]}),
            ):
                if name in readers:
                    call(**arguments)
                else:
                    assert code(call, **arguments) == DENIED, name


def test_temporary_keys_of_root_end_with_the_key_that_obtained_them(guarded):
    key = guarded.json("key", "create", "root")
    client = guarded.client(guarded.client(key, "sts").get_session_token()["Credentials"])
    client.list_tables()
    guarded.run("key", "remove", key["AccessKeyId"])
    assert code(client.list_tables) == "UnrecognizedClientException"


def test_removing_a_user_leaves_a_policy_of_the_largest_size_readable(guarded):
    guarded.user("x")
    admin = guarded.client(guarded.user("keeper", rights=True))
    with tables.temporary(guarded.root) as table:
        statement = allow("dynamodb:Scan", table_arn(table), Principal={"AWS": "arn:aws:iam::000000000000:user/x"})
        text = json.dumps({"Version": "2012-10-17", "Statement": [statement | {"Sid": "@"}]}, separators=(",", ":"))
        admin.put_resource_policy(ResourceArn=table_arn(table), Policy=text.replace("@", "s" * (20_481 - len(text))))
        guarded.run("user", "remove", "x")
        assert "user/removed/AIDA" in admin.get_resource_policy(ResourceArn=table_arn(table))["Policy"]


def test_a_boundary_never_becomes_a_grant_and_a_group_does_not_widen_it(guarded):
    client = guarded.client(guarded.user("bounded", [allow("dynamodb:*")]))
    narrow = [allow("dynamodb:DescribeLimits")]
    guarded.policy("bounded", "limit", narrow, "--boundary")
    again = guarded.run("policy", "put", "bounded", "limit", "-", stdin=json.dumps({"Statement": narrow}), check=False)
    assert again.returncode == 1 and "--boundary" in again.stderr
    guarded.run("group", "add", "wide")
    guarded.policy("group/wide", "limit", [allow("dynamodb:*")], "--boundary")
    guarded.run("group", "join", "wide", "bounded")
    client.describe_limits()
    assert code(client.list_tables) == DENIED


def test_targets_of_triggers_are_shown_only_to_who_may_change_them(guarded):
    with tables.temporary(guarded.root, **STREAM) as own, tables.temporary(guarded.root, **STREAM) as other:
        for table in (own, other):
            address = f"http://127.0.0.1:{guarded.port}/{table}"
            targets = {"Webhook": address + "-a", "OnFailure": address + "-b"}
            made = guarded.call(guarded.root_key, OWN + "CreateTrigger", {"TriggerName": table, "TableName": table} | targets)
            assert made.status == 200
        rights = [allow("dynamodb:List*"), allow("dynamodb:*Trigger", table_arn(own))]
        rights.append(allow("dynamodb:CreateTrigger", table_arn(other)))
        listed = guarded.call(guarded.user("lister", rights), OWN + "ListTriggers", {}).body.decode()
        assert [f"{table}-{end}" in listed for table in (own, other) for end in "ab"] == [True, True, False, False]
        assert f'"TriggerName":"{other}"' in listed
        for table in (own, other):
            guarded.call(guarded.root_key, OWN + "DeleteTrigger", {"TriggerName": table})


def test_the_right_to_tag_changes_nothing_but_tags(guarded):
    tagger = guarded.client(guarded.user("tagger", [allow(["dynamodb:TagResource", "dynamodb:UntagResource"])]))
    loading = [{"Key": "stator:loading", "Value": "2 0123abcd"}]
    with tables.temporary(guarded.root) as table:
        on = {"ResourceArn": table_arn(table)}
        tagger.tag_resource(**on, Tags=[{"Key": "stator:team", "Value": "web"}])
        assert code(tagger.tag_resource, **on, Tags=[{"Key": "stator:throttling", "Value": "on"}]) == DENIED
        assert code(tagger.untag_resource, **on, TagKeys=["stator:throttling"]) == DENIED
        assert code(tagger.tag_resource, **on, Tags=[{"Key": "stator:split-collections", "Value": "on"}]) == DENIED
        assert code(guarded.root.tag_resource, **on, Tags=loading) == "ValidationException"
    assert code(tables.create, client=guarded.root, Tags=loading) == "ValidationException"


def test_a_deny_that_is_too_costly_to_evaluate_refuses(guarded):
    table = tables.create(guarded.root)
    secret = {"ForAnyValue:StringLike": {"dynamodb:Attributes": [f"secret{number}*" for number in range(1000)]}}
    client = guarded.client(guarded.user("prolix", [allow("*")], [deny("*", Condition=secret)]))
    get = {"TableName": table, "Key": {"pk": {"S": "a"}}}
    names = [f"a{number}" for number in range(10_000)]
    client.get_item(**get, AttributesToGet=names[:1000])
    assert "explicit deny" in tables.refusal(client.get_item, **get, AttributesToGet=[*names[:1000], "secret1"])[1]
    refusal = tables.refusal(client.get_item, **get, AttributesToGet=[*names, "secret1"])
    assert refusal[0] == DENIED
    assert "too many comparisons" in refusal[1]


def test_the_parts_of_a_request_share_the_limit_on_the_work_of_policies(guarded):
    table = tables.create(guarded.root)
    names = [f"a{number}" for number in range(1000)]
    listed = {"ForAllValues:StringEquals": {"dynamodb:Attributes": ["pk", *names]}}
    patterns = {"ForAllValues:StringNotLike": {"dynamodb:Attributes": [f"secret{number}*" for number in range(1000)]}}
    item = {name: {"NULL": True} for name in names[:300]}
    puts = [{"Put": {"TableName": table, "Item": item | {"pk": {"S": str(number)}}}} for number in range(100)]
    # A list of plain names is cheap, however long it is.
    guarded.client(guarded.user("listed", [allow("*", Condition=listed)])).transact_write_items(TransactItems=puts)
    client = guarded.client(guarded.user("patterned", [allow("*", Condition=patterns)]))
    client.transact_write_items(TransactItems=puts[:3])
    assert "too many comparisons" in tables.refusal(client.transact_write_items, TransactItems=puts)[1]
