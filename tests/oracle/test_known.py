"""Each rule of known_*.py excuses the difference that it describes, and no rule excuses a near miss. No server is needed."""

import pytest

from . import known, record, request_parts, values

RULES = known.load()
A, B, ONE, TEN = {"S": "a"}, {"S": "b"}, {"N": "1"}, {"N": "10"}
KEY = {"pk": A, "sk": TEN}
GLOBAL, THROUGHPUT, PROTECTED = "GlobalSecondaryIndexes", "ProvisionedThroughput", "DeletionProtectionEnabled"
NAMES, VALUES = "ExpressionAttributeNames", "ExpressionAttributeValues"
ZERO, FIVE = ({"ReadCapacityUnits": count, "WriteCapacityUnits": count} for count in (0, 5))
ON_DEMAND = {"BillingModeSummary": {"BillingMode": "PAY_PER_REQUEST"}}
SCHEMA = values.Schema("S", "N")
SCHEMA.indexes += [
    values.Index("lsi", {"pk": "S", "s": "S"}, "KEYS_ONLY", local=True),
    values.Index("gsi", {"s": "S", "n": "N"}, "KEYS_ONLY", local=False),
]
TABLE = SCHEMA.create_table()
PROTECTED_TABLE = TABLE | {PROTECTED: True}


def excused(operation, request, ours, local, table=TABLE):
    assert ours != local
    return known.find(RULES, operation, request, ours, local, table) is not None


def test_each_predicate_belongs_to_a_rule():
    assert known.REQUESTS.keys() <= {rule.shape for rule in RULES}
    assert {*known.DIFFERENCES, *known.OF_INDEXES} == {rule.only for rule in RULES if rule.only}


def units(count):
    return {"ConsumedCapacity": {"CapacityUnits": count}}


def page(capacity, *items):
    return {"Items": list(items), "Count": len(items), "ScannedCount": 2} | units(capacity)


def update(expression, returned="UPDATED_NEW"):
    return {"Key": KEY, "UpdateExpression": expression, "ReturnValues": returned}


def query(condition, partition=A):
    operands = {":p": partition, ":one": ONE, ":ten": {"N": "1e1"}, ":b": B}
    return {"KeyConditionExpression": f"pk = :p {condition}", NAMES: {"#k": "sk"}, VALUES: operands}


def stops(request):
    """The sort keys at which a full page may lack its LastEvaluatedKey, forward and backward."""

    def stops_at(key, forward):
        local = page(1) | {"LastEvaluatedKey": {"pk": A, "sk": key}}
        return excused("Query", {"Limit": 2, "ScanIndexForward": forward} | request, page(1), local)

    return [[key for key in (ONE, TEN, A, B) if stops_at(key, forward)] for forward in (True, False)]


@pytest.mark.parametrize(
    ("condition", "operator", "operands", "expected"),
    [
        ("#k = :ten", "EQ", [TEN], [[TEN], [TEN]]),
        ("sk <= :ten", "LE", [TEN], [[TEN], []]),
        ("sk >= :one", "GE", [ONE], [[], [ONE]]),
        ("sk < :ten", "LT", [TEN], [[], []]),
        ("sk > :one", "GT", [ONE], [[], []]),
        ("sk between :one and :ten", "BETWEEN", [ONE, TEN], [[TEN], [ONE]]),
        ("begins_with(#k, :b)", "BEGINS_WITH", [B], [[], [B]]),
    ],
)
def test_a_page_ends_only_at_the_inclusive_bound_in_its_direction(condition, operator, operands, expected):
    assert stops(query(f"AND {condition}")) == expected
    legacy = {
        "pk": {"ComparisonOperator": "EQ", "AttributeValueList": [A]},
        "sk": {"ComparisonOperator": operator, "AttributeValueList": operands},
    }
    assert stops({"KeyConditions": legacy}) == expected


