"""The console moves to another node when its own dies, but only to a node of its cluster, and without credentials."""

import hmac
import json
import subprocess
import urllib.request

import pytest
from harness import raw_http, tables
from harness.browser import console_tab
from harness.console_forms import dialog
from harness.server import BINARY
from harness.waiting import wait_until
from playwright.sync_api import expect

PROOF_PATH = "/console/member-proof"


@pytest.fixture
def console(browser):
    with console_tab(browser, ignore_https_errors=True) as tab:
        yield tab


def admin(cluster, node, host="127.0.0.1", scheme="http"):
    return f"{scheme}://{host}:{cluster.node(node)['admin_port']}"


def test_the_view_moves_once_no_input_would_be_lost(console, own_cluster):
    cluster = own_cluster()
    client = cluster.client(3)
    table = tables.create(client)
    tables.put_many(client, table, [{"pk": {"S": key}} for key in ("wanted", "other")])
    cluster.wait_until_whole()
    page, banners = console.page, console.page.locator("#banners")
    # The nodes advertise 127.0.0.1, but this browser knows the machine by another name.
    console.open(admin(cluster, 1, "localhost"), f"tables/{table}/partiql")
    page.get_by_label("Statement").fill("SELECT unfinished")
    cluster.kill(1)
    expect(banners).to_contain_text("The page stays here")
    page.evaluate("(view) => (location.hash = view)", f"#/tables/{table}?key.pk=wanted")
    expect(banners).to_contain_text("Node 1 stopped responding, so you are now on the console of another node.")
    assert page.url in [f"{admin(cluster, node, 'localhost')}/console#/tables/{table}?key.pk=wanted" for node in (2, 3)]
    expect(console.card("Items")).to_contain_text("1 item in")
    console.follow("Cluster")
    expect(page.locator(".tiles")).to_contain_text("2 of 3")
    expect(banners).to_be_empty()


def test_the_page_does_not_move_to_a_stranger_nor_from_under_a_dialog(console, own_cluster):
    cluster = own_cluster()
    cluster.wait_until_whole()
    page, asked = console.page, []

    def respond_as_a_stranger(route):
        asked.append(route.request.url)
        route.fulfill(body="ok", headers={"Access-Control-Allow-Origin": "*"})

    with urllib.request.urlopen(f"{admin(cluster, 1)}/cluster") as response:
        document = json.load(response)
    for node in document["nodes"]:
        if node["id"] != 1:  # as on other machines, which the page's Content-Security-Policy has to allow
            node["admin"] = admin(cluster, node["id"], "localhost")
    page.route(f"{admin(cluster, 1)}/cluster", lambda route: route.fulfill(json=document))
    page.route(f"**{PROOF_PATH}?*", respond_as_a_stranger)
    console.open(admin(cluster, 1), "tables")
    expect(page.locator(".heading")).to_contain_text(f"Endpoint {cluster.status()['endpoint']}")
    cluster.kill(1)
    # Playwright runs the handlers of routes only during its own calls, such as title().
    wait_until(lambda: page.title() and len(asked) > 2, "both nodes were asked, and one of them again")
    assert page.url == f"{admin(cluster, 1)}/console#/tables"

    console.press("Create table…")
    page.unroute(f"**{PROOF_PATH}?*")
    for _ in range(3):
        page.wait_for_event("requestfailed", lambda request: request.url.endswith("/console/server"))
    expect(page.locator("#banners")).to_contain_text("The page stays here")
    expect(dialog(console)).to_be_visible()
    console.press("Cancel")
    expect(page.locator("#banners")).to_contain_text("you are now on the console of another node")
    assert page.url.startswith("http://localhost:")

    # Other pages learn nothing from the one path that they may call.
    cluster_id = document["cluster_id"]

    def ask(key, path=PROOF_PATH):
        proof = hmac.new(key.encode(), b"admin client 7", "sha256").hexdigest()
        headers = {"Origin": "https://elsewhere.example"}
        response = raw_http.request(cluster.node(2)["admin_port"], "GET", f"{path}?nonce=7&proof={proof}", None, headers)
        return response.status, response.headers.get("access-control-allow-origin")

    assert ask(f"{cluster_id}/2") == (200, "*")
    assert ask(f"{cluster_id}/3") == ask("another cluster/2") == ask(f"{cluster_id}/2", "/instance") == (403, None)


def test_credentials_stay_behind_in_a_secured_cluster(console, own_cluster, tmp_path):
    cluster, token = own_cluster(start=False), tmp_path / "token"
    subprocess.run([BINARY, "cluster", "certs", "--out", tmp_path / "certs"], check=True)
    token.write_text("let-me-in\n")
    tls = ["--tls-cert", tmp_path / "certs/node.crt", "--tls-key", tmp_path / "certs/node.key"]
    cluster.start(*tls, "--admin-token-file", token, "--auth", "on", "--cors", "https://app.example")
    add_user = [BINARY, "user", "add", "owner", "--admin-rights", "--output", "json", "--data-dir", cluster.data_dir]
    key = json.loads(subprocess.check_output([*add_user, "--admin-token-file", token]))
    page, sent = console.page, []

    def enter_credentials():
        page.get_by_label("Admin token").fill("let-me-in")
        console.press("Open the console")
        expect(console.card("Backups")).to_contain_text("asks for a user's key")
        console.sign_in(key)
        expect(console.card("Backups")).to_contain_text("No backups")

    console.open(admin(cluster, 1, scheme="https"), "jobs")
    enter_credentials()
    page.on("request", lambda request: sent.append((request.url, str(request.headers))))
    cluster.kill(1)
    expect(page.get_by_role("main")).to_contain_text("The token was not passed on")
    assert page.url in [f"{admin(cluster, node, scheme='https')}/console#/jobs" for node in (2, 3)]
    own_ports = tuple(f"https://127.0.0.1:{cluster.node(1)[name]}/" for name in ("port", "admin_port"))
    elsewhere = str([request for request in sent if not request[0].startswith(own_ports)])
    assert PROOF_PATH in elsewhere
    for secret in ("let-me-in", key["AccessKeyId"], key["SecretAccessKey"]):
        assert secret not in elsewhere and secret not in str([url for url, _ in sent])
    assert page.evaluate("[window.name, sessionStorage.length, localStorage.length, document.cookie]") == ["", 0, 0, ""]
    enter_credentials()
