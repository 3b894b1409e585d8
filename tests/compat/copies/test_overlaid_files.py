"""A copy over an existing directory mixes files of two ages."""
import shutil

from compat.copies.nodes import filled_topic, new_cluster
from compat.copies.records import PATIENCE_S, expect_served, served, stored, write
from harness.topics import alter_configs, create, move_leaders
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


def test_the_journal_of_a_first_pass_does_not_overwrite_a_compacted_segment(context):
    quick = {"moldau.journal.bytes": str(1 << 20), "log.cleaner.backoff.ms": "100", "log.initial.task.delay.ms": "100"}
    cluster = new_cluster(context, 1, quick).start()
    broker = cluster.brokers[1]
    create(cluster, "orders", [1], configs={"flush.messages": "1", "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"})
    journal, log = broker.data / "journal", broker.data / "orders-0"
    wait_until(lambda: write(broker, "orders", b"early", b"0") and journal.exists() and b"early" in journal.read_bytes(), PATIENCE_S, "a commit")
    first_pass = {path: path.read_bytes() for path in [journal, *log.glob("*.journal.cleaned")]}
    acknowledged = [write(broker, "orders", bytes(1000), b"%d" % key) for key in range(20)]
    alter_configs(broker.port, "orders", {"max.compaction.lag.ms": "100"})

    def is_compacted():
        acknowledged.append(write(broker, "orders", b"roll", b"%d" % len(acknowledged)))
        return served(cluster, "orders")[0] == acknowledged[0]
    wait_until(is_compacted, PATIENCE_S, "the compaction")
    broker.stop()
    for path, content in first_pass.items():
        path.write_bytes(content)
    broker.start()
    expect_served(cluster, "orders", acknowledged)
