"""A coordinator that does not know yet that it was replaced."""
import pytest

from compat.copies.nodes import new_cluster
from harness import bodies_groups as groups
from harness.client import Connection, call
from harness.cluster import stalled
from harness.raw_producer import RETRIABLE, RawProducer
from harness.topics import OFFSETS, STATE, create
from harness.waiting import wait_until

NOT_COORDINATOR = 16


@pytest.mark.parametrize("new", ["transaction", "epoch", "id"])
def test_a_replaced_coordinator_does_not_fail_a_transaction_that_began_at_its_successor(context, new):
    cluster = new_cluster(context, 3, {"transaction.state.log.num.partitions": "1"}).start()
    former, successor = cluster.brokers[1], cluster.brokers[2]
    create(cluster, STATE, [1, 2, 3])
    create(cluster, "t", [2])
    producer = RawProducer(former, "writer", "t")
    producer.broker = successor
    with Connection(former.port) as connection:
        connection.call("ApiVersions", 0, {})
        with stalled(former):
            cluster.wait_for(STATE, lambda partition: partition["leader_id"] == 2, "a new coordinator", among=[2])
            if new != "transaction":
                producer = RawProducer(successor, "writer" if new == "epoch" else "other", "t")
            producer.send(b"a")
            connection.send("EndTxn", 5, {"transactional_id": producer.name, "committed": True, **producer.ids})
        assert connection.receive()["error_code"] in RETRIABLE
    producer.end(commit=True)


def test_a_replaced_coordinator_does_not_take_a_commit_without_an_epoch_bump_for_a_retry(context):
    cluster = new_cluster(context, 3, {"transaction.state.log.num.partitions": "1"}).start()
    former, successor = cluster.brokers[1], cluster.brokers[2]
    create(cluster, STATE, [1, 2, 3])
    create(cluster, "t", [2])
    producer = RawProducer(former, "writer", "t")
    producer.broker = successor
    commit = {"transactional_id": "writer", "committed": True, **producer.ids}
    producer.send(b"first")
    with Connection(former.port) as connection:
        for _ in range(2):  # the retry succeeds only after the completion
            wait_until(lambda: connection.call("EndTxn", 3, commit)["error_code"] == 0, 30, "the commit")
        with stalled(former):
            cluster.wait_for(STATE, lambda partition: partition["leader_id"] == 2, "a new coordinator", among=[2])
            producer.send(b"second")
            connection.send("EndTxn", 3, commit)
        assert connection.receive()["error_code"] in RETRIABLE


def test_a_group_coordinator_that_is_cut_off_lists_its_groups_but_returns_no_offsets(context):
    cluster = new_cluster(context, 2, {"offsets.topic.num.partitions": "1"}).start()
    former = cluster.brokers[1]
    create(cluster, OFFSETS, [1, 2])

    def error():
        return call(former.port, "OffsetFetch", 8, {"groups": [{"group_id": "group", "topics": None}]})["groups"][0]["error_code"]
    wait_until(lambda: error() == 0, 30, "a loaded coordinator")
    create(cluster, "t", [1])
    former.call("OffsetCommit", 8, groups.commit("group", "t", [(0, 0)]))
    with stalled(cluster.controller), stalled(cluster.brokers[2]):
        wait_until(lambda: error() == NOT_COORDINATOR, 30, "that clients are sent away")
        assert [group["group_id"] for group in former.call("ListGroups", 4, {})["groups"]] == ["group"]  # no other broker would