@pytest.mark.parametrize("change", [query("") | {"FilterExpression": "n = :one"}, {"IndexName": "lsi"}, {"Limit": 3}])
def test_other_pages_need_their_last_key(change):
    assert stops(query("AND sk = :one") | change) == [[], []]


def test_a_null_entry_counts_as_absent():
    legacy = {name: {"ComparisonOperator": "EQ", "AttributeValueList": [value]} for name, value in KEY.items()}
    assert stops({"KeyConditions": legacy | {"s": None}}) == [[TEN], [TEN]]
    assert excused("UpdateItem", update("REMOVE t", "ALL_NEW") | {"Key": KEY | {"s": None}}, {}, {"Attributes": KEY})


def test_each_missing_key_costs_one_read():
    request, found = {"RequestItems": {"oracle": {"Keys": [KEY, KEY | {"sk": ONE}]}}}, {"Responses": {"oracle": [KEY]}}
    assert excused("BatchGetItem", request, found | units(1), found | units(0.5))
    assert not excused("BatchGetItem", request, found | units(1.5), found | units(0.5))
    assert not excused("BatchGetItem", {"RequestItems": {"oracle": {"Keys": [KEY]}}}, found | units(1), found | units(0.5))


def test_a_delete_in_a_batch_is_not_free():
    request = {"RequestItems": {"oracle": [{"DeleteRequest": {"Key": KEY}}]}}
    assert excused("BatchWriteItem", request, units(1), units(2))
    assert not excused("BatchWriteItem", request, units(0), units(1))
    assert not excused("BatchWriteItem", request, units(1.5), units(2))


def test_unrequested_capacity_is_that_of_a_missing_item():
    assert excused("DeleteItem", {}, {}, units(1))
    assert not excused("DeleteItem", {}, {"Attributes": KEY}, {"Attributes": KEY} | units(1))


def test_exactly_the_updated_elements_are_returned():
    def returns(expression, *elements):
        ours, local = ({"Attributes": {"l": {"L": list(listed)}}} for listed in (elements, (A, B)))
        return excused("UpdateItem", update(expression), ours, local)

    assert returns("SET l[1] = if_not_exists(t, l[0])", B)
    assert not returns("SET l[1] = :b", A)
    assert not returns("SET l[1] = :b")
    assert not returns("SET l[1] = :b, l[0] = :a", B)
    assert not returns("SET l = m.l[1]", B)


def test_exactly_the_updated_map_entries_are_returned():
    ours, local = ({"Attributes": {"m": {"M": entries}}} for entries in ({"s": A}, {"s": A, "t": B}))
    assert excused("UpdateItem", update("SET m.#s = :a") | {NAMES: {"#s": "s"}}, ours, local)
    assert not excused("UpdateItem", update("SET m.t = :b"), ours, local)
    assert not excused("UpdateItem", update("SET m = :m"), ours, local)
    assert not excused("UpdateItem", update("SET m.s = :a"), ours, local | units(1))


def test_an_item_made_by_removing_has_only_its_key():
    request, made = update("REMOVE t", "ALL_NEW"), {"Attributes": KEY}
    assert excused("UpdateItem", request, {}, made)
    assert not excused("UpdateItem", request, {}, {"Attributes": KEY | {"s": A}})
    assert not excused("UpdateItem", request, units(2), made | units(1))
    assert not excused("UpdateItem", update("REMOVE t", "ALL_OLD"), {}, made)


def test_an_invalid_removal_has_a_nested_path():
    local = [400, "ValidationException", "The document path provided in the update expression is invalid for update"]
    assert excused("UpdateItem", update("REMOVE m.s"), {}, local)
    assert not excused("UpdateItem", update("REMOVE m"), {}, local)
    assert not excused("UpdateItem", update("REMOVE m.s", "ALL_OLD"), {"Attributes": KEY}, local)


