"""Controllers of Moldau and of Apache Kafka in one quorum: each leads in turn, and has what the others committed. Snapshots."""
import contextlib
import shutil

from compat.controller.cases_cluster import PATIENCE_S, create
from harness.cases import case
from harness.client import Closed, call
from harness.cluster import format_storage
from harness.metadata_log import TOPIC
from harness.waiting import wait_until

CLUSTER_WIDE = {"resource_type": 4, "resource_name": ""}


class Quorum:
    def __init__(self, context, kinds):
        self.nodes = {n: context.new_controller(kind=kind, folder=f"controller-{n}") for n, kind in enumerate(kinds, 1)}
        voters = ",".join(f"{n}@127.0.0.1:{node.port}" for n, node in self.nodes.items())
        for n, node in self.nodes.items():
            # A snapshot after a few kilobytes, and nothing kept that it replaces.
            node.properties.update({"node.id": str(n), "controller.quorum.voters": voters, "metadata.max.retention.bytes": "1",
                                    "metadata.log.max.record.bytes.between.snapshots": "3000"})
            format_storage(node)
        self.values = 0

    def start(self):
        for node in self.nodes.values():
            node.launch()
        return self.active()

    def leader_of(self, node):
        asked = {"topics": [{"topic_name": TOPIC, "partitions": [{"partition_index": 0}]}]}
        try:
            answer = call(node.port, "DescribeQuorum", 2, asked)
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
            asked = {"topics": [{"topic_name": TOPIC, "partitions": [{"partition_index": 0}]}]}
            try:
                topics = call(self.nodes[now].port, "DescribeQuorum", 2, asked)["topics"]
            except (OSError, Closed):
                return False
            ends = {v["replica_id"]: v["log_end_offset"] for t in topics for v in t["partitions"][0]["current_voters"]}
            return number in ends and now in ends and ends[number] >= ends[now] - 5  # an idle leader of Apache Kafka writes now and then
        wait_until(has, PATIENCE_S, f"node {number} to have the log of {leader}")


def metadata_files(node, pattern):
    """The bytes of those that are still there when they are read."""
    for path in (node.data / f"{TOPIC}-0").glob(pattern):
        with contextlib.suppress(FileNotFoundError):
            yield path.read_bytes()


def leaders_in_turn(context, kinds):
    quorum = Quorum(context, kinds)
    leader = quorum.start()
    seen = set()
    for turn in range(5):
        seen.add(quorum.nodes[leader].kind)
        for _ in range(20):
            quorum.change(leader)
        quorum.has_all(leader)
        former = leader
        if turn % 2:
            quorum.nodes[former].kill9()
        else:  # it names its successors, the first of those that have everything first
            quorum.nodes[former].stop()
        leader = quorum.active(but=former)
        quorum.change(leader)
        quorum.has_all(leader)
        quorum.nodes[former].launch()
        quorum.caught_up(former, leader)
    seen.add(quorum.nodes[leader].kind)
    if seen != set(kinds):
        leader = hand_over(quorum, leader)
        seen.add(quorum.nodes[leader].kind)
    assert seen == set(kinds), f"only {seen} have led"
    return quorum


def hand_over(quorum, leader):
    """To a node of the other kind: the third is away, and who leads restarts until the other one does. (Both may be elected.)"""
    other = next(n for n, node in quorum.nodes.items() if node.kind != quorum.nodes[leader].kind)
    third = next(n for n in quorum.nodes if n not in (leader, other))
    quorum.caught_up(other, leader)
    quorum.nodes[third].kill9()
    for _ in range(10):
        quorum.nodes[leader].kill9()
        quorum.nodes[leader].launch()
        heir = wait_until(lambda: next((n for n in (other, leader) if quorum.leader_of(quorum.nodes[n]) == n), None), PATIENCE_S,
                          f"node {other} or {leader} to lead")
        quorum.change(heir)
        if heir == other:
            break
        quorum.caught_up(other, leader)
    assert heir == other, f"node {leader} has led ten times in a row, {other} never"
    quorum.has_all(heir)
    quorum.nodes[third].launch()
    quorum.caught_up(third, heir)
    return heir


def snapshots_travel(quorum):
    """Node 1, the only one of its kind, loses all that it has. It gets a snapshot that the other kind has made, and what follows."""
    lone, early = quorum.nodes[1], "log.retention.bytes"
    lone.kill9()
    shutil.rmtree(lone.data)
    leader = quorum.active(but=1)
    quorum.change(leader, early)
    value = quorum.values

    def has_snapshot(node):
        return any(early.encode() in data for data in metadata_files(node, "*.checkpoint"))
    for _ in range(100):
        quorum.change(leader)
    wait_until(lambda: all(has_snapshot(quorum.nodes[n]) for n in (2, 3)), PATIENCE_S, f"snapshots with {early}")
    format_storage(lone)
    lone.launch()
    quorum.caught_up(1, leader)
    wait_until(lambda: quorum.shows(1, early, value) and quorum.shows(1, "log.retention.ms", quorum.values), PATIENCE_S,
               "node 1 to show what the snapshot has, and what follows")
    assert not any(early.encode() in data for data in metadata_files(lone, "*.log")), "it came by the log"
    for node in quorum.nodes.values():
        node.stop()


@case(full=True, within=420)
def two_controllers_beside_one_of_kafka(context):
    snapshots_travel(leaders_in_turn(context, ["kafka", "moldau", "moldau"]))


@case(full=True, within=420)
def a_controller_beside_two_of_kafka(context):
    snapshots_travel(leaders_in_turn(context, ["moldau", "kafka", "kafka"]))


@case()
def a_snapshot_is_made_when_the_last_one_is_old(context):
    """Far fewer bytes are committed than make one by size, and then nothing more."""
    node, name = context.new_broker({"metadata.log.max.snapshot.interval.ms": "3000"}).start(), context.topic()
    create(node, name)
    wait_until(lambda: any(name.encode() in data for data in metadata_files(node, "*.checkpoint")), PATIENCE_S, f"a snapshot with {name}")
