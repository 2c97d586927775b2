"""Counts the instructions and the memory that one input takes, with tests/cost/cost_probe.cpp under callgrind."""

import dataclasses
import json
import pathlib
import re
import shutil
import subprocess
from typing import Any

from harness.server import BINARY

PROBE = BINARY.parent / "tests/cost_probe"


@dataclasses.dataclass(frozen=True)
class Input:
    kind: str  # request, policy, filter or template
    text: str
    name: str = "-"  # of a request's operation


@dataclasses.dataclass(frozen=True)
class Cost:
    outcome: str
    instructions: int
    peak: int  # bytes of the heap
    charged: int  # what the gateway would take from the memory budget, beside the body
    size: int  # of the input


class Probe:
    """`folder` takes callgrind's files. Without one, the probe runs at full speed and counts no instructions."""

    def __init__(self, folder: pathlib.Path | None = None) -> None:
        assert PROBE.exists(), f"{PROBE} is missing: build the target cost_probe"
        self.folder = folder
        self.measured = 0
        command = [str(PROBE)]
        if folder is not None:
            assert shutil.which("valgrind"), "valgrind is missing: run deploy/install test"
            counted = ["--zero-before=measured_work", "--dump-after=measured_work"]
            command = ["valgrind", "--quiet", "--tool=callgrind", *counted, f"--callgrind-out-file={folder}/counts", *command]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()

    def ask(self, kind: str, name: str = "-", text: str = "") -> Any:
        assert self.process.stdin is not None
        assert self.process.stdout is not None
        data = text.encode()
        self.process.stdin.write(f"{kind} {name} {len(data)}\n".encode() + data)
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        assert line, f"the probe ended on the {kind} {name} {text[:500]}"
        return json.loads(line)

    def call(self, operation: str, body: dict[str, Any]) -> dict[str, Any]:
        """Runs a request whose effects stay. Those of measured requests are forgotten."""
        answer = self.ask("prepare", operation, json.dumps(body))
        assert answer.startswith("{"), (operation, answer)
        return dict(json.loads(answer))

    def measure(self, one: Input) -> Cost:
        answer = self.ask(one.kind, one.name, one.text)
        self.measured += 1
        instructions = 0
        if self.folder is not None:
            counts = self.folder / f"counts.{self.measured}"
            instructions = int(re.findall(r"^totals: (\d+)", counts.read_text(), re.MULTILINE)[0])
            counts.unlink()
        return Cost(answer["outcome"], instructions, answer["peak"], answer["charged"], len(one.text))
