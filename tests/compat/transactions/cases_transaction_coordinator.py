"""Transactions that Moldau coordinates, with real clients, restarts, killed brokers and other kinds of node."""
import threading
import urllib.request

from clients import clients
from compat.transactions.transactional import PARTITIONS, PROPERTIES, coordinator, replicated_cluster, transactional, values
from harness import ROOT, rdkafka
from harness.batches import batch
from harness.bodies import produce
from harness.broker import MOLDAU
from harness.cases import case
from harness.client import call
from harness.cluster import Cluster
from harness.commands import moldau
from harness.coordinators import committed
from harness.processes import run
from harness.topics import STATE, move_leaders
from harness.waiting import wait_until
from kafka import kafka


def single_node(context, **more):
    broker = context.new_broker({**PROPERTIES, **more}).start()
    rdkafka.create(broker, "out", PARTITIONS)
    return broker


def begin(producer, value):
    """Leaves a transaction open that has `value` in every partition."""
    producer.begin_transaction()
    for partition in range(PARTITIONS):
        producer.produce("out", value=value.encode(), partition=partition)
    assert producer.flush(60) == 0


def wait_for_values(target, wanted):
    """Markers arrive after the commit has returned."""
    for partition in range(PARTITIONS):
        wait_until(lambda p=partition: values(target, p) == wanted, 60, lambda p=partition: f"{wanted}, not {values(target, p)}")


def state_of(broker, name="writer"):
    return call(broker.port, "DescribeTransactions", 0, {"transactional_ids": [name]})["transaction_states"][0]


def set_level(broker, level):
    run([MOLDAU, "features", "upgrade" if level > feature_level(broker) else "downgrade", "--bootstrap-server", broker.bootstrap,
         "--feature", f"transaction.version={level}"], check=True)
    wait_until(lambda: feature_level(broker) == level, 30, f"transaction.version {level}")


def feature_level(broker):
    response = call(broker.port, "ApiVersions", 4, {"client_software_name": "test", "client_software_version": "1"})
    return {f["name"]: f["max_version_level"] for f in response["finalized_features"]}.get("transaction.version", 0)


@case()
def read_committed_sees_only_committed_transactions(context):
    broker = single_node(context)
    first, second = transactional(broker), transactional(broker, "second")
    begin(first, "aborted")
    first.abort_transaction(60)
    begin(first, "slow")
    begin(second, "quick")
    second.commit_transaction(60)
    assert values(broker, 0) == [] and values(broker, 0, "read_uncommitted") == ["aborted", "slow", "quick"]

    wanted = {"moldau_transactional_ids 2", "moldau_transactions_open 1", "moldau_transactions_committed_total 1",
              "moldau_transactions_aborted_total 1", 'kafka_cluster_partition_laststableoffsetlag{topic="out",partition="0"} 3'}

    def missing():
        with urllib.request.urlopen(f"http://127.0.0.1:{broker.admin_port}/metrics", timeout=30) as page:
            return wanted - set(page.read().decode().splitlines())
    wait_until(lambda: not missing(), 30, missing)
    first.commit_transaction(60)
    wait_for_values(broker, ["slow", "quick"])
    broker.stop()


@case()
def a_new_producer_fences_the_old_one_at_each_transaction_version(context):
    broker = single_node(context)
    assert feature_level(broker) == 2
    for number, level in enumerate((1, 0, 2)):
        old = transactional(broker)
        begin(old, "zombie")
        set_level(broker, level)
        new = transactional(broker)
        begin(new, "kept")
        assert rdkafka.refused(lambda producer=old: producer.commit_transaction(60)) == "_FENCED"
        new.commit_transaction(60)
        wait_for_values(broker, ["kept"] * (number + 1))
    assert 'aborting the transaction of transactional id "writer"' in broker.log.read_text()
    broker.stop()


@case()
def open_transactions_survive_a_kill_and_time_out(context):
    broker = single_node(context)
    survivor, abandoned = transactional(broker), transactional(broker, "abandoned", transaction_timeout_ms=3000)
    begin(survivor, "kept")
    begin(abandoned, "lost")
    broker.kill9()
    broker.start()
    survivor.commit_transaction(60)
    begin(survivor, "later")
    survivor.commit_transaction(60)
    wait_for_values(broker, ["kept", "later"])
    assert rdkafka.refused(lambda: abandoned.commit_transaction(60)) == "_FENCED"
    broker.stop()


