"""Static members of classic groups (KIP-345)."""
import pytest
from harness import bodies_groups as groups
from harness.coordinators import committed
from harness.topics import create_on


@pytest.mark.parametrize(("topics", "rebalances"), [(["in"], 0), (["in", "new"], 1)])
def test_a_returning_member_starts_a_rebalance_only_for_a_new_topic(context, topics, rebalances):
    node = context.new_broker({"offsets.topic.num.partitions": "1", "group.initial.rebalance.delay.ms": "0"}).start()
    create_on(node, "in", [1])
    committed(node, "s", "in", 1)  # loads the coordinator
    first = node.call("JoinGroup", 5, groups.join("s", instance="i", metadata=groups.subscription("in")))
    node.call("SyncGroup", 3, groups.sync("s", first["generation_id"], first["member_id"], [(first["member_id"], b"in")], "i"))
    second = node.call("JoinGroup", 5, groups.join("s", instance="i", metadata=groups.subscription(*topics)))
    assert second["generation_id"] == first["generation_id"] + rebalances
