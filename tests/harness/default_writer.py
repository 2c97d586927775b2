"""Counts with boto3's default settings while a test breaks things: every call has to succeed, and to apply once."""

import contextlib
import threading
from collections.abc import Iterator
from typing import Any

import boto3
from botocore.exceptions import BotoCoreError, ClientError

from harness.waiting import wait_until


class DefaultWriter:
    """Each call adds 1 to an item of a table with the partition key `pk`."""

    def __init__(self, endpoint: str, table: str) -> None:
        self.client = boto3.client(
            "dynamodb",
            endpoint_url=endpoint,
            region_name="us-east-1",
            aws_access_key_id="test",
            aws_secret_access_key="test",
        )
        self.item: dict[str, Any] = {
            "TableName": table,
            "Key": {"pk": {"S": "counter"}},
        }
        self.calls = 0
        self.failures: list[Exception] = []
        self.stopping = threading.Event()

    def run(self) -> None:
        while not self.stopping.wait(0.01):
            try:
                self.client.update_item(
                    **self.item,
                    UpdateExpression="ADD n :one",
                    ExpressionAttributeValues={":one": {"N": "1"}},
                )
                self.calls += 1
            except (BotoCoreError, ClientError) as failure:
                self.failures.append(failure)

    def wait_for_calls(self, count: int = 5) -> None:
        goal = self.calls + count
        wait_until(lambda: self.calls >= goal or bool(self.failures), "more calls")
        assert self.failures == []


@contextlib.contextmanager
def no_failed_call(endpoint: str, table: str) -> Iterator[DefaultWriter]:
    writer = DefaultWriter(endpoint, table)
    thread = threading.Thread(target=writer.run)
    thread.start()
    try:
        writer.wait_for_calls()
        yield writer
        writer.wait_for_calls()
    finally:
        writer.stopping.set()
        thread.join()
    assert writer.failures == []
    assert writer.client.get_item(**writer.item, ConsistentRead=True)["Item"]["n"] == {
        "N": str(writer.calls)
    }
