"""Checks that a table survives every way out of a server and back in: a backup that is restored by the API and by
`stator restore --all`, and an export that is imported.

The server that has the table is only read and asked for one backup, which is deleted again. Everything else happens on a new
server, with a copy of that backup as its archive.
"""

import contextlib
import dataclasses
import functools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

from harness import raw_http
from harness.server import BINARY, Server
from harness.table_fields import settings_lost_by
from harness.waiting import DEADLINE_S, wait_until

Json = dict[str, Any]
Send = Callable[[str, Json], raw_http.Answer]
# An item that expires so soon may be gone from one copy and not from another.
EXPIRY_MARGIN_S = 600
BY_API, IMPORTED, BUCKET = "round-trip-by-api", "round-trip-imported", "round-trip"
VECTOR_DEFINITION = ("VectorAttribute", "Dimensions", "DistanceFunction", "SearchSchema", "Projection")
SEARCHED_VALUES_MAX = 20  # of a vector index's HASH attribute
TOP_K, COMPARED_RESULTS = 100, 20


class Refused(Exception):
    """A server answered with an error."""


class Unchecked(Exception):
    """The table cannot be checked, for a reason that is no fault of backups."""


@dataclasses.dataclass
class Source:
    """A server or a cluster with tables. `master_key` is a value of --master-key."""

    send: Send
    archive: pathlib.Path
    master_key: str | None = None


@dataclasses.dataclass
class Content:
    """What a table has. Items are canonical JSON, sorted."""

    settings: Json
    items: list[str]
    indexes: dict[str, list[str]]


def call(send: Send, operation: str, **body: Any) -> Json:
    answer = send(operation, body)
    if answer.status != 200:
        raise Refused(f"{operation}: {answer.body.decode(errors='replace')[:500]}")
    return answer.json()


def table_names(send: Send) -> list[str]:
    page = call(send, "ListTables")
    names = page["TableNames"]
    while "LastEvaluatedTableName" in page:
        page = call(send, "ListTables", ExclusiveStartTableName=page["LastEvaluatedTableName"])
        names += page["TableNames"]
    return names


def is_active(table: Json) -> bool:
    indexes = table.get("GlobalSecondaryIndexes", []) + table.get("VectorIndexes", [])
    return table["TableStatus"] == "ACTIVE" and all(one["IndexStatus"] == "ACTIVE" for one in indexes)


def capacity(part: Json, kinds: tuple[str, ...] = ("ProvisionedThroughput", "OnDemandThroughput")) -> Json:
    """Of a table or an index, without counters, times and states."""
    return {kind: {name: units for name, units in part.get(kind, {}).items() if "Units" in name and units > 0} for kind in kinds}


def read_settings(send: Send, table: Json) -> Json:
    indexes = table.get("LocalSecondaryIndexes", []) + table.get("GlobalSecondaryIndexes", [])
    keys = {key["AttributeName"] for part in [table, *indexes] for key in part["KeySchema"]}
    vector_indexes = table.get("VectorIndexes", [])
    keys |= {element["AttributeName"] for one in vector_indexes for element in one.get("SearchSchema", [])}
    tags: list[Json] = []
    page: Json = {"NextToken": None}
    while "NextToken" in page:
        page = call(send, "ListTagsOfResource", ResourceArn=table["TableArn"], NextToken=page["NextToken"])
        tags += page["Tags"]
    # No restore sets the tags that a table has while --init loads it.
    of_the_loader = ("stator:loading", "stator:throttling") if any(tag["Key"] == "stator:loading" for tag in tags) else ()
    return {
        "key": table["KeySchema"],
        "attributes": {one["AttributeName"]: one["AttributeType"] for one in table["AttributeDefinitions"] if one["AttributeName"] in keys},
        "indexes": {one["IndexName"]: [one["KeySchema"], one["Projection"], capacity(one)] for one in indexes},
        "vector indexes": {one["IndexName"]: {part: one.get(part, []) for part in VECTOR_DEFINITION} for one in vector_indexes},
        "billing": table.get("BillingModeSummary", {}).get("BillingMode", "PROVISIONED"),
        "capacity": capacity(table),
        "warm throughput": {one.get("IndexName", ""): capacity(one, ("WarmThroughput",)) for one in [table, *indexes]},
        "encrypted": "SSEDescription" in table,
        "class": table.get("TableClassSummary", {}).get("TableClass", "STANDARD"),
        "stream": table.get("StreamSpecification", {}).get("StreamViewType"),
        "time to live": call(send, "DescribeTimeToLive", TableName=table["TableName"])["TimeToLiveDescription"].get("AttributeName"),
        "tags": {tag["Key"]: tag["Value"] for tag in tags if tag["Key"] not in of_the_loader},
        "deletion protection": table.get("DeletionProtectionEnabled", False),
    }


def scan(send: Send, name: str, **more: Any) -> list[Json]:
    items: list[Json] = []
    page: Json = {"LastEvaluatedKey": None}
    while "LastEvaluatedKey" in page:
        page = call(send, "Scan", TableName=name, ExclusiveStartKey=page["LastEvaluatedKey"], **more)
        items += page["Items"]
    return items


