"""Debian's Prometheus on the file that the launcher made: all nodes up, and what they export is well-formed."""

import os
import re
import signal
import subprocess
import urllib.request

import pytest

from harness.cluster import process_runs
from harness.prometheus import Prometheus, PrometheusApi, needs_prometheus
from harness.waiting import DEADLINE_S, wait_until

pytestmark = needs_prometheus


@pytest.fixture
def prometheus(cluster, tmp_path):
    with Prometheus(cluster.data_dir / "prometheus.yml", tmp_path) as running:
        yield running


def test_all_nodes_are_up(cluster, prometheus):
    prometheus.wait_for('up{job="stator"}', {"1": 1, "2": 1, "3": 1})
    zones = {one["labels"]["node"]: one["labels"]["zone"] for one in prometheus.get("/api/v1/targets")["activeTargets"]}
    assert zones == {"1": "a", "2": "b", "3": "c"}
    prometheus.wait_for("count by (node) (stator_build_info)", {"1": 1, "2": 1, "3": 1})


def test_the_launcher_starts_and_stops_prometheus(own_cluster):
    cluster = own_cluster(start=False)

    def launch(*flags):
        url, pid = re.search(r"Prometheus: (\S+) \(pid (\d+)\)", cluster.launch(*flags).stderr).groups()
        return url, int(pid)

    url, pid = launch("--prometheus")
    try:
        api = PrometheusApi(url)
        assert "StatorNodeDown" in [rule["name"] for group in api.get("/api/v1/rules")["groups"] for rule in group["rules"]]
        assert launch("--prometheus") == (url, pid)
        cluster.kill(2)
        wait_until(lambda: api.query('up{job="stator"}') == {"1": 1, "2": 0, "3": 1}, "it scrapes the nodes")
        cluster.stop()
        assert not process_runs(pid)
        url, pid = launch()
        assert "Prometheus: " not in cluster.launch("--prometheus=false").stderr and not process_runs(pid)
        assert "Prometheus: " not in cluster.launch().stderr
        url, pid = launch("--prometheus")
        cluster.run("purge")
        assert not process_runs(pid) and not (cluster.data_dir / "prometheus").exists()
    finally:
        if process_runs(pid):
            os.kill(pid, signal.SIGKILL)


def test_nothing_starts_without_the_program(own_cluster, tmp_path):
    cluster = own_cluster(start=False, env={**os.environ, "PATH": str(tmp_path)})
    assert "apt install prometheus --no-install-recommends" in cluster.launch("--prometheus", code=1).stderr
    assert not cluster.data_dir.exists()


def test_promtool_has_nothing_to_say_of_the_configuration(cluster):
    checked = subprocess.run(
        ["promtool", "check", "config", cluster.data_dir / "prometheus.yml"], capture_output=True, text=True
    )
    assert checked.returncode == 0 and "SUCCESS" in checked.stdout, checked.stdout + checked.stderr


def test_promtool_has_nothing_to_say_of_the_metrics(cluster):
    for node in cluster.state()["nodes"]:
        with urllib.request.urlopen(f"http://127.0.0.1:{node['admin_port']}/metrics", timeout=DEADLINE_S) as response:
            text = response.read()
        checked = subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True)
        assert checked.returncode == 0 and not checked.stdout + checked.stderr, (checked.stdout + checked.stderr).decode()
