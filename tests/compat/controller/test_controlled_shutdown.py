"""A clean stop of one broker of a cluster."""
from harness.cluster import Cluster
from harness.topics import create


def test_a_stop_does_not_wait_for_the_next_regular_heartbeats(context):
    slow = {"broker.heartbeat.interval.ms": "300000", "broker.session.timeout.ms": "900000"}
    cluster = Cluster(context, ["moldau"] * 3, controller=None, overrides=slow).start()
    create(cluster, "t", [3, 1, 2])
    cluster.brokers[3].stop(within=60)
    cluster.wait_for("t", lambda partition: partition["leader_id"] == 1, "the next leader")
