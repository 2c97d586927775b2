"""Every mode of `stator copy` that writes stops at the same mistakes, and --repair keeps what it replaces."""

import contextlib
import json
import time

import pytest
from harness import commands, tables
from harness.service_proxy import in_turn, refusing
from harness.table_copy import STREAM, Copy, contents, numbered, server_pair

pytestmark = pytest.mark.no_round_trip

MODES = [[], ["--overwrite"], ["--overwrite", "--follow"], ["--overwrite", "--limit", 1], ["--repair"]]
ELSEWHERE = "process 7 on elsewhere/1"


@pytest.fixture(scope="module")
def servers():
    yield from server_pair()


@pytest.fixture
def copy(request, tmp_path, servers):
    return Copy(request, tmp_path, *servers)


def target_arn(copy):
    return copy.new.describe_table(TableName=copy.table)["Table"]["TableArn"]


def marks(copy):
    return copy.new.list_tags_of_resource(ResourceArn=target_arn(copy))["Tags"]


@contextlib.contextmanager
def naming(copy, table):
    own, copy.table = copy.table, table
    yield
    copy.table = own


def follow_only(copy, first, *others):
    with naming(copy, first):
        copy.start(*others, "--follow")
        copy.wait_for(lambda: copy.output().count(" copied\n") > len(others))
        copy.kill()


def copy_once(copy):
    with naming(copy, tables.create(copy.old)):
        copy.run()


def as_earlier_release(copy, *absent):
    state = json.loads(copy.state_file.read_text())
    for table in state["tables"]:
        for field in ("run", "switched", *absent):
            del table[field]
    copy.state_file.write_text(json.dumps(state))


def swap_sides(copy):
    copy.source, copy.target, copy.old, copy.new = copy.target, copy.source, copy.new, copy.old
    return "seem to be swapped"


def switch_over(copy):
    other = tables.create(copy.old, StreamSpecification=STREAM)
    follow_only(copy, copy.table, other)
    follow_only(copy, other)
    assert f"{copy.table}: not named, so it is no longer copied; stator-copy.json records it as switched over" in copy.output()
    return "after a switch"


def recreate_source(copy):
    copy.drop(copy.old)
    tables.create(copy.old, name=copy.table, StreamSpecification=STREAM)
    return "not the table with which this copy began"


def recreate_target(copy):
    copy.drop(copy.new)
    tables.create(copy.new, name=copy.table)
    return "has been created again"


def copy_elsewhere(copy):
    copy.new.tag_resource(ResourceArn=target_arn(copy), Tags=[marks(copy)[0] | {"Value": ELSEWHERE}])
    return f"already running ({ELSEWHERE})"


@pytest.mark.parametrize("mistake", [swap_sides, switch_over, recreate_source, recreate_target, copy_elsewhere])
def test_a_mistake_stops_every_mode_and_a_forced_repair_can_be_undone(copy, mistake):
    def everything():
        return contents(copy.new, copy.table), marks(copy), copy.state_file.read_text()

    copy.follow()
    copy.kill()
    cause = mistake(copy)
    tables.put_many(copy.new, copy.table, [item | {"b": {"B": b"\0\xff"}, "s": {"S": "\x1b\n\u009b"}} for item in numbered(90, 1)])
    before = everything()
    for mode in [[], ["--follow"], ["--repair"]] if mistake is recreate_target else MODES:
        output = copy.run(*mode, code=1)
        assert cause in output and "add --force" in output
    assert everything() == before

    output = copy.run("--repair", "--force")
    assert cause in output and copy.is_equal()
    (kept,) = copy.folder.glob("stator-repair-*")
    assert str(kept) in output and kept.stat().st_mode & 0o777 == 0o600
    imported = commands.run("import", kept, "--table", copy.table, "--endpoint-url", copy.target)
    assert contents(copy.new, copy.table) == before[0], imported.stdout


@pytest.mark.parametrize("mistake", [switch_over, recreate_source, copy_elsewhere])
def test_a_copy_needs_force_only_once(copy, mistake):
    copy.follow()
    copy.kill()
    mistake(copy)
    copy.put(numbered(60, 1))
    copy.follow("--force", "--overwrite")
    copy.kill()
    copy.follow()
    copy.wait_for(copy.is_equal)


