"""Provokes the messages that the troubleshooting page quotes, so that the page cannot keep one that users no longer see."""

import functools
import os
import re
import socket
import subprocess
import sys

import botocore.exceptions
import pytest
from harness import decoys, tables
from harness.access import Access
from harness.ports import free_ports
from harness.request_timeout import SHORT_TIMEOUT
from harness.server import BINARY, ROOT
from harness.waiting import DEADLINE_S, wait_until

stator = decoys.stator  # a fixture
STREAM = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
# These tests have the necessary setup, and assert the message.
PROVOKED_ELSEWHERE = {
    "Too few replicas have room on their disks": "tests/faults/test_full_disks.py",
    "Signature expired": "tests/unit/access/signature_check_test.cpp",
    "a secret cannot be opened": "tests/clients/test_master_keys.py",
    "has no leader; the request timed out": "tests/unit/actors/router_test.cpp",
    "did not answer; the request timed out": "tests/unit/actors/router_test.cpp",
    "not answered in time": "tests/unit/net/gateway/gateway_test.cpp",
    "see the server's log": "tests/faults/test_damage.py",
    "Too many requests are in memory": "tests/faults/test_admission.py",
    "The node is overloaded": "tests/simulation/node/admission_simulation_test.cpp",
    "timed out before its turn came": "tests/simulation/node/admission_simulation_test.cpp",
    "The partition's queue is full": "tests/unit/cluster/replica/replica_limits_test.cpp",
}
# Messages of other programs, with the file of ours that explains them.
FOREIGN = {"Invalid URL": "deploy/npm/jest.js"}


def quoted_messages():
    """The inline code of the page that is the name of an error, or has several words and is not a command, flag or setting."""
    prose = re.sub(r"(?s)```.*?```", "", (ROOT / "docs/develop/troubleshooting.md").read_text())
    spans = {" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose)}
    return {span for span in spans if re.search(r" |(Exception|Mismatch)$", span) and not span.startswith(("stator", "--"))}


def test_each_quoted_message_has_a_test():
    asserted = re.findall(r'(?:assert|lambda:) "([^"]+)" in ', (ROOT / "tests/manual/test_troubleshooting.py").read_text())
    assert quoted_messages() - {*asserted, *PROVOKED_ELSEWHERE, *FOREIGN} == set()
    assert [message for message, path in (PROVOKED_ELSEWHERE | FOREIGN).items() if message not in (ROOT / path).read_text()] == []


def error_of(call, **parameters):
    with pytest.raises(botocore.exceptions.ClientError) as caught:
        call(**parameters)
    return str(caught.value)


@pytest.fixture
def closed_url():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}"


@pytest.fixture
def python(tmp_path):
    """Runs Python without any AWS settings, and returns its output."""
    environment = {
        "HOME": str(tmp_path),
        "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_MAX_ATTEMPTS": "1",
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTHONPATH": str(ROOT / "deploy/wheel"),
        "STATOR_BINARY": str(BINARY),
    }

    def run(*words):
        command = [sys.executable, "-B", *words]
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        return done.stdout + done.stderr

    return run


def test_a_program_cannot_connect(python, server, closed_url):
    def list_tables(url, **options):
        return python("-c", f"import boto3; boto3.client('dynamodb', endpoint_url={url!r}, **{options}).list_tables()")

    complete = {"region_name": "us-east-1", "aws_access_key_id": "any", "aws_secret_access_key": "any"}
    assert "You must specify a region" in list_tables(server.endpoint)
    assert "Unable to locate credentials" in list_tables(server.endpoint, region_name="us-east-1")
    assert "Could not connect to the endpoint URL" in list_tables(closed_url, **complete)
    assert "This is the admin port" in list_tables(f"http://127.0.0.1:{server.admin_port}", **complete)


def test_mistakes_in_pytest(python, tmp_path):
    (tmp_path / "test_program.py").write_text("""
import os, boto3, pytest

@pytest.fixture(scope="module")
def wide(stator_server): pass

def test_scope(wide): pass

def test_without_a_server():
    boto3.client("dynamodb", endpoint_url=os.environ["AWS_ENDPOINT_URL_DYNAMODB"]).list_tables()
""")
    output = python("-m", "pytest", "-p", "stator.pytest_plugin", "--tb=short")
    assert "ScopeMismatch" in output
    assert "Could not connect" in output


