"""UpdateTable reports success for a new stream only when all partitions write its records."""

import concurrent.futures
import itertools

from harness import tables
from harness.cluster import partitions
from harness.waiting import wait_until

ON = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}


def test_a_stream_is_not_confirmed_while_a_partition_is_unavailable(own_cluster):
    cluster = own_cluster(nodes=5, args=["--partitions-per-table", "10"])
    refused, retried = (tables.create(cluster.client()) for _ in range(2))
    status = cluster.wait_until_whole()
    voters = {node["id"] for node in cluster.says(1)["nodes"] if node["metadata_voter"]}

    def stops_only_partitions(pair):
        stops = [any(pair <= set(one["replicas"]) for one in partitions(status, table)) for table in (refused, retried)]
        return all(stops) and 2 * len(voters - pair) > len(voters)

    down = next(filter(stops_only_partitions, map(set, itertools.combinations(cluster.numbers, 2))))
    survivor = min(set(cluster.numbers) - down)
    client = cluster.client(survivor, attempts=20)
    cluster.kill(*down)
    client.list_tables()  # waits for the metadata group's leader

    with concurrent.futures.ThreadPoolExecutor() as pool:
        update = pool.submit(client.update_table, TableName=retried, StreamSpecification=ON)
        wait_until(lambda: "LatestStreamArn" in client.describe_table(TableName=retried)["Table"], "the first attempt is waiting")
        code, message, *_ = tables.refusal(cluster.client(survivor).update_table, TableName=refused, StreamSpecification=ON)
        assert code == "InternalServerError"
        assert "ENABLED" in message
        assert not update.done()
        cluster.restart(*down)
        arn = update.result()["TableDescription"]["LatestStreamArn"]
    assert cluster.streams(survivor, attempts=5).describe_stream(StreamArn=arn)["StreamDescription"]["StreamStatus"] == "ENABLED"
