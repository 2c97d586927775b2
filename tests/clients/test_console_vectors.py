"""Vector indexes, searches for similar items and bulk puts in the console."""

import json

import pytest
from harness import tables
from harness.console_forms import dialog, enter, open_item, press, row, submit
from harness.owned import ended_after
from harness.server import Server
from harness.vector_tables import nearest, point, settled, vector_index
from harness.waiting import wait_until
from playwright.sync_api import expect


@pytest.fixture(scope="module")
def buckets(tmp_path_factory):
    return tmp_path_factory.mktemp("buckets")


@pytest.fixture(scope="module")
def server(browser, request, buckets):
    """Within the browser's network."""
    with ended_after(request) as started:
        started.append(one := Server(args=["--s3-endpoint", buckets.as_uri()]))
        one.start()
        yield one


def show(console, server, view):
    console.open(f"http://127.0.0.1:{server.admin_port}", view)


@pytest.mark.parametrize("schema", [{}, {"shop": "HASH", "kind": "INLINE_FILTER"}], ids=["plain", "with a schema"])
def test_a_vector_index_is_created_shown_and_deleted(console, server, client, table, schema):
    show(console, server, f"tables/{table}/schema")
    console.press("Create vector index…")
    if schema:
        console.press("Add filter attribute")
        enter(dialog(console), {"Partition key": "shop", "Filter attribute": "kind"})
    submit(console, {"Index name": "near", "Vector attribute": "v", "Dimensions": "5000", "Distance": "Euclidean"}, refusal="4096")
    submit(console, {"Dimensions": "2"})
    (created,) = settled(client, table)["VectorIndexes"]
    assert created == created | vector_index(**schema)
    listed = row(console, "Indexes", "near")
    for text in ["Vector", "v 2 dimensions, euclidean", *(["shop S, partition key", "kind S, filter"] if schema else [])]:
        expect(listed).to_contain_text(text)

    # It cannot be queried or scanned, and has no hot keys.
    for tab, text in [("Items", "No items"), ("Hot keys", "Contributor Insights are off")]:
        console.follow(tab)
        expect(console.card(tab)).to_contain_text(text)
        expect(console.page.locator("option", has_text="Index near")).to_have_count(0)

    console.follow("Settings")
    press(listed, "Delete…")
    submit(console, confirm="near")
    expect(console.card("Indexes")).to_contain_text("No secondary indexes")


def test_similar_items_are_found_filtered_and_opened(console, server, client):
    indexes = [vector_index(shop="HASH", kind="INLINE_FILTER"), vector_index("overall", projection="KEYS_ONLY")]
    table = tables.create(client, attributes=["shop", "kind"], VectorIndexes=indexes)
    for item in [
        point("apple", 1, 1, shop="north", kind="fruit"),
        point("plum", 2, 1, shop="south", kind="fruit"),
        point("leek", 3, 1, shop="north", kind="vegetable"),
        point("pear", 4, 5, shop="north", kind="fruit"),
    ]:
        client.put_item(TableName=table, Item=item)
    wait_until(lambda: len(nearest(client, table, shop="north") + nearest(client, table, "overall")) == 7, "the indexes are current")
    show(console, server, f"tables/{table}")
    press(row(console, "Items", "apple"), "Open")
    console.press("Find similar…")
    found = dialog(console).locator("tbody tr")
    scores, keys = (found.locator(f"td:nth-child({column})") for column in (2, 3))
    expect(keys).to_have_text(["apple", "leek", "pear"])
    expect(scores).to_have_text(["0.0000", "2.0000", "5.0000"])
    expect(dialog(console).get_by_label("Same shop")).to_be_disabled()
    dialog(console).get_by_label("Same kind").check()
    expect(keys).to_have_text(["apple", "pear"])
    enter(dialog(console), {"Vector index": "overall"})
    expect(keys).to_have_text(["apple", "plum", "leek", "pear"])

    # A result has no vector, so the next search has to read the whole item.
    press(found.last, "Open")
    console.press("Find similar…")
    expect(keys).to_have_text(["pear", "leek", "apple"])


def test_an_item_without_a_vector_says_so(console, server, client):
    table = tables.create(client, VectorIndexes=[vector_index()])
    client.put_item(TableName=table, Item={"pk": {"S": "a"}})
    show(console, server, f"tables/{table}")
    open_item(console, "Find similar…")
    expect(dialog(console).get_by_role("alert")).to_contain_text("This item has no attribute v")


def test_bulk_puts_are_listed_with_their_outcomes(console, server, client, table, buckets):
    (buckets / "files/in").mkdir(parents=True)
    items = [{"pk": {"S": "a"}}, {"pk": {"S": "b"}}, {"other": {"S": "no key"}}]
    (buckets / "files/in/items.json").write_text("".join(json.dumps({"Item": item}) + "\n" for item in items))
    for bucket in ("files", "missing"):
        client.start_bulk_put_items(
            TableName=table,
            InputS3Configuration={"S3Bucket": bucket, "S3KeyPrefix": "in/", "InputFormat": "DYNAMODB_JSON"},
            OutputS3Configuration={"S3Bucket": "files", "S3KeyPrefix": "out/", "OutputType": ["ERROR"]},
        )
        wait_until(lambda: all("EndTime" in one for one in client.list_bulk_operations()["BulkOperationsSummaryList"]), "it has ended")
    show(console, server, "jobs")
    expect(row(console, "Bulk puts", "Failed")).to_contain_text("S3NoSuchBucket")
    completed = row(console, "Bulk puts", "Completed with errors")
    expect(completed.get_by_role("link")).to_have_text(table)
    expect(completed.locator("td:nth-child(n+5)")).to_have_text(["3", "1", "none"])
