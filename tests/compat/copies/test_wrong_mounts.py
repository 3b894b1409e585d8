"""A disk is absent, or is mounted, at the worst moment."""
import contextlib
import json
import os
import re
import signal

import pytest

from compat.copies.two_disks import directories, disk_of, expect_offline, with_two_disks
from compat.copies.nodes import SMALL_FETCHES, TWO_IN_SYNC, end_throttle, filled_topic, mount, new_cluster, throttle, unmount, wait_until_copying
from compat.copies.records import PATIENCE_S, expect_served, served, try_write, write, write_many
from harness.bodies_admin import BROKER
from harness.client import Closed, Connection
from harness.cluster import kill_together, stalled
from harness.commands import moldau
from harness.metadata_log import MetadataLog
from harness.topics import alter_configs, create, create_on
from harness.waiting import wait_until


def only_replica(context, brokers=1, admits_kafka=False):
    cluster = new_cluster(context, brokers)
    cluster.controller.formatted = admits_kafka
    broker = cluster.brokers[1]
    with_two_disks(broker)
    create(cluster.start(), "orders", [1], configs=TWO_IN_SYNC)
    directories(cluster, "orders")
    return cluster, broker, disk_of(broker, "orders"), write_many(broker, "orders")


def move_slowly(broker, disk, record):
    """Returns the future directory on the other disk of broker 1, once it has that record."""
    alter_configs(broker.port, "1", {"replica.alter.log.dirs.io.max.bytes.per.second": "2000"}, BROKER)
    target = next(path for path in broker.folder.glob("disk-?") if path != disk)
    broker.call("AlterReplicaLogDirs", 2, {"dirs": [{"path": str(target), "topics": [{"name": "orders", "partitions": [0]}]}]})

    def future_with_the_record():
        with contextlib.suppress(FileNotFoundError):  # the copy begins by deleting the future log's empty segment
            return next((path.parent for path in target.glob("*-future/*.log") if record.value in path.read_bytes()), None)
    return wait_until(future_with_the_record, PATIENCE_S, "a part")


def image_of(cluster):
    with Connection(cluster.controller.port) as connection:
        log = MetadataLog(connection)
        log.follow()
        return log.image


def active_brokers(cluster):
    return set(filter(image_of(cluster).is_active, cluster.brokers))


def test_the_empty_target_of_a_reassignment_does_not_replace_a_missing_disk(context):
    cluster, broker, disk, acknowledged = only_replica(context, 2)
    broker.stop()
    unmount(disk)
    broker.start()
    moldau(cluster, "reassign", "start", "orders", "--to", "2")
    wait_until(lambda: "broker started without" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "the reports of both")
    expect_offline(cluster, "orders")
    broker.stop()
    mount(disk)
    broker.start()
    expect_served(cluster, "orders", acknowledged)


def test_a_disk_that_is_mounted_under_a_running_node_stays_untouched(context):
    node = context.new_broker()
    node.formatted = False
    create_on(node.start(), "orders", [1])
    write_many(node, "orders")
    node.stop()

    def files():
        return {path: path.read_bytes() for path in node.data.glob("*-0/*")}
    before = files()
    unmount(node.data)
    create_on(node.start(), "orders", [1])
    node.data.rename(node.folder / "hidden")
    node.data.with_suffix(".unmounted").rename(node.data)
    with contextlib.suppress(OSError, Closed):  # it may have exited
        try_write(node, "orders", b"new")
    wait_until(lambda: not node.alive, PATIENCE_S, "the exit")
    assert files() == before


@pytest.mark.parametrize(("absent", "returns"), [("disk", True), ("disk", False), ("log", True)])
def test_a_half_copied_move_waits_for_its_source(context, absent, returns):
    cluster, broker, disk, acknowledged = only_replica(context)
    acknowledged += [write(broker, "orders", bytes(1000)) for _ in range(200)]
    move_slowly(broker, disk, acknowledged[1])
    broker.stop()
    unmount(disk) if absent == "disk" else (disk / "orders-0").rename(context.folder / "away")
    broker.start()
    command = expect_offline(cluster, "orders")
    if returns:
        broker.stop()
        mount(disk) if absent == "disk" else (context.folder / "away").rename(disk / "orders-0")
        broker.start()
        expect_served(cluster, "orders", acknowledged)
    else:
        moldau(cluster, *command)
        assert served(cluster, "orders", write(broker, "orders", b"later").offset)[0] == acknowledged[0]


def half_moved(context, replicas):
    """Returns the cluster, the source disk and the future directory of broker 1, and the records."""
    cluster = new_cluster(context, 2, SMALL_FETCHES)
    mover, leader = cluster.brokers[1], cluster.brokers[replicas[0]]
    with_two_disks(mover)
    create(cluster.start(), "orders", replicas, configs=TWO_IN_SYNC)
    directories(cluster, "orders")
    acknowledged = write_many(leader, "orders") + [write(leader, "orders", bytes(1000)) for _ in range(200)]
    disk = disk_of(mover, "orders")
    return cluster, disk, move_slowly(mover, disk, acknowledged[1]), acknowledged


