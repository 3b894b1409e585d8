"""Brokers that send heartbeats but cannot work (docs/operate/recover.md#degraded-brokers)."""
import contextlib

import pytest
from compat.copies.nodes import TWO_IN_SYNC, new_cluster
from compat.copies.records import expect_kept, write, write_many
from harness import batches, bodies
from harness.bodies_admin import BROKER
from harness.client import Closed, Connection
from harness.commands import moldau, moldau_json
from harness.stalled_disk import StalledDisk
from harness.topics import alter_configs, create
from harness.waiting import wait_until

# No follower leaves the ISR for its lag.
PROPERTIES = {"replica.lag.time.max.ms": "600000", "moldau.lanes": "2"}
SYNCED = TWO_IN_SYNC | {"flush.messages": "1"}


@contextlib.contextmanager
def unanswered_write(leader):
    with Connection(leader.port) as connection:
        connection.send("Produce", 9, bodies.produce("t", batches.batch([b"held"])))
        yield connection


def wait_for_isr(cluster, isr):
    wait_until(lambda: sorted(cluster.partitions("t", cluster.brokers[2])[0]["isr_nodes"]) == isr, 30, f"the ISR {isr}")


def degraded(cluster):
    return [each["broker"] for each in moldau_json(cluster.brokers[2], "controller status")["degraded_brokers"]]


def test_a_leader_whose_writes_hang_is_replaced_and_comes_back(context):
    cluster = new_cluster(context, 3, PROPERTIES)
    hung, other = cluster.brokers[1], cluster.brokers[2]
    disk = StalledDisk(hung, hung.data / "t-0")
    create(cluster.start(), "t", [1, 2, 3], configs=TWO_IN_SYNC)
    records = write_many(hung, "t")
    with disk.stalled(), unanswered_write(hung) as held:
        wait_for_isr(cluster, [2, 3])
        with pytest.raises(Closed):
            held.receive()
        records.append(write(other, "t", b"later"))
        assert degraded(cluster) == [1]
        wait_until(lambda: "node 1: a disk has not responded for" in moldau_json(other, "cluster health", code=1)["reasons"][0]["message"],
                   30, "the cause as the first reason")
        assert moldau(other, "broker", "safe-to-stop", "2", check=False).returncode == 1
    wait_for_isr(cluster, [1, 2, 3])
    expect_kept(cluster, "t", records, intact=[1, 2, 3])


def test_a_follower_with_a_full_disk_holds_up_no_write(context):
    cluster = new_cluster(context, 3, PROPERTIES).start()
    create(cluster, "t", [2, 3, 1], configs=TWO_IN_SYNC)
    records = write_many(cluster.brokers[2], "t")
    alter_configs(cluster.brokers[1].port, "1", {"moldau.disk.reserve.bytes": str(1 << 60)}, BROKER)
    wait_for_isr(cluster, [2, 3])
    records += write_many(cluster.brokers[2], "t")
    alter_configs(cluster.brokers[1].port, "1", {"moldau.disk.reserve.bytes": None}, BROKER)
    wait_for_isr(cluster, [1, 2, 3])
    expect_kept(cluster, "t", records, intact=[1, 2, 3])


@pytest.mark.full
def test_a_follower_whose_syncs_hang_holds_up_neither_writes_nor_a_stop(context):
    cluster = new_cluster(context, 4, PROPERTIES)
    disk = StalledDisk(cluster.brokers[1], cluster.brokers[1].data)
    create(cluster.start(), "t", [4, 1, 2, 3], configs=SYNCED)
    with disk.stalled(syncs_only=True):
        write(cluster.brokers[4], "t", b"first")
        wait_for_isr(cluster, [2, 3, 4])
        cluster.brokers[4].stop()
        wait_for_isr(cluster, [2, 3])
        write(cluster.brokers[2], "t", b"second")


@pytest.mark.full
def test_nothing_moves_if_all_disks_hang(context):
    cluster = new_cluster(context, 3, PROPERTIES)
    cluster.controller.properties["broker.session.timeout.ms"] = "6000"  # a verdict outlasts the memory of a stall
    disks = [StalledDisk(node, node.data) for node in cluster.brokers.values()]
    create(cluster.start(), "t", [1, 2, 3])
    with contextlib.ExitStack() as stack:
        for disk in disks:
            stack.enter_context(disk.stalled(syncs_only=True))
        alter_configs(cluster.controller.port, "t", {"retention.ms": "-1"})
        wait_until(lambda: cluster.controller.log.read_text().count("is degraded: ") == 3, 30, "three verdicts")
    wait_until(lambda: not degraded(cluster), 30, "the recovery")
    assert "is degraded (" not in cluster.controller.log.read_text()
    assert cluster.partitions("t")[0]["leader_epoch"] == 0
