"""The journal (docs/internals/journal.md). A power loss is played by kill -9, and by cutting journaled bytes off the segments."""
import os
import time

from harness import rdkafka
from harness.admin_port import metrics
from harness.batches import batch
from harness.bodies import produce
from harness.cases import case
from harness.cluster import Cluster, replacement_for
from harness.topics import create, create_on, delete_on, knows
from harness.waiting import wait_until

SMALL_JOURNAL = {"moldau.journal.bytes": str(1 << 20)}
SYNCED = {"flush.messages": "1"}


def count(broker, name):
    return sum(value for series, value in metrics(broker).items() if series.startswith(f"moldau_journal_{name}_total"))


def write(broker, topic, value=b"v"):
    response = broker.call("Produce", 9, produce(topic, batch([value], int(time.time() * 1000))))
    written = response["responses"][0]["partition_responses"][0]
    assert written["error_code"] == 0, written
    return written["base_offset"]


def write_until_journaled(leader, topic, *followers):
    def journaled():
        write(leader, topic)
        return all(count(broker, "entries") > 0 for broker in (leader, *followers))

    wait_until(journaled, 60, "a commit of the journal")


def create_synced(broker, topic):
    create_on(broker, topic, [int(broker.properties["node.id"])], configs=SYNCED)
    wait_until(lambda: knows(broker, topic), 30, "a leader")


def journaling_node(context):
    broker, topic = context.new_broker(SMALL_JOURNAL).start(), context.topic()
    create_synced(broker, topic)
    write_until_journaled(broker, topic)
    return broker, topic


def journal_files(broker):
    return [*broker.data.glob("journal*"), *broker.data.glob("*/*.journal.cleaned")]


def lose_next_record(broker, topic):
    """Returns the offset of a record that only the journal has."""
    size = len(broker.log_bytes(topic))
    offset = write(broker, topic, b"journaled")
    broker.kill9()
    os.truncate(broker.data / f"{topic}-0" / f"{0:020}.log", size)
    return offset


@case()
def the_journal_restores_records_and_a_clean_stop_removes_it(context):
    broker, topic = journaling_node(context)
    offset = lose_next_record(broker, topic)
    broker.start()
    assert rdkafka.read(broker, topic, offset + 1)[-1].value() == b"journaled"
    write_until_journaled(broker, topic)
    assert {path.parent for path in journal_files(broker)} >= {broker.data, broker.data / f"{topic}-0"}
    broker.stop()
    assert not journal_files(broker)


@case()
def the_journal_brings_no_deleted_topic_back(context):
    broker, topic = journaling_node(context)
    delete_on(broker, topic)
    create_synced(broker, topic)
    broker.kill9()
    broker.start()
    assert broker.log_bytes(topic) == b""


@case()
def a_follower_commits_to_its_journal_before_it_acknowledges(context):
    cluster, topic = Cluster(context, ["moldau"] * 2, properties=SMALL_JOURNAL).start(), context.topic()
    create(cluster, topic, [1, 2], configs={"min.insync.replicas": "2", **SYNCED})
    leader, follower = cluster.brokers.values()
    write_until_journaled(leader, topic, follower)
    write(leader, topic, b"acknowledged")
    follower.kill9()
    assert b"acknowledged" in (follower.data / "journal").read_bytes()


@case(full=True, within=200)
def the_journal_is_void_after_kafka_has_used_the_directory(context):
    broker, topic = journaling_node(context)
    offset = lose_next_record(broker, topic)
    kafka = replacement_for(context, broker, "kafka").start()
    rdkafka.produce_all(kafka, topic, [{"value": "from Kafka"}])
    kafka.kill9()
    assert journal_files(broker) == [broker.data / "journal"]
    broker.start()
    assert rdkafka.read(broker, topic, offset + 1)[-1].value() == b"from Kafka"
