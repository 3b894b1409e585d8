"""SASL with the raw client and the commands: what a connection may do before, during and after its authentication."""
import base64
import hashlib
import os
import re
import socket
import struct
import time

import pytest

from compat.security.sasl_nodes import NO_DELAY, NO_TOPICS, PLAIN_USERS
from compat.security.sasl_nodes import accepts, command, counted, create_token, jvm_options, rejection, replicate, secured_cluster
from harness import sasl
from harness.admin_port import get
from harness.batches import batch
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Closed, Connection, call
from harness.cluster import Cluster
from harness.processes import run
from harness.sasl import Rejected
from harness.waiting import wait_until

ENTRIES = {"PLAIN": PLAIN_USERS, "SCRAM-SHA-256": {}, "SCRAM-SHA-512": {}}
UNSUPPORTED_SASL_MECHANISM, ILLEGAL_SASL_STATE, SASL_AUTHENTICATION_FAILED = 33, 34, 58


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def start(context, properties=None, entries=None):
    broker = context.new_broker({**NO_DELAY, **(properties or {})})
    port = sasl.add_listener(broker, entries or ENTRIES)
    broker.start()
    if broker.kind == "kafka":  # it opens its listeners one after the other
        wait_until(lambda: is_listening(port), 30, "the SASL listener")
    return broker, port


def add_scram_user(broker, port, user, password):
    salt = os.urandom(16)
    for number, bits in ((1, 256), (2, 512)):
        upsertion = {"name": user, "mechanism": number, "iterations": 4096, "salt": salt,
                     "salted_password": hashlib.pbkdf2_hmac(f"sha{bits}", password.encode(), salt, 4096)}
        assert call(broker.port, "AlterUserScramCredentials", 0, {"upsertions": [upsertion]})["results"][0]["error_code"] == 0
    wait_until(lambda: accepts(port, sasl.scram, user, password, "SCRAM-SHA-512"), 30, "the new user")


@case()
def sasl_accepts_the_right_password_only(context):
    broker, port = start(context)
    add_scram_user(broker, port, "c,a=rol", "carol-canary")
    for raw in (False, True):
        assert accepts(port, sasl.plain, "alice", "alice-canary", raw=raw)
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            assert accepts(port, sasl.scram, "c,a=rol", "carol-canary", mechanism, raw=raw)
    for user in ("alice", "nobody"):
        assert rejection(port, sasl.plain, user, "bob-canary").args == (
            SASL_AUTHENTICATION_FAILED, "Authentication failed: Invalid username or password")
    for user in ("c,a=rol", "nobody"):
        assert rejection(port, sasl.scram, user, "wrong").args == (
            SASL_AUTHENTICATION_FAILED,
            "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-256")
    with pytest.raises(Closed):
        sasl.connect(port, sasl.plain, "alice", "wrong", raw=True)
    impostor = rejection(port, lambda connection: sasl.Exchange(connection, "PLAIN").send(b"bob\0alice\0alice-canary"))
    assert "authorization id" in impostor.message
    assert rejection(port, lambda connection: sasl.Exchange(connection, "SCRAM-SHA-256").send(b"\0alice\0alice-canary"))
    disabled = rejection(port, sasl.Exchange, "GSSAPI")
    assert (disabled.code, sorted(disabled.message)) == (UNSUPPORTED_SASL_MECHANISM, sorted(ENTRIES))


def challenge(port, user):
    """The salt and the iterations."""
    with Connection(port) as connection:
        fields = dict(field.split(b"=", 1) for field in sasl.Exchange(connection, "SCRAM-SHA-256").send(f"n,,n={user},r=x".encode()).split(b","))
    return base64.b64decode(fields[b"s"]), int(fields[b"i"])


