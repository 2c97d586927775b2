"""AWS SDK for Java 2 with its enhanced client: `mvn test` in java/. Only tests/run --clients collects it."""

import os
import pathlib
import re
import shutil
import subprocess
from xml.etree import ElementTree

import pytest

from harness.manual import run_example
from harness.server import BINARY, ROOT

TESTS = pathlib.Path(__file__).with_name("java")


@pytest.mark.timeout(1200)
def test_java(server, tmp_path):
    environment = os.environ | {"STATOR_ENDPOINT": server.endpoint, "AWS_EC2_METADATA_DISABLED": "true"}
    command = ["mvn", "--batch-mode", "--no-transfer-progress", "--file", str(TESTS / "pom.xml"), "test"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=1200, env=environment)
    assert done.returncode == 0, done.stdout[-10000:] + done.stderr[-2000:]
    ran = re.search(r"Tests run: (\d+), Failures: 0, Errors: 0, Skipped: 0", done.stdout)
    assert ran and int(ran[1]) == 5, done.stdout

    # Maven's report has the SDK's class path, so the manual's example needs neither another run of Maven nor another plugin.
    report = ElementTree.parse(ROOT / "build/java/surefire-reports/TEST-stator.SdkTest.xml")
    class_path = report.find(".//property[@name='surefire.test.class.path']").get("value")
    assert run_example("docs/develop/sdks.md", "java", tmp_path / "Example.java", ["java", "-cp", class_path]) == "Autobahn\n"


@pytest.mark.timeout(1200)
def test_the_example_for_test_suites(tmp_path):
    (tmp_path / "pom.xml").write_text(re.sub("<directory>.*</directory>", "", (TESTS / "pom.xml").read_text()))
    shutil.copytree(ROOT / "examples/testing", tmp_path / "src/test/java")
    shutil.copytree(ROOT / "examples/music", tmp_path / "examples/music")
    environment = os.environ | {"PATH": f"{BINARY.parent}:{os.environ['PATH']}", "AWS_EC2_METADATA_DISABLED": "true"}
    done = subprocess.run(["mvn", "--batch-mode", "test"], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert "Tests run: 2, Failures: 0, Errors: 0" in done.stdout, done.stdout[-5000:]
    assert "admin:/reset" not in done.stdout + done.stderr
