"""Share groups: a queue under load beside Apache Kafka, and the cost of idle share partitions."""
import functools
import time
from typing import Any

from app_client import JAVA, Application
from figures import Figure, Setting, with_cpu
from figures_app import RATE, watch
from harness.client import Connection
from harness.coordinators import coordinator
from harness.topics import alter_configs, topic_metadata
from harness.waiting import wait_until
from subjects import new_subject

TOPIC = "jobs"
WORKERS = 20
JOINING_S = 20  # members get their partitions over several heartbeats
GROUP_RESOURCE = 32
IDLE_GROUPS, IDLE_PARTITIONS = 10, 1000
MEMBER = "YmVuY2htYXJrLW1lbWJlcg"

Runs = dict[str, list[dict[str, float]]]  # by broker
results: dict[bool, Runs] = {}  # by whether the partitions are idle


def run_queue(setting: Setting, subject: Any) -> list[dict[str, float]]:
    options = vars(setting.options)
    subject.create(TOPIC, 4)
    alter_configs(subject.port, "workers", {"share.auto.offset.reset": "earliest"}, GROUP_RESOURCE)
    with Application(JAVA, subject.bootstrap, TOPIC, RATE, WORKERS, "workers") as application:
        time.sleep(JOINING_S + (options["warmup"] if subject.name == "kafka" else 0))
        windows = [watch(subject, options["secs"]) for _ in range(options["runs"])]
        samples = application.finish()
    return [window.values(samples, readers=1) for window in windows]


def open_windows(subject: Any, group: str) -> None:
    """Joins the group, fetches from every partition, and leaves."""
    member = {"group_id": group, "member_id": MEMBER}
    topics = [{"topic_id": topic_metadata(subject.broker, TOPIC)["topic_id"], "partitions": [{"partition_index": p} for p in range(IDLE_PARTITIONS)]}]
    coordinator(subject.broker, group)
    with Connection(subject.port) as connection:
        def fetched() -> bool:
            joined = connection.call("ShareGroupHeartbeat", 1, {**member, "member_epoch": 0, "subscribed_topic_names": [TOPIC]})
            if not joined["assignment"] or not joined["assignment"]["topic_partitions"]:
                return False
            response = connection.call("ShareFetch", 1, {**member, "max_wait_ms": 500, "min_bytes": 1, "max_records": 1, "batch_size": 1,
                                                         "topics": topics})
            return not response["error_code"] and not any(p["error_code"] for topic in response["responses"] for p in topic["partitions"])
        wait_until(fetched, 60, f"the partitions of {group}")
        connection.call("ShareGroupHeartbeat", 1, {**member, "member_epoch": -1})


def run_idle(setting: Setting, subject: Any) -> list[dict[str, float]]:
    options = vars(setting.options)
    subject.create(TOPIC, IDLE_PARTITIONS)
    open_windows(subject, "first")  # pays for the internal topics and the code
    before = watch(subject, options["secs"])
    for number in range(IDLE_GROUPS):
        open_windows(subject, f"idle{number}")
    windows = [watch(subject, options["secs"]) for _ in range(options["runs"])]
    return [{"cpu": 100 * window.cpu_seconds / (window.end - window.start),
             "memory": 1000 * (window.resident_mb - before.resident_mb) / (IDLE_GROUPS * IDLE_PARTITIONS)} for window in windows]


def measure(idle: bool, key: str, setting: Setting) -> dict[str, list[float]]:
    runs = results.setdefault(idle, {})
    for name in setting.brokers():
        if name in runs or (idle and name == "kafka"):
            continue
        subject = new_subject(name, setting.folder / name)
        try:
            subject.start()
            runs[name], _ = with_cpu(subject.cpu_seconds, functools.partial(run_idle if idle else run_queue, setting, subject))
        finally:
            subject.stop()
    return {name: [run[key] for run in each] for name, each in runs.items()}


FIGURES = [
    Figure("share", "a share group of 20 Java consumers on 4 partitions, 5,000 records/s: CPU", "µs/record",
           functools.partial(measure, False, "cpu"), share_of_kafka=0.25),
    Figure("share-p99", "the same: produce to delivery, p99", "ms", functools.partial(measure, False, "p99"), share_of_kafka=0.5, group="share"),
    Figure("share-memory", "the same: resident memory", "MB", functools.partial(measure, False, "memory"), at_most=60, group="share"),
    Figure("share-idle", "10,000 idle share partitions: CPU", "% of a core", functools.partial(measure, True, "cpu"), at_most=1),
    Figure("share-idle-memory", "the same: memory for each", "KB", functools.partial(measure, True, "memory"), at_most=2, group="share-idle"),
]
