"""Each kind of background work meets each hindrance. It finishes in spite of it, unless WAITS or MAY_WAIT give a reason. Work that
waits has to name the cause under /problems, and to finish once that is gone. CI runs a sample, which STATOR_SEED picks."""

import contextlib
import os
import random
import re
import time

import pytest
from harness import networks, small_disk
from harness.background_work import TABLE, WORK, partitions_of
from harness.hindrances import HINDRANCES, RESERVE_MIB, all_problems
from harness.nodes import prepared_nodes
from harness.seeds import chosen_seed
from harness.slow_disk import SlowDisk
from harness.waiting import wait_until

POLL_INTERVAL_S = 0.25
FREEING = [name for name, work in WORK.items() if work.frees_space]
# These cannot finish. The values are the kind of the problem that has to say so, and a pattern of its text. Two cases
# have a warning of their own, which names the work and its cause too.
WAITS = {
    ("index_build", "full_disk"): ("work_waiting", r"build of index copy of table work .* waits for room.*disk"),
    ("index_build", "space_limit"): ("work_waiting", r"build of index copy of table work .* waits for room.*limit"),
    # The node keeps all free space for its compactions, so it does not even store deletions of items.
    ("expiry", "full_disk"): ("work_waiting", r"deletion of expired items of table work .* waits for room.*disk"),
    ("enable_time_to_live", "full_disk"): ("work_waiting", r"deletion of expired items of table work .* waits for room.*disk"),
    ("transfer", "full_disk"): ("no_room_for_replicas", "the disks lack about .* on node 3"),
    ("transfer", "disk_fills_halfway"): ("work_waiting", r"copy of partition \d+ on node 3 waits for room on the disk"),
    ("transfer", "dead_peer"): ("work_waiting", r"copy of partition \d+ on node [12] waits for its receiver"),
    ("recovery", "full_disk"): ("job_failing", r"job recovery/\S+ of table work .*left for jobs"),
}
# Whether these can finish depends on how far they had come.
MAY_WAIT = {(work, "disk_runs_out_halfway"): ("work_waiting", "waits for room") for work in FREEING}
# These have to copy the rows that stay, and the files of level 0 may hold more of those than there is room for.
MAY_WAIT |= dict.fromkeys(
    [("expiry", "disk_fills_halfway"), ("free_moved_replica", "disk_fills_halfway"), ("free_moved_replica", "full_disk")],
    ("work_waiting", "(removing the items|freeing the space).* waits for room"),
)
LEFT_OUT = {
    # The planner moves nothing for balance while a replica is down, so there is nothing to free.
    ("free_moved_replica", "dead_peer"),
    ("free_moved_replica", "stalled_copy"),
    ("restore", "full_disk"),  # It fails, and says why (test_job_limits.py).
    ("transfer", "stalled_copy"),  # test_large_transfers.py has this case.
}
# The hindrances that concern only some kinds of work.
ONLY_FOR = {
    "disk_fills_halfway": [*FREEING, "transfer"],
    "disk_runs_out_halfway": FREEING,
    "space_limit": ["expiry", "enable_time_to_live", "index_build"],
}
CASES = [(work, hindrance) for hindrance in HINDRANCES for work in ONLY_FOR.get(hindrance, WORK) if (work, hindrance) not in LEFT_OUT]


def sample():
    """Deleting a table on a full disk, one case that waits, and three that take only seconds."""
    draw = random.Random(chosen_seed())
    quick = ["slow_syncs", "steady_writes", "dead_peer"]
    chosen = [("delete_table", "full_disk"), draw.choice([case for case, (kind, _) in WAITS.items() if kind == "work_waiting"])]
    for hindrance in quick:
        taken = [work for work, _ in chosen]
        chosen.append(draw.choice([case for case in CASES if case[1] == hindrance and case[0] not in taken and case not in WAITS]))
    return chosen


