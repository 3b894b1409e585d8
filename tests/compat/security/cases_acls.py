"""The authorizer over time: changing ACLs, restarts and fail-over, the audit log. tests/wire/cases_acl_matrix.py has each API."""
import json
import os
import re
import urllib.request

import recording
from harness import ROOT, bodies, bodies_admin, coordinators
from harness.acls import AUTHORIZER, CLUSTER, EVERY_ACL, acl, add_users, count_acls, create_acls, log_in
from harness.batches import batch
from harness.bodies_groups import joining, owning
from harness.broker import MOLDAU
from harness.cases import case
from harness.certificates import write_properties
from harness.client import call
from harness.cluster import Cluster
from harness.messages import Apis, request_frame
from harness.processes import run
from harness.waiting import wait_until
from kafka import kafka

TOPIC_DENIED = 29
QUORUM = {"topics": [{"topic_name": "__cluster_metadata", "partitions": [{"partition_index": 0}]}]}


def node_with_users(context, *users):
    node = add_users(context.new_broker({"offsets.topic.num.partitions": "1"}), users).start()
    return node, recording.Scenario(node)


def fetch_errors(response):
    assert response["error_code"] == 0, response
    return [partition["error_code"] for topic in response["responses"] for partition in topic["partitions"]]


@case()
def acls_are_checked_in_each_request_of_a_fetch_session(context):
    node, s = node_with_users(context, "alice", "bob")
    topic_id = s.topic("orders")
    create_acls([node.port], [acl("alice", "Read", "Topic", "orders")])
    with log_in(node.users_port, "alice") as alice, log_in(node.users_port, "bob") as bob:
        session = alice.call("Fetch", 17, bodies.fetch("orders", topic_id=topic_id, session_epoch=0))["session_id"]
        epochs = iter(range(1, 100))

        def poll(user):
            return fetch_errors(user.call("Fetch", 17, bodies.fetch("", partitions=(), wait_ms=1, session_id=session, session_epoch=next(epochs))))
        assert [poll(alice) for _ in range(3)] == [[]] * 3  # the session is idle
        assert poll(bob) == [TOPIC_DENIED]
        assert [poll(alice) for _ in range(3)] == [[0], [], []]
        create_acls([node.port], [acl("alice", "Read", "Topic", "or", prefixed=True, deny=True)])
        assert poll(alice) == [TOPIC_DENIED]
        call(node.port, "DeleteAcls", 3, {"filters": [{**EVERY_ACL, "permission_type": 2}]})
        wait_until(lambda: count_acls(node.port) == 1, 30, "the DENY ACL to go")
        assert poll(alice) == [0]


@case()
def acls_limit_regular_expressions_and_automatic_creation(context):
    node, s = node_with_users(context, "alice")
    visible = s.topic("orders-a")
    s.topic("orders-b")
    create_acls([node.port], [acl("alice", "Read", "Group", "g"), acl("alice", "Read", "Topic", "orders-a"),
                              acl("alice", "Describe", "Topic", "new-", prefixed=True), acl("alice", "Create", "Topic", "new-allowed")])
    with log_in(node.users_port, "alice") as alice:
        assert alice.call("FindCoordinator", 3, {"key": "other"})["error_code"] == 30
        created = alice.call("Metadata", 12, {"topics": [{"name": "new-denied"}, {"name": "new-allowed"}]})["topics"]
        assert {topic["name"]: topic["error_code"] for topic in created} == {"new-denied": TOPIC_DENIED, "new-allowed": 3}
        s.until_led("new-allowed")
        assert {topic["name"] for topic in s.prepare("Metadata", 1, {"topics": None})["topics"]} == {"orders-a", "orders-b", "new-allowed"}

        wait_until(lambda: alice.call("FindCoordinator", 3, {"key": "g"})["error_code"] == 0, 30, "a coordinator without ACLs on its topic")
        coordinators.ready(s, "g")
        member = alice.call("ConsumerGroupHeartbeat", 1, joining("g", "m", None, subscribed_topic_regex="orders.*"))

        def assignment():
            member.update(alice.call("ConsumerGroupHeartbeat", 1, owning("g", "m", member["member_epoch"])))
            assert member["error_code"] == 0, member
            return (member["assignment"] or {}).get("topic_partitions")
        assert [topic["topic_id"] for topic in wait_until(assignment, 30, "an assignment")] == [visible]


