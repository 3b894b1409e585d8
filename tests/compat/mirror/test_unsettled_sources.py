"""docs/deploy/mirror.md: the source has records or offsets that are not committed yet."""
from compat.mirror.mirroring import Mirror, commit, committed, node, now_ms, write
from harness import bodies
from harness.batches import batch
from harness.cluster import Cluster
from harness.commands import receive
from harness.raw_producer import RawProducer
from harness.topics import create_on


def test_promote_waits_for_records_above_the_high_watermark(context):
    source = Cluster(context, ["moldau"] * 2).start()
    leader, follower = source.brokers.values()
    create_on(leader, "t", [1, 2], configs={"min.insync.replicas": "2"})
    write(leader, "t", b"a")
    mirror = Mirror(context, leader).create()
    mirror.until_equal()
    follower.stop()
    source.in_sync("t", 1)
    response = leader.call("Produce", 9, bodies.produce("t", batch([b"acknowledged"], now_ms())) | {"acks": 1})
    assert response["responses"][0]["partition_responses"][0]["error_code"] == 0
    assert "wait for its replicas" in mirror.run("promote", "--max-wait", "4", code=1)
    follower.start()
    mirror.run("promote")
    assert receive(mirror.target, "t") == ["0 a", "1 acknowledged"]


def test_a_pending_commit_does_not_hide_the_committed_offset(context):
    def send_offset(offset):
        producer._request("TxnOffsetCommit", 5, {"transactional_id": "app", "group_id": "g", **producer.ids, "topics": [
            {"name": "t", "partitions": [{"committed_offset": offset}]}]}, lambda response: response["topics"][0]["partitions"][0])
    source = node(context, "source")
    create_on(source, "t", [1])
    write(source, "t", b"a", b"b", b"c")
    commit(source, "g", "t", 1)
    producer = RawProducer(source, "app", "t")
    send_offset(2)
    mirror = Mirror(context, source).create()
    mirror.until(lambda _: committed(mirror.target, "g"))
    assert committed(mirror.target, "g")["t", 0][0] == 1
