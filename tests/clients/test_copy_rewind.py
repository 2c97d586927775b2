"""A copy that resumes notices a target that was put back to an earlier state, and takes nothing else for one."""

import json
import shutil
import time

import pytest
from harness import tables
from harness.service_proxy import refusing
from harness.table_copy import Copy, contents, numbered, server_pair

pytestmark = pytest.mark.no_round_trip

LOST = "differs from what was last copied. If your application already writes to the target, neither copy nor repair"


@pytest.fixture(scope="module")
def servers():
    yield from server_pair()


@pytest.fixture
def copy(request, tmp_path, servers):
    return Copy(request, tmp_path, *servers)


def apply(copy, *changes):
    """Follows while the source gets each list of items in turn."""
    copy.follow()
    for items in changes:
        copy.put(items)
        copy.wait_for(copy.is_equal)
    copy.catch_up()
    copy.stop()


def test_a_target_whose_folder_was_put_back_needs_a_repair(request, tmp_path, own_server, servers):
    target = own_server(data_dir=tmp_path / "data")
    copy = Copy(request, tmp_path, servers[0], target)
    apply(copy)
    target.stop()
    shutil.copytree(tmp_path / "data", tmp_path / "earlier")
    target.start()
    apply(copy, numbered(2, 1))
    target.stop()
    target.data_dir = tmp_path / "earlier"
    target.start()
    copy.put(numbered(2, 2)[1:])
    before = contents(copy.new, copy.table)
    for _ in range(2):
        assert LOST in copy.run("--follow", code=1)
    assert contents(copy.new, copy.table) == before

    copy.run("--repair")
    apply(copy, numbered(3, 3))


@pytest.mark.parametrize("foreign", [False, True], ids=["from Stator", "from another server"])
def test_a_later_value_is_told_from_an_earlier_one_although_the_source_has_moved_on(copy, foreign):
    copy.proxy("source", foreign=foreign)
    apply(copy, numbered(60, 1))
    state = copy.state_file.read_text()
    for version in (2, 1):
        copy.put(numbered(60, version))
    tables.put_many(copy.new, copy.table, numbered(60, 2))  # as by a run that was killed before it saved
    copy.follow()
    copy.wait_for(copy.is_equal)
    copy.kill()

    copy.state_file.write_text(state)
    copy.put(numbered(60, 3))
    tables.put_many(copy.new, copy.table, numbered(60, 0))
    assert LOST in copy.run("--follow", code=1)
    copy.follow("--force")
    assert "overridden by --force" in copy.output()
    copy.kill()
    copy.follow()


def test_two_lost_deletions_are_noticed(copy):
    copy.follow()
    copy.delete("k0")
    copy.delete("k1")
    copy.catch_up()
    copy.stop()
    tables.put_many(copy.new, copy.table, numbered(2))
    assert LOST in copy.run("--follow", code=1)


def test_an_unfinished_scan_notices_it_too(copy):
    def first_page_only(request, forward):
        return refusing("AccessDeniedException")() if "ExclusiveStartKey" in request else forward(request | {"Limit": 5})

    source = copy.proxy("source")
    source.handlers["Scan"] = first_page_only
    copy.run("--parallel", 1, code=1)
    source.handlers.clear()
    for key in contents(copy.new, copy.table):
        copy.new.delete_item(TableName=copy.table, Key={"pk": {"S": key}})
    assert LOST in copy.run(code=1)


def test_neither_an_edit_nor_an_expiry_at_the_target_stops_a_copy(copy):
    copy.old.update_time_to_live(TableName=copy.table, TimeToLiveSpecification={"Enabled": True, "AttributeName": "ttl"})
    expiring = {"pk": {"S": "session"}, "ttl": {"N": str(int(time.time()) + 3600)}}
    apply(copy, numbered(1, 1), numbered(9, 2)[1:], [expiring, expiring | {"pk": {"S": "other"}}])
    tables.put_many(copy.new, copy.table, numbered(1, 7))
    for key in ("session", "other"):
        copy.new.delete_item(TableName=copy.table, Key={"pk": {"S": key}})
    assert LOST in copy.run("--follow", code=1)  # the source shows that they have not expired
    copy.put([expiring | {"ttl": {"N": str(int(time.time()) + 7200)}}])  # renewed, so it may have; one lost item is too few
    copy.follow()


def test_the_check_needs_neither_a_new_permission_nor_a_new_state_file(copy):
    target = copy.proxy("target")
    target.handlers["BatchGetItem"] = refusing("AccessDeniedException")
    apply(copy)
    copy.follow()
    assert "the target denies BatchGetItem" in copy.stop()
    state = json.loads(copy.state_file.read_text())
    assert len(state["tables"][0].pop("recent_writes")) == 50
    copy.state_file.write_text(json.dumps(state))
    copy.follow()
    assert "resuming" in copy.output() and "BatchGetItem" not in copy.output()
