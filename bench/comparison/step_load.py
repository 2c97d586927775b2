"""Runs steps of several requests on many connections. wrk cannot do that, because its scripts do not know their connection."""

import contextlib
import functools
import itertools
import re
import selectors
import socket
import time
from collections.abc import Iterator
from typing import NamedTuple

from comparison import load, shared
from comparison.pattern_steps import Request
from comparison.process import Failed

SAMPLE_INTERVAL_S = 0.02
RECEIVE_BYTES = 65536
SERVER_ERRORS_MAX = 1000  # on one connection
CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)


class Progress(NamedTuple):
    seconds: float
    steps: int
    cpu_seconds: float


@functools.cache
def head_of(operation: str) -> str:
    headers = {"Host": "127.0.0.1"} | shared.headers_for(operation)
    return "POST / HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in headers.items())


class Connection:
    """Has one request under way at a time."""

    def __init__(self, link: socket.socket, retries_server_errors: bool = False) -> None:
        self._link = link
        self._retries_left = SERVER_ERRORS_MAX if retries_server_errors else 0
        self._request = self._response = b""
        self._step: Iterator[Request] = iter(())

    def begin(self, step: Iterator[Request]) -> None:
        self._step = step
        self._send(*next(step))

    def receive(self) -> bool:
        """Returns whether the step has ended. A transaction that meets another one is repeated."""
        if not (received := self._link.recv(RECEIVE_BYTES)):
            raise Failed("the server closed a connection")
        self._response += received
        head, separator, body = self._response.partition(b"\r\n\r\n")
        length = CONTENT_LENGTH.search(head)
        if not separator or not (len(body) >= int(length[1]) if length else body.endswith(b"0\r\n\r\n")):
            return False
        self._response = b""
        if head.startswith(b"HTTP/1.1 200"):
            if request := next(self._step, None):
                self._send(*request)
            return request is None
        if head.startswith(b"HTTP/1.1 5") and self._retries_left:
            self._retries_left -= 1
        elif b"TransactionConflict" not in body:
            raise Failed(f"a request was refused: {body[:300].decode(errors='replace')}")
        self._link.sendall(self._request)
        return False

    def _send(self, operation: str, fields: str) -> None:
        self._request = f"{head_of(operation)}Content-Length: {len(fields) + 2}\r\n\r\n{{{fields}}}".encode()
        self._link.sendall(self._request)


def run(
    target: load.Target, steps: Iterator[Iterator[Request]], connections: int, seconds: float, retries_server_errors: bool = False
) -> list[Progress]:
    """Begins steps for so long, and then waits for those that are under way."""
    with contextlib.ExitStack() as stack:
        selector = stack.enter_context(selectors.DefaultSelector())
        ports = itertools.cycle((target.port, *target.more_ports))
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", next(ports)))) for _ in range(connections)]
        begun, ended = time.monotonic(), 0
        samples = [Progress(0, 0, target.processor_seconds())]
        for link in links:
            selector.register(link, selectors.EVENT_READ, Connection(link, retries_server_errors)).data.begin(next(steps))
        while selector.get_map():
            if not (ready := selector.select(load.ANSWER_TIMEOUT_S)):
                raise Failed(f"no response within {load.ANSWER_TIMEOUT_S:.0f} s")
            elapsed = time.monotonic() - begun
            for key, _ in ready:
                if not key.data.receive():
                    continue
                ended += 1
                if elapsed < seconds:
                    key.data.begin(next(steps))
                else:
                    selector.unregister(key.fileobj)
            if elapsed >= samples[-1].seconds + SAMPLE_INTERVAL_S or not selector.get_map():
                samples.append(Progress(elapsed, ended, target.processor_seconds()))
        return samples
