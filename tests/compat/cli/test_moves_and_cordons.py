"""Cordoned brokers get nothing new, a plan is checked whole, and a throttle ends with its move."""
import concurrent.futures
import json

from harness import rdkafka
from harness.broker import MOLDAU
from harness.cluster import Cluster, quorum_leader
from harness.commands import moldau, moldau_json
from harness.console import Console
from harness.processes import Process
from harness.topics import create, reassigning
from harness.waiting import wait_until


def replicas(cluster, topic):
    return [partition["replicas"] for partition in moldau_json(cluster, f"topic describe {topic}")[0]["partitions"]]


def plan(**targets):
    return json.dumps({"partitions": [{"topic": topic, "partition": 0, "replicas": ids} for topic, ids in targets.items()]}).encode()


def throttles(at, *resources):
    return {(entry["name"], entry["key"]): entry["value"] for resource in resources
            for entry in moldau_json(at, f"config describe {resource}") if "throttled" in entry["key"]}


def test_cordoned_and_drained_brokers_get_nothing_new(context):
    cluster = Cluster(context, ["moldau"] * 4).start()
    moldau_json(cluster, "topic create a b -p 4 -r 2")
    moldau_json(cluster, "broker decommission 4 --drain-only")
    moldau_json(cluster, "config alter broker 3 --set cordoned.log.dirs=*")
    moldau_json(cluster, "topic create new -p 8 -r 1")
    moldau_json(cluster, "topic alter new -p 16")
    assert {broker for each in replicas(cluster, "new") for broker in each} == {1, 2}
    assert not [move for move in moldau_json(cluster, "reassign plan new --balance")["partitions"] if {3, 4} & set(move["replicas"])]
    assert "cordoned: 3, 4" in moldau_json(cluster, "broker decommission 2 --dry-run", code=1)

    before = replicas(cluster, "a")
    refused = moldau(cluster, "reassign", "start", "-f", "-", input=plan(a=[1], b=[4]), check=False)
    assert "broker 4 is cordoned" in refused.stderr and refused.returncode == 1
    assert "goes from 2 replicas to 1" in moldau_json(cluster, "reassign start -r 1", code=1)
    assert replicas(cluster, "a") == before and not reassigning(cluster.brokers[1])
    moldau_json(cluster, "config alter broker 4 --delete cordoned.log.dirs")
    wait_until(lambda: moldau(cluster, "topic", "create", "back", "--replica-assignment", "4", check=False).returncode == 0, 30, "a replica on 4")


def test_a_cordoned_directory_gets_no_replica(context):
    node = context.new_broker({}, kind="moldau")
    old, new = node.folder / "old", node.folder / "new"
    node.properties |= {"log.dirs": f"{old},{new}", "cordoned.log.dirs": str(old)}
    rdkafka.create(node.start(), "t", 4)
    wait_until(lambda: len(list(new.glob("t-*"))) == 4, 30, "all replicas in the other directory")
    move = {"partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": [str(old)]}]}
    assert "INVALID_REPLICA_ASSIGNMENT" in moldau(node, "reassign", "start", "-f", "-", input=json.dumps(move).encode(), check=False).stderr
    wait_until(lambda: [disk["cordoned"] for disk in Console(node).get("/brokers/1/disks")["disks"]] == [True, False], 30, "the report")


def test_brokers_that_leave_together_get_no_copy(context):
    cluster = Cluster(context, ["moldau"] * 6).start()
    moldau_json(cluster, "topic create t -p 24 -r 3")

    def folders():
        return {(number, path.name) for number in (4, 5, 6) for path in cluster.brokers[number].data.glob("t-*") if path.name[2:].isdigit()}
    wait_until(lambda: len(folders()) == 36, 30, "the replicas")
    before, left, added = folders(), set(), set()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        drains = [pool.submit(moldau_json, cluster.brokers[1], f"broker decommission {number} --drain-only") for number in (4, 5, 6)]

        def look():
            now = folders()
            added.update(now - (before - left))
            left.update(before - now)
            return all(drain.done() for drain in drains)
        wait_until(look, 120, "the drains")
    assert [drain.result()["result"] for drain in drains] == ["drained"] * 3 and not added


def test_another_controller_ends_the_throttle_of_an_interrupted_move_and_no_other(context):
    cluster = Cluster(context, ["moldau"] * 4, controller=None, formatted=False).start()
    active = quorum_leader(cluster.brokers[1])
    source, target, other = (number for number in cluster.brokers if number != active)
    at = cluster.brokers[source]
    create(cluster, "moved", [source])
    create(cluster, "kept", [other], configs={"leader.replication.throttled.replicas": f"0:{other}"})
    moldau_json(at, f"config alter broker {other} --set leader.replication.throttled.rate=7")
    rdkafka.produce_all(cluster, "moved", [{"value": b"x" * 500_000}] * 30)
    (context.folder / "plan.json").write_bytes(plan(moved=[source, target]))
    command = Process([MOLDAU, "reassign", "start", "-f", context.folder / "plan.json", "--throttle", "1KB", "-b", at.bootstrap],
                      context.folder / "move.log")
    command.wait_for_line("waiting for the moves", 30)
    command.kill9()
    cluster.brokers[active].kill9()
    resources = f"broker {source} {target} {other}", "topic moved kept"
    assert len(throttles(at, *resources)) == 8
    wait_until(lambda: quorum_leader(at) not in (active, None, -1), 60, "another controller")
    Console(at).put("/reassignments/throttle", {"throttle": 1 << 30})
    kept = {("kept", "leader.replication.throttled.replicas"): f"0:{other}", (str(other), "leader.replication.throttled.rate"): "7"}
    wait_until(lambda: throttles(at, *resources) == kept, 60, lambda: throttles(at, *resources))


def test_the_command_and_the_console_list_a_topic_alike(context):
    cluster = Cluster(context, ["moldau"] * 3).start()
    first = cluster.brokers[1]
    create(cluster, "t", [1, 2], configs={"follower.replication.throttled.replicas": "*", "min.insync.replicas": "1"})
    rdkafka.produce_all(cluster, "t", [{"value": b"x" * 500_000}] * 30)
    moldau_json(first, "config alter broker 3 --set follower.replication.throttled.rate=1")
    moldau(first, "reassign", "start", "-f", "-", input=plan(t=[1, 3]))
    cluster.wait_for("t", lambda partition: len(partition["replica_nodes"]) == 3, "the move")
    for is_down in False, True:
        if is_down:
            cluster.brokers[2].stop()
        (listed,), (shown,) = moldau_json(first, "topic list --sizes"), Console(first).get("/topics")["topics"]
        assert listed["replication_factor"] == shown["replication_factor"] == 2 and listed["size"] == shown["size_bytes"] > 15_000_000
