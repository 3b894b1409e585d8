"""A cluster of Apache Kafka with Aiven's plugin moves to Moldau and back."""
import json

from compat.migration.migrate_check import checks, migrate_check
from compat.tiered.support import PER_SEGMENT, TIERED, bucket, check_records, listed, objects, wait_until_remote, write
from harness.cases import case
from harness.cluster import Cluster, long_timeouts, replacement_for
from harness.topics import create, move_leaders
from kafka import aiven


class Move:
    """Two brokers with one tiered partition."""

    def __init__(self, context):
        settings = aiven.properties(bucket(context), chunk_bytes=1000, replicas=2) | {"rsm.config.compression.enabled": "true"}
        self.context, self.end = context, 0
        self.cluster = Cluster(context, ["kafka", "kafka"], "kafka", settings, overrides=long_timeouts(6000))
        self.cluster.controller.properties["remote.log.storage.system.enable"] = "true"
        for node in self.cluster.nodes.values():
            aiven.prepare(node)
        create(self.cluster.start(), "t", [1, 2], configs=TIERED)

    def upload_and_read_all(self, number):
        """Afterwards this broker has only its active segment."""
        leader = self.cluster.brokers[number]
        self.cluster.wait_for("t", lambda p: p["leader_id"] == number, f"leader {number}")
        start, self.end = self.end, self.end + 3 * PER_SEGMENT
        write(leader, "t", start, self.end)
        wait_until_remote(leader, "t", self.end - PER_SEGMENT)
        check_records(leader, "t", 0, self.end)
        assert listed(leader, "t", 0) == 0

    def replace_broker(self, number, kind):
        """The other broker deletes local segments meanwhile, so that this one restarts from the bucket."""
        for topic in ("t", "__remote_log_metadata"):
            self.cluster.in_sync(topic, 2)
        self.cluster.brokers[number].stop()
        self.upload_and_read_all(3 - number)
        node = self.cluster.brokers[number] = replacement_for(self.context, self.cluster.brokers[number], kind)
        (aiven.prepare(node) if kind == "kafka" else node).start()

    def replace_controller(self, kind):
        old = self.cluster.controller
        old.stop()
        node = self.cluster.controller = self.context.new_controller(old.properties, kind)
        node.port = old.port
        (aiven.prepare(node) if kind == "kafka" else node).start()


@case(full=True, within=600)
def tiered_kafka_moves_to_moldau_and_back(context):
    move = Move(context)
    for with_file in (True, False):
        report = migrate_check(move.cluster.brokers[1], with_file)
        assert report["ready"] and "tiered_topics" in checks(report["warnings"]), report
    for kind in ("moldau", "kafka"):
        for number in (1, 2):
            move.replace_broker(number, kind)
        move.replace_controller(kind)
    move.cluster.in_sync("t", 2)
    move_leaders(move.cluster, "t", 2)
    move.upload_and_read_all(2)
    # Only Kafka compresses.
    assert {json.loads(path.read_text())["compression"] for path in objects(context, "t", ".rsm-manifest")} == {True, False}
