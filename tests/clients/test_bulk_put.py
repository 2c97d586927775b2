"""Bulk puts by boto3: lines are ordinary writes, and counts, reports and the manifest are exact however an operation ends."""

import gzip
import hashlib

import pytest
from harness import tables
from harness.access import Access, allow, deny
from harness.bulk_put import IF_ABSENT, SLOW, BulkPut, item, numbered, text_of
from harness.dev_routes import post
from harness.encryption import ENCRYPTED
from harness.owned import ended_after
from harness.regions import EAST, WEST, Region, pair, update_replica
from harness.request_samples import key_schema
from harness.stream_reader import StreamReader
from harness.vector_tables import nearest, vector_index
from harness.waiting import wait_until

STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}}
CONDITIONS = "condition-check-failures"
LONG = {"a": numbered(60_000)}  # a minute, if it is SLOW


@pytest.fixture
def site(own_server, tmp_path):
    return own_server(data_dir=tmp_path / "data", args=["--s3-endpoint", f"file://{tmp_path}", "--throttling", "on"])


@pytest.fixture
def prepare(site, tmp_path):
    client = site.client()
    return lambda objects, **table: BulkPut(client, tmp_path / "files", tables.create(client, **table), objects)


def counts(done):
    return done["BulkOperationStatus"], done["ProcessedItemCount"], done["FailedItemCount"]


def items(put, **index):
    return {one["pk"]["S"]: one for one in tables.scan_all(put.client, put.table, **index)}


def stream_of(site, put):
    return StreamReader([site.streams()], put.client.describe_table(TableName=put.table)["Table"]["LatestStreamArn"])


@pytest.mark.parametrize("long_line_bytes", [5_300_000, 17_000_000])
def test_lines_are_written_in_order_or_reported(prepare, long_line_bytes):
    if_first = {"ConditionExpression": "#v = :v", "ExpressionAttributeNames": {"#v": "v"}, "ExpressionAttributeValues": {":v": {"S": "1"}}}
    good = [{"Item": item("a", v="1")}, "", {"Item": item("a", v="2")} | if_first, {"Item": item("a", v="3")} | if_first]
    good.append({"Item": item("b")} | if_first)
    bad = {
        "Missing the key pk": {"Item": {"v": {"S": "x"}}},
        "Syntax error": {"Item": item("c"), "ConditionExpression": "= ="},
        "exceeded the maximum": {"Item": item("c", v="x" * 410_000)},
        "far larger": {"Item": item("c", v="x" * long_line_bytes)},
    }
    objects = {"1": text_of(good), "2": gzip.compress(text_of(bad.values()) + b'{"Item":{"pk":{"S":"last"}}}'), "3": b""}
    objects["4"] = gzip.compress(numbered(1000))[:-9]
    put = prepare(objects).start()
    done = put.ended()
    assert counts(done) == ("COMPLETED_WITH_ERRORS", 10, 5)
    assert done["TotalInputBytes"] == done["ProcessedInputBytes"] == sum(map(len, objects.values()))
    assert items(put) == {"a": item("a", v="2"), "last": item("last")}
    images = [(one["newImage"], one.get("oldImage")) for one in put.report(CONDITIONS)]
    assert images == [({"Item": item("a", v="3")}, {"Item": item("a", v="2")}), ({"Item": item("b")}, None)]
    assert put.reported(CONDITIONS) == [2, 3] and put.reported("errors") == [*range(4), None]
    for why, entry in zip(bad, put.report("errors"), strict=False):
        assert why in entry["errorMessages"][0]
    ranges = {"1": [[0, 3]], "2": [[0, 4]], "3": [], "4": []}
    assert put.manifest() == [
        {
            "inputSourceArn": f"arn:aws:s3:::files/{put.table}/in/{name}",
            "fileProcessingStatus": "PARTIALLY_PROCESSED" if name == "4" else "FULLY_PROCESSED",
            "processedRanges": ranges[name],
            "etag": hashlib.md5(content).hexdigest(),
        }
        for name, content in objects.items()
    ]


