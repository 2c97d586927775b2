"""What point-in-time recovery costs: a put to a table with it, beside one without.

    deploy/python bench/recovery.py                   5 rounds of 5 s of each kind of put

Needs wrk: deploy/install bench.
"""

import argparse

from comparison import in_turns
from comparison.process import run_script


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    options = parser.parse_args()
    with in_turns.filled({"none": {}, "recovery": {}}) as servers:
        on = {"PointInTimeRecoveryEnabled": True}
        servers["recovery"].client().update_continuous_backups(TableName=in_turns.TABLE, PointInTimeRecoverySpecification=on)
        in_turns.compare(in_turns.runners(servers, in_turns.PUTS), options, in_turns.STORED_KEYS)


if __name__ == "__main__":
    run_script(main)
