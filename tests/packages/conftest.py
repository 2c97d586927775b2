"""Debian systems that never saw the sources."""

import pytest
from harness import debian


@pytest.fixture(scope="session", autouse=True)
def packages_build(long_run):
    """Only the long run compiles packages as users get them; the others reuse the build of the tests."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("STATOR_QUICK_PACKAGE", "0" if long_run else "1")
        if not long_run:
            patch.setenv("DPKG_DEB_COMPRESSOR_TYPE", "none")
        yield


def made_and_closed():
    if reason := debian.why_not():
        pytest.skip(reason)
    made = []

    def make(suite=None):
        made.append(debian.Debian(suite))
        return made[-1]

    yield make
    for one in made:
        one.close()


@pytest.fixture
def system():
    """Makes one: system("trixie"), by default of this machine's release. All are gone after the test."""
    yield from made_and_closed()


@pytest.fixture(scope="module")
def systems():
    """The same, for systems that the tests of a file share."""
    yield from made_and_closed()
