"""A mirror between two single nodes, beside MirrorMaker 2 with a Kafka broker as its target. The source is Moldau in both."""
import contextlib
import functools
import pathlib
import statistics
import time
from typing import Any

import jit
from app_client import LIBRDKAFKA, Application
from figures import LARGE, Figure, Runs, Setting, SharedRuns, gigabytes, loadgen, with_cpu
from subjects import PARTITIONS, cpu_seconds, new_subject
from clients.clients import mirror_maker_jars
from harness.certificates import write_properties
from harness.commands import moldau
from harness.cluster import stalled
from harness.processes import Process
from harness.waiting import wait_until
from kafka import kafka

BATCHES = 5 * 10**8 // (16 << 10)
LAG_PARTITIONS = 100
MIRROR_MAKER = {
    "clusters": "a,b", "a->b.enabled": "true", "b->a.emit.heartbeats.enabled": "false", "plugin.discovery": "service_load",
    "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy", "offset-syncs.topic.location": "target",
    **{f"{topic}replication.factor": "1" for topic in (
        "", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.", "offset.storage.", "status.storage.", "config.storage.")}}


def bulk_ends(subject: Any) -> list[int]:
    partitions = [{"partition_index": index, "timestamp": -1} for index in range(PARTITIONS)]
    response = subject.broker.call("ListOffsets", 7, {"replica_id": -1, "topics": [{"name": "bulk", "partitions": partitions}]})
    return [partition["offset"] for partition in response["topics"][0]["partitions"]]


class Copier:
    """`process` does the copying: the target node itself, or MirrorMaker."""

    def __init__(self, name: str, folder: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.name = name
        self.source = new_subject("moldau", folder / "source", {"log.retention.check.interval.ms": "1000"})
        self.source.broker.formatted = False  # for another cluster id
        self.target = new_subject(name, folder / "target", {"moldau.mirror.sources.dir": folder, "log.retention.check.interval.ms": "1000"})
        for subject in (self.source, self.target):
            stack.callback(subject.start().stop)
        self.idle_bytes = self.target.process.resident_bytes()
        self.source.create("bulk", configs={"segment.bytes": 64 << 20, "retention.bytes": 1 << 29})
        self.source.create("live", LAG_PARTITIONS)
        self.process = self.target.process
        self.file = write_properties(folder / "old.properties", {"bootstrap.servers": self.source.bootstrap})
        if name == "moldau":
            moldau(self.target, "mirror", "create", "old")
        else:
            write_properties(self.file, MIRROR_MAKER | {"a.bootstrap.servers": self.source.bootstrap, "b.bootstrap.servers": self.target.bootstrap})
            self.process = Process([kafka.JAVA, "-Xmx1G", "-XX:-UseDynamicNumberOfCompilerThreads", *kafka.BROKER_JVM, "-cp",
                                    f"{mirror_maker_jars()}/*", "org.apache.kafka.connect.mirror.MirrorMaker", self.file], folder / "log")
            stack.callback(self.process.kill9)
        self.target.until_led("live", LAG_PARTITIONS)

    def cpu_seconds(self) -> float:
        return float(sum(map(cpu_seconds, {self.process, self.target.process})))

    def copy_backlog(self) -> dict[str, float]:
        with stalled(self):
            size = gigabytes(loadgen(self.source.port, "bulk", [*LARGE, "--requests", BATCHES], 600, warmup=0))
            ends, of_source = bulk_ends(self.source), self.source.cpu_seconds()
        resident = []

        def is_copied() -> bool:
            time.sleep(0.05)  # the requests cost CPU too
            resident.append(self.process.resident_bytes())
            return sum(bulk_ends(self.target)) >= sum(ends)  # the last requests of the load may have arrived later
        cpu = with_cpu(self.cpu_seconds, lambda: wait_until(is_copied, 600, "the copy"))[1]
        return {"cpu": cpu / size, "both": (cpu + self.source.cpu_seconds() - of_source) / size,
                "memory": (max(resident) - (self.idle_bytes if self.name == "moldau" else 0)) / 1e6}

    def lag_ms(self, secs: float) -> float:
        with Application(LIBRDKAFKA, self.source.bootstrap, "live", 5000, 1, settings={"consumer.bootstrap.servers": self.target.bootstrap}) as load:
            steady = time.time() + LIBRDKAFKA.warmup_s
            time.sleep(LIBRDKAFKA.warmup_s + secs)
            return statistics.quantiles([sample.wait_ms for sample in load.finish() if sample.sent > steady], n=100)[-1]

    def promote_secs(self) -> float:
        more = 1000 - LAG_PARTITIONS - PARTITIONS
        self.source.create("idle", more)
        self.target.until_led("idle", more)
        began = time.monotonic()
        moldau(self.target, "mirror", "promote", "old", "--source", self.file)
        return time.monotonic() - began


def measure(setting: Setting, name: str) -> list[dict[str, float]]:
    options = vars(setting.options)
    with contextlib.ExitStack() as stack:
        copier = Copier(name, setting.folder / name, stack)
        jit.warm(setting, copier, lambda secs: (copier.copy_backlog(), copier.lag_ms(secs)))
        runs = [copier.copy_backlog() | {"lag": copier.lag_ms(options["secs"])} for _ in range(options["runs"])]
        return [*runs, {"promote": copier.promote_secs()}] if name == "moldau" else runs


@SharedRuns
def mirror(setting: Setting) -> Runs:
    return {name: measure(setting, name) for name in setting.brokers()}


figure = functools.partial(Figure, group="mirror")
FIGURES = [
    figure("mirror-cpu", "a mirror copies a backlog: CPU of the target, with MirrorMaker's", "s/GB", mirror.of("cpu"), share_of_kafka=0.1),
    figure("mirror-cpu-both", "the same with the source's, as in cluster-catch-up", "s/GB", mirror.of("both")),
    figure("mirror-memory", "the same: memory that the copy adds", "MB", mirror.of("memory"), at_most=50),
    figure("mirror-lag", "5,000 records/s over 100 partitions: p99 from the producer to a consumer of the copy", "ms", mirror.of("lag"), at_most=50),
    figure("mirror-promote", "promote 1,000 partitions", "s", mirror.of("promote"), at_most=5),
]
