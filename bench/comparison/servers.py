"""The servers of a comparison: installed, started and filled. One that cannot take part is left out, with the reason."""

import http.client
import pathlib
import random
import shutil
import time
from collections.abc import Callable, Iterable

from comparison import data, peers, work
from comparison.peers import Peer, Server
from comparison.process import Failed, say, undisturbed
from comparison.rounds import Plan
from comparison.tables import Costs

FLUSH_S = 1.0  # until a server has written what it buffers


class Servers:
    """Those that run, by name. close() stops them."""

    def __init__(self, folder: pathlib.Path, plan: Plan) -> None:
        self._folder = folder
        self._plan = plan
        self.running: dict[str, Server] = {}
        self.costs: dict[str, Costs] = {}
        self.reasons: list[str] = []

    def close(self) -> None:
        with undisturbed():
            for server in self.running.values():
                server.stop()

    def start(self, chosen: Iterable[Peer]) -> None:
        left = [peer for peer in chosen if self._can(peer, self._install)]
        order = random.Random(self._plan.seed)
        for _ in range(self._plan.rounds):
            for peer in order.sample(left, len(left)):
                if not self._can(peer, self._time_start):
                    left.remove(peer)
        for peer in left:
            if not self._can(peer, self._fill) and peer.name in self.running:
                self.running.pop(peer.name).stop()

    def note_memory(self) -> None:
        """After the load."""
        for server in self.running.values():
            self._can(server.peer, self._note_memory)

    def _note_memory(self, peer: Peer) -> None:
        self.costs[peer.name].loaded = self.running[peer.name].process.memory_bytes()

    def _can(self, peer: Peer, step: Callable[[Peer], None]) -> bool:
        try:
            step(peer)
        except (Failed, OSError, http.client.HTTPException) as failure:
            self.reasons.append(f"{peer.title}: {failure}")
            say(f"left out: {self.reasons[-1]}")
            return False
        return True

    def _install(self, peer: Peer) -> None:
        say(f"{peer.title}: {' '.join(peer.install) or 'is there'}")
        peers.install(peer)

    def _time_start(self, peer: Peer) -> None:
        folder = self._folder / f"{peer.name}-start"
        server = Server(peer, folder)
        server.stop()
        shutil.rmtree(folder)
        self.costs.setdefault(peer.name, Costs([])).starts.append(server.start_seconds)

    def _fill(self, peer: Peer) -> None:
        begun = time.monotonic()
        server = self.running[peer.name] = Server(peer, self._folder / peer.name)
        server.settle()
        costs, before = self.costs[peer.name], server.disk_bytes()
        costs.idle = server.process.memory_bytes()
        data.fill(server, self._plan.base_size, self._plan.items)
        time.sleep(FLUSH_S)
        costs.disk = (server.disk_bytes() - before) / self._plan.items
        for size in self._plan.sizes:
            if size != self._plan.base_size:
                data.fill(server, size, self._plan.items)
        if peer.protocol == "dynamodb":
            self._fill_other_tables(data.Caller(server.port))
        say(f"{peer.title}: started and filled in {time.monotonic() - begun:.0f} s")

    def _fill_other_tables(self, caller: data.Caller) -> None:
        needed = {work.WORKS[name].table for name in self._plan.works}
        if work.LISTS in needed:
            data.fill_lists(caller, self._plan.items // work.LIST_ITEMS)
        if work.FRESH in needed:
            data.create(caller, work.FRESH)
            data.fill_table(caller, self._plan.base_size, self._plan.items, work.FRESH)
        if work.QUEUE in needed:
            data.fill_queue(caller)
