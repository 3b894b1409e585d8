"""Tombstones and markers stay until every replica has compacted past them (docs/internals/coordinated-compaction.md)."""
import signal
import time

from compat.healing.power_loss import lose_power
from harness.admin_port import metrics
from harness.batches import TRANSACTIONAL, batch, read_batches
from harness.bodies import produce
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.topics import create, move_leaders, reassign, reassigned
from harness.waiting import wait_until

PRODUCER = {"producer_id": 7, "producer_epoch": 0}
HELD = 'moldau_compaction_held_removals{topic="t",partition="0"}'
BROKER = {"log.cleaner.backoff.ms": "100", "transaction.partition.verification.enable": "false"}
TOPIC = {"cleanup.policy": "compact", "segment.ms": "100", "delete.retention.ms": "1", "min.cleanable.dirty.ratio": "0"}


def send(leader, key, value, transactional_id=None, **header):
    body = produce("t", batch([value], int(time.time() * 1000), key=key, **header), transactional_id=transactional_id)
    response = call(leader.port, "Produce", 9, body)["responses"][0]["partition_responses"][0]
    assert response["error_code"] == 0
    return response["base_offset"]


def stored_below(broker, end):
    """The offsets of the batches that still have records; None while compaction renames the files."""
    folder = broker.data / "t-0"
    try:
        logs = {folder / f"{0:020}.log", *folder.glob("*.log")}
        batches = [each for path in logs for each in read_batches(path.read_bytes())]
    except FileNotFoundError:
        return None
    return {each["base_offset"] for each in batches if each.get("count") and each["base_offset"] < end}


def write_until(leader, condition, what):
    def attempt():
        send(leader, b"filler-%d" % time.monotonic_ns(), b"v")  # a new key, so that it leaves no gap
        return condition()
    wait_until(attempt, 60, what)


@case()
def tombstones_and_markers_wait_for_an_absent_replica(context):
    context.use_kafka_defaults()
    cluster = Cluster(context, ["moldau"] * 3, properties=BROKER)
    cluster.start()
    first, second, absent = cluster.brokers.values()
    create(cluster, "t", [1, 2, 3], configs=TOPIC)
    send(first, b"gone", b"deleted")
    send(first, b"bad", b"aborted", "writer", attributes=TRANSACTIONAL, base_sequence=0, **PRODUCER)
    absent.stop()
    send(first, b"gone", None)
    call(first.port, "WriteTxnMarkers", 1, {"markers": [
        {**PRODUCER, "producer_epoch": 1, "transaction_result": False, "topics": [{"name": "t", "partition_indexes": [0]}]}]})

    def both_are_held():
        return all(metrics(broker).get(HELD) == 2 and stored_below(broker, 4) == {2, 3} for broker in (first, second))
    write_until(first, both_are_held, "only the tombstone and the marker to be left")
    move_leaders(cluster, "t", to=2)
    first.stop()
    first.start()
    write_until(second, both_are_held, "the same after a leader change and a restart")

    absent.start()
    write_until(second, lambda: all(stored_below(broker, 4) == set() and HELD not in metrics(broker) for broker in cluster.brokers.values()),
                "their removal from all replicas")


def miss_a_compacted_record(context, end):
    """Broker 3 is ended, and the leader compacts beyond the end of its log."""
    cluster = Cluster(context, ["moldau"] * 3, properties=BROKER).start()
    leader, _, absent = cluster.brokers.values()
    create(cluster, "t", [1, 2, 3], configs=TOPIC)
    send(leader, b"kept", b"v")
    end(absent)
    for value in (b"old", b"new"):
        send(leader, b"changed", value)
    write_until(leader, lambda: stored_below(leader, 3) == {0, 2}, "the compaction")
    return cluster, absent


@case()
def a_replica_that_is_whole_after_a_crash_is_not_copied_again(context):
    cluster, absent = miss_a_compacted_record(context, lambda broker: broker.kill9())
    absent.start()
    cluster.in_sync("t", 3)
    assert "copying the log again" not in absent.log.read_text() and not list(absent.data.glob("t-0/removed-*"))


@case()
def an_unverified_log_stays_so_through_a_crash_and_a_clean_stop(context):
    cluster, absent = miss_a_compacted_record(context, lose_power)
    others = [cluster.brokers[2], cluster.brokers[1]]
    for broker in others:
        broker.stop()
    absent.start()
    wait_until(lambda: b"damage 8 " in (absent.data / "t-0/manifest").read_bytes(), 30, "the status in the manifest")
    absent.kill9()
    absent.start().stop()
    for broker in (*others, absent):
        broker.start()
    cluster.in_sync("t", 3)
    assert "copying the log again" in absent.log.read_text()


@case()
def a_replica_that_was_moved_away_and_back_while_down_is_copied_again(context):
    cluster = Cluster(context, ["moldau"] * 3, properties=BROKER).start()
    leader, absent, _ = cluster.brokers.values()
    create(cluster, "t", [1, 2], configs=TOPIC)
    send(leader, b"gone", b"deleted")
    absent.stop()
    reassigned(cluster, "t", [1])
    send(leader, b"gone", None)
    write_until(leader, lambda: stored_below(leader, 2) == set(), "the tombstone's removal")
    changed = call(leader.port, "AlterConfigs", 2, {"resources": [{"resource_type": 2, "resource_name": "t", "configs": []}]})
    assert changed["responses"][0]["error_code"] == 0  # nothing shows any more that the topic was compacted
    reassign(cluster, "t", [1, 2])
    reassign(cluster, "t", [1, 2, 3])
    absent.start()
    cluster.in_sync("t", 3)
    wait_until(lambda: stored_below(absent, 2) == set(), 10, "a log without the deleted record")


@case()
def a_former_leader_that_was_moved_away_and_back_loses_its_uncommitted_records(context):
    cluster = Cluster(context, ["moldau"] * 3, properties=BROKER).start()
    second, first, _ = cluster.brokers.values()
    create(cluster, "t", [2, 1], configs=TOPIC)
    send(first, b"gone", b"deleted")
    second.process.signal(signal.SIGSTOP)
    for key in (b"a", b"b", b"c"):  # a waiting fetch may still get the first
        call(first.port, "Produce", 9, {**produce("t", batch([b"uncommitted"], int(time.time() * 1000), key=key)), "acks": 1})
    first.kill9()
    second.process.signal(signal.SIGCONT)
    cluster.wait_for("t", lambda partition: partition["leader_id"] == 1, "a new leader")
    reassigned(cluster, "t", [1])
    tombstone = send(second, b"gone", None)
    write_until(second, lambda: stored_below(second, tombstone + 1) == set(range(1, tombstone)), "the tombstone's removal")
    reassigned(cluster, "t", [3])  # its copy does not show that the tombstone began a leader epoch
    reassign(cluster, "t", [3, 2])
    first.start()
    cluster.in_sync("t", 2)
    wait_until(lambda: stored_below(first, tombstone + 1) == set(range(1, tombstone)), 10, "the leader's records")
