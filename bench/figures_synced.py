"""What flush.messages=1 costs 64 producers that each wait for one record of 1 KiB, on a partition of their own."""
import dataclasses
import functools
import os
from typing import Any

import jit
from figures import Figure, Load, Runs, Setting, SharedRuns, loadgen, millions, single_nodes, with_cpu
from figures_cluster import ClusterSubject
from subjects import PROGRAMS, new_subject

PRODUCERS = Load(["--mode", "produce", "--conns", 64, "--depth", 1, "--batch-records", 1, "--record-bytes", 1024, "--acks", -1], millions,
                 partitions=64)
SYNCED = dataclasses.replace(PRODUCERS, topic={"flush.messages": "1"})


def run_load(subject: Any, load: Load, secs: float) -> dict[str, float]:
    placement = {"leader": None} if isinstance(subject, ClusterSubject) else {}
    topic = subject.fresh_topic(configs=load.topic, partitions=load.partitions, **placement)
    result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, load.arguments, secs, warmup=1))
    return {"rate": result["requests_per_s"], "p99": result["p99_ms"], "cpu": cpu / millions(result)}


def run_both(subject: Any, secs: float) -> dict[str, float]:
    plain, synced = run_load(subject, PRODUCERS, secs), run_load(subject, SYNCED, secs)
    return {**plain, "synced": synced["rate"], "synced p99": synced["p99"], "share": synced["rate"] / plain["rate"]}


@SharedRuns
def one_node(setting: Setting) -> Runs:
    options = vars(setting.options)
    runs: Runs = {}
    with single_nodes(setting, setting.brokers()) as subjects:
        for subject in subjects:
            jit.warm(setting, subject, functools.partial(run_both, subject))
        for subject in subjects * options["runs"]:
            runs.setdefault(subject.name, []).append(run_both(subject, options["secs"]))
    return runs


@SharedRuns
def three_nodes(setting: Setting) -> Runs:
    if "moldau" not in setting.subjects:
        return {}
    options = vars(setting.options)
    subject = ClusterSubject("moldau", setting.folder, formatted=False)
    try:
        subject.start()
        return {"moldau": [run_both(subject, options["secs"]) for _ in range(options["runs"])]}
    finally:
        subject.stop()


def on_slow_disks(nodes: int, setting: Setting) -> dict[str, list[float]]:
    if "moldau" not in setting.subjects:
        return {}
    options = vars(setting.options)
    subject: Any = new_subject("moldau", setting.folder) if nodes == 1 else ClusterSubject("moldau", setting.folder, formatted=False)
    for broker in subject.brokers:
        broker.formatted, broker.environment = False, {**os.environ, "LD_PRELOAD": str(PROGRAMS / "libslow_sync.so")}
    try:
        subject.start()
        return {"moldau": [run_load(subject, SYNCED, options["secs"])["rate"] for _ in range(options["runs"])]}
    finally:
        subject.stop()


TITLE = "64 producers on 64 partitions, one record of 1 KiB in flight each"
node_figure = functools.partial(Figure, group="synced", shares_kafka=True)
cluster_figure = functools.partial(Figure, group="cluster-synced")
FIGURES = [
    node_figure("producers", f"{TITLE}: CPU", "µs/request", one_node.of("cpu"), share_of_kafka=0.25),
    node_figure("producers-rate", "the same: throughput", "requests/s", one_node.of("rate")),
    node_figure("synced", "the same with flush.messages=1: throughput", "requests/s", one_node.of("synced"), above_kafka=8),
    node_figure("synced-share", "the same", "of the unsynced rate", one_node.of("share"), at_least=0.6),
    node_figure("synced-p99", "the same: p99", "ms", one_node.of("synced p99")),
    cluster_figure("cluster-producers-rate", f"three nodes, RF 3: {TITLE}", "requests/s", three_nodes.of("rate")),
    cluster_figure("cluster-synced", "the same with flush.messages=1", "requests/s", three_nodes.of("synced")),
    cluster_figure("cluster-synced-share", "the same", "of the unsynced rate", three_nodes.of("share"), at_least=0.5),
    cluster_figure("cluster-synced-p99", "the same: p99", "ms", three_nodes.of("synced p99")),
    Figure("slow-sync", "64 synced producers, each sync 2 ms slower", "requests/s", functools.partial(on_slow_disks, 1), at_least=17_000),
    Figure("cluster-slow-sync", "the same on three nodes, RF 3", "requests/s", functools.partial(on_slow_disks, 3), at_least=8000),
]
