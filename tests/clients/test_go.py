"""AWS SDK for Go v2: `go test` in go/. Compiling the SDK takes minutes, so only tests/run --clients collects it."""

import os
import pathlib
import subprocess

import pytest

from harness.manual import run_example
from harness.server import BINARY, ROOT

TESTS = pathlib.Path(__file__).with_name("go")


@pytest.mark.timeout(1200)
def test_go(server):
    environment = os.environ | {"STATOR_ENDPOINT": server.endpoint, "AWS_EC2_METADATA_DISABLED": "true"}
    command = [ROOT / "tests/tools/go", "test", "-count=1", "-v", "./..."]
    done = subprocess.run(command, cwd=TESTS, capture_output=True, text=True, timeout=1200, env=environment)
    assert done.returncode == 0, done.stdout[-8000:] + done.stderr[-4000:]
    assert done.stdout.count("--- PASS") == 3, done.stdout


@pytest.mark.timeout(1200)
def test_the_example_of_the_manual(tmp_path):
    assert run_example("docs/develop/sdks.md", "go", tmp_path / "main.go", [ROOT / "tests/tools/go", "run"], cwd=TESTS) == "Autobahn\n"


@pytest.mark.timeout(1200)
def test_the_example_for_test_suites(tmp_path):
    program, folder = tmp_path / "music.test", ROOT / "examples/testing"
    subprocess.run([ROOT / "tests/tools/go", "test", "-c", "-o", program, folder / "music_test.go"], cwd=TESTS, check=True)
    command = [program, "-test.v", "-test.count=2"]
    output = subprocess.check_output(command, cwd=folder, env={"PATH": str(BINARY.parent)}, stderr=subprocess.STDOUT, text=True)
    assert output.count("--- PASS") == 2 and "admin:/reset" not in output
