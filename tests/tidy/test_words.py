"""New files and the docs use the usual words of the field. Older files (older_files.txt) keep theirs, and so do the names that their
headers declare and the names that are stored or published."""

import functools
import re

import pytest
from source_tree import files, older, text

USUAL_WORDS = {
    r"(un)?hear(s|d|ing)?": "receive, learn, on_reply",
    r"wish(es|ed|ing)?": "desired state",
    r"truths?": "boolean",
    r"patience": "timeout",
    r"complain(s|ed|ing|ts?)?": "error",
    r"errands?": "fan-out",
    r"anew": "again",
    r"astray": "skewed",
    r"mend(s|ed|ing)?": "repair",
}
ODD_WORD = re.compile("|".join(USUAL_WORDS))
# A metric, its alert, a field of a message between nodes, and a function that older files call.
KEPT_NAMES = {"stator_clock_astray", "StatorClockAstray", "clockAstray", "truth_field"}
# Recorded outputs, lists of other files, and this test. All other text is read, whatever its suffix.
EXEMPT = ("tests/data/", "tests/tidy/older_files.txt", "tests/tidy/test_words.py")
LOCK_FILES = ("lock.json", ".lock", ".sum")  # a checksum can spell any word


def words_of(name):
    """The parts of snake_case, CamelCase and UPPER_CASE, in lower case."""
    return [word.lower() for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+", name)]


@functools.cache
def names_of_older_files():
    """The names of older headers, of what they declare, and of older tests. A single word is no such name: it could be prose."""
    names = set()
    for path in older():
        source = re.sub(r"//.*", "", text(path))
        names.update(re.findall(r"\w+", f"{path} {source}") if path.endswith(".h") else re.findall(r"TEST\w*\(\w+,\s*(\w+)", source))
    return {name for name in names if len(words_of(name)) > 1}


def odd_names(line, is_cpp):
    """In C++, access to a member is allowed. If a new file declares that member, the declaration is refused."""
    if is_cpp:
        line = re.sub(r"(?<=[\w)\]])(\.|->)\w+", " ", line)
    suspects = [name for name in re.findall(r"\w+", line) if ODD_WORD.search(name.lower())]
    return [
        name
        for name in suspects
        if any(ODD_WORD.fullmatch(word) for word in words_of(name)) and name not in KEPT_NAMES and name not in names_of_older_files()
    ]


@pytest.mark.parametrize(
    "line, found",
    [
        ("// Wishes are heard anew.", ["Wishes", "heard", "anew"]),
        ("constexpr auto kPatience = PATIENCE_S;", ["kPatience", "PATIENCE_S"]),
        ('bool heard_ = fail("no truth value");', ["heard_", "truth"]),
        ("// The heartbeat recommends an amendment.", []),
        ("if (contact.heard && truth_of(value)) folder.lock(kLockPatience);", []),
    ],
)
def test_odd_words_are_found_in_comments_names_and_messages(line, found):
    assert odd_names(line, is_cpp=True) == found


def test_new_files_use_the_usual_words():
    wrong = [
        f"{path}:{number}: {name}; write {usual}"
        for path in files()
        if not path.startswith(EXEMPT) and not path.endswith(LOCK_FILES) and path not in older() and "\0" not in text(path)
        for number, line in enumerate(text(path).splitlines(), 1)
        if ODD_WORD.search(line.lower())
        for name in odd_names(line, path.endswith((".h", ".cpp")))
        for odd, usual in USUAL_WORDS.items()
        if any(re.fullmatch(odd, word) for word in words_of(name))
    ]
    assert not wrong, "\n".join(wrong)
