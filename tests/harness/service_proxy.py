"""A server on loopback that passes requests on to Stator, and lets a test add the behaviour that AWS documents for DynamoDB."""

import contextlib
import http.server
import json
import threading
import time

from harness import raw_http
from harness.mock_http import MockHttpServer


class Refusal(Exception):
    """A handler raises it to respond with an error."""

    def __init__(self, name, status=400):
        super().__init__(name)
        self.status, self.body = status, {"__type": f"com.amazonaws.dynamodb.v20120810#{name}", "message": "refused by the proxy"}


def refusing(name, status=400):
    def refuse(*_):
        raise Refusal(name, status)

    return refuse


def in_turn(*handlers):
    """Uses each handler once, and then forwards."""
    turns = iter(handlers)
    return lambda request, forward: next(turns, lambda *_: forward(request))(request, forward)


class ServiceProxy:
    """`handlers[operation](request, forward)` returns the response. `calls` has the operation and the request of each call.
    If `foreign`, iterators are opaque and Stator's own fields are ignored, so a client cannot tell that Stator is behind it."""

    def __init__(self, server, foreign=True):
        self.handlers, self.calls = {}, []
        self._port, self._foreign, self._epoch = server.port, foreign, 0
        self.clock_lead = 0  # seconds
        respond, now = self._respond, self.now

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self):
                with contextlib.suppress(ConnectionError, json.JSONDecodeError):  # the client was killed
                    super().handle()

            def do_POST(self):
                status, response = respond(self.headers, json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                body = json.dumps(response).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def date_time_string(self, *_):
                return super().date_time_string(now())

            def log_message(self, *_):
                pass

        self._http = MockHttpServer(("127.0.0.1", 0), Handler)
        self.endpoint = f"http://127.0.0.1:{self._http.server_port}"
        threading.Thread(target=self._http.serve_forever, args=(0.02,), daemon=True).start()

    def end(self):
        self._http.shutdown()
        self._http.server_close()

    def now(self):
        return time.time() + self.clock_lead

    def expire_iterators(self):
        self._epoch += 1

    def requests(self, operation):
        return [request for name, request in list(self.calls) if name == operation]

    def _respond(self, headers, request):
        operation = headers["X-Amz-Target"].partition(".")[2]
        passed = {name: headers[name] for name in ("X-Amz-Target", "amz-sdk-invocation-id") if name in headers}
        self.calls.append((operation, request))
        handler = self.handlers.get(operation, lambda request, forward: forward(request))
        try:
            return 200, handler(request, lambda request: self._forward(passed, request))
        except Refusal as refusal:
            return refusal.status, refusal.body

    def _forward(self, headers, request):
        epoch = f"{self._epoch}:"
        if self._foreign:
            request = {name: value for name, value in request.items() if not name.startswith("Stator-")}
        if self._foreign and "ShardIterator" in request:
            if not request["ShardIterator"].startswith(epoch):
                raise Refusal("ExpiredIteratorException")
            request["ShardIterator"] = request["ShardIterator"].removeprefix(epoch)[::-1]
        response = raw_http.request(self._port, "POST", "/", raw_http.encode(request), raw_http.headers_for("") | headers)
        body = response.json() if response.body else {}
        if response.status != 200:
            refusal = Refusal(response.error_name(), response.status)
            refusal.body = body
            raise refusal
        return {name: epoch + value[::-1] if self._foreign and name.endswith("ShardIterator") else value for name, value in body.items()}
