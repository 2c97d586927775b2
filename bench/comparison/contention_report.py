"""The tables of bench/contention.py."""

from comparison import tables
from comparison.results import Raw


def text(raw: Raw) -> str:
    counts = [[request, f"{count:.2f}"] for request, count in raw["counts"].items()]
    loads = [
        [
            str(load["offered"]),
            f"{load['commits']:.1f}",
            f"{load['cancelled']:.0%}",
            f"{load['transfer']:.1f}",
            f"{load['reads_cancelled']:.0%}",
            f"{load['update']:.1f}",
        ]
        for load in raw["loads"]
    ]
    columns = ["Commits a second", "Cancelled", "Round trips of a commit", "TransactGetItems cancelled", "Round trips of an update"]
    return "\n\n".join(
        [
            f"A round trip between the three nodes takes {raw['round_trip_ms']:g} ms. Latencies are medians, divided by that time.",
            tables.table("Three random items in 32 partitions", ["Round trips"], counts),
            tables.table("Transfers a second among four items", columns, loads),
        ]
    )
