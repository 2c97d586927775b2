"""Sends a seeded mix of requests to servers in each usual configuration, and stops them so that they write their profiles."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import signal
import sys
import tempfile
import time

from training import servers, workload
from training.client import Client, Endpoint, TrainingError

CONNECTIONS = 9  # so that requests share syncs and log entries, as they do under load
SEED = 1


def train(endpoint: Endpoint, rounds: int) -> None:
    def run(number: int) -> None:
        with contextlib.closing(Client(endpoint)) as client:
            workload.Workload(client, SEED + number).run(rounds)

    with contextlib.closing(Client(endpoint)) as client:
        workload.create_tables(client)
    with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(run, range(CONNECTIONS)))


def main() -> None:
    parser = argparse.ArgumentParser(prog="deploy/train", description=__doc__)
    parser.add_argument("binary", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--rounds", type=int, default=5, help="how often each connection sends the mix of requests [5]")
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="stator-training-") as scratch:
        binary, folder = options.binary, pathlib.Path(scratch)
        for title, running in {
            "one process with few threads": servers.single(binary, folder / "small", cores=2, signed=False),
            "one process with many threads and signatures": servers.single(binary, folder / "large", cores=8, signed=True),
            "three processes with few threads": servers.cluster(binary, folder / "three-small", cores=2),
            "three processes with many threads": servers.cluster(binary, folder / "three-large", cores=4),
        }.items():
            begun = time.monotonic()
            with running as endpoint:
                train(endpoint, options.rounds)
            print(f"trained {title}: {time.monotonic() - begun:.1f} s", flush=True)


if __name__ == "__main__":
    try:
        main()
    except (TrainingError, OSError) as failure:
        sys.exit(f"deploy/train: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
