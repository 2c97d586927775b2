"""Users, policies and keys of tables in a cluster: what one node is told, all of them hold to, whichever of them leads."""

import os
import time
import types
import urllib.error
import urllib.request

import pytest
from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from harness import tables
from harness.access import Access, allow, audit_events, deny
from harness.encryption import ENCRYPTED
from harness.waiting import DEADLINE_S, wait_until

ROWS = 24


def rows(prefix):
    return [{"pk": {"S": f"{prefix}-{number}"}} for number in range(ROWS)]


def outcome(call, **arguments):
    """The error's code; empty where it is done."""
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return ""


@pytest.fixture
def guarded(own_cluster):
    """Three nodes with --auth on that log each decision; `nodes`: the commands and clients of each."""
    cluster = own_cluster(args=ENCRYPTED, env=os.environ | {"STATOR_AUTH": "on", "STATOR_AUDIT": "all"})
    cluster.nodes = {}
    for number in cluster.numbers:
        server = types.SimpleNamespace(
            binary=cluster.binary,
            admin_port=cluster.node(number)["admin_port"],
            endpoint=cluster.endpoint(number),
        )
        cluster.nodes[number] = Access(server)
    cluster.root = cluster.nodes[1].json("key", "create", "root")
    return cluster


def decisions(cluster, user, action):
    """How often each node decided on it."""
    wanted = {"user": f"arn:aws:iam::000000000000:user/{user}", "action": f"dynamodb:{action}", "outcome": "allowed"}
    return [len(audit_events(cluster.node_folder(number), **wanted)) for number in cluster.numbers]


def test_each_node_checks_what_it_is_sent_and_nothing_else(guarded):
    """Most requests are forwarded to the partition's leader: the node that the client asked decides, once."""
    key = guarded.nodes[1].user("alice", [allow(["dynamodb:PutItem", "dynamodb:Scan"])])
    with tables.temporary(guarded.nodes[2].client(guarded.root)) as table:
        for number, node in guarded.nodes.items():
            client = node.client(key)
            wait_until(
                lambda client=client: outcome(client.scan, TableName=table) == "",
                "the node knows the user",
            )
            for row in rows(number):
                client.put_item(TableName=table, Item=row)
                assert (
                    outcome(client.delete_item, TableName=table, Key=row)
                    == "AccessDeniedException"
                )
        assert len(tables.scan_all(guarded.nodes[3].client(key), table)) == 3 * ROWS
        wait_until(lambda: decisions(guarded, "alice", "PutItem") == [ROWS] * 3, "each node has logged its own decisions")


def test_a_disabled_user_is_refused_everywhere(guarded):
    """Also by a node that was away meanwhile, from its first answer on."""
    key = guarded.nodes[3].user("bob", rights=True)
    clients = {number: node.client(key) for number, node in guarded.nodes.items()}
    for client in clients.values():
        wait_until(
            lambda client=client: outcome(client.list_tables) == "",
            "the node knows the user",
        )
    guarded.kill(3)
    wait_until(
        lambda: (
            guarded.nodes[1].run("user", "disable", "bob", check=False).returncode == 0
        ),
        "there is a leader",
    )
    assert outcome(clients[1].list_tables) == "UnrecognizedClientException"
    time.sleep(5)  # However slow a node is, it may serve a revoked key no longer than this.
    assert outcome(clients[2].list_tables) != ""
    wait_until(
        lambda: outcome(clients[2].list_tables) == "UnrecognizedClientException",
        "the other node has the change",
    )
    guarded.restart(3)
    assert outcome(clients[3].list_tables) == "UnrecognizedClientException"
    guarded.nodes[3].run("user", "enable", "bob")
    assert outcome(clients[3].list_tables) == ""


def test_streams_take_signed_addresses_on_each_node(guarded):
    watcher = guarded.nodes[1].user("watcher", [allow("dynamodb:GetRecords")])
    nobody = guarded.nodes[1].user("nobody")

    def status(node, table, key=None):
        request = AWSRequest(
            "GET", f"{node.server.endpoint}/streams/{table}?from=trim_horizon"
        )
        if key:
            credentials = Credentials(key["AccessKeyId"], key["SecretAccessKey"])
            SigV4QueryAuth(credentials, "dynamodb", "us-east-1", expires=60).add_auth(
                request
            )
        try:
            with urllib.request.urlopen(request.url, timeout=DEADLINE_S) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code

    stream = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
    with tables.temporary(
        guarded.nodes[1].client(guarded.root), StreamSpecification=stream
    ) as table:
        for node in guarded.nodes.values():
            wait_until(
                lambda node=node: status(node, table, watcher) == 200,
                "the node knows the user",
            )
            assert (status(node, table), status(node, table, nobody)) == (400, 400)


def test_a_disabled_key_locks_its_tables_on_each_node(guarded):
    clients = {
        number: node.client(guarded.root) for number, node in guarded.nodes.items()
    }
    key = guarded.nodes[2].json("kms", "create", "--alias", "orders")["KeyId"]
    sse = {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": key}
    with tables.temporary(clients[1], SSESpecification=sse) as table:
        item = {"pk": {"S": "a"}}
        for verb, code, status in (
            ("disable", "ValidationException", "INACCESSIBLE_ENCRYPTION_CREDENTIALS"),
            ("enable", "", "ACTIVE"),
        ):
            guarded.nodes[2].run("kms", verb, "orders")
            for number, client in clients.items():
                assert (
                    client.describe_table(TableName=table)["Table"]["TableStatus"]
                    == status
                )
                # Where the command went, it holds at once.
                if number != 2:
                    wait_until(
                        lambda client=client, code=code: (
                            outcome(client.put_item, TableName=table, Item=item) == code
                        ),
                        verb,
                    )
                assert outcome(client.put_item, TableName=table, Item=item) == code
                assert outcome(client.get_item, TableName=table, Key=item) == code
        guarded.kill(3)
        wait_until(
            lambda: (
                guarded.nodes[2].run("kms", "disable", "orders", check=False).returncode
                == 0
            ),
            "there is a leader",
        )
        guarded.restart(3)
        assert (
            outcome(clients[3].put_item, TableName=table, Item=item)
            == "ValidationException"
        )


def test_a_table_made_on_another_node_is_authorized_by_its_tags(guarded):
    secret = {"StringEquals": {"aws:ResourceTag/level": "secret"}}
    key = guarded.nodes[1].user("curious", [allow("dynamodb:*"), deny("dynamodb:*", Condition=secret)])
    maker, readers = guarded.nodes[1].client(guarded.root), [guarded.nodes[number].client(key) for number in (2, 3)]
    for reader in readers:
        wait_until(lambda reader=reader: outcome(reader.list_tables) == "", "the node knows the user")
    schema = {
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        "BillingMode": "PAY_PER_REQUEST",
    }
    for number in range(10):
        maker.create_table(TableName=f"tagged-{number}", Tags=[{"Key": "level", "Value": "secret"}], **schema)
        assert outcome(readers[number % 2].scan, TableName=f"tagged-{number}") == "AccessDeniedException"
