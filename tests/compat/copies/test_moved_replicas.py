"""A reassignment replaces a durable copy."""
import re

from compat.copies.nodes import filled_topic, new_cluster
from harness.commands import moldau


def test_the_new_copy_is_durable_when_the_move_ends(context):
    cluster = new_cluster(context, 2).start()
    acknowledged = filled_topic(cluster, "orders", [1])
    moldau(cluster, "reassign", "start", "orders", "--to", "2")
    moldau(cluster, "reassign", "wait")
    durable_ends = re.findall(rb"\nend (\d+)", (cluster.brokers[2].data / "orders-0" / "manifest").read_bytes())
    assert max(map(int, durable_ends)) == len(acknowledged)
