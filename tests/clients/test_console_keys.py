"""A click on a key in the console's list of items queries the table or the index that has this key."""

from harness import tables
from harness.waiting import wait_until
from playwright.sync_api import expect

# Each of these characters means something in an address or in markup.
HOSTILE = """USER#1?a=b&c=%41+ /<img src=x onerror="document.title='run'">\nü"""
DIGITS = "12345678901234567890123456789012345678"


def index(name, *keys):
    schema = [{"AttributeName": key, "KeyType": role} for key, role in zip(keys, ("HASH", "RANGE"), strict=False)]
    return {"IndexName": name, "KeySchema": schema, "Projection": {"ProjectionType": "ALL"}}


def test_a_click_on_a_key_queries_it(console, own_server):
    server = own_server()
    client = server.client()
    types = {"pk": "S", "sk": "S", "team": "B", "rank": "N"}
    client.create_table(
        TableName="app",
        BillingMode="PAY_PER_REQUEST",
        AttributeDefinitions=[{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()],
        KeySchema=index("", "pk", "sk")["KeySchema"],
        GlobalSecondaryIndexes=[index("inverted", "sk", "pk"), index("ranking", "team", "rank")],
    )
    team = {"team": {"B": b"\xfb\xff"}}
    rows = [
        (HOSTILE, "PROFILE", team | {"rank": {"N": DIGITS}}),
        (HOSTILE, "ORDER", {"a": {"S": "plain"}, "b": {"N": "1"}, "c": {"N": "1"}}),
        ("USER#2", "PROFILE", team | {"rank": {"N": "2"}}),
        ("USER#3", "PROFILE", {"rank": {"N": "3"}}),  # without a team, it is not in that index
    ]
    tables.put_many(client, "app", [{"pk": {"S": pk}, "sk": {"S": sk}} | rest for pk, sk, rest in rows])
    for name, count in (("inverted", 4), ("ranking", 2)):
        wait_until(lambda name=name, count=count: client.scan(TableName="app", IndexName=name)["Count"] == count, "the index is filled")
    console.open(f"http://127.0.0.1:{server.admin_port}", "tables/app")
    items = console.card("Items")

    def click(text, source, found):
        items.get_by_role("link").filter(has_text=text).first.click()
        expect(items.get_by_label("Read")).to_have_value(source)
        expect(items.get_by_role("status")).to_contain_text(f"{found} in")

    expect(items.get_by_role("status")).to_contain_text("4 items in")
    expect(items.get_by_role("rowheader")).to_have_count(3)  # the items are mixed, so they are grouped
    for text in ("plain", "3"):
        expect(items.get_by_text(text, exact=True)).to_be_visible()
        expect(items.get_by_role("link", name=text, exact=True)).to_have_count(0)
    click("<img", "", "2 items")
    assert console.page.locator("main img").count() == 0 and console.page.title() != "run"
    click("PROFILE", "inverted", "3 items")
    click("+/8=", "ranking", "2 items")
    click(DIGITS, "ranking", "1 item")
    field = items.get_by_label("Value of rank")
    expect(field).to_have_value(DIGITS)
    assert field.bounding_box()["width"] > items.get_by_label("Partition key team").bounding_box()["width"]
    console.page.go_back()
    expect(items.get_by_role("status")).to_contain_text("2 items in")
    click("USER#2", "", "1 item")
