"""How long it takes to see the lag of 1,000 groups over 10,000 partitions, on three nodes. Every partition lags."""

import collections
import json
import time
from collections.abc import Callable
from typing import Any

from figures import Figure, Setting
from figures_cluster import ClusterSubject
from harness.admin_port import metrics
from harness.batches import batch
from harness.broker import MOLDAU
from harness.client import call
from harness.processes import run
from harness.waiting import wait_until

GROUPS = 1000  # each reads a topic of its own
PARTITIONS = 10
TOPICS_PER_REQUEST = 100

Runs = dict[str, list[float]]


def _fill_topics(subject: Any, names: list[str]) -> None:
    """Two batches of 16 records in each partition."""
    created = call(subject.port, "CreateTopics", 7, {
        "timeout_ms": 120000, "topics": [{"name": name, "num_partitions": PARTITIONS, "replication_factor": 1} for name in names]})
    assert all(topic["error_code"] == 0 for topic in created["topics"]), created
    records = batch([b"x" * 1000] * 16, int(time.time() * 1000))
    missing = dict.fromkeys(((name, index) for name in names for index in range(PARTITIONS)), 2)

    def is_filled() -> bool:
        topics = call(subject.port, "Metadata", 12, {"topics": [{"name": name} for name in names]})["topics"]
        for number, broker in subject.cluster.brokers.items():
            led = [{"name": topic["name"], "partition_data": [
                {"index": p["partition_index"], "records": records} for p in topic["partitions"]
                if p["leader_id"] == number and missing[topic["name"], p["partition_index"]]]} for topic in topics]
            for topic in call(broker.port, "Produce", 9, {"acks": 1, "timeout_ms": 60000, "topic_data": led})["responses"]:
                for partition in topic["partition_responses"]:
                    missing[topic["name"], partition["index"]] -= partition["error_code"] == 0
        return not any(missing.values())

    wait_until(is_filled, 300, "records in all partitions")


def _commit(subject: Any, name: str) -> None:
    """In the middle of the second batch."""
    offsets = [{"partition_index": index, "committed_offset": 24} for index in range(PARTITIONS)]

    def is_committed() -> bool:
        coordinator = call(subject.port, "FindCoordinator", 3, {"key": name})
        if coordinator["error_code"]:
            return False
        request = {"group_id": name, "generation_id_or_member_epoch": -1, "topics": [{"name": name, "partitions": offsets}]}
        return not any(p["error_code"] for p in call(coordinator["port"], "OffsetCommit", 8, request)["topics"][0]["partitions"])

    wait_until(is_committed, 120, f"the offsets of {name}")


def _list_seconds(subject: Any) -> float:
    started = time.monotonic()
    listed = run([MOLDAU, "group", "list", "--sort", "age", "--format", "json", "-b", subject.cluster.bootstrap], check=True)
    seconds = time.monotonic() - started
    groups = json.loads(listed.stdout)
    assert not listed.stderr and len(groups) == GROUPS, listed.stderr
    assert all(group["lag"] == 8 * PARTITIONS and group["oldest_unread_age_ms"] > 0 for group in groups)
    return seconds


def _scrape_seconds(subject: Any) -> float:
    """Of the slowest node, with the parsing of the text."""
    slowest, ages = 0.0, 0
    for broker in subject.brokers:
        started = time.monotonic()
        ages += sum(name.startswith("moldau_consumergroup_oldest_unread_age_seconds") for name in metrics(broker))
        slowest = max(slowest, time.monotonic() - started)
    assert ages == GROUPS, ages
    return slowest


def _measure(setting: Setting) -> Runs:
    options: Any = setting.options
    names = [f"app-{number:04}" for number in range(GROUPS)]
    values: Runs = collections.defaultdict(list)
    subject = ClusterSubject("moldau", setting.folder)
    try:
        subject.start()
        for first in range(0, GROUPS, TOPICS_PER_REQUEST):
            _fill_topics(subject, names[first : first + TOPICS_PER_REQUEST])
        for name in names:
            _commit(subject, name)
        for _ in range(options.runs):
            values["list"].append(_list_seconds(subject))
            values["scrape"].append(_scrape_seconds(subject))
    finally:
        subject.stop()
    return values


_runs: Runs = {}


def _figure(key: str) -> Callable[[Setting], Runs]:
    """One measurement serves both figures."""

    def measure(setting: Setting) -> Runs:
        if "moldau" not in setting.subjects:
            return {}
        if not _runs:
            _runs.update(_measure(setting))
        return {"moldau": _runs[key]}

    return measure


FIGURES = [
    Figure("lag-list", "1,000 groups over 10,000 partitions: `group list --sort age`", "s", _figure("list"), at_most=2, group="lag"),
    Figure("lag-scrape", "the same groups: /metrics of one node", "s", _figure("scrape"), group="lag"),
]
