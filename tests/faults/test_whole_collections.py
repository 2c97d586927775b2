"""A table with a stream keeps the records of each partition key in one shard, unless its owner lets collections split."""

import os
import random
import re

from harness import raw_http, tables
from harness.archive_site import TABLE, Site, stator
from harness.cluster import partitions
from harness.kinesis import ARN, KEYS, Kinesis
from harness.stream_reader import StreamReader
from harness.waiting import wait_until

STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}}
BY_STATUS = {"IndexName": "by-status", "KeySchema": [{"AttributeName": "st", "KeyType": "HASH"}], "Projection": {"ProjectionType": "ALL"}}
KEY = "customer-22"  # its hash is near the middle


def item_of(number, key=KEY):
    return {"pk": {"S": key}, "sk": {"S": f"{number:04}"}, "st": {"S": "open"}}


def set_splitting(client, table, value):
    arn = client.describe_table(TableName=table)["Table"]["TableArn"]
    client.tag_resource(ResourceArn=arn, Tags=[{"Key": "stator:split-collections", "Value": value}])


def texts_of(problems, kind):
    return [one["text"] for one in problems if one["kind"] == kind]


def reported(cluster, kind):
    return texts_of(cluster.status().get("notices", []), kind)


def assert_names_the_collection(client, table, text):
    """The text leads to the key, but only for those who may read the table."""
    assert f"table {table} " in text and KEY not in text
    segment, total = map(int, re.search(r"Scan segment (\d+) of (\d+)", text).groups())
    assert client.scan(TableName=table, Segment=segment, TotalSegments=total, Limit=1)["Items"][0]["pk"]["S"] == KEY


def test_a_large_collection_stays_in_one_shard_until_its_owner_opts_in(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "1", "--split-size", "1", "--split-load", "0"])
    client = cluster.client(attempts=10)
    table = tables.create(client, sort_key=True, **STREAM)
    tables.put_many(client, table, (item_of(0, key=str(number)) for number in range(20)))
    tables.put_many(client, table, (item_of(number) | {"text": {"S": "x" * 50_000}} for number in range(30)))
    (text,) = wait_until(lambda: reported(cluster, "collection_kept_whole"), "the collection is named", interval=0.2)
    assert_names_the_collection(client, table, text)
    cluster.wait_for(lambda status: len(partitions(status, table)) == 3, "the keys on both of its sides have split off")

    for number in 29, 0:
        client.delete_item(TableName=table, Key={name: item_of(number)[name] for name in ("pk", "sk")})
    reader = StreamReader([cluster.streams()], client.describe_table(TableName=table)["Table"]["LatestStreamArn"])
    deletes = [record["dynamodb"]["SequenceNumber"] for record in reader.read_until(52) if record["eventName"] == "REMOVE"]
    assert deletes in [numbers[-2:] for numbers in reader.numbers.values()]

    set_splitting(client, table, "on")
    cluster.wait_for(lambda status: len(partitions(status, table)) > 3, "the collection has split")
    wait_until(lambda: not reported(cluster, "collection_kept_whole") + reported(cluster, "collections_split"), "nothing is reported")


def test_a_busy_collection_stays_whole_while_its_index_splits(own_server):
    server = own_server(args=["--cores", "3", "--split-load", "2"])
    client = server.client()
    table = tables.create(client, sort_key=True, attributes=["st"], GlobalSecondaryIndexes=[BY_STATUS], **STREAM)
    draw = random.Random(1)

    def after_a_write(path):
        client.put_item(TableName=table, Item=item_of(draw.randrange(10_000)))
        return raw_http.request(server.admin_port, "GET", path, None, {}).json()

    def count(name):
        return len(partitions(after_a_write("/cluster"), name))

    (text,) = wait_until(lambda: texts_of(after_a_write("/problems")["problems"], "collection_kept_whole"), "the collection is named")
    assert_names_the_collection(client, table, text)
    wait_until(lambda: count(f"{table}/by-status") > 1, "the index has split")
    assert count(table) == 1
    set_splitting(client, table, "on")
    wait_until(lambda: count(table) > 1, "the collection has split")


def test_the_command_keeps_the_rule_and_an_earlier_split_is_named(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "1", "--split-load", "0"])
    client = cluster.client(attempts=10)
    streamed = tables.create(client, sort_key=True, **STREAM)
    tagged = tables.create(client, sort_key=True, Tags=[{"Key": "stator:split-collections", "Value": "off"}])
    late = tables.create(client, sort_key=True)
    for table in streamed, tagged, late:
        tables.put_many(client, table, map(item_of, range(20)))
    for table in streamed, tagged:
        assert "stator:split-collections=on" in cluster.run("split", table, code=1).stderr

    cluster.run("split", late)
    assert not reported(cluster, "collections_split")
    client.update_table(TableName=late, **STREAM)
    (text,) = wait_until(lambda: reported(cluster, "collections_split"), "the table is named")
    assert_names_the_collection(client, late, text)
    cluster.run("split", late, code=1)
    set_splitting(client, late, "on")
    wait_until(lambda: not reported(cluster, "collections_split"), "the problem is gone")
    cluster.run("split", late)


def test_a_kinesis_destination_alone_lets_collections_split(own_cluster, request):
    kinesis = Kinesis()
    request.addfinalizer(kinesis.close)
    cluster = own_cluster(args=["--partitions-per-table", "1"], env=os.environ | KEYS | {"STATOR_KINESIS_ENDPOINT": kinesis.url})
    client = cluster.client(attempts=10)
    table = tables.create(client, sort_key=True)
    client.enable_kinesis_streaming_destination(TableName=table, StreamArn=ARN)
    tables.put_many(client, table, map(item_of, range(20)))
    cluster.run("split", table)
    assert not reported(cluster, "collections_split")
    client.update_table(TableName=table, **STREAM)
    cluster.run("split", table, code=1)


def test_a_table_that_is_restored_with_its_stream_keeps_its_collection(own_server, own_cluster, tmp_path):
    site = Site(own_server, tmp_path, name="lost")
    tables.create(site.client, name=TABLE, sort_key=True, **STREAM)
    tables.put_many(site.client, TABLE, (item_of(number) | {"text": {"S": "x" * 50_000}} for number in range(30)))
    site.recover()
    site.archived()
    site.server.stop()
    cluster = own_cluster(args=["--partitions-per-table", "1", "--split-size", "1"])
    stator("restore", "--from", site.archive, "--all", "--endpoint", cluster.endpoints()[0])
    wait_until(lambda: reported(cluster, "collection_kept_whole"), "the collection is named", interval=0.2)
    assert len(partitions(cluster.status(), TABLE)) == 1
