"""What loads rows, on three processes, beside another build: a restore, a new global index, and the restore of a lost cluster.

    deploy/python bench/loading.py OTHER/stator                   1 GB in items of 1 KB; needs some 20 GB of disk under --folder
    deploy/python bench/loading.py OTHER/stator --megabytes 100   a quick look

The other build writes the archive. Then the builds take turns, each with new clusters. The restore leaves out the backup's indexes,
the new index projects all attributes, and the lost cluster has a local and a global index of keys.
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import contextlib
import os
import pathlib
import resource
import shutil
import statistics
import subprocess
import tempfile
import time

import lost_cluster
from comparison import in_turns
from harness.cluster import Cluster, cpu_seconds
from harness.server import BINARY

POLL_S = 0.05
JOBS = ("restore", "index", "lost")


@contextlib.contextmanager
def new_cluster(folder, binary, options):
    env = dict(os.environ, STATOR_ARCHIVE=str(options.archive), **({"STATOR_MEMORY": options.memory} if options.memory else {}))
    cluster = Cluster(folder / "cluster", binary=binary, env=env)
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.end()
        shutil.rmtree(cluster.data_dir, ignore_errors=True)


def processor_seconds(pids):
    """Of the nodes, and of the commands that have ended."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return sum(map(cpu_seconds, pids)) + children.ru_utime + children.ru_stime


def measure(cluster, begin, options):
    """`begin` starts a job, and returns a function that says whether it has ended."""
    pids = [cluster.node(number)["pid"] for number in cluster.numbers]
    begun, used, peak = time.monotonic(), processor_seconds(pids), 0
    has_ended = begin()
    while not has_ended():
        if time.monotonic() > begun + lost_cluster.TIMEOUT_S:
            raise SystemExit(f"a job has not ended within {lost_cluster.TIMEOUT_S} s")
        peak = max(peak, *map(cluster.rss_bytes, cluster.numbers))
        time.sleep(POLL_S)
    micros = (processor_seconds(pids) - used) * 1e6 / options.items
    return {"MB/s": options.megabytes / (time.monotonic() - begun), "us an item": micros, "MiB a node": peak / 2**20}


def begin_restore(client, table):
    arn = client.list_backups()["BackupSummaries"][0]["BackupArn"]
    client.restore_table_from_backup(TargetTableName=table, BackupArn=arn, LocalSecondaryIndexOverride=[], GlobalSecondaryIndexOverride=[])
    return lambda: client.describe_table(TableName=table)["Table"]["TableStatus"] == "ACTIVE"


def begin_index(client, name):
    index = {"IndexName": name, "KeySchema": [{"AttributeName": "owner", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    owner = [{"AttributeName": "owner", "AttributeType": "S"}]
    client.update_table(TableName="Restored", AttributeDefinitions=owner, GlobalSecondaryIndexUpdates=[{"Create": index}])
    return lambda: client.describe_table(TableName="Restored")["Table"]["GlobalSecondaryIndexes"][-1]["IndexStatus"] == "ACTIVE"


def begin_lost(cluster, options):
    words = ["restore", "--from", options.archive, "--all", "--endpoint", cluster.endpoint(1)]
    command = subprocess.Popen([cluster.binary, *words], stderr=subprocess.DEVNULL)

    def has_ended():
        if command.poll():
            raise SystemExit(f"stator restore exits with {command.returncode}")
        return command.returncode == 0

    return has_ended


def run_jobs(folder, binary, options):
    results = {}
    if "restore" in options.jobs or "index" in options.jobs:
        with new_cluster(folder, binary, options) as cluster:
            client = cluster.client()
            lost_cluster.wait(lambda: client.list_backups()["BackupSummaries"], "the backup is listed")
            results["restore"] = measure(cluster, lambda: begin_restore(client, "Restored"), options)
            if "index" in options.jobs:
                results["index"] = measure(cluster, lambda: begin_index(client, "first"), options)
    if "lost" in options.jobs:
        with new_cluster(folder, binary, options) as cluster:
            results["lost"] = measure(cluster, lambda: begin_lost(cluster, options), options)
            if lost_cluster.digest(cluster, {"IndexName": "byOwner"})[0] != options.items:
                raise SystemExit("the restored index lacks items")
    return results


def report(rounds):
    for job, first in rounds["this"][0].items():
        middle = {name: {unit: statistics.median(one[job][unit] for one in rounds[name]) for unit in first} for name in rounds}
        for name, figures in middle.items():
            print(f"{job:<12} {name:<9}" + ", ".join(f"{value:.1f} {unit}" for unit, value in figures.items()))
        print(f"{job:<12} {middle['this']['MB/s'] / middle['baseline']['MB/s']:.2f} times the rate, "
              f"{middle['baseline']['us an item'] / middle['this']['us an item']:.2f} times the items in the same processor time")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("baseline", type=pathlib.Path, help="the other build of stator")
    parser.add_argument("--megabytes", type=int, default=1000, help="size of the table (default: 1000)")
    parser.add_argument("--jobs", nargs="+", choices=JOBS, default=JOBS, help="what to measure (default: all)")
    parser.add_argument("--rounds", type=int, default=1, help="rounds of each build (default: 1)")
    parser.add_argument("--memory", help="--memory of each node (default: a third of the machine's)")
    parser.add_argument("--folder", help="where the clusters lie (default: $TMPDIR)")
    parser.add_argument("--keep", type=pathlib.Path, help="a folder that keeps the archive for the next run of the same size")
    options = parser.parse_args()
    options.items = options.megabytes * 1_000_000 // lost_cluster.ITEM_BYTES
    binaries = {"baseline": options.baseline.resolve(), "this": BINARY}
    with tempfile.TemporaryDirectory(prefix="stator-loading-", dir=options.folder) as name:
        folder = pathlib.Path(name)
        options.archive = (options.keep or folder).resolve() / "archive"
        if not options.archive.exists():
            lost_cluster.lose_cluster(options.archive.parent, options.items, 1, binaries["baseline"])
        rounds = {name: [] for name in binaries}
        for _, name in in_turns.turns(binaries, options.rounds):
            rounds[name].append(run_jobs(folder, binaries[name], options))
    report(rounds)


if __name__ == "__main__":
    main()
