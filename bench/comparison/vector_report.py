"""The results of bench/vectors.py in Markdown, for the terminal and for the docs."""

from collections.abc import Callable

from comparison import tables
from comparison.results import Raw
from comparison.statistic import Sample

TITLES = {"stator": "Stator", "pgvector": "pgvector", "exact": "Stator's exact search", "baseline": "Earlier build"}
DATA = {
    "fashion-mnist": "images from Zalando's Fashion-MNIST, by Euclidean distance. Each image is a vector of {} integers.",
    "wordnet": "definitions from WordNet, by cosine. Each is embedded by all-MiniLM-L6-v2, as {} numbers of up to 17 digits.",
}


def text(raw: Raw) -> str:
    servers = {name: raw["servers"][name] for name in TITLES if name in raw["servers"]}
    samples = {name: [Sample(**one) for one in server["samples"]] for name, server in servers.items()}

    def row(title: str, field: str, cell: Callable[[float], str] = tables.number) -> list[str]:
        return [title, *(cell(server[field]) if field in server else tables.NOTHING for server in servers.values())]

    def beyond_vectors(size: float) -> str:
        return f"{size / tables.MIB:,.0f} ({100 * (size / (4 * raw['dimensions'] * raw['items']) - 1):+.0f} %)"

    percent = "{:.2f}".format
    rows = [
        [f"Searches per second, {raw['connections']} connections", *(tables.rate(samples, name) for name in servers)],
        ["p50 / p99, ms", *(tables.latency(samples, name) for name in servers)],
        row("Recall, %", "recall", percent),
        row("Recall with a filter that keeps 1 % of the items, %", "recall_filtered", percent),
        row("Recall after half of the items are deleted, %", "recall_halved", percent),
        row("Recall of queries that are unlike the items, %", "recall_unlike", percent),
        row("Recall among near-duplicates, %", "recall_duplicates", percent),
        row("Recall within dense topics, %", "recall_topics", percent),
        row("Recall after every vector was replaced twice, %", "recall_replaced", percent),
        row("CPU time of `IN`, over an equality with the same matches", "list_cost", "{:.1f}".format),
        row("CPU time of a range, over that equality", "range_cost", "{:.1f}".format),
        row("Time to load, s", "stored"),
        row("Time to load and index, s", "indexed"),
        row("Time from a clean restart to full speed, s", "restart"),
        row("Index size, MiB", "index_bytes", beyond_vectors),
        row("Resident memory above an empty server's, MiB", "resident_bytes", beyond_vectors),
    ]
    rows = [cells for cells in rows if set(cells[1:]) != {tables.NOTHING}]
    task = f"One process finds the {raw['top_k']} nearest of {raw['items']:,} {DATA[raw['data']].format(raw['dimensions'])}"
    if peer := servers.get("pgvector"):
        reached = "Stator's recall" if peer["recall"] >= servers["stator"]["recall"] else "its best recall"
        task += f" pgvector needs ef_search {peer['ef_search']} to reach {reached}."
    return f"{task}\n\n{tables.table('Measurement', [TITLES[name] for name in servers], rows)}"


def method(raw: Raw) -> str:
    """What the data sets have in common."""
    words = (
        "The number in brackets after a rate is Stator's rate divided by that rate. "
        "After a size, it is the overhead compared with 4 bytes per dimension. "
        f"Recall is measured by searching for {raw['queries']} other vectors, and the rates with {raw['timed_queries']} of those. "
        "Stator is loaded with BatchWriteItem. Its resident memory is measured after the restart and the searches."
    )
    if count := raw["servers"]["stator"].get("hard_case_items"):
        words += f" Near-duplicates, topics and replacement each have an index of {count:,} vectors that are derived from the data."
    if peer := raw["servers"].get("pgvector"):
        words += (
            f" {peer['version']} is loaded with a binary COPY, and then builds its index on all cores with Stator's parameters (M 16, "
            "ef_construction 100). It is queried with prepared statements."
        )
    return words
