"""A server with one table and an archive, and the steps that tests of backups take with it."""

import os
import subprocess
import time

from harness import tables
from harness.files import files_in
from harness.server import BINARY
from harness.waiting import wait_until

TABLE = "orders"
ARN = "arn:aws:dynamodb:us-east-1:000000000000:table/"


def stator(*words, code=0, key=("any", "any")):
    env = {"AWS_ACCESS_KEY_ID": key[0], "AWS_SECRET_ACCESS_KEY": key[1], "AWS_REGION": "us-east-1"}
    done = subprocess.run([BINARY, *map(str, words)], check=False, capture_output=True, text=True, env=env)
    assert code in {None, done.returncode}, done.stderr + done.stdout
    return done


class Site:
    """A server whose archive is outside its data folder."""

    def __init__(self, own_server, folder, name="data", args=(), interval=1):
        self.archive = folder / "archive"
        self.server = own_server(data_dir=folder / name, args=["--archive", str(self.archive), "--archive-interval", str(interval), *args])
        self.client = self.server.client()

    def start(self):
        self.server.start()
        self.client = self.server.client()

    def with_table(self):
        """Creates TABLE with the item "a"."""
        tables.create(self.client, name=TABLE)
        self.put("a")
        return self

    def restart_without_archive(self):
        """Returns where the archive was moved."""
        self.server.stop()
        away = self.archive.rename(self.archive.with_name("away"))
        self.start()
        return away

    def put(self, *keys):
        tables.put_many(self.client, TABLE, [{"pk": {"S": key}} for key in keys])

    def recover(self, on=True):
        self.client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": on})

    def recovery(self, table=TABLE):
        return self.client.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]["PointInTimeRecoveryDescription"]

    def archived(self):
        """A second that has all writes so far, once the archive has it."""
        second = int(max(time.time(), self.recovery()["EarliestRestorableDateTime"].timestamp())) + 1
        wait_until(lambda: self.recovery()["LatestRestorableDateTime"].timestamp() >= second, "the archive follows")
        return second

    def begin_backup(self):
        return self.client.create_backup(TableName=TABLE, BackupName="nightly")["BackupDetails"]["BackupArn"]

    def backups(self):
        return {backup["BackupArn"]: backup["BackupStatus"] for backup in self.client.list_backups()["BackupSummaries"]}

    def back_up(self):
        arn = self.begin_backup()
        wait_until(lambda: self.backups()[arn] == "AVAILABLE", "the backup is there")
        return arn

    def begin_restore(self, source=None):
        """`source`: a backup's ARN, a second, or None for the latest."""
        target = tables.unique_name("restored")
        if isinstance(source, str):
            self.client.restore_table_from_backup(TargetTableName=target, BackupArn=source)
        else:
            when = {"RestoreDateTime": source} if source else {"UseLatestRestorableTime": True}
            self.client.restore_table_to_point_in_time(SourceTableName=TABLE, TargetTableName=target, **when)
        return target

    def keys(self, table):
        """Once it is whole. Raises where its restore fails."""
        wait_until(lambda: self.client.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE", f"{table} is whole")
        return sorted(item["pk"]["S"] for item in tables.scan_all(self.client, table))

    def restored(self, source=None):
        return self.keys(self.begin_restore(source))

    def logs(self, text):
        wait_until(lambda: text in self.server.log_path.read_text(), f"the log says '{text}'")

    def objects(self, prefix):
        return [path for path in files_in(self.archive) if str(path.relative_to(self.archive)).startswith(prefix)]


class SiteInBucket(Site):
    """A server whose archive is in `bucket`, which it reaches through the FaultyStore `store`."""

    def __init__(self, own_server, store, bucket, data_dir, interval=1):
        self.store, self.bucket = store, bucket
        environment = {**os.environ, **bucket.environment(endpoint=store.endpoint)}
        self.server = own_server(data_dir=data_dir, args=["--archive-interval", str(interval)], env=environment)
        self.client = self.server.client()
