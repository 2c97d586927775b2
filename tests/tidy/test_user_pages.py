"""Rules for the pages that users read: the README, and docs/ without the internals."""

import re

import pytest
from source_tree import files, text

PAGES = ["README.md", *(path for path in files() if re.fullmatch(r"docs/(?!internals/).*\.md", path))]
# Only words that are wrong in every sense. "Answer" and "member" have proper uses too.
USUAL_WORDS = {r"processor\s+time": "CPU time", r"stamp(?:s|ed)?": "timestamp"}
CODE = re.compile(r"^ *```.*?^ *```|`[^`\n]*`", re.MULTILINE | re.DOTALL)
HEADING_ROW = re.compile(r"^ *(\|.*)\n *\|[ :]*-[-|: ]*$", re.MULTILINE)


def problems(page):
    """Code is left out, since it quotes the program."""
    prose = CODE.sub("code", page)
    found = [f"a column has no heading: {row}" for row in HEADING_ROW.findall(prose) if re.search(r"\| *\|", row)]
    for odd, usual in USUAL_WORDS.items():
        found += [f"write {usual} for {word}" for word in re.findall(rf"\b{odd}\b", prose, re.IGNORECASE)]
    return found


@pytest.mark.parametrize(
    ("page", "count"),
    [
        ("| | Stator |\n|---|---|\n", 1),
        ("| Flag | |\n| :-- | --: |\n", 1),
        ("| `a` | B |\n|---|---|\n| | an empty cell |\n", 0),
        ("Stamps take processor\ntime.", 2),
        ("The timestamp is in `stamp`.\n```text\nprocessor time\n```\n", 0),
    ],
)
def test_problems_are_found(page, count):
    assert len(problems(page)) == count


def test_columns_have_headings_and_words_are_the_usual_ones():
    wrong = [f"{page}: {problem}" for page in PAGES for problem in problems(text(page))]
    assert not wrong, "\n".join(wrong)


def test_the_home_page_lists_every_page_of_the_sections():
    in_sections = [page.removeprefix("docs/") for page in PAGES if page.count("/") == 2]
    assert [page for page in in_sections if f"]({page})" not in text("docs/README.md")] == []
