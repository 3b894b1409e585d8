"""cluster health, broker safe-to-stop and decommission, elect, quorum, and balanced and throttled reassignments."""
import collections
import json
import signal
import socket

from harness.broker import MOLDAU
from harness.cases import case
from harness.cluster import Cluster, long_timeouts
from harness.commands import moldau_json, reasons
from harness.islands import Islands, network_case
from harness.processes import Process, run
from harness.waiting import wait_until


def throttles(cluster):
    lines = ["config describe topic t", *(f"config describe broker {n}" for n, b in cluster.brokers.items() if b.alive)]
    return [line for line in lines if "throttled" in json.dumps(moldau_json(cluster, line))]


@case()
def health_and_safe_to_stop_notice_a_stalled_node_before_it_is_fenced(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None, formatted=False, overrides=long_timeouts(600_000)).start()
    moldau_json(cluster, "topic create t --replica-assignment 1:2:3 --config quorum.required.acks=2")
    leader = moldau_json(cluster, "cluster health --wait")["controller"]
    stalled, other = (n for n in cluster.brokers if n != leader)
    assert moldau_json(cluster, f"broker safe-to-stop {other} --wait")["safe_to_stop"]
    assert "neither a registered broker nor a voter" in moldau_json(cluster, "broker safe-to-stop 9 --wait", 1)

    cluster.brokers[stalled].process.signal(signal.SIGSTOP)
    assert not moldau_json(cluster, "cluster health", 1)["healthy"]
    wait_until(lambda: reasons(moldau_json(cluster, "cluster health", 1)) == {"lagging_voter", "unresponsive_broker"}, 60, "the reasons")
    wait_until(lambda: reasons(moldau_json(cluster, f"broker safe-to-stop {other}", 1)) == {"would_lose_quorum", "would_be_under_min_isr"},
               60, "the reasons")

    # The leader is alone now. Its metadata still shows a full ISR, and for a moment it still leads.
    cluster.brokers[other].process.signal(signal.SIGSTOP)
    assert reasons(moldau_json(cluster.brokers[leader], "cluster health --timeout 2", 1)) <= {"no_active_controller", "no_current_metadata"}
    for number in (stalled, other):
        cluster.brokers[number].process.signal(signal.SIGCONT)
    assert moldau_json(cluster, "cluster health --wait")["healthy"]


@network_case(within=240)
def a_node_that_is_cut_off_never_reports_healthy_or_safe(context):
    """The client still reaches it, and its metadata shows no fault. The active controller is cut off first, then a follower."""
    islands = Islands(context).start()
    for of_leader in (True, False):
        leader = moldau_json(islands, "cluster health --wait")["controller"]
        cut_off = leader if of_leader else islands.others(leader)[0]
        others = islands.others(cut_off)
        for other in others:
            islands.network.cut_both(cut_off, other)
        assert not moldau_json(islands.nodes[cut_off], f"broker safe-to-stop {others[0]}", 1)["safe_to_stop"]
        assert not moldau_json(islands.nodes[cut_off], "cluster health", 1)["healthy"]
        wait_until(lambda at=islands.nodes[cut_off]: "fenced_broker" in reasons(moldau_json(at, "cluster health", 1)), 60,
                   "the view of the majority, through the node that is cut off")
        islands.network.heal()


@case()
def elect_moves_leaders_and_health_follows(context):
    cluster = Cluster(context, ["moldau"] * 2).start()
    one, two = cluster.brokers.values()
    moldau_json(cluster, "topic create t --replica-assignment 1:2,1:2")
    cluster.in_sync("t", 2)
    one.stop()
    wait_until(lambda: reasons(moldau_json(two, "cluster health", 1)) == {"fenced_broker", "under_replicated"}, 60, "the reasons")
    assert moldau_json(two, "elect preferred t", 1) == []
    one.start()
    moldau_json(cluster, "cluster health --wait")
    assert [e["partition"] for e in moldau_json(cluster, "elect preferred t --partition 1")] == [1]
    assert [e["partition"] for e in moldau_json(cluster, "elect preferred --all")] == [0]
    assert "either topics or --all" in moldau_json(cluster, "elect unclean", 2)

    one.stop()
    moldau_json(two, "produce t", input=b"only on broker 2\n")
    two.stop()
    one.start()
    wait_until(lambda: "offline" in reasons(moldau_json(one, "cluster health", 1)), 60, "offline partitions")
    assert len(moldau_json(one, "elect unclean t")) == 2
    cluster.wait_for("t", lambda p: p["leader_id"] == 1, "broker 1 to lead")


