"""Debian's Prometheus under test, and what the tests read of /metrics."""

import json
import re
import shutil
import subprocess
import urllib.parse
import urllib.request

import pytest

from harness.ports import free_ports
from harness.waiting import DEADLINE_S, wait_until

INTERVAL_S = 0.2

needs_prometheus = pytest.mark.skipif(
    not (shutil.which("prometheus") and shutil.which("promtool")), reason="prometheus is missing: deploy/install test"
)


class PrometheusApi:
    def __init__(self, url):
        self.url = url

    def get(self, path, **parameters):
        with urllib.request.urlopen(f"{self.url}{path}?{urllib.parse.urlencode(parameters)}", timeout=DEADLINE_S) as response:
            return json.load(response)["data"]

    def samples(self, expression):
        """[(labels, value)] of an instant query."""
        return [(one["metric"], float(one["value"][1])) for one in self.get("/api/v1/query", query=expression)["result"]]

    def query(self, expression):
        """{node: value} of an instant query."""
        return {labels["node"]: value for labels, value in self.samples(expression)}


class Prometheus(PrometheusApi):
    def __init__(self, configuration, folder):
        port = free_ports(1)[0]
        super().__init__(f"http://127.0.0.1:{port}")
        self.log = folder / "prometheus.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                ["prometheus", f"--config.file={configuration}", f"--storage.tsdb.path={folder / 'tsdb'}",
                 f"--web.listen-address=127.0.0.1:{port}"],
                stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
            )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(DEADLINE_S)

    def wait_until(self, ask, wanted, what):
        """Until ask() returns `wanted`. Prometheus need not be listening yet."""
        found = None

        def is_as_wanted():
            nonlocal found
            assert self.process.poll() is None, self.log.read_text()
            try:
                found = ask()
            except OSError as error:
                found = error
            return found == wanted

        wait_until(is_as_wanted, lambda: f"{what} is {found}, not {wanted}\n{self.log.read_text()[-2000:]}", interval=INTERVAL_S)

    def wait_for(self, expression, wanted):
        self.wait_until(lambda: self.query(expression), wanted, expression)


def series_of(exposition):
    """{series with its labels: value}."""
    return {series: float(value) for series, value in re.findall(r"^([^#\n].*) (\S+)$", exposition, re.MULTILINE)}
