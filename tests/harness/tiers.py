"""A pytest plugin that gives tests the marks of tests/tiers.toml, and selects a tier by them."""

import functools
import pathlib
import sys
import tomllib

import pytest

TESTS = pathlib.Path(__file__).resolve().parents[1]
MARKS = tomllib.loads((TESTS / "tiers.toml").read_text())
MARKS["first"] += MARKS["quick"]
LONG_TIMEOUT_S = 3600  # The timeout in pytest.ini only suits the short form of a test.


def pytest_addoption(parser):
    parser.addoption("--tier", choices=["first", "second"], help="only the tests of that tier (tests/tiers.toml)")


def pytest_configure(config):
    """The first tier does not install the packages of the second, so importing one fails even on a machine that has it."""
    if config.getoption("--tier") == "first":
        for requirement in (TESTS / "requirements-second-tier.txt").read_text().split():
            sys.modules[requirement.partition("==")[0].replace("-", "_")] = None


_matches = functools.cache(pathlib.PurePath.match)  # Each worker compares every test with every entry.


def selects(entry, path, name):
    """`name` is that of a test with its parameters, as in test_put[small]."""
    files, _, test = entry.partition("::")
    return test in ("", name, name.partition("[")[0]) and _matches(path, files)


def tier_of(item):
    return next((tier for tier in ("first", "long") if item.get_closest_marker(tier)), "second")


def deselect(config, items, unwanted):
    config.hook.pytest_deselected(items=[item for item in items if unwanted(item)])
    items[:] = [item for item in items if not unwanted(item)]


def pytest_ignore_collect(collection_path, config):
    """The first tier must not import the other files, since it does not install their packages."""
    if config.getoption("--tier") != "first" or not collection_path.match("test_*.py"):
        return None
    return None if any(collection_path.match(entry.partition("::")[0]) for entry in MARKS["first"]) else True


@pytest.hookimpl(tryfirst=True)  # before -m reads the marks
def pytest_collection_modifyitems(config, items):
    for item in items:
        for mark, entries in MARKS.items():
            if any(selects(entry, item.path, item.name) for entry in entries):
                item.add_marker(mark)
        if config.getoption("--long", False) and "long_run" in item.fixturenames and not item.get_closest_marker("timeout"):
            item.add_marker(pytest.mark.timeout(LONG_TIMEOUT_S))
    if tier := config.getoption("--tier"):
        deselect(config, items, lambda item: tier_of(item) != tier)
