"""`stator cluster drill leader-kill`, the drill that a user can run: it tells the outage, that nothing is lost, and leaves the
cluster as it was."""

import re
import signal
import subprocess


from harness.waiting import DEADLINE_S, wait_until

ROUND = re.compile(r"^round (\d) of 2: node [123], the leader, is killed: (\d+\.\d+) s without an acknowledgement$", re.M)


def test_leader_kill(own_cluster, progress):
    cluster = own_cluster()
    before = [node["pid"] for node in cluster.state()["nodes"]]
    told = cluster.run("drill", "leader-kill", "--rounds", 2, "--rate", 100).stdout
    progress(told.strip().replace("\n", "; "))
    outages = [float(seconds) for _, seconds in ROUND.findall(told)]
    assert len(outages) == 2 and all(seconds > 0 for seconds in outages), told
    assert "lost: 0" in told and re.search(r"^outage: median \d+\.\d+ s, longest", told, re.M), told
    written = re.search(r"^acknowledged: (\d+) of (\d+) writes", told, re.M)
    assert 0 < int(written[1]) <= int(written[2]), told
    others = re.search(r"^not acknowledged: (\d+), .*: (\d+) went to a node while it was down, and (\d+) failed", told, re.M)
    assert int(written[2]) - int(written[1]) == int(others[1]) == int(others[2]) + int(others[3]) and int(others[2]) > 0, told
    assert [node["pid"] for node in cluster.state()["nodes"]] != before
    wait_until(lambda: cluster.wait_until_whole()["tables"] == [], "the drill's table is gone")


def test_ctrl_c_ends_it_after_the_round(own_cluster):
    cluster = own_cluster()
    command = [cluster.binary, "cluster", "drill", "leader-kill", "--rounds", "100", "--data-dir", str(cluster.data_dir)]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True)
    try:
        wait_until(lambda: cluster.status()["tables"], "the drill's table is there")
        process.send_signal(signal.SIGINT)
        told, _ = process.communicate(timeout=DEADLINE_S)
    finally:
        process.kill()
    assert process.returncode == 130, told
    wait_until(lambda: cluster.wait_until_whole()["tables"] == [], "the drill's table is gone")


def test_what_makes_no_sense_is_refused(own_cluster):
    cluster = own_cluster(nodes=1)
    for words, why in ((["leader-kill"], "no node that could take over"), (["fire"], "leader-kill"), ([], "leader-kill")):
        done = cluster.run("drill", *words, code=None)
        assert done.returncode != 0 and why in done.stderr and done.stdout == "", done
