"""Where Stator leads (for the README) and where it loses (for docs/reference/performance.md), computed from the saved results."""

import statistics
from collections.abc import Iterator

from comparison import cluster, fill, peers, rates, tables, vector_report, work
from comparison.results import Raw
from comparison.statistic import ratio

LOCAL = "dynamodb-local"
COMPATIBLE = (LOCAL, "dynalite", "dynoxide")


def leads(saved: dict[str, Raw]) -> str:
    """Empty without the puts and gets of 100 bytes beside DynamoDB Local."""
    found = rates.basic(rates.samples_of(saved["rates"])) if "rates" in saved else {}
    times = {
        point.work: {name: ratio(by_name[tables.OURS], by_name[name]) for name in COMPATIBLE if name in by_name}
        for point, by_name in found.items()
        if point.size == 100 and {tables.OURS, LOCAL} <= by_name.keys()
    }
    if not {"put", "get"} <= times.keys():
        return ""

    text = (
        f"With 100-byte items, one process serves {times['put'][LOCAL]:.1f} times the puts and {times['get'][LOCAL]:.1f} times the consistent "
        "reads of DynamoDB Local."
    )
    for kind, requests in (("put", "puts"), ("get", "reads")):
        smallest, fastest = min((lead, name) for name, lead in times[kind].items())
        if fastest != LOCAL:
            text += f" It serves {smallest:.1f} times the {requests} of {peers.described(fastest).title}, the fastest compatible peer for those."
    if "cluster" in saved and (lead := cluster.lead_over_etcd(saved["cluster"])):
        many = cluster.lead_over_etcd(saved["cluster"], "partitions")
        split = f" on one partition, and {many:.1f} times on {cluster.MANY_PARTITIONS}" if many else ""
        text += f" Three nodes serve {lead:.1f} times the puts of three etcd nodes{split}."
    return text


def costs(saved: dict[str, Raw]) -> Iterator[tuple[str, dict[str, float]]]:
    """Figures of which less is better, by server. 0 stands for one that was not measured."""
    if "rates" in saved:
        servers = saved["rates"]["costs"].items()
        size = work.SIZES[work.base_size([one["size"] for one in saved["rates"]["work"]])]
        yield f"Disk space per compressible item of {size}, just after loading, bytes", {name: one["disk"] for name, one in servers}
        yield "Memory when idle, MiB", {name: one["idle"] / tables.MIB for name, one in servers}
        yield "Memory after the load, MiB", {name: one["loaded"] / tables.MIB for name, one in servers}
        yield "Start-up time, ms", {name: 1000 * statistics.median(one["starts"]) for name, one in servers}
    if "large" in saved:
        yield "Start after a kill, with a large table, s", {name: run["start"] for name, run in saved["large"]["servers"].items()}
    if "fill" in saved:
        yield "Write amplification in a growing table", {name: fill.write_amplification(run) for name, run in saved["fill"]["servers"].items()}
    if "cluster" in saved:
        for connections, by_name in cluster.samples_of(saved["cluster"]).items():
            worst = {name: max(sample.p99 for sample in by_name[name]) for name in (tables.OURS, "etcd") if name in by_name}
            yield f"p99 of puts at a cluster's leader in the worst round, {connections} connections, ms", worst
    for part in filter(saved.__contains__, ("vectors", "embeddings")):
        servers = saved[part]["servers"].items()
        for field, action in (("stored", "load"), ("indexed", "load and index")):
            yield f"Time to {action} {saved[part]['items']:,} {part}, s", {name: one.get(field, 0) for name, one in servers}


def losses(saved: dict[str, Raw]) -> str:
    """A table of the costs in which another server beats Stator."""
    rows = []
    for title, by_name in costs(saved):
        ours = by_name.get(tables.OURS, 0)
        if better := [(cost, name) for name, cost in by_name.items() if 0 < cost < ours]:
            cost, name = min(better)
            rows.append([title, tables.number(ours), f"{tables.number(cost)} ({vector_report.TITLES.get(name) or peers.described(name).title})"])
    return tables.table("Cost (less is better)", ["Stator", "Best other server"], rows)
