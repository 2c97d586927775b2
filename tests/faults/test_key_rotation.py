"""A data key is deleted only when no file names it, even if a file is written to while it is encrypted again."""

import contextlib
import os
import pathlib

from harness import counted_writes
from harness.waiting import wait_until

BODY_BYTES = 150_000


def is_open(server, folder):
    """Whether the process has a file of that folder open."""
    for link in pathlib.Path(f"/proc/{server.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # The server may be closing the connection of the last write.
            if link.readlink().parent == folder:
                return True
    return False


def test_a_stream_that_is_written_to_during_rotations_keeps_its_records(own_server, tmp_path, long_run):
    folder, key_file, master_keys = tmp_path / "data", tmp_path / "master.key", []
    changes = folder / "stores/0/changes"

    def rotate():
        master_keys.insert(0, os.urandom(32).hex() + "\n")
        written = key_file.with_suffix(".new")
        written.touch(0o600)
        written.write_text("".join(master_keys))
        written.rename(key_file)

    def rewrites():
        return server.log_path.read_text().count("files were encrypted")

    rotate()
    # With large write buffers there are no table files, which would keep an old key alive for their own sake.
    server = own_server(data_dir=folder, args=["--memory", "8GB", "--encrypt-data", "on", "--master-key", f"file:{key_file}"])
    table = counted_writes.create(server.client(), server.port, BODY_BYTES)
    for _ in range(5 if long_run else 1):
        # A sync closes the stream's file until the next write, and only a closed file is copied.
        counted_writes.count(server.port, table, 10)
        wait_until(lambda: not is_open(server, changes) or counted_writes.count(server.port, table, 1), "the file is closed")
        before = rewrites()
        rotate()
        wait_until(lambda before=before: rewrites() > before, "the files have a new key")

        before = rewrites()
        rotate()
        wait_until(lambda before=before: any(changes.glob("*-*-*.*")) or rewrites() > before, "a copy is being made")
        counted_writes.count(server.port, table, 1)
        wait_until(lambda: not any(changes.glob("*-*-*.*")), "the copy is finished or given up")
        assert server.stop() == 0
        server.start()
        counted_writes.check_stream(server.client(), server.streams(), table)
