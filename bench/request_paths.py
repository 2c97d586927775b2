"""Compares the two request paths: turns that run in place, and turns that actors take. Run it on two cores.

    deploy/python bench/request_paths.py

Needs wrk: deploy/install bench.
"""

import argparse

from comparison import in_turns
from comparison.process import run_script

REQUESTS = {"GetItem": (in_turns.GETS, in_turns.STORED_KEYS), "PutItem": (in_turns.PUTS, in_turns.MANY_KEYS)}
# Three is the smallest number of cores with which actors take all turns.
PATHS = {"by actors": {"args": ["--cores", "3"]}, "in place": {"args": ["--cores", "2"]}}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    in_turns.add_options(parser)
    options = parser.parse_args()
    with in_turns.filled(PATHS) as servers:
        for kind, (templates, keys) in REQUESTS.items():
            print(kind)
            in_turns.report(in_turns.measure(in_turns.runners(servers, templates), in_turns.load_of(options, keys), options.rounds))


if __name__ == "__main__":
    run_script(main)
