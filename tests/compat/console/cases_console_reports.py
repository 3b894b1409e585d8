"""The console's operations whose data travels as reports: health, traffic, the controller's status, histories and rebalances."""
import json
import signal
import time

from harness.acls import CLUSTER, acl, add_users, create_acls, log_in
from harness.admin_port import get
from harness.batches import batch
from harness.bodies import fetch
from harness.bodies_groups import join, joining, leave, owning, subscription, sync
from harness.broker import CONTROLLER_ID
from harness.cases import case
from harness.client import Connection, call
from harness.cluster import Cluster
from harness.commands import reasons
from harness.console import ApiError, Console
from harness.topics import OFFSETS, append, create_on
from harness.waiting import wait_until

QUORUM = {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]}
STATUS, HISTORY, HEALTH, TRAFFIC = 1, 2, 3, 4
GROUPS = {"group.initial.rebalance.delay.ms": "0", "group.consumer.assignment.interval.ms": "0"}


def outcome(node, path, **query):
    """The response, or the ApiError."""
    try:
        return Console(node).get(path, **query)
    except ApiError as error:
        return error


def eventually(node, path, condition, **query):
    last = None

    def holds():
        nonlocal last
        last = outcome(node, path, **query)
        return isinstance(last, dict) and condition(last)
    wait_until(holds, 60, lambda: f"{path}: {last}")
    return last


def refusal(node, path, status, **query):
    """Waits for that status, because the node may lack recent metadata."""
    last = None

    def refused():
        nonlocal last
        last = outcome(node, path, **query)
        return isinstance(last, ApiError) and last.status == status
    wait_until(refused, 60, lambda: f"{path}: {last}")
    return last


def lasting(status):
    """Without the members that change on an idle cluster."""
    return {key: value for key, value in status.items() if key not in ("active_ms", "log_end_offset", "committed_end_offset")}


