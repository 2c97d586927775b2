"""The steps of a switch with `stator copy`: --verify beside live writes, --repair, the way back, and triggers at the target."""

import itertools

import pytest
from harness import commands, tables
from harness.service_proxy import in_turn, refusing
from harness.table_copy import (
    STREAM,
    Copy,
    TableCopy,
    changing,
    contents,
    numbered,
    server_pair,
)

pytestmark = pytest.mark.no_round_trip


@pytest.fixture(scope="module")
def servers():
    yield from server_pair()


@pytest.fixture
def copy(request, tmp_path, servers):
    return Copy(request, tmp_path, *servers)


@pytest.fixture
def second(request, tmp_path, copy):
    """The same command in another folder."""
    (tmp_path / "second").mkdir()
    other = TableCopy(tmp_path / "second", copy.table, copy.source, copy.target)
    request.addfinalizer(other.kill)
    return other


def test_verify_reads_equal_tables_only_by_their_scans(copy):
    copy.run()
    proxies = copy.proxy("source"), copy.proxy("target")
    assert "60 items compared, no differences" in copy.run("--verify", "--parallel", 1)
    assert [(len(one.requests("Scan")), len(one.requests("BatchGetItem"))) for one in proxies] == [(1, 0), (1, 0)]
    copy.environment["TMPDIR"] = str(copy.folder / "absent")
    assert "name another folder with TMPDIR" in copy.run("--verify", code=1)


def test_verify_waits_for_the_lag_and_reports_only_damage(copy, second):
    held = copy.proxy("target")
    copy.follow()
    watched = copy.proxy("target")
    second.target = watched.endpoint
    held.handlers["BatchWriteItem"] = refusing("ThrottlingException")
    copy.put(numbered(50, version=1))
    copy.new.delete_item(TableName=copy.table, Key={"pk": {"S": "k59"}})
    with changing(copy.old, copy.table, 50):
        second.start("--verify", "--state-file", copy.state_file)
        second.wait_for(lambda: watched.requests("BatchGetItem"))
        held.handlers.clear()
        output = second.finish(code=1)
    assert 'missing {"pk":{"S":"k59"}}' in output
    assert "0 changed, 1 missing, 0 extra" in output


def test_an_item_that_keeps_changing_is_no_difference_only_beside_a_copy(copy, second):
    def ever_new(*_):
        items = numbered(1, next(versions))
        return {"Items": items, "Responses": {copy.table: items}}

    versions = itertools.count()
    copy.follow()
    for side in ("source", "target"):
        copy.proxy(side).handlers.update(Scan=ever_new, BatchGetItem=ever_new)
    second.source, second.target = copy.source, copy.target
    words = "--verify", "--parallel", 1, "--state-file", copy.state_file
    assert "no differences; 1 item kept changing on both sides" in second.run(*words)
    copy.stop()
    assert "1 changed" in second.run(*words, code=1)


def test_repair_writes_only_what_differs_and_notices_a_change_meanwhile(copy):
    def overtaken(request, forward):
        copy.put(numbered(1, version=2))
        return forward(request)

    copy.run()
    copy.put([*numbered(1, version=1), {"pk": {"S": "new"}}])
    copy.delete("k5")
    target = copy.proxy("target")
    target.handlers["BatchWriteItem"] = in_turn(overtaken)
    assert "1 changed, 1 missing, 1 extra; 3 repaired" in copy.run("--repair")
    assert [len(request["RequestItems"][copy.table]) for request in target.requests("BatchWriteItem")] == [3, 1]
    assert copy.is_equal()


def test_one_table_of_two_is_switched_but_never_copied_in_both_directions(copy, second):
    switched = tables.create(copy.old, StreamSpecification=STREAM)
    tables.create(copy.new, name=switched, StreamSpecification=STREAM)
    copy.follow(switched)
    old = copy.proxy("source")
    second.table, second.source, second.target = switched, copy.target, old.endpoint
    for flag in ("--follow", "--overwrite", "--repair"):
        assert f"opposite direction is running (process {copy.process.pid} " in second.run(flag, code=1)
    assert all(name.startswith(("Describe", "List")) for name, _ in old.calls)

    copy.kill()
    copy.follow()
    assert f"{switched}: not named, so it is no longer copied" in copy.output()
    second.start("--follow")
    second.wait_for(lambda: "items copied" in second.output())
    tables.put_many(copy.new, switched, numbered(1))
    copy.delete("k1")
    copy.wait_for(lambda: copy.is_equal() and contents(copy.old, switched))
    copy.stop()
    assert "opposite direction" in copy.run(switched, "--follow", code=1)


