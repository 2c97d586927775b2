"""Puts the server's warnings into pytest's summary, and its failed requests into the report of a failed test."""

from __future__ import annotations

from collections.abc import Generator
from typing import Any

import pytest

from stator.server import Server

_REQUESTS_SHOWN = 10
# Reuse is advised once this many starts have each taken this long. A single one may be due to a busy machine.
_SLOW_STARTS = 5
_SLOW_START_S = 0.5


class Reporter:
    """Python's own warnings would fail the suites that turn them into errors."""

    def __init__(self) -> None:
        self._server: Server | None = None
        self._last_request = 0
        self._warnings: dict[str, None] = {}
        self._slow_starts = 0

    def warn(self, warning: str) -> None:
        self._warnings[warning] = None

    def count_start(self, seconds: float) -> None:
        """Counts the start of a server that `stator_reuse` would have saved."""
        self._slow_starts += seconds >= _SLOW_START_S
        if self._slow_starts == _SLOW_STARTS:
            self.warn("tests wait for new servers to load their data; set stator_reuse = true to reset one server instead")

    def watch(self, server: Server) -> None:
        self._server, self._last_request = server, 0
        self._new_requests()

    def _new_requests(self) -> list[dict[str, Any]]:
        requests = self._server.failed_requests(self._last_request) if self._server else []
        self._last_request = requests[-1]["number"] if requests else self._last_request
        return requests

    def unwatch(self) -> None:
        if self._server:
            self._warnings.update(dict.fromkeys(self._server.warnings()))
        self._server = None

    def pytest_runtest_logstart(self) -> None:
        self._new_requests()

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, Any]:
        report = (yield).get_result()
        requests = self._new_requests()[-_REQUESTS_SHOWN:] if report.failed else []
        lines = [f"{one['operation']} {one.get('table', '')}: {one['error']} {one.get('message', '')!r}" for one in requests]
        if lines:
            report.sections.append(("The last failed requests to Stator", "\n".join(lines)))

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        """A worker of pytest-xdist sends its warnings to the main process, which gets them in the next hook."""
        getattr(session.config, "workeroutput", {})["stator_warnings"] = list(self._warnings)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        self._warnings.update(dict.fromkeys(getattr(node, "workeroutput", {}).get("stator_warnings", [])))

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        for warning in self._warnings:
            terminalreporter.write_line(f"stator: warning: {warning}", yellow=True)
