"""Draws the results of the realistic load as an SVG bar chart.

The chart has its own background, so it is legible on any page, and it follows the reader's colour scheme.
"""

from xml.sax.saxutils import escape

from subprocesses import Figures
from table import format_number

# The figure, heading, unit and divisor of each panel.
PANELS = [
    ("cpu_us_per_message", "Server CPU", "ms per message", 1000),
    ("delivered_p50_ms", "Delivery latency", "ms, median", 1),
    ("delivered_p99_ms", "Delivery latency", "ms, 99th percentile", 1),
    ("memory_mib", "Memory", "MiB, resident", 1),
]

MARGIN = 24
LABEL_WIDTH = 258
PANEL_WIDTH = 142
BAR_WIDTH_MAX = 92
BAR_HEIGHT = 18
ROW_HEIGHT = 44
ROWS_TOP = 120
WIDTH = 2 * MARGIN + LABEL_WIDTH + len(PANELS) * PANEL_WIDTH

STYLE = """
text { font: 13px system-ui, -apple-system, "Segoe UI", Helvetica, Arial, sans-serif; fill: #1f2328 }
.title { font-size: 18px; font-weight: 600 }
.strong { font-weight: 600 }
.note { font-size: 12px; fill: #59636e }
.card { fill: #ffffff; stroke: #d1d9e0 }
.axis { stroke: #d1d9e0 }
.peer { fill: #9aa4af }
.chasqui { fill: #0f8b7e }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc }
  .note { fill: #9198a1 }
  .card { fill: #0d1117; stroke: #3d444d }
  .axis { stroke: #3d444d }
  .peer { fill: #656c76 }
  .chasqui { fill: #2dd4bf }
}
"""


def text(x: float, y: float, content: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{style}">{escape(content)}</text>'


def panel(left: int, heading: str, unit: str, values: dict[str, float]) -> list[str]:
    """Each panel has its own linear scale, which starts at zero."""
    shapes = [text(left, ROWS_TOP - 24, heading, "strong"), text(left, ROWS_TOP - 8, unit, "note"),
              f'<path d="M{left - 0.5} {ROWS_TOP}v{len(values) * ROW_HEIGHT}" class="axis"/>']
    for row, (name, value) in enumerate(values.items()):
        top = ROWS_TOP + row * ROW_HEIGHT + (ROW_HEIGHT - BAR_HEIGHT) // 2
        width = max(1.0, BAR_WIDTH_MAX * value / (max(values.values()) or 1))
        style = "chasqui" if name == "chasqui" else "peer"
        shapes.append(f'<rect x="{left}" y="{top}" width="{width:.1f}" height="{BAR_HEIGHT}" rx="2" class="{style}"/>')
        shapes.append(text(left + width + 6, top + 14, format_number(value), "strong" if name == "chasqui" else ""))
    return shapes


def draw(report: Figures) -> str:
    part = report["parts"]["realistic"]
    results = part["results"]
    title = "The cost of a chat message (lower is better)"
    shapes = [text(MARGIN, 38, title, "title"), text(MARGIN, 59, part["load"], "note")]
    for row, name in enumerate(results):
        top = ROWS_TOP + row * ROW_HEIGHT
        product = report["products"][name]
        shapes += [text(MARGIN, top + 19, product["title"], "strong"), text(MARGIN, top + 35, product["stores"], "note")]
    for column, (figure, heading, unit, divisor) in enumerate(PANELS):
        values = {name: result["median"][figure] / divisor for name, result in results.items()}
        shapes += panel(MARGIN + LABEL_WIDTH + column * PANEL_WIDTH, heading, unit, values)
    notes = [f"Measured by ./dev bench peers on loopback, without TLS. {report['machine']}."]
    if late := [report["products"][name]["title"] for name, result in results.items() if not result["valid"]]:
        notes.append(f"Not comparable, because the load fell behind: {', '.join(late)}.")
    bottom = ROWS_TOP + len(results) * ROW_HEIGHT + 10
    shapes += [text(MARGIN, bottom + 18 * line, note, "note") for line, note in enumerate(notes, start=1)]
    height = bottom + 18 * len(notes) + 20
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" role="img">',
        f"<title>{title}</title>",
        f"<style>{STYLE}</style>",
        f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{height - 1}" rx="8" class="card"/>',
        *shapes,
        "</svg>\n",
    ])
