"""Every file of a data folder gets a flipped bit, is truncated, and is deleted in turn. Clients then get correct data or an error that
names the damage, and `stator repair` loses no more than it reports (harness/damage_outcomes.py).

The files are found by walking the folder, so a new kind of file joins by itself. `--long` runs all cases, and otherwise STATOR_SEED
chooses a sample. STATOR_DAMAGE runs the cases that match a regular expression, as in STATOR_DAMAGE='delete .*/changes/'."""

import os
import pathlib
import random
import re
import traceback

import pytest
from harness import repair
from harness.damage_outcomes import EQUAL, in_a_cluster, in_a_single_process
from harness.encryption import MASTER_KEY
from harness.file_damage import Case, all_cases, fingerprint
from harness.owned import ended_after
from harness.request_timeout import short_request_timeout  # noqa: F401
from harness.seeds import chosen_seed
from harness.site_data import fill
from harness.sites import ClusterSite, SingleSite

SEED = chosen_seed()
ENDINGS = ["stop", "kill"]
SINGLE_SAMPLE, CLUSTER_SAMPLE = 4, 2  # cases for each ending


@pytest.fixture
def filled(request, tmp_path):
    """Builds a site: filled(kind, ending) returns it and its reference."""
    with ended_after(request) as made:

        def build(kind, ending):
            made.append(kind(tmp_path))
            return made[-1], fill(made[-1], ending)

        yield build


def choose(folder, ending, long_run, count):
    """A sample has one case each of `count` kinds of file."""
    kinds = all_cases(folder, SEED)
    wanted = os.environ.get("STATOR_DAMAGE")
    if wanted or long_run:
        return [case for cases in kinds.values() for case in cases if re.search(wanted or "", str(case))]
    draw = random.Random(f"{SEED} {ending}")
    # The store has most of the code that can go wrong, so its kinds get at least half of a sample.
    chosen = draw.sample([kind for kind in sorted(kinds) if kind.startswith("stores/") and "LOCK" not in kind], (count + 1) // 2)
    chosen += draw.sample(sorted(kinds.keys() - set(chosen)), count // 2)
    return [draw.choice(kinds[kind]) for kind in chosen]


def run_all(site, cases, outcome_of, progress):
    """Goes on after a failure, since building the folder takes longer than a case."""
    failures = []
    for case in cases:
        try:
            progress(f"{case}: {outcome_of(case)}")
        except Exception as error:  # noqa: BLE001 (whatever it is, the test fails with it below)
            progress(f"{case}: FAILED: {str(error).partition(chr(10))[0][:300]}")
            failures.append(f"=== {case} (STATOR_SEED={SEED}) ===\n{traceback.format_exc(chain=False)}{site.log_tail()}")
    if failures:
        pytest.fail(f"{len(failures)} of {len(cases)} cases failed\n" + "\n".join(failures), pytrace=False)


@pytest.mark.timeout(7200)
@pytest.mark.parametrize("ending", ENDINGS)
def test_a_single_process(filled, ending, long_run, progress):
    site, reference = filled(SingleSite, ending)
    before = fingerprint(site.folder)
    assert repair.NOTHING_TO_REPAIR in repair.repair(site.folder, *MASTER_KEY).stdout
    assert fingerprint(site.folder) == before
    cases = choose(site.folder, ending, long_run, SINGLE_SAMPLE)
    # Without these two, a test that saw errors everywhere, or whose Raft log could replace any file, would pass too.
    harmless = Case("delete", pathlib.PurePath("LOCK"), 0)
    oldest_changes = Case("delete", min((site.folder / "stores/0/changes").glob("*-*-*")).relative_to(site.folder), 0)

    def outcome_of(case):
        outcome = in_a_single_process(site, reference, case)
        assert case != harmless or outcome == EQUAL, outcome
        assert case != oldest_changes or outcome != EQUAL, "the Raft log was not cut"
        return outcome

    run_all(site, list(dict.fromkeys([harmless, oldest_changes, *cases])), outcome_of, progress)


@pytest.mark.timeout(14400)
@pytest.mark.parametrize("ending", ENDINGS)
def test_a_cluster(filled, ending, long_run, progress):
    site, reference = filled(ClusterSite, ending)
    victim = random.Random(f"{SEED} {ending}").choice(site.nodes.numbers)
    cases = choose(site.nodes.places[victim - 1].folder, ending, long_run, CLUSTER_SAMPLE)
    run_all(site, cases, lambda case: in_a_cluster(site, reference, case, victim), progress)
