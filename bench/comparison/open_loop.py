"""Clients whose requests arrive at random moments, whether or not earlier ones have ended. They never retry."""

import asyncio
import contextlib
import importlib
import multiprocessing
import os
import random
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

TIMEOUT_S = 10.0
CONNECTIONS_KEPT = 400  # for each port; with few, every burst would also measure new connections
Port = int | tuple[str, int]  # on loopback, or with its host


class Client(NamedTuple):
    operation: str
    body: Callable[[], object]
    rate: float


class Call(NamedTuple):
    operation: str
    began: float  # by time.monotonic(), which all processes share
    ms: float
    error: str  # empty after a success


async def _send(ports: Sequence[Port], clients: Sequence[Client], continues: Callable[[], bool]) -> list[Call]:
    harness: Any = importlib.import_module("harness.exchanges")
    harness.CONNECTIONS_KEPT = CONNECTIONS_KEPT  # This affects only the clients' process.
    draw, rates = random.Random(1), [client.rate for client in clients]
    calls: list[Call] = []

    async def call(client: Client, port: Port) -> None:
        body, began = client.body(), time.monotonic()
        try:
            address = ("127.0.0.1", port) if isinstance(port, int) else port
            status, response = await exchanges.call(address, client.operation, body, TIMEOUT_S)
            error = "" if status == 200 else f"{status} {response.decode()}"
        except (harness.NotSent, harness.Unanswered) as failure:
            error = repr(failure)
        calls.append(Call(client.operation, began, 1000 * (time.monotonic() - began), error))

    with contextlib.closing(harness.Exchanges()) as exchanges:
        async with asyncio.TaskGroup() as group:
            due = time.monotonic()
            while clients and continues():
                due += draw.expovariate(sum(rates))
                await asyncio.sleep(due - time.monotonic())
                group.create_task(call(draw.choices(clients, rates)[0], draw.choice(ports)))
    return calls


@contextlib.contextmanager
def running(ports: Sequence[Port], clients: Sequence[Client]) -> Iterator[list[Call]]:
    """Fills the list when the block ends. The clients have their own process, so that they never wait for the caller's interpreter."""
    context, parent = multiprocessing.get_context("fork"), os.getpid()
    stop, (receiver, sender) = context.Event(), context.Pipe(duplex=False)

    def run() -> None:
        receiver.close()
        sender.send(asyncio.run(_send(ports, clients, lambda: not stop.is_set() and os.getppid() == parent)))

    calls: list[Call] = []
    process = context.Process(target=run)
    process.start()
    sender.close()
    try:
        yield calls
        stop.set()
        calls += receiver.recv()
    finally:
        process.kill()
        process.join()
        receiver.close()
