"""The console's API for groups, their offsets, transactions and reassignments."""
import struct
import time

from harness.acls import CLUSTER, acl, add_users, create_acls
from harness.batches import batch
from harness.bodies_groups import commit, join, joining, sync
from harness.cases import case
from harness.client import Connection, call
from harness.cluster import Cluster, stalled
from harness.console import ApiError, Console, refusal
from harness.topics import OFFSETS, append, create_on, delete_on, throttled, topic_metadata
from harness.waiting import wait_until

QUICK = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "2", "transaction.state.log.num.partitions": "2"}
INVALID = (400, "INVALID_REQUEST")
NO_GROUP = (404, "GROUP_ID_NOT_FOUND")
ODD_IDS = ("a/b c", "<img src=x onerror=alert(1)>", "Zürich-東京", "a+b&id=%41")
INT64_MAX = 2**63 - 1


def succeeds(node, api, version, request, error_of=lambda response: response["error_code"]):
    """Repeats the request while coordinators load and leaders start."""
    def response():
        found = call(node.port, api, version, request)
        return None if error_of(found) else found
    return wait_until(response, 60, f"{api} to succeed")


def eventually(method, *arguments, until=lambda _: True, **query):
    def response():
        try:
            found = method(*arguments, **query)
        except ApiError:
            return None
        return found if until(found) else None
    return wait_until(response, 60, lambda: method(*arguments, **query))


def store(node, group, topic, *offsets):
    succeeds(node, "FindCoordinator", 3, {"key": group})
    succeeds(node, "OffsetCommit", 7, commit(group, topic, list(enumerate(offsets))),
             lambda response: any(p["error_code"] for p in response["topics"][0]["partitions"]))


def join_classic(node, group, assignment, protocol_type="consumer"):
    with Connection(node.port) as connection:
        def member_id():
            return connection.call("JoinGroup", 9, join(group, protocol_type=protocol_type), "shop")["member_id"]
        member = wait_until(member_id, 60, "a member id")
        joined = connection.call("JoinGroup", 9, join(group, member, protocol_type=protocol_type, session=600_000), "shop")
        request = sync(group, joined["generation_id"], member, [(member, assignment)], protocol_type=protocol_type)
        assert connection.call("SyncGroup", 5, request, "shop")["error_code"] == 0


def assignment_of(topic, *indexes):
    return struct.pack(f">hih{len(topic)}si{len(indexes)}ii", 0, 1, len(topic), topic.encode(), len(indexes), *indexes, -1)


def lags(group):
    return [(o["topic"], o["partition"], o["committed"], o["end_offset"], o["lag"], o["member"]) for o in group["offsets"]]


def offsets(*triples):
    return {"offsets": [{"topic": topic, "partition": partition, "offset": offset} for topic, partition, offset in triples]}


def moves(*triples, **more):
    return {"moves": [{"topic": topic, "partition": partition, "replicas": replicas} for topic, partition, replicas in triples], **more}


def partitions(*pairs):
    return {"partitions": [{"topic": topic, "partition": partition} for topic, partition in pairs]}


def with_orders(node):
    """Its two partitions end at 10 and 20."""
    create_on(node, "orders", [1], [1])
    for partition, count in enumerate((10, 20)):
        append(node, "orders", batch([b"x"] * count), partition)
    return node


@case()
def console_shows_groups_of_every_kind(context):
    node = with_orders(context.new_broker(QUICK).start())
    console = Console(node)
    assert console.get("/groups") == {"matching": 0, "groups": [], "warnings": []}
    assert refusal(console.get, "/group", id="none") == NO_GROUP
    assert topic_metadata(node, OFFSETS)["error_code"] == 3

    for name in ODD_IDS:
        store(node, name, "orders", 4, 500)
    store(node, "classic", "orders", 3)
    join_classic(node, "classic", assignment_of("orders", 1))
    join_classic(node, "connect", b"\0\1 not a consumer's", "connect")
    store(node, "modern", "orders", 1, 2)
    succeeds(node, "ConsumerGroupHeartbeat", 1, joining("modern", "m", ["orders"]))

    listed = eventually(console.get, "/groups", until=lambda page: not page["warnings"])
    assert {g["id"]: (g["type"], g["members"], g["lag"]) for g in listed["groups"]} == dict.fromkeys(ODD_IDS, ("classic", 0, 6)) | {
        "classic": ("classic", 1, 27), "connect": ("classic", 1, None), "modern": ("consumer", 1, 27)}
    ids = [g["id"] for g in listed["groups"]]
    page = console.get("/groups", from_=2, limit=3)
    assert ids == sorted(ids) and (page["matching"], [g["id"] for g in page["groups"]]) == (7, ids[2:5])
    assert console.get("/groups", from_=2**31 - 1)["groups"] == []
    assert [g["id"] for g in console.get("/groups", search="<IMG")["groups"]] == [ODD_IDS[1]]
    for name in ODD_IDS:
        group = console.get("/group", id=name)
        assert (group["id"], group["state"], lags(group)) == (name, "Empty", [("orders", 0, 4, 10, 6, None), ("orders", 1, 500, 20, None, None)])
    classic = console.get("/group", id="classic")
    assert lags(classic) == [("orders", 0, 3, 10, 7, None), ("orders", 1, None, 20, 20, 0)]
    assert [(m["client_id"], m["assignment"]) for m in classic["members"]] == [("shop", [{"topic": "orders", "partitions": [1]}])]
    connect = console.get("/group", id="connect")
    assert (connect["members"][0]["assignment"], connect["offsets"], connect["lag"]) == ([], [], None)
    modern = console.get("/group", id="modern")
    assert (modern["type"], [m["id"] for m in modern["members"]], modern["lag"]) == ("consumer", ["m"], 27)

    assert refusal(console.get, "/group", id="x" * 3000) == refusal(console.get, "/group", id="") == NO_GROUP
    assert refusal(console.get, "/group") == refusal(console.get, "/groups", limit=501) == INVALID
    delete_on(node, "orders")
    assert lags(console.get("/group", id="classic"))[-1] == ("orders", 1, None, None, None, 0)
    assert console.get("/groups")["matching"] == 7


