"""A queue drops no good job, and its costs grow with the job (docs/operate/queues.md)."""
import pytest
from compat.share.queues import Queue
from harness import share_groups
from harness.commands import moldau
from harness.share_consumer import CLOSE, RECORD_LIMIT, partitions_of
from harness.share_state import state_request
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


def test_a_fetch_of_one_job_gets_only_that_of_a_large_batch(context):
    queue = Queue(context)
    jobs = [b"%0200d" % number for number in range(400)]
    queue.add(*jobs)
    member = queue.member()
    for job in jobs[:3]:
        [partition] = partitions_of(member.receive(max_records=1, **RECORD_LIMIT))
        assert job in partition["records"] and len(partition["records"]) < 300
    assert moldau(queue.leader, "consume", "jobs", "--share-group", "workers", "-n", "2").stdout.encode().split() == jobs[3:5]


@pytest.mark.full
def test_a_queue_without_its_state_shows_in_health_and_has_lag(context):
    queue = Queue(context)
    queue.add(b"a", b"b")
    queue.leader.call("DeleteShareGroupState", 0, state_request("workers", queue.topic_id))
    member = queue.member()
    wait_until(lambda: member.fetch() and "its state is missing" in moldau(queue.leader, "cluster", "health", check=False).stdout, 30, "the reason")
    assert share_groups.offsets(queue.leader, "workers") == {("jobs", 0): (0, 2)}
