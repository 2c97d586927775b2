"""The program of the previous release, which tests/tools/previous_release builds, unless STATOR_EARLIER_BINARY names another build."""

import os
import pathlib
import subprocess

import pytest

from harness.server import ROOT

NO_HISTORY = 4  # an exit code of tests/tools/previous_release


def previous_release():
    if named := os.environ.get("STATOR_EARLIER_BINARY"):
        return pathlib.Path(named).absolute()
    done = subprocess.run([ROOT / "tests/tools/previous_release"], capture_output=True, text=True, check=False)
    if done.returncode == NO_HISTORY:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    return pathlib.Path(done.stdout.strip())
