"""What flush.messages=1 costs three nodes that have many partitions, restart or catch up. Moldau alone."""
import concurrent.futures
import contextlib
import functools
import os
import pathlib
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from figures import Figure, Runs, Setting, SharedRuns, loadgen
from figures_cluster import NODES, PRODUCE
from figures_operations import PER_TOPIC, WITHIN_SECS, LargeCluster, is_in_sync
from figures_synced import Configs, System, Values
from harness.batches import batch
from harness.client import Closed, Connection, call
from harness.waiting import wait_until
from slow_disks import SLOW, VERY_SLOW, Disk
from subjects import NO_SYNCS, SYNCS

LARGE = 10_000  # partitions
LOADED = 3000
STEADY_SECS = 120
SETTLE_SECS = 5  # after each restart
WRITERS = 4  # for each node
PAUSE_SECS = 0.02
NOT_LEADING = (3, 6)  # UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER
BACKLOG_MB = 1000


@contextlib.contextmanager
def three_nodes(folder: pathlib.Path, disk: Disk | None = None) -> Iterator[Any]:
    os.sync()
    subject = System("moldau", NODES, disk).subject(folder)
    try:
        yield subject.start()
    finally:
        subject.stop()


def with_and_without_syncs(measure: Callable[[pathlib.Path, Configs], Values], setting: Setting) -> Runs:
    def run(number: int) -> Values:
        plain, synced = measure(setting.folder / f"plain-{number}", NO_SYNCS), measure(setting.folder / f"synced-{number}", SYNCS)
        return synced | {f"{key}-plain": plain[key] for key in plain} | {f"{key}-ratio": synced[key] / plain[key] for key in plain}
    return {"moldau": [run(number) for number in range(vars(setting.options)["runs"])]} if "moldau" in setting.subjects else {}


def create_and_stop(folder: pathlib.Path, configs: Configs) -> Values:
    """As in `large-operations`."""
    with three_nodes(folder) as subject:
        cluster = LargeCluster(subject, LARGE, configs)
        created = cluster.until_all(cluster.create, is_in_sync)
        time.sleep(10)
        return {"create": created, "stop": subject.brokers[-1].stop(within=WITHIN_SECS)}


def catch_up(folder: pathlib.Path, configs: Configs) -> Values:
    """From the first bytes in the replica's log until it is in the ISR: the start of its node would hide a difference."""
    with three_nodes(folder) as subject:
        topic, away = subject.fresh_topic(1, configs=configs), subject.brokers[-1]
        away.stop()
        written = loadgen(subject.port, topic, [*PRODUCE, "--requests", BACKLOG_MB * 10**6 // (16 * 1024)], 600, warmup=0)["bytes"]
        os.sync()
        VERY_SLOW.attach(away)
        away.launch()
        wait_until(lambda: any(path.stat().st_size for path in away.data.glob(f"{topic}-0/*.log")), 90, "the replica's first fetch")
        began = time.monotonic()
        subject.cluster.wait_for(topic, lambda partition: len(partition["isr_nodes"]) == NODES, "a full ISR", WITHIN_SECS, among=[1])
        rate = written / 1e6 / (time.monotonic() - began)
        away.start_waiting()
        subject.drop(topic)
        return {"rate": rate}


def write_in_turn(port: int, partitions: list[tuple[str, int]], done: threading.Event) -> list[float]:
    """Offers one node a record for each partition, over and over. Returns the waits for those that it has acknowledged, in seconds."""
    records, waits, turn = batch([b"x" * 100], int(time.time() * 1000)), [], 0
    while not done.wait(PAUSE_SECS):
        with contextlib.suppress(ConnectionError, Closed), Connection(port, within=120) as connection:
            while not done.wait(PAUSE_SECS):
                topic, index = partitions[turn % len(partitions)]
                turn += 1
                began = time.monotonic()
                response = connection.call("Produce", 9, {"acks": -1, "timeout_ms": 60000, "topic_data": [
                    {"name": topic, "partition_data": [{"index": index, "records": records}]}]})
                error = response["responses"][0]["partition_responses"][0]["error_code"]
                assert error in (0, *NOT_LEADING), response
                if not error:
                    waits.append(time.monotonic() - began)
    return waits


def longest_wait(cluster: LargeCluster, during: Callable[[], object]) -> float:
    partitions, done = [(topic, index) for topic in cluster.topics for index in range(PER_TOPIC)], threading.Event()
    with concurrent.futures.ThreadPoolExecutor(NODES * WRITERS) as pool:
        writers = [pool.submit(write_in_turn, broker.port, partitions[first::WRITERS], done)
                   for broker in cluster.subject.brokers for first in range(WRITERS)]
        try:
            during()
        finally:
            done.set()
    assert all(broker.alive for broker in cluster.subject.brokers), "a node has ended"
    return max(wait for writer in writers for wait in writer.result())


def restart_in_turn(cluster: LargeCluster) -> None:
    """Each node gets its leaderships back before the next one stops."""
    def elect() -> None:
        call(cluster.subject.port, "ElectLeaders", 2, {"election_type": 0, "topic_partitions": None, "timeout_ms": 30000})
    for broker in cluster.subject.brokers:
        broker.stop(within=WITHIN_SECS)
        cluster.until_all(functools.partial(broker.start, within=WITHIN_SECS), is_in_sync)
        cluster.until_all(elect, lambda partition: partition["leader"] == partition["replicas"][0]["id"])
        time.sleep(SETTLE_SECS)


@SharedRuns
def waits(setting: Setting) -> Runs:
    """One run, whatever --runs says."""
    if "moldau" not in setting.subjects:
        return {}
    with three_nodes(setting.folder, SLOW) as subject:
        cluster = LargeCluster(subject, LOADED, SYNCS)
        cluster.until_all(cluster.create, is_in_sync)
        phases = {"steady": lambda: time.sleep(STEADY_SECS), "restart": lambda: restart_in_turn(cluster)}
        return {"moldau": [{key: longest_wait(cluster, phase) for key, phase in phases.items() if setting.wants(f"synced-waits-{key}")}]}


def compared(group: str, runs: SharedRuns, key: str, title: str, unit: str, **target: Any) -> Iterator[Figure]:
    yield Figure(f"{group}-{key}", title, unit, runs.of(key), group=group)
    yield Figure(f"{group}-{key}-plain", "the same without syncs", unit, runs.of(f"{key}-plain"), group=group)
    yield Figure(f"{group}-{key}-ratio", "with syncs", "times that without", runs.of(f"{key}-ratio"), group=group, **target)


large = SharedRuns(functools.partial(with_and_without_syncs, create_and_stop))
caught_up = SharedRuns(functools.partial(with_and_without_syncs, catch_up))
FIGURES = [
    *compared("synced-operations", large, "create", f"three nodes, {LARGE:,} synced partitions: from creation until each has a record", "s",
              at_most=1),
    *compared("synced-operations", large, "stop", "one of these nodes stops cleanly", "s", at_most=1),
    Figure("synced-waits-steady", f"three nodes, {LOADED:,} synced partitions, each sync 2 ms slower: longest wait in {STEADY_SECS} s", "s",
           waits.of("steady"), at_most=0.25, group="synced-waits"),
    Figure("synced-waits-restart", "the same through a rolling restart, apart from the change of leader", "s", waits.of("restart"), at_most=0.25,
           group="synced-waits"),
    *compared("synced-catch-up", caught_up, "rate", f"a synced replica catches up with {BACKLOG_MB:,} MB, each sync 20 ms slower", "MB/s",
              at_least=0.8),
]
