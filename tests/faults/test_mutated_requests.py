"""Valid requests of every operation, with seeded mistakes: none ends the server or is answered with 500.

STATOR_MUTATIONS sets the number of requests, STATOR_SEED the seed. A long run takes a new server for each round.
"""

import collections
import concurrent.futures
import contextlib
import json
import os
import random
import re

import pytest
from harness import raw_http, request_samples, round_trip
from harness.access import Access, allow
from harness.kinesis import KEYS, Kinesis
from harness.pipelined_client import PipelinedClient
from harness.request_mutation import Mutator
from harness.seeds import chosen_seed
from harness.webhook import Webhook

REQUESTS = int(os.environ.get("STATOR_MUTATIONS", "10000"))
SEED = chosen_seed()
ROUND_REQUESTS = 50_000
CONNECTIONS = 4
BATCH = 50
SAMPLED_TABLES = 3
# The condition makes the server work out the keys and attributes of each request. It would refuse the two actions that have none.
DENIAL = {"Effect": "Deny", "NotAction": ["dynamodb:SearchVectors", "dynamodb:BulkPutItems"], "Resource": "*"}
KEY_DENIAL = DENIAL | {"NotAction": [*DENIAL["NotAction"], "dynamodb:PartiQLSelect"]}  # A SELECT that scans reads every key.
RIGHTS = [
    allow("*"),
    KEY_DENIAL | {"Condition": {"ForAnyValue:StringEquals": {"dynamodb:LeadingKeys": "no"}}},
    DENIAL | {"Condition": {"ForAnyValue:StringEquals": {"dynamodb:Attributes": "no"}}},
]


@pytest.fixture
def receivers():
    """All that the server may connect to."""
    with contextlib.closing(Kinesis()) as kinesis, contextlib.closing(Webhook()) as webhook:
        yield kinesis, webhook


@pytest.fixture
def server(own_server, receivers, tmp_path):
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "STATOR_"))}
    env = inherited | KEYS | {"AWS_EC2_METADATA_DISABLED": "true", "HOME": str(tmp_path)}
    server = own_server(data_dir=tmp_path / "data", args=["--auth", "on", "--kinesis-endpoint", receivers[0].url], env=env)
    folder = tmp_path / "data/s3" / request_samples.BUCKET / "in"
    folder.mkdir(parents=True)
    (folder / "items.csv").write_text("a,1\nb,2\n")
    return server


def valid_samples(server, key, webhook):
    """Checks that they are valid, and that no operation lacks one."""
    with contextlib.closing(PipelinedClient(server.port, key)) as client:

        def call(operation, body):
            [(status, answer)] = client.exchange([client.encode(operation, body)])
            assert status == 200, (operation, answer)
            return json.loads(answer or "{}")

        samples = request_samples.prepare(call, webhook.url)
        answers = client.exchange([client.encode(sample.operation, sample.body) for sample in samples])
    wrong = [(one.operation, answer) for one, answer in zip(samples, answers, strict=True) if answer[0] != (400 if one.refused else 200)]
    assert wrong == []
    served = set(re.findall(r'^stator_request_duration_seconds_count\{.*operation="([^"]+)"', server.metrics(), re.MULTILINE))
    assert len(served) > 70
    assert served - {sample.operation for sample in samples} == set(), "add samples to harness/request_samples.py"
    return samples


def send_mutated(port, key, mutator, count):
    """How often each status was answered."""
    statuses = collections.Counter()
    with contextlib.closing(PipelinedClient(port, key)) as client:
        for begin in range(0, count, BATCH):
            requests = [client.encode(*mutator.next()) for _ in range(min(BATCH, count - begin))]
            for request, (status, answer) in zip(requests, client.exchange(requests), strict=True):
                assert status < 500 or status == 503, f"{status} {answer[:500]!r} for {request[:3000]!r}"
                statuses[status] += 1
    return statuses


def check_round_trips(server, access, draw, whole):
    """Whatever the requests have stored, restores. The tables that they write to always take part."""
    key = access.user("restorer", [allow("*")])

    def send(operation, body):
        return access.call(key, raw_http.TARGET_PREFIX + operation, body)

    source = round_trip.Source(send, server.data_dir / "archive", f"file:{server.data_dir}/master.key")
    names = round_trip.table_names(send)
    written = [name for name in names if name in (request_samples.TABLE, request_samples.SCRATCH)]
    others = [name for name in names if name not in written]
    restored = []
    for name in written + (others if whole else draw.sample(others, min(len(others), SAMPLED_TABLES))):
        for _ in range(3):  # auto scaling and the jobs that the requests began may still change the table
            try:
                round_trip.RoundTrip(source, name).run()
                restored.append(name)
                break
            except round_trip.Unchecked as reason:
                print(f"table {name} is not checked: {reason}")
    print(f"{len(restored)} of {len(names)} tables are restored")
    assert request_samples.TABLE in restored


@pytest.mark.parametrize("begin", range(0, REQUESTS, ROUND_REQUESTS))
def test_no_mutated_request_ends_the_server_or_gets_500(server, receivers, begin, long_run):
    access = Access(server)
    key = access.user("tester", RIGHTS)
    access.run("role", "add", request_samples.ROLE)
    samples = valid_samples(server, key, receivers[1])
    count = min(ROUND_REQUESTS, REQUESTS - begin) // CONNECTIONS
    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        mutators = [Mutator(samples, f"{SEED}/{begin}/{number}") for number in range(CONNECTIONS)]
        runs = [pool.submit(send_mutated, server.port, key, mutator, count) for mutator in mutators]
    server.check()
    statuses = sum((run.result() for run in runs), collections.Counter())
    print(dict(statuses))
    # The requests must get past the signature and the validation, or they would test nothing else.
    assert statuses[200] > statuses.total() / 10 and statuses[400] > statuses.total() / 3

    # What they stored must not keep the folder from opening.
    assert server.stop() == 0
    server.start()
    assert access.client(key).describe_table(TableName=request_samples.TABLE)["Table"]["TableStatus"] == "ACTIVE"
    check_round_trips(server, access, random.Random(f"{SEED}/{begin}"), long_run)
    assert server.stop() == 0


def test_operations_between_nodes_are_unknown_to_clients(own_server):
    port = own_server().port
    names = ["ArchiveChanges", "ArchiveItems", "GetWholeRecords", "IndexWrites", "LoadStep", "PurgeDeleted", "ScaleCapacity", "TransactionStep"]
    names += ["BulkWindow", "GrantRestore", "RestoreFromRegion"]
    for prefix in ("DynamoDB_20120810.", "DynamoDBStreams_20120810.", "Stator_20261224.", request_samples.SCALING):
        for name in names:
            assert raw_http.call(port, name, {}, X_Amz_Target=prefix + name).error_name() == "UnknownOperationException"
