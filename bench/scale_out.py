"""Throughput of one table on 3, 6 and 9 nodes with equal CPU quotas and default settings. Needs root, and takes nine minutes."""

import argparse

from comparison import options, publish, results, scale_out, shared
from comparison.process import run_script


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--nodes", type=options.numbers, default=[3, 6, 9], metavar="N,...", help="sizes of the clusters, 3 to 9 [3,6,9]")
    parser.add_argument("--quota", type=float, default=0.125, metavar="CORES", help="CPU quota of each node [0.125]")
    parser.add_argument("--warm-up", type=options.at_least(1), default=120, metavar="SECONDS", help="load before the first round [120]")
    parser.add_argument("--only", choices=scale_out.TITLES, help="send only this kind of request, also during the warm-up")
    parser.add_argument("--grow", action="store_true", help="add the nodes to one cluster, under load")
    parser.add_argument("--rounds", type=options.at_least(1), default=results.ROUNDS_MIN, help="[3]")
    parser.add_argument("--seconds", type=options.at_least(1), default=5, help="seconds of a round [5]")
    options.add_common(parser)
    chosen = parser.parse_args()
    if chosen.nodes != sorted(set(chosen.nodes)) or not all(3 <= size <= 9 for size in chosen.nodes):
        parser.error("--nodes: give ascending sizes from 3 to 9")
    if not 0.05 <= chosen.quota <= 1000:
        parser.error("--quota: give from 0.05 to 1000 cores")
    if not chosen.binary.exists():
        parser.error(f"there is no {chosen.binary}")
    if chosen.write_docs and (reason := results.too_short(chosen.rounds, chosen.seconds)):
        parser.error(reason)
    with shared.scratch_folder() as folder:
        raw = {"command": options.command("bench/scale_out.py"), **scale_out.measure(chosen, folder)}
    publish.report("scale_out", raw, chosen)


if __name__ == "__main__":
    run_script(main)
