"""SearchVectors against an exact model: on one server, and on a cluster whose index splits and loses a leader."""

import concurrent.futures
import math
import random
import threading

import pytest
from harness import tables
from harness.access import Access, allow, deny, table_arn
from harness.cluster import partitions
from harness.waiting import wait_until

DIMENSIONS = 19  # no multiple of a vector register's width
INDEX = "nearby"


def dot(a, b):
    return sum(x * y for x, y in zip(a, b, strict=True))


SCORES = {"COSINE": lambda a, b: 1 - dot(a, b) / math.hypot(*a) / math.hypot(*b), "DOT_PRODUCT": dot, "EUCLIDEAN": math.dist}


def numbers(vector):
    return [{"N": str(component)} for component in vector]


def floats(values):
    return [float(value["N"]) for value in values]


class Points:
    """A table with a vector index, and the items that it should have."""

    def __init__(self, client, distance="EUCLIDEAN", hashed=False):
        self.client, self.distance, self.hashed = client, distance, hashed
        self.draw = random.Random(1)
        self.items = {}
        schema = {"tenant": "HASH" if hashed else "INLINE_FILTER", "colour": "INLINE_FILTER"}
        index = {
            "IndexName": INDEX,
            "VectorAttribute": {"AttributeName": "place"},
            "Dimensions": DIMENSIONS,
            "DistanceFunction": distance,
            "Projection": {"ProjectionType": "ALL"},
            "SearchSchema": [{"AttributeName": name, "SearchSchemaElementType": kind} for name, kind in schema.items()],
        }
        self.table = tables.create(client, attributes=schema, VectorIndexes=[index])

    def vector(self):
        """Its components are exact as 32-bit floats."""
        return [self.draw.randint(-4096, 4096) / 64 for _ in range(DIMENSIONS)]

    def put(self, keys, **more):
        for key in keys:
            item = {"pk": {"S": str(key)}, "place": {"L": numbers(self.vector())}, "tenant": {"S": self.draw.choice("aaab")}}
            colour = self.draw.choice(["red", "blue", None])
            self.items[key] = item | ({"colour": {"S": colour}} if colour else {}) | more
        tables.put_many(self.client, self.table, [self.items[key] for key in keys])

    def delete(self, keys):
        for key in keys:
            self.client.delete_item(TableName=self.table, Key={"pk": self.items.pop(key)["pk"]})

    def search(self, vector=(0,) * DIMENSIONS, top=10, client=None, **more):
        request = {"TableName": self.table, "IndexName": INDEX, "SearchVector": numbers(vector), "TopK": top}
        return (client or self.client).search_vectors(**request, **more)["SearchResults"]

    def compare(self):
        """Draws a search. Returns the server's results and the model's."""
        vector, top = self.vector(), self.draw.choice([1, 10, 100])
        terms = [("tenant", "=", self.draw.choice("ab"))] if self.hashed or self.draw.random() < 0.3 else []
        terms += self.draw.choice([[], [], [("colour", "=", "red")], [("colour", "<>", "blue")]])
        condition = {
            "SearchConditionExpression": " AND ".join(f"{name} {operator} :{name}" for name, operator, _ in terms),
            "ExpressionAttributeValues": {f":{name}": {"S": value} for name, _, value in terms},
        }
        scored = [
            (SCORES[self.distance](vector, floats(item["place"]["L"])), {name: item[name] for name in item.keys() - {"place"}})
            for item in self.items.values()
            if all((item.get(name) == {"S": value}) == (operator == "=") for name, operator, value in terms)
        ]
        scored.sort(key=lambda one: one[0], reverse=self.distance == "DOT_PRODUCT")
        expected = [{"Item": item, "Score": pytest.approx(score, rel=1e-12)} for score, item in scored[:top]]
        return self.search(vector, top, **(condition if terms else {})), expected

    def check(self, searches=20):
        for _ in range(searches):
            found, expected = self.compare()
            assert found == expected

    def wait_for_index(self):
        wait_until(lambda: all(found == expected for found, expected in (self.compare() for _ in range(40))), "the index is current")


@pytest.mark.parametrize("hashed", [False, True])
@pytest.mark.parametrize("distance", SCORES)
def test_results_are_those_of_an_exact_model(client, distance, hashed):
    points = Points(client, distance, hashed)
    points.check(2)
    points.put(range(200))
    points.check()
    points.put(range(50))
    points.delete(range(40, 80))
    points.check()


@pytest.mark.parametrize("memory", ["0", "64MiB"])
def test_a_condition_finds_its_few_matches_however_far_they_are(own_server, memory):
    points = Points(own_server(args=["--vector-memory", memory]).client())
    points.put(range(600))
    points.put(["far"], colour={"S": "green"}, place={"L": numbers([1000] * DIMENSIONS)})
    for condition in ("colour = :green", "colour IN (:green)"):
        for top in (1, 2):
            found = points.search(top=top, SearchConditionExpression=condition, ExpressionAttributeValues={":green": {"S": "green"}})
            assert [result["Item"]["pk"]["S"] for result in found] == ["far"]


