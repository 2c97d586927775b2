"""Users of a server under test: made by `stator user` and its kin, and clients that sign with their keys."""

import json
import subprocess
from urllib.parse import quote, urlsplit

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from botocore.exceptions import ClientError

from harness import raw_http
from harness.live_tail import LiveTail
from harness.waiting import wait_until


class Access:
    """The commands, sent to one server."""

    def __init__(self, server):
        self.server = server

    def run(self, *arguments, stdin=None, check=True):
        """The command's output, or with check=False the finished process."""
        admin = ["--admin", f"http://127.0.0.1:{self.server.admin_port}"]
        done = subprocess.run(
            [self.server.binary, *arguments, *admin], input=stdin, capture_output=True, text=True, check=False, timeout=60
        )
        if not check:
            return done
        assert done.returncode == 0, done.stderr
        return done.stdout

    def json(self, *arguments):
        return json.loads(self.run(*arguments, "--output", "json"))

    def user(self, name, *policies, rights=False):
        """A new user's key. `policies`: lists of statements."""
        key = self.json("user", "add", name, *(["--admin-rights"] if rights else []))
        for number, statements in enumerate(policies):
            self.policy(name, f"p{number}", statements)
        return key

    def policy(self, owner, name, statements, *flags):
        document = json.dumps({"Version": "2012-10-17", "Statement": statements})
        self.run("policy", "put", owner, name, "-", *flags, stdin=document)

    def client(self, key, service="dynamodb", **more):
        return boto3.client(
            service,
            endpoint_url=self.server.endpoint,
            region_name="us-east-1",
            aws_access_key_id=key["AccessKeyId"],
            aws_secret_access_key=key["SecretAccessKey"],
            aws_session_token=key.get("SessionToken"),
            config=Config(retries={"total_max_attempts": 1}),
            **more,
        )

    def call(self, key, target, body):
        """A signed request for any X-Amz-Target, past the SDK's own checks."""
        service = raw_http.service_of(target)
        headers = {"Content-Type": raw_http.CONTENT_TYPE, "X-Amz-Target": target}
        request = AWSRequest("POST", self.server.endpoint + "/", headers, json.dumps(body))
        SigV4Auth(credentials(key), service, "us-east-1").add_auth(request)
        return raw_http.request(self.port, "POST", "/", request.data, dict(request.headers))

    def tail(self, key, table, start="trim_horizon"):
        request = AWSRequest("GET", f"{self.server.endpoint}/streams/{quote(table, safe='')}?from={start}")
        SigV4Auth(credentials(key), "dynamodb", "us-east-1").add_auth(request)
        return LiveTail(self.port, table, start, headers=dict(request.headers))

    @property
    def port(self):
        return urlsplit(self.server.endpoint).port


def wait_until_key_is_accepted(client):
    """A new or enabled key reaches the other nodes a moment after the command has returned."""

    def is_accepted():
        try:
            return client.list_tables()
        except ClientError as error:
            assert error.response["Error"]["Code"] == "UnrecognizedClientException"
            return None

    wait_until(is_accepted, f"{client.meta.endpoint_url} accepts the key")


def audit_events(data_dir, **wanted):
    """The whole lines of a data folder's audit log that have these members."""
    events = map(json.loads, (data_dir / "audit.log").read_text().split("\n")[:-1])
    return [event for event in events if wanted.items() <= event.items()]


def credentials(key):
    return Credentials(key["AccessKeyId"], key["SecretAccessKey"], key.get("SessionToken"))


def allow(actions, resources="*", **more):
    return {"Effect": "Allow", "Action": actions, "Resource": resources, **more}


def deny(actions, resources="*", **more):
    return allow(actions, resources, **more) | {"Effect": "Deny"}


def table_arn(name):
    return f"arn:aws:dynamodb:us-east-1:000000000000:table/{name}"
