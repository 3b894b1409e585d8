"""What an operator waits for with many partitions: creating them, and stopping, starting or losing a node."""
import ctypes
import functools
import json
import os
import pathlib
import time
from collections.abc import Callable, Iterator
from typing import Any

from figures import Figure, Runs, Setting, SharedRuns
from figures_cluster import NODES, ClusterSubject
from harness.batches import batch
from harness.client import call
from harness.processes import run
from slow_disks import SLOW
from subjects import new_subject

ALONE = 5000  # partitions on a single node
PER_TOPIC = 1000
WITHIN_SECS = 900
# The files of an empty log, with their sizes.
FIRST_FILES = {"partition.metadata": 43, "manifest": 4096, "mark": 0, "0.log": 0, "0.index": 0, "0.timeindex": 0}
Partition = dict[str, Any]  # as kcat prints it


def seconds_of(action: Callable[[], object]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


# ---- one node

def make_files(folder: pathlib.Path) -> None:
    """The floor of a creation."""
    folder.mkdir(parents=True)
    for partition in range(ALONE):
        os.mkdir(directory := f"{folder}/t-{partition}")
        for name, size in FIRST_FILES.items():
            descriptor = os.open(f"{directory}/{name}", os.O_WRONLY | os.O_CREAT)
            if size:
                os.write(descriptor, bytes(size))
            os.close(descriptor)
    descriptor = os.open(folder, os.O_RDONLY)
    assert ctypes.CDLL(None).syncfs(descriptor) == 0
    os.close(descriptor)


def write_to_each(port: int, topic: str, partitions: int) -> None:
    records = batch([b"x"], int(time.time() * 1000))
    response = call(port, "Produce", 9, {"acks": -1, "timeout_ms": 60000, "topic_data": [
        {"name": topic, "partition_data": [{"index": index, "records": records} for index in range(partitions)]}]})
    assert not any(part["error_code"] for part in response["responses"][0]["partition_responses"])


def run_node(name: str, folder: pathlib.Path, slow_syncs: bool) -> dict[str, float]:
    subject = new_subject(name, folder)
    if slow_syncs:
        SLOW.attach(subject.broker)
    try:
        subject.start()
        values = {"create": seconds_of(lambda: subject.create("t", ALONE))}
        write_to_each(subject.port, "t", ALONE)
        values["stop"] = subject.broker.stop(within=WITHIN_SECS)
        subject.broker.start(within=WITHIN_SECS)
        subject.until_led("t", ALONE)
        return values | {"idle-stop": subject.broker.stop(within=WITHIN_SECS)}
    finally:
        subject.stop()


@SharedRuns
def one_node(setting: Setting) -> Runs:
    """Nothing is deleted between the runs, because ext4 creates files slowly where it has just removed many."""
    runs: Runs = {name: [] for name in setting.subjects}
    for number in range(vars(setting.options)["runs"]):
        for name in setting.subjects:
            folder = setting.folder / f"{name}-{number}"
            os.sync()
            if name == "floor":
                runs[name].append({"create": seconds_of(functools.partial(make_files, folder))})
                continue
            values = run_node(name, folder, slow_syncs=False)
            if name == "moldau":
                os.sync()
                slow = run_node(name, folder.with_name(f"slow-{number}"), slow_syncs=True)
                values |= {f"slow-{key}": slow[key] / values[key] for key in ("create", "stop")}
            runs[name].append(values)
    return runs


# ---- three nodes

class LargeCluster:
    def __init__(self, subject: Any, partitions: int, configs: dict[str, str] | None = None) -> None:
        self.subject, self.count = subject, partitions
        self.configs = [{"name": key, "value": value} for key, value in (configs or {}).items()]
        self.topics = [f"large-{number}" for number in range(partitions // PER_TOPIC)]

    def partitions(self) -> dict[tuple[str, int], Partition]:
        """From the first node. kcat takes less CPU from the nodes than a client in Python would."""
        listed = run(["kcat", "-b", self.subject.brokers[0].bootstrap, "-L", "-J", "-m", 60], within=90, check=True)
        return {(topic["topic"], part["partition"]): part for topic in json.loads(listed.stdout)["topics"] if topic["topic"] in self.topics
                for part in topic["partitions"]}

    def until_all(self, action: Callable[[], object], holds: Callable[[Partition], bool]) -> float:
        """Seconds from the beginning of the action until the condition holds for every partition."""
        began = time.monotonic()
        action()
        while len(found := self.partitions()) < self.count or not all(map(holds, found.values())):
            assert time.monotonic() - began < WITHIN_SECS
            time.sleep(0.1)
        return time.monotonic() - began

    def create(self) -> None:
        """Until each partition has a record of an idempotent producer on all replicas."""
        for topic in self.topics:
            response = call(self.subject.port, "CreateTopics", 7, {"timeout_ms": WITHIN_SECS * 1000, "topics": [
                {"name": topic, "num_partitions": PER_TOPIC, "replication_factor": NODES, "configs": self.configs}]})
            assert response["topics"][0]["error_code"] == 0, response
        records = batch([b"x"], int(time.time() * 1000), producer_id=1, producer_epoch=0, base_sequence=0)
        waiting = {(topic, index) for topic in self.topics for index in range(PER_TOPIC)}
        deadline = time.monotonic() + WITHIN_SECS
        while waiting:
            assert time.monotonic() < deadline, f"{len(waiting)} partitions have taken no record"
            leaders = {key: part["leader"] for key, part in self.partitions().items() if key in waiting}
            for number, broker in self.subject.cluster.brokers.items():
                response = call(broker.port, "Produce", 9, {"acks": -1, "timeout_ms": 20000, "topic_data": [
                    {"name": topic, "partition_data": [{"index": index, "records": records} for index in range(PER_TOPIC)
                                                       if leaders.get((topic, index)) == number]} for topic in self.topics]})
                waiting -= {(topic["name"], part["index"]) for topic in response["responses"] for part in topic["partition_responses"]
                            if part["error_code"] == 0}


def is_in_sync(partition: Partition) -> bool:
    return len(partition["isrs"]) == NODES


def is_without_last_node(partition: Partition) -> bool:
    return partition["leader"] not in (-1, NODES) and {"id": NODES} not in partition["isrs"]


def run_cluster(name: str, folder: pathlib.Path, partitions: int) -> dict[str, float]:
    subject = ClusterSubject(name, folder)
    try:
        cluster, last = LargeCluster(subject.start(), partitions), subject.brokers[-1]
        values = {"create": cluster.until_all(cluster.create, is_in_sync)}
        values["moved"] = sum(part["leader"] != part["replicas"][0]["id"] for part in cluster.partitions().values())
        time.sleep(10)
        values["stop"] = last.stop(within=WITHIN_SECS)
        values["rejoin"] = cluster.until_all(lambda: last.start(within=WITHIN_SECS), is_in_sync)
        time.sleep(5)
        values["crash"] = cluster.until_all(last.kill9, is_without_last_node)
        values["recover"] = cluster.until_all(lambda: last.start(within=WITHIN_SECS), is_in_sync)
        return values | {"memory": sum(subject.resident_bytes()) / 1e6}
    finally:
        subject.stop()


def run_clusters(partitions: int, setting: Setting) -> Runs:
    runs: Runs = {name: [] for name in setting.brokers()}
    for number in range(vars(setting.options)["runs"]):
        for name in setting.brokers():
            os.sync()
            runs[name].append(run_cluster(name, setting.folder / f"{name}-{number}", partitions))
    return runs


def cluster_figures(group: str, partitions: int, targets: dict[str, float]) -> Iterator[Figure]:
    runs = SharedRuns(functools.partial(run_clusters, partitions))
    for key, title, unit in (("create", f"three nodes, {partitions:,} partitions, RF 3: from creation until each has a record", "s"),
                             ("moved", "the same: leaders that have moved meanwhile", "partitions"),
                             ("stop", "one node stops cleanly", "s"),
                             ("rejoin", "it starts, until it is in every ISR", "s"),
                             ("crash", "it gets kill -9, until it is in none", "s"),
                             ("recover", "it starts again, until it is in every ISR", "s"),
                             ("memory", "resident memory of the three", "MB")):
        yield Figure(f"{group}-{key}", title, unit, runs.of(key), at_most=targets.get(key), group=group)


FIGURES = [
    Figure("partitions-create", f"one node creates {ALONE:,} partitions", "s", one_node.of("create"), floors=1.5, group="partitions"),
    Figure("partitions-stop", "it stops after a record for each", "s", one_node.of("stop"), group="partitions"),
    Figure("partitions-idle-stop", "it stops with nothing written since its start", "s", one_node.of("idle-stop"), at_most=0.2, group="partitions"),
    *(Figure(f"partitions-slow-{key}", f"{title}, if each sync takes 2 ms longer", "times", one_node.of(f"slow-{key}"), at_most=2, group="partitions")
      for key, title in (("create", "the creation"), ("stop", "the stop after records"))),
    *cluster_figures("operations", 3000, {}),
    *cluster_figures("large-operations", 10_000, {"create": 7, "moved": 0, "stop": 2, "memory": 300}),
]
