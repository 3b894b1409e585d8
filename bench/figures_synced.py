"""The highest rates of writes with acks=all, which depend on the disk, beside a Kafka that does not sync and one that does.

Only one system runs at a time. It is started once, for all loads that the selected figures need of it."""
import dataclasses
import functools
import mmap
import os
import pathlib
import shutil
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import figures_app
import jit
from app_client import LIBRDKAFKA
from figures import Figure, Load, Runs, Setting, SharedRuns, loadgen, millions, single_nodes, with_cpu
from figures_cluster import NODES, ClusterSubject
from harness import rdkafka
from slow_disks import CLOUD_VOLUME, SLOW, Disk
from subjects import SYNCED_KAFKA, SYNCS, UNSYNCED_NODE, new_subject

Configs = dict[str, str]
Values = dict[str, float]
Measurement = Callable[[Setting, Any, Configs], list[Values]]  # of a running subject, on topics with these configs
RECORD_BYTES = 1024


# ---- the loads

def producers(count: int, in_flight: int, batch_records: int) -> Load:
    return Load(["--mode", "produce", "--conns", count, "--depth", in_flight, "--batch-records", batch_records, "--record-bytes", RECORD_BYTES,
                 "--acks", -1], millions, partitions=count)


PRODUCERS = producers(64, 1, 1)
SYNCED = dataclasses.replace(PRODUCERS, topic=SYNCS)
TWELVE, HUNDRED, BULK = producers(12, 5, 16), producers(100, 1, 1), producers(12, 5, 512)


def fresh_topic(subject: Any, partitions: int, configs: Configs) -> str:
    placement = {"leader": None} if isinstance(subject, ClusterSubject) else {}
    topic: str = subject.fresh_topic(configs=configs, partitions=partitions, **placement)
    os.sync()  # the removal of the last topic must not delay the measured syncs
    return topic


def device_mb_per_s(folder: pathlib.Path, secs: float) -> float:
    """Of direct, sequential writes to a new file, with one sync at the end."""
    path, written = folder / "device", 0
    with mmap.mmap(-1, 16 << 20) as block, open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DIRECT), "wb", buffering=0) as file:
        path.unlink()
        block.write(os.urandom(len(block)))
        began = time.monotonic()
        while time.monotonic() - began < secs:
            written += file.write(block)
        os.fdatasync(file.fileno())
        return written / 1e6 / (time.monotonic() - began)


def highest_rate(load: Load, setting: Setting, subject: Any, configs: Configs) -> list[Values]:
    def run(secs: float) -> Values:
        topic = fresh_topic(subject, load.partitions, configs)
        values = {}
        if load is BULK and subject.name == "moldau":
            values["device"] = device_mb_per_s(setting.folder, secs)
            os.sync()
        result, cpu = with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, load.arguments, secs))
        if values:
            values["share"] = result["mb_per_s"] * len(subject.brokers) / values["device"]
        return values | {"requests/s": result["requests_per_s"], "MB/s": result["mb_per_s"], "cpu": cpu / millions(result)}
    options = vars(setting.options)
    jit.warm(setting, subject, run)
    return [run(options["secs"]) for _ in range(options["runs"])]


twelve, hundred, bulk = (functools.partial(highest_rate, load) for load in (TWELVE, HUNDRED, BULK))


def app(setting: Setting, subject: Any, configs: Configs) -> list[Values]:
    topic = fresh_topic(subject, figures_app.PARTITIONS, configs)
    runs: list[Values] = with_cpu(subject.cpu_seconds, lambda: figures_app.run_load(setting, subject, len(subject.brokers), LIBRDKAFKA, topic))[0]
    return runs


def one_librdkafka(client_settings: dict[str, int], setting: Setting, subject: Any, configs: Configs) -> list[Values]:
    """An idempotent producer keeps its queue full. The time ends with the last acknowledgement."""
    def run(secs: float) -> Values:
        topic, value, sent = fresh_topic(subject, 1, configs | {"max.message.bytes": str(8 << 20)}), os.urandom(RECORD_BYTES), 0
        failures = []
        producer = rdkafka.library().Producer({"bootstrap.servers": subject.bootstrap, "enable.idempotence": True, **client_settings,
                                               "delivery.report.only.error": True, "on_delivery": lambda error, _: failures.append(error)})
        producer.produce(topic, value)
        producer.flush(60)  # it now has its connection and its producer id
        began = time.monotonic()
        while time.monotonic() - began < secs:
            try:
                producer.produce(topic, value)
                sent += 1
            except BufferError:
                producer.poll(0.001)
        assert producer.flush(120) == 0 and not failures, failures[:1]
        return {"records/s": sent / (time.monotonic() - began)}
    options = vars(setting.options)
    return [run(options["secs"]) for _ in range(options["runs"])]


# ---- the systems

class System(NamedTuple):
    name: str
    nodes: int
    disk: Disk | None = None

    def subject(self, folder: pathlib.Path) -> Any:
        """Not started yet."""
        properties = {"log.initial.task.delay.ms": "1000"} if self.name == "kafka" else {}  # or it keeps deleted topics for its first 30 s
        subject = new_subject(self.name, folder, properties) if self.nodes == 1 else ClusterSubject(self.name, folder, False, properties)
        for broker in subject.brokers:
            broker.formatted = False  # so that Moldau chooses the newest feature levels
        if self.disk:
            self.disk.attach(*subject.brokers)
        return subject


class Case(NamedTuple):
    system: System
    load: Measurement
    column: str


results: dict[Case, list[Values]] = {}


