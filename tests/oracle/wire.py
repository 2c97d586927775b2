"""Calls over one kept connection, with bodies that no SDK would let through."""

import http.client
import json

from harness import raw_http
from harness.waiting import wait_until


class Answer:
    """What a server said: HTTP status and JSON body. `error` is the error's name, or None."""

    def __init__(self, status, body):
        self.status = status
        self.body = body
        named = body.get("__type") if isinstance(body, dict) else None
        self.error = named.rpartition("#")[2] if status >= 400 and isinstance(named, str) else None
        self.message = (body.get("message") or body.get("Message") or "") if self.error else ""


READS = {"GetItem", "Query", "Scan", "BatchGetItem", "DescribeTable"}


class Connection:
    """A server's port. A write that breaks is not repeated: ServerLost says which it was."""

    def __init__(self, port, timeout=60, encode=lambda request: json.dumps(request, ensure_ascii=False)):
        self.port = port
        self._encode = encode
        self._connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)

    def call(self, operation, request):
        body = self._encode(request).encode()
        # DynamoDB Local now and then closes a connection that it said it would keep.
        attempts = 2 if operation in READS else 1
        while True:
            attempts -= 1
            try:
                return self._call(operation, body)
            except (http.client.HTTPException, OSError) as error:
                self._connection.close()
                if attempts == 0 or not isinstance(error, http.client.RemoteDisconnected):
                    raise ServerLost(f"port {self.port}, {operation} {request}: {error!r}") from error

    def _call(self, operation, body):
        self._connection.request("POST", "/", body=body, headers=raw_http.headers_for(operation))
        response = self._connection.getresponse()
        text = response.read()
        return Answer(response.status, json.loads(text) if text else {})

    def settle(self, table):
        """Waits until the table is not on its way to another state, nor its indexes."""

        def settled():
            answer = self.call("DescribeTable", {"TableName": table})
            if answer.status != 200:
                return True
            described = answer.body["Table"]
            states = [described["TableStatus"], *(index["IndexStatus"] for index in described.get("GlobalSecondaryIndexes", []))]
            return all(state == "ACTIVE" for state in states)

        wait_until(settled, f"port {self.port}: {table} and its indexes are ACTIVE", interval=0.01)

    def close(self):
        self._connection.close()


class ServerLost(Exception):
    """The connection broke during a call."""
