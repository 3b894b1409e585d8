"""A queue does not mistake a log that is paused or damaged for one that was compacted."""
import time

from compat.share.queues import ONE_SHARD
from harness.batches import batch
from harness.commands import lines
from harness.share_consumer import REJECT, ShareConsumer, create_share_group
from harness.topics import append, create_on, topic_metadata


def now():
    return int(time.time() * 1000)


def worker(node):
    return ShareConsumer(node, "workers", topic_metadata(node, "jobs")["topic_id"])


def test_dead_letters_keep_their_copies_in_a_move_between_disks(context):
    node = context.new_broker(ONE_SHARD)
    disks = [node.data.resolve(), (node.folder / "data2").resolve()]
    node.properties["log.dirs"] = ",".join(map(str, disks))
    node.start()
    create_on(node, "jobs", [1])
    create_on(node, "dlq.jobs", [1], configs={"errors.deadletterqueue.group.enable": "true"})
    create_share_group([node], "workers", "jobs", {"errors.deadletterqueue.topic.name": "dlq.jobs",
                                                   "errors.deadletterqueue.copy.record.enable": "true"})
    append(node, "jobs", batch([b"job"] * 2000, now()))
    member = worker(node)
    assert len(member.take()) == 2000
    target = next(disk for disk in disks if not (disk / "jobs-0").exists())
    node.call("AlterReplicaLogDirs", 2, {"dirs": [{"path": str(target), "topics": [{"name": "jobs", "partitions": [0]}]}]})
    for offset in range(2000):
        member.confirm((offset, offset, REJECT))
        if (target / "jobs-0").exists():
            break
    letters = lines(node, "dlq.jobs", "-n", str(offset + 1))
    empty = sum(letter["value"] is None for letter in letters)
    assert empty == 0, f"{empty} of {len(letters)} letters have no value"
