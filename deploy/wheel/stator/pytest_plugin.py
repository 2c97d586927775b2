"""The pytest fixtures of Stator. They are there once the package is installed.

    def test_orders(stator_client):
        stator_client.create_table(...)

Each test gets a server of its own, which starts in some milliseconds. It has the tables and data of pytest's setting `stator_init`,
or none. While it runs, the environment leads every client that boto3 makes to it: the code under test needs no change, and no call
reaches AWS.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

from stator.server import Server, ServerError

if TYPE_CHECKING:
    from mypy_boto3_dynamodb import DynamoDBClient

# What would lead a client elsewhere, or keep it from reading the endpoint.
_MISLEADING = ("AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_SESSION_TOKEN", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("stator_init", "file or folder with the tables and data that each test's Stator starts with")


def _new_server(config: pytest.Config) -> Server:
    init = config.getini("stator_init")
    base = config.inipath.parent if config.inipath else config.rootpath
    return Server(in_memory=True, dev=True, init=base / init if init else None)


@pytest.fixture(scope="session")
def _stator_servers(pytestconfig: pytest.Config) -> list[Server]:
    """The last test's server: the next one takes its port, for clients that the program keeps."""
    return [_new_server(pytestconfig)]


@pytest.fixture
def stator_server(
    _stator_servers: list[Server], monkeypatch: pytest.MonkeyPatch, pytestconfig: pytest.Config
) -> Iterator[Server]:
    """A running stator.Server that allows reset() and add_fault(), and the environment that leads boto3 to it."""
    try:
        server = _stator_servers[0].start()
    except ServerError:  # someone took the port between two tests
        server = _stator_servers[0] = _new_server(pytestconfig).start()
    with server:
        for name in _MISLEADING:
            monkeypatch.delenv(name, raising=False)
        for name, value in server.environment().items():
            monkeypatch.setenv(name, value)
        yield server


@pytest.fixture
def stator_client(stator_server: Server) -> DynamoDBClient:
    """A boto3 client of this test's server."""
    return stator_server.client()
