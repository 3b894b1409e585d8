"""Power losses, full disks and bad blocks on ext4, XFS and btrfs. The cases need root, and their nodes run as nobody."""
import functools
import itertools
import os
import re
import time

import pytest
from compat.copies.records import expect_served, try_write, write, write_many
from compat.healing.power_loss import SYNCED, listed_topics
from harness import released, share_groups
from harness.batches import batch
from harness.bodies import produce
from harness.broker import MOLDAU
from harness.cluster import Cluster, kill_together
from harness.commands import moldau, moldau_json, receive
from harness.coordinators import coordinator
from harness.loop_disks import FILE_SYSTEMS, LoopDisk
from harness.processes import Process
from harness.raw_producer import RawProducer
from harness.share_consumer import ShareConsumer
from harness.topics import alter_configs, append, create, create_on, delete_on, topic_metadata
from harness.waiting import wait_until

pytestmark = pytest.mark.full
on_each_file_system = pytest.mark.parametrize("kind", FILE_SYSTEMS)

STORAGE_ERROR = 56
PROPERTIES = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1",
              "moldau.journal.bytes": str(4 << 20), "log.cleaner.backoff.ms": "500", "log.cleaner.dedupe.buffer.size": "2000000"}


def node_on(context, kind, **options):
    node = context.new_broker(PROPERTIES)
    context.close_at_end(LoopDisk(node, kind, **options))
    return node.start()


def cluster_on(context, kind):
    replicated = {"transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2"}
    cluster = Cluster(context, ["moldau"] * 3, properties=PROPERTIES | replicated, overrides={"min.insync.replicas": "2"})
    for node in cluster.brokers.values():
        context.close_at_end(LoopDisk(node, kind))
    return cluster.start()


def large_batch(key=None):
    return batch([bytes(500_000)], int(time.time() * 1000), key=key)


def send(node, data, partition=0):
    return node.call("Produce", 9, produce("t", data, partition=partition))["responses"][0]["partition_responses"][0]["error_code"]


def commit(node, offset):
    partitions = [{"partition_index": 0, "committed_offset": offset, "committed_metadata": "m" * 500}]
    body = {"group_id": "g", "generation_id_or_member_epoch": -1, "member_id": "", "topics": [{"name": "t", "partitions": partitions}]}
    return node.call("OffsetCommit", 7, body)["topics"][0]["partitions"][0]["error_code"]


def expect_committed(node, values):
    wait_until(lambda: receive(node, "t", "-X", "isolation.level=read_committed", form="%s\\n") == values, 30, f"the records {values}")


@pytest.mark.parametrize("kind", ["ext4", "xfs"])
def test_a_flipped_bit_shows_although_a_parallel_case_has_copied_the_mount(context, kind):
    disk = context.close_at_end(LoopDisk(context.new_broker(), kind))
    file, content = disk.folder / "file", bytes(10_000) + b"<content>"
    file.write_bytes(content)
    namespace = Process(["unshare", "--mount", "sh", "-c", "echo copied; exec sleep infinity"], context.folder / "namespace.log")
    try:
        namespace.wait_for_line("copied", 30)
        disk.flip_bit_of(b"<content>")
        assert file.read_bytes() == content.replace(b"<", b"=")
        disk.cut_power()  # XFS refuses the copy while the original is mounted
    finally:
        namespace.kill9()


@on_each_file_system
def test_a_partition_that_is_moved_after_a_power_loss_keeps_its_records(context, kind):
    node = node_on(context, kind, directories=2)
    create_on(node, "t", [1], [1], configs=SYNCED)
    wait_until(lambda: write(node, "t", b"x") and write(node, "t", b"x", partition=1)
               and all((each / "journal").exists() for each in node.disk.directories), 30, "both journals")
    last = write_many(node, "t")[-1]
    node.disk.cut_power()
    target, source = sorted((each / "t-0" for each in node.disk.directories), key=os.path.exists)
    source.rename(target)
    assert len(receive(node.start(), "t", "-p", "0")) == last.offset + 1


@pytest.mark.parametrize("kind", ["ext4", "xfs"])
def test_a_stop_that_cannot_flush_exits_with_1(context, kind):
    node = context.new_broker()
    disk = context.close_at_end(LoopDisk(node, kind))
    metadata = context.close_at_end(LoopDisk(context.new_broker(folder="unused"), kind))
    node.properties["metadata.log.dir"] = str(metadata.directories[0])
    create_on(node.start(), "t", [1])
    write(node, "t", b"x")
    disk.fail()
    assert node.process.terminate(30)[0] == 1