def test_records_are_json_values_and_a_malformed_one_ends_its_object(prepare):
    lost = {"Item": item("lost")}
    malformed = ['{"Item":', "[1]", {}, {"Item": None}, {"Item": "x"}, lost | {"Extra": 1}, lost | {"ConditionExpression": 5}]
    malformed.append('{"Item":{"pk":{"S":"lost"}},"Item":{"pk":{"S":"lost"}}}')
    objects = {str(number): text_of([{"Item": item(number)}, line, lost]) for number, line in enumerate(malformed)}
    objects["values"] = b'{"Item":\r\n{"pk":{"S":"}\\"\\\\"}}} {"Item":{"pk":{"S":"b"}},"ExpressionAttributeNames":{"#unused":"a"}}'
    put = prepare(objects).start()
    assert counts(put.ended()) == ("COMPLETED_WITH_ERRORS", 18, 8)
    assert set(items(put)) == {*"01234567b", '}"\\'}
    assert put.reported("errors") == [None] * 8
    assert all("Remainder of the file" in one["errorMessages"][0] for one in put.report("errors"))
    manifest = [(one["fileProcessingStatus"], one["processedRanges"]) for one in put.manifest()]
    assert manifest == [("PARTIALLY_PROCESSED", [[0, 0]])] * 8 + [("FULLY_PROCESSED", [[0, 1]])]


def test_operations_that_do_not_fit_in_memory_wait_for_their_turn(own_server, tmp_path):
    client = own_server(args=["--memory", "512MB", "--s3-endpoint", f"file://{tmp_path}"]).client()
    first, second = (BulkPut(client, tmp_path / "files", tables.create(client), objects) for objects in (LONG, {"a": numbered(1)}))
    first.start(**SLOW).await_progress()
    second.start()
    wait_until(lambda: "--memory" in second.describe().get("FailureMessage", ""), "it says why it waits")
    first.await_progress()
    assert counts(second.describe()) == ("IN_PROGRESS", 0, 0)
    client.cancel_bulk_operation(BulkOperationArn=first.arn)
    assert counts(second.ended()) == ("COMPLETED", 1, 0)


def test_output_under_the_prefix_of_the_input_is_never_read(prepare):
    put = prepare({"a": text_of([{"Item": item(1)}, "broken"])})
    put.output["S3KeyPrefix"] = put.input["S3KeyPrefix"]
    for _ in range(2):
        assert counts(put.start().ended()) == ("COMPLETED_WITH_ERRORS", 2, 1)


def test_ion(prepare):
    text = b"""$ion_1_0 {Item:{pk:"a",n:1.50}} 7
        {Item:{pk:"a", s:$dynamodb_SS::["x"]}, ConditionExpression:"#n = :n",
         ExpressionAttributeNames:{"#n":"n"}, ExpressionAttributeValues:{":n":1.5}}
        {Item:{pk:"a"}, ConditionExpression:"attribute_exists(n)"} {Item:{pk:"b"}, ConditionExpression:""} {Item:{pk:]}} {Item:{pk:"c"}}"""
    put = prepare({"a.ion": text})
    put.input["InputFormat"] = "ION"
    put.output["OutputType"] = ["ERROR"]
    assert counts(put.start().ended()) == ("COMPLETED_WITH_ERRORS", 6, 3)
    assert items(put) == {"a": item("a") | {"s": {"SS": ["x"]}}}
    assert (put.reported("errors"), put.reported(CONDITIONS)) == ([1, 4, None], [])
    assert put.manifest()[0]["fileProcessingStatus"] == "PARTIALLY_PROCESSED"


