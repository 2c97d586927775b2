"""Processor time and messages for a put on 3, 6 and 9 processes, with the same load on each partition. Takes 90 s."""

import argparse

from comparison import cluster_size, options, publish, results, shared
from comparison.process import run_script


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--nodes", type=options.numbers, default=[3, 6, 9], metavar="N,...", help="sizes of the clusters, 3 to 9 [3,6,9]")
    parser.add_argument("--partitions", type=options.at_least(1), default=2, metavar="N", help="partitions for each node [2]")
    parser.add_argument("--rate", type=options.at_least(1), default=20, metavar="N", help="puts a second for each partition [20]")
    parser.add_argument("--rounds", type=options.at_least(1), default=results.ROUNDS_MIN, help="[3]")
    parser.add_argument("--seconds", type=options.at_least(1), default=5, help="seconds of a round [5]")
    options.add_common(parser)
    chosen = parser.parse_args()
    if not all(3 <= size <= 9 for size in chosen.nodes):
        parser.error("--nodes: the launcher starts clusters of 3 to 9 processes")
    if not chosen.binary.exists():
        parser.error(f"there is no {chosen.binary}")
    if chosen.write_docs and (reason := results.too_short(chosen.rounds, chosen.seconds)):
        parser.error(reason)
    with shared.scratch_folder() as folder:
        raw = {"command": options.command("bench/cluster_size.py"), **cluster_size.measure(chosen, folder)}
    publish.report("cluster_size", raw, chosen)


if __name__ == "__main__":
    run_script(main)
