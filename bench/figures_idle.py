"""What idle partitions cost a busy one. All have the same leader and followers, so the same fetchers replicate them. Moldau alone."""
import functools
import os
import statistics
import time
from collections.abc import Iterator

from figures import Figure, Setting, loadgen, millions, notes, with_cpu
from figures_cluster import ClusterSubject
from harness.batches import batch
from harness.client import call

BUSY = ["--mode", "produce", "--conns", 1, "--depth", 1000, "--batch-records", 1, "--record-bytes", 1024, "--acks", -1, "--rate", 500]
NAMES = {3000: "beside-idle", 30000: "beside-idle-30k"}  # by the number of idle partitions
TOPIC_PARTITIONS = 3000  # a request may create 10,000 at most
QUIET_CORES = 0.1
SETTLE_S = 30

results: dict[int, list[dict[str, float]]] = {}  # by the number of idle partitions


def add_idle_topic(subject: ClusterSubject, name: str) -> None:
    subject.create(name, TOPIC_PARTITIONS, leader=1)
    # A new partition starts with a full ISR. Only an acknowledged record shows that the followers have begun to fetch the topic.
    response = call(subject.port, "Produce", 9, {"acks": -1, "timeout_ms": 30000, "topic_data": [
        {"name": name, "partition_data": [{"index": TOPIC_PARTITIONS - 1, "records": batch([b"x"], int(time.time() * 1000))}]}]})
    assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response


def settle(subject: ClusterSubject) -> None:
    """Waits for the work that follows a creation, in the file system and in the nodes."""
    os.sync()
    for _ in range(SETTLE_S):
        before = subject.cpu_seconds()
        time.sleep(1)
        if subject.cpu_seconds() - before < QUIET_CORES:
            return
    notes.append(f"The nodes still used over {QUIET_CORES} cores {SETTLE_S} s after the idle partitions were created.")


def busy_runs(setting: Setting, subject: ClusterSubject, idle: int) -> list[dict[str, float]]:
    options = vars(setting.options)
    runs = []
    for _ in range(options["runs"]):
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, "busy", BUSY, options["secs"]))
        runs.append({"cpu": cpu / millions(result), "p50": result["p50_ms"]})
    notes.append(f"One busy partition beside {idle:,} idle ones: CPU {median(runs, 'cpu'):.0f} µs a request, p50 {median(runs, 'p50'):.2f} ms, "
                 f"{max(subject.resident_bytes()) / 1e6:.0f} MB resident in the largest node.")
    return runs


def median(runs: list[dict[str, float]], key: str) -> float:
    return statistics.median(run[key] for run in runs)


def measure_counts(setting: Setting) -> None:
    """One cluster and one busy partition for all counts, so that the partition stays on the same lanes."""
    subject = ClusterSubject("moldau", setting.folder)
    try:
        subject.start()
        subject.create("busy", 1, leader=1)
        results[0] = busy_runs(setting, subject, 0)
        for idle in (count for count, name in NAMES.items() if setting.wants(name)):
            for first in range(max(results), idle, TOPIC_PARTITIONS):
                add_idle_topic(subject, f"idle{first}")
            settle(subject)
            results[idle] = busy_runs(setting, subject, idle)
    finally:
        subject.stop()


def measure(idle: int, key: str, setting: Setting) -> dict[str, list[float]]:
    if "moldau" not in setting.subjects:
        return {}
    if not results:
        measure_counts(setting)
    return {"moldau": [run[key] / median(results[0], key) for run in results[idle]]}


def figures_of(idle: int, name: str) -> Iterator[Figure]:
    unit = "times that without them"
    yield Figure(name, f"three nodes: one partition, RF 3, 500 requests/s of 1 KiB, beside {idle:,} idle ones: CPU", unit,
                 functools.partial(measure, idle, "cpu"), at_most=1.2)
    yield Figure(f"{name}-p50", "the same: p50", unit, functools.partial(measure, idle, "p50"), at_most=1.2, group=name)


FIGURES = [figure for idle, name in NAMES.items() for figure in figures_of(idle, name)]
