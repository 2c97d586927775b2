"""The random calls need Java and DynamoDB Local: they are collected only where a long run asks for them."""

import pytest


def pytest_ignore_collect(collection_path, config):
    return True if collection_path.name in ("test_random.py", "test_statements.py") and not config.getoption("--long") else None


@pytest.fixture
def server(own_server):
    """Answers such as that of ListTables are compared whole, so no other test may have left a table on this server."""
    return own_server()
