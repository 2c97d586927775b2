#!/usr/bin/env python3
"""What a SELECT by its whole key costs beside the GetItem that it stands for.

    deploy/python bench/statements.py                  5 rounds of 5 s of each
    deploy/python bench/statements.py --rounds 10

One process with 10,000 items; wrk on the same cores. The rounds alternate. Compared are the processor time that the server takes for
each request, which other load on the machine changes least, and the rate. Needs wrk: deploy/install bench.
"""

import argparse
import json

from comparison import in_turns, load, shared, work
from comparison.process import run_script

SELECT = {"Statement": f"SELECT * FROM {in_turns.TABLE} WHERE pk = ?", "Parameters": [{"S": work.KEY}], "ConsistentRead": True}
KINDS = {"GetItem": in_turns.GETS, "SELECT": [work.Template(1, "/", "ExecuteStatement", json.dumps(SELECT))]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    options = parser.parse_args()
    with shared.serving() as server:
        in_turns.fill(server)
        runners = {kind: in_turns.runner(load.target_of(server), templates) for kind, templates in KINDS.items()}
        in_turns.compare(runners, options, in_turns.STORED_KEYS)


if __name__ == "__main__":
    run_script(main)
