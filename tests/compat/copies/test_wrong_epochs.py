"""An only replica has intact batches whose leader epochs do not fit its log."""
import shutil

import pytest
from compat.copies.records import expect_served, write_many
from harness.batches import read_batches
from harness.cluster import Cluster
from harness.topics import create, create_on, reassigned

EPOCH_FIELD = 12


def raise_epoch(node, index):
    segment = min((node.data / "t-0").glob("*.log"))
    content = bytearray(segment.read_bytes())
    content[sum(len(batch["whole"]) for batch in read_batches(bytes(content))[:index]) + EPOCH_FIELD] ^= 1
    segment.write_bytes(content)


@pytest.mark.parametrize(("end", "index"), [("stop", 0), ("stop", 2), ("kill9", 2), ("kill9", 4)])
def test_a_flipped_epoch_is_written_again(context, end, index):
    cluster = Cluster(context, ("moldau",), controller=None).start()
    node = cluster.brokers[1]
    create_on(node, "t", [1])
    records, intact = write_many(node, "t", 5), node.log_bytes("t")
    getattr(node, end)()
    raise_epoch(node, index)
    node.start()
    expect_served(cluster, "t", records)
    assert node.log_bytes("t") == intact


def test_a_move_that_meets_a_flipped_epoch_ends(context):
    cluster = Cluster(context, ["moldau"] * 2, "moldau", {"log.scrub.enable": "false"}).start()
    node = cluster.brokers[1]
    create(cluster, "t", [1], configs={"internal.segment.bytes": "1000"})
    records = write_many(node, "t", 40)
    node.stop()
    raise_epoch(node, 2)
    node.start()
    reassigned(cluster, "t", [2])
    expect_served(cluster, "t", records)


@pytest.mark.parametrize(("earlier", "later", "own"), [(2, 1, 3), (2, 3, 1), (0, 1, 1), (0, 3, 1)])
def test_segments_of_a_topic_with_a_higher_epoch_hide_no_record(context, earlier, later, own):
    cluster = Cluster(context, ("moldau",), controller=None).start()
    node = cluster.brokers[1]
    create_on(node, "old", [1])
    records = write_many(node, "old", earlier)
    for _ in range(4):
        node.stop()
        node.start()
    records += write_many(node, "old", later)
    create_on(node, "new", [1])
    node.stop()
    for segment in (node.data / "old-0").glob("*.log"):
        shutil.copy(segment, node.data / "new-0")
    records += write_many(node.start(), "new", own)
    expect_served(cluster, "new", records)
    node.kill9()
    node.start()
    expect_served(cluster, "new", records)
