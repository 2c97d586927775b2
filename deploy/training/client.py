"""A DynamoDB client that sends the headers and the signature of an SDK, without needing one."""

import dataclasses
import hashlib
import hmac
import http.client
import json
import time
import uuid
from typing import Any

TIMEOUT_S = 120
RETRY_PAUSE_S = 0.05
# A transaction's locks may outlast its answer for a moment.
RETRIED = (b"TransactionConflict", b"ThrottlingException", b"ProvisionedThroughputExceeded")


class TrainingError(Exception):
    """A server did not do what the training expects, so its profile would mislead the compiler."""


@dataclasses.dataclass(frozen=True)
class Endpoint:
    port: int
    key_id: str = "training"
    secret: str = "training"


class Client:
    """One connection, for one thread."""

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._connection = http.client.HTTPConnection("127.0.0.1", endpoint.port, timeout=TIMEOUT_S)

    def close(self) -> None:
        self._connection.close()

    def call(self, operation: str, *, may_fail_with: bytes = b"", **request: Any) -> bytes:
        """Returns the answer unparsed, since most are not looked at. Retries what an SDK would retry."""
        body = json.dumps(request, ensure_ascii=False).encode()
        headers = self._headers(operation, body)
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            self._connection.request("POST", "/", body, headers)
            response = self._connection.getresponse()
            answer = response.read()
            if response.status == 200 or (may_fail_with and may_fail_with in answer):
                return answer
            transient = response.status >= 500 or any(error in answer for error in RETRIED)
            if not transient or time.monotonic() > deadline:
                raise TrainingError(f"{operation} was refused: {answer[:500].decode(errors='replace')}")
            time.sleep(RETRY_PAUSE_S)

    def _headers(self, operation: str, body: bytes) -> dict[str, str]:
        """Signs with Signature Version 4, for which the signed headers are in alphabetical order."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        signed = {
            "Content-Type": "application/x-amz-json-1.0",
            "Host": f"127.0.0.1:{self._endpoint.port}",
            "X-Amz-Date": now,
            "X-Amz-Target": f"DynamoDB_20120810.{operation}",
        }
        names, scope = ";".join(signed).lower(), f"{now[:8]}/us-east-1/dynamodb/aws4_request"
        lines = [f"{name.lower()}:{value}" for name, value in signed.items()]
        canonical = "\n".join(["POST", "/", "", *lines, "", names, hashlib.sha256(body).hexdigest()])
        text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest()])
        digest = f"AWS4{self._endpoint.secret}".encode()
        for part in (*scope.split("/"), text):
            digest = hmac.digest(digest, part.encode(), "sha256")
        return signed | {
            "Authorization": f"AWS4-HMAC-SHA256 Credential={self._endpoint.key_id}/{scope}, SignedHeaders={names}, Signature={digest.hex()}",
            "User-Agent": "stator-training/1.0 ua/2.0 os/linux lang/python cfg/retry-mode#standard",
            "amz-sdk-invocation-id": str(uuid.uuid4()),
            "amz-sdk-request": "attempt=1; max=3",
        }
