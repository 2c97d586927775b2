"""Every entry of tests/tiers.toml selects a test. Otherwise a renamed test would leave its tier without notice."""

import subprocess
import sys

from harness.tiers import MARKS, TESTS, selects


def test_every_entry_selects_a_test():
    entries = [entry for entries in MARKS.values() for entry in entries]
    paths = sorted({path for entry in entries for path in TESTS.glob(entry.partition("::")[0])})
    listed = subprocess.run([sys.executable, "-m", "pytest", "--collect-only", "-q", *paths], cwd=TESTS, capture_output=True, text=True, check=True)
    tests = [line.split("::", 1) for line in listed.stdout.splitlines() if "::" in line]
    assert [entry for entry in entries if not any(selects(entry, TESTS / path, name) for path, name in tests)] == []
