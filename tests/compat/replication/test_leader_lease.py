"""What a leader returns from its own state while the controller does not confirm it."""
import contextlib
import signal

from compat.copies.nodes import TWO_IN_SYNC, new_cluster
from harness import bodies, bodies_groups as groups
from harness.batches import batch
from harness.client import Connection
from harness.cluster import stalled
from harness.raw_producer import RETRIABLE
from harness.topics import OFFSETS, append, create
from harness.waiting import wait_until

OFFSET_OUT_OF_RANGE, OFFSET_NOT_AVAILABLE = 1, 78


def started_cluster(context):
    cluster = new_cluster(context, 3, {"offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"}).start()
    for topic in ("t", OFFSETS):
        create(cluster, topic, [1, 2, 3])
    return cluster


def commit(node, offset):
    def error():
        return node.call("OffsetCommit", 8, groups.commit("reader", "t", [(0, offset)]))["topics"][0]["partitions"][0]["error_code"]
    wait_until(lambda: error() == 0, 30, "the commit")


def join_as_static_member(node):
    """Returns the body of its heartbeat."""
    joined = node.call("JoinGroup", 5, groups.join("static", instance="i", metadata=groups.subscription("t")))
    member, generation = joined["member_id"], joined["generation_id"]
    assert node.call("SyncGroup", 3, groups.sync("static", generation, member, [(member, b"t")], "i"))["error_code"] == 0
    return groups.beat("static", generation, member, "i")


def fetch_error(response):
    return response["responses"][0]["partitions"][0]["error_code"]


def test_a_broker_that_was_replaced_in_a_pause_returns_nothing_from_its_former_state(context):
    cluster = started_cluster(context)
    former, successor = cluster.brokers[1], cluster.brokers[2]
    commit(former, 0)
    join_as_static_member(former)
    with contextlib.ExitStack() as stack:
        offsets, member, records, end = connections = [stack.enter_context(Connection(former.port)) for _ in range(4)]
        for connection in connections:
            connection.call("ApiVersions", 0, {})
        stack.enter_context(stalled(former))
        for topic in ("t", OFFSETS):
            cluster.wait_for(topic, lambda partition: partition["leader_id"] == 2, "a new leader", among=[2])
        append(successor, "t", batch([b"a"]))
        commit(successor, 1)
        offsets.send("OffsetFetch", 8, groups.fetch(8, "reader", None))
        member.send("Heartbeat", 4, join_as_static_member(successor))
        records.send("Fetch", 11, bodies.fetch("t", 1))
        end.send("ListOffsets", 7, bodies.list_offsets("t", -1))
        stack.enter_context(stalled(cluster.controller))  # so that it cannot notify the broker
        former.process.signal(signal.SIGCONT)
        errors = [offsets.receive()["groups"][0]["error_code"], member.receive()["error_code"], fetch_error(records.receive())]
        latest = end.receive()["topics"][0]["partitions"][0]
    assert set(errors) <= set(RETRIABLE), errors
    assert latest["error_code"] in {*RETRIABLE, OFFSET_NOT_AVAILABLE}, latest


def test_a_follower_that_was_offline_before_a_pause_may_have_become_the_leader(context):
    cluster = new_cluster(context, 2).start()
    former, successor = cluster.brokers[1], cluster.brokers[2]
    create(cluster, "t", [1, 2], configs=TWO_IN_SYNC)
    successor.stop()
    wait_until(lambda: len(former.call("Metadata", 12, {"topics": []})["brokers"]) == 1, 30, "a fenced follower")
    with contextlib.ExitStack() as stack:
        connection = stack.enter_context(Connection(former.port))
        connection.call("ApiVersions", 0, {})
        stack.enter_context(stalled(former))
        successor.start()
        cluster.wait_for("t", lambda partition: partition["leader_id"] == 2, "a new leader", among=[2])
        connection.send("ListOffsets", 7, bodies.list_offsets("t", -1))
        stack.enter_context(stalled(cluster.controller))
        former.process.signal(signal.SIGCONT)
        latest = connection.receive()["topics"][0]["partitions"][0]
    assert latest["error_code"] in {*RETRIABLE, OFFSET_NOT_AVAILABLE}, latest


def test_one_follower_confirms_a_leader_without_a_controller(context):
    cluster = started_cluster(context)
    leader = cluster.brokers[1]
    create(cluster, "deserted", [1, 3])
    commit(leader, 7)

    def error_beyond_the_end(topic):
        return fetch_error(leader.call("Fetch", 11, bodies.fetch(topic, 1)))

    def error_after_an_idle_time():
        leader.call("Fetch", 11, bodies.fetch("t", 0, wait_ms=3500))
        return error_beyond_the_end("t")
    with stalled(cluster.controller), stalled(cluster.brokers[3]):
        wait_until(lambda: error_beyond_the_end("deserted") in RETRIABLE, 30, "the end of the lease")
        wait_until(lambda: error_after_an_idle_time() == OFFSET_OUT_OF_RANGE, 30, "a confirmed leader")
        group = leader.call("OffsetFetch", 8, groups.fetch(8, "reader", None))["groups"][0]
        assert group["topics"][0]["partitions"][0]["committed_offset"] == 7, group
