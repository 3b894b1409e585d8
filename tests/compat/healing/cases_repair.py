"""Replicas repair each other's damaged batches (docs/internals/trusted-logs.md)."""
import os
import time

from harness import bodies
from harness.admin_port import metrics
from harness.batches import TRANSACTIONAL, batch, read_batches
from harness.cases import case
from harness.cluster import Cluster, long_timeouts, stalled
from harness.commands import moldau, receive
from harness.topics import append, create, reassign, reassigned, reassigning
from harness.waiting import wait_until

REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR, PREFERRED_LEADER_NOT_AVAILABLE = 7, 56, 80
RECORDS = 30
COMPACTED = {"cleanup.policy": "compact", "delete.retention.ms": "1", "min.cleanable.dirty.ratio": "0"}


def write(leader, key, value=b"x" * 100):
    append(leader, "t", batch([value], int(time.time() * 1000), key=key))


def fill(cluster, replicas, configs=None):
    """Three segments of the topic t, with one record in each batch. Returns their bytes."""
    create(cluster, "t", replicas, configs={"internal.segment.bytes": "2000", **(configs or {})})
    leader = cluster.brokers[replicas[0]]
    for number in range(RECORDS):
        write(leader, b"%02d" % number)
    intact = leader.log_bytes("t")
    wait_for_logs([cluster.brokers[number] for number in replicas], intact)
    return intact


def stored(broker):
    try:
        return broker.log_bytes("t")
    except FileNotFoundError:  # a repair or compaction is replacing a file
        return b""


def wait_for_logs(brokers, expected):
    wait_until(lambda: all(stored(broker) == expected for broker in brokers), 30, "intact logs")


def first_segment(broker):
    return broker.data / "t-0" / f"{0:020}.log"


def spoil(broker, *offsets):
    """Flips the last bit of these batches of the first segment."""
    with open(first_segment(broker), "r+b") as file:
        end = 0
        for each in read_batches(file.read()):
            end += len(each["whole"])
            if each["base_offset"] in offsets:
                os.pwrite(file.fileno(), bytes([each["whole"][-1] ^ 1]), end - 1)


def scrub(broker):
    moldau(broker, "storage", "scrub", "--node", broker.properties["node.id"], check=False)


def wait_for_line(broker, text):
    wait_until(lambda: text in broker.log.read_text(), 30, f"the line '{text}'")


def fetched(broker, offset):
    return broker.call("Fetch", 12, bodies.fetch("t", offset))["responses"][0]["partitions"][0]


@case()
def overlapping_damage_on_all_replicas_is_repaired_piece_by_piece(context):
    cluster = Cluster(context, ["moldau"] * 3).start()
    intact = fill(cluster, [1, 2, 3])
    brokers = list(cluster.brokers.values())
    for broker, offsets in zip(brokers, [(2, 3, 4, 5), (2, 4, 6), (3, 5, 6)], strict=True):
        spoil(broker, *offsets)
    for broker in brokers:
        scrub(broker)
    wait_for_logs(brokers, intact)


@case(full=True)
def only_offsets_that_all_replicas_lack_stop_consumers_and_are_skipped(context):
    cluster = Cluster(context, ["moldau"] * 3).start()
    fill(cluster, [1, 2])
    first, second, added = cluster.brokers.values()
    spoil(first, 3, 4, 5)
    spoil(second, 4)
    for broker in (first, second):
        scrub(broker)
        wait_for_line(broker, "t-0: offsets 4 to 4 are damaged, and no replica has an intact copy")
    assert [each["base_offset"] for each in read_batches(fetched(first, 0)["records"])] == [0, 1, 2, 3]
    assert fetched(first, 4)["error_code"] == KAFKA_STORAGE_ERROR
    reassign(cluster, "t", [3])
    wait_for_line(added, "t-0: the leader returned KAFKA_STORAGE_ERROR")
    assert cluster.partitions("t")[0]["leader_epoch"] <= 1
    moldau(cluster, "storage", "skip", "t", "--partition", "0", "--offsets", "4-4", "--yes")
    reassigned(cluster, "t", [3])
    assert receive(added, "t", form="%o\\n") == [str(offset) for offset in range(RECORDS) if offset != 4]


