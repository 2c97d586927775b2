"""The GitHub workflows, which only a linter reads here, and the image's build and the checksums of a release."""

import shutil

import pytest
from harness import containers
from harness.server import ROOT
from proof import run


@pytest.fixture
def actionlint():
    run("deploy/conda", "actionlint", "actionlint=1.7.12")
    return ROOT / "build/actionlint/bin/actionlint"


def test_the_workflows_pass_actionlint(actionlint):
    run(actionlint, ".github/workflows/ci.yml", ".github/workflows/release.yml")


@pytest.fixture
def scripts(tmp_path):
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy", ignore=shutil.ignore_patterns("cluster"))
    shutil.copy(ROOT / "CMakeLists.txt", tmp_path)


def test_only_the_image_of_a_release_has_the_training_run(scripts, tmp_path):
    assert containers.DOCKERFILE.count("\nARG STATOR_QUICK_PACKAGE=1\n") == 1
    (tmp_path / "docker").symlink_to("/bin/echo")
    arguments = run("deploy/package", "image", cwd=tmp_path, env={"PATH": f"{tmp_path}:/usr/bin:/bin"})
    assert "--build-arg STATOR_QUICK_PACKAGE=0 " in arguments


def test_a_clone_on_windows_has_scripts_that_run_in_the_image(scripts, tmp_path):
    shutil.copy(ROOT / ".gitattributes", tmp_path)
    run("git", "init", cwd=tmp_path)
    run("git", "add", ".", cwd=tmp_path)
    run("git", "-c", "core.autocrlf=true", "checkout-index", "--all", "--prefix=clone/", cwd=tmp_path)
    run("clone/deploy/package", "--help", cwd=tmp_path)


def test_the_checksums_cover_every_package(scripts, tmp_path):
    assert "has no package" in run("deploy/package", "checksums", cwd=tmp_path, fails=True)
    folder = tmp_path / "build/packages"
    names = {"stator_1_arm64.deb", "stator-1-npm-x86_64.tgz", "stator-1-linux-x86_64.tar.gz", "stator-1-image-x86_64.tar.gz", "stator-1-py3-none-any.whl"}
    for name in names:
        (folder / name).write_text(name)
        run("deploy/package", "checksums", cwd=tmp_path)
    assert {line.partition(":")[0] for line in run("sha256sum", "--check", "SHA256SUMS", cwd=folder).splitlines()} == names
