"""Unusual logs and full disks do not stop uploads or local retention."""
import time

from compat.storage.old_formats import message, replace_log
from compat.tiered.support import EARLIEST, PATIENCE_S, TIERED, check_records, listed, tiered_cluster, value, wait_until_remote, write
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


@case(full=True)
def replicas_may_disagree_on_the_start_of_an_epoch(context):
    cluster = tiered_cluster(context, 3, controller="moldau").start()
    one, two, three = cluster.brokers.values()
    create(cluster, "t", [1, 2], configs=TIERED | {"remote.storage.enable": "false", "local.retention.bytes": "5500"})
    write(one, "t", 0, 1)
    head, compacted, tail = stored(range(5), 0), stored(range(5, 10), 1), stored(range(10, 20), 1)
    for node, content in ((two, head), (one, head + compacted)):
        node.stop()
        replace_log(node.data / "t-0", content)
        (node.data / "t-0" / f"{10:020}.log").write_bytes(tail)
    one.start()
    two.start()
    cluster.in_sync("t", 2)
    write(one, "t", 20, 45)
    alter_configs(one.port, "t", {"remote.storage.enable": "true"})
    wait_until_remote(two, "t", 20)  # its limit alone would stop at offset 10, where no follower could restart
    move_leaders(cluster, "t", 2)
    check_records(two, "t", 0, 45)
    reassigned(cluster, "t", [3])
    check_records(three, "t", 0, 45)


@case(full=True)
def a_full_disk_overrides_the_copy_lag(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs=TIERED | {"local.retention.bytes": "-2", "remote.copy.lag.ms": "3600000"})
    write(node, "t", 0, 15)
    alter_configs(node.port, "", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_until_remote(node, "t", 10)
    check_records(node, "t", 0, 15)