@case()
def sasl_unknown_users_get_the_same_challenge_everywhere(context):
    users = ("--add-scram", "SCRAM-SHA-256=[name=alice,password=secret,iterations=5000]")
    cluster = Cluster(context, ["moldau"] * 3, controller=None)
    ports = [sasl.add_listener(node, {"SCRAM-SHA-256": {}}, name) for node in cluster.brokers.values() for name in ("ONE", "TWO")]
    for node in cluster.brokers.values():
        node.format_arguments = users
    cluster.start()

    def agreed(user):
        return len(seen := {challenge(port, user) for port in ports}) == 1 and seen.pop()
    challenges = {user: agreed(user) for user in ("alice", "nobody", "somebody")}
    assert all(challenges.values()) and len(set(challenges.values())) == 3, challenges
    assert all(re.fullmatch(b"[0-9a-z]{18,26}", salt) and iterations == 5000 for salt, iterations in challenges.values()), challenges
    cluster.brokers[1].stop()
    cluster.brokers[1].start()
    assert agreed("nobody") == challenges["nobody"]

    # Public values do not decide it: this cluster has the same id, user and password.
    twin = context.new_broker(folder="twin", kind="moldau")
    twin.format_arguments = users
    port = sasl.add_listener(twin, {"SCRAM-SHA-256": {}})
    twin.start()
    assert challenge(port, "nobody") != challenges["nobody"]


@case()
def sasl_dynamic_keys_are_refused_or_reported(context):
    broker = context.new_broker(kind="moldau").start()
    key = "listener.name.plaintext.plain.connections.max.reauth.ms"
    request = {"resources": [{"resource_type": 4, "resource_name": "1", "configs": [{"name": key, "config_operation": 0, "value": "1"}]}]}
    assert "restart" in call(broker.port, "IncrementalAlterConfigs", 1, request)["responses"][0]["error_message"]
    assert call(broker.controller_port, "IncrementalAlterConfigs", 1, request)["responses"][0]["error_code"] == 0
    broker.process.wait_for_line(f"ignoring the dynamic values of {key}", 30)
    rules = "listener.name.plaintext.ssl.principal.mapping.rules"
    request["resources"][0] |= {"resource_name": "", "configs": [{"name": rules, "config_operation": 0, "value": "DEFAULT"}]}
    assert call(broker.controller_port, "IncrementalAlterConfigs", 1, request)["responses"][0]["error_code"] == 0
    broker.process.wait_for_line(f"ignoring the dynamic values of {key}, {rules}", 30)


@case()
def sasl_command_config_has_config_providers(context):
    _, port = start(context)
    secrets = context.folder / "secrets"
    providers = {"config.providers": "file,env", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
                 "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"}
    login = {**providers, **sasl.client_properties("PLAIN", username="${env:LOGIN}", password=f"${{file:{secrets}:password}}")}

    def attempt():
        return command(context, f"127.0.0.1:{port}", login, environment={**os.environ, "LOGIN": "alice"})
    assert str(secrets) in attempt().stderr
    for password, code in (("alice-canary", 0), ("wrong-canary", 1), ('broken"canary', None)):
        secrets.write_text(f"password={password}\n")
        done = attempt()
        assert (done.returncode == code or (code is None and "sasl.jaas.config" in done.stderr)) and "canary" not in done.stderr, done


@case()
def sasl_allows_nothing_else_before_authentication(context):
    broker, port = start(context)
    versions, handshake = ("ApiVersions", 0, {}), ("SaslHandshake", 1, {"mechanism": "PLAIN"})
    authenticate = ("SaslAuthenticate", 1, {"auth_bytes": sasl.plain_token("alice", "alice-canary")})
    create = ("CreateTopics", 5, {"topics": [{"name": "early", "num_partitions": 1, "replication_factor": 1}], "timeout_ms": 9000})
    wrong = ("SaslAuthenticate", 1, {"auth_bytes": sasl.plain_token("alice", "wrong")})
    for requests in ([create], [authenticate, create], [versions, versions], [versions, create], [handshake, create],
                     [handshake, versions], [handshake, handshake], [handshake, wrong, authenticate, create]):
        with Connection(port) as connection:
            connection.send_bytes(b"".join(connection.frame(*request) for request in requests))
            assert connection.is_closed_by_broker(), requests
    for length in (-1, 2**31 - 1, 524289):
        with Connection(port) as connection:
            connection.send_bytes(struct.pack(">i", length))
            assert connection.is_closed_by_broker(), length
    assert call(broker.port, "Metadata", 12, {"topics": None})["topics"] == []

    # A client need not wait for the responses, and the size limit ends with the exchange.
    large = ("Metadata", 12, {"topics": [{"name": "x" * 30000}] * 20, "allow_auto_topic_creation": False})
    with Connection(port) as connection:
        connection.send_bytes(b"".join(connection.frame(*request) for request in (versions, handshake, authenticate, large)))
        assert [connection.receive()["error_code"] for _ in range(3)] == [0, 0, 0]
        assert connection.receive()["brokers"][0]["port"] == port
        # Without a session lifetime, and on a listener without SASL, no exchange can begin.
        for other in (connection, Connection(broker.port)):
            assert [other.call(*request)["error_code"] for request in (handshake, authenticate)] == [ILLEGAL_SASL_STATE] * 2
            assert other.call(*NO_TOPICS)["brokers"]
            other.close()


