"""A client of GET /streams/TABLE: Server-Sent Events, as a browser's EventSource reads them."""

import http.client
import json
from urllib.parse import quote

from harness.waiting import DEADLINE_S


class LiveTail:
    """One connection to one port."""

    def __init__(self, port, table, start="latest", last=None, timeout=DEADLINE_S, headers=None):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
        headers = (headers or {}) | ({"Last-Event-ID": last} if last else {})
        self.connection.request("GET", f"/streams/{quote(table, safe='')}?from={quote(start)}", headers=headers)
        self.response = self.connection.getresponse()

    def events(self):
        """(id, event name, data) one after the other, until the server ends it."""
        fields = {}
        for raw in self.response:
            line = raw.decode().rstrip("\n")
            if line:
                name, _, value = line.partition(": ")
                fields[name] = value
            elif fields:
                if "data" in fields:
                    yield fields.get("id"), fields.get("event"), json.loads(fields["data"])
                fields = {}

    def first_id(self):
        """The id that the answer begins with, before any record."""
        fields = dict(line.decode().rstrip("\n").split(": ", 1) for line in iter(self.response.readline, b"\n"))
        return fields["id"]

    def take(self, count):
        """So many records, with the id of the last."""
        records, last = [], None
        for token, _, record in self.events():
            records.append(record)
            last = token
            if len(records) == count:
                break
        return records, last

    def close(self):
        self.connection.close()
