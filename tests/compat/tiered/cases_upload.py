"""Leaders upload closed segments, and delete them when retention or a user says so."""
import shutil
import time

from compat.tiered.support import (EARLIEST, LATEST_TIERED, PATIENCE_S, TIERED, bucket, check_records, listed, local_bases, objects,
                                   tiered_cluster, wait_until_remote, write)
from harness.bodies_admin import BROKER, SET, TOPIC, alter, delete_records
from harness.cases import case
from harness.cluster import long_timeouts, stalled
from harness.commands import moldau
from harness.topics import alter_configs, create, try_create
from harness.waiting import wait_until

UNSUPPORTED_VERSION, INVALID_CONFIG = 35, 40
COPY_RATE = "remote.log.manager.copy.max.bytes.per.second"


def node_with_35_records(context, configs=None, properties=None):
    cluster = tiered_cluster(context, properties=properties).start()
    create(cluster, "t", 1, configs=TIERED | (configs or {}))
    write(cluster.brokers[1], "t", 0, 35)
    return cluster.brokers[1]


def remote_bases(context):
    """Three times for each whole segment."""
    return [int(path.name[:20]) for path in objects(context, "t") if path.name[:20].isdigit()]


def wait_for_segments(context, *bases):
    wait_until(lambda: remote_bases(context) == sorted(bases * 3), PATIENCE_S, lambda: f"segments {bases}: {remote_bases(context)}")


def wait_for_line(node, text):
    wait_until(lambda: text in node.log.read_text(), PATIENCE_S, f"the line '{text}'")


@case()
def tiered_records_outlast_a_stop_and_a_crash(context):
    node = node_with_35_records(context)
    for end, halt in ((35, node.stop), (55, node.kill9)):
        wait_until_remote(node, "t", end - 5)
        halt()
        node.start()
        assert listed(node, "t", EARLIEST) == 0
        check_records(node, "t", 0, end)
        write(node, "t", end, end + 20)
    wait_for_segments(context, *range(0, 70, 10))
    node.stop()


@case()
def remote_retention_follows_the_log_start_the_size_and_the_time(context):
    node = node_with_35_records(context)
    wait_until_remote(node, "t", 30)
    assert node.call("DeleteRecords", 2, delete_records("t", (0, 12)))["topics"][0]["partitions"][0]["error_code"] == 0
    wait_for_segments(context, 10, 20)
    check_records(node, "t", 12, 35)
    alter_configs(node.port, "t", {"retention.bytes": str(17 * 170)})
    write(node, "t", 35, 37)  # the active segment exceeds the limit without a roll
    wait_for_segments(context, 20)
    assert listed(node, "t", EARLIEST) == 20
    alter_configs(node.port, "t", {"retention.ms": "1"})
    wait_until(lambda: listed(node, "t", EARLIEST) == 37, PATIENCE_S, "an empty log")
    wait_for_segments(context)


