"""The procedure of docs/operate/migrate.md, there and back, under transactions and every kind of group. (--all)"""
import pathlib

from compat.migration.migrate_check import wait_for_blockers
from compat.migration.queue_load import QueueLoad
from harness import ROOT, rdkafka
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster, replacement_for
from harness.commands import txn
from harness.kafka_tools import format_at_default_levels
from harness.processes import Process, run
from harness.rdkafka import read_to_end
from harness.waiting import wait_until
from kafka import kafka

MIGRATION_LOAD = ROOT / "tests/compat/java/MigrationLoad.java"
TOPIC, PARTITIONS = "orders", 3
GROUPS = ("classic", "consumer")  # each is named after its protocol


def operate(cluster, line):
    run([MOLDAU, *line.split(), "-b", cluster.bootstrap], within=240, check=True)


class Load:
    """The clients of MigrationLoad.java, and a producer of librdkafka whose transaction stays open while a node is replaced."""

    def __init__(self, context, cluster, groups, queues):
        self.queues = QueueLoad(context, cluster, TOPIC, PARTITIONS) if queues else None
        self.cluster, self.groups, self.round = cluster, groups, 0
        self.file = context.folder / "events"
        self.file.touch()
        self.java = Process(kafka.java(str(MIGRATION_LOAD), [cluster.bootstrap, self.file, TOPIC, PARTITIONS, *groups]), context.folder / "java.log")
        self.holder = rdkafka.producer(cluster, transactional_id="holder", transaction_timeout_ms=600_000, log_level=0)
        self.holder.init_transactions(120)
        self.held_and_committed = []
        self._wait_for_progress()

    def events(self, *kinds):
        assert self.java.exit_code in (None, 0), self.java.output()[-3000:]
        lines = self.file.read_text().rpartition("\n")[0].splitlines()
        return [fields for fields in map(str.split, lines) if fields[0] in kinds]

    def _wait_for_progress(self):
        """Until this round has a commit and an abort, and its consumers have read a record of this round from each partition."""
        def missing():
            events = [fields for fields in self.events("committed", "aborted", "read") if fields[1] == str(self.round)]
            new = {fields[2] for fields in events if fields[0] == "committed"}
            seen = {fields[0] for fields in events} | {(f[2], int(f[3])) for f in events if f[0] == "read" and f[5] in new}
            return {"committed", "aborted", *((group, p) for group in self.groups for p in range(PARTITIONS))} - seen
        wait_until(lambda: not missing(), 180, lambda: f"round {self.round} lacks {missing()}: {self.java.output()[-2000:]}")
        if self.queues:
            self.queues.wait_for([self.events("committed")[-1][2]])

    def open_transaction(self):
        self.holder.begin_transaction()
        for partition in range(PARTITIONS):
            self.holder.produce(TOPIC, f"held-{self.round}", partition=partition)
        assert self.holder.flush(120) == 0

    def end_transaction(self, commit):
        """The members that lived through the node's replacement must go on. New members then start at the committed offsets."""
        assert txn(self.cluster, "describe holder --timeout 60")[0][0]["state"] == "Ongoing"
        if commit:
            self.holder.commit_transaction(120)
            self.held_and_committed.append(f"held-{self.round}")
        else:
            self.holder.abort_transaction(120)
        self._wait_until_read(self.events("committed")[-1][2])
        self.round += 1
        with open(f"{self.file}.round", "a") as file:
            file.write(".")
        self._wait_for_progress()

    def _wait_until_read(self, value):
        def readers():
            return {(fields[2], fields[3]) for fields in self.events("read") if fields[5] == value}
        wait_until(lambda: len(readers()) == len(self.groups) * PARTITIONS, 180, lambda: f"{value} was read only by {readers()}")

    def stop(self):
        pathlib.Path(f"{self.file}.stop").touch()
        assert self.java.wait(180) == 0, self.java.output()[-3000:]

    def check(self):
        committed = [fields[2] for fields in self.events("committed")]
        if self.queues:
            self.queues.check(committed + self.held_and_committed)
        for partition in range(PARTITIONS):
            log = self._committed_log(partition, committed[-1])
            values = list(log.values())
            assert [value for value in values if value.isdigit()] == committed, f"partition {partition}"
            assert [value for value in values if not value.isdigit()] == self.held_and_committed, f"partition {partition}"
            for group in self.groups:
                self._check_group(group, partition, log)
        reader = rdkafka.library().Consumer(rdkafka.settings(self.cluster, group_id="progress", isolation_level="read_committed"))
        progress = reader.committed([rdkafka.library().TopicPartition(TOPIC, 0)], 60)[0].offset
        rdkafka.close(reader)
        assert progress == int(committed[-1]), "the offset that the last committed transaction wrote"

    def _committed_log(self, partition, last_value):
        """A commit returns before its markers are written."""
        def complete():
            log = {offset: value.decode() for offset, value in read_to_end(self.cluster, TOPIC, partition, "read_committed")[0].items()}
            return log if last_value in log.values() else None
        return wait_until(complete, 60, f"transaction {last_value} in partition {partition}")

    def _check_group(self, group, partition, log):
        """The group has read the committed records without a gap, and none again after it had committed a later offset."""
        read, saved = {}, 0
        for kind, _, name, number, offset, *value in self.events("read", "saved"):
            if (name, int(number)) != (group, partition):
                continue
            if kind == "saved":
                saved = int(offset)
            else:
                assert int(offset) >= saved, f"{group} read offset {offset} of partition {partition} after it had committed {saved}"
                read[int(offset)] = value[0]
        assert read == {offset: value for offset, value in log.items() if offset <= max(read)}, f"{group}, partition {partition}"


