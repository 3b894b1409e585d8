"""Who runs a cluster: `moldau reassign`, `moldau controller`, and /controller on the admin ports."""
import json

from harness import rdkafka
from harness.admin_port import get
from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster, quorum_leader
from harness.commands import answer, moldau
from harness.processes import run
from harness.topics import PATIENCE_S, create, delete, reassign, whole
from harness.waiting import wait_until


def admin_ports(cluster):
    return ",".join(f"127.0.0.1:{b.admin_port}" for b in cluster.brokers.values())


def controller(cluster, *arguments, check=True):
    return run([MOLDAU, "controller", *arguments, "--admin", admin_ports(cluster)], check=check, within=60)


def status(cluster):
    return json.loads(controller(cluster, "status", "--format", "json").stdout)


def running(cluster, operation):
    return [o for o in status(cluster)["operations"] if o["operation"] == operation]


def replicas(cluster, name):
    return {i: p["replica_nodes"] for i, p in cluster.partitions(name).items()}


def moved(context, cluster, first, second):
    """A topic's replicas go from broker `first` to `second`, and a plan of Kafka's form brings them back."""
    name = context.topic("moved")
    rdkafka.create(cluster, name, 2)
    rdkafka.produce_all(cluster, name, [{"value": f"value-{n}"} for n in range(500)])
    answer(cluster, "reassign", "start", name, "--to", str(first))
    cluster.wait_for(name, lambda p: p["replica_nodes"] == [first], f"its replicas on broker {first}")
    planned = answer(cluster, "reassign", "plan", name, "--from", str(first), "--to", str(second))
    assert planned == {"version": 1, "partitions": [
        {"topic": name, "partition": i, "replicas": [second], "log_dirs": ["any"]} for i in (0, 1)]}, planned
    assert "nothing has to move" in moldau(cluster, "reassign", "plan", name, "--to", str(first)).stdout
    started = answer(cluster, "reassign", "start", "--file", "-", input=json.dumps(planned).encode())
    assert [(s["partition"], s["target"]) for s in started] == [(0, [second]), (1, [second])], started
    cluster.wait_for(name, lambda p: p["replica_nodes"] == [second], f"its replicas on broker {second}")
    file = context.folder / "plan.json"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(planned))
    assert {p["state"] for p in answer(cluster, "reassign", "progress", "--file", str(file))} == {"complete"}
    answer(cluster, "reassign", "start", name, "--replication-factor", "2")
    cluster.wait_for(name, lambda p: len(p["isr_nodes"]) == 2, "two replicas in sync")
    assert len(rdkafka.read(cluster, name, 500)) == 500
    refused = moldau(cluster, "reassign", "cancel", "--file", str(file), check=False)
    assert refused.returncode == 1 and "NO_REASSIGNMENT_IN_PROGRESS" in refused.stderr, refused.stderr
    assert answer(cluster, "reassign", "list") == answer(cluster, "reassign", "progress") == []
    return name


def stuck(context, cluster, dead):
    """A target that is down: it is told what is waited for, and cancelled."""
    name = context.topic("stuck")
    others = [n for n in cluster.brokers if n != dead]
    rdkafka.create(cluster, name)
    answer(cluster, "reassign", "start", name, "--to", str(others[0]))
    cluster.wait_for(name, lambda p: p["replica_nodes"] == [others[0]], "its replica elsewhere")
    rdkafka.produce_all(cluster, name, [{"value": "x" * 1000}] * 500)
    cluster.brokers[dead].kill9()
    plan = json.dumps({"version": 1, "partitions": [{"topic": name, "partition": 0, "replicas": [others[0], dead]}]})
    answer(cluster, "reassign", "start", "--file", "-", input=plan.encode())
    listed = answer(cluster, "reassign", "list")
    assert [(r["topic"], r["replicas"], r["adding"], r["removing"]) for r in listed] == [(name, [others[0], dead], [dead], [])], listed

    def told():
        shown = answer(cluster, "reassign", "progress")
        return shown and shown[0]["waits_for"] == [f"broker {dead}: offline"] and shown
    shown = wait_until(told, PATIENCE_S, lambda: answer(cluster, "reassign", "progress"))
    assert shown[0]["in_sync"] == "0/1" and shown[0]["bytes"] == 0 and shown[0]["of_bytes"] > 100_000, shown
    assert shown[0]["percent"] == 0 and shown[0]["seconds_left"] is None, shown
    return name


@case()
def reassign_from_plan_to_end(context):
    moved(context, context.cluster, 2, 4)
    whole(context.cluster)


