"""--cores and --memory: what a server makes of them, and how the launcher divides them."""

import os
import re

from harness.files import thread_files
from harness.server import Server
from harness.waiting import wait_until


def logged_plan(log_path):
    line = re.findall(r"sized for (.*)", log_path.read_text())[-1]
    return dict(field.split("=") for field in line.split())


def test_threads_and_buffers_follow_the_settings(own_server, tmp_path):
    server = own_server(data_dir=tmp_path, args=["--cores", "6", "--memory", "2 GB"])
    assert logged_plan(server.log_path)["write_buffer_mib"] == "219"

    def threads():
        return sorted(name.strip() for name in thread_files(server.pid, "comm") if name.startswith("http-") or name == "reader\n")

    # A thread names itself when it first runs, which may be after the server's first response.
    expected = ["http-0", "http-1", "http-2", "reader", "reader", "reader"]
    wait_until(lambda: threads() == expected, lambda: f"the threads are {expected}, not {threads()}")


def test_the_default_follows_the_affinity():
    server = Server(env={name: value for name, value in os.environ.items() if name != "STATOR_CORES"})
    allowed = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(allowed)})
    try:
        server.start()
    finally:
        os.sched_setaffinity(0, allowed)
        server.end()
    assert logged_plan(server.log_path)["cores"] == "1"


def test_the_launcher_divides_them_among_its_nodes(own_cluster):
    cluster = own_cluster(args=["--cores", "12", "--memory", "6GB"])
    plans = [logged_plan(cluster.log_path(number)) for number in cluster.numbers]
    assert [(plan["cores"], plan["memory_mib"]) for plan in plans] == [("4", "2048")] * 3
    added = logged_plan(cluster.log_path(cluster.add()))
    assert (added["cores"], added["memory_mib"]) == ("3", "1536")
