"""What is measured: Moldau, Apache Kafka and the floor, each with a process, a port and topics."""
import contextlib
import ctypes
import pathlib
import socket
import sys
import time
from collections.abc import Iterator

import jit

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "tests"))
from harness.broker import MOLDAU, KafkaBroker, MoldauBroker  # noqa: E402
from harness.client import call  # noqa: E402
from harness.processes import Process, free_port, run  # noqa: E402
from harness.waiting import wait_until  # noqa: E402
from kafka import kafka  # noqa: E402

kafka.as_shipped = True
PROGRAMS = ROOT / "build" / "release" / "bench"
PARTITIONS = 4
# Deleted topics' files go at once: the next run must not write beside their removal.
PROPERTIES = {"log.segment.delete.delay.ms": "100", "moldau.deleted.topic.retention.ms": "0"}
SYNCS = {"flush.messages": "1"}  # of a topic; Moldau's default
NO_SYNCS = {"flush.messages": str(2**63 - 1)}  # Kafka's default
UNSYNCED_NODE = {"log.flush.interval.messages": NO_SYNCS["flush.messages"]}
SYNCED_KAFKA = "synced-kafka"  # a column of the results


def measured_program():
    """Which Moldau is measured. Only the build folder of a program shows how it was optimised."""
    path = MOLDAU.resolve()
    cache = path.with_name("CMakeCache.txt")
    if path == ROOT / "build" / "moldau":
        build = "release build, without LTO and PGO"
    elif not cache.exists():
        build = "unknown build"
    elif "MOLDAU_PROFILE:STRING=use" in cache.read_text():
        build = "built with LTO and PGO"
    else:
        build = f"{path.parent.name} build, without LTO and PGO"
    return {"path": str(path), "version": ", ".join(run([path, "version", "--verbose"]).stdout.splitlines()), "build": build}


def cpu_seconds(process):
    """User and system time from its CPU clock, without a JVM's compiler threads. /proc counts in steps of 10 ms, too coarse for a light load."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(process.pid, ctypes.byref(clock)) != 0:
        raise ProcessLookupError(f"{process.command[0]} has ended:\n{process.output()[-2000:]}")
    return time.clock_gettime(clock.value) - jit.compiler_seconds(process.pid)


class BrokerSubject:
    def __init__(self, name, broker):
        self.name, self.broker, self._topics = name, broker, 0

    def start(self):
        self.broker.start()
        return self

    def stop(self):
        if self.broker.alive:
            self.broker.kill9()

    @property
    def brokers(self):
        return [self.broker]

    @property
    def process(self):
        return self.broker.process

    @property
    def port(self):
        return self.broker.port

    @property
    def bootstrap(self):
        return self.broker.bootstrap

    def cpu_seconds(self):
        return cpu_seconds(self.process)

    def resident_bytes(self):
        """Of each node, as for a cluster."""
        return [self.process.resident_bytes()]

    def fresh_topic(self, configs=None, partitions=PARTITIONS):
        """A new topic in the place of the last one."""
        if self._topics:
            self.drop_topic()
        self._topics += 1
        name = f"bench-{self._topics}"
        self.create(name, partitions, configs)
        return name

    def create(self, name, partitions=PARTITIONS, configs=None):
        answer = call(self.port, "CreateTopics", 7, {"timeout_ms": 120000, "topics": [
            {"name": name, "num_partitions": partitions, "replication_factor": 1,
             "configs": [{"name": k, "value": str(v)} for k, v in (configs or {}).items()]}]})
        assert answer["topics"][0]["error_code"] == 0, answer
        self.until_led(name, partitions)

    def until_led(self, name, partitions=PARTITIONS):  # metadata may tell of a leader a little before it leads
        def led():
            answer = call(self.port, "ListOffsets", 7, {"replica_id": -1, "topics": [{"name": name, "partitions": [
                {"partition_index": p, "timestamp": -1} for p in range(partitions)]}]})
            return all(p["error_code"] == 0 for p in answer["topics"][0]["partitions"])
        wait_until(led, 120, f"leaders for {name}")

    def drop_topic(self):
        name = f"bench-{self._topics}"
        call(self.port, "DeleteTopics", 6, {"timeout_ms": 60000, "topics": [{"name": name}]})
        wait_until(lambda: not list(self.broker.data.glob(f"{name}-[0-9]*")), 120, f"the files of {name} to go")


class FloorSubject:
    name = "floor"

    def __init__(self, folder):
        self.folder, self.port, self.process = folder, free_port(), None

    def start(self):
        self.folder.mkdir(parents=True, exist_ok=True)
        self.process = Process([PROGRAMS / "floor", self.port, self.folder / "file"], self.folder / "log")
        wait_until(self._accepts, 10, "the floor to listen")
        return self

    def _accepts(self):
        try:
            socket.create_connection(("127.0.0.1", self.port), 1).close()
            return True
        except OSError:
            return False

    def stop(self):
        if self.process and self.process.alive:
            self.process.kill9()
        (self.folder / "file").unlink(missing_ok=True)

    def cpu_seconds(self):
        return cpu_seconds(self.process)

    def fresh_topic(self, configs=None, partitions=PARTITIONS):
        return "any"

    def drop_topic(self):
        pass


def new_broker(name, folder, properties=None):
    kind = MoldauBroker if name == "moldau" else KafkaBroker
    return kind(folder, {**PROPERTIES, **(properties or {})})  # Apache Kafka: 1 GiB of heap


def new_subject(name, folder, properties=None):
    return FloorSubject(folder) if name == "floor" else BrokerSubject(name, new_broker(name, folder, properties))


@contextlib.contextmanager
def started_node(folder: pathlib.Path, properties: dict[str, str] | None = None) -> Iterator[BrokerSubject]:
    """One Moldau node, which starts on an empty directory."""
    subject = new_subject("moldau", folder, properties)
    subject.broker.formatted = False
    try:
        yield subject.start()
    finally:
        subject.stop()


class OtherLoad:
    """Cores that processes besides the measured ones took between two looks, from /proc/stat."""

    def __init__(self):
        self.at, self.busy = time.monotonic(), self._busy()

    @staticmethod
    def _busy():
        fields = [int(f) for f in pathlib.Path("/proc/stat").read_text().splitlines()[0].split()[1:]]
        return (sum(fields) - fields[3] - fields[4]) / 100  # without idle and waiting for a disk

    def cores(self, measured_cpu_seconds):
        return max(0.0, (self._busy() - self.busy - measured_cpu_seconds) / (time.monotonic() - self.at))
