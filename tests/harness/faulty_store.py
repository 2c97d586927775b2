"""A proxy before an object store, which fails as such stores and their networks do, while a test wants it to."""

import contextlib
import http.client
import http.server
import threading
import time

from harness.mock_http import MockHttpServer

ERROR = (
    "<?xml version='1.0'?><Error><Code>{}</Code><Message>on purpose</Message></Error>"
)


def is_away(handler):
    """No answer: the connection ends."""
    handler.close_connection = True


def answers(status, code):
    def fault(handler):
        handler.reply(status, ERROR.format(code).encode())

    return fault


def refuses_writes(status, code, of=""):
    """Of objects with `of` in their names. What is there can be read, listed and deleted."""

    def fault(handler):
        if handler.command == "PUT" and of in handler.path:
            handler.reply(status, ERROR.format(code).encode())
        else:
            handler.reply(*handler.forward())

    return fault


def cuts_answers(handler):
    """The store does it, and its answer ends in the middle."""
    status, body = handler.forward()
    handler.reply(status, body, sent=len(body) // 2)
    handler.close_connection = True


def is_slow(seconds):
    def fault(handler):
        time.sleep(seconds)
        handler.reply(*handler.forward())

    return fault


class FaultyStore:
    """Forwards to the store at 127.0.0.1:`port`, and counts what it failed."""

    def __init__(self, port):
        self.failures = 0
        self._fault = None
        proxy = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_any(self):
                self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                self.passed_on = {}
                fault = proxy._fault
                if fault is None:
                    self.reply(*self.forward())
                    return
                proxy.failures += 1
                fault(self)

            do_GET = do_PUT = do_DELETE = do_any

            def forward(self):
                store = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
                with contextlib.closing(store):
                    store.request(
                        self.command, self.path, self.body, dict(self.headers)
                    )  # with its Host, which is signed
                    answer = store.getresponse()
                    self.passed_on = {name: answer.headers[name] for name in ("Content-Range", "ETag") if name in answer.headers}
                    return answer.status, answer.read()

            def reply(self, status, body, sent=None):
                with contextlib.suppress(ConnectionError):  # who asked waits no more
                    self.send_response(status)
                    if status != http.HTTPStatus.NO_CONTENT:
                        self.send_header("Content-Length", str(len(body)))
                    for name, value in self.passed_on.items():
                        self.send_header(name, value)
                    self.end_headers()
                    self.wfile.write(body[:sent])

            def log_message(self, *_):
                pass

        self._server = MockHttpServer(("127.0.0.1", 0), Handler)
        self._server.daemon_threads = True
        self.endpoint = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    @contextlib.contextmanager
    def failing(self, fault):
        self._fault = fault
        try:
            yield
        finally:
            self._fault = None

    def close(self):
        self._server.shutdown()
        self._server.server_close()
