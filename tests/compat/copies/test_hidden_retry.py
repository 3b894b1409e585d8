"""Damage hides a producer's last batch from a leader that restarts."""
import time

from harness.batches import batch
from harness.bodies import produce
from harness.cluster import Cluster
from harness.topics import append, create
from harness.waiting import wait_until

NOT_ENOUGH_REPLICAS = 19


def test_a_retry_of_a_damaged_batch_waits_for_the_repair(context):
    cluster = Cluster(context, ["moldau"] * 2)
    cluster.controller.properties["unclean.recovery.timeout.ms"] = "1000"
    leader, follower = cluster.start().brokers.values()
    create(cluster, "t", [1, 2], configs={"min.insync.replicas": "1"})
    now_ms = int(time.time() * 1000)
    records = batch([b"once"], now_ms, producer_id=7, producer_epoch=0, base_sequence=0)
    append(leader, "t", records)
    append(leader, "t", batch([b"later"], now_ms))
    follower.stop()
    leader.stop()
    segment = leader.data / "t-0" / f"{0:020}.log"
    segment.write_bytes(segment.read_bytes().replace(b"once", b"oncE"))
    for snapshot in segment.parent.glob("*.snapshot"):
        snapshot.unlink()

    def retry(broker):
        return broker.call("Produce", 9, produce("t", records))["responses"][0]["partition_responses"][0]
    leader.start()
    assert wait_until(lambda: {retry(leader)["error_code"]} & {0, NOT_ENOUGH_REPLICAS}, 30, "a leader") == {NOT_ENOUGH_REPLICAS}
    follower.start()
    accepted = wait_until(lambda: [each for each in map(retry, (leader, follower)) if each["error_code"] == 0], 30, "the repair")
    assert accepted[0]["base_offset"] == 0
