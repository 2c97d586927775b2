"""`stator undo` reverts what a period wrote, and nothing that was written afterwards."""

import random
import re
import shutil
import subprocess
import threading
import time

import pytest
from harness import tables
from harness.archive_site import TABLE, Site, stator
from harness.secured_nodes import SecuredNodes
from harness.seeds import chosen_seed
from harness.server import BINARY
from harness.waiting import wait_until

ON = {"PointInTimeRecoveryEnabled": True}
CONFLICTS = 3


def typed(key, **numbers):
    return {"pk": {"S": key}} | {name: {"N": str(value)} for name, value in numbers.items()}


class Shop:
    """A table with recovery whose attributes are numbers."""

    def __init__(self, client, flags, items, table=TABLE, key=("any", "any")):
        self.client, self.flags, self.table, self.key = client, flags, table, key
        tables.create(client, name=table)
        tables.put_many(client, table, [typed(key, **numbers) for key, numbers in items.items()])
        client.update_continuous_backups(TableName=table, PointInTimeRecoverySpecification=ON)
        wait_until(self.has_history, "the items are archived")

    def has_history(self):
        described = self.client.describe_continuous_backups(TableName=self.table)["ContinuousBackupsDescription"]
        recovery = described["PointInTimeRecoveryDescription"]
        return recovery["LatestRestorableDateTime"] > recovery["EarliestRestorableDateTime"]

    def update(self, key, **numbers):
        """None removes the attribute."""
        changes = {name: {"Action": "DELETE"} if value is None else {"Value": {"N": str(value)}} for name, value in numbers.items()}
        self.client.update_item(TableName=self.table, Key=typed(key), AttributeUpdates=changes)

    def delete(self, key):
        self.client.delete_item(TableName=self.table, Key=typed(key))

    def items(self):
        found = tables.scan_all(self.client, self.table, ConsistentRead=True)
        return {item["pk"]["S"]: {name: int(value["N"]) for name, value in item.items() if name != "pk"} for item in found}

    def words(self, period, *more):
        return ["undo", self.table, "--from", str(period[0]), "--to", str(period[1]), *map(str, self.flags), *more]

    def undo(self, period, *more, code=0):
        return stator(*self.words(period, *more), code=code, key=self.key)

    def ask(self, period):
        """Returns the process once it waits for the confirmation."""
        environment = {"AWS_ACCESS_KEY_ID": self.key[0], "AWS_SECRET_ACCESS_KEY": self.key[1], "AWS_REGION": "us-east-1"}
        process = subprocess.Popen([BINARY, *self.words(period)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment)
        shown = ""
        while not shown.endswith("Type yes to undo: "):
            shown += (character := process.stdout.read(1))
            assert character, shown
        return process


def shop_at(site, items, **more):
    return Shop(site.client, ["--endpoint-url", site.server.endpoint, "--archive", site.archive], items, **more)


@pytest.fixture
def site(own_server, tmp_path):
    return Site(own_server, tmp_path)


def test_prices_go_back_and_the_stock_does_not(own_server, tmp_path):
    server = own_server(data_dir=tmp_path / "data", args=["--archive-interval", "1"])
    before = {key: {"price": 10, "stock": 5, "kind": int(key == "other")} for key in ("a", "fixed", "other", "gone")}
    shop = Shop(server.client(), ["--data-dir", tmp_path / "data"], before)
    start = time.time()
    for key in ("a", "fixed", "other"):
        shop.update(key, price=0)
    sale = typed("a", price=0, stock=4, kind=0), typed("order")
    shop.client.transact_write_items(TransactItems=[{"Put": {"TableName": TABLE, "Item": item}} for item in sale])
    shop.delete("gone")
    period = start, time.time()
    shop.update("fixed", price=11)
    damaged = shop.items()

    prices = ["--attribute", "price", "--where", "kind = 0"]
    shown = shop.undo(period, *prices, "--dry-run", code=CONFLICTS).stdout
    assert "change {'pk': 'a'}\n    price: 0 -> 10\n" in shown
    assert re.search(r"conflict \{'pk': 'fixed'\}.*\n    price: 11 -> 10\n", shown)
    assert "3 items left out" in shown and "transaction" not in shown
    assert "only part of 1 transaction" in shop.undo(period, "--attribute", "stock", "--dry-run").stdout
    assert "the attribute 'price,stock'" in shop.undo(period, "--attribute", "price", "--attribute", "price,stock", "--yes", code=1).stderr
    with shop.ask(period) as declined:
        declined.communicate("no\n")
    assert declined.returncode == 1 and shop.items() == damaged

    for said in ("1 item undone", "nothing to write"):
        assert said in shop.undo(period, *prices, "--yes", code=CONFLICTS).stdout
        assert shop.items() == damaged | {"a": {"price": 10, "stock": 4, "kind": 0}}
    assert "transaction" not in shop.undo(period, "--yes", code=CONFLICTS).stdout
    assert shop.items() == before | {"fixed": {"price": 11, "stock": 5, "kind": 0}}


def test_writes_after_the_preview_stay(site):
    wide = {f"a{number}": 1 for number in range(400)}
    shop = shop_at(site, {"changed": {"x": 1, "y": 1}, "deleted": {"x": 1}, "vanishes": {"x": 1}, "wide": wide})
    start = time.time()
    shop.update("changed", x=2, y=None)
    shop.update("vanishes", x=None)
    shop.update("added", x=2)
    shop.update("wide", **dict.fromkeys(wide, 2))
    shop.delete("deleted")
    with shop.ask((start, "now")) as process:
        shop.update("changed", x=3)
        shop.update("added", y=3)
        shop.update("deleted", y=3)
        shop.delete("vanishes")
        said = process.communicate("yes\n")[0]
    assert process.returncode == CONFLICTS and said.count("conflict {") == 4, said
    assert shop.items() == {"changed": {"x": 3, "y": 1}, "added": {"x": 2, "y": 3}, "deleted": {"y": 3}, "wide": wide}


def test_expiries_are_left_alone(site):
    past, future = int(time.time()) - 60, int(time.time()) + 3600
    shop = shop_at(site, {"expires": {"ttl": past}, "renewed": {"ttl": past}, "shortened": {"ttl": future}, "deleted": {"ttl": future}})
    start = time.time()
    shop.update("renewed", ttl=future, x=1)
    shop.update("shortened", ttl=past)
    shop.delete("deleted")
    shop.client.update_time_to_live(TableName=TABLE, TimeToLiveSpecification={"Enabled": True, "AttributeName": "ttl"})
    wait_until(lambda: list(shop.items()) == ["renewed"], "two items expire")
    said = shop.undo((start, "now"), "--yes", code=CONFLICTS).stdout
    assert "1 item expired" in said and "2 items with a conflict" in said
    assert shop.items() == {"renewed": {"ttl": future}, "deleted": {"ttl": future}}


def test_a_transaction_with_another_table_is_named(site):
    tables.create(site.client, name="payments")
    site.client.update_continuous_backups(TableName="payments", PointInTimeRecoverySpecification=ON)
    shop = shop_at(site, {})
    start = time.time()
    site.client.transact_write_items(TransactItems=[{"Put": {"TableName": name, "Item": typed("a")}} for name in (TABLE, "payments")])
    assert "but not that to an item of table payments" in shop.undo((start, "now"), "--dry-run").stdout


def test_refusals_name_their_cause(site, tmp_path):
    created = time.time()
    shop = shop_at(site, {"a": {"x": 1}})
    start = time.time()
    shop.update("a", x=2)
    assert "does not reach that far" in shop.undo((created, start), "--yes", code=1).stderr
    assert "earlier than --to" in shop.undo((start, created), code=2).stderr
    assert "in the future" in shop.undo((start, start + 3600), code=2).stderr
    assert "--where" in shop.undo((start, "now"), "--where", "x = ", code=2).stderr
    for folder, said in ((tmp_path / "missing", "no folder"), (site.server.data_dir, "no history of this table")):
        shop.flags[-1] = folder
        assert said in shop.undo((created, start), "--yes", code=1).stderr
    site.recover(on=False)
    assert "recovery is off" in shop.undo((start, "now"), "--yes", code=1).stderr
    assert shop.items() == {"a": {"x": 2}}


def test_a_period_with_a_gap_is_refused(site):
    shop = shop_at(site, {"a": {"x": 1}})
    start = time.time()
    shop.update("a", x=2)
    before_gap = site.archived()
    site.server.stop()
    copy = site.server.data_dir.with_name("copy")
    shutil.copytree(site.server.data_dir, copy)
    site.start()
    site.archived()
    site.server.stop()
    site.server.data_dir.rename(copy.with_name("abandoned"))
    copy.rename(site.server.data_dir)
    site.start()
    site.logs("begins a new timeline")
    shop.client, shop.flags[1] = site.client, site.server.endpoint
    assert "has a gap" in shop.undo((start, "now"), "--yes", code=1).stderr
    shop.undo((start, before_gap), "--yes")
    assert shop.items() == {"a": {"x": 1}}


def undone(before, left, now):
    """What an item should become. None is an absent one."""
    if before is None or left is None or now is None:
        return before if now == left and (before is None or left is None) else now
    values = {name: before.get(name) if now.get(name) == left.get(name) else now.get(name) for name in before | left | now}
    return {name: value for name, value in values.items() if value is not None}


def test_a_secured_cluster_matches_a_model_beside_writes_and_kills(tmp_path):
    print(f"STATOR_SEED={chosen_seed()}")
    chance = random.Random(chosen_seed())
    nodes = SecuredNodes(tmp_path, {"archive": tmp_path / "archive", "archive-interval": 1, "partitions-per-table": 4})
    try:
        nodes.start()
        endpoints = ",".join(f"https://127.0.0.1:{place.port}" for place in nodes.places)
        flags = ["--endpoint-url", endpoints, "--ca-bundle", nodes.authority, "--archive", tmp_path / "archive"]
        before = {f"k{number}": {"x": 0, "y": 0} for number in range(2500)}
        shop = Shop(nodes.client(3), flags, before, key=(nodes.key["AccessKeyId"], nodes.key["SecretAccessKey"]))

        def write_at_random():
            for _ in range(300):
                key = f"k{chance.randrange(2400, 2600)}"
                if chance.random() < 0.25:
                    shop.delete(key)
                else:
                    shop.update(key, **{chance.choice("xyz"): chance.choice([None, 0, 1, 2])})

        start = time.time()
        tables.put_many(shop.client, TABLE, [typed(key, x=1, y=0) for key in before])
        write_at_random()
        period, left = (start, time.time()), shop.items()
        write_at_random()
        now = shop.items()
        assert "--master-key" in shop.undo(period, "--yes", code=1).stderr
        flags += ["--master-key", f"file:{nodes.secrets}/master.key"]

        over, counts = threading.Event(), {}

        def count():
            while not over.is_set():
                key = f"k{chance.randrange(2400)}"
                counts[key] = counts.get(key, 0) + 1
                shop.update(key, y=counts[key])

        def reverted():
            condition = {"FilterExpression": "x = :x", "ExpressionAttributeValues": {":x": {"N": "0"}}}
            return shop.client.scan(TableName=TABLE, Select="COUNT", ConsistentRead=True, **condition)["Count"]

        writer = threading.Thread(target=count)
        writer.start()
        try:
            for victim in ("command", "node"):
                already = reverted()
                with shop.ask(period) as process:
                    process.stdin.write("yes\n")
                    process.stdin.flush()
                    wait_until(lambda already=already: reverted() > already, "it writes", interval=0.01)
                    if victim == "command":
                        process.kill()
                    else:
                        nodes.kill(1)
                    process.communicate()
            assert process.returncode == CONFLICTS
        finally:
            over.set()
            writer.join()
        expected = {key: undone(before.get(key), left.get(key), now.get(key)) for key in before | now}
        expected |= {key: expected[key] | {"y": value} for key, value in counts.items()}
        assert "nothing to write" in shop.undo(period, "--yes", code=CONFLICTS).stdout
        assert shop.items() == {key: item for key, item in expected.items() if item is not None}
    finally:
        nodes.end()
