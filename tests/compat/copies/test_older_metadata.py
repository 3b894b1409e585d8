"""A single node starts with an earlier copy of its metadata disk."""
import shutil

from harness.commands import moldau
from harness.processes import run
from harness.topics import create_unreplicated, topic_metadata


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
    refused = run([node.program, "start", node.write_properties()], within=30)
    assert refused.returncode != 0 and "moldau quorum recover" in refused.stdout + refused.stderr, refused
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
