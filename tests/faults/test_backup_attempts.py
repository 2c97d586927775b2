"""A backup that takes several attempts has one content, for its cluster and for those who have only the archive. One that was
cancelled does not look damaged while it waits for its deletion, and does not come back."""

import contextlib
import json
import os
import re
import threading
from copy import copy as shallow_copy

import pytest
from harness import faulty_store, tables
from harness.archive_site import TABLE, SiteInBucket, stator
from harness.faulty_store import FaultyStore
from harness.object_store import WRITER
from harness.waiting import DEADLINE_S, wait_until

refuse = faulty_store.answers(403, "AccessDenied")


@pytest.fixture
def store(object_store):
    with contextlib.closing(FaultyStore(object_store.port)) as one:
        yield one


@pytest.fixture
def site(own_server, object_store, store, tmp_path):
    """After a restart it deletes nothing for hours."""
    return SiteInBucket(own_server, store, object_store.bucket(), tmp_path / "data", interval=3600).with_table()


def stores_entry(handler):
    return handler.command == "PUT" and re.search(r"/backups/[^/]+/backup\.json$", handler.path)


def read_archive(bucket, *words):
    return stator(*words, bucket.archive, "--s3-endpoint", bucket.store.endpoint, key=WRITER).stdout


def archived_keys(bucket):
    lines = read_archive(bucket, "restore", "--table", TABLE, "--from").splitlines()
    return sorted(json.loads(line)["Item"]["pk"]["S"] for line in lines)


def delete_object(bucket, part):
    """Deletes the one object that has `part` in its name, and returns that name."""
    (name,) = (name for name in bucket.names() if part in name)
    bucket.store.client().delete_object(Bucket=bucket.name, Key=name)
    return name


def forward_without_items(handler):
    """Listings leave out the objects of items, although they are there."""
    status, body = handler.forward()
    handler.reply(status, re.sub(rb"<Key>[^<]*/items/[^<]*</Key>", b"", body))


def test_the_attempt_after_a_withdrawal_gets_the_entry_although_the_server_was_restarted(site):
    published, begun_again = threading.Event(), threading.Event()

    def hides_the_published_attempt(handler):
        if not published.is_set():
            if stores_entry(handler):
                published.set()
            handler.reply(*handler.forward())
        elif handler.command == "PUT" and "/items/" in handler.path:
            begun_again.set()
            refuse(handler)
        else:
            forward_without_items(handler)

    with site.store.failing(hides_the_published_attempt):
        arn = site.begin_backup()
        wait_until(begun_again.is_set, "the first attempt is withdrawn")
        site.put("later")
        site.server.kill()
    site.start()
    wait_until(lambda: site.backups()[arn] == "AVAILABLE", "the backup is there")
    assert archived_keys(site.bucket) == site.restored(arn) == ["a", "later"]


@pytest.mark.parametrize("lost", [None, "/items/", "/base.json"])
def test_a_late_entry_of_a_withdrawn_attempt_changes_nothing(site, own_server, tmp_path, lost):
    """With nothing lost, the first attempt is whole, and only listings were wrong."""
    held, begun_again = [], threading.Event()

    def delays_the_first_entry(handler):
        if stores_entry(handler) and not held:
            site.put("later")
            if lost:
                delete_object(site.bucket, lost)
            held.append(shallow_copy(handler))
            return refuse(handler)
        if held and handler.command == "PUT" and "/items/" in handler.path:
            begun_again.set()
        if held and not begun_again.is_set():
            return forward_without_items(handler)
        return handler.reply(*handler.forward())

    with site.store.failing(delays_the_first_entry):
        arn = site.back_up()
    assert held[0].forward()[0] == 200
    assert archived_keys(site.bucket) == site.restored(arn) == ["a", "later"]
    read_archive(site.bucket, "backup", "verify")

    site.server.kill()
    new = SiteInBucket(own_server, site.store, site.bucket, tmp_path / "new")
    wait_until(lambda: arn in new.backups(), "a new server lists the backup")
    assert new.restored(arn) == ["a", "later"]


def test_a_paused_node_leaves_the_entry_to_the_attempt_that_replaced_its_own(own_cluster, object_store, store):
    bucket = object_store.bucket()
    cluster = own_cluster(env={**os.environ, **bucket.environment(endpoint=store.endpoint)})
    tables.create(cluster.client(), name=TABLE)
    tables.put_many(cluster.client(), TABLE, [{"pk": {"S": "a"}}])
    reached, released, arrived = threading.Event(), threading.Event(), threading.Event()

    def holds_the_first_entry(handler):
        first = stores_entry(handler) and not reached.is_set()
        if first:
            reached.set()
            released.wait(2 * DEADLINE_S)
        handler.reply(*handler.forward())
        if first:
            arrived.set()

    with store.failing(holds_the_first_entry):
        maker = cluster.leader_of(TABLE)
        other = cluster.client(maker % 3 + 1, attempts=10)
        other.create_backup(TableName=TABLE, BackupName="nightly")
        wait_until(reached.is_set, "the entry is on its way")
        first_attempt = delete_object(bucket, "/items/").partition("/items/")[0]
        cluster.pause(maker)
        wait_until(
            lambda: other.list_backups()["BackupSummaries"][0]["BackupStatus"] == "AVAILABLE", "another node has finished"
        )
        released.set()
        wait_until(arrived.is_set, "the late entry is stored")
    cluster.resume(maker)
    wait_until(lambda: not any(name.startswith(first_attempt) for name in bucket.names()), "the first attempt is discarded")
    assert "1 item" in read_archive(bucket, "backup", "verify")


@pytest.fixture
def cancelled(site):
    """The server is stopped. Its only backup was cancelled when its attempt had been chosen, and had no entry yet."""
    chosen = threading.Event()

    def refuses_entries(handler):
        if not stores_entry(handler):
            return handler.reply(*handler.forward())
        chosen.set()
        return refuse(handler)

    with site.store.failing(refuses_entries):
        arn = site.begin_backup()
        wait_until(chosen.is_set, "the attempt is chosen")
        site.server.stop()
        site.start()
        stator("backup", "cancel", arn, "--endpoint", site.server.endpoint)
        site.server.stop()
    return site


def test_a_cancelled_backup_that_waits_for_its_deletion_is_not_damaged(cancelled):
    cancelled.start()
    wait_until(lambda: any(name.endswith("/backup.json") for name in cancelled.bucket.names()), "it has an entry")
    assert "1 item" in read_archive(cancelled.bucket, "backup", "verify")
    assert cancelled.backups() == {}


def test_a_cancelled_backup_is_not_deleted_from_the_wrong_archive(cancelled):
    """Its files would stay in the right one, where the server would later find it and list it."""
    del cancelled.server.env["STATOR_ARCHIVE"]
    cancelled.start()
    cancelled.logs("archive is unreachable")
    assert not (cancelled.server.data_dir / "archive" / "archive.json").exists()
