"""The interface of a cluster under test, whether the launcher runs it (cluster.py) or the test starts each node (nodes.py)."""

import contextlib
import json
import urllib.error
import urllib.request

from harness.server import LOG_TAIL_LINES, _status_bytes, dynamodb_client, token_headers
from harness.waiting import DEADLINE_S


class BaseCluster:
    """A subclass describes its nodes with numbers, address, pid, node_folder and log_path. It controls them with start, stop, end,
    kill, pause, resume, restart, add and split, and watches them with check, wait_until_whole and leader_of."""

    def __init__(self, binary, env=None):
        self.binary = str(binary)
        self.env = env  # of the nodes that start from now on
        self.test_host = "127.0.0.1"  # where the nodes reach the test's mocks
        self.down = set()  # nodes that a test took down; the others are expected to run

    def addresses(self):
        """(host, port) of each node's API."""
        return [self.address(number) for number in self.numbers]

    def ports(self):
        return [port for _, port in self.addresses()]

    def endpoint(self, number, port="port"):
        return "http://{}:{}".format(*self.address(number, port))

    def endpoints(self):
        return [f"http://{host}:{port}" for host, port in self.addresses()]

    def client(self, number=1, **config):
        return dynamodb_client(self.endpoint(number), **config)

    def streams(self, number=1, **config):
        return self.client(number, service="dynamodbstreams", **config)

    def rss_bytes(self, number):
        return _status_bytes(self.pid(number), "VmRSS")

    def admin_headers(self, number):
        """With the token that the node has generated, if any."""
        return token_headers(self.node_folder(number) / "admin.token")

    def _ask(self, number, path):
        """(status, body) from the admin port, or None if it does not respond."""
        request = urllib.request.Request(self.endpoint(number, "admin_port") + path, headers=self.admin_headers(number))
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE_S) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError:
            return None

    def ready(self, number):
        response = self._ask(number, "/readyz")
        return response is not None and response[0] == 200

    def routable(self, number):
        response = self._ask(number, "/routable")
        return response is not None and response[0] == 200

    def says(self, number):
        """What one node knows of the cluster, or None if it does not respond."""
        response = self._ask(number, "/cluster")
        return json.loads(response[1]) if response and response[0] == 200 else None

    def problems(self, number):
        """What one node lists under /problems; nothing if it does not respond."""
        response = self._ask(number, "/problems")
        return json.loads(response[1])["problems"] if response else []

    def metrics(self, number):
        """The admin port's /metrics, as text."""
        response = self._ask(number, "/metrics")
        assert response is not None, f"node {number} does not respond\n{self.log_tail()}"
        return response[1]

    def metric(self, number, name):
        """The value of one series, by its whole name."""
        return next(float(line.rpartition(" ")[2]) for line in self.metrics(number).splitlines() if line.rpartition(" ")[0] == name)

    def log(self, number):
        with contextlib.suppress(OSError):
            return self.log_path(number).read_text(errors="replace")
        return ""

    def log_tail(self):
        lines = []
        for number in self.numbers:
            lines += [f"--- the end of node {number}'s log ---", *self.log(number).splitlines()[-LOG_TAIL_LINES:]]
        return "\n".join(lines)