@case()
def console_leaves_out_an_assignment_that_is_too_large(context):
    node = context.new_broker(QUICK).start()
    succeeds(node, "FindCoordinator", 3, {"key": "large"})
    join_classic(node, "large", assignment_of("t" * 32_000, *range(1000)))
    group = Console(node).get("/group", id="large")
    assert (len(group["offsets"]), len(group["members"][0]["assignment"])) == (0, 0)
    assert group["warnings"] == ["The members' assignments are too large, so some are missing."]


@case()
def console_previews_and_commits_offsets(context):
    node = with_orders(context.new_broker(QUICK).start())
    console = Console(node)
    store(node, "a/b", "orders", 4)

    def preview(to, group="a/b", **more):
        response = console.post("/group/offsets/preview", {"to": to, **more}, id=group)
        return [(o["committed"], o["offset"], o["end_offset"]) for o in response["offsets"]]
    assert preview("earliest") == preview("shift", value=-INT64_MAX - 1) == preview("time", value=0) == [(4, 0, 10)]
    assert preview("latest") == preview("shift", value=INT64_MAX) == [(4, 10, 10)]
    assert refusal(preview, "time", value=INT64_MAX) == INVALID
    assert preview("offset", value=15, topic="orders") == [(4, 10, 10), (None, 15, 20)]
    assert preview("shift", value=-1, topic="orders") == [(4, 3, 10), (None, 19, 20)]
    for body in ({}, [], {"to": "never"}, {"to": "offset"}, {"to": "time", "value": -1}, {"to": "shift", "value": 2**63},
                 {"to": "latest", "value": 1}):
        assert refusal(console.post, "/group/offsets/preview", body, id="a/b") == INVALID, body
    assert refusal(preview, "latest", topic="none") == (404, "UNKNOWN_TOPIC_OR_PARTITION")
    assert refusal(preview, "latest", group="none") == refusal(console.put, "/group/offsets", offsets(("orders", 0, 1)), id="none") == NO_GROUP
    for body in (offsets(), offsets(("orders", 0, -1)), offsets(("orders", -1, 0)), offsets(("orders", 0, 1), ("orders", 0, 2))):
        assert refusal(console.put, "/group/offsets", body, id="a/b") == INVALID, body

    assert console.put("/group/offsets", offsets(("orders", 0, 2), ("orders", 1, INT64_MAX)), id="a/b") == {"warnings": []}
    assert lags(console.get("/group", id="a/b")) == [("orders", 0, 2, 10, 8, None), ("orders", 1, INT64_MAX, 20, None, None)]
    try:
        raise AssertionError(console.put("/group/offsets", offsets(("orders", 0, 5), ("orders", 1, 6), ("orders", 2, 7)), id="a/b"))
    except ApiError as error:
        assert error.message == "Changed: orders-0 to orders-1. Not changed: orders-2 (no such partition).", error
    join_classic(node, "a/b", assignment_of("orders", 0))
    assert refusal(console.put, "/group/offsets", offsets(("orders", 0, 0)), id="a/b") == (409, "NON_EMPTY_GROUP")
    assert preview("earliest") == [(5, 0, 10), (6, 0, 20)]
    assert console.get("/groups")["matching"] == 1


