"""Retention and the topics of the coordinators."""
from harness.commands import moldau
from harness.coordinators import committed
from harness.topics import create_on
from harness.waiting import wait_until

QUICK = {"offsets.topic.num.partitions": "1", "log.retention.ms": "1", "log.retention.check.interval.ms": "50", "log.initial.task.delay.ms": "0"}


def test_group_offsets_survive_the_removal_of_their_cleanup_policy(context):
    node = context.new_broker(QUICK).start()
    create_on(node, "t", [1])
    moldau(node, "group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
    moldau(node, "config", "alter", "topic", "__consumer_offsets", "--delete", "cleanup.policy", "--yes")
    for offset in range(3):
        moldau(node, "produce", "t", input=b"expires\n")
        wait_until(lambda o=offset: not (node.data / "t-0" / f"{o:020}.log").exists(), 30, "a retention check")
    node.stop()
    assert committed(node.start(), "g", "t", 1) == {0: 0}