def search(send: Send, name: str, index: Json, items: list[Json], is_kept: Callable[[Json], bool]) -> list[Json]:
    """The best entries of a vector index for a fixed vector, with their scores, for the first few HASH values of `items`."""
    conditions: list[Json] = [{}]
    for attribute in (one["AttributeName"] for one in index.get("SearchSchema", []) if one["SearchSchemaElementType"] == "HASH"):
        values = sorted({json.dumps(item[attribute]) for item in items if attribute in item and is_kept(item)})
        condition = {"SearchConditionExpression": "#h = :h", "ExpressionAttributeNames": {"#h": attribute}}
        conditions = [condition | {"ExpressionAttributeValues": {":h": json.loads(value)}} for value in values[:SEARCHED_VALUES_MAX]]
    vector = [{"N": str(1 + position % 7)} for position in range(index["Dimensions"])]
    found = []
    for more in conditions:
        answer = call(send, "SearchVectors", TableName=name, IndexName=index["IndexName"], SearchVector=vector, TopK=TOP_K, **more)
        results = [result for result in answer["SearchResults"] if is_kept(result["Item"])]
        # A graph may miss some of the later results, and any of several with equal scores may be cut off.
        cut = results[COMPARED_RESULTS]["Score"] if len(results) > COMPARED_RESULTS else None
        found += [one["Item"] | {"its score": one["Score"]} for one in results[:COMPARED_RESULTS] if one["Score"] != cut]
    return found


def read_content(send: Send, name: str, original: Content | None = None, expiring: set[str] | None = None) -> Content:
    """Leaves out items that are about to expire. `expiring` collects their keys, so that all copies leave out the same."""
    table = call(send, "DescribeTable", TableName=name)["Table"]
    settings = read_settings(send, table)
    left_out = set() if expiring is None else expiring
    items = scan(send, name, ConsistentRead=True)

    def key_of(item: Json) -> str:
        return json.dumps([item[key["AttributeName"]] for key in settings["key"]])

    def canonical(some: list[Json]) -> list[str]:
        return sorted(json.dumps(item, sort_keys=True) for item in some if key_of(item) not in left_out)

    if original is None:
        soon = time.time() + EXPIRY_MARGIN_S
        left_out.update(key_of(item) for item in items if float(item.get(settings["time to live"], {}).get("N", "inf")) < soon)
    indexes = {index: canonical(scan(send, name, IndexName=index)) for index in settings["indexes"]}
    for index in table.get("VectorIndexes", []):
        indexes[index["IndexName"]] = canonical(search(send, name, index, items, lambda item: key_of(item) not in left_out))
    return Content(settings, canonical(items), indexes)


def difference(found: Content, expected: Content, ignored: tuple[str, ...] = ()) -> str:
    """Empty if there is none."""
    lines = [
        f"{name}: {found.settings[name]} instead of {value}"
        for name, value in expected.settings.items()
        if name not in ignored and found.settings[name] != value
    ]
    parts = [("the table", found.items, expected.items)]
    if "indexes" not in ignored:
        parts += [(f"index {name}", found.indexes.get(name, []), items) for name, items in expected.indexes.items()]
    for where, have, want in parts:
        for problem, items in (("lacks", set(want) - set(have)), ("should not have", set(have) - set(want))):
            if items:
                lines.append(f"{where} {problem} {len(items)} items, such as {min(items)[:300]}")
    return "\n".join(lines)


def await_end(describe: Callable[[], Json], status: str, what: str) -> Json:
    wait_until(lambda: describe()[status] not in ("CREATING", "IN_PROGRESS"), f"{what} has ended")
    ended = describe()
    assert ended[status] in ("AVAILABLE", "COMPLETED"), f"{what} has failed: {ended}"
    return ended


