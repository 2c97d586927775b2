"""A lost cluster comes back: three nodes fill a table, all their data folders are deleted, and one command restores it.

    deploy/python bench/lost_cluster.py                  1 GB; needs some 12 GB of disk under --folder
    deploy/python bench/lost_cluster.py --megabytes 50   a quick look

Exits with 1 unless the table and both of its indexes are equal to the lost ones. The aim is 50 MB/s, in memory that does not grow
with the table: compare two sizes.
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import hashlib
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests"))
from harness.cluster import Cluster
from harness.server import BINARY

TABLE = "Large"
ITEM_BYTES = 1000
INDEXES = ("byDay", "byOwner")
TIMEOUT_S = 1800


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--megabytes", type=int, default=1000, help="size of the table (default: 1000)")
    parser.add_argument("--folder", help="where the clusters and the archive lie (default: $TMPDIR)")
    options = parser.parse_args()
    items = options.megabytes * 1_000_000 // ITEM_BYTES
    with tempfile.TemporaryDirectory(prefix="stator-lost-", dir=options.folder) as name:
        folder = pathlib.Path(name)
        lost = Cluster(folder / "lost", env=dict(os.environ, STATOR_ARCHIVE=str(folder / "archive")))
        try:
            lost.start()
            fill(lost, folder, items)
            before = digests(lost, items)
        finally:
            lost.end()
        shutil.rmtree(lost.data_dir)
        new = Cluster(folder / "new")
        try:
            new.start()
            restore(new, folder / "archive", options.megabytes)
            after = digests(new, items)
        finally:
            new.end()
    for part, digest in before.items():
        print(f"{part}: {after[part][0]:,} items, {'equal' if after[part] == digest else 'DIFFERENT'}")
    return 0 if after == before else 1


def fill(cluster, folder, items):
    """Items that do not compress well, then recovery, until the archive has all of them."""
    client = cluster.client()
    key = [{"AttributeName": "id", "KeyType": "HASH"}]
    client.create_table(
        TableName=TABLE, BillingMode="PAY_PER_REQUEST", KeySchema=[*key, {"AttributeName": "part", "KeyType": "RANGE"}],
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("id", "part", "day", "owner")],
        LocalSecondaryIndexes=[index("byDay", [*key, {"AttributeName": "day", "KeyType": "RANGE"}])],
        GlobalSecondaryIndexes=[index("byOwner", [{"AttributeName": "owner", "KeyType": "HASH"}])],
    )
    lines, chance = folder / "items.jsonl", random.Random(1)
    with lines.open("w") as file:
        for number in range(items):
            item = {"id": f"{number // 4:09}", "part": str(number % 4), "day": f"{number % 365:03}", "owner": f"{number % 9973:04}"}
            file.write(json.dumps(item | {"text": chance.randbytes((ITEM_BYTES - 36) // 2).hex()}) + "\n")
    subprocess.run([BINARY, "import", lines, "--table", TABLE, "--endpoint", cluster.endpoint(1)], check=True)
    lines.unlink()
    client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    wait(lambda: is_archived(folder / "archive"), "the archive has the table")


def index(name, keys):
    return {"IndexName": name, "KeySchema": keys, "Projection": {"ProjectionType": "KEYS_ONLY"}}


def is_archived(archive):
    progress = [json.loads(path.read_text()) for path in archive.glob("tables/*/*/progress.json")]
    return any(0 < one["Earliest"] <= one["Time"] for one in progress)


def wait(condition, what):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit(f"not within {TIMEOUT_S} s: {what}")
        time.sleep(0.5)


def restore(cluster, archive, megabytes):
    idle = max(map(cluster.rss_bytes, cluster.numbers))
    begun, peak = time.monotonic(), idle
    command = subprocess.Popen([BINARY, "restore", "--from", archive, "--all", "--endpoint", cluster.endpoint(1)])
    while (ended := os.wait4(command.pid, os.WNOHANG))[0] == 0:
        peak = max(peak, *map(cluster.rss_bytes, cluster.numbers))
        time.sleep(0.1)
    seconds = time.monotonic() - begun
    command.returncode = os.waitstatus_to_exitcode(ended[1])
    if command.returncode:
        raise SystemExit(f"stator restore exits with {command.returncode}")
    print(f"{megabytes:,} MB restored in {seconds:.1f} s: {megabytes / seconds:.1f} MB/s; peak memory of the command "
          f"{ended[2].ru_maxrss / 1024:.0f} MiB, of a node {peak / 2**20:.0f} MiB ({idle / 2**20:.0f} MiB before)")


def digests(cluster, items):
    """Of the table and of each index. A global index may still be catching up."""
    found = {}

    def complete(name):
        found[name] = digest(cluster.endpoint(1), {"IndexName": name})
        return found[name][0] >= items

    found[TABLE] = digest(cluster.endpoint(1), {"ConsistentRead": True})
    if found[TABLE][0] != items:
        raise SystemExit(f"the table has {found[TABLE][0]:,} of {items:,} items")
    for name in INDEXES:
        wait(lambda name=name: complete(name), f"index {name} has all items")
    return found


def digest(endpoint, members):
    """The number of items, and a sum of their hashes that does not depend on their order. boto3 would take minutes."""
    count, total, request = 0, 0, {"TableName": TABLE, **members}
    headers = {
        "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "DynamoDB_20120810.Scan",
        "Authorization": "AWS4-HMAC-SHA256 Credential=bench/20260101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0",
    }
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    while True:
        with opener.open(urllib.request.Request(endpoint, json.dumps(request).encode(), headers)) as answer:
            page = json.load(answer)
        count += len(page["Items"])
        for item in page["Items"]:
            total += int.from_bytes(hashlib.sha256(json.dumps(item, sort_keys=True).encode()).digest(), "big")
        if "LastEvaluatedKey" not in page:
            return count, total
        request["ExclusiveStartKey"] = page["LastEvaluatedKey"]


if __name__ == "__main__":
    sys.exit(main())
