"""Topics with fewer brokers than replicas (KIP-409), as clients, Kafka's tools and Kafka's own controller see them."""
import re

from compat.controller.placeholders import OPTION, REPLICAS, Creations, filled, partition, vacancies
from harness import rdkafka
from harness.admin_port import metrics
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, replacement_for
from harness.commands import moldau
from harness.kafka_tools import tool
from harness.load import Load, SteadyLoad, verify
from harness.processes import run
from harness.topics import try_create
from harness.waiting import wait_until


@case()
def s12_it_appears_under_replicated_until_it_has_its_replicas(context):
    broker = context.new_broker({OPTION: "true"}).start()
    name = context.topic()
    assert try_create(broker, name, 3)["error_code"] == 0
    wait_until(lambda: partition(broker, name) == ([1, -1, -2], [1], [-1, -2]), 30, "the placeholders to be shown")
    def gauges():
        seen = metrics(broker)
        return (seen["kafka_controller_kafkacontroller_placeholderreplicacount"],
                seen["kafka_controller_kafkacontroller_placeholderpartitioncount"],
                seen["kafka_server_replicamanager_underreplicatedpartitions"],
                seen["kafka_server_replicamanager_underminisrpartitioncount"],
                seen["kafka_controller_kafkacontroller_offlinepartitionscount"],
                seen[f'kafka_topic_partition_under_replicated_partition{{topic="{name}",partition="0"}}'])
    wait_until(lambda: gauges() == (2, 1, 1, 0, 0, 1), 30, "the gauges to count it")
    shown = moldau(broker, "topic", "describe", name).stdout
    assert "1,placeholder,placeholder" in shown, shown
    for command in (("topic", "describe", name), ("cluster", "describe"), ("cluster", "health"), ("controller", "status")):
        printed = moldau(broker, *command).stdout
        assert re.search(r"(?m)^placeholders +2 \(warning: ", printed), printed
    assert metrics(broker)["moldau_partitions_lacking_only_placeholders"] == 1
    assert " -1," not in shown and ",-2" not in shown, shown
    rdkafka.produce_all(broker, name, [{"value": f"value-{n}"} for n in range(50)], enable_idempotence=True)  # acks=all
    assert len(rdkafka.read(broker, name, 50)) == 50
    answer = call(broker.port, "AlterPartitionReassignments", 0, {"timeout_ms": 30000, "topics": [
        {"name": name, "partitions": [{"partition_index": 0, "replicas": [1]}]}]})
    assert answer["responses"][0]["partitions"][0]["error_code"] == 0, answer
    wait_until(lambda: partition(broker, name) == ([1], [1], []), 30, "the placeholders to be gone")
    wait_until(lambda: gauges() == (0, 0, 0, 0, 0, 0), 30, "the gauges to forget it")


@case(full=True, within=400)
def s12_kafka_topics_lists_it(context):
    broker = context.new_broker({OPTION: "true"}).start()
    name, whole = context.topic(), context.topic("whole")
    assert try_create(broker, name, 3)["error_code"] == 0 and try_create(broker, whole, 1)["error_code"] == 0
    def listed(which):
        shown = tool("topics", "--bootstrap-server", broker.bootstrap, "--describe", f"--{which}")
        return [topic for topic in (name, whole) if f"Topic: {topic}\t" in shown]
    assert listed("under-replicated-partitions") == [name]
    assert listed("at-min-isr-partitions") == [name, whole]
    assert listed("under-min-isr-partitions") == listed("unavailable-partitions") == []
    shown = tool("topics", "--bootstrap-server", broker.bootstrap, "--describe", "--topic", name)
    assert "ReplicationFactor: 3" in shown and "Leader: 1" in shown and "Isr: 1" in shown, shown


