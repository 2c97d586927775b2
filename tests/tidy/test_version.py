"""The changelog and the manual name the version that CMakeLists.txt has."""

import re

from source_tree import files, text

VERSION = re.search(r"project\(stator VERSION ([\d.]+)", text("CMakeLists.txt"))[1]


def test_the_changelog_and_the_upgrade_steps_begin_with_this_version():
    for page in ("CHANGELOG.md", "docs/reference/upgrade_steps.md"):
        assert re.search(r"^## (.*)", text(page), re.MULTILINE)[1].split()[-1] == VERSION, page


def test_sample_outputs_show_this_version():
    pages = [path for path in files() if path.endswith(".md")]
    shown = {(page, version) for page in pages for version in re.findall(r"^[Ss]tator (\d+\.\d+\.\d+)", text(page), re.MULTILINE)}
    assert {version for _, version in shown} == {VERSION}, shown
