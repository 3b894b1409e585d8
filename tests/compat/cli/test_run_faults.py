"""Faults on request, and logins, in `moldau run`: through the Python module, with librdkafka at the other end."""
import importlib.util
import json
import os
import time
import types

import pytest
from harness import ROOT, manual, rdkafka
from harness.broker import MOLDAU
from harness.client import call
from harness.processes import run
from harness.waiting import wait_until

specification = importlib.util.spec_from_file_location("moldau", ROOT / "packaging/python/moldau/__init__.py")
moldau = importlib.util.module_from_spec(specification)
specification.loader.exec_module(moldau)
moldau.PROGRAM = str(MOLDAU)

PRODUCTION = """
topics:
  orders: {partitions: 1, replication-factor: 3, config: {min.insync.replicas: 2}}
  archive: {config: {remote.storage.enable: true}}
brokers:
  101: {config: {log.cleaner.threads: 2}}
users:
  shop: {password-env: UNSET_SHOP_PASSWORD}
  billing: {password-file: /nowhere/billing, mechanism: SCRAM-SHA-256}
  exported: {}
acls:
  - {allow-principal: "User:shop", topic: orders, producer: true}
  - {allow-principal: ["User:billing", "User:CN=a/b"], topic: orders, group: billing, consumer: true}
  - {deny-principal: "User:*", topic: archive, operation: all}
"""


@pytest.fixture
def broker():
    with moldau.start(topics={"a": 1, "b": 1}) as started:
        yield started


def settings(cluster, **more):
    return rdkafka.settings(types.SimpleNamespace(bootstrap=cluster.bootstrap_servers), **more)


def send(config, *values, topic="a"):
    """The offset or the error's name of each."""
    results, producer = [], rdkafka.library().Producer({key: value for key, value in config.items() if not key.startswith("allow.")})
    for value in values:
        producer.produce(topic, value, on_delivery=lambda error, message: results.append(error.name() if error else message.offset()))
    assert producer.flush(60) == 0
    return results


def stored(cluster, topic="a"):
    return run([MOLDAU, "consume", topic, "--exit", "-b", cluster.bootstrap_servers], check=True).stdout.split()


def member(cluster, kind="classic", **more):
    consumer = rdkafka.library().Consumer(settings(cluster, group_id="g", group_protocol=kind, auto_offset_reset="earliest", **more))
    consumer.subscribe(["a"])
    return consumer


def test_a_rule_fails_as_many_requests_as_it_counts_and_outlives_a_kill(broker):
    rule = broker.fail("Produce", "POLICY_VIOLATION", count=2, client_id="shop")
    assert (send(settings(broker), "other"), send(settings(broker, client_id="shop"), "x"), rule.fired) == ([0], ["POLICY_VIOLATION"], 1)
    broker.kill(1)
    broker.start(1)
    assert [send(settings(broker, client_id="shop"), value) for value in "yz"] == [["POLICY_VIOLATION"], [1]]
    assert (rule.fired, stored(broker)) == (2, ["other", "z"])


def test_only_the_rules_topic_fails_in_a_request_for_two(broker):
    assert send(settings(broker), "x") == [0]
    (segment,) = (broker.folder / "node-1/data/a-0").glob("*.log")
    port = int(broker.bootstrap_servers.split(":")[1])
    rules = [broker.fail(api, 29, topic="a") for api in ("Produce", "Fetch", "Metadata")]
    produced = call(port, "Produce", 9, {"acks": -1, "timeout_ms": 30000, "topic_data": [
        {"name": name, "partition_data": [{"index": 0, "records": segment.read_bytes()}]} for name in "ab"]})
    assert {topic["name"]: topic["partition_responses"][0]["error_code"] for topic in produced["responses"]} == {"a": 29, "b": 0}
    fetched = call(port, "Fetch", 12, {"replica_id": -1, "max_bytes": 1000, "topics": [
        {"topic": name, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1000}]} for name in "ab"]})
    assert {topic["topic"]: (topic["partitions"][0]["error_code"], bool(topic["partitions"][0]["records"]))
            for topic in fetched["responses"]} == {"a": (29, False), "b": (0, True)}
    described = call(port, "Metadata", 9, {"topics": [{"name": name} for name in "ab"]})
    assert described["brokers"] and [topic["error_code"] for topic in described["topics"]] == [29, 0]
    assert ([rule.fired for rule in rules], stored(broker, "a"), stored(broker, "b")) == ([1, 1, 1], ["x"], ["x"])


