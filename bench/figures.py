"""The figures, each with how it is measured. A figure's `measure` gives {subject: [one value a run]}."""
import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import statistics
import time
from collections.abc import Callable

import jit
from subjects import PARTITIONS, PROGRAMS, SYNCED_KAFKA, SYNCS, UNSYNCED_NODE, OtherLoad, call, new_broker, new_subject
from harness import released
from harness.batches import batch
from harness.client import Closed
from harness.processes import run

PRELOAD_SECS = 2  # what is read must fit into the page cache
notes = []        # lines for below the table
_other_cores = []
_shared_kafka = []  # at most one subject


def other_load():
    """Median over all runs under load; None if there were none."""
    return statistics.median(_other_cores) if _other_cores else None


@dataclasses.dataclass
class Setting:
    options: object
    folder: pathlib.Path
    subjects: list
    selected: list  # all figures of this invocation

    def wants(self, name: str) -> bool:
        """Whether a figure of this name or group is selected."""
        return any(name in (figure.name, figure.group) for figure in self.selected)

    def brokers(self):
        return [s for s in self.subjects if s != "floor"]

    def columns(self, broker: str) -> dict[str, dict[str, str]]:
        """The columns that this broker fills, each with the configuration of its topics."""
        return {broker: {}} | ({SYNCED_KAFKA: SYNCS} if broker == "kafka" and vars(self.options)["synced_kafka"] else {})


@dataclasses.dataclass
class Figure:
    name: str
    title: str
    unit: str
    measure: Callable
    at_most: float | None = None         # of Moldau's own value
    share_of_kafka: float | None = None  # Moldau's value by Kafka's
    group: str | None = None             # a name that selects several figures
    floors: float | None = None          # the most for Moldau's value by the floor's
    above_kafka: float | None = None     # more is better: Moldau's value by Kafka's must exceed this
    at_least: float | None = None        # of Moldau's own value
    shares_kafka: bool = False           # it uses single_nodes()


Runs = dict[str, list[dict[str, float]]]  # by subject, the named values of each run


class SharedRuns:
    """One measurement for several figures."""

    def __init__(self, measure: Callable[[Setting], Runs]) -> None:
        self._measure, self._runs = measure, None

    def of(self, key: str) -> Callable[[Setting], dict[str, list[float]]]:
        """A figure's `measure`."""
        def values(setting):
            if self._runs is None:
                self._runs = {}  # a failed measurement is not repeated
                self._runs = self._measure(setting)
            return {name: [run[key] for run in runs if key in run] for name, runs in self._runs.items()}
        return values


@dataclasses.dataclass
class Load:
    """How the load generator is called, and what one of its results is worth."""
    arguments: list
    per: Callable   # its result -> what CPU seconds are divided by
    preload: list | None = None  # filled in first, then the measured one reads it
    least_secs: float = 0
    topic: dict | None = None    # configs of the topic
    partitions: int = PARTITIONS


def loadgen(port, topic, arguments, secs, warmup=None):
    warmup = min(1, secs / 4) if warmup is None else warmup
    done = run([PROGRAMS / "loadgen", "--bootstrap", f"127.0.0.1:{port}", "--topic", topic, "--secs", secs, "--warmup", warmup,
                *arguments], within=secs + warmup + 120, check=True)
    result = json.loads(done.stdout)
    assert result["errors"] == 0 and result["requests"] > 0, result
    return result


def _measured(subject, load, secs):
    """One run: (result, CPU seconds of the server)."""
    topic = subject.fresh_topic(load.topic, load.partitions)
    if load.preload:
        loadgen(subject.port, topic, load.preload, min(secs / 2, PRELOAD_SECS))
    return with_cpu(subject.cpu_seconds, lambda: loadgen(subject.port, topic, load.arguments, secs))


def with_cpu(cpu_seconds, work):
    """(what `work()` gives, by how much `cpu_seconds()` rose meanwhile). Notes what other processes took."""
    noise, used = OtherLoad(), resources()
    before, compilers = cpu_seconds(), jit.total_seconds()
    result = work()
    cpu = cpu_seconds() - before
    _other_cores.append(noise.cores(cpu + jit.total_seconds() - compilers + resources() - used))
    return result, cpu


def resources():
    """CPU seconds of the children that ended: the load generator."""
    t = os.times()
    return t.children_user + t.children_system + t.user + t.system


