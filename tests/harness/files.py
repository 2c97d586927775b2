"""The files of a folder that a server writes to, and deletes from, while a test looks."""

import contextlib
import os
import pathlib


def files_in(folder):
    """Unlike rglob, os.walk passes over a folder that is deleted under its eyes."""
    for top, _, names in os.walk(folder):
        for name in names:
            yield pathlib.Path(top, name)


def thread_files(pid, name):
    """Yields the text of a file in /proc for each thread of a process, except those that end meanwhile."""
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            yield (thread / name).read_text()


def content(path):
    """Empty when the server has deleted the file since it was found."""
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return b""


def replace_text(path, text):
    """In one step, for a file that a server reads at any time."""
    unfinished = path.with_suffix(".new")
    unfinished.write_text(text)
    unfinished.rename(path)
