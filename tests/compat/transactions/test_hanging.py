"""A leader aborts a transaction that no coordinator will end, and no other one."""
import os

import pytest

from compat.transactions.transactional import values
from harness import bodies_groups
from harness.acls import acl, add_users, create_acls, log_in
from harness.batches import TRANSACTIONAL, batch
from harness.bodies import produce
from harness.cluster import Cluster
from harness.commands import answer
from harness.raw_producer import RawProducer
from harness.topics import STATE, append, create, create_on
from harness.waiting import wait_until

CLUSTER_AUTHORIZATION_FAILED = 31
OFFSETS = "__consumer_offsets"
ONE_SHARD = {"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "1"}
IMPATIENT = {"transaction.max.timeout.ms": "1000"}
KEPT = {"retention.ms": "-1", "segment.ms": str(2**62)}  # the records are from 1970


def stable_offset(node):
    """None while it is pending."""
    topics = node.call("OffsetFetch", 7, {**bodies_groups.fetch(7, "group", None), "require_stable": True})["topics"]
    return next((each["committed_offset"] for topic in topics for each in topic["partitions"] if each["error_code"] == 0), None)


def restart_with_shorter_logs(node, sizes):
    node.kill9()
    for topic, size in sizes.items():
        os.truncate(node.data / f"{topic}-0" / f"{0:020}.log", size)
    node.make_crash_unclean()
    node.properties |= IMPATIENT
    node.start()


@pytest.mark.parametrize("shortened", [[STATE], ["out", OFFSETS]], ids=["state", "markers"])
def test_a_power_loss_blocks_no_consumer_and_no_group_for_ever(context, shortened):
    context.use_kafka_defaults()  # a synced log would not lose its end
    node = context.new_broker(ONE_SHARD).start()
    create_on(node, "out", [1], configs=KEPT)
    producer = RawProducer(node, "writer", "out")
    producer.commit_offset("group", 0)  # an unclean election would move an offset beyond the end
    producer.end(True)
    producer = RawProducer(node, "writer", "out")  # its response shows that the completion is stored
    sizes = {STATE: len(node.log_bytes(STATE))}
    producer.send(b"never committed")
    producer.commit_offset("group", 4)
    sizes |= {topic: len(node.log_bytes(topic)) for topic in ("out", OFFSETS)}
    assert stable_offset(node) is None
    if STATE not in shortened:
        producer.end(False)
        RawProducer(node, "writer", "out")
    restart_with_shorter_logs(node, {topic: sizes[topic] for topic in shortened})
    append(node, "out", batch([b"after"]))
    wait_until(lambda: stable_offset(node) == 0, 30, "the group's last committed offset")
    wait_until(lambda: values(node, 0) == ["after"], 30, "the record behind the transaction")


def test_a_running_producer_cannot_commit_the_rest_of_an_aborted_transaction(context):
    context.use_kafka_defaults()  # a synced log would not lose its end
    node = context.new_broker(ONE_SHARD).start()
    create_on(node, "out", [1], configs=KEPT)
    producer = RawProducer(node, "writer", "out")
    size = len(node.log_bytes(STATE))
    producer.send(b"debit")
    restart_with_shorter_logs(node, {STATE: size})
    wait_until(lambda: "aborted the hanging transaction" in node.log.read_text(), 30, "the abort")
    with pytest.raises(AssertionError, match="'error_code': 47"):  # INVALID_PRODUCER_EPOCH
        producer.send(b"credit")
    producer.end(False)
    producer.send(b"debit")
    producer.send(b"credit")
    producer.end(True)
    wait_until(lambda: values(node, 0) == ["debit", "credit"], 30, "the repeated transaction")


def test_an_idle_transaction_stays_while_a_coordinator_on_another_broker_has_it(context):
    cluster = Cluster(context, ["moldau"] * 2, properties=ONE_SHARD | {"transaction.partition.verification.enable": "false"})
    coordinator, leader = cluster.brokers.values()
    leader.properties |= IMPATIENT
    create(cluster.start(), STATE, [1], configs={"cleanup.policy": "compact", "min.insync.replicas": "1"})
    create(cluster, "out", [2], configs=KEPT)
    producer = RawProducer(coordinator, "writer", "out")
    producer.broker = leader
    producer.send(b"slow")
    orphan = batch([b"hanging"], producer_id=77777, producer_epoch=0, base_sequence=0, attributes=TRANSACTIONAL)
    leader.call("Produce", 9, produce("out", orphan, transactional_id="unknown"))
    wait_until(lambda: "aborted the hanging transaction of producer 77777" in leader.log.read_text(), 30, "the abort of the later transaction")
    producer.broker = coordinator
    producer.end(True)
    wait_until(lambda: [each["state"] for each in answer(coordinator, "txn", "list")] == ["CompleteCommit"], 30, "the commit")
    assert values(leader, 0) == ["slow"]


def test_only_a_node_may_ask_who_owns_a_transaction(context):
    node = add_users(context.new_broker(), ["shop"]).start()
    request = {"idle_transactions": [{"producer_id": 1, "topic": "t", "partition_index": 0}]}
    with log_in(node.users_port, "shop") as shop:
        assert shop.call("ListTransactions", 2, request)["error_code"] == CLUSTER_AUTHORIZATION_FAILED
        create_acls([node.port], [acl("shop", "ClusterAction", "Cluster", "kafka-cluster")])
        assert shop.call("ListTransactions", 2, request)["error_code"] == 0
