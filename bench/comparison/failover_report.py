"""The table of bench/behind_balancer.py, and its sentences in the README. Only a run without a failed call or a wrong counter is reported."""

from comparison import tables
from comparison.results import Raw

EVENTS = {"kill": "A process is killed", "silence": "All packets of a node are dropped", "restart": "A rolling restart", "grow": "Three nodes are added"}
PUT_TABLES = {"busy": "A table with 100 puts a second", "idle": "A table that was idle until then"}
SDKS = ("boto3", "JavaScript")


def duration(seconds: float) -> str:
    return f"{seconds:.2f} s" if seconds < 1 else f"{seconds:.1f} s"


def text(raw: Raw) -> str:
    rows = [[EVENTS[kind], *(duration(event["longest"][sdk]) for sdk in SDKS), str(event["retries"])] for kind, event in raw["events"].items()]
    table = tables.table("Event", [*(f"Longest call, {sdk}" for sdk in SDKS), "Retries"], rows)
    puts = [[PUT_TABLES[use], duration(seconds)] for use, seconds in raw["longest_puts"].items()]
    return (
        f"{table}\n\nNo call failed, and each of the {raw['acknowledged']:,} calls took effect exactly once.\n\n"
        "Clients that send puts directly to the other two nodes wait only for the elections. They do not retry, and no put failed.\n\n"
        + tables.table("All packets of a node are dropped", ["Longest put"], puts)
    )


def headline(raw: Raw) -> str:
    killed, silent = (duration(max(raw["events"][kind]["longest"].values())) for kind in ("kill", "silence"))
    return (
        f"Behind HAProxy, with default SDK settings, the longest call takes {killed} when a node is killed, and {silent} when its machine "
        "goes silent. No call fails, and each write takes effect once."
    )
