"""A producer's batch is not accepted after an earlier one was refused (docs/internals/producer-order.md)."""
import time

from harness import rdkafka
from harness.batches import batch
from harness.bodies import produce
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.topics import create
from harness.waiting import wait_until

UNKNOWN_TOPIC, TOO_LARGE, RETRY, OUT_OF_ORDER = 3, 10, 19, 45


def send(broker, producer, sequence, size=1):
    records = batch([b"v" * size], int(time.time() * 1000), producer_id=producer, producer_epoch=0, base_sequence=sequence)
    return call(broker.port, "Produce", 9, produce("t", records))["responses"][0]["partition_responses"][0]["error_code"]


@case()
def no_batch_overtakes_a_refused_one(context):
    broker = context.new_broker(kind="moldau").start()
    assert send(broker, 1, 0) == UNKNOWN_TOPIC
    rdkafka.create(broker, "t", config={"max.message.bytes": "1000"})
    assert [send(broker, 1, sequence) for sequence in (1, 0, 1)] == [RETRY, 0, 0]

    assert send(broker, 2, 0, size=2000) == TOO_LARGE
    assert [send(broker, 2, sequence) for sequence in (1, 1, 0, 1)] == [RETRY, RETRY, 0, 0]

    assert send(broker, 3, 70, size=2000) == TOO_LARGE
    broker.kill9()
    broker.start()
    wait_until(lambda: send(broker, 4, 0) == 0, 30, "a leader")
    assert [send(broker, 3, sequence) for sequence in (71, 70, 71, 70, 71)] == [RETRY, RETRY, RETRY, 0, 0]


@case()
def a_gap_is_retriable_once_at_a_new_leader(context):
    broker = context.new_broker(kind="moldau").start()
    rdkafka.create(broker, "t")
    assert send(broker, 1, 0) == 0
    broker.kill9()
    broker.start()
    wait_until(lambda: send(broker, 2, 0) == 0, 30, "a leader")
    assert [send(broker, 1, sequence) for sequence in (2, 3, 1, 2, 4)] == [RETRY, RETRY, 0, 0, OUT_OF_ORDER]


@case()
def a_producer_continues_after_its_state_is_gone(context):
    broker = context.new_broker({"auto.create.topics.enable": "false"}).start()
    producer = rdkafka.producer(broker, enable_idempotence=True, batch_num_messages=1)
    values = [b"a", b"b", b"c", b"d"]
    for _ in range(2):
        rdkafka.create(broker, "t")
        for value in values:
            producer.produce("t", value)
        assert producer.flush(30) == 0
        assert [message.value() for message in rdkafka.read(broker, "t", len(values))] == values
        rdkafka.admin(broker).delete_topics(["t"])["t"].result(30)


@case()
def a_batch_after_a_retriable_refusal_is_retriable_too(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    leader, follower = cluster.brokers.values()
    create(cluster, "t", [1, 2], configs={"min.insync.replicas": "2"})
    assert send(leader, 1, 0) == 0
    follower.stop()
    wait_until(lambda: send(leader, 2, 0) == RETRY, 30, "too few replicas")
    assert send(leader, 1, 1) == RETRY
    follower.start()
    wait_until(lambda: send(leader, 2, 0) == 0, 30, "enough replicas")
    assert [send(leader, 1, sequence) for sequence in (2, 1, 2, 4)] == [RETRY, 0, 0, OUT_OF_ORDER]
