"""Cost follows size: ten times the input takes at most fifteen times the instructions, and memory stays within the budget.

The inputs are derived from the registry and the shapes, so a new operation is covered without a change here. A usual run takes a
sample of the requests, by STATOR_SEED. A long run measures the memory of all, and counts the instructions of one of each
kind. STATOR_COST_CASES selects cases by a regular expression.
"""

import contextlib
import json
import os
import random
import re

import pytest
from harness import request_inflation, request_samples, tables
from harness.cost_probe import Input, Probe
from harness.document_inflation import COSTLY_POLICIES, document_cases
from harness.request_samples import SCRATCH, TABLE
from harness.seeds import chosen_seed

SEED = str(chosen_seed())
SELECTED = os.environ.get("STATOR_COST_CASES")
SAMPLE = 20
GROWTH_MAX = 15
BUDGET = 32 << 20  # of all requests, on the smallest server
TEMPLATE_BUDGET = 128 << 20
RESERVED_PER_BYTE = 15  # the JSON parser reserves addresses for the worst case; it is charged only for those that it uses
# These are in every sample: each of them once took the product of two sizes, or too much memory.
ALWAYS = (
    r"UpdateItem smallest (UpdateExpression expression|ConditionExpression expression 5|AttributeUpdates 20000)"
    r"|BatchGetItem smallest .*(AttributesToGet 20000( with a repeat)?|expression 3) in many"
    r"|ExecuteStatement smallest Statement expression"
    r"|.* ClientToken huge"
)


def prepare(probe):
    """Returns the samples that need no more than tables and items."""
    for name in (TABLE, SCRATCH, "doomed"):
        probe.call("CreateTable", request_samples.table_definition(name))
    for number in range(1, 5):
        probe.call("PutItem", {"TableName": TABLE, "Item": request_samples.ITEM | {"s": {"N": str(number)}}})
    return [
        *request_samples.item_samples(),
        *request_samples.statement_samples(probe.call),
        *request_samples.search_samples(probe.call),
        *request_samples.bulk_samples(probe.call),
        *request_samples.scaling_samples(probe.call),
        *request_samples.table_samples(),
        *request_samples.global_table_samples(),
    ]


@pytest.fixture
def probe(tmp_path):
    with contextlib.closing(Probe(tmp_path)) as started:
        yield started


def measure(probe, cases, tenths, item_tenths):
    probe.call("PutItem", {"TableName": TABLE, "Item": request_inflation.stored_item(item_tenths)})
    return {case.name: probe.measure(case.make(tenths)) for case in cases}


def fits_in_memory(name, cost):
    # A request that is charged more than the budget runs only while the others hold little.
    allowed = TEMPLATE_BUDGET if name.startswith("template") else max(BUDGET, cost.charged + RESERVED_PER_BYTE * cost.size)
    return cost.peak <= allowed


def check_memory(cases):
    """Runs the cases at their full size without counting, which is forty times as fast."""
    with contextlib.closing(Probe()) as probe:
        prepare(probe)
        costs = measure(probe, cases, 10, 10)
    assert {name: cost for name, cost in costs.items() if not fits_in_memory(name, cost)} == {}
    return costs


def one_of_each_kind(cases, costs):
    """Cases run the same code if the same thing grows, and one operation accepts them or they are refused for one reason."""

    def kind(case):
        outcome = costs[case.name].outcome
        if case.huge:
            return case.kind
        return case.kind, case.name.split()[0] if outcome == "accepted" else re.sub(r"\d+|'.*", "", outcome)[:80]

    return list({kind(case): case for case in random.Random(SEED).sample(cases, len(cases))}.values())


def check_growth(probe, cases):
    small = measure(probe, [case for case in cases if not case.same_item], 1, 1)
    small |= measure(probe, [case for case in cases if case.same_item], 1, 10)
    large = measure(probe, cases, 10, 10)
    faults = []
    for name, cost in large.items():
        growth = cost.instructions / small[name].instructions
        line = f"{name}: {growth:.1f} times, {cost.instructions:,} instructions, {cost.peak:,} bytes, {cost.outcome}"
        print(line)
        # Where a list grows in each entry of a map that grows too, the input is a hundred times as large.
        if growth > GROWTH_MAX * max(1, cost.size / small[name].size / 10) or not fits_in_memory(name, cost):
            faults.append(line)
    assert faults == []
    return large


@pytest.mark.timeout(4 * 3600)
def test_requests_cost_what_their_size_does(probe, long_run):
    samples = prepare(probe)
    cases = request_inflation.request_cases(probe.ask("shapes"), samples)
    if SELECTED:
        check_growth(probe, [case for case in cases if re.search(SELECTED, case.name)])
        return
    if long_run:
        cases = one_of_each_kind(cases, check_memory(cases))
    else:
        always = [case for case in cases if re.match(ALWAYS, case.name)]
        assert len(always) > 20
        cases = always + random.Random(SEED).sample([case for case in cases if not case.huge and case not in always], SAMPLE)
    costs = check_growth(probe, cases)
    # The requests must get past the validation, or they would test nothing else.
    assert sum(cost.outcome == "accepted" for cost in costs.values()) > len(costs) / 6


