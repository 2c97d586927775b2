"""Each thread's share of a server's processor time, under puts to a table of many partitions.

The busiest thread limits what more cores could gain, so this says something on a small machine too.
"""

import argparse
import collections
import contextlib
import pathlib

from comparison import in_turns, load, shared
from comparison.process import Failed, run_script

THREAD_LABELS = {"caf.multiplexer": "actor worker"}
SHARE_SHOWN_MIN = 0.002


def thread_times(pid: int) -> collections.Counter[tuple[str, int]]:
    """Nanoseconds on a processor, by the thread's name and id."""
    times: collections.Counter[tuple[str, int]] = collections.Counter()
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has ended
            times[(task / "comm").read_text().strip(), int(task.name)] = int((task / "schedstat").read_text().split()[0])
    return times


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--binary", type=pathlib.Path, default=shared.BINARY, help="the server [build/release/stator]")
    parser.add_argument("--cores", type=int, default=8, help="the server's --cores [8]")
    parser.add_argument("--partitions", type=int, default=16, help="partitions of the table [16]")
    parser.add_argument("--connections", type=int, default=128, help="wrk's connections [128]")
    parser.add_argument("--seconds", type=int, default=5, help="length of the run [5]")
    chosen = parser.parse_args()
    with shared.serving(chosen.binary, [f"--cores={chosen.cores}", f"--partitions-per-table={chosen.partitions}"]) as server:
        in_turns.fill(server, items=0)
        before = thread_times(server.pid)
        puts = load.wrk(load.target_of(server), in_turns.PUTS, in_turns.load_of(chosen, in_turns.MANY_KEYS))["requests"]
        used = thread_times(server.pid) - before
    if not puts or not used:
        raise Failed("nothing was measured; give more --seconds")
    for (name, _), nanoseconds in used.most_common():
        if nanoseconds >= SHARE_SHOWN_MIN * used.total():
            print(f"{THREAD_LABELS.get(name, name):16} {nanoseconds / used.total():6.1%}")
    print(f"{puts:,.0f} puts, {used.total() / puts / 1000:.1f} µs of processor time each")


if __name__ == "__main__":
    run_script(main)