@case()
def sasl_failure_is_delayed_without_blocking_others(context):
    broker, port = start(context, {"connection.failed.authentication.delay.ms": "700"})
    with Connection(port) as failing:
        sasl.Exchange(failing, "PLAIN")
        began = time.monotonic()
        failing.send("SaslAuthenticate", 1, {"auth_bytes": sasl.plain_token("alice", "wrong")})
        assert accepts(port, sasl.plain, "alice", "alice-canary")
        assert failing.receive()["error_code"] == SASL_AUTHENTICATION_FAILED
        assert time.monotonic() - began >= 0.69
    if broker.kind == "moldau":
        assert (counted(broker, "failed_authentication_total"), counted(broker, "successful_authentication_total")) == (1, 1)


@case()
def sasl_unauthenticated_clients_hold_little_memory(context):
    broker, port = start(context, {"queued.max.request.bytes": str(8 << 20), "socket.request.max.bytes": str(4 << 20)})
    connections = [Connection(port) for _ in range(40)]
    for connection in connections:
        try:
            connection.send_bytes(struct.pack(">i", 524288) + bytes(400000))
        except Closed:
            continue
    broker.process.wait_for_line("unauthenticated clients hold too much memory", 30)
    with sasl.connect(port, sasl.plain, "alice", "alice-canary") as connection:
        assert connection.call("Metadata", 12, {"topics": [{"name": "x" * 30000}] * 20, "allow_auto_topic_creation": False})["brokers"]
    for connection in connections:
        connection.close()


@case(full=True)
def sasl_exchange_has_a_time_limit(context):
    broker, port = start(context)
    with Connection(port) as dripping, sasl.connect(port, sasl.plain, "alice", "alice-canary") as authenticated:
        dripping.send_bytes(struct.pack(">i", 1000))

        def closed():
            try:
                dripping.send_bytes(b"\0")
            except Closed:
                return True
            return dripping.is_closed_by_broker(1)
        wait_until(closed, 60, "the end of a connection that sends a byte a second")
        broker.process.wait_for_line("authentication did not end within", 30)
        assert authenticated.call(*NO_TOPICS)["brokers"]


