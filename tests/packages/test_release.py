"""The GitHub workflows, which only a linter reads here, and the checksums of a release."""

import shutil

import pytest
from harness.server import ROOT
from proof import run


@pytest.fixture
def actionlint():
    run("tests/tools/conda", "actionlint", "actionlint=1.7.12")
    return ROOT / "build/actionlint/bin/actionlint"


def test_the_workflows_pass_actionlint(actionlint):
    run(actionlint, ".github/workflows/ci.yml", ".github/workflows/release.yml")


def test_the_checksums_cover_every_package(tmp_path):
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy", ignore=shutil.ignore_patterns("cluster"))
    shutil.copy(ROOT / "CMakeLists.txt", tmp_path)
    assert "has no package" in run("deploy/package", "checksums", cwd=tmp_path, fails=True)
    folder = tmp_path / "build/packages"
    names = {"stator_1_arm64.deb", "stator-1-linux-x86_64.tar.gz", "stator-1-image-x86_64.tar.gz", "stator-1-py3-none-any.whl"}
    for name in names:
        (folder / name).write_text(name)
        run("deploy/package", "checksums", cwd=tmp_path)
    assert {line.partition(":")[0] for line in run("sha256sum", "--check", "SHA256SUMS", cwd=folder).splitlines()} == names
