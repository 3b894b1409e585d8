"""The procedure of docs/deploy/migrate.md, there and back, under transactions and every kind of group. (--all)"""
from compat.migration.applications import GROUPS, PARTITIONS, TOPIC, Applications, check_nothing_is_lost
from compat.migration.migrate_check import wait_for_blockers
from harness import rdkafka
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, replacement_for
from harness.kafka_tools import format_at_default_levels
from harness.processes import run
from harness.waiting import wait_until


def operate(cluster, line):
    run([MOLDAU, *line.split(), "-b", cluster.bootstrap], within=240, check=True)


def start_kafka(context, version=None):
    cluster = Cluster(context, ["kafka"] * 3, controller=None, properties={
        "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2", "transaction.state.log.num.partitions": "3",
        "share.coordinator.state.topic.replication.factor": "3", "share.coordinator.state.topic.min.isr": "2",
        "share.coordinator.state.topic.num.partitions": "3", "offsets.topic.num.partitions": "3", "group.initial.rebalance.delay.ms": "0"})
    for node in cluster.brokers.values():
        node.properties.update({"broker.session.timeout.ms": "9000", "replica.lag.time.max.ms": "30000"})
        node.version = version
        format_at_default_levels(node)
    cluster.start()
    operate(cluster, "cluster health --wait")
    rdkafka.create(cluster, TOPIC, PARTITIONS, {"min.insync.replicas": "2"}, replicas=3)
    return cluster


def feature_levels(cluster):
    response = call(cluster.brokers[1].port, "ApiVersions", 4, {"client_software_name": "test", "client_software_version": "1"})
    return {feature["name"]: feature["max_version_level"] for feature in response["finalized_features"]}


def replace_nodes(context, cluster, load, kind, version=None):
    for number, node in list(cluster.brokers.items()):
        load.open_transaction()
        operate(cluster, f"broker safe-to-stop {number} --wait")
        load.note_kafka_resigns(node.kind == "kafka")
        node.stop()
        load.note_kafka_resigns(False)
        cluster.brokers[number] = replacement_for(context, node, kind)
        cluster.brokers[number].version = version
        cluster.brokers[number].start()
        operate(cluster, "cluster health --wait")
        load.end_transaction(commit=number != 2)
    load.note_kafka_resigns(kind == "kafka")
    operate(cluster, "elect preferred --all")
    groups = (*load.groups, "share", "streams") if load.queues else load.groups
    wait_until(lambda: group_types(cluster).items() >= {group: group for group in groups}.items(), 60,
               lambda: f"the groups to keep their types: {group_types(cluster)}")


def group_types(cluster):
    responses = [call(node.port, "ListGroups", 5, {}) for node in cluster.brokers.values()]
    return {group["group_id"]: group["group_type"].lower() for response in responses for group in response["groups"]}


@case(full=True, within=240)
def kafka_starts_right_after_quorum_acks_are_disabled(context):
    cluster = Cluster(context, ["moldau"], controller=None).start()
    node = cluster.brokers[1]
    operate(cluster, "features upgrade --feature quorum.acks.version=1")
    operate(cluster, f"topic create {TOPIC}")
    operate(cluster, "features disable --feature quorum.acks.version")
    wait_until(lambda: list((node.data / "__cluster_metadata-0").glob("0*[1-9]*-*.checkpoint")), 30, "a snapshot")
    node.stop()
    cluster.brokers[1] = replacement_for(context, node, "kafka").start()
    cluster.in_sync(TOPIC, 1)


def move_there_and_back(context, version, groups, queues=False):
    """The features stay at the release's default levels. The Java clients are those of the newest release."""
    cluster = start_kafka(context, version)
    load = Applications(context, cluster, groups, queues)
    defaults = feature_levels(cluster)
    for node in cluster.brokers.values():
        wait_for_blockers(node, set())
    replace_nodes(context, cluster, load, context.options.broker)
    if context.options.broker == "moldau":
        operate(cluster, "storage scrub")
        for node in cluster.brokers.values():
            assert not [line for line in node.log.read_text().splitlines() if " is damaged" in line or " are damaged" in line]
    replace_nodes(context, cluster, load, "kafka", version)
    assert feature_levels(cluster) == defaults
    check_nothing_is_lost(cluster, load)


@case(full=True, within=900)
def kafka_3_9_moves_to_moldau_and_back(context):
    move_there_and_back(context, "3.9.2", ("classic",))  # it has no consumer groups of KIP-848 by default


@case(full=True, within=900)
def kafka_4_0_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.0.2", GROUPS)


@case(full=True, within=900)
def kafka_4_1_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.1.2", GROUPS)


@case(full=True, within=900)
def kafka_4_2_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.2.2", GROUPS, queues=True)


@case(full=True, within=900)
def kafka_4_3_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.3.1", GROUPS, queues=True)


@case(full=True, within=900)
def kafka_at_default_levels_moves_to_moldau_and_back(context):
    move_there_and_back(context, None, GROUPS, queues=True)
