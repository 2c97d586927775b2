"""The table and the chart of bench/background.py. A run holds the scenarios of one build with one number of nodes."""

import math
from collections.abc import Callable

from comparison import chart, tables
from comparison.results import Raw

JOBS = {"load": "Batch load", "backup": "Backup", "restore": "Restore", "index": "Index build"}
EVENTS = {"nothing": "Nothing", **JOBS, "delete": "DeleteTable", "restart": "Restart", "rebuild": "Rebuild"}
SCENARIOS = ("steady", "alone", "gets")
ITEMS_MIN = 100_000
CHART = "background.svg"
TITLE = "Latency of a steady application during background work"


def too_short(raw: Raw) -> str | None:
    if raw["items"] >= ITEMS_MIN and raw["events"] == list(EVENTS) and raw["scenarios"] == list(SCENARIOS):
        return None
    return f"published figures need all events and scenarios, and at least {ITEMS_MIN:,} items"


def figures_of(run: Raw, name: str, items: int) -> dict[str, str]:
    """Returns one event's figures by column. Those that were not measured are empty."""
    steady, alone, gets = (run.get(scenario, {}).get("events", {}).get(name, {}) for scenario in SCENARIOS)

    def rate(event: Raw) -> str:
        return tables.number(items / 1000 / event["seconds"]) if event and name in JOBS else ""

    def p99(event: Raw) -> str:
        return tables.number(max(event["p99"].values())) if event.get("p99") else ""

    ratios = [ms / run["steady"]["events"]["nothing"]["p99"][operation] for operation, ms in steady.get("p99", {}).items()]
    return {
        "p99, ms": p99(steady),
        "Over calm p99": f"{max(ratios):.1f}" if ratios else "",
        "Failures": str(steady.get("failures", 0) + gets.get("failures", 0)) if steady or gets else "",
        "MB/s": f"{steady['seconds']:.1f} s" if steady and name in ("restart", "rebuild") else rate(steady),
        "MB/s alone": rate(alone),
        "MB/s beside 50 gets": rate(gets),
        "p99 of these gets, ms": p99(gets),
    }


def table_of(raw: Raw, runs: dict[str, Raw]) -> str:
    figures = {name: [figures_of(run, name, raw["items"]) for run in runs.values()] for name in raw["events"]}
    columns = list(figures["nothing"][0])

    def cell(values: list[str]) -> str:
        return " / ".join(value or tables.NOTHING for value in values) if any(values) else tables.NOTHING

    rows = [[EVENTS[name], *(cell([run[column] for run in by_run]) for column in columns)] for name, by_run in figures.items()]
    return tables.table(f"Event, with {' / '.join(runs)} nodes", columns, rows)


def text(raw: Raw) -> str:
    parts = [f"The other table has {raw['items']:,} items of 1 KB.", table_of(raw, raw["servers"][tables.OURS])]
    if "baseline" in raw["servers"]:
        parts += ["The baseline:", table_of(raw, raw["servers"]["baseline"])]
    return "\n\n".join(parts)


def draw_events(events: dict[str, Raw], x_of: Callable[[float], float], top: float, bottom: float) -> list[str]:
    """The labels alternate between two lines, because an event may be narrower than its name."""
    parts = []
    for number, (name, event) in enumerate(events.items()):
        left, right = x_of(event["from"]), x_of(event["to"])
        parts += [
            f'<rect x="{left:.1f}" y="{top:.1f}" width="{right - left:.1f}" height="{bottom - top:.1f}" fill="{chart.TEXT}" opacity="0.15"/>',
            chart.label((left + right) / 2, top - 5 - number % 2 * chart.LABEL_HEIGHT, EVENTS[name], "middle"),
        ]
    return parts


def draw_panel(count: str, steady: Raw, seconds: float, decades: int, top: float, bottom: float) -> list[str]:
    left, right, color = 52, chart.WIDTH - 80, chart.COLORS["Stator"]

    def x_of(second: float) -> float:
        return left + (right - left) * second / seconds

    def y_of(ms: float) -> float:
        return bottom - (bottom - top) * math.log10(max(ms, 1)) / decades

    parts = draw_events(steady["events"], x_of, top, bottom)
    for ms in (10**power for power in range(decades + 1)):
        parts += [f'<path d="M{left} {y_of(ms):.1f}H{right}" stroke="{chart.GRID}"/>', chart.label(left - 6, y_of(ms) + 4, f"{ms:,}", "end")]
    parts += [chart.label(x_of(second), bottom + 16, f"{second} s", "middle") for second in chart.ticks(seconds) if second <= seconds]
    points = " ".join(f"{x_of(int(second) + 0.5):.1f},{y_of(ms):.1f}" for second, ms in steady["timeline"].items())
    return [
        *parts,
        f'<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2" stroke-linejoin="round"/>',
        chart.label(right + 8, (top + bottom) / 2, "1 node" if count == "1" else f"{count} nodes", color=color, more=' font-weight="bold"'),
    ]


def chart_of(raw: Raw) -> str:
    """Each run has a panel, because its events begin at different times. All panels have the same scales."""
    runs = {count: run["steady"] for count, run in raw["servers"][tables.OURS].items()}
    seconds = max(int(second) + 1 for run in runs.values() for second in run["timeline"])
    decades = math.ceil(math.log10(max(10, *(ms for run in runs.values() for ms in run["timeline"].values()))))
    parts = chart.heading(4, TITLE, "p99 of each second's puts and gets in ms, on a logarithmic scale")
    height = (chart.HEIGHT - chart.TOP) / len(runs)
    for number, (count, run) in enumerate(runs.items()):
        top = chart.TOP + number * height
        parts += draw_panel(count, run, seconds, decades, top + 32, top + height - 26)
    return chart.image(TITLE, parts)
