"""What monitoring costs: the time of a scrape beside many busy tables, and a put beside one of a build without the metrics.

    deploy/python bench/monitoring.py --tables 1000 --baseline OTHER/stator
"""

import argparse
import statistics
import time

from comparison import data, in_turns, shared
from comparison.process import run_script

SCRAPES = 21


def measure_scrapes(count: int) -> None:
    with shared.serving() as server:
        caller = data.Caller(server.port)
        client, key = server.client(), {"pk": {"S": "a"}}
        for number in range(count):
            table = f"table-{number:05}"
            data.create(caller, table)
            client.put_item(TableName=table, Item=key)
            client.get_item(TableName=table, Key=key)
            client.scan(TableName=table)
        milliseconds = []
        for _ in range(SCRAPES):
            begun = time.perf_counter()
            text = server.metrics()
            milliseconds.append((time.perf_counter() - begun) * 1000)
        series = sum(not line.startswith("#") for line in text.splitlines())
        print(f"scrape with {count:,} tables: median {statistics.median(milliseconds):.1f} ms, at most {max(milliseconds):.1f} ms, "
              f"{series:,} series, {len(text) / 1024:,.0f} KiB", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--tables", type=int, default=1000, help="tables during the scrapes (default: 1000)")
    parser.add_argument("--baseline", help="another build of stator to compare puts with")
    in_turns.add_options(parser)
    options = parser.parse_args()
    measure_scrapes(options.tables)
    if options.baseline:
        with in_turns.filled({"baseline": {"binary": options.baseline}, "this": {}}) as servers:
            in_turns.compare(in_turns.runners(servers, in_turns.PUTS), options)


if __name__ == "__main__":
    run_script(main)
