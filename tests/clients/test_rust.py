"""AWS SDK for Rust: `cargo test` in rust/. Compiling the SDK takes minutes, so only tests/run --clients collects it."""

import os
import pathlib
import subprocess

import pytest

from harness.server import ROOT

TESTS = pathlib.Path(__file__).with_name("rust")
COMPILE_TIMEOUT_S = 3600  # once: what is compiled stays in build/rust


@pytest.mark.timeout(COMPILE_TIMEOUT_S)
def test_rust(server):
    environment = os.environ | {"STATOR_ENDPOINT": server.endpoint}
    command = [ROOT / "tests/tools/rust", "test", "--locked"]
    done = subprocess.run(command, cwd=TESTS, capture_output=True, text=True, timeout=COMPILE_TIMEOUT_S, env=environment)
    assert done.returncode == 0, done.stdout[-8000:] + done.stderr[-4000:]
    assert "test result: ok. 3 passed; 0 failed" in done.stdout, done.stdout