def test_metrics_need_the_parameter_and_a_local_index():
    request, ours = {"Item": KEY, "ReturnItemCollectionMetrics": "SIZE"}, {"ItemCollectionMetrics": {"ItemCollectionKey": {"pk": A}}}
    assert excused("PutItem", request, ours, {})
    assert not excused("PutItem", {"Item": KEY}, ours, {})
    assert not excused("PutItem", request, ours, {}, TABLE | {"LocalSecondaryIndexes": []})
    assert not excused("PutItem", request | {"Item": KEY | {"pk": B}}, ours, {})


@pytest.mark.parametrize(("keys", "expected"), [([TEN, ONE], True), ([ONE], False), ([ONE, TEN, A], False)])
def test_metrics_of_a_batch_name_its_partition_keys(keys, expected):
    writes = [{"PutRequest": {"Item": KEY | {"pk": ONE}}}, {"DeleteRequest": {"Key": KEY | {"pk": {"N": "1e1"}}}}]
    request = {"RequestItems": {"oracle": writes}, "ReturnItemCollectionMetrics": "SIZE"}
    ours = {"ItemCollectionMetrics": {"oracle": [{"ItemCollectionKey": {"pk": key}} for key in keys]}}
    assert excused("BatchWriteItem", request, ours, {}) == expected


@pytest.mark.parametrize(("asked", "other", "ours", "local"), [("t", "s", 1.5, 0.5), ("s", "t", 0.5, 1.5)])
def test_fetches_of_a_local_index_cost_one_read_per_item(asked, other, ours, local):
    request = {"IndexName": "lsi", "ProjectionExpression": asked}
    assert excused("Scan", request, page(ours), page(local))
    assert not excused("Scan", request, page(ours + 0.5), page(local))
    assert not excused("Scan", request | {"IndexName": "gsi"}, page(ours), page(local))
    assert not excused("Scan", request | {"ProjectionExpression": other}, page(ours), page(local))


def test_an_item_in_no_index_has_one_of_two_index_keys():
    assert excused("PutItem", {"Item": KEY | {"n": ONE}}, units(1), units(2))
    assert not excused("PutItem", {"Item": KEY | {"n": ONE}}, units(0), units(1))
    assert not excused("PutItem", {"Item": KEY}, units(1), units(2))


@pytest.mark.parametrize("index", ["gsi", "lsi"])
def test_an_unprojected_filter_excuses_only_the_items_and_their_count(index):
    request = {"IndexName": index, "FilterExpression": "attribute_exists(t)"}
    assert excused("Scan", request, page(1), page(1, KEY))
    assert excused("Scan", request | {"Select": "COUNT"}, {"Count": 0}, {"Count": 1})
    entry = KEY | {"s": A} | ({"n": ONE} if index == "gsi" else {})
    assert excused("Scan", {"IndexName": index, "ScanFilter": {"t": {"ComparisonOperator": "NULL"}}}, page(1, entry), page(1))
    assert excused("Scan", request | {"ProjectionExpression": "pk, sk"}, page(1, KEY), page(1))
    assert not excused("Scan", request, page(1, KEY), page(1))
    assert not excused("Scan", request, page(1, entry | {"junk": A}), page(1))
    assert not excused("Scan", request | {"FilterExpression": "attribute_exists(s)"}, page(1), page(1, KEY))
    assert not excused("Scan", request, page(2), page(1, KEY))
    assert not excused("Scan", request, page(1) | {"Count": 1}, page(1, KEY))
    assert not excused("Scan", request, {"Count": 0}, {"Count": 0, "Items": []})


def test_a_filter_on_a_local_index_differs_only_in_a_scan_that_fetches_nothing():
    request = {"IndexName": "lsi", "FilterExpression": "attribute_exists(t)"}
    assert excused("Scan", request | {"ProjectionExpression": "pk, sk"}, page(0.5), page(1.5, KEY))
    assert not excused("Query", request, page(1), page(1, KEY))
    for fetch in ({"Select": "ALL_ATTRIBUTES"}, {"ProjectionExpression": "o"}, {"AttributesToGet": ["o"]}):
        assert not excused("Scan", request | fetch, page(1), page(1, KEY))


