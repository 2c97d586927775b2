"""The final backups of deleted tables never fill the metadata: the oldest expire early."""

import pytest
from harness import tables
from harness.waiting import wait_until

# The record of a backup contains its table's definition, which is nearly as large as it can be here.
LARGE_DEFINITION = {
    "Tags": [{"Key": f"{number:0128}", "Value": "v" * 70} for number in range(50)],
    "GlobalSecondaryIndexes": [
        {
            "IndexName": f"index{index}",
            "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "Projection": {"ProjectionType": "INCLUDE", "NonKeyAttributes": [f"{number:0255}" for number in range(20)]},
        }
        for index in range(5)
    ],
}


@pytest.mark.timeout(1800)
@pytest.mark.no_round_trip
def test_the_oldest_make_room(own_server, tmp_path):
    client = own_server(data_dir=tmp_path / "data").client(attempts=10)
    deleted = []
    for _ in range(1400):
        deleted.append(tables.create(client, **LARGE_DEFINITION))
        recovery = {"PointInTimeRecoveryEnabled": True}
        client.update_continuous_backups(TableName=deleted[-1], PointInTimeRecoverySpecification=recovery)
        client.delete_table(TableName=deleted[-1])

    def statuses(table):
        return [one["BackupStatus"] for one in client.list_backups(TableName=table, BackupType="SYSTEM")["BackupSummaries"]]

    wait_until(lambda: statuses(deleted[-1]) == ["AVAILABLE"], "the newest backup is made")
    wait_until(lambda: not statuses(deleted[0]), "the oldest backup expires")
    assert all(statuses(table) for table in deleted[-1200:])
    client.create_backup(TableName=tables.create(client, **LARGE_DEFINITION), BackupName="nightly")