@contextlib.contextmanager
def single_nodes(setting, names, moldau_properties=None):
    """A running subject for each name. Kafka's node serves consecutive figures, which only makes its JVM warmer."""
    properties = {"group.initial.rebalance.delay.ms": "0"}
    with contextlib.ExitStack() as stack:
        def started(name):
            if name == "kafka":
                if not _shared_kafka:
                    deletes_soon = {"log.initial.task.delay.ms": "1000"}  # otherwise it keeps deleted topics for its first 30 s
                    _shared_kafka.append(new_subject(name, setting.folder.with_name("shared-kafka"), properties | deletes_soon).start())
                stack.callback(_shared_kafka[0].drop_topic)
                return _shared_kafka[0]
            subject = new_subject(name, setting.folder / name, properties | (moldau_properties or {}))
            stack.callback(subject.stop)
            if name == "moldau":
                subject.broker.formatted = False  # so that it chooses the newest feature levels
            return subject.start()
        yield [started(name) for name in names]


def stop_shared_kafka():
    if _shared_kafka:
        subject = _shared_kafka.pop()
        subject.stop()
        shutil.rmtree(subject.broker.folder)


def _alternating(setting, load, values):
    """Starts all, warms Kafka, then runs them in turn. None syncs. `values(result, cpu)` gives a run's values."""
    secs = max(setting.options.secs, load.least_secs)
    names = setting.brokers() if load.topic and load.topic != ROLLING else setting.subjects  # the floor knows no configs
    out = {name: [] for name in names}
    with single_nodes(setting, names, UNSYNCED_NODE) as subjects:
        for subject in subjects:
            jit.warm(setting, subject, lambda slice_secs: _measured(subject, load, slice_secs))
        for _ in range(setting.options.runs):
            for subject in subjects:
                out[subject.name].append(values(*_measured(subject, load, secs)))
    return out


def _cpu_per(load):
    def measure(setting):
        out = _alternating(setting, load, lambda result, cpu: cpu / load.per(result))
        return out
    return measure


def gigabytes(result):
    return result["bytes"] / 1e9


def millions(result):
    return result["requests"] / 1e6


LARGE = ["--mode", "produce", "--conns", 4, "--depth", 8, "--batch-records", 16, "--record-bytes", 1024, "--acks", -1]
SMALL = ["--mode", "produce", "--conns", 8, "--depth", 16, "--batch-records", 1, "--record-bytes", 100, "--acks", -1]
OPEN = ["--mode", "produce", "--conns", 4, "--depth", 1000, "--batch-records", 1, "--record-bytes", 1024, "--acks", -1, "--rate", 2000]
FETCH = ["--mode", "fetch", "--conns", 4, "--max-bytes", 1 << 20]
ROLLING = {"segment.bytes": 256 << 20}
SUSTAINED = [*LARGE, "--depth", 1000, "--rate", 6100]  # 100 MB/s


@SharedRuns
def _sustained(setting):
    """Long enough for write-back and segment rolls."""
    load = Load(SUSTAINED, gigabytes, least_secs=40, topic=ROLLING)
    return _alternating(setting, load, lambda result, cpu: {**result, "cpu": cpu / gigabytes(result)})


@SharedRuns
def _fetch(setting):
    return _alternating(setting, Load(FETCH, gigabytes, preload=LARGE), lambda result, cpu: {
        "cpu": cpu / gigabytes(result), "rate": result["mb_per_s"]})


@SharedRuns
def _open_loop(setting):
    """The p99.9 needs 150,000 samples, which take 75 s."""
    load = Load(OPEN, millions, least_secs=75.5 if setting.wants("open") else 0)
    out = _alternating(setting, load, lambda result, cpu: {**result, "cpu": cpu / millions(result)})
    notes.append(f"Open loop: {min(run['samples'] for runs in out.values() for run in runs):,} samples a run at least.")
    return out


STARTS_PER_RUN = 9  # of Moldau, whose start is short enough for one slow sync to decide it


def _start_ms(name, folder, program=None):
    """From an empty directory and no process to the first acknowledged produce, with formatting and a topic's creation."""
    broker = new_broker(name, folder)
    if program:
        broker.program = program
    started = time.monotonic()
    broker.launch()
    try:
        _produce_one(broker)
        return (time.monotonic() - started) * 1000
    finally:
        broker.kill9()


def _first_produce_run(name, folder):
    if name == "kafka":
        return {"ms": _start_ms(name, folder)}
    pairs = [(_start_ms(name, folder / f"now-{n}"), _start_ms(name, folder / f"released-{n}", released.program()))
             for n in range(STARTS_PER_RUN)]
    now, then = map(statistics.median, zip(*pairs))
    return {"ms": now, "released": then, "ratio": now / then}


