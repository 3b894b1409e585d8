"""The audit log: docs/operate/audit.md."""
import json
import re

import pytest
from compat.security.sasl_nodes import secured_cluster
from harness import bodies
from harness.acls import EVERY_ACL, acl, add_users, log_in
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.console import ApiError, Console, specification
from harness.processes import run
from harness.stalled_disk import StalledDisk
from harness.waiting import wait_until


def events(node, **wanted):
    lines = re.findall(r"^\S+ \S+ INFO (\{.*\}) \(audit", node.log.read_text(), re.MULTILINE)
    return [event for event in map(json.loads, lines) if wanted.items() <= event.items()]


def moldau(node, command, **named):
    return run([MOLDAU, *command.split(), "-b", node.bootstrap], check=True, **named)


def test_audit_names_the_user_and_the_result_of_each_resource(context):
    node = add_users(context.new_broker(), ["bob"]).start()
    moldau(node, "topic create ledger")
    topic_id = node.call("Metadata", 12, {"topics": [{"name": "ledger"}]})["topics"][0]["topic_id"]
    hostile = 'a"\n\x1b[2J\u202e'
    with log_in(node.users_port, "admin") as admin:
        admin.call("CreateAcls", 3, {"creations": [acl("carol", "Read", "Topic", "x"), acl("dave", "Read", "Cluster", "x")]})
        admin.call("DeleteAcls", 3, {"filters": [EVERY_ACL]})
        partitions = [{"partition_index": index, "offset": 0} for index in (0, 7)]
        admin.call("DeleteRecords", 2, {"topics": [{"name": "ledger", "partitions": partitions}], "timeout_ms": 30_000})
        admin.call("DeleteTopics", 6, {"topics": [{"name": None, "topic_id": topic_id}, {"name": hostile}], "timeout_ms": 30_000})
    node.stop()
    found = events(node, user="User:admin", address="127.0.0.1")
    assert [(event["action"], event["resource"], event["result"]) for event in found] == [
        ("PLAIN", "listener:USERS", "OK"),
        ("CreateAcls", "acl:User:carol", "OK"), ("CreateAcls", "acl:User:dave", "INVALID_REQUEST"), ("DeleteAcls", "acl", "OK"),
        ("DeleteRecords", "topic:ledger", "OK,UNKNOWN_TOPIC_OR_PARTITION"),
        ("DeleteTopics", "topic:ledger", "OK"), ("DeleteTopics", f"topic:{hostile}", "UNKNOWN_TOPIC_OR_PARTITION")]
    assert found[3]["details"]["deleted"][0]["operation"] == "Read"
    assert "\x1b" not in node.log.read_text() and "\u202e" not in node.log.read_text()


def test_audit_counts_denials_and_has_no_secrets(context):
    node = add_users(context.new_broker(), ["bob"]).start()
    moldau(node, "topic create orders")
    with log_in(node.users_port, "bob") as bob:
        for _ in range(300):
            bob.call("Fetch", 12, bodies.fetch("orders"))
    with pytest.raises(AssertionError):
        log_in(node.users_port, "mallory")
    configs = [{"name": name, "value": "hunter2"} for name in ("ssl.key.password", "listener.name.users.plain.sasl.jaas.config")]
    configs.append({"name": "log.retention.ms", "value": "5"})
    configs.append({"name": "sasl.oauthbearer.jwks.endpoint.url", "value": "http://127.0.0.1:1/?key=hunter2"})
    node.call("IncrementalAlterConfigs", 1, {"resources": [{"resource_type": 4, "resource_name": "", "configs": configs}]})
    user = {"name": "carol", "mechanism": 1, "iterations": 4096}
    node.call("AlterUserScramCredentials", 0, {"upsertions": [{**user, "salt": b"salt", "salted_password": b"x" * 32}]})
    node.stop()
    denials = events(node, event="denial", user="User:bob", action="Fetch", resource="topic:orders")
    assert len(denials) < 10 and sum(event["count"] for event in denials) == 300
    assert "the user is unknown" in events(node, event="login", result="FAILED")[0]["details"]["cause"]
    assert [entry["value"] for entry in events(node, resource="broker")[0]["details"]["configs"]] == ["[hidden]", "[hidden]", "5", "[hidden]"]
    assert events(node, resource="user:carol")[0]["details"] == {**user, "mechanism": "SCRAM-SHA-256"}


def test_audit_shows_the_values_of_throttles_and_of_listeners_keys(context) -> None:
    node = context.new_broker().start()
    values = {"follower.replication.throttled.rate": "5000", "listener.name.plaintext.max.connections": "70"}
    moldau(node, "config alter broker 1 --delete ssl.key.password " + " ".join(f"--set {key}={value}" for key, value in values.items()))
    node.stop()
    logged = events(node, action="IncrementalAlterConfigs")[0]["details"]["configs"]
    assert {entry["name"]: entry["value"] for entry in logged} == {**values, "ssl.key.password": None}


def test_audit_counts_the_logins_of_other_nodes(context) -> None:
    login = {"username": "node", "password": "secret", "user_node": "secret"}
    cluster = secured_cluster(context, "PLAIN", login).start()
    moldau(cluster, "topic create orders -p 3 -r 3")
    moldau(cluster, "cluster health --wait")
    cluster.stop()
    logins = [event for node in cluster.nodes.values() for event in events(node, event="login", result="OK")]
    assert {(event["user"], event["address"], event["client"]) for event in logins} == {("User:node", "127.0.0.1", "nodes")}
    assert sum(event["count"] for event in logins) > len(logins)