@case(full=True, within=600)
def s18_kafka_takes_over_a_log_with_placeholders(context):
    """Its parser reads the records, its controller goes on from them, and we go on from what it has made of them."""
    first = context.new_broker({"transaction.state.log.num.partitions": "1", OPTION: "true"})  # Kafka ignores the unknown option
    name, messages = context.topic(), [{"value": f"value-{n}"} for n in range(300)]
    broker = replacement_for(context, first, context.options.broker).start()
    assert try_create(broker, name, 3)["error_code"] == 0
    rdkafka.produce_all(broker, name, messages)
    broker.stop()
    logs = sorted(str(p) for p in (first.data / "__cluster_metadata-0").glob("*.log"))
    dumped = tool("dump-log", "--cluster-metadata-decoder", "--files", ",".join(logs))
    assert '"replicas":[1,-1,-2],"isr":[1]' in dumped, dumped[-2000:]

    broker = replacement_for(context, first, "kafka").start()
    wait_until(lambda: partition(broker, name)[:2] == ([1, -1, -2], [1]), 60, "Kafka to show the placeholders")
    rdkafka.produce_all(broker, name, messages)
    assert len(rdkafka.read(broker, name, 600)) == 600
    fresh = context.topic("of-kafka")
    assert try_create(broker, fresh, 1)["error_code"] == 0
    answer = call(broker.port, "AlterPartitionReassignments", 0, {"timeout_ms": 30000, "topics": [
        {"name": name, "partitions": [{"partition_index": 0, "replicas": [1]}]}]})
    assert answer["responses"][0]["partitions"][0]["error_code"] == 0, answer
    wait_until(lambda: partition(broker, name)[:2] == ([1], [1]), 60, "Kafka to drop the placeholders")
    broker.stop()

    broker = replacement_for(context, first, context.options.broker).start()
    wait_until(lambda: partition(broker, name) == ([1], [1], []), 30, "us to read what Kafka has made of it")
    assert len(rdkafka.read(broker, name, 600)) == 600
    broker.stop()


@case()
def s20_requests_are_those_of_kafka(context):
    """With the option the same versions are advertised, and the same bytes get an answer of the same shape."""
    hello = {"client_software_name": "raw", "client_software_version": "1"}
    def versions(broker):
        return {k["api_key"]: (k["min_version"], k["max_version"]) for k in call(broker.port, "ApiVersions", 3, hello)["api_keys"]}
    broker = context.new_broker({OPTION: "true"}).start()
    assert versions(broker) == versions(context.broker)
    for version in range(2, 8):
        name = context.topic(f"v{version}")
        mine, usual = try_create(broker, name, 3, version), try_create(context.broker, name, 1, version)
        assert mine["error_code"] == usual["error_code"] == 0 and mine.keys() == usual.keys(), (mine, usual)
        if version >= 5:
            assert (mine["num_partitions"], mine["replication_factor"]) == (1, 3), mine
    for version in range(0, 4):
        def grow(node):
            return call(node.port, "CreatePartitions", version, {"topics": [
                {"name": context.topic("v2"), "count": 2 + version, "assignments": None}], "timeout_ms": 30000, "validate_only": False})
        mine, usual = grow(broker), grow(context.broker)
        assert mine["results"] == usual["results"] and mine["results"][0]["error_code"] == 0, (mine, usual)


# ---- clusters


