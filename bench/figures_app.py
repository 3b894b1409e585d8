"""An application's load: 100 partitions, 5,000 keyed records a second and two consumers at the tail, with real client libraries.

Only one system runs at a time, because idle JVMs would raise the other's latency. Its runs are consecutive windows of one load."""
import dataclasses
import functools
import statistics
import time
from collections.abc import Iterator
from typing import Any

import jit
from app_client import CLIENTS, LIBRDKAFKA, Application, Client, Sample
from figures import Figure, Runs, Setting, SharedRuns, notes, with_cpu
from figures_cluster import NODES, ClusterSubject
from secured_cluster import SecuredCluster
from subjects import new_subject

TOPIC = "app"
PARTITIONS = 100
RATE = 5000
CONSUMERS = 2
SMALL_HEAP = "64M"


@dataclasses.dataclass
class Window:
    start: float
    end: float
    cpu_seconds: float
    resident_mb: float  # of the largest node

    def values(self, samples: list[Sample], readers: int = CONSUMERS) -> dict[str, float]:
        waits = [sample.wait_ms for sample in samples if self.start <= sample.sent < self.end]
        records = len(waits) / readers
        return {"cpu": self.cpu_seconds / records * 1e6, "p99": statistics.quantiles(waits, n=100)[-1], "memory": self.resident_mb,
                "rate": records / (self.end - self.start)}


results: dict[tuple[int, Client], dict[str, list[dict[str, float]]]] = {}  # by number of nodes and client, then by broker


def figure_name(nodes: int, client: Client) -> str:
    return f"{'app' if nodes == 1 else 'cluster-app'}{client.suffix}"


def watch(subject: Any, secs: float) -> Window:
    start, cpu = time.time(), subject.cpu_seconds()
    time.sleep(secs)
    return Window(start, time.time(), subject.cpu_seconds() - cpu, max(subject.resident_bytes()) / 1e6)


def run_load(setting: Setting, subject: Any, nodes: int, client: Client, topic: str = TOPIC) -> list[dict[str, float]]:
    options = vars(setting.options)
    with Application(client, subject.bootstrap, topic, RATE, CONSUMERS, settings=getattr(subject, "client_settings", None)) as application:
        time.sleep(client.warmup_s)
        jit.warm(setting, subject, time.sleep)
        windows = [watch(subject, options["secs"]) for _ in range(options["runs"])]
        samples = application.finish()
    runs = [window.values(samples) for window in windows]
    if (slowest := min(run["rate"] for run in runs)) < 0.95 * RATE:
        notes.append(f"{figure_name(nodes, client)}, {subject.name}: the producer sent only {slowest:,.0f} records a second in one run.")
    return runs


def measure_clients(setting: Setting, nodes: int) -> None:
    """Starts each system once for all selected clients."""
    clients = [client for client in CLIENTS if setting.wants(figure_name(nodes, client))]
    results.update({(nodes, client): {} for client in clients})
    for name in setting.brokers():
        subject = new_subject(name, setting.folder / name) if nodes == 1 else ClusterSubject(name, setting.folder / name)
        try:
            subject.start()
            for column, configs in setting.columns(name).items():
                subject.create(column, PARTITIONS, configs=configs)
                for client in clients:
                    load = functools.partial(run_load, setting, subject, nodes, client, column)
                    results[nodes, client][column], _ = with_cpu(subject.cpu_seconds, load)
        finally:
            subject.stop()


def measure(nodes: int, client: Client, key: str, setting: Setting) -> dict[str, list[float]]:
    if (nodes, client) not in results:
        measure_clients(setting, nodes)
    return {name: [run[key] for run in runs] for name, runs in results[nodes, client].items()}


def run_alone(setting: Setting, subject: Any, columns: dict[str, dict[str, str]]) -> Runs:
    runs = {}
    try:
        subject.start()
        for column, configs in columns.items():
            subject.create(column, PARTITIONS, configs=configs)
            runs[column] = run_load(setting, subject, len(subject.brokers), LIBRDKAFKA, column)
        return runs
    finally:
        subject.stop()


@SharedRuns
def secured(setting: Setting) -> Runs:
    runs: Runs = {}
    for name in setting.brokers():
        runs |= run_alone(setting, SecuredCluster(name, setting.folder / name), setting.columns(name))
    return runs


@SharedRuns
def small_heap(setting: Setting) -> Runs:
    if "kafka" not in setting.subjects:
        return {}
    subject = new_subject("kafka", setting.folder, {"log.cleaner.dedupe.buffer.size": str(2 << 20)})  # the default takes 128 MiB
    subject.broker.heap = SMALL_HEAP
    return run_alone(setting, subject, {"kafka": {}})


def figures_of(nodes: int, client: Client) -> Iterator[Figure]:
    name = figure_name(nodes, client)
    where = "one node" if nodes == 1 else "three nodes, RF 3"
    yield Figure(name, f"{where}: 100 partitions, 5,000 keyed records/s, two consumers, {client.title}: CPU", "µs/record",
                 functools.partial(measure, nodes, client, "cpu"), share_of_kafka=0.22 if nodes == 1 else 0.45)
    yield Figure(f"{name}-p99", "the same: produce to consume, p99", "ms", functools.partial(measure, nodes, client, "p99"),
                 at_most=None if nodes == 1 else 30, group=name)
    yield Figure(f"{name}-memory", "the same: resident memory of the largest node", "MB", functools.partial(measure, nodes, client, "memory"),
                 at_most=60, group=name)


FIGURES = [
    *(figure for nodes in (1, NODES) for client in CLIENTS for figure in figures_of(nodes, client)),
    Figure("small-heap", f"the load of `app`, Kafka with a heap of {SMALL_HEAP}: resident memory", "MB", small_heap.of("memory")),
    Figure("small-heap-p99", "the same: produce to consume, p99", "ms", small_heap.of("p99"), group="small-heap"),
    Figure("cluster-secured", "the load of `cluster-app` with TLS, SCRAM, ACLs and zstd: CPU", "µs/record", secured.of("cpu"), share_of_kafka=0.35),
    Figure("cluster-secured-p99", "the same: produce to consume, p99", "ms", secured.of("p99"), group="cluster-secured"),
]
