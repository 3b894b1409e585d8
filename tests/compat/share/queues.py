"""A cluster with the topic `jobs` and the share group `workers`."""
from harness.batches import batch
from harness.cluster import Cluster
from harness.commands import moldau
from harness.share_consumer import ShareConsumer, create_share_group
from harness.share_groups import TIMELESS
from harness.topics import append, create, topic_metadata
from harness.waiting import wait_until

ONE_SHARD = TIMELESS | {"offsets.topic.num.partitions": "1", "offsets.topic.replication.factor": "1"}


class Queue:
    """Broker 1 leads `jobs` at first, and each broker has a replica. `group` and `topic` are configurations."""

    def __init__(self, context, group=None, topic=None, kinds=("moldau",), partitions=1):
        self.cluster = Cluster(context, kinds, controller=None if len(kinds) == 1 else "moldau", properties={
            "offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1",
            "share.coordinator.state.topic.replication.factor": str(len(kinds)), "group.share.assignment.interval.ms": "0",
            "log.cleaner.backoff.ms": "50"}).start()
        self.leader = self.cluster.brokers[1]
        self.partitions = range(partitions)
        if "quorum.required.acks" in (topic or {}):
            moldau(self.leader, "features", "upgrade", "--feature", "quorum.acks.version=1")
        create(self.cluster, "jobs", list(self.cluster.brokers), partitions, topic)
        self.topic_id = topic_metadata(self.leader, "jobs")["topic_id"]
        create_share_group(list(self.cluster.brokers.values()), "workers", "jobs", group)

    def add(self, *values, partition=0, **options):
        append(self.leader, "jobs", batch(values, **options), partition)

    def member(self, name="m"):
        return ShareConsumer(self.leader, "workers", self.topic_id, name, self.partitions)

    def kill_leader(self):
        self.leader.kill9()
        partitions = self.cluster.wait_for("jobs", lambda partition: partition["leader_id"] > 1, "another leader")
        self.leader = self.cluster.brokers[partitions[0]["leader_id"]]

    def start_offset(self):
        """As the share coordinator has stored it."""
        body = {"group_id": "workers", "topics": [{"topic_id": self.topic_id, "partitions": [{"partition": 0}]}]}
        results = [node.call("ReadShareGroupStateSummary", 1, body)["results"][0]["partitions"][0]
                   for node in self.cluster.brokers.values() if node.alive]
        return next((result["start_offset"] for result in results if result["error_code"] == 0), None)

    def wait_for_start_offset(self, offset):
        wait_until(lambda: self.start_offset() == offset, 60, lambda: f"start offset {offset}, not {self.start_offset()}")