@case(full=True)
def a_damaged_leader_hands_over_and_is_not_preferred(context):
    cluster = Cluster(context, ["moldau"] * 2, overrides=long_timeouts(60000)).start()
    intact = fill(cluster, [1, 2])
    first, second = cluster.brokers.values()
    spoil(first, 3)
    with stalled(second):  # so that the damage lasts
        scrub(first)
        cluster.wait_for("t", lambda p: p["leader_id"] == 2, "the intact leader", among=[1])
        elected = first.call("ElectLeaders", 2, {"election_type": 0, "timeout_ms": 5000, "topic_partitions": [{"topic": "t", "partitions": [0]}]})
        assert elected["replica_election_results"][0]["partition_result"][0]["error_code"] == PREFERRED_LEADER_NOT_AVAILABLE
    wait_for_logs([first], intact)
    assert 0 < metrics(first)["moldau_repair_bytes_total"] < 2 * len(intact) / RECORDS


@case(full=True)
def a_reassignment_keeps_the_last_intact_copy_until_the_repair(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    intact = fill(cluster, [1, 2])
    first, second = cluster.brokers.values()
    second.stop()
    first_segment(first).unlink()
    scrub(first)
    wait_for_line(first, "the repair waits for broker 2")
    reassign(cluster, "t", [1])
    assert reassigning(first)
    cluster.controller.stop()
    cluster.controller.start()
    second.start()
    cluster.wait_for("t", lambda p: p["replica_nodes"] == [1], "the end of the reassignment")
    assert stored(first) == intact


def move_to_dead_broker(cluster, intact):
    first, second = cluster.brokers[1], cluster.brokers[2]
    second.kill9()
    first_segment(second).unlink()
    reassign(cluster, "t", [2])
    assert reassigning(first)
    second.start()
    cluster.wait_for("t", lambda p: p["replica_nodes"] == [2], "the end of the reassignment")
    assert stored(second) == intact


@case()
def a_reassignment_to_a_dead_member_of_the_isr_keeps_the_other_copy(context):
    cluster = Cluster(context, ["moldau"] * 2, overrides={"broker.crash.detection.enable": "false"}).start()
    move_to_dead_broker(cluster, fill(cluster, [1, 2]))


@case()
def a_new_target_with_only_a_dead_added_replica_keeps_the_other_copy(context):
    cluster = Cluster(context, ["moldau"] * 3, overrides={"broker.crash.detection.enable": "false"}).start()
    intact = fill(cluster, [1])
    cluster.brokers[3].stop()
    reassign(cluster, "t", [2, 3])
    cluster.in_sync("t", 2)
    move_to_dead_broker(cluster, intact)


def cancel(broker, timeout_ms):
    request = {"timeout_ms": timeout_ms, "topics": [{"name": "t", "partitions": [{"partition_index": 0, "replicas": None}]}]}
    return broker.call("AlterPartitionReassignments", 0, request)["responses"][0]["partitions"][0]["error_code"]


@case()
def a_cancellation_beside_a_dead_original_replica_keeps_the_added_copy(context):
    cluster = Cluster(context, ["moldau"] * 3, overrides={"broker.crash.detection.enable": "false", **long_timeouts(6000)}).start()
    intact = fill(cluster, [1])
    first, second, third = cluster.brokers.values()
    third.stop()
    reassign(cluster, "t", [2, 3])
    cluster.in_sync("t", 2)
    first.kill9()
    first_segment(first).unlink()
    assert cancel(second, 500) == REQUEST_TIMED_OUT
    first.start()
    wait_for_logs([first], intact)
    cluster.in_sync("t", 2)
    assert cancel(second, 30000) == 0
    cluster.wait_for("t", lambda p: p["replica_nodes"] == [1], "the original replicas")
    assert stored(first) == intact


@case(full=True)
def a_repair_from_a_less_compacted_replica_brings_no_deleted_key_back(context):
    cluster = Cluster(context, ["moldau"] * 2, properties={"log.cleaner.backoff.ms": "100"})
    first, second = cluster.brokers.values()
    second.properties["log.cleaner.enable"] = "false"
    cluster.start()
    fill(cluster, [1, 2], COMPACTED)
    write(first, b"03", None)

    def write_until_gone(offset):
        def is_gone():
            leader = cluster.in_sync("t", 2)[0]["leader_id"]
            write(cluster.brokers[leader], b"filler")
            offsets = {each["base_offset"] for each in read_batches(stored(first)) if each.get("count")}
            return {0, RECORDS - 1} <= offsets and offset not in offsets
        wait_until(is_gone, 60, f"the compaction of offset {offset}")
    write_until_gone(3)
    first.stop()
    spoil(first, 2, 4)
    first.start()
    scrub(first)
    wait_for_line(first, "to 4 are repaired")
    first.kill9()
    first.start()
    cluster.in_sync("t", 2)
    second.stop()
    second.properties["log.cleaner.enable"] = "true"
    second.start()
    write_until_gone(RECORDS)
    reassigned(cluster, "t", [1])
    assert set(receive(first, "t", form="%k\\n")) == {f"{number:02}" for number in range(RECORDS) if number != 3} | {"filler"}


@case(full=True)
def an_older_copy_of_a_segment_under_a_running_broker_brings_no_deleted_key_back(context):
    cluster = Cluster(context, ["moldau"] * 2, properties={"log.cleaner.backoff.ms": "100"}).start()
    first, second = cluster.brokers.values()
    fill(cluster, [1, 2], COMPACTED)
    older = first_segment(first).read_bytes()
    write(first, b"03", None)

    def offsets(broker):
        return {each["base_offset"] for each in read_batches(stored(broker)) if each.get("count")}

    def is_deleted():
        write(first, b"filler")
        return all(offsets(broker) & {0, 3, RECORDS - 1, RECORDS} == {0, RECORDS - 1} for broker in (first, second))
    wait_until(is_deleted, 60, "the removal of the key and its tombstone")
    first_segment(first).write_bytes(older)
    scrub(first)
    wait_for_line(first, "are repaired from broker 2")
    reassigned(cluster, "t", [1])
    assert set(receive(first, "t", form="%k\\n")) == {f"{number:02}" for number in range(RECORDS) if number != 3} | {"filler"}


def repair_from_follower(cluster):
    intact = fill(cluster.start(), [1, 2])
    spoil(cluster.brokers[1], 3, 7)
    scrub(cluster.brokers[1])
    wait_for_logs([cluster.brokers[1]], intact)


@case(full=True)
def damage_is_repaired_from_apache_kafka(context):
    repair_from_follower(Cluster(context, ["moldau", "kafka"]))


@case(full=True)
def a_repair_of_a_formerly_compacted_topic_exposes_no_aborted_record(context):
    """Broker 3 has copied a compacted log, so its transaction index lacks the transaction that broker 2 still has."""
    cluster = Cluster(context, ["moldau"] * 3, properties={"log.cleaner.backoff.ms": "100", "transaction.partition.verification.enable": "false"})
    first, second, added = cluster.brokers.values()
    second.properties["log.cleaner.enable"] = "false"
    create(cluster.start(), "t", [1, 2], configs={"internal.segment.bytes": "2000", **COMPACTED})
    write(first, b"before")
    aborted = batch([b"x"], int(time.time() * 1000), key=b"aborted", producer_id=7, producer_epoch=0, base_sequence=0, attributes=TRANSACTIONAL)
    first.call("Produce", 9, bodies.produce("t", aborted, transactional_id="writer"))
    assert b"aborted" in stored(second)
    for number in range(RECORDS):
        write(first, b"%02d" % number)
    first.call("WriteTxnMarkers", 1, {"markers": [
        {"producer_id": 7, "producer_epoch": 1, "transaction_result": False, "topics": [{"name": "t", "partition_indexes": [0]}]}]})
    wait_until(lambda: write(first, b"filler") or (b"before" in (log := stored(first)) and b"aborted" not in log), 30, "the compaction")
    moldau(first, "config", "alter", "topic", "t", "--set", "cleanup.policy=delete")
    reassigned(cluster, "t", [1, 2, 3])
    reassigned(cluster, "t", [3, 2])
    spoil(added, 0, 2)
    scrub(added)
    wait_for_line(added, "to 2 are repaired")
    reassigned(cluster, "t", [3])
    assert receive(added, "t", form="%k\\n")[:2] == ["before", "00"]


@case()
def a_leader_whose_partition_directory_vanishes_gives_way(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    intact = fill(cluster, [1, 2])
    broken = cluster.brokers[1]
    (broken.data / "t-0").rename(broken.folder / "vanished")  # at once: the node may be adding files
    moldau(cluster.brokers[2], "storage", "scrub", "--timeout", "2", check=False)
    assert broken.process.wait(30) != 0, "its only log directory has failed"
    assert len(receive(cluster.brokers[2], "t")) == RECORDS
    broken.start()
    wait_for_logs([broken], intact)
