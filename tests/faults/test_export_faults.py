"""An export whose node dies: another one begins again, and its files have each item once, as it was at the export's time."""

import gzip
import json
import os
import signal

from harness import tables
from harness.waiting import wait_until

ITEMS = 6000


def test_an_export_survives_its_node(own_cluster):
    cluster = own_cluster(
        args=["--partitions-per-table", "2"],
        env={**os.environ, "STATOR_ARCHIVE_INTERVAL": "1"},
    )
    shared = cluster.data_dir / "s3"
    (shared / "exports").mkdir(parents=True)
    client = cluster.client(attempts=8)
    table = tables.create(client)
    client.update_continuous_backups(
        TableName=table,
        PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True},
    )
    items = [
        {"pk": {"S": f"p{number}"}, "text": {"S": "x" * 1000}}
        for number in range(ITEMS)
    ]
    tables.put_many(client, table, items)
    arn = f"arn:aws:dynamodb:us-east-1:000000000000:table/{table}"
    begun = client.export_table_to_point_in_time(TableArn=arn, S3Bucket="exports")[
        "ExportDescription"
    ]["ExportArn"]
    folder = shared / "exports/AWSDynamoDB" / begun.rsplit("/", 1)[1]
    leader = cluster.leader_of(table)
    cluster.down.add(leader)
    process = cluster.node(leader)["pid"]
    wait_until((folder / "_started").exists, "the export is under way")
    os.kill(process, signal.SIGKILL)  # at once: it takes a moment only
    client = cluster.client(1 + leader % 3, attempts=8)
    client.put_item(TableName=table, Item={"pk": {"S": "later"}})

    def described():
        return client.describe_export(ExportArn=begun)["ExportDescription"]

    wait_until(
        lambda: described()["ExportStatus"] != "IN_PROGRESS",
        "the export has ended",
    )
    assert described()["ExportStatus"] == "COMPLETED", described()
    files = [
        gzip.decompress(path.read_bytes())
        for path in (folder / "data").iterdir()
        if path.suffix == ".gz"
    ]
    exported = [
        json.loads(line)["Item"] for text in files for line in text.splitlines()
    ]
    assert sorted(item["pk"]["S"] for item in exported) == sorted(
        item["pk"]["S"] for item in items
    )
