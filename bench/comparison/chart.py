"""Draws the chart of docs/reference/performance.md as SVG: bars for the rates, and lines for the fill.

It has no background, and only colors of middle brightness, so that it can be read on light and on dark pages.
"""

import html
import math
from collections.abc import Mapping, Sequence

WIDTH, HEIGHT = 900, 440
TOP, BOTTOM = 56, 396  # of the area with the data
TEXT, GRID = "#777e88", "#777e8855"
COLORS = {"Stator": "#2f81f7", "Dynoxide": "#d2691e", "etcd": "#1f9e78", "dynalite 4": "#a371f7", "DynamoDB Local": "#d5589b"}
LABEL_HEIGHT = 15

Bars = Mapping[str, Mapping[str, float]]  # requests a second, by work and server
Lines = Mapping[str, Sequence[tuple[float, float]]]  # seconds and puts a second, by server


def label(x: float, y: float, words: str, anchor: str = "start", color: str = TEXT, more: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}" fill="{color}"{more}>{html.escape(words)}</text>'


def heading(x: float, title: str, subtitle: str) -> list[str]:
    return [label(x, 18, title, more=' font-size="16" font-weight="bold"'), label(x, 37, subtitle)]


def ticks(highest: float) -> list[int]:
    """Round values from 0 to `highest` or just above it, at most seven."""
    highest = max(highest, 6)
    unit = 10 ** math.floor(math.log10(highest / 6))
    step = next(unit * factor for factor in (1, 2, 5, 10) if 6 * unit * factor >= highest)
    return [number * step for number in range(math.ceil(highest / step) + 1)]


def spread(positions: Sequence[float], lowest: float) -> list[float]:
    """Moves labels up until none overlaps another or is below `lowest`."""
    placed = list(positions)
    for index in sorted(range(len(placed)), key=lambda index: -positions[index]):
        placed[index] = min(placed[index], lowest)
        lowest = placed[index] - LABEL_HEIGHT
    return placed


def draw_bars(bars: Bars, left: float, right: float, subtitle: str = "One process, a small table", other_color: str = TEXT) -> list[str]:
    parts = heading(left, "Requests per second", subtitle)
    start = left + 118
    scale = (right - 56 - start) / max(rate for group in bars.values() for rate in group.values())
    row = min(22, (HEIGHT - TOP) / sum(len(group) + 1.5 for group in bars.values()))
    y: float = TOP
    for title, group in bars.items():
        y += row
        parts.append(label(left, y - 4, title, more=' font-weight="bold"'))
        for server, rate in group.items():
            color, middle = COLORS.get(server, other_color), y + row / 2 + 4
            parts += [
                label(start - 6, middle, server, "end"),
                f'<rect x="{start:.1f}" y="{y + 1:.1f}" width="{rate * scale:.1f}" height="{row - 2:.1f}" fill="{color}"/>',
                label(start + rate * scale + 5, middle, f"{rate:,.0f}"),
            ]
            y += row
        y += row / 2
    return parts


def draw_lines(lines: Lines, left: float, right: float) -> list[str]:
    parts = heading(left, "Puts per second while a table grows", "New 1 KB items that do not compress")
    start, end = left + 52, right - 80
    marks = ticks(max(rate for line in lines.values() for _, rate in line))
    seconds = max(line[-1][0] for line in lines.values())

    def x_of(second: float) -> float:
        return start + (end - start) * second / seconds

    def y_of(rate: float) -> float:
        return BOTTOM - (BOTTOM - TOP - 8) * rate / marks[-1]

    for mark in marks:
        parts += [f'<path d="M{start:.1f} {y_of(mark):.1f}H{end:.1f}" stroke="{GRID}"/>', label(start - 6, y_of(mark) + 4, f"{mark:,}", "end")]
    parts += [label(x_of(seconds * part / 4), BOTTOM + 18, f"{seconds * part / 4:g}", "middle") for part in range(5)]
    parts.append(label((start + end) / 2, BOTTOM + 36, "seconds", "middle"))
    for (server, line), y in zip(lines.items(), spread([y_of(line[-1][1]) + 4 for line in lines.values()], BOTTOM), strict=True):
        color, points = COLORS.get(server, TEXT), " ".join(f"{x_of(second):.1f},{y_of(rate):.1f}" for second, rate in line)
        parts += [
            f'<polyline points="{points}" fill="none" stroke="{color}" stroke-width="2.5" stroke-linejoin="round"/>',
            label(end + 6, y, server, color=color, more=' font-weight="bold"'),
        ]
    return parts


def draw(bars: Bars, lines: Lines) -> str:
    """Either may be empty; the other then takes the whole width."""
    parts = draw_bars(bars, 4, WIDTH / 2 - 10 if lines else WIDTH) if bars else []
    parts += draw_lines(lines, WIDTH / 2 + 20 if bars else 4, WIDTH) if lines else []
    return image("Stator beside other databases", parts)


def image(title: str, parts: Sequence[str]) -> str:
    opening = (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" viewBox="0 0 {WIDTH} {HEIGHT}" '
        'font-family="Helvetica, Arial, sans-serif" font-size="12.5" role="img">'
    )
    return "\n".join([opening, f"<title>{title}</title>", *parts, "</svg>"]) + "\n"
