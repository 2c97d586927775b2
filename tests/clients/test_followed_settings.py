"""A replica follows a change of read capacity unless it has chosen its own, and DescribeTable shows what each one has."""

import pytest
from harness import tables
from harness.owned import ended_after
from harness.region_wires import Wires
from harness.regions import EAST, WEST, Region, add_replica, table_status, when_free
from harness.waiting import wait_until

TABLE = "stock"
INDEX = {
    "IndexName": "by-shelf",
    "KeySchema": [{"AttributeName": "shelf", "KeyType": "HASH"}],
    "Projection": {"ProjectionType": "ALL"},
}


@pytest.fixture
def unpaired(request):
    with ended_after(request) as made:
        made += [Region(EAST), Region(WEST)]
        for region in made:
            region.start()
        yield made


@pytest.fixture
def wires(unpaired):
    between = Wires(*unpaired)
    yield between
    between.end()


@pytest.fixture
def regions(unpaired, wires):
    return unpaired


def described(client):
    return client.describe_table(TableName=TABLE)["Table"]


def limit(units):
    return {"MaxReadRequestUnits": units}


def update(client, **members):
    """Returns once the other region has the change."""
    when_free(client.update_table, TableName=TABLE, **members)
    wait_until(lambda: table_status(client, TABLE) == "ACTIVE", "the change has spread")


def scale(region, kind, least):
    target = {"ServiceNamespace": "dynamodb", "ResourceId": f"table/{TABLE}"}
    target["ScalableDimension"] = f"dynamodb:table:{kind}CapacityUnits"
    scaling = region.client("application-autoscaling")
    scaling.register_scalable_target(**target, MinCapacity=least, MaxCapacity=1000)
    metric = {"PredefinedMetricType": f"DynamoDB{kind}CapacityUtilization"}
    tracking = {"TargetValue": 70, "PredefinedMetricSpecification": metric}
    scaling.put_scaling_policy(
        **target, PolicyName=kind, PolicyType="TargetTrackingScaling", TargetTrackingScalingPolicyConfiguration=tracking
    )


def test_a_replica_that_scales_its_reads_does_not_follow(regions):
    """The definition knows nothing of a target that was registered with Application Auto Scaling in one region."""
    east, west = (region.client() for region in regions)
    tables.create(east, name=TABLE)
    update(east, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5})
    scale(regions[0], "Write", 5)
    add_replica(east, TABLE, WEST)
    scale(regions[1], "Read", 1)
    update(east, ProvisionedThroughput={"ReadCapacityUnits": 2, "WriteCapacityUnits": 5})
    assert described(west)["ProvisionedThroughput"]["ReadCapacityUnits"] == 5
    update(east, ReplicaUpdates=[{"Update": {"RegionName": WEST, "ProvisionedThroughputOverride": {"ReadCapacityUnits": 9}}}])
    assert described(west)["ProvisionedThroughput"]["ReadCapacityUnits"] == 9


def test_a_limit_that_was_set_during_an_outage_is_kept_and_shown(regions, wires):
    east, west = (region.client() for region in regions)
    tables.create(east, name=TABLE, OnDemandThroughput=limit(100))
    add_replica(east, TABLE, WEST)
    wires.set_cut(*regions, True)
    east.update_table(TableName=TABLE, OnDemandThroughput=limit(300))
    # Otherwise the next wait could see the old connection, and the west would make its changes alone too.
    wait_until(lambda: regions[1].pairs()[EAST]["state"] != "connected", "the west notices the outage")
    wires.set_cut(*regions, False)
    regions[1].wait_until_connected(regions[0])
    for units in (150, 200):
        update(west, OnDemandThroughput=limit(units))
    assert described(east)["OnDemandThroughput"] == limit(300)
    wait_until(lambda: described(west)["Replicas"][0].get("OnDemandThroughputOverride") == limit(300), "the west knows it")
    assert described(east)["Replicas"][0]["OnDemandThroughputOverride"] == limit(200)


def test_a_new_index_does_not_inherit_the_override_of_a_deleted_one(regions):
    east, west = (region.client() for region in regions)
    tables.create(east, name=TABLE, attributes=["shelf"], GlobalSecondaryIndexes=[INDEX])
    add_replica(east, TABLE, WEST, GlobalSecondaryIndexes=[{"IndexName": "by-shelf", "OnDemandThroughputOverride": limit(7)}])
    update(east, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-shelf"}}])
    wait_until(lambda: not any("GlobalSecondaryIndexes" in described(one) for one in (east, west)), "the index is gone")
    update(
        east,
        AttributeDefinitions=[{"AttributeName": "shelf", "AttributeType": "S"}],
        GlobalSecondaryIndexUpdates=[{"Create": {**INDEX, "OnDemandThroughput": limit(50)}}],
    )
    assert "OnDemandThroughputOverride" not in described(east)["Replicas"][0]["GlobalSecondaryIndexes"][0]
    update(east, GlobalSecondaryIndexUpdates=[{"Update": {"IndexName": "by-shelf", "OnDemandThroughput": limit(60)}}])
    assert described(west)["GlobalSecondaryIndexes"][0]["OnDemandThroughput"] == limit(60)
