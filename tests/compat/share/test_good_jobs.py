"""A queue drops no good job, and its costs grow with the job (docs/features/queues.md)."""
import itertools
import random

import pytest
from compat.share.queues import ONE_SHARD, Queue
from harness import rdkafka, share_groups
from harness.acls import acl, add_users, create_acls, log_in
from harness.batches import batch
from harness.bodies_admin import SET, alter
from harness.commands import moldau, send
from harness.loop_disks import LoopDisk
from harness.share_consumer import ACCEPT, CLOSE, GROUP_RESOURCE, RECORD_LIMIT, RELEASE, ShareConsumer, configure_group, partitions_of
from harness.share_state import call_state, state_request
from harness.topics import append, create_unreplicated, topic_metadata
from harness.waiting import wait_until


def test_a_last_attempt_is_alone_in_its_response(context):
    queue = Queue(context, {"share.delivery.count.limit": "2"}, partitions=4)
    for partition in queue.partitions:
        queue.add(b"a", b"b", partition=partition)

    def sizes_of_responses(members):
        sizes = []
        while sum(sizes) < 8:
            member = next(members)
            ranges = [each for partition in partitions_of(member.receive()) for each in partition["acquired_records"]]
            sizes.append(sum(each["last_offset"] - each["first_offset"] + 1 for each in ranges))
        member.acknowledge(share_session_epoch=CLOSE)
        return sizes
    assert len(sizes_of_responses(itertools.repeat(queue.member("first")))) <= 4
    assert sizes_of_responses(queue.member(f"last{number}") for number in range(8)) == [1] * 8


def test_a_reset_to_the_current_offset_repeats_no_accepted_job(context):
    queue = Queue(context)
    queue.add(b"a", b"b", b"c")
    member = queue.member()
    member.receive()
    member.confirm((0, 0, RELEASE), (1, 2, ACCEPT))
    share_groups.heartbeat(queue.leader, "workers", -1, member="founder")
    moldau(queue.leader, "group", "reset-offsets", "workers", "--all-topics", "--to-current", "--execute")
    assert moldau(queue.leader, "consume", "jobs", "--share-group", "workers", "--exit").stdout.split() == ["a"]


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


def test_a_group_that_has_forgotten_its_state_skips_nothing(context):
    node = context.new_broker(ONE_SHARD).start()
    create_unreplicated(node, "jobs", 2)
    append(node, "jobs", batch([b"job"] * 3))
    topic_id = topic_metadata(node, "jobs")["topic_id"]

    def leave_position(group, epoch):
        for api, fields in ("Initialize", {"start_offset": 0}), ("Write", {"start_offset": 2, "leader_epoch": 0}):
            assert call_state(node, api + "ShareGroupState", group, topic_id, state_epoch=epoch, **fields)["error_code"] == 0
    leave_position("grown", 2)
    share_groups.join(node, "grown", "jobs", 2)
    assert [start for start, _ in share_groups.offsets(node, "grown").values()] == [2, 0]
    for epoch in 1, 2, 3:  # one of them is the epoch of a new group's first reset
        leave_position(f"g{epoch}", epoch)
        share_groups.reset(node, f"g{epoch}", "jobs", {0: 0})
        assert share_groups.offsets(node, f"g{epoch}")["jobs", 0] == (0, 3)


def test_naming_a_dead_letter_topic_needs_the_rights_to_it(context):
    node = add_users(context.new_broker({"errors.deadletterqueue.auto.create.topics.enable": "true"}), ["shop"]).start()
    for topic in "dlq.shop", "dlq.other":
        create_unreplicated(node, topic)
    create_acls([node.port], [acl("shop", "All", "Group", "g"), acl("shop", "Write", "Topic", "dlq.shop", prefixed=True)])

    def is_allowed(key, value):
        with log_in(node.users_port, "shop") as shop:
            response = shop.call("IncrementalAlterConfigs", 1, alter(GROUP_RESOURCE, "g", (SET, "errors.deadletterqueue." + key, value)))
        return {0: True, 29: False}[response["responses"][0]["error_code"]]
    assert [is_allowed("topic.name", name) for name in ("dlq.other", "dlq.shop.new", "dlq.shop")] == [False, False, True]
    configure_group([node], "g", {"errors.deadletterqueue.topic.name": "dlq.other"})
    assert is_allowed("topic.name", "dlq.other") and not is_allowed("copy.record.enable", "true")


@pytest.mark.full
def test_a_power_loss_after_the_first_fetch_skips_no_synced_job(context):
    node = context.new_broker(ONE_SHARD)
    disk = context.close_at_end(LoopDisk(node, "ext4"))
    moldau(node.start(), "topic", "create", "jobs", "--partitions", "1", "--config", "flush.messages=1")
    topic_id = topic_metadata(node, "jobs")["topic_id"]
    share_groups.join(node, "g", "jobs", 1)
    member = ShareConsumer(node, "g", topic_id)
    wait_until(lambda: member.fetch() and share_groups.offsets(node, "g")["jobs", 0][0] == 0, 30, "the first position")
    send(node, "jobs", ["waiting"])
    disk.cut_power()
    share_groups.join(node.start(), "g", "jobs", 1)
    assert ShareConsumer(node, "g", topic_id).take() == {0: 1}


@pytest.mark.full
def test_librdkafka_reads_the_slices_of_a_compressed_batch(context):
    queue, library = Queue(context), rdkafka.library()
    jobs = [random.Random(number).randbytes(100) for number in range(400)]
    producer = rdkafka.producer(queue.leader, compression_type="zstd", linger_ms=1000, enable_idempotence=True)
    for job in jobs:
        producer.produce("jobs", job, headers={"h": job[:2]})
    assert producer.flush(30) == 0
    member, seen = queue.member(), []
    assert len(member.take()) == 400
    member.confirm((0, 399, *[ACCEPT if offset % 50 else RELEASE for offset in range(400)]))
    with library.ShareConsumer({"bootstrap.servers": queue.leader.bootstrap, "group.id": "workers"}) as consumer:
        consumer.subscribe(["jobs"])
        wait_until(lambda: seen.extend((m.offset(), m.value(), m.headers()) for m in consumer.poll(0.2)) or len(seen) >= 8, 60, "eight jobs")
    assert seen == [(offset, jobs[offset], [("h", jobs[offset][:2])]) for offset in range(0, 400, 50)]
