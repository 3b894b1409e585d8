"""An only voter starts with an earlier copy of its metadata disk."""
import re
import shutil

import pytest

from compat.copies.nodes import filled_topic, mount, try_start, unmount
from compat.copies.records import PATIENCE_S, expect_served
from harness.cluster import Cluster
from harness.commands import moldau
from harness.processes import run
from harness.topics import create_unreplicated, topic_metadata
from harness.waiting import wait_until


def stopped_with_older_metadata(context):
    disk, old = context.folder / "metadata", context.folder / "old"
    node = context.new_broker({"metadata.log.dir": str(disk)}).start()
    node.stop()
    shutil.copytree(disk, old)
    create_unreplicated(node.start(), "jobs")
    moldau(node, "produce", "jobs", input=b"a\n")
    node.stop()
    disk.rename(context.folder / "right")
    old.rename(disk)
    return node


def test_the_start_is_refused_and_its_advice_keeps_the_topic(context):
    node = stopped_with_older_metadata(context)
    assert not try_start(node) and "moldau quorum recover" in node.log_tail()
    run([node.program, "quorum", "recover", "--config", node.write_properties()], check=True)
    assert moldau(node.start(30), "consume", "jobs", "--exit").stdout == "a\n"


def test_a_log_that_was_set_aside_is_not_replaced_by_an_empty_one(context):
    node = stopped_with_older_metadata(context)
    (node.data / "node-state").unlink()
    node.start(30).stop()
    shutil.rmtree(context.folder / "metadata")
    (context.folder / "right").rename(context.folder / "metadata")
    assert topic_metadata(node.start(30), "jobs")["partitions"][0]["leader_id"] == -1
    assert "rename it back" in node.log_tail(20000)
    node.stop()
    next(node.data.glob("jobs-0.*-stray")).rename(node.data / "jobs-0")
    assert moldau(node.start(30), "consume", "jobs", "--exit").stdout == "a\n"


def test_a_copy_from_before_the_other_voters_joined_begins_no_second_quorum(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, dynamic=True).start([1])
    first, copy = cluster.brokers[1], context.folder / "copy"
    first.stop()
    shutil.copytree(first.data, copy)
    first.start()
    for number in (2, 3):
        add = ("quorum", "add", str(number), "--listener", f"CONTROLLER://127.0.0.1:{cluster.brokers[number].start().controller_port}")
        wait_until(lambda add=add: moldau(first, *add, check=False).returncode == 0, PATIENCE_S, "a new voter")
    acknowledged = filled_topic(cluster, "orders", [1, 2, 3])
    first.stop()
    moldau(cluster.brokers[2], "topic", "create", "later")
    shutil.rmtree(first.data)
    copy.rename(first.data)
    assert not try_start(first) and "The disk is an earlier copy" in first.log_tail()
    shutil.rmtree(first.data / "__cluster_metadata-0")
    first.start(30)
    cluster.in_sync("orders", 3)
    expect_served(cluster, "orders", acknowledged)


def test_a_backup_from_before_an_earlier_recovery_starts(context):
    disk, backup = context.folder / "metadata", context.folder / "backup"
    node = context.new_broker({"metadata.log.dir": str(disk)}).start()
    create_unreplicated(node, "jobs")
    moldau(node, "produce", "jobs", input=b"a\n")
    moldau(node, "metadata", "backup", backup)
    node.stop()
    for _ in range(2):  # each raises the offsets
        run([node.program, "quorum", "recover", "--config", node.write_properties()], check=True)
        node.start(30).stop()
    shutil.rmtree(disk / "__cluster_metadata-0")
    run([node.program, "metadata", "restore", backup, "--config", node.write_properties()], check=True)
    assert moldau(node.start(30), "consume", "jobs", "--exit").stdout == "a\n"


@pytest.mark.parametrize("returns", [True, False])
def test_positions_outlast_a_restore_that_misses_their_topic(context, returns):
    disk, backup = context.folder / "disk", context.folder / "backup"
    node = context.new_broker({"offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1",
                               "group.initial.rebalance.delay.ms": "0"}).start()

    def consume(topic):
        return [moldau(node, "consume", topic, kind, kind.strip("-"), "--exit").stdout for kind in ("--group", "--share-group")]

    def restore(change):
        node.stop()
        change(disk)
        run([node.program, "metadata", "restore", backup, "--config", node.write_properties()], check=True)
        node.start(30)

    create_unreplicated(node, "other")
    consume("other")
    node.stop()
    node.properties["log.dirs"] += f",{disk}"
    moldau(node.start(), "metadata", "backup", backup)
    create_unreplicated(node, "jobs")
    consume("jobs")
    moldau(node, "produce", "jobs", input=b"done\n")
    assert consume("jobs") == ["done\n"] * 2
    moldau(node, "produce", "jobs", input=b"waiting\n")
    restore(unmount)
    consume("other")  # the coordinators have loaded
    if returns:
        restore(mount)
        assert consume("jobs") == ["waiting\n"] * 2
    else:
        create_unreplicated(node, "jobs")
        moldau(node, "produce", "jobs", input=b"new\n")
        assert consume("jobs")[0] == "new\n"


def test_another_first_log_directory_is_refused(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    acknowledged, node = filled_topic(cluster, "orders", [1, 2, 3]), cluster.brokers[1]
    node.stop()
    node.properties["log.dirs"] = f"{node.folder / 'new'},{node.data}"
    assert not try_start(node) and f"Set metadata.log.dir={node.data}." in node.log_tail()
    node.properties["metadata.log.dir"] = str(node.data)
    node.start(30)
    expect_served(cluster, "orders", acknowledged)


def test_a_mount_point_that_was_formatted_again_is_refused(context):
    node = stopped_with_older_metadata(context)
    unmount(context.folder / "metadata")
    del node.properties["controller.quorum.voters"]
    node.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{node.controller_port}"
    cluster_id = re.search("cluster.id=(.*)", (node.data / "meta.properties").read_text())[1]
    run([node.program, "storage", "format", "--standalone", "--ignore-formatted", "--cluster-id", cluster_id,
         "--config", node.write_properties()], check=True)
    assert not try_start(node) and "Mount the current disk" in node.log_tail()
