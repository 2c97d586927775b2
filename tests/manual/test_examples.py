"""The shell examples of README.md and docs/*.md, typed into one shell a page, beside the cluster of deploy/quickstart.

Each page has a network and processes of its own, with no way out. All its blocks of the language sh run in order. Comments on
the lines before a block change that:

    <!-- not run: REASON -->        it cannot run here
    <!-- runs until stopped -->     each command goes on in the background, and must still run at the end of the page
    <!-- exits with N -->           its last command does
    <!-- prints: TEXT -->           the page goes on once its output has TEXT
"""

import os
import re
import shlex
import subprocess
import sys

import pytest
from harness import networks
from harness.manual import run_example
from harness.server import BINARY, ROOT

PAGES = ["README.md", *sorted(str(page.relative_to(ROOT)) for page in (ROOT / "docs").rglob("*.md") if page.parent.name != "internals")]
BLOCK = re.compile(r"^((?: *<!-- .* -->\n)*)( *)```(\w*)\n((?s:.*?))^ *```$", re.MULTILINE)
MARK = re.compile(r"<!-- (not run: |runs until stopped|exits with |prints: )(.*?) ?-->")
PREPARE = r"""
set -eE -o pipefail
trap 'echo "failed: $BASH_COMMAND"' ERR
ip link set lo up
running=()
await() { for _ in $(seq 600); do grep -qF -- "$1" output && return; sleep 0.1; done; echo "never printed: $1"; exit 1; }
"""
# README.md creates the sample table itself, and sets the same variables.
SAMPLE = """
stator cluster start --init examples/music
export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1
"""
FINISH = 'for pid in "${running[@]}"; do kill -0 "$pid"; done\n'


def blocks(page):
    """(language, marks, text) of each code block."""
    for comments, indent, language, text in BLOCK.findall((ROOT / page).read_text()):
        yield language, MARK.findall(comments), re.sub(f"^{indent}", "", text, flags=re.MULTILINE)


def is_ended_by(page, command):
    """A member of a consumer group ends if a later example deletes its group."""
    return any(f"--group {group} " in command for group in re.findall(r"groups delete \S+ (\S+)", (ROOT / page).read_text()))


def script_of(page):
    lines = []
    for language, marks, text in blocks(page):
        kinds = dict(marks)
        if language != "sh" or "not run: " in kinds:
            continue
        commands = text.replace("\\\n", "").splitlines()
        if "runs until stopped" in kinds:
            commands = [f"{{ {one}\n}} &" + ("" if is_ended_by(page, one) else " running+=($!)") for one in commands if one]
        if "exits with " in kinds:
            commands[-1] = f"code=0; {{ {commands[-1]}\n}} || code=$?; [ $code = {kinds['exits with ']} ]"
        lines += commands + [f"await {shlex.quote(value)}" for kind, value in marks if kind == "prints: "]
    return "".join(line + "\n" for line in lines)


@pytest.mark.parametrize("page", PAGES)
def test_each_block_names_its_language(page):
    """Or a shell example could go untested."""
    assert [text for language, _, text in blocks(page) if language in ("", "bash", "shell", "console")] == []


@pytest.mark.parametrize("page", [page for page in PAGES if script_of(page)])
def test_the_examples_work(page, tmp_path):
    if reason := networks.why_not():
        pytest.skip(reason)
    # Like the top of a clone in which deploy/quickstart has run.
    (tmp_path / "build").mkdir()
    (tmp_path / "build/release").symlink_to(BINARY.parent)
    for name in ("examples", "deploy", "monitoring", "tests", "build/venv"):
        (tmp_path / name).symlink_to(ROOT / name)
    start = SAMPLE if page != "README.md" else "build/release/stator cluster start\n"
    (tmp_path / "examples.sh").write_text(PREPARE + start + script_of(page) + FINISH)
    # Debian's own AWS CLI, which is older than those of PyPI.
    path = ("" if page == "README.md" else f"{BINARY.parent}:") + "/usr/sbin:/usr/bin:/sbin:/bin"
    environment = {"PATH": path, "HOME": str(tmp_path), "LANG": "C.UTF-8", "AWS_EC2_METADATA_DISABLED": "true"}
    isolated = ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    with open(tmp_path / "output", "ab") as output:
        done = subprocess.run(
            [*isolated, "bash", "examples.sh"], cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, stdout=output,
            stderr=subprocess.STDOUT, timeout=280, check=False,
        )
    assert done.returncode == os.EX_OK, (tmp_path / "output").read_text(errors="replace")[-4000:]


def test_the_program_of_the_readme(tmp_path):
    """Those of docs/develop/sdks.md run in tests/clients, where their toolchains are."""
    assert run_example("README.md", "python", tmp_path / "example.py", [sys.executable]) == "Autobahn\n"
