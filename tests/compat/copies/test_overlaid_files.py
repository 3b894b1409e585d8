"""A copy over an existing directory mixes files of two ages."""
import shutil

from compat.copies.nodes import filled_topic, new_cluster
from compat.copies.records import PATIENCE_S, expect_served, stored, write
from harness.topics import alter_configs, move_leaders
from harness.waiting import wait_until


def test_a_backup_over_a_replica_leaves_no_hole(context):
    cluster = new_cluster(context, 3).start()
    leader, harmed, backup = cluster.brokers[1], cluster.brokers[3], context.folder / "backup"
    acknowledged = filled_topic(cluster, "orders", [1, 2, 3])
    alter_configs(leader.port, "orders", {"segment.bytes": str(1 << 20)})
    harmed.stop()
    shutil.copytree(harmed.data / "orders-0", backup)
    harmed.start()
    cluster.in_sync("orders", 3)
    acknowledged += [write(leader, "orders", bytes(100_000)) for _ in range(12)]
    harmed.stop()
    shutil.copytree(backup, harmed.data / "orders-0", dirs_exist_ok=True)
    harmed.start()
    cluster.in_sync("orders", 3)
    wait_until(lambda: stored(harmed, "orders") == acknowledged, PATIENCE_S, "the repair")
    move_leaders(cluster, "orders", 3)
    expect_served(cluster, "orders", acknowledged)