def described(operation, request, *descriptions, table=TABLE):
    field = "Table" if operation == "DescribeTable" else "TableDescription"
    return excused(operation, request, *({field: {THROUGHPUT: ZERO, PROTECTED: False} | one} for one in descriptions), table)


def indexed(throughput=None, items=0):
    return {GLOBAL: [{"IndexName": "gsi", "ItemCount": items} | ({THROUGHPUT: throughput} if throughput else {})]}


@pytest.mark.parametrize("operation", ["CreateTable", "DescribeTable", "UpdateTable"])
def test_only_an_index_on_demand_has_zero_throughput(operation):
    local = ON_DEMAND | indexed()
    assert described(operation, {}, ON_DEMAND | indexed(ZERO), local)
    assert not described(operation, {}, indexed(ZERO), indexed())
    assert not described(operation, {}, ON_DEMAND | indexed(ZERO | {"WriteCapacityUnits": 5}), local)
    assert not described(operation, {}, ON_DEMAND | indexed(ZERO, items=1), local)


@pytest.mark.parametrize("operation", ["DescribeTable", "UpdateTable"])
def test_stator_may_not_forget_or_invent_protection(operation):
    assert described(operation, {}, {PROTECTED: True}, {}, table=PROTECTED_TABLE)
    assert not described(operation, {}, {}, {PROTECTED: True}, table=PROTECTED_TABLE)
    assert not described(operation, {}, {PROTECTED: True}, {})


@pytest.mark.parametrize(
    ("call", "expected"),
    [(("UpdateTable", {THROUGHPUT: FIVE}), True), (("UpdateTable", {PROTECTED: False}), False), (("CreateTable", TABLE), False)],
)
def test_only_a_table_that_is_still_protected_may_refuse_deletion(call, expected):
    table = request_parts.table_after(TABLE, [("UpdateTable", {PROTECTED: True}), call])
    assert excused("DeleteTable", {}, [400, "ValidationException", ""], {"TableDescription": {}}, table) == expected


@pytest.mark.parametrize(
    ("change", "ours", "local"),
    [
        ({THROUGHPUT: FIVE}, {}, {THROUGHPUT: FIVE}),
        ({THROUGHPUT: FIVE}, {PROTECTED: True}, {}),
        ({"BillingMode": "PAY_PER_REQUEST"}, {}, ON_DEMAND),
        ({"GlobalSecondaryIndexUpdates": [{"Delete": {"IndexName": "gsi"}}]}, {"AttributeDefinitions": ["n"]}, {}),
        ({"GlobalSecondaryIndexUpdates": [{"Update": {"IndexName": "gsi"}}]}, indexed(ZERO), indexed(FIVE)),
    ],
)
def test_an_updated_table_differs_only_as_the_request_explains(change, ours, local):
    assert described("UpdateTable", change, ours, local, table=PROTECTED_TABLE if PROTECTED in ours else TABLE)
    assert not described("UpdateTable", {PROTECTED: False}, ours, local)


@pytest.mark.parametrize("change", [{THROUGHPUT: FIVE}, {"GlobalSecondaryIndexUpdates": [{"Update": {THROUGHPUT: FIVE}}]}])
def test_only_an_on_demand_table_may_reject_throughput(change):
    ours, local = [400, "ValidationException", ""], {"TableDescription": ON_DEMAND}
    assert excused("UpdateTable", change, ours, local)
    assert not excused("UpdateTable", change, ours, {"TableDescription": {THROUGHPUT: FIVE}})
    assert not excused("UpdateTable", change | {"BillingMode": "PROVISIONED"}, ours, local)
    assert not excused("UpdateTable", {PROTECTED: True}, ours, local)


def test_a_deleted_table_lacks_only_keys_and_indexes():
    local = {"KeySchema": TABLE["KeySchema"]} | indexed()
    assert described("DeleteTable", {}, {}, local)
    assert not described("DeleteTable", {}, {THROUGHPUT: FIVE}, local)
    assert not described("DeleteTable", {}, indexed(), local)


