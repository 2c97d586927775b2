"""Servers in a project's folder: `serve --detach`, `stator stop`, their status, and what Git sees of their data."""

import ctypes
import json
import os
import re
import shutil
import signal
import subprocess

import pytest
from harness import decoys, ports
from harness.server import ROOT
from harness.waiting import wait_until

stator = decoys.stator  # a fixture
LIBC = ctypes.CDLL(None)  # Portable builds of Python lack os.pidfd_open.


@pytest.fixture
def detach(stator, tmp_path):
    """Starts a server in the background. The outcome has its `port` and `url`."""
    processes = []

    def start(*flags, **options):
        port, admin_port = ports.free_ports(2)
        done = stator("serve", "--detach", "--port", port, "--admin-port", admin_port, *flags, TMPDIR=str(tmp_path), **options)
        processes.extend(LIBC.pidfd_open(int(pid), 0) for pid in re.findall(r"\(pid (\d+)\)", done.stdout))
        done.port, done.url = port, f"http://127.0.0.1:{port}"
        return done

    yield start
    for process in processes:
        LIBC.pidfd_send_signal(process, signal.SIGKILL, None, 0)  # It fails if the server has ended.
        os.close(process)


def untracked_files(folder):
    subprocess.run(["git", "init", "-q"], cwd=folder, check=True)
    return subprocess.check_output(["git", "ls-files", "--others", "--exclude-standard"], cwd=folder, text=True).split()


def test_a_detached_server_is_ready_and_stops(stator, detach):
    server = detach("--in-memory", "--init", ROOT / "examples/music")
    assert server.url in server.stderr
    stator("table", "update", "Music", "--index", "ByYear=Year:N", "--endpoint-url", server.url)
    status = stator("cluster", "status").stdout
    assert server.url in status and "tables    1 and 1 index with 2 partitions" in status
    assert "`stator stop`" in stator("cluster", "stop", code=1).stderr
    assert server.url in json.loads(stator("stop", "-o", "json").stdout)["lines"][0]
    assert ports.is_free(server.port)
    assert "nothing was stopped" in stator("stop", code=1).stderr


def test_a_server_stops_after_a_logout(stator, detach, tmp_path):
    runtime = tmp_path / "runtime"
    runtime.mkdir()
    server = detach("--in-memory", XDG_RUNTIME_DIR=str(runtime))
    shutil.rmtree(runtime)
    stator("stop", XDG_RUNTIME_DIR=str(runtime))
    assert ports.is_free(server.port)


def test_a_failed_start_prints_its_cause(detach, tmp_path):
    assert "missing: No such file" in detach("--in-memory", "--init", "missing", code=1).stderr
    assert not list(tmp_path.iterdir())
    detach()
    assert "in use" in detach(code=1).stderr


def test_stop_ends_only_the_server_that_is_meant(stator, detach, tmp_path):
    shop = tmp_path / "shop"
    shop.mkdir()
    first, second = (detach("--in-memory", cwd=shop) for _ in range(2))
    stator("stop", code=1, AWS_ENDPOINT_URL=first.url)
    assert "several servers" in stator("stop", cwd=shop, code=1).stderr
    stator("stop", "--endpoint-url", second.url, cwd=shop)
    stator("stop", "--endpoint-url", second.url, cwd=shop, code=1)
    assert ports.is_free(second.port) and not ports.is_free(first.port)


@pytest.mark.parametrize("starts_again", [False, True])
def test_stop_finds_a_server_whose_data_was_deleted(stator, detach, tmp_path, starts_again):
    server = detach()
    shutil.rmtree((tmp_path / "stator-data").rename(tmp_path / "gone"))  # renamed first, because the server still creates files
    if starts_again:
        stator("serve", "--detach", "--port", server.port, "--admin-port", 0, code=1)
    stator("stop", "--data-dir", "other", code=1)
    assert server.url in stator("stop").stdout
    assert ports.is_free(server.port)


def test_git_sees_nothing_of_a_new_data_folder(stator, detach, tmp_path):
    folder = tmp_path / "stator-data"
    detach()
    assert (folder / "master.key").exists() and untracked_files(tmp_path) == []
    stator("stop")
    (folder / ".gitignore").unlink()
    detach()
    assert "stator-data/FORMAT" in untracked_files(tmp_path), "an existing folder may be tracked on purpose"
    stator("stop", "--data-dir", folder)
    shutil.rmtree(folder)
    folder.mkdir(mode=0o755)
    (folder / ".gitignore").write_text("mine\n")
    detach()
    assert ((folder / ".gitignore").read_text(), folder.stat().st_mode & 0o777) == ("mine\n", 0o700)


def test_a_cluster_in_a_project(stator, own_cluster, tmp_path):
    own_cluster(name="stator-data")
    assert not [name for name in untracked_files(tmp_path) if name.startswith("stator-data/")]
    assert "needs the number" in stator("cluster", "logs", code=2).stderr
    stator("cluster", "kill", 2)
    assert "`stator cluster restart 2 --data-dir" in stator("cluster", "status").stdout
    assert "stopped 2 nodes" in stator("stop").stderr


def test_the_log_of_the_only_node_needs_no_number(stator, own_cluster):
    cluster = own_cluster(name="stator-data", nodes=1)
    wait_until(lambda: "Ctrl-C stops it.\n" in cluster.log(1), "the banner, which follows readiness, is printed")
    assert "serves the DynamoDB API" in stator("cluster", "logs").stdout
