"""Reads that miss the page cache wait side by side, within bounds, and hold up nothing else. The disk hangs while they are counted."""

import contextlib
import pathlib
import shutil
import time

import pytest
from harness import raw_http, tables
from harness.cold_disk import ColdDisk
from harness.server import Server
from harness.vector_tables import nearest, point, vector, vector_index
from harness.waiting import wait_until

ITEMS = 1000
SLOTS, WAITS_MAX, SIDE_BY_SIDE = 2, 64, 32
PADDING = "x" * 4200  # so that each item has a block of its own


def key(number):
    return {"pk": {"S": str(number)}}


def item(number):
    return key(number) | {"padding": {"S": PADDING}}


def get(number):
    return "GetItem", {"TableName": "large", "Key": key(number)}


def query(number):
    return "Query", {"TableName": "large", "KeyConditionExpression": "pk = :k", "ExpressionAttributeValues": {":k": key(number)["pk"]}}


def overwrite(number):
    return "PutItem", {"TableName": "large", "Item": item(number), "ReturnValues": "ALL_OLD"}


def batch_get(numbers):
    return "BatchGetItem", {"RequestItems": {"large": {"Keys": [key(number) for number in numbers]}}}


@pytest.fixture(scope="module")
def stored(tmp_path_factory):
    """A data folder whose items are in table files after the next start."""
    server = Server(data_dir=tmp_path_factory.mktemp("cold") / "data", watched=False)
    try:
        server.start()
        client = server.client(attempts=5)
        tables.put_many(client, tables.create(client, name="large"), map(item, range(ITEMS)))
        index_keys = [{"AttributeName": "pk", "KeyType": "HASH"}, {"AttributeName": "rank", "KeyType": "RANGE"}]
        index = {"IndexName": "ranked", "KeySchema": index_keys, "Projection": {"ProjectionType": "ALL"}}
        tables.create(client, name="indexed", sort_key=True, attributes=["rank"], LocalSecondaryIndexes=[index])
        # Their sizes have to fill more blocks than a start reads.
        tables.put_many(client, "indexed", (key(number) | {"sk": {"S": "old"}} for number in range(2 * ITEMS)))
        tables.create(client, name="points", VectorIndexes=[vector_index()])
        tables.put_many(client, "points", (point(str(number), number, 0, padding=PADDING) for number in range(100)))
        wait_until(lambda: len(nearest(client, "points")) == 100, "the index has all points")
        server.stop()
        server.args = ["--partitions-per-table", "32"]
        server.start()
        client = server.client(attempts=5)
        tables.put_many(client, tables.create(client, name="spread"), map(item, range(100)))
        server.stop()
    finally:
        server.end()
    return server.data_dir


class ColdServer:
    def __init__(self, server, disk):
        self.server, self.disk = server, disk

    def call(self, request):
        def attempt():
            response = raw_http.call(self.server.port, *request)
            return response.status < 500 and response

        response = wait_until(attempt, f"{request[0]} gets a response")
        assert response.status == 200, response
        return response.json()

    def at_the_disk(self, requests, reads, meanwhile=lambda: None):
        """Sends the requests, lets the disk hang until it has so many reads, and returns the responses."""
        begun = time.monotonic()
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(raw_http.connect(self.server.port)) for _ in requests]
            with self.disk.hanging():
                for connection, request in zip(connections, requests, strict=True):
                    connection.sendall(raw_http.request_bytes(*request))
                wait_until(lambda: self.disk.waiting() >= reads, lambda: f"{reads} reads wait, not {self.disk.waiting()}")
                meanwhile()
            responses = [raw_http.read_answer(connection) for connection in connections]
        # On an overloaded machine, the hang may outlast a request's deadline.
        assert all(response.status == 200 for response in responses) or time.monotonic() - begun > 3, responses
        return [one.json() if one.status == 200 else self.call(request) for one, request in zip(responses, requests, strict=True)]

    def reader_threads(self):
        names = []
        for path in pathlib.Path(f"/proc/{self.server.pid}/task").iterdir():
            with contextlib.suppress(OSError):  # it has ended
                names.append((path / "comm").read_text())
        return sum("reader" in name for name in names)


@pytest.fixture
def cold(stored, own_server, tmp_path):
    def start(cores=4, has_nowait=True):
        disk = ColdDisk(tmp_path / "disk", has_nowait=has_nowait)
        shutil.copytree(stored, tmp_path / "data")
        args = ["--cores", str(cores), "--scrub-rate", "0"]
        started = ColdServer(own_server(data_dir=tmp_path / "data", args=args, env=disk.environment, watched=False), disk)
        started.call(get(0))
        return started

    return start


