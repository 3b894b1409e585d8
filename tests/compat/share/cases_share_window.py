"""The delivery window on real lanes."""
import time
from concurrent.futures import ThreadPoolExecutor

from harness.admin_port import metrics
from harness.batches import batch
from harness.cases import case
from harness.share_consumer import ACCEPT, CLOSE, RECORD_LIMIT, RELEASE, ShareConsumer, create_share_group, partitions_of
from harness.share_groups import TIMELESS, offsets
from harness.topics import append, create_unreplicated, topic_metadata
from harness.waiting import wait_until


def node_with_group(context, partitions, values=None):
    node = context.new_broker(TIMELESS | {"offsets.topic.num.partitions": "1", "moldau.lanes": "3"}, kind="moldau").start()
    create_unreplicated(node, "jobs", partitions)
    create_share_group([node], "g", "jobs", values)
    return node, topic_metadata(node, "jobs")["topic_id"]


@case()
def share_window_starts_by_duration_and_reports_its_oldest_record(context):
    node, topic_id = node_with_group(context, 1, {"share.auto.offset.reset": "by_duration:PT2H30M"})
    for hours in (3, 2, 1):
        append(node, "jobs", batch([b"job"], int(time.time() - hours * 3600) * 1000))

    def age_in_hours():
        return round(metrics(node)['moldau_share_oldest_unfinished_age_seconds{group="g",topic="jobs",partition="0"}'] / 3600)
    member = ShareConsumer(node, "g", topic_id)
    assert member.take() == {1: 1, 2: 1}
    wait_until(lambda: age_in_hours() == 2, 30, "the age of offset 1")
    member.confirm((1, 1, ACCEPT), share_session_epoch=CLOSE)
    wait_until(lambda: age_in_hours() == 1, 30, "the age of offset 2, without members")


@case()
def share_window_gives_each_delivery_to_one_of_many_members(context):
    partitions, batches, batch_size = range(3), 20, 10
    node, topic_id = node_with_group(context, len(partitions), {"share.partition.max.record.locks": "100"})
    expected = [(index, offset, count) for index in partitions for offset in range(batches * batch_size) for count in (1, 2)]
    delivered = []
    deadline = time.monotonic() + 45

    def verdicts(partition):
        return {"partition_index": partition["partition_index"], "acknowledgement_batches": [
            {"first_offset": each["first_offset"], "last_offset": each["last_offset"],
             "acknowledge_types": [RELEASE if each["delivery_count"] == 1 else ACCEPT]} for each in partition["acquired_records"]]}

    def work(number):
        member = ShareConsumer(node, "g", topic_id, f"m{number}", partitions)
        while len(delivered) < len(expected) and time.monotonic() < deadline:
            for partition in partitions_of(member.fetch(max_records=7, max_wait_ms=300, **(RECORD_LIMIT if number % 2 else {}))):
                records = [(partition["partition_index"], offset, each["delivery_count"])
                           for each in partition["acquired_records"] for offset in range(each["first_offset"], each["last_offset"] + 1)]
                if records:
                    member.confirm(topics=[{"topic_id": topic_id, "partitions": [verdicts(partition)]}])
                    delivered.extend(records)

    with ThreadPoolExecutor(6) as pool:
        workers = [pool.submit(work, number) for number in range(6)]
        records = batch([b"x" * 500] * batch_size, -1)
        for index in list(partitions) * batches:
            append(node, "jobs", records, index)
        for worker in workers:
            worker.result()
    assert sorted(delivered) == expected
    assert offsets(node, "g") == {("jobs", index): (batches * batch_size, 0) for index in partitions}
