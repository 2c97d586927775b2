"""Counts with boto3's default settings while a test breaks things: every call has to succeed, and to apply once."""

import boto3

from harness import tables
from harness.workload import Workload


class DefaultWriter(Workload):
    """Each call adds 1 to the only item of a table with the partition key `pk`."""

    pause_s, enough = 0.01, 5

    def __init__(self, endpoint, table):
        super().__init__(None, table)
        keys = {"aws_access_key_id": "test", "aws_secret_access_key": "test"}
        self.client = boto3.client("dynamodb", endpoint_url=endpoint, region_name="us-east-1", **keys)
        self.item = {"TableName": table, "Key": {"pk": {"S": "counter"}}}
        self.repeat(self._add)

    def _add(self, _turn):
        self.client.update_item(**self.item, UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": {"N": "1"}})
        self.responses += 1

    def check(self):
        found = tables.scan_all(self.client, self.table, ConsistentRead=True)
        assert found == [self.item["Key"] | {"n": {"N": str(self.responses)}}], f"{self.responses} calls have left {found}"


def no_failed_call(endpoint, table):
    return DefaultWriter(endpoint, table).running()
