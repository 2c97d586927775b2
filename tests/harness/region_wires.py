"""A network between single-process regions that can be cut, delayed and narrowed: TCP relays on loopback."""

import contextlib
import json
import queue
import socket
import threading
import time

from harness.regions import Region

PIECE_BYTES = 16 * 1024


class Direction:
    """From one region to another. All connections share its bandwidth, and its queue has no bound."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.busy_until = 0.0
        self.cut = False


class Wires:
    """Pairs the regions through relays. `delay_s` and `bytes_per_second` (0: no limit) apply to each direction."""

    def __init__(self, *regions: Region) -> None:
        self.delay_s = 0.0
        self.bytes_per_second = 0
        both = [(one, other) for one in regions for other in regions if one is not other]
        self.directions = {(one.name, other.name): Direction() for one, other in both}
        self.listeners = [socket.create_server(("127.0.0.1", 0)) for _ in both]
        for listener, (one, other) in zip(self.listeners, both, strict=True):
            threading.Thread(target=self._accept, args=(listener, one, other), daemon=True).start()
            description = {**json.loads(other.description()), "addresses": [f"127.0.0.1:{listener.getsockname()[1]}"]}
            one.run("region", "add", "-", stdin=json.dumps(description))
        for one, other in both:
            one.wait_until_connected(other)

    def set_cut(self, one: Region, other: Region, cut: bool) -> None:
        self.directions[one.name, other.name].cut = self.directions[other.name, one.name].cut = cut

    def log_tail(self) -> str:
        """For the report of a test that has failed."""
        cut = [names for names, direction in self.directions.items() if direction.cut]
        return f"wires: delay {self.delay_s} s, {self.bytes_per_second} bytes a second, cut: {cut}"

    def end(self) -> None:
        for listener in self.listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def _accept(self, listener: socket.socket, dialler: Region, acceptor: Region) -> None:
        with contextlib.suppress(OSError):
            while True:
                near, _ = listener.accept()
                threading.Thread(target=self._relay, args=(near, dialler, acceptor), daemon=True).start()

    def _relay(self, near: socket.socket, dialler: Region, acceptor: Region) -> None:
        with near, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", acceptor.region_port)) as far:
            back = threading.Thread(target=self._carry, args=(far, near, acceptor.name, dialler.name), daemon=True)
            back.start()
            self._carry(near, far, dialler.name, acceptor.name)
            back.join()

    def _carry(self, source: socket.socket, sink: socket.socket, sender: str, receiver: str) -> None:
        direction = self.directions[sender, receiver]
        pieces: queue.SimpleQueue[tuple[float, bytes] | None] = queue.SimpleQueue()

        def deliver() -> None:
            with contextlib.suppress(OSError):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for due, piece in iter(pieces.get, None):
                    time.sleep(max(0.0, due - time.monotonic()))
                    sink.sendall(piece)
            with contextlib.suppress(OSError):
                sink.shutdown(socket.SHUT_RDWR)

        deliverer = threading.Thread(target=deliver, daemon=True)
        deliverer.start()
        with contextlib.suppress(OSError):
            while (piece := source.recv(PIECE_BYTES)) and not direction.cut:
                with direction.lock:
                    takes = len(piece) / self.bytes_per_second if self.bytes_per_second else 0.0
                    direction.busy_until = max(direction.busy_until, time.monotonic()) + takes
                    pieces.put((direction.busy_until + self.delay_s, piece))
        pieces.put(None)
        deliverer.join()
