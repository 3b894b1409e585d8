"""A process crash keeps a broker's standing, and any doubt does not (docs/runbooks/unclean-stop.md)."""
import os
import shutil

from compat.replication.quorum_acks import produce, quorum_topic, start
from harness import rdkafka
from harness.admin_port import metrics
from harness.cases import case
from harness.cluster import Cluster, kill_together, replacement_for
from harness.commands import answer, moldau
from harness.processes import run
from harness.topics import create, create_on
from harness.waiting import wait_until

RECORDS = 10


def unclean_elections(cluster):
    return metrics(cluster.controller)["kafka_controller_controllerstats_uncleanleaderelections_total"]


def write(broker, topic):
    for _ in range(RECORDS):
        assert produce(broker, topic)["error_code"] == 0


def first_segment(broker, topic):
    return broker.data / f"{topic}-0" / f"{0:020}.log"


@case()
def killing_all_replicas_needs_no_unclean_election(context):
    cluster, topic = start(context), context.topic()
    create(cluster, topic, [1, 2, 3], configs={"min.insync.replicas": "2"})
    for _ in range(2):
        write(cluster.brokers[cluster.in_sync(topic, 3)[0]["leader_id"]], topic)
        kill_together(*cluster.brokers.values())
        for broker in cluster.brokers.values():
            broker.start()
    cluster.in_sync(topic, 3)
    assert len(rdkafka.read(cluster, topic, 2 * RECORDS)) == 2 * RECORDS
    assert unclean_elections(cluster) == 0


@case()
def a_quorum_topic_is_writable_when_k_killed_replicas_are_back(context):
    cluster = start(context)
    topic = quorum_topic(context, cluster)
    write(cluster.brokers[1], topic)
    kill_together(*cluster.brokers.values())
    for number in (2, 3):
        cluster.brokers[number].start()
    state = cluster.wait_for(topic, lambda p: p["leader_id"] > 1 and sorted(p["isr_nodes"]) == [2, 3], "a leader and its follower")
    leader = cluster.brokers[state[0]["leader_id"]]
    write(leader, topic)
    assert len(rdkafka.read(leader, topic, 2 * RECORDS)) == 2 * RECORDS
    assert unclean_elections(cluster) == 0


@case()
def a_stop_that_fails_counts_as_a_crash(context):
    broker, topic = context.new_broker({}).start(), context.topic()
    create_on(broker, topic, [1])
    write(broker, topic)
    obstacle = broker.data / ".kafka_cleanshutdown"
    obstacle.mkdir()
    broker.process.terminate(30)
    assert "the stop is not clean" in broker.process.output()
    obstacle.rmdir()
    broker.start()
    assert len(rdkafka.read(broker, topic, RECORDS)) == RECORDS
    assert "counts as unclean" not in broker.process.output()


def killed_last_leader(context):
    """Broker 2 has every record too, but only broker 1 is known to."""
    cluster, topic = Cluster(context, ["moldau"] * 2).start(), context.topic()
    create(cluster, topic, [1, 2])
    write(cluster.brokers[1], topic)
    cluster.brokers[2].stop()
    cluster.in_sync(topic, 1)
    cluster.brokers[1].kill9()
    return cluster, topic, cluster.brokers[1]


def expect_logs_to_be_compared(cluster, topic, reason=None):
    for broker in cluster.brokers.values():
        broker.start()
    cluster.in_sync(topic, 2)
    assert reason is None or reason in cluster.brokers[1].log.read_text()
    assert unclean_elections(cluster) == 1
    assert len(rdkafka.read(cluster, topic, RECORDS)) == RECORDS


@case()
def a_crash_is_unclean_if_the_directory_was_copied_back_in_place(context):
    cluster, topic, leader = killed_last_leader(context)
    shutil.copytree(shutil.copytree(leader.data, leader.folder / "copy"), leader.data, dirs_exist_ok=True)
    expect_logs_to_be_compared(cluster, topic, "remounted, restored")


