"""Counts the instructions, allocations and system calls of one PutItem and one GetItem in a single process, under valgrind.

    deploy/python bench/request_cost.py [--binary build/release/stator] [--profiles FOLDER]

Counts show changes that are too small for a timing. Each is the difference between a long run and a short one, over the difference
in requests.
"""

import argparse
import itertools
import pathlib
import shutil

from comparison import data, shared, work
from comparison.callgrind import CountedServer, read_profile, send_in_rounds
from comparison.process import run_script

CONNECTIONS = 32
SIZES = (100, 1000)
SHORT_RUN, LONG_RUN = 8, 72  # requests on each connection
KEYS = CONNECTIONS * LONG_RUN


def profile_of(server: CountedServer, template: work.Template, rounds: int) -> pathlib.Path:
    # Each run writes other values, since a put that changes nothing costs less.
    requests = [work.filled_in(template.text(server.port), number * 7919 % KEYS, rounds) for number in range(rounds * CONNECTIONS)]
    server.begin()
    send_in_rounds(server.port, CONNECTIONS, itertools.batched(requests, CONNECTIONS, strict=True))
    return server.end()


def measure(server: CountedServer, profiles: pathlib.Path | None) -> None:
    print("| request | instructions | allocations | system calls |\n|---|---|---|---|")
    requests = (LONG_RUN - SHORT_RUN) * CONNECTIONS
    caller = data.Caller(server.port)
    for size in SIZES:
        data.create(caller, work.table(size))
        data.fill_table(caller, size, KEYS)
    for size in SIZES:
        for name in ("put", "get"):
            template = work.dynamodb(name, size)[0]
            short = read_profile(profile_of(server, template, SHORT_RUN))
            profile = profile_of(server, template, LONG_RUN)
            long = read_profile(profile)
            print(
                f"| {template.operation}, {work.SIZES[size]} | {(long.instructions - short.instructions) / requests:,.0f} "
                f"| {(long.allocations - short.allocations) / requests:.1f} "
                f"| {(long.system_calls - short.system_calls) / requests:.2f} |",
                flush=True,
            )
            if profiles:
                profiles.mkdir(parents=True, exist_ok=True)
                shutil.copy(profile, profiles / f"{name}-{size}.callgrind")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="an optimised build [%(default)s]")
    parser.add_argument("--profiles", type=pathlib.Path, help="a folder for the profiles of the long runs, for callgrind_annotate")
    options = parser.parse_args()
    with shared.scratch_folder() as folder:
        server = CountedServer(options.binary, folder)
        try:
            server.process.wait_for(server.listens)
            measure(server, options.profiles)
        finally:
            server.process.stop()


if __name__ == "__main__":
    run_script(main)