@pytest.mark.timeout(3600)
def test_policies_filters_and_templates_cost_what_their_size_does(probe, long_run):
    probe.call("CreateTable", request_samples.table_definition(TABLE))
    costs = check_growth(probe, document_cases(25_000 if long_run else 500))
    refused = [name for name, cost in costs.items() if not cost.outcome.startswith("accepted")]
    assert refused == ["template Sub of a list", "template Sub of a list parameter"]


def test_every_kind_of_comparison_in_a_policy_counts_as_work():
    with contextlib.closing(Probe()) as probe:
        for name, one in COSTLY_POLICIES.items():
            assert probe.measure(one).outcome == "refused: too much work", name


def test_every_list_and_map_has_a_limit():
    with contextlib.closing(Probe()) as probe:
        checked = set()
        for operation, shape in probe.ask("shapes").items():
            for path, site in request_inflation.sites(shape):
                is_item = site["type"] == "map" and site["element"]["type"] == "value" and path[-1] != "ExpressionAttributeValues"
                if site["type"] not in ("list", "map") or "max" in site or is_item or (site["name"], path[-1]) in checked:
                    continue
                checked.add((site["name"], path[-1]))
                steps = [(path, request_inflation.grow(site, 20_001))]
                cost = probe.measure(request_inflation.inflated(operation, shape, request_inflation.smallest(shape), steps, 10))
                assert f"{path[-1]} has 20001 entries" in cost.outcome, (operation, path)
        assert len(checked) > 20


@pytest.mark.parametrize("escaped", [False, True])
def test_legacy_parameters_are_charged_what_they_take(escaped):
    names = [f"a{number}" for number in range(20_000)]
    number = {"N": "1"}
    comparisons = {name: {"ComparisonOperator": "BETWEEN", "AttributeValueList": [number, number]} for name in names}
    key = {"Key": request_samples.KEY}
    requests = [
        ("GetItem", key, "AttributesToGet", names),
        ("UpdateItem", key, "AttributeUpdates", {name: {"Action": "ADD", "Value": number} for name in names}),
        ("UpdateItem", key, "AttributeUpdates", {name: {"Action": "DELETE"} for name in names}),
        ("DeleteItem", key, "Expected", {name: {"Exists": False} for name in names}),
        ("DeleteItem", key, "Expected", comparisons),
        ("Scan", {}, "ScanFilter", comparisons),
    ]
    with contextlib.closing(Probe()) as probe:
        probe.call("CreateTable", request_samples.table_definition(TABLE))
        for operation, body, member, value in requests:
            text = json.dumps(body | {"TableName": TABLE, member: value}, separators=(",", ":"))
            if escaped:
                text = text.replace(member, f"{member[:-1]}\\u{ord(member[-1]):04x}")
            cost = probe.measure(Input("request", text, operation))
            assert cost.outcome in ("accepted", "refused: The conditional request failed"), member
            assert cost.peak <= cost.charged + RESERVED_PER_BYTE * cost.size, member


def test_comparisons_of_a_requests_own_values_count_as_work(own_server):
    client = own_server().client()
    table = {"TableName": tables.create(client, sort_key="sk")}
    keys = [{"pk": {"S": "a"}, "sk": {"S": str(number)}} for number in range(3)]
    values = {"ExpressionAttributeValues": {f":{last}": {"L": [{"NULL": True}] * 10_000 + [{"S": last}]} for last in "vw"}}

    def comparing(times):
        return " AND ".join([f"NOT :v IN ({','.join([':w'] * 100)})"] * (times // 100))

    checks = [table | values | {"Key": key, "ConditionExpression": comparing(500)} for key in keys]
    with pytest.raises(client.exceptions.ClientError, match="would compare more than 128 MB"):
        client.update_item(**checks[0] | {"ConditionExpression": comparing(1000)})
    with pytest.raises(client.exceptions.TransactionCanceledException, match="None, ValidationError, ValidationError"):
        client.transact_write_items(TransactItems=[{"ConditionCheck": check} for check in checks])
    for check in checks:
        client.update_item(**check)
    pages = client.get_paginator("scan").paginate(FilterExpression=comparing(500), Select="COUNT", **table, **values)
    assert [page["Count"] for page in pages] == [2, 1]


def test_conditions_that_would_take_long_are_refused_and_such_pages_end_early(own_server):
    client = own_server().client()
    table = {"TableName": tables.create(client, sort_key="sk")}
    keys = [{"pk": {"S": "a"}, "sk": {"S": str(number)}} for number in range(3)]
    for key in keys:
        client.put_item(Item=key | {"t": {"S": "a" * 190_000 + "t"}, "u": {"S": "a" * 190_000 + "u"}}, **table)

    def comparing(times):
        return " AND ".join([f"NOT t IN ({','.join('u' * 100)})"] * (times // 100))

    checks = [table | {"Key": key, "ConditionExpression": comparing(300)} for key in keys]
    client.update_item(**checks[0])
    with pytest.raises(client.exceptions.ClientError, match="would compare more than 128 MB"):
        client.update_item(**checks[0] | {"ConditionExpression": comparing(400)})
    with pytest.raises(client.exceptions.TransactionCanceledException, match="None, ValidationError, ValidationError"):
        client.transact_write_items(TransactItems=[{"ConditionCheck": check} for check in checks])
    pages = client.get_paginator("scan").paginate(FilterExpression=comparing(400), Select="COUNT", **table)
    assert [page["Count"] for page in pages] == [1, 1, 1, 0]