@case()
def a_crash_is_unclean_if_a_segment_lost_whole_batches(context):
    cluster, topic, leader = killed_last_leader(context)
    segment = first_segment(leader, topic)
    os.truncate(segment, segment.stat().st_size // 2)
    expect_logs_to_be_compared(cluster, topic, "has only")


@case(full=True)
def a_crash_is_unclean_if_only_recovery_finds_the_loss(context):
    cluster, topic, leader = killed_last_leader(context)
    segment = first_segment(leader, topic)
    content = segment.read_bytes()
    segment.write_bytes(content[:len(content) // 2].ljust(len(content), b"\0"))
    expect_logs_to_be_compared(cluster, topic, "Registering again")


@case(full=True)
def a_crash_is_clean_in_a_new_mount_namespace_and_unclean_after_a_remount(context):
    """Needs root and a loop device."""
    image, volume = context.folder / "ext4.img", context.folder / "volume"
    volume.mkdir(parents=True)
    run(["mkfs.ext4", "-q", image, "1G"], check=True)
    node = context.new_broker({"log.dirs": str(volume / "data")})
    node.wrapper = ("unshare", "--mount")
    for starts, expected in ((2, "the logs are whole"), (1, "the last stop counts as unclean")):
        run(["mount", "-o", "loop", image, volume], check=True)
        try:
            for number in range(starts):
                moldau(node.start(), "topic", "create", f"t-{starts}-{number}")
                write(node, f"t-{starts}-{number}")
                node.kill9()
        finally:
            run(["umount", "--lazy", volume], check=True)
        assert node.log.read_text().count(expected) == 1


@case(full=True)
def a_crash_is_unclean_if_kafka_ran_in_between(context):
    cluster, topic = Cluster(context, ["moldau"] * 2), context.topic()
    leader = cluster.brokers[1]
    create(cluster.start(), topic, [1, 2])
    write(leader, topic)
    leader.kill9()
    cluster.brokers[1] = replacement_for(context, leader, "kafka").start()
    cluster.in_sync(topic, 2)
    cluster.brokers[2].stop()
    cluster.in_sync(topic, 1)
    cluster.brokers[1].kill9()
    cluster.brokers[1] = leader
    expect_logs_to_be_compared(cluster, topic)


@case()
def an_unclean_election_is_previewed_without_the_admin_port(context):
    """Follows docs/runbooks/offline-partition.md. Broker 3 has the best log that is left, and it has lost half."""
    cluster = Cluster(context, ["moldau"] * 3, overrides={"moldau.admin.listener": "none", "replica.high.watermark.checkpoint.interval.ms": "100"})
    first, second, third = cluster.start().brokers.values()
    topic = context.topic()
    create(cluster, topic, [1, 2, 3])
    assert answer(first, "elect", "unclean", topic, "--dry-run") == []
    second.stop()
    write(first, topic)
    checkpoint = third.data / "replication-offset-checkpoint"
    wait_until(lambda: checkpoint.exists() and f"{topic} 0 {RECORDS}" in checkpoint.read_text(), 30, "the checkpoint")
    third.kill9()
    cluster.in_sync(topic, 1)
    first.kill9()
    os.truncate(first_segment(third, topic), len(third.log_bytes(topic)) // 2)
    second.start()
    third.start()
    assert "broker 1 " in answer(second, "controller", "partition", topic, "0")["waits_for"][0]

    def candidates():
        rows = answer(second, "elect", "unclean", "--all", "--dry-run")
        return [(row["broker"], row["result"], row["log_end_offset"], row["lost_committed_offsets"]) for row in rows]
    wait_until(lambda: candidates() == [(1, "unavailable", None, None), (2, "candidate", 0, 0), (3, "would lead", 5, 5)], 30, candidates)
    preview = moldau(second, "elect", "unclean", topic, "--dry-run")
    assert "broker 1 has not reported" in preview.stderr
    assert "unknown" in preview.stdout and "at least 5" in preview.stdout, preview
    assert cluster.partitions(topic)[0]["leader_id"] == -1
    moldau(second, "elect", "unclean", topic)
    cluster.wait_for(topic, lambda p: p["leader_id"] == 3, "the previewed leader")
