"""The scrub goes on where it stopped, so a server that restarts more often than a pass takes still checks all its files."""

import random

import pytest
from harness import tables
from harness.file_damage import error_lines, garble
from harness.waiting import wait_until

MIB = 2**20


@pytest.mark.parametrize("ending", ["stop", "kill"])
def test_restarts_do_not_keep_the_scrub_from_the_last_stripe(
    own_server, tmp_path, ending
):
    # The position is saved at a stop, and otherwise every five seconds.
    stored_mib, mib_per_run = (6, 3) if ending == "stop" else (20, 12)
    server = own_server(data_dir=tmp_path / "data", args=["--scrub-rate", "0"])
    table = tables.create(server.client())
    draw = random.Random(1)
    items = [
        {"pk": {"S": str(n)}, "body": {"B": draw.randbytes(MIB // 32)}}
        for n in range(32 * stored_mib)
    ]
    tables.put_many(server.client(), table, items)
    assert server.stop() == 0
    file = max(
        server.data_dir.glob("stores/0/items-7/*.ldb"),
        key=lambda one: one.stat().st_size,
    )
    garble(file, file.stat().st_size // 2, 100)
    server.args[-1] = "2"
    log_bytes = sum(
        len(one.read_bytes().rstrip(b"\0"))
        for one in server.data_dir.glob("stores/0/log/segment-*")
    )

    def is_found():
        return file.name in error_lines(server.log_path.read_text())

    for run in range(8):
        server.start()
        enough = mib_per_run * MIB + (
            log_bytes if run == 0 else 0
        )  # the Raft log comes first, and counts as one file
        wait_until(
            lambda enough=enough: (
                is_found() or server.metric("stator_scrubbed_bytes_total") >= enough
            ),
            "it has read",
        )
        getattr(server, ending)()
        if is_found():
            assert run > 0, "one run was enough, so this shows nothing"
            return
    pytest.fail("the scrub never reaches the last stripe")
