"""Writes the saved results into docs/reference/performance.md, its chart, and the README's headline."""
from __future__ import annotations

import argparse
import pathlib
import re
import textwrap
from collections.abc import Callable, Sequence

from comparison import (
    chart,
    cluster,
    cluster_size,
    docs,
    fill,
    origin,
    peers,
    rates,
    results,
    scale,
    shared,
    tables,
    vector_report,
)
from comparison.process import Failed
from comparison.results import Raw
from comparison.statistic import middle, ratio

# By part: the name of its section in the page, and what writes the section.
SECTIONS: dict[str, tuple[str, Callable[[Raw], str]]] = {
    "rates": ("bench/compare", rates.text),
    "fill": ("bench/compare, fill", fill.text),
    "scale": ("bench/compare, scale", scale.text),
    "beyond_memory": ("bench/compare, beyond-memory", scale.text_beyond_memory),
    "cluster": ("bench/compare, cluster", cluster.text),
    "cluster_size": ("bench/cluster_size.py", cluster_size.text),
    "vectors": ("bench/vectors.py", vector_report.text),
}
CHART = "performance.svg"
HEADLINE = re.compile(r"^- \*\*Speed\*\*: .*\n(?:  .*\n)*", re.MULTILINE)


def check(part: str, raw: Raw) -> None:
    """Raises Failed if the measurement is too short to be published."""
    if part == "fill":
        reasons = [results.fill_too_short(len(run["rates"]) * run["interval"], run["interval"]) for run in raw["servers"].values()]
    else:
        reasons = [results.too_short(raw["rounds"], raw["seconds"])]
    for reason in filter(None, reasons):
        raise Failed(f"{part}: {reason}")


def chart_of(saved: dict[str, Raw]) -> str | None:
    bars, lines = {}, {}
    if "rates" in saved:
        for point, by_name in rates.basic(rates.samples_of(saved["rates"])).items():
            names = [name for name in saved["rates"]["costs"] if name in by_name]
            bars[point.title] = {peers.described(name).title: middle(by_name[name]).rate for name in names}
    if "fill" in saved:
        for name, run in saved["fill"]["servers"].items():
            lines[peers.described(name).title] = [(number * run["interval"], rate) for number, rate in enumerate(run["rates"], 1)]
    return chart.draw(bars, lines) if bars or lines else None


def headline(saved: dict[str, Raw]) -> str | None:
    """The README's item on speed. None without the puts and gets of both sizes beside dynalite."""
    found = rates.basic(rates.samples_of(saved["rates"])) if "rates" in saved else {}
    times = {
        (point.work, point.size): f"{ratio(by_name[tables.OURS], by_name['dynalite']):.1f}"
        for point, by_name in found.items()
        if {tables.OURS, "dynalite"} <= by_name.keys()
    }
    if not all((name, size) in times for name in ("put", "get") for size in (100, 1000)):
        return None
    sentences = [
        f"- **Speed**: with items of 100 bytes, {times['put', 100]} times the puts and {times['get', 100]} times the consistent reads of dynalite 4;",
        f"with items of 1 KB, {times['put', 1000]} and {times['get', 1000]} times.",
    ]
    if "cluster" in saved and (lead := cluster.lead_over_etcd(saved["cluster"])):
        sentences.append(f"Three processes take {lead:.1f} times the 100-byte puts of three etcd processes.")
    build = f" with {saved['rates']['origin']['build']}" if "origin" in saved["rates"] else ""
    sentences.append(f"These are medians{build}; [performance.md](docs/reference/performance.md) has all figures.")
    return textwrap.fill(" ".join(sentences), docs.COLUMNS, subsequent_indent="  ", break_on_hyphens=False) + "\n"


def origins(saved: dict[str, Raw]) -> str:
    return origin.text({SECTIONS[part][0].replace(", ", " --"): raw["origin"] for part, raw in saved.items() if "origin" in raw})


def redraw(root: pathlib.Path = shared.ROOT) -> None:
    """Parts without saved results stay as they are."""
    saved = {part: raw for part in SECTIONS if (raw := results.load(part, root / "bench/results"))}
    for part, raw in saved.items():
        check(part, raw)
    page, readme = root / "docs/reference/performance.md", root / "README.md"
    for part, raw in saved.items():
        section, text = SECTIONS[part]
        docs.write(section, text(raw), page)
    if drawn := chart_of(saved):
        page.with_name(CHART).write_text(drawn)
        docs.write("chart", f"![Requests a second beside other databases, and puts a second while a table grows]({CHART})", page)
    docs.write("origins", origins(saved), page)
    if item := headline(saved):
        written, count = HEADLINE.subn(lambda _: item, readme.read_text())
        if count != 1:
            raise Failed("README.md needs one list item that starts with **Speed**:")
        readme.write_text(written)


def save(part: str, raw: Raw, folder: pathlib.Path = results.FOLDER) -> None:
    """A fill keeps the other servers that were measured on the same machine, since each runs alone. Other parts compare within one run."""
    check(part, raw)
    earlier = results.load(part, folder) if part == "fill" else {}
    if earlier and earlier.get("origin", {}).get("machine") == raw.get("origin", {}).get("machine"):
        servers = earlier["servers"] | raw["servers"]
        with_our_build = raw if tables.OURS in raw["servers"] else earlier
        raw = with_our_build | {"servers": {name: servers[name] for name in peers.NAMES if name in servers}}
    results.save(part, raw, folder)


def report(part: str, raw: Raw, chosen: argparse.Namespace, reasons: Sequence[str] = ()) -> None:
    """Saves what was measured where the options say, and only then renders it, so that an error there loses nothing."""
    raw = {"origin": origin.of(chosen.binary), **raw}
    if chosen.write_docs:
        save(part, raw)
    if chosen.output:
        chosen.output.write_text(results.text_of({**raw, "left_out": reasons}))
    print(docs.wrapped(f"{SECTIONS[part][1](raw)}\n\n{origins({part: raw})}"))
    if chosen.write_docs:
        redraw()
