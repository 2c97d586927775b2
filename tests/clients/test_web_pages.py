"""What a real browser lets the pages of other sites do with a server on its machine."""

import contextlib

import pytest
from harness import raw_http, tables
from harness.browser import NETWORK_NAME

STREAM = {"StreamEnabled": True, "StreamViewType": "NEW_IMAGE"}
CALL = """async ([endpoint, operation, table]) => {
    const headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": `DynamoDB_20120810.${operation}`};
    const response = await fetch(endpoint, {method: "POST", headers, body: JSON.stringify({TableName: table})}).catch(() => null);
    return response?.ok ?? false;
}"""
TAIL = """async ([endpoint, table]) => (await fetch(`${endpoint}/streams/${table}`).catch(() => null))?.ok ?? false"""


def what_a_page_can_do(browser, server, page_host, api_host):
    """The page is the health check of the server itself, so it has the same origin as the API if the hosts are equal."""
    table = tables.create(server.client(), StreamSpecification=STREAM)
    endpoint = f"http://{api_host}:{server.port}"
    with contextlib.closing(browser.new_page()) as page:
        page.goto(f"http://{page_host}:{server.port}/ping")
        can = {
            "tail": page.evaluate(TAIL, [endpoint, table]),
            "read": page.evaluate(CALL, [endpoint, "Scan", table]),
        }
        page.evaluate(CALL, [endpoint, "DeleteTable", table])
    can["delete"] = table not in server.client().list_tables()["TableNames"]
    return {action for action, is_allowed in can.items() if is_allowed}


@pytest.mark.parametrize(
    "api_host", ["127.0.0.1", NETWORK_NAME], ids=["directly", "by-rebinding"]
)
def test_a_page_of_another_site_can_do_nothing(browser, own_server, api_host):
    server = own_server()
    assert what_a_page_can_do(browser, server, NETWORK_NAME, api_host) == set()
    assert "--cors does not name its origin" in server.log_tail()


def test_a_local_page_can_do_everything(browser, own_server):
    assert what_a_page_can_do(browser, own_server(), "localhost", "127.0.0.1") == {
        "tail",
        "read",
        "delete",
    }


def test_cors_admits_other_sites(browser, own_server):
    assert what_a_page_can_do(
        browser, own_server(args=["--cors", "*"]), NETWORK_NAME, "127.0.0.1"
    ) == {"tail", "read", "delete"}


@pytest.mark.parametrize(
    "named", ["https://shop.example.com/", "HTTPS://Shop.Example.com:443"]
)
def test_cors_takes_an_origin_as_people_write_it(own_server, named):
    port = own_server(args=["--cors", named]).port
    origins = "https://shop.example.com", "https://shop.example.com:8443"
    assert [
        raw_http.call(port, "ListTables", {}, Origin=origin).status
        for origin in origins
    ] == [200, 400]
