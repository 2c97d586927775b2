"""The web console in a browser: each view, statements, a failover, hostile text, limited users, and large amounts."""

import json
import re
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import raw_http, tables
from harness.access import Access, allow, table_arn
from harness.browser import NETWORK_NAME, console_tab
from harness.owned import ended_after
from harness.regions import EAST, WEST, Region, pair
from harness.server import BINARY
from harness.waiting import wait_until
from playwright.sync_api import expect

STREAM = {"StreamSpecification": {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}}
MARKUP = """<img src=x onerror="document.title='run'"><script>document.title='run'</script>&amp;"""
DIGITS = "12345678901234567890123456789012345678"


@pytest.fixture
def server(own_server):
    """The run's shared one is outside of the browser's network."""
    return own_server()


@pytest.fixture
def console(browser):
    with console_tab(browser, ignore_https_errors=True) as tab:
        yield tab


def admin(server, host="127.0.0.1"):
    return f"http://{host}:{server.admin_port}"


def test_a_new_server_says_what_to_do_in_each_view(console, own_server):
    server = own_server()
    assert f"{admin(server)}/console\n" in server.log_tail()
    console.page.goto(f"{admin(server)}/console/")
    expect(console.page.locator("#health")).to_have_text("Healthy")
    console.follow("Cluster")
    expect(console.card("Partitions")).to_contain_text("No tables yet")
    for view, texts in {
        "Tables": ["No tables yet"],
        "Streams": ["No table has a stream", "No consumer groups or triggers"],
        "Backups and jobs": ["No backups", "No exports or imports"],
    }.items():
        console.page.get_by_role("link", name=view).press("Enter")
        for text in texts:
            expect(console.page.get_by_role("main")).to_contain_text(text)
        expect(console.page.locator(".loading, .failure")).to_have_count(0)
    console.press("Dark theme")
    expect(console.page.locator("body")).to_have_css("background-color", "rgb(13, 18, 28)")
    server.stop()
    expect(console.page.locator("#banners")).to_contain_text("What you see is not current")


def test_a_request_shows_its_index_and_its_items(console, own_server):
    server = own_server(args=["--log-requests", "all"])
    table = tables.create(server.client())
    tables.put_many(server.client(), table, [{"pk": {"S": key}} for key in "abc"])
    raw_http.call(server.port, "Scan", {"TableName": table, "FilterExpression": "attribute_exists(n)"})
    raw_http.call(server.port, "Scan", {"TableName": table, "IndexName": "by-shop"})
    console.open(f"http://127.0.0.1:{server.admin_port}", f"requests/{table}")
    expect(console.card("Slow and failed requests")).to_contain_text(re.compile("index by-shop.*3 read, 0 returned"))


def test_failed_requests_of_all_nodes_are_listed(console, own_cluster):
    cluster = own_cluster(args=["--dev"])
    address = f"http://127.0.0.1:{cluster.node(1)['admin_port']}"
    ids = [raw_http.call(port, "Scan", {"TableName": f"absent-{port}", "FilterExpression": "a <b"}).headers["x-amzn-requestid"] for port in cluster.ports()]
    console.open(address, "requests")
    card = console.card("Slow and failed requests")
    for number, request_id in enumerate(ids, 1):
        row = card.get_by_role("row").filter(has_text=request_id)
        expect(row).to_contain_text(re.compile(f"Node {number}.*Scan absent.*ResourceNotFoundException.*not found.*FilterExpression: a <b.* ms"))
    console.open(address, f"requests/absent-{cluster.ports()[1]}")
    expect(card).not_to_contain_text(ids[0])
    expect(card).to_contain_text(ids[1])
    raw_http.request(cluster.node(2)["admin_port"], "POST", "/faults", b'{"kind":"throttle","operation":"PutItem"}', {})
    expect(console.page.locator("#banners")).to_contain_text("1 fault is being injected")  # although on another node


