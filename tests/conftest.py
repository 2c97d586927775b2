"""Fixtures of all Python tests: one in-memory server a file, watched between tests, its log shown where a test fails."""

import os
import random

import pytest

from harness import object_store as stores
from harness import tables, tiers
from harness.cluster import Cluster
from harness.forwarding_node import ForwardingNode
from harness.owned import ended_after
from harness.seeds import chosen_seed
from harness.server import Server, ServerDied

# Tests that bound a server's memory count on the buffers that this gives.
os.environ.setdefault("STATOR_MEMORY", "1GB")
# Servers have several threads of each kind, as in production, even on a machine with two cores.
os.environ.setdefault("STATOR_CORES", "8")
# On a busy machine a process may get a tenth of a core, so a large request can take longer than the usual 5 s.
os.environ.setdefault("STATOR_TEST_REQUEST_TIMEOUT", "30")


def pytest_addoption(parser):
    parser.addoption("--long", action="store_true", help="the fault tests at their full length, and the oracle")
    parser.addoption("--quick", action="store_true", help="lint only the files that have changed")
    parser.addoption("--forward", action="store_true", help="the shared server is a node of a cluster; use it with -m quick")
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


@pytest.fixture
def fault_seed(long_run, progress):
    """Only long runs draw a new seed, so that CI injects the same faults each time."""
    seed = chosen_seed(random.SystemRandom().randrange(2**32) if long_run else 1)
    progress(f"STATOR_SEED={seed} repeats the faults of this run")
    return seed


@pytest.fixture(scope="module")
def shared_server(request):
    """Each file gets a new server, because the files that ran before it on the same worker differ from run to run."""
    if request.config.getoption("--forward"):
        yield ForwardingNode(request.getfixturevalue("shared_cluster"))
        return
    server = Server()
    server.start()
    yield server
    if server.alive() and server.stop() != 0:
        raise ServerDied(f"the server's exit after SIGTERM was not 0\n{server.log_tail()}")


@pytest.fixture
def server(request, shared_server):
    """The file's server. A test during which it dies fails, and the next one gets a new process."""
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


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory):
    """One cluster of three a file, for tests that leave it as it was."""
    cluster = Cluster(tmp_path_factory.mktemp("cluster") / "data")
    try:
        cluster.start()
        yield cluster
        cluster.stop()
    finally:
        cluster.end()


@pytest.fixture
def cluster(request, shared_cluster):
    """The file's cluster, whole before the test and alive after it."""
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


@pytest.hookimpl(tryfirst=True)  # before xdist reads the marks
def pytest_collection_modifyitems(config, items):
    if not stores.can_be_fetched():
        tiers.deselect(config, items, needs_conda_forge)
    for item in items:
        # The tests of a file share fixtures, so they go to one worker. Packages share apt's cache and the build folder too.
        folder = item.path.parent.name
        if folder not in ("manual", "mutants", "tidy") and item.path.stem != "test_pairs":
            item.add_marker(pytest.mark.xdist_group(folder if folder == "packages" else item.path.stem))


def needs_conda_forge(item):
    """Such tests are left out where no program can fetch from it. Folders stand for buckets in the other tests."""
    parameters = item.callspec.params.values() if hasattr(item, "callspec") else ()
    return "object_store" in item.fixturenames or "actionlint" in item.fixturenames or "bucket" in parameters


@pytest.fixture(scope="module")
def object_store(tmp_path_factory):
    """One that speaks S3. It ends with the file, since it uses CPU time even while idle. Each test makes its own buckets."""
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