@dataclasses.dataclass
class Columns:
    """A figure's `measure`: one value of a case for each subject."""
    cases: list[Case]
    key: str

    def __call__(self, setting: Setting) -> dict[str, list[float]]:
        cases = [case for case in self.cases if case.system.name in setting.subjects and case.column in setting.columns(case.system.name)]
        for case in cases:
            if case not in results:
                measure_system(setting, case.system)
        return {case.column: [run[self.key] for run in results[case]] for case in cases}


def measure_system(setting: Setting, system: System) -> None:
    columns = setting.columns(system.name)
    wanted = {case: figure.name for figure in setting.selected if isinstance(figure.measure, Columns)
              for case in figure.measure.cases if case.system == system and case.column in columns}
    results.update({case: [] for case in wanted})  # a failed measurement is not repeated
    folder = setting.folder / system.name
    subject = system.subject(folder)
    try:
        subject.start()
        for case, name in wanted.items():
            named = dataclasses.replace(setting, folder=folder / name)  # the note on a warm-up has the folder's name
            named.folder.mkdir(exist_ok=True)
            results[case] = case.load(named, subject, columns[case.column])
    finally:
        subject.stop()
        shutil.rmtree(folder)


def alone(nodes: int, load: Measurement, key: str, disk: Disk | None = None) -> Columns:
    return Columns([Case(System("moldau", nodes, disk), load, "moldau")], key)


def beside_kafka(nodes: int, load: Measurement, key: str, disk: Disk | None = None) -> Columns:
    """Only Moldau has the `disk`."""
    kafka = [Case(System("kafka", nodes), load, column) for column in (["kafka"] if disk else ["kafka", SYNCED_KAFKA])]
    return Columns([*alone(nodes, load, key, disk).cases, *kafka], key)


@SharedRuns
def unsynced(setting: Setting) -> Runs:
    with single_nodes(setting, setting.brokers(), UNSYNCED_NODE) as subjects:
        return {subject.name: highest_rate(PRODUCERS, setting, subject, {}) for subject in subjects}


# ---- the figures

TITLES: dict[Measurement, str] = {
    twelve: "12 producers, five batches of 16 KiB in flight each",
    hundred: "100 producers, one record of 1 KiB in flight each",
    bulk: "12 producers, five batches of 512 KiB in flight each",
    app: "the load of `app`",
}
LIBRDKAFKA_SETTINGS: dict[str, dict[str, int]] = {
    "small": {"linger.ms": 0, "batch.size": 16_384},
    "medium": {"linger.ms": 5, "batch.size": 131_072},
    "default": {},  # 5 and 1,000,000
    "large": {"linger.ms": 20, "batch.size": 4_000_000, "message.max.bytes": 4_000_000},
}


def on_own_disk(group: str, nodes: int, twelve_times: float, hundred_times: float) -> Iterator[Figure]:
    """The last two are the targets."""
    where = "one node" if nodes == 1 else "three nodes, RF 3"
    for name, load, unit, times in (("12", twelve, "MB/s", twelve_times), ("100", hundred, "requests/s", hundred_times), ("bulk", bulk, "MB/s", 1)):
        yield Figure(f"{group}-{name}", f"{where}: {TITLES[load]}: throughput", unit, beside_kafka(nodes, load, unit), group=group, above_kafka=times)
    yield Figure(f"{group}-bulk-device", "the device's sequential writes, before each of Moldau's runs", "MB/s", alone(nodes, bulk, "device"),
                 group=group)
    yield Figure(f"{group}-bulk-share", "what Moldau's replicas store together", "of the device's rate", alone(nodes, bulk, "share"), at_least=0.9,
                 group=group)


def on_slow_disks() -> Iterator[Figure]:
    rows: list[tuple[str, Measurement, str, str, str, dict[str, Any]]] = [
        ("12", twelve, "throughput", "MB/s", "MB/s", {"above_kafka": 2}),
        ("100", hundred, "throughput", "requests/s", "requests/s", {"above_kafka": 1.2}),
        ("app-p99", app, "produce to consume, p99", "ms", "p99", {"at_most": 80})]
    for name, load, what, unit, key, target in rows:
        yield Figure(f"cluster-slow-sync-{name}", f"three nodes, RF 3, only Moldau syncs, each time 2 ms slower: {TITLES[load]}: {what}", unit,
                     beside_kafka(NODES, load, key, SLOW), group="cluster-slow-sync", **target)
    for name, load, what, unit, key, _ in rows:
        yield Figure(f"cloud-volume-{name}", f"one node syncs to a volume of 3,000 operations/s and 125 MB/s: {TITLES[load]}: {what}", unit,
                     alone(1, load, key, CLOUD_VOLUME), group="cloud-volume")
    for name, settings in LIBRDKAFKA_SETTINGS.items():
        shown = ", ".join(f"{key}={value}" for key, value in settings.items()) or "its defaults"
        yield Figure(f"synced-librdkafka-{name}", f"each sync 2 ms slower: one idempotent librdkafka producer, one partition, 1 KiB, {shown}",
                     "records/s", alone(1, functools.partial(one_librdkafka, settings), "records/s", SLOW), group="synced-librdkafka")


FIGURES = [
    Figure("producers", "no syncs: 64 producers on 64 partitions, one record of 1 KiB in flight each: CPU", "µs/request", unsynced.of("cpu"),
           share_of_kafka=0.25, shares_kafka=True),
    Figure("producers-rate", "the same: throughput", "requests/s", unsynced.of("requests/s"), group="producers", shares_kafka=True),
    *on_own_disk("node-synced", 1, twelve_times=1.2, hundred_times=2),
    *on_own_disk("cluster-synced", NODES, twelve_times=2.5, hundred_times=2),
    *on_slow_disks(),
]