@case()
def acl_denials_are_logged_and_counted(context):
    node, _ = node_with_users(context, "alice")
    create_acls([node.port], [acl("alice", "Write", "Topic", "orders", deny=True)])
    with log_in(node.users_port, "alice") as alice:
        alice.call("Metadata", 12, {"topics": None})  # filtering is no denial
        alice.call("Produce", 9, bodies.produce("orders", batch([b"v"])))
        alice.call("DescribeGroups", 5, {"groups": ["a\nb\x1b[2J" + "c" * 30000, *map(str, range(1000))]})
        change = bodies_admin.alter(bodies_admin.BROKER, str(node.properties["node.id"]),
                                    (bodies_admin.SET, "listener.name.users.ssl.keystore.location", "store.p12"))
        assert alice.call("IncrementalAlterConfigs", 1, change)["responses"][0]["error_code"] == 31  # one denial, despite two passes
    node.process.wait_for_line('denied Write on Topic "orders" to "User:alice" from 127.0.0.1 in a Produce request: a DENY ACL applies', 30)
    node.process.wait_for_line('denied Describe on Group "0" to "User:alice" from 127.0.0.1 in a DescribeGroups request: no ACL allows it', 30)
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics") as page:
        assert re.search(r"^moldau_authorization_denials_total 1003$", page.read().decode(), re.MULTILINE)
    node.stop()
    lines = [line for line in node.process.output().splitlines() if " denied " in line]
    assert len(lines) < 500
    assert all(len(line) < 1000 and "\x1b" not in line and re.search("applies|allows it", line) for line in lines), lines


@case()
def acls_are_not_bypassed_before_they_are_loaded(context):
    """One of three controllers cannot know what is committed."""
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={"allow.everyone.if.no.acl.found": "true"})
    node = add_users(cluster.brokers[1], ["alice"])
    node.properties["early.start.listeners"] = "CONTROLLER,OPERATORS"
    node.launch()

    def log_in_early():
        try:
            return log_in(node.controller_users_port, "alice")
        except ConnectionRefusedError:
            return None
    with wait_until(log_in_early, 30, "the controller listener") as alice:
        assert alice.call("ApiVersions", 0, {})["error_code"] == 0
        assert alice.call("DescribeAcls", 3, EVERY_ACL)["error_code"] == -1
    assert call(node.controller_port, "DescribeAcls", 3, EVERY_ACL)["error_code"] == 0


