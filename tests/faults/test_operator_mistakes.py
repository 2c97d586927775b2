"""One node of a secured cluster, and then two, start with a setting or a file that is missing, stale, unreadable or a neighbour's.

Each is refused, or named by `status --check`. Clients see no error while a majority is sound, and nothing is lost once the mistake
is undone. The settings come from the table in config.cpp. CI runs a sample of the mistakes, and --long runs all.
"""

import concurrent.futures
import contextlib
import dataclasses
import pathlib
import re
import shutil
import threading
from collections.abc import Callable

import pytest
from harness import tables
from harness.owned import ended_after
from harness.ports import free_ports
from harness.secured_nodes import SecuredNodes, make_secrets
from harness.waiting import wait_until

ROWS = (pathlib.Path(__file__).parents[2] / "server/settings/config.cpp").read_text().split(" Setting{")[1:]
MUST_AGREE = [row.split('"')[1] for row in ROWS if re.search(r"\bk(Same\w*|AllOrNone|Enforced)\b", row)]
# The cluster's value, which is not the default, and a stale one. Nothing connects to the addresses.
VALUES = {
    "cors": ("https://a.example", "https://b.example"),
    "partitions-per-table": (3, 2),
    "disk-reserve": (16, 8),
    "stream-retention": (604800, 1),
    "archive": ("{root}/archive", "{root}/old-archive"),
    "s3-endpoint": ("file://{root}/buckets", "file://{root}/old-buckets"),
    "kinesis-endpoint": ("http://127.0.0.1:1", "http://127.0.0.1:2"),
    "trigger-exec": ("on", "off"),
    "trigger-hosts": ("a.example", "b.example"),
    "throttling": ("on", "off"),
    "item-collection-bytes-max": (10**9, 10**8),
    "replace-dead-after": (3600, 1800),
    "region": ("us-east-1", "eu-west-1"),
    "forward-regions": ("on", "off"),
    "split-size": (1000, 500),
    "split-load": (50000, 40000),
    "auth": ("on", "off"),
    "audit": ("all", "refused"),
    "cluster-tls": ("required", "optional"),
}
# These name files, which get mistakes of their own.
PATHS = {"master-key": "master.key", "tls-cert": "tls-cert", "cluster-certs": "cluster-certs", "admin-token-file": "admin-token-file"}
CUT_OFF = r"node {n} (is down|is unreachable|does not reach a majority)"
# For each file, what is said of it when it is from another cluster.
FILES = {
    "master.key": "master key",
    "admin.token": r"node {n} does not answer",
    "authority.crt": CUT_OFF + "|authority",
    "node.crt": r"node\.(crt|key)",
    "node.key": r"node\.(crt|key)",
}
SAMPLE = ["stale-stream-retention", "new-machine-copied-node-id", "new-machine-copied-folder", "new-machine-stale-master.key"]


@dataclasses.dataclass
class Mistake:
    """make(nodes, number) changes a machine that is stopped. `named` matches the diagnosis, and {n} in it is the number."""

    make: Callable
    named: str
    new_machine: bool = False


def setting(name, value):
    def make(nodes, number):
        nodes.settings[number][name] = value and str(value).format(root=nodes.root)

    return make


def neighbours(name):
    """Node 3 takes node 1's, as does node 2. Machines 4 and 5 take those of nodes 1 and 2."""
    return lambda nodes, number: nodes.settings[number].update({name: nodes.settings[max(number - 3, 1)][name]})


def stale(*names):
    return lambda nodes, number: [shutil.copy(nodes.root / "foreign" / name, nodes.files(number)) for name in names]


def unreadable(path):
    """Permissions would not stop root."""
    path.unlink()
    path.mkdir()


def copy_of_folder(nodes, number, source):
    """The machine runs on a copy, so that its own folder stays as it is."""
    copy = nodes.root / f"copy-{number}"
    shutil.copytree(nodes.root / f"snapshot-{source}" if source else nodes.places[number - 1].folder, copy)
    nodes.settings[number]["data-dir"] = copy
    return copy


def together(*steps):
    return lambda nodes, number: [step(nodes, number) for step in steps]


def mistakes():
    found = {}
    for name, (_, old) in VALUES.items():
        found[f"missing-{name}"] = Mistake(setting(name, None), rf"(runs with|stator:) .*{name}")
        found[f"stale-{name}"] = Mistake(setting(name, old), rf"(runs with|stator:) .*{name}")
    found["missing-cluster-tls"].named = CUT_OFF + "|runs with cluster-tls"
    for name, named in PATHS.items():
        found[f"missing-{name}"] = Mistake(setting(name, None), named)
    for name, named in FILES.items():
        found[f"missing-{name}"] = Mistake(lambda nodes, n, name=name: (nodes.files(n) / name).unlink(), name)
        found[f"unreadable-{name}"] = Mistake(lambda nodes, n, name=name: unreadable(nodes.files(n) / name), name)
        found[f"stale-{name}"] = Mistake(stale(name), named)
    foreign = stale("authority.crt", "node.crt", "node.key")
    no_encryption = setting("encrypt-data", "off")
    return found | {
        "stale-certificates": Mistake(foreign, CUT_OFF),
        "missing-cluster-addr": Mistake(setting("cluster-addr", None), "give cluster-addr"),
        "missing-CLUSTER": Mistake(lambda nodes, n: (copy_of_folder(nodes, n, None) / "CLUSTER").unlink(), "CLUSTER"),
        "unreadable-CLUSTER": Mistake(lambda nodes, n: unreadable(copy_of_folder(nodes, n, None) / "CLUSTER"), "CLUSTER"),
        "copied-node-id": Mistake(neighbours("node-id"), "belongs to node {n}, not to node 1"),
        "copied-cluster-addr": Mistake(neighbours("cluster-addr"), "cannot listen on"),
        "copied-data-dir": Mistake(neighbours("data-dir"), "belongs to node 1"),
        "copied-folder": Mistake(lambda nodes, n: copy_of_folder(nodes, n, 1), "belongs to node 1"),
        "new-machine-copied-node-id": Mistake(neighbours("node-id"), "is running at .* with another data folder", True),
        "new-machine-copied-folder": Mistake(
            together(neighbours("node-id"), lambda nodes, n: copy_of_folder(nodes, n, n - 3)), "which is running at", True
        ),
        "new-machine-missing-join": Mistake(setting("join", None), "check --join", True),
        "new-machine-missing-master-key": Mistake(setting("master-key", None), "lacks the master key", True),
        "new-machine-stale-master.key": Mistake(stale("master.key"), "lacks the master key", True),
        "new-machine-stale-master.key-unencrypted": Mistake(together(stale("master.key"), no_encryption), "lacks the master key", True),
        "new-machine-stale-authority.crt": Mistake(stale("authority.crt"), "handshake failed|authority", True),
        # An encrypted folder stays encrypted whatever the setting is, so only a new one can lack that protection.
        "new-machine-stale-encrypt-data": Mistake(no_encryption, "requires encrypt-data on", True),
    }