@SharedRuns
def _first_produce(setting):
    out = {name: [_first_produce_run(name, setting.folder / f"{name}-{n}") for n in range(setting.options.runs)] for name in setting.brokers()}
    notes.append(f"One fdatasync of 4 KiB took {fsync_ms(setting.folder):.2f} ms (median of 100).")
    return out


def _produce_one(broker):
    body = {"acks": -1, "timeout_ms": 10000, "topic_data": [{"name": "first", "partition_data": [
        {"index": 0, "records": batch([b"first"], int(time.time() * 1000))}]}]}
    end = time.monotonic() + 120
    while time.monotonic() < end:
        try:
            call(broker.port, "Metadata", 12, {"topics": [{"name": "first"}]})  # creates it
            if call(broker.port, "Produce", 9, body)["responses"][0]["partition_responses"][0]["error_code"] == 0:
                return
        except (OSError, Closed):
            pass
        assert broker.alive, broker.log_tail()
        time.sleep(0.0005)
    raise AssertionError(f"no acknowledged produce within 120 s:\n{broker.log_tail()}")


def fsync_ms(folder):
    took = []
    path = folder / "fsync"
    fd = os.open(path, os.O_RDWR | os.O_CREAT)
    for _ in range(100):
        os.write(fd, b"x" * 4096)
        before = time.monotonic()
        os.fdatasync(fd)
        took.append((time.monotonic() - before) * 1000)
    os.close(fd)
    path.unlink()
    return statistics.median(took)


def _idle_memory(setting):
    """Resident memory of a started node without clients, 10 s after it was ready."""
    out = {name: [] for name in setting.brokers()}
    for n in range(setting.options.runs):
        for name in setting.brokers():
            broker = new_broker(name, setting.folder / f"{name}-{n}").start()
            time.sleep(10)
            out[name].append(broker.process.resident_bytes() / 1e6)
            broker.kill9()
    return out


def _recompression(codec):
    return Figure(f"recompress-{codec}", f"no syncs: produce uncompressed text into compression.type={codec}, 4 × 8 in flight, 16 × 1 KiB: CPU", "s/GB",
                  _cpu_per(Load([*LARGE, "--text", 1], gigabytes, topic={"compression.type": codec})), share_of_kafka=0.7, shares_kafka=True)


FIGURES = [
    Figure("first", "empty directory to the first acknowledged produce", "ms", _first_produce.of("ms"), at_most=100),
    Figure("first-released", f"the same for the last release, {released.COMMIT}", "ms", _first_produce.of("released"), group="first"),
    Figure("first-ratio", "the same for this build", "times the last release", _first_produce.of("ratio"), at_most=1, group="first"),
    Figure("memory", "resident memory, idle", "MB", _idle_memory, at_most=20),
    Figure("produce", "no syncs: produce, 4 × 8 in flight, 16 × 1 KiB, acks=-1: CPU", "s/GB", _cpu_per(Load(LARGE, gigabytes)),
           share_of_kafka=1 / 4, shares_kafka=True),
    Figure("sustained", "no syncs: produce 100 MB/s for 40 s, segments of 256 MiB: CPU", "s/GB", _sustained.of("cpu"), floors=1.25, shares_kafka=True),
    Figure("sustained-tail", "the same: p99.9", "ms", _sustained.of("p999_ms"), at_most=57, group="sustained", shares_kafka=True),
    Figure("small", "no syncs: produce, 8 × 16 in flight, one record of 100 bytes: CPU", "s/million", _cpu_per(Load(SMALL, millions)),
           share_of_kafka=1 / 12, floors=2, shares_kafka=True),
    Figure("fetch", "fetch of the same data, 4 connections: CPU", "s/GB", _fetch.of("cpu"), share_of_kafka=0.65, floors=1.25, shares_kafka=True),
    Figure("fetch-rate", "the same: throughput", "MB/s", _fetch.of("rate"), above_kafka=1, group="fetch", shares_kafka=True),
    Figure("open", "no syncs: open loop, 2,000 requests/s of 1 KiB, acks=-1: p99.9", "ms", _open_loop.of("p999_ms"), share_of_kafka=0.6, shares_kafka=True),
    Figure("open-cpu", "no syncs: open loop, 2,000 requests/s of 1 KiB, acks=-1: CPU", "s/million", _open_loop.of("cpu"),
           share_of_kafka=1 / 3, floors=1.25, shares_kafka=True),
    Figure("open-p99", "the same: p99", "ms", _open_loop.of("p99_ms"), group="open-cpu", shares_kafka=True),
    *(_recompression(codec) for codec in ("gzip", "snappy", "lz4", "zstd")),
]
