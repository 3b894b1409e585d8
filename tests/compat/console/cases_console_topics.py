"""The console's API for the cluster, topics, their configuration and their records."""
import base64
import signal

from harness.acls import acl, add_users, create_acls
from harness.batches import batch, record
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, long_timeouts
from harness.console import Console, refusal
from harness.raw_producer import RawProducer
from harness.topics import create
from harness.waiting import wait_until


def new_topic(console, name, **fields):
    console.post("/topics", {"name": name, **fields})
    wait_until(lambda: all(p["end_offset"] == 0 for p in console.get(f"/topics/{name}")["partitions"]), 30, f"the leaders of {name}")


def append(node, topic, records, partition=0):
    response = call(node.port, "Produce", 9, {"transactional_id": None, "acks": -1, "timeout_ms": 20000, "topic_data": [
        {"name": topic, "partition_data": [{"index": partition, "records": records}]}]})
    assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response


def read(console, topic, start, **query):
    return console.post(f"/topics/{topic}/records/read", {"start": start, **query})


def texts(page):
    return [one["value"]["text"] for one in page["records"]]


def read_to_end(console, topic, **query):
    found, positions = [], []
    while True:
        page = read(console, topic, "positions", positions=positions, **query)
        found += texts(page)
        if page["remaining"] == 0:
            return found
        assert page["positions"] != positions, page
        positions = page["positions"]


def summary(console, name):
    return next(topic for topic in console.get("/topics")["topics"] if topic["name"] == name)


@case()
def console_creates_configures_and_deletes_topics(context):
    node = context.new_broker().start()
    console = Console(node)
    new_topic(console, "orders", partitions=2, configs={"retention.ms": "-1"})
    console.post("/topics/orders/partitions", {"count": 3})
    records = batch([b"a", b"b"])
    append(node, "orders", records, 1)
    wait_until(lambda: summary(console, "orders")["size_bytes"] == len(records), 30, "the size")
    assert summary(console, "orders") == {"name": "orders", "internal": False, "partitions": 3, "replication_factor": 1, "offline": 0,
                                          "under_replicated": 0, "placeholders": 0, "size_bytes": len(records)}
    cluster = console.get("/cluster")
    broker, = cluster["brokers"]
    assert (cluster["topics"], cluster["partitions"], broker["leaders"], broker["replicas"], cluster["warnings"]) == (1, 3, 3, 3, [])
    assert cluster["quorum"]["members"] == [{"id": broker["id"], "voter": True, "lag": 0, "last_fetch_age_ms": 0}]
    page = console.get("/topics/orders", from_=1, limit=1)
    assert (page["partition_count"], page["matching"], page["warnings"]) == (3, 3, [])
    assert page["partitions"] == [{"partition": 1, "leader": broker["id"], "start_offset": 0, "end_offset": 2, "placeholders": 0, "replicas": [
        {"broker": broker["id"], "in_sync": True, "offline": False, "moving": None, "lag": 0}]}]
    assert console.get("/topics/orders", from_=2**31 - 1)["partitions"] == []
    assert console.get("/topics/orders", problems=True)["matching"] == 0
    assert console.get("/slow-replicas") == {"topics": 0, "partitions": 0, "total": 0, "replicas": [], "warnings": []}

    console.patch("/topics/orders/configs", {"configs": {"retention.ms": None, "cleanup.policy": "compact"}}, yes=True)
    configs = {entry["name"]: entry for entry in console.get("/topics/orders/configs")["configs"]}
    assert configs["retention.ms"]["source"] != "DYNAMIC_TOPIC_CONFIG"
    assert configs["cleanup.policy"]["documentation"]
    assert [(s["value"], s["source"]) for s in configs["cleanup.policy"]["synonyms"]] == [
        ("compact", "DYNAMIC_TOPIC_CONFIG"), ("delete", "DEFAULT_CONFIG")]

    for body in (None, [], {}, {"name": ""}, {"name": "a/b"}, {"name": "x" * 250}, {"name": "a", "partitions": 0},
                 {"name": "a", "partitions": 2**31}, {"name": "a", "partitions": 2**31 - 1}, {"name": "a", "replication_factor": 2**15},
                 {"name": "a", "partition": 1}, {"name": "a", "configs": []}, {"name": "a", "configs": {"retention.ms": None}},
                 {"name": "a", "configs": {"unknown": "1"}}):
        assert refusal(console.post, "/topics", body)[0] in (400, 403), body  # too many partitions are a POLICY_VIOLATION
    assert refusal(console.post, "/topics", {"name": "orders"}) == (409, "TOPIC_ALREADY_EXISTS")
    assert refusal(console.post, "/topics/orders/partitions", {"count": 2}) == (400, "INVALID_PARTITIONS")
    for configs in (None, {}, {"retention.ms": 1}, {"retention.ms": "soon"}, {"k" * 40000: "1"}, {"retention.ms": "1" * 40000}):
        assert refusal(console.patch, "/topics/orders/configs", {"configs": configs})[0] == 400
    assert refusal(console.get, "/topics/orders", limit=501)[0] == 400
    assert refusal(console.post, "/topics", {"name": "__consumer_offsets"})[0] == 400
    assert refusal(console.delete, "/topics/__consumer_offsets")[0] == 409
    assert refusal(console.post, "/topics/__consumer_offsets/partitions", {"count": 99})[0] == 400

    console.delete("/topics/orders")
    for method, path, *body in ((console.get, ""), (console.delete, ""), (console.get, "/configs"), (console.post, "/partitions", {"count": 9}),
                                (console.patch, "/configs", {"configs": {"retention.ms": "1"}}), (console.post, "/records", {}),
                                (console.post, "/records/read", {"start": "oldest"})):
        assert refusal(method, "/topics/orders" + path, *body) == (404, "UNKNOWN_TOPIC_OR_PARTITION"), path
    assert console.get("/topics")["topics"] == []


