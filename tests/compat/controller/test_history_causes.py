"""A partition's history names what has really moved its leader or its replicas."""
import pytest
from harness import batches, bodies
from harness.client import Connection
from harness.cluster import Cluster
from harness.commands import moldau, moldau_json
from harness.stalled_disk import StalledDisk
from harness.topics import append, create
from harness.waiting import wait_until


def cause_of_last(node, aspect, *values):
    """Of the last change of this aspect, once it has one of the values."""
    def found():
        changes = [each for each in moldau_json(node, "controller partition t 0")["transitions"]
                   if "before" in each and each["before"][aspect] != each["after"][aspect]]
        return changes and changes[-1]["after"][aspect] in values and changes[-1]["cause"]
    return wait_until(found, 60, f"{aspect} {values}")


@pytest.mark.parametrize("quorum", ["-1", "2"])
def test_history_names_a_demotion_an_election_a_degradation_and_healing(context, quorum):
    cluster = Cluster(context, ["moldau"] * 4, formatted=False, overrides={"moldau.lanes": "2"})
    first, other = cluster.brokers[1], cluster.brokers[2]
    disk = StalledDisk(first, first.data / "t-0")
    create(cluster.start(), "t", [1, 2, 3], configs={"quorum.required.acks": quorum})
    append(first, "t", batches.batch([b"a"]))
    moldau(other, "broker", "demote", "1")
    assert cause_of_last(other, "leader", 2) == "demotion"
    moldau(other, "config", "alter", "broker", "default", "--delete", "leader.demoted.brokers")
    moldau(other, "elect", "preferred", "--all")
    assert cause_of_last(other, "leader", 1) == "preferred election"
    append(first, "t", batches.batch([b"b"]))
    for each in moldau_json(other, "controller partition t 0")["transitions"]:
        assert each["cause"] != "ISR change" or each["before"]["isr"] != each["after"]["isr"], each
    with disk.stalled(), Connection(first.port) as connection:
        connection.send("Produce", 9, bodies.produce("t", batches.batch([b"held"])))
        cause_of_last(other, "leader", 2, 3)  # a quorum topic has no leader in between, and then an election from log ends
        left = [each for each in moldau_json(other, "controller partition t 0")["transitions"] if each.get("before", {}).get("leader") == 1]
        assert left[-1]["cause"] == "degradation"
    first.kill9()
    moldau(other, "config", "alter", "broker", "default", "--set", "auto.heal.enable=true", "--set", "auto.heal.delay.ms=300",
           "--set", "auto.heal.disk.percent=100")
    assert cause_of_last(other, "replicas", [4, 2, 3]) == "healing"