@case()
def sasl_reauthentication_keeps_the_principal(context):
    broker, port = start(context, {"connections.max.reauth.ms": "600000", "listener.name.sasl.scram-sha-512.connections.max.reauth.ms": "2000"})
    call(broker.port, "CreateTopics", 5, {"topics": [{"name": "t", "num_partitions": 1, "replication_factor": 1}], "timeout_ms": 30000})
    produce = ("Produce", 9, {"acks": -1, "timeout_ms": 30000, "topic_data": [{"name": "t", "partition_data": [{"records": batch([b"x"])}]}]})

    def produced(response):
        return response["responses"][0]["partition_responses"][0]
    wait_until(lambda: produced(call(broker.port, *produce))["error_code"] == 0, 30, "the partition")
    add_scram_user(broker, port, "alice", "alice-canary")
    with sasl.connect(port, sasl.plain, "alice", "alice-canary") as connection:
        requests = [produce, produce, ("SaslHandshake", 1, {"mechanism": "PLAIN"}),
                    ("SaslAuthenticate", 1, {"auth_bytes": sasl.plain_token("alice", "alice-canary")}), produce]
        connection.send_bytes(b"".join(connection.frame(*request) for request in requests))
        responses = [connection.receive() for _ in requests]
        assert [produced(responses[i])["base_offset"] for i in (0, 1, 4)] == [1, 2, 3]
        assert responses[3]["session_lifetime_ms"] == 600000

    def second(mechanism, *credentials):
        return rejection(port, lambda connection: (sasl.plain(connection, "alice", "alice-canary"), mechanism(connection, *credentials)))
    assert second(sasl.plain, "bob", "bob-canary").message == "Cannot change principals during re-authentication from User.alice: User.bob"
    assert second(sasl.plain, "alice", "wrong").code == SASL_AUTHENTICATION_FAILED
    if broker.kind == "moldau":  # Apache Kafka closes the connection without a response
        assert "not supported for re-authentication" in second(sasl.scram, "alice", "alice-canary").message

    with sasl.connect(port, sasl.scram, "alice", "alice-canary", "SCRAM-SHA-512") as ignoring:
        def closed():
            try:
                return not ignoring.call(*NO_TOPICS)
            except Closed:
                return True
        wait_until(closed, 30, "the end of the session")
    if broker.kind == "moldau":
        assert counted(broker, "expired_connections_killed_count") >= 1
        assert (counted(broker, "successful_reauthentication_total"), counted(broker, "failed_reauthentication_total")) == (1, 3)


@case()
def sasl_delegation_token_works_until_it_expires(context):
    broker, port = start(context, {"delegation.token.secret.key": "key-canary"})
    expiring, kept = create_token(port), create_token(port)
    assert rejection(port, sasl.scram, *expiring).code == SASL_AUTHENTICATION_FAILED  # without tokenauth
    assert rejection(port, sasl.scram, expiring[0], kept[1], token=True).code == SASL_AUTHENTICATION_FAILED
    with Connection(port) as connection:
        assert 0 < sasl.scram(connection, *expiring, "SCRAM-SHA-512", token=True).session_lifetime_ms <= 86400000
        assert connection.call("CreateDelegationToken", 2, {"max_lifetime_ms": -1})["error_code"] == 64
        with sasl.connect(port, sasl.plain, "alice", "alice-canary") as owner:
            request = {"hmac": base64.b64decode(expiring[1]), "expiry_time_period_ms": -1}
            assert owner.call("ExpireDelegationToken", 2, request)["error_code"] == 0
        wait_until(lambda: not accepts(port, sasl.scram, *expiring, token=True), 30, "the token's end")
        with pytest.raises((Rejected, Closed, OSError)):  # the broker closes the token's connections
            sasl.scram(connection, *expiring, "SCRAM-SHA-512", token=True)
    login = sasl.client_properties("SCRAM-SHA-256", username=kept[0], password=kept[1], tokenauth="true")
    assert command(context, f"127.0.0.1:{port}", login).returncode == 0
    broker.stop()
    broker.properties["delegation.token.secret.key"] = "another"
    broker.start()
    assert not accepts(port, sasl.scram, *kept, token=True)