@case()
def console_lists_open_transactions(context):
    node = with_orders(context.new_broker(QUICK).start())
    console = Console(node)
    assert console.get("/transactions") == {"total": 0, "transactions": [], "warnings": []}
    producers = {}
    for name in (ODD_IDS[1], "idle"):
        succeeds(node, "FindCoordinator", 3, {"key": name, "key_type": 1})
        given = succeeds(node, "InitProducerId", 4, {"transactional_id": name, "transaction_timeout_ms": 600_000})
        producers[name] = {"transactional_id": name, "producer_id": given["producer_id"], "producer_epoch": given["producer_epoch"]}
    producer = producers[ODD_IDS[1]]
    request = {f"v3_and_below_{key}": value for key, value in (producer | {"topics": [{"name": "orders", "partitions": [1, 0]}]}).items()}
    succeeds(node, "AddPartitionsToTxn", 3, request,
             lambda response: response["results_by_topic_v3_and_below"][0]["results_by_partition"][0]["partition_error_code"])
    (one,) = console.get("/transactions")["transactions"]
    assert (one["id"], one["state"], one["producer_id"], one["timeout_ms"]) == (ODD_IDS[1], "Ongoing", producer["producer_id"], 600_000)
    assert one["partitions"] == [{"topic": "orders", "partitions": [0, 1]}] and abs(one["started_ms"] + one["open_ms"] - time.time() * 1000) < 60_000
    succeeds(node, "EndTxn", 3, producer | {"committed": False})
    eventually(console.get, "/transactions", until=lambda listed: listed["total"] == 0)


@case()
def console_shows_of_groups_and_throttles_what_a_user_may_see(context):
    node = with_orders(add_users(context.new_broker(QUICK | {"moldau.console.listener.name": "USERS"}), ["alice"]).start())
    create_acls([node.port], [acl("alice", "Describe", "Group", "open-", prefixed=True)])
    alice = Console(node).log_in("alice", "secret")
    forbidden = (403, "GROUP_AUTHORIZATION_FAILED")
    assert (refusal(alice.get, "/group", id="open-x"), refusal(alice.get, "/group", id="closed")) == (NO_GROUP, forbidden)
    for name in ("open-classic", "open-modern", "closed"):
        store(node, name, "orders", 1)
    join_classic(node, "open-classic", assignment_of("orders", 0))
    succeeds(node, "ConsumerGroupHeartbeat", 1, joining("open-modern", "m", ["orders"]))
    assert [(g["id"], g["lag"]) for g in alice.get("/groups")["groups"]] == [("open-classic", None), ("open-modern", None)]
    assert lags(alice.get("/group", id="open-classic")) == [("orders", 0, None, None, None, 0)]
    modern = alice.get("/group", id="open-modern")
    assert (modern["type"], modern["members"], len(modern["warnings"])) == ("consumer", [], 1), modern
    assert refusal(alice.get, "/group", id="closed") == forbidden
    assert alice.get("/transactions") == {"total": 0, "transactions": [], "warnings": []}

    no_right = (403, "CLUSTER_AUTHORIZATION_FAILED")
    assert refusal(alice.get, "/reassignments") == no_right
    create_acls([node.port], [acl("alice", "Describe", "Cluster", CLUSTER)])
    assert alice.get("/reassignments") == {"total": 0, "reassignments": [], "throttle": None, "warnings": []}
    assert refusal(alice.delete, "/reassignments/throttle") == no_right
    create_acls([node.port], [acl("alice", "Describe", "Topic", "orders")])
    assert refusal(alice.post, "/reassignments", moves(("orders", 0, [1]))) == no_right


def two_brokers(context):
    """Broker 1 is also the controller. A stalled broker 2 stays unfenced."""
    cluster = Cluster(context, ["moldau"] * 2, controller=None, only_brokers=1, properties=QUICK,
                      overrides={"broker.session.timeout.ms": "60000", "broker.crash.detection.enable": "false"})
    return cluster.start().brokers.values()


