"""A webhook that takes the events of `stator stream consume`."""

import http.server
import json
import threading

from harness.mock_http import MockHttpServer


def names(records):
    return [record["dynamodb"]["Keys"]["pk"]["S"] for record in records]


class Webhook:
    """Takes events. `answer(event)`: status and body of each answer."""

    def __init__(self, answer=lambda event: (200, ""), host="127.0.0.1"):
        self.events, self.headers = [], []
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status, body = answer(event)
                hook.headers.append(dict(self.headers))
                hook.events.append((self.path, status, event["Records"]))
                self.send_response(status)
                self.end_headers()
                self.wfile.write(body.encode())

            def log_message(self, *_):
                pass

        self.server = MockHttpServer((host, 0), Handler)
        self.url = f"http://{host}:{self.server.server_port}/2015-03-31/functions/function/invocations"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def records(self):
        return [record for _, _, records in self.events for record in records]

    def names(self, status=200):
        return [name for _, said, records in self.events if said == status for name in names(records)]

    def close(self):
        self.server.shutdown()
        self.server.server_close()
