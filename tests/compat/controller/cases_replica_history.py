"""The history of a partition shows the states of its replicas, and the steps of a reassignment."""
import re

from harness.cases import case
from harness.cluster import Cluster
from harness.commands import moldau, moldau_json
from harness.topics import create, reassigned
from harness.waiting import wait_until


@case()
def s105_the_history_of_a_move_has_each_step_and_each_replica_state(context):
    cluster = Cluster(context, ["moldau"] * 6).start()
    create(cluster, "moved", [1, 2, 3])
    reassigned(cluster, "moved", [4, 5, 6])

    def completion():
        last = moldau_json(cluster, "controller partition moved 0")["transitions"][-1]
        ends = {change["broker"]: change["states"][-1] for change in last["replica_transitions"]}
        return last if all(ends.get(old) == "NonExistentReplica" for old in (1, 2, 3)) else None
    last = wait_until(completion, 30, "the deletion of the old replicas")
    assert last["cause"] == "onPartitionReassignment", last
    assert [(step["step"], step["leader"], sorted(step["isr"]), len(step["replicas"])) for step in last["reassignment_steps"]] == [
        (4, 1, [1, 2, 3, 4, 5, 6], 6), (7, 4, [1, 2, 3, 4, 5, 6], 6), (8, 4, [4, 5, 6], 6), (10, 4, [4, 5, 6], 3)], last
    shown = moldau(cluster, "controller", "partition", "moved", "0").stdout
    assert re.search(r"onPartitionReassignment +4 +NonExistentReplica -> NewReplica\n", shown), shown
    assert "initial state" in shown and "elect 4" in shown and "OnlinePartition, OnlinePartition" not in shown, shown
