"""ListOffsets for the largest timestamp (KIP-734)."""

from harness import bodies
from harness.batches import batch
from harness.commands import moldau


def test_the_largest_timestamp_is_that_of_a_record_that_remains(context) -> None:
    node = context.broker
    moldau(node, "topic", "create", "times", "-c", "retention.ms=-1")
    for times in [90], [80, 10, 60], [20], [50], [30]:
        node.call("Produce", 9, bodies.produce("times", batch([b"x"] * len(times), 1000, times=times)))
    found = []
    for start in range(8):
        moldau(node, "topic", "trim", "times", "--before", str(start))
        found.append(node.call("ListOffsets", 7, bodies.list_offsets("times", -3))["topics"][0]["partitions"][0]["offset"])
    assert found == [0, 1, 3, 3, 5, 5, 6, -1]
