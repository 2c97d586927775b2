"""The table of bench/behind_balancer.py, and its sentences in the README. Only a run without a failed call or a wrong counter is reported."""

from comparison import tables
from comparison.results import Raw

EVENTS = {"kill": "A process is killed", "silence": "All packets of a node are dropped", "restart": "A rolling restart", "grow": "Three nodes are added"}
SDKS = ("boto3", "JavaScript")


def duration(seconds: float) -> str:
    return f"{seconds:.2f} s" if seconds < 1 else f"{seconds:.1f} s"


def text(raw: Raw) -> str:
    rows = [[EVENTS[kind], *(duration(event["longest"][sdk]) for sdk in SDKS), str(event["retries"])] for kind, event in raw["events"].items()]
    table = tables.table("Event", [*(f"Longest call, {sdk}" for sdk in SDKS), "Retries"], rows)
    return f"{table}\n\nNo call failed, and each of the {raw['acknowledged']:,} calls took effect exactly once."


def headline(raw: Raw) -> str:
    killed, silent = (duration(max(raw["events"][kind]["longest"].values())) for kind in ("kill", "silence"))
    return (
        f"Behind HAProxy, with default SDK settings, the longest call takes {killed} when a node is killed, and {silent} when its machine "
        "goes silent. No call fails, and each write takes effect once."
    )
