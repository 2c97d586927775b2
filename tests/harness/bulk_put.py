"""A bulk put whose bucket is a folder: writes its input, follows it, and reads its output."""

import gzip
import json
import pathlib
from collections.abc import Iterable
from typing import Any

from harness.waiting import wait_until

Json = dict[str, Any]

IF_ABSENT = {"ConditionExpression": "attribute_not_exists(pk)"}
SLOW = {"MaxWriteRequestUnits": 1024}


def item(key: object, **texts: str) -> Json:
    return {name: {"S": str(text)} for name, text in {"pk": key, **texts}.items()}


def text_of(lines: Iterable[object]) -> bytes:
    return "".join((line if isinstance(line, str) else json.dumps(line)) + "\n" for line in lines).encode()


def numbered(count: int) -> bytes:
    """Each line puts the item of its number, and would fail if it came twice."""
    return text_of({"Item": item(number)} | IF_ABSENT for number in range(count))


class BulkPut:
    def __init__(self, client: Any, bucket: pathlib.Path, table: str, objects: dict[str, bytes]) -> None:
        self.client, self.table, self.folder = client, table, bucket / table
        (self.folder / "in").mkdir(parents=True, exist_ok=True)
        for name, content in objects.items():
            (self.folder / "in" / name).write_bytes(content)
        self.input: Json = {"S3Bucket": bucket.name, "S3KeyPrefix": f"{table}/in/", "InputFormat": "DYNAMODB_JSON"}
        self.output: Json = {"S3Bucket": bucket.name, "S3KeyPrefix": f"{table}/out", "OutputType": ["ERROR", "CONDITION_CHECK_FAILURE"]}
        self.arn = ""

    def request(self) -> Json:
        return {"TableName": self.table, "InputS3Configuration": self.input, "OutputS3Configuration": self.output}

    def start(self, **more: object) -> BulkPut:
        self.arn = self.client.start_bulk_put_items(**self.request(), **more)["BulkOperationDescription"]["BulkOperationArn"]
        return self

    def describe(self) -> Json:
        return dict(self.client.describe_bulk_operation(BulkOperationArn=self.arn)["BulkOperationDescription"])

    def await_progress(self) -> None:
        before = self.describe()["ProcessedItemCount"]
        wait_until(lambda: self.describe()["ProcessedItemCount"] > before, "the bulk put goes on")

    def ended(self) -> Json:
        wait_until(lambda: "EndTime" in self.describe(), "the bulk put ends")
        return self.describe()

    def _output(self, pattern: str) -> list[pathlib.Path]:
        return sorted(self.folder.glob(f"out/AWSDynamoDB/BulkOperation/000000000000:{self.arn.rpartition('/')[2]}{pattern}"))

    def manifest(self) -> list[Json]:
        [path] = self._output("/manifest-files.json")
        return [json.loads(line) for line in path.read_text().splitlines()]

    def processed(self) -> list[int]:
        """The lines of the first object, by the manifest."""
        return [line for first, last in self.manifest()[0]["processedRanges"] for line in range(first, last + 1)]

    def report(self, kind: str) -> list[Json]:
        paths = self._output(f"-*/output/{kind}/output-*.json.gz")
        entries = [json.loads(line) for path in paths for line in gzip.decompress(path.read_bytes()).splitlines()]
        return sorted(entries, key=lambda entry: (*entry["itemLocation"].values(), float("inf")))

    def reported(self, kind: str) -> list[int | None]:
        """None stands for a record that ended its object."""
        return [entry["itemLocation"].get("itemIndex") for entry in self.report(kind)]
