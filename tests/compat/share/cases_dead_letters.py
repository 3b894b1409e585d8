"""Dead letters (docs/features/queues.md#dead-letters)."""
import random

from compat.share.queues import Queue
from harness import rdkafka
from harness.admin_port import metrics
from harness.bodies_admin import delete_records
from harness.cases import case
from harness.commands import moldau
from harness.share_consumer import ACCEPT, GROUP_RESOURCE, REJECT, deliveries
from harness.topics import alter_configs, create
from harness.waiting import wait_until

COPIES = {"errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"}
OPT_IN = {"errors.deadletterqueue.group.enable": "true"}


def reject(queue, *values, partition=0, **options):
    queue.add(*values, partition=partition, **options)
    member = queue.member()
    member.partitions = [partition]
    offsets = member.take()
    member.confirm((min(offsets), max(offsets), REJECT))
    return member


def letters(queue, count, partition=0):
    """Values by source offset."""
    return {int(dict(letter.headers())["__dlq.errors.offset"]): letter.value()
            for letter in rdkafka.read(queue.leader, "dlq.jobs", count, partition=partition)}


def health(queue):
    return moldau(queue.leader, "cluster", "health", "--format", "json", check=False).stdout


@case()
def dead_letters_are_split_and_omit_only_oversized_copies(context):
    queue = Queue(context, COPIES, partitions=4)
    create(queue.cluster, "dlq.jobs", [1], 2, OPT_IN | {"max.message.bytes": "2000"})
    values = [random.Random(1).randbytes(1900), *(b"%03d" % n * 100 for n in range(40))]
    reject(queue, *values, partition=3, gzip=True)
    assert letters(queue, len(values), partition=1) == dict(enumerate(values)) | {0: None}
    assert metrics(queue.leader)["moldau_dead_letter_copies_omitted_total"] == 1


@case()
def dead_letters_outlive_their_deleted_records(context):
    context.use_kafka_defaults()
    queue = Queue(context, COPIES)
    reject(queue, b"deleted", b"kept")
    queue.leader.call("DeleteRecords", 2, delete_records("jobs", (0, 1)))
    create(queue.cluster, "dlq.jobs", [1], configs=OPT_IN)
    assert letters(queue, 2) == {0: None, 1: b"kept"}
    queue.wait_for_start_offset(2)


@case()
def removing_the_dead_letter_setting_frees_the_partition(context):
    context.use_kafka_defaults()
    queue = Queue(context, COPIES)
    reject(queue, b"bad")
    wait_until(lambda: metrics(queue.leader)["moldau_dead_letter_failures_total"], 30, "a failed attempt")
    assert queue.start_offset() == 0
    alter_configs(queue.leader.port, "workers", {"errors.deadletterqueue.topic.name": None}, GROUP_RESOURCE)
    queue.wait_for_start_offset(1)


@case(full=True)
def missing_dead_letter_topic_holds_the_record_and_is_reported(context):
    context.use_kafka_defaults()
    queue = Queue(context, {"errors.deadletterqueue.topic.name": "dlq.jobs", "share.partition.max.record.locks": "100"})
    member = reject(queue, b"bad")
    queue.add(*[b"good"] * 99)
    assert len(member.take()) == 99
    member.confirm((1, 99, ACCEPT))
    queue.add(b"beyond the window")
    wait_until(lambda: "dlq.jobs: it does not exist" in health(queue), 30, lambda: health(queue))
    create(queue.cluster, "dlq.jobs", [1])
    wait_until(lambda: "does not accept dead letters" in health(queue), 30, lambda: health(queue))
    assert not deliveries(member.fetch()) and queue.start_offset() == 0
    alter_configs(queue.leader.port, "dlq.jobs", OPT_IN)
    assert member.take() == {100: 1}
    assert letters(queue, 1) == {0: None}
    wait_until(lambda: "stuck_dead_letters" not in health(queue), 30, lambda: health(queue))


@case()
def next_leader_writes_the_dead_letters_of_a_killed_one(context):
    context.use_kafka_defaults()
    queue = Queue(context, COPIES, kinds=["moldau"] * 3)
    reject(queue, b"bad")
    queue.add(b"good")
    queue.kill_leader()
    create(queue.cluster, "dlq.jobs", [3 if queue.leader is queue.cluster.brokers[2] else 2], configs=OPT_IN)
    assert queue.member().take() == {1: 1}
    assert letters(queue, 1) == {0: b"bad"}
    queue.wait_for_start_offset(1)


@case(full=True, within=240)
def dead_letters_reach_a_topic_that_kafka_leads(context):
    queue = Queue(context, COPIES, kinds=["moldau", "kafka"])
    create(queue.cluster, "dlq.jobs", [2], configs=OPT_IN)
    reject(queue, b"bad")
    assert letters(queue, 1) == {0: b"bad"}
    queue.wait_for_start_offset(1)
