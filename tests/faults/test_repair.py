"""`stator repair` as its user meets it: the question, the refusals, and a second run. test_damaged_files.py checks what it keeps."""

import os

import pytest
from harness import raw_http, tables
from harness.file_damage import fingerprint, garble
from harness.regions import items_of
from harness.repair import ITEMS, NOTHING_TO_REPAIR, losses, originals, repair

TABLE = "orders"
WRITTEN = {str(n): {"pk": {"S": str(n)}, "body": {"S": os.urandom(1000).hex()}} for n in range(400)}


def write_and_stop(server):
    client = server.client()
    # A write that changes nothing would not reach the files.
    tables.put_many(client, TABLE, ({"pk": item["pk"]} for item in WRITTEN.values()))
    tables.put_many(client, TABLE, WRITTEN.values())
    assert server.stop() == 0


def damage_a_table_file(folder):
    """The newest file has current values. The first stripe has the tables' definitions too, and is spared."""
    file = max(folder.glob("stores/0/items-3/*.ldb"))
    garble(file, file.stat().st_size // 2, 100)
    return file


def check_that_most_is_left(server):
    server.start()
    found = items_of(server.client(), TABLE, ConsistentRead=True)
    intact = {key for key, item in found.items() if item == WRITTEN[key]}
    assert len(WRITTEN) / 2 < len(intact) <= len(WRITTEN)
    assert all(found[key] == {"pk": {"S": key}} for key in found.keys() - intact), "an item is neither current nor as it was earlier"


@pytest.fixture
def stopped(own_server, tmp_path):
    """Makes a stopped process with a table: stopped(*arguments)."""

    def make(*args):
        server = own_server(data_dir=tmp_path / "data", args=args)
        tables.create(server.client(), name=TABLE)
        write_and_stop(server)
        return server

    return make


def test_it_says_what_is_lost_and_asks(stopped):
    server = stopped()
    file = damage_a_table_file(server.data_dir)
    before = fingerprint(server.data_dir)
    for answer in ("", "no\n", "\n"):
        declined = repair(server.data_dir, answer=answer)
        assert declined.returncode == 1 and file.name in declined.stdout, declined.stdout
        assert losses(declined.stdout) == {TABLE: {ITEMS}}
        assert fingerprint(server.data_dir) == before

    done = repair(server.data_dir, answer="yes\n")
    assert done.returncode == 0, done.stdout
    (kept,) = originals(server.data_dir)
    assert {name: checksum for name, checksum in before.items() if name.startswith("stores/")}.items() <= fingerprint(kept).items()
    check_that_most_is_left(server)


def test_items_in_intact_files_stay_in_their_tables_when_the_first_stripe_is_lost(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--memory", "64MB"])
    client = server.client()
    names = [tables.create(client) for _ in range(3)]

    def write(operation, **body):  # without an SDK's request id, which would keep the log from being cut
        assert raw_http.call(server.port, operation, body).status == 200

    for name, large_writes in zip(names, (0, 200, 260), strict=True):
        puts = [{"PutRequest": {"Item": {"pk": {"S": key}, "table": {"S": name}}}} for key in WRITTEN]
        for first in range(0, len(puts), 25):
            write("BatchWriteItem", RequestItems={name: puts[first : first + 25]})
        large = {"pk": {"S": "large"}}
        write("PutItem", TableName=name, Item={**large, "table": {"S": name}, "body": {"S": "x" * 390_000}})
        for _ in range(large_writes):  # so that the log is cut, and no longer has the other items
            write("UpdateItem", TableName=name, Key=large, UpdateExpression="ADD n :one", ExpressionAttributeValues={":one": {"N": "1"}})
    assert server.stop() == 0
    for file in server.data_dir.glob("stores/0/items/*.ldb"):
        file.write_bytes(file.read_bytes()[:-512] + bytes(512))
    done = repair(server.data_dir, "--yes")
    assert done.returncode == 0 and losses(done.stdout), done.stdout
    server.start()
    for name in names:
        found = tables.scan_all(server.client(), name)
        assert len(found) > len(WRITTEN) * 3 / 4 and {item["table"]["S"] for item in found} == {name}, done.stdout
        assert len(found) > len(WRITTEN) or ITEMS in losses(done.stdout)[name]


def test_it_refuses_the_folder_of_a_running_process(stopped):
    server = stopped()
    damage_a_table_file(server.data_dir)
    server.start()
    refused = repair(server.data_dir, "--yes")
    assert refused.returncode == 1 and any(words in refused.stdout for words in ("in use", "running", "another process")), refused.stdout
    assert not originals(server.data_dir) and not (server.data_dir / "recovery.new").exists()
    client = server.client()
    client.put_item(TableName=tables.create(client), Item=WRITTEN["0"])


def test_a_second_run_changes_nothing_until_there_is_new_damage(stopped):
    server = stopped()
    for repairs in (1, 2):
        damage_a_table_file(server.data_dir)
        done = repair(server.data_dir, "--yes")
        assert done.returncode == 0 and len(originals(server.data_dir)) == repairs, done.stdout
        before = fingerprint(server.data_dir)
        again = repair(server.data_dir, "--yes")
        assert again.returncode == 0 and NOTHING_TO_REPAIR in again.stdout, again.stdout
        assert fingerprint(server.data_dir) == before
        check_that_most_is_left(server)
        write_and_stop(server)


def test_an_encrypted_folder_needs_its_master_key_and_stays_encrypted(stopped, tmp_path):
    key = tmp_path / "master.key"
    key.touch(0o600)
    key.write_text(os.urandom(32).hex() + "\n")
    server = stopped("--encrypt-data", "on", "--master-key", f"file:{key}")
    damage_a_table_file(server.data_dir)
    before = fingerprint(server.data_dir)
    refused = repair(server.data_dir, "--yes")
    assert refused.returncode == 1 and "master" in refused.stdout, refused.stdout
    assert fingerprint(server.data_dir) == before

    done = repair(server.data_dir, "--master-key", f"file:{key}", "--yes")
    assert done.returncode == 0, done.stdout
    everything = b"".join(path.read_bytes() for path in server.data_dir.rglob("*") if path.is_file())
    assert not any(item["body"]["S"][:32].encode() in everything for item in WRITTEN.values())
    check_that_most_is_left(server)
