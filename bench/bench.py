#!/usr/bin/env python3
"""Moldau side by side with Apache Kafka 4.4.0 and with the floor: the table of docs/reference/performance.md.

  ./dev bench                     the default set, median of 3: within 20 minutes on 2 cores
  ./dev bench --headline          the README's figures and the main targets, beside a warm Kafka: about an hour
  ./dev bench --synced            all figures of synced writes, one run each: 15 to 20 minutes
  ./dev bench --all               every figure, median of 5: hours
  ./dev bench produce             one figure or group, median of 5
  ./dev bench --runs 1 --secs 3   a quick look
  ./dev bench --kafka none        without Apache Kafka
  MOLDAU=PATH ./dev bench         another program, such as the packaged build/profiled/moldau_portable
How each figure is measured: docs/reference/performance.md and bench/README.md.

Each Figure in figures*.py has its target. These are measured elsewhere:
  ./dev bench controller   400 bytes a partition; 15 ms to fence a broker, 10 s to fence a third of them
  ./dev pytest -s -k admin_scrapes_ten_thousand_partitions   100 ms
"""
import argparse
import concurrent.futures
import datetime
import json
import os
import pathlib
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import traceback

import figures
import figures_acls
import figures_app
import figures_backlog
import figures_cluster
import figures_commands
import figures_console
import figures_coordinators
import figures_counts
import figures_damage
import figures_degraded
import figures_groups
import figures_idle
import figures_leader_kill
import figures_mirror
import figures_node
import figures_operations
import figures_perf_test
import figures_quorum
import figures_quota
import figures_recovery
import figures_registry
import figures_scale
import figures_share
import figures_slow
import figures_synced
import figures_synced_operations
import figures_test_run
import figures_validation
import figures_throughput
import figures_tier
import figures_tls
import jit
import summary_plot
from subjects import ROOT, SYNCED_KAFKA, measured_program

FIGURES = [*figures.FIGURES, *figures_backlog.FIGURES, *figures_perf_test.FIGURES, *figures_synced.FIGURES, *figures_counts.FIGURES,
           *figures_app.FIGURES, *figures_idle.FIGURES, *figures_leader_kill.FIGURES, *figures_degraded.FIGURES,
           *figures_node.FIGURES, *figures_cluster.FIGURES, *figures_quorum.FIGURES, *figures_slow.FIGURES,
           *figures_coordinators.FIGURES, *figures_tls.FIGURES, *figures_quota.FIGURES, *figures_acls.FIGURES,
           *figures_console.FIGURES, *figures_groups.FIGURES, *figures_damage.FIGURES, *figures_share.FIGURES, *figures_tier.FIGURES,
           *figures_scale.FIGURES, *figures_operations.FIGURES, *figures_synced_operations.FIGURES, *figures_throughput.FIGURES,
           *figures_mirror.FIGURES, *figures_recovery.FIGURES, *figures_test_run.FIGURES, *figures_registry.FIGURES,
           *figures_validation.FIGURES, *figures_commands.FIGURES]
NAMES = list(dict.fromkeys(name for f in FIGURES for name in (f.group, f.name) if name))
HEADLINE_SET = ["first", "backlog", "node-synced", "app", "cluster-app", "small-heap", "cluster-secured", "throughput"]
SYNCED_SET = ["node-synced", "cluster-synced", "cluster-slow-sync", "cloud-volume", "synced-librdkafka", "synced-operations", "synced-waits",
              "synced-catch-up"]
DEFAULT_SET = ["first", "produce", "fetch", "open-cpu", "perf-test", "producers", "node-synced-100", "cluster-synced-100", "app", "cluster-app", "run",
               "small", "counts", "app-java", "cluster-app-java", "beside-idle", "leader-kill", "leader-kill-controller"]
# The default set measures these groups without Apache Kafka: its starts, warm-ups and session timeouts would add six minutes.
DEFAULT_WITHOUT_KAFKA = {"cluster-synced", "leader-kill", "leader-kill-controller"}

