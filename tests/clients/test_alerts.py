"""A real Prometheus on a real cluster: under load the dashboards have data and no alert fires; faults fire theirs.

The rules are the ones that the launcher writes, with a second for each minute."""

import concurrent.futures
import contextlib
import itertools
import json
import math
import re
import shutil
import subprocess
import threading

from harness import tables
from harness.prometheus import Prometheus, needs_prometheus
from harness.server import ROOT
from harness.waiting import wait_until
from harness.webhook import Webhook

pytestmark = needs_prometheus

TABLE = "orders"
STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
LONGEST_WAIT_S = 15  # of the rules' `for`


def hurried_configuration(cluster, folder):
    rules = (cluster.data_dir / "alerts.yml").read_text()
    # A range of one scrape interval is always empty if the rules are evaluated while the scrape is under way.
    rules = rules.replace("[1m]", "[4m]")
    rules = re.sub(r"(for: |\[|offset )(\d+)m\b", r"\1\2s", rules).replace("[1h]", "[1m]")
    (folder / "alerts.yml").write_text(re.sub(r" \* 60\b", "", rules))
    shutil.copy(cluster.data_dir / "targets.json", folder)
    configuration = (cluster.data_dir / "prometheus.yml").read_text().replace("scrape_timeout: 5s", "scrape_timeout: 1s")
    (folder / "prometheus.yml").write_text(configuration.replace("_interval: 5s", "_interval: 1s"))
    return folder / "prometheus.yml"


def create_trigger(cluster, name, hook, *options):
    command = [cluster.binary, "trigger", "create", TABLE, "--name", name, "--webhook", hook.url, *options]
    subprocess.run([*command, "--endpoint", cluster.endpoint(1)], check=True, capture_output=True, timeout=60)


@contextlib.contextmanager
def load(cluster):
    """Writes and reads through all nodes in turn."""
    stop = threading.Event()
    clients = [cluster.client(number, attempts=3) for number in cluster.numbers]

    def run():
        for number, client in enumerate(itertools.cycle(clients)):
            key = {"pk": {"S": str(number)}}
            client.put_item(TableName=TABLE, Item=key)
            client.get_item(TableName=TABLE, Key=key)
            if stop.wait(0.02):
                return

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            stop.set()
        running.result()


def documented_queries():
    """Those of the dashboards, with Grafana's variables filled in, and those of the manual."""
    values = {"$job": "stator", "$table": TABLE, "$__rate_interval": "1m"}
    for path in sorted((ROOT / "monitoring/dashboards").glob("*.json")):
        dashboard = json.loads(path.read_text())
        queries = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
        for variable in dashboard["templating"]["list"]:
            if variable["type"] == "query":
                series, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
                queries.append(f'count by ({label}) ({series}) unless count({series})')
        yield from (re.sub(r"\$\w+", lambda found: values[found[0]], query) for query in queries)
    for query in re.findall(r"^\| .*\? \| `(.*)` \|$", (ROOT / "docs/operate/monitoring.md").read_text(), re.MULTILINE):
        yield query.removesuffix(" > 0")


def queries_without_data(prometheus):
    return [query for query in documented_queries() if all(math.isnan(value) for _, value in prometheus.samples(query))]


def fired(prometheus):
    """{(alert, its node or group)} of all that has fired so far."""
    alerts = prometheus.samples('max_over_time(ALERTS{alertstate="firing"}[1h])')
    return {(labels["alertname"], labels.get("group") or labels.get("node")) for labels, _ in alerts}


def wait_for_alerts(prometheus, *alerts):
    prometheus.wait_until(lambda: set(alerts) - fired(prometheus), set(), "what has not fired")


def had_sync_above(prometheus, seconds):
    """Whether any node has counted one. `seconds` is the bound of a bucket."""
    syncs = "stator_log_fsync_duration_seconds"
    counts = prometheus.samples(f'max_over_time(({syncs}_count - ignoring (le) {syncs}_bucket{{le="{seconds}"}})[10m:1s])')
    assert counts, f"no bucket ends at {seconds}"
    return any(count > 0 for _, count in counts)


def check_healthy_cluster(prometheus, cluster):
    prometheus.wait_until(lambda: queries_without_data(prometheus), [], "the list of queries without data")
    prometheus.wait_for(f"count_over_time(up[1h]) > bool {LONGEST_WAIT_S}", {"1": 1, "2": 1, "3": 1})
    assert {rule["health"] for group in prometheus.get("/api/v1/rules")["groups"] for rule in group["rules"]} == {"ok"}
    alerts = {alert for alert, _ in fired(prometheus)}  # These are read first, so that the causes below are no older.
    # The machine that runs the test need not be healthy: its disk may be slow or nearly full, and a scrape may take over a second.
    disk = shutil.disk_usage(cluster.data_dir)
    true_anyway = {"StatorDiskSpaceLow"} if disk.free - 2**30 < disk.total / 10 else set()
    if prometheus.samples("min_over_time(up[1h]) == 0"):
        true_anyway |= {"StatorNodeDown", "StatorMajorityLost", "StatorSlowSync", "StatorHighLatency"}
    if had_sync_above(prometheus, 0.25):
        true_anyway |= {"StatorSlowSync", "StatorHighLatency"}
    disk_was_blamed = prometheus.samples('max_over_time(stator_node_impaired{cause=~"disk_slow|disk_hung"}[1h]) > 0')
    if disk_was_blamed and had_sync_above(prometheus, 0.05):
        true_anyway.add("StatorNodeImpaired")
    # Prometheus takes five seconds to discover its targets, which is all the time that this rule now waits.
    assert not prometheus.samples('ALERTS{alertname="StatorTargetsMissing"}')
    assert alerts - true_anyway - {"StatorTargetsMissing"} == set()


def test_only_real_faults_fire_alerts(own_cluster, tmp_path):
    cluster = own_cluster(args=["--archive-interval", "1"])
    client = cluster.client()
    tables.create(client, name=TABLE, StreamSpecification=STREAM)
    client.update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    broken = threading.Event()
    with contextlib.ExitStack() as stack:
        hook = stack.enter_context(contextlib.closing(Webhook(lambda event: (500 if broken.is_set() else 200, ""))))
        create_trigger(cluster, "waits", hook)
        create_trigger(cluster, "drops", hook, "--retries", "0")
        prometheus = stack.enter_context(Prometheus(hurried_configuration(cluster, tmp_path), tmp_path))
        client.put_item(TableName=TABLE, Item={"pk": {"S": "first"}})
        wait_until(lambda: hook.names().count("first") >= 2, "both triggers run")

        with load(cluster):
            check_healthy_cluster(prometheus, cluster)
            broken.set()
            (cluster.data_dir / "archive").rename(tmp_path / "unmounted")
            wait_for_alerts(prometheus, ("StatorConsumerLag", "waits"), ("StatorRecordsDropped", "drops"))
            prometheus.wait_until(lambda: "StatorArchiveLag" in dict(fired(prometheus)), True, "whether the archive's lag fired")
        assert ("StatorRecordsDropped", "waits") not in fired(prometheus)

        cluster.kill(3)
        wait_for_alerts(prometheus, ("StatorNodeDown", "3"))
        cluster.kill(2)
        wait_for_alerts(prometheus, ("StatorMajorityLost", None), ("StatorPartitionsWithoutLeader", None))

        # To the node, a reserve above what is free is a disk that has filled up.
        cluster.run("start", "--disk-reserve", shutil.disk_usage(tmp_path).total // 2**20)
        wait_for_alerts(prometheus, ("StatorDiskFull", "3"), ("StatorDiskSpaceLow", "3"))