def test_audit_leaves_out_applications_but_not_an_offset_reset(context):
    node = context.new_broker({"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1"}).start()
    node.call("Metadata", 12, {"topics": [{"name": "orders"}], "allow_auto_topic_creation": True})
    wait_until(lambda: events(node, action="AutoCreateTopics", resource="topic:orders"), 30, "the topic")
    moldau(node, "produce orders", input=b"a\n")
    moldau(node, "consume orders --group shop --exit")
    topics = [{"name": "orders", "partitions": [{"partition_index": 0, "committed_offset": 0}]}]
    node.call("OffsetCommit", 8, {"group_id": "shop", "generation_id_or_member_epoch": -1, "topics": topics})
    node.stop()
    assert [(event["action"], event["resource"], event["result"]) for event in events(node)
            if event["action"] not in ("AutoCreateTopics", "Produce", "Fetch")] == [("OffsetCommit", "group:shop", "OK")]


def test_audit_is_neither_flooded_nor_misled_by_padding(context):
    node = context.new_broker({"offsets.topic.num.partitions": "1"}).start()
    for topic in "abc":
        moldau(node, f"topic create {topic}")
    for topic in "abc":
        moldau(node, f"group reset-offsets shop --topic {topic} --to-earliest --execute")
    node.call("DeleteTopics", 5, {"topic_names": [f"t{number}" for number in range(5000)], "timeout_ms": 0})
    node.call("DeleteTopics", 5, {"topic_names": ["a"] + ["x"] * 50_000, "timeout_ms": 30_000})
    moves = [{"name": "b", "partitions": [{"partition_index": index, "replicas": [1]}]} for index in (9, 0)]
    node.call("AlterPartitionReassignments", 0, {"topics": moves, "timeout_ms": 30_000})
    node.stop()
    assert len(events(node)) < 1100
    assert len(events(node, action="OffsetCommit", result="OK")) == 3
    assert events(node, action="DeleteTopics", resource="topic:a", result="OK,UNKNOWN")
    assert events(node, action="AlterPartitionReassignments", result="OK,UNKNOWN_TOPIC_OR_PARTITION")


def test_audit_has_a_forwarded_change_on_both_nodes(context):
    cluster = Cluster(context, ["moldau"]).start()
    broker = cluster.any_alive()
    moldau(broker, "topic create orders")
    cluster.stop()
    for node in cluster.nodes.values():
        assert [event["forwarded"] for event in events(node, client="moldau-cli", resource="topic:orders", result="OK")] == [node is not broker]
    assert len(cluster.nodes) == 2


def test_audit_covers_every_changing_route_of_the_console(context):
    node = add_users(context.new_broker({"moldau.console.listener.name": "USERS"}), []).start()
    console = Console(node)
    with pytest.raises(ApiError):
        console.delete("/topics/1")
    console.log_in("admin", "secret")
    questions = {"/session", "/acls/check", "/topics/1/records/read", "/topics/1/records/trim/preview",
                 "/group/offsets/preview", "/reassignments/plan"}
    routes = {(method.upper(), re.sub(r"\{\w+\}", "1", path)) for path, methods in specification()["paths"].items()
              for method in methods if method in ("post", "put", "patch", "delete")}
    routes = {(method, f"/api/v1{path}") for method, path in routes if path not in questions}
    for method, path in routes:
        console.raw(method, path, {"Content-Type": "application/json", "Authorization": f"Bearer {console.token}"},
                    None if method == "DELETE" else b"{}")
    node.stop()
    found = events(node, event="change", client="console", user="User:admin")
    assert {(event["action"], event["resource"].removeprefix("console:")) for event in found} == routes
    assert events(node, event="login", client="console", user="User:admin", result="OK")
    assert events(node, event="denial", client="console", action="DELETE")


def test_audit_file_can_be_rotated_and_falls_back_on_the_log(context, tmp_path):
    path = tmp_path / "audit.log"
    node = context.new_broker({"moldau.audit.log": str(path)}).start()
    for topic in ("first", "second"):
        moldau(node, f"topic create {topic}")
        wait_until(lambda: path.exists() and path.read_text(), 30, "a line")
        assert json.loads(path.read_text())["resource"] == f"topic:{topic}"
        path.rename(tmp_path / topic)
    path.mkdir()
    moldau(node, "topic create third")
    node.stop()
    assert [event["resource"] for event in events(node)] == ["topic:third"]


def test_a_stalled_audit_file_delays_no_change_and_loses_no_line(context, tmp_path):
    node = context.new_broker({"moldau.audit.log": str(tmp_path / "audit.log")})
    disk = StalledDisk(node, tmp_path / "audit.log")
    node.start()
    with disk.stalled():
        moldau(node, "topic create a b")
        moldau(node, "produce a", input=b"x")
        wait_until(lambda: {event["resource"] for event in events(node)} == {"topic:a", "topic:b"}, 30, "the lines in the node's log")


def test_audit_has_the_first_read_and_write_of_each_user_and_topic(context):
    node = context.new_broker({"offsets.topic.num.partitions": "1", "share.coordinator.state.topic.num.partitions": "1"}, kind="moldau").start()
    moldau(node, "topic create orders jobs empty --partitions 3")
    for _ in range(2):
        for topic in ("orders", "jobs"):
            moldau(node, f"produce {topic}", input=b"a\nb\n")
        moldau(node, "consume orders empty --from beginning --exit")
    moldau(node, "config alter group workers --set share.auto.offset.reset=earliest")
    moldau(node, "consume jobs --share-group workers -n 1")
    node.stop()
    found = [(event["event"], event["action"], event["resource"]) for kind in ("write", "read")
             for event in events(node, event=kind, user="User:ANONYMOUS", address="127.0.0.1")]
    assert found == [("write", "Produce", "topic:orders"), ("write", "Produce", "topic:jobs"),
                     ("read", "Fetch", "topic:orders"), ("read", "ShareFetch", "topic:jobs")]
