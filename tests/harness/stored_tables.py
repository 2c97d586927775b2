"""Whatever the tests store, restores: a pytest plugin that gives the tables of client tests to harness/round_trip.py.

A table is checked before a client of the harness deletes it, and otherwise when its test has passed. So a new test joins without
an edit. With --long all tests take part, and otherwise a sample that STATOR_SEED decides. The mark `no_round_trip` exempts a test
that the backup would disturb.
"""

import collections
import functools
import hashlib
import json
import math
import os
import pathlib
import shlex
import time
import urllib.parse

import pytest

from harness import raw_http, round_trip, server
from harness.cluster import Cluster, process_runs
from harness.seeds import chosen_seed

ONE_TEST_IN = 30
SAMPLED_TABLES_MAX = 2  # of one test
SAMPLED_ITEMS_MAX = 2000  # of one table
OUTCOMES = "round trips"  # the name of a report's property
_verified: set[str] = set()  # digests of contents: most tests' tables are like others


def flag(args, name):
    words = [str(word) for word in args]
    return words[words.index(name) + 1] if name in words else None


def source_of(owner, port):
    """`owner` is a Server or a Cluster."""
    archive, key = flag(owner.args, "--archive"), flag(owner.args, "--master-key")
    folder = pathlib.Path(owner.data_dir) if owner.data_dir else None
    if isinstance(owner, Cluster):
        archive = owner.state().get("settings", {}).get("archive", archive)
    archive = pathlib.Path(archive) if archive else folder / "archive" if folder else owner.archive_folder
    if archive is None or ":" in str(archive) or flag(owner.args, "--s3-endpoint") or "STATOR_ARCHIVE" in (owner.env or {}):
        raise round_trip.Unchecked("its archive may not be a folder")
    if flag(owner.args, "--forward-regions") == "on" and flag(owner.args, "--region") not in (None, "us-east-1"):
        raise round_trip.Unchecked("it forwards the harness's requests to another region")
    if key is not None and key.startswith("env:"):
        key = f"command:echo {shlex.quote((owner.env or os.environ)[key.removeprefix('env:')])}"
    if key is None and folder is not None:
        key = next((f"file:{path}" for path in (folder / "master.key", folder / "node-1/master.key") if path.exists()), None)
    return round_trip.Source(functools.partial(raw_http.call, port), archive, key)


def ports_of(owner):
    """Those at which it serves plain HTTP now."""
    if not isinstance(owner, Cluster):
        joined = flag(owner.args, "--join") or flag(owner.args, "--link-port")
        return [owner.port] if owner.alive() and not owner.ca and not joined else []
    nodes = owner.state()["nodes"] if (owner.data_dir / "cluster.json").exists() else []
    return [node["port"] for node in nodes] if all(process_runs(node["pid"]) for node in nodes) and not owner.down else []


class Watch:
    """The tables of one test."""

    def __init__(self, tables_max=math.inf, items_max=math.inf):
        self.tables_max, self.items_max = tables_max, items_max
        self.begun = time.time()
        self.seen = set()
        self.outcomes = collections.Counter()

    def before_delete(self, endpoint, name):
        port = urllib.parse.urlsplit(endpoint).port
        for owner in list(server.WATCHED):
            if port in ports_of(owner):
                self.check(owner, port, name, 0)

    def check_new_tables(self):
        for owner in list(server.WATCHED):
            for port in ports_of(owner)[:1]:
                try:
                    names = round_trip.table_names(functools.partial(raw_http.call, port, timeout=5))
                except (round_trip.Refused, OSError):
                    self.outcomes["not checked: the server refuses the harness"] += 1
                    continue
                for name in names:
                    self.check(owner, port, name, self.begun)

    def check(self, owner, port, name, created_since):
        answer = raw_http.call(port, "DescribeTable", {"TableName": name})
        table = answer.json().get("Table") if answer.status == 200 else None
        if not table or table["CreationDateTime"] < created_since or table["TableId"] in self.seen or len(self.seen) >= self.tables_max:
            return
        self.seen.add(table["TableId"])
        try:
            if table["ItemCount"] > self.items_max:
                raise round_trip.Unchecked("it is too large for a run without --long")
            self.outcomes[check_table(source_of(owner, port), table["TableName"])] += 1
        except round_trip.Unchecked as reason:
            self.outcomes[f"not checked: {reason}"] += 1


def check_table(source, name):
    """Returns the outcome's name."""
    trip = round_trip.RoundTrip(source, name)
    digest = hashlib.sha256(json.dumps([trip.expected.settings, trip.expected.items], sort_keys=True).encode()).hexdigest()
    if digest in _verified:
        return "equal to a restored one"
    trip.run()
    _verified.add(digest)
    return "restored"


def is_sampled(test):
    digest = hashlib.sha256(f"{chosen_seed()}/{test}".encode()).digest()
    return int.from_bytes(digest[:4]) % ONE_TEST_IN == 0


WATCH = pytest.StashKey[Watch]()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    whole = item.config.getoption("--long")
    joins = item.path.parent.name == "clients" and item.get_closest_marker("no_round_trip") is None
    if joins and (whole or is_sampled(f"{item.path.name}::{item.name}")):
        item.stash[WATCH] = Watch() if whole else Watch(SAMPLED_TABLES_MAX, SAMPLED_ITEMS_MAX)
        server.BEFORE_DELETE.append(item.stash[WATCH].before_delete)
    try:
        return (yield)
    finally:
        server.BEFORE_DELETE.clear()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    result = yield
    if WATCH in item.stash:
        item.stash[WATCH].check_new_tables()
    return result


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item):
    try:
        return (yield)
    finally:
        if WATCH in item.stash:
            item.user_properties.append((OUTCOMES, dict(item.stash[WATCH].outcomes)))


def pytest_terminal_summary(terminalreporter):
    total = collections.Counter()
    for reports in terminalreporter.stats.values():
        for report in reports:
            total.update(dict(getattr(report, "user_properties", ())).get(OUTCOMES, {}))
    if total:
        terminalreporter.write_line("tables: " + "; ".join(f"{count} {outcome}" for outcome, count in total.most_common()))