@pytest.mark.parametrize("absent", [None, [], ["mark", "previous_mark"]], ids=["this release", "with marks", "without marks"])
def test_only_a_switch_keeps_a_copy_from_resuming(copy, absent):
    def resume(*others):
        if absent is not None:
            as_earlier_release(copy, *absent)
        follow_only(copy, copy.table, *others)
        assert f"{copy.table}: resuming" in copy.output()

    other = tables.create(copy.old, StreamSpecification=STREAM)
    follow_only(copy, copy.table)
    copy_once(copy)
    resume()
    for _ in range(2):  # the second one resumes a table of the same file
        follow_only(copy, other)
    resume(other)
    copy_once(copy)
    resume(other)

    if absent is not None:
        # Such a file shows that the tables were followed together only once it has progress from that time.
        now_ms = time.time() * 1000
        copy.follow(other)
        copy.wait_for(lambda: all(table["current_at_ms"] > now_ms for table in json.loads(copy.state_file.read_text())["tables"]))
        copy.kill()
        as_earlier_release(copy, *absent)
    follow_only(copy, other)
    copy_once(copy)
    follow_only(copy, other)
    assert "after a switch" in copy.run("--follow", code=1)
    if absent is not None:
        as_earlier_release(copy, *absent)
        assert "after a switch" in copy.run("--repair", code=1)


def test_a_table_that_was_moved_before_another_is_not_repaired(copy):
    follow_only(copy, copy.table)
    tables.put_many(copy.new, copy.table, [{"pk": {"S": "live"}}])
    follow_only(copy, tables.create(copy.old, StreamSpecification=STREAM))
    assert "add --force once if it was only paused" in copy.run("--repair", code=1)
    assert "live" in contents(copy.new, copy.table)
    copy.run("--repair", "--force")
    assert copy.is_equal()


def lose_machine(copy):
    copy.state_file.unlink()
    return copy_elsewhere(copy)


@pytest.mark.parametrize("event", [recreate_target, lose_machine])
def test_a_correct_copy_needs_no_force(copy, event):
    copy.follow()
    copy.kill()
    cause = event(copy)
    tables.put_many(copy.new, copy.table, numbered(1))
    copy.put(numbered(60, 1))
    assert cause in copy.run("--repair", code=1)
    copy.follow("--overwrite")
    copy.wait_for(copy.is_equal)


def test_each_repair_keeps_its_items_before_it_writes(copy):
    copy.run()
    copy.delete("k0")
    copy.proxy("target").handlers["BatchWriteItem"] = in_turn(refusing("AccessDeniedException"))
    for code in (1, 0, 0):
        copy.run("--repair", code=code)
    assert [json.loads(file.read_text())["Item"] for file in copy.folder.glob("stator-repair-*")] == numbered(1) * 2


@pytest.mark.parametrize("field", ["mark", "previous_mark", None], ids=["killed", "killed twice", "earlier release"])
def test_a_copy_resumes_unattended_on_another_machine(copy, field):
    copy.follow()
    copy.kill()
    state = json.loads(copy.state_file.read_text())
    (saved,) = state["tables"]
    assert saved["mark"] == marks(copy)[0]["Value"]
    copy_elsewhere(copy)
    if field:
        saved[field] = ELSEWHERE
    else:
        del saved["mark"], saved["previous_mark"]
    copy.state_file.write_text(json.dumps(state))
    copy.follow()
    assert "resuming" in copy.stop()
    assert not marks(copy)


def test_a_rival_is_noticed_although_tags_appear_late(copy):
    def list_tags(request, forward):
        response = forward(request)
        for tagged in target.requests("TagResource"):
            # The first read shows no tag, the second the copy's own, and later ones the rival's.
            (tag,) = tagged["Tags"]
            copy.new.tag_resource(**tagged | {"Tags": [tag | {"Value": ELSEWHERE} if response["Tags"] else tag]})
        return response

    target = copy.proxy("target")
    target.handlers.update(TagResource=lambda *_: {}, ListTagsOfResource=list_tags)
    assert f"already running ({ELSEWHERE})" in copy.run(code=1)
    assert not target.requests("BatchWriteItem")
    assert marks(copy)[0]["Value"] == ELSEWHERE


def test_the_state_file_may_be_a_link(copy):
    for _ in range(2):  # as in a new container
        copy.state_file.symlink_to("on-volume.json")
        copy.follow()
        output = copy.stop()
        copy.state_file.unlink()
    assert "resuming" in output
