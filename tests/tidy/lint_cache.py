"""Remembers the inputs that clang-tidy has accepted, as ccache does for the compiler. Deleting the folder is always safe."""

import hashlib
import os
import pathlib
import subprocess

from source_tree import ROOT


def record_of(command, unit, compiler_options):
    """The file that exists once `command` has accepted `unit`. Its name covers the linter, its settings and all text that it reads."""

    def output(*words):
        # If the preprocessor fails, so does the linter, which reports the cause.
        return subprocess.run(words, cwd=ROOT, capture_output=True, check=False).stdout

    # Unlike ordinary preprocessing, this keeps macros and comments, such as NOLINT.
    source = output("clang++-22", "-E", "-frewrite-includes", *compiler_options, unit)
    inputs = b"\0".join([*map(os.fsencode, command), output(command[0], "--version"), (ROOT / ".clang-tidy").read_bytes(), source])
    inputs = inputs.replace(bytes(unit), b"UNIT").replace(bytes(ROOT), b"ROOT")  # Other clones share the records.
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "stator-lint"
    folder.mkdir(parents=True, exist_ok=True)
    return folder / hashlib.sha256(inputs).hexdigest()