@case()
def unused_transactional_ids_expire(context):
    broker = single_node(context, **{"transactional.id.expiration.ms": "2000",
                                     "transaction.remove.expired.transaction.cleanup.interval.ms": "100"})
    busy = transactional(broker, "busy")
    begin(busy, "open")
    transactional(broker, "idle")
    wait_until(lambda: state_of(broker, "idle")["error_code"] == 105, 30, "the idle id to expire")
    broker.stop()
    broker.start()
    wait_until(lambda: state_of(broker, "busy")["transaction_state"] == "Ongoing", 30, "the coordinator")
    assert state_of(broker, "idle")["error_code"] == 105
    broker.stop()


@case()
def offsets_follow_their_transaction_across_a_restart(context):
    broker = single_node(context)
    rdkafka.create(broker, "in")
    rdkafka.produce_all(broker, "in", [{"value": b"x"}] * 3)
    consumer = rdkafka.library().Consumer(rdkafka.settings(broker, group_id="copy", enable_auto_commit=False, log_level=0,
                                                           auto_offset_reset="earliest"))
    consumer.subscribe(["in"])
    wait_until(lambda: consumer.poll(0.2) is not None, 60, "the first record")
    producer = transactional(broker)

    def begin_at(offset):
        begin(producer, f"up to {offset}")
        producer.send_offsets_to_transaction([rdkafka.library().TopicPartition("in", 0, offset)], consumer.consumer_group_metadata(), 60)

    def stable_offset():
        response = call(broker.port, "OffsetFetch", 7, {"group_id": "copy", "require_stable": True,
                                                        "topics": [{"name": "in", "partition_indexes": [0]}]})
        return [(p["error_code"], p["committed_offset"]) for topic in response["topics"] for p in topic["partitions"]]
    begin_at(1)
    producer.commit_transaction(60)
    begin_at(2)
    producer.abort_transaction(60)
    wait_until(lambda: stable_offset() == [(0, 1)], 30, stable_offset)
    begin_at(3)
    rdkafka.close(consumer)
    broker.kill9()
    broker.start()
    wait_until(lambda: stable_offset() == [(88, -1)], 30, stable_offset)  # UNSTABLE_OFFSET_COMMIT
    refused = moldau(broker, "consume", "in", "--group", "copy", "--isolation", "read_committed", "--exit", check=False)
    assert not refused.stdout and "UNSTABLE_OFFSET_COMMIT" in refused.stderr
    producer.commit_transaction(60)
    wait_until(lambda: stable_offset() == [(0, 3)], 30, stable_offset)
    wait_for_values(broker, ["up to 1", "up to 3"])
    broker.stop()


class TransactionLoad:
    """Commits the numbers 0, 1, ... and aborts every fourth. After an error it continues as a new producer."""

    def __init__(self, cluster):
        self.cluster, self.stopping = cluster, threading.Event()
        self.committed, self.unknown = [], set()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        producer, number = None, 0
        while not self.stopping.wait(0.01):
            number += 1
            try:
                producer = producer if producer is not None else transactional(self.cluster)
                begin(producer, str(number))
                if number % 4 == 0:
                    producer.abort_transaction(60)
                    continue
                self.unknown.add(number)
                producer.commit_transaction(60)
                self.committed.append(number)
            except rdkafka.library().KafkaException:
                producer = None

    def progress(self):
        target = len(self.committed) + 10
        wait_until(lambda: len(self.committed) >= target, 90, "ten more commits")

    def finish(self):
        """Every partition has the same transactions: all acknowledged ones, and none that was aborted."""
        self.stopping.set()
        self.thread.join(120)
        last = transactional(self.cluster)
        begin(last, "last")
        last.commit_transaction(60)
        for partition in range(PARTITIONS):
            wait_until(lambda p=partition: values(self.cluster, p)[-1:] == ["last"], 60, "the last transaction")
        found = [[int(value) for value in values(self.cluster, partition)[:-1]] for partition in range(PARTITIONS)]
        assert all(numbers == sorted(set(found[0])) for numbers in found), found
        assert set(self.committed) <= set(found[0]) <= self.unknown, (self.committed, found[0])


