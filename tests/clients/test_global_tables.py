"""Global tables as clients see them, on regions of one process each. Some tests name the public report that they come from."""

import concurrent.futures
import json
import time

import pytest
from harness import raw_http, tables
from harness.owned import ended_after
from harness.regions import (
    EAST,
    SOUTH,
    WEST,
    Region,
    add_replica,
    items_of,
    pair,
    replica_states,
    table_status,
    update_replica,
    wait_until_equal,
    when_free,
)
from harness.tables import refusal
from harness.waiting import wait_until

INDEX = {
    "IndexName": "by-group",
    "KeySchema": [{"AttributeName": "group", "KeyType": "HASH"}],
    "Projection": {"ProjectionType": "ALL"},
}
GROUP = [{"AttributeName": "group", "AttributeType": "S"}]


@pytest.fixture(scope="module")
def all_regions():
    """East and west forward requests; south does not."""
    forwarding = ["--forward-regions", "on"]
    regions = [Region(EAST, args=forwarding), Region(WEST, args=forwarding), Region(SOUTH)]
    try:
        for region in regions:
            region.start()
        pair(*regions)
        yield regions
        assert [region.stop() for region in regions] == [0, 0, 0]
    finally:
        for region in regions:
            region.end()


@pytest.fixture
def regions(request, all_regions):
    request.node.stator_servers = all_regions
    yield all_regions
    for region in all_regions:
        region.check()


@pytest.fixture
def east(regions):
    return regions[0].client()


@pytest.fixture
def west(regions):
    return regions[1].client()


@pytest.fixture
def south(regions):
    return regions[2].client()


@pytest.fixture
def shared(east):
    """A table in the east and the west."""
    name = tables.create(east)
    add_replica(east, name, WEST)
    return name


def item(key, **attributes):
    return {"pk": {"S": key}} | {name: {"S": value} for name, value in attributes.items()}


def described(client, table):
    return client.describe_table(TableName=table)["Table"]


def test_a_replica_of_a_full_table_gets_its_items_and_indexes(east, west):
    name = tables.create(east, attributes=["group"], GlobalSecondaryIndexes=[INDEX])
    tables.put_many(east, name, [item(f"k{n}", group=f"g{n % 3}") for n in range(200)])
    answer = update_replica(east, name, "Create", WEST)
    assert (answer["TableStatus"], answer["Replicas"][0]["ReplicaStatus"]) == ("UPDATING", "CREATING")
    east.put_item(TableName=name, Item=item("meanwhile", group="g0"))
    wait_until(lambda: replica_states(east, name) == {WEST: "ACTIVE"}, "the replica is active")
    assert len(items_of(west, name)) >= 200
    assert len(items_of(west, name, IndexName="by-group")) >= 200
    west.delete_item(TableName=name, Key=item("k0"))
    wait_until(lambda: "k0" not in items_of(east, name), "the delete arrives")
    assert len(wait_until_equal([east, west], name)) == 200