def start_kafka(context, version=None):
    cluster = Cluster(context, ["kafka"] * 3, controller=None, properties={
        "transaction.state.log.replication.factor": "3", "transaction.state.log.min.isr": "2", "transaction.state.log.num.partitions": "3",
        "share.coordinator.state.topic.replication.factor": "3", "share.coordinator.state.topic.min.isr": "2",
        "share.coordinator.state.topic.num.partitions": "3", "offsets.topic.num.partitions": "3", "group.initial.rebalance.delay.ms": "0"})
    for node in cluster.brokers.values():
        node.properties.update({"broker.session.timeout.ms": "9000", "replica.lag.time.max.ms": "30000"})
        node.version = version
        format_at_default_levels(node)
    cluster.start()
    operate(cluster, "cluster health --wait")
    rdkafka.create(cluster, TOPIC, PARTITIONS, {"min.insync.replicas": "2"}, replicas=3)
    return cluster


def feature_levels(cluster):
    response = call(cluster.brokers[1].port, "ApiVersions", 4, {"client_software_name": "test", "client_software_version": "1"})
    return {feature["name"]: feature["max_version_level"] for feature in response["finalized_features"]}


def replace_nodes(context, cluster, load, kind, version=None):
    for number, node in list(cluster.brokers.items()):
        load.open_transaction()
        operate(cluster, f"broker safe-to-stop {number} --wait")
        node.stop()
        cluster.brokers[number] = replacement_for(context, node, kind)
        cluster.brokers[number].version = version
        cluster.brokers[number].start()
        operate(cluster, "cluster health --wait")
        load.end_transaction(commit=number != 2)
    operate(cluster, "elect preferred --all")
    groups = (*load.groups, "share", "streams") if load.queues else load.groups
    wait_until(lambda: group_types(cluster).items() >= {group: group for group in groups}.items(), 60,
               lambda: f"the groups to keep their types: {group_types(cluster)}")


def group_types(cluster):
    responses = [call(node.port, "ListGroups", 5, {}) for node in cluster.brokers.values()]
    return {group["group_id"]: group["group_type"].lower() for response in responses for group in response["groups"]}


def check_nothing_is_lost(cluster, load):
    load.stop()
    load.check()
    for number in cluster.brokers:
        assert txn(cluster, f"find-hanging --broker-id {number} --max-transaction-timeout 0")[0] == []


@case(full=True, within=240)
def kafka_starts_right_after_quorum_acks_are_disabled(context):
    cluster = Cluster(context, ["moldau"], controller=None).start()
    node = cluster.brokers[1]
    operate(cluster, "features upgrade --feature quorum.acks.version=1")
    operate(cluster, f"topic create {TOPIC}")
    operate(cluster, "features disable --feature quorum.acks.version")
    wait_until(lambda: list((node.data / "__cluster_metadata-0").glob("0*[1-9]*-*.checkpoint")), 30, "a snapshot")
    node.stop()
    cluster.brokers[1] = replacement_for(context, node, "kafka").start()
    cluster.in_sync(TOPIC, 1)


def move_there_and_back(context, version, groups, queues=False):
    """The features stay at the release's default levels. The Java clients are those of the newest release."""
    cluster = start_kafka(context, version)
    load = Load(context, cluster, groups, queues)
    defaults = feature_levels(cluster)
    for node in cluster.brokers.values():
        wait_for_blockers(node, set())
    replace_nodes(context, cluster, load, context.options.broker)
    if context.options.broker == "moldau":
        operate(cluster, "storage scrub")
        for node in cluster.brokers.values():
            assert not [line for line in node.log.read_text().splitlines() if " is damaged" in line or " are damaged" in line]
    replace_nodes(context, cluster, load, "kafka", version)
    assert feature_levels(cluster) == defaults
    check_nothing_is_lost(cluster, load)


@case(full=True, within=900)
def kafka_3_9_moves_to_moldau_and_back(context):
    move_there_and_back(context, "3.9.2", ("classic",))  # it has no consumer groups of KIP-848 by default


@case(full=True, within=900)
def kafka_4_0_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.0.2", GROUPS)


@case(full=True, within=900)
def kafka_4_1_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.1.2", GROUPS)


@case(full=True, within=900)
def kafka_4_2_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.2.2", GROUPS, queues=True)


@case(full=True, within=900)
def kafka_4_3_moves_to_moldau_and_back(context):
    move_there_and_back(context, "4.3.1", GROUPS, queues=True)


@case(full=True, within=900)
def kafka_at_default_levels_moves_to_moldau_and_back(context):
    move_there_and_back(context, None, GROUPS, queues=True)
