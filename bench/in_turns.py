"""Servers of this build that differ in one thing, asked in turns: what a put takes of the processor, which other load on the machine
changes least, and the rate."""

# mypy: ignore-errors
# The harness of the tests, which it uses, has no types.
import contextlib
import statistics

import side_by_side
from harness.cluster import cpu_seconds


def add_options(parser):
    parser.add_argument("--rounds", type=int, default=5, help="rounds of each (default: 5)")
    parser.add_argument("--seconds", type=int, default=5, help="seconds a round (default: 5)")
    parser.add_argument("--connections", type=int, default=32, help="wrk's connections (default: 32)")


@contextlib.contextmanager
def filled(servers):
    """Starts `servers`, {name: server}, fills each with the benchmark's table, and ends them afterwards."""
    with contextlib.ExitStack() as stack:
        for server in servers.values():
            stack.callback(server.end)
            server.start()
            side_by_side.fill(server)
        yield


def compare(servers, options, *more, kind="PutItem", prepare=lambda name, number: ()):
    """Prints the medians of `servers`, {name: server}, and how the last one compares with the first. `more`, and what `prepare` returns
    for a round, go to wrk's script."""
    results = {name: [] for name in servers}
    for number in range(options.rounds + 1):  # the first one warms up
        for name in list(servers) if number % 2 == 0 else list(servers)[::-1]:
            given = [*more, *prepare(name, number)]
            before = cpu_seconds(servers[name].pid)
            result = side_by_side.run_wrk(servers[name], kind, options.seconds, options.connections, number, *given)
            result["cpu"] = (cpu_seconds(servers[name].pid) - before) * 1e6 / max(result["requests"], 1)
            results[name].append(result)
    middle = {
        name: {field: statistics.median(one[field] for one in rounds[1:]) for field in ("cpu", "rate", "p99")}
        for name, rounds in results.items()
    }
    for name, median in middle.items():
        print(f"{name:<9} {median['cpu']:6.1f} us of the processor  {median['rate']:9,.0f} a second  p99 {median['p99']:.1f} ms", flush=True)
    first, *_, last = middle
    print(f"{last} beside {first}: {middle[last]['rate'] / middle[first]['rate']:.2f} of the rate, "
          f"{middle[first]['cpu'] / middle[last]['cpu']:.2f} of the puts in the same processor time", flush=True)  # fmt: skip
