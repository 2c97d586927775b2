"""Every kind of job that copies a table, behind one interface. Jobs read the table `source` or the object files/in/a, and those that
write items write them to the table `target`."""

import json
import time
from typing import NamedTuple

from harness import raw_http, tables
from harness.waiting import wait_until

INPUT = {"S3Bucket": "files", "S3KeyPrefix": "in/"}


class State(NamedTuple):
    phase: str  # running, done or failed
    reason: str


class Jobs:
    """Each kind is a generator. It prepares, yields, starts the job, and yields a function that returns the job's State."""

    def __init__(self, server, items, put_input):
        self.server, self.items, self.put_input = server, items, put_input
        self.client = server.client(attempts=3)

    def _describe(self, operation, **request):
        """Without an SDK, which would drop the fields that DynamoDB does not have."""
        response = raw_http.call(self.server.port, operation, request)
        return response.status == 200, json.loads(response.body)

    def _transfer(self, kind, arn):
        [described] = self._describe(f"Describe{kind}", **{f"{kind}Arn": arn})[1].values()
        phase = {"IN_PROGRESS": "running", "FAILED": "failed", "COMPLETED": "done"}[described[f"{kind}Status"]]
        return State(phase, described.get("FailureCode", "") + described.get("FailureMessage", ""))

    def _backup(self, arn):
        found, body = self._describe("DescribeBackup", BackupArn=arn)
        if not found:
            return State("failed", str(body))
        described = body["BackupDescription"]
        return State("done" if described["BackupDetails"]["BackupStatus"] == "AVAILABLE" else "running", described.get("FailureMessage", ""))

    def _restore(self):
        found, body = self._describe("DescribeTable", TableName="target")
        if not found:
            return State("failed", str(body))
        table = body["Table"]
        return State("done" if table["TableStatus"] == "ACTIVE" else "running", table.get("RestoreSummary", {}).get("FailureMessage", ""))

    def _source(self):
        tables.put_many(self.client, tables.create(self.client, name="source"), self.items)

    def _archived_time(self, after):
        def latest():
            described = self.client.describe_continuous_backups(TableName="source")["ContinuousBackupsDescription"]
            moment = described["PointInTimeRecoveryDescription"].get("LatestRestorableDateTime")
            return moment if moment and moment.timestamp() > after + 1 else None

        return wait_until(latest, "the archive has the table")

    def _history(self, as_changes):
        """Returns a time at which the archive has the items. Changes have to be sorted on the disk when they are read."""
        if as_changes:
            tables.create(self.client, name="source")
        else:
            self._source()
        self.client.update_continuous_backups(TableName="source", PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        if as_changes:
            self._archived_time(time.time())
            tables.put_many(self.client, "source", self.items)
        return self._archived_time(time.time())

    def _input(self, **more):
        self.put_input("".join(json.dumps({"Item": item} | more) + "\n" for item in self.items).encode())

    def _start_backup(self):
        return self.client.create_backup(TableName="source", BackupName="nightly")["BackupDetails"]["BackupArn"]

    def backup(self):
        yield self._source()
        arn = self._start_backup()
        yield lambda: self._backup(arn)

    def restore(self):
        self._source()
        arn = self._start_backup()
        yield wait_until(lambda: self._backup(arn).phase == "done", "the backup is available")
        self.client.restore_table_from_backup(BackupArn=arn, TargetTableName="target")
        yield self._restore

    def restore_to_time(self):
        yield (moment := self._history(as_changes=True))
        self.client.restore_table_to_point_in_time(SourceTableName="source", TargetTableName="target", RestoreDateTime=moment)
        yield self._restore

    def export_of_now(self):
        """It begins only once the archive has a write that was made just before it."""
        yield self._history(as_changes=False)
        self.client.put_item(TableName="source", Item=self.items[0] | {"new": {"BOOL": True}})
        yield self._start_export()

    def export(self):
        yield (moment := self._history(as_changes=False))
        yield self._start_export(ExportTime=moment)

    def _start_export(self, **when):
        source = self.client.describe_table(TableName="source")["Table"]["TableArn"]
        begun = self.client.export_table_to_point_in_time(TableArn=source, S3Bucket="files", S3Prefix="out", **when)
        return lambda: self._transfer("Export", begun["ExportDescription"]["ExportArn"])

    def import_table(self):
        yield self._input()
        table = {
            "TableName": "target",
            "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        }
        begun = self.client.import_table(S3BucketSource=INPUT, InputFormat="DYNAMODB_JSON", TableCreationParameters=table)
        yield lambda: self._transfer("Import", begun["ImportTableDescription"]["ImportArn"])

    def bulk_put(self, **line):
        tables.create(self.client, name="target")
        yield self._input(**line)
        output = {"S3Bucket": "files", "S3KeyPrefix": "out", "OutputType": ["CONDITION_CHECK_FAILURE"]}
        source = INPUT | {"InputFormat": "DYNAMODB_JSON"}
        begun = self.client.start_bulk_put_items(TableName="target", InputS3Configuration=source, OutputS3Configuration=output)
        yield lambda: self._transfer("BulkOperation", begun["BulkOperationDescription"]["BulkOperationArn"])

    def bulk_reports(self):
        return self.bulk_put(ConditionExpression="attribute_exists(pk)")
