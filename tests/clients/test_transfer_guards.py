"""Exports, imports and bulk puts keep to what their request says of the bucket, and to their table's key."""

import contextlib
import json
import threading

import pytest
from harness import tables
from harness.access import Access
from harness.mock_aws import MockAws, error
from harness.waiting import DEADLINE_S, wait_until

OWNER = "123456789012"
ITEM = {"pk": {"S": "a"}}
INPUT = {"S3Bucket": "files", "S3KeyPrefix": "in/", "S3BucketOwner": OWNER}
OUTPUT = {"S3Bucket": "files", "S3BucketOwner": OWNER, "S3SseAlgorithm": "AES256"}
KEYED = {"SSESpecification": {"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/orders"}}


@pytest.fixture
def aws():
    with contextlib.closing(MockAws()) as mock:
        mock.objects |= {f"files/in/{name}": json.dumps({"Item": ITEM}).encode() for name in "ab"}
        yield mock


@pytest.fixture
def server(own_server, aws, tmp_path):
    environment = aws.environment(tmp_path) | {"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}
    flags = ["--s3-endpoint", aws.endpoint, "--archive-interval", "1"]
    started = own_server(data_dir=tmp_path / "data", args=flags, env=environment, watched=False)
    Access(started).run("kms", "create", "--alias", "orders")
    return started


def start_export(client):
    table = tables.create(client, **KEYED)
    client.put_item(TableName=table, Item=ITEM)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    begun = client.export_table_to_point_in_time(TableArn=client.describe_table(TableName=table)["Table"]["TableArn"], **OUTPUT)
    return lambda: client.describe_export(ExportArn=begun["ExportDescription"]["ExportArn"])["ExportDescription"]


def start_import(client):
    table = {"TableName": "target", "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}
    table["AttributeDefinitions"] = [{"AttributeName": "pk", "AttributeType": "S"}]
    begun = client.import_table(S3BucketSource=INPUT, InputFormat="DYNAMODB_JSON", TableCreationParameters=table | KEYED)
    return lambda: client.describe_import(ImportArn=begun["ImportTableDescription"]["ImportArn"])["ImportTableDescription"]


def start_bulk_put(client):
    begun = client.start_bulk_put_items(
        TableName=tables.create(client, **KEYED),
        InputS3Configuration=INPUT | {"InputFormat": "DYNAMODB_JSON"},
        OutputS3Configuration=OUTPUT | {"S3KeyPrefix": "out", "OutputType": ["ERROR"]},
    )
    arn = begun["BulkOperationDescription"]["BulkOperationArn"]
    return lambda: client.describe_bulk_operation(BulkOperationArn=arn)["BulkOperationDescription"]


def outcome(describe):
    """The status and the failure code of a job, once it has ended."""

    def ended():
        job = describe()
        status = next(job[f"{kind}Status"] for kind in ("Export", "Import", "BulkOperation") if f"{kind}Status" in job)
        return status in ("COMPLETED", "FAILED") and (status, job.get("FailureCode"))

    return wait_until(ended, "the job has ended")


@pytest.mark.parametrize("start", [start_export, start_import, start_bulk_put])
def test_the_store_is_told_the_owner_and_the_encryption(server, aws, start):
    assert outcome(start(server.client())) == ("COMPLETED", None)
    uses = [(method, headers) for method, path, headers in aws.requests if "max-keys=1" not in path]
    assert {headers["x-amz-expected-bucket-owner"] for _, headers in uses} == {OWNER}
    assert all((headers["x-amz-server-side-encryption"] == "AES256") == (method == "PUT") for method, headers in uses)


def test_an_export_fails_if_the_store_cannot_encrypt(server, aws):
    aws.refuse = lambda _method, _name: error(501, "NotImplemented")
    assert outcome(start_export(server.client())) == ("FAILED", "S3RequestRejected")


@pytest.mark.parametrize("start", [start_export, start_import])
def test_a_disabled_key_ends_a_running_job(server, aws, start):
    reached, released = threading.Event(), threading.Event()

    def hold(_method, _name):
        reached.set()
        released.wait(DEADLINE_S)

    aws.refuse = hold
    describe = start(server.client())
    assert reached.wait(DEADLINE_S)
    Access(server).run("kms", "disable", "orders")
    released.set()
    assert outcome(describe) == ("FAILED", "KmsDisabledException")
    assert [name for name in aws.objects if name.endswith(".gz")] == []
