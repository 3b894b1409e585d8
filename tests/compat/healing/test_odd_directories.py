"""A recovery of the metadata beside copied or damaged partition directories."""
import shutil

import pytest
from compat.copies.records import write
from harness.commands import moldau, receive
from harness.processes import run
from harness.topics import create_unreplicated


@pytest.fixture
def node(context):
    """Stopped. Its backup has only the topic `older`."""
    broker = context.new_broker().start()
    create_unreplicated(broker, "older")
    moldau(broker, "metadata", "backup", broker.folder / "backup")
    create_unreplicated(broker, "newer")
    for topic in ("older", "newer"):
        write(broker, topic, b"a")
    broker.stop()
    return broker


def restore(node):
    return run([node.program, "metadata", "restore", node.folder / "backup", "--config", node.write_properties()])


def expect_whole_after_restore(node):
    assert restore(node).returncode == 0
    topics = node.start().call("Metadata", 12, {"topics": None})["topics"]
    assert {topic["name"]: len(topic["partitions"]) for topic in topics} == {"older": 1, "newer": 1}
    assert receive(node, "older") == receive(node, "newer") == ["0 a"]


def test_a_dated_copy_becomes_neither_a_partition_nor_a_topic(node):
    for name in ("older-0", "__cluster_metadata-0", "newer-0"):
        shutil.copytree(node.data / name, node.data / f"{name}.bak-15")
    assert "the same topic id" in restore(node).stderr
    shutil.rmtree(node.data / "newer-0.bak-15")
    expect_whole_after_restore(node)


def test_the_manifest_supplies_a_wrong_or_missing_topic_id(node):
    (node.data / "newer-0" / "partition.metadata").replace(node.data / "older-0" / "partition.metadata")
    expect_whole_after_restore(node)
