"""A job stays on its node when its table's leadership moves, and is taken over when that node dies or is decommissioned. The object
store withholds a response, so the job is in progress for as long as the test needs."""

import contextlib
import re
import threading
import types

import pytest
from harness import raw_http, tables
from harness.job_kinds import Jobs
from harness.mock_aws import MockAws
from harness.waiting import wait_until

ITEMS = [{"pk": {"S": str(number)}} for number in range(10)]
# The kind in /jobs, the table whose leader starts the job, and the requests that are withheld.
KINDS = {
    "restore": ("restore", "target", r"GET archive/.*\.zst"),
    "import_table": ("import", "target", "GET files/in/a"),
    "backup": ("backup", "source", r"PUT archive/.*\.zst"),
    "export": ("export", "source", r"GET archive/.*\.zst"),
}
CASES = [("restore", "stays"), ("export", "stays")]
LONG_CASES = [("import_table", "stays"), ("backup", "stays"), ("restore", "dies"), ("restore", "leaves")]
REPEATED_WORK = "was interrupted, and|was backed up|was exported"


def jobs_of(cluster, node, kind):
    listed = raw_http.request(cluster.node(node)["admin_port"], "GET", "/jobs", None, {}).json()["jobs"]
    return [job for job in listed if job["kind"] == kind]


def wait_until_drained(cluster, nodes):
    def as_node_1_sees_it():
        listed = raw_http.request(cluster.node(1)["admin_port"], "GET", "/cluster", None, {}).json()["nodes"]
        return {node["id"] for node in listed if "drained" in node["impairments"]}

    wait_until(lambda: as_node_1_sees_it() == nodes, f"only {nodes} are drained")


def wait_for_plans(cluster, node):
    before = jobs_of(cluster, node, "backup_plan")[0]["steps"]
    wait_until(lambda: jobs_of(cluster, node, "backup_plan")[0]["steps"] >= before + 5, f"node {node} has planned its jobs")


@contextlib.contextmanager
def withholding(aws, pattern):
    reached, released = threading.Event(), threading.Event()

    def withhold(method, name):
        if re.fullmatch(pattern, f"{method} {name}"):
            reached.set()
            released.wait()

    aws.refuse = withhold
    try:
        yield reached
    finally:
        released.set()


@pytest.fixture
def aws():
    with contextlib.closing(MockAws()) as mock:
        yield mock


@pytest.mark.parametrize(("name", "fate"), CASES + [pytest.param(*case, marks=pytest.mark.long) for case in LONG_CASES])
def test_a_job_keeps_its_node_while_that_is_healthy(aws, own_cluster, tmp_path, name, fate):
    kind, table, pattern = KINDS[name]
    settings = {"STATOR_ARCHIVE": "s3://archive/a", "STATOR_S3_ENDPOINT": aws.endpoint, "STATOR_ARCHIVE_INTERVAL": "1"}
    cluster = own_cluster(env=aws.environment(tmp_path) | settings | {"AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"})
    for node in (2, 3):  # so that no leadership moves by itself
        cluster.run("drain", node)
    wait_until_drained(cluster, {2, 3})
    gateway = types.SimpleNamespace(client=cluster.client, port=cluster.node(1)["port"])
    next(job := getattr(Jobs(gateway, ITEMS, lambda text: aws.objects.update({"files/in/a": text})), name)())

    with withholding(aws, pattern) as reached:
        state = next(job)
        wait_until(reached.is_set, "the job is in progress")
        runners = wait_until(lambda: [node for node in cluster.numbers if jobs_of(cluster, node, kind)], "a node lists the job")
        runner, leader = runners[0], min({2, 3} - set(runners))
        wait_for_plans(cluster, runner)
        logged = len(cluster.log_path(leader).read_text())
        cluster.run("undrain", leader)
        wait_until_drained(cluster, {2, 3} - {leader})
        cluster.run("drain", 1)
        wait_until(lambda: cluster.leader_of(table) == leader, "the leadership has moved")
        wait_for_plans(cluster, leader)
        assert not jobs_of(cluster, leader, kind)
        gateway.port = cluster.node(leader)["port"]
        if fate == "dies":
            cluster.kill(runner)
        elif fate == "leaves":
            cluster.add()
            cluster.decommission(runner)

    wait_until(lambda: state().phase == "done", state)
    if fate == "stays":
        assert not re.findall(REPEATED_WORK, cluster.log_path(leader).read_text()[logged:])
    if table == "target":
        stored = tables.scan_all(cluster.client(leader, attempts=8), table, ConsistentRead=True)
        assert sorted(stored, key=lambda item: item["pk"]["S"]) == ITEMS
