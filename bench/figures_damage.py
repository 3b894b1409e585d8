"""What the background scrubber costs at its default rate, and how much a repair transfers. Apache Kafka has neither."""
import functools
import os
import shutil
import statistics
import time

from figures import LARGE, OPEN, Figure, Setting, loadgen, notes
from compat.healing.small_logs import flip_bit
from harness.admin_port import metrics
from harness.broker import MOLDAU
from harness.cases import Context
from harness.cluster import Cluster
from harness.processes import run
from harness.topics import alter_configs, create
from harness.waiting import wait_until
from subjects import new_subject

PARTITION_BYTES = int(float(os.environ.get("MOLDAU_REPAIR_GB", "10")) * 1e9)
SEGMENT_BYTES = min(1 << 30, PARTITION_BYTES // 8)
SCRUB_BYTES_PER_SECOND = 8 << 20
REQUEST_BYTES = 16 << 10  # of LARGE
BROKER_RESOURCE = 4

_scrub_runs: list[dict[str, float]] = []


def fill(port: int, topic: str, size: int) -> None:
    loadgen(port, topic, [*LARGE, "--requests", size // REQUEST_BYTES], 1800, warmup=0)


def measure_scrubbing(setting: Setting) -> None:
    secs, runs = vars(setting.options)["secs"], vars(setting.options)["runs"]
    subject = new_subject("moldau", setting.folder / "scrub", {"log.scrub.enable": "false", "log.scrub.interval.ms": "100"}).start()

    def scrubbed() -> float:
        return float(metrics(subject.broker)["moldau_scrub_bytes_total"])

    def observe(enable: str) -> tuple[float, float, float]:
        """The idle node's share of a core and its scrubbed bytes a second, then the produce p99."""
        alter_configs(subject.port, "", {"log.scrub.enable": enable}, BROKER_RESOURCE)
        read, cpu = scrubbed(), subject.cpu_seconds()
        time.sleep(secs)
        share, rate = (subject.cpu_seconds() - cpu) / secs, (scrubbed() - read) / secs
        return share, rate, loadgen(subject.port, subject.fresh_topic(), OPEN, secs)["p99_ms"]

    try:
        subject.create("cold")
        fill(subject.port, "cold", int(8 * secs * SCRUB_BYTES_PER_SECOND))
        for segment in subject.broker.data.glob("cold-*/*.log"):  # as old data is: on the disk only
            with open(segment, "rb") as file:
                os.fsync(file.fileno())
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            os.utime(segment, (time.time() - 3600,) * 2)
        for _ in range(runs):
            (_, _, off), (busy, rate, on) = observe("false"), observe("true")
            assert rate > SCRUB_BYTES_PER_SECOND / 2, f"the scrubber read only {rate:.0f} bytes/s"
            _scrub_runs.append({"cpu": busy * 100, "p99": on / off * 100, "rate": rate, "off": off, "on": on})
    finally:
        subject.stop()
    rate, off, on = (statistics.median(each[key] for each in _scrub_runs) for key in ("rate", "off", "on"))
    notes.append(f"The scrubber read {rate / (1 << 20):.1f} MiB/s. Produce p99: {off:.3f} ms without it, {on:.3f} ms with it.")


def scrubbing(key: str, setting: Setting) -> dict[str, list[float]]:
    if "moldau" not in setting.subjects:
        return {}
    if not _scrub_runs:
        measure_scrubbing(setting)
    return {"moldau": [each[key] for each in _scrub_runs]}


def repair_transfer(setting: Setting) -> dict[str, list[float]]:
    if "moldau" not in setting.subjects:
        return {}
    needed = 2.3 * PARTITION_BYTES
    assert shutil.disk_usage(setting.folder.parent).free > needed, f"needs {needed / 1e9:.0f} GB of disk; MOLDAU_REPAIR_GB sets the partition's size"
    with Context(None, setting.folder, "repair") as context:
        cluster = Cluster(context, ["moldau"] * 2, overrides={"moldau.defaults": "kafka",
                                                                  "broker.session.timeout.ms": "60000", "replica.lag.time.max.ms": "60000"}).start()
        leader, follower = cluster.brokers.values()
        create(cluster, "t", [1, 2], configs={"segment.bytes": str(SEGMENT_BYTES)})
        fill(leader.port, "t", PARTITION_BYTES)
        segments = sorted(follower.data.glob("t-0/*.log"))
        size = sum(segment.stat().st_size for segment in segments)
        assert size >= PARTITION_BYTES, size
        flip_bit(segments[len(segments) // 2], SEGMENT_BYTES // 2)
        run([MOLDAU, "storage", "scrub", "t", "--node", "2", "--throttle", "10GB", "--timeout", "120", "-b", cluster.bootstrap],
            within=1800, check=True)
        wait_until(lambda: metrics(follower)["moldau_damage_repaired_total"] == 1, 60, "the repair")
        fetched = float(metrics(follower)["moldau_repair_bytes_total"])
    shutil.rmtree(context.folder)
    notes.append(f"The repair fetched {fetched:,.0f} bytes of a partition of {size / 1e9:.2f} GB.")
    return {"moldau": [fetched / 1e3]}


FIGURES = [
    Figure("scrub-cpu", "scrubbing at the default rate: CPU of the whole node", "% of a core", functools.partial(scrubbing, "cpu"),
           at_most=2, group="scrub"),
    Figure("scrub-p99", "scrubbing at the default rate: produce p99, against no scrubbing", "%", functools.partial(scrubbing, "p99"),
           at_most=110, group="scrub"),
    Figure("repair", f"repair of one batch in a partition of {PARTITION_BYTES / 1e9:g} GB: transferred", "kB", repair_transfer,
           at_most=SEGMENT_BYTES / 1e3),
]
