"""What a restart keeps: the age of segments, deleted records and the high watermark's checkpoint."""
import os
import time

from harness.batches import batch
from harness.bodies import create, list_offsets, produce
from harness.bodies_admin import delete_records
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.waiting import wait_until

EARLIEST = -2
DAY = 86400


def log_start(broker, topic):
    """-1 while the partition has no leader."""
    return call(broker.port, "ListOffsets", 7, list_offsets(topic, EARLIEST))["topics"][0]["partitions"][0]["offset"]


def fill(broker, topic, batches, configs=(), replicas=(1,)):
    request = create(topic, -1, -1, configs, [{"partition_index": 0, "broker_ids": list(replicas)}])
    assert call(broker.port, "CreateTopics", 7, request)["topics"][0]["error_code"] == 0
    wait_until(lambda: log_start(broker, topic) == 0, 60, "the new topic")
    for records in batches:
        response = call(broker.port, "Produce", 9, produce(topic, records))
        assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response


@case()
def a_segment_without_timestamps_is_as_old_as_its_file(context):
    broker = context.new_broker({"log.retention.check.interval.ms": "200", "log.initial.task.delay.ms": "0",
                                 "broker.session.timeout.ms": "2000", "broker.heartbeat.interval.ms": "300"})
    broker.start()
    fill(broker, "t", [batch([b"x" * 600], -1)] * 4,
         [("internal.segment.bytes", "1000"), ("retention.ms", str(DAY * 1000))])
    broker.stop()
    for segment in sorted((broker.data / "t-0").glob("*.log"))[:2]:
        os.utime(segment, (time.time() - 2 * DAY,) * 2)
    broker.start()
    wait_until(lambda: log_start(broker, "t") > 0, 60, "retention")
    assert log_start(broker, "t") == 2


@case()
def the_high_watermark_is_checkpointed_at_its_own_interval(context):
    broker = context.new_broker({"replica.high.watermark.checkpoint.interval.ms": "200",
                                 "log.flush.offset.checkpoint.interval.ms": "3600000", "log.initial.task.delay.ms": "3600000"})
    broker.start()
    fill(broker, "t", [batch([b"x"] * 3, int(time.time() * 1000))])
    checkpoint = broker.data / "replication-offset-checkpoint"
    wait_until(lambda: checkpoint.exists() and "t 0 3" in checkpoint.read_text().splitlines(), 60, "the checkpoint")


@case()
def deleted_records_stay_deleted_when_both_replicas_are_killed(context):
    """Stricter than Kafka, which responds before its checkpoint is written."""
    cluster = Cluster(context, ["moldau"] * 2).start()
    leader = cluster.brokers[1]
    fill(leader, "t", [batch([b"x"] * 10, int(time.time() * 1000))], replicas=[1, 2])
    for offset in (3, 7):
        response = call(leader.port, "DeleteRecords", 2, delete_records("t", (0, offset)))["topics"][0]["partitions"][0]
        assert (response["error_code"], response["low_watermark"]) == (0, offset), response
    for broker in cluster.brokers.values():
        broker.kill9()
    for broker in cluster.brokers.values():
        assert "t 0 7" in (broker.data / "log-start-offset-checkpoint").read_text().splitlines()
    for broker in cluster.brokers.values():
        broker.start()
    wait_until(lambda: max(log_start(broker, "t") for broker in cluster.brokers.values()) >= 0, 60, "a leader")
    assert max(log_start(broker, "t") for broker in cluster.brokers.values()) == 7
