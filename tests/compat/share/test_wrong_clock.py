"""A share partition's leader whose clock differs from those of all other nodes."""
import time

import pytest

from harness.batches import batch, read_batches
from harness.cluster import Cluster
from harness.share_consumer import REJECT, ShareConsumer, create_share_group
from harness.shifted_clock import ShiftedClock
from harness.topics import append, create, topic_metadata
from harness.waiting import wait_until

FEW = {"offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}
GROUP = {"errors.deadletterqueue.topic.name": "dlq.jobs", "share.auto.offset.reset": "by_duration:PT1H"}


@pytest.mark.parametrize("days", [-30, 30])
def test_a_queue_starts_and_stamps_its_dead_letters_by_the_other_clocks(context, days):
    cluster = Cluster(context, ["moldau"] * 3, properties=FEW)
    node = cluster.brokers[2]
    clock = ShiftedClock(node, days * 86400)
    create(cluster.start(), "jobs", [2, 1, 3])
    create(cluster, "dlq.jobs", [1, 2, 3], configs={"errors.deadletterqueue.group.enable": "true"})
    create_share_group(list(cluster.brokers.values()), "workers", "jobs", GROUP)
    now_ms = int(time.time() * 1000)
    append(node, "jobs", batch([b"job"], now_ms))
    member = ShareConsumer(node, "workers", topic_metadata(node, "jobs")["topic_id"])
    with clock.shifted():
        wait_until(lambda: "those of all other nodes" in node.log_tail(100000), 30, "a warning about the clock")
        assert list(member.take()) == [0]
        member.confirm((0, 0, REJECT))
        [letter] = read_batches(wait_until(lambda: cluster.brokers[1].log_bytes("dlq.jobs"), 30, "the letter"))
    assert abs(letter["max_time"] - now_ms) < 600_000
