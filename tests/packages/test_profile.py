"""The profile-guided build of packages: its training against the ordinary server, and its steps on a project of a few lines."""

import shutil

import pytest
from harness.server import BINARY, ROOT
from proof import run

PROJECT = {
    "CMakeLists.txt": """
        cmake_minimum_required(VERSION 4.4)
        project(small CXX)
        list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
        set(STATOR_UNIT_KB 300)
        include(StatorTargets)
        include(PrecompiledHeaders)
        set(STATOR_HEADERS_standard <model/shared.h>)
        add_subdirectory(archive)
        add_subdirectory(model)
        add_executable(stator main.cpp)
        stator_link_optimised_first(stator)
        target_link_libraries(stator PRIVATE archive model)
    """,
    "main.cpp": "int hot(int), cold(int), backup(int);\nint main(int n, char**) { return hot(n * 1000) + cold(n) + backup(n) == 0; }",
    "model/CMakeLists.txt": "set(STATOR_COLD cold)\nstator_library(model)",
    "model/shared.h": "#pragma once\n[[gnu::noipa]] inline int shared(int n) { return n % 7; }",
    "model/hot.cpp": '#include "model/shared.h"\nint hot(int n) { int sum = 0; while (n--) sum += shared(n); return sum; }',
    "model/cold.cpp": "int cold(int n) { return n; }",
    "archive/CMakeLists.txt": "stator_library(archive)",
    "archive/backup.cpp": '#include "model/shared.h"\nint backup(int n) { return shared(n); }',
    "deploy/train": '#!/bin/sh\n"$1" && test ! -e training-fails',
}


def test_the_server_accepts_the_training():
    assert run("deploy/train", BINARY, "--rounds", "1").count("trained ") == 4


def test_the_training_fails_without_a_server():
    assert "did not start" in run("deploy/train", shutil.which("false"), fails=True)


@pytest.fixture
def project(tmp_path):
    for folder in ("cmake", "deploy"):
        shutil.copytree(ROOT / folder, tmp_path / folder, ignore=shutil.ignore_patterns("cluster"))
    for name in ("CMakePresets.json", ".python-version"):
        shutil.copy(ROOT / name, tmp_path)
    for path, text in PROJECT.items():
        (tmp_path / path).parent.mkdir(exist_ok=True)
        (tmp_path / path).write_text(text + "\n")
    return tmp_path


def test_only_a_complete_profile_of_the_same_sources_is_used(project):
    def build(**how):
        return run("deploy/build_with_profile", cwd=project, **how)

    def why_refused():
        return run("deploy/build", "package", "-DSTATOR_PROFILE=use", cwd=project, fails=True)

    (project / "training-fails").touch()
    build(fails=True)
    assert "The profile is stale" in why_refused()
    (project / "training-fails").unlink()

    assert "warning" not in build()
    (compiled_again,) = (line for line in (project / "build/package.log").read_text().splitlines() if "Building CXX" in line)
    assert compiled_again.endswith("model_0_profiled.cpp.o")
    assert "gcov" not in run("nm", project / "build/package/stator")
    # GCC knows that the inline function is hot only if the linker kept its instrumented copy.
    assert ".text.hot._Z6sharedi" in run("objdump", "-h", project / "build/package" / compiled_again.split()[-1])
    assert "training" not in build()

    (project / "model/shared.h").write_text(PROJECT["model/shared.h"].replace("7", "8"))
    assert "The profile is stale" in run("ninja", "-C", project / "build/package", fails=True)
    assert "training" in build()

    next(project.rglob("*.gcda")).unlink()
    assert "The profile is missing" in why_refused()


def test_a_cross_build_is_told_how_to_do_without_a_profile(project):
    assert "STATOR_NO_PROFILE=1" in run("deploy/build", "package", "-DSTATOR_PROFILE=generate", "-DCMAKE_SYSTEM_NAME=Linux", cwd=project, fails=True)
