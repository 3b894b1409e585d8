"""A power loss cuts a topic and __transaction_state at different points."""
import os

import pytest

from compat.copies.nodes import new_cluster
from compat.transactions.transactional import values
from harness.commands import answer
from harness.raw_producer import RawProducer
from harness.topics import STATE, create, create_on
from harness.waiting import wait_until

INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE = 47, 48


@pytest.fixture
def node(context):
    context.use_kafka_defaults()
    started = context.new_broker({"transaction.state.log.num.partitions": "1"}).start()
    create_on(started, "out", [1], configs={"retention.ms": "-1", "segment.ms": str(2**62)})  # the records are from 1970
    return started


def wait_for_state(node, state):
    wait_until(lambda: [each["state"] for each in answer(node, "txn", "list")] == [state], 30, state)


def lose_power(node, topic, size):
    node.kill9()
    os.truncate(node.data / f"{topic}-0" / f"{0:020}.log", size)
    node.make_crash_unclean()
    node.start()


def fail_once(node, error):
    with pytest.raises(AssertionError, match=f"'error_code': {error}"):
        RawProducer(node, "writer", "out").send(b"refused")
    wait_for_state(node, "Ongoing")


def values_after_a_commit(node):
    producer = RawProducer(node, "writer", "out")
    producer.send(b"after")
    producer.end(True)
    wait_for_state(node, "CompleteCommit")
    return values(node, 0)


@pytest.mark.parametrize("topic", ["out", STATE])
def test_a_commit_does_not_include_an_earlier_transaction(node, topic):
    producer = RawProducer(node, "writer", "out")
    size = len(node.log_bytes(STATE))
    producer.send(b"never committed")
    if topic == "out":
        size = len(node.log_bytes("out"))
        producer.end(False)
        RawProducer(node, "writer", "out")  # its response shows that the completion is stored
    lose_power(node, topic, size)
    fail_once(node, INVALID_TXN_STATE)
    assert values_after_a_commit(node) == ["after"]


def test_a_leader_with_an_idle_follower_refuses_the_next_transaction_too(context):
    context.use_kafka_defaults()  # the journal would bring synced bytes back
    cluster = new_cluster(context, 2, {"transaction.state.log.num.partitions": "1"}).start()
    node = cluster.brokers[1]
    create(cluster, STATE, [1])
    create(cluster, "out", [1, 2], configs={"retention.ms": "-1", "segment.ms": str(2**62)})
    producer = RawProducer(node, "writer", "out")
    size = len(node.log_bytes(STATE))
    producer.send(b"never committed")
    lose_power(node, STATE, size)
    cluster.wait_for("out", lambda partition: len(partition["isr_nodes"]) == 2, "both replicas in sync")
    answer(cluster, "elect", "preferred", "--all")
    fail_once(node, INVALID_TXN_STATE)
    assert values_after_a_commit(node) == ["after"]


@pytest.mark.parametrize("was_open", [True, False])
def test_a_transactional_id_works_after_its_coordinator_has_lost_epochs(node, was_open):
    producer = RawProducer(node, "writer", "out")
    size = len(node.log_bytes(STATE))
    producer.send(b"a")
    if was_open:
        size = len(node.log_bytes(STATE))
    for _ in range(9):
        producer.end(True)
        producer.send(b"a")
    lose_power(node, STATE, size)
    if not was_open:
        fail_once(node, INVALID_PRODUCER_EPOCH)
    assert values_after_a_commit(node) == ["a"] * 9 + ["after"]
