"""Elections after all replicas were killed (docs/runbooks/unclean-stop.md), on real nodes."""
import os

from compat.replication.quorum_acks import awaited, produce, quorum_topic
from harness import rdkafka
from harness.cases import case
from harness.cluster import Cluster
from harness.topics import create
from harness.waiting import wait_until

RECORDS = 10


def killed_cluster(context, quorum, recovery_timeout_ms):
    """Broker 1 led last, and every broker had all records and had checkpointed them as committed."""
    cluster = Cluster(context, ["moldau"] * 3, formatted=False, properties={"replica.high.watermark.checkpoint.interval.ms": "100"})
    cluster.controller.properties["unclean.recovery.timeout.ms"] = str(recovery_timeout_ms)
    cluster.start()
    topic = quorum_topic(context, cluster) if quorum else context.topic()
    if not quorum:
        create(cluster, topic, [1, 2, 3], configs={"min.insync.replicas": "2"})
    for _ in range(RECORDS):
        assert produce(cluster.brokers[1], topic)["error_code"] == 0
    checkpoints = [broker.data / "replication-offset-checkpoint" for broker in cluster.brokers.values()]
    wait_until(lambda: all(path.exists() and f"{topic} 0 {RECORDS}" in path.read_text() for path in checkpoints), 30, "the checkpoints")
    for number in (3, 2):
        cluster.brokers[number].kill9()
        cluster.wait_for(topic, lambda p, gone=number: gone not in p["isr_nodes"], "a smaller ISR")
    cluster.brokers[1].kill9()
    for broker in cluster.brokers.values():
        broker.make_crash_unclean()
    return cluster, topic


def only_complete_log_returns_last(context, quorum):
    cluster, topic = killed_cluster(context, quorum, recovery_timeout_ms=600_000)
    for number in (1, 2):
        segment = cluster.brokers[number].data / f"{topic}-0" / f"{0:020}.log"
        os.truncate(segment, segment.stat().st_size // 2)
        cluster.brokers[number].start()
        cluster.brokers[number].stop()  # this lowers its checkpoint
        cluster.brokers[number].start()
    wait_until(lambda: awaited(cluster, topic) == [["the log end of broker 3, which is fenced"]], 30, "broker 3 to be awaited")
    cluster.brokers[3].start()
    cluster.in_sync(topic, 3)
    assert cluster.partitions(topic)[0]["leader_id"] == 3
    assert len(rdkafka.read(cluster, topic, RECORDS)) == RECORDS


@case()
def an_ordinary_topic_waits_for_the_only_complete_log(context):
    context.use_kafka_defaults()
    only_complete_log_returns_last(context, quorum=False)


@case()
def a_quorum_topic_waits_for_the_only_complete_log(context):
    context.use_kafka_defaults()
    only_complete_log_returns_last(context, quorum=True)


@case()
def the_wait_for_an_absent_replica_ends_if_nothing_is_known_to_be_missing(context):
    cluster, topic = killed_cluster(context, quorum=False, recovery_timeout_ms=0)
    for number in (1, 2):
        cluster.brokers[number].start()
    cluster.wait_for(topic, lambda p: sorted(p["isr_nodes"]) == [1, 2], "a leader and its follower")
    assert len(rdkafka.read(cluster, topic, RECORDS)) == RECORDS
