"""A partition that holds messages of formats 0 and 1, as Kafka before 4.0 could write them; and followers of
logs that were written under other limits."""
import gzip
import struct
import time

from compat.storage.old_formats import message, replace_log
from harness import rdkafka
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.commands import lines
from harness.coordinators import committed
from harness.rdkafka import messages_to_end
from harness.topics import alter_configs, create, reassigned, replica_logs
from harness.waiting import wait_until

GZIP, APPEND_TIME = 1, 8


def wrapper(magic, inner, append_time=None):
    """`inner`: (offset, key, value, timestamp) each."""
    first = inner[0][0] if magic else 0
    plain = b"".join(message(magic, offset - first, *rest) for offset, *rest in inner)
    return message(magic, inner[-1][0], None, gzip.compress(plain), append_time or max(m[3] for m in inner),
                   GZIP | (APPEND_TIME if append_time else 0))


def write_old_segment(broker, topic):
    """Replaces the empty log of a stopped broker. Returns (offset, key, value, timestamp) of each record."""
    now = int(time.time() * 1000) - 60000
    written = [(0, b"a", b"0", -1), (1, b"b", b"1", -1), (2, b"c", b"2", -1), (3, b"a", b"3", now), (4, b"d", b"4", now + 10),
               (5, b"b", b"5", now + 90), (6, b"e", b"6", now + 20), (7, b"d", b"7", now + 50), (8, b"f", b"8", now + 50)]
    replace_log(
        broker.data / f"{topic}-0",
        message(0, *written[0]) + wrapper(0, written[1:3]) + message(1, *written[3]) + wrapper(1, written[4:7])
        + wrapper(1, [(*m[:3], 1) for m in written[7:]], append_time=now + 50))
    return written


def list_offset(broker, topic, timestamp):
    found = call(broker.port, "ListOffsets", 7, {"replica_id": -1, "isolation_level": 0, "topics": [
        {"name": topic, "partitions": [{"partition_index": 0, "current_leader_epoch": -1, "timestamp": timestamp}]}]})
    partition = found["topics"][0]["partitions"][0]
    return partition["error_code"], partition["offset"], partition["timestamp"]


def start_on_old_segment(context, topic, config):
    broker = context.new_broker({"log.cleaner.backoff.ms": "200"}).start()
    rdkafka.create(broker, topic, config=config)
    wait_until(lambda: list_offset(broker, topic, -1)[0] == 0, 60, "the new topic")
    broker.stop()
    written = write_old_segment(broker, topic)
    broker.start()
    wait_until(lambda: list_offset(broker, topic, -1)[:2] == (0, len(written)), 60, "the old records")
    return broker, written


@case(within=240)
def old_formats_are_consumed_and_searched_by_time(context):
    topic = context.topic()
    broker, written = start_on_old_segment(context, topic, {})
    got = [(r["offset"], r["key"].encode(), r["value"].encode()) for r in lines(broker, topic, "--exit")]
    assert got == [m[:3] for m in written], got
    now = written[3][3]
    for timestamp, offset in ((0, 3), (now + 1, 4), (now + 11, 5), (-3, 5)):
        assert list_offset(broker, topic, timestamp) == (0, offset, written[offset][3]), timestamp


