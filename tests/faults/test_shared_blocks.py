"""Small tables share the blocks of table files. Damage to such a block costs only what was in it, and no table seems deleted."""

import hashlib
import itertools
import shutil

import pytest
from harness import raw_http, repair, tables
from harness.file_damage import garble
from harness.server import ServerDied
from harness.waiting import wait_until

TABLES = 8
ITEMS = 16
PLACES = 4


def item(table, number):
    return {"pk": {"S": str(number)}, "body": {"S": f"{table}-{number}"}}


def answers(server, table):
    """The statuses of all reads. Each that succeeds has the right item."""
    found = set()
    for number in range(ITEMS):
        answer = raw_http.call(server.port, "GetItem", {"TableName": table, "Key": {"pk": {"S": str(number)}}})
        found.add(answer.status)
        assert answer.status == 500 or answer.json() == {"Item": item(table, number)}, answer.json()
    return found


def check_that_indexes_are_fed(server, names):
    """With a key whose hash is in an undamaged stripe."""
    key = next(number for number in itertools.count(ITEMS) if hashlib.md5(f"Outliers{number}".encode()).digest()[0] >= 224)
    for name in names:
        new = item(name, key)
        if hashlib.md5(b"Outliers" + new["body"]["S"].encode()).digest()[0] // 32 == 3:
            continue  # its entry in the index may be among the damaged keys
        server.client().put_item(TableName=name, Item=new)
        query = {"IndexName": "by-body", "KeyConditionExpression": "body = :b", "ExpressionAttributeValues": {":b": new["body"]}}
        wait_until(lambda name=name, query=query: server.client().query(TableName=name, **query)["Items"], f"{name}'s index is fed")


@pytest.mark.timeout(600)
@pytest.mark.parametrize("stripe", ["items", "items-3"])
def test_one_garbled_block(own_server, tmp_path, stripe):
    server = own_server(data_dir=tmp_path / "data")
    client = server.client()
    index = {"IndexName": "by-body", "KeySchema": [{"AttributeName": "body", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
    names = [tables.create(client, attributes=["body"], GlobalSecondaryIndexes=[index]) for _ in range(TABLES)]
    for name in names:
        tables.put_many(client, name, [item(name, number) for number in range(ITEMS)])
    assert server.stop() == 0
    shutil.copytree(tmp_path / "data", tmp_path / "intact")

    for place in range(PLACES):
        shutil.rmtree(tmp_path / "data")
        shutil.copytree(tmp_path / "intact", tmp_path / "data")
        file = max((tmp_path / "data/stores/0" / stripe).glob("*.ldb"), key=lambda path: path.stat().st_size)
        garble(file, file.stat().st_size * place // (PLACES + 1), 16)
        try:
            server.start()
        except ServerDied:
            assert stripe == "items", "only the first stripe has metadata and states"
        else:
            statuses = [answers(server, name) for name in names]
            assert stripe == "items" or all(200 in found for found in statuses), "a table was closed"
            if stripe != "items":
                check_that_indexes_are_fed(server, names)
            assert server.stop() == 0

        done = repair.repair(tmp_path / "data", "--yes")
        if done.returncode != 0:
            assert "No folder has the definitions of the tables" in done.stdout, done.stdout
            continue
        server.start()
        present = set(server.client().list_tables()["TableNames"])
        assert present == set(names) or "belong to no known table" in done.stdout, done.stdout
        for name in present - set(repair.losses(done.stdout)):
            assert answers(server, name) == {200}
        assert server.stop() == 0
