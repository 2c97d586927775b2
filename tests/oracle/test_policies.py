"""The product decides on policies as a second evaluator does, which was written from the language's documentation alone.

STATOR_SEED repeats a run, STATOR_POLICY_CASES makes it longer.
"""

import collections
import json
import os
import random
import subprocess

import pytest
from harness.seeds import chosen_seed
from harness.server import BINARY

from oracle import policies

DECISIONS = BINARY.parent / "tests/policy_decisions"
BATCH = 1_000


def decisions(cases):
    """The product's, one a case."""
    lines = "".join(json.dumps(case) + "\n" for case in cases)
    done = subprocess.run([DECISIONS], input=lines, capture_output=True, text=True, check=True, timeout=300)
    return done.stdout.splitlines()


@pytest.mark.skipif(not DECISIONS.exists(), reason=f"{DECISIONS} is missing: build the target policy_decisions")
@pytest.mark.timeout(0)  # a million cases take ten minutes
def test_random_policies():
    seed = chosen_seed(23)
    count = int(os.environ.get("STATOR_POLICY_CASES", "3000"))
    choices = random.Random(seed)
    seen = collections.Counter()
    for _ in range(0, count, BATCH):
        cases = [policies.random_case(choices) for _ in range(BATCH)]
        for case, decided in zip(cases, decisions(cases), strict=True):
            wanted = policies.decide(case)
            assert decided == wanted, f"STATOR_SEED={seed}: {json.dumps(case, indent=1)}"
            seen[" ".join(wanted.split()[:-1]) if wanted[-1].isdigit() else wanted] += 1
    # Each way to decide was taken.
    assert len(seen) == 9 and min(seen.values()) > count / 1_000, seen
