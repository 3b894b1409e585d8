"""Partitions with vacancies (KIP-409) as others meet them: clients in six languages, Apache Kafka's brokers and tools, and the
operations that come across them."""
import re

from clients.clients import CLIENTS
from compat.clients.programs import ClientLoad, assert_read, perform, records
from compat.controller.placeholders import OPTION, partition
from harness import rdkafka
from harness.admin_port import metrics
from harness.cases import case, client_case
from harness.client import call
from harness.cluster import Cluster
from harness.kafka_tools import reassign_tool, tool
from harness.load import SteadyLoad, verify
from harness.topics import THROTTLED, alter_configs, move_leaders, reassigning, throttled, try_create
from harness.waiting import wait_until

PARTITIONS = 3
LACKING = 38  # INVALID_REPLICATION_FACTOR


def growing(context, kinds=("moldau",) * 3, first=(1,), **properties):
    """A cluster of which some brokers run, and a topic of three replicas; who isn't there has left vacancies."""
    cluster = Cluster(context, list(kinds), controller="moldau", properties={
        OPTION: "true", "group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "5", **properties})
    cluster.controller.properties.update({OPTION: "true", **properties})
    for broker in cluster.brokers.values():  # Apache Kafka says that it doesn't know the option, and starts
        broker.properties.pop(OPTION) if broker.kind == "kafka" else None
    return cluster.start(list(first))


def topic_with_vacancies(cluster, name):
    asked = cluster.any_alive()
    assert try_create(asked, name, 3, partitions=PARTITIONS)["error_code"] == 0
    cluster.wait_for(name, lambda p: p["leader_id"] >= 0 and -1 in p["replica_nodes"], "vacancies to be shown")


def described(lines):
    """By partition: leader, replicas and ISR as the client tells."""
    found = [line.split(" ") for line in lines if line.startswith("described ")]
    return {int(p): (int(leader), [int(r) for r in replicas.split(",")], [int(r) for r in isr.split(",")])
            for _, p, leader, replicas, isr in found}


# ---- clients

def goes_on_while_vacancies_are_filled(client, context):
    """It describes, lists, produces and consumes beside them, and while they are filled, and when the first leader goes."""
    cluster, topic = growing(context), context.topic()
    first, second, third = cluster.brokers.values()
    topic_with_vacancies(cluster, topic)
    lines = perform(client, first, f"describe,{topic}", f"produce,{topic},300,default", f"consume,{topic},readers,300", f"describe,{topic}")
    assert lines.count(f"listed {topic}") == 2, lines[:3]
    assert described(lines) == {n: (1, [1, -1, -2], [1]) for n in range(PARTITIONS)}, described(lines)
    assert_read(records(lines), 300)
    load = ClientLoad(client, context, cluster, topic)  # it makes clients anew, also when the first broker is gone
    try:
        load.wait_for(200)
        for node in (second, third):
            node.launch()
        for node in (second, third):
            node.start_waiting()
        cluster.in_sync(topic, 3)
        for leader in 2, 1:  # a client that knows only the first broker never finds the others
            move_leaders(cluster, topic, to=leader)
            load.wait_for(200)
        first.stop()
        cluster.wait_for(topic, lambda p: p["leader_id"] in (2, 3), "another leader")
        load.wait_for(200)
    finally:
        load.end()
    assert client.gives_up or not load.refused, f"{len(load.refused)} were refused: {load.refused[:2]}"
    lines = perform(client, second, f"describe,{topic}", f"consume,{topic},others,300")
    assert {(p, leader in (2, 3), *sorted(replicas)) for p, (leader, replicas, _) in described(lines).items()} == {
        (p, True, 1, 2, 3) for p in range(PARTITIONS)}, described(lines)
    first.start()
    cluster.in_sync(topic, 3)

    class Later:  # what was read above isn't the load's
        acknowledged, topic = load.acknowledged, load.topic
    verify_values(cluster, Later, client.idempotent, client.leader_only)
    cluster.stop()


def verify_values(cluster, load, once, leader_only=False):
    """As verify(), beside records of another kind."""
    for n in range(PARTITIONS):
        wanted = {offset: value for p, offset, value in load.acknowledged if p == n}
        if not wanted:
            continue  # some clients fill one partition's batches, then another's
        there = {m.offset(): m.value().decode() for m in rdkafka.read(cluster, load.topic, max(wanted) + 1, partition=n)}
        lost = [o for o, v in wanted.items() if there.get(o) != str(v)]
        assert leader_only or not lost, f"partition {n}: {len(lost)} acknowledged messages are lost, the first at offset {min(lost)}"
        numbers = [int(v) for _, v in sorted(there.items()) if v.isdecimal()]
        assert not once or numbers == sorted(set(numbers)), f"partition {n}: duplicates or a wrong order"


for one in CLIENTS:
    client_case(one, goes_on_while_vacancies_are_filled, full=True, within=900)  # the first use builds the client


# ---- Apache Kafka's brokers and tools


@case(full=True, within=600)
def s18_kafkas_broker_and_tools_beside_vacancies(context):
    """It leads partitions with vacancies, takes some itself, restarts with them, and its tools show and move them."""
    cluster, name = growing(context, ["moldau", "kafka", "kafka"], (1, 2)), context.topic()
    first, second, third = cluster.brokers.values()
    topic_with_vacancies(cluster, name)
    told = [cluster.partitions(name, b) for b in (first, second)]
    assert {p["leader_id"] for p in told[0].values()} == {1, 2}, "each leads some"
    for p in told[0]:
        assert all((sorted(of[p]["replica_nodes"]), sorted(of[p]["isr_nodes"]), of[p]["offline_replicas"]) == ([-1, 1, 2], [1, 2], [-1])
                   for of in told), told
    load = SteadyLoad(cluster, name, PARTITIONS, enable_idempotence=True)
    try:
        load.wait_for(300)
        for broker in (first, second):
            shown = tool("topics", "--bootstrap-server", broker.bootstrap, "--describe", "--topic", name)
            assert "ReplicationFactor: 3" in shown and shown.count("-1") == PARTITIONS, shown
            assert name in tool("topics", "--bootstrap-server", broker.bootstrap, "--describe", "--under-replicated-partitions")
        second.stop()
        second.start()  # it loads its logs again
        cluster.wait_for(name, lambda p: len(p["isr_nodes"]) == 2, "both in sync")
        load.wait_for(300)

        # With --throttle the tool has a rate for every broker of the partition, and waits for one whose id is -1, as it does for
        # one that is down: nothing is moved.
        plan = [{"topic": name, "partition": 0, "replicas": [2, 1]}]
        shown = reassign_tool(cluster, context, plan, "--execute", "--throttle", "50000000", check=False)
        assert "Current partition replica assignment" in shown and "Timed out waiting for a node assignment" in shown, shown
        assert -1 in cluster.partitions(name)[0]["replica_nodes"] and not reassigning(first), cluster.partitions(name)
        alter_configs(first.port, name, {THROTTLED: "0:1,0:2,0:-1"})
        assert throttled(first, name) == "0:1,0:2", "what no broker has isn't kept"
        second.stop()
        second.start()  # it doesn't start with a list that it finds wrong
        cluster.wait_for(name, lambda p: len(p["isr_nodes"]) == 2, "both in sync")
        shown = reassign_tool(cluster, context, plan, "--execute")
        assert "Successfully started partition reassignment" in shown and "-1" in shown, shown
        wait_until(lambda: sorted(cluster.partitions(name)[0]["replica_nodes"]) == [1, 2], 60, "the vacancy to be displaced")
        shown = reassign_tool(cluster, context, plan, "--verify")
        assert "is completed" in shown and not throttled(first, name), (shown, throttled(first, name))
        back = [{"topic": name, "partition": 0, "replicas": [1, 2, -1]}]
        shown = reassign_tool(cluster, context, back, "--execute", check=False)
        assert "Unknown broker id -1" in shown, shown.replace("\n", " ")

        third.start()
        def filled():
            rows = cluster.partitions(name)
            return all(sorted(rows[p]["replica_nodes"]) == sorted(rows[p]["isr_nodes"]) == ([1, 2] if p == 0 else [1, 2, 3]) for p in rows)
        wait_until(filled, 90, lambda: f"Kafka's broker to take the vacancies: {cluster.partitions(name)}")
        load.wait_for(300)
        assert metrics(cluster.controller)["kafka_controller_kafkacontroller_placeholderreplicacount"] == 0
    finally:
        load.end()
    assert not load.refused, f"{len(load.refused)} were refused: {set(load.refused)}"
    verify(cluster, load, once=True)
    for broker in (second, third):
        log = broker.log.read_text(errors="replace")
        errors = [line for line in log.splitlines() if " ERROR " in line and "to exist, but it was missing. Creating" not in line]
        assert not errors and not re.search(r"\bfault", log.lower()), errors[:5]  # that one it also says of a replica that any reassignment adds
    cluster.stop()


# ---- the operations that come across them


@case()
def s6_s8_s12_operations_beside_vacancies(context):
    """On one node of three: elections, changes of replicas and partitions, validation alone, deletion."""
    broker = context.new_broker({OPTION: "true"}).start()
    port, name = broker.port, context.topic()
    assert try_create(broker, name, 3, validate_only=True)["replication_factor"] == 3
    assert try_create(broker, name, 3, validate_only=True, configs=[("min.insync.replicas", "2")])["error_code"] == LACKING
    assert name not in rdkafka.admin(broker).list_topics(timeout=30).topics, "nothing was created"
    assert try_create(broker, name, 3)["error_code"] == 0
    wait_until(lambda: partition(broker, name) == ([1, -1, -2], [1], [-1, -2]), 30, "the placeholders to be shown")

    for kind, code in ((0, 84), (1, 84)):  # ELECTION_NOT_NEEDED
        answer = call(port, "ElectLeaders", 2, {"election_type": kind, "topic_partitions": [{"topic": name, "partitions": [0]}], "timeout_ms": 30000})
        assert answer["replica_election_results"][0]["partition_result"][0]["error_code"] == code, answer

    def reassign(replicas, version=0, **more):
        answer = call(port, "AlterPartitionReassignments", version, {"timeout_ms": 30000, **more, "topics": [
            {"name": name, "partitions": [{"partition_index": 0, "replicas": replicas}]}]})
        return answer["responses"][0]["partitions"][0]["error_code"]
    assert reassign([1, -1, -2]) == 39, "INVALID_REPLICA_ASSIGNMENT"
    assert reassign([1], 1, allow_replication_factor_change=False) == LACKING, "placeholders count"
    assert reassign(None) == 85, "NO_REASSIGNMENT_IN_PROGRESS"

    grown = call(port, "CreatePartitions", 3, {"topics": [{"name": name, "count": 2, "assignments": None}], "timeout_ms": 30000, "validate_only": False})
    assert grown["results"][0]["error_code"] == 0, grown
    def second():
        found = call(port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})["topics"][0]["partitions"]
        return len(found) == 2 and sorted(p["replica_nodes"] for p in found) == [[1, -1, -2]] * 2
    wait_until(second, 30, "another partition with as many replicas")
    gauge = "kafka_controller_kafkacontroller_placeholder"
    assert (metrics(broker)[gauge + "replicacount"], metrics(broker)[gauge + "partitioncount"]) == (4, 2)

    answer = call(port, "DeleteTopics", 5, {"topic_names": [name], "timeout_ms": 30000})
    assert answer["responses"][0]["error_code"] == 0, answer
    assert try_create(broker, name, 3)["error_code"] == 0, "the name is free at once"
    assert metrics(broker)[gauge + "replicacount"] == 2
    broker.stop()
    broker.start()
    assert partition(broker, name)[0] == [1, -1, -2] and metrics(broker)[gauge + "replicacount"] == 2
    assert "found 2 placeholder replica(s) in 1 partition(s)" in broker.log.read_text()


@case()
def s1_s8_topics_that_are_made_unasked(context):
    """By a metadata request, and for the groups' offsets: with vacancies, or not at all if min.insync.replicas asks for more."""
    few = context.new_broker({OPTION: "true", "default.replication.factor": "3", "offsets.topic.replication.factor": "3"}, folder="few").start()
    strict = context.new_broker({OPTION: "true", "default.replication.factor": "3", "min.insync.replicas": "2"}, folder="strict").start()
    without = context.new_broker({"default.replication.factor": "3", "offsets.topic.replication.factor": "3"}, folder="without").start()
    name = context.topic()

    def asked(broker):
        answer = call(broker.port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": True})["topics"][0]
        return answer["error_code"], [p["replica_nodes"] for p in answer["partitions"]]
    wait_until(lambda: asked(few) == (0, [[1, -1, -2]]), 30, lambda: f"the topic: {asked(few)}")
    for broker in (strict, without):
        assert {asked(broker)[0] for _ in range(5)} <= {3, 38}, "UNKNOWN_TOPIC_OR_PARTITION as long as nobody else comes"

    def coordinator(broker):
        return call(broker.port, "FindCoordinator", 4, {"key_type": 0, "coordinator_keys": ["group"]})["coordinators"][0]["error_code"]
    wait_until(lambda: coordinator(few) == 0, 30, lambda: f"a coordinator: {coordinator(few)}")
    assert partition(few, "__consumer_offsets")[0] == [1, -1, -2]
    assert {coordinator(without) for _ in range(5)} == {15}, "COORDINATOR_NOT_AVAILABLE"