@case()
def console_reports_are_the_same_on_each_node_and_follow_a_failover(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    nodes = cluster.brokers
    leader = eventually(nodes[1], "/controller", lambda status: status["brokers"]["active"] == 3)["node_id"]
    first, second = (number for number in nodes if number != leader)
    create_on(nodes[first], "t", [leader, first, second])
    cluster.in_sync("t", 3)
    for node in nodes.values():
        eventually(node, "/controller", lambda status: lasting(status) == lasting(
            json.loads(get(nodes[status["node_id"]], "/controller")[1])) and sum(status["partitions"].values()) == 1)
    assert refusal(nodes[first], "/controller/history", 404, topic="t", partition=1).code == "UNKNOWN_TOPIC_OR_PARTITION"
    refusal(nodes[first], "/controller/history", 400, topic="t", partition=-1)

    # Followers have fetched the batch too, but only the consumer counts.
    records = batch([b"x" * 100] * 5)
    append(nodes[leader], "t", records)
    fetched = call(nodes[leader].port, "Fetch", 12, fetch("t"))["responses"][0]["partitions"][0]["records"]
    assert len(fetched) == len(records)
    traffic = eventually(nodes[first], "/traffic", lambda t: len(t["brokers"]) == 3 and t["brokers"][leader - 1]["produce_times"])
    assert not traffic["warnings"]
    assert {b["id"]: (b["records_in"], b["bytes_in"], b["bytes_out"]) for b in traffic["brokers"]} == {
        leader: (5, len(records), len(records)), first: (0, 0, 0), second: (0, 0, 0)}
    assert all(abs(b["started_ms"] + b["uptime_ms"] - time.time() * 1000) < 60_000 for b in traffic["brokers"])

    nodes[leader].kill9()
    eventually(nodes[first], "/controller", lambda status: status["node_id"] != leader)
    assert [b["id"] for b in Console(nodes[second]).get("/traffic")["brokers"]] == [first, second]


@case()
def console_reports_show_a_killed_broker_with_a_separate_controller(context):
    cluster = Cluster(context, ["moldau"] * 2)
    cluster.brokers[2].properties["moldau.admin.listener"] = "none"
    cluster.start()
    controller = cluster.controller
    create_on(cluster.brokers[1], "t", [1, 2])
    for node in (controller, cluster.brokers[1]):
        assert eventually(node, "/controller", lambda status: status["brokers"]["active"] == 2)["node_id"] == CONTROLLER_ID
    assert eventually(controller, "/health", lambda verdict: verdict["healthy"] and verdict["partitions"] == 1)["brokers"] == 2

    cluster.brokers[1].kill9()
    history = eventually(controller, "/controller/history", lambda h: h["now"]["leader"] == 2, topic="t", partition=0)
    last = history["transitions"][-1]
    assert (last["broker"], last["before"]["isr"], last["after"]["isr"]) == (1, [1, 2], [2]), history
    verdict = eventually(controller, "/health", lambda v: v["affected_partitions"])
    assert not verdict["healthy"] and [(p["topic"], p["isr"]) for p in verdict["affected_partitions"]] == [("t", [2])], verdict
    assert [broker["id"] for broker in Console(controller).get("/traffic")["brokers"]] == [2]

    cluster.brokers[2].kill9()
    assert reasons(Console(controller).get("/health")) == {"no_current_metadata"}


@case(full=True)
def console_reports_without_a_controller_or_with_a_stopped_broker(context):
    cluster = Cluster(context, ["moldau"] * 2, overrides={"broker.session.timeout.ms": "600000"}).start()
    node = cluster.brokers[1]
    cluster.brokers[2].process.signal(signal.SIGSTOP)
    traffic = Console(node).get("/traffic")
    cluster.brokers[2].process.signal(signal.SIGCONT)
    assert [broker["id"] for broker in traffic["brokers"]] == [1] and "Broker 2 did not respond" in traffic["warnings"][0], traffic

    cluster.controller.kill9()
    assert reasons(Console(node).get("/health")) == {"no_active_controller"}
    started = time.monotonic()
    error = outcome(node, "/controller")
    assert (error.status, error.code) == (503, "NOT_CONTROLLER") and time.monotonic() - started < 7, error
    assert len(Console(node).get("/traffic")["brokers"]) == 2
    cluster.controller.start()
    eventually(node, "/controller", lambda status: status["node_id"] == CONTROLLER_ID)


@case(full=True)
def console_reports_do_not_hold_up_a_shutdown(context):
    """The stopped voter keeps the survey of the health report waiting."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    leader = eventually(cluster.brokers[1], "/controller", bool)["node_id"]
    stopping, stalled = (node for number, node in cluster.brokers.items() if number != leader)
    with Connection(stopping.port) as connection:
        connection.call("ApiVersions", 0, {})
        stalled.process.signal(signal.SIGSTOP)
        connection.send("DescribeCluster", 2, {"report": HEALTH})
        stopping.stop(within=30)
        stalled.process.signal(signal.SIGCONT)
        response = connection.receive()
    assert response["error_code"] == 8 or json.loads(response["report"])["reasons"], response


def join_classic(connection, group):
    """The group has no other member, or is a consumer group."""
    request = join(group, metadata=subscription("t"), session=600_000)

    def member_id():
        response = connection.call("JoinGroup", 9, request, "shop")
        return response["error_code"] == 79 and response["member_id"]
    member = wait_until(member_id, 60, f"a member id of {group}")
    joined = connection.call("JoinGroup", 9, request | {"member_id": member}, "shop")
    assert connection.call("SyncGroup", 5, sync(group, joined["generation_id"], member), "shop")["error_code"] == 0
    return member


@case()
def console_reports_rebalances_of_both_protocols(context):
    node = context.new_broker(GROUPS).start()
    create_on(node, "t", [1])
    refusal(node, "/group/rebalances", 404, id="g")
    assert [topic["name"] for topic in call(node.port, "Metadata", 12, {"topics": None})["topics"]] == ["t"]
    create_on(node, OFFSETS, [1])

    def rebalances():
        found = eventually(node, "/group/rebalances", bool, id="g")["rebalances"]
        assert all(abs(each["at_ms"] - time.time() * 1000) < 600_000 for each in found)
        return [(each["epoch"], each["reason"]) for each in found]

    def cause(member, action):
        return f'member "{member}" (client "shop" at 127.0.0.1) {action}'

    with Connection(node.port) as connection:
        def heartbeat(body):
            response = connection.call("ConsumerGroupHeartbeat", 1, body, "shop")
            assert response["error_code"] == 0, response
            return response["member_epoch"]

        member = join_classic(connection, "g")
        connection.call("LeaveGroup", 5, leave("g", (member, None)), "shop")
        expected = [(1, cause(member, 'joined; client reason: "a test"')), (2, cause(member, 'left; client reason: "done"'))]
        assert rebalances() == expected

        # The group becomes a consumer group, which a classic member joins and leaves.
        epoch = heartbeat(joining("g", "m", ["t"]))
        member = join_classic(connection, "g")
        connection.call("LeaveGroup", 5, leave("g", (member, None)), "shop")
        heartbeat(owning("g", "m", -1))
        expected += enumerate([cause("m", "joined"), cause(member, 'joined; client reason: "a test"'),
                               cause(member, 'left; client reason: "done"'), cause("m", "left")], epoch)
        assert rebalances() == expected

        for number in range(8):
            heartbeat(joining("g", f"m{number}", ["t"]))
            heartbeat(owning("g", f"m{number}", -1))
        assert [reason for _, reason in rebalances()] == [cause(f"m{n}", action) for n in range(8) for action in ("joined", "left")]

        assert connection.call("DeleteGroups", 2, {"groups_names": ["g"]})["results"][0]["error_code"] == 0
        assert refusal(node, "/group/rebalances", 404, id="g").code == "GROUP_ID_NOT_FOUND"
        epoch = heartbeat(joining("g", "new", ["t"]))
        assert rebalances() == [(epoch, cause("new", "joined"))]


@case()
def console_reports_need_the_describe_permission(context):
    node = add_users(context.new_broker(GROUPS), ["viewer", "nobody"]).start()
    create_on(node, "t", [1])
    create_on(node, OFFSETS, [1])
    with Connection(node.port) as connection:
        join_classic(connection, "g")
    create_acls([node.port], [acl("viewer", "Describe", "Cluster", CLUSTER), acl("viewer", "Describe", "Group", "g")])
    requests = [("DescribeQuorum", QUORUM | {"report": STATUS}),
                ("DescribeQuorum", QUORUM | {"report": HISTORY, "report_partition": {"topic_name": "t", "partition_index": 0}}),
                ("DescribeCluster", {"report": HEALTH}), ("DescribeCluster", {"report": TRAFFIC})]
    rebalances = {"groups": ["g"], "report_rebalances": True}
    with log_in(node.users_port, "viewer") as viewer, log_in(node.users_port, "nobody") as nobody:
        for api, request in requests:
            assert json.loads(viewer.call(api, 2, request)["report"])
            denied = nobody.call(api, 2, request)
            assert denied["error_code"] == 31 and "report" not in denied, denied
        assert len(viewer.call("DescribeGroups", 6, rebalances)["groups"][0]["rebalances"]) == 1
        denied = nobody.call("DescribeGroups", 6, rebalances)["groups"][0]
        assert denied["error_code"] == 30 and "rebalances" not in denied, denied
        assert "report" not in viewer.call("DescribeQuorum", 2, QUORUM) | nobody.call("DescribeCluster", 2, {})
        assert "rebalances" not in viewer.call("DescribeGroups", 6, {"groups": ["g"]})["groups"][0]

    viewer, nobody = (Console(node).log_in(user, "secret") for user in ("viewer", "nobody"))
    for path, query in {"/health": {}, "/traffic": {}, "/controller": {}, "/controller/history": {"topic": "t", "partition": 0},
                        "/group/rebalances": {"id": "g"}}.items():
        assert viewer.get(path, **query)
        try:
            raise AssertionError(nobody.get(path, **query))
        except ApiError as error:
            assert error.status == 403, error


@case(full=True)
def console_reports_before_controllers_register(context):
    """Only a controller that is also a broker is known to have reports."""
    both = context.new_broker(folder="both")
    cluster = Cluster(context, ["moldau"])
    for node in (both, cluster.controller, cluster.brokers[1]):
        node.format_arguments = ("--release-version", "3.6")
    assert eventually(both.start(), "/controller", bool)["node_id"] == 1
    # start() of a controller waits for its registration.
    for node in (cluster.controller, cluster.brokers[1]):
        node.launch()
    cluster.brokers[1].start_waiting()
    assert "metadata.version 3.7" in refusal(cluster.brokers[1], "/controller", 501).message


@case(full=True, within=300)
def console_reports_with_a_kafka_controller(context):
    cluster = Cluster(context, ["moldau", "kafka"], controller="kafka")
    cluster.formatted = False  # each node formats its directory with its own program
    node = cluster.start().brokers[1]
    assert refusal(node, "/controller", 501).message == (
        f"The active controller, node {CONTROLLER_ID}, runs Apache Kafka, which does not report its status.")
    traffic = eventually(node, "/traffic", lambda t: t["warnings"])
    assert [broker["id"] for broker in traffic["brokers"]] == [1] and "Broker 2 runs Apache Kafka" in traffic["warnings"][0], traffic
    eventually(node, "/health", lambda verdict: verdict["healthy"])
    create_on(node, OFFSETS, [2])
    assert "broker 2" in refusal(node, "/group/rebalances", 501, id="g").message
    assert "broker 2" in refusal(node, "/group/history", 501, id="g").message
    assert "its clients" in refusal(node, "/brokers/2/clients", 501).message
    eventually(node, "/traffic/history", lambda history: "Broker 2 runs Apache Kafka" in str(history["warnings"]))
    eventually(node, "/brokers/2/disks", lambda listed: listed["disks"])


@case(full=True, within=300)
def console_reports_through_a_kafka_broker(context):
    cluster = Cluster(context, ["kafka"])
    cluster.formatted = False  # each node formats its directory with its own program
    cluster.start()
    assert eventually(cluster.controller, "/controller", lambda status: status["brokers"]["active"] == 1)["node_id"] == CONTROLLER_ID
    refusal(cluster.controller, "/controller/history", 404, topic="t", partition=0)
    refusal(cluster.controller, "/health", 501)
