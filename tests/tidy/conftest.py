"""Which files the slow checks read."""

import pytest
from source_tree import changed


@pytest.fixture(scope="session")
def linted(request):
    """Takes paths, and returns those to lint: all of them, or with --quick those that have changed."""
    return lambda paths: [path for path in paths if path in changed() or not request.config.getoption("--quick")]
