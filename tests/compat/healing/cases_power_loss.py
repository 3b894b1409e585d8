"""Synced replicas stay eligible after a power loss (docs/concepts/durability.md). The simulator covers the loss of unsynced bytes."""
import os
import shutil

from compat.healing.power_loss import SYNCED, lose_power, wait_until_listed
from compat.replication.quorum_acks import produce, start, wait_for_slack
from harness import rdkafka
from harness.admin_port import metrics
from harness.cases import Context, case
from harness.cluster import Cluster
from harness.topics import alter_configs, create
from harness.waiting import wait_until

UNCLEAN_ELECTIONS = "kafka_controller_controllerstats_uncleanleaderelections_total"


@case()
def two_of_three_synced_replicas_resume_after_a_power_loss(context):
    cluster = start(context)
    plain, quorum, unsynced = (context.topic(name) for name in ("plain", "quorum", "unsynced"))
    create(cluster, plain, [1, 2, 3], configs={"min.insync.replicas": "2"})
    create(cluster, quorum, [1, 2, 3], configs={"quorum.required.acks": "2", **SYNCED})
    create(cluster, unsynced, [1, 2, 3], configs={"quorum.required.acks": "2"})
    for topic in (quorum, unsynced):
        wait_for_slack(cluster, topic, 1)
    for topic in (plain, quorum):
        assert produce(cluster.brokers[1], topic)["error_code"] == 0
    alter_configs(cluster.brokers[1].port, plain, SYNCED)
    wait_until_listed(cluster, 2)

    lose_power(*cluster.brokers.values())
    for number in (2, 3):
        cluster.brokers[number].start()
    for topic in (plain, quorum):
        state = cluster.wait_for(topic, lambda p: p["leader_id"] > 1 and sorted(p["isr_nodes"]) == [2, 3], "a leader and its follower")
        leader = cluster.brokers[state[0]["leader_id"]]
        assert produce(leader, topic)["base_offset"] == 1
        assert len(rdkafka.read(leader, topic, 2)) == 2
    cluster.wait_for(unsynced, lambda p: p["leader_id"] == -1, "no leader")
    assert metrics(cluster.controller)[UNCLEAN_ELECTIONS] == 0


def synced_pair(context):
    cluster, topic = Cluster(context, ["moldau"] * 2).start(), context.topic()
    create(cluster, topic, [1, 2], configs=SYNCED)
    assert produce(cluster.brokers[1], topic)["error_code"] == 0
    wait_until_listed(cluster, 1)
    return cluster, topic


def expect_unclean_election_after(change, cluster, topic):
    """Broker 1 loses power as the last replica of the ISR, and `change` happens to it."""
    cluster.brokers[2].stop()
    cluster.in_sync(topic, 1)
    lose_power(cluster.brokers[1])
    cluster.brokers[2].start()
    change(cluster.brokers[1])
    cluster.brokers[1].start()
    cluster.in_sync(topic, 2)
    assert metrics(cluster.controller)[UNCLEAN_ELECTIONS] == 1
    assert len(rdkafka.read(cluster, topic, 1)) == 1


@case()
def syncing_that_is_turned_on_after_a_power_loss_proves_nothing(context):
    cluster, topic = synced_pair(context)
    alter_configs(cluster.brokers[1].port, topic, {"flush.messages": None})
    wait_until_listed(cluster, 0)
    expect_unclean_election_after(lambda _: alter_configs(cluster.brokers[2].port, topic, SYNCED), cluster, topic)


@case()
def a_synced_replica_is_unclean_without_its_log(context):
    cluster, topic = synced_pair(context)
    expect_unclean_election_after(lambda broker: shutil.rmtree(broker.data / f"{topic}-0"), cluster, topic)


@case(full=True)
def a_synced_replica_is_unclean_in_a_restored_directory(context):
    def restore(broker):
        shutil.copytree(shutil.copytree(broker.data, broker.folder / "copy"), broker.data, dirs_exist_ok=True)

    expect_unclean_election_after(restore, *synced_pair(context))


@case()
def a_power_loss_does_not_wait_for_a_broker_that_left_the_isr_long_ago(context: Context) -> None:
    """Brokers 1 and 2 return with logs that end below their checkpointed high watermarks. Broker 3 stays down."""
    cluster = Cluster(context, ["moldau"] * 3, formatted=False, properties={"replica.high.watermark.checkpoint.interval.ms": "100"})
    cluster.controller.properties["unclean.recovery.timeout.ms"] = "1000"
    topic = context.topic()
    create(cluster.start(), topic, [1, 2, 3], configs={"min.insync.replicas": "2"})
    first, second, dead = cluster.brokers.values()
    dead.kill9()
    cluster.in_sync(topic, 2)
    for _ in range(10):
        assert produce(first, topic)["error_code"] == 0
    checkpoints = [broker.data / "replication-offset-checkpoint" for broker in (first, second)]
    wait_until(lambda: all(path.exists() and f"{topic} 0 10" in path.read_text() for path in checkpoints), 30, "the checkpoints")

    lose_power(first, second)
    for broker, kept in ((first, 4), (second, 6)):
        segment = broker.data / f"{topic}-0" / f"{0:020}.log"
        os.truncate(segment, segment.stat().st_size // 10 * kept)
        broker.start()
    state = cluster.wait_for(topic, lambda p: sorted(p["isr_nodes"]) == [1, 2], "a leader and its follower")
    assert state[0]["leader_id"] == 2
    assert produce(second, topic)["base_offset"] == 6
