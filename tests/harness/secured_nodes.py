"""Three nodes with every protection, set up as docs/operate/machines.md says. Each has its own settings and copy of the secrets."""

import json
import shutil
import ssl
import urllib.error
import urllib.request

import boto3
from botocore.config import Config

from harness.commands import run
from harness.nodes import Nodes, Place
from harness.waiting import DEADLINE_S, wait_until


def make_secrets(folder, digit):
    """A new authority with its certificate, and a master key and a token that consist of `digit`."""
    made = run("cluster", "certs", "--out", folder, "--hosts", "127.0.0.1")
    assert made.returncode == 0, made.stdout
    for name, length in (("master.key", 64), ("admin.token", 48)):
        (folder / name).write_text(digit * length + "\n")
        (folder / name).chmod(0o600)
    return folder


class SecuredNodes(Nodes):
    """`settings[number]` are the flags of a machine's next start. A value of None leaves the flag out."""

    def __init__(self, root, shared=None):
        super().__init__([Place(root / f"node-{number}") for number in (1, 2, 3)])
        self.root = root
        self.shared = shared or {}
        self.secrets = make_secrets(root / "secrets", "1")
        self.authority = self.secrets / "authority.crt"
        self.peers = ",".join(f"127.0.0.1:{place.link_port}" for place in self.places)
        self.settings = {}
        self.key = None
        for number in self.numbers:
            self.configure(number)

    def files(self, number):
        return self.root / f"etc-{number}"

    def configure(self, number):
        """Gives the machine the right settings and files."""
        place, files = self._place(number), self.files(number)
        shutil.rmtree(files, ignore_errors=True)
        shutil.copytree(self.secrets, files)
        place.environment = {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_EC2_METADATA_DISABLED": "true"}
        self.settings[number] = {
            "port": place.port,
            "admin-port": place.admin_port,
            "data-dir": place.folder,
            "node-id": number,
            "cluster-addr": f"127.0.0.1:{place.link_port}",
            "join": self.peers,
            "zone": f"z{(number - 1) % 3}",
            "auth": "on",
            "audit": "all",
            "encrypt-data": "on",
            "master-key": f"file:{files}/master.key",
            "tls-cert": files / "node.crt",
            "tls-key": files / "node.key",
            "cluster-tls": "required",
            "cluster-certs": files,
            "admin-token-file": files / "admin.token",
        } | {name: value(number) if callable(value) else value for name, value in self.shared.items()}

    def add_machine(self):
        """Returns its number. It is configured as a new node, and not started."""
        self.places.append(self._with_ports(Place(self.root / f"node-{len(self.places) + 1}")))
        self.configure(len(self.places))
        self.down.add(len(self.places))
        return len(self.places)

    def command(self, number):
        return [self.binary, "serve", *(f"--{name}={value}" for name, value in self.settings[number].items() if value is not None)]

    def init(self):
        return run("cluster", "init", "--peers", self.peers, "--certs", self.secrets)

    def start(self):
        for number in self.numbers:
            self.launch(number)
        done = self.init()
        assert done.returncode == 0, done.stdout + self.log_tail()
        self.wait_until_healthy()
        wait_until(lambda: "auth=on" in self.says(1)["required"], "the protections are required")
        self.key = json.loads(self.administer("user", "add", "app", "--admin-rights", "--output", "json").stdout)

    def administer(self, *words):
        """A command for node 1's admin port."""
        admin = f"https://127.0.0.1:{self.places[0].admin_port}"
        return run(*words, "--admin", admin, "--ca-bundle", self.authority, "--admin-token-file", self.secrets / "admin.token")

    def problems(self):
        """What `status --check` names; empty if it passes."""
        done = self.administer("cluster", "status", "--check")
        return "" if done.returncode == 0 else done.stdout.partition("\nhealth")[2] or done.stdout

    def wait_until_healthy(self):
        wait_until(lambda: self.check() or not self.problems(), lambda: self.problems() + self.log_tail(), interval=0.3)

    def client(self, number=1, service="dynamodb", **config):
        """With the SDK's default retries, unless `config` says otherwise."""
        return boto3.client(
            service,
            endpoint_url=f"https://127.0.0.1:{self._place(number).port}",
            verify=str(self.authority),
            region_name="us-east-1",
            aws_access_key_id=self.key["AccessKeyId"],
            aws_secret_access_key=self.key["SecretAccessKey"],
            config=Config(**config),
        )

    def _ask(self, number, path):
        token = (self.secrets / "admin.token").read_text().strip()
        url = f"{'https' if self.settings[number]['tls-cert'] else 'http'}://127.0.0.1:{self._place(number).admin_port}{path}"
        request = urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"})
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE_S, context=ssl.create_default_context(cafile=self.authority)) as got:
                return got.status, got.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        except OSError:
            return None
