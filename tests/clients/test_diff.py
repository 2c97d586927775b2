"""`stator diff` prints exactly the items that differ from a model, has the exit codes of diff(1), and leaves no table behind."""

import json
import random
import subprocess
import time

import pytest
from harness import tables
from harness.access import Access, allow, table_arn
from harness.archive_site import TABLE, Site
from harness.owned import ended_after
from harness.secured_nodes import SecuredNodes
from harness.seeds import chosen_seed
from harness.server import BINARY
from harness.service_proxy import Refusal, ServiceProxy, in_turn, refusing
from harness.table_copy import changing, contents, numbered
from harness.waiting import DEADLINE_S, wait_until

VALUES = [{"N": "1"}, {"S": "1"}, {"S": "\x1b[2J\n"}, {"NULL": True}, {"L": []}, {"SS": ["a", "b"]}, {"M": {"a": {"BOOL": True}}}]
ANY_KEY = {"AccessKeyId": "any", "SecretAccessKey": "any"}


def start_diff(*words, key=ANY_KEY, **variables):
    environment = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]} | variables
    return subprocess.Popen([BINARY, "diff", *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment)


def finish(process, code):
    with process:
        try:
            output, errors = process.communicate(timeout=DEADLINE_S)
        finally:
            process.kill()
    assert process.returncode == code, output + errors
    return output, errors


def diff(*words, code, **options):
    return finish(start_diff(*words, **options), code)


def printed(output):
    lines = [json.loads(line) for line in output.splitlines()]
    found = {line.pop("key")["pk"]["S"]: line for line in lines}
    assert len(found) == len(lines), "a key is printed twice"
    return found


def expected(before, after):
    found = {}
    for key in before.keys() | after.keys():
        old, new = before.get(key, {}), after.get(key, {})
        if old != new:
            names = sorted(name for name in (old.keys() | new.keys()) - {"pk"} if old.get(name) != new.get(name))
            change = "changed" if old and new else "added" if new else "removed"
            found[key] = {"change": change, "attributes": names} | {side: item for side, item in (("before", old), ("after", new)) if item}
    return found


def random_items(draw, count):
    keys = (f"r{number}" for number in range(count) if draw.random() < 0.9)
    return {key: {"pk": {"S": key}} | {name: draw.choice(VALUES) for name in "ab" if draw.random() < 0.3} for key in keys}


def filled(client, items, **shape):
    table = tables.create(client, **shape)
    tables.put_many(client, table, items)
    return table


@pytest.fixture
def proxy_of(request):
    def make(server):
        proxy = ServiceProxy(server)
        request.addfinalizer(proxy.end)
        return proxy

    return make


@pytest.fixture
def site(own_server, tmp_path):
    """`site.then` is a time at which the table had only the item "a". It has "b" too now."""
    made = Site(own_server, tmp_path).with_table()
    made.recover()
    made.then = made.archived()
    made.put("b")
    return made


def await_only(client, *names):
    wait_until(lambda: client.list_tables()["TableNames"] == sorted(names), "the temporary table is gone")


def test_text_shows_the_attributes_that_differ(server, client):
    same = {"pk": {"S": "same"}, "set": {"SS": ["a", "b"]}, "n": {"N": "1.50"}}
    old = {"pk": {"S": "c"}, "price": {"N": "10"}, "stock": {"N": "3"}, "at": {"M": {"city": {"S": "Ulm"}, "zip": {"N": "1"}}}}
    new = old | {"price": {"S": "10"}, "\x1b": {"S": "a\nb"}, "at": {"M": {"city": {"S": "Jena"}, "zip": {"N": "1"}}}}
    first = filled(client, [same, old, {"pk": {"S": "a"}, "n": {"N": "1"}}])
    second = filled(client, [same | {"set": {"SS": ["b", "a"]}, "n": {"N": "15e-1"}}, new, {"pk": {"S": "b"}}])
    output, errors = diff(first, second, "--endpoint-url", server.endpoint, code=1)
    assert output.splitlines() == [
        "removed {'pk': 'a'}",
        "    n: 1 -> (absent)",
        "added {'pk': 'b'}",
        "changed {'pk': 'c'}",
        r"    \x1b: (absent) -> 'a\nb'",
        "    at.city: 'Ulm' -> 'Jena'",
        "    price: 10 -> '10'",
    ]
    assert errors == "3 items compared: 1 added, 1 removed, 1 changed\n"
    equal = filled(client, contents(client, first).values())
    assert diff(first, equal, "--endpoint-url", server.endpoint, code=0) == ("", "3 items compared: no differences\n")


def test_two_servers_match_the_model_beside_writes(server, client, own_server, proxy_of):
    draw, other = random.Random(chosen_seed()), own_server()
    before, after = random_items(draw, 900), random_items(draw, 900)
    table = filled(client, [*before.values(), *numbered(50)])
    filled(other.client(), [*after.values(), *numbered(50)], name=table)
    proxy = proxy_of(other)
    proxy.handlers["Scan"] = in_turn(refusing("ThrottlingException"), refusing("InternalServerError", 500))
    with changing(client, table, 50):
        output, _ = diff(table, "--endpoint-url", server.endpoint, "--to", proxy.endpoint, "--parallel", 3, "-o", "json", code=1)
    assert {key: line for key, line in printed(output).items() if not key.startswith("k")} == expected(before, after)
    assert all(name in ("Scan", "BatchGetItem") or name.startswith("Describe") for name, _ in proxy.calls)


def test_a_write_to_both_tables_between_the_scans_is_no_difference(server, client, proxy_of):
    first, second, proxy = filled(client, numbered(3)), filled(client, numbered(3)), proxy_of(server)

    def write_and_scan(request, forward):
        for table in (first, second):
            tables.put_many(client, table, numbered(4, version=1))
        return forward(request)

    proxy.handlers["Scan"] = write_and_scan
    assert diff(first, second, "--endpoint-url", server.endpoint, "--to", proxy.endpoint, "--parallel", 1, code=0)[0] == ""
    assert proxy.requests("BatchGetItem")


def test_every_error_has_the_exit_code_2(server, client, proxy_of, tmp_path):
    table, empty, numbers = filled(client, numbered(3)), filled(client, []), tables.create(client, partition_type="N")
    proxy, at = proxy_of(server), ["--endpoint-url", server.endpoint]
    proxy.handlers["Scan"] = refusing("AccessDeniedException")
    for words, told in [
        ([table], "say what to compare"),
        ([table, "absent"], "there is no table absent"),
        ([table, numbers], "the key is pk (S) in"),
        ([table, "--to", proxy.endpoint], "both sides are the same table"),
        ([table, empty, "--to", proxy.endpoint], f"{empty} at {proxy.endpoint}: AccessDeniedException"),
        ([table, empty, "--to-region", "eu-west-1"], "need --to"),
        ([table, empty, "--profile", "absent"], "absent"),
        ([table, "--at", "soon"], "is not a time"),
        ([table, "--at", "1s"], "needs point-in-time recovery"),
    ]:
        output, errors = diff(*words, *at, code=2)
        assert not output and told in errors
    assert "TMPDIR" in diff(table, empty, *at, code=2, TMPDIR=str(tmp_path / "absent"))[1]
    with open("/dev/full", "w") as full:
        done = subprocess.run([BINARY, "diff", table, empty, *at], stdout=full, stderr=subprocess.PIPE, text=True, env={}, check=False)
    assert done.returncode == 2 and "cannot be written" in done.stderr


def test_a_table_is_compared_with_its_earlier_state(site, proxy_of):
    proxy = proxy_of(site.server)

    def lose_response(request, forward):
        forward(request)
        raise Refusal("InternalServerError", 500)

    proxy.handlers["RestoreTableToPointInTime"] = in_turn(lose_response)
    assert diff(TABLE, "--at", site.then, "--endpoint-url", proxy.endpoint, code=1)[0] == "added {'pk': 'b'}\n"
    assert "must be within" in diff(TABLE, "--at", "2d", "--endpoint-url", proxy.endpoint, code=2)[1]
    proxy.handlers["Scan"] = refusing("AccessDeniedException")
    diff(TABLE, "--at", site.then, "--endpoint-url", proxy.endpoint, code=2)
    await_only(site.client, TABLE)
    proxy.handlers = {"DeleteTable": refusing("AccessDeniedException")}
    errors = diff(TABLE, "--at", site.then, "--endpoint-url", proxy.endpoint, code=2)[1]
    assert f"`stator table delete {site.client.list_tables()['TableNames'][1]}`" in errors


def test_an_interruption_cancels_the_restore(site):
    site.restart_without_archive()  # so that the restore waits
    process = start_diff(TABLE, "--at", site.then, "--endpoint-url", site.server.endpoint)
    told = process.stderr.readline()
    process.terminate()
    assert "stopped before" in finish(process, 2)[1] and "temporary table" in told
    await_only(site.client, TABLE)


def test_a_user_who_may_only_read_compares_tables_but_sees_no_history(own_server):
    access = Access(own_server(args=["--auth", "on"]))
    client = access.client(access.user("owner", [allow("dynamodb:*")]))
    reader = access.user("reader", [allow(["dynamodb:DescribeTable", "dynamodb:Scan", "dynamodb:BatchGetItem"], table_arn("shop*"))])
    first, second = filled(client, numbered(1), name="shop"), filled(client, [], name="shop2")
    client.update_continuous_backups(TableName=first, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
    at = ["--endpoint-url", access.server.endpoint]
    assert diff(first, second, *at, key=reader, code=1)[0].startswith("removed")
    assert "dynamodb:RestoreTableToPointInTime" in diff(first, "--at", "now", *at, key=reader, code=2)[1]


def test_a_secured_cluster_matches_the_model_although_a_node_is_killed(request, tmp_path):
    draw = random.Random(chosen_seed())
    with ended_after(request) as made:
        nodes = SecuredNodes(tmp_path, {"archive": tmp_path / "archive", "archive-interval": 1})
        made.append(nodes)
        nodes.start()
        client = nodes.client(3)
        before, after = random_items(draw, 3000), random_items(draw, 3000)
        table = filled(client, before.values())
        client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})

        def restorable(end):
            described = client.describe_continuous_backups(TableName=table)["ContinuousBackupsDescription"]
            return described["PointInTimeRecoveryDescription"][f"{end}RestorableDateTime"].timestamp()

        then = int(max(time.time(), restorable("Earliest"))) + 1
        wait_until(lambda: restorable("Latest") >= then, "the archive follows")
        tables.put_many(client, table, after.values())
        for key in before.keys() - after.keys():
            client.delete_item(TableName=table, Key={"pk": {"S": key}})
        urls = ",".join(f"https://127.0.0.1:{place.port}" for place in nodes.places)
        with changing(client, table, 50):
            process = start_diff(table, "--at", then, "--endpoint-url", urls, "--ca-bundle", nodes.authority, "-o", "json", key=nodes.key)
            told = process.stderr.readline()
            nodes.kill(1)
            output, _ = finish(process, 1)
        assert "temporary table" in told
        assert {key: line for key, line in printed(output).items() if not key.startswith("k")} == expected(before, after)
        await_only(client, table)