def test_a_family_holds_only_validation_errors():
    text, local = "Invalid UpdateExpression: Syntax error", [400, "ValidationException", "Invalid attribute value type"]
    assert excused("UpdateItem", {}, [400, "ValidationException", text], local)
    assert not excused("UpdateItem", {}, [500, "InternalServerError", text], local)


def batch(*sort_keys):
    return {"RequestItems": {"oracle": {"Keys": [KEY | {"sk": key} for key in sort_keys]}}}


# By the start of a rule's shape: a request of that shape, and the change that makes it a near miss.
NEAR_MISSES = {
    NAMES: ({NAMES: {"#s": "s"}}, {"ProjectionExpression": "#s"}),
    VALUES: ({VALUES: {":a": A}}, {"FilterExpression": "s = :a"}),
    "an empty parameter": ({"ScanFilter": {}, "FilterExpression": "s = t"}, {"ScanFilter": None}),
    "an empty AttributesToGet": ({"AttributesToGet": []}, {"AttributesToGet": ["s"]}),
    "an empty start key": ({"ExclusiveStartKey": {}}, {"ExclusiveStartKey": KEY}),
    "a key condition on a partition key": (query("", {"S": "k" * 2049}), query("", {"S": "k" * 2048})),
    "a start key in a query": (query("AND sk = :ten") | {"ExclusiveStartKey": KEY}, query("AND sk >= :ten")),
    "one key in two spellings": (batch(TEN, {"N": "1e1"}), batch(TEN, ONE)),
    "if_not_exists with": (update("SET t = if_not_exists(pk, b)"), update("SET t = if_not_exists(pk, :a), o = b")),
    "an operand that makes": (update("SET n = t"), update("SET t = n, s = :a")),
    "members of a set": (update("DELETE s :set"), update("DELETE ss :set SET s = :a")),
    "throughput beside": ({"BillingMode": "PAY_PER_REQUEST", THROUGHPUT: FIVE}, {"BillingMode": "PROVISIONED"}),
    "a change of the table's class": ({"TableClass": "STANDARD"}, {"TableClass": "GOLD"}),
    "an invalid TableClass": ({"TableClass": "GOLD"}, {"TableClass": "STANDARD"}),
    "an empty Global": ({"GlobalSecondaryIndexUpdates": []}, {"GlobalSecondaryIndexUpdates": [{"Delete": {}}]}),
    "time to live": ({"TimeToLiveSpecification": {"Enabled": False}}, {"TimeToLiveSpecification": {"Enabled": True}}),
}
# A DeleteTable request does not show whether the table is protected, so that rule has its own test.
ONE_SIDED = {
    rule.shape: rule
    for rule in RULES
    if rule.only is None and "accepted" in (rule.ours, rule.local) and rule.shape != "a protected table that is deleted"
}


@pytest.mark.parametrize("shape", ONE_SIDED)
def test_a_request_that_only_one_server_accepts_has_the_shape_of_its_rule(shape):
    rule = ONE_SIDED[shape]
    ((request, change),) = (pair for start, pair in NEAR_MISSES.items() if shape.startswith(start))
    ours, local = ({} if text == "accepted" else [400, "ValidationException", text] for text in (rule.ours, rule.local))
    assert excused(rule.operation, request, ours, local)
    assert not excused(rule.operation, request | change, ours, local)


def test_a_recording_keeps_the_examples_that_no_seed_replaces():
    old = {"table": None, "given": [], "call": ["DeleteItem", {}], "ours": {}, "local": units(1)}
    new, unknown = old | {"table": TABLE}, old | {"local": units(2)}
    rule = known.find(RULES, "DeleteItem", {}, {}, units(1))
    assert record.examples(RULES, {}, [old, unknown]) == [old]
    assert record.examples(RULES, {rule: new}, [old]) == [new]
