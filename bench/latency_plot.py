"""Draws latency over time as an SVG file, with gnuplot."""
import pathlib
import subprocess
from collections.abc import Mapping

WINDOW_S = 0.05
SECONDS = 10
COLOURS = ("#888888", "#d55e00", "#0072b2")


def worst_by_window(timeline: pathlib.Path) -> dict[float, float]:
    """From `loadgen --timeline`: the middle of each window, in seconds, and its largest latency in ms."""
    worst: dict[float, float] = {}
    for line in timeline.read_text().splitlines():
        due, latency = map(float, line.split())
        if due < SECONDS:
            middle = (due // WINDOW_S + 0.5) * WINDOW_S
            worst[middle] = max(latency, worst.get(middle, 0))
    return dict(sorted(worst.items()))


def draw(file: pathlib.Path, title: str, timelines: Mapping[str, pathlib.Path]) -> None:
    """One line for each entry of `timelines`, whose keys are the legend."""
    lines = [f'"-" with lines linewidth 1.5 linecolor "{colour}" title "{name}"'
             for name, colour in zip(timelines, COLOURS[-len(timelines):], strict=True)]
    script = ['set terminal svg size 860,360 noenhanced font "sans-serif,13" background "white"', f'set title "{title}"',
              'set xlabel "seconds"', f'set ylabel "slowest produce in {WINDOW_S * 1000:.0f} ms, in ms"', "set logscale y",
              f"set xrange [0:{SECONDS}]", "set yrange [0.1:3000]", "set grid ytics", "set key below", "plot " + ", ".join(lines)]
    for timeline in timelines.values():
        script += [*(f"{at:.3f} {latency}" for at, latency in worst_by_window(timeline).items()), "e"]
    file.write_text(subprocess.run(["gnuplot"], input="\n".join(script), stdout=subprocess.PIPE, text=True, check=True).stdout)