def test_items_are_queried_paged_and_edited(console, server):
    client = server.client()
    with tables.temporary(client, sort_key="sk", sort_type="N") as table:
        tables.put_many(client, table, [{"pk": {"S": "it's"}, "sk": {"N": str(n)}, "v": {"S": "old"}} for n in range(60)])
        console.open(admin(server), f"tables/{table}")
        items = console.card("Items")
        expect(items).to_contain_text("50 items on page 1")
        console.press("Next")
        expect(items).to_contain_text("10 items on page 2")
        items.get_by_label("Partition key pk").fill("it's")
        items.get_by_label("Sort key sk").select_option(">")
        items.get_by_label("Value of sk").fill("58")
        console.press("Run")
        expect(items).to_contain_text("1 item in")

        console.press("Open")
        console.press("Edit…")
        editor = console.page.get_by_label("Item as JSON")
        editor.fill(editor.input_value().replace('"old"', DIGITS))
        console.press("Save")
        expect(items.get_by_role("cell", name=DIGITS, exact=True)).to_be_visible()
        assert client.get_item(TableName=table, Key={"pk": {"S": "it's"}, "sk": {"N": "59"}})["Item"]["v"] == {"N": DIGITS}
        console.follow("PartiQL")
        console.run(f'SELECT * FROM "{table}"')
        console.press("Next")
        expect(console.card("PartiQL")).to_contain_text("10 items on page 2")
        console.run("SELEKT")
        expect(console.page.get_by_role("alert")).to_contain_text("ValidationException")


def test_an_item_whose_key_cannot_be_typed_is_deleted(console, server):
    client = server.client()
    with tables.temporary(client, partition_type="B", sort_key=True) as table:
        client.put_item(TableName=table, Item={"pk": {"B": b"\x00\xff"}, "sk": {"S": "a\r\nb"}})
        console.open(admin(server), f"tables/{table}")
        for button in ("Open", "Delete…"):
            console.press(button)
        console.press("Delete")
        expect(console.card("Items")).to_contain_text("No items")
        assert tables.scan_all(client, table) == []


def test_markup_stays_text(console, server):
    client = server.client()
    with tables.temporary(client, **STREAM) as table:
        client.update_contributor_insights(TableName=table, ContributorInsightsAction="ENABLE")
        console.open(admin(server), f"streams/{table}")
        expect(console.card("Records")).to_contain_text("Waiting for changes")
        item = {"pk": {"S": MARKUP}, MARKUP: {"M": {MARKUP: {"SS": [MARKUP]}}}, "__proto__": {"S": "inherited"}, "n": {"N": "1"}}
        client.put_item(TableName=table, Item=item)
        client.put_item(TableName=table, Item=item | {"n": {"N": DIGITS}})
        modified = console.card("Records").get_by_role("row").filter(has_text="MODIFY")
        expect(modified.locator("del")).to_have_text(["1"])
        expect(modified.locator("ins")).to_have_text([DIGITS])
        expect(console.card("Shards")).to_contain_text("open")

        def is_text(element):
            expect(element).to_contain_text(MARKUP)
            assert console.page.locator(":is(main, dialog) :is(img, script)").count() == 0

        is_text(modified)
        console.open(admin(server), f"tables/{table}/keys")
        is_text(console.card("Most used partition keys"))
        console.follow("Items")
        is_text(console.card("Items").get_by_role("columnheader").filter(has_text="<img"))
        expect(console.card("Items")).to_contain_text("inherited")
        console.press("Open")
        expect(console.page.get_by_role("dialog")).to_contain_text("<script>document.title='run'</script>")
        is_text(console.card("Items"))
        assert console.page.title() != "run"


