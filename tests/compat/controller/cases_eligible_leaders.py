"""Eligible leader replicas (KIP-966) in clusters of Moldau and Apache Kafka."""
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.topics import alter_configs, create_on
from harness.waiting import wait_until


def eligible(broker):
    response = call(broker.port, "DescribeTopicPartitions", 0, {"topics": [{"name": "t"}], "response_partition_limit": 10})
    return response["topics"][0]["partitions"][0]["eligible_leader_replicas"]


def follower_rejoins_after_the_elr_is_cleared(context, controller, leader):
    """The leader's AlterPartition succeeds only if it has the same partition epoch as the controller."""
    cluster = Cluster(context, [leader, "moldau"], controller=controller).start()
    first, second = cluster.brokers.values()
    create_on(first, "t", [1, 2], configs={"min.insync.replicas": "2"})
    cluster.in_sync("t", 2)
    second.stop()
    wait_until(lambda: eligible(first) == [2], 60, "broker 2 to be eligible")

    alter_configs(first.port, "t", {"min.insync.replicas": "1"})
    wait_until(lambda: not eligible(first), 60, "an empty ELR")
    second.start()
    cluster.in_sync("t", 2, within=30)


@case(full=True, within=240)
def a_cleared_elr_under_a_kafka_controller(context):
    follower_rejoins_after_the_elr_is_cleared(context, controller="kafka", leader="moldau")


@case(full=True, within=240)
def a_cleared_elr_with_a_kafka_leader(context):
    follower_rejoins_after_the_elr_is_cleared(context, controller="moldau", leader="kafka")