@case()
def console_produces_and_reads_any_bytes(context):
    node = context.new_broker().start()
    console = Console(node)
    new_topic(console, "t")
    binary = {"base64": base64.b64encode(b"\xff\x00").decode()}
    assert console.post("/topics/t/records", {}) == {"partition": 0, "offset": 0}
    console.post("/topics/t/records", {"key": binary, "value": {"text": "<b>é\0"},
                                       "headers": [{"key": "Trace", "value": None}, {"key": "", "value": {"text": ""}}]})
    append(node, "t", batch([b""], records=record(0, 0, None, "€".encode() * 30000, [(b"\xff", b"1")] * 101), max_time=0))
    append(node, "t", batch([bytes(17 << 20)], gzip=True))
    append(node, "t", batch([b"last"], gzip=True))
    page = read(console, "t", "oldest")
    null, mixed, large, last = page["records"]
    assert (null["key"], null["value"], null["headers"]) == (None, None, [])
    assert (mixed["key"], mixed["value"]) == (binary | {"size": 2}, {"text": "<b>é\0", "size": 6})
    assert mixed["headers"] == [{"key": "Trace", "value": None}, {"key": "", "value": {"text": "", "size": 0}}]
    assert large["value"] == {"text": "€" * 21845, "size": 90000, "truncated": True}
    assert [header["key"] for header in large["headers"]] == ["\ufffd"] * 100
    assert (last["offset"], page["remaining"], len(page["warnings"])) == (4, 0, 2), page["warnings"]
    assert [one["offset"] for one in read(console, "t", "oldest", filter="tRACE")["records"]] == [1]

    for body in ({"key": "k"}, {"key": {}}, {"value": {"base64": "!"}}, {"value": {"text": "a", "base64": ""}}, {"partition": -1},
                 {"value": {"text": "a", "truncated": True}}, {"headers": [{"value": None}]}):
        assert refusal(console.post, "/topics/t/records", body)[0] == 400, body
    assert refusal(console.post, "/topics/t/records", {"partition": 1})[0] == 404
    console.patch("/topics/t/configs", {"configs": {"max.message.bytes": "100"}})
    assert refusal(console.post, "/topics/t/records", {"value": {"text": "x" * 200}})[1] == "MESSAGE_TOO_LARGE"
    for start, query in (("latest", {}), ("offset", {}), ("offset", {"offset": -1}), ("time", {"time": 2**63 - 1}), ("positions", {}),
                         ("oldest", {"limit": 0}), ("oldest", {"limit": 501}), ("positions", {"positions": [{"partition": 0, "offset": 0}] * 2})):
        assert refusal(read, console, "t", start, **query)[0] == 400, (start, query)
    assert refusal(read, console, "t", "oldest", partition=1)[0] == 404
    for start, query in (("offset", {"offset": 2**63 - 1}), ("time", {"time": 2**63 - 3}),
                         ("positions", {"positions": [{"partition": 0, "offset": 2**63 - 1}]})):
        page = read(console, "t", start, **query)
        assert (page["records"], page["positions"]) == ([], [{"partition": 0, "offset": 5}]), page


