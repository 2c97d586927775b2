"""Fixtures of the console's tests. Clients whose toolchains take minutes are collected only where they are asked for: tests/run --clients."""

import pytest
from harness.networks import steady_network

SLOW = {"test_admin_ui.py", "test_go.py", "test_java.py", "test_kcl.py", "test_rust.py"}


def pytest_ignore_collect(collection_path, config):
    return True if collection_path.name in SLOW and not config.getoption("--slow-clients") else None


@pytest.fixture(scope="module")
def browser():
    """It has a network of its own, so it reaches only the servers that are started after it."""
    from harness.browser import chromium  # not at the top, since the first tier has no Playwright

    with steady_network(), chromium() as one:
        yield one


@pytest.fixture
def console(browser):
    from harness.browser import console_tab

    with console_tab(browser) as tab:
        yield tab