def kill_during_load(broker, future):
    os.mkfifo(future / "leader-epoch-checkpoint")  # the load hangs there
    broker.launch()
    fifo = future.parent / "orders-0" / "leader-epoch-checkpoint"
    wait_until(fifo.exists, PATIENCE_S, "the renamed directory")
    broker.kill9()
    fifo.unlink()


def test_a_half_copied_move_is_not_eligible_after_a_stop_during_its_load(context):
    cluster, disk, future, acknowledged = half_moved(context, [1, 2])
    mover, complete = cluster.brokers.values()
    complete.stop()
    mover.stop()
    (disk / "orders-0").rename(context.folder / "away")
    kill_during_load(mover, future)
    for root in (disk, future.parent):  # as SIGTERM would have left them
        (root / ".kafka_cleanshutdown").write_text(json.dumps({"version": 0, "brokerEpoch": image_of(cluster).brokers[1]["epoch"]}))
    mover.start()

    def eligible_replicas():
        described = mover.call("DescribeTopicPartitions", 0, {"topics": [{"name": "orders"}]})["topics"][0]["partitions"][0]
        assert described["leader_id"] == -1
        return described["eligible_leader_replicas"]
    wait_until(lambda: eligible_replicas() == [2], PATIENCE_S, "that the half copy is no longer eligible")
    complete.start()
    expect_served(cluster, "orders", acknowledged)


def test_a_half_copied_move_counts_as_a_missing_disk_after_a_kill_during_its_load(context):
    cluster, disk, future, acknowledged = half_moved(context, [2, 1])
    follower, leader = cluster.brokers.values()
    throttle(follower, "orders")
    follower.stop()
    unmount(disk)
    follower.properties["moldau.disk.reserve.bytes"] = str(1 << 60)  # that stops a move, but not its mark
    kill_during_load(follower, future)
    del follower.properties["moldau.disk.reserve.bytes"]
    follower.start()
    leader.stop()
    unmount(leader.data)
    leader.start()
    wait_until(lambda: "broker started without" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "the reports of both")
    end_throttle(follower, "orders")
    leader.stop()
    mount(leader.data)
    leader.start()
    expect_served(cluster, "orders", acknowledged)


def test_an_idle_log_that_is_moved_off_a_retired_disk_leads(context):
    cluster, broker, disk, acknowledged = only_replica(context)
    broker.stop()
    broker.start()
    expect_served(cluster, "orders", acknowledged)
    broker.stop()
    other = next(path for path in broker.folder.glob("disk-?") if path != disk)
    (disk / "orders-0").rename(other / "orders-0")
    broker.properties["log.dirs"] = str(other)
    broker.start()
    expect_served(cluster, "orders", acknowledged)


@pytest.mark.parametrize(("brokers", "returns"), [(2, True), (2, False), (3, True)])
def test_outdated_disks_wait_for_the_logs_under_their_mount_points(context, brokers, returns):
    cluster = new_cluster(context, brokers).start()
    *unmounted, lagging = cluster.brokers.values()
    create(cluster, "orders", list(cluster.brokers), configs={"min.insync.replicas": str(len(unmounted))})
    earlier = write_many(unmounted[0], "orders")
    for broker in unmounted:
        broker.stop()
        unmount(broker.data)
        broker.start()
        cluster.in_sync("orders", brokers)
    lagging.stop()
    later = write_many(cluster.brokers[cluster.in_sync("orders", len(unmounted))[0]["leader_id"]], "orders")
    for broker in unmounted:
        broker.stop()
        broker.data.rename(broker.folder / "hidden")
        broker.data.with_suffix(".unmounted").rename(broker.data)
    for broker in cluster.brokers.values():
        broker.start()
    wait_until(lambda: "broker started without" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "all reports")
    command = expect_offline(cluster, "orders")
    if returns:
        for broker in unmounted:
            broker.stop()
            broker.data.rename(broker.folder / "outdated")
            (broker.folder / "hidden").rename(broker.data)
            broker.start()
    else:
        moldau(cluster, *command)
    cluster.in_sync("orders", brokers)
    expect_served(cluster, "orders", earlier + later if returns else earlier)


@pytest.mark.parametrize("records", [0, 5])
def test_an_outdated_disk_leads_a_reassignment_only_on_request(context, records):
    cluster = new_cluster(context, 2).start()
    broker = cluster.brokers[1]
    create(cluster, "orders", [1], configs=TWO_IN_SYNC)
    earlier = write_many(broker, "orders", records)
    broker.stop()
    unmount(broker.data)
    broker.start()
    moldau(cluster, *expect_offline(cluster, "orders"))
    write_many(broker, "orders")
    broker.stop()
    mount(broker.data)
    broker.start()
    moldau(cluster, "reassign", "start", "orders", "--to", "2")
    wait_until(lambda: "broker started without" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "the reports of both")
    moldau(cluster, *expect_offline(cluster, "orders"))
    expect_served(cluster, "orders", [*earlier, write(cluster.brokers[2], "orders", b"after the loss")])


