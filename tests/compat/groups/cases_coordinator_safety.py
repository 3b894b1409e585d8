"""Coordinators keep their state and make progress where Kafka's do not."""

from compat.transactions.transactional import transactional
from harness.bodies_admin import grow
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, long_timeouts, stalled
from harness.topics import OFFSETS, STATE, create_on
from harness.waiting import wait_until

INVALID_PARTITIONS = 37


@case()
def coordinator_topics_cannot_grow(context):
    broker = Cluster(context, ["moldau"], controller=None).start().brokers[1]
    for name in OFFSETS, STATE:
        create_on(broker, name, [1])
        result = call(broker.port, "CreatePartitions", 3, grow(name, 2, [[1]]))["results"][0]
        assert result["error_code"] == INVALID_PARTITIONS and "lose their state" in result["error_message"], result


@case()
def an_assignment_may_exceed_max_message_bytes(context):
    broker = Cluster(context, ["moldau"], controller=None).start().brokers[1]
    create_on(broker, "t", *[[1]] * 50)
    create_on(broker, OFFSETS, [1], configs={"max.message.bytes": "200"})

    def heartbeat(epoch):
        response = call(broker.port, "ConsumerGroupHeartbeat", 1, {
            "group_id": "g", "member_id": "m", "member_epoch": epoch, "rebalance_timeout_ms": 60000,
            "subscribed_topic_names": ["t"], "topic_partitions": []})
        return response["error_code"] == 0 and response
    joined = wait_until(lambda: heartbeat(0), 30, "the join")
    assert len(joined["assignment"]["topic_partitions"][0]["partitions"]) == 50
    broker.stop()
    broker.start()
    assert wait_until(lambda: heartbeat(joined["member_epoch"]), 30, "the loaded group")["assignment"] == joined["assignment"]


@case()
def a_stalled_follower_delays_only_the_markers_of_its_partitions(context):
    cluster = Cluster(context, ["moldau"] * 3, overrides=long_timeouts(120_000))
    leader, _, follower = cluster.start().brokers.values()
    for name, replicas in ("stalled", [1, 3]), ("healthy", [1, 2]), (STATE, [2]):
        create_on(leader, name, replicas)
    producers = {topic: transactional(leader, topic) for topic in ("stalled", "healthy")}
    for topic, producer in producers.items():
        producer.begin_transaction()
        producer.produce(topic, b"v")
        assert producer.flush(60) == 0

    def states():
        response = call(cluster.brokers[2].port, "DescribeTransactions", 0, {"transactional_ids": list(producers)})
        return [each["transaction_state"] for each in response["transaction_states"]]
    with stalled(follower):
        for producer in producers.values():
            producer.commit_transaction(30)
        wait_until(lambda: states() == ["PrepareCommit", "CompleteCommit"], 15, lambda: f"one completed commit: {states()}")
    wait_until(lambda: states() == ["CompleteCommit"] * 2, 30, "both commits")
