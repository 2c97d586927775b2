"""README.md's two commands on a Debian that has only micromamba, as an ordinary user with sudo runs them; then `pip install` of the clone."""

import re

import pytest
from harness.server import ROOT

pytestmark = pytest.mark.timeout(10800)  # it builds the server and the unit tests

CLONE = "/srv/stator"
TABLE = "--table-name Music"
KEY = "--key '{\"pk\": {\"S\": \"aws\"}}'"
ITEM = "--item '{\"pk\": {\"S\": \"aws\"}, \"n\": {\"N\": \"1\"}}'"


def readme_commands():
    """The lines of the first code block: what starts Stator, and what runs the tests."""
    return re.search(r"^```sh\n(.*?)^```", (ROOT / "README.md").read_text(), re.MULTILINE | re.DOTALL)[1].splitlines()


@pytest.fixture(scope="module", params=["bookworm", "trixie"])
def clone(request, systems):
    """A bare system with a clone of this commit."""
    debian = systems(request.param)
    debian.clone(CLONE)
    return debian


@pytest.fixture(scope="module")
def user(clone):
    options = clone.add_user("newcomer")
    clone.run(f"chown -R newcomer: {CLONE}")
    return options


def start(debian, command, **options):
    """Returns it once it serves, with the banner as its output."""
    server = debian.start(command, cwd=CLONE, **options)
    server.wait_for("Ctrl-C")
    return server


def banner_line(server, begin):
    return next(line.strip() for line in server.output.splitlines() if line.strip().startswith(begin))


def test_the_first_commands_of_the_readme(clone, user, progress):
    quickstart, tests = readme_commands()
    # Once to install and build; then again, in a network without a way out, so that no client can reach another server.
    assert start(clone, quickstart, online=True, **user).end() == 0
    progress("quickstart has installed, built and started it")
    clone.install("awscli", "python3-boto3")
    server = start(clone, quickstart, **user)
    assert clone.run("tail -n +2 /proc/net/route") == ""

    exports = banner_line(server, "export AWS_ACCESS_KEY_ID")
    aws = banner_line(server, "aws --endpoint-url").removesuffix(" list-tables")
    clone.run(f"""set -e
{exports}
{aws} create-table {TABLE} --billing-mode PAY_PER_REQUEST \\
  --attribute-definitions AttributeName=pk,AttributeType=S --key-schema AttributeName=pk,KeyType=HASH
until {aws} describe-table {TABLE} --query Table.TableStatus | grep ACTIVE; do sleep 0.1; done
{aws} put-item {TABLE} {ITEM}""")
    assert clone.run(f"{exports}\n{aws} get-item {TABLE} {KEY} --consistent-read --query Item.n.N --output text") == "1\n"
    clone.run(f"""{exports}
python3 - <<'PROGRAM'
import boto3
client = {banner_line(server, "boto3.client(")}
client.put_item(TableName="Music", Item={{"pk": {{"S": "boto3"}}}})
for key in ("aws", "boto3"):
    assert "Item" in client.get_item(TableName="Music", Key={{"pk": {{"S": key}}}}, ConsistentRead=True), key
PROGRAM""")
    assert server.end() == 0
    progress("Debian's aws and boto3 put and got items")

    # The first tier types the README's examples. With CI=true, a skipped test fails it.
    progress(clone.run(tests, cwd=CLONE, online=True, CI="true", **user).rpartition("== result")[2])
    assert clone.run("ls /usr/bin/{chromium*,clang-tidy*} /usr/sbin/debootstrap build/venv/bin/ruff 2>/dev/null", cwd=CLONE, check=False) == ""


def test_pip_installs_a_clone(clone, user):
    clone.run("deploy/install build", cwd=CLONE, online=True, **user)
    tools = f"PATH=$({CLONE}/deploy/toolchain gcc python)"
    clone.run(f"{tools} && python3 -m venv ~/venv && ~/venv/bin/pip install 'git+file://{CLONE}'", online=True, **user)
    program = "import stator\nwith stator.Server(in_memory=True) as server: print(server.client().list_tables()['TableNames'])"
    assert clone.run(f'~/venv/bin/python -c "{program}"', **user) == "[]\n"
