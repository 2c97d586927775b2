"""A Kinesis data stream that takes the records of PutRecords, and refuses what the service would."""

import base64
import contextlib
import http.server
import json
import re
import threading

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from harness.mock_http import MockHttpServer

ARN = "arn:aws:kinesis:eu-west-1:000000000000:stream/changes"
KEYS = {"AWS_ACCESS_KEY_ID": "kinesis-user", "AWS_SECRET_ACCESS_KEY": "kinesis-secret"}
TARGET = "Kinesis_20131202.PutRecords"
RECORDS_MAX = 500
RECORD_BYTES_MAX = 1024 * 1024
CALL_BYTES_MAX = 5 * 1024 * 1024


class Kinesis:
    """`refuses(record)`: whether a record is refused for now, the others being taken. `away`: every call fails."""

    def __init__(self, refuses=lambda record: False, host="127.0.0.1"):
        self.refuses = refuses
        self.away = False
        self.calls = 0
        self.records = []  # as they came: (partition key, record)
        self.violations = []  # what no client of the service may send
        self._lock = threading.Lock()
        stream = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle(self):
                with contextlib.suppress(ConnectionError):  # of a node that was killed
                    super().handle()

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                if len(body) < int(self.headers["Content-Length"]):
                    raise ConnectionAbortedError  # The signature of a partial body would count as a violation.
                with stream._lock:
                    status, answer = stream._take(self.path, self.headers, body)
                text = json.dumps(answer).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/x-amz-json-1.1")
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def log_message(self, *_):
                pass

        self.server = MockHttpServer((host, 0), Handler)
        self.server.daemon_threads = True
        self.url = f"http://{host}:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def _take(self, path, headers, body):
        self.calls += 1
        if self.away:
            return 500, {"__type": "InternalFailure"}
        wrong = self._violation(path, headers, body)
        if wrong:
            self.violations.append(wrong)
            return 400, {"__type": "ValidationException", "message": wrong}
        results = []
        for one in json.loads(body)["Records"]:
            record = json.loads(base64.b64decode(one["Data"]))
            if self.refuses(record):
                results.append(
                    {
                        "ErrorCode": "ProvisionedThroughputExceededException",
                        "ErrorMessage": "Rate exceeded",
                    }
                )
            else:
                self.records.append((one["PartitionKey"], record))
                results.append(
                    {
                        "SequenceNumber": str(len(self.records)),
                        "ShardId": "shardId-000000000000",
                    }
                )
        failed = sum("ErrorCode" in result for result in results)
        return 200, {"FailedRecordCount": failed, "Records": results}

    def _violation(self, path, headers, body):
        if (
            headers["X-Amz-Target"] != TARGET
            or headers["Content-Type"] != "application/x-amz-json-1.1"
        ):
            return f"target {headers['X-Amz-Target']}, type {headers['Content-Type']}"
        if headers["Authorization"] != expected_authorization(
            self.url + path, headers, body
        ):
            return f"signature {headers['Authorization']}"
        asked = json.loads(body)
        if asked["StreamName"] != "changes" or asked["StreamARN"] != ARN:
            return f"stream {asked['StreamName']}, {asked['StreamARN']}"
        sizes = [
            len(base64.b64decode(one["Data"])) + len(one["PartitionKey"])
            for one in asked["Records"]
        ]
        if (
            not 1 <= len(sizes) <= RECORDS_MAX
            or max(sizes) > RECORD_BYTES_MAX
            or sum(sizes) > CALL_BYTES_MAX
        ):
            return f"{len(sizes)} records of {sum(sizes)} bytes, the largest of {max(sizes, default=0)}"
        return None

    def changes(self):
        """Each record once, by the first time that it came."""
        with self._lock:
            first = {}
            for _, record in self.records:
                first.setdefault(record["eventID"], record)
            return list(first.values())

    def histories(self, attribute):
        """{partition key of the item: the attribute's numbers in the new images, in the order in which they came first}."""
        histories = {}
        for record in self.changes():
            change = record["dynamodb"]
            if attribute in change.get("NewImage", {}):
                histories.setdefault(change["Keys"]["pk"]["S"], []).append(
                    int(change["NewImage"][attribute]["N"])
                )
        return histories

    def close(self):
        self.server.shutdown()
        self.server.server_close()


def expected_authorization(url, headers, body):
    """What botocore writes for the request, by the user whose keys are KEYS, at the time that the request names."""
    signed = re.search(r"SignedHeaders=([^,]+)", headers["Authorization"] or "")
    if not signed or not {"host", "x-amz-date", "x-amz-target"} <= set(
        signed[1].split(";")
    ):
        return "a signature of the host, the date and the target"
    request = AWSRequest(
        "POST",
        url,
        data=body,
        headers={name: headers[name] for name in signed[1].split(";")},
    )
    request.context["timestamp"] = headers["X-Amz-Date"]
    signer = SigV4Auth(Credentials(*KEYS.values()), "kinesis", "eu-west-1")
    text = signer.string_to_sign(request, signer.canonical_request(request))
    return (
        f"AWS4-HMAC-SHA256 Credential={signer.scope(request)}, SignedHeaders={signed[1]}, "
        f"Signature={signer.signature(text, request)}"
    )
