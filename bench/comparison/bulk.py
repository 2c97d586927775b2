"""Loads millions of items into Stator. With http.client, the loader would take as much processor time as the server."""

import collections
import contextlib
import json
import random
import re
import socket
import time
from collections.abc import Iterable, Iterator
from typing import Any

from comparison import data, work
from comparison.process import Failed

CONNECTIONS = 16
RETRY_PAUSE_S = 0.02


def batches(item: dict[str, Any], items: int, tables: list[str], noise: str, start: int = 0) -> Iterator[str]:
    """The bodies that put the items from `start` to items - 1, which go to the tables in turn. The item has a KEY, and then a VALUE or NOISE."""
    put = json.dumps({"PutRequest": {"Item": item}})
    before, _, between, varying, after = re.split(f"({work.KEY}|{work.VALUE}|{work.NOISE}+)", put)
    chance, length = random.Random(0).random, len(varying)
    for number, table in enumerate(tables):
        keys = range(start + number, items, len(tables))
        for first in range(0, len(keys), work.BATCH):
            puts = []
            for key in keys[first : first + work.BATCH]:
                at = int(chance() * (len(noise) - length))
                puts.append(f"{before}{key:08}{between}{noise[at : at + length]}{after}")
            yield f'{{"RequestItems":{{"{table}":[{",".join(puts)}]}}}}'


class Connection:
    """Has at most one batch under way."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._socket = socket.create_connection(("127.0.0.1", port), data.TIMEOUT_S)
        self._answers = self._socket.makefile("rb")
        self._body = ""

    def close(self) -> None:
        self._answers.close()
        self._socket.close()

    def send(self, body: str) -> None:
        self._body = body
        self._socket.sendall(work.Template(1, "/", "BatchWriteItem", body).text(self._port).encode())

    def finish(self) -> None:
        """Returns once the whole batch is stored. Repeats it while the server is overloaded."""
        deadline = time.monotonic() + data.TIMEOUT_S
        while self._body:
            status, answer = self._receive()
            if status == 200 and b"PutRequest" not in answer:
                self._body = ""
            elif (status == 400 and not re.search(b"Throttling|Exceeded", answer)) or time.monotonic() > deadline:
                raise Failed(f"BatchWriteItem is refused: {answer[:300].decode(errors='replace')}")
            else:
                time.sleep(RETRY_PAUSE_S)
                self.send(self._body)

    def _receive(self) -> tuple[int, bytes]:
        head = b""
        while (line := self._answers.readline()) != b"\r\n":
            if not line:
                raise Failed("the server closed a connection")
            head += line
        length = int(head.lower().partition(b"content-length:")[2].split()[0])
        return int(head.split(maxsplit=2)[1]), self._answers.read(length)


def load(port: int, bodies: Iterable[str]) -> None:
    with contextlib.ExitStack() as stack:
        connections = collections.deque(stack.enter_context(contextlib.closing(Connection(port))) for _ in range(CONNECTIONS))
        for body in bodies:
            connections[0].finish()
            connections[0].send(body)
            connections.rotate(-1)
        for connection in connections:
            connection.finish()
