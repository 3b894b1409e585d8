"""A broker that keeps stalling stops leading, and nothing else moves a leader (docs/concepts/failures.md#slow-brokers).

MOLDAU_CONTROL_S sets for how long the controls run."""
import contextlib
import os
import re

import pytest
from harness import ROOT
from harness.cluster import Cluster
from harness.commands import moldau, moldau_json
from harness.half_dead import DEFAULT_TIMEOUTS, wait_until_out
from harness.load import SteadyLoad, verify
from harness.pauses import paused_repeatedly
from harness.processes import run
from harness.stalled_disk import StalledDisk
from harness.waiting import NotInTime, wait_until

CONTROL_S = int(os.environ.get("MOLDAU_CONTROL_S", "25"))
SPREAD = "1:2:3,2:3:1,3:1:2"


class ThreeNodes(contextlib.ExitStack):
    """With default settings. Each leads one partition of the topic `t`, which is under a light load."""

    def __init__(self, context, *configs, properties=None):
        super().__init__()
        self.cluster = Cluster(context, ["moldau"] * 3, None, DEFAULT_TIMEOUTS | (properties or {}), formatted=False)
        self.nodes = self.cluster.brokers
        self.disks = {number: StalledDisk(node, node.data) for number, node in self.nodes.items()}
        self.create(self.cluster.start(), "t", SPREAD, *configs)
        self.load = SteadyLoad(self.cluster, "t", 3, enable_idempotence=True)
        self.callback(self.load.end)
        self.load.wait_for(100)

    @staticmethod
    def create(cluster, topic, assignment, *configs):
        moldau(cluster, "topic", "create", topic, "--replica-assignment", assignment, *(f"--config={config}" for config in configs))

    def verdicts(self):
        return [line for node in self.nodes.values() for line in re.findall(r"broker \d is degraded: .*", node.log.read_text())]

    def is_prompt(self):
        """Busy test machines delay some records, but a slow broker delays more than a quarter."""
        return len(self.load.took_ms) >= 2000 and sorted(self.load.took_ms[-2000:])[1600] < 200

    def expect_no_verdict(self, secs):
        with pytest.raises(NotInTime):
            print(wait_until(self.verdicts, secs, "a verdict"))

    def flood(self, topic, secs):
        run([ROOT / "build/release/bench/loadgen", "--bootstrap", self.cluster.any_alive().bootstrap, "--topic", topic, "--mode", "produce",
             "--conns", 6, "--depth", 8, "--batch-records", 16, "--record-bytes", 1024, "--acks", -1, "--secs", secs], within=secs + 120, check=True)


@pytest.mark.parametrize(("fault", "quorum", "cause"), [("syncs", "-1", "it waited for slow syncs"), ("pauses", "2", "its process was paused")])
def test_a_broker_that_keeps_stalling_is_named_and_left_out_while_two_copies_remain(context, fault, quorum, cause):
    with ThreeNodes(context, f"quorum.required.acks={quorum}") as three:
        slow, other = three.nodes[1], three.nodes[2]
        with three.disks[1].slow_syncs(300) if fault == "syncs" else paused_repeatedly(slow):
            wait_until_out(three.cluster, "t", 1, 40, seen_by=2)
            wait_until(lambda: f"it is slow: {cause}" in moldau(other, "cluster", "health", check=False).stdout, 30, "the cause")
            wait_until(three.is_prompt, 30, "4 s without a wait for the slow broker")
            three.nodes[3].kill9()
            three.cluster.wait_for("t", lambda p: sorted(p["isr_nodes"]) == [1, 2], "the slow broker as the second copy", 30, [2])
            three.load.wait_for(1000)
    verify(other, three.load, once=True)


@pytest.mark.full
def test_a_slow_broker_returns_when_it_is_well_and_a_key_turns_the_rule_off(context):
    with ThreeNodes(context) as three:
        with three.disks[1].slow_syncs(300):
            wait_until_out(three.cluster, "t", 1, 40, seen_by=2)
        three.cluster.in_sync("t", 3, within=60)
        moldau(three.cluster, "elect", "preferred", "--all")
        three.cluster.wait_for("t", lambda p: p["leader_id"] == p["replica_nodes"][0], "the preferred leaders")
        moldau(three.cluster, "config", "alter", "broker", "default", "--set", "broker.stall.threshold.ms=0")
        with three.disks[1].slow_syncs(300), pytest.raises(NotInTime):
            wait_until(lambda: len(three.verdicts()) > 1, 15, "a second verdict")


@pytest.mark.full
@pytest.mark.parametrize("fault", ["syncs", "pauses"])
def test_stalls_of_all_brokers_move_no_leader(context, fault):
    with ThreeNodes(context) as three, contextlib.ExitStack() as faults:
        for each in [disk.slow_syncs(300) for disk in three.disks.values()] if fault == "syncs" else [paused_repeatedly(*three.nodes.values())]:
            faults.enter_context(each)
        three.expect_no_verdict(CONTROL_S)


@pytest.mark.full
@pytest.mark.parametrize("assignment", [f"{SPREAD},{SPREAD}", "1,1,1,1,1,1"], ids=["all_brokers", "one_broker"])
def test_the_highest_rate_moves_no_leader(context, assignment):
    with ThreeNodes(context, properties={"log.retention.check.interval.ms": "1000", "log.initial.task.delay.ms": "0"}) as three:
        if ":" not in assignment:
            three.close()  # the others are idle
        three.create(three.cluster, "flood", assignment, "segment.bytes=100000000", "retention.bytes=100000000", "file.delete.delay.ms=0")
        three.flood("flood", CONTROL_S)
        assert three.verdicts() == []


@pytest.mark.full
def test_replicas_that_catch_up_and_many_new_partitions_move_no_leader(context):
    with ThreeNodes(context) as three:
        three.create(three.cluster, "large", "1:2,2:1,1:2,2:1,1:2,2:1")
        three.flood("large", 8)
        moldau_json(three.cluster, "reassign start large --replication-factor 3")
        three.cluster.in_sync("large", 3, within=120)
        for node in three.nodes.values():
            node.stop()
            three.flood("large", 5)
            node.start()
            for topic in "t", "large":
                three.cluster.in_sync(topic, 3, within=120)
        for number in range(5):
            moldau(three.cluster, "topic", "create", f"wide{number}", "--partitions", "2000", "--timeout", "55")
        three.expect_no_verdict(CONTROL_S)
