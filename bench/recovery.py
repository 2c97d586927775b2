"""What backups cost: a put to a table with point-in-time recovery beside one without, and how fast a backup is made and restored.

    deploy/python bench/recovery.py                   5 rounds of 5 s of each kind of put; then 200,000 items of 1 KB

Needs wrk: deploy/install bench.
"""

import argparse

from comparison import in_turns, shared
from comparison.job_times import ITEM_BYTES, time_jobs, write_items
from comparison.process import run_script


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    parser.add_argument("--items", type=int, default=200_000, help="items of the backup (default: 200,000)")
    options = parser.parse_args()
    with in_turns.filled({"none": {}, "recovery": {}}) as servers:
        on = {"PointInTimeRecoveryEnabled": True}
        servers["recovery"].client().update_continuous_backups(TableName=in_turns.TABLE, PointInTimeRecoverySpecification=on)
        in_turns.compare(in_turns.runners(servers, in_turns.PUTS), options, in_turns.STORED_KEYS)
        servers["recovery"].stop()
        back_up(servers["none"].endpoint, options.items)


def back_up(endpoint: str, items: int) -> None:
    with shared.scratch_folder() as folder:
        seconds = time_jobs(shared.BINARY, endpoint, write_items(folder / "items.jsonl", items))
    size = items * ITEM_BYTES / 1e6
    print(f"{size:,.0f} MB of {ITEM_BYTES}-byte items: backed up at {size / seconds['backup']:.0f} MB/s, "
          f"restored at {size / seconds['restore']:.0f} MB/s")  # fmt: skip


if __name__ == "__main__":
    run_script(main)
