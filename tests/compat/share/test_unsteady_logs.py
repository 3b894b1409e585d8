"""A queue does not mistake a log that is paused or damaged for one that was compacted."""
import ctypes
import mmap
import time

from compat.share.queues import ONE_SHARD
from harness import bodies
from harness.batches import batch
from harness.commands import lines
from harness.share_consumer import ACCEPT, REJECT, ShareConsumer, create_share_group, deliveries, partitions_of
from harness.share_groups import offsets, reset
from harness.topics import append, create_on, topic_metadata
from harness.waiting import wait_until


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
    wait_until((target / "jobs-0").exists, 30, "the move")
    letters = lines(node, "dlq.jobs", "-n", str(offset + 1))
    empty = sum(letter["value"] is None for letter in letters)
    assert empty == 0, f"{empty} of {len(letters)} letters have no value"


def test_a_queue_skips_no_job_for_a_flipped_base_offset(context):
    node = context.new_broker(ONE_SHARD).start()
    create_on(node, "jobs", [1])
    append(node, "jobs", batch([b"done"], now()))
    reset(node, "workers", "jobs", {0: 1})
    with (node.data / "jobs-0" / f"{0:020}.log").open("r+b") as file, mmap.mmap(file.fileno(), 8) as page:
        address = ctypes.addressof(ctypes.c_char.from_buffer(page))
        ctypes.memset(address, 0, 1)  # only the first write to a mapped page changes the file's times
        at = page.size()
        node.call("Fetch", 12, bodies.fetch("jobs"))  # the broker notices that access before the jobs arrive
        for i in range(6):
            append(node, "jobs", batch([b"job%d" % i * 50_000], now()))
        ctypes.memset(address + at + 7, 1 | 4, 1)  # in the same page
    member, response = worker(node), {}

    def responded():
        response.update(member.fetch())
        return deliveries(response) or any(each["error_code"] for each in partitions_of(response))
    wait_until(responded, 30, "records or an error")
    for offset in deliveries(response):
        member.confirm((offset, offset, ACCEPT))
    assert offsets(node, "workers")["jobs", 0][0] == 1 + len(deliveries(response)), deliveries(response)
