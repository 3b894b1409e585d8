"""A single node starts once with an earlier copy of its metadata disk."""
import shutil

from harness.commands import moldau
from harness.topics import create_unreplicated, topic_metadata


def test_a_log_that_was_set_aside_is_not_replaced_by_an_empty_one(context):
    disk, old, right = (context.folder / name for name in ("metadata", "old", "right"))
    node = context.new_broker({"metadata.log.dir": str(disk)}).start()
    node.stop()
    shutil.copytree(disk, old)
    create_unreplicated(node.start(), "jobs")
    moldau(node, "produce", "jobs", input=b"a\n")
    node.stop()
    disk.rename(right)
    old.rename(disk)
    node.start(30).stop()
    disk.rename(old)
    right.rename(disk)
    assert topic_metadata(node.start(30), "jobs")["partitions"][0]["leader_id"] == -1
    assert "rename it back" in node.log_tail(20000)
    node.stop()
    next(node.data.glob("jobs-0.*-stray")).rename(node.data / "jobs-0")
    assert moldau(node.start(30), "consume", "jobs", "--exit").stdout == "a\n"