@case()
def tiering_is_turned_on_off_and_on_again(context):
    node = node_with_35_records(context, {"remote.storage.enable": "false"})
    alter_configs(node.port, "t", {"remote.storage.enable": "true"})
    wait_until_remote(node, "t", 30)
    alter_configs(node.port, "t", {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
    wait_for_segments(context)
    assert listed(node, "t", EARLIEST) == 30
    write(node, "t", 35, 45)
    alter_configs(node.port, "t", {"remote.storage.enable": "true"})
    wait_until_remote(node, "t", 40)
    check_records(node, "t", 30, 45)


@case()
def copies_of_local_segments_stay_until_the_log_start_passes_them(context):
    node = node_with_35_records(context, {"local.retention.bytes": "3000"})
    wait_until(lambda: listed(node, "t", LATEST_TIERED) == 29, PATIENCE_S, "all uploads")
    wait_until_remote(node, "t", 10)
    alter_configs(node.port, "t", {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"})
    wait_for_segments(context, 10, 20)
    alter_configs(node.port, "t", {"retention.bytes": "1"})
    wait_for_segments(context)


@case()
def uploads_wait_for_the_copy_switch_and_the_copy_lag(context):
    node = node_with_35_records(context, {"local.retention.bytes": "-2", "remote.log.copy.disable": "true"})
    assert not objects(context, "t")
    alter_configs(node.port, "t", {"remote.log.copy.disable": "false", "remote.copy.lag.ms": "3600000", "remote.copy.lag.bytes": "3000"})
    wait_until(lambda: listed(node, "t", LATEST_TIERED) == 9, PATIENCE_S, "the first segment")
    write(node, "t", 35, 38)
    wait_for_segments(context, 0, 10)
    alter_configs(node.port, "t", {"remote.copy.lag.ms": "500"})
    wait_for_segments(context, 0, 10, 20)


@case()
def the_copy_quota_paces_uploads(context):
    node = node_with_35_records(context, properties={COPY_RATE: "1"})
    wait_until_remote(node, "t", 10)
    assert listed(node, "t", LATEST_TIERED) == 9
    began = time.monotonic()
    alter_configs(node.port, "", {COPY_RATE: "8000"}, BROKER)
    wait_until_remote(node, "t", 30)
    assert time.monotonic() - began > 0.3


@case()
def invalid_tiering_settings_are_refused(context):
    cluster = tiered_cluster(context).start()
    node = cluster.brokers[1]
    create(cluster, "t", 1, configs=TIERED)
    for key, value, reason in (("remote.storage.enable", "false", "remote.log.delete.on.disable"),
                               ("cleanup.policy", "compact,delete", "cleanup.policy=delete"),
                               ("local.retention.ms", "-1", "must not be -1"),
                               ("retention.bytes", "0", "must not be more than retention.bytes"),
                               ("remote.copy.lag.bytes", "2", "must not exceed local.retention.bytes"),
                               ("remote.log.copy.disable", "true", "equal to retention.bytes")):
        result = node.call("IncrementalAlterConfigs", 1, alter(TOPIC, "t", (SET, key, value)))["responses"][0]
        assert result["error_code"] == INVALID_CONFIG and reason in result["error_message"], result
    assert try_create(node, "u", 1, configs=(TIERED | {"cleanup.policy": "compact"}).items())["error_code"] == INVALID_CONFIG


@case()
def a_node_starts_serves_and_stops_without_its_store(context):
    cluster = tiered_cluster(context)
    bucket(context).rmdir()
    node = cluster.start().brokers[1]
    create(cluster, "t", 1, configs=TIERED)
    write(node, "t", 0, 35)
    wait_for_line(node, "cannot upload the segment at offset 0")
    node.stop()
    node.start()
    assert local_bases(node, "t") == [0, 10, 20, 30]
    bucket(context)
    wait_until_remote(node, "t", 30)
    check_records(node, "t", 0, 35)


@case()
def a_damaged_segment_is_uploaded_only_after_its_repair(context):
    cluster = tiered_cluster(context, 2, controller="moldau", overrides=long_timeouts(60000)).start()
    leader = cluster.brokers[1]
    create(cluster, "t", [1, 2], configs=TIERED | {"remote.storage.enable": "false"})
    write(leader, "t", 0, 15)
    path = leader.data / "t-0" / f"{0:020}.log"
    intact = path.read_bytes()
    with path.open("r+b") as file:
        file.seek(500)
        file.write(b"?")
    alter_configs(leader.port, "t", {"remote.storage.enable": "true"})
    wait_until_remote(leader, "t", 10)
    wait_for_segments(context, 0)
    assert objects(context, "t", ".log")[0].read_bytes() == intact


@case()
def lost_segment_metadata_does_not_raise_the_log_start(context):
    node = node_with_35_records(context)
    wait_until_remote(node, "t", 30)
    node.stop()
    for path in node.data.glob("*remote?log?metadata*"):
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    moldau(node.start(), "elect", "unclean", "--all")
    wait_for_line(node, "lacks the offsets 0 to 29")
    assert listed(node, "t", EARLIEST) == 0
    wait_for_segments(context, 0, 10, 20)


@case(full=True)
def remote_segments_stay_until_the_isr_has_the_new_log_start(context):
    cluster = tiered_cluster(context, 2, controller="moldau", overrides=long_timeouts(60000),
                             properties={"rlmm.config.remote.log.metadata.topic.replication.factor": "1"}).start([1])
    leader, follower = cluster.brokers.values()
    create(cluster, "other", 1, configs=TIERED)
    write(leader, "other", 0, 15)
    wait_until_remote(leader, "other", 10)  # so the metadata topic is on the leader alone
    follower.start()
    create(cluster, "t", [1, 2], configs=TIERED)
    write(leader, "t", 0, 25)
    wait_until_remote(leader, "t", 20)
    with stalled(follower):
        alter_configs(leader.port, "t", {"retention.bytes": "2000"})
        wait_until(lambda: listed(leader, "t", EARLIEST) == 10, PATIENCE_S, "a new log start")
        alter_configs(leader.port, "other", {"retention.bytes": "1"})
        wait_until(lambda: not objects(context, "other"), PATIENCE_S, "a later deletion")
        assert remote_bases(context).count(0) == 3
    wait_for_segments(context, 10)


def replace_a_leader_that_uploads(context, configs):
    cluster = tiered_cluster(context, 3, overrides={"replica.lag.time.max.ms": "30000"})
    old = cluster.brokers[1]
    old.properties[COPY_RATE] = "1"  # its second upload never ends
    cluster.start()
    moldau(old, "features", "upgrade", "--feature", "quorum.acks.version=1")
    create(cluster, "t", [1, 2, 3], configs=TIERED | {"min.insync.replicas": "2"} | configs)
    write(old, "t", 0, 35)
    wait_until_remote(old, "t", 10)
    old.kill9()
    new = cluster.brokers[cluster.wait_for("t", lambda p: p["leader_id"] > 1, "a new leader")[0]["leader_id"]]
    write(new, "t", 35, 65)
    wait_until_remote(new, "t", 60)
    old.start()
    cluster.in_sync("t", 3)
    for broker in cluster.brokers.values():
        wait_until_remote(broker, "t", 60)
        check_records(broker, "t", 0, 60)
    wait_for_segments(context, *range(0, 60, 10))
    cluster.stop()


@case(full=True)
def a_new_leader_continues_the_uploads(context):
    replace_a_leader_that_uploads(context, {})


@case(full=True)
def a_new_leader_of_a_quorum_topic_continues_the_uploads(context):
    replace_a_leader_that_uploads(context, {"quorum.required.acks": "2"})
