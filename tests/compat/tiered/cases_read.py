"""Consumers, searches by time and share groups on records that only the bucket has."""
from compat.tiered.support import PATIENCE_S, TIERED, bucket, check_records, listed, objects, tiered_cluster, value, wait_until_remote, write
from harness import bodies, rdkafka
from harness.admin_port import metrics
from harness.batches import batch, read_batches
from harness.bodies_admin import BROKER
from harness.cases import case
from harness.raw_producer import RawProducer
from harness.share_consumer import REJECT, ShareConsumer, create_share_group, deliveries
from harness.topics import alter_configs, append, create, topic_metadata
from harness.waiting import wait_until

MAX_TIMESTAMP = -3
REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR = 7, 56
FOREVER_MS = 600_000
KEPT = TIERED | {"retention.ms": "-1"}
COORDINATORS = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "group.share.assignment.interval.ms": "0",
                "share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.replication.factor": "1"}


def with_remote_records(context, partitions=1, properties=None):
    """Offsets 0 to 29 of each partition are remote, and 30 to 34 are local."""
    cluster = tiered_cluster(context, properties=properties).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, partitions, TIERED)
    for partition in range(partitions):
        write(node, "t", 0, 35, partition)
        wait_until_remote(node, "t", 30, partition)
    return cluster, node


def results(response):
    """The error code and the batches' offsets, by partition."""
    return {each["partition_index"]: (each["error_code"], [b["base_offset"] for b in read_batches(each["records"] or b"") if "whole" in b])
            for topic in response["responses"] for each in topic["partitions"]}


def fetch(node, offset, **options):
    return results(node.call("Fetch", 12, bodies.fetch("t", offset, **options)))


def take_bucket_away(context):
    """Returns the function that brings it back."""
    path = bucket(context)
    away = path.rename(path.with_name("away"))
    return lambda: away.rename(path)


@case()
def an_absent_store_delays_only_remote_records(context):
    _, node = with_remote_records(context, 2, {"remote.fetch.max.wait.ms": str(FOREVER_MS)})
    bring_back = take_bucket_away(context)
    body = bodies.fetch("t", 0, partitions=(0, 1), wait_ms=FOREVER_MS, session_epoch=0)
    body["topics"][0]["partitions"][1]["fetch_offset"] = 34
    first = node.call("Fetch", 12, body)
    assert results(first) == {0: (0, []), 1: (0, [34])}
    search = node.call("ListOffsets", 11, bodies.list_offsets("t", 0) | {"timeout_ms": 50})
    assert search["topics"][0]["partitions"][0]["error_code"] == REQUEST_TIMED_OUT
    bring_back()
    # The session remembers partition 0, and remote.fetch.max.wait.ms extends the wait.
    assert fetch(node, 35, partitions=(1,), session_id=first["session_id"], session_epoch=1) == {0: (0, list(range(10)))}

    check_records(node, "t", 0, 35, 1)
    for max_bytes, batches in ((1, 1), (2100, 12)):
        assert sum(len(offsets) for _, offsets in fetch(node, 0, partitions=(0, 1), max_bytes=max_bytes).values()) == batches


@case()
def a_damaged_remote_batch_is_reported_and_not_served(context):
    _, node = with_remote_records(context)
    for path in objects(context, "t", ".log"):
        path.write_bytes(path.read_bytes().replace(value(13), value(99)))
    check_records(node, "t", 0, 13)
    assert fetch(node, 13, wait_ms=FOREVER_MS) == {0: (KAFKA_STORAGE_ERROR, [])}
    check_records(node, "t", 14, 35)
    wait_until(lambda: metrics(node)["moldau_tier_damaged_objects"], PATIENCE_S, "a report")


@case()
def searches_by_time_cover_both_tiers(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs=KEPT)
    for offset in range(35):
        append(node, "t", batch([value(offset)], 5000 if offset in (24, 32) else 1000 + offset))
    wait_until_remote(node, "t", 30)
    assert [listed(node, "t", time) for time in (0, 1017, 1033, 5001, MAX_TIMESTAMP)] == [0, 17, 24, -1, 24]
    append(node, "t", batch([value(35)], 6000))
    assert [listed(node, "t", time) for time in (5001, MAX_TIMESTAMP)] == [35, 35]


@case()
def read_committed_finds_aborts_in_later_remote_and_local_segments(context):
    cluster = tiered_cluster(context, properties=COORDINATORS).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs=KEPT)
    early, late, committed = (RawProducer(node, name, "t") for name in ("early", "late", "committed"))
    for offset, producer in enumerate((early, late, committed)):
        producer.send(value(offset))
    for producer, start, marker in ((committed, 3, 15), (early, 16, 25), (late, 26, 44)):
        write(node, "t", start, marker)
        producer.end(commit=producer is committed)
        wait_until(lambda marker=marker: listed(node, "t", -1) == marker + 1, PATIENCE_S, "the marker")
    wait_until_remote(node, "t", 40)
    found, _ = rdkafka.read_to_end(cluster, "t", 0, "read_committed")
    assert found == {offset: value(offset) for offset in range(2, 44) if offset not in (15, 25)}


@case()
def a_share_group_waits_for_remote_records_and_copies_them_to_dead_letters(context):
    cluster, node = with_remote_records(context, properties=COORDINATORS)
    create(cluster, "dlq.t", [1], configs={"errors.deadletterqueue.group.enable": "true"})
    create_share_group([node], "g", "t", {"errors.deadletterqueue.topic.name": "dlq.t", "errors.deadletterqueue.copy.record.enable": "true"})
    member = ShareConsumer(node, "g", topic_metadata(node, "t")["topic_id"])
    bring_back = take_bucket_away(context)

    def read_has_failed():
        assert not deliveries(member.fetch(max_wait_ms=50))
        return metrics(node)["moldau_tier_reads_failing"]
    wait_until(read_has_failed, PATIENCE_S, "a failed read")
    bring_back()
    taken = []
    while len(taken) < 35:
        offsets = sorted(member.take())
        member.confirm((offsets[0], offsets[-1], REJECT))
        taken += offsets
    assert taken == list(range(35))
    assert sorted(letter.value() for letter in rdkafka.read(node, "dlq.t", 35)) == [value(offset) for offset in taken]


@case(full=True)
def the_remote_cache_gives_way_on_a_full_disk(context):
    _, node = with_remote_records(context, properties={"moldau.disk.reserve.bytes": "1048576"})
    check_records(node, "t", 0, 35)
    cache = node.data / "remote-log-index-cache"
    assert {path.suffix for path in cache.iterdir()} == {".tmp"}  # Kafka deletes these, and fails on other names
    alter_configs(node.port, "", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_until(lambda: not list(cache.iterdir()), PATIENCE_S, "an empty cache")
    check_records(node, "t", 0, 35)
    assert not list(cache.iterdir())


@case(full=True)
def a_follower_serves_remote_records(context):
    cluster = tiered_cluster(context, 2, only_brokers=1).start()
    leader, follower = cluster.brokers.values()
    create(cluster, "t", [1, 2], configs=TIERED)
    write(leader, "t", 0, 35)
    wait_until_remote(follower, "t", 1)
    check_records(follower, "t", 0, 35)
