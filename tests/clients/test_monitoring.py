"""What /metrics, /cluster and GET / say of requests, tables, certificates and a cluster that loses its nodes."""

import json
import math
import re
import runpy
import ssl
import subprocess
import urllib.error
import urllib.request

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.ports import free_ports
from harness.prometheus import series_of
from harness.server import BINARY, ROOT, Server
from harness.waiting import DEADLINE_S, wait_until


def admin(cluster, node, path):
    with urllib.request.urlopen(f"http://127.0.0.1:{cluster.node(node)['admin_port']}{path}", timeout=DEADLINE_S) as response:
        return response.read().decode()


def view(cluster, node):
    return json.loads(admin(cluster, node, "/cluster"))


def leader_with_view(cluster, nodes):
    """Returns the first partition's leader and the view that shows it, because another election may follow at any time."""
    for node in nodes:
        seen = view(cluster, node)
        if seen["tables"][0]["partitions"][0]["leader"] == node and seen["leaderless_partitions"] == 0:
            return node, seen
    return None


def root_status(cluster, node):
    try:
        return urllib.request.urlopen(cluster.endpoint(node), timeout=DEADLINE_S).status
    except urllib.error.HTTPError as error:
        return error.code


def test_requests_and_errors_are_counted_by_table(server):
    client = server.client()
    with tables.temporary(client) as first, tables.temporary(client) as second:
        errors = f'stator_table_errors_total{{class="user",operation="PutItem",table="{first}"}}'
        assert server.metric(errors) == 0
        item = {"pk": {"S": "a"}}
        client.put_item(TableName=first, Item=item)
        for table, wrong in [(first, {"no": {"S": "key"}}), ("no-such-table", item)]:
            with pytest.raises(ClientError):
                client.put_item(TableName=table, Item=wrong)
        puts = [{"PutRequest": {"Item": {"pk": {"S": key}}}} for key in "bc"]
        client.batch_write_item(RequestItems={first: puts, second: puts})
        client.batch_execute_statement(Statements=[{"Statement": f"SELECT * FROM \"{second}\" WHERE pk = 'b'"}])
        series = series_of(server.metrics())
        assert series[errors] == 1
        for operation, table, count in [("PutItem", first, 2), ("BatchWriteItem", first, 1), ("BatchWriteItem", second, 1),
                                        ("BatchExecuteStatement", second, 1), ("GetItem", first, 0)]:
            assert series[f'stator_table_requests_total{{operation="{operation}",table="{table}"}}'] == count
        assert series[f'stator_table_items{{table="{first}"}}'] == 3
        assert series[f'stator_table_size_bytes{{table="{first}"}}'] == 9
        assert series["stator_ready"] == series["stator_cluster_has_majority"] == series["stator_cluster_nodes"] == 1
        assert "no-such-table" not in server.metrics()
    assert f'stator_table_requests_total{{operation="PutItem",table="{first}"}}' not in server.metrics()


def test_the_reference_has_all_that_a_node_exports(cluster):
    declared = runpy.run_path(str(ROOT / "monitoring/reference.py"))["declared_metrics"]()
    exposition = admin(cluster, 1, "/metrics")
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", exposition, re.MULTILINE):
        assert name in declared, f"declare {name} as monitoring/families.h says"
        labels = re.search(rf"^{name}(?:_count)?(\{{.*\}})? ", exposition, re.MULTILINE)[1] or ""
        assert (kind, tuple(sorted(re.findall(r'(\w+)="', labels)))) == (declared[name].type, declared[name].labels), name


def test_a_cluster_that_loses_nodes_says_so(own_cluster):
    cluster = own_cluster()
    table = tables.create(cluster.client())
    wait_until(lambda: all(view(cluster, node)["fully_replicated"] for node in (1, 2, 3)), "all is replicated")
    partitions = len(view(cluster, 1)["tables"][0]["partitions"])
    dead = cluster.leader_of(table)
    first, second = {1, 2, 3} - {dead}

    cluster.kill(dead)
    wait_until(lambda: view(cluster, first)["tables"][0]["partitions"][0]["leader"] in (first, second), "there is a new leader")
    leader, seen = wait_until(lambda: leader_with_view(cluster, (first, second)), "all partitions have a leader")
    assert (seen["has_majority"], seen["fully_replicated"], seen["nodes_expected"], seen["nodes_connected"]) == (True, False, 3, 2)
    assert seen["under_replicated_partitions"] == partitions
    assert seen["tables"][0]["partitions"][0]["lag_known"] is False
    series = series_of(admin(cluster, leader, "/metrics"))
    assert series[f'stator_peer_connected{{peer="{dead}"}}'] == 0
    lag = series[f'stator_replication_lag_entries{{node="{dead}",peer="{dead}"}}']
    assert math.isnan(lag) or lag > 0
    assert series["stator_leader_changes_total"] >= 1
    assert root_status(cluster, first) == 200

    cluster.kill(second)
    wait_until(lambda: view(cluster, first)["leaderless_partitions"] == partitions, "no partition has a leader")
    seen = view(cluster, first)
    assert not (seen["has_majority"] or seen["ready"] or seen["fully_replicated"])
    assert root_status(cluster, first) == 503
    wait_until(lambda: series_of(admin(cluster, first, "/metrics"))["stator_replication_lag_seconds"] > 0, "the followers lag")

    cluster.restart(dead, second)
    wait_until(lambda: view(cluster, first)["fully_replicated"], "all is replicated again")
    assert root_status(cluster, first) == 200


def test_the_expiry_of_the_certificates_between_regions_shows(own_server, tmp_path):
    subprocess.run([BINARY, "cluster", "certs", "--out", tmp_path, "--days", "5"], check=True, capture_output=True)
    server = own_server(args=["--region", "us-east-1", "--region-addr", f"127.0.0.1:{free_ports(1)[0]}", "--region-certs", tmp_path])
    with urllib.request.urlopen(f"http://127.0.0.1:{server.admin_port}/metrics", timeout=DEADLINE_S) as answer:
        series = series_of(answer.read().decode())
    for use, file in (("region", "node.crt"), ("region_authority", "authority.crt")):
        end = subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", tmp_path / file], text=True)
        expires = ssl.cert_time_to_seconds(end.strip().removeprefix("notAfter="))
        assert series[f'stator_certificate_expiry_timestamp_seconds{{use="{use}"}}'] == pytest.approx(expires, abs=60)


def test_the_expiry_of_a_renewed_certificate_shows(tmp_path):
    def certify(days):
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", str(days),
             "-subj", "/CN=stator", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out", "crt"],
            cwd=tmp_path, check=True, capture_output=True,
        )
        end = subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", tmp_path / "crt"], text=True)
        return ssl.cert_time_to_seconds(end.strip().removeprefix("notAfter="))

    def shown():
        try:
            url = f"https://127.0.0.1:{server.admin_port}/metrics"
            with urllib.request.urlopen(url, timeout=DEADLINE_S, context=server.tls()) as answer:
                return series_of(answer.read().decode())['stator_certificate_expiry_timestamp_seconds{use="api"}']
        except urllib.error.URLError:  # it still shows the old certificate
            return 0

    expires = certify(3)
    server = Server(args=["--tls-cert", str(tmp_path / "crt"), "--tls-key", str(tmp_path / "key")], ca=tmp_path / "crt")
    try:
        server.start()
        assert shown() == pytest.approx(expires, abs=60)
        expires = certify(90)
        wait_until(lambda: shown() == pytest.approx(expires, abs=60), "the new date shows")
    finally:
        server.end()
