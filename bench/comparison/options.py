"""The options of bench/compare."""

import argparse
import pathlib
import shlex
import sys
from collections.abc import Callable, Sequence

from comparison import peers, results, shared, work

BUILT = shared.ROOT / "build/release/stator"  # made where it is missing
# By part: the servers that can take part, and those that do unless --only names others.
ORDERS = {"large": ["stator", "dynamodb-local", "dynoxide", "etcd"], "application": ["stator", "dynamodb-local", "dynoxide"]}
ORDERS |= {"patterns": ORDERS["application"], "cpu_time": ORDERS["application"], "beyond_memory": ORDERS["large"]}
POSSIBLE = ORDERS | {"fill": [name for name in peers.NAMES if name != "redis"], "cluster": ["stator", "etcd"]}
USUAL = POSSIBLE | {"rates": ["stator", "dynalite", "dynamodb-local", "dynoxide", "etcd"], "fill": ["stator", "etcd"]}
USUAL["beyond_memory"] = USUAL["fill"]
SECONDS = {"fill": results.FILL_INTERVAL_S, "large": 20, "application": 10, "beyond_memory": 5}
ITEMS = {"large": 500_000, "beyond_memory": 10_000_000}


def some_of(known: Sequence[str]) -> Callable[[str], list[str]]:
    """Reads names with commas between them; their order is that of `known`."""

    def read(text: str) -> list[str]:
        chosen = text.split(",")
        if unknown := [name for name in chosen if name not in known]:
            raise argparse.ArgumentTypeError(f"there is no {unknown[0]!r}; there are {', '.join(known)}")
        return [name for name in known if name in chosen]

    return read


def at_least(least: int) -> Callable[[str], int]:
    def read(text: str) -> int:
        if not text.isdecimal() or int(text) < least:
            raise argparse.ArgumentTypeError(f"{text!r} is no number from {least}")
        return int(text)

    return read


def numbers(text: str) -> list[int]:
    return [at_least(1)(part) for part in text.split(",")]


def sizes(text: str) -> list[int]:
    return [int(size) for size in some_of([str(size) for size in work.SIZES])(text)]


def that_matter(words: Sequence[str]) -> list[str]:
    """The command line without what says where something is or goes."""
    others = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    others.add_argument("--binary")
    others.add_argument("--baseline")
    others.add_argument("--keep")
    others.add_argument("--output")
    others.add_argument("--write-docs", action="store_true")
    return others.parse_known_args(words)[1]


def command(program: str) -> str:
    """What a reader types to repeat this run."""
    return shlex.join([program, *that_matter(sys.argv[1:])])


