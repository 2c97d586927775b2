"""Tables that are large enough to have table files of their own, written and read below the SDK, which would be too slow."""

import base64
import contextlib
import hashlib
import http.client
import itertools
import json
import random

from harness import raw_http
from harness.waiting import DEADLINE_S, wait_until

MIB = 1 << 20
STRIPES = 8
BATCH_ITEMS = 25
# It is far larger than a block, so the bodies that are cut from it cannot be compressed.
_NOISE = base64.b64encode(random.Random(1).randbytes(3 * MIB)).decode()


def hash_of(key):
    """Items are stored in the order of these."""
    return hashlib.md5(b"Outliers" + key.encode()).digest()


def keys_in(stripes):
    """Yields partition keys without end, whose items lie in these stripes (docs/internals/storage_format.md)."""
    for key in map(str, itertools.count()):
        if hash_of(key)[0] * STRIPES // 256 in stripes:
            yield key


def bulky_item(key, size, version=0):
    """Equal arguments give equal items, so a model only has to keep the version."""
    begin = int.from_bytes(hashlib.md5(f"{key} {version}".encode()).digest()[:4], "big") % (len(_NOISE) - size)
    return {"pk": {"S": key}, "body": {"S": _NOISE[begin : begin + size]}}


def table_files(folder):
    """The size of each table file of a node's items."""
    sizes = {}
    for path in folder.glob("stores/0/items*/*.ldb"):
        with contextlib.suppress(FileNotFoundError):
            sizes[path] = path.stat().st_size
    return sizes


def table_file_bytes(folder):
    return sum(table_files(folder).values())


class Connection:
    """One connection to a node, for one thread."""

    def __init__(self, address):
        self._http = http.client.HTTPConnection(*address, timeout=DEADLINE_S)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._http.close()

    def call(self, operation, request):
        """Returns the status and the parsed response. The status of a broken connection is 599."""
        try:
            self._http.request("POST", "/", json.dumps(request).encode(), raw_http.headers_for(operation))
            response = self._http.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException) as error:
            self._http.close()
            return 599, {"message": repr(error)}

    def put(self, table, items):
        self._write(table, ({"PutRequest": {"Item": item}} for item in items))

    def delete(self, table, keys):
        self._write(table, ({"DeleteRequest": {"Key": {"pk": {"S": key}}}} for key in keys))

    def _write(self, table, writes):
        """Repeats each batch until all of it is acknowledged."""
        left, response = {}, None

        def is_written():
            nonlocal left, response
            status, response = self.call("BatchWriteItem", {"RequestItems": left})
            assert status == 200 or status >= 500, response
            left = response.get("UnprocessedItems", left)
            return not left

        while batch := list(itertools.islice(writes, BATCH_ITEMS)):
            left = {table: batch}
            wait_until(is_written, lambda: f"a batch is written to {table}: {str(response)[:300]}")
