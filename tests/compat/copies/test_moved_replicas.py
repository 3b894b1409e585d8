"""A reassignment replaces a durable copy."""
import re

from compat.copies.nodes import SMALL_FETCHES, end_throttle, filled_topic, new_cluster, throttle, wait_until_copying
from compat.copies.records import expect_served, write_many
from harness.admin_port import metrics
from harness.commands import moldau


def test_the_new_copy_is_durable_when_the_move_ends(context):
    cluster = new_cluster(context, 2).start()
    acknowledged = filled_topic(cluster, "orders", [1])
    moldau(cluster, "reassign", "start", "orders", "--to", "2")
    moldau(cluster, "reassign", "wait")
    durable_ends = re.findall(rb"\nend (\d+)", (cluster.brokers[2].data / "orders-0" / "manifest").read_bytes())
    assert max(map(int, durable_ends)) == len(acknowledged)


def test_an_only_replica_is_writable_while_it_moves(context):
    cluster = new_cluster(context, 2, SMALL_FETCHES).start()
    acknowledged = filled_topic(cluster, "orders", [1])
    throttle(cluster.brokers[2], "orders")
    moldau(cluster, "reassign", "start", "orders", "--to", "2")
    wait_until_copying(cluster.brokers[2], "orders", acknowledged)
    acknowledged += write_many(cluster.brokers[1], "orders")
    assert [int(value) for name, value in metrics(cluster.brokers[1]).items() if "underminisrpartitioncount" in name] == [0]
    assert moldau(cluster, "cluster", "health", check=False).returncode == 0
    end_throttle(cluster.brokers[2], "orders")
    moldau(cluster, "reassign", "wait")
    expect_served(cluster, "orders", acknowledged)
