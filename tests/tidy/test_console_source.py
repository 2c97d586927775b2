"""The console's JavaScript passes tsc, by the types in its comments, and ESLint, and is formatted.

The same tools lint the npm package. Its types need those of vitest and jest, so packages/test_npm.py checks them.
"""

import pathlib
import shutil
import subprocess

import pytest
from harness import npm
from source_tree import ROOT

pytestmark = pytest.mark.xdist_group("console_source")  # a second worker would replace the folder that the first one reads

SETTINGS = pathlib.Path(__file__).with_name("console")
# The last one with --write, on the files in net/console/web, formats them.
COMMANDS = [["tsc"], ["eslint", "--max-warnings=0", "web"], ["prettier", "--print-width=132", "--check", "web/*.js", "web/*.css"]]
NPM_COMMANDS = [["eslint", "--max-warnings=0", "--config=eslint.node.config.js", "npm"], ["prettier", "--print-width=132", "--check", "npm"]]


@pytest.fixture(scope="module")
def checks():
    """A folder with the tools, their settings and copies of the sources: packages are looked for above the file that names them."""
    home = npm.install(SETTINGS, ROOT / "build/console-checks")
    shutil.copytree(SETTINGS, home, dirs_exist_ok=True)
    for source in (ROOT / "net/console/web", ROOT / "deploy/npm"):
        shutil.rmtree(home / source.name, ignore_errors=True)
        shutil.copytree(source, home / source.name)
    return home


def run(checks, command):
    program = checks / "node_modules/.bin" / command[0]
    done = subprocess.run([program, *command[1:]], cwd=checks, text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: command[0])
def test_the_console_passes(checks, command):
    run(checks, command)


@pytest.mark.parametrize("command", NPM_COMMANDS, ids=lambda command: command[0])
def test_the_npm_package_passes(checks, command):
    run(checks, command)
