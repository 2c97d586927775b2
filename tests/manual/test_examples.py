"""The shell examples of README.md and the user pages, typed into one shell a page, beside the cluster of deploy/quickstart.

Each page has a network and processes of its own, with no way out. All its blocks of the language sh run in order. Comments on
the lines before a block change that:

    <!-- not run: REASON -->        it cannot run here
    <!-- runs until stopped -->     each command goes on in the background, and must still run at the end of the page
    <!-- exits with N -->           its last command does
    <!-- prints: TEXT -->           the page goes on once its output has TEXT
    <!-- output varies -->          words with a digit may differ from the output that is shown
    <!-- repeats: TEXT -->          its last command that begins with TEXT reads something eventually consistent, and is repeated
                                    until the output is as shown or, if other commands follow it, until it succeeds

A block of the language text that directly follows one of sh shows its output, which is checked (shown_output.py has the rules).
A block that runs until stopped has until the end of the page to print it.
"""

import dataclasses
import re
import shlex
import shutil
import subprocess
import sys

import pytest
from harness.manual import run_example
from harness.server import BINARY, ROOT
from harness.waiting import DEADLINE_S, wait_until
from shown_output import first_missing_line

PAGES = ["README.md", *sorted(str(page.relative_to(ROOT)) for page in (ROOT / "docs").rglob("*.md") if page.parent.name != "internals")]
BLOCK = re.compile(r"^((?: *<!-- .* -->\n)*)( *)```(\w*)\n((?s:.*?))^ *```$", re.MULTILINE)
MARK = re.compile(r"<!-- (not run: |runs until stopped|exits with |prints: |repeats: |output varies)(.*?) ?-->")
PAGE_TIMEOUT_S = 5 * DEADLINE_S
PREPARE = f"""
set -eE -o pipefail
trap 'echo "failed: $BASH_COMMAND"' ERR
ip link set lo up
running=()
printed=$PWD/.printed
await() {{
  for _ in $(seq {5 * DEADLINE_S}); do grep -rqF -- "$1" "$printed" && return; sleep 0.2; done
  echo "never printed: $1"
  exit 1
}}
repeat() {{  # the block's output file, a command, and the arguments of shown_output.py
  local size=$(stat -c %s "$1") end=$((SECONDS + {DEADLINE_S}))
  until eval "$2" && {shlex.join([sys.executable, str(ROOT / "tests/manual/shown_output.py")])} "${{@:3}}" <"$1"; do
    [ $SECONDS -lt $end ] || {{ echo "never succeeded with the output that is shown: $2"; exit 1; }}
    sleep 0.2
    truncate -s "$size" "$1"
  done
}}
"""
# These pages set up the sample table and the variables themselves. All others begin with SAMPLE.
# The README continues after the quickstart has been stopped.
OWN_SETUP = {"README.md": "build/release/stator cluster start\nbuild/release/stator cluster stop\n", "docs/start/tutorial.md": ""}
SAMPLE = """
stator cluster start --init examples/music
export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1
"""
# The shell stays, because its end would kill the commands in the background, which may still have output to print.
FINISH = """
for pid in "${running[@]}"; do kill -0 "$pid"; done
touch "$printed/finished"
sleep infinity
"""


@dataclasses.dataclass
class Block:
    line: int
    language: str
    marks: list
    text: str
    shown: str = ""

    def has(self, mark):
        return mark in dict(self.marks)

    @property
    def output_file(self):
        return f"{self.line:05}"


def blocks(page):
    source = (ROOT / page).read_text()
    found, end = [], 0
    for match in BLOCK.finditer(source):
        comments, indent, language, text = match.groups()
        text = re.sub(f"^{indent}", "", text, flags=re.MULTILINE)
        if found and language == "text" and source[end : match.start(2)].isspace():
            found[-1].shown = text
        found.append(Block(source.count("\n", 0, match.start(2)) + 1, language, MARK.findall(comments), text))
        end = match.end()
    return found


def examples(page):
    return [block for block in blocks(page) if block.language == "sh" and not block.has("not run: ")]


def is_ended_by(page, command):
    """A member of a consumer group ends if a later example deletes its group."""
    return any(f"--group {group} " in command for group in re.findall(r"groups delete \S+ (\S+)", (ROOT / page).read_text()))


