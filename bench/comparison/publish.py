"""Writes the saved results into docs/reference/performance.md, docs/internals/benchmarks.md, their charts, and the README's figures."""
import argparse
import pathlib
import re
import textwrap
from collections.abc import Callable, Sequence

from comparison import (
    application,
    background_report,
    beyond_memory,
    chart,
    cluster,
    cluster_size,
    contention_report,
    cpu_time,
    docs,
    failover_report,
    fill,
    large,
    origin,
    patterns,
    peers,
    rates,
    results,
    round_trips_report,
    scale,
    scale_out,
    shared,
    summary,
    tables,
    vector_report,
)
from comparison.process import Failed
from comparison.results import Raw
from comparison.statistic import middle

PERFORMANCE, BENCHMARKS = "docs/reference/performance.md", "docs/internals/benchmarks.md"
# The parts that users need to choose or size Stator. The others are on the page of benchmarks.
FOR_USERS = ("rates", "cpu_time", "cluster", "failover", "beyond_memory")
# By part: the name of its section in its page, and what writes the section.
SECTIONS: dict[str, tuple[str, Callable[[Raw], str]]] = {
    "rates": ("bench/compare", rates.text),
    "fill": ("bench/compare, fill", fill.text),
    "large": ("bench/compare, large", large.text),
    "application": ("bench/compare, application", application.text),
    "patterns": ("bench/compare, patterns", patterns.text),
    "cpu_time": ("bench/compare, cpu-time", cpu_time.text),
    "scale": ("bench/compare, scale", scale.text),
    "beyond_memory": ("bench/compare, beyond-memory", beyond_memory.text),
    "cluster": ("bench/compare, cluster", cluster.text),
    "cluster_size": ("bench/cluster_size.py", cluster_size.text),
    "scale_out": ("bench/scale_out.py", scale_out.text),
    "round_trips": ("bench/round_trips.py", round_trips_report.text),
    "contention": ("bench/contention.py", contention_report.text),
    "failover": ("bench/behind_balancer.py", failover_report.text),
    "background": ("bench/background.py", background_report.text),
    "vectors": ("bench/vectors.py", vector_report.text),
    "embeddings": ("bench/vectors.py, wordnet", vector_report.text),
}
CHART = "performance.svg"
README_COLUMNS = 124


def check(part: str, raw: Raw) -> None:
    """Raises Failed if the measurement is too short to be published."""
    if part == "fill":
        reasons = [results.fill_too_short(len(run["rates"]) * run["interval"], run["interval"]) for run in raw["servers"].values()]
    elif part == "background":
        reasons = [background_report.too_short(raw)]
    elif part in ("round_trips", "contention", "failover", "cpu_time"):  # Their scripts have a fixed duration.
        reasons = []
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


def readme_item(title: str) -> re.Pattern[str]:
    return re.compile(rf"^- \*\*{title}\*\*: .*\n(?:  .*\n)*", re.MULTILINE)


def write_readme(saved: dict[str, Raw], readme: pathlib.Path) -> None:
    items = {}
    if leads := summary.leads(saved):
        items["Speed"] = f"{leads} The [benchmarks]({PERFORMANCE}) also show where Stator loses."
    if "round_trips" in saved:
        items["Latency between zones"] = round_trips_report.headline(saved["round_trips"])
    if "failover" in saved:
        items["Failover"] = failover_report.headline(saved["failover"])
    written = readme.read_text()
    for title, text in items.items():
        found = readme_item(title).findall(written)
        if len(found) != 1:
            raise Failed(f"README.md needs one list item that starts with **{title}**:")
        item = textwrap.fill(f"- **{title}**: {text}", README_COLUMNS, subsequent_indent="  ", break_on_hyphens=False)
        written = written.replace(found[0], item + "\n")
    readme.write_text(written)


def redraw(root: pathlib.Path = shared.ROOT) -> None:
    """Parts without saved results stay as they are."""
    saved = {part: raw for part in SECTIONS if (raw := results.load(part, root / "bench/results"))}
    for part, raw in saved.items():
        check(part, raw)
    performance, benchmarks = root / PERFORMANCE, root / BENCHMARKS
    for part, raw in saved.items():
        section, text = SECTIONS[part]
        docs.write(section, text(raw), performance if part in FOR_USERS else benchmarks)
    if "rates" in saved:
        docs.write("bench/compare, resources", rates.resources(saved["rates"]), benchmarks)
    if methods := [vector_report.method(saved[part]) for part in ("vectors", "embeddings") if part in saved]:
        docs.write("vector method", "\n\n".join(dict.fromkeys(methods)), benchmarks)
    if drawn := chart_of(saved):
        performance.with_name(CHART).write_text(drawn)
        docs.write("chart", f"![Requests per second beside other databases, and puts per second while a table grows]({CHART})", performance)
    if "scale_out" in saved:
        benchmarks.with_name("scale_out.svg").write_text(scale_out.chart_of(saved["scale_out"]))
    if "background" in saved:
        benchmarks.with_name(background_report.CHART).write_text(background_report.chart_of(saved["background"]))
        docs.write("background chart", f"![{background_report.TITLE}]({background_report.CHART})", benchmarks)
    docs.write("losses", summary.losses(saved), performance)
    docs.write("origins", origin.text(saved.values()), performance)
    write_readme(saved, root / "README.md")


def save(part: str, raw: Raw, folder: pathlib.Path = results.FOLDER) -> None:
    """The fill, the patterns and the table beyond memory keep the other servers that were measured on the same machine, since each runs alone."""
    check(part, raw)
    if "baseline" in raw.get("servers", ()):  # The manual describes only the current build.
        raw = raw | {"servers": {name: run for name, run in raw["servers"].items() if name != "baseline"}}
    earlier = results.load(part, folder) if part in ("fill", "patterns", "beyond_memory") else {}
    if earlier and earlier.get("origin", {}).get("machine") == raw.get("origin", {}).get("machine"):
        servers = earlier["servers"] | raw["servers"]
        with_our_build = raw if tables.OURS in raw["servers"] else earlier
        raw = with_our_build | {"servers": {name: servers[name] for name in [*peers.NAMES, "db_bench"] if name in servers}}
    results.save(part, raw, folder)


def report(part: str, raw: Raw, chosen: argparse.Namespace, reasons: Sequence[str] = ()) -> None:
    """Saves what was measured where the options say, and only then renders it, so that an error there loses nothing."""
    raw = {"origin": origin.of(chosen.binary), **raw}
    if chosen.write_docs:
        save(part, raw)
    if chosen.output:
        chosen.output.write_text(results.text_of({**raw, "left_out": reasons}))
    sections = [SECTIONS[part][1](raw), *([rates.resources(raw)] if part == "rates" else []), origin.text([raw])]
    print(docs.wrapped("\n\n".join(sections)))
    if chosen.write_docs:
        redraw()