@case(within=180)
def acl_deny_survives_snapshots_fail_over_and_restarts(context):
    cluster = Cluster(context, [context.options.broker] * 3, controller=None, properties={
        "allow.everyone.if.no.acl.found": "true", "metadata.log.max.record.bytes.between.snapshots": "1024"})
    nodes = [add_users(node, ["alice"]) for node in cluster.brokers.values()]
    cluster.start()
    create_acls([node.port for node in nodes], [acl("alice", "All", "Topic", "*"), acl("alice", "All", "Topic", "secret", deny=True),
                                                 acl("other", "Describe", "Cluster", CLUSTER)])

    def snapshots(node):
        return set((node.data / "__cluster_metadata-0").glob("*.checkpoint"))
    before = [snapshots(node) for node in nodes]
    create_acls([node.port for node in nodes], [acl("other", "Read", "Group", f"group-{n}") for n in range(100)])
    wait_until(lambda: all(snapshots(node) - old for node, old in zip(nodes, before, strict=True)), 60, "a snapshot with the ACLs")

    def check(node):
        """CreateTopics is decided by the active controller, wherever it is."""
        with log_in(node.users_port, "alice") as alice:
            for name, described, created in (("secret", TOPIC_DENIED, TOPIC_DENIED), ("public", 3, 0)):
                metadata = alice.call("Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})
                assert metadata["topics"][0]["error_code"] == described
                assert alice.call("CreateTopics", 7, bodies.create(name, validate_only=True))["topics"][0]["error_code"] == created
            assert alice.call("DescribeQuorum", 2, QUORUM)["error_code"] == 31

    leader = cluster.brokers[call(nodes[0].port, "DescribeQuorum", 2, QUORUM)["topics"][0]["partitions"][0]["leader_id"]]
    leader.kill9()
    for node in nodes:
        if node is not leader:
            check(node)
    for node in nodes:
        if node.alive:
            node.kill9()
    cluster.start()
    for node in nodes:
        check(node)


@case()
def acls_of_the_controller_decide_forwarded_changes(context):
    """Alice is a super user only there."""
    cluster = Cluster(context, [context.options.broker], controller=context.options.broker)
    node = add_users(cluster.brokers[1], ["alice", "bob"])
    cluster.controller.properties.update(AUTHORIZER | {"super.users": "User:ANONYMOUS;User:alice"})
    cluster.start()
    change = bodies_admin.alter(bodies_admin.TOPIC, "orders", (bodies_admin.SET, "retention.ms", "1000"))
    for user, error in (("bob", TOPIC_DENIED), ("alice", 0)):
        with log_in(node.users_port, user) as connection:
            assert connection.call("CreateTopics", 7, bodies.create("orders"))["topics"][0]["error_code"] == error
            assert connection.call("IncrementalAlterConfigs", 1, change)["responses"][0]["error_code"] == error


@case()
def acls_alone_let_a_single_node_restart(context):
    """No super user: the node's requests to its own controller are not checked."""
    node = context.new_broker({**AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}).start()
    create_acls([node.port], [acl("ANONYMOUS", "Describe", "Cluster", CLUSTER), acl("ANONYMOUS", "Write", "Topic", "t", host="127.0.0.0/8")])
    node.stop()
    node.properties["allow.everyone.if.no.acl.found"] = "false"
    node.start()
    assert count_acls(node.port) == 2
    assert recording.Scenario(node).producer_id() >= 0
    assert call(node.port, "CreateTopics", 7, bodies.create("t"))["topics"][0]["error_code"] == TOPIC_DENIED


@case(full=True, within=300)
def authorizer_agrees_with_kafka_on_random_cases(context):
    """With --record, it also writes the short file of the unit test."""
    source = ROOT / "tests/compat/java/AuthorizerCases.java"
    if context.options.record:
        run(kafka.java(str(source), [0, 1000, ROOT / "src/security/authorizer/testdata/kafka_decisions.tsv"]), check=True)
    context.folder.mkdir(parents=True, exist_ok=True)
    cases = context.folder / "cases.tsv"
    run(kafka.java(str(source), [context.options.seed, 100_000, cases]), within=280, check=True)
    done = run([ROOT / "build/release/security_test", "--gtest_filter=Authorizer.AgreesWithKafka"],
               env={**os.environ, "MOLDAU_AUTHORIZER_CASES": str(cases)})
    assert done.returncode == 0 and "[  PASSED  ] 1 test" in done.stdout, done.stdout[-3000:]


def moldau_as(node, user, *arguments):
    properties = write_properties(node.folder / f"{user}.properties", {
        "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": f'org.apache.kafka.common.security.plain.PlainLoginModule required username="{user}" password="secret";'})
    return run([MOLDAU, *arguments, "-b", f"127.0.0.1:{node.users_port}", "--command-config", properties], input=b"password\n",
               env={**os.environ, "MOLDAU_CONTEXT": "none"})


@case()
def acls_that_an_operator_lacks_are_named(context):
    node, s = node_with_users(context, "ops")
    s.topic("orders")
    for command in (("quorum", "describe"), ("controller", "status"), ("cluster", "health")):
        done = moldau_as(node, "ops", *command)
        assert done.returncode == 1 and "CLUSTER_AUTHORIZATION_FAILED" in done.stdout + done.stderr, done
        assert "majority" not in done.stdout + done.stderr, done
    create_acls([node.port], [acl("ops", "Describe", "Cluster", CLUSTER)])
    for command in (("cluster", "health"), ("broker", "safe-to-stop", "1")):
        done = moldau_as(node, "ops", *command, "--format", "json")
        assert done.returncode == 1 and [r["reason"] for r in json.loads(done.stdout)["reasons"]] == ["not_authorized"], done
        assert "1 of the cluster's topics" in done.stdout, done
    create_acls([node.port], [acl("ops", operation, "Topic", "*") for operation in ("Describe", "DescribeConfigs")])
    done = moldau_as(node, "ops", "cluster", "health", "--format", "json")
    assert done.returncode == 0 and json.loads(done.stdout)["partitions"] == 1, done


@case()
def acls_users_and_quotas_that_match_nobody_get_a_warning(context):
    node, _ = node_with_users(context)
    deny = ("acl", "add", "--topic", "orders", "--deny-principal")
    for command, warning in (((*deny, "User:a", "--deny-host", "10.0.0.0/24"), ""),
                             ((*deny, "User:a", "--deny-host", "10.0.0.*"), "matches no client"),
                             ((*deny, "user:a"), "write User:NAME"),
                             (("user", "set", "User:a"), "part of the user's name"),
                             (("quota", "set", "--user", "User:a", "producer_byte_rate=1000"), "part of the user's name")):
        done = moldau_as(node, "admin", *command)
        assert done.returncode == 0 and (warning in done.stderr if warning else not done.stderr), done


@case()
def acls_are_not_bypassed_by_crafted_requests(context):
    """Alice may read and write the topic, and nothing else."""
    node, s = node_with_users(context, "alice")
    s.topic("orders")
    create_acls([node.port], [acl("alice", operation, "Topic", "orders") for operation in ("Read", "Write")])
    plain, transactional = batch([b"v"], -1), batch([b"v"], -1, attributes=0x10, producer_id=7, producer_epoch=0, base_sequence=0)
    with log_in(node.users_port, "alice") as alice:
        def produced(records, **named):
            return alice.call("Produce", 9, bodies.produce("orders", records, **named))["responses"][0]["partition_responses"][0]
        assert [produced(transactional, transactional_id=name)["error_code"] for name in (None, "other")] == [53, 53]
        assert produced(plain + transactional)["error_code"] == 87
        assert produced(plain)["base_offset"] == 0
        assert fetch_errors(alice.call("Fetch", 12, {**bodies.fetch("orders"), "replica_id": 2})) == [TOPIC_DENIED]
    with log_in(node.controller_users_port, "alice") as alice:
        envelope = {"request_data": request_frame(Apis.get("CreateTopics"), 7, 1, bodies.create("forged")),
                    "request_principal": b"\0\0\5User\6admin\0\0", "client_host_address": bytes([127, 0, 0, 1])}
        assert alice.call("Envelope", 0, envelope)["error_code"] == 31
    assert call(node.port, "CreateTopics", 7, bodies.create("forged"))["topics"][0]["error_code"] == 0


@case()
def acls_and_owners_limit_who_sees_and_renews_a_token(context):
    node = add_users(context.new_broker({"delegation.token.secret.key": "key"}), ("alice", "bob", "carol")).start()
    with log_in(node.users_port, "alice") as alice, log_in(node.users_port, "bob") as bob, log_in(node.users_port, "carol") as carol:
        token = alice.call("CreateDelegationToken", 3, {"owner_principal_type": None, "owner_principal_name": None, "max_lifetime_ms": -1,
                                                        "renewers": [{"principal_type": "User", "principal_name": "bob"}]})

        def sees(user):
            return bool(user.call("DescribeDelegationToken", 3, {"owners": None})["tokens"])
        wait_until(lambda: sees(alice) and sees(bob), 30, "the token")
        assert not sees(carol)
        renew, expire = {"hmac": token["hmac"], "renew_period_ms": -1}, {"hmac": token["hmac"], "expiry_time_period_ms": -1}
        assert [user.call("RenewDelegationToken", 2, renew)["error_code"] for user in (alice, bob, carol)] == [0, 0, 63]
        assert carol.call("ExpireDelegationToken", 2, expire)["error_code"] == 63