def test_the_vector_is_returned_only_if_the_projection_names_it(client):
    points = Points(client)
    points.put([1], place={"L": numbers(["0.1000000000001", 16777217, *range(DIMENSIONS - 2)])})
    assert "place" not in points.search()[0]["Item"]
    rounded = {"L": numbers(["0.1", 16777216, *range(DIMENSIONS - 2)])}
    assert points.search(ProjectionExpression="place")[0]["Item"] == {"place": rounded}


@pytest.mark.parametrize("hashed", [False, True])
def test_results_stay_exact_while_the_index_splits_and_a_leader_dies(own_cluster, hashed):
    cluster = own_cluster()
    points = Points(cluster.client(1, attempts=10), hashed=hashed)
    index = f"{points.table}/{INDEX}"
    points.put(range(300))
    points.wait_for_index()
    stop = threading.Event()

    def keep_checking():
        while not stop.is_set():
            points.check(1)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        checking = pool.submit(keep_checking)
        try:
            cluster.run("split", index, "--partitions", 10)  # more than a search asks at a time
        finally:
            stop.set()
        checking.result()
    assert len(partitions(cluster.wait_until_whole(), index)) == 10
    leader = cluster.leader_of(index)
    points.client = cluster.client(leader % 3 + 1, attempts=10)
    cluster.kill(leader)
    points.check()
    points.delete(range(30))
    points.put(range(30, 60))
    points.wait_for_index()


@pytest.mark.no_round_trip
def test_an_answer_has_at_most_16_mb(own_cluster):
    cluster = own_cluster()
    points = Points(cluster.client(1, attempts=10))
    for key in range(100):
        points.put([key], body={"S": "x" * 400_000})
    wait_until(lambda: len(points.search(top=100, ProjectionExpression="pk")) == 100, "the index has all items")
    nearest = [result["Item"]["pk"] for result in points.search(top=41, ProjectionExpression="pk")]
    index = f"{points.table}/{INDEX}"

    def check():
        points.client = cluster.client(cluster.leader_of(index) % 3 + 1, attempts=10)
        assert [result["Item"]["pk"] for result in points.search(top=41)] == nearest
        for top in (42, 100):
            code, message, *_ = tables.refusal(points.search, top=top)
            assert code == "ValidationException" and "exceed 16 MB" in message

    check()
    cluster.run("split", index, "--partitions", 4)
    check()


@pytest.mark.no_round_trip  # Its table allows one read unit a second, which throttles the comparison.
def test_searches_are_counted_and_take_no_read_units(own_server):
    server = own_server(args=["--throttling", "on"])
    points = Points(server.client())
    points.put(range(5), body={"S": "x" * 300_000})
    points.client.update_table(TableName=points.table, OnDemandThroughput={"MaxReadRequestUnits": 1})
    for _ in range(10):
        points.search(top=3, ProjectionExpression="pk")
    assert server.metric('stator_returned_items_total{operation="SearchVectors"}') == 30


def test_a_search_needs_an_unlimited_right_to_its_index(own_server):
    access = Access(own_server(args=["--auth", "on"]))
    points = Points(access.client(access.json("key", "create", "root")))
    points.put([1])
    table = table_arn(points.table)
    refused = {
        "table": allow("dynamodb:SearchVectors", table),
        "other-index": allow("dynamodb:SearchVectors", f"{table}/index/other"),
        "reader": allow(["dynamodb:Query", "dynamodb:Scan"]),
        "own-items": allow("dynamodb:*", Condition={"ForAllValues:StringEquals": {"dynamodb:LeadingKeys": ["2"]}}),
        "own-attributes": allow("dynamodb:*", Condition={"ForAllValues:StringEquals": {"dynamodb:Attributes": ["pk"]}}),
        "projecting": allow("dynamodb:*", Condition={"StringEqualsIfExists": {"dynamodb:Select": "SPECIFIC_ATTRIBUTES"}}),
    }
    for name, statement in refused.items():
        code, message, *_ = tables.refusal(points.search, client=access.client(access.user(name, [statement])))
        assert code == "AccessDeniedException" and f"{table}/index/{INDEX}" in message, name
    whole_items = deny("dynamodb:*", Condition={"StringEquals": {"dynamodb:Select": "ALL_PROJECTED_ATTRIBUTES"}})
    denied = access.client(access.user("denied", [allow("*"), whole_items]))
    assert tables.refusal(points.search, client=denied)[0] == "AccessDeniedException"
    searching = allow("dynamodb:SearchVectors", f"{table}/index/{INDEX}", Condition={"StringEquals": {"aws:username": "searcher"}})
    assert len(points.search(client=access.client(access.user("searcher", [refused["own-items"], searching])))) == 1
