"""A cluster of controllers only, and operations on its metadata log."""
from harness.client import Closed, call
from harness.cluster import Cluster
from harness.metadata_log import DESCRIBE_QUORUM
from harness.topics import PATIENCE_S
from harness.waiting import wait_until

CLUSTER_WIDE = {"resource_type": 4, "resource_name": ""}
# A snapshot after a few kilobytes, and nothing kept that it replaces.
EARLY_SNAPSHOTS = {"metadata.max.retention.bytes": "1", "metadata.log.max.record.bytes.between.snapshots": "3000"}


class Quorum(Cluster):
    def __init__(self, context, kinds, **options):
        super().__init__(context, [], controller=None, only_controllers=dict(enumerate(kinds, 1)), overrides=EARLY_SNAPSHOTS, **options)
        self.values = 0

    def leader_of(self, node):
        try:
            answer = call(node.port, "DescribeQuorum", 2, DESCRIBE_QUORUM)
        except (OSError, Closed):
            return None
        found = answer["topics"][0]["partitions"][0] if answer["topics"] else None
        return found["leader_id"] if answer["error_code"] == 0 and found["error_code"] == 0 else None

    def active(self, but=None):
        """The number of the one that leads, as it says itself."""
        def find():
            for n, node in self.nodes.items():
                assert node.alive or n == but or not node.process, f"{node.kind} {n} has ended:\n{node.log_tail()}"
                if node.alive and n != but and self.leader_of(node) == n:
                    return n
        return wait_until(find, PATIENCE_S, "a leader of the quorum")

    def leading(self, known):
        """Who leads now: `known`, unless another one was elected since, as may happen on a machine that is busy."""
        return next((n for n in (known, *self.nodes) if self.nodes[n].alive and self.leader_of(self.nodes[n]) == n), known)

    def change(self, leader, key="log.retention.ms"):
        """One record more, committed; its value is the number of changes."""
        self.values += 1
        wish = {"config_operation": 0, "name": key, "value": str(self.values)}
        request = {"validate_only": False, "resources": [{**CLUSTER_WIDE, "configs": [wish]}]}

        def changed():
            try:
                answer = call(self.nodes[self.leading(leader)].port, "IncrementalAlterConfigs", 1, request)
                return answer["responses"][0]["error_code"] == 0
            except (OSError, Closed):
                return False
        wait_until(changed, PATIENCE_S, f"change {self.values} at node {leader}")

    def has_all(self, leader):
        # Kafka acknowledges a change a little before it shows it.
        wait_until(lambda: self.shows(self.leading(leader), "log.retention.ms", self.values), PATIENCE_S,
                   f"change {self.values} to be shown by node {leader}")

    def shows(self, number, key, value):
        try:
            answer = call(self.nodes[number].port, "DescribeConfigs", 4, {"resources": [{**CLUSTER_WIDE, "configuration_keys": [key]}]})
        except (OSError, Closed):
            return False
        return [c["value"] for c in answer["results"][0]["configs"]] == [str(value)]

    def caught_up(self, number, leader):
        def has():
            now = self.leading(leader)
            try:
                topics = call(self.nodes[now].port, "DescribeQuorum", 2, DESCRIBE_QUORUM)["topics"]
            except (OSError, Closed):
                return False
            ends = {v["replica_id"]: v["log_end_offset"] for t in topics for v in t["partitions"][0]["current_voters"]}
            return number in ends and now in ends and ends[number] >= ends[now] - 5  # an idle leader of Apache Kafka writes now and then
        wait_until(has, PATIENCE_S, f"node {number} to have the log of {leader}")
