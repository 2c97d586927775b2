"""Commands work as containers run them: as process 1, as root on another account's files, and on unusual mounts."""

import os
import pathlib
import signal
import struct
import subprocess

import pytest
from harness import commands, tables
from harness.server import BINARY
from harness.table_copy import STREAM, numbered
from harness.waiting import DEADLINE_S

pytestmark = [pytest.mark.no_round_trip, pytest.mark.skipif(os.geteuid() != 0, reason="mounts and namespaces need root")]

OTHER_ACCOUNT = 1234
ACL_NAME = "system.posix_acl_access"


@pytest.fixture
def table(server):
    name = tables.create(server.client(), StreamSpecification=STREAM)
    tables.put_many(server.client(), name, numbered(1))
    return name


def with_mount(mount, *words):
    return ["unshare", "--mount", "sh", "-c", f'mount {mount} && exec "$@"', "sh", BINARY, *words]


def test_process_1_ends_on_sigterm(server, table):
    words = "stream", "tail", table, "--from", "trim_horizon", "--endpoint-url", server.endpoint
    with subprocess.Popen(["unshare", "--pid", "--kill-child", BINARY, *words], stdout=subprocess.PIPE) as parent:
        try:
            assert b"k0" in parent.stdout.readline()
            os.kill(int(pathlib.Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_text()), signal.SIGTERM)
            assert parent.wait(DEADLINE_S) == 128 + signal.SIGTERM
        finally:
            parent.kill()


def test_a_mounted_file_is_refused_with_a_remedy(server, own_server, table, tmp_path):
    (tmp_path / "file").touch()
    target = own_server()
    for words in (
        ["export", table, "file", "--force", "--endpoint-url", server.endpoint],
        ["copy", table, "--state-file", "file", "--from", server.endpoint, "--to", target.endpoint],
    ):
        done = subprocess.run(with_mount("--bind file file", *words), cwd=tmp_path, capture_output=True, timeout=DEADLINE_S, check=False)
        assert done.returncode == 1 and b"mount its folder instead" in done.stderr
    assert not target.client().list_tables()["TableNames"]


def test_a_replaced_file_keeps_its_access_unless_anybody_could_have_created_it(server, table, tmp_path):
    def export():
        assert "1 item written" in commands.run("export", table, file, "--force", "--endpoint-url", server.endpoint).stdout
        return file.stat().st_uid, file.stat().st_gid, file.stat().st_mode & 0o777

    file = tmp_path / "items.jsonl"
    file.touch()
    file.chmod(0o660)
    os.chown(file, OTHER_ACCOUNT, OTHER_ACCOUNT)
    assert export() == (OTHER_ACCOUNT, OTHER_ACCOUNT, 0o660)

    entries = [(1, 6, -1), (2, 4, 99), (4, 0, -1), (16, 4, -1), (32, 0, -1)]  # user 99 may read, and the group may not
    acl = struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)
    os.setxattr(file, ACL_NAME, acl)
    export()
    assert os.getxattr(file, ACL_NAME) == acl

    tmp_path.chmod(0o1777)
    assert export()[:2] == (0, 0)


@pytest.mark.parametrize(("file_system", "warns"), [("ramfs", True), ("tmpfs", False)])
def test_a_server_warns_if_it_cannot_reserve_space(tmp_path, file_system, warns):
    (tmp_path / "disk").mkdir()
    command = with_mount(f"-t {file_system} none disk", "serve", "--data-dir", "disk/data", "--port", "0", "--admin-port", "0")
    with subprocess.Popen(command, cwd=tmp_path, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        started = any(line.startswith("Ctrl-C") for line in process.stdout)
        process.terminate()
        log = process.communicate(timeout=DEADLINE_S)[1]
    assert started and ("cannot reserve space" in log) == warns, log
