"""Committed offsets when __consumer_offsets grows or cannot be created, and when topics are deleted without a coordinator."""
from harness.bodies import create
from harness.bodies_admin import SET, TOPIC, alter, grow, reassign
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.waiting import wait_until
from scenarios_groups import commit, fetch

OFFSETS = "__consumer_offsets"
GROUPS = [f"group-{n}" for n in range(10)]
COORDINATOR_NOT_AVAILABLE = 15


def create_on(node, name, *replicas):
    """A topic with one partition for each list of replicas."""
    assignments = [{"partition_index": p, "broker_ids": r} for p, r in enumerate(replicas)]
    created = call(node.port, "CreateTopics", 7, create(name, -1, -1, assignments=assignments))["topics"][0]
    assert created["error_code"] == 0, created
    wait_until(lambda: described(node, name)["topic_id"] == created["topic_id"], 30, f"topic {name}")


def described(node, name):
    return call(node.port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})["topics"][0]


def delete(node, name):
    deleted = call(node.port, "DeleteTopics", 5, {"topic_names": [name], "timeout_ms": 30000})["responses"][0]
    assert deleted["error_code"] == 0, deleted
    wait_until(lambda: described(node, name)["error_code"], 30, f"the deletion of {name}")


def coordinator(node, group):
    def found():
        response = call(node.port, "FindCoordinator", 3, {"key": group})
        return response["error_code"] == 0 and response["node_id"]
    return wait_until(found, 60, f"the coordinator of {group}")


def store(node, group, topic, offset, retention=-1):
    """Version 4 still has a retention time; a record with one has no topic id."""
    def stored():
        response = call(node.port, "OffsetCommit", 4, commit(group, topic, [(0, offset)], retention=retention))
        return response["topics"][0]["partitions"][0]["error_code"] == 0
    wait_until(stored, 60, f"a commit of {group}")


def offsets(node, group):
    def fetched():
        response = call(node.port, "OffsetFetch", 7, fetch(7, group, None))
        return response["error_code"] == 0 and response
    return {t["name"]: t["partitions"][0]["committed_offset"] for t in wait_until(fetched, 60, f"the offsets of {group}")["topics"]}


@case(full=True)
def groups_stay_on_their_partitions_when_the_offsets_topic_grows(context):
    """Only Kafka's controller, or that of an older release, lets it grow."""
    brokers = Cluster(context, [context.options.broker] * 2, "kafka", {"offsets.topic.num.partitions": "3"}).start().brokers
    create_on(brokers[1], OFFSETS, [1], [2], [1])
    create_on(brokers[1], "t", [1])
    before = {group: coordinator(brokers[1], group) for group in GROUPS}
    for group in GROUPS:
        store(brokers[before[group]], group, "t", 7)

    assert call(brokers[1].port, "CreatePartitions", 3, grow(OFFSETS, 8, [[2]] * 5))["results"][0]["error_code"] == 0
    for node in brokers.values():
        wait_until(lambda node=node: len(described(node, OFFSETS)["partitions"]) == 8, 30, "the new partitions")
        assert {group: coordinator(node, group) for group in GROUPS} == before
    assert all(offsets(brokers[before[group]], group) == {"t": 7} for group in GROUPS)

    # The next coordinator uses the same partitions.
    assert call(brokers[1].port, "AlterPartitionReassignments", 0, reassign(OFFSETS, (1, [1])))["error_code"] == 0
    wait_until(lambda: all(coordinator(brokers[1], group) == 1 for group in GROUPS), 60, "the move of partition 1")
    assert all(offsets(brokers[1], group) == {"t": 7} for group in GROUPS)

    # After a restart the new number counts, for FindCoordinator and for the coordinator alike.
    for node in brokers.values():
        node.stop()
        node.start()
    after = {group: coordinator(brokers[1], group) for group in GROUPS}
    assert 2 in after.values()
    for group in GROUPS:
        store(brokers[after[group]], group, "t", 8)
        assert offsets(brokers[after[group]], group) == {"t": 8}


@case()
def offsets_of_topics_deleted_while_the_coordinator_was_down_are_removed(context):
    """Kafka keeps them, and a consumer of the new topic then skips records."""
    other, owner = Cluster(context, ["moldau"] * 2).start().brokers.values()
    create_on(other, OFFSETS, [2])
    for topic in ("kept", "recreated", "deleted", "without-id", "kept-without-id"):
        create_on(other, topic, [1])
        store(owner, "g", topic, 70, retention=3_600_000 if topic.endswith("without-id") else -1)
    owner.stop()
    for topic in ("recreated", "deleted", "without-id"):
        delete(other, topic)
    create_on(other, "recreated", [1])
    assert offsets(owner.start(), "g") == {"kept": 70, "kept-without-id": 70}

    store(owner, "g", "recreated", 1)
    owner.stop()
    assert offsets(owner.start(), "g") == {"kept": 70, "kept-without-id": 70, "recreated": 1}


@case()
def offsets_of_a_deleted_topic_are_removed_below_min_isr(context):
    owner, follower = Cluster(context, ["moldau"] * 2).start().brokers.values()
    create_on(owner, OFFSETS, [1, 2])
    changed = call(owner.port, "IncrementalAlterConfigs", 1, alter(TOPIC, OFFSETS, (SET, "min.insync.replicas", "2")))
    assert changed["responses"][0]["error_code"] == 0, changed
    for topic in ("kept", "deleted"):
        create_on(owner, topic, [1])
        store(owner, "g", topic, 70)
    follower.stop()
    wait_until(lambda: described(owner, OFFSETS)["partitions"][0]["isr_nodes"] == [1], 60, "an ISR of one")
    delete(owner, "deleted")
    assert offsets(owner, "g") == {"kept": 70}


@case()
def the_log_names_the_key_that_keeps_groups_from_working(context):
    node = context.new_broker({"offsets.topic.replication.factor": "3"}, kind="moldau").start()
    assert call(node.port, "FindCoordinator", 3, {"key": "g"})["error_code"] == COORDINATOR_NOT_AVAILABLE
    node.process.wait_for_line(f"topic {OFFSETS} was not created automatically: INVALID_REPLICATION_FACTOR", 30)
    assert "set offsets.topic.replication.factor to" in node.process.output()
