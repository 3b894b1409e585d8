"""Draws the README's plot from the results of one run of `./dev bench --save FOLDER`.

  summary_plot.py FOLDER/results.json > plot.svg
"""
import html
import json
import pathlib
import sys
from collections.abc import Iterator, Mapping
from typing import Any

PANELS = {  # by figure: the title, and which values are better
    "app": ("CPU for an application's load", "lower"),
    "app-memory": ("Memory under that load; Kafka has a 1 GiB heap", "lower"),
    "cluster-app": ("CPU for that load on three nodes", "lower"),
    "cluster-secured": ("The same with TLS, SCRAM, ACLs and zstd", "lower"),
    "first": ("Empty directory to the first record", "lower"),
    "node-synced-100": ("100 producers of single records", "higher"),
    "node-synced-12": ("Bulk writes to one node", "higher"),
    "fetch-once": ("CPU for the first read of a backlog", "lower"),
}
SUBJECTS = {"moldau": "Moldau", "kafka": "Kafka 4.4", "synced-kafka": "Kafka with syncs"}
COLUMNS, PANEL_WIDTH, PANEL_HEIGHT, MARGIN = 2, 410, 126, 20
LABEL_WIDTH, BAR_WIDTH = 112, 220
# With a background of its own, the plot is legible even on a page whose theme differs from the browser's.
STYLE = """
text { font: 13px system-ui, sans-serif; fill: #1f2328 } .title { font-weight: 600 } .note { font-size: 12px; fill: #59636e }
.page { fill: #fff } .moldau { fill: #0072b2 } .kafka, .synced-kafka { fill: #8c959f }
@media (prefers-color-scheme: dark) { text { fill: #f0f6fc } .note { fill: #9198a1 } .page { fill: #0d1117 } .moldau { fill: #56b4e9 } }
"""


def text(x: float, y: float, content: str, style: str = "label") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" class="{style}">{html.escape(content)}</text>'


def panel(row: Mapping[str, Any], x: int, y: int) -> Iterator[str]:
    """Bars start at zero, and each panel has its own scale."""
    title, better = PANELS[row["figure"]]
    yield text(x, y + 12, title, "title")
    yield text(x, y + 29, f"{row['unit']}, {better} is better", "note")
    values = {subject: row["median"][subject] for subject in SUBJECTS if subject in row["median"]}
    for line, (subject, value) in enumerate(values.items()):
        top, width = y + 39 + 22 * line, max(1, BAR_WIDTH * value / max(values.values()))
        yield text(x, top + 13, SUBJECTS[subject])
        yield f'<rect x="{x + LABEL_WIDTH}" y="{top}" width="{width:.1f}" height="16" class="{subject}"/>'
        yield text(x + LABEL_WIDTH + width + 6, top + 13, f"{value:.3g}" if value < 100 else f"{value:,.0f}")


def draw(results: Mapping[str, Any]) -> str:
    """Leaves out the panels that the run has not measured."""
    rows = [row for name in PANELS for row in results["figures"] if row["figure"] == name]
    width, bottom = COLUMNS * PANEL_WIDTH + 2 * MARGIN, MARGIN + len(rows[::COLUMNS]) * PANEL_HEIGHT
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" viewBox="0 0 {width} {bottom + MARGIN}" role="img">',
             "<title>Moldau beside Apache Kafka</title>", f"<style>{STYLE}</style>", '<rect width="100%" height="100%" rx="6" class="page"/>']
    for index, row in enumerate(rows):
        lines += panel(row, MARGIN + index % COLUMNS * PANEL_WIDTH, MARGIN + index // COLUMNS * PANEL_HEIGHT)
    caption = f"Nodes and clients share {results['machine']}. Moldau: {results['program']['build']}."
    return "\n".join([*lines, text(MARGIN, bottom + 4, caption, "note"), "</svg>\n"])


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    sys.stdout.write(draw(json.loads(pathlib.Path(sys.argv[1]).read_text())))