def test_each_region_describes_the_others_and_has_its_own_stream(regions, east, west, shared):
    """LocalStack 5275, 7377, 7405 and 7426."""
    assert shared in west.list_tables()["TableNames"]
    east.put_item(TableName=shared, Item=item("a"))
    for region, client, other in ((regions[0], east, WEST), (regions[1], west, EAST)):
        table = described(client, shared)
        assert (table["GlobalTableVersion"], replica_states(client, shared)) == ("2019.11.21", {other: "ACTIVE"})
        assert table["StreamSpecification"]["StreamViewType"] == "NEW_AND_OLD_IMAGES"
        assert table["TableArn"] == f"arn:aws:dynamodb:{region.name}:000000000000:table/{shared}"
        streams = region.client("dynamodbstreams")
        stream = {"StreamArn": table["LatestStreamArn"]}
        shard = streams.describe_stream(**stream)["StreamDescription"]["Shards"][0]["ShardId"]
        start = streams.get_shard_iterator(**stream, ShardId=shard, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
        wait_until(lambda streams=streams, start=start: streams.get_records(ShardIterator=start)["Records"], "the record is there")
    assert described(regions[2].client(region="mars-1"), tables.create(regions[2].client()))["TableArn"].split(":")[3] == SOUTH


def test_what_cannot_be_done_is_refused_with_dynamodbs_texts(east, west, south, shared):
    """CDK 6287, Terraform 13132 and 46228: a permanent failure is a ValidationException, which nobody retries."""
    south.create_table(
        TableName=shared,
        KeySchema=[{"AttributeName": "other", "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": "other", "AttributeType": "N"}],
        BillingMode="PAY_PER_REQUEST",
    )
    before = described(south, shared)
    for actions, text in (
        ([("Create", EAST)], "Cannot add or delete the local region"),
        ([("Create", WEST)], "already existed as tables"),
        ([("Create", SOUTH)], "already existed as tables"),
        ([("Create", "mars-1")], f"following regions: [{EAST}, {SOUTH}, {WEST}]"),
        ([("Delete", SOUTH)], f"without these replicas: [{SOUTH}]"),
        ([("Update", WEST)], "no actions specified"),
        ([("Create", SOUTH), ("Delete", WEST)], "more than one create or delete"),
    ):
        updates = [{action: {"RegionName": region}} for action, region in actions]
        code, message, *_ = refusal(east.update_table, TableName=shared, ReplicaUpdates=updates)
        assert (code, text in message) == ("ValidationException", True), message
    assert "Disabling Stream" in refusal(west.update_table, TableName=shared, StreamSpecification={"StreamEnabled": False})[1]
    assert (described(south, shared), replica_states(east, shared)) == (before, {WEST: "ACTIVE"})


def test_replicated_settings_reach_all_regions_and_regional_ones_do_not(east, west, shared):
    west.update_time_to_live(TableName=shared, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    east.put_item(TableName=shared, Item=item("a", group="g"))
    when_free(east.update_table, TableName=shared, AttributeDefinitions=GROUP, GlobalSecondaryIndexUpdates=[{"Create": INDEX}])
    for client in (east, west):
        wait_until(
            lambda client=client: (
                [one["IndexStatus"] for one in described(client, shared).get("GlobalSecondaryIndexes", [])] == ["ACTIVE"]
            ),
            "the index is built",
        )
        wait_until(lambda client=client: items_of(client, shared, IndexName="by-group"), "the index has the item")
        assert client.describe_time_to_live(TableName=shared)["TimeToLiveDescription"]["TimeToLiveStatus"] == "ENABLED"
    west.update_table(TableName=shared, DeletionProtectionEnabled=True)
    west.tag_resource(ResourceArn=described(west, shared)["TableArn"], Tags=[{"Key": "team", "Value": "west"}])
    when_free(west.update_table, TableName=shared, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-group"}}])
    when_free(west.update_table, TableName=shared, SSESpecification={"Enabled": True, "SSEType": "KMS"})
    wait_until(lambda: "SSEDescription" in described(east, shared), "the encryption type arrives")
    table = described(east, shared)
    assert ("GlobalSecondaryIndexes" in table, table["DeletionProtectionEnabled"]) == (False, False)
    assert east.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"] == []
    assert "has deletion protection enabled" in refusal(update_replica, east, shared, "Delete", WEST)[1]


def test_an_index_that_is_replaced_at_once_is_rebuilt_everywhere(east, west):
    """The west may learn of the deletion and the creation in one definition."""
    name = tables.create(east, attributes=["group"], GlobalSecondaryIndexes=[INDEX])
    tables.put_many(east, name, [item("a", group="g"), item("b", town="t")])
    add_replica(east, name, WEST)
    by_town = INDEX | {"KeySchema": [{"AttributeName": "town", "KeyType": "HASH"}]}
    town = [{"AttributeName": "town", "AttributeType": "S"}]
    when_free(east.update_table, TableName=name, GlobalSecondaryIndexUpdates=[{"Delete": {"IndexName": "by-group"}}])
    when_free(east.update_table, TableName=name, AttributeDefinitions=town, GlobalSecondaryIndexUpdates=[{"Create": by_town}])

    def rebuilt(client):
        indexes = described(client, name).get("GlobalSecondaryIndexes", [])
        return [(one["KeySchema"], one["IndexStatus"]) for one in indexes] == [(by_town["KeySchema"], "ACTIVE")]

    wait_until(lambda: rebuilt(east) and rebuilt(west), "both have the new index")
    assert list(wait_until_equal([east, west], name, IndexName="by-group")) == ["b"]


def test_the_billing_mode_changes_in_all_regions(east, west, shared):
    throughput = {"ReadCapacityUnits": 7, "WriteCapacityUnits": 3}
    west.update_table(TableName=shared, BillingMode="PROVISIONED", ProvisionedThroughput=throughput)
    wait_until(lambda: throughput.items() <= described(east, shared)["ProvisionedThroughput"].items(), "it is provisioned")
    when_free(east.update_table, TableName=shared, BillingMode="PAY_PER_REQUEST")
    wait_until(lambda: described(west, shared)["BillingModeSummary"]["BillingMode"] == "PAY_PER_REQUEST", "it is on demand")
    assert described(west, shared)["ProvisionedThroughput"]["ReadCapacityUnits"] == 0


def test_a_replica_uses_a_key_of_its_own_region(regions, east, west):
    key = json.loads(regions[1].run("kms", "create", "--alias", "western", "-o", "json").stdout)
    name = tables.create(east, SSESpecification={"Enabled": True})
    assert refusal(update_replica, east, name, "Create", WEST, KMSMasterKeyId="alias/absent")[0] == "ValidationException"
    add_replica(east, name, WEST, KMSMasterKeyId="alias/western")
    assert described(west, name)["SSEDescription"]["KMSMasterKeyArn"].endswith(f"{WEST}:000000000000:key/{key['KeyId']}")
    assert key["KeyId"] not in described(east, name)["SSEDescription"]["KMSMasterKeyArn"]


def test_no_region_unlocks_a_replica_whose_key_is_disabled(regions, east, west):
    for alias in ("first", "second"):
        regions[1].run("kms", "create", "--alias", alias)
    name = tables.create(east, SSESpecification={"Enabled": True})
    add_replica(east, name, WEST, KMSMasterKeyId="alias/first")
    west.update_table(TableName=name, SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/second"})
    regions[1].run("kms", "disable", "second")
    other_key = [{"Update": {"RegionName": WEST, "KMSMasterKeyId": "alias/first"}}]
    for client in (east, west):
        for change in ({"ReplicaUpdates": other_key}, {"SSESpecification": {"Enabled": False}}):
            assert "KMS key disabled" in refusal(when_free, client.update_table, TableName=name, **change)[1]
    # An update of something else does not bring back the key that the replica was created with.
    other_class = [{"Update": {"RegionName": WEST, "TableClassOverride": "STANDARD_INFREQUENT_ACCESS"}}]
    when_free(east.update_table, TableName=name, ReplicaUpdates=other_class)
    wait_until(lambda: "TableClassSummary" in described(west, name), "the class arrives")
    assert "KMS key disabled" in refusal(west.scan, TableName=name)[1]


def test_the_removal_of_a_locked_replica_says_what_it_waits_for(regions, east, west):
    regions[1].run("kms", "create", "--alias", "leaving")
    name = tables.create(east, SSESpecification={"Enabled": True})
    add_replica(east, name, WEST, KMSMasterKeyId="alias/leaving")
    regions[0].run("kms", "create", "--alias", "staying")
    when_free(east.update_table, TableName=name, SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/staying"})
    regions[0].run("kms", "disable", "staying")  # so that the next write stays unsent
    west.put_item(TableName=name, Item=item("unsent"))
    regions[1].run("kms", "disable", "leaving")
    regions[0].run("kms", "enable", "staying")
    when_free(lambda: update_replica(east, name, "Delete", WEST))
    assert "KMS key" in described(east, name)["Replicas"][0]["ReplicaStatusDescription"]
    cause = f"{name} in {WEST} neither sends nor receives"
    for region in regions[:2]:
        wait_until(lambda region=region: cause in region.run("region", "list").stdout, "the status names the replica")
    regions[1].run("kms", "enable", "leaving")
    wait_until(lambda: not replica_states(east, name), "the replica is removed")
    assert list(items_of(east, name)) == ["unsent"]


def test_overrides_apply_to_their_replica_only(east, west):
    name = tables.create(east)
    add_replica(east, name, WEST, OnDemandThroughputOverride={"MaxReadRequestUnits": 50})
    update_replica(east, name, "Update", WEST, TableClassOverride="STANDARD_INFREQUENT_ACCESS")
    wait_until(lambda: "TableClassSummary" in described(west, name), "the class arrives")
    assert described(west, name)["OnDemandThroughput"] == {"MaxReadRequestUnits": 50}
    source = described(east, name)
    assert "OnDemandThroughput" not in source and "TableClassSummary" not in source
    assert source["Replicas"][0]["OnDemandThroughputOverride"] == {"MaxReadRequestUnits": 50}
    assert source["Replicas"][0]["ReplicaTableClassSummary"] == {"TableClass": "STANDARD_INFREQUENT_ACCESS"}


def test_replicas_follow_read_limits_and_the_class_unless_they_have_their_own(east, west, south):
    def limits():
        return [described(client, name).get("OnDemandThroughput", {}).get("MaxReadRequestUnits") for client in (east, west, south)]

    def overrides(client):
        shown = described(client, name)["Replicas"]
        return {one["RegionName"]: one["OnDemandThroughputOverride"] for one in shown if "OnDemandThroughputOverride" in one}

    name = tables.create(east, OnDemandThroughput={"MaxReadRequestUnits": 100})
    add_replica(east, name, WEST)
    add_replica(east, name, SOUTH, OnDemandThroughputOverride={"MaxReadRequestUnits": 7})
    when_free(west.update_table, TableName=name, OnDemandThroughput={"MaxReadRequestUnits": 200})
    when_free(south.update_table, TableName=name, TableClass="STANDARD_INFREQUENT_ACCESS")
    wait_until(lambda: all("TableClassSummary" in described(client, name) for client in (east, west)), "the class arrives")
    assert limits() == [200, 200, 7]
    assert overrides(east) == {SOUTH: {"MaxReadRequestUnits": 7}}
    assert overrides(south) == {region: {"MaxReadRequestUnits": 200} for region in (EAST, WEST)}
    assert not any("ReplicaTableClassSummary" in one for one in described(east, name)["Replicas"])

    update_replica(east, name, "Update", SOUTH, OnDemandThroughputOverride={"MaxReadRequestUnits": 200})
    when_free(east.update_table, TableName=name, OnDemandThroughput={"MaxReadRequestUnits": -1})
    wait_until(lambda: limits() == [None] * 3, "the replica follows again")


def test_a_region_changes_its_own_read_limit_during_an_outage(request):
    with ended_after(request) as made:
        made += [Region(EAST), Region(WEST)]
        for region in made:
            region.start()
        pair(*made)
        client = made[0].client()
        name = tables.create(client)
        add_replica(client, name, WEST)
        made[1].stop()
        client.update_table(TableName=name, OnDemandThroughput={"MaxReadRequestUnits": 300})
        assert "must agree" in refusal(client.update_table, TableName=name, OnDemandThroughput={"MaxWriteRequestUnits": 9})[1]
        assert described(client, name)["OnDemandThroughput"] == {"MaxReadRequestUnits": 300}


def test_provisioned_writes_need_auto_scaling_which_all_replicas_share(regions, east, west):
    """Terraform 13097 and CDK 17682."""
    name = tables.create(east)
    east.update_table(
        TableName=name, BillingMode="PROVISIONED", ProvisionedThroughput={"ReadCapacityUnits": 5, "WriteCapacityUnits": 5}
    )
    assert "Pay-Per-Request or AutoScaled" in refusal(update_replica, east, name, "Create", WEST)[1]
    target = {
        "ServiceNamespace": "dynamodb",
        "ResourceId": f"table/{name}",
        "ScalableDimension": "dynamodb:table:WriteCapacityUnits",
    }
    scaling = regions[0].client("application-autoscaling")
    scaling.register_scalable_target(**target, MinCapacity=5, MaxCapacity=100)
    tracking = {"TargetValue": 70, "PredefinedMetricSpecification": {"PredefinedMetricType": "DynamoDBWriteCapacityUtilization"}}
    scaling.put_scaling_policy(
        **target, PolicyName="w", PolicyType="TargetTrackingScaling", TargetTrackingScalingPolicyConfiguration=tracking
    )
    add_replica(east, name, WEST, ProvisionedThroughputOverride={"ReadCapacityUnits": 9})

    def units(client):
        throughput = described(client, name)["ProvisionedThroughput"]
        return throughput["ReadCapacityUnits"], throughput["WriteCapacityUnits"]

    assert (units(east), units(west)) == ((5, 5), (9, 5))
    scaling.register_scalable_target(**target, MinCapacity=20)  # in the east only
    wait_until(lambda: units(west) == (9, 20), "the scaled capacity arrives")

    policy = {"TargetTrackingScalingPolicyConfiguration": {"TargetValue": 42.5}}
    reads = {"MinimumUnits": 12, "MaximumUnits": 30, "ScalingPolicyUpdate": policy}
    east.update_table_replica_auto_scaling(
        TableName=name,
        ProvisionedWriteCapacityAutoScalingUpdate={"MinimumUnits": 25},
        ReplicaUpdates=[{"RegionName": WEST, "ReplicaProvisionedReadCapacityAutoScalingUpdate": reads}],
    )
    wait_until(lambda: (units(east), units(west)) == ((5, 25), (12, 25)), "both regions scale to their bounds")
    replicas = {
        one["RegionName"]: one
        for one in west.describe_table_replica_auto_scaling(TableName=name)["TableAutoScalingDescription"]["Replicas"]
    }
    assert replicas[EAST]["ReplicaProvisionedReadCapacityAutoScalingSettings"]["AutoScalingDisabled"]
    assert replicas[EAST]["ReplicaProvisionedWriteCapacityAutoScalingSettings"]["MaximumUnits"] == 100
    shown = replicas[WEST]["ReplicaProvisionedReadCapacityAutoScalingSettings"]["ScalingPolicies"][0]
    assert shown["TargetTrackingScalingPolicyConfiguration"]["TargetValue"] == 42.5


def test_replicas_are_deleted_in_parallel_and_can_come_back(east, west, south, shared):
    """As Terraform destroys a table."""
    add_replica(east, shared, SOUTH)
    south.put_item(TableName=shared, Item=item("last"))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda region: when_free(lambda: update_replica(east, shared, "Delete", region)), (WEST, SOUTH)))
    wait_until(lambda: not replica_states(east, shared), "both replicas are gone")
    assert "GlobalTableVersion" not in described(east, shared)
    assert list(items_of(east, shared)) == ["last"]
    east.delete_table(TableName=shared)
    wait_until(lambda: not table_status(west, shared) and not table_status(south, shared), "their tables are gone")
    add_replica(west, tables.create(west, name=shared), EAST)
    assert items_of(east, shared) == {}


def test_a_replica_can_be_deleted_while_it_fills(east, west):
    """CDK 22253."""
    name = tables.create(east)
    tables.put_many(east, name, [item(f"k{n}") for n in range(100)])
    update_replica(east, name, "Create", WEST)
    when_free(lambda: update_replica(east, name, "Delete", WEST))
    wait_until(lambda: not replica_states(east, name) and not table_status(west, name), "the replica is gone")
    assert len(items_of(east, name)) == 100


def test_deleting_the_first_table_leaves_the_replica(east, west, shared):
    east.put_item(TableName=shared, Item=item("a"))
    assert east.delete_table(TableName=shared)["TableDescription"]["TableStatus"] == "DELETING"
    wait_until(lambda: not table_status(east, shared), "the table is gone")
    assert (replica_states(west, shared), list(items_of(west, shared))) == ({}, ["a"])


def test_a_disassociated_replica_goes_on_alone(east, west, shared):
    east.put_item(TableName=shared, Item=item("both"))
    # A removal waits only for the writes of the replica that leaves.
    wait_until(lambda: items_of(west, shared), "the item arrives")
    west.meta.events.register("before-sign.dynamodb.UpdateTable", disassociating)  # older SDKs lack the member
    west.update_table(TableName=shared)
    wait_until(lambda: not replica_states(west, shared), "the west is independent")
    west.put_item(TableName=shared, Item=item("west"))
    assert (sorted(items_of(west, shared)), list(items_of(east, shared))) == (["both", "west"], ["both"])


def disassociating(request, **_):
    update = {"Disassociate": {"RegionName": WEST, "DisassociationMode": "WAIT_FOR_REPLICATION"}}
    request.data = json.dumps(json.loads(request.data) | {"ReplicaUpdates": [update]}).encode()


def test_a_request_goes_to_the_region_that_it_is_signed_for(regions, east, west, shared):
    """Terraform 25812 and 29222: it sends each replica's calls to one endpoint."""
    through_east = regions[0].client(region=WEST)
    through_east.update_continuous_backups(TableName=shared, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})

    def recovery(client):
        backups = client.describe_continuous_backups(TableName=shared)["ContinuousBackupsDescription"]
        return backups["PointInTimeRecoveryDescription"]["PointInTimeRecoveryStatus"]

    assert (recovery(east), recovery(west), recovery(through_east)) == ("DISABLED", "ENABLED", "ENABLED")
    assert refusal(through_east.describe_table, TableName="absent")[0] == "ResourceNotFoundException"
    assert "without --forward-regions on" in refusal(regions[0].client(region=SOUTH).list_tables)[1]
    signed = {"Authorization": f"AWS4-HMAC-SHA256 Credential=key/20261224/{WEST}/dynamodb/aws4_request, Signature=0"}
    tail = raw_http.request(regions[0].port, "GET", f"/streams/{shared}", b"", signed)
    assert f"open it at the endpoint of {WEST}" in tail.json()["message"]


def test_without_forwarding_regional_settings_are_not_changed_under_another_members_name(regions, south):
    name = tables.create(south)
    add_replica(south, name, EAST)
    as_east = regions[2].client(region=EAST)
    assert "signed for us-east-1" in refusal(as_east.update_table, TableName=name, DeletionProtectionEnabled=True)[1]
    assert "signed for us-east-1" in refusal(as_east.delete_table, TableName=name)[1]
    as_east.put_item(TableName=name, Item=item("a"))
    assert list(items_of(south, name, ConsistentRead=True)) == ["a"]


def test_an_item_expires_in_all_regions(east, west, shared):
    east.update_time_to_live(TableName=shared, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    west.put_item(TableName=shared, Item=item("old") | {"until": {"N": str(int(time.time()) - 60)}})
    west.put_item(TableName=shared, Item=item("kept"))
    wait_until(lambda: list(items_of(west, shared)) == ["kept"] == list(items_of(east, shared)), "the item expires")
