"""Every mutex in a new product file is one that clang can check (os/mutex.h). test_new_files.py runs that check."""

import itertools
import re

import pytest
from source_tree import LAYERS, code, older, text

UNCHECKED_MUTEX = re.compile(r"\b(?:std|boost)::\w*mutex\b|\bpthread_(?:mutex|rwlock|spinlock)_t\b")
DECLARATION = re.compile(r"( *)(?:\w+ )*(?:\w+::)*(?:Shared)?Mutex (\w+(?:, \w+)*)(?:\{\})?;")
ANNOTATION = re.compile(r"\b(?:GUARDED_BY|REQUIRES)\(([^)]*)\)")
NEW_FILES = [path for path in code(*LAYERS) if path not in older() and path != "os/mutex.h"]


def without_comments(source):
    return re.sub(r"//.*", "", source)


def scope_of(lines, number, indent):
    """The text of the class or function that has the line, found by indentation. Access labels have one space less."""

    def is_inside(line):
        return not line or line.startswith(indent[1:])

    before = list(itertools.takewhile(is_inside, reversed(lines[:number])))
    return "\n".join([*reversed(before), *itertools.takewhile(is_inside, lines[number:])])


def unexplained_mutexes(source):
    lines = source.splitlines()
    for number, line in enumerate(lines):
        declared = DECLARATION.match(line)
        if declared and not re.search(r"//.*\borders\b", line):
            annotations = ANNOTATION.findall(without_comments(scope_of(lines, number, declared[1])))
            named = re.findall(r"\w+", " ".join(annotations))
            yield from (name for name in declared[2].split(", ") if name not in named)


def test_new_files_use_the_checked_mutex():
    wrong = [f"{path}: {name}" for path in NEW_FILES for name in UNCHECKED_MUTEX.findall(without_comments(text(path)))]
    assert wrong == [], "use os::Mutex"


def test_every_mutex_says_what_it_protects():
    wrong = [f"{path}: {name}" for path in NEW_FILES for name in unexplained_mutexes(text(path))]
    assert wrong == [], "mark its fields with GUARDED_BY or, if it has none, write `// orders ...` on its line"


@pytest.mark.parametrize(("members", "expected"), [
    ("mutable os::Mutex a_;\n  int count_ GUARDED_BY(a_);", []),
    ("void add() REQUIRES(a_);\n\n private:\n  os::Mutex a_, b_;", ["b_"]),
    ("os::Mutex a_;  // orders the writes to the file", []),
    ("os::SharedMutex a_;  // GUARDED_BY(a_) in a comment", ["a_"]),
    ("os::Mutex a_;\n};\nclass Other {\n  os::Mutex a_;\n  int count_ GUARDED_BY(a_);", ["a_"]),
])
def test_an_unexplained_mutex_is_found(members, expected):
    assert list(unexplained_mutexes(f"class Counter {{\n  {members}\n}};\n")) == expected
