"""Servers under test time requests out after 30 s (conftest.py). Two kinds of tests need the 5 s that the product ships with:

- those in which requests cannot succeed, for example without a majority, and so last for the whole timeout;
- those that leave `stator stream consume` on an idle stream. The server holds its reads for most of the timeout, and the command
  gives up on a read after 7 s.

Such a test starts its servers with SHORT_TIMEOUT in their environment, or its file imports the fixture.
"""

import pytest

VARIABLE = "STATOR_TEST_REQUEST_TIMEOUT"
SHORT_TIMEOUT = {VARIABLE: "5"}


@pytest.fixture(autouse=True)
def short_request_timeout(monkeypatch):
    """Applies to the servers that the tests of the importing file start, but not to shared ones."""
    monkeypatch.delenv(VARIABLE, raising=False)