@case()
def quorum_add_and_remove_change_the_voters(context):
    cluster = Cluster(context, ["moldau"] * 2, controller=None, dynamic=True)
    one, two = cluster.brokers.values()
    for node in (one, two):
        node.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{one.controller_port}"
    cluster.start()

    def roles():
        moldau_json(cluster, "cluster health --wait")
        return {m["node"]: m["role"] for m in moldau_json(cluster, "quorum describe")["members"]}

    assert roles() == {1: "leader", 2: "observer"}
    listener = f"--listener CONTROLLER://127.0.0.1:{two.controller_port}"
    assert "the only voter" in moldau_json(cluster, "quorum remove 1", 1)
    assert "not a caught-up observer" in moldau_json(cluster, f"quorum add 3 {listener}", 1)
    assert "NAME://host:port" in moldau_json(cluster, "quorum add 2 --listener 127.0.0.1", 2)
    with socket.socket() as closed:  # bound, but not listening
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        assert f"cannot reach node 2 at {address}" in moldau_json(cluster, f"quorum add 2 --listener CONTROLLER://{address}", 1)
    assert moldau_json(cluster, f"quorum add 2 {listener}")["result"] == "added"
    assert sorted(roles().values()) == ["follower", "leader"]
    wanted = [f"CONTROLLER://127.0.0.1:{two.controller_port}"]
    wait_until(lambda: wanted in [m["endpoints"] for m in moldau_json(cluster, "quorum describe")["members"]], 30, "the endpoint of node 2")
    assert moldau_json(cluster, "quorum remove 2")["result"] == "removed"
    assert roles() == {1: "leader", 2: "observer"}


@case(within=240)
def a_broker_is_filled_by_balance_and_emptied_by_decommission(context):
    cluster = Cluster(context, ["moldau"] * 3).start()
    moldau_json(cluster, "topic create t --replica-assignment " + ",".join(["1:2"] * 6))
    cluster.in_sync("t", 2)
    moldau_json(cluster, "cluster health --wait")
    # 3 MB in each partition: a throttle lets the first fetch of 1 MB pass.
    records = "".join(f"{n}:{'x' * 10_000}\n" for n in range(1800)).encode()
    moldau_json(cluster, "produce t --key-separator :", input=records)

    moldau_json(cluster, "config alter topic t --set leader.replication.throttled.replicas=*")
    moldau_json(cluster, "reassign start --balance --throttle 1000000000")
    assert '"*"' in json.dumps(moldau_json(cluster, "config describe topic t")), "a list of all replicas stays"
    moldau_json(cluster, "config alter topic t --delete leader.replication.throttled.replicas")
    moldau_json(cluster, "cluster health --wait")
    replicas = [p["replica_nodes"] for p in cluster.in_sync("t", 2).values()]
    assert collections.Counter(n for each in replicas for n in each) == {1: 4, 2: 4, 3: 4}
    assert collections.Counter(each[0] for each in replicas) == {1: 2, 2: 2, 3: 2}
    assert moldau_json(cluster, "reassign plan --balance")["partitions"] == []
    wait_until(lambda: not throttles(cluster), 60, "the throttle to be removed")

    def decommission(rate):
        return Process([MOLDAU, "broker", "decommission", "3", "--throttle", rate, "-b", cluster.bootstrap], context.folder / "decommission")

    assert len(moldau_json(cluster, "broker decommission 3 --dry-run")["moves"]) == 4
    assert moldau_json(cluster, "reassign list") == []
    interrupted = decommission(1)
    interrupted.wait_for_line("moving 4 replicas", 90)
    wait_until(lambda: len(throttles(cluster)) == 4, 60, "the throttle on the topic and on three brokers")
    interrupted.terminate()
    assert moldau_json(cluster, "reassign list"), "the moves go on, and the throttle holds them back"
    resumed = decommission("1GB")
    resumed.wait_for_line("Stop it now", 120)
    cluster.brokers[3].stop()
    assert resumed.wait(90) == 0 and "result  unregistered" in resumed.output(), resumed.output()
    assert moldau_json(cluster, "cluster health --wait")["brokers"] == 2
    assert moldau_json(cluster, "broker decommission 3")["result"] == "not registered"
    unknown = run([MOLDAU, "broker", "decommission", "99", "-b", cluster.bootstrap], check=True)
    assert "broker 99 is not registered" in unknown.stderr, unknown.stderr
    assert "Add a broker" in moldau_json(cluster, "broker decommission 2", 1)
    assert not throttles(cluster)
    assert len(run([MOLDAU, "consume", "t", "--from", "beginning", "--exit", "-b", cluster.bootstrap], check=True).stdout.splitlines()) == 1800
