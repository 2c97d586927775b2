"""What monitoring costs: the time of a scrape beside many busy tables, and a put beside one of a build without the metrics.

    deploy/python bench/monitoring.py --tables 1000 --baseline OTHER/stator
"""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import argparse
import pathlib
import statistics
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE.parent / "tests"), str(HERE / "side_by_side")]
import in_turns
import side_by_side
from harness import tables
from harness.server import BINARY, Server

SCRAPES = 21


def measure_scrapes(count):
    server = Server(data_dir=side_by_side.fresh_folder("scrapes"))
    try:
        server.start()
        client, key = server.client(), {"pk": {"S": "a"}}
        for number in range(count):
            table = tables.create(client, name=f"table-{number:05}")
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
    finally:
        server.end()


def compare_puts(options):
    binaries = {"baseline": options.baseline, "this": BINARY}
    servers = {name: Server(data_dir=side_by_side.fresh_folder(name), binary=binary) for name, binary in binaries.items()}
    with in_turns.filled(servers):
        in_turns.compare(servers, options)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--tables", type=int, default=1000, help="tables during the scrapes (default: 1000)")
    parser.add_argument("--baseline", help="another build of stator to compare puts with")
    in_turns.add_options(parser)
    options = parser.parse_args()
    measure_scrapes(options.tables)
    if options.baseline:
        compare_puts(options)


if __name__ == "__main__":
    main()
