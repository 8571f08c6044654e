"""Formats the results of one part as a text table."""

import math

from subprocesses import Figures

COLUMNS = {
    "cpu_us_per_message": "CPU per message (µs)",
    "delivered_p50_ms": "delivery p50 (ms)",
    "delivered_p99_ms": "delivery p99 (ms)",
    "last_member_p50_ms": "last member p50 (ms)",
    "last_member_p99_ms": "last member p99 (ms)",
    "memory_mib": "memory (MiB)",
    "messages_per_s": "messages/s",
    "deliveries_per_message": "deliveries per message",
}


def format_number(value: float) -> str:
    """Keeps all digits before the decimal point, and at least two significant digits."""
    decimals = max(0, 1 - math.floor(math.log10(value))) if value > 0 else 0
    return f"{value:,.{decimals}f}"


def format_part(part: Figures, products: Figures) -> str:
    results = part["results"]
    figures = [figure for figure in COLUMNS if figure in results["chasqui"]["median"]]
    rows = [["", *(COLUMNS[figure] for figure in figures)]]
    for name, result in results.items():
        cells = [products[name]["title"] + ("" if result["valid"] else " *")]
        for figure in figures:
            ratio = result["chasqui_ratio"].get(figure)
            cells.append(format_number(result["median"][figure]) + (f" ({ratio:.2f})" if ratio is not None else ""))
        rows.append(cells)
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = [f"{part['load']}; rounds: {part['rounds']}; time: {part['duration_s']} s"]
    lines += ["   ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]) for row in rows]
    if not all(result["valid"] for result in results.values()):
        lines.append("* The server or the load generator fell behind, so these figures are not comparable.")
    return "\n".join(lines)