def test_a_command_finds_no_server(stator):
    assert "holds no cluster" in stator("cluster", "status", code=1).stderr
    assert "has no server" in stator("reset", code=1).stderr


def test_a_server_does_not_start(stator, own_server, tmp_path):
    def refusal(*flags, port=0):
        return stator("serve", "--port", port, "--admin-port", 0, *flags, code=1).stderr

    running = own_server(data_dir=tmp_path / "single", args=["--auth", "on"], watched=False)
    assert "is taken by another process" in refusal("--in-memory", port=running.port)
    assert "The data folder is in use by another process" in refusal("--data-dir", "single")
    running.stop()
    assert "its data requires auth on" in refusal("--data-dir", "single")
    assert "holds the data of a single process" in stator("cluster", "start", "--data-dir", "single", code=1).stderr


def test_nodes_without_a_working_cluster(stator, own_server, own_cluster, tmp_path):
    flags = ["--node-id", "1", "--cluster-addr", f"127.0.0.1:{free_ports(1)[0]}"]
    alone = own_server(data_dir=tmp_path / "alone", args=flags, watched=False)
    wait_until(lambda: "waiting for a cluster" in alone.log_path.read_text(), "the node says that it waits")
    cluster = own_cluster(name="stator-data", env=os.environ | SHORT_TIMEOUT)
    assert "holds a cluster" in stator("serve", "--port", 0, "--admin-port", 0, code=1).stderr
    cluster.kill(2, 3)
    read = functools.partial(error_of, cluster.client(1).scan, TableName="Unknown")
    wait_until(lambda: "The cluster's metadata cannot be read now" in read(), read)


def test_requests_fail(own_server, tmp_path):
    client = own_server(data_dir=tmp_path / "data", args=["--disk-reserve", "1000000000"], watched=False).client()
    assert "Requested resource not found" in error_of(client.scan, TableName="Unknown")
    assert "The disk of this node is nearly full" in error_of(client.put_item, TableName=tables.create(client), Item={"pk": {"S": "a"}})


def test_access_is_denied(own_server):
    access = Access(own_server(args=["--auth", "on"], watched=False))
    key = access.user("bob")

    def refusal(**changes):
        return error_of(access.client(key | changes).list_tables)

    unknown = refusal(AccessKeyId="unknown")
    assert "UnrecognizedClientException" in unknown
    assert "The security token included in the request is invalid" in unknown
    assert "The request signature we calculated does not match" in refusal(SecretAccessKey="wrong")
    assert "is not authorized to perform" in refusal()


def test_a_command_is_refused(stator, own_server, closed_url):
    server = own_server(args=["--trigger-hosts", "localhost:1"], watched=False)
    plain, streaming = tables.create(server.client()), tables.create(server.client(), StreamSpecification=STREAM)

    def refusal(*words):
        return stator(*words, "--endpoint-url", server.endpoint, code=1).stderr

    assert "needs a server that was started with --dev" in refusal("reset")
    assert "This node runs no commands for triggers" in refusal("trigger", "create", streaming, "--exec", "true")
    assert "This node's triggers may not call" in refusal("trigger", "create", streaming, "--webhook", closed_url)
    assert "has no stream" in refusal("stream", "tail", plain)
    assert "Point in time recovery is not enabled" in refusal("backup", "restore", plain, "Restored")


def test_a_handler_fails(stator, own_server, closed_url):
    server = own_server(args=["--trigger-exec", "on"], watched=False)
    run = functools.partial(stator, AWS_ENDPOINT_URL=server.endpoint)
    table = tables.create(server.client(), StreamSpecification=STREAM)
    run("trigger", "create", table, "--name", "webhook", "--webhook", closed_url)
    run("trigger", "create", table, "--name", "command", "--exec", "missing-handler.py")
    server.client().put_item(TableName=table, Item={"pk": {"S": "a"}})

    def groups():
        return run("stream", "groups").stdout

    wait_until(lambda: "Connection refused" in groups(), groups, interval=0.2)
    wait_until(lambda: "exit code 127" in groups(), groups, interval=0.2)
