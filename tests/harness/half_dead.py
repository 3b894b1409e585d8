"""Brokers on hosts of their own, for faults that leave them running. Needs root."""
import unittest

from . import network
from .cluster import Cluster
from .commands import moldau

CONTROLLER = 1
DEFAULT_TIMEOUTS = {"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000"}


def hosts(context, count, kind="moldau", voters=1, **options):
    """Not started. The first nodes are the voters."""
    if problem := network.why_not():
        raise unittest.SkipTest(problem)
    return Cluster(context, [kind] * count, None, DEFAULT_TIMEOUTS | {"min.insync.replicas": "2"}, only_brokers=count - voters,
                   namespaces=True, **options)


def create_topic(cluster, name, assignment, *configs):
    moldau(cluster.brokers[CONTROLLER], "topic", "create", name, "--replica-assignment", assignment, *(f"--config={c}" for c in configs))
    cluster.wait_for(name, lambda p: p["leader_id"] > 0, f"the leaders of {name}")


def cut_off(cluster, node, others):
    """The node's packets to the others are lost. They notice only silence."""
    for other in others:
        cluster.network.cut(node, other)


def wait_until_out(cluster, topic, node, within=25, seen_by=CONTROLLER):
    """The default is below replica.lag.time.max.ms."""
    return cluster.wait_for(topic, lambda p: p["leader_id"] > 0 and node not in p["isr_nodes"], f"an ISR without {node}", within, [seen_by])
