"""Each level of each protection in model/protections.h is refused where the data requires a higher one."""

import http.client
import pathlib
import re
import ssl

import pytest
from harness import raw_http
from harness.access import Access
from harness.owned import ended_after
from harness.secured_nodes import SecuredNodes, make_secrets
from harness.server import ServerDied
from harness.waiting import DEADLINE_S, wait_until

SOURCE = (pathlib.Path(__file__).parents[2] / "model/protections.h").read_text()
KINDS = [re.findall(r'"([^"]+)"', row) for row in re.findall(r"ProtectionKind\{Protection::.*", SOURCE)]
# The protection, its strongest level, and the settings of a weaker one.
WEAKER = [
    (name, levels[-1], {"tls-cert": None, "tls-key": None} if name == "tls" else {setting: level})
    for name, setting, *levels in KINDS
    for level in levels[:-1]
]


def list_tables(nodes, number):
    port, tls = nodes.places[number - 1].port, ssl.create_default_context(cafile=nodes.authority)
    if nodes.settings[number]["tls-cert"]:
        connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=DEADLINE_S, context=tls)
    else:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=DEADLINE_S)
    connection.request("POST", "/", "{}", raw_http.headers_for("ListTables"))
    response = connection.getresponse()
    return response.status, response.read().decode()


def test_a_node_with_less_serves_no_client(request, tmp_path):
    assert len(WEAKER) >= 7
    with ended_after(request) as made:
        made.append(nodes := SecuredNodes(tmp_path))
        nodes.start()
        # Encryption comes last. Only a new folder can lack it, and that retires the old one.
        for name, strongest, weaker in sorted(WEAKER, key=lambda case: case[0] == "encrypt-data"):
            nodes.terminate(3)
            nodes.configure(3)
            nodes.settings[3] |= weaker | ({"data-dir": tmp_path / "new"} if name == "encrypt-data" else {})
            nodes.launch(3)
            if name == "encrypt-data":
                assert nodes.processes[3].wait(DEADLINE_S) == 1 and "requires encrypt-data on" in nodes.log(3)
                continue
            # Without TLS it reaches no peer, and may never learn what is required.
            reason = "" if weaker == {"cluster-tls": "off"} else f"requires {name} {strongest}"
            wait_until(lambda: nodes.says(3), "the node has started")
            wait_until(lambda reason=reason: not reason or "auth=on" in nodes.says(3)["required"], "it knows what is required")
            status, text = list_tables(nodes, 3)
            assert status in (500, 503) and reason in text, weaker
            assert not nodes.ready(3) and "node 3" in nodes.problems(), weaker


def test_a_single_process_with_less_does_not_start(own_server, tmp_path):
    files = make_secrets(tmp_path / "secrets", "1")
    full = {"auth": "on", "audit": "all", "encrypt-data": "on", "tls-cert": files / "node.crt", "tls-key": files / "node.key"}
    full["master-key"] = files / "master.key"

    def serve(settings):
        """From a file, because a flag would give the protection up."""
        (tmp_path / "stator.toml").write_text("".join(f'{name} = "{value}"\n' for name, value in settings.items() if value))
        authority = settings["tls-cert"] and files / "authority.crt"
        server = own_server(data_dir=tmp_path / "data", args=["--config", tmp_path / "stator.toml"], ca=authority, watched=False)
        assert server.stop() == 0
        return server.log_path.read_text()

    serve(full)
    for name, strongest, weaker in WEAKER:
        if name == "encrypt-data":
            assert "stays encrypted" in serve(full | weaker)
        elif name != "cluster-tls":  # it has no link
            with pytest.raises(ServerDied, match=f"requires {name} {strongest}"):
                serve(full | weaker)


def test_a_missing_master_key_is_not_replaced_while_users_need_it(own_server, tmp_path):
    data, auth = tmp_path / "data", ["--auth", "on"]
    server = own_server(data_dir=data, args=auth, watched=False)
    key = Access(server).user("app", rights=True)
    server.stop()
    (data / "master.key").rename(tmp_path / "master.key")
    for args, refusal in (([], "requires auth on"), (auth, "master.key is missing")):
        with pytest.raises(ServerDied, match=refusal):
            own_server(data_dir=data, args=args, watched=False)
        assert not (data / "master.key").exists()
    (tmp_path / "master.key").rename(data / "master.key")
    assert Access(own_server(data_dir=data, args=auth, watched=False)).client(key).list_tables()["TableNames"] == []
