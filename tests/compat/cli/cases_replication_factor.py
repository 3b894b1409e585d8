"""The replication factor that the topic commands show."""
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import answer
from harness.topics import create, reassign


@case()
def the_replication_factor_leaves_out_adding_replicas(context):
    cluster, topic = Cluster(context, ["moldau"] * 2).start(), context.topic()
    create(cluster, topic, [1])
    cluster.brokers[2].stop()
    reassign(cluster, topic, [2])
    cluster.wait_for(topic, lambda p: len(p["replica_nodes"]) == 2, "the reassignment")
    for action in ("describe", "list"):
        assert answer(cluster.brokers[1], "topic", action)[0]["replication_factor"] == 1
