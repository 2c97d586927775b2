"""An operation ignores the fields of other operations, and those that only the server may add."""

import json

from harness import raw_http, tables
from harness.owned import ended_after
from harness.regions import EAST, WEST, Region, add_replica, pair, table_status
from harness.waiting import wait_until
from harness.webhook import Webhook

SCALING = "AnyScaleFrontendService."


def call(port, target, body):
    response = raw_http.call(port, "", body, X_Amz_Target=target)
    assert response.status == 200, response
    return response.json()


def test_tagging_and_untagging_do_only_that_on_every_node(own_cluster):
    cluster = own_cluster()
    table = tables.create(cluster.client())
    units = {"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}
    cluster.client().update_table(
        TableName=table, BillingMode="PROVISIONED", ProvisionedThroughput=units
    )
    target = {
        "ServiceNamespace": "dynamodb",
        "ResourceId": f"table/{table}",
        "ScalableDimension": "dynamodb:table:ReadCapacityUnits",
    }
    ports = [cluster.node(number)["port"] for number in cluster.numbers]
    registered = call(
        ports[0],
        SCALING + "RegisterScalableTarget",
        target | {"MinCapacity": 5, "MaxCapacity": 9, "Tags": {"team": "a"}},
    )
    arn = {"ResourceARN": registered["ScalableTargetARN"]}
    for port in ports:
        call(
            port,
            SCALING + "UntagResource",
            arn | {"TagKeys": ["none"], "Tags": {"team": "b"}},
        )
        call(
            port,
            SCALING + "TagResource",
            arn | {"Tags": {"more": "x"}, "TagKeys": ["team"]},
        )
        assert call(port, SCALING + "ListTagsForResource", arn)["Tags"] == {
            "team": "a",
            "more": "x",
        }


def test_a_client_cannot_keep_a_change_from_the_other_regions(request):
    with ended_after(request) as made:
        made += [Region(EAST), Region(WEST)]
        east, west = made
        for region in made:
            region.start()
        pair(east, west)
        table = tables.create(east.client())
        add_replica(east.client(), table, WEST)
        wait_until(
            lambda: table_status(east.client(), table) == "ACTIVE", "the table is free"
        )
        change = {
            "TableName": table,
            "TableClass": "STANDARD_INFREQUENT_ACCESS",
            "StatorThisRegionOnly": "yes",
        }
        call(east.port, "DynamoDB_20120810.UpdateTable", change)
        wait_until(
            lambda: (
                "INFREQUENT"
                in str(
                    west.client()
                    .describe_table(TableName=table)["Table"]
                    .get("TableClassSummary")
                )
            ),
            "it spreads",
        )


def test_a_client_cannot_name_the_owner_of_a_trigger(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    table = tables.create(
        server.client(),
        StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"},
    )
    trigger = {
        "TriggerName": "kept-name",
        "TableName": table,
        "Webhook": Webhook().url,
        "Stator-Requester": "forged-owner",
    }
    call(server.port, "Stator_20261224.CreateTrigger", json.dumps(trigger))
    server.kill()
    stored = b"".join(
        path.read_bytes() for path in server.data_dir.rglob("*") if path.is_file()
    )
    assert b"kept-name" in stored and b"forged-owner" not in stored