@on_each_file_system
@pytest.mark.alone  # a node shares its syncs only while little else waits to be written
def test_many_partitions_survive_a_power_loss_after_their_creation_and_after_a_stop(context, kind):
    node, partitions = node_on(context, kind, megabytes=1000), 600
    os.sync()
    create_on(node, "t", *[[1]] * partitions)
    node.disk.cut_power()
    assert sum("topic_id" in path.read_text() for path in node.data.glob("t-*/partition.metadata")) == partitions
    node.start()
    for partition in range(partitions):
        wait_until(functools.partial(write, node, "t", b"x", partition=partition), 30, "a leader")
    node.stop()
    node.disk.cut_power()
    before = len(node.log.read_text())
    assert len(receive(node.start(), "t")) == partitions
    assert not re.findall(" (WARN|ERROR) .*|counts as unclean", node.log.read_text()[before:])


@pytest.mark.timeout(5400)  # the first run builds the release
@pytest.mark.parametrize("kind, writer", [*((kind, None) for kind in FILE_SYSTEMS), ("ext4", "0.5")])
def test_small_and_large_synced_writes_survive_power_losses_across_rolls(context, kind, writer):
    node, partitions, sizes = context.new_broker(PROPERTIES), 80, itertools.cycle([100, 3000, 20_000, 100, 60_000, 9000, 200_000])
    context.close_at_end(LoopDisk(node, kind, megabytes=1000))
    node.program = released.program() if writer else MOLDAU
    create_on(node.start(), "t", *[[1]] * partitions, configs=SYNCED | {"segment.bytes": str(1 << 20)})
    for _ in range(3):
        for partition in range(partitions):
            wait_until(functools.partial(write, node, "t", b"x", partition=partition), 30, "a leader")
        for size in itertools.islice(sizes, 17):
            body = produce("t", b"")
            records = batch([bytes(size)], int(time.time() * 1000))
            body["topic_data"][0]["partition_data"] = [{"index": index, "records": records} for index in range(partitions)]
            assert not any(each["error_code"] for each in node.call("Produce", 9, body)["responses"][0]["partition_responses"])
        write(node, "t", b"last")
        acknowledged = {path: path.read_bytes() for path in node.data.glob("t-*/*.log") if path.stat().st_size}
        node.disk.cut_power()
        node.program = MOLDAU
        node.start()
        assert [path for path, content in acknowledged.items() if path.read_bytes() != content] == []
    assert len(acknowledged) > partitions and "replaying the journal" in node.log.read_text()


@on_each_file_system
def test_a_transaction_of_a_synced_topic_survives_a_power_loss(context, kind):
    node = node_on(context, kind)
    create_on(node, "t", [1], configs=SYNCED)
    producer = RawProducer(node, "p", "t")
    producer.send(b"open")
    node.disk.cut_power()
    node.start()
    producer.end(commit=True)
    expect_committed(node, ["open"])


def test_followers_sync_the_transactions_of_a_synced_topic(context):
    cluster = cluster_on(context, "ext4")

    def transaction_coordinator():
        found = cluster.any_alive().call("FindCoordinator", 3, {"key": "p", "key_type": 1})
        return found["error_code"] == 0 and cluster.brokers[found["node_id"]].alive and found["node_id"]
    first = wait_until(transaction_coordinator, 30, "a coordinator")
    others = set(cluster.brokers) - {first}
    create(cluster, "t", [first, *others], configs=SYNCED)
    wait_until(lambda: all(listed_topics(node) == 2 for node in cluster.brokers.values()), 30, "two synced topics")
    producer = RawProducer(cluster.brokers[first], "p", "t")
    producer.send(b"open")
    kill_together(*cluster.brokers.values())
    for number in others:
        cluster.brokers[number].disk.cut_power()
        cluster.brokers[number].start()
    producer.broker = cluster.brokers[wait_until(transaction_coordinator, 60, "another coordinator")]
    producer.end(commit=True)
    expect_committed(producer.broker, ["open"])


@on_each_file_system
def test_a_new_share_group_keeps_its_start_over_a_power_loss(context, kind):
    node = node_on(context, kind)
    create_on(node, "t", [1], configs=SYNCED)

    def member():
        coordinator(node, "g")
        share_groups.join(node, "g", "t", 1)
        return ShareConsumer(node, "g", topic_metadata(node, "t")["topic_id"])
    first = member()
    wait_until(lambda: first.fetch() and share_groups.offsets(node, "g")["t", 0][0] == 0, 30, "the group's start")
    write_many(node, "t", 10)
    node.disk.cut_power()
    node.start()
    assert list(member().take()) == list(range(10))