@case()
def reassign_to_a_dead_broker_is_told_and_cancelled(context):
    cluster = context.cluster
    name = stuck(context, cluster, 4)
    wait_until(lambda: [o["waits_for"] for o in running(cluster, "onPartitionReassignment")] == [["broker 4 is fenced"]], PATIENCE_S,
               lambda: status(cluster))
    operation = running(cluster, "onPartitionReassignment")[0]
    assert (operation["topic"], operation["partition"], operation["adding"]) == (name, 0, [4]), operation
    assert operation["step"].startswith("4 of 12") and operation["progress"]["done"] == 0, operation
    assert "broker 4 is fenced" in controller(cluster, "status").stdout
    # What is wished for now counts, not what is there meanwhile: it stays at two.
    again = answer(cluster, "reassign", "plan", name, "--from", str(operation["adding"][0]))["partitions"]
    assert [len(p["replicas"]) for p in again] == [2] and 4 not in again[0]["replicas"], again
    assert answer(cluster, "reassign", "cancel", name) == [{"topic": name, "partition": 0}]
    assert answer(cluster, "reassign", "list") == [] and running(cluster, "onPartitionReassignment") == []
    whole(cluster)


@case()
def reassign_progress_names_a_dead_replica_that_stays(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2, 4])
    cluster.brokers[4].kill9()
    cluster.in_sync(name, 2)
    reassign(cluster, name, [1, 4])
    wait_until(lambda: [p["waits_for"] for p in answer(cluster, "reassign", "progress")] == [["broker 4: offline"]], PATIENCE_S,
               lambda: answer(cluster, "reassign", "progress"))
    answer(cluster, "reassign", "cancel", name)
    whole(cluster)


@case(full=True, within=400)
def reassign_works_against_kafka(context):
    cluster = Cluster(context, ["kafka"] * 2, controller="kafka").start()
    moved(context, cluster, 1, 2)
    name = stuck(context, cluster, 2)
    assert answer(cluster, "reassign", "cancel", "--all") == [{"topic": name, "partition": 0}]
    assert answer(cluster, "reassign", "list") == []


@case()
def controller_tells_its_states_and_operations(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2, 4])
    active = quorum_leader(cluster.brokers[1])
    for number, node in cluster.brokers.items():
        code, body = get(node, "/controller")
        told = json.loads(body)
        assert code == 200 and told["node_id"] == number, body
        if number != active:
            assert told == {"active": False, "node_id": number, "leader": active}, told
    told = status(cluster)
    assert told["active"] and told["leader"] == active and told["brokers"] == {"active": 4, "fenced": 0, "in_controlled_shutdown": 0}, told
    assert told["partitions"]["OfflinePartition"] == 0 and told["partitions"]["OnlinePartition"] >= 1, told
    assert told["replicas"]["OfflineReplica"] == 0 and told["refused_transitions"] == {"count": 0, "last": []}, told

    cluster.brokers[4].kill9()
    cluster.wait_for(name, lambda p: len(p["isr_nodes"]) == 2, "broker 4 out of the ISR")
    told = status(cluster)
    assert told["brokers"]["fenced"] == 1 and told["replicas"]["OfflineReplica"] >= 1, told
    history = json.loads(controller(cluster, "partition", name, "0", "--format", "json").stdout)
    assert history["state"] == "OnlinePartition" and {"broker": 4, "state": "OfflineReplica"} in history["replicas"], history
    causes = [(t["cause"], t.get("broker"), t["record"], t["committed"]) for t in history["transitions"]]
    assert causes == [("onNewTopicCreation", None, "PartitionRecord", True), ("onBrokerFailure", 4, "PartitionChangeRecord", True)], causes
    change = history["transitions"][1]
    assert change["states"] == ["OnlinePartition", "OnlinePartition"] and change["after"]["isr"] == [1, 2] == change["data"]["isr"], change

    delete(cluster, name)
    deletion = running(cluster, "topic deletion")
    assert [d["topic"] for d in deletion] == [name] and "broker 4 is fenced" in deletion[0]["waits_for"], deletion
    assert status(cluster)["replicas"]["ReplicaDeletionIneligible"] == 1
    history = json.loads(controller(cluster, "partition", name, "0", "--format", "json").stdout)
    assert history["state"] == "NonExistentPartition" and history["transitions"][-1]["record"] == "RemoveTopicRecord", history
    whole(cluster)
    wait_until(lambda: running(cluster, "topic deletion") == [], PATIENCE_S, lambda: status(cluster))


@case()
def controller_status_follows_the_active_controller(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [2, 3])
    before = status(cluster)
    cluster.brokers[before["leader"]].kill9()
    after = wait_until(lambda: (told := controller(cluster, "status", "--format", "json", check=False)).returncode == 0 and json.loads(told.stdout),
                       PATIENCE_S, "another active controller")
    assert after["leader"] != before["leader"] and after["epoch"] > before["epoch"], after
    views = controller(cluster, "status", "--watch", "--updates", "3", "--interval", "0.1", "--format", "json").stdout.splitlines()
    assert len(views) == 3 and {json.loads(v)["leader"] for v in views} == {after["leader"]}
    standby = run([MOLDAU, "controller", "status", "--admin", f"127.0.0.1:{cluster.brokers[4].admin_port}"])
    assert standby.returncode == 1 and "is node 4, which is not the active controller" in standby.stderr, standby
    found = answer(cluster.brokers[4], "controller", "status")
    assert found["node_id"] == after["leader"] and "operations" in found, found
    for path, code in (("/controller/partition?topic=nothing&partition=0", 404), ("/controller/partition?topic=x", 400)):
        assert get(cluster.brokers[after["leader"]], path)[0] == code
    whole(cluster)
