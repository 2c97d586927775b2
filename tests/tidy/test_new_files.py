"""Formatters, linters and type checks for what is new. Files from before (older_files.txt) are left as they are."""

import json
import pathlib
import re
import shlex
import subprocess
import sys

import pytest
from harness.server import BINARY
from lint_cache import record_of
from source_tree import LAYERS, ROOT, code, files, header_options, older, text

BUILD = BINARY.parent


def new(paths):
    return [path for path in paths if path not in older()]


def run(*command):
    done = subprocess.run(command, cwd=ROOT, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    assert done.returncode == 0, f"{shlex.join(map(str, command))[:1000]}\n{done.stdout}"


def test_the_list_of_older_files_only_shrinks():
    assert sorted(older() - set(files())) == [], "these are gone: drop their lines"


def test_cpp_is_formatted():
    """`clang-format-22 -i FILE` repairs it."""
    run("clang-format-22", "--dry-run", "--Werror", *new(code()))


def compiler_options():
    """Where headers are found, as the build has it for the folder that includes all others."""
    commands = json.loads((BUILD / "compile_commands.json").read_text())
    command = next(entry for entry in commands if "stator_cli" in entry["command"] and "/cli/" in entry["command"])
    return header_options(command["command"])


def clang_tidy(paths, whole, *options):
    """Reads the files as one unit, `whole`: the headers that they share take the most time."""
    if not paths:
        return
    lines = []
    for number, path in enumerate(paths):
        # libFuzzer prescribes that one name. All others are unique among new files, so the unity build need not rename them.
        lines += [f"#define LLVMFuzzerTestOneInput fuzz_target_{number}", f'#include "{path}"', "#undef LLVMFuzzerTestOneInput"]
    whole.write_text("\n".join(lines) + "\n")
    checked = "|".join(re.escape(path) for path in paths)
    flags = ["-std=c++23", "-ferror-limit=0", "-Werror=thread-safety", f"-I{ROOT}"]
    flags += compiler_options()
    command = ["clang-tidy-22", "--quiet", "--warnings-as-errors=*", f"--header-filter=({checked})$"]
    command += [f"--config-file={ROOT}/.clang-tidy", *options, whole, "--", *flags]
    record = record_of(command, whole, flags)
    if not record.exists():
        run(*command)
        if record == record_of(command, whole, flags):  # A file may have been edited meanwhile.
            record.touch()


def test_a_changed_comment_in_a_header_is_linted_again(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    header = tmp_path / "shapes.h"
    lacks_override = "struct Shape { virtual void draw(); }; struct Line : Shape { void draw(); };"
    header.write_text(f"{lacks_override}  // NOLINT\n")
    for unit in ("one.cpp", "another.cpp"):
        clang_tidy([str(header)], tmp_path / unit)
    assert len(list((tmp_path / "stator-lint").iterdir())) == 1
    header.write_text(f"{lacks_override}\n")
    for _ in range(2):  # A failure leaves no record.
        with pytest.raises(AssertionError, match="modernize-use-override"):
            clang_tidy([str(header)], tmp_path / "one.cpp")


@pytest.mark.timeout(0)  # It needs minutes of CPU time, and tests/run gives it only what other tests leave
def test_clang_tidy_has_nothing_to_say(linted, tmp_path):
    clang_tidy(linted(new(code(*LAYERS, suffixes=(".h",))) + new(code(*LAYERS, suffixes=(".cpp",)))), tmp_path / "new_files.cpp")


def older_files_with_checked_locks():
    """Those that use os/mutex.h themselves, or define members of a class whose header does."""
    annotated = {path for path in code(*LAYERS) if re.search(r"\b(?:GUARDED_BY|REQUIRES)\(|\bos::\w*Mutex", text(path))}
    classes = {name for path in annotated for name in re.findall(r"(?m)^(?:class|struct) (\w+)(?: .*)? \{", text(path))}
    member = re.compile(rf"(?m)^(?:\w.* )?(?:{'|'.join(classes)})::[~\w:]+\(")
    return [path for path in code(*LAYERS) if path in older() and (path in annotated or member.search(text(path)))]


# clang-tidy refuses to run with the compiler's diagnostics alone. The added check finds a lock that is released at once.
ONLY_LOCKS = "--checks=-*,clang-diagnostic-thread-safety*,bugprone-unused-raii"


def test_older_files_respect_the_annotations(linted, tmp_path):
    """A unit for each file, since the private names of older files clash."""
    for path in linted(older_files_with_checked_locks()):
        clang_tidy([path], tmp_path / "older_file.cpp", ONLY_LOCKS)


@pytest.mark.parametrize("options", [[], [ONLY_LOCKS]], ids=["new", "older"])
def test_an_unguarded_access_is_reported(options, tmp_path):
    source = tmp_path / "counter.cpp"
    source.write_text("""
        #include "os/mutex.h"
        struct Counter {
          stator::os::Mutex mutex;
          int count GUARDED_BY(mutex) = 0;
          void reset() { count = 0; }
        };
    """)
    with pytest.raises(AssertionError, match="writing variable 'count' requires holding mutex 'mutex'"):
        clang_tidy([str(source)], tmp_path / "unit.cpp", *options)


def program_of(path):
    """The folder whose CMakeLists.txt builds a test's file. All unit tests count as one program, since each folder has a namespace."""
    if path.startswith("tests/unit/"):
        return "tests/unit"
    return next(str(folder) for folder in pathlib.PurePath(path).parents if (ROOT / folder / "CMakeLists.txt").exists())


NEW_TESTS = new(code("tests", suffixes=(".h",))) + new(code("tests", suffixes=(".cpp",)))


@pytest.mark.timeout(0)
@pytest.mark.parametrize("program", sorted({program_of(path) for path in NEW_TESTS}))
def test_clang_tidy_accepts_the_tests(program, linted, tmp_path):
    """A unit for each test program, since the names of different programs clash."""
    clang_tidy([path for path in linted(NEW_TESTS) if program_of(path) == program], tmp_path / "new_tests.cpp")


def test_ruff_has_nothing_to_say():
    run(sys.executable, "-m", "ruff", "check", "--no-cache", *new(path for path in files() if path.endswith(".py")))


def test_python_source_is_typed():
    """Of tests nobody asks it."""
    sources = [path for path in new(files()) if path.endswith(".py") and not path.startswith("tests/")]
    run(sys.executable, "-m", "mypy", "--cache-dir=/dev/null", *sources)
