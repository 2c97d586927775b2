"""What backups cost: a put to a table with point-in-time recovery beside one without, and how fast a backup is made and restored.

    deploy/python bench/recovery.py                   5 rounds of 5 s of each kind of put; then 200,000 items of 1 KB

Needs wrk: deploy/install bench.
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import pathlib
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "tests"), str(HERE / "side_by_side")]
import in_turns
from harness.server import BINARY, Server
from job_times import ITEM_BYTES, time_jobs, write_items
from side_by_side import STORED_ROWS, TABLE, fill


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    parser.add_argument("--items", type=int, default=200_000, help="items of the backup (default: 200,000)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="stator-recovery-") as folder:
        servers = {name: Server(data_dir=pathlib.Path(folder) / name) for name in ("none", "recovery")}
        try:
            for server in servers.values():
                server.start()
                fill(server)
            on = {"PointInTimeRecoveryEnabled": True}
            servers["recovery"].client().update_continuous_backups(TableName=TABLE, PointInTimeRecoverySpecification=on)
            in_turns.compare(servers, options, STORED_ROWS)
            servers["recovery"].stop()
            back_up(servers["none"], pathlib.Path(folder), options.items)
        finally:
            for server in servers.values():
                if server.alive():
                    server.stop()


def back_up(server, folder, items):
    seconds = time_jobs(BINARY, server.endpoint, write_items(folder / "items.jsonl", items))
    size = items * ITEM_BYTES / 1e6
    print(f"{size:,.0f} MB of {ITEM_BYTES}-byte items: backed up at {size / seconds['backup']:.0f} MB/s, "
          f"restored at {size / seconds['restore']:.0f} MB/s")  # fmt: skip


if __name__ == "__main__":
    main()
