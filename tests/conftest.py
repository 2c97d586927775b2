"""Fixtures of all Python tests: one in-memory server a run, watched between tests, its log shown where a test fails."""

import os

import pytest

from harness import object_store as stores
from harness import tables
from harness.cluster import Cluster
from harness.owned import ended_after
from harness.server import LONG_TIMEOUT, Server, ServerDied

# Tests that bound a server's memory count on the buffers that this gives.
os.environ.setdefault("STATOR_MEMORY", "1GB")


def pytest_addoption(parser):
    parser.addoption("--long", action="store_true", help="the fault tests at their full length, and the oracle")
    parser.addoption("--quick", action="store_true", help="lint only the files that have changed")
    parser.addoption("--slow-clients", action="store_true", help="clients in languages whose toolchains take minutes, too")
    parser.addoption("--any-memory", action="store_true", help="do not measure memory: for a sanitized server")


@pytest.fixture(scope="session")
def long_run(request):
    return request.config.getoption("--long")


@pytest.fixture
def progress(request):
    """Says a line at once, captured or not: for tests that take their time."""
    capture = request.config.pluginmanager.getplugin("capturemanager")

    def say(text):
        with capture.global_and_fixture_disabled():
            print(f"\n  {text}", end="", flush=True)

    return say


@pytest.fixture(scope="session")
def shared_server():
    server = Server(env=os.environ | LONG_TIMEOUT)
    server.start()
    yield server
    if server.alive() and server.stop() != 0:
        raise ServerDied(f"the server's exit after SIGTERM was not 0\n{server.log_tail()}")


@pytest.fixture
def server(request, shared_server):
    """The run's server. A test during which it dies fails, and the next one gets a new process."""
    if not shared_server.alive():
        shared_server.start()
    request.node.stator_servers = [shared_server]
    yield shared_server
    shared_server.check()


@pytest.fixture
def own_server(request, tmp_path):
    """Starts servers of the test's own: own_server(data_dir=..., args=...); all are gone after the test."""
    with ended_after(request) as started:

        def start(**options):
            one = Server(**options)
            started.append(one)
            one.start()
            return one

        yield start


@pytest.fixture(scope="session")
def shared_cluster(tmp_path_factory):
    """One cluster of three a run, for tests that leave it as it was."""
    cluster = Cluster(tmp_path_factory.mktemp("cluster") / "data", env=os.environ | LONG_TIMEOUT)
    try:
        cluster.start()
        yield cluster
        cluster.stop()
    finally:
        cluster.end()


@pytest.fixture
def cluster(request, shared_cluster):
    """The run's cluster, whole before the test and alive after it."""
    request.node.stator_servers = [shared_cluster]
    shared_cluster.wait_until_whole()
    yield shared_cluster
    shared_cluster.check()


@pytest.fixture
def own_cluster(request, tmp_path):
    """Makes clusters of the test's own, in tmp_path: own_cluster(nodes=..., args=...), started unless start=False."""
    with ended_after(request) as made:

        def make(name="data", start=True, **options):
            one = Cluster(tmp_path / name, **options)
            made.append(one)
            if start:
                one.start()
            return one

        yield make


# Drills measure outages, so tests/run gives them a quiet machine.
DRILLS = ("test_drill_*.py", "test_cluster_failover.py", "test_idle_partitions.py")
# tests/run repeats the client tests on servers that do not bypass their actors. These files test what lies around the server, such as
# commands, settings and the console, so they run once. A new file runs twice.
ONE_PATH = (
    "test_cluster_init.py", "test_cluster_launcher.py", "test_cluster_prometheus.py", "test_cluster_settings.py", "test_command_line.py",
    "test_console.py", "test_demo.py", "test_import.py", "test_secure_defaults.py", "test_sizing.py", "test_sql.py",
    "test_consumer_positions.py", "test_round_trips.py", "test_audit_log.py", "test_requirements.py", "test_init_projects.py",
    "test_health.py", "test_console_views.py", "test_console_work.py", "test_server_conflicts.py", "test_server_search.py",
    "test_reset_target.py",
)
# The path of a request, for tests/run --quick.
QUICK = (
    "test_batch.py", "test_capacity.py", "test_cluster_requests.py", "test_concurrency.py", "test_conditions.py", "test_index_reads.py",
    "test_items.py", "test_legacy.py", "test_query.py", "test_scan.py", "test_statements.py", "test_streams.py", "test_tables.py",
    "test_transactions.py", "test_updates.py", "test_wire.py",
)
MARKS = {"drill": DRILLS, "one_path": ONE_PATH, "quick": QUICK}


@pytest.hookimpl(tryfirst=True)  # before xdist and -m read the marks
def pytest_collection_modifyitems(config, items):
    leave_out_object_store(config, items)
    for item in items:
        for mark, patterns in MARKS.items():
            if any(item.path.match(pattern) for pattern in patterns):
                item.add_marker(mark)
        # The tests of a file share fixtures, so they go to one worker. Packages share apt's cache and the build folder too.
        folder = item.path.parent.name
        if folder not in ("manual", "mutants", "tidy"):
            item.add_marker(pytest.mark.xdist_group(folder if folder == "packages" else item.path.stem))


def leave_out_object_store(config, items):
    """Where no program can fetch the object store, its tests are left out: folders stand for buckets in the others."""
    if stores.can_be_fetched():
        return
    left_out = [
        item for item in items
        if "object_store" in item.fixturenames or "bucket" in (item.callspec.params.values() if hasattr(item, "callspec") else ())
    ]
    config.hook.pytest_deselected(items=left_out)
    items[:] = [item for item in items if item not in left_out]


@pytest.fixture(scope="session")
def object_store(tmp_path_factory):
    """One that speaks S3, for the whole run; each test makes its own buckets."""
    why_not = stores.why_not()
    if why_not:
        pytest.skip(why_not)
    one = stores.ObjectStore(tmp_path_factory.mktemp("object-store"))
    one.start()
    yield one
    one.end()


@pytest.fixture
def client(server):
    return server.client()


@pytest.fixture
def table(client):
    """A table with partition key pk (S)."""
    with tables.temporary(client) as name:
        yield name


@pytest.fixture
def sorted_table(client):
    """A table with partition key pk (S) and sort key sk (S)."""
    with tables.temporary(client, sort_key=True) as name:
        yield name


@pytest.fixture
def numbered_table(client):
    """A table with partition key pk (S) and sort key sk (N)."""
    with tables.temporary(client, sort_key=True, sort_type="N") as name:
        yield name


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if report.failed:
        for server in getattr(item, "stator_servers", []):
            report.sections.append(("server", server.log_tail()))
