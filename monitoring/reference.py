#!/usr/bin/env python3
"""Writes docs/reference/metrics.md from the declarations of metrics in the source (monitoring/families.h): python3 monitoring/reference.py

It reads the source and not a server's /metrics, because no single server has a series of every metric.
"""

import dataclasses
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/reference/metrics.md"
NOT_THE_PRODUCT = {"bench", "build", "examples", "tests"}

LITERALS = r'(?:"(?:[^"\\]|\\.)*"\s*)+'
DECLARATION = re.compile(
    rf'(?P<type>counter|gauge|histogram)s?\(\s*(?:[^",;]+,\s*)?"(?P<name>stator_\w+)",\s*(?P<help>{LITERALS})'
    r'(?:,\s*\{(?P<labels>["\w\s,]*)\})?'
)
PROCESS_DECLARATION = re.compile(
    rf'family\("(?P<name>process_\w+)",\s*(?P<help>{LITERALS}),\s*MetricType::(?P<type>\w+)'
)

# A metric is in the first section whose pattern matches the start of its name, after "stator_".
SECTIONS = {
    "Tables": r"table|consumed_",
    "Requests": r"request|errors|throttle|returned|refused|conditional|open_connections",
    "Cluster": r"ready|problems|cluster|node|partition|leader|followers|elections|replication|peer|clock|splits",
    "Connections between nodes": r"link_",
    "Process": r"process_|build_|certificate_|log_format|log_lines|audit_",
    "Storage": r"disk_|log_|leveldb_|storage_|scrub",
    "Transactions": r"transaction",
    "Indexes": r"index_",
    "Vector search": r"vector_",
    "Streams and consumers": r"stream_",
    "Archive": r"archive_",
    "Regions": r"region|journal_",
    "Background work": r"",
}
INTRODUCTION = """\
# Metrics

This page lists every metric that Stator exports. Each node serves its metrics in Prometheus's text format, at
`/metrics` on its admin port:

```sh
curl -s http://localhost:8100/metrics | grep -w stator_cluster_nodes
```

```text
# HELP stator_cluster_nodes Nodes that belong to the cluster.
# TYPE stator_cluster_nodes gauge
stator_cluster_nodes 3
```

A value describes only the node that reports it, unless its description says otherwise. The page on
[monitoring](../operate/monitoring.md) explains how to collect the metrics, and how Stator limits the number of series
with the labels `table` and `group`.

The descriptions are the metrics' help texts. `python3 monitoring/reference.py` generates this page from the source.
"""


@dataclasses.dataclass(frozen=True)
class Metric:
    name: str
    type: str
    labels: tuple[str, ...]
    help: str


def joined(literals: str) -> str:
    return "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', literals)).replace('\\"', '"')


def sources() -> list[pathlib.Path]:
    folders = [
        path
        for path in ROOT.iterdir()
        if path.is_dir() and path.name not in NOT_THE_PRODUCT and path.name[0] != "."
    ]
    return sorted(
        path
        for folder in folders
        for pattern in ("*.cpp", "*.h")
        for path in folder.rglob(pattern)
    )


def declared_metrics() -> dict[str, Metric]:
    metrics: dict[str, Metric] = {}
    for path in sources():
        text = path.read_text()
        for found in [*DECLARATION.finditer(text), *PROCESS_DECLARATION.finditer(text)]:
            labels = tuple(
                sorted(re.findall(r"\w+", found.groupdict().get("labels") or ""))
            )
            metric = Metric(
                found["name"], found["type"].lower(), labels, joined(found["help"])
            )
            if metrics.setdefault(metric.name, metric) != metric:
                raise ValueError(
                    f"{path} declares {metric.name} differently from another file"
                )
    return metrics


def section_of(name: str) -> str:
    return next(
        title
        for title, pattern in SECTIONS.items()
        if re.match(pattern, name.removeprefix("stator_"))
    )


def page() -> str:
    metrics = sorted(declared_metrics().values(), key=lambda metric: metric.name)
    text = INTRODUCTION
    for title in SECTIONS:
        rows = [
            f"| `{metric.name}` | {metric.type} | {', '.join(metric.labels)} | {metric.help} |\n"
            for metric in metrics
            if section_of(metric.name) == title
        ]
        if rows:
            text += (
                f"\n## {title}\n\n| Metric | Type | Labels | Description |\n|---|---|---|---|\n"
                + "".join(rows)
            )
    return text


if __name__ == "__main__":
    PAGE.write_text(page())