@case()
def console_plans_throttles_and_cancels_reassignments(context):
    first, _ = two_brokers(context)
    console = Console(first)
    create_on(first, "t", [1], [1])
    for records in [batch([b"x" * 100_000])] * 60:
        append(first, "t", records)

    def plan(**request):
        return [(m["partition"], m["current"], m["replicas"]) for m in console.post("/reassignments/plan", request)["moves"]]
    assert plan() == [] and plan(topics=["t"], brokers=[2]) == [(0, [1], [2]), (1, [1], [2])]
    assert sorted(target for _, _, target in plan(replication_factor=2)) == [[1, 2], [2, 1]] and len(plan(balance=True)) == 1
    for request in ({"brokers": []}, {"brokers": [1, 1]}, {"brokers": [9]}, {"brokers": [-1]}, {"topics": []}, {"replication_factor": 0}):
        assert refusal(plan, **request) == INVALID, request
    assert refusal(plan, replication_factor=32767) == (400, "INVALID_REPLICATION_FACTOR")
    assert refusal(plan, topics=["none"]) == (404, "UNKNOWN_TOPIC_OR_PARTITION")
    for body in (moves(), moves(("t", 0, [])), moves(("t", 0, [2, 2])), moves(("t", 0, [1, -1])), moves(("t", 0, [1]), ("t", 0, [2])),
                 moves(("t", 0, [2]), throttle=0)):
        assert refusal(console.post, "/reassignments", body) == INVALID, body
    assert refusal(console.post, "/reassignments/cancel", partitions()) == INVALID
    assert refusal(console.post, "/reassignments/cancel", partitions(("t", 0))) == (409, "NO_REASSIGNMENT_IN_PROGRESS")

    def throttle_is(rate):
        return eventually(console.get, "/reassignments", until=lambda listed: listed["throttle"] == rate and not listed["warnings"])
    unknown_broker = (400, "INVALID_REPLICA_ASSIGNMENT")
    assert refusal(console.post, "/reassignments", moves(("t", 0, [2, 9]), throttle=5)) == unknown_broker
    assert throttle_is(None)["total"] == 0
    wait_until(lambda: not throttled(first, "t"), 30, "the removal of the topic's throttle")

    assert refusal(console.post, "/reassignments", moves(("t", 0, [2]), ("t", 7, [2]))) == (404, "UNKNOWN_TOPIC_OR_PARTITION")
    assert console.get("/reassignments")["total"] == 0
    console.post("/reassignments", moves(("t", 0, [2]), throttle=1000))
    (running,) = throttle_is(1000)["reassignments"]
    assert (running["adding"], running["removing"], running["isr"]) == ([2], [1], [1]), running
    assert 0 <= running["copied_bytes"] < running["total_bytes"] and running["total_bytes"] > 6_000_000, running
    assert refusal(console.post, "/reassignments", moves(("t", 1, [9]), throttle=5)) == unknown_broker
    throttle_is(1000)
    assert refusal(console.delete, "/reassignments/throttle") == (409, "REASSIGNMENT_IN_PROGRESS")
    assert len(console.post("/reassignments/cancel", partitions(("t", 0), ("t", 1)))["warnings"]) == 1
    assert console.delete("/reassignments/throttle") == {"warnings": []}
    assert throttle_is(None)["total"] == 0
    wait_until(lambda: not throttled(first, "t") and plan(brokers=[1]) == [], 30, "the former replicas, without a throttle")


@case(full=True)
def console_shows_groups_while_a_broker_is_stalled(context):
    first, second = two_brokers(context)
    console = Console(first)
    create_on(first, OFFSETS, [1], [2])
    create_on(first, "t", [1], [2])
    append(first, "t", batch([b"x"] * 10), 0)
    append(second, "t", batch([b"x"] * 20), 1)
    store(first, "b", "t", 1, 2)  # the hashes of "b" and "a" choose partitions 0 and 1
    store(second, "a", "t", 1, 2)
    eventually(console.get, "/groups", until=lambda page: [g["lag"] for g in page["groups"]] == [27, 27])

    def in_time(method, *arguments, **query):
        began = time.monotonic()
        result = method(*arguments, **query)
        assert time.monotonic() - began < 7, "it waited for the whole timeout"
        return result
    with stalled(second):
        group = in_time(console.get, "/group", id="b")
        assert lags(group) == [("t", 0, 1, 10, 9, None), ("t", 1, 2, None, None, None)] and "Broker 2" in group["warnings"][0], group
        listed = in_time(console.get, "/groups")
        assert [(g["id"], g["lag"]) for g in listed["groups"]] == [("b", 9)] and listed["warnings"], listed
        assert in_time(console.get, "/reassignments")["warnings"]
        unavailable = (503, "BROKER_NOT_AVAILABLE")
        assert in_time(refusal, console.get, "/group", id="a") == unavailable
        assert in_time(refusal, console.post, "/group/offsets/preview", {"to": "latest"}, id="b") == unavailable
        assert in_time(refusal, console.post, "/reassignments", moves(("t", 0, [2]), throttle=5)) == unavailable

    second.stop()
    eventually(console.get, "/groups", until=lambda page: page["matching"] == 1 and "no leader" in page["warnings"][0])
    assert console.get("/group", id="b")["lag"] == 9
    assert refusal(console.post, "/group/offsets/preview", {"to": "latest"}, id="b") == (503, "LEADER_NOT_AVAILABLE")
    assert in_time(refusal, console.get, "/group", id="a") == (503, "COORDINATOR_NOT_AVAILABLE")
    assert console.get("/reassignments") == {"total": 0, "reassignments": [], "throttle": None, "warnings": []}