def add_outputs(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--output", type=pathlib.Path, metavar="FILE", help="write what each round measured as JSON")
    parser.add_argument("--write-docs", action="store_true", help="save the results in bench/results, and write the docs from them")


def add_common(parser: argparse.ArgumentParser) -> None:
    """The options that the other published benchmarks have too."""
    parser.add_argument("--binary", type=lambda text: pathlib.Path(text).resolve(), default=str(shared.BINARY), metavar="PATH",
                        help="Stator's [$STATOR_BINARY or build/release/stator]")  # fmt: skip
    parser.add_argument("--flags", type=shlex.split, default=[], metavar="TEXT", help="more options for Stator, as in --flags='--http-threads 2'")
    add_outputs(parser)


def parser_of_compare() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="bench/compare",
        allow_abbrev=False,
        description="Installs other databases, measures them and Stator in turn, and prints tables.",
        epilog="Without options it measures the published rates of one process, in about 11 minutes.",
    )
    parts = parser.add_argument_group("instead of the rates of one process").add_mutually_exclusive_group()
    for part, meaning in {
        "fill": "a sustained fill of Stator and etcd, 4 minutes each",
        "cluster": "three processes with 1 and 64 partitions, beside three of etcd, 1 minute",
        "large": "puts, gets and a start after a kill, with a table of --items items of 1 KB [500000]",
        "application": "puts to a table with two global indexes, a stream, recovery and a trigger, on three processes",
        "patterns": "a job queue, a leaderboard and five more access patterns, as their history grows; 4 minutes",
        "cpu_time": "the CPU time of all kinds of requests, small and large, on disk and in memory; 7 minutes",
        "scale": "Stator alone, with more items, tables, partitions and threads",
        "beyond_memory": "a table that grows to --items items [10000000] under a memory limit, beside etcd and RocksDB's db_bench; needs root",
        "redraw": "measure nothing; write the docs from bench/results",
    }.items():
        parts.add_argument(f"--{part.replace('_', '-')}", dest="part", action="store_const", const=part, help=meaning)
    parser.set_defaults(part="rates")
    parser.add_argument("--only", type=some_of(peers.NAMES), metavar="PEER,...", help=f"of {', '.join(peers.NAMES)}")
    parser.add_argument("--work", type=some_of(list(work.WORKS)), metavar="WORK,...", help=f"of {', '.join(work.WORKS)}")
    parser.add_argument("--rounds", type=at_least(1), help="rounds, in each of which all are measured [3]")
    parser.add_argument("--seconds", type=at_least(1), help="seconds of a measurement [2; --large: 20; --application: 10], or of an interval of the fill [10]")
    parser.add_argument("--fill-seconds", type=at_least(1), default=results.FILL_SECONDS_MIN, metavar="N", help="of each server's fill [240]")
    parser.add_argument("--connections", type=numbers, nargs="+", metavar="N,...",
                        help="the first for all work, the others for items of 1 KB [32]")  # fmt: skip
    parser.add_argument("--sizes", type=sizes, metavar="BYTES,...", help=f"of {', '.join(map(str, work.SIZES))} [100,1000]")
    parser.add_argument("--items", type=at_least(100), help="items of each size [10000]")
    parser.add_argument("--seed", type=at_least(0), default=1, help="of the order and of the keys [1]")
    extent = parser.add_mutually_exclusive_group()
    extent.add_argument("--full", action="store_true", help="all peers and sizes, with 32 and 128 connections: 40 minutes; --scale: smaller steps too")
    extent.add_argument("--quick", action="store_true", help="all work and peers in 2 rounds of 1 s, on 2000 items of 1 KB: under 5 minutes")
    add_common(parser)
    orders = parser.add_argument_group("with --large, --application, --patterns, --cpu-time or --beyond-memory")
    orders.add_argument("--baseline", type=lambda text: pathlib.Path(text).resolve(), metavar="PATH", help="another build, instead of the peers")
    orders.add_argument("--keep", type=lambda text: pathlib.Path(text).resolve(), metavar="FOLDER", help="keeps what --large loads for later runs")
    cpu_time = parser.add_argument_group("with --cpu-time")
    cpu_time.add_argument("--shapes", default="", metavar="REGEX", help="only the requests whose titles match, such as PartiQL")
    scale = parser.add_argument_group("with --scale")
    scale.add_argument("--items-max", type=at_least(1), default=10_000_000, metavar="N", help="[10000000, which take about 1 GB of disk]")
    scale.add_argument("--tables-max", type=at_least(1), default=10_000, metavar="N", help="[10000]")
    scale.add_argument("--partitions-max", type=at_least(1), default=1000, metavar="N", help="[1000]")
    scale.add_argument("--threads-max", type=at_least(1), default=16, metavar="N", help="[16]")
    beyond = parser.add_argument_group("with --beyond-memory")
    beyond.add_argument("--memory-mib", type=at_least(64), default=512, metavar="N", help="Stator's --memory, and each server's limit [512]")
    beyond.add_argument("--item-bytes", type=at_least(100), default=1000, metavar="N", help="[1000]")
    beyond.add_argument("--load-seconds", type=at_least(1), default=1800, metavar="N", help="a server that needs longer for one size is stopped [1800]")
    beyond.add_argument("--growth", type=at_least(2), default=10, metavar="N", help="the table is also measured at one Nth of its size [10]")
    return parser


def fill_in_defaults(options: argparse.Namespace) -> None:
    quick, full = options.quick, options.full
    usual = ["stator"] if options.baseline else USUAL.get(options.part, ["stator"])
    options.only = options.only or (peers.NAMES if options.part == "rates" and (quick or full) else usual)
    options.brief = not (options.work or quick or full)
    options.work = options.work or list(work.WORKS)
    options.rounds = options.rounds or (2 if quick else results.ROUNDS_MIN)
    options.seconds = options.seconds or (1 if quick else SECONDS.get(options.part, results.SECONDS_MIN))
    connections = [number for word in options.connections or [] for number in word]
    options.connections = connections or ([32, 128] if full else [32])
    options.sizes = options.sizes or ([1000] if quick else list(work.SIZES) if full else [100, 1000])
    options.items = options.items or (2000 if quick else ITEMS.get(options.part, 10_000))


def why_refused(options: argparse.Namespace) -> str | None:
    if options.part == "redraw":
        return None
    if not options.binary.exists() and options.binary != BUILT.resolve():
        return f"there is no {options.binary}"
    if options.baseline and (options.part not in ORDERS or options.write_docs):
        return "--baseline needs --large, --application, --patterns, --cpu-time or --beyond-memory, and is not published"
    if options.baseline and not options.baseline.exists():
        return f"there is no {options.baseline}"
    if options.keep and options.part != "large":
        return "--keep needs --large"
    possible = POSSIBLE.get(options.part, peers.NAMES)
    if not set(options.only) <= set(possible):
        return f"--{options.part} measures only {', '.join(possible)}"
    if options.part != "fill":
        return results.too_short(options.rounds, options.seconds) if options.write_docs else None
    if options.fill_seconds % options.seconds:
        return f"--fill-seconds must be a multiple of the interval, {options.seconds} s"
    return results.fill_too_short(options.fill_seconds, options.seconds) if options.write_docs else None


def parse(words: Sequence[str] | None = None) -> argparse.Namespace:
    parser = parser_of_compare()
    options = parser.parse_args(words)
    fill_in_defaults(options)
    if reason := why_refused(options):
        parser.error(reason)
    return options
