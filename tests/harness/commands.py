"""Commands of the binary that end by themselves."""

import re
import subprocess

from harness.server import BINARY
from harness.waiting import DEADLINE_S


def run(*words, answer=""):
    """`stator WORDS`, with `answer` as its input. The outcome's stdout has all that it printed."""
    return subprocess.run(
        [BINARY, *words], input=answer, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=DEADLINE_S, check=False
    )


def all_help():
    """Yields the words and the help of the program, and of every command that some help lists."""
    pending = [[]]
    while pending:
        command = pending.pop()
        done = run(*command, "--help")
        assert done.returncode == 0, command
        yield command, done.stdout
        if re.search(r"^Usage: .* COMMAND \[OPTIONS\]$", done.stdout, re.MULTILINE):
            sections = [part for part in done.stdout.split("\n\n") if not part.startswith(("Arguments", "Examples", "Usage"))]
            pending += [[*command, name] for name in re.findall(r"^  ([a-z][a-z-]*) ", "\n".join(sections), re.MULTILINE)]