def script_of(page):
    lines = []
    for block in examples(page):
        kinds = dict(block.marks)
        lines.append(f'exec >>"$printed/{block.output_file}" 2>&1')
        commands = block.text.replace("\\\n", "").splitlines()
        if "runs until stopped" in kinds:
            commands = [f"{{ {one}\n}} &" + ("" if is_ended_by(page, one) else " running+=($!)") for one in commands if one]
        if "repeats: " in kinds:
            at = max(number for number, one in enumerate(commands) if one.startswith(kinds["repeats: "]))
            words = [f"{commands[at]} || exit", block.shown] if at == len(commands) - 1 else [commands[at], ""]
            words += ["varies"] if "output varies" in kinds else []
            commands[at] = f'repeat "$printed/{block.output_file}" {shlex.join(words)}'
        if "exits with " in kinds:
            commands[-1] = f"code=0; {{ {commands[-1]}\n}} || code=$?; [ $code = {kinds['exits with ']} ]"
        lines += commands + [f"await {shlex.quote(value)}" for kind, value in block.marks if kind == "prints: "]
    return "".join(line + "\n" for line in lines)


def differences(page, checked, printed):
    """A report on each of the blocks `checked` whose file in the folder `printed` lacks the output that the page shows."""
    reports = []
    for block in checked:
        real = (printed / block.output_file).read_text(errors="replace")
        if missing := first_missing_line(block.shown, real, block.has("output varies")):
            reports.append(f"{page}:{block.line}:\n{block.text}--- did not print this line:\n{missing}\n--- but printed:\n{real[-6000:]}")
    return reports


def transcript(page, printed):
    outputs = sorted(printed.glob("[0-9]*"))
    return "".join(f"--- {page}:{int(file.name)} printed:\n{file.read_text(errors='replace')[-2000:]}" for file in outputs)


@pytest.fixture(scope="module")
def isolated():
    """The start of a command that gets its own network and processes. An ordinary user needs a user namespace for that."""
    for user in ([], ["--user", "--map-root-user"]):
        command = ["unshare", *user, "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        tried = subprocess.run([*command, "true"], capture_output=True, text=True, check=False)
        if tried.returncode == 0:
            return command
    return pytest.skip(f"the kernel refuses the namespaces in which the examples run ({tried.stderr.strip()})")


@pytest.mark.parametrize("page", PAGES)
def test_each_block_names_its_language(page):
    """Or a shell example could go untested."""
    assert [block.text for block in blocks(page) if block.language in ("", "bash", "shell", "console")] == []


@pytest.mark.timeout(2 * PAGE_TIMEOUT_S)
@pytest.mark.parametrize("page", [page for page in PAGES if examples(page)])
def test_the_examples_work(page, isolated, tmp_path):
    # Like the top of a clone in which deploy/quickstart has run.
    (tmp_path / "build").mkdir()
    (tmp_path / "build/release").symlink_to(BINARY.parent)
    for name in (".python-version", "examples", "deploy", "monitoring", "tests", "build/venv"):
        (tmp_path / name).symlink_to(ROOT / name)
    (tmp_path / "examples.sh").write_text(PREPARE + OWN_SETUP.get(page, SAMPLE) + script_of(page) + FINISH)
    # Debian's own AWS CLI, which is older than those of PyPI.
    path = ("" if page in OWN_SETUP else f"{BINARY.parent}:") + "/usr/sbin:/usr/bin:/sbin:/bin"
    if missing := [program for program in ("aws", "ip", "prometheus") if not shutil.which(program, path=path)]:
        pytest.skip(f"the system's folders have no {' and no '.join(missing)} (deploy/install first-tier)")
    environment = {"PATH": path, "HOME": str(tmp_path), "LANG": "C.UTF-8", "AWS_EC2_METADATA_DISABLED": "true"}
    printed = tmp_path / ".printed"
    printed.mkdir()
    checked = examples(page)
    with open(printed / "00000", "ab") as output:
        shell = subprocess.Popen(
            [*isolated, "bash", "examples.sh"], cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    try:
        wait_until(lambda: (printed / "finished").exists() or shell.poll() is not None, lambda: transcript(page, printed), PAGE_TIMEOUT_S)
        if not (printed / "finished").exists():
            pytest.fail(f"the examples did not run to their end\n{transcript(page, printed)}", pytrace=False)
        in_background = [block for block in checked if block.has("runs until stopped")]
        wait_until(lambda: not differences(page, in_background, printed), lambda: "\n".join(differences(page, in_background, printed)))
    finally:
        shell.kill()
        shell.wait()
    if reports := differences(page, checked, printed):
        pytest.fail("\n".join(reports), pytrace=False)


@pytest.mark.parametrize("page", ["README.md", "docs/develop/sdks.md"])
def test_the_python_program(page, tmp_path):
    """Those in other languages run in tests/clients, where their toolchains are."""
    assert run_example(page, "python", tmp_path / "example.py", [sys.executable]) == "Autobahn\n"