@case()
def sasl_secrets_appear_nowhere(context):
    broker = context.new_broker({**NO_DELAY, "delegation.token.secret.key": "key-canary",
                                 "listener.name.sasl.oauthbearer.sasl.oauthbearer.client.credentials.client.secret": "oauth-canary"})
    port = sasl.add_listener(broker, {**ENTRIES, "OAUTHBEARER": {}})
    broker.start()
    loggers = {"resource_type": 8, "resource_name": "1", "configs": [{"name": "root", "config_operation": 0, "value": "TRACE"}]}
    assert call(broker.port, "IncrementalAlterConfigs", 1, {"resources": [loggers]})["responses"][0]["error_code"] == 0
    add_scram_user(broker, port, "carol", "carol-canary")
    token_password = create_token(port)[1]
    seen = [rejection(port, sasl.plain, "alice", "wrong-canary"), rejection(port, sasl.plain, "swapped-canary", "alice"),
            rejection(port, sasl.oauthbearer, "token.canary.canary")]
    # A raw token that reads as a request header with the password as its client id.
    for token in (sasl.plain_token("alice", "wrong-canary"), b"\0\3\0\0\0\0\0\0\0\6canary"):
        with Connection(port) as connection, pytest.raises(Closed):
            sasl.Exchange(connection, "PLAIN", raw=True).send(token)
    wrong = sasl.client_properties("PLAIN", username="alice", password="wrong-canary")
    for properties in (wrong, {**wrong, "sasl.jaas.config": wrong["sasl.jaas.config"][:-2]}):
        done = command(context, f"127.0.0.1:{port}", properties)
        assert done.returncode != 0
        seen.append(done.stdout + done.stderr)
    described = call(broker.port, "DescribeConfigs", 4, {"resources": [{"resource_type": 4, "resource_name": "1", "configuration_keys": None}],
                                                         "include_synonyms": True})
    seen += [described, get(broker, "/metrics"), run([MOLDAU, "config", "check", broker.folder / "server.properties"])]
    broker.stop()
    log = broker.process.output()
    assert "SaslAuthenticate v2 request" in log and "unsigned OAUTHBEARER tokens" in log
    for text in map(str, (*seen, log)):
        assert "canary" not in text and token_password not in text, [line for line in text.split("\n") if "canary" in line]


@case()
def sasl_jaas_file_and_command_errors(context):
    broker = context.new_broker(NO_DELAY)
    port = sasl.add_listener(broker, {"PLAIN": {}})
    del broker.properties["listener.name.sasl.plain.sasl.jaas.config"]
    file = broker.folder / "jaas.conf"
    broker.environment = environment = jvm_options("-Xss1m", f"-Djava.security.auth.login.config={file}")
    file.write_text('KafkaServer { com.sun.security.auth.module.JndiLoginModule required password="canary"; };')
    broker.launch()
    assert broker.process.wait(60) == 1
    assert "JndiLoginModule" in broker.process.output() and "canary" not in broker.process.output()
    checked = run([MOLDAU, "config", "check", broker.folder / "server.properties"], env=environment)
    assert checked.returncode == 1 and "JndiLoginModule" in checked.stdout
    file.write_text(f"""// users
        KafkaServer {{ {sasl.jaas("PLAIN", **PLAIN_USERS)} }};
        KafkaClient {{ {sasl.jaas("PLAIN", username="bob", password="bob-canary")} }};
        Client {{ org.apache.zookeeper.server.auth.DigestLoginModule required; }};""")
    broker.start()
    address = f"127.0.0.1:{port}"
    assert command(context, address, {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"}, environment=environment).returncode == 0
    for at, properties, message in (
            (address, sasl.client_properties("PLAIN", username="bob", password="wrong"), "Invalid username or password"),
            (address, sasl.client_properties("SCRAM-SHA-256", username="bob", password="x"), "the listener enables only PLAIN"),
            (broker.bootstrap, sasl.client_properties("PLAIN", username="bob", password="x"), "does not use SASL")):
        before = counted(broker, "failed_authentication_total")
        done = command(context, at, properties)
        assert done.returncode == 1 and message in done.stderr, done
        assert counted(broker, "failed_authentication_total") - before <= 1, "the command tried again"


@case()
def sasl_nodes_authenticate_to_each_other_with_scram(context):
    cluster = secured_cluster(context, "SCRAM-SHA-512", {"username": "node", "password": "node-canary"}, {"connections.max.reauth.ms": "1500"})
    cluster.start()  # no node has a credential in its metadata
    first = cluster.brokers[1]
    add_scram_user(first, first.sasl_port, "node", "node-canary")
    replicate(cluster, "first")
    wait_until(lambda: sum(counted(node, "successful_reauthentication_total") for node in cluster.brokers.values()) >= 6, 60, "re-authentications")
    replicate(cluster, "second")

    third = cluster.brokers[3]
    third.kill9()
    key = "listener.name.controller.scram-sha-512.sasl.jaas.config"
    third.properties[key] = third.properties[key].replace("node-canary", "wrong-canary")
    third.launch()
    third.process.wait_for_line("SASL authentication with SCRAM-SHA-512 at 127.0.0.1", 30)
    assert not any("canary" in node.log.read_text() for node in cluster.brokers.values())
