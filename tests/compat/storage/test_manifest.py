"""What a log's manifest knows better than Kafka's files."""
import time

import pytest
from compat.copies.nodes import filled_topic, new_cluster
from compat.copies.records import PATIENCE_S, expect_kept, expect_served, stored, write, write_many
from compat.tiered.support import EARLIEST, LATEST, listed, local_bases
from harness import released
from harness.batches import batch
from harness.commands import moldau, receive
from harness.topics import create, create_on, move_leaders
from harness.waiting import wait_until

FIRST_SEGMENT = f"t-0/{0:020}.log"


def trim(node, offset):
    topics = [{"name": "t", "partitions": [{"partition_index": 0, "offset": offset}]}]
    response = node.call("DeleteRecords", 2, {"timeout_ms": 30000, "topics": topics})
    assert response["topics"][0]["partitions"][0]["error_code"] == 0, response


def filled_node(context, properties=None):
    node = context.new_broker(properties).start()
    create_on(node, "t", [1])
    write_many(node, "t", 100)
    return node


def test_a_damaged_end_of_the_only_replica_keeps_its_offsets(context):
    node = filled_node(context)
    node.stop()
    segment = node.data / FIRST_SEGMENT
    segment.write_bytes(segment.read_bytes()[:-1000] + bytes(1000))
    assert write(node.start(), "t", b"new").offset == 100
    assert moldau(node, "storage", "damage", check=False).returncode == 1


def test_batches_inside_a_torn_batch_do_not_become_records(context):
    node = filled_node(context)
    node.kill9()
    now = int(time.time() * 1000)
    payload = b"".join(batch([b"foreign"], now, base_offset=5000 + n, leader_epoch=0) for n in range(40))
    with open(node.data / FIRST_SEGMENT, "ab") as segment:
        segment.write(batch([payload], now, base_offset=100, leader_epoch=0)[:-500])
    assert write(node.start(), "t", b"new").offset == 100
    assert b"foreign" not in node.log_bytes("t")


def test_a_wrong_epoch_file_of_the_leader_truncates_no_follower(context):
    cluster = new_cluster(context, 3).start()
    records = filled_topic(cluster, "t", [1, 2, 3])
    for number in (3, 2, 1):
        cluster.brokers[number].stop()
    (cluster.brokers[1].data / "t-0/leader-epoch-checkpoint").write_text("0\n1\n1 0\n")
    for broker in cluster.brokers.values():
        broker.start()
    cluster.in_sync("t", 3)
    expect_kept(cluster, "t", records, intact=[1, 2, 3])
    assert not any("t-0: truncating" in broker.log.read_text() for broker in cluster.brokers.values())