@case()
def console_pages_through_records_and_follows_the_tail(context):
    node = context.new_broker({"transaction.state.log.num.partitions": "1"}).start()
    console = Console(node)
    new_topic(console, "t", partitions=3, configs={"retention.ms": "-1"})
    for partition in range(3):
        times = list(range(partition, 12, 3))
        append(node, "t", batch([b"%d" % time for time in times], 1000, times=times, gzip=partition == 1), partition)
    assert read_to_end(console, "t", limit=5) == [str(time) for time in range(12)]
    assert texts(read(console, "t", "time", time=1009)) == ["9", "10", "11"]
    assert texts(read(console, "t", "offset", offset=2, partition=1)) == ["7", "10"]
    nothing = read(console, "t", "oldest", filter="absent")
    assert (nothing["records"], nothing["scanned"], nothing["remaining"]) == ([], 12, 0)
    newest = read(console, "t", "newest", limit=2)
    assert (texts(newest), newest["remaining"]) == (["10", "11"], 0)

    def tail(**query):
        page = read(console, "t", "positions", positions=newest["positions"], **query)
        assert page["remaining"] == 0, page
        return texts(page)
    assert tail() == []
    producer = RawProducer(node, "writer", "t")
    producer.send(b"aborted")
    assert (tail(read_committed=False), tail()) == (["aborted"], [])
    producer.end(commit=False)
    producer.send(b"committed")
    producer.end(commit=True)
    assert wait_until(tail, 30, "the commit") == ["committed"]
    assert tail(read_committed=False) == ["aborted", "committed"]

    call(node.port, "DeleteRecords", 2, {"topics": [{"name": "t", "partitions": [{"partition_index": 2, "offset": 3}]}], "timeout_ms": 20000})
    moved = read(console, "t", "positions", partition=2, positions=[{"partition": 2, "offset": 1}])
    assert (texts(moved), moved["warnings"]) == (["11"], ["Offsets 1 to 2 of partition 2 were deleted before they were read."])


@case()
def console_reads_a_topic_that_was_created_again_from_its_start(context):
    node = context.new_broker().start()
    console = Console(node)
    new_topic(console, "t", partitions=2, configs={"retention.ms": "-1"})
    append(node, "t", batch([b"old"]))
    old = read(console, "t", "oldest")
    continued = {"positions": old["positions"], "topic_id": old["topic_id"]}
    assert texts(read(console, "t", "positions", **continued)) == []
    console.delete("/topics/t")
    new_topic(console, "t", partitions=1, configs={"retention.ms": "-1"})
    append(node, "t", batch([b"a", b"b"]))
    new = read(console, "t", "positions", **continued)
    assert (texts(new), new["topic_id"]) == (["a", "b"], console.get("/topics/t")["id"])
    assert new["warnings"] == ["The topic was deleted and created again. Reading continues at its oldest records."]


@case()
def console_shows_topics_within_a_users_rights(context):
    node = add_users(context.new_broker({"moldau.console.listener.name": "USERS"}), ["alice"]).start()
    admin = Console(node).log_in("admin", "secret")
    for name in ("visible", "hidden"):
        new_topic(admin, name)
    create_acls([node.port], [acl("alice", "Describe", "Topic", "visible")])
    alice = Console(node).log_in("alice", "secret")
    listed = alice.get("/topics")
    assert ([(topic["name"], topic["size_bytes"]) for topic in listed["topics"]], listed["warnings"]) == ([("visible", None)], [])
    cluster = alice.get("/cluster")
    assert (cluster["topics"], cluster["quorum"], len(cluster["warnings"])) == (1, None, 1)
    topic = alice.get("/topics/visible")
    assert (topic["partitions"][0]["end_offset"], topic["warnings"]) == (0, [])
    for method, *arguments in ((alice.get, "/topics/hidden"), (alice.get, "/topics/visible/configs"), (alice.delete, "/topics/visible"),
                               (alice.post, "/topics", {"name": "new"}), (alice.post, "/topics/visible/partitions", {"count": 2}),
                               (alice.patch, "/topics/visible/configs", {"configs": {"retention.ms": "1"}}),
                               (alice.post, "/topics/visible/records", {}), (alice.post, "/topics/visible/records/read", {"start": "newest"})):
        assert refusal(method, *arguments) == (403, "TOPIC_AUTHORIZATION_FAILED"), arguments


