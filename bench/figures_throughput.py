"""The figures by which people compare brokers: three nodes, three replicas, acks=all, 12 partitions and records of 1 KiB.

A consumer reads every record. Only one system runs at a time, because idle JVMs would raise the other's latency."""
import functools
from typing import Any

import jit
from figures import Figure, Runs, Setting, SharedRuns, loadgen, notes
from figures_cluster import ClusterSubject

PARTITIONS = 12
BATCH_RECORDS = 16  # Kafka's default batch.size
LATENCY_RATE = 10_000  # records/s
BACKLOG_MS = 1000  # of the median latency. A late record still counts for the rate, so that alone does not show a backlog.
PRODUCE = ["--mode", "produce", "--conns", PARTITIONS, "--batch-records", BATCH_RECORDS, "--record-bytes", 1024, "--acks", -1, "--tail", 1]
SATURATING = [*PRODUCE, "--depth", 5]  # Kafka's default max.in.flight.requests.per.connection
STEADY = [*PRODUCE, "--depth", 1000, "--rate", LATENCY_RATE / BATCH_RECORDS]


def load(subject: Any, configs: dict[str, str], arguments: list[object], secs: float) -> dict[str, float]:
    result: dict[str, float] = loadgen(subject.port, subject.fresh_topic(PARTITIONS, leader=None, configs=configs), arguments, secs)
    return result


def warm_with_both_loads(subject: Any, configs: dict[str, str], secs: float) -> None:
    for arguments in (SATURATING, STEADY):
        load(subject, configs, arguments, secs / 2)


def run_loads(setting: Setting, subject: Any, column: str, configs: dict[str, str]) -> list[dict[str, float]]:
    options = vars(setting.options)
    jit.warm(setting, subject, functools.partial(warm_with_both_loads, subject, configs))
    rates = [load(subject, configs, SATURATING, options["secs"])["consumed_per_s"] for _ in range(options["runs"])]
    runs = [load(subject, configs, STEADY, options["secs"]) | {"rate": rate * BATCH_RECORDS} for rate in rates]
    if any(run["consumed_per_s"] * BATCH_RECORDS < 0.98 * LATENCY_RATE or run["consume_p50_ms"] > BACKLOG_MS for run in runs):
        assert column != "moldau", f"{column} does not sustain the rate"
        notes.append(f"throughput, {column}: it does not sustain {LATENCY_RATE:,} records/s, so it has no latencies.")
        return [{"rate": run["rate"]} for run in runs]
    return runs


@SharedRuns
def measure(setting: Setting) -> Runs:
    runs: Runs = {}
    for name in setting.brokers():
        subject = ClusterSubject(name, setting.folder / name)
        try:
            subject.start()
            runs |= {column: run_loads(setting, subject, column, configs) for column, configs in setting.columns(name).items()}
        finally:
            subject.stop()
    return runs


FIGURES = [
    Figure("throughput", "three nodes, RF 3, acks=-1, 12 partitions, 16 × 1 KiB a request, one consumer: the highest rate", "records/s",
           measure.of("rate"), above_kafka=1),
    *(Figure(f"throughput-{key}", f"the same at {LATENCY_RATE:,} records/s: produce to consume, {key}", "ms", measure.of(f"consume_{key}_ms"),
             share_of_kafka=1, group="throughput") for key in ("p50", "p99")),
]
