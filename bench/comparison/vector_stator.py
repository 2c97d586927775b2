"""Stator's side of bench/vectors.py: one process with one vector index, whose state is read from its metrics."""

import dataclasses
import json
import pathlib
import time
import urllib.request
from collections.abc import Sequence

from comparison import bulk, data, in_turns, load, peers, shared, work
from comparison.process import Failed, say
from comparison.statistic import Sample
from comparison.vector_data import (
    GROUPS,
    TIMED_QUERIES,
    TOP_K,
    Answers,
    Dataset,
    Vectors,
)

TABLE, INDEX = "Items", "Nearest"
METHODS = ("graph", "exact", "disk")
NUMBERS = [f'{{"N":"{value}"}}' for value in range(256)]
# All select the items of group 0.
FILTERS = {"equality": "grp = :zero", "list": "grp IN (:zero, :half)", "range": "grp < :half"}
HALF_FILTER = "grp < :middle"
FILTER_VALUES = {":middle": {"N": str(GROUPS // 2)}, ":zero": {"N": "0"}, ":half": {"N": "0.5"}}
POLL_S, PROGRESS_S, INDEX_TIMEOUT_S = 0.05, 10, 600


def vector_json(vector: Vectors) -> str:
    if vector.dtype.kind == "f":  # up to 17 digits, as Python prints a model's output
        return '[{"N":"' + '"},{"N":"'.join(map(repr, vector.tolist())) + '"}]'
    return f"[{','.join([NUMBERS[value] for value in vector.tobytes()])}]"


def search_body(query: Vectors, condition: str = "") -> str:
    request = {"TableName": TABLE, "IndexName": INDEX, "TopK": TOP_K, "ProjectionExpression": "pk"}
    if condition:
        values = {name: value for name, value in FILTER_VALUES.items() if name in condition}
        request |= {"SearchConditionExpression": condition, "ExpressionAttributeValues": values}
    return f'{json.dumps(request)[:-1]},"SearchVector":{vector_json(query)}}}'


def put_request(key: int, vector: Vectors) -> str:
    item = f'"pk":{{"N":"{key}"}},"grp":{{"N":"{key % GROUPS}"}},"v":{{"L":{vector_json(vector)}}}'
    return f'{{"PutRequest":{{"Item":{{{item}}}}}}}'


def batch_bodies(requests: list[str]) -> list[str]:
    batches = (requests[first : first + work.BATCH] for first in range(0, len(requests), work.BATCH))
    return [f'{{"RequestItems":{{"{TABLE}":[{",".join(batch)}]}}}}' for batch in batches]


def put_bodies(items: Vectors) -> list[str]:
    return batch_bodies([put_request(key, vector) for key, vector in enumerate(items)])


class Stator:
    """Starts with whatever data is in the folder. close() stops it."""

    def __init__(self, dataset: Dataset, folder: pathlib.Path, binary: pathlib.Path, flags: Sequence[str]) -> None:
        self._dataset = dataset

        def command(data_dir: pathlib.Path, port: int) -> list[str]:
            self._admin_port = shared.free_port()
            return [str(binary), "serve", "--port", str(port), "--admin-port", str(self._admin_port), "--data-dir", str(data_dir)]

        self.server = peers.Server(dataclasses.replace(peers.described("stator"), command=command), folder, *flags)

    def close(self) -> None:
        self.server.stop()

    def metrics(self) -> dict[str, float]:
        self.server.process.check()
        with urllib.request.urlopen(f"http://127.0.0.1:{self._admin_port}/metrics", timeout=data.TIMEOUT_S) as answer:
            return shared.series_of(answer.read().decode())

    def searches(self) -> dict[str, float]:
        """How many searches each method has answered."""
        series = self.metrics()
        return {method: series.get(f'stator_vector_searches_total{{method="{method}"}}', 0) for method in METHODS}

    def _create_table(self) -> None:
        index = {
            "IndexName": INDEX, "VectorAttribute": {"AttributeName": "v"}, "Dimensions": self._dataset.dimensions,
            "DistanceFunction": self._dataset.distance_function, "Projection": {"ProjectionType": "KEYS_ONLY"},
            "SearchSchema": [{"AttributeName": "grp", "SearchSchemaElementType": "INLINE_FILTER"}],
        }  # fmt: skip
        caller = data.Caller(self.server.port)
        caller.request(
            "CreateTable", TableName=TABLE, BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": name, "AttributeType": "N"} for name in ("pk", "grp")], VectorIndexes=[index],
        )  # fmt: skip
        self.server.process.wait_for(lambda: caller.request("DescribeTable", TableName=TABLE)["Table"]["TableStatus"] == "ACTIVE")

    def fill(self, bodies: list[str]) -> dict[str, float]:
        """Returns the seconds until all items were stored, and until all were in the graph."""
        self._create_table()
        begun = time.monotonic()
        bulk.load(self.server.port, bodies)
        stored = time.monotonic() - begun
        self.wait_for_index(len(self._dataset.items))
        return {"stored": stored, "indexed": time.monotonic() - begun}

    def replace(self, bodies: list[str]) -> None:
        """The graph catches up after each tenth, as it would under a steady trickle of writes."""
        for tenth in range(10):
            bulk.load(self.server.port, bodies[tenth::10])
            self.wait_for_index(len(self._dataset.items))

    def delete(self, keys: range) -> None:
        bulk.load(self.server.port, batch_bodies([json.dumps({"DeleteRequest": {"Key": {"pk": {"N": str(key)}}}}) for key in keys]))

    def wait_for_index(self, vectors: int) -> None:
        """Returns once so many vectors are in memory, none waits for a graph, and a search has been answered."""
        wanted = {"stator_vector_cached": vectors, "stator_vector_graph_backlog": 0, "stator_index_marks_waiting": 0}
        begun = reported = time.monotonic()
        while (state := {name: value for name, value in self.metrics().items() if name in wanted}) != wanted:
            if time.monotonic() > begun + INDEX_TIMEOUT_S:
                raise Failed(f"after {INDEX_TIMEOUT_S} s the metrics are {state}, not {wanted}; is --vector-memory too small?")
            if time.monotonic() > reported + PROGRESS_S:
                reported = time.monotonic()
                say(f"  waiting for the index: {state}")
            time.sleep(POLL_S)
        data.Caller(self.server.port).call("SearchVectors", search_body(self._dataset.queries[0]))

    def answers(self, queries: Vectors, condition: str = "") -> Answers:
        caller = data.Caller(self.server.port)
        found = (caller.call("SearchVectors", search_body(query, condition))["SearchResults"] for query in queries)
        return [[int(result["Item"]["pk"]["N"]) for result in results] for results in found]

    def settled_answers(self, warm_up: Vectors, queries: Vectors, condition: str) -> tuple[Answers, dict[str, float]]:
        """Also counts the searches by method. The first searches of a kind are checked and thus exact, so others come first."""
        self.answers(warm_up, condition)
        before = self.searches()
        answers = self.answers(queries, condition)
        return answers, {method: count - before[method] for method, count in self.searches().items()}

    def runner(self, condition: str = "") -> in_turns.Runner:
        templates = [work.Template(1, "/", "SearchVectors", search_body(query, condition)) for query in self._dataset.queries[:TIMED_QUERIES]]

        def run(settings: load.Load) -> Sample:
            sample = load.run_wrk(self.server, templates, settings, "uniform")
            self.server.settle()  # its remaining searches must not slow the next server
            return sample

        return run