def cluster_with_segments(context, policy="delete"):
    cluster = new_cluster(context, 3, {"log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "0"}).start()
    create(cluster, "t", [1, 2, 3], configs={"internal.segment.bytes": "800", "cleanup.policy": policy, "min.compaction.lag.ms": "3600000"})
    return cluster, [write(cluster.brokers[1], "t", b"value", b"key %d" % n) for n in range(50)]


@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_segments_that_are_lost_with_the_manifest_are_repaired(context, policy):
    cluster, records = cluster_with_segments(context, policy)
    node = cluster.brokers[1]
    node.stop()
    bases = local_bases(node, "t")
    for pattern in ("manifest", f"{bases[0]:020}.*", f"{bases[2]:020}.*"):
        for path in (node.data / "t-0").glob(pattern):
            if path.suffix != ".cleaned":
                path.unlink()
    node.start()
    wait_until(lambda: stored(node, "t") == records, PATIENCE_S, "the repair")
    move_leaders(cluster, "t", to=1)
    expect_kept(cluster, "t", records, intact=[1, 2, 3])


def remove_files(node, *patterns):
    for pattern in patterns:
        for path in (node.data / "t-0").glob(pattern):
            path.unlink()


def test_a_replica_that_lost_its_first_segment_without_a_trace_deletes_no_other_copy(context):
    cluster, records = cluster_with_segments(context)
    node = cluster.brokers[1]
    node.stop()
    remove_files(node, "*manifest*", f"{0:020}.*", "leader-epoch-checkpoint")
    node.start()
    wait_until(lambda: stored(node, "t") == records, PATIENCE_S, "the repair")
    move_leaders(cluster, "t", to=1)
    expect_kept(cluster, "t", records, intact=[1, 2, 3])


def test_first_segments_that_another_program_deleted_on_all_replicas_need_no_skip(context):
    cluster, records = cluster_with_segments(context)
    first = local_bases(cluster.brokers[1], "t")[1]
    for node in cluster.brokers.values():
        node.stop()
        remove_files(node, "*manifest*", f"{0:020}.*")
    for node in cluster.brokers.values():
        node.start()
    cluster.in_sync("t", 3)
    wait_until(lambda: moldau(node, "storage", "damage", check=False).returncode == 0, PATIENCE_S, "the end of the doubt")
    expect_served(cluster, "t", records[first:])


@pytest.mark.parametrize("replicas", [1, 3])
def test_consumers_get_the_rest_if_the_first_segments_were_deleted_by_hand(context, replicas):
    cluster = new_cluster(context, replicas).start()
    create(cluster, "t", list(cluster.brokers), configs={"internal.segment.bytes": "800"})
    records = write_many(cluster.brokers[1], "t")
    bases = local_bases(cluster.brokers[1], "t")
    for node in cluster.brokers.values():
        node.stop()
        remove_files(node, *(f"{base:020}.*" for base in bases[:2]))
    for node in cluster.brokers.values():
        node.start()
    expect_served(cluster, "t", records[bases[2]:])
    assert f"at offsets 0-{bases[1] - 1}, and no replica has" in moldau(node, "cluster", "health", check=False).stdout


@pytest.mark.parametrize("byte", [65, -1])
def test_damage_of_the_other_replicas_does_not_count_as_a_deletion(context, byte):
    cluster, _ = cluster_with_segments(context)
    for node in cluster.brokers.values():
        node.stop()
        content = bytearray((node.data / FIRST_SEGMENT).read_bytes())
        content[byte] ^= 1
        (node.data / FIRST_SEGMENT).write_bytes(content)
    remove_files(cluster.brokers[1], "*manifest*", f"{0:020}.*")
    for node in cluster.brokers.values():
        node.start()
    wait_until(lambda: "no_intact_copy" in moldau(node, "storage", "damage", "--node", "1", check=False).stdout, PATIENCE_S, "the alarm")


def test_deleted_segments_stay_deleted_if_all_that_knew_it_is_lost(context):
    cluster, records = cluster_with_segments(context)
    node = cluster.brokers[1]
    trim(node, 25)
    wait_until(lambda: local_bases(node, "t")[0] > 0, PATIENCE_S, "a deleted segment")
    node.stop()
    for path in (node.data / "t-0/manifest", node.data / "t-0/leader-epoch-checkpoint", *node.data.glob("log-start-offset-checkpoint*")):
        path.unlink()
    node.start()
    cluster.in_sync("t", 3)
    move_leaders(cluster, "t", to=1)
    expect_served(cluster, "t", records[25:])
    moldau(node, "storage", "damage")


def test_trimmed_records_stay_deleted_without_the_checkpoint(context):
    node = filled_node(context)
    trim(node, 40)
    node.kill9()
    for path in node.data.glob("log-start-offset-checkpoint*"):
        path.unlink()
    assert listed(node.start(), "t", EARLIEST) == 40


@pytest.mark.full
@pytest.mark.timeout(5400)  # the first run builds the release
@pytest.mark.parametrize("other", ["released", "kafka"])
def test_a_directory_opens_whole_after_another_program_has_run_on_it(context, other):
    """The other program rolls and deletes segments, so the manifest that it leaves behind is wrong."""
    node = context.new_broker({"log.roll.ms": "1", "log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "0"})
    guest = context.new_broker(node.properties, kind="kafka" if other == "kafka" else "moldau")
    guest.port = node.port
    if other != "kafka":
        guest.program = released.program()
    create_on(node.start(), "t", [1])
    write_many(node, "t", 100)
    for start, stop in ((50, "stop"), (150, "kill9")):
        getattr(node, stop)()
        write_many(guest.start(), "t", 100)
        first = local_bases(guest, "t")[0]
        trim(guest, start)
        wait_until(lambda first=first: local_bases(guest, "t")[0] > first, PATIENCE_S, "a deleted segment")
        getattr(guest, stop)()
        assert listed(node.start(), "t", LATEST) == start + 150
        assert receive(node, "t", form="%o\\n")[-150:] == [str(offset) for offset in range(start, start + 150)]
        assert stop == "kill9" or listed(node, "t", EARLIEST) == start  # Kafka checkpoints it later
        moldau(node, "storage", "damage")
