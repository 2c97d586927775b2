"""Every node of a cluster responds to random requests as a single process does.

Two nodes of three have to forward a request, so a field that a codec loses shows as a difference. STATOR_SEED picks other requests.
"""

import collections
import contextlib

from harness import tables
from harness.seeds import chosen_seed

from . import compare, values, wire
from .calls import Generator
from .choices import Choices

SEED = chosen_seed()
INDEXES = [values.Index(kind, {"pk": "S", "n": "N"}, kind, local=True) for kind in ("ALL", "KEYS_ONLY", "INCLUDE")]
SCHEMA = values.Schema("S", "N", INDEXES)
ITEMS = [
    {"pk": {"S": pk}, "sk": {"N": sk}, "n": {"N": sk}, "s": {"S": "a"}, "t": {"S": "b"}}
    for pk in values.KEY_VALUES["S"]
    for sk in values.KEY_VALUES["N"]
]


def random_calls(count):
    choose = Choices.from_seed(SEED)
    generator = Generator(choose, SCHEMA, {"legacy"})
    for number in range(count):
        if number % 50 == 0:  # Most fields have no visible effect on a read that finds nothing.
            yield "BatchWriteItem", {"RequestItems": {values.TABLE: [{"PutRequest": {"Item": item}} for item in ITEMS]}}
        operation, request = generator.call()
        if operation in wire.READS:  # A follower would serve any other read itself, and might be behind.
            for read in request["RequestItems"].values() if "RequestItems" in request else [request]:
                read["ConsistentRead"] = True
        yield operation, request


def fields_of(client, operation):
    return set(client.meta.service_model.operation_model(operation).input_shape.members)


def test_every_node_responds_like_a_single_process(own_server, own_cluster, long_run):
    # With one partition each, both servers scan in the same order.
    server, cluster = own_server(args=["--partitions-per-table", "1"]), own_cluster(args=["--partitions-per-table", "1"])
    accepted = collections.defaultdict(set)

    with contextlib.ExitStack() as stack:
        single, *nodes = (stack.enter_context(contextlib.closing(wire.Connection(port))) for port in [server.port, *cluster.ports()])
        for connection in (single, nodes[0]):
            assert connection.call("CreateTable", SCHEMA.create_table()).status == 200
            connection.settle(values.TABLE)

        def check(operation, request, targets):
            expected = single.call(operation, request)
            for node in targets:
                found = compare.normal(operation, request, node.call(operation, request))
                assert found == compare.normal(operation, request, expected), f"STATOR_SEED={SEED}: {operation} {request}"
            if expected.error in (None, "ConditionalCheckFailedException"):
                accepted[operation].update(request)
            return expected.body

        for number, (operation, request) in enumerate(random_calls(20_000 if long_run else 2_000)):
            if operation == "Scan" and number % 2:
                request["Limit"] = 5
            response = check(operation, request, nodes if operation in wire.READS else [nodes[number % len(nodes)]])
            if "LastEvaluatedKey" in response:
                check(operation, request | {"ExclusiveStartKey": response["LastEvaluatedKey"]}, nodes)

    for segment in range(3):  # compare.normal() ignores the items of a segment.
        clients = [server.client(), *map(cluster.client, cluster.numbers)]
        found = [tables.scan_all(one, values.TABLE, Segment=segment, TotalSegments=3, ConsistentRead=True) for one in clients]
        assert found[1:] == found[:-1]
    client = server.client()
    untested = [f"{operation}.{field}" for operation, sent in accepted.items() for field in fields_of(client, operation) - sent]
    assert untested == [], "no valid request had these fields; add them to calls.Generator"
