"""A proxy that never responds on its first connection, like a balancer that still sends clients to a dead machine."""

import contextlib
import select
import socket
import socketserver
import threading
from collections.abc import Iterator


@contextlib.contextmanager
def silent_at_first(port: int) -> Iterator[str]:
    """Yields an endpoint whose later connections lead to `port`."""
    first = threading.Lock()

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            silent = first.acquire(blocking=False)
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
                while True:
                    source = self.request if silent else select.select([self.request, server], [], [])[0][0]
                    if not (data := source.recv(65536)):
                        return
                    if not silent:
                        (self.request if source is server else server).sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as proxy:
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{proxy.server_address[1]}"
        finally:
            proxy.shutdown()