def test_a_fetch_session_does_not_hide_the_rules_topic(broker):
    port = int(broker.bootstrap_servers.split(":")[1])
    whole = {"replica_id": -1, "max_bytes": 1000, "session_epoch": 0,
             "topics": [{"topic": "a", "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1000}]}]}
    session = call(port, "Fetch", 12, whole)["session_id"]
    rule = broker.fail("Fetch", "OFFSET_OUT_OF_RANGE", topic="a")
    assert (call(port, "Fetch", 12, whole | {"session_id": session, "session_epoch": 1, "topics": []})["error_code"], rule.fired) == (70, 0)
    assert (call(port, "Fetch", 12, whole)["responses"][0]["partitions"][0]["error_code"], rule.fired) == (1, 1)


@pytest.mark.parametrize(("idempotence", "expected"), [(False, ["x", "x"]), (True, ["x"])])
def test_a_dropped_response_duplicates_only_without_idempotence(broker, idempotence, expected):
    rule = broker.drop_response("Produce", topic="a")
    send(settings(broker, enable_idempotence=idempotence), "x")
    assert (rule.fired, stored(broker)) == (1, expected)


def test_later_produces_do_not_overtake_a_delayed_one(broker):
    rule, began = broker.delay("Produce", 0.3), time.monotonic()
    assert send(settings(broker, batch_num_messages=1), *"123") == [0, 1, 2]
    assert time.monotonic() - began >= 0.3 and (rule.fired, stored(broker)) == (1, list("123"))


def test_a_node_stops_while_it_delays_a_request(broker):
    rule = broker.delay("Produce", 3600)
    producer = rdkafka.library().Producer({"bootstrap.servers": broker.bootstrap_servers, "log_level": 0})
    producer.produce("a", "x")
    wait_until(lambda: rule.fired, 60, "the produce")
    broker.stop(1)
    assert json.loads(run([MOLDAU, "playground", "status", "--dir", broker.folder, "--format=json"]).stdout)["nodes"][0]["state"] == "stopped"


def test_a_groups_commits_fail_until_the_rule_is_cleared(broker):
    send(settings(broker), "x")
    other, rule = (broker.fail("OffsetCommit", "GROUP_AUTHORIZATION_FAILED", count=None, group=name) for name in "hg")
    consumer = member(broker, enable_auto_commit=False)
    message = consumer.poll(60)
    for _ in range(2):
        with pytest.raises(rdkafka.library().KafkaException, match="GROUP_AUTHORIZATION_FAILED"):
            consumer.commit(message, asynchronous=False)
    rule.clear()
    assert (consumer.commit(message, asynchronous=False)[0].offset, rule.fired, other.fired) == (1, 2, 0)
    consumer.close()


@pytest.mark.parametrize(("kind", "more"), [("classic", {"heartbeat_interval_ms": 100}), ("consumer", {})])
def test_an_expired_member_loses_its_partitions_and_returns(broker, kind, more):
    events, consumer = [], member(broker, kind, log_level=0, **more)
    consumer.subscribe(["a"], on_assign=lambda *_: events.append("assigned"), on_lost=lambda *_: events.append("lost"))
    wait_until(lambda: consumer.poll(0.05) or events, 60, "the assignment")
    with pytest.raises(moldau.Error, match="no such member"):
        broker.expire_member("g", client_id="another")
    member_id = consumer.memberid()  # its next heartbeat makes it forget the id
    assert broker.expire_member("g") == [member_id]
    wait_until(lambda: consumer.poll(0.05) or events[:3] == ["assigned", "lost", "assigned"], 60, lambda: events)
    consumer.close()


def test_three_nodes_share_a_count_and_move_leaders():
    with moldau.start(nodes=3, topics={"a": 1}) as cluster:
        run([MOLDAU, "topic", "create", "single", "--replication-factor=1", "-b", cluster.bootstrap_servers], check=True)
        cluster.create_topic("quorum", config={"quorum.required.acks": 2})
        rule, replication = cluster.fail("Produce", "POLICY_VIOLATION", count=2), cluster.fail("Fetch", "NOT_LEADER_OR_FOLLOWER", count=None)
        results = []
        for node in 1, 2, 3:
            assert cluster.move_leader("a", to=node) == node
            results += send(settings(cluster), "x")
        assert (results, rule.fired, replication.fired) == (["POLICY_VIOLATION", "POLICY_VIOLATION", 0], 2, 0)
        replication.clear()
        for topic in "single", "quorum":
            send(settings(cluster), "kept", topic=topic)
            assert cluster.move_leader(topic) != cluster.move_leader(topic) and stored(cluster, topic) == ["kept"]
        cluster.kill(3)
        assert cluster.move_leader("a", to=2) == 2
        port = int(cluster.bootstrap_servers.split(",")[0].split(":")[1])
        wait_until(lambda: len(call(port, "Metadata", 9, {"topics": []})["brokers"]) == 2, 60, "node 3 to be fenced")
        run([MOLDAU, "topic", "create", "placeholders", "--replication-factor=5", "-b", cluster.bootstrap_servers], check=True)
        assert [cluster.move_leader("placeholders", to=node) for node in (1, 2, 1)] == [1, 2, 1]
        with pytest.raises(moldau.Error, match="node 3 is not running"):
            cluster.move_leader("a", to=3)


def test_a_rule_that_cannot_work_is_refused(broker):
    for words, message in [("fail Produse 1", "is no API"), ("fail Produce NONE", "no error of Kafka"), ("fail Produce 999", "no error of Kafka"),
                           ("fail SaslHandshake 1", "no rule applies"), ("fail Fetch 1 --group g", "cannot have --group"),
                           ("delay ShareFetch 1 --topic a", "cannot have --topic"), ("delay Fetch 0", "TIME"), ("faults 1", "no rule 1"),
                           ("drop-response Produce --count 0", "--count"), ("drop-response Produce --topic a,b", "--topic"),
                           (f"drop-response Heartbeat --group {'g' * 256}", "255 bytes"), ("move-leader a", "no other node"),
                           ("move-leader a --partition 1", "no partition 1"), ("expire-member nobody", "nobody")]:
        done = run([MOLDAU, "playground", *words.split(), "--dir", broker.folder])
        assert done.returncode in (1, 2) and message in done.stderr, (words, done)


def test_an_ordinary_node_cannot_use_the_rules(broker, tmp_path):
    done = run([MOLDAU, "start", "--faults-of", broker.folder], cwd=tmp_path)
    assert done.returncode == 1 and "only `moldau run`" in done.stderr and not os.listdir(tmp_path)


def test_productions_file_works_without_logins(tmp_path):
    script = 'echo x | moldau produce archive && moldau acl list && test -n "$UNSET_SHOP_PASSWORD"'
    done = run([MOLDAU, "run", "--apply", "/dev/stdin", "--", "sh", "-c", script], input=PRODUCTION.encode(), env=manual.environment(), check=True)
    assert "User:billing" in done.stdout and "Add --logins" in done.stderr and "no broker 101" in done.stderr


def test_a_wrong_password_file_is_reported_and_not_replaced(tmp_path):
    (tmp_path / "cluster.yaml").write_text("users: {u: {password-file: secret}}")
    (tmp_path / "secret").write_text("")
    done = run([MOLDAU, "run", "--logins", "--apply", tmp_path, "--", "true"])
    assert done.returncode == 1 and "line 1: user u" in done.stderr, done


def test_logins_enforce_the_acls_of_productions_file(tmp_path, capsys):
    (tmp_path / "cluster.yaml").write_text(PRODUCTION)
    with moldau.start(apply=tmp_path, logins=True, schema_registry=True) as cluster:
        assert send(cluster.login("shop"), "book", topic="orders") == [0]
        assert send(cluster.login("billing"), "bill", topic="orders") == ["TOPIC_AUTHORIZATION_FAILED"]
        consumer = rdkafka.library().Consumer(cluster.login("CN=a/b") | {"group.id": "billing", "auto.offset.reset": "earliest"})
        consumer.subscribe(["orders"])
        assert consumer.poll(60).value() == b"book"
        consumer.close()
        cluster.create_topic("more")
        cluster.move_leader("more")
        assert run([MOLDAU, "topic", "list", "--timeout=2", "-b", cluster.bootstrap_servers]).returncode == 1
        shop = cluster.login("shop")
        assert [run(["curl", "-so", "/dev/null", "-w%{http_code}", *login, f"{cluster.schema_registry_url}/subjects"]).stdout
                for login in ([], ["-u", f"shop:{shop['sasl.password']}"])] == ["401", "200"]
        with pytest.raises(moldau.Error, match="neither a user nobody"):
            cluster.login("nobody")
    assert 'denied Write on Topic "orders" to "User:billing"' in capsys.readouterr().err


def test_a_command_gets_each_users_settings_and_its_own_password(tmp_path):
    (tmp_path / "cluster.yaml").write_text("""{topics: {t: {}}, users: {u: {password-env: SECRET}},
        acls: [{allow-principal: "User:u", topic: t, producer: true}]}""")
    script = """echo a | moldau produce t --command-config "$MOLDAU_LOGINS/u.properties" >&2 &&
        echo b | kcat -qP -t t -F "$MOLDAU_LOGINS/u.librdkafka.properties" &&
        ! moldau consume t --exit --command-config "$MOLDAU_LOGINS/u.properties" && moldau consume t --exit && cat "$MOLDAU_LOGINS/u.json" """
    secret = 'a "long" secret\\1'
    lines = run([MOLDAU, "run", "--apply", tmp_path, "--logins", "--", "sh", "-c", script], env=manual.environment(SECRET=secret), check=True)
    assert lines.stdout.split("\n")[:2] == ["a", "b"] and json.loads(lines.stdout.split("\n")[2])["sasl.password"] == secret
