"""The image of deploy/Dockerfile, called from another host. Only --long builds the first stage, which compiles the server."""

import contextlib
import http.client

import pytest
from harness import debian, images, networks, tables
from harness.server import ROOT, dynamodb_client
from harness.waiting import DEADLINE_S
from proof import package

pytestmark = pytest.mark.timeout(debian.DEADLINE_S)

IMAGE = "localhost/stator"
DYNAMODB_LOCAL = ["-jar", "DynamoDBLocal.jar", "-sharedDb"]
ITEM = {"pk": {"S": "kept"}}


@pytest.fixture(scope="module")
def store(tmp_path_factory, long_run):
    if reason := debian.why_not() or networks.why_not():
        pytest.skip(reason)
    with contextlib.closing(images.Store(tmp_path_factory.mktemp("images"))) as store:
        store.add_debian()
        dockerfile = ROOT / "deploy/Dockerfile"
        if long_run:
            store.add_micromamba()
        else:
            # Without a stage of that name, `COPY --from=build` reads this image.
            store.add_image("build", package("deb"), "/stator/build/packages/")
            text = dockerfile.read_text()
            dockerfile = store.folder / "Dockerfile"
            dockerfile.write_text(text[text.rindex("\nFROM ") :])
        store.build(IMAGE, dockerfile)
        yield store


@pytest.fixture(scope="module")
def network(store):
    with networks.steady_network(), contextlib.closing(networks.Network(1)) as network:
        yield network


@pytest.fixture(scope="module")
def container(store, network):
    """The tests share one, since each is a full copy of the image."""
    return images.Container(store, IMAGE, network)


@pytest.fixture(scope="module")
def replacement(store, network):
    return images.Container(store, IMAGE, network)


def client_of(container, port=8000):
    return dynamodb_client(f"http://{container.host}:{port}")


def test_it_serves_as_its_own_user_and_is_healthy_only_meanwhile(container):
    with container.running() as process:
        assert f"Uid:\t{int(container.execute('id', '-u', 'stator')[1])}\t" in (process / "status").read_text()
        table = tables.create(client_of(container))
        # The output is checked inside, because on a busy machine it once did not arrive through buildah.
        assert container.execute("sh", "-c", f"stator table list | grep -F {table}")[0] == 0
    assert not container.is_healthy()


@pytest.mark.parametrize("arguments", [[], [*DYNAMODB_LOCAL, "-dbPath", "./data"]], ids=["default", "dbPath"])
def test_a_volume_keeps_the_data_for_another_container(container, replacement, arguments, tmp_path):
    volume = [container.new_volume(tmp_path / "volume")]
    with container.running(*arguments, options=volume):
        table = tables.create(client_of(container))
        client_of(container).put_item(TableName=table, Item=ITEM)
    with replacement.running(*arguments, options=volume):
        assert client_of(replacement).scan(TableName=table, ConsistentRead=True)["Items"] == [ITEM]


@pytest.mark.parametrize(
    ("arguments", "options", "port"),
    [
        ([*DYNAMODB_LOCAL, "-inMemory", "-port", "8042"], [], 8042),
        ([], ["--env=STATOR_IN_MEMORY=true", "--env=STATOR_ADMIN_PORT=8142"], 8000),
    ],
    ids=["arguments", "variables"],
)
def test_a_server_in_memory_writes_nothing(container, arguments, options, port, tmp_path):
    with container.running(*arguments, options=[*options, container.new_volume(tmp_path / "volume")]):
        tables.create(client_of(container, port))
    assert list((tmp_path / "volume").iterdir()) == []


def test_a_mounted_folder_is_loaded_at_the_start_and_at_each_reset(container):
    client = client_of(container)
    with container.running("--in-memory", "--dev", "--init", "/init", options=[f"--volume={ROOT}/examples/music:/init:ro"]):
        client.delete_table(TableName="Music")
        with contextlib.closing(http.client.HTTPConnection(container.host, 8100, timeout=DEADLINE_S)) as admin:
            admin.request("POST", "/reset")
            assert admin.getresponse().status == 200
        assert client.scan(TableName="Music")["Count"] == 5
