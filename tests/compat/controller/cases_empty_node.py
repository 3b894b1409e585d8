"""An empty node joins a cluster whose metadata log has no record of the cluster id (KIP-1262), and the commands that a first start prints work."""
import re
import shlex
import shutil

from harness import rdkafka
from harness.broker import CLUSTER_ID, MOLDAU
from harness.cases import case
from harness.client import Connection
from harness.cluster import Cluster
from harness.commands import moldau
from harness.metadata_log import MetadataLog
from harness.processes import run
from harness.topics import create

OTHER_ID = "WVlZWVlZWVlZWVlZWVlZWQ"


def empty(node):
    shutil.rmtree(node.data, ignore_errors=True)
    node.formatted = False
    return node


def has_id(node, cluster_id=CLUSTER_ID):
    stored = f"cluster.id={cluster_id}\n" in (node.data / "meta.properties").read_text()
    return stored and node.call("Metadata", 12, {"topics": []})["cluster_id"] == cluster_id


def follow_advice(node, cluster_id=CLUSTER_ID):
    """Runs the last format command in the node's log as it is printed, but for the word ID."""
    words = shlex.split(re.findall(r"moldau (storage format .*?--config \S+?)\.?(?:\s|$)", node.log_tail(100_000))[-1])
    run([MOLDAU, *(cluster_id if word == "ID" else word for word in words)], check=True)


def serves_records(cluster, topic, replicas):
    create(cluster, topic, replicas)
    rdkafka.produce_all(cluster, topic, [{"value": b"a"}, {"value": b"b"}])
    return [message.value() for message in rdkafka.read(cluster, topic, 2)] == [b"a", b"b"]


@case()
def s45_an_empty_broker_joins_formatted_controllers(context):
    cluster = Cluster(context, ["moldau"])
    broker = empty(cluster.brokers[1])
    cluster.controller.start()
    broker.start()
    assert has_id(broker) and serves_records(cluster, "t", [1])
    with Connection(cluster.controller.port) as connection:
        log = MetadataLog(connection)
        assert "ClusterId" not in {record.name for record in log.follow()} and log.image.features["metadata.version"] < 1000


@case()
def s45_an_empty_broker_needs_only_cluster_action(context):
    authorizer = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"}
    cluster = Cluster(context, ["moldau"] * 2, overrides=authorizer).start([1])
    moldau(cluster.brokers[1], "acl", "add", "--allow-principal", "User:ANONYMOUS", "--cluster", "--operation", "ClusterAction")
    with Connection(cluster.controller.port) as connection:
        assert connection.call("DescribeCluster", 1, {"endpoint_type": 2})["error_code"] == 31
    assert has_id(empty(cluster.brokers[2]).start())


@case()
def an_unmounted_disk_of_a_formatted_cluster_passes_for_no_new_one(context):
    cluster = Cluster(context, ["moldau"]).start()
    broker = cluster.brokers[1]
    assert serves_records(cluster, "t", [1])
    broker.stop()
    disk = broker.data.rename(broker.folder / "unmounted")
    empty(broker).start()
    assert cluster.partitions("t")[0]["leader_id"] == -1 and not (broker.data / "t-0").exists()
    broker.stop()
    shutil.rmtree(broker.data)
    disk.rename(broker.data)
    broker.start()
    assert [message.value() for message in rdkafka.read(cluster, "t", 2)] == [b"a", b"b"]


def refuses_and_names_the_command(cluster, number):
    broker = cluster.brokers[number]
    broker.stop()
    empty(broker).launch()
    assert broker.process.wait(60) == 1
    assert f"on broker {number}, such as t-0. If the disk is not mounted, mount it" in broker.log_tail(), broker.log_tail()
    follow_advice(broker)
    assert has_id(broker.start())


@case()
def an_empty_broker_with_replicas_refuses_at_a_level_without_directory_ids(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_brokers=1)
    cluster.brokers[1].format_arguments = ("--release-version", "3.6-IV2")
    cluster.start()
    assert serves_records(cluster, "t", [1, 2])
    refuses_and_names_the_command(cluster, 2)
    cluster.in_sync("t", 2)


@case(full=True, within=300)
def s45_an_empty_broker_joins_kafka_unless_it_has_replicas(context):
    cluster = Cluster(context, ["kafka", "moldau"], controller="kafka").start([1])
    assert has_id(empty(cluster.brokers[2]).start())
    assert serves_records(cluster, "t", [2, 1])
    refuses_and_names_the_command(cluster, 2)
    cluster.in_sync("t", 2)


@case(full=True, within=300)
def an_empty_broker_names_the_command_if_kafka_states_no_id(context):
    cluster = Cluster(context, ["kafka", "moldau"], controller=None, only_brokers=1)
    cluster.brokers[1].format_arguments = ("--release-version", "3.6-IV2")
    broker = empty(cluster.start([1]).brokers[2])
    broker.launch()
    assert broker.process.wait(60) == 1 and "DescribeCluster failed with UNSUPPORTED_VERSION" in broker.log_tail(), broker.log_tail()
    follow_advice(broker)
    assert has_id(broker.start())


@case()
def s48_the_command_for_a_new_dynamic_quorum_starts_all_waiting_nodes(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False, dynamic=True,
                      overrides={"controller.quorum.auto.join.enable": "true"})
    for node in cluster.brokers.values():
        node.launch()
    first = cluster.brokers[1]
    first.process.wait_for_line("moldau storage format --standalone", 30)
    first.stop()
    follow_advice(first, OTHER_ID)
    first.launch()
    assert all(has_id(node.start_waiting(), OTHER_ID) for node in cluster.brokers.values())
    assert serves_records(cluster, "t", [1, 2, 3])


@case()
def s49_the_command_for_a_node_of_another_cluster_lets_it_join(context):
    """The node is a controller of a dynamic quorum, which is the hardest to format."""
    cluster = Cluster(context, ["moldau"] * 2, controller=None, dynamic=True).start([1])
    node = empty(cluster.brokers[2])
    run([MOLDAU, "storage", "format", "--cluster-id", OTHER_ID, "--config", node.write_properties(), *node.format_arguments], check=True)
    node.launch()
    node.process.wait_for_line("so its requests are rejected", 30)
    node.kill9()
    assert "start it with empty directories" in node.log_tail(100_000), node.log_tail()
    assert has_id(empty(node).start())
