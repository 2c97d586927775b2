"""Transfers between accounts in several partitions leave the sum at zero, in every backup and in every restored second."""

import os
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness import tables
from harness.waiting import wait_until

ACCOUNTS = 200
CLIENTS = 4
BACKUPS = 4
SECONDS = 3


def transfer_until(stop, client, table, seed):
    draw = random.Random(seed)
    while not stop.is_set():
        amount = draw.randrange(1, 10**6)
        updates = [
            {
                "TableName": table,
                "Key": {"pk": {"S": str(account)}},
                "UpdateExpression": "ADD balance :n",
                "ExpressionAttributeValues": {":n": {"N": str(change)}},
            }
            for account, change in zip(draw.sample(range(seed, ACCOUNTS, CLIENTS), 2), (amount, -amount), strict=True)
        ]
        client.transact_write_items(TransactItems=[{"Update": update} for update in updates])


def back_up(client, table):
    arn = client.create_backup(TableName=table, BackupName="transfers")["BackupDetails"]["BackupArn"]

    def status():
        return client.describe_backup(BackupArn=arn)["BackupDescription"]["BackupDetails"]["BackupStatus"]

    wait_until(lambda: status() == "AVAILABLE", "the backup is available")
    return arn


def balances(client, table):
    wait_until(lambda: client.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE", "it is restored")
    return [int(item["balance"]["N"]) for item in tables.scan_all(client, table, ConsistentRead=True)]


def test_backups_and_restored_seconds_have_transactions_whole(own_server, tmp_path):
    server = own_server(
        data_dir=tmp_path / "data", args=["--partitions-per-table", "4"], env={**os.environ, "STATOR_ARCHIVE_INTERVAL": "1"}
    )
    client = server.client()
    table = tables.create(client)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})

    def restorable(end):
        described = client.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]
        moment = described["PointInTimeRecoveryDescription"].get(f"{end}RestorableDateTime")
        return int(moment.timestamp()) if moment else 0

    wait_until(lambda: restorable("Latest"), "recovery has begun")
    stop = threading.Event()
    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(transfer_until, stop, server.client(), table, seed) for seed in range(CLIENTS)]
        try:
            wait_until(lambda: client.scan(TableName=table, Limit=1)["Count"], "transfers have begun")
            first = int(time.time()) + 1
            backups = [back_up(client, table) for _ in range(BACKUPS)]
            # The earliest second moves forward if the first copy of the items already has some transfers.
            wait_until(lambda: restorable("Latest") > restorable("Earliest"), "the items were read once")
            first = max(first, restorable("Earliest"))
            wait_until(lambda: restorable("Latest") >= first + SECONDS - 1, "the seconds are archived")
        finally:
            stop.set()
        for one in clients:
            one.result()

    copies = [f"copy-{number}" for number in range(BACKUPS + SECONDS)]
    for copy, arn in zip(copies, backups, strict=False):
        client.restore_table_from_backup(TargetTableName=copy, BackupArn=arn)
    for second, copy in enumerate(copies[BACKUPS:], first):
        client.restore_table_to_point_in_time(SourceTableName=table, TargetTableName=copy, RestoreDateTime=second)
    for copy in copies:
        restored = balances(client, copy)
        assert restored, copy
        assert sum(restored) == 0, copy
