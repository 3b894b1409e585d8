"""A disk is absent, or is mounted, at the worst moment."""
import contextlib

from compat.copies.cases_missing_disks import directories, disk_of, expect_offline, with_two_disks
from compat.copies.nodes import TWO_IN_SYNC, mount, new_cluster, unmount
from compat.copies.records import PATIENCE_S, expect_served, try_write, write_many
from harness.commands import moldau
from harness.topics import create, create_on
from harness.waiting import wait_until


def only_replica(context, brokers=1):
    cluster = new_cluster(context, brokers)
    broker = cluster.brokers[1]
    with_two_disks(broker)
    create(cluster.start(), "orders", [1], configs=TWO_IN_SYNC)
    directories(cluster, "orders")
    return cluster, broker, disk_of(broker, "orders"), write_many(broker, "orders")


def test_the_empty_target_of_a_reassignment_does_not_replace_a_missing_disk(context):
    cluster, broker, disk, acknowledged = only_replica(context, 2)
    broker.stop()
    unmount(disk)
    broker.start()
    moldau(cluster, "reassign", "start", "orders", "--to", "2")
    wait_until(lambda: "missing log directory" in moldau(cluster, "controller", "status").stdout, PATIENCE_S, "the reports of both")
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
    with contextlib.suppress(OSError, EOFError):  # it may have exited
        try_write(node, "orders", b"new")
    wait_until(lambda: not node.alive, PATIENCE_S, "the exit")
    assert files() == before
