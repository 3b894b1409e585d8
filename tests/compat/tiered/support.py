"""Clusters that tier to a directory, and records whose value follows from their offset."""
import time

from harness import bodies
from harness.batches import batch, read_batches
from harness.cluster import Cluster
from harness.topics import append
from harness.waiting import wait_until

LATEST, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING = -1, -2, -4, -5, -6
OFFSET_OUT_OF_RANGE = 1
CATALOG = "__remote_log_metadata"
SNAPSHOT = "remote-log-metadata.cache"
DELETED_TOPIC_RETENTION = "moldau.deleted.topic.retention.ms"  # the active controller reads it
PATIENCE_S = 60
PER_SEGMENT = 10  # records of write() in a segment of TIERED
TIERED = {"remote.storage.enable": "true", "internal.segment.bytes": "1750", "local.retention.bytes": "1", "file.delete.delay.ms": "0"}


def tier_properties(brokers=1):
    """Everything but the store."""
    return {"remote.log.storage.system.enable": "true",
            DELETED_TOPIC_RETENTION: "0",
            "remote.log.manager.task.interval.ms": "100",
            "remote.log.manager.task.retry.backoff.ms": "100",
            "remote.log.manager.task.retry.backoff.max.ms": "500",
            "log.initial.task.delay.ms": "0",
            "log.retention.check.interval.ms": "100",
            "rlmm.config.remote.log.metadata.topic.num.partitions": "2",
            "rlmm.config.remote.log.metadata.topic.replication.factor": str(min(3, brokers)),
            "rlmm.config.remote.log.metadata.topic.min.isr": "1"}


def bucket(context):
    """The directory that is the case's store."""
    path = context.folder / "bucket"
    path.mkdir(parents=True, exist_ok=True)
    return path.resolve()


def tiered_cluster(context, brokers=1, properties=None, store=None, controller=None, **options):
    """Not started. `store`: the properties of another store than bucket(). `options`: as for Cluster."""
    store = store or {"rsm.config.storage.root": str(bucket(context))}
    cluster = Cluster(context, ["moldau"] * brokers, controller, tier_properties(brokers) | store | (properties or {}), **options)
    for node in cluster.controllers.values():
        node.properties[DELETED_TOPIC_RETENTION] = cluster.brokers[1].properties[DELETED_TOPIC_RETENTION]
    return cluster


def objects(context, topic, suffix=""):
    """The files of the topic's remote segments."""
    try:
        return sorted(bucket(context).glob(f"{topic}-*/*/*{suffix}"))
    except FileNotFoundError:  # the store has just removed an empty folder
        return objects(context, topic, suffix)


def local_bases(broker, topic, partition=0):
    return sorted(int(path.stem) for path in (broker.data / f"{topic}-{partition}").glob("*.log"))


def value(offset):
    return b"%09d," % offset * 10


def write(leader, topic, start, end, partition=0):
    """One batch for each offset. `start` is the log end offset."""
    for offset in range(start, end):
        append(leader, topic, batch([value(offset)], int(time.time() * 1000)), partition)


def listed(leader, topic, timestamp, partition=0):
    """The offset that ListOffsets returns, after retrying errors."""
    def found():
        result = leader.call("ListOffsets", 11, bodies.list_offsets(topic, timestamp, partition=partition))["topics"][0]["partitions"][0]
        return result["error_code"] == 0 and result
    return wait_until(found, PATIENCE_S, f"an offset of {topic}-{partition}")["offset"]


def wait_until_remote(broker, topic, offset, partition=0):
    """Until this replica has no local record below `offset`."""
    wait_until(lambda: min(local_bases(broker, topic, partition), default=-1) >= offset, PATIENCE_S,
               lambda: f"a local start of {offset}: {local_bases(broker, topic, partition)}")


def check_records(leader, topic, start, end, partition=0):
    """Fetches these offsets of write(), and retries every error but OFFSET_OUT_OF_RANGE."""
    at, error = start, 0

    def all_read():
        nonlocal at, error
        result = leader.call("Fetch", 12, bodies.fetch(topic, at, partitions=(partition,), wait_ms=500))["responses"][0]["partitions"][0]
        error = result["error_code"]
        assert error != OFFSET_OUT_OF_RANGE, (at, result)
        for each in read_batches(result["records"] or b""):
            if at < end and "whole" in each:
                assert each["base_offset"] == at and value(at) in each["whole"], (at, each)
                at += 1
        return at == end
    wait_until(all_read, PATIENCE_S, lambda: f"offset {at} of {topic}-{partition}; error {error}")


def wait_for_snapshot(node, topic, segments):
    """The snapshot names the topic once in its header, and once for each segment."""
    path = node.data / SNAPSHOT
    wait_until(lambda: path.exists() and path.read_bytes().count(topic.encode()) > segments, PATIENCE_S, "a snapshot")
