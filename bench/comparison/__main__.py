"""Runs bench/compare: measures one part, prints its tables, and writes them where the options say."""

import argparse
import sys

from comparison import (
    application,
    beyond_memory,
    cluster,
    cpu_time,
    docs,
    fill,
    large,
    options,
    patterns,
    publish,
    rates,
    scale,
    shared,
)
from comparison.process import Failed

MEASURE = {
    "rates": rates.measure,
    "fill": fill.measure,
    "cluster": cluster.measure,
    "large": large.measure,
    "application": application.measure,
    "patterns": patterns.measure,
    "cpu_time": cpu_time.measure,
    "scale": scale.measure,
    "beyond_memory": beyond_memory.measure,
}


def run_part(chosen: argparse.Namespace) -> list[str]:
    """Returns why something is missing."""
    with shared.scratch_folder() as folder:
        raw, reasons = MEASURE[chosen.part](chosen, folder)
    if not raw.get("work") and not raw.get("servers"):
        raise Failed(f"nothing was measured: {'; '.join(reasons) or 'these servers lack these operations'}")
    publish.report(chosen.part, {"command": options.command("bench/compare"), "seed": chosen.seed, **raw}, chosen, reasons)
    return reasons


def main() -> None:
    chosen = options.parse()
    if chosen.part == "redraw":
        publish.redraw()
    elif reasons := run_part(chosen):
        print("\nLeft out:\n" + "\n".join(f"- {reason}" for reason in reasons))


if __name__ == "__main__":
    try:
        main()
    except (Failed, docs.NoSection) as failure:
        sys.exit(f"bench/compare: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
