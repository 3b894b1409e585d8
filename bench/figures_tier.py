"""Tiered storage on one node: cold reads from MinIO, CPU beside Apache Kafka with Aiven's plugin, producers' latency, and memory."""
import collections
import concurrent.futures
import contextlib
import functools
import http.client
import os
import pathlib
import shutil
import struct
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from figures import FETCH, LARGE, OPEN, Figure, Setting, loadgen, notes, with_cpu
from compat.tiered.s3_servers import Minio
from compat.tiered.support import EARLIEST_LOCAL, LATEST, LATEST_TIERED, listed, local_bases, tier_properties
from figures_damage import BROKER_RESOURCE, REQUEST_BYTES
from harness.batches import batch
from harness.processes import Process, free_port
from harness.topics import alter_configs, append
from kafka import aiven
from subjects import PARTITIONS, BrokerSubject, new_broker

TOPIC_BYTES = int(float(os.environ.get("MOLDAU_TIER_GB", "2")) * 1e9)
SEGMENT_BYTES = max(1 << 20, TOPIC_BYTES // 32)
SEGMENT_RECORDS = TOPIC_BYTES // 20_000
RANGE_BYTES, DOWNLOADS = 4 << 20, 10  # as the node's defaults
DELAY_S = 0.03
BACKGROUND_BYTES_PER_S = 50_000_000
ENDPOINT = "rsm.config.storage.s3.endpoint.url"
# Without a cache the plugin reads a whole chunk for each fetch.
PLUGIN_CACHE = {"rsm.config.fetch.chunk.cache.class": "io.aiven.kafka.tieredstorage.fetch.cache.MemoryChunkCache",
                "rsm.config.fetch.chunk.cache.size": str(128 << 20)}

Values = Iterator[tuple[str, str, float]]  # the figure, the subject and the value
results: dict[str, dict[str, list[float]]] = collections.defaultdict(lambda: collections.defaultdict(list))


class TieredNode:
    def __init__(self, name: str, folder: pathlib.Path, properties: dict[str, str]) -> None:
        self.broker = new_broker(name, folder / name, properties)
        self.subject = BrokerSubject(name, self.broker)
        self.port, self.peak_bytes = self.broker.port, 0
        if name == "kafka":
            aiven.prepare(self.broker)
        self.subject.start()

    def close(self) -> None:
        if self.broker.alive:
            status = pathlib.Path(f"/proc/{self.subject.process.pid}/status").read_text()
            self.peak_bytes = max(self.peak_bytes, int(status.split("VmHWM:")[1].split()[0]) << 10)
        self.subject.stop()

    def restart(self, topic: str) -> None:
        """This empties the cache."""
        self.close()
        self.subject.start().until_led(topic)
        self.await_offsets(topic, LATEST_TIERED, [0] * PARTITIONS)
        os.sync()

    def fill(self, topic: str, size: float) -> None:
        self.subject.create(topic, configs={"segment.bytes": SEGMENT_BYTES})
        loadgen(self.port, topic, [*LARGE, "--requests", int(size) // REQUEST_BYTES], 600, warmup=0)
        os.sync()

    def await_offsets(self, topic: str, which: int, offsets: list[int]) -> None:
        deadline = time.monotonic() + 600
        for partition, offset in enumerate(offsets):
            while listed(self.broker, topic, which, partition) < offset:
                assert time.monotonic() < deadline, f"{topic}-{partition} is not tiered:\n{self.broker.log_tail()}"
                time.sleep(0.1)  # more requests would add to the measured CPU

    def upload(self, topic: str) -> int:
        """Tiers the closed segments, and returns their size."""
        size = sum(path.stat().st_size for folder in self.broker.data.glob(f"{topic}-*") for path in sorted(folder.glob("*.log"))[:-1])
        alter_configs(self.port, topic, {"remote.storage.enable": "true"})
        self.await_offsets(topic, LATEST_TIERED, [local_bases(self.broker, topic, p)[-1] - 1 for p in range(PARTITIONS)])
        return int(size)

    def evict(self, topic: str) -> None:
        """Leaves no record on the local disk."""
        alter_configs(self.port, topic, {"remote.storage.enable": "true", "local.retention.ms": "1"})
        self.await_offsets(topic, EARLIEST_LOCAL, [listed(self.broker, topic, LATEST, p) for p in range(PARTITIONS)])
        os.sync()

    def read(self, topic: str, *arguments: object, secs: float = 600) -> Any:
        return loadgen(self.port, topic, [*FETCH, "--once", 1, "--wait-ms", 500, *arguments], secs, warmup=0)


def download_seconds(minio: Minio, port: int, objects: dict[str, int]) -> float:
    ranges = [(key, start) for key, size in objects.items() for start in range(0, size, RANGE_BYTES)]

    def download(first: int) -> int:
        received, space = 0, bytearray(RANGE_BYTES)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
            for key, start in ranges[first::DOWNLOADS]:
                target, headers = minio.signed("GET", key)
                connection.request("GET", target, headers=headers | {"range": f"bytes={start}-{start + RANGE_BYTES - 1}"})
                received += connection.getresponse().readinto(space)
        return received

    started = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(DOWNLOADS) as pool:
        assert sum(pool.map(download, range(DOWNLOADS))) == sum(objects.values())
    return time.monotonic() - started


def relative_p99(node: TieredNode, store: str, secs: float) -> float:
    """The topic `old` must be in the store."""
    node.fill("backlog", BACKGROUND_BYTES_PER_S * (secs + 3) + PARTITIONS * SEGMENT_BYTES)
    alter_configs(node.port, "", {"remote.log.manager.copy.max.bytes.per.second": str(BACKGROUND_BYTES_PER_S)}, BROKER_RESOURCE)
    node.restart("old")
    topic = node.subject.fresh_topic()
    quiet = loadgen(node.port, topic, OPEN, secs)["p99_ms"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        started = time.monotonic()
        uploads = pool.submit(lambda: node.upload("backlog") / (time.monotonic() - started))
        reads = pool.submit(node.read, "old", "--rate", BACKGROUND_BYTES_PER_S / (1 << 20), secs=secs + 1)
        busy = loadgen(node.port, topic, OPEN, secs)["p99_ms"]
    notes.append(f"Produce p99 with {store}: {quiet:.2f} ms alone, {busy:.2f} ms beside uploads of {uploads.result() / 1e6:.0f} MB/s "
                 f"and remote reads of {reads.result()['mb_per_s']:.0f} MB/s.")
    return float(busy / quiet)


def on_minio(setting: Setting, stack: contextlib.ExitStack) -> Values:
    minio = stack.enter_context(contextlib.closing(Minio(setting.folder / "minio"))).start()
    delayed_port = free_port()
    proxy = Process([sys.executable, pathlib.Path(__file__).with_name("delay_proxy.py"), delayed_port, minio.port, DELAY_S],
                    setting.folder / "proxy.log")
    stack.callback(proxy.kill9)
    proxy.wait_for_line("listening", 30)
    node = stack.enter_context(contextlib.closing(TieredNode("moldau", setting.folder, tier_properties() | minio.properties)))
    node.fill("old", TOPIC_BYTES)
    node.evict("old")
    objects = {key: size for key, size in minio.objects("old-").items() if key.endswith(".log")}
    gigabytes = sum(objects.values()) / 1e9
    download_seconds(minio, minio.port, objects)  # so that all measured reads find MinIO's files equally cached
    for figure, port in (("tier-read-delayed", delayed_port), ("tier-read", minio.port)):
        node.broker.properties[ENDPOINT] = f"http://127.0.0.1:{port}"
        node.restart("old")
        yield figure, "floor", download_seconds(minio, port, objects) / gigabytes
        result, cpu = with_cpu(node.subject.cpu_seconds, lambda: node.read("old"))
        yield figure, "moldau", result["seconds"] / gigabytes
    yield "tier-cold-cpu", "moldau", cpu / gigabytes
    yield "tier-p99", "moldau", relative_p99(node, "MinIO", vars(setting.options)["secs"])
    node.close()
    yield "tier-memory", "moldau", node.peak_bytes / 1e6


def round_trip_cpu(node: TieredNode, topic: str, size: int) -> tuple[float, float]:
    """Seconds for a GB uploaded, and for a GB read back."""
    node.fill(topic, size)
    uploaded, upload_cpu = with_cpu(node.subject.cpu_seconds, lambda: node.upload(topic))
    node.evict(topic)
    _, read_cpu = with_cpu(node.subject.cpu_seconds, lambda: node.read(topic))
    return upload_cpu / uploaded * 1e9, read_cpu / size * 1e9


def on_directory(setting: Setting, stack: contextlib.ExitStack) -> Values:
    for name in setting.brokers():
        bucket = (setting.folder / name / "bucket").resolve()
        bucket.mkdir(parents=True)
        properties = aiven.properties(bucket) | PLUGIN_CACHE if name == "kafka" else tier_properties() | {"rsm.config.storage.root": str(bucket)}
        node = stack.enter_context(contextlib.closing(TieredNode(name, setting.folder, properties)))
        round_trip_cpu(node, "warmup", TOPIC_BYTES // 2)
        upload_cpu, read_cpu = round_trip_cpu(node, "old", TOPIC_BYTES // 2)
        yield "tier-upload-cpu", name, upload_cpu
        yield "tier-read-cpu", name, read_cpu
        if name == "moldau":
            yield "tier-p99-directory", name, relative_p99(node, "a directory", vars(setting.options)["secs"])
        node.close()
        shutil.rmtree(setting.folder / name)


def segment_records(number: int) -> list[bytes]:
    """COPY_SEGMENT_STARTED and COPY_SEGMENT_FINISHED (schema/remote_log) for one of 100 partitions of a topic that does not exist."""
    segment_id = b"\x06other" + b"i" * 16 + struct.pack(">ix", number % 100) + os.urandom(16) + b"\0"
    start, now = number // 100 * 1000, int(time.time() * 1000)
    return [b"\1\0\0" + segment_id + struct.pack(">qqiqq Biqx ixbx", start, start + 999, 1, now, now, 2, 0, start, 1 << 30, 0),
            b"\1\1\0" + segment_id + struct.pack(">iqxbx", 1, now, 1)]


def with_many_segments(setting: Setting, stack: contextlib.ExitStack) -> Values:
    properties = {"rsm.config.storage.root": str(setting.folder.resolve()), "rlmm.config.remote.log.metadata.topic.num.partitions": "1"}
    node = stack.enter_context(contextlib.closing(TieredNode("moldau", setting.folder, tier_properties() | properties)))
    node.fill("old", 10e6)
    node.evict("old")
    node.restart("old")
    before = node.subject.process.resident_bytes()
    for first in range(0, SEGMENT_RECORDS, 500):
        values = [value for number in range(first, min(first + 500, SEGMENT_RECORDS)) for value in segment_records(number)]
        append(node.broker, "__remote_log_metadata", batch(values, int(time.time() * 1000)))
    node.restart("old")
    node.subject.process.wait_for_line(f"keeping {SEGMENT_RECORDS} remote segments", 60)
    yield "tier-segment-memory", "moldau", (node.subject.process.resident_bytes() - before) / SEGMENT_RECORDS


Scenario = Callable[[Setting, contextlib.ExitStack], Values]


def measure(name: str, scenario: Scenario, setting: Setting) -> dict[str, list[float]]:
    """One scenario yields several figures."""
    if name not in results and "moldau" in setting.subjects:
        for _ in range(vars(setting.options)["runs"]):
            with contextlib.ExitStack() as stack:
                for figure, subject, value in scenario(setting, stack):
                    results[figure][subject].append(value)
            shutil.rmtree(setting.folder)
    return results[name]


def tier_figure(name: str, title: str, unit: str, scenario: Scenario, **target: Any) -> Figure:
    return Figure(name, title, unit, functools.partial(measure, name, scenario), group="tier", **target)


P99_TITLE, P99_UNIT = "produce p99 beside uploads and remote reads of 50 MB/s each", "times that without them"
FIGURES = [
    tier_figure("tier-read", f"reading {TOPIC_BYTES / 1e9:g} GB from MinIO, cold cache; floor: plain downloads", "s/GB", on_minio, floors=1.428),
    tier_figure("tier-cold-cpu", "the same: the node's CPU", "s/GB", on_minio),
    tier_figure("tier-read-delayed", "the same with 30 ms added to each request", "s/GB", on_minio, floors=1.428),
    tier_figure("tier-p99", f"MinIO: {P99_TITLE}", P99_UNIT, on_minio, at_most=1.5),
    tier_figure("tier-memory", "peak resident memory under these loads", "MB", on_minio, at_most=100),
    tier_figure("tier-upload-cpu", f"upload to a directory (Kafka {aiven.KAFKA_VERSION}): CPU", "s/GB", on_directory, share_of_kafka=0.5),
    tier_figure("tier-read-cpu", f"reading it back (Kafka {aiven.KAFKA_VERSION}): CPU", "s/GB", on_directory, share_of_kafka=0.5),
    tier_figure("tier-p99-directory", f"a directory: {P99_TITLE}", P99_UNIT, on_directory, at_most=1.5),
    tier_figure("tier-segment-memory", f"memory for each of {SEGMENT_RECORDS:,} remote segments", "bytes", with_many_segments, at_most=300),
]
