"""__remote_log_metadata: its creation, its protection and its recovery, and the sweep of deleted topics."""
import shutil

from compat.tiered.support import (CATALOG, PATIENCE_S, SNAPSHOT, TIERED, bucket, check_records, objects, tiered_cluster, wait_for_snapshot,
                                   wait_until_remote, write)
from harness import bodies
from harness.acls import CLUSTER, acl, add_users, create_acls, log_in
from harness.batches import batch
from harness.bodies_admin import delete_records
from harness.cases import case
from harness.commands import moldau
from harness.topics import append, create, create_on, delete_on, topic_metadata
from harness.waiting import wait_until

INVALID_TOPIC, TOPIC_AUTHORIZATION_FAILED, INVALID_PARTITIONS, POLICY_VIOLATION = 17, 29, 37, 44


def with_default_replicas(cluster):
    for broker in cluster.brokers.values():
        for key in ("replication.factor", "min.isr"):
            del broker.properties[f"rlmm.config.remote.log.metadata.topic.{key}"]
    return cluster


def upload_three_segments(node, topic="t"):
    write(node, topic, 0, 35)
    wait_until_remote(node, topic, 30)


def wait_until_swept(context, topic):
    wait_until(lambda: not objects(context, topic) and not objects(context, f"moldau.leaders/{topic}"), PATIENCE_S, f"the sweep of {topic}")


@case()
def one_node_creates_and_protects_the_remote_log_metadata(context):
    defaults = {"log.retention.bytes": "1", "auto.create.topics.enable": "true"}
    node = with_default_replicas(tiered_cluster(context, properties=defaults)).start().brokers[1]
    node.call("Metadata", 12, {"topics": [{"name": CATALOG}], "allow_auto_topic_creation": True})
    create_on(node, "t", [1], configs=TIERED | {"retention.bytes": "-1"})
    upload_three_segments(node)
    assert [p["replica_nodes"] for p in topic_metadata(node, CATALOG)["partitions"]] == [[1], [1]]

    deleted = node.call("DeleteTopics", 5, {"topic_names": [CATALOG], "timeout_ms": 30000})["responses"][0]
    assert deleted["error_code"] == POLICY_VIOLATION, deleted
    grown = node.call("CreatePartitions", 3, {"topics": [{"name": CATALOG, "count": 3, "assignments": None}], "timeout_ms": 30000})["results"][0]
    assert grown["error_code"] == INVALID_PARTITIONS, grown
    trimmed = node.call("DeleteRecords", 2, delete_records(CATALOG, (0, -1)))["topics"][0]["partitions"][0]
    assert trimmed["error_code"] == INVALID_TOPIC, trimmed

    for partition in (0, 1):
        append(node, CATALOG, batch([b"typed into a console producer"], 1), partition)
    node.kill9()
    (node.data / SNAPSHOT).write_bytes(b"damaged")
    node.start()
    check_records(node, "t", 0, 35)
    delete_on(node, "t")
    wait_until_swept(context, "t")
    delete_on(node, CATALOG)


@case()
def a_deleted_topic_is_swept_after_a_crash_and_spares_its_namesake(context):
    node = tiered_cluster(context).start().brokers[1]
    create_on(node, "events", [1], configs=TIERED)
    upload_three_segments(node, "events")
    wait_for_snapshot(node, "events", 3)
    old = objects(context, "events")
    foreign = old[0].with_name(f"{0:020}-{'A' * 22}.log")
    foreign.write_bytes(b"another cluster's")
    root = bucket(context)
    away = root.rename(root.with_name("away"))
    delete_on(node, "events")
    create_on(node, "events", [1], configs=TIERED)
    node.kill9()
    away.rename(root)
    node.start()
    upload_three_segments(node, "events")
    wait_until(lambda: not any(path.exists() for path in old), PATIENCE_S, "the sweep")
    assert foreign.exists()
    check_records(node, "events", 0, 35)


@case()
def a_broker_writes_lost_remote_log_metadata_back(context):
    node = tiered_cluster(context).start().brokers[1]
    create_on(node, "events", [1], configs=TIERED)
    upload_three_segments(node, "events")
    create_on(node, "later", [1], configs=TIERED)
    wait_for_snapshot(node, "later", 0)  # which is newer than the uploads
    node.stop()
    for folder in node.data.glob(f"{CATALOG}-*"):
        shutil.rmtree(folder)
    moldau(node.start(), "elect", "unclean", "--all")
    check_records(node, "events", 0, 35)
    node.stop()
    (node.data / SNAPSHOT).unlink()
    node.start()
    check_records(node, "events", 0, 35)


@case()
def cluster_action_opens_only_the_remote_log_metadata(context):
    cluster = tiered_cluster(context)
    node = add_users(cluster.brokers[1], ["broker", "denied", "app"])
    cluster.start()
    create_on(node, "t", [1], configs=TIERED)
    upload_three_segments(node)
    create_acls([node.port], [acl("broker", "ClusterAction", "Cluster", CLUSTER), acl("denied", "ClusterAction", "Cluster", CLUSTER),
                              acl("denied", "All", "Topic", CATALOG, deny=True)])
    for user, topic, allowed in (("broker", CATALOG, True), ("broker", "t", False), ("denied", CATALOG, False), ("app", CATALOG, False)):
        with log_in(node.users_port, user) as connection:
            results = [connection.call("Fetch", 12, bodies.fetch(topic))["responses"][0]["partitions"][0],
                       connection.call("ListOffsets", 11, bodies.list_offsets(topic, -1))["topics"][0]["partitions"][0],
                       connection.call("Produce", 9, bodies.produce(topic, batch([b"x"], 1)))["responses"][0]["partition_responses"][0]]
        assert [result["error_code"] != TOPIC_AUTHORIZATION_FAILED for result in results] == [allowed] * 3, (user, topic, results)


@case(full=True)
def the_remote_log_metadata_grows_and_outlives_its_first_broker(context):
    cluster = tiered_cluster(context, 3, controller="moldau", overrides={"enable.under.replicated.topic.creation": "true"})
    one, two, three = with_default_replicas(cluster).start([1]).brokers.values()
    create(cluster, "t", 3, configs=TIERED)
    upload_three_segments(one)
    two.start()
    three.start()
    for topic in (CATALOG, "t"):
        cluster.wait_for(topic, lambda p: len(p["isr_nodes"]) == 3, "three replicas in sync")
    one.kill9()
    delete_on(two, "t")  # while the only uploader, which leads everything, is dead
    wait_until_swept(context, "t")