def parse():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("names", nargs="*", help=f"figures: {', '.join(NAMES)}. The default set: {', '.join(DEFAULT_SET)}")
    p.add_argument("--all", action="store_true", help="every figure")
    p.add_argument("--headline", action="store_true", help=f"{', '.join(HEADLINE_SET)}, with --runs 3 --secs 10 --warmup 250")
    p.add_argument("--synced", action="store_true", help=f"{', '.join(SYNCED_SET)}, with --runs 1 --secs 6 --warmup 10")
    p.add_argument("--only", action="append", default=[], metavar="NAME", help="the same as NAME")
    p.add_argument("--runs", type=int, help="runs of each; the median counts (5; in the default set 3)")
    p.add_argument("--secs", type=float, help="seconds of one run (10; in the default set 5)")
    p.add_argument("--warmup", type=float, help="the longest warm-up of Apache Kafka, in seconds (30; in the default set 20)")
    p.add_argument("--kafka", choices=["4.4.0", "none"], default="4.4.0")
    p.add_argument("--synced-kafka", action="store_true", help="also Kafka with flush.messages=1, in the figures of writes; --headline and --synced imply it")
    p.add_argument("--moldau", choices=["build", "none"], default="build", help="none: only the others, to look at the machine")
    p.add_argument("--json", metavar="FILE", help="append the result as one line of JSON")
    p.add_argument("--save", metavar="FOLDER", type=pathlib.Path, help="write results.json, results.md and plot.svg after each figure")
    p.add_argument("--plot", metavar="FILE", type=pathlib.Path, help="with the figure quorum: draw latency over time, as SVG")
    p.add_argument("--registry-peer", metavar="URL", help="with the figures of registry: another registry; thousands of schemas are added to it")
    p.add_argument("--folder", help="where data lies while it runs (a temporary folder)")
    options = p.parse_args()
    options.names += options.only
    unknown = set(options.names) - set(NAMES)
    if unknown:
        p.error(f"no figure {sorted(unknown)}; there are {', '.join(NAMES)}")
    choices = options.all + options.headline + options.synced + bool(options.names)
    if choices > 1:
        p.error("give only one of names, --headline, --synced and --all")
    options.synced_kafka |= options.headline or options.synced
    options.default_set = choices == 0
    options.names = options.names or (NAMES if options.all else HEADLINE_SET if options.headline else SYNCED_SET if options.synced else DEFAULT_SET)
    defaults = (3, 10, 250) if options.headline else (1, 6, 10) if options.synced else (3, 5, 20) if options.default_set else (5, 10, 30)
    for key, default in zip(("runs", "secs", "warmup"), defaults):
        if getattr(options, key) is None:
            setattr(options, key, default)
    if options.runs < 1 or options.secs <= 0 or options.warmup < 0:
        p.error("--runs and --secs must be positive, and --warmup must not be negative")
    return options

def elapsed(secs):
    minutes, seconds = divmod(round(secs), 60)
    return f"{minutes}:{seconds:02}"

def remove_data(folder):
    """Many logs at once: a file system that is mounted with `discard` may wait for the device at each file."""
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        for log in list(folder.glob("**/data/*")):
            pool.submit(shutil.rmtree, log, ignore_errors=True)
    shutil.rmtree(folder, ignore_errors=True)

def measure(options, folder, started):
    """Yields a row for each figure. A figure that fails does not end the run."""
    subjects = [n for n, on in (("moldau", options.moldau != "none"), ("kafka", options.kafka != "none"), ("floor", True)) if on]
    selected = [figure for figure in FIGURES if {figure.name, figure.group} & set(options.names)]
    for figure in selected:
        print(f"{elapsed(time.monotonic() - started)} measuring {figure.name} ...", file=sys.stderr, flush=True)
        without_kafka = options.default_set and figure.group in DEFAULT_WITHOUT_KAFKA
        measured = [name for name in subjects if name != "kafka" or not without_kafka]
        if not figure.shares_kafka:
            figures.stop_shared_kafka()
        try:
            row = summary(figure, figure.measure(figures.Setting(options, folder / figure.name, measured, selected)))
        except Exception:
            traceback.print_exc()
            figures.stop_shared_kafka()
            figures.notes.append(f"Measuring {figure.name} failed.")
            row = {**summary(figure, {}), "failed": True}
        remove_data(folder / figure.name)
        yield row

