"""A recommender's queries find the best items through the graph, and the node exports the recall that it has measured."""

import random
from operator import mul

from harness import raw_http, tables
from harness.vector_tables import point, vector, vector_index
from harness.waiting import wait_until

COUNT, FACTORS, SEARCHES = 10_000, 23, 150


def test_weighted_queries_find_the_highest_dot_products(own_server):
    draw = random.Random(1)

    def factors():
        return [round(draw.gauss(0, 0.2), 3) for _ in range(FACTORS)]

    server = own_server(args=["--vector-graph-min", "100", "--partitions-per-table", "1"])
    client = server.client()
    table = tables.create(client, VectorIndexes=[vector_index(dimensions=FACTORS + 1) | {"DistanceFunction": "DOT_PRODUCT"}])
    items = [[*factors(), round(draw.gauss(3.5, 0.3), 2)] for _ in range(COUNT)]
    for first in range(0, COUNT, 25):
        request = {"RequestItems": {table: [{"PutRequest": {"Item": point(str(key), *items[key])}} for key in range(first, first + 25)]}}
        wait_until(lambda r=request: raw_http.call(server.port, "BatchWriteItem", r).json() == {"UnprocessedItems": {}}, "it is written")
    wait_until(lambda: server.metric("stator_vector_cached") == COUNT, "the vectors are loaded")
    wait_until(lambda: server.metric("stator_vector_graph_backlog") == 0, "the graph is built")

    found = 0
    for _ in range(SEARCHES):
        query = [*factors(), draw.choice([-0.3, 0.3])]
        tenth = sorted(sum(map(mul, query, item)) for item in items)[-10]
        results = client.search_vectors(TableName=table, IndexName="near", SearchVector=vector(*query)["L"], TopK=10)["SearchResults"]
        found += sum(result["Score"] >= tenth - 1e-5 for result in results)
    assert found / (10 * SEARCHES) >= 0.97
    assert server.metric('stator_vector_searches_total{method="graph"}') >= 0.8 * SEARCHES
    assert 0 < server.metric("stator_vector_recall_checks_total") < SEARCHES / 2
    assert 0.9 <= server.metric(f'stator_vector_recall{{index="{table}/near"}}') <= 1
