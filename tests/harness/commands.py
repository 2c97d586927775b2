"""Commands of the binary that end by themselves."""

import subprocess

from harness.server import BINARY

DEADLINE_S = 180


def run(*words, answer=""):
    """`stator WORDS`, with `answer` as its input. The outcome's stdout has all that it printed."""
    return subprocess.run(
        [BINARY, *words], input=answer, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=DEADLINE_S, check=False
    )
