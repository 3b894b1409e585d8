"""The state of one disk, one broker or one store does not decide which records exist."""
import json
import shutil

import pytest

from compat.tiered.support import (EARLIEST, LATEST, LATEST_TIERED, PATIENCE_S, TIERED, bucket, check_records, listed, objects, tiered_cluster,
                                   wait_until_remote, write)
from harness import rdkafka
from harness.bodies_admin import BROKER
from harness.cluster import format_storage
from harness.commands import moldau
from harness.raw_producer import RawProducer
from harness.topics import alter_configs, create, move_leaders
from harness.waiting import wait_until

KEPT_LOCALLY = TIERED | {"local.retention.bytes": "-2"}


def upload_30_of_35(cluster, replicas, configs):
    create(cluster, "t", replicas, configs=configs)
    leader = cluster.brokers[1]
    write(leader, "t", 0, 35)
    wait_until(lambda: listed(leader, "t", LATEST_TIERED) == 29, PATIENCE_S, "the uploads")
    return leader


def note_with_end(context, end):
    def found():
        return [path for path in bucket(context).glob("moldau.leaders/*/0/*.json") if json.loads(path.read_text())["uploaded_end_offset"] == end]
    return wait_until(found, PATIENCE_S, "the leader note")[0]


def replace_cluster(cluster):
    cluster.brokers[1].kill9()
    shutil.rmtree(cluster.brokers[1].data)
    cluster.start()


def restore(node):
    return moldau(node, "topic", "restore", "t", "--yes", "--config", node.folder / "server.properties", "--format", "json", check=False)


@pytest.mark.parametrize("suffix", [".log", ".indexes", ".rsm-manifest"])
def test_lost_objects_are_uploaded_again_before_the_local_copy_goes(context, suffix):
    node = upload_30_of_35(tiered_cluster(context).start(), [1], TIERED | {"local.retention.bytes": "3000"})
    wait_until_remote(node, "t", 10)
    _, second, third = objects(context, "t", suffix)
    second.unlink()
    third.write_bytes(third.read_bytes()[:20])
    alter_configs(node.port, "t", TIERED)
    wait_until_remote(node, "t", 30)
    assert len(objects(context, "t", suffix)) == 4
    check_records(node, "t", 0, 35)


def test_a_failover_after_the_end_of_tiering_keeps_the_log_start(context):
    cluster = tiered_cluster(context, 2, controller="moldau").start()
    one, two = upload_30_of_35(cluster, [1, 2], KEPT_LOCALLY), cluster.brokers[2]
    alter_configs(two.port, "2", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_until_remote(two, "t", 20)
    alter_configs(two.port, "2", {"moldau.disk.reserve.bytes": None}, BROKER)
    alter_configs(one.port, "t", {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
    assert "Followers may still need" in moldau(one, "config", "alter", "topic", "t", "--set", "cleanup.policy=compact", check=False).stderr
    with_store = two.properties
    for two.properties in with_store | {"remote.log.storage.system.enable": "false"}, with_store:
        two.stop()
        two.start()
        cluster.in_sync("t", 2)
    move_leaders(cluster, "t", 2)
    check_records(two, "t", 0, 35)
    alter_configs(two.port, "t", {"retention.bytes": "1"})
    wait_until(lambda: not objects(context, "t"), PATIENCE_S, "retention")


def test_a_new_disk_continues_after_the_last_upload(context):
    cluster = tiered_cluster(context, 2, controller="moldau").start()
    node = upload_30_of_35(cluster, [1], TIERED)
    cluster.in_sync("__remote_log_metadata", 2)
    node.stop()
    shutil.rmtree(node.data)
    format_storage(node)
    moldau(node.start(), "elect", "unclean", "t")
    assert (listed(node, "t", EARLIEST), listed(node, "t", LATEST)) == (0, 30)
    write(node, "t", 30, 45)
    wait_until_remote(node, "t", 40)
    check_records(node, "t", 0, 45)


def test_a_lagging_replica_continues_after_the_last_upload_and_aborts_what_is_open(context):
    cluster = tiered_cluster(context, 2, controller="moldau", properties={"transaction.state.log.num.partitions": "1"}).start()
    one, two = cluster.brokers[1], cluster.brokers[2]
    create(cluster, "__transaction_state", [1], configs={"cleanup.policy": "compact", "min.insync.replicas": "1"})
    create(cluster, "t", [1, 2], configs=TIERED | {"min.insync.replicas": "1", "retention.ms": "-1"})
    producer = RawProducer(one, "p", "t")
    producer.send(b"aborted")
    cluster.in_sync("__remote_log_metadata", 2)
    two.stop()
    write(one, "t", 1, 35)
    producer.end(commit=False)
    wait_until_remote(one, "t", 25)
    end = listed(one, "t", LATEST_TIERED) + 1
    one.stop()
    shutil.rmtree(one.data / "t-0")
    one.start()
    check_records(two.start(), "t", 1, end)
    wait_until(lambda: listed(two, "t", LATEST) == end + 1, PATIENCE_S, "the marker")
    found, _ = rdkafka.read_to_end(cluster, "t", 0, "read_committed")
    assert sorted(found) == list(range(1, end))


def test_an_idle_partition_is_uploaded_after_segment_ms(context):
    cluster = tiered_cluster(context).start()
    create(cluster, "t", 1, configs=KEPT_LOCALLY | {"segment.ms": "300"})
    write(cluster.brokers[1], "t", 0, 3)
    wait_until(lambda: listed(cluster.brokers[1], "t", LATEST_TIERED) == 2, PATIENCE_S, "the upload")


def test_a_restore_names_the_absent_end(context):
    cluster = tiered_cluster(context).start()
    node = upload_30_of_35(cluster, [1], TIERED)
    note_with_end(context, 30)
    replace_cluster(cluster)
    for first in (20, 10, 0):
        objects(context, "t", ".rsm-manifest")[-1].unlink()
        refused = restore(node)
        assert refused.returncode == 1 and json.loads(refused.stdout)["gaps"] == [{"partition": 0, "first_offset": first, "last_offset": 29}]


def test_the_note_of_a_second_cluster_is_reported_and_stops_a_restore(context):
    cluster = tiered_cluster(context).start()
    node = upload_30_of_35(cluster, [1], TIERED)
    own = note_with_end(context, 30)
    note, foreign = json.loads(own.read_text()), own.with_stem(f"{1000:010}")
    note["leader_epochs"].append({"epoch": 1000, "start_offset": 30})
    write(node, "t", 35, 55)
    note_with_end(context, 50)
    node.stop()
    foreign.write_text(json.dumps(note | {"leader_epoch": 1000}))
    node.start()
    wait_until(lambda: foreign.name in moldau(node, "tier", "describe", check=False).stdout, PATIENCE_S, "the report")
    replace_cluster(cluster)
    refused = restore(node)
    assert refused.returncode == 1 and "discards the offsets 30 to 49" in refused.stdout
    foreign.unlink()
    assert restore(node).returncode == 0
    check_records(node, "t", 0, 50)