def test_indexes_streams_expiry_and_recovery_see_the_lines(site, prepare):
    whole = {"Projection": {"ProjectionType": "ALL"}}
    vector = {"IndexName": "near", "VectorAttribute": {"AttributeName": "v"}, "Dimensions": 1, "DistanceFunction": "EUCLIDEAN"}
    first, kept = item("a", sk="1", g="old"), item("a", sk="1", g="new") | {"v": {"L": [{"N": "1"}]}}
    wrong = [kept | {"g": {"N": "1"}}, kept | {"v": {"L": [{"N": "1"}] * 2}}]
    put = prepare(
        {},
        sort_key=True,
        attributes=["g"],
        LocalSecondaryIndexes=[whole | {"IndexName": "local", "KeySchema": key_schema("pk", "g")}],
        GlobalSecondaryIndexes=[whole | {"IndexName": "global", "KeySchema": key_schema("g")}],
        VectorIndexes=[whole | vector],
        **STREAM,
    )
    client, table = put.client, {"TableName": put.table}
    created = client.describe_table(**table)["Table"]["CreationDateTime"].timestamp()
    expired = item("b", sk="1") | {"until": {"N": str(int(created) - 60)}}
    (put.folder / "in/a").write_bytes(text_of({"Item": one} for one in (first, kept, *wrong, expired)))
    client.update_time_to_live(**table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "until"})
    client.update_continuous_backups(**table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    wait_until(lambda: any((put.folder.parents[1] / "data/archive").rglob("progress*")), "recovery has begun")
    done = put.start().ended()
    assert counts(done) == ("COMPLETED_WITH_ERRORS", 5, 2)
    three = {"BulkPutBytes": 3072}
    usage = {"BulkPutBytes": 9216, "Table": three, "LocalSecondaryIndexes": {"local": three}, "GlobalSecondaryIndexes": {"global": three}}
    assert done["BulkOperationUsage"] == [table | usage | {"VectorIndexes": {"near": {"BulkPutVectorBytes": 1024}}}]
    for index in ({}, {"IndexName": "local"}, {"IndexName": "global"}):
        wait_until(lambda index=index: tables.scan_all(client, put.table, **index) == [kept], f"{index} has the item")
    wait_until(lambda: client.search_vectors(**table, IndexName="near", SearchVector=[{"N": "1"}], TopK=1)["SearchResults"], "it is found")
    reader = stream_of(site, put)
    reader.read_until(4)
    changes = [(one["dynamodb"].get("OldImage"), one["dynamodb"].get("NewImage")) for one in reader.records]
    assert changes == [(None, first), (first, kept), (None, expired), (expired, None)]
    client.restore_table_to_point_in_time(SourceTableName=put.table, TargetTableName="copy", UseLatestRestorableTime=True)
    wait_until(lambda: client.describe_table(TableName="copy")["Table"]["TableStatus"] == "ACTIVE", "it is restored")
    assert tables.scan_all(client, "copy") == [kept]


def test_large_items_and_their_reports_take_many_windows(prepare):
    nulls = {"v": {"L": [{"NULL": True}] * 50_000}}  # over a megabyte in the log, and twice that with the old image
    large = text_of({"Item": item(number) | nulls} for number in range(16))
    small = text_of({"Item": item(number)} for number in range(16))
    put = prepare({"1": large, "2": numbered(4), "3": small}, **STREAM).start()
    assert counts(put.ended()) == ("COMPLETED", 36, 0)
    assert [one["oldImage"]["Item"] for one in put.report(CONDITIONS)] == [item(number) | nulls for number in range(4)]
    assert items(put) == {str(number): item(number) for number in range(16)}


def test_it_keeps_its_own_rate_and_not_the_tables(prepare):
    put = prepare({"a": numbered(1536)}, OnDemandThroughput={"MaxWriteRequestUnits": 1}).start(**SLOW)
    done = put.ended()
    assert counts(done) == ("COMPLETED", 1536, 0) and (done["EndTime"] - done["StartTime"]).total_seconds() >= 1.49
    put.client.put_item(TableName=put.table, Item=item("capacity is left"))


def test_many_objects_tokens_and_listings(prepare):
    put = prepare({f"{number:03}": text_of([{"Item": item(number)} | IF_ABSENT]) for number in range(70)})
    put.input["S3KeyPrefix"] = put.table  # which has the output too
    client = put.client
    first = put.start(ClientToken="once").arn
    client.get_waiter("bulk_operation_completed").wait(BulkOperationArn=first, WaiterConfig={"Delay": 1})
    assert len(items(put)) == 70 and [one["processedRanges"] for one in put.manifest()] == [[[0, 0]]] * 70
    again = client.start_bulk_put_items(**put.request(), ClientToken="once")["BulkOperationDescription"]
    assert again == client.describe_bulk_operation(BulkOperationArn=first)["BulkOperationDescription"]
    put.output = {"OutputType": []}
    put.input["S3KeyPrefix"] += "/in/"
    assert tables.refusal(put.start, ClientToken="once")[0] == "IdempotentParameterMismatchException"
    assert counts(put.start(PerformanceTier="ACCELERATED").ended()) == ("COMPLETED", 70, 0)
    page = client.list_bulk_operations(MaxResults=1)
    pages = [page, client.list_bulk_operations(NextToken=page["NextToken"])]
    assert [[one["BulkOperationArn"] for one in page["BulkOperationsSummaryList"]] for page in pages] == [[put.arn], [first]]


def test_the_manifest_of_a_cancelled_operation_names_what_was_written(prepare):
    put = prepare(LONG | {"b": numbered(1)}).start(**SLOW)
    put.await_progress()
    assert tables.refusal(put.start)[0] == "ResourceInUseException"
    assert put.client.cancel_bulk_operation(BulkOperationArn=put.arn)["BulkOperationStatus"] == "CANCELLING"
    done = put.ended()
    assert counts(done) == ("CANCELLED", len(put.processed()), 0) and done["FailureCode"] == "RequestCancelled"
    assert sorted(map(int, items(put))) == put.processed()
    assert [one["fileProcessingStatus"] for one in put.manifest()] == ["PARTIALLY_PROCESSED", "NOT_PROCESSED"]
    assert tables.refusal(put.client.cancel_bulk_operation, BulkOperationArn=put.arn)[0] == "ValidationException"


def test_a_new_table_of_the_same_name_gets_nothing(site, prepare):
    put = prepare(LONG, **STREAM).start(**SLOW)
    reader = stream_of(site, put)
    put.await_progress()
    put.client.delete_table(TableName=put.table)
    tables.create(put.client, name=put.table)
    assert put.ended()["FailureCode"] == "DynamoDBResourceNotFoundException"
    reader.read_out()
    assert [int(one["dynamodb"]["Keys"]["pk"]["S"]) for one in reader.records] == put.processed() and items(put) == {}


def test_a_reset_ends_it(own_server, tmp_path):
    server = own_server(args=["--dev", "--s3-endpoint", f"file://{tmp_path}"])
    put = BulkPut(server.client(), tmp_path / "files", tables.create(server.client()), LONG).start(**SLOW)
    put.await_progress()
    assert post(server, "/reset")[0] == 200
    assert put.ended()["FailureCode"] == "DynamoDBResourceNotFoundException"


def test_no_line_comes_from_an_object_that_has_changed(site, prepare):
    put = prepare(LONG).start(**SLOW)
    put.await_progress()
    site.kill()
    (put.folder / "in/a").write_bytes(LONG["a"].replace(b'"S": "', b'"S":"-'))
    site.start()
    put.client = site.client()
    assert put.ended()["FailureCode"] == "ObjectModifiedInS3DuringImport"
    assert sorted(map(int, items(put))) == put.processed()


def test_nothing_is_written_if_a_bucket_cannot_be_used(prepare):
    for side in ("input", "output"):
        for bucket, code in (("absent", "S3NoSuchBucket"), ("data", "S3AccessDenied")):
            put = prepare({"a": numbered(1)})
            getattr(put, side)["S3Bucket"] = bucket
            assert (put.start().ended()["FailureCode"], items(put)) == (code, {})
    assert counts(prepare({}).start().ended()) == ("COMPLETED", 0, 0)


def test_an_operation_whose_output_can_never_work_fails(prepare):
    put = prepare({"a": numbered(1)})
    (put.folder / "out").touch()
    assert (put.start().ended()["FailureCode"], items(put)) == ("S3RequestRejected", {})


def test_no_report_goes_into_an_encrypted_folder(own_server, tmp_path):
    client = own_server(data_dir=tmp_path / "data", args=ENCRYPTED).client()
    put = BulkPut(client, tmp_path / "data/s3/files", tables.create(client), {"a": numbered(1)})
    assert "Reports are not encrypted" in put.start().ended()["FailureMessage"]
    put.output["OutputType"] = []
    assert "OutputType cannot be empty" in tables.refusal(put.start)[1]
    put.output = {"OutputType": []}
    assert counts(put.start().ended()) == ("COMPLETED", 1, 0)


def test_it_needs_its_rights_and_its_key_for_as_long_as_it_runs(own_server, tmp_path):
    access = Access(own_server(args=["--auth", "on", "--s3-endpoint", f"file://{tmp_path}"]))
    client = access.client(access.user("loader", [allow("*")]))
    access.run("kms", "create", "--alias", "own")
    table = tables.create(client, SSESpecification={"Enabled": True, "SSEType": "KMS", "KMSMasterKeyId": "alias/own"})
    put = BulkPut(client, tmp_path / "files", table, {f"{number:03}": numbered(500) for number in range(100)})
    for action in ("dynamodb:BulkPutItems", "dynamodb:Scan", "s3:GetObject", "s3:PutObject"):
        put.start(**SLOW).await_progress()
        access.policy("loader", "less", [deny(action)])
        assert put.ended()["FailureCode"] == ("S3AccessDenied" if action.startswith("s3") else "DynamoDBAccessDeniedException")
        assert f"not authorized to perform: {action}" in tables.refusal(put.start)[1]
        access.run("policy", "remove", "loader", "less")
    put.start(**SLOW).await_progress()
    access.policy("loader", "less", [deny(["dynamodb:BulkPutItems", "s3:PutObject"])])
    assert put.ended()["FailureMessage"].endswith("The output could not be written, and is incomplete")
    whole_items = {"StringEquals": {"dynamodb:Select": "ALL_ATTRIBUTES"}}
    access.policy("loader", "less", [deny("dynamodb:Scan", Condition=whole_items)])
    assert "not authorized to perform: dynamodb:Scan" in tables.refusal(put.start)[1]
    put.output["OutputType"] = ["ERROR"]
    put.start(**SLOW).await_progress()
    access.run("kms", "disable", "own")
    assert put.ended()["FailureCode"] == "KmsDisabledException" and put.report(CONDITIONS) == []


@pytest.mark.parametrize("action", ["s3:GetObject", "s3:PutObject"])
def test_it_needs_the_rights_to_its_buckets_also_while_it_does_not_use_them(own_server, tmp_path, action):
    access = Access(own_server(args=["--auth", "on", "--s3-endpoint", f"file://{tmp_path}"]))
    client = access.client(access.user("loader", [allow("*")]))
    put = BulkPut(client, tmp_path / "files", tables.create(client), {"a": gzip.compress(LONG["a"])})  # one piece of a file
    put.start(**SLOW).await_progress()
    access.policy("loader", "less", [deny(action)])
    done = put.ended()
    assert done["FailureCode"] == "S3AccessDenied" and done["ProcessedItemCount"] < 60_000


def test_a_right_to_some_items_allows_neither_a_bulk_put_nor_a_search(own_server, tmp_path):
    access = Access(own_server(args=["--auth", "on", "--s3-endpoint", f"file://{tmp_path}"]))
    table = tables.create(access.client(access.json("key", "create", "root")), VectorIndexes=[vector_index()])
    for key in ("LeadingKeys", "FirstPartitionKeyValues", "Attributes"):
        values = {f"dynamodb:{key}": ["mine"]}
        policies = {
            "only": [allow(["s3:*", "dynamodb:StartBulkOperation"]), allow("dynamodb:*", Condition={"ForAllValues:StringEquals": values})],
            "except": [allow("*"), deny("dynamodb:*", Condition={"ForAnyValue:StringEquals": values})],
        }
        for name, statements in policies.items():
            client = access.client(access.user(name + key, statements))
            put = BulkPut(client, tmp_path / "files", table, {"a": numbered(1)})
            assert "not authorized to perform: dynamodb:BulkPutItems" in tables.refusal(put.start)[1]
            assert tables.refusal(nearest, client=client, table=table)[0] == "AccessDeniedException"


def test_a_table_has_either_a_bulk_put_or_replicas(request, tmp_path):
    with ended_after(request) as regions:
        for name in (EAST, WEST):
            regions.append(Region(name, args=["--s3-endpoint", f"file://{tmp_path}"]))
            regions[-1].start()
        pair(*regions)
        client = regions[0].client()
        put = BulkPut(client, tmp_path / "files", tables.create(client), LONG).start(**SLOW)
        refused = tables.refusal(client.update_table, TableName=put.table, ReplicaUpdates=[{"Create": {"RegionName": WEST}}])
        assert "has a bulk operation in progress" in refused[1]
        client.cancel_bulk_operation(BulkOperationArn=put.arn)
        put.ended()
        update_replica(client, put.table, "Create", WEST)
        assert "does not support global tables" in tables.refusal(put.start)[1]