@pytest.mark.parametrize(("restart", "log_start"), [(None, 0), ("stop", 0), ("kill9", 0), ("kill9", 10)])
def test_a_half_rebuilt_replica_counts_as_a_missing_disk(context, restart, log_start):
    cluster = new_cluster(context, 2, SMALL_FETCHES).start()
    leader, follower = cluster.brokers.values()
    acknowledged = filled_topic(cluster, "orders", [1, 2])[log_start:]
    deleted = {"name": "orders", "partitions": [{"partition_index": 0, "offset": log_start}]}
    leader.call("DeleteRecords", 1, {"topics": [deleted], "timeout_ms": 30_000})
    throttle(follower, "orders")
    for broker in (follower, leader):
        broker.stop()
        unmount(broker.data)
        broker.start()
        wait_until_copying(follower, "orders", acknowledged)
        if restart and broker is follower:
            getattr(follower, restart)()
            follower.start()
    wait_until(lambda: "broker started without" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "the reports of both")
    end_throttle(follower, "orders")
    leader.stop()
    mount(leader.data)
    leader.start()
    expect_served(cluster, "orders", acknowledged)


def test_a_half_rebuilt_member_of_a_quorum_topic_counts_as_a_missing_disk(context):
    cluster = new_cluster(context, 3, SMALL_FETCHES).start()
    leader, follower, lagging = cluster.brokers.values()
    create(cluster, "orders", [1, 2, 3], configs=TWO_IN_SYNC | {"quorum.required.acks": "2"})
    acknowledged = write_many(leader, "orders", 10)
    throttle(follower, "orders")
    lagging.process.signal(signal.SIGSTOP)
    acknowledged += write_many(leader, "orders")
    with stalled(leader):  # it proposes no ISR between the two deaths, so both followers stay members
        kill_together(follower, lagging)
        wait_until(lambda: active_brokers(cluster) == {1}, PATIENCE_S, "both fenced")
    cluster.in_sync("orders", 1)
    unmount(follower.data)
    follower.start()
    wait_until_copying(follower, "orders", acknowledged)
    leader.stop()
    unmount(leader.data)
    for broker in (leader, lagging):
        broker.start()
    wait_until(lambda: "broker started without" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "all reports")
    end_throttle(follower, "orders")
    leader.stop()
    mount(leader.data)
    leader.start()
    expect_served(cluster, "orders", acknowledged)


def test_a_rebuilt_replica_no_longer_counts_as_a_missing_disk(context):
    cluster = new_cluster(context, 2).start()
    leader, follower = cluster.brokers.values()
    acknowledged = filled_topic(cluster, "orders", [1, 2])
    follower.stop()
    unmount(follower.data)
    follower.start()
    cluster.in_sync("orders", 2)
    follower.stop()
    (follower.data / ".kafka_cleanshutdown").unlink()  # so it leaves the ELR
    leader.stop()
    unmount(leader.data)
    for broker in (follower, leader):
        broker.start()
    expect_served(cluster, "orders", acknowledged)


def test_health_says_how_to_unregister_a_retired_kafka_controller(context):
    cluster, broker, disk, _ = only_replica(context, admits_kafka=True)
    assert cluster.controller.call("ControllerRegistration", 0, {"controller_id": 9, "features": []})["error_code"] == 0
    advice = wait_until(lambda: re.search("`moldau (.* --unregister)`", moldau(cluster, "cluster", "health").stderr), PATIENCE_S, "the warning")
    moldau(cluster, *advice[1].split())
    broker.stop()
    unmount(disk)
    broker.start()
    expect_offline(cluster, "orders")


def test_the_last_leader_returns_with_a_recreated_meta_properties(context):
    cluster = new_cluster(context, 3).start()
    leader, crashed, lagging = (cluster.brokers[number] for number in (1, 2, 3))
    acknowledged = filled_topic(cluster, "orders", [1, 2, 3])
    lagging.stop()
    acknowledged += write_many(leader, "orders")
    crashed.kill9()
    crashed.make_crash_unclean()
    cluster.in_sync("orders", 1)
    leader.stop()
    identity = leader.data / "meta.properties"
    identity.write_text(re.sub(r"directory\.id=.*\n", "", identity.read_text()))
    for broker in (leader, crashed, lagging):
        broker.start()
    expect_served(cluster, "orders", acknowledged)


def test_the_advice_for_a_missing_log_names_the_absent_replicas(context):
    cluster = new_cluster(context, 2).start()
    complete, emptied = cluster.brokers.values()
    acknowledged = filled_topic(cluster, "orders", [1, 2])
    emptied.stop()
    complete.stop()
    unmount(emptied.data)
    emptied.start()
    wait_until(lambda: "Wait until broker 1 is ready" in moldau(emptied, "cluster", "health", check=False).stdout, PATIENCE_S, "the advice")
    complete.start()
    cluster.in_sync("orders", 2)
    expect_served(cluster, "orders", acknowledged)
