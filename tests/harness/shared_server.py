"""A server with --database-per-key."""

import contextlib
import json
import re

from harness import raw_http
from harness.server import ROOT, Server


class SharedServer(Server):
    def _read_banner(self, seen):
        line = re.search(rb"^\{.*\n", self.log_path.read_bytes()[seen:], re.MULTILINE)
        if line:
            self.port, self.admin_port = (int(json.loads(line[0])[name].rpartition(":")[2]) for name in ("endpoint", "admin_url"))
        return bool(line)

    def request(self, method, path, body=b"", **headers):
        return raw_http.request(self.port, method, path, raw_http.encode(body), headers)

    def databases(self):
        """Their pids by key."""
        return {one["key"]: one["pid"] for one in self.request("GET", "/databases").json()["databases"]}

    def regions(self, key):
        return [one["region"] for one in self.request("GET", "/databases").json()["databases"] if one["key"] == key]


@contextlib.contextmanager
def shared_server(*args, init=ROOT / "examples/music", **options):
    server = SharedServer(args=["--dev", "--database-per-key", "-o", "json", "--init", init, *args], watched=False, **options)
    try:
        server.start()
        yield server
    finally:
        server.end()
