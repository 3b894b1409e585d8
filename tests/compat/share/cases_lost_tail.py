"""Share groups on a log that an unclean election has shortened."""
from compat.share.queues import ONE_SHARD
from harness.batches import batch
from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau
from harness.share_consumer import ACCEPT, ShareConsumer, create_share_group
from harness.share_groups import join, offsets, reset
from harness.topics import append, create, create_on, create_unreplicated, topic_metadata
from harness.waiting import wait_until


@case(full=True)
def share_groups_receive_new_records_at_lost_offsets(context):
    cluster = Cluster(context, ["moldau"] * 3, properties=ONE_SHARD).start()
    stable, leader, stale = cluster.brokers.values()
    for name in ("__consumer_offsets", "__share_group_state"):
        create_on(stable, name, [1])
    create(cluster, "jobs", [2, 3], configs={"min.insync.replicas": "1"})
    topic_id = topic_metadata(stable, "jobs")["topic_id"]
    append(leader, "jobs", batch([b"kept"] * 2))
    for group in ("early", "late", "holes", "restart"):
        create_share_group([stable, leader, stale], group, "jobs")
    reset(stable, "reset", "jobs", {0: 2})
    stale.stop()
    append(leader, "jobs", batch([b"lost"] * 2))
    for group, first in {"early": 0, "late": 0, "holes": 1, "reset": 2, "restart": 0}.items():
        member = ShareConsumer(leader, group, topic_id)
        assert 3 in member.take()
        member.confirm((first, 3, ACCEPT))
    leader.stop()
    moldau(stale.start(), "elect", "unclean", "jobs")

    def received(group):
        return sorted(ShareConsumer(stale, group, topic_id).take())
    append(stale, "jobs", batch([b"new"]))
    assert received("early") == [2]
    append(stale, "jobs", batch([b"new"] * 2))
    assert [received(group) for group in ("late", "holes", "reset")] == [[2, 3, 4], [0, 2, 3, 4], [2, 3, 4]]
    assert offsets(stable, "holes") == {("jobs", 0): (0, 4)}
    stale.stop()
    stale.start()
    assert received("restart") == [2, 3, 4]


@case(full=True)
def share_first_positions_are_doubted_once_after_an_unclean_election(context):
    cluster = Cluster(context, ["moldau"] * 3, "kafka", ONE_SHARD | {"replica.lag.time.max.ms": "4000"}).start()
    stable, leader, stale = cluster.brokers.values()
    for name, replicas in ("__consumer_offsets", [1]), ("jobs", [1]), ("__share_group_state", [2, 3]):
        create(cluster, name, replicas, configs={"min.insync.replicas": "1", "unclean.leader.election.enable": "true"})
    append(stable, "jobs", batch([b"old"]))
    join(stable, "early", "jobs", 1)
    stale.stop()
    leader.stop()
    stale.start()
    assert offsets(stable, "early") == {("jobs", 0): (0, 1)}
    recovered = topic_metadata(stale, "__share_group_state")["topic_id"].bytes + bytes([1, 5, 1, 0])  # a change of only LeaderRecoveryState
    wait_until(lambda: recovered in stale.log_bytes("__cluster_metadata", 0), 30, "the end of the recovery")
    join(stable, "late", "jobs", 1)
    stale.stop()
    stale.start()
    assert offsets(stable, "late") == {("jobs", 0): (-1, -1)}


@case()
def share_offset_reset_in_a_new_leader_epoch_is_not_a_loss(context):
    node = context.new_broker(ONE_SHARD, kind="moldau").start()
    create_unreplicated(node, "jobs")
    node.stop()
    append(node.start(), "jobs", batch([b"job"] * 3))
    topic = topic_metadata(node, "jobs")
    assert topic["partitions"][0]["leader_epoch"] > 0
    reset(node, "g", "jobs", {0: 2})
    assert ShareConsumer(node, "g", topic["topic_id"]).take() == {2: 1}
