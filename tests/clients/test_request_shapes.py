"""The server accepts every request of bench/compare --cpu-time, and in memory it logs small writes on the thread that takes them."""

import pathlib
import random
import sys

import pytest
from harness.server import ROOT

sys.path.insert(0, str(ROOT / "bench"))
from comparison.data import Caller
from comparison.request_shapes import SHAPES, Subject

pytestmark = pytest.mark.no_round_trip
STEPS = 400


def test_every_shape_is_accepted(own_server):
    server = own_server()
    for number, prepare in enumerate(SHAPES.values()):
        step = prepare(Subject(Caller(server.port), f"shape{number}", random.Random(number)))
        assert step(0) != b"" and step(1) != b""  # A refused request raises.


def wake_ups(server, thread):
    tasks = [task for task in pathlib.Path(f"/proc/{server.pid}/task").iterdir() if (task / "comm").read_text().strip() == thread]
    assert tasks
    return sum(int((task / "status").read_text().partition("\nvoluntary_ctxt_switches:")[2].split()[0]) for task in tasks)


def test_a_small_write_in_memory_does_not_wake_the_committer(own_server):
    server = own_server()
    step = SHAPES["PutItem, 150 B"](Subject(Caller(server.port), "small", random.Random(1)))
    before = wake_ups(server, "committer")
    for number in range(STEPS):
        step(number)
    assert wake_ups(server, "committer") - before < STEPS / 2
