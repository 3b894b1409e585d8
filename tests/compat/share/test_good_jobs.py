"""A queue drops no good job, and its costs grow with the job (docs/operate/queues.md)."""
import pytest
from compat.share.queues import Queue
from harness.share_consumer import CLOSE, partitions_of
from harness.waiting import wait_until


def test_a_last_attempt_is_alone_in_its_response(context):
    queue = Queue(context, {"share.delivery.count.limit": "2"}, partitions=4)
    for partition in queue.partitions:
        queue.add(b"a", b"b", partition=partition)

    def sizes_of_responses(member):
        sizes = []
        while sum(sizes) < 8:
            ranges = [each for partition in partitions_of(member.receive()) for each in partition["acquired_records"]]
            sizes.append(sum(each["last_offset"] - each["first_offset"] + 1 for each in ranges))
        member.acknowledge(share_session_epoch=CLOSE)
        return sizes
    assert len(sizes_of_responses(queue.member("first"))) <= 4
    assert sizes_of_responses(queue.member("last")) == [1] * 8
