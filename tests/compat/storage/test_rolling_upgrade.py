"""docs/operate/restart.md: a cluster goes from the last release to this program and back, node by node."""
import pytest
from compat.copies.records import PATIENCE_S
from compat.copies.workload import PROPERTIES, Workload
from compat.replication.traffic import nothing_is_lost
from compat.tiered.support import bucket, tier_properties
from harness import released
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.commands import moldau
from harness.topics import create, move_leaders
from harness.waiting import wait_until

pytestmark = [pytest.mark.full, pytest.mark.timeout(5400)]  # the first run builds the release


def released_cluster(context, properties):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=properties, formatted=False)
    for node in cluster.brokers.values():
        node.program = released.program()
    return cluster.start()


def roll_there_and_back(cluster, topics):
    """Yields each node once it runs the other program and leads the topics. Node 2 is killed, and the others are stopped."""
    for program in (MOLDAU, released.program(), MOLDAU):
        for number, node in cluster.brokers.items():
            node.kill9() if number == 2 else node.stop()
            node.program = program
            node.start()
            for topic in topics:
                cluster.in_sync(topic, 3)
                move_leaders(cluster, topic, to=number)
            yield node
    wait_until(lambda: moldau(node, "cluster", "health", check=False).returncode == 0, PATIENCE_S, "a healthy cluster")


def test_clients_lose_nothing_during_an_upgrade(context):
    cluster = released_cluster(context, {"min.insync.replicas": "2"})
    create(cluster, "t", [1, 2, 3])
    with nothing_is_lost(context, cluster, ["t"]) as traffic:
        for _ in roll_there_and_back(cluster, ["t"]):
            traffic.goes_on()


def test_each_kind_of_topic_stays_whole_during_an_upgrade(context):
    store = tier_properties(3) | {"rsm.config.storage.root": str(bucket(context))}
    cluster = released_cluster(context, PROPERTIES | store)
    workload = Workload(cluster, cluster.brokers[1])
    workload.step()
    for node in roll_there_and_back(cluster, workload.topics):
        workload.leader = node
        workload.step()
        workload.verify()
