"""The simulators find the seeded bugs of mutants.toml: those that have a test of their own, a sample of the others, and all of them with --long."""

import pytest

from . import generate, table
from .hunt import BINARIES, BLIND_SPOTS, TOP, Found, find, hunt, mutants

MUTANTS = {mutant["name"]: mutant for mutant in mutants()}
FOUND = table.load()
# Cheap bugs of each simulator. Many seeds find them, so they stay cheap when a change to the code alters what a seed does.
SAMPLE = [
    "reads_before_own_commit",
    "vote_before_sync",
    "leader_counts_itself_unsynced",
    "answer_before_apply",
    "retry_in_flight_not_seen",
    "leaders_are_not_listed",
    "missing_object_is_empty",
    "horizon_of_one_region",
    "copies_fill_the_link",
    "failed_change_log_is_not_reported",
    "receipt_stays_with_the_leader",
]
# No search can help when such a test stops finding its bug, so CI has to notice the change that causes it.
SCRIPTED = [name for name, mutant in MUTANTS.items() if "test" in mutant or name in BLIND_SPOTS]


def pytest_generate_tests(metafunc):
    if "name" not in metafunc.fixturenames:
        return
    # Rare bugs take thousands of runs. The timeout only ends a simulator that hangs.
    everything = [pytest.param(name, marks=pytest.mark.timeout(4 * 3600)) for name in MUTANTS]
    metafunc.parametrize("name", everything if metafunc.config.getoption("--long") else SAMPLE + SCRIPTED)


def test_every_mutant_applies_to_the_sources():
    texts = generate.mutated(mutants(), generate.originals(mutants(), TOP))
    for number, mutant in enumerate(mutants(), 1):
        assert any(f"active == {number})" in texts[edit["file"]] for edit in mutant["edits"]), mutant["name"]


def test_the_records_name_existing_mutants():
    assert FOUND.keys() | BLIND_SPOTS <= MUTANTS.keys()


def test_a_missing_or_stale_seed_is_replaced():
    mutant = MUTANTS["reads_before_own_commit"]
    stale = next(seed for seed in range(1, 1000) if not hunt(mutant, first=seed, runs=1))
    assert find(mutant, Found(stale, 0, ""), runs=1000).seed == find(mutant, None, runs=1000).seed != stale


def test_is_found(name, long_run):
    mutant, recorded = MUTANTS[name], FOUND.get(name)
    if name in BLIND_SPOTS:
        program = "unit_raft" if mutant["simulation"] == "raft" else "unit"
        mutant, recorded = mutant | {"simulation": program, "test": mutant["unit_test"] + "*"}, None
    # The recorded seed was the first to find the bug, so it roughly shows how rare the bug is. Runs of whole nodes cost the most.
    runs = (10 * recorded.seed if recorded else 0) + (200 if BINARIES[mutant["simulation"]] == "mutants_node" else 10_000)
    found = find(mutant, recorded, runs=runs)
    assert found is not None, f"{runs} runs did not find it"
    if long_run or "test" not in mutant:  # CI has already run a scripted test without the bug, among the C++ tests.
        assert hunt(mutant | {"name": ""}, first=found.seed, runs=1) is None, "the same run fails without the bug"
