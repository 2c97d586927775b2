"""What the docs and the comments of new files refer to exists, and the page of formats lists what is stored."""

import os
import re

import pytest
from source_tree import CODE, LAYERS, files, older, text

FOLDERS = "|".join([*LAYERS, "bench", "cmake", "deploy", "examples", "tests"])
# A bare name may be another project's file, so only paths count.
SOURCE_PATH = re.compile(rf"(?<![\w/.*-])(?:{FOLDERS})/[\w/]+\.(?:h|cpp|capnp|py|lua|cmake)\b")


def prose_of(path):
    if path.endswith((*CODE, ".js", ".mjs")):
        return "\n".join(re.findall(r"//.*", text(path)))
    return text(path) if path.endswith((".md", ".capnp")) else ""


def anchors_of(page):
    """As GitHub derives them from the headings."""
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"^#+ (.*)", text(page), re.MULTILINE)}


def test_named_source_files_exist():
    """A path may leave out its first folders."""
    known = {path.split("/", depth)[-1] for path in files() for depth in range(path.count("/"))}
    named = [(path, name) for path in files() if path not in older() for name in SOURCE_PATH.findall(prose_of(path))]
    assert [f"{path}: {name}" for path, name in named if name not in known] == []


def test_links_lead_to_headings():
    wrong = [
        f"{path}: {page}#{anchor}"
        for path in files()
        if path.endswith(".md")
        for page, anchor in re.findall(r"\]\(([\w./-]+\.md)?#([^)]+)\)", text(path))
        if anchor not in anchors_of(os.path.join(os.path.dirname(path), page) if page else path)
    ]
    assert wrong == []


@pytest.mark.parametrize("column, header", [("row", "model/row_kind.h"), ("entry", "cluster/log/log_entry.h")])
def test_the_page_of_formats_lists_every_kind(column, header):
    enum = re.search(r"enum class \w+Kind\b.*?^};", text(header), re.DOTALL | re.MULTILINE)[0]
    table = text("docs/internals/storage_format.md").split(f"| Kind | {column.capitalize()} |")[1].split("\n\n")[0]
    assert re.findall(r"^\| (\d+) \|", table, re.MULTILINE) == re.findall(r"k\w+ = (\d+),", enum)
