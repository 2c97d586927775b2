"""Tables with any features are spread over the zones, and keep their content when their replicas move."""

import functools

from harness import raw_http, table_kinds
from harness.cluster import partitions
from harness.round_trip import read_content
from harness.stream_reader import StreamReader
from harness.waiting import wait_until


def test_every_kind_of_table_moves_to_the_new_node_of_its_zone(own_cluster):
    cluster = own_cluster(args=["--partitions-per-table", "1"])
    kinds = dict(table_kinds.create_all(cluster.client(attempts=10)))

    def content(number, name):
        """Waits for the indexes, which follow their table asynchronously."""
        send = functools.partial(raw_http.call, cluster.node(number)["port"])

        def complete():
            found = read_content(send, name)
            return all(len(entries) == len(table_kinds.ITEMS) // 2 for entries in found.indexes.values()) and found

        return wait_until(complete, f"the indexes of {name} are complete")

    before = {name: content(1, name) for name in kinds}
    new = cluster.add("--zone", cluster.node(1)["zone"])
    cluster.decommission(1)
    status = cluster.wait_until_whole()
    client, streams = cluster.client(new, attempts=10), cluster.streams(new, attempts=10)
    for name, features in kinds.items():
        indexes = [f"{name}/{index}" for index in before[name].indexes if index != "local"]
        for part in (name, *indexes):
            assert [sorted(one["replicas"]) for one in partitions(status, part)] == [[2, 3, new]], part
        assert content(new, name) == before[name]
        if "stream" in features:
            reader = StreamReader([streams], client.describe_table(TableName=name)["Table"]["LatestStreamArn"])
            images = [record["dynamodb"]["NewImage"] for record in reader.read_until(len(table_kinds.ITEMS))]
            assert len(images) == len(table_kinds.ITEMS) and all(item in images for item in table_kinds.ITEMS)
