"""Runs the manual's example programs, each against a server of its own that has the sample table."""

import contextlib
import os
import pathlib
import re
import subprocess

from harness.server import ROOT, Server
from harness.silent_front import silent_at_first

ENDPOINT = "http://127.0.0.1:8400"
# Its programs set timeouts, so they must get past a connection on which nobody responds.
PAGE_WITH_TIMEOUTS = "docs/develop/sdks.md"
# What the README exports.
VARIABLES = {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_DEFAULT_REGION": "us-east-1"}


def run_example(page, language, source, command, cwd=None):
    """Saves the page's first block of `language` as `source`, runs `command` on that file, and returns what it prints."""
    program = re.search(rf"^```{language}\n(.*?)^```", (ROOT / page).read_text(), re.MULTILINE | re.DOTALL)[1]
    assert ENDPOINT in program, f"the example in {page} must use the endpoint that survives a node"
    server = Server(args=["--init", str(ROOT / "examples/music")])
    try:
        server.start()
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")} | VARIABLES
        with silent_at_first(server.port) if page == PAGE_WITH_TIMEOUTS else contextlib.nullcontext(server.endpoint) as endpoint:
            pathlib.Path(source).write_text(program.replace(ENDPOINT, endpoint))
            done = subprocess.run([*command, source], cwd=cwd, env=environment, capture_output=True, text=True, check=False)
    finally:
        server.end()
    assert done.returncode == 0, done.stderr[-4000:]
    return done.stdout
