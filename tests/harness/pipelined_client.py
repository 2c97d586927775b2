"""Signed requests of any content, sent back to back on one connection: many times faster than an SDK."""

import hashlib
import hmac
import time
import urllib.parse
from typing import Any

from harness.raw_http import connect, service_of
from harness.request_mutation import to_json
from harness.request_samples import TAIL

STREAM_OPERATIONS = {"DescribeStream", "GetRecords", "GetShardIterator", "ListStreams"}
OWN_OPERATIONS = {
    "BeginLoad", "CancelBackup", "CancelJobs", "CreateTrigger", "DeleteTrigger", "EndLoad", "ListTriggers", "LoadRows", "PauseTrigger",
    "ResumeTrigger", "UpdateTrigger",
}
# Less than a socket's buffer takes: the client never blocks in sending while the server waits for it to read.
WINDOW_BYTES = 32 * 1024


def quoted(value: Any) -> str:
    return urllib.parse.quote(value if isinstance(value, str) else to_json(value), safe="", errors="surrogatepass")


def target_of(operation: str) -> str:
    if "." in operation:  # another service's
        return operation
    if operation in STREAM_OPERATIONS:
        return "DynamoDBStreams_20120810." + operation
    return ("Stator_20261224." if operation in OWN_OPERATIONS else "DynamoDB_20120810.") + operation


class PipelinedClient:
    """Not thread-safe. `key`: what `stator key create` prints."""

    def __init__(self, port: int, key: dict[str, str]) -> None:
        self.port = port
        self.key = key
        self.signing_keys: dict[str, bytes] = {}
        self.socket = connect(port)
        self.reader = self.socket.makefile("rb")

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def encode(self, operation: str, body: dict[str, Any]) -> bytes:
        if operation == "sts":
            form = "&".join(f"{quoted(name)}={quoted(value)}" for name, value in body.items())
            return self._signed("POST", "/", "", "sts", {"content-type": "application/x-www-form-urlencoded"}, form.encode())
        if operation == TAIL:
            query = "&".join(sorted(f"{quoted(name)}={quoted(body[name])}" for name in body.keys() & {"from"}))
            headers = {"last-event-id": quoted(body["Last-Event-ID"])} if "Last-Event-ID" in body else {}
            return self._signed("GET", "/streams/" + quoted(body.get("table", "")), query, "dynamodb", headers, b"")
        service = service_of(operation)
        headers = {"content-type": "application/x-amz-json-1.0", "x-amz-target": target_of(operation)}
        return self._signed("POST", "/", "", service, headers, to_json(body).encode())

    def exchange(self, requests: list[bytes]) -> list[tuple[int, bytes]]:
        """Status and body of each answer. Raises OSError where the server closes the connection without one."""
        answers: list[tuple[int, bytes]] = []
        while len(answers) < len(requests):
            window = [requests[len(answers)]]
            size = len(window[0])
            for request in requests[len(answers) + 1 :]:
                size += len(request)
                if size > WINDOW_BYTES or window[-1].startswith(b"GET"):  # a tail's answer has no end
                    break
                window.append(request)
            self.socket.sendall(b"".join(window))
            for _ in window:
                status, body, closes = self._read_answer()
                answers.append((status, body))
                if closes:
                    self.close()
                    self.socket = connect(self.port)
                    self.reader = self.socket.makefile("rb")
                    break
        return answers

    def _read_answer(self) -> tuple[int, bytes, bool]:
        first = self.reader.readline()
        if not first:
            raise ConnectionError("closed without an answer")
        length, closes = None, False
        while line := self.reader.readline().rstrip().lower():
            if line.startswith(b"content-length:"):
                length = int(line[15:])
            closes |= line == b"connection: close"
        return int(first[9:12]), self.reader.read(length or 0), closes or length is None

    def _signed(self, method: str, path: str, query: str, service: str, headers: dict[str, str], body: bytes) -> bytes:
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        scope = f"{now[:8]}/us-east-1/{service}/aws4_request"
        if scope not in self.signing_keys:
            key = b"AWS4" + self.key["SecretAccessKey"].encode()
            for part in scope.split("/"):
                key = hmac.digest(key, part.encode(), "sha256")
            self.signing_keys[scope] = key
        signed = sorted({"host": "127.0.0.1", "x-amz-date": now, **headers}.items())
        names = ";".join(name for name, _ in signed)
        lines = [f"{name}:{value}" for name, value in signed]
        canonical = "\n".join([method, path.replace("%", "%25"), query, *lines, "", names, hashlib.sha256(body).hexdigest()])
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        signature = hmac.digest(self.signing_keys[scope], text.encode(), "sha256").hex()
        credential = f"Credential={self.key['AccessKeyId']}/{scope}, SignedHeaders={names}, Signature={signature}"
        lines += [f"authorization:AWS4-HMAC-SHA256 {credential}", f"content-length:{len(body)}", "", ""]
        return "\r\n".join([f"{method} {path}{'?' * bool(query)}{query} HTTP/1.1", *lines]).encode() + body