def rolling_restarts(context, nodes, rounds, controller=None):
    """Topics are created through all of it, under a load with acks=all, and nobody notices. Of more than three brokers the
    others are dead all the time."""
    cluster = Cluster(context, ["moldau"] * nodes, controller=controller, overrides={OPTION: "true", "min.insync.replicas": "2"}).start()
    for number in range(REPLICAS + 1, nodes + 1):
        cluster.brokers.pop(number).kill9()
    wait_until(lambda: len(call(cluster.brokers[1].port, "Metadata", 12, {"topics": []})["brokers"]) == REPLICAS, 60, "the dead to be fenced")
    name = context.topic()
    rdkafka.create(cluster, name, 4, replicas=REPLICAS)
    cluster.in_sync(name, REPLICAS)
    load = SteadyLoad(cluster, name, 4, enable_idempotence=True)
    creations = Creations(cluster, context.topic("made"))
    with_places = 0
    try:
        for _ in range(rounds):
            for broker in cluster.brokers.values():
                broker.stop()
                made = len(creations.topics)
                wait_until(lambda: len(creations.topics) >= made + 5, 60, "topics while a broker is away")
                with_places += len(vacancies(cluster, creations.topics[made:made + 5]))
                broker.start()
                filled(cluster, creations.topics[:made + 5])
        load.wait_for(500)
    finally:
        topics = creations.end()
        load.end()
    assert not creations.failures, creations.failures
    assert not load.refused, f"{len(load.refused)} were refused: {set(load.refused)}"
    assert with_places, "none was created under-replicated"
    filled(cluster, topics)
    verify(cluster, load, once=True)
    print(f"  {len(topics)} topics and {creations.grown} times more partitions in {rounds} restarts of {nodes}, "
          f"{with_places} seen with vacancies, {len(load.acknowledged)} records acknowledged")
    cluster.stop()


@case(full=True, within=600)
def s3_s7_creations_through_rolling_restarts_of_three(context):
    rolling_restarts(context, 3, 5)


@case(full=True, within=600)
def s4_creations_through_rolling_restarts_of_four_with_one_down(context):
    rolling_restarts(context, 4, 5, controller="moldau")


@case(within=300)
def s1_s2_s9_s10_s11_a_place_is_filled_when_a_broker_joins(context):
    """A cluster of one that grows: producers, consumers and leader epochs notice nothing."""
    cluster = Cluster(context, ["moldau"] * 3, controller="moldau", overrides={OPTION: "true"})
    first, second, third = cluster.brokers.values()
    cluster.start([1])
    name = context.topic()
    assert try_create(first, name, 3)["error_code"] == 0
    wait_until(lambda: partition(first, name) == ([1, -1, -2], [1], [-1, -2]), 30, "the placeholders to be shown")
    epoch = cluster.partitions(name)[0]["leader_epoch"]
    load = Load(first, name, 1, enable_idempotence=True)  # acks=all
    try:
        load.wait_for(200)
        second.start()
        wait_until(lambda: partition(first, name)[:2] == ([1, 2, -1], [1, 2]), 60, lambda: f"the second to take a place: {partition(first, name)}")
        load.wait_for(200)
        third.start()
        wait_until(lambda: sorted(partition(first, name)[0]) == [1, 2, 3] and len(partition(first, name)[1]) == 3, 60,
                   lambda: f"the third, too: {partition(first, name)}")
        load.wait_for(200)
    finally:
        load.end()
    assert not load.refused, load.refused
    assert cluster.partitions(name)[0]["leader_epoch"] == epoch, "clients would look for another leader"
    def fills():
        seen = metrics(cluster.controller)
        return [seen[f"kafka_controller_kafkacontroller_placeholder{kind}"] for kind in ("replicacount", "fillcount", "fills_total")]
    wait_until(lambda: fills() == [0, 0, 2], 30, lambda: f"two fills that have ended: {fills()}")
    assert re.search(r"(?m)^placeholders filled +2$", run([MOLDAU, "controller", "status", "--admin", f"127.0.0.1:{cluster.controller.admin_port}"]).stdout)
    log = cluster.controller.log.read_text()
    assert f"created with placeholder replicas because too few brokers are active: topic {name} (1 partition, 2 placeholders)" in log
    assert log.count(f"all placeholder replicas are filled in: topic {name}") == 1
    verify(cluster, load, once=True)
    cluster.stop()


@case()
def the_option_for_one_broker_gets_a_warning_with_the_command_for_the_cluster(context):
    broker = context.broker
    command = f"moldau config alter broker default --set {OPTION}=true"
    assert command in moldau(broker, "config", "alter", "broker", "1", "--set", f"{OPTION}=true").stderr
    broker.process.wait_for_line(command, 30)  # for those who use Kafka's tool
    assert "alone" not in moldau(broker, *command.split()[1:]).stderr
