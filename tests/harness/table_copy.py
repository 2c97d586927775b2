"""Runs `stator copy`, and changes a table meanwhile."""

import contextlib
import itertools
import json
import os
import random
import subprocess
import threading
import time

from harness import tables
from harness.server import BINARY, Server
from harness.service_proxy import ServiceProxy
from harness.waiting import DEADLINE_S, wait_until

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}


def numbered(count, version=0):
    return [{"pk": {"S": f"k{number}"}, "v": {"N": str(version)}} for number in range(count)]


def contents(client, table):
    return {item["pk"]["S"]: item for item in tables.scan_all(client, table, ConsistentRead=True)}


class TableCopy:
    """One process at a time, which has `folder` as its current and its home folder. `source` and `target` are URLs."""

    def __init__(self, folder, table, source, target):
        self.folder, self.table, self.source, self.target = folder, table, source, target
        self.state_file = folder / "stator-copy.json"
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | {"HOME": str(folder)}
        self.environment["STATOR_TEST_SHARD_PAUSE_MS"] = "1"  # some tests need hundreds of empty pages
        self.process = None

    def start(self, *words):
        command = [BINARY, "copy", self.table, *map(str, words), "--from", self.source, "--to", self.target]
        with open(self.folder / "copy.log", "wb") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=log, stderr=subprocess.STDOUT)

    def output(self):
        return (self.folder / "copy.log").read_text()

    def finish(self, code=0):
        assert self.process.wait(DEADLINE_S) == code, self.output()
        return self.output()

    def run(self, *words, code=0):
        self.start(*words)
        return self.finish(code)

    def stop(self, code=0):
        self.process.terminate()
        return self.finish(code)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def saved(self, field):
        """A number of the state file; 0 before the first is written."""
        text = self.state_file.read_text() if self.state_file.exists() else ""
        return sum(table[field] for table in json.loads(text)["tables"]) if text else 0

    def wait_for(self, condition):
        wait_until(lambda: self.process.poll() is not None or condition(), self.output)
        assert self.process.poll() is None, self.output()

    def catch_up(self):
        """Waits until the lag says that the target has all changes up to now."""
        now_ms = time.time() * 1000
        self.wait_for(lambda: " lag " in self.output() and self.saved("current_at_ms") > now_ms)


class Copy(TableCopy):
    """Of a new table with 60 items. `old` and `new` are clients of the source and the target."""

    def __init__(self, request, folder, source, target):
        self.old, self.new = source.client(), target.client()
        super().__init__(folder, tables.create(self.old, StreamSpecification=STREAM), source.endpoint, target.endpoint)
        self._request, self._servers = request, {"source": source, "target": target}
        request.addfinalizer(self.kill)
        self.put(numbered(60))

    def proxy(self, side, **options):
        """Sends the command's requests for that side through a new proxy."""
        proxy = ServiceProxy(self._servers[side], **options)
        self._request.addfinalizer(proxy.end)
        setattr(self, side, proxy.endpoint)
        return proxy

    def put(self, items):
        tables.put_many(self.old, self.table, items)

    def delete(self, key):
        self.old.delete_item(TableName=self.table, Key={"pk": {"S": key}})

    def set_stream(self, view):
        self.old.update_table(TableName=self.table, StreamSpecification={"StreamEnabled": False})
        if view:
            self.old.update_table(TableName=self.table, StreamSpecification=STREAM | {"StreamViewType": view})

    def drop(self, client):
        client.delete_table(TableName=self.table)
        wait_until(lambda: self.table not in client.list_tables()["TableNames"], "the table is gone")

    def follow(self, *words):
        self.start("--follow", *words)
        self.wait_for(lambda: "items copied" in self.output())

    def is_equal(self):
        return contents(self.new, self.table) == contents(self.old, self.table)


def server_pair():
    """The body of a fixture that yields a source and a target."""
    pair = [Server(args=["--partitions-per-table", "1"]) for _ in range(2)]
    with contextlib.ExitStack() as stack:
        for one in pair:
            stack.callback(one.end)
            one.start()
        yield pair


@contextlib.contextmanager
def changing(client, table, keys):
    """Puts, updates and deletes items meanwhile. The keys move on, so that a later change does not hide a lost one."""
    stop, draw = threading.Event(), random.Random(75)

    def change():
        for turn in itertools.count():
            if stop.wait(0.01):
                return
            key, value = {"pk": {"S": f"k{(turn // 3 + draw.randrange(5)) % keys}"}}, {"N": str(turn)}
            kind = draw.randrange(3)
            if kind == 0:
                client.put_item(TableName=table, Item=key | {"v": value})
            elif kind == 1:
                client.update_item(TableName=table, Key=key, UpdateExpression="ADD n :n", ExpressionAttributeValues={":n": value})
            else:
                client.delete_item(TableName=table, Key=key)

    thread = threading.Thread(target=change, daemon=True)
    thread.start()
    try:
        yield
        assert thread.is_alive(), "a change has failed"
    finally:
        stop.set()
        thread.join()


def copy_through_faults(folder, cluster, source, target):
    """Each side is a pair of URLs and a client, and one of them is `cluster`. Kills the command twice and a node once."""
    (source_urls, reader), (target_urls, writer) = source, target
    table, items = tables.create(reader, StreamSpecification=STREAM), 1500
    tables.put_many(reader, table, [item | {"fill": {"S": "x" * 500}} for item in numbered(items)])
    copy = TableCopy(folder, table, source_urls, target_urls)

    def await_changes():
        before = copy.saved("changes")
        copy.wait_for(lambda: copy.saved("changes") > before)

    try:
        with changing(reader, table, items):
            copy.start("--follow", "--read-capacity", 2)
            copy.wait_for(lambda: copy.saved("items"))
            copy.kill()
            assert copy.saved("items") < items / 2
            cluster.run("split", table, "--partitions", 2)
            copy.start("--follow")
            await_changes()
            cluster.run("split", table, "--partitions", 4)
            cluster.kill(1)  # the first of the URLs
            await_changes()
            copy.kill()
            copy.start("--follow")
            cluster.restart(1)
            await_changes()
        copy.catch_up()
        assert "resuming" in copy.stop()
        assert contents(writer, table) == contents(reader, table)
        assert "no differences" in copy.run("--verify")
    finally:
        copy.kill()
