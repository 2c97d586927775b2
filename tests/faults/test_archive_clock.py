"""After a clock was ahead and has been set back, a restore has every write that was acknowledged before its time, or is refused."""

import json
import os
import time

import pytest
from botocore.exceptions import ClientError
from harness import tables
from harness.archive_site import TABLE, Site, stator
from harness.waiting import wait_until
from harness.wall_clock import WallClock

AHEAD_S = 600


def site_with_clock(own_server, folder, interval=1):
    clock = WallClock(folder, 1)
    site = Site(lambda **options: own_server(env={**os.environ, **clock.environment()}, **options), folder, interval=interval)
    tables.create(site.client, name=TABLE)
    site.put("before")
    return site, clock


def set_ahead_and_back(own_server, folder, written):
    """Returns the site, a second from before the jump, and one that follows a later write."""
    site, clock = site_with_clock(own_server, folder)
    site.recover()
    earlier = site.archived()
    wait_until(lambda: site.recovery()["LatestRestorableDateTime"].timestamp() > earlier, "the archive goes on")
    clock.set(f"+{AHEAD_S}")
    wait_until(lambda: site.recovery()["LatestRestorableDateTime"].timestamp() > earlier + AHEAD_S / 2, "the archive is ahead")
    if written:
        site.put("ahead")
    clock.set("+0")
    if not written:
        site.server.stop()  # a running leader keeps the time that it has seen
        site.start()
    wait_until(lambda: server_time(site) < earlier + AHEAD_S / 2, "the server has the right time")
    site.put("after")
    second = int(time.time()) + 1
    wait_until(lambda: time.time() > second, "that second has come")
    return site, earlier, second


def server_time(site):
    """The newest visit's time, as the archive has it."""
    [progress] = [path for path in site.objects("tables/") if path.name == "progress.json"]
    return json.loads(progress.read_text())["Visited"] / 1e6


def back_up_ahead(site):
    details = site.client.describe_backup(BackupArn=site.back_up())["BackupDescription"]["BackupDetails"]
    return details["BackupCreationDateTime"].timestamp() > time.time() + AHEAD_S / 2


def test_times_behind_the_stamps_are_refused(own_server, tmp_path):
    site, earlier, second = set_ahead_and_back(own_server, tmp_path, written=True)
    with pytest.raises(ClientError, match="A clock was set back"):
        site.restored(second)
    assert site.restored(earlier) == ["before"]

    # After the loss of the cluster nothing that was archived is left behind.
    wait_until(lambda: server_time(site) > second, "the last write is in the archive")
    site.server.stop()
    new = own_server()
    done = stator("restore", "--from", site.archive, "--all", "--endpoint", new.endpoint)
    assert sorted(item["pk"]["S"] for item in tables.scan_all(new.client(), TABLE)) == ["after", "ahead", "before"], done.stderr


def test_without_writes_meanwhile_all_times_are_exact(own_server, tmp_path):
    site, _, second = set_ahead_and_back(own_server, tmp_path, written=False)
    site.put("later")
    assert site.restored(second) == ["after", "before"]
    assert site.restored(site.back_up()) == ["after", "before", "later"]
    site.put("last")
    assert site.restored(site.archived()) == ["after", "before", "last", "later"]


def test_a_backup_from_the_future_hides_no_later_backup(own_server, tmp_path):
    site, clock = site_with_clock(own_server, tmp_path)
    clock.set(f"+{AHEAD_S}")
    wait_until(lambda: back_up_ahead(site), "a backup is dated in the future")
    site.server.stop()
    clock.set("+0")
    site.start()
    site.put("after")
    site.back_up()
    assert '"after"' in stator("restore", "--from", site.archive, "--table", TABLE).stdout


def test_the_archive_learns_of_a_jump_at_once(own_server, tmp_path):
    site, clock = site_with_clock(own_server, tmp_path, interval=3600)
    site.recover()
    assert site.restored() == ["before"]
    clock.set(f"-{AHEAD_S}")
    wait_until(lambda: server_time(site) < time.time() - AHEAD_S / 2, "the table is visited")


@pytest.mark.parametrize("then", ["goes on", "is turned on", "ends with the table"])
def test_a_backup_from_the_future_hides_no_later_write(own_server, tmp_path, then):
    site, clock = site_with_clock(own_server, tmp_path)
    if then != "is turned on":
        site.recover()
        site.archived()
    clock.set(f"+{AHEAD_S}")
    wait_until(lambda: back_up_ahead(site), "a backup is dated in the future")
    site.server.stop()
    clock.set("+0")
    site.start()
    site.put("after")
    site.recover()
    if then == "ends with the table":
        site.client.delete_table(TableName=TABLE)
    wait_until(lambda: '"after"' in stator("restore", "--from", site.archive, "--table", TABLE, code=None).stdout, "the write is restored")
