"""docs/operate/mirror.md: the source has records or offsets that are not committed yet."""
from compat.mirror.mirroring import Mirror, now_ms, write
from harness import bodies
from harness.batches import batch
from harness.cluster import Cluster
from harness.commands import receive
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