def test_items_in_memory_pass_a_full_queue_for_the_disk(cold):
    node = cold()
    node.call(query(0))
    node.call(overwrite(0))

    def use_the_same_table():
        assert node.call(get(0))["Item"] == item(0)
        assert node.call(overwrite(0))["Attributes"] == item(0)
        assert node.call(query(0))["Items"] == [item(0)]
        assert node.disk.waiting() == SLOTS + WAITS_MAX

    numbers = range(1, 150)
    responses = node.at_the_disk([get(number) for number in numbers], SLOTS + WAITS_MAX, use_the_same_table)
    assert responses == [{"Item": item(number)} for number in numbers]


def test_the_keys_of_a_request_or_an_entry_are_read_side_by_side(cold):
    node = cold()
    [batch] = node.at_the_disk([batch_get(range(100))], SIDE_BY_SIDE)
    assert sorted(batch["Responses"]["large"], key=lambda one: int(one["pk"]["S"])) == [item(number) for number in range(100)]

    gets = [{"Get": get(number)[1]} for number in range(100, 200)]
    [read] = node.at_the_disk([("TransactGetItems", {"TransactItems": gets})], SIDE_BY_SIDE)
    assert read["Responses"] == [{"Item": item(number)} for number in range(100, 200)]

    puts = [{"Put": {"TableName": "large", "Item": key(number), "ConditionExpression": "attribute_exists(pk)"}} for number in range(200, 300)]
    node.at_the_disk([("TransactWriteItems", {"TransactItems": puts})], SIDE_BY_SIDE)
    assert node.call(get(299))["Item"] == key(299)

    deletes = [{"DeleteRequest": {"Key": key(number)}} for number in range(300, 325)]
    node.at_the_disk([("BatchWriteItem", {"RequestItems": {"large": deletes}})], 16)

    responses = node.at_the_disk([overwrite(number) for number in range(400, 460)], SIDE_BY_SIDE)
    assert responses == [{"Attributes": item(number)} for number in range(400, 460)]


@pytest.mark.parametrize("first", [0, 2 * ITEMS], ids=["existing", "new"])
def test_the_sizes_of_collections_are_read_outside_the_turn(cold, first):
    node = cold(cores=2)
    puts = [("PutItem", {"TableName": "indexed", "Item": key(first + number) | {"sk": {"S": "new"}}}) for number in range(20)]
    assert node.at_the_disk(puts, 1, lambda: node.call(get(0))) == [{}] * len(puts)


def test_pages_and_searches_wait_side_by_side_and_their_threads_end(cold):
    node = cold()
    node.call(query(0))
    responses = node.at_the_disk([query(number) for number in range(1, 50)], 32, lambda: node.call(query(0)))
    assert [response["Items"] for response in responses] == [[item(number)] for number in range(1, 50)]

    node.call(("Scan", {"TableName": "spread", "Segment": 0, "TotalSegments": 32}))  # the first partition is asked alone
    [page] = node.at_the_disk([("Scan", {"TableName": "spread"})], 12)
    assert page["Count"] == 100

    wait_until(lambda: node.server.metric("stator_vector_cached") == 100, "the vectors are cached")
    search = {"TableName": "points", "IndexName": "near", "SearchVector": vector(0, 0)["L"], "TopK": 60}
    [found] = node.at_the_disk([("SearchVectors", search)], SIDE_BY_SIDE)
    assert [result["Item"]["pk"] for result in found["SearchResults"]] == [key(number)["pk"] for number in range(60)]

    wait_until(lambda: node.reader_threads() <= SLOTS + 1, "only the permanent readers and the reserve remain")


def test_slow_reads_are_predicted_on_a_file_system_without_nowait(cold):
    node = cold(cores=8, has_nowait=False)
    # One fast read of a file ends the prediction, so the start's reads have to be over, and the disk stays slow until it hangs.
    wait_until(lambda: node.server.metric("stator_vector_cached") == 100, "the vectors are cached")
    with node.disk.delayed(1000):
        node.call(batch_get(range(100)))
        responses = node.at_the_disk([get(number) for number in range(100, 200)], 16)
    assert responses == [{"Item": item(number)} for number in range(100, 200)]


def test_no_http_thread_waits_on_a_file_system_without_nowait(cold):
    node = cold(cores=2, has_nowait=False)
    node.call(overwrite(0))
    for request in (get(500), overwrite(600)):
        node.at_the_disk([request], 1, lambda: node.call(("ListTables", {})))
