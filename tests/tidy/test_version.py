"""The changelog and the manual name the version that CMakeLists.txt has."""

import re

from source_tree import files, text

VERSION = re.search(r"project\(stator VERSION ([\d.]+)", text("CMakeLists.txt"))[1]


def test_the_changelog_and_the_upgrade_steps_begin_with_this_version():
    """Between releases, one section for the next version may come first."""
    for page, unreleased in (("CHANGELOG.md", "Unreleased"), ("docs/reference/upgrade_steps.md", "The next version")):
        headings = re.findall(r"^## (.*)", text(page), re.MULTILINE)
        assert headings[1 if headings[0] == unreleased else 0].split()[-1] == VERSION, page


def test_sample_outputs_show_this_version():
    pages = [path for path in files() if path.endswith(".md")]
    shown = {(page, version) for page in pages for version in re.findall(r"^[Ss]tator (\d+\.\d+\.\d+)", text(page), re.MULTILINE)}
    assert {version for _, version in shown} == {VERSION}, shown
