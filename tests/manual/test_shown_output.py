"""The rules by which the output on a page matches the real one."""

import pytest
from shown_output import first_missing_line

PRINTED = 'NODE  STATE\n1     up (0.3 s)\n\n2\tdown\n{"id":"a7f","name":"first"}\n'


@pytest.mark.parametrize("shown", [PRINTED, "  NODE STATE\n2 down", "...\nNODE STATE\n...\n1 up ...", "2 ... down", '{"id":...}\n...'])
def test_output_that_matches(shown):
    assert first_missing_line(shown, PRINTED) is None


@pytest.mark.parametrize(
    ("shown", "missing"),
    [("2 down\nNODE STATE", "NODE STATE"), ("2 down\n2 down", "2 down"), ("1 up", "1 up"), ("3 down", "3 down"), ("2 d.wn", "2 d.wn"),
     ("NODE ... down", "NODE ... down")],
    ids=["order", "twice", "part of a line", "number", "no regular expression", "dots stay within a line"],
)
def test_output_that_differs(shown, missing):
    assert first_missing_line(shown, PRINTED) == missing


def test_only_words_with_a_digit_vary():
    assert first_missing_line('3 up (12.5 s)\n{"id":"99","name":"first"}', PRINTED, varies=True) is None
    for shown in ("3 paused", "1 2 down", '{"id":"99","name":"second"}'):
        assert first_missing_line(shown, PRINTED, varies=True) == shown
