"""Transactional producers, and a cluster that replicates their state and the topic `out`."""
from harness import rdkafka
from harness.cluster import Cluster
from harness.rdkafka import read_to_end
from harness.topics import STATE

PARTITIONS = 3
PROPERTIES = {"transaction.state.log.num.partitions": "1", "offsets.topic.num.partitions": "3", "group.initial.rebalance.delay.ms": "0",
              "transaction.abort.timed.out.transaction.cleanup.interval.ms": "100"}
REPLICATED = {**PROPERTIES, "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2"}


def transactional(target, name="writer", **more):
    producer = rdkafka.producer(target, transactional_id=name, log_level=0, reconnect_backoff_max_ms=200, **more)
    producer.init_transactions(60)
    return producer


def values(target, partition, isolation="read_committed", topic="out"):
    return [value.decode() for _, value in sorted(read_to_end(target, topic, partition, isolation)[0].items())]


def replicated_cluster(context, kinds=("moldau",) * 3, controller=None, config=None):
    cluster = Cluster(context, kinds, controller=controller, properties=REPLICATED).start()
    rdkafka.create(cluster, "out", PARTITIONS, replicas=3, config={"min.insync.replicas": "2", **(config or {})})
    return cluster


def coordinator(cluster):
    return cluster.brokers[cluster.in_sync(STATE, 3)[0]["leader_id"]]
