"""Committed offsets when __consumer_offsets grows or cannot be created, and when topics are deleted without a coordinator."""
from harness.bodies_admin import SET, TOPIC, alter, grow, reassign
from harness.bodies_groups import commit, fetch
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.coordinators import coordinator
from harness.topics import OFFSETS, create_on, delete_on, topic_metadata
from harness.waiting import wait_until

GROUPS = [f"group-{n}" for n in range(10)]
COORDINATOR_NOT_AVAILABLE = 15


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
    """Only Kafka's controller lets it grow."""
    brokers = Cluster(context, [context.options.broker] * 2, "kafka", {"offsets.topic.num.partitions": "3"}).start().brokers
    create_on(brokers[1], OFFSETS, [1], [2], [1])
    create_on(brokers[1], "t", [1])
    before = {group: coordinator(brokers[1], group) for group in GROUPS}
    for group in GROUPS:
        store(brokers[before[group]], group, "t", 7)

    assert call(brokers[1].port, "CreatePartitions", 3, grow(OFFSETS, 8, [[2]] * 5))["results"][0]["error_code"] == 0
    for node in brokers.values():
        wait_until(lambda node=node: len(topic_metadata(node, OFFSETS)["partitions"]) == 8, 30, "the new partitions")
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
        delete_on(other, topic)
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
    wait_until(lambda: topic_metadata(owner, OFFSETS)["partitions"][0]["isr_nodes"] == [1], 60, "an ISR of one")
    delete_on(owner, "deleted")
    assert offsets(owner, "g") == {"kept": 70}


@case()
def the_log_names_the_key_that_keeps_groups_from_working(context):
    node = context.new_broker({"offsets.topic.replication.factor": "3"}, kind="moldau").start()
    assert call(node.port, "FindCoordinator", 3, {"key": "g"})["error_code"] == COORDINATOR_NOT_AVAILABLE
    node.process.wait_for_line(f"topic {OFFSETS} was not created automatically: INVALID_REPLICATION_FACTOR", 30)
    assert "set offsets.topic.replication.factor to" in node.process.output()
