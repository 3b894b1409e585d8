"""The share coordinator's topic on real nodes."""
from harness.admin_port import metrics
from harness.cases import case
from harness.cluster import Cluster, replacement_for
from harness.commands import moldau
from harness.share_state import ACKNOWLEDGED, STATE_TOPIC, call_state, state_batches, state_key
from harness.topics import create, create_unreplicated, topic_metadata
from harness.waiting import wait_until

PRUNING = {"share.coordinator.state.topic.num.partitions": "1", "share.coordinator.state.topic.prune.interval.ms": "50",
           "share.coordinator.cold.partition.snapshot.interval.ms": "50"}
GROUPS = ("first", "second")
BATCHES = state_batches((7, 9, ACKNOWLEDGED, 1))


def store(node, topic_id, start=5):
    for group in GROUPS:
        assert call_state(node, "InitializeShareGroupState", group, topic_id, state_epoch=start, start_offset=0)["error_code"] == 0
        written = call_state(node, "WriteShareGroupState", group, topic_id, state_epoch=start, start_offset=start, state_batches=BATCHES)
        assert written["error_code"] == 0


def check_stored(node, topic_id, start=5):
    for group in GROUPS:
        state = call_state(node, "ReadShareGroupState", group, topic_id)
        assert (state["start_offset"], state["state_batches"]) == (start, BATCHES)


def wait_for_records(node, count):
    def offset(timestamp):
        request = {"replica_id": -2, "topics": [{"name": STATE_TOPIC, "partitions": [{"partition_index": 0, "timestamp": timestamp}]}]}
        return node.call("ListOffsets", 7, request)["topics"][0]["partitions"][0]["offset"]
    wait_until(lambda: offset(-2) > 0 and offset(-1) - offset(-2) == count, 30, lambda: f"{count} records, not {offset(-2)} to {offset(-1)}")


def node_with_state(context, properties):
    node = context.new_broker(properties, kind="moldau").start()
    create_unreplicated(node, "jobs")
    topic_id = topic_metadata(node, "jobs")["topic_id"]
    store(node, topic_id)
    return node, topic_id


@case()
def share_state_outlasts_pruning_and_ends_with_its_topic(context):
    node, topic_id = node_with_state(context, PRUNING | {
        "enable.under.replicated.topic.creation": "true", "share.coordinator.state.topic.replication.factor": "3",
        "share.coordinator.state.topic.compression.codec": "4",
        "log.retention.bytes": "0", "log.retention.check.interval.ms": "10", "log.initial.task.delay.ms": "0"})
    wait_for_records(node, 2)
    node.kill9()
    check_stored(node.start(), topic_id)
    assert metrics(node)["moldau_share_state_partitions"] == 2
    moldau(node, "topic", "delete", "jobs", "--purge")
    wait_for_records(node, 0)
    assert metrics(node)["moldau_share_state_partitions"] == 0


@case()
def pruned_share_state_moves_to_a_follower(context):
    cluster = Cluster(context, ["moldau"] * 2, properties=PRUNING | {"share.coordinator.state.topic.replication.factor": "2"}).start()
    create(cluster, "jobs", 2)
    topic_id = topic_metadata(cluster.any_alive(), "jobs")["topic_id"]
    cluster.any_alive().call("FindCoordinator", 6, {"key_type": 2, "coordinator_keys": [state_key("first", topic_id)]})
    leader = cluster.brokers[cluster.in_sync(STATE_TOPIC, 2)[0]["leader_id"]]
    store(leader, topic_id)
    for broker in cluster.brokers.values():
        wait_for_records(broker, 2)
    leader.kill9()
    check_stored(cluster.any_alive(), topic_id)


@case(full=True, within=300)
def pruned_share_state_moves_to_kafka_and_back(context):
    cluster = Cluster(context, ["moldau"], controller=None, properties=PRUNING).start()
    node = cluster.any_alive()
    create(cluster, "jobs", 1)
    topic_id = topic_metadata(node, "jobs")["topic_id"]
    for start, kind in enumerate(("kafka", "moldau"), 1):
        store(node, topic_id, start)
        wait_for_records(node, 2)
        node.stop()
        node = replacement_for(context, node, kind).start()
        check_stored(node, topic_id, start)