@pytest.fixture
def hindered(request, tmp_path):
    """Starts the nodes that a case needs, and returns its work and its hindrance: hindered(work, hindrance)."""
    with contextlib.ExitStack() as stack:

        def make(work_name, hindrance_name, count=1):
            work, hindrance = WORK[work_name], HINDRANCES[hindrance_name]
            count = max(count, work.node_count, hindrance.node_count)
            own_networks = hindrance.own_networks or (work_name, hindrance_name) == ("transfer", "dead_peer")
            if why_not := (own_networks and networks.why_not()) or (hindrance.disk_mib and small_disk.why_not()):
                pytest.skip(why_not)
            on_own_disk = work_name == "recovery" and hindrance.disk_mib
            archive = tmp_path / ("disk-1/node/archive" if on_own_disk else "archive")
            args = ["--disk-reserve", str(RESERVE_MIB), "--archive", str(archive), "--archive-interval", "1", "--split-load", "0"]
            options = {"memory_mib": hindrance.memory_mib, "disk_mib": hindrance.disk_mib, "own_networks": own_networks}
            nodes = stack.enter_context(prepared_nodes(tmp_path, count, args=[*args, *work.args], spares=work.spares, **options))
            request.node.stator_servers = [nodes]
            slow_disk = SlowDisk(tmp_path / "sync-delay")
            nodes.env = os.environ | slow_disk.environment
            nodes.start()
            return work(nodes, hindrance.size_mib, hindrance.stripes), hindrance(nodes, slow_disk)

        yield make


def find_problem(nodes, wait):
    kind, pattern = wait
    return next((problem for problem in all_problems(nodes) if problem["kind"] == kind and re.search(pattern, problem["text"])), None)


def wait_for(work, hindrance, wait):
    """Returns once the work is done, or with the problem that matches `wait`."""

    def outcome():
        work.nodes.check()
        if hindrance:
            hindrance.renew()
        return (wait and find_problem(work.nodes, wait)) or work.is_done()

    def state():
        return f"the work ends or names its wait: {work.progress()}, {[problem['text'] for problem in all_problems(work.nodes)]}"

    found = wait_until(outcome, state, interval=POLL_INTERVAL_S)
    if not isinstance(found, dict):
        return None
    assert not found["blocks_restarts"] and found["severity"] == ("info" if found["kind"] == "work_waiting" else "warning"), found
    return found


def finish(work):
    wait_for(work, None, None)
    work.nodes.wait_until_whole()
    work.check()
    wait_until(lambda: all(problem["kind"] != "work_waiting" for problem in all_problems(work.nodes)), "no work waits any more")


SAMPLE = sample()


@pytest.mark.parametrize("case", [pytest.param(case, marks=[] if case in SAMPLE else pytest.mark.long) for case in CASES], ids="-".join)
def test_work_finishes_or_names_what_it_waits_for(hindered, case):
    work, hindrance = hindered(*case)
    hindrance.prepare()
    work.prepare()
    with hindrance.around(work):
        problem = wait_for(work, hindrance, WAITS.get(case) or MAY_WAIT.get(case))
        print(problem["text"] if problem else "it has finished")
        assert problem or case not in WAITS, "the hindrance has not held the work up"
    finish(work)


def test_items_expire_beside_an_index_build_that_waits(hindered):
    """An operator may enable the time to live in order to make room for the index."""
    work, limit = hindered("index_build", "space_limit")
    work.prepare()
    key = {"pk": {"S": "expired"}}
    work.client.put_item(TableName=TABLE, Item=key | {"expires": {"N": str(int(time.time()) - 60)}})
    with limit.around(work):
        work.client.update_time_to_live(TableName=TABLE, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
        wait_until(lambda: "Item" not in work.client.get_item(TableName=TABLE, Key=key), "the item has expired")
        assert not work.is_done()
    finish(work)


@pytest.mark.long
def test_an_index_build_names_a_partition_without_a_leader(hindered):
    """The space limit keeps the build from ending until two replicas of the index are dead, but only one of the table."""
    work, limit = hindered("index_build", "space_limit", count=5)
    nodes = work.nodes
    work.prepare()
    with limit.around(work):
        [index] = [one["name"] for one in nodes.says(1)["tables"] if one["name"].startswith(TABLE) and one["name"] != TABLE]
        of_table, of_index = (set(partitions_of(nodes, name)[0]["replicas"]) for name in (TABLE, index))
        victims = sorted(of_index, key=lambda number: number in of_table)[:2]
        assert len(of_table - set(victims)) >= 2, (of_table, of_index)
        nodes.kill(*victims)
        wait = ("work_waiting", "build of index copy of table work .* waits for a partition of the index")
        print(wait_until(lambda: find_problem(nodes, wait), lambda: all_problems(nodes), interval=POLL_INTERVAL_S)["text"])
        nodes.restart(*victims)
    finish(work)
