"""Nodes with SASL listeners, and logins to them."""
import base64
import os

import pytest

from harness import sasl
from harness.admin_port import metrics
from harness.batches import batch
from harness.broker import MOLDAU
from harness.client import Connection, call
from harness.cluster import Cluster
from harness.processes import run
from harness.sasl import Rejected
from harness.waiting import wait_until

PLAIN_USERS = {"user_alice": "alice-canary", "user_bob": "bob-canary"}
NO_DELAY = {"connection.failed.authentication.delay.ms": "0"}
NO_TOPICS = ("Metadata", 12, {"topics": []})


def jvm_options(*options):
    """The environment of a node of either kind, or of a command."""
    return {**os.environ, "KAFKA_OPTS": " ".join(options), "JDK_JAVA_OPTIONS": " ".join(options)}


def rejection(port, mechanism, *credentials, **named):
    """The error of an authentication that has to fail, and to close the connection."""
    with Connection(port) as connection:
        with pytest.raises(Rejected) as rejected:
            mechanism(connection, *credentials, **named)
        assert connection.is_closed_by_broker()
    return rejected.value


def accepts(port, mechanism, *credentials, **named):
    try:
        connection = sasl.connect(port, mechanism, *credentials, **named)
    except Rejected:
        return False
    with connection:
        return bool(connection.call(*NO_TOPICS)["brokers"])


def create_token(port, lifetime_ms=-1):
    """Of alice: its id and its password."""
    with sasl.connect(port, sasl.plain, "alice", "alice-canary") as connection:
        token = connection.call("CreateDelegationToken", 2, {"max_lifetime_ms": lifetime_ms})
    assert token["error_code"] == 0, token
    login = token["token_id"], base64.b64encode(token["hmac"]).decode()
    wait_until(lambda: accepts(port, sasl.scram, *login, token=True), 30, "the new token")
    return login


def command(context, address, properties, *arguments, environment=None):
    path = context.folder / "client.properties"
    path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
    return run([MOLDAU, *(arguments or ("topic", "list")), "--bootstrap-server", address, "--command-config", path], env=environment)


def counted(broker, name):
    return sum(float(value) for key, value in metrics(broker).items() if key.startswith(f"kafka_server_socket_server_metrics_{name}"))


def secured_cluster(context, mechanism, login, properties=None, host="127.0.0.1"):
    """Three nodes, not started, that use SASL on the inter-broker and controller listeners. Clients have a plain one."""
    cluster = Cluster(context, [context.options.broker] * 3, controller=None, properties={
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", "inter.broker.listener.name": "SASL",
        "sasl.mechanism.inter.broker.protocol": mechanism, "sasl.mechanism.controller.protocol": mechanism,
        "listener.name.controller.sasl.enabled.mechanisms": mechanism,
        f"listener.name.controller.{mechanism.lower()}.sasl.jaas.config": sasl.jaas(mechanism, **login), **(properties or {})})
    for node in cluster.brokers.values():
        node.sasl_port = sasl.add_listener(node, {mechanism: login})
        for key in ("advertised.listeners", "controller.quorum.voters"):
            node.properties[key] = node.properties[key].replace("127.0.0.1", host)
    return cluster


def replicate(cluster, topic):
    """Creates a topic through a broker, and writes a record to all three replicas."""
    node = cluster.brokers[1]
    new = {"name": topic, "num_partitions": -1, "replication_factor": -1, "configs": [{"name": "min.insync.replicas", "value": "3"}],
           "assignments": [{"partition_index": 0, "broker_ids": [1, 2, 3]}]}
    assert call(node.port, "CreateTopics", 5, {"topics": [new], "timeout_ms": 30000})["topics"][0]["error_code"] == 0
    request = {"acks": -1, "timeout_ms": 30000, "topic_data": [{"name": topic, "partition_data": [{"records": batch([b"x"])}]}]}
    wait_until(lambda: call(node.port, "Produce", 9, request)["responses"][0]["partition_responses"][0]["error_code"] == 0, 60, "a write")
