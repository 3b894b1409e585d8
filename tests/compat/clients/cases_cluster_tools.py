"""Kafka's tools that look at a whole cluster, and its verifiable clients while the cluster is restarted node by node. (--all)"""
import json
import re
import signal

from harness import rdkafka
from harness.broker import CLUSTER_ID
from harness.cases import case
from harness.cluster import Cluster
from harness.kafka_tools import reassign_tool, tool
from harness.processes import Process
from harness.topics import create, folders, reassigning, throttled, whole
from harness.waiting import wait_until
from kafka import kafka

PATIENCE_S = 90


@case(full=True, within=300)
def tools_of_kafka_tell_features_and_endpoints(context):
    cluster = context.cluster
    server = ("--bootstrap-server", cluster.bootstrap)
    shown = tool("features", *server, "describe")
    assert re.search(r"Feature: metadata.version\s+SupportedMinVersion: \S+\s+SupportedMaxVersion: .+?\s+FinalizedVersionLevel: 4\.4-IV", shown), shown
    assert f"Cluster ID: {CLUSTER_ID}" in tool("cluster", "cluster-id", *server)
    endpoints = tool("cluster", "list-endpoints", *server)
    assert {b.port for b in cluster.brokers.values()} <= {int(n) for n in re.findall(r"\b\d{5}\b", endpoints)}, endpoints
    cluster.brokers[4].kill9()
    fenced = rf"(?m)^4\s.*\b{cluster.brokers[4].port}\b.*\bfenced\b"
    wait_until(lambda: re.search(fenced, tool("cluster", "list-endpoints", *server, "--include-fenced-brokers").lower()), PATIENCE_S,
               "the fenced broker")

    def listed():
        return {int(n) for n in re.findall(r"\b\d{5}\b", tool("cluster", "list-endpoints", *server))}
    wait_until(lambda: cluster.brokers[4].port not in listed(), PATIENCE_S, "every broker to know of it")
    whole(cluster)


@case(full=True, within=300)
def kafka_replica_verification_finds_replicas_equal(context):
    cluster, name = context.cluster, context.topic()
    create(cluster, name, [1, 2, 4], partitions=3)
    for partition in range(3):
        rdkafka.produce_all(cluster, name, [{"value": f"value-{n}"} for n in range(2000)], partition=partition)
    context.folder.mkdir(parents=True, exist_ok=True)
    running = Process(kafka.tool_command("replica-verification", ["--broker-list", cluster.bootstrap, "--topics-include", name,
                                                                  "--report-interval-ms", 500]), context.folder / "verification.log")
    running.wait_for_line("max lag is 0 for partition", PATIENCE_S)
    running.signal(signal.SIGTERM)
    running.wait(30)
    assert "do not match" not in running.output() and "doesn't match" not in running.output(), running.output()[-2000:]
    assert all(folders(cluster.brokers[n], name) for n in (1, 2, 4))


@case(full=True, within=300)
def kafka_reassign_partitions_throttles_adds_and_cancels(context):
    cluster, name = Cluster(context, ["moldau"] * 2).start(), context.topic()
    leader = cluster.brokers[1]
    create(cluster, name, [1], partitions=2)
    for partition in range(2):
        rdkafka.produce_all(cluster, name, [{"value": "x" * 100_000}] * 400, partition=partition)
    first, second = ([{"topic": name, "partition": p, "replicas": [2]}] for p in range(2))

    def moving():
        return sorted(p["partition_index"] for topic in reassigning(leader) for p in topic["partitions"])
    reassign_tool(cluster, context, first, "--execute", "--throttle", 10_000)
    assert "--additional" in reassign_tool(cluster, context, second, "--execute", check=False) and moving() == [0]
    reassign_tool(cluster, context, second, "--execute", "--additional", "--throttle", 10_000)
    assert moving() == [0, 1]
    assert "Successfully cancelled" in reassign_tool(cluster, context, first, "--cancel")  # which lifts the throttle, too
    cluster.wait_for(name, lambda p: p["replica_nodes"] == [p["partition_index"] + 1], "the first as it was, the second moved")
    assert not throttled(leader, name) and len(rdkafka.read(cluster, name, 400, partition=1)) == 400


def events(process):
    """What it has told so far; of a line that is being written the end is missing."""
    return [json.loads(line) for line in process.output().splitlines(keepends=True) if line.startswith("{") and line.endswith("\n")]


@case(full=True, within=500)
def verifiable_clients_through_a_rolling_restart(context):
    cluster = Cluster(context, ["moldau"] * 3, controller=None).start()
    name = context.topic()
    rdkafka.create(cluster, name, 3, {"min.insync.replicas": "2"}, replicas=3)
    cluster.in_sync(name, 3)
    server = ("--bootstrap-server", cluster.bootstrap, "--topic", name)
    producer = Process(kafka.tool_command("verifiable-producer", [*server, "--throughput", 500, "--acks", -1]), context.folder / "producer.log")
    consumer = Process(kafka.tool_command("verifiable-consumer", [*server, "--group-id", name, "--reset-policy", "earliest", "--verbose"]),
                       context.folder / "consumer.log")

    def of(process, kind):
        return [e for e in events(process) if e["name"] == kind]

    def goes_on(process, kind, more):
        wanted = len(of(process, kind)) + more
        wait_until(lambda: len(of(process, kind)) >= wanted, PATIENCE_S, lambda: process.output()[-2000:])
    goes_on(producer, "producer_send_success", 500)
    goes_on(consumer, "record_data", 500)
    for broker in cluster.brokers.values():
        broker.stop()
        goes_on(producer, "producer_send_success", 500)
        goes_on(consumer, "record_data", 300)
        broker.start()
        cluster.in_sync(name, 3)
    producer.signal(signal.SIGTERM)
    producer.wait(PATIENCE_S)
    sent = {(e["partition"], e["offset"]): e["value"] for e in of(producer, "producer_send_success")}
    # That program sends each record once; what it sends while a leadership moves is refused, as by Kafka.
    refused = {e["exception"] for e in of(producer, "producer_send_error")}
    assert refused <= {"class org.apache.kafka.common.errors.NotLeaderOrFollowerException"}, refused

    def all_read():
        read = {(e["partition"], e["offset"]): e["value"] for e in of(consumer, "record_data")}
        return sent.keys() <= read.keys() and all(read[at] == value for at, value in sent.items())
    wait_until(all_read, PATIENCE_S, lambda: f"{len(sent)} were sent; {consumer.output()[-1500:]}")
    consumer.signal(signal.SIGTERM)
    consumer.wait(PATIENCE_S)
    cluster.stop()
