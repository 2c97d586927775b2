"""A database on the server that STATOR_TEST_SERVER names, which the pytest fixtures use in place of a process."""

from __future__ import annotations

import contextlib
import http.client
import json
import urllib.parse
import uuid
from typing import Self

from stator.server import Server, ServerError, admin_call

_FAILURES = (OSError, ValueError, http.client.HTTPException, ServerError)


class SharedDatabase(Server):
    """start() creates it, and stop() and kill() drop it."""

    def __init__(self, server_url: str, region: str, credentials: tuple[str, str]) -> None:
        super().__init__(in_memory=True, region=region, credentials=credentials)
        self._server_url = server_url.rstrip("/")
        self._endpoint_url = self._admin_url = f"{self._server_url}/databases/held-{uuid.uuid4()}"
        self._admin_headers = {"x-stator-region": urllib.parse.quote(region)}  # for a server with --separate-regions
        self._hold: http.client.HTTPResponse | None = None  # the server drops the database when this connection ends

    def start(self) -> Self:
        if self.running:
            return self
        advice = " It must be the http:// endpoint of `stator serve --in-memory --dev --database-per-key`."
        try:
            self._check_server()
            advice = ""
            self._hold = admin_call("POST", self.admin_url, "/hold", self._admin_headers)
            self.reset()
        except _FAILURES as error:
            self.stop()
            raise ServerError(f"STATOR_TEST_SERVER={self._server_url} gave no database ({error}).{advice}") from None
        return self

    def _check_server(self) -> None:
        if not self._server_url.startswith("http://"):
            raise ServerError("it does not begin with http://")
        with admin_call("GET", self._server_url, "/databases", {}) as response:
            listing = response.read()
        if not listing.startswith(b"{") or "databases" not in json.loads(listing):
            raise ServerError("it is another kind of server")

    def stop(self) -> None:
        if self._hold is None:
            return
        with contextlib.suppress(*_FAILURES):
            self._admin("POST", "/drop")
        self._hold.close()
        self._hold = None

    def kill(self) -> None:
        self.stop()

    @property
    def running(self) -> bool:
        return self._hold is not None

    @property
    def pid(self) -> int:
        raise ServerError("a database of STATOR_TEST_SERVER is not a process of this test run")

    def log(self) -> str:
        return f"See the log of the server at {self._server_url}."
