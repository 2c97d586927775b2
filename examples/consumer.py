#!/usr/bin/env python3
"""The sample consumer of the manual: prints a line for each change of a table.

examples/consumer.py                 reads one event from standard input, for `stator stream consume --exec`
examples/consumer.py --listen 7070   is a webhook on that port of 127.0.0.1, for `stator trigger create --webhook`
"""

import argparse
import http.server
import json
import sys


def handle(event: bytes) -> None:
    """An exception fails the event, and Stator sends it again."""
    for record in json.loads(event)["Records"]:
        key = {name: next(iter(value.values())) for name, value in sorted(record["dynamodb"]["Keys"].items())}
        print(record["eventName"], json.dumps(key, ensure_ascii=False), file=sys.stderr, flush=True)


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        handle(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--listen", type=int, metavar="PORT", help="serve as a webhook")
    port = parser.parse_args().listen
    if port is None:
        handle(sys.stdin.buffer.read())
    else:
        http.server.ThreadingHTTPServer(("127.0.0.1", port), Webhook).serve_forever()


if __name__ == "__main__":
    main()
