"""The results of bench/vectors.py in Markdown, for the terminal and for the docs."""

from collections.abc import Callable

from comparison import tables
from comparison.results import Raw
from comparison.statistic import Sample

TITLES = {"stator": "Stator", "pgvector": "pgvector", "exact": "Stator's exact search"}


def text(raw: Raw) -> str:
    servers = {name: raw["servers"][name] for name in TITLES if name in raw["servers"]}
    samples = {name: [Sample(**one) for one in server["samples"]] for name, server in servers.items()}

    def row(title: str, field: str, cell: Callable[[float], str] = tables.number) -> list[str]:
        return [title, *(cell(server[field]) if field in server else tables.NOTHING for server in servers.values())]

    def beyond_vectors(size: float) -> str:
        return f"{size / tables.MIB:,.0f} ({100 * (size / (4 * raw['dimensions'] * raw['items']) - 1):+.0f} %)"

    percent = "{:.2f}".format
    rows = [
        [f"Searches a second, {raw['connections']} connections", *(tables.rate(samples, name) for name in servers)],
        ["p50 / p99, ms", *(tables.latency(samples, name) for name in servers)],
        row("Recall, %", "recall", percent),
        row("Recall with a filter that keeps 1 %", "recall_filtered", percent),
        row("Recall after half is deleted", "recall_halved", percent),
        row("Load, s", "stored"),
        row("Load and index, s", "indexed"),
        row("Start after a clean stop, until full speed, s", "restart"),
        row("Index, MiB (beyond 4 bytes a dimension)", "index_bytes", beyond_vectors),
        row("Resident memory beyond an empty server's, MiB", "resident_bytes", beyond_vectors),
    ]
    setting = (
        f"`{raw['command']}`: the {raw['top_k']} nearest of {raw['items']:,} images of Zalando's Fashion-MNIST, each {raw['dimensions']} "
        f"integers, by Euclidean distance on one process. Recall is that of {raw['queries']} other images. Rates are "
        f"{tables.rounds_of(raw)} with {raw['timed_queries']} of them; in brackets is Stator's rate over the other's. "
        "Stator is loaded by BatchWriteItem. Its resident memory is measured after the restart and the searches."
    )
    if peer := servers.get("pgvector"):
        setting += (
            f" {peer['version']} is loaded by a binary COPY, and then builds its index on all cores with Stator's parameters (M 16, "
            f"ef_construction 100). It gets prepared statements and ef_search {peer['ef_search']}, the smallest that reaches "
            + ("Stator's recall." if peer["recall"] >= servers["stator"]["recall"] else "its best recall.")
        )
    return f"{setting}\n\n{tables.table('', [TITLES[name] for name in servers], rows)}"
