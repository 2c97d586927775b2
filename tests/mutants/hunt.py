"""Whether a simulator finds a mutant (mutants.toml), and in which run: each mutant in a process of its own, seed after seed."""

import dataclasses
import os
import pathlib
import re
import subprocess
import threading
import time
import tomllib

TOP = pathlib.Path(__file__).parents[2]
BINARIES = {"raft": "mutants_raft", "replica": "mutants_replica", "node": "mutants_node", "jobs": "mutants_node",
            "regions": "mutants_node", "links": "mutants_node", "disks": "mutants_node", "bulk": "mutants_node",
            "vectors": "mutants_node", "unit": "mutants_unit", "unit_raft": "mutants_unit_raft"}
TESTS = {"jobs": "JobSimulation.LosesNothing", "regions": "RegionSimulation.Converges",
         "bulk": "BulkSimulation.EachLineHappensOnce", "vectors": "VectorSimulation.AgreesWithAnExactModel",
         "links": "LinkSimulation.MakesProgress", "disks": "DiskSimulation.LosesNothing"}  # of the others: *Promises*
# The simulators find these bugs rarely or never, so their unit tests have to. tests/run --mutants keeps trying the simulators.
BLIND_SPOTS = {"leaving_replica_dropped_at_once", "locked_row_acknowledged", "member_leaves_undrained", "window_ignores_locks",
               "confirmation_outlives_the_leadership", "body_waits_for_ever", "right_half_continues_lanes",
               "voucher_of_any_term", "voucher_of_a_learner", "voucher_without_majority",
               "restore_placed_as_empty", "lagging_partition_is_balanced", "move_without_gain", "stalled_copy_occupies_its_sender",
               "step_never_backs_off", "transaction_counts_on_one_side", "hot_slice_is_forgotten", "waits_make_no_node_busy"}
REPLAY = re.compile(r"replay: STATOR_SEED=(\d+)")


@dataclasses.dataclass
class Found:
    seed: int  # 0: a test made for it
    seconds: float
    by: str  # what the simulator, or an assertion of the code, said


def mutants():
    return tomllib.loads((TOP / "tests/mutants/mutants.toml").read_text())["mutant"]


def binary(simulation):
    return pathlib.Path(os.environ.get("STATOR_MUTANTS", TOP / "build/release/tests")) / BINARIES[simulation]


def reason(output):
    """The violation, or the assertion, in one line."""
    violation = re.search(r"seed \d+: (.+)", output)
    if violation:
        return violation[1].rstrip(":")
    assertion = re.search(r"assertion failed: (.+)", output)
    return "assertion: " + (re.search(r"\((.+)\)$", assertion[1]) or assertion)[1] if assertion else "ended"


def run_test(mutant, seconds):
    """The test that is made for it: Found; None where it passes, or does not end in so many seconds."""
    environment = dict(os.environ, STATOR_MUTANT=mutant["name"])
    words = [binary(mutant["simulation"]), f"--gtest_filter={mutant['test']}", "--gtest_brief=1"]
    begun = time.monotonic()
    try:
        done = subprocess.run(words, env=environment, capture_output=True, text=True, timeout=seconds)
    except subprocess.TimeoutExpired:
        return None
    if done.returncode:
        return Found(0, time.monotonic() - begun, f"`{mutant['test']}`")
    assert "1 test from" in done.stdout, f"there is no {mutant['test']}"
    return None


def hunt(mutant, seconds=None, first=1, runs=1_000_000_000):
    """Runs seeds from `first` on until one fails, or its test: Found; None where none did in so many seconds, or runs.

    Without `seconds`, the result does not depend on the machine's speed.
    """
    if "test" in mutant:
        return run_test(mutant, seconds)
    environment = dict(os.environ, STATOR_MUTANT=mutant["name"], STATOR_SEED=str(first), STATOR_SIM_RUNS=str(runs))
    begun = time.monotonic()
    process = subprocess.Popen(
        [binary(mutant["simulation"]), "--gtest_filter=" + TESTS.get(mutant["simulation"], "*Promises*"), "--gtest_brief=1"],
        env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )
    deadline, output, replay = threading.Timer(seconds, process.kill), "", None
    deadline.start()
    try:
        for line in process.stdout:  # up to the seed: what a simulator does after it, to find fewer faults, takes minutes
            output += line
            if replay := REPLAY.search(line):
                break
        late = not deadline.is_alive()
    finally:
        deadline.cancel()
        process.kill()
        process.communicate()
    if replay:
        return Found(int(replay[1]), time.monotonic() - begun, reason(output))
    assert late or "[  PASSED  ]" in output, f"{mutant['name']} ended without a seed:\n{output[-2000:]}"
    return None


def find(mutant, recorded, **limits):
    """Like hunt(), but tries the seed of `recorded` first. That is only a shortcut, since any change can alter what a seed does."""
    if recorded and "test" not in mutant and (found := hunt(mutant, limits.get("seconds"), first=recorded.seed, runs=1)):
        return found
    return hunt(mutant, **limits)