def test_a_killed_leader_is_seen_to_be_replaced(console, own_cluster):
    cluster = own_cluster()
    table = tables.create(cluster.client())
    cluster.wait_until_whole()
    leader = cluster.leader_of(table)
    survivor, other = (number for number in (1, 2, 3) if number != leader)
    for number in (survivor, other):  # Otherwise the balancer could move the leadership to one of them before the kill.
        cluster.run("drain", number)
    client, address = cluster.client(other), f"http://127.0.0.1:{cluster.node(survivor)['admin_port']}"
    console.open(address)
    row = console.card("Partitions").get_by_role("row").filter(has_text=table)
    expect(row).to_contain_text(f"Node {leader}")
    expect(row).to_contain_text("0 entries")  # the leader was asked
    expect(console.card("Recent events")).to_contain_text("started recording")
    samples = f"{address}/console/history?since={int(time.time() * 1000)}"

    def shows_requests():
        # The rate covers only six seconds, so a page that polls slowly can miss a single burst.
        for n in range(20):
            client.put_item(TableName=table, Item={"pk": {"S": str(n)}})
        return re.search(r"Requests[1-9][\d.]*/s", console.page.get_by_role("article", name=f"Node {other}").text_content())

    wait_until(shows_requests, "the node's requests are shown", interval=2)

    # Events are differences between samples.
    wait_until(lambda: console.page.request.get(samples).json()["samples"], "a sample has the leader")
    cluster.kill(leader)
    expect(console.page.get_by_role("list", name="Problems")).to_contain_text(f"Node {leader} is unreachable")
    expect(row).to_contain_text(re.compile(f"Replica missingNode [{survivor}{other}]"))
    expect(console.card("Recent events")).to_contain_text(re.compile(f"took over 1 partition from node {leader}"))
    cluster.kill(other)
    expect(console.page.get_by_role("list", name="Problems")).to_contain_text("Bring the missing nodes back")
    console.follow("Tables")
    expect(console.page.get_by_role("row").filter(has_text=table)).to_contain_text("Unavailable")
    cluster.restart(leader, other)
    for number in (survivor, other):
        cluster.run("undrain", number)
    expect(console.page.locator("#health")).to_have_text("Healthy")


def test_the_verdict_waits_for_the_other_nodes(console, own_cluster):
    cluster = own_cluster()
    held = []
    console.page.route("**/console/peer/problems*", lambda route: held.append(route))
    console.open(f"http://127.0.0.1:{cluster.node(1)['admin_port']}")
    expect(console.page.locator("#health")).to_have_text("Checking")
    expect(console.page.locator(".tiles")).to_contain_text("without errors")
    console.page.unroute_all()
    console.page.reload()
    expect(console.page.locator("#health")).to_have_text("Healthy")


