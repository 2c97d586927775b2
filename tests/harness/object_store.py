"""A real object store that speaks S3: SeaweedFS (tests/tools/seaweedfs fetches it), on free ports of the loopback device."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import uuid

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

from harness.files import files_in
from harness.ports import free_ports
from harness.server import BINARY, LOGS, ROOT
from harness.waiting import wait_until

PROGRAM = ROOT / "tests/tools/seaweedfs"
WRITER = ("writer", "secret-of-writer")
READER = ("reader", "secret-of-reader")  # may not write
PORTS = (
    "master.port",
    "master.port.grpc",
    "volume.port",
    "volume.port.grpc",
    "filer.port",
    "filer.port.grpc",
    "s3.port",
    "s3.port.grpc",
    "s3.port.https",
)


def can_be_fetched():
    """Whether it is there already, or one of the installers of tests/tools/seaweedfs is."""
    return (ROOT / "build/seaweedfs/checked").exists() or any(map(shutil.which, ("micromamba", "mamba", "conda")))


def why_not():
    """Why it cannot be run here; None where it can."""
    done = subprocess.run(
        [PROGRAM, "version"], check=False, capture_output=True, text=True, timeout=600
    )
    return None if done.returncode == 0 else done.stderr.strip()


class ObjectStore:
    """One process, its objects in `folder`. It speaks HTTP and HTTPS."""

    def __init__(self, folder):
        self.folder = folder
        self.port = 0
        self.https_port = 0
        self._ports = []
        self._process = None

    @property
    def endpoint(self):
        return f"http://127.0.0.1:{self.port}"

    def start(self):
        users = [
            (*WRITER, ["Admin", "Read", "Write", "List", "Tagging"]),
            (*READER, ["Read", "List"]),
        ]
        identities = [
            {
                "name": name,
                "credentials": [{"accessKey": name, "secretKey": secret}],
                "actions": actions,
            }
            for name, secret, actions in users
        ]
        (self.folder / "users.json").write_text(json.dumps({"identities": identities}))
        ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
        self._ports = ports.values()
        self.port, self.https_port = ports["s3.port"], ports["s3.port.https"]
        certs = self.folder / "certs"
        subprocess.run(
            [BINARY, "cluster", "certs", "--out", certs],
            check=True,
            capture_output=True,
        )
        command = [PROGRAM, "server", f"-dir={self.folder}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-filer", "-s3", "-s3.port.iceberg=0",
                   f"-s3.config={self.folder}/users.json", "-master.volumeSizeLimitMB=64", "-volume.max=5000", "-master.electionTimeout=1s",
                   f"-s3.cert.file={certs}/node.crt", f"-s3.key.file={certs}/node.key",
                   *(f"-{name}={port}" for name, port in ports.items())]  # fmt: skip
        LOGS.mkdir(parents=True, exist_ok=True)
        with open(LOGS / "object-store.log", "ab") as log:
            self._process = subprocess.Popen(
                command,
                stdout=log,
                stderr=subprocess.STDOUT,
                stdin=subprocess.DEVNULL,
                # Each bucket takes volumes of its own, by default seven at once, and writes fail when none is left.
                env={**os.environ, "HOME": str(self.folder), "WEED_MASTER_VOLUME_GROWTH_COPY_1": "1"},
            )
        what = f"the object store starts: see {LOGS / 'object-store.log'}"
        try:
            wait_until(lambda: self._process.poll() is not None or self._serves(), what, interval=0.1)
            assert self._process.poll() is None, what
        except AssertionError:
            self.end()
            raise
        return self

    def _serves(self):
        """Whether it takes objects: it answers before that."""
        try:
            self.client().put_object(Bucket=self.bucket().name, Key="one", Body=b"1")
        except (BotoCoreError, ClientError):
            return False
        return True

    def client(self):
        return boto3.client(
            "s3",
            endpoint_url=self.endpoint,
            region_name="us-east-1",
            aws_access_key_id=WRITER[0],
            aws_secret_access_key=WRITER[1],
            config=Config(
                retries={"total_max_attempts": 1}, s3={"addressing_style": "path"}
            ),
        )

    def bucket(self):
        """A new one."""
        name = f"bucket-{uuid.uuid4().hex[:12]}"
        self.client().create_bucket(Bucket=name)
        return Bucket(self, name)

    def end(self):
        if self._process.poll() is None:
            self._process.send_signal(signal.SIGKILL)  # in order, it takes ten seconds
        self._process.wait()
        for port in self._ports:  # which it leaves then
            for left in pathlib.Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
                left.unlink()


class Bucket:
    """One bucket, and what a server needs to keep its archive there."""

    def __init__(self, store, name):
        self.store = store
        self.name = name
        self.archive = f"s3://{name}/some/folder"

    def environment(self, user=WRITER, endpoint=None):
        """`endpoint`: instead of the store's own, which speaks HTTPS."""
        return {
            "AWS_CA_BUNDLE": f"{self.store.folder}/certs/authority.crt",
            "AWS_ACCESS_KEY_ID": user[0],
            "AWS_SECRET_ACCESS_KEY": user[1],
            "STATOR_ARCHIVE": self.archive,
            "STATOR_S3_ENDPOINT": endpoint
            or f"https://127.0.0.1:{self.store.https_port}",
        }

    def names(self):
        """Of all objects."""
        pages = (
            self.store.client()
            .get_paginator("list_objects_v2")
            .paginate(Bucket=self.name)
        )
        return [found["Key"] for page in pages for found in page.get("Contents", [])]

    def cut(self, name):
        """Takes the object's last byte away."""
        client = self.store.client()
        whole = client.get_object(Bucket=self.name, Key=name)["Body"].read()
        client.put_object(Bucket=self.name, Key=name, Body=whole[:-1])


class Folder:
    """An archive as a Bucket has it, in a folder."""

    def __init__(self, path):
        self.path = path
        self.archive = str(path)

    def environment(self):
        return {"STATOR_ARCHIVE": self.archive}

    def names(self):
        return [str(path.relative_to(self.path)) for path in files_in(self.path)]

    def cut(self, name):
        whole = (self.path / name).read_bytes()
        (self.path / name).write_bytes(whole[:-1])
