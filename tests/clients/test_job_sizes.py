"""An export or an import is either refused as too large, or has room in its record to end."""

import bisect

import botocore.exceptions
import pytest
from harness import tables
from harness.waiting import wait_until
from test_exports import ARN, archived
from test_imports import begin, parameters


def export(server, token):
    client = server.client()
    job = client.export_table_to_point_in_time(TableArn=ARN + archived(server), S3Bucket="files", ClientToken=token)["ExportDescription"]
    return lambda: client.describe_export(ExportArn=job["ExportArn"])["ExportDescription"]["ExportStatus"] == "COMPLETED"


def import_without_files(server, token):
    client = server.client()
    job = begin(client, "CSV", table=parameters(f"Table{len(token)}"), ClientToken=token)
    return lambda: client.describe_import(ImportArn=job["ImportArn"])["ImportTableDescription"]["ImportStatus"] == "COMPLETED"


@pytest.mark.no_round_trip
@pytest.mark.parametrize("start", [export, import_without_files])
@pytest.mark.parametrize(("character", "stored_bytes"), [("x", 1), ('"', 2)], ids=["plain", "escaped"])
def test_the_largest_accepted_job_ends(own_server, tmp_path, start, character, stored_bytes):
    server = own_server(data_dir=tmp_path / "data")
    (tmp_path / "data/s3/files").mkdir(parents=True)
    has_ended = {}

    def is_refused(length):
        try:
            has_ended[length] = start(server, character * length)
        except botocore.exceptions.ClientError as error:
            assert "too large" in str(error)
        return length not in has_ended

    longest = bisect.bisect_left(range(300_000), True, key=is_refused) - 1
    wait_until(has_ended[longest], "the job ends")
    assert longest * stored_bytes // 1024 == 255
    assert "256 KB" in tables.refusal(start, server=server, token=character * 300_000)[1]
