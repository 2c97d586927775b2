"""The model of strong tables keeps its promises, and breaks one with each of its bugs."""

from collections import Counter

import pytest
from strong_checks import Request, linearizable
from strong_tables import BUGS, first_failure

# A change of the model changes what a seed does. `strong_tables.py --bug all` prints new ones.
FOUND_BY = {
    "send_before_commit": (1, "two entries are committed at one index"),
    "no_local_read_index": (168, "a ReadIndex misses a committed entry"),
    "own_vote_unsaved": (3, "a term has two leaders"),
    "witness_without_data": (8, "the history is not linearizable"),
    "read_without_quorum": (3, "a ReadIndex misses a committed entry"),
    "read_before_own_commit": (0, "a ReadIndex misses a committed entry"),
    "context_per_instance": (17, "a ReadIndex misses a committed entry"),
    "read_without_index": (1, "the history is not linearizable"),
    "read_before_apply": (0, "a write conflicts with one that was committed before it began"),
    "write_without_index": (0, "a write conflicts with one that was committed before it began"),
    "index_after_item": (3, "a write has missed the one before it"),
    "no_queue": (1, "the writes of one region conflict"),
    "no_conflict_check": (0, "a refused write takes effect"),
    "check_committed_only": (0, "a refused write takes effect"),
    "check_short_log": (3, "a request takes effect twice"),
    "trust_refusal": (1, "a refused write takes effect"),
    "answer_before_commit": (6, "the history is not linearizable"),
    "failure_not_logged": (6, "a write's answer differs from its effect"),
    "no_request_ids": (0, "a refused write takes effect"),
    "rows_overtake": (6, "a request takes effect twice"),
    "no_version_check": (1, "an item goes back to an older version"),
    "no_floor_check": (8, "an item goes back to an older version"),
    "applied_before_ack": (0, "a refused write takes effect"),
    "floor_from_commit": (1, "a refused write takes effect"),
    "truncate_by_majority": (1, "two regions do not go on without the third"),
    "verify_before_block": (4, "a write has missed the one before it"),
    "low_base": (0, "a refused write takes effect"),
    "end_before_apply": (4, "a request takes effect twice"),
    "rows_after_end": (33, "the journal changes a table that has left it"),
    "leaver_serves": (0, "the history is not linearizable"),
    "remove_voter_early": (4, "the survivor never learns of the final entry"),
}


def test_the_protocol_passes():
    seen = Counter()
    assert first_failure(range(12), seen=seen) is None
    assert {"conflicts", "a witness leads", "creations refused", "dissolved"} <= set(seen)


@pytest.mark.parametrize("bug", BUGS)
def test_a_bug_is_found(bug):
    seed, _ = FOUND_BY[bug]
    assert first_failure([seed], bug) == FOUND_BY[bug]


def test_the_checker_tells_a_stale_read_from_a_concurrent_one():
    put = Request(1, 0, "put", 0, begin=1, end=3)
    assert linearizable([put, Request(2, 1, "read", 0, begin=2, end=5)])
    assert not linearizable([put, Request(2, 1, "read", 0, begin=4, end=5)])


def test_the_checker_lets_an_unanswered_write_take_effect_at_most_once():
    append = Request(1, 0, "append", 0, begin=1)
    for outcome, valid in ((None, True), ((1,), True), ((1, 1), False)):
        assert linearizable([append, Request(2, 1, "read", 0, begin=2, end=3, outcome=outcome)]) == valid
