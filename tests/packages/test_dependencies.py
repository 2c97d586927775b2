"""What the scripts and CMake say on a system without apt, or with missing or unsupported libraries."""

import os
import pathlib
import shutil

import pytest
from harness.server import ROOT
from proof import run

DOCKER = "docker compose -f deploy/compose.yaml up"


@pytest.fixture
def programs(tmp_path, monkeypatch):
    """The only folder on the PATH. It has the programs of this system, except for apt and dpkg."""
    folder = tmp_path / "bin"
    folder.mkdir()
    newer = [pathlib.Path(shutil.which(name)) for name in ("cc", "c++", "g++", "cmake")]
    for name, program in {program.name: program for program in [*pathlib.Path("/usr/bin").iterdir(), *newer]}.items():
        if not name.startswith(("apt", "dpkg")):
            (folder / name).symlink_to(program)
    monkeypatch.setenv("PATH", str(folder))
    return folder


def configure(tmp_path, *settings, fails=False):
    return run("cmake", "--preset=release", "-B", tmp_path / "build", "-DSTATOR_TESTS=OFF", *settings, fails=fails)


def test_libraries_that_are_present_are_used_without_apt(programs, tmp_path):
    assert run("deploy/install", "build") == ""
    assert "missing" not in configure(tmp_path)


def test_missing_programs_are_named_without_apt(programs):
    (programs / "git").unlink()
    (programs / "ninja").unlink()
    output = run("deploy/quickstart", "--build-only", fails=True)
    assert "yourself: ninja git\n" in output and DOCKER in output


def old_compiler(folder):
    (folder / "g++").unlink()
    (folder / "g++").write_text("#!/bin/sh\necho 15.2.0\n")
    (folder / "g++").chmod(0o755)


def test_an_old_compiler_is_named_with_the_remedy(programs, tmp_path, monkeypatch):
    monkeypatch.delenv("CXX", raising=False)
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy", symlinks=True, ignore=shutil.ignore_patterns("cluster"))
    shutil.copy(ROOT / ".python-version", tmp_path)
    assert str(programs) in run("deploy/toolchain", "gcc", "cmake", cwd=tmp_path)
    old_compiler(programs)
    output = run("deploy/toolchain", "gcc", cwd=tmp_path, fails=True)
    assert "needs GCC 16" in output and "install micromamba" in output


def test_all_missing_libraries_are_named_at_once(programs, tmp_path):
    hidden = ["leveldb", "simdjson", "yaml-cpp"]
    output = configure(tmp_path, *(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in hidden), fails=True)
    assert all(f"  {name}" in output.lower() for name in hidden) and DOCKER in output
    assert "pugixml" not in output


def test_unsupported_versions_are_refused_until_they_are_gone(tmp_path):
    prefix = tmp_path / "newer"
    for path, text in {
        "include/caf/all.hpp": "",
        "include/caf/detail/build_config.hpp": "#define CAF_VERSION 10100\n",
        "include/hnswlib/hnswlib.h": "",
        "include/hnswlib/hnswalg.h": "size_t max_elements_; size_t chunk_count_;\n",
        "lib/cmake/leveldb/leveldbConfig.cmake": "",
        "lib/cmake/leveldb/leveldbConfigVersion.cmake": "set(PACKAGE_VERSION 1.24.0)\n",
    }.items():
        (prefix / path).parent.mkdir(parents=True, exist_ok=True)
        (prefix / path).write_text(text)
    output = configure(tmp_path, f"-DCMAKE_PREFIX_PATH={prefix}", fails=True)
    assert "has version 1.24.0" in output and "has version 1.1.0" in output and "those lack: chunk_count_\n" in output
    shutil.rmtree(prefix)
    configure(tmp_path)


def test_a_time_zone_needs_no_installed_file(tmp_path):
    (tmp_path / "tzdata.zi").write_text("Z Test/Zone 1 - TST\nL Test/Zone Old/Alias\n")
    zic = shutil.which("zic", path=f"{os.defpath}:/usr/sbin")
    run("cmake", f"-DSOURCE={tmp_path}/tzdata.zi", f"-DZIC={zic}", f"-DOUTPUT={tmp_path}/zones.cpp", "-P", "cmake/WriteTimeZones.cmake")
    source = (tmp_path / "zones.cpp").read_text()
    assert '"Test/Zone"' in source and '"Old/Alias"' in source
