"""The Dockerfile and the compose file, read by linters: they need no engine."""

import re
import sys

from harness import npm
from harness.server import ROOT
from proof import run


def test_the_dockerfile():
    home = npm.install(ROOT / "tests/packages/linter", ROOT / "build/dockerfile-linter")
    run("tests/tools/javascript", home / "node_modules/dockerfile-utils/bin/dockerfile-utils", "lint", "deploy/Dockerfile")


def test_the_image_needs_no_buildkit():
    """The classic builder knows no flags of RUN, no here-documents, and no ignore file but the context's own."""
    assert not re.search(r"^RUN\s+--|^COPY\s+--(link|chmod)|<<", (ROOT / "deploy/Dockerfile").read_text(), re.MULTILINE)
    assert "deploy/cluster/secrets" in (ROOT / ".dockerignore").read_text().splitlines()


def test_the_compose_file():
    run(sys.executable, "-m", "check_jsonschema", "--builtin-schema", "vendor.compose-spec", "deploy/compose.yaml")
