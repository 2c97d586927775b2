"""The table of bench/round_trips.py, and its sentences in the README."""

from comparison import tables
from comparison.results import Raw


def text(raw: Raw) -> str:
    rows = [[request, f"{count:.2f}"] for request, count in raw["counts"].items()]
    parts = [
        f"A round trip between the three nodes takes {raw['round_trip_ms']:g} ms. Each figure is the median latency divided by that time.",
        tables.table("Request", ["Round trips"], rows),
    ]
    if rebuild := raw.get("rebuild"):
        parts.append(
            f"An empty node is rebuilt from a snapshot of {rebuild['megabytes']:,} MB in {rebuild['far']:.1f} s at this distance, "
            f"and in {rebuild['near']:.1f} s at a round trip of {rebuild['near_ms']} ms."
        )
    return "\n\n".join(parts)


def headline(raw: Raw) -> str:
    counts = raw["counts"]
    read = max(counts["Consistent get at the leader"], counts["Consistent get at a follower"])
    return (
        f"A put takes {counts['Put at the leader']:.1f} round trips at the leader and {counts['Put at a follower']:.1f} at a follower. "
        f"A consistent read takes {read:.1f}."
    )
