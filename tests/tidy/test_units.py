"""Compiling files together (cmake/CompilationUnits.cmake) changes the meaning of none, and hides no missing include.

Each check takes seconds for a file or a unit. It reads some of what has changed and a seeded sample; with --quick no
sample, and with --long everything.
"""

import functools
import hashlib
import json
import pathlib
import re
import shlex
import subprocess

import pytest
from harness.seeds import chosen_seed
from harness.server import BINARY
from source_tree import LAYERS, ROOT, changed, folder_of, header_options

BUILD = BINARY.parent
SEED = str(chosen_seed())


@functools.cache
def units():
    """{the path of a unit of the product: (its files, its compiler's command without input and output)}"""
    found = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        unit = pathlib.Path(entry["file"])
        if not unit.name.startswith("stator_") or not unit.is_relative_to(BUILD.resolve()):
            continue
        sources = [path for path in re.findall(r'^#include "(.*)"$', unit.read_text(), re.MULTILINE) if folder_of(path) in LAYERS]
        if sources and "stator_mutants" not in entry["command"]:
            words = shlex.split(entry["command"])
            found[unit] = sources, words[: words.index("-o")]
    return found


def chosen(candidates, have_changed, count, config):
    """`count` candidates: first those that have changed, and otherwise in an order that the seed decides and new ones do not upset."""
    if config.getoption("--quick"):
        candidates, count = filter(have_changed, candidates), count // 2

    def rank(one):
        return not have_changed(one), hashlib.sha256(f"{SEED} {pathlib.PurePath(one).name}".encode()).digest()

    return sorted(candidates, key=rank)[: None if config.getoption("--long") else count]


def foreign_names(unit, sources, options):
    """The places in `sources` that refer to a private function, variable or type of another one. clang-query matches each file in turn."""
    matchers = []
    for source in sources:
        here = f'isExpansionInFileMatching("(^|/){source}$")'
        foreign = f'namedDecl(isInAnonymousNamespace(), isExpansionInFileMatching("[.]cpp$"), unless({here}))'
        matchers.append(f"expr({here}, anyOf(declRefExpr(to({foreign})), cxxConstructExpr(hasDeclaration({foreign}))))")
    command = ["clang-query-22", "-c", f"match expr(isExpansionInFileMatching(\"[.]cpp$\"), anyOf({', '.join(matchers)}, unless(anything())))", str(unit)]
    flags = ["-std=c++23", "-w", *options]
    done = subprocess.run([*command, "--", *flags], capture_output=True, text=True, check=False)
    assert re.search(r"^\d+ match(es)?\.$", done.stdout, re.MULTILINE) and "error:" not in done.stderr, done.stdout + done.stderr
    return re.findall(r'^(\S+:\d+):\d+: note: "root" binds here', done.stdout, re.MULTILINE)


def test_a_call_of_another_files_overload_is_noticed(tmp_path):
    (tmp_path / "a.cpp").write_text("namespace { int half(int n) { return n / 2; } }\nint a() { return half(3); }\n")
    (tmp_path / "b.cpp").write_text("namespace { double half(double n) { return n / 2; } }\ndouble b() { return half(3); }\n")
    (tmp_path / "unit.cpp").write_text('#include "a.cpp"\n#include "b.cpp"\n')
    assert foreign_names(tmp_path / "unit.cpp", ["a.cpp", "b.cpp"], []) == [f"{tmp_path}/b.cpp:2"]


@pytest.mark.timeout(3600)
def test_no_file_uses_a_private_name_of_another(pytestconfig):
    """Rename one of the two, or list the name in STATOR_FILE_NAMES."""
    for unit in chosen(units(), lambda unit: not changed().isdisjoint(units()[unit][0]), 2, pytestconfig):
        sources, command = units()[unit]
        assert foreign_names(unit, sources, header_options(shlex.join(command))) == []


@pytest.mark.timeout(3600)
def test_a_file_compiles_by_itself(pytestconfig):
    commands = {source: command for sources, command in units().values() for source in sources}
    for source in chosen(commands, lambda source: source in changed(), 10, pytestconfig):
        done = subprocess.run([*commands[source], "-fsyntax-only", ROOT / source], cwd=BUILD, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{source} lacks an include:\n{done.stderr[:4000]}"