class RoundTrip:
    """One table's check. The constructor reads the table; run() fails with an AssertionError."""

    def __init__(self, source: Source, name: str) -> None:
        self.source = source
        self.name = name
        self.expiring: set[str] = set()
        try:
            if not is_active(call(source.send, "DescribeTable", TableName=name)["Table"]):
                raise Unchecked("not ACTIVE")
            self.expected = read_content(source.send, name, expiring=self.expiring)
        except Refused as error:
            raise Unchecked("refuses to be read") from error

    def run(self) -> None:
        with tempfile.TemporaryDirectory(prefix="stator-round-trip-") as temporary:
            folder = pathlib.Path(temporary)
            try:
                arn = self.back_up(folder / "backup")
                self.restore(arn, folder)
            except (Refused, AssertionError, subprocess.TimeoutExpired) as error:
                raise AssertionError(f"table {self.name} does not survive a backup (harness/round_trip.py): {error}") from error

    def back_up(self, copy: pathlib.Path) -> str:
        """Leaves an archive with only the new backup in `copy`."""
        send = self.source.send
        arn = call(send, "CreateBackup", TableName=self.name, BackupName="round-trip")["BackupDetails"]["BackupArn"]
        await_end(lambda: call(send, "DescribeBackup", BackupArn=arn)["BackupDescription"]["BackupDetails"], "BackupStatus", "the backup")
        for part in ("backups/" + arn.rpartition("/")[2], "keys"):
            if (self.source.archive / part).exists():
                shutil.copytree(self.source.archive / part, copy / part)
        shutil.copy(self.source.archive / "archive.json", copy)
        call(send, "DeleteBackup", BackupArn=arn)
        after = read_content(send, self.name, self.expected, self.expiring)
        if (after.items, after.settings) != (self.expected.items, self.expected.settings):
            raise Unchecked("is still being changed")
        return arn

    def restore(self, arn: str, folder: pathlib.Path) -> None:
        shutil.copytree(folder / "backup", folder / "archive")
        (folder / "buckets" / BUCKET).mkdir(parents=True)
        key = ["--master-key", self.source.master_key] if self.source.master_key else []
        places = ["--archive", str(folder / "archive"), "--archive-interval", "1", "--s3-endpoint", f"file://{folder}/buckets"]
        env = {name: value for name, value in os.environ.items() if not name.startswith(("STATOR_", "AWS_"))}
        env |= {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_EC2_METADATA_DISABLED": "true"}
        target = Server(args=[*places, *key, "--memory", "1GB"], env=env, watched=False)
        with contextlib.ExitStack() as stack:
            stack.callback(target.end)
            target.start()
            send = functools.partial(raw_http.call, target.port)
            self.restore_by_api(send, arn)
            self.export_and_import(send)
            command = [BINARY, "restore", "--from", folder / "backup", "--all", "--allow-unencrypted", "--endpoint", target.endpoint, *key]
            done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, env=env, check=False)
            assert done.returncode == 0, f"restore --all: {done.stdout}{done.stderr}"
            self.compare(send, self.name, "restore --all", settings_lost_by("kRestoreAll"))
        target.log_path.unlink()

    def restore_by_api(self, send: Send, arn: str) -> None:
        wait_until(lambda: call(send, "ListBackups")["BackupSummaries"], "the new server lists the backup")
        call(send, "RestoreTableFromBackup", TargetTableName=BY_API, BackupArn=arn)
        self.compare(send, BY_API, "RestoreTableFromBackup", settings_lost_by("kRestoreTable"))

    def export_and_import(self, send: Send) -> None:
        """Of the restored table, which is known to be equal. An import refuses items that an index leaves out, so it gets none."""
        call(send, "UpdateContinuousBackups", TableName=BY_API, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        table = call(send, "DescribeTable", TableName=BY_API)["Table"]
        form = "ION" if len(self.expected.items) % 2 else "DYNAMODB_JSON"
        begun = call(send, "ExportTableToPointInTime", TableArn=table["TableArn"], S3Bucket=BUCKET, ExportFormat=form)
        export = {"ExportArn": begun["ExportDescription"]["ExportArn"]}
        ended = await_end(lambda: call(send, "DescribeExport", **export)["ExportDescription"], "ExportStatus", "the export")
        keys = [key["AttributeName"] for key in table["KeySchema"]]
        begun = call(
            send,
            "ImportTable",
            InputFormat=form,
            InputCompressionType="GZIP",
            S3BucketSource={"S3Bucket": BUCKET, "S3KeyPrefix": ended["ExportManifest"].rpartition("/")[0] + "/data/"},
            TableCreationParameters={
                "TableName": IMPORTED,
                "KeySchema": table["KeySchema"],
                "AttributeDefinitions": [one for one in table["AttributeDefinitions"] if one["AttributeName"] in keys],
                "BillingMode": "PAY_PER_REQUEST",
            },
        )
        job = {"ImportArn": begun["ImportTableDescription"]["ImportArn"]}
        await_end(lambda: call(send, "DescribeImport", **job)["ImportTableDescription"], "ImportStatus", f"the import of {form}")
        self.compare(send, IMPORTED, f"an export and import of {form}", tuple(self.expected.settings))

    def compare(self, send: Send, name: str, way: str, ignored: tuple[str, ...] = ()) -> None:
        """The copy has to be whole as soon as it is ACTIVE. The original's global indexes may have been behind when they were read."""
        wait_until(lambda: is_active(call(send, "DescribeTable", TableName=name)["Table"]), f"the table of {way} is ACTIVE")
        found = read_content(send, name, self.expected, self.expiring)

        def original_has_caught_up() -> bool:
            self.expected.indexes = read_content(self.source.send, self.name, self.expected, self.expiring).indexes
            return found.indexes == self.expected.indexes

        if "indexes" not in ignored and found.indexes != self.expected.indexes:
            wait_until(original_has_caught_up, lambda: f"after {way}:\n{difference(found, self.expected, ignored)}", interval=0.1)
        wrong = difference(found, self.expected, ignored)
        assert not wrong, f"after {way}:\n{wrong}"
