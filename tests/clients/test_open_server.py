"""A server is open to the network only if somebody has asked for that. The tests listen in a network namespace of their own."""

import json
import subprocess

import pytest
from harness import raw_http
from harness.networks import steady_network, why_not
from harness.server import BINARY
from harness.waiting import DEADLINE_S

pytestmark = pytest.mark.skipif(bool(why_not()), reason=why_not() or "")

REMEDY = "--auth on to require access keys, or --auth off"


@pytest.fixture(autouse=True)
def private_network():
    with steady_network():
        yield


def problems_of(server):
    return json.loads(raw_http.request(server.admin_port, "GET", "/problems", None, server.admin_headers()).body)["problems"]


@pytest.mark.parametrize("flags", ["--host 0.0.0.0", "--node-id 1 --cluster-addr 192.0.2.1:8200"])
def test_a_new_folder_needs_a_decision(tmp_path, flags):
    command = [BINARY, "serve", "--port", "0", "--admin-port", "0", "--data-dir", tmp_path / "data", *flags.split()]
    for _ in range(2):  # The refusal must not leave a folder that counts as existing.
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        assert done.returncode == 1 and REMEDY in done.stderr


@pytest.mark.parametrize("decision", ["--auth off", "--auth on", "-sharedDb", "--allow-open"])
def test_a_decision_or_a_waiver_lets_it_start(own_server, tmp_path, decision):
    server = own_server(data_dir=tmp_path / "data", args=["--host", "0.0.0.0", *decision.split()])
    assert [problem for problem in problems_of(server) if problem["kind"] == "weak_protections"] == []


def test_a_waiver_weakens_no_setting(own_server, tmp_path):
    (tmp_path / "stator.toml").write_text('auth = "on"\n')
    server = own_server(data_dir=tmp_path / "data", args=["--host", "0.0.0.0", "--allow-open", "--config", tmp_path / "stator.toml"])
    assert raw_http.call(server.port, "ListTables", {}).status == 400


def test_an_existing_folder_starts_and_reports_a_problem(own_server, tmp_path):
    assert own_server(data_dir=tmp_path / "data").stop() == 0
    server = own_server(data_dir=tmp_path / "data", args=["--host", "0.0.0.0"])
    assert raw_http.call(server.port, "ListTables", {}).status == 200
    [problem] = [problem for problem in problems_of(server) if problem["kind"] == "weak_protections"]
    assert REMEDY in problem["advice"] and not problem["blocks_restarts"]


def test_a_local_cluster_needs_the_decision_too(own_cluster):
    cluster = own_cluster(nodes=1, start=False)
    refused = cluster.launch("--host", "0.0.0.0", code=None)
    assert refused.returncode != 0 and REMEDY in refused.stdout + refused.stderr
    assert not (cluster.data_dir / "cluster.json").exists(), "the setting that was refused is not stored"
    cluster.start("--host", "0.0.0.0", "--auth", "off")