@case(within=300)
def transactions_are_atomic_while_coordinators_are_killed(context):
    cluster = replicated_cluster(context)
    load = TransactionLoad(cluster)
    for _ in range(2):
        load.progress()
        victim = coordinator(cluster)
        victim.kill9()
        load.progress()
        victim.start()
        cluster.in_sync("out", 3)
    load.finish()
    cluster.stop()


@case(within=300)
def a_new_coordinator_sends_the_markers_of_a_decided_transaction(context):
    """The partition's only replica is down at the commit, and the coordinator is killed before it returns."""
    cluster = replicated_cluster(context, controller="moldau")
    transactional(cluster)
    first = coordinator(cluster)
    number, holder = next((n, b) for n, b in cluster.brokers.items() if b is not first)
    new = rdkafka.library_admin().NewTopic("single", num_partitions=1, replica_assignment=[[number]])
    rdkafka.admin(cluster).create_topics([new])["single"].result(30)
    cluster.in_sync("single", 1)
    state = state_of(first)
    producer = {"producer_id": state["producer_id"], "producer_epoch": state["producer_epoch"]}
    body = produce("single", batch([b"kept"], attributes=0x10, base_sequence=0, **producer), transactional_id="writer")
    wait_until(lambda: call(holder.port, "Produce", 12, body)["responses"][0]["partition_responses"][0]["error_code"] == 0, 30, "the write")
    holder.stop()
    assert call(first.port, "EndTxn", 5, {"transactional_id": "writer", "committed": True, **producer})["error_code"] == 0
    assert state_of(first)["transaction_state"] == "PrepareCommit"
    first.kill9()
    holder.start()
    cluster.wait_for("single", lambda p: p["leader_id"] == number, "the leader")
    wait_until(lambda: values(holder, 0, topic="single") == ["kept"], 90, "the marker")


@case(full=True, within=600)
def open_transactions_move_between_kafka_and_moldau(context):
    cluster = replicated_cluster(context, ("kafka", "moldau", "moldau"), controller="moldau")
    producer, wanted = transactional(cluster), []
    cluster.in_sync(STATE, 3)
    for number, (state_leader, data_leader) in enumerate(((1, 2), (2, 1), (1, 1), (3, 2))):
        begin(producer, str(number))
        for topic, leader in ((STATE, state_leader), ("out", data_leader)):
            if any(p["leader_id"] != leader for p in cluster.partitions(topic).values()):
                move_leaders(cluster, topic, to=leader)
            cluster.wait_for(topic, lambda p, leader=leader: p["leader_id"] == leader, f"that {leader} leads {topic}")
        producer.commit_transaction(60)
        begin(producer, "aborted")
        producer.abort_transaction(60)
        wanted.append(str(number))
        wait_for_values(cluster, wanted)
        if state_leader != data_leader:
            copy_exactly_once(java_copy(), cluster, f"copy-{number}")
    cluster.stop()


# ---- other clients

def java_copy():
    return ["java", *kafka.TOOL_JVM, "-cp", f"{kafka.fetch()}/*", ROOT / "tests/compat/java/TransactionalCopy.java"]


def copy_exactly_once(program, target, name):
    """The program copies 100 records in transactions, as the group `name`. It aborts every third transaction and reads again."""
    replicas = 3 if isinstance(target, Cluster) else 1
    for topic in (f"{name}-in", f"{name}-out"):
        rdkafka.create(target, topic, replicas=replicas)
    wanted = [str(n) for n in range(100)]
    rdkafka.produce_all(target, f"{name}-in", [{"value": value.encode()} for value in wanted])
    run([*program, target.bootstrap, f"{name}-in", f"{name}-out", name, "100"], within=200, check=True)
    wait_until(lambda: values(target, 0, topic=f"{name}-out") == wanted, 60, lambda: values(target, 0, topic=f"{name}-out"))
    assert len(values(target, 0, "read_uncommitted", f"{name}-out")) > 100
    if replicas == 1:
        wait_until(lambda: committed(target, name, f"{name}-in", 1) == {0: 100}, 30, "the group's offset")


def copy_at_both_versions(context, program):
    broker = single_node(context)
    copy_exactly_once(program, broker, "version-2")
    set_level(broker, 0)
    copy_exactly_once(program, broker, "version-0")
    broker.stop()


@case(full=True, within=600)
def java_copies_exactly_once(context):
    copy_at_both_versions(context, java_copy())


@case(full=True, within=1800)
def franz_go_copies_exactly_once(context):
    copy_at_both_versions(context, clients.go("franzcopy")())
