"""Unusual logs and full disks do not stop uploads or local retention."""
import time

from compat.storage.old_formats import message, replace_log
from compat.tiered.support import EARLIEST, PATIENCE_S, TIERED, check_records, listed, local_bases, tiered_cluster, value, wait_until_remote, write
from harness import bodies
from harness.batches import batch
from harness.bodies_admin import BROKER
from harness.cases import case
from harness.topics import alter_configs, create, move_leaders, reassigned
from harness.waiting import wait_until


def stored(offsets, epoch):
    return b"".join(batch([value(offset)], int(time.time() * 1000), base_offset=offset, leader_epoch=epoch) for offset in offsets)


def tier_existing_log(context, segments, brokers=1):
    """`segments`: the bytes at each base offset, up to offset 20. Returns the leader once they are only remote."""
    cluster = tiered_cluster(context, brokers, controller="moldau" if brokers > 1 else None).start()
    create(cluster, "t", list(cluster.brokers), configs=TIERED | {"remote.storage.enable": "false"})
    write(cluster.brokers[1], "t", 0, 1)
    for node in reversed(cluster.brokers.values()):
        node.stop()
        replace_log(node.data / "t-0", b"")
        for base, content in segments.items():
            (node.data / "t-0" / f"{base:020}.log").write_bytes(content)
    for node in cluster.brokers.values():
        node.start()
    cluster.in_sync("t", brokers)
    leader = cluster.brokers[1]
    write(leader, "t", 20, 45)
    alter_configs(leader.port, "t", {"remote.storage.enable": "true"})
    for node in cluster.brokers.values():
        wait_until_remote(node, "t", 30)
    return leader


@case(full=True)
def old_formats_are_tiered_by_leader_and_follower(context):
    segments = {base: b"".join(message(base // 10, offset, None, value(offset)) for offset in range(base, base + 10)) for base in (0, 10)}
    node = tier_existing_log(context, segments, 2)
    assert listed(node, "t", EARLIEST) == 0
    for base, content in segments.items():
        wait_for_bytes(node, base, content)


def wait_for_bytes(node, offset, content):
    def fetched():
        return node.call("Fetch", 12, bodies.fetch("t", offset, wait_ms=500))["responses"][0]["partitions"][0]["records"]
    assert wait_until(fetched, PATIENCE_S, f"offset {offset}").startswith(content)


@case()
def a_log_with_gaps_and_empty_segments_is_tiered(context):
    segments = {0: b"", 3: stored(range(5, 8), 0), 10: b"", 15: stored(range(17, 20), 0)}
    node = tier_existing_log(context, segments)
    node.kill9()
    node.start()
    assert listed(node, "t", EARLIEST) == 0
    wait_for_bytes(node, 0, segments[3])
    wait_for_bytes(node, 8, segments[15])
    check_records(node, "t", 17, 45)


def tier_disputed_epoch(context, compacted_on):
    """Epoch 1 starts at offset 5, but one broker has none of its records below 10, where a segment ends."""
    cluster = tiered_cluster(context, 3, controller="moldau").start()
    one, two, three = cluster.brokers.values()
    create(cluster, "t", [1, 2], configs=TIERED | {"remote.storage.enable": "false", "local.retention.bytes": "5500"})
    write(one, "t", 0, 1)
    head, compacted, tail = stored(range(5), 0), stored(range(5, 10), 1), stored(range(10, 20), 1)
    for node in (two, one):
        node.stop()
        replace_log(node.data / "t-0", head if node is cluster.brokers[compacted_on] else head + compacted)
        (node.data / "t-0" / f"{10:020}.log").write_bytes(tail)
    one.start()
    two.start()
    cluster.in_sync("t", 2)
    write(one, "t", 20, 45)
    alter_configs(one.port, "t", {"remote.storage.enable": "true"})
    wait_until_remote(two, "t", 20)  # its limit alone would stop at offset 10, where no follower could restart
    move_leaders(cluster, "t", 2)
    for node in (two, three):
        if node is three:
            reassigned(cluster, "t", [3])
        check_records(node, "t", 0, 5)
        wait_for_bytes(node, 5, tail if compacted_on == 1 else compacted)
        check_records(node, "t", 10, 45)


@case(full=True)
def replicas_may_disagree_on_the_start_of_an_epoch(context):
    tier_disputed_epoch(context, compacted_on=2)


@case(full=True)
def a_remote_segment_may_end_inside_the_leaders_compaction_gap(context):
    tier_disputed_epoch(context, compacted_on=1)


@case(full=True)
def a_full_disk_overrides_the_copy_lag(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs=TIERED | {"local.retention.bytes": "-2", "remote.copy.lag.ms": "3600000"})
    write(node, "t", 0, 15)
    alter_configs(node.port, "", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_until_remote(node, "t", 10)
    check_records(node, "t", 0, 15)


@case(full=True)
def a_followers_full_disk_overrides_the_copy_lag(context):
    cluster = tiered_cluster(context, 2, controller="moldau").start()
    one, two = cluster.brokers.values()
    create(cluster, "t", [1, 2], configs=TIERED | {"local.retention.bytes": "-2", "remote.copy.lag.ms": "3600000"})
    write(one, "t", 0, 15)
    wait_until(lambda: 10 in local_bases(two, "t"), PATIENCE_S, "the follower's second segment")
    alter_configs(two.port, "2", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_until_remote(two, "t", 10)


@case()
def a_topic_with_the_longest_name_is_tiered_to_a_directory(context):
    cluster, topic = tiered_cluster(context).start(), "n" * 249
    create(cluster, topic, 1, configs=TIERED)
    write(cluster.brokers[1], topic, 0, 15)
    wait_until_remote(cluster.brokers[1], topic, 10)
    check_records(cluster.brokers[1], topic, 0, 15)
