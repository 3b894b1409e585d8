"""What a catalog, a log or a store lacks is unknown. It is not proof that the records never existed."""
import shutil

from compat.tiered.support import (CATALOG, EARLIEST, LATEST, PATIENCE_S, TIERED, bucket, check_records, listed, objects, tiered_cluster,
                                   wait_for_snapshot, wait_until_remote, write)
from compat.tiered.test_bucket_as_replica import note_with_end, replace_cluster, restore, upload_30_of_35
from harness import rdkafka
from harness.cluster import format_storage
from harness.commands import moldau
from harness.raw_producer import RawProducer
from harness.topics import alter_configs, create, create_on
from harness.waiting import wait_until


def wait_for_report(node, text):
    def health():
        return moldau(node, "cluster", "health", check=False).stdout
    wait_until(lambda: text in health(), PATIENCE_S, health)


def test_a_new_disk_waits_for_the_store_and_registers_what_the_catalog_lost(context):
    node = upload_30_of_35(tiered_cluster(context, controller="moldau").start(), [1], TIERED)
    node.stop()
    shutil.rmtree(node.data)
    format_storage(node)
    away = bucket(context).rename(context.folder / "away")
    mount_point = bucket(context)
    moldau(node.start(), "elect", "unclean", "--all")
    wait_for_report(node, "may not be mounted")
    create_on(node, "new", [1], configs=TIERED)
    assert listed(node, "new", LATEST) == 0
    node.stop()
    away.rename(mount_point)
    assert (listed(node.start(), "t", EARLIEST), listed(node, "t", LATEST)) == (0, 30)
    check_records(node, "t", 0, 30)


def test_an_only_replica_that_lost_committed_records_continues_after_the_last_upload(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    node.stop()
    old = shutil.copytree(node.data / "t-0", node.folder / "old")
    write(node.start(), "t", 35, 55)
    wait_until_remote(node, "t", 50)
    node.stop()
    shutil.rmtree(node.data / "t-0")
    old.rename(node.data / "t-0")
    assert listed(node.start(), "t", LATEST) == 50
    check_records(node, "t", 0, 50)


def test_a_lost_replica_continues_after_uploads_that_were_deleted(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    moldau(node, "topic", "trim", "t", "--before", "35", "--yes")
    wait_until(lambda: not objects(context, "t"), PATIENCE_S, "the deletion of the uploads")
    node.stop()
    shutil.rmtree(node.data / "t-0")
    moldau(node.start(), "elect", "unclean", "--all")
    assert (listed(node, "t", EARLIEST), listed(node, "t", LATEST)) == (35, 35)
    write(node, "t", 35, 60)
    wait_until_remote(node, "t", 45)
    node.kill9()
    check_records(node.start(), "t", 35, 60)


def test_a_wrong_store_proves_no_deletion_and_gets_no_upload(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    wait_until_remote(node, "t", 30)
    create_on(node, "later", [1], configs=TIERED)
    wait_for_snapshot(node, "later", 0)
    node.stop()
    for folder in node.data.glob(f"{CATALOG}-*"):
        shutil.rmtree(folder)
    node.properties["rsm.config.key.prefix"] = "wrong/"
    moldau(node.start(), "elect", "unclean", "--all")
    write(node, "t", 35, 45)
    wait_for_report(node, "the store has no object of this partition")
    node.stop()
    assert not (bucket(context) / "wrong").exists()
    del node.properties["rsm.config.key.prefix"]
    check_records(node.start(), "t", 0, 45)


def test_uploads_continue_once_a_lost_store_is_given_up(context):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED)
    wait_until_remote(node, "t", 30)
    node.stop()
    node.properties["rsm.config.key.prefix"] = "new/"
    write(node.start(), "t", 35, 45)
    wait_for_report(node, "add 0:0-29 to the topic's remote.skipped.offsets")
    alter_configs(node.port, "t", {"remote.skipped.offsets": "0:0-29"})
    wait_until_remote(node, "t", 40)


def test_a_transaction_without_its_marker_is_aborted_after_a_repair(context):
    cluster = tiered_cluster(context, 2, controller="moldau").start()
    one, two = cluster.brokers.values()
    create(cluster, "__transaction_state", [1], configs={"cleanup.policy": "compact", "min.insync.replicas": "1"})
    create(cluster, "t", [1, 2], configs=TIERED | {"retention.ms": "-1"})
    producer = RawProducer(one, "p", "t")
    producer.send(b"aborted")
    write(one, "t", 1, 35)
    cluster.in_sync(CATALOG, 2)
    two.stop()
    producer.end(commit=False)
    wait_until_remote(one, "t", 25)
    one.stop()
    shutil.rmtree(one.data / "t-0")
    one.start()
    for snapshot in (two.data / "t-0").glob("*.snapshot"):
        snapshot.unlink()
    segment = sorted((two.data / "t-0").glob("*.log"))[1]
    content = bytearray(segment.read_bytes())
    content[440] ^= 1
    segment.write_bytes(content)
    copy = objects(context, "t", ".log")[1]
    away = copy.rename(context.folder / "away")
    assert listed(two.start(), "t", LATEST) == 35
    away.rename(copy)
    wait_until(lambda: listed(two, "t", LATEST) == 36, PATIENCE_S, "the marker")
    assert sorted(rdkafka.read_to_end(cluster, "t", 0, "read_committed")[0]) == list(range(1, 35))


def test_the_advice_after_a_rollback_brings_the_later_records_back(context):
    cluster = tiered_cluster(context).start()
    node = upload_30_of_35(cluster, [1], TIERED)
    node.stop()
    old = shutil.copytree(node.data, node.folder / "old")
    node.start().stop()
    write(node.start(), "t", 35, 55)
    note_with_end(context, 50)
    node.stop()
    shutil.rmtree(node.data)
    old.rename(node.data)
    wait_for_report(node.start(), "restore the topic into a new one")
    replace_cluster(cluster)
    assert restore(node).returncode == 0
    check_records(node, "t", 0, 50)
