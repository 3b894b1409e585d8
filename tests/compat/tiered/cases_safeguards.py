"""Mistakes in operating a tiered cluster lose no records, and are reported."""
import shutil

from compat.security.sasl_nodes import secured_cluster
from compat.tiered.support import (EARLIEST, EARLIEST_PENDING, PATIENCE_S, TIERED, bucket, check_records, listed, local_bases, objects,
                                   tier_properties, tiered_cluster, wait_until_remote, write)
from harness.acls import AUTHORIZER, CLUSTER, acl, create_acls
from harness.bodies_admin import BROKER
from harness.cases import case
from harness.commands import moldau
from harness.processes import run
from harness.topics import alter_configs, create, delete_on, reassigned
from harness.waiting import wait_until


def wait_for_problem(node, text, present=True):
    def described():
        result = moldau(node, "tier", "describe", check=False)
        return result.stdout + result.stderr
    wait_until(lambda: (text in described()) == present, PATIENCE_S, described)


@case()
def a_follower_keeps_the_segments_that_its_own_store_lacks(context):
    cluster = tiered_cluster(context, 2, controller="moldau")
    one, two = cluster.brokers.values()
    other = bucket(context).with_name("other")
    other.mkdir()
    two.properties["rsm.config.storage.root"] = str(other)
    create(cluster.start(), "t", [1, 2], configs=TIERED)
    write(one, "t", 0, 35)
    wait_until_remote(one, "t", 30)
    wait_for_problem(two, "t-0 keeps its local segments from offset 0")
    assert local_bases(two, "t")[0] == 0

    # The last segment stays missing, so the next report shows that the others are confirmed.
    alter_configs(two.port, "t", {"local.retention.bytes": "-2"})
    folder = next(bucket(context).glob("t-*"))
    shutil.copytree(folder, other / folder.name, ignore=shutil.ignore_patterns(f"{20:020}-*"))
    wait_for_problem(two, "t-0 keeps its local segments from offset 20")
    alter_configs(two.port, "t", TIERED)
    wait_until_remote(two, "t", 20)
    assert local_bases(two, "t")[0] == 20


@case()
def metadata_from_before_tiering_keeps_the_remote_records(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    for topic in ("t", "plain"):
        create(cluster, topic, 1, configs=TIERED | {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
        write(node, topic, 0, 35)
    moldau(node, "metadata", "backup", node.folder / "backup")
    alter_configs(node.port, "t", TIERED)
    wait_until_remote(node, "t", 30)
    node.stop()
    run([node.program, "metadata", "restore", node.folder / "backup", "--config", node.write_properties()], check=True)
    node.start()
    alter_configs(node.port, "", {"log.cleanup.paused": "false"}, BROKER)
    alter_configs(node.port, "plain", {"retention.bytes": "1"})
    wait_until(lambda: listed(node, "plain", EARLIEST) == 30, PATIENCE_S, "retention")
    node.kill9()
    node.start()
    check_records(node, "t", 0, 35)
    alter_configs(node.port, "t", TIERED)
    write(node, "t", 35, 45)
    wait_until_remote(node, "t", 40)
    check_records(node, "t", 0, 45)
    alter_configs(node.port, "t", {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
    wait_until(lambda: listed(node, "t", EARLIEST) >= 40, PATIENCE_S, "the end of tiering")


@case()
def failed_deletions_of_a_deleted_tiered_topic_are_reported(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs=TIERED)
    write(node, "t", 0, 15)
    wait_until_remote(node, "t", 10)
    root = bucket(context)
    away = root.rename(root.with_name("away"))
    delete_on(node, "t")
    wait_for_problem(node, "the deleted topic")
    away.rename(root)
    wait_for_problem(node, "the deleted topic", present=False)


@case(full=True)
def brokers_with_only_cluster_action_start_a_tiered_replica(context):
    properties = tier_properties(3) | AUTHORIZER | {"rsm.config.storage.root": str(bucket(context)), "super.users": "User:ANONYMOUS;User:b"}
    cluster = secured_cluster(context, "PLAIN", {"username": "b", "password": "p", "user_b": "p"}, properties).start()
    nodes = list(cluster.brokers.values())
    create_acls([node.port for node in nodes], [acl("b", "ClusterAction", "Cluster", CLUSTER)])
    for node in nodes:
        node.stop()
        node.properties["super.users"] = "User:ANONYMOUS;User:c"
        node.properties["listener.name.controller.plain.sasl.jaas.config"] = (
            'org.apache.kafka.common.security.plain.PlainLoginModule required username="c" password="p" user_c="p" user_b="p";')
    create(cluster.start(), "t", [1], configs=TIERED)
    write(nodes[0], "t", 0, 35)
    wait_until_remote(nodes[0], "t", 30)
    reassigned(cluster, "t", [3])
    check_records(nodes[2], "t", 0, 35)


@case()
def metadata_from_a_compacted_past_keeps_the_remote_records(context):
    cluster = tiered_cluster(context, properties={"log.cleaner.backoff.ms": "100"}).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs={"cleanup.policy": "compact", "internal.segment.bytes": TIERED["internal.segment.bytes"]})
    moldau(node, "metadata", "backup", node.folder / "backup")
    alter_configs(node.port, "t", TIERED | {"cleanup.policy": "delete"})
    wait_until(lambda: listed(node, "t", EARLIEST_PENDING) == 0, PATIENCE_S, "the new configuration")
    write(node, "t", 0, 35)
    wait_until_remote(node, "t", 30)
    node.stop()
    run([node.program, "metadata", "restore", node.folder / "backup", "--config", node.write_properties()], check=True)
    node.start()
    alter_configs(node.port, "", {"log.cleanup.paused": "false"}, BROKER)
    wait_until(lambda: "t-0 is not compacted" in node.log.read_text(), PATIENCE_S, "the warning")
    check_records(node, "t", 0, 35)
    alter_configs(node.port, "t", {"remote.log.delete.on.disable": "true"})
    wait_until(lambda: not objects(context, "t"), PATIENCE_S, "the deletion")
