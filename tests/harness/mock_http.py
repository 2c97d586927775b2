"""The HTTP server of mocks that get many connections at once."""

import http.server
import socket


class MockHttpServer(http.server.ThreadingHTTPServer):
    # With the default of 5, the kernel drops further connections, and their clients try again only after a second.
    request_queue_size = socket.SOMAXCONN