@case()
def console_shows_fenced_brokers_placeholders_and_slow_replicas(context):
    cluster = Cluster(context, ["moldau"] * 3, formatted=False)
    cluster.controller.properties["enable.under.replicated.topic.creation"] = "true"
    console = Console(cluster.start().brokers[1])
    create(cluster, "single", [3])
    call(cluster.brokers[1].port, "IncrementalAlterConfigs", 1, {"resources": [
        {"resource_type": 4, "resource_name": "", "configs": [{"name": "quorum.required.acks", "config_operation": 0, "value": "2"}]}]})
    create(cluster, "quorum", [1, 2, 3])
    cluster.brokers[3].stop()
    cluster.wait_for("quorum", lambda p: p["offline_replicas"] == [3] and len(p["isr_nodes"]) == 2, "broker 3 to be fenced")
    assert [broker["fenced"] for broker in console.get("/cluster")["brokers"]] == [False, False, True]
    assert (summary(console, "single")["offline"], summary(console, "quorum")["under_replicated"]) == (1, 1)
    partition, = console.get("/topics/quorum", problems=True)["partitions"]
    assert partition["replicas"][2] == {"broker": 3, "in_sync": False, "offline": True, "moving": None, "lag": None}
    slow_replicas = console.get("/slow-replicas")["replicas"]
    assert {"topic": "quorum", "partition": 0, "broker": 3, "required_acks": 2, "in_sync": False, "lag": None} in slow_replicas
    assert read(console, "single", "newest")["warnings"] == ["Partition 0 could not be read: there is no leader."]
    assert refusal(console.post, "/topics/single/records", {}) == (503, "LEADER_NOT_AVAILABLE")
    call(cluster.brokers[1].port, "AlterPartitionReassignments", 0, {"timeout_ms": 20000, "topics": [
        {"name": "single", "partitions": [{"partition_index": 0, "replicas": [1]}]}]})
    wait_until(lambda: {r["broker"]: r["moving"] for r in console.get("/topics/single")["partitions"][0]["replicas"]} == {1: "adding", 3: "removing"},
               30, "the reassignment")

    console.post("/topics", {"name": "vacant", "replication_factor": 3})
    listed = summary(console, "vacant")
    assert (listed["replication_factor"], listed["placeholders"], listed["under_replicated"]) == (3, 1, 0)
    partition, = console.get("/topics/vacant", problems=True)["partitions"]
    assert (partition["placeholders"], sorted(replica["broker"] for replica in partition["replicas"])) == (1, [1, 2])
    assert "vacant" not in {slow["topic"] for slow in console.get("/slow-replicas")["replicas"] if slow["broker"] < 0}


@case(full=True)
def console_pages_survive_a_stalled_broker_and_controller(context):
    cluster = Cluster(context, ["moldau"] * 3, formatted=False, overrides=long_timeouts(60_000)).start()
    console = Console(cluster.brokers[1], timeout=5)  # less than the console's timeout for a request
    create(cluster, "single", [3])
    create(cluster, "quorum", [1, 2, 3], configs={"quorum.required.acks": "2"})
    stalled = (cluster.brokers[3], cluster.controller)
    for node in stalled:
        node.process.signal(signal.SIGSTOP)
    try:
        overview = console.get("/cluster")
        assert (len(overview["brokers"]), overview["quorum"], len(overview["warnings"])) == (3, None, 1)
        assert console.get("/topics")["warnings"] == ["Broker 3 did not respond, so its sizes are missing."]
        topic = console.get("/topics/quorum")
        assert ([replica["lag"] for replica in topic["partitions"][0]["replicas"]], len(topic["warnings"])) == ([0, 0, None], 2)
        assert [(slow["broker"], slow["in_sync"], slow["lag"]) for slow in console.get("/slow-replicas")["replicas"]] == [(3, True, None)]
        assert read(console, "single", "oldest")["warnings"] == ["Partition 0 could not be read: the leader did not respond."]
    finally:
        for node in stalled:
            node.process.signal(signal.SIGCONT)