MISTAKES = mistakes()


def pytest_generate_tests(metafunc):
    if "name" in metafunc.fixturenames:
        metafunc.parametrize("name", MISTAKES if metafunc.config.getoption("--long") else SAMPLE)


def test_every_setting_that_must_agree_has_a_mistake():
    assert sorted(MUST_AGREE) == sorted([*VALUES, *PATHS, "encrypt-data"])


@pytest.fixture
def nodes(request, tmp_path):
    make_secrets(tmp_path / "foreign", "2")
    shared = {name: str(value).format(root=tmp_path) for name, (value, _) in VALUES.items()}
    ports = free_ports(5)
    with ended_after(request) as made:
        made.append(SecuredNodes(tmp_path, shared | {"region-addr": lambda number: f"127.0.0.1:{ports[number - 1]}"}))
        made[0].start()
        yield made[0]


@contextlib.contextmanager
def writing(client, table, written):
    """Keeps adding items, and their keys to `written`. Raises the first error."""
    done = threading.Event()

    def put():
        key = str(len(written))
        client.put_item(TableName=table, Item={"pk": {"S": key}})
        written.add(key)

    def keep_putting():
        while not done.wait(0.1):
            put()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(keep_putting)
        try:
            yield
        finally:
            done.set()
        writer.result()
    for _ in range(10):  # so that each partition is written while the mistake lasts
        put()


def start_with(nodes, number, mistake):
    """Returns once the machine has been refused or named, and for the right reason."""
    if not mistake.new_machine:
        nodes.terminate(number)
    mistake.make(nodes, number)
    logged = len(nodes.log(number))
    nodes.launch(number)

    def diagnosis():
        log = nodes.log(number)[logged:]
        if nodes.processes[number].poll() is not None:
            assert nodes.processes[number].returncode in (1, 2), log
            return log
        if "serves the DynamoDB API" not in log:
            return ""
        if mistake.new_machine:
            return " ".join(problem["text"] for problem in (nodes.says(number) or {}).get("problems", []))
        return "\n".join(line for line in nodes.problems().splitlines() if re.search(rf"nodes? (\d, )*{number}\b", line))

    wait_until(lambda: re.search(mistake.named.format(n=number), diagnosis()), lambda: diagnosis() + nodes.log_tail(), interval=0.3)


def keys_in_stream(streams, arn):
    keys = set()
    for shard in streams.describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]:
        iterator = streams.get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
        records = streams.get_records(ShardIterator=iterator["ShardIterator"])["Records"]
        keys |= {record["dynamodb"]["Keys"]["pk"]["S"] for record in records}
    return keys


def test_a_mistake_is_noticed_and_can_be_undone(nodes, name):
    mistake, client, written = MISTAKES[name], nodes.client(1), set()
    table = tables.create(client, StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
    folders = {node["id"]: node["incarnation"] for node in nodes.says(1)["nodes"]}
    for number in (1, 2) if name.endswith("copied-folder") else ():
        nodes.terminate(number)
        shutil.copytree(nodes.places[number - 1].folder, nodes.root / f"snapshot-{number}")
        nodes.restart(number)
    nodes.wait_until_healthy()

    first, second = (nodes.add_machine(), nodes.add_machine()) if mistake.new_machine else (3, 2)
    with writing(client, table, written):
        start_with(nodes, first, mistake)
    # Two of three members leave no sound majority.
    with writing(client, table, written) if mistake.new_machine else contextlib.nullcontext():
        start_with(nodes, second, mistake)

    nodes.kill(first, second)
    for number in (first, second):
        nodes.configure(number)
    nodes.restart(first, second)
    nodes.wait_until_healthy()
    assert folders.items() <= {node["id"]: node["incarnation"] for node in nodes.says(1)["nodes"]}.items()
    stream = client.describe_table(TableName=table)["Table"]["LatestStreamArn"]
    for number in (first, second):
        assert {item["pk"]["S"] for item in tables.scan_all(nodes.client(number), table, ConsistentRead=True)} == written
        streams = nodes.client(number, "dynamodbstreams")
        wait_until(lambda streams=streams: keys_in_stream(streams, stream) == written, "the stream has every write", interval=0.3)
