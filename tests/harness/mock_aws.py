"""S3 and STS in memory, on one loopback port. It records who signed each request, and verifies no signature."""

import contextlib
import datetime
import http.server
import os
import re
import threading
from urllib.parse import parse_qsl, unquote, urlsplit

from harness.mock_http import MockHttpServer


def error(status, code):
    return status, f"<Error><Code>{code}</Code></Error>".encode()


class MockAws:
    def __init__(self):
        self.objects = {}  # by BUCKET/KEY
        self.refuse = lambda method, name: None  # may return an error() for an object
        self.signers = []  # the access keys of requests for S3
        self.requests = []  # the method, the path and the headers of each request
        self.assumed = []  # the access key and the parameters of each request for STS
        self.key_seconds = 3600
        self.sts_error = None
        mock = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self):
                with contextlib.suppress(ConnectionError):  # servers are killed
                    super().handle()

            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if len(body) < int(self.headers.get("Content-Length", 0)):
                    raise ConnectionAbortedError  # S3 stores nothing of an interrupted upload.
                key = "".join(re.findall(r"Credential=([^/]*)", self.headers.get("Authorization", "")))
                mock.requests.append((self.command, self.path, self.headers))
                status, response = mock.sts(key, body) if self.command == "POST" else mock.s3(key, self.command, self.path, body)
                self.send_response(status)
                self.send_header("Content-Length", str(len(response)))
                self.end_headers()
                self.wfile.write(response)

            do_PUT = do_POST = do_DELETE = do_GET

            def log_message(self, *_):
                pass

        self._listener = MockHttpServer(("127.0.0.1", 0), Handler)
        self.endpoint = f"http://127.0.0.1:{self._listener.server_port}"
        threading.Thread(target=self._listener.serve_forever, args=(0.02,), daemon=True).start()

    def close(self):
        self._listener.shutdown()
        self._listener.server_close()

    def environment(self, home):
        """For a process that must reach no other service, and find no keys but those under `home`."""
        kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        return kept | {"HOME": str(home), "AWS_ENDPOINT_URL_STS": self.endpoint, "AWS_ENDPOINT_URL_S3": self.endpoint}

    def sts(self, key, body):
        """The keys of the role NAME are NAME-1, NAME-2 and so on."""
        form = dict(parse_qsl(body.decode()))
        self.assumed.append((key, form))
        expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=self.key_seconds)
        name = f"{form['RoleArn']}-{len(self.assumed)}"
        fields = {"AccessKeyId": name, "SecretAccessKey": "secret", "SessionToken": "token", "Expiration": expiry.isoformat()}
        text = "".join(f"<{field}>{value}</{field}>" for field, value in fields.items())
        return self.sts_error or (200, f"<Credentials>{text}</Credentials>".encode())

    def s3(self, key, method, target, body):
        self.signers.append(key)
        url = urlsplit(target)
        name = unquote(url.path[1:])
        if "/" not in name:
            prefix = f"{name}/{dict(parse_qsl(url.query)).get('prefix', '')}"
            keys = "".join(f"<Key>{one.partition('/')[2]}</Key>" for one in sorted(self.objects) if one.startswith(prefix))
            return 200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{keys}</ListBucketResult>".encode()
        if refusal := self.refuse(method, name):
            if refusal == error(404, "NoSuchKey"):
                self.objects.pop(name, None)  # a server waits for an object that is still listed
            return refusal
        if method == "GET":
            return (200, self.objects[name]) if name in self.objects else error(404, "NoSuchKey")
        if method == "PUT":
            self.objects[name] = body
        else:
            self.objects.pop(name, None)
        return 200, b""