def summary(figure, runs):
    """What one figure comes to: medians, spreads and the ratio to the target."""
    medians = {name: statistics.median(values) for name, values in runs.items() if values}
    row = {"figure": figure.name, "unit": figure.unit, "median": medians,
           "spread": {name: [min(values), max(values)] for name, values in runs.items() if values}}
    if (figure.share_of_kafka or figure.above_kafka) and {"moldau", "kafka"} <= medians.keys() and medians["kafka"]:
        row["ratio"] = medians["moldau"] / medians["kafka"]
        row["met"] = row["ratio"] > figure.above_kafka if figure.above_kafka else row["ratio"] <= figure.share_of_kafka
    if figure.at_most is not None and "moldau" in medians:
        row["met"] = row.get("met", True) and medians["moldau"] <= figure.at_most
    if figure.at_least and "moldau" in medians:
        row["met"] = row.get("met", True) and medians["moldau"] >= figure.at_least
    if {"moldau", "floor"} <= medians.keys() and medians["floor"]:
        row["floor_ratio"] = medians["moldau"] / medians["floor"]
        if figure.floors:
            row["met"] = row.get("met", True) and row["floor_ratio"] <= figure.floors
    return row

def shown(value):
    return "" if value is None else f"{value:.3g}" if value < 100 else f"{value:.0f}"

def table(rows, by_name):
    lines = ["| figure | Moldau | Apache Kafka 4.4.0 | the same with syncs | floor | Moldau : Kafka | target | Moldau : floor | met |",
             "| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | --- |"]
    for row in rows:
        figure = by_name[row["figure"]]
        cells = [f"{figure.title}, {figure.unit}"]
        for subject in ("moldau", "kafka", SYNCED_KAFKA, "floor"):
            low_high = row["spread"].get(subject)
            spread = f" ({shown(low_high[0])}–{shown(low_high[1])})" if low_high and low_high[0] != low_high[1] else ""
            cells.append(shown(row["median"].get(subject)) + spread)
        target = ", ".join(filter(None, [figure.share_of_kafka and f"≤ {figure.share_of_kafka:.2f}",
                                         figure.above_kafka and f"> {figure.above_kafka:g}", figure.floors and f"≤ {figure.floors:g} floors",
                                         figure.at_least and f"≥ {figure.at_least:g} {figure.unit}",
                                         figure.at_most is not None and f"≤ {figure.at_most:g} {figure.unit}"]))
        cells += [shown(row.get("ratio")), target, shown(row.get("floor_ratio")), {True: "yes", False: "no"}.get(row.get("met"), "")]
        lines.append("| " + " | ".join(cells) + " |")
    return "\n".join(lines)

def machine():
    model = next((line.split(":")[1].strip() for line in open("/proc/cpuinfo") if line.startswith("model name")), "unknown")
    return f"{os.cpu_count()} cores, {model}"

def report(results):
    other = results["other_cores"]
    lines = [table(results["figures"], {f.name: f for f in FIGURES}), "",
             "{machine}; median of {runs}, (lowest–highest); the load was {load:.1f} at the start.".format(**results),
             "Measured {path}: {version}; {build}.".format(**results["program"]),
             f"Elapsed: {elapsed(results['elapsed_secs'])} (minutes:seconds)."]
    if other is not None:
        lines.append(f"Other processes took {other:.2f} cores during the runs under load.")
    lines += [*jit.warmups, *figures.notes]
    if (other or 0) > 0.1 or results["load"] > 1:
        lines.append("The machine was not quiet: these figures say little.")
    return "\n".join(lines)

def save(folder, results):
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "results.json").write_text(json.dumps(results, indent=1) + "\n")
    (folder / "results.md").write_text(report(results) + "\n")
    (folder / "plot.svg").write_text(summary_plot.draw(results))

def main():
    options = parse()
    folder = pathlib.Path(options.folder or tempfile.mkdtemp(prefix="moldau-bench-"))
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    commit = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "HEAD"], capture_output=True, text=True).stdout.strip()
    results = {"commit": commit, "date": datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds"), "machine": machine(),
               "program": measured_program(), "runs": options.runs, "secs": options.secs, "warmup": options.warmup,
               "load": os.getloadavg()[0], "figures": []}
    os.sync()  # what a build has written must not delay the measured syncs
    started = time.monotonic()
    try:
        for row in measure(options, folder, started):
            other = figures.other_load()
            results["figures"].append(row)
            results |= {"other_cores": other and round(other, 3), "elapsed_secs": round(time.monotonic() - started)}
            if options.save:
                save(options.save, results)
    finally:
        figures.stop_shared_kafka()
        if not options.folder:
            shutil.rmtree(folder, ignore_errors=True)
    print(report(results))
    if options.json:
        with open(options.json, "a") as file:
            file.write(json.dumps(results) + "\n")
    return int(any("failed" in row for row in results["figures"]))

if __name__ == "__main__":
    sys.exit(main())