def test_backups_jobs_and_a_failing_trigger_are_shown(console, own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data")
    client = server.client()
    table = tables.create(client, **STREAM)
    client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    client.create_backup(TableName=table, BackupName="nightly")
    client.import_table(
        S3BucketSource={"S3Bucket": "absent"},
        InputFormat="CSV",
        TableCreationParameters={
            "TableName": "imported",
            "BillingMode": "PAY_PER_REQUEST",
            "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}],
            "AttributeDefinitions": [{"AttributeName": "k", "AttributeType": "S"}],
        },
    )
    trigger = {"TriggerName": "hook", "TableName": table, "Webhook": f"{admin(server)}/takes-no-events"}
    headers = raw_http.headers_for("") | {"X-Amz-Target": "Stator_20261224.CreateTrigger"}
    assert raw_http.request(server.port, "POST", "/", json.dumps(trigger).encode(), headers).status == 200
    client.put_item(TableName=table, Item={"pk": {"S": "a"}})

    console.open(admin(server), "jobs")
    expect(console.card("Backups").get_by_role("row").filter(has_text="nightly")).to_contain_text("Available")
    expect(console.card("Restorable times").get_by_role("row").filter(has_text=table)).to_contain_text(re.compile(r"On\d{4}-"))
    expect(console.card("Exports and imports")).to_contain_text("S3NoSuchBucket")
    console.page.get_by_label("Show idle jobs").check()
    expect(console.card("Jobs")).to_contain_text("Node 1")
    console.follow("Streams")
    expect(console.card("Groups and triggers").get_by_role("row").filter(has_text="hook")).to_contain_text("405")
    console.press("Details")
    expect(console.page.get_by_role("dialog")).to_contain_text(f"stator trigger delete hook --endpoint-url {server.endpoint}")
    console.press("Close")

    expect(console.page.locator("#health")).to_have_text("1 problem")
    console.follow("Cluster")
    problems = console.page.get_by_role("list", name="Problems")
    expect(problems).to_contain_text(f"Trigger hook of table {table} is failing")
    expect(problems).to_contain_text(f"stator stream groups --endpoint-url {server.endpoint}")
    console.page.goto(problems.get_by_role("link", name="Runbook").evaluate("link => link.href"))
    expect(console.page.locator("section:target")).to_contain_text("Kinesis destination cannot deliver")
    expect(console.page.locator("section:target")).to_be_in_viewport()
    expect(console.page.locator("#runbook")).not_to_contain_text(re.compile(r"\*\*|\|---|```|\]\("))  # all Markdown is rendered


def test_a_limited_user_is_refused_a_table_and_the_token_opens_none(console, own_server, tmp_path):
    token = tmp_path / "token"
    token.write_text("let-me-in\n")
    server = own_server(data_dir=tmp_path / "data", args=["--auth", "on"])
    access = Access(server)
    owner = access.client(access.user("owner", rights=True))
    for table in ("public", "secret"):
        tables.create(owner, name=table, **STREAM)
        owner.put_item(TableName=table, Item={"pk": {"S": f"{table} item"}})
    reader = access.user("reader", [allow("dynamodb:*", [table_arn("public"), table_arn("public/*")])])
    server.stop()
    server.args += ["--admin-token-file", token]
    server.start()

    sent = []
    console.page.on("request", lambda request: sent.append((request.url, str(request.headers))))
    console.open(admin(server, NETWORK_NAME), "tables/public")
    assert console.page.evaluate("crypto.subtle") is None
    for attempt in ("wrong", "let-me-in"):
        console.page.get_by_label("Admin token").fill(attempt)
        console.press("Open the console")
        expect(console.page.get_by_role("main")).to_contain_text("not the server's token" if attempt == "wrong" else "a user's key")
    console.sign_in(reader | {"SecretAccessKey": "wrong"})
    expect(console.page.get_by_role("dialog")).to_contain_text("InvalidSignatureException")
    console.page.keyboard.press("Escape")
    console.sign_in(reader)
    expect(console.card("Items")).to_contain_text("public item")

    console.open(admin(server, NETWORK_NAME), "streams/public")
    console.page.get_by_label("Start").select_option("From 5 minutes ago")
    expect(console.card("Records")).to_contain_text("public item")
    for view, card in (("streams/secret", "Records"), ("tables/secret", "Items"), ("tables/secret/partiql", "PartiQL")):
        console.open(admin(server, NETWORK_NAME), view)
        if card == "PartiQL":
            console.run("SELECT * FROM secret WHERE pk <> 'größer'")
        expect(console.card(card)).to_contain_text("AccessDeniedException")
    assert not [url for url, headers in sent if reader["SecretAccessKey"] in headers]
    assert not [url for url, headers in sent if "let-me-in" in headers and f":{server.admin_port}/" not in url]


def test_the_console_works_over_https_with_a_token_and_other_origins_named(console, own_cluster, tmp_path):
    cluster = own_cluster(start=False)
    subprocess.run([BINARY, "cluster", "certs", "--out", tmp_path / "certs"], check=True)
    (tmp_path / "token").write_text("let-me-in\n")
    cluster.start(
        "--tls-cert",
        tmp_path / "certs/node.crt",
        "--tls-key",
        tmp_path / "certs/node.key",
        "--admin-token-file",
        tmp_path / "token",
        "--cors",
        "https://app.example",
    )
    console.open(f"https://127.0.0.1:{cluster.node(1)['admin_port']}")
    console.page.get_by_label("Admin token").fill("let-me-in")
    console.press("Open the console")
    expect(console.page.get_by_role("article", name="Node 3")).to_contain_text(re.compile(r"Memory[\d.]+ MiB"))
    console.follow("Streams")
    expect(console.card("Tables with a stream")).to_contain_text("No table has a stream")


def test_injected_faults_are_announced(console, own_server):
    server = own_server(args=["--dev"])
    console.open(admin(server))
    subprocess.run([BINARY, "fault", "add", "throttle", "--operation", "PutItem", "--admin", admin(server)], check=True)
    expect(console.page.locator("#banners")).to_contain_text(re.compile("1 fault is being injected.*PutItem"))
    subprocess.run([BINARY, "fault", "clear", "--admin", admin(server)], check=True)
    expect(console.page.locator("#banners")).to_be_empty()


def test_other_regions_are_shown_and_missed(console, request):
    with ended_after(request) as regions:
        regions += [Region(EAST), Region(WEST)]
        east, west = regions
        for region in regions:
            region.start()
        pair(east, west)
        table = tables.create(west.client())
        console.open(admin(west), f"tables/{table}")
        expect(console.card("Items")).to_contain_text("No items")  # signed for this region
        console.follow("Cluster")
        expect(console.card("Nodes")).to_contain_text(WEST)
        expect(console.card("Other regions")).to_contain_text(f"{EAST}Connected")
        east.stop()
        expect(console.page.get_by_role("list", name="Problems")).to_contain_text(f"Region {EAST} is unreachable")


def test_behind_a_forwarded_port_the_api_is_not_guessed(console, server):
    def as_if_forwarded(route):
        route.fulfill(json=route.fetch().json() | {"admin_port": 1, "api_port": 1})

    console.page.route("**/console/server", as_if_forwarded)
    with tables.temporary(server.client()) as table:
        console.open(admin(server), f"tables/{table}")
        console.press("Set its port")
        console.page.get_by_label("Port", exact=True).fill(str(server.port))
        console.press("Use this port")
        expect(console.card("Items")).to_contain_text("No items")


def test_foreign_pages_get_nothing_from_the_consoles_routes(server):
    def status(path, **headers):
        return raw_http.request(server.admin_port, "GET", path, None, headers).status

    name = f"elsewhere.example:{server.admin_port}"
    rebound = {"Host": name, "User-Agent": "Mozilla/5.0"}
    for path in (
        "server",
        "events",
        "history",
        "samples",
        "regions",
        "endpoint",
        "statement",
        "peer/cluster",
        "peer/jobs",
        "peer/faults",
        "peer/insights",
        "peer/requests",
        "peer/console/history",
        "peer/console/samples",
    ):
        assert status(f"/console/{path}", Origin="https://elsewhere.example") == 403
        assert status(f"/console/{path}", **rebound) == status(f"/console/{path}", Origin=f"http://{name}", **rebound) == 403
    assert status("/console/main.js", Origin="https://elsewhere.example") == 403
    assert status("/console/peer/cluster?node=7") == 502
    assert status("/console/peer/access?node=1") == status("/console/../metrics") == 404
    with urllib.request.urlopen(f"{admin(server)}/console") as page:
        policy = page.headers["Content-Security-Policy"]
    assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy


def test_a_thousand_tables_and_a_busy_stream_take_bounded_memory(console, own_server):
    server = own_server()
    client = server.client()
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: tables.create(client, name=f"table-{n:04}"), range(999)))
    tables.create(client, name="busy", **STREAM)
    console.open(admin(server), "cluster")
    expect(console.card("Partitions")).to_contain_text("1–15 of 1,000")
    console.follow("Tables")
    console.page.get_by_label("Filter tables").fill("0987")
    expect(console.card("All tables").get_by_role("row").filter(has_text="table-0987")).to_contain_text("On demand")

    console.open(admin(server), "streams/busy")
    expect(console.card("Records")).to_contain_text("Waiting for changes")

    def write(first, last):
        """As fast as the server takes them, which is far above 1,000 a second."""
        for start in range(first, last, 25):
            puts = [{"PutRequest": {"Item": {"pk": {"S": str(n)}, "v": {"S": "x" * 1_000}}}} for n in range(start, start + 25)]
            assert raw_http.call(server.port, "BatchWriteItem", {"RequestItems": {"busy": puts}}).status == 200
        expect(console.card("Records")).to_contain_text(f"{last:,} records")
        return console.memory()

    heap, nodes = write(0, 1_000)
    later_heap, later_nodes = write(1_000, 11_000)
    assert later_heap < heap + 3_000_000, "the records had 10 MB"
    assert later_nodes < nodes + 2_000
    console.press("Open")
    expect(console.page.get_by_role("dialog")).to_contain_text("x" * 1_000)
