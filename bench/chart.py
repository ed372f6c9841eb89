#!/usr/bin/env python3
"""Draws the matrix of `bench/compare --json` as an SVG bar chart that is readable on light and dark pages."""

import argparse
import json
import pathlib
import statistics
import sys
from typing import Any
from xml.sax.saxutils import escape

SYSTEMS = ("ZooKeeper", "Quorate")
WIDTH = 760
BARS_LEFT = 170
BAR_WIDTH_MAX = 440
BAR_HEIGHT = 13
ROW_HEIGHT = 38
ROWS_TOP = 92
# The chart brings its own background, because a page's theme need not be the one that the browser prefers.
STYLE = """
text { font: 12px system-ui, sans-serif; fill: #1f2328 }
.title { font-size: 15px } .title, .ratio { font-weight: 600 } .note { fill: #59636e }
.page { fill: #ffffff } .ZooKeeper { fill: #818b98 } .Quorate { fill: #0969da }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .note { fill: #9198a1 }
  .page { fill: #0d1117 } .ZooKeeper { fill: #768390 } .Quorate { fill: #4493f8 }
}
"""


def text(x: float, y: float, content: str, kind: str = "label", anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{kind}" text-anchor="{anchor}">{escape(content)}</text>'


def bar(x: float, y: float, width: float, system: str) -> str:
    return f'<rect x="{x:.0f}" y="{y:.0f}" width="{max(width, 1):.1f}" height="{BAR_HEIGHT}" rx="2" class="{system}"/>'


def median_rates(load: dict[str, Any]) -> dict[str, dict[str, float]]:
    """Operations per second, by cell and system."""
    rates: dict[str, dict[str, float]] = {}
    for system in SYSTEMS:
        for cell, rounds in load.get(system, {}).items():
            rates.setdefault(cell, {})[system] = statistics.median(each["operations_per_second"] for each in rounds)
    return rates


def row(top: int, cell: str, rates: dict[str, float], rate_max: float) -> list[str]:
    parts = [text(BARS_LEFT - 10, top + BAR_HEIGHT + 5, cell, anchor="end")]
    for system, rate in rates.items():
        y = top + SYSTEMS.index(system) * (BAR_HEIGHT + 2)
        width = BAR_WIDTH_MAX * rate / rate_max
        parts += [bar(BARS_LEFT, y, width, system), text(BARS_LEFT + width + 6, y + 11, f"{rate:,.0f}", "note")]
    if rates.get("ZooKeeper") and "Quorate" in rates:
        ratio = rates["Quorate"] / rates["ZooKeeper"]
        parts.append(text(WIDTH - 16, top + BAR_HEIGHT + 5, f"{ratio:.1f}×", "ratio", "end"))
    return parts


def draw(results: dict[str, Any]) -> str:
    """All bars have one linear scale."""
    rates = median_rates(results["load"])
    rate_max = max(1, *(rate for cell in rates.values() for rate in cell.values()))
    height = ROWS_TOP + ROW_HEIGHT * len(rates) + 6
    servers = "one server" if results["servers"] == 1 else f"{results['servers']} servers"
    title = f"Operations per second, {servers} and the clients on {results['machine']['processors']} cores"
    note = "16x16 is 16 connections with 16 requests in flight on each. Values are 100 bytes unless noted."
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
        'role="img">',
        f"<title>{escape(title)}</title>",
        f"<style>{STYLE}</style>",
        f'<rect width="{WIDTH}" height="{height}" rx="6" class="page"/>',
        text(16, 26, title, "title"),
        text(16, 46, note, "note"),
        text(WIDTH - 16, 75, "Ratio", "note", "end"),
    ]
    for place, system in enumerate(SYSTEMS):
        left = BARS_LEFT + 110 * place
        parts += [bar(left, 64, BAR_HEIGHT, system), text(left + BAR_HEIGHT + 6, 75, system)]
    for place, (cell, cell_rates) in enumerate(rates.items()):
        parts += row(ROWS_TOP + ROW_HEIGHT * place, cell, cell_rates, rate_max)
    return "\n".join([*parts, "</svg>\n"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("figures", type=pathlib.Path, help="written by bench/compare --part load --json")
    parser.add_argument("chart", type=pathlib.Path, help="the SVG file to write")
    options = parser.parse_args()
    try:
        options.chart.write_text(draw(json.loads(options.figures.read_text())), encoding="utf-8")
    except OSError as error:
        sys.exit(f"chart: {error}")
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        sys.exit(f"chart: {options.figures} does not hold the results of bench/compare --part load ({error!r})")


if __name__ == "__main__":
    main()