@on_each_file_system
def test_producers_can_fill_the_disk_up_to_its_reserve(context, kind):
    node, data, batches = node_on(context, kind, megabytes=512), large_batch(), 0
    create_on(node, "t", *[[1]] * 8)
    free = node.disk.free_bytes
    while (error := send(node, data, batches % 8)) == 0:
        batches += 1
    assert error == STORAGE_ERROR
    assert batches * len(data) > 0.7 * free
    assert batches * len(data) < 0.9 * free or kind == "btrfs"  # see docs/reference/known-problems.md
    moldau_json(node, "topic trim t --before end")
    append(node, "t", data)
    node.stop()


@on_each_file_system
def test_a_disk_that_root_has_filled_allows_commits_a_start_and_a_deletion(context, kind):
    node, data = node_on(context, kind), large_batch()
    create_on(node, "t", [1])
    for _ in range(120):
        append(node, "t", data)
    coordinator(node, "g")
    wait_until(lambda: commit(node, 0) == 0, 30, "an offset commit")
    wait_until(lambda: (node.data / ".moldau.reserve").stat().st_size > 7 << 20, 40, "a grown reserve file")
    node.disk.fill()
    assert [commit(node, offset) for offset in range(30)] == [0] * 30
    node.kill9()
    delete_on(node.start(30), "t")
    create_on(node, "next", [1])
    wait_until(lambda: try_write(node, "next", b"x"), 60, "a write")


@on_each_file_system
def test_a_disk_full_of_obsolete_records_is_compacted(context, kind):
    node = node_on(context, kind)
    moldau_json(node, f"config alter broker 1 --set moldau.disk.reserve.bytes={8 << 20}")
    create_on(node, "t", [1], configs={"cleanup.policy": "compact", "segment.bytes": str(10 << 20), "min.compaction.lag.ms": "3600000"})
    node.disk.fill(slack=60 << 20)
    for key in range(20):
        append(node, "t", large_batch(b"%d" % key))
    update = large_batch(b"hot")
    while send(node, update) == 0:
        node.disk.write_back()
    alter_configs(node.port, "t", {"min.compaction.lag.ms": "0"})
    wait_until(lambda: node.disk.free_bytes > 20 << 20 and send(node, update) == 0, 90, "a write")
    assert len(set(receive(node, "t", form="%k\\n"))) == 21


@pytest.mark.parametrize("finder", ["scrub", "consumer"])
@on_each_file_system
def test_a_bad_block_on_each_replica_is_repaired(context, kind, finder):
    """btrfs refuses to read such a block, and the others return it."""
    cluster = cluster_on(context, kind)
    create(cluster, "t", [1, 2, 3], configs={"segment.bytes": str(1 << 20)})
    records = [write(cluster.brokers[1], "t", bytes(10_000) + b"<record %d>" % n + bytes(10_000)) for n in range(170)]
    for number, node in cluster.brokers.items():
        node.stop()
        node.disk.flip_bit_of(b"<record %d>" % (number * 50 - 25))
        node.start()
        cluster.in_sync("t", 3)
    if finder == "scrub":
        moldau(cluster.brokers[1], "storage", "scrub")
        assert len({node.log_bytes("t") for node in cluster.brokers.values()}) == 1
    expect_served(cluster, "t", records)
    assert cluster.alive


@on_each_file_system
def test_pages_that_another_program_has_read_are_verified(context, kind):
    cluster = cluster_on(context, kind)
    create(cluster, "t", [1, 2, 3])
    records = [write(cluster.brokers[1], "t", bytes(20_000)) for _ in range(20)]
    with open(cluster.brokers[1].data / f"t-0/{0:020}.log", "r+b") as segment:
        os.pwrite(segment.fileno(), b"x", 50_000)
        os.fsync(segment.fileno())
        os.posix_fadvise(segment.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        segment.read()
    expect_served(cluster, "t", records)


def test_a_disk_without_inodes_counts_as_full(context):
    node = node_on(context, "ext4", megabytes=64)
    create_on(node, "t", [1])
    with pytest.raises(OSError, match="No space"):
        for number in itertools.count():
            (node.disk.folder / str(number)).touch()
    wait_until(lambda: "is full" in moldau(node, "cluster", "health", check=False).stdout, 30, "the alarm")
    for number in range(100):
        (node.disk.folder / str(number)).unlink()
    wait_until(lambda: send(node, large_batch()) == 0, 30, "a write")
