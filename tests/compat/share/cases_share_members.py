"""The members and offsets of share groups on real nodes."""
from harness import share_groups as share
from harness.admin_port import metrics
from harness.batches import batch
from harness.bodies_admin import delete_records, grow
from harness.cases import case
from harness.client import Connection
from harness.cluster import Cluster, replacement_for
from harness.share_consumer import ACCEPT, ShareConsumer, configure_group
from harness.share_state import STATE_TOPIC, call_state
from harness.topics import append, create_on, create_unreplicated, delete_on, topic_metadata
from harness.waiting import wait_until

SMALL = share.TIMELESS | {"offsets.topic.num.partitions": "1"}
FIRST = ("jobs", 0)
NAMED = [{"topic_name": "jobs", "partitions": [0]}]


def node_with_jobs(context, properties=None):
    node = context.new_broker(SMALL | (properties or {}), kind="moldau").start()
    create_unreplicated(node, "jobs")
    append(node, "jobs", batch([b"job"] * 5, -1))
    return node, topic_metadata(node, "jobs")["topic_id"]


@case()
def share_offsets_are_reset_reported_and_deleted(context):
    node, topic_id = node_with_jobs(context)
    share.reset(node, "g", "jobs", {0: 1})
    share.join(node, "g", "jobs", 1)
    consumer = ShareConsumer(node, "g", topic_id)
    assert list(consumer.take()) == [1, 2, 3, 4]
    consumer.confirm((3, 3, ACCEPT))
    before = share.describe(node, "g")
    node.kill9()
    assert share.describe(node.start(), "g") == before
    assert share.offsets(node, "g") == {FIRST: (1, 3)}
    series = metrics(node)
    assert (series['moldau_share_lag{group="g",partition="0",topic="jobs"}'], series['moldau_share_members{group="g"}']) == (3, 1)
    assert share.delete_group(node, "g") == 68
    share.heartbeat(node, "g", -1)
    share.reset(node, "g", "jobs", {0: 3})
    assert ShareConsumer(node, "g", topic_id).take() == {3: 1, 4: 1}
    assert share.delete_group(node, "g") == 0
    assert share.describe(node, "g")["error_code"] == 69
    assert share.offsets(node, "g", NAMED) == {FIRST: (-1, -1)}


@case()
def share_groups_follow_their_topics(context):
    node, topic_id = node_with_jobs(context)
    # An earlier group with this id has left its state behind.
    assert call_state(node, "InitializeShareGroupState", "g", topic_id, state_epoch=1000, start_offset=-1)["error_code"] == 0
    assert share.join(node, "g", "jobs", 1) > 1000
    # A position is kept, because the group may only have lost its own records.
    assert call_state(node, "InitializeShareGroupState", "kept", topic_id, state_epoch=1000, start_offset=0)["error_code"] == 0
    share.join(node, "kept", "jobs", 1)
    assert share.offsets(node, "kept")[FIRST][0] == 0
    node.call("CreatePartitions", 3, grow("jobs", 2))
    append(node, "jobs", batch([b"early"], -1), 1)
    share.join(node, "g", "jobs", 2)
    assert share.offsets(node, "g") == {FIRST: (-1, -1), ("jobs", 1): (0, 1)}
    delete_on(node, "jobs")
    share.join(node, "g", "jobs", 0)
    create_unreplicated(node, "jobs")
    append(node, "jobs", batch([b"early"], -1))
    share.join(node, "g", "jobs", 1)
    assert share.offsets(node, "g") == {FIRST: (0, 1)}


@case()
def share_membership_keys_take_effect(context):
    node, _ = node_with_jobs(context, {"group.share.max.size": "1", "group.share.min.session.timeout.ms": "1",
                                       "group.share.min.heartbeat.interval.ms": "1", "group.share.assignors": "com.example.Mine"})
    node.process.wait_for_line("com.example.Mine in group.share.assignors has no effect", 30)
    epoch = share.join(node, "g", "jobs", 1)
    assert share.heartbeat(node, "g", 0, ["jobs"], "second")["error_code"] == 81
    configure_group([node], "g", {"share.heartbeat.interval.ms": "20", "share.session.timeout.ms": "50"})
    assert share.heartbeat(node, "g", epoch)["heartbeat_interval_ms"] == 20
    wait_until(lambda: share.describe(node, "g")["group_state"] == "Empty", 30, "the end of the session")


@case()
def share_state_changes_resume_after_both_coordinators_were_down(context):
    cluster = Cluster(context, ["moldau"] * 2, properties=SMALL).start()
    groups, states = cluster.brokers[1], cluster.brokers[2]
    for topic, broker in (("__consumer_offsets", 1), (STATE_TOPIC, 2), ("jobs", 2)):
        create_on(groups, topic, [broker])
    append(states, "jobs", batch([b"job"] * 5, -1))
    share.reset(groups, "old", "jobs", {0: 2})
    assert share.offsets(groups, "old") == {FIRST: (2, 3)}
    states.call("DeleteRecords", 2, delete_records("jobs", (0, 4)))
    assert metrics(groups)['moldau_share_lag_sum{group="old",topic="jobs"}'] == 1
    states.stop()
    share.join(groups, "new", "jobs", 0)
    with Connection(groups.port) as waiting:
        waiting.send("DeleteGroups", 2, {"groups_names": ["old"]})
        wait_until(lambda: metrics(groups).get('moldau_share_deleting_topics{group="old"}') == 1, 30, "the start of the deletion")
        assert metrics(groups)['moldau_share_initializing_partitions{group="new"}'] == 1
        groups.kill9()
    groups.start()
    states.start()
    wait_until(lambda: share.offsets(groups, "new"), 60, "the initialization, without a heartbeat")
    wait_until(lambda: metrics(groups).get('moldau_share_deleting_topics{group="old"}') == 0, 60, "the deletion, without a request")
    assert metrics(states)["moldau_share_state_partitions"] == 1
    assert share.delete_group(groups, "old") == 0


@case(full=True, within=300)
def share_groups_move_to_kafka_and_back_without_a_rebalance(context):
    node = Cluster(context, ["moldau"], controller=None, properties=SMALL).start().any_alive()
    create_unreplicated(node, "jobs")
    for kind in ("kafka", "moldau"):
        share.reset(node, kind, "jobs", {0: 0})
        for group in (kind, "deleted"):
            share.join(node, group, "jobs", 1, "leaver")
            share.heartbeat(node, group, -1, member="leaver")
        assert share.delete_group(node, "deleted") == 0
        epoch = share.join(node, kind, "jobs", 1)
        before = share.describe(node, kind)
        node.stop()
        node = replacement_for(context, node, kind).start()
        assert share.heartbeat(node, kind, epoch)["member_epoch"] == epoch
        assert share.describe(node, kind) == before
        assert share.offsets(node, kind) == {FIRST: (0, 0)}
        assert share.describe(node, "deleted")["error_code"] == 69
