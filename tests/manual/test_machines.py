"""The recipes of machines.md and the checklist of security.md, typed on machines in network namespaces."""

import json
import re
import shutil

import pytest
from harness import networks
from harness.machines import WORKSTATION, Machines
from harness.waiting import wait_until
from shown_output import first_missing_line
from test_examples import blocks

PAGE = "docs/operate/machines.md"
ITEM = {"pk": {"S": "kept"}}


def block(words):
    """The page's first command or configuration that has these words."""
    return next(one for one in blocks(PAGE) if one.language != "text" and words in one.text)


def settings_of(toml):
    return dict(re.findall(r"^([\w-]+) = (.*)$", toml, re.MULTILINE))


def settings_for(number):
    own = {"node-id": number, "cluster-addr": f'"10.0.0.{number}:8200"', "zone": f'"{"abc"[number - 1]}"'}
    return settings_of(block("node-id = 1").text) | own


class Operator:
    """Does what the pages say in prose, and types their commands."""

    def __init__(self, machines):
        self.machines = machines
        self.settings = {}
        self.key = ("any", "any")
        self.scheme = "https"
        machines.run(WORKSTATION, block("mkdir -m 700 stator-secrets").text)

    def attempt(self, script, number=WORKSTATION):
        script = script.replace("YOUR_KEY_ID", self.key[0]).replace("YOUR_SECRET", self.key[1])
        return self.machines.attempt(number, ("cd stator-secrets\n" if number == WORKSTATION else "") + script)

    def type(self, words, number=WORKSTATION, shown=None):
        done = self.attempt(block(words).text, number)
        assert done.returncode == 0, done.stdout
        assert first_missing_line(shown or block(words).shown, done.stdout, varies=True) is None, done.stdout
        return done.stdout

    def repeat(self, script, until=lambda done: done.returncode == 0):
        return wait_until(lambda: until(done := self.attempt(script)) and done, lambda: self.attempt(script).stdout, interval=0.3)

    def install_secrets(self, number):
        shutil.copy(self.machines.home(WORKSTATION) / "stator-secrets/node.tar", self.machines.home(number))
        self.type("tar xf", number)

    def configure(self, number, settings):
        self.settings[number] = self.settings.get(number, {}) | settings
        text = "".join(f"{name} = {value}\n" for name, value in self.settings[number].items())
        self.machines.run(number, f"cat >/etc/stator/stator.toml <<'END'\n{text}END")

    def set_up(self, number, settings):
        self.machines.add(number)
        self.type("useradd", number)
        self.install_secrets(number)
        self.configure(number, settings)
        self.type("enable --now", number)
        self.repeat(f": </dev/tcp/10.0.0.{number}/8000")

    def create_user(self):
        self.key = re.findall(r"^\w*AccessKey\w* +(\S+)", self.type("user add admin", 1), re.MULTILINE)

    def wait_for_status(self, tolerated=()):
        def is_sound(done):
            return done.stdout.startswith("{") and all(one["kind"] in tolerated for one in json.loads(done.stdout)["problem_details"])

        self.repeat(block("status --check").text.replace("https", self.scheme).strip() + " --output json", is_sound)

    def request(self, number, operation, **body):
        return (
            f"curl -sS --fail-with-body --cacert certs/authority.crt --aws-sigv4 aws:amz:us-east-1:dynamodb"
            f" -u YOUR_KEY_ID:YOUR_SECRET -H 'X-Amz-Target: DynamoDB_20120810.{operation}'"
            f" -H 'Content-Type: application/x-amz-json-1.0' -d '{json.dumps({'TableName': 'Music', **body})}'"
            f" {self.scheme}://10.0.0.{number}:8000/"
        )

    def write_item(self):
        key, attribute = {"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "pk", "AttributeType": "S"}
        self.repeat(self.request(1, "CreateTable", KeySchema=[key], AttributeDefinitions=[attribute], BillingMode="PAY_PER_REQUEST"))
        self.repeat(self.request(1, "PutItem", Item=ITEM))

    def check_item(self, number):
        assert json.loads(self.repeat(self.request(number, "Scan", ConsistentRead=True)).stdout)["Items"] == [ITEM]


@pytest.fixture
def operator(tmp_path):
    if why_not := networks.why_not():
        pytest.skip(why_not)
    machines = Machines(tmp_path / "machines")
    try:
        yield Operator(machines)
    finally:
        machines.end()


def test_three_machines_are_set_up_and_nodes_are_replaced(operator):
    run = operator.machines.run
    for number in (1, 2, 3):
        operator.set_up(number, settings_for(number))
    operator.type("cluster init")
    assert first_missing_line(block("status --check").shown, operator.repeat(block("status --check").text).stdout) is None
    operator.create_user()
    operator.type("list-tables")
    operator.write_item()
    operator.wait_for_status()

    run(2, "systemctl restart stator")
    operator.repeat(block("--check-restart").text)
    operator.wait_for_status()

    # A replacement at the same address.
    run(3, "systemctl stop stator; rm -r /var/lib/stator/*")
    operator.type("enable --now", 3)
    operator.check_item(3)
    operator.wait_for_status()

    # A replacement at another address.
    operator.type("--hosts 10.0.0.4")
    operator.set_up(4, operator.settings[1] | settings_of(block("node-id = 4").text))
    operator.check_item(4)
    operator.type("decommission 3", shown=block("decommission 3").shown.splitlines()[-1])
    run(3, "systemctl disable --now stator")
    operator.wait_for_status()

    # A renewal in which chown comes late. It changes neither the files' contents nor their modification times.
    run(1, f"tar xf {operator.machines.home(WORKSTATION)}/stator-secrets/node.tar -C /etc/stator; systemctl reload stator")
    operator.repeat(block("status --check").text, lambda done: "node.key: Permission denied" in done.stdout)
    run(1, block("tar xf").text.splitlines()[-1])
    operator.wait_for_status()
    assert "10.0.0.4" in run(WORKSTATION, "openssl s_client -connect 10.0.0.1:8000 | openssl x509 -noout -ext subjectAltName")
    operator.check_item(1)
    assert "1,2,4" in run(1, block("user add admin").text.replace("user add admin --admin-rights", "master-key reseal"))


def test_the_checklist_secures_a_running_cluster(operator):
    rounds = [settings_of(one.text) for one in blocks("docs/operate/security.md") if one.language == "toml"]
    operator.scheme = "http"
    for number in (1, 2, 3):
        unsecured = {name: value for name, value in settings_for(number).items() if not any(name in one for one in rounds)}
        operator.set_up(number, unsecured | {"auth": '"off"'})
    operator.repeat(block("cluster init").text.replace("--certs certs", ""))
    operator.wait_for_status()
    operator.write_item()
    for settings in rounds:
        if "auth" in settings:
            operator.create_user()
        if "tls-cert" in settings:
            operator.scheme = "https"
        for number in (1, 2, 3):
            operator.configure(number, settings)
            operator.machines.run(number, "systemctl restart stator")
            operator.wait_for_status(tolerated=["weak_protections", "settings_differ"] if number < 3 else [])
            operator.check_item(number)
    assert settings_for(1).items() <= operator.settings[1].items(), "the checklist ends where machines.md does"
    operator.key = ("any", "any")
    assert "UnrecognizedClientException" in operator.attempt(operator.request(2, "Scan")).stdout


@pytest.mark.parametrize("host", ["10.0.0.1", "db1"])
def test_users_are_added_on_a_server_that_listens_on_one_address(operator, host):
    add = "stator user add app --admin http://10.0.0.1:8100"
    operator.set_up(1, {"host": f'"{host}"', "auth": '"off"', "data-dir": '"/var/lib/stator"'})
    assert "restart it with --admin-token-file" in operator.attempt(add, 1).stdout
    operator.configure(1, {"admin-token-file": '"/etc/stator/admin.token"'})
    operator.machines.run(1, "systemctl restart stator")
    operator.repeat("curl -f http://10.0.0.1:8100/readyz")
    assert "from the server's own machine" in operator.attempt(add + " --admin-token-file admin.token").stdout
    assert "SecretAccessKey" in operator.machines.run(1, add + " --admin-token-file /etc/stator/admin.token")
