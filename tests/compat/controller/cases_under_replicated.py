"""Topics with fewer brokers than replicas (KIP-409), as clients, Kafka's tools and Kafka's own controller see them."""
import re
import threading
import time

from compat.cli.cases_cli import moldau
from compat.clients.cases_kafka_tools import tool
from compat.migration.cases_directories import Handover
from compat.monitoring.cases_admin import metrics
from compat.storage.cases_durability import Load, SteadyLoad, verify
from harness import rdkafka
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import Closed, call
from harness.cluster import Cluster
from harness.processes import run
from harness.waiting import wait_until

OPTION = "enable.under.replicated.topic.creation"


def create(broker, name, factor, version=7, partitions=1):
    answer = call(broker.port, "CreateTopics", version, {
        "topics": [{"name": name, "num_partitions": partitions, "replication_factor": factor, "assignments": [], "configs": []}],
        "timeout_ms": 30000, "validate_only": False})["topics"][0]
    return answer


def partition(broker, name):
    """Replicas, ISR and offline replicas of its only one; none as long as the broker doesn't know it."""
    answer = call(broker.port, "Metadata", 12, {"topics": [{"name": name}], "allow_auto_topic_creation": False})["topics"][0]
    if not answer["partitions"]:
        return [], [], []
    found = answer["partitions"][0]
    return found["replica_nodes"], found["isr_nodes"], found["offline_replicas"]


@case()
def s12_it_appears_under_replicated_until_it_has_its_replicas(context):
    broker = context.new_broker({OPTION: "true"}).start()
    name = context.topic()
    assert create(broker, name, 3)["error_code"] == 0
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
    assert "1,(vacant),(vacant)" in shown and "2: too few brokers were active" in shown, shown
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
    assert create(broker, name, 3)["error_code"] == 0 and create(broker, whole, 1)["error_code"] == 0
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
    handover = Handover(context, [context.options.broker])
    handover.properties[OPTION] = "true"  # Kafka says that it doesn't know it, and starts
    name, messages = context.topic(), [{"value": f"value-{n}"} for n in range(300)]
    broker = handover.node(context.options.broker).start()
    assert create(broker, name, 3)["error_code"] == 0
    rdkafka.produce_all(broker, name, messages)
    broker.stop()
    logs = sorted(str(p) for p in (handover.data / "__cluster_metadata-0").glob("*.log"))
    dumped = tool("dump-log", "--cluster-metadata-decoder", "--files", ",".join(logs))
    assert '"replicas":[1,-1,-2],"isr":[1]' in dumped, dumped[-2000:]

    broker = handover.node("kafka").start()
    wait_until(lambda: partition(broker, name)[:2] == ([1, -1, -2], [1]), 60, "Kafka to show the placeholders")
    rdkafka.produce_all(broker, name, messages)
    assert len(rdkafka.read(broker, name, 600)) == 600
    fresh = context.topic("of-kafka")
    assert create(broker, fresh, 1)["error_code"] == 0
    answer = call(broker.port, "AlterPartitionReassignments", 0, {"timeout_ms": 30000, "topics": [
        {"name": name, "partitions": [{"partition_index": 0, "replicas": [1]}]}]})
    assert answer["responses"][0]["partitions"][0]["error_code"] == 0, answer
    wait_until(lambda: partition(broker, name)[:2] == ([1], [1]), 60, "Kafka to drop the placeholders")
    broker.stop()

    broker = handover.node(context.options.broker).start()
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
        mine, usual = create(broker, name, 3, version), create(context.broker, name, 1, version)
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

REPLICAS = 3
RETRIES_S = 30  # an administrator's client goes on for so long
PASSING = {7, 41}  # REQUEST_TIMED_OUT, NOT_CONTROLLER: what a client tries again


class Creations:
    """A topic, and partitions for an older one, every 200 ms; by a client that retries what clients retry."""

    def __init__(self, cluster, prefix):
        self.cluster, self.prefix = cluster, prefix
        self.topics, self.grown, self.failures = [], 0, []
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _asked(self, ask):
        """None, or why it failed: it is asked of one broker after the other."""
        until, seen = time.monotonic() + RETRIES_S, None
        while time.monotonic() < until:
            for broker in self.cluster.brokers.values():
                try:
                    code = ask(broker)
                except (OSError, Closed) as e:
                    seen = repr(e)
                    continue
                if code == 0:
                    return None
                if code not in PASSING:
                    return f"error {code}"
                seen = f"error {code}"
            self._stop.wait(0.1)
        return f"not within {RETRIES_S} s: {seen}"

    def _create(self, name):
        def ask(broker):
            asked.append(broker)
            code = create(broker, name, REPLICAS)["error_code"]
            return 0 if code == 36 and len(asked) > 1 else code  # it was made by the question that got no answer
        asked = []
        return self._asked(ask)

    def _grow(self, name):
        asked = []

        def ask(broker):
            asked.append(broker)
            code = call(broker.port, "CreatePartitions", 3, {"timeout_ms": 30000, "validate_only": False, "topics": [
                {"name": name, "count": 2, "assignments": None}]})["results"][0]["error_code"]
            return 0 if code == 37 and len(asked) > 1 else code
        return self._asked(ask)

    def _run(self):
        while not self._stop.wait(0.2):
            name = f"{self.prefix}-{len(self.topics)}"
            why = self._create(name)
            self.topics.append(name)
            if why is None and len(self.topics) % 5 == 0:
                why = self._grow(name)
                self.grown += 1
            if why:
                self.failures.append(f"{name}: {why}")

    def end(self):
        self._stop.set()
        self._thread.join(RETRIES_S + 10)
        return self.topics


def vacancies(cluster, topics):
    found = {}
    for topic in topics:
        for index, p in cluster.partitions(topic).items():
            if min(p["replica_nodes"]) < 0 or len(p["isr_nodes"]) < REPLICAS:
                found[f"{topic}-{index}"] = p["replica_nodes"], p["isr_nodes"]
    return found


def filled(cluster, topics):
    left = list(topics)

    def whole():
        left[:] = [t for t in left if vacancies(cluster, [t])]
        return not left
    wait_until(whole, 60, lambda: f"places that nobody has: {vacancies(cluster, left)}")


def rolling_restarts(context, nodes, rounds, controller=None):
    """Topics are created through all of it, under a load with acks=all, and nobody notices. Of more than three brokers the
    others are dead all the time."""
    cluster = Cluster(context, ["moldau"] * nodes, controller=controller, properties={OPTION: "true", "min.insync.replicas": "2"})
    if cluster.controller:
        cluster.controller.properties.update({OPTION: "true", "min.insync.replicas": "2"})
    cluster.start()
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
    cluster = Cluster(context, ["moldau"] * 3, controller="moldau", properties={OPTION: "true"})
    cluster.controller.properties[OPTION] = "true"
    first, second, third = cluster.brokers.values()
    cluster.start([1])
    name = context.topic()
    assert create(first, name, 3)["error_code"] == 0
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
    assert re.search(r"(?m)^vacancies filled +2$", run([MOLDAU, "controller", "status", "--admin", f"127.0.0.1:{cluster.controller.admin_port}"]).stdout)
    log = cluster.controller.log.read_text()
    assert f"created with placeholder replicas because too few brokers are active: topic {name} (1 partition, 2 placeholders)" in log
    assert log.count(f"all placeholder replicas are filled in: topic {name}") == 1
    verify(cluster, load, once=True)
    cluster.stop()