def test_the_mark_of_another_machine_counts_until_it_is_removed(copy, second):
    copy.follow()
    copy.kill()
    arn = copy.new.describe_table(TableName=copy.table)["Table"]["TableArn"]
    (mark,) = copy.new.list_tags_of_resource(ResourceArn=arn)["Tags"]
    copy.new.tag_resource(ResourceArn=arn, Tags=[mark | {"Value": mark["Value"].replace(" on ", " on other-")}])
    second.source, second.target = copy.target, copy.source
    assert f"remove the tag {mark['Key']}" in second.run("--overwrite", code=1)
    copy.new.untag_resource(ResourceArn=arn, TagKeys=[mark["Key"]])
    assert "other reader of the target's stream" in second.run("--overwrite")


def test_triggers_of_the_target_are_named_before_the_first_write(copy):
    tables.create(copy.new, name=copy.table, StreamSpecification=STREAM)
    target = copy.proxy("target")
    commands.run("trigger", "create", copy.table, "--name", "mailer", "--webhook", target.endpoint, "--endpoint-url", target.endpoint)
    target.handlers["BatchWriteItem"] = refusing("AccessDeniedException")
    assert "the target's triggers (mailer) will receive" in copy.run(code=1)


def test_a_policy_without_lookups_and_tags_still_follows(copy):
    copy.proxy("source").handlers["BatchGetItem"] = copy.proxy("target").handlers["TagResource"] = refusing("AccessDeniedException")
    copy.follow()
    copy.kill()
    copy.delete("k1")
    copy.follow()
    copy.wait_for(copy.is_equal)
    assert "the source denies BatchGetItem" in copy.output()
    assert "would not notice this one" in copy.output()


def test_nothing_writes_beside_a_running_copy(copy, second):
    copy.follow()
    for flag in ("--overwrite", "--repair"):
        assert f"the same copy is already running (process {copy.process.pid} " in second.run(flag, code=1)
    copy.kill()
    assert "already running" not in second.run("--overwrite")


def test_the_state_file_keeps_a_repair_from_a_copy_that_has_no_tag(copy, second):
    copy.proxy("target").handlers["TagResource"] = refusing("AccessDeniedException")
    copy.follow()
    assert "is in use by another" in second.run("--repair", "--state-file", copy.state_file, code=1)


@pytest.mark.parametrize("shares_file", [True, False])
def test_a_copy_resumes_only_after_a_repair_and_takes_nothing_back(copy, second, shares_file):
    written = copy.proxy("target")
    copy.follow()
    copy.catch_up()
    copy.stop()
    for version in (1, 2):
        copy.put(numbered(1, version))
    held = copy.proxy("target")
    copy.target, second.target = written.endpoint, held.endpoint
    held.handlers["Scan"] = refusing("ThrottlingException")
    second.start("--repair", *(["--state-file", copy.state_file] if shares_file else []))
    second.wait_for(lambda: held.requests("Scan"))
    assert ("is in use by another" if shares_file else "--repair is running") in copy.run("--follow", code=1)
    held.handlers.clear()
    assert "1 repaired" in second.finish()
    assert not second.state_file.exists()

    before = len(written.requests("BatchWriteItem"))
    copy.proxy("source", foreign=False).handlers["GetRecords"] = lambda request, forward: forward(request | {"Limit": 1})
    copy.follow()
    copy.catch_up()
    batches = [request["RequestItems"][copy.table] for request in written.requests("BatchWriteItem")[before:]]
    assert [write["PutRequest"]["Item"] for batch in batches for write in batch] == numbered(1, 2)


def test_the_backlog_at_the_end_of_a_long_scan_costs_no_reads(copy):
    def scan(*_):
        if not source.requests("GetRecords"):
            return {"Items": [], "LastEvaluatedKey": {"pk": {"S": "k0"}}, "ConsumedCapacity": {"CapacityUnits": 1000}}
        copy.put([item | {"fill": {"S": "x" * 390_000}} for item in numbered(25)])
        return {"Items": []}

    source = copy.proxy("source", foreign=False)
    source.handlers["Scan"] = scan
    copy.follow("--parallel", 1, "--read-capacity", 5000)
    copy.catch_up()
    assert (copy.saved("changes"), len(source.requests("BatchGetItem"))) == (25, 0)


def test_the_wait_for_a_new_target_outlasts_only_its_absence(copy):
    absent = refusing("ResourceNotFoundException")
    copy.proxy("target").handlers["DescribeTable"] = in_turn(absent, absent, refusing("AccessDeniedException"))
    assert "AccessDeniedException" in copy.run(code=1)


def test_a_short_page_of_a_deposed_leader_is_not_the_end_of_its_shard(copy):
    copy.follow()
    copy.kill()
    for version in (1, 2):
        copy.put(numbered(1, version))
    copy.proxy("source", foreign=False).handlers["GetRecords"] = in_turn(lambda request, forward: forward(request | {"Limit": 1}))
    target = copy.proxy("target")
    copy.follow()
    copy.wait_for(copy.is_equal)
    assert len(target.requests("BatchWriteItem")) == 1