@case(within=240)
def old_formats_are_compacted_into_format_2(context):
    topic = context.topic()
    broker, written = start_on_old_segment(
        context, topic, {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"})
    rdkafka.produce_all(broker, topic, [{"key": "z", "value": "9"}])  # begins a segment
    expected = [written[offset] for offset in (2, 3, 5, 6, 7, 8)]
    wait_until(lambda: len(messages_to_end(broker, topic)) == len(expected) + 1, 60, "compaction")
    assert [(m.offset(), m.key(), m.value(), m.timestamp()[1]) for m in messages_to_end(broker, topic)[:-1]] == expected
    broker.stop()
    assert (broker.data / f"{topic}-0" / f"{0:020}.log").read_bytes()[16] == 2


def assert_equal_logs(cluster, topic):
    cluster.stop()
    logs = replica_logs(cluster, topic, 0)
    assert logs[1] == logs[2], {number: len(log) for number, log in logs.items()}


def start_with_follower_stopped(cluster, topic, configs=None):
    cluster.start()
    create(cluster, topic, [1, 2], configs=configs)
    leader, follower = cluster.brokers[1], cluster.brokers[2]
    wait_until((follower.data / f"{topic}-0" / f"{0:020}.log").exists, 60, "the follower's log")
    follower.stop()
    cluster.wait_for(topic, lambda p: p["isr_nodes"] == [1], "the ISR to shrink")
    return leader, follower


@case(within=300)
def old_formats_are_copied_by_a_new_replica(context):
    cluster, topic = Cluster(context, ["moldau"] * 2), context.topic()
    cluster.start()
    create(cluster, topic, [1])
    wait_until(lambda: list_offset(cluster.brokers[1], topic, -1)[0] == 0, 60, "the new topic")
    cluster.stop()
    written = write_old_segment(cluster.brokers[1], topic)
    cluster.start()
    assert rdkafka.produce_all(cluster, topic, [{"value": "new"}]) == [len(written)]
    reassigned(cluster, topic, [1, 2])
    assert_equal_logs(cluster, topic)


@case(within=300)
def old_formats_that_the_leader_lacks_are_truncated(context):
    cluster, topic = Cluster(context, ["moldau"] * 2), context.topic()
    leader, follower = start_with_follower_stopped(cluster, topic)
    leader.stop()
    written = write_old_segment(leader, topic)
    segment = (leader.data / f"{topic}-0" / f"{0:020}.log").read_bytes()
    replace_log(follower.data / f"{topic}-0", segment + message(1, len(written), b"k", b"never committed", 1))
    leader.start()
    for _ in range(3):
        rdkafka.produce_all(leader, topic, [{"value": "new"}])
    follower.start()
    cluster.in_sync(topic, 2)
    assert_equal_logs(cluster, topic)


@case(within=300)
def follower_catches_up_after_limits_were_lowered(context):
    small = {"replica.fetch.max.bytes": "1000", "replica.fetch.response.max.bytes": "1000"}
    cluster, topic = Cluster(context, ["moldau"] * 2, properties=small), context.topic()
    leader, follower = start_with_follower_stopped(cluster, topic, {"max.message.bytes": "4000000"})
    rdkafka.produce_all(leader, topic, [{"value": "x" * 1500000}] * 3, message_max_bytes=2000000, compression_type="none")
    lowered = {"segment.bytes": "1048576", "max.message.bytes": "100", "segment.index.bytes": "24"}
    alter_configs(leader.port, topic, lowered)
    follower.start()
    cluster.in_sync(topic, 2)
    assert_equal_logs(cluster, topic)


@case(within=240)
def old_formats_in_the_offsets_topic_are_loaded(context):
    def text(value):
        return struct.pack(">h", len(value)) + value.encode()

    def commit(offset, partition, position):
        """A key and a value of version 1, as Kafka 0.9 to 2.0 wrote them."""
        return (offset, struct.pack(">h", 1) + text("old") + text(topic) + struct.pack(">i", partition),
                struct.pack(">hq", 1, position) + text("") + struct.pack(">qq", now, now + 86400000), now)

    topic, now = context.topic(), int(time.time() * 1000)
    broker = context.new_broker({"offsets.topic.num.partitions": "1"}).start()
    rdkafka.create(broker, topic, 3)
    assert committed(broker, "old", topic, 1) == {0: -1}
    broker.stop()
    replace_log(broker.data / "__consumer_offsets-0",
                message(0, *commit(0, 0, 10)) + wrapper(1, [commit(1, 1, 20), commit(2, 2, 30), commit(3, 1, 21)]))
    broker.start()
    assert committed(broker, "old", topic, 3) == {0: 10, 1: 21, 2: 30}
