"""A lost cluster comes back: three nodes fill a table, all their data folders are deleted, and one command restores it.

    deploy/python bench/lost_cluster.py                  1 GB; needs some 12 GB of disk under --folder
    deploy/python bench/lost_cluster.py --megabytes 50   a quick look
    deploy/python bench/lost_cluster.py --lost-nodes 1   the same restore into three nodes, from a cluster that is quicker to fill

Exits with 1 unless the table and both of its indexes are equal to what was written. The aim is 50 MB/s, in memory that does not
grow with the table: compare two sizes.
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import concurrent.futures
import contextlib
import hashlib
import http.client
import itertools
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from comparison import shared
from harness.cluster import Cluster, cpu_seconds
from harness.server import BINARY

TABLE = "Large"
ITEM_BYTES = 1000
INDEXES = ("byDay", "byOwner")
PARTS = 4  # items with one partition key
WRITERS = 32
TIMEOUT_S = 1800


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--megabytes", type=int, default=1000, help="size of the table (default: 1000)")
    parser.add_argument("--folder", help="where the clusters and the archive lie (default: $TMPDIR)")
    parser.add_argument("--lost-nodes", type=int, default=3, help="nodes of the cluster that is lost (default: 3)")
    options = parser.parse_args()
    items = options.megabytes * 1_000_000 // ITEM_BYTES
    with tempfile.TemporaryDirectory(prefix="stator-lost-", dir=options.folder) as name:
        folder = pathlib.Path(name)
        before = lose_cluster(folder, items, options.lost_nodes)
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


def lose_cluster(folder, items, nodes, binary=BINARY):
    """Leaves only `folder`/archive, with the table's history and a backup. Returns the digests."""
    lost = Cluster(folder / "lost", nodes=nodes, binary=binary, env=dict(os.environ, STATOR_ARCHIVE=str(folder / "archive")))
    try:
        lost.start()
        written = fill(lost, folder, items)
        subprocess.run([binary, "backup", "create", TABLE, "--endpoint", lost.endpoint(1)], check=True, capture_output=True)
    finally:
        lost.end()
    shutil.rmtree(lost.data_dir)
    return written


def fill(cluster, folder, items):
    """Writes the items, adds the global index and turns on recovery, until the archive has it all. Returns the digests."""
    client = cluster.client()
    key = [{"AttributeName": "id", "KeyType": "HASH"}]
    client.create_table(
        TableName=TABLE, BillingMode="PAY_PER_REQUEST", KeySchema=[*key, {"AttributeName": "part", "KeyType": "RANGE"}],
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": "S"} for name in ("id", "part", "day")],
        LocalSecondaryIndexes=[index("byDay", [*key, {"AttributeName": "day", "KeyType": "RANGE"}])],
    )
    totals = dict.fromkeys((TABLE, *INDEXES), 0)
    bodies, lock = batches(items, totals), threading.Lock()

    def write():
        with contextlib.closing(connect(cluster)) as connection:
            while True:
                with lock:
                    body = next(bodies, None)
                if body is None:
                    return
                wait(lambda body=body: is_written(*call(connection, "BatchWriteItem", body)), "a batch is written")

    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        for writer in [pool.submit(write) for _ in range(WRITERS)]:
            writer.result()
    client.update_table(
        TableName=TABLE, AttributeDefinitions=[{"AttributeName": "owner", "AttributeType": "S"}],
        GlobalSecondaryIndexUpdates=[{"Create": index("byOwner", [{"AttributeName": "owner", "KeyType": "HASH"}])}],
    )
    wait(
        lambda: client.describe_table(TableName=TABLE)["Table"]["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE",
        "the index is built",
    )
    client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    wait(lambda: is_archived(folder / "archive"), "the archive has the table")
    return {part: (items, total) for part, total in totals.items()}


def batches(items, totals):
    """Bodies of BatchWriteItem, in the table's order, which is the cheapest to write. Adds the items' hashes to `totals`."""
    chance = random.Random(1)
    ids = sorted(range(items // PARTS), key=lambda number: hashlib.md5(b"Outliers%09d" % number).digest())
    numbers = (first * PARTS + part for first in ids for part in range(PARTS))
    while batch := list(itertools.islice(numbers, 25)):
        puts = []
        for number in batch:
            key = (("id", f"{number // PARTS:09}"), ("part", str(number % PARTS)))
            day, owner = ("day", f"{number % 365:03}"), ("owner", f"{number % 9973:04}")
            item = (*key, day, owner, ("text", chance.randbytes((ITEM_BYTES - 36) // 2).hex()))
            for part, attributes in ((TABLE, item), ("byDay", (*key, day)), ("byOwner", (*key, owner))):
                totals[part] += hash(frozenset(attributes))
            puts.append('{"PutRequest":{"Item":{' + ",".join(f'"{name}":{{"S":"{text}"}}' for name, text in item) + "}}}")
        yield f'{{"RequestItems":{{"{TABLE}":[{",".join(puts)}]}}}}'


def is_written(status, answer):
    if 400 <= status < 500 and "Throughput" not in answer["__type"]:
        raise SystemExit(f"BatchWriteItem: {answer}")
    return status == 200 and not answer.get("UnprocessedItems")


def connect(cluster):
    return http.client.HTTPConnection(*cluster.addresses()[0])


def call(connection, operation, body):
    """The status and the answer. boto3 would take minutes."""
    connection.request("POST", "/", body.encode(), shared.headers_for(operation))
    answer = connection.getresponse()
    return answer.status, json.load(answer)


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
    processor = sum(cpu_seconds(cluster.node(number)["pid"]) for number in cluster.numbers)
    print(f"processor time: {processor:.1f} s in the nodes, {ended[2].ru_utime + ended[2].ru_stime:.1f} s in the command")


def digests(cluster, items):
    """Of the table and of each index. A global index may still be catching up."""
    found = {}

    def complete(name):
        found[name] = digest(cluster, {"IndexName": name})
        return found[name][0] >= items

    found[TABLE] = digest(cluster, {"ConsistentRead": True})
    if found[TABLE][0] != items:
        raise SystemExit(f"the table has {found[TABLE][0]:,} of {items:,} items")
    for name in INDEXES:
        wait(lambda name=name: complete(name), f"index {name} has all items")
    return found


def digest(cluster, members):
    """The number of items, and a sum of their hashes that does not depend on their order."""
    count, total, request = 0, 0, {"TableName": TABLE, **members}
    with contextlib.closing(connect(cluster)) as connection:
        while True:
            status, page = call(connection, "Scan", json.dumps(request))
            if status != 200:
                raise SystemExit(f"Scan: {page}")
            count += len(page["Items"])
            total += sum(hash(frozenset([(name, value["S"]) for name, value in item.items()])) for item in page["Items"])
            if "LastEvaluatedKey" not in page:
                return count, total
            request["ExclusiveStartKey"] = page["LastEvaluatedKey"]


if __name__ == "__main__":
    sys.exit(main())
