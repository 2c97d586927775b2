"""Programs that follow a stream and print each record as a line of JSON, against a cluster that is disturbed meanwhile."""

import json
import subprocess
import threading
import time

from harness import tables
from harness.cluster import partitions
from harness.stream_writers import BOTH, Writers
from harness.waiting import wait_until


class StreamProgram:
    """A process whose standard output is records."""

    def __init__(self, command, log, **options):
        self.records = []
        with open(log, "wb") as errors:
            self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, **options)
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def _read(self):
        for line in self.process.stdout:
            self.records.append(json.loads(line))

    def end(self):
        self.process.kill()
        self.process.wait()
        self._thread.join()
        self.process.stdout.close()


def follow_through_faults(cluster, start):
    """Its records make the table, after a split and a failover. `start(table, arn)`: the program, begun. Returns its records."""
    client = cluster.client()
    table = tables.create(client, StreamSpecification=BOTH)
    arn = client.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    program = start(table, arn)
    try:
        writers = Writers(cluster, table, seed=5).start()
        wait_until(lambda: program.records, "the program has begun to read")
        cluster.run("split", table)
        # Not the node that a program with one endpoint knows.
        leader = next((one["leader"] for one in partitions(cluster.wait_until_whole(), table) if one["leader"] != 1), 2)
        cluster.kill(leader)
        time.sleep(1)
        cluster.restart(leader)
        writers.stop()
        cluster.wait_until_whole()

        def records():
            assert program.process.poll() is None, "the program has ended"
            return list(program.records)

        writers.wait_until_rebuilt_by(records, "the program has all changes")
        return records()
    finally:
        program.end()
