"""Kills servers at an exact point of their work: when they log a given text (tests/kill_point/kill_point.cpp).

Use it for a window that is too short to hit from outside. Give the servers `environment()`, and then:

    with kill_point.at("has split"):
        ...
"""

import contextlib
import os

from harness.files import replace_text
from harness.server import BINARY

LIBRARY = BINARY.parent / "tests/libkill_point.so"


class KillPoint:
    def __init__(self, folder):
        assert LIBRARY.exists(), f"{LIBRARY} is missing: build the target kill_point"
        self._file = folder / "kill-point"

    def environment(self):
        return {**os.environ, "LD_PRELOAD": str(LIBRARY), "KILL_POINT_FILE": str(self._file)}

    @contextlib.contextmanager
    def at(self, text):
        replace_text(self._file, text)
        try:
            yield
        finally:
            self._file.unlink()
