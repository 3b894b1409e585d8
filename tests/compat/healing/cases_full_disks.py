"""Nodes on small disks that producers or another process fill. They follow docs/runbooks/full-disk.md, and need root."""
import json
import os
import time

from harness.admin_port import get, metrics
from harness.batches import batch
from harness.bodies import produce
from harness.cases import case
from harness.cluster import Cluster, kill_together
from harness.commands import moldau, moldau_json, reasons, receive
from harness.raw_producer import RawProducer
from harness.topics import append, create, delete
from harness.waiting import wait_until

STORAGE_ERROR, NOT_ENOUGH_REPLICAS = 56, 19
DISK_BYTES = 64 << 20
PROPERTIES = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1", "min.insync.replicas": "2",
              "transaction.state.log.replication.factor": "3", "group.initial.rebalance.delay.ms": "0"}


def small_cluster(context):
    cluster = Cluster(context, ["moldau"] * 3, None, PROPERTIES, disks=True)
    for node in cluster.brokers.values():
        node.disk.fill(slack=DISK_BYTES)
    return cluster.start()


def records(size=10, **options):
    return batch([os.urandom(size)], int(time.time() * 1000), **options)


def send(node, topic, data):
    return node.call("Produce", 9, produce(topic, data))["responses"][0]["partition_responses"][0]["error_code"]


def leader(cluster, topic):
    return cluster.brokers[cluster.partitions(topic)[0]["leader_id"]]


def produce_until_refused(node, topic):
    data = records(200_000)
    while (error := send(node, topic, data)) == 0:
        pass
    assert error == STORAGE_ERROR


def gauge(node, name):
    return metrics(node)[f'moldau_disk_{name}_bytes{{directory="{node.data}"}}']


def open_transaction(cluster):
    """With one record in the topic `small`, which the transaction's coordinator leads."""
    def coordinator():
        found = cluster.any_alive().call("FindCoordinator", 3, {"key": "p", "key_type": 1})
        return found["error_code"] == 0 and found["node_id"]
    first = wait_until(coordinator, 30, "a coordinator")
    create(cluster, "small", [first, *(set(cluster.brokers) - {first})], configs={"retention.ms": "-1"})
    producer = RawProducer(cluster.brokers[first], "p", "small")
    producer.send(b"in a transaction")
    return producer


def check_everything_else_works(cluster, producer):
    node = cluster.any_alive()
    producer.broker = leader(cluster, "__transaction_state")  # it moves if its disk is the first to fill
    producer.end(commit=True)
    wait_until(lambda: len(receive(node, "small", "-X", "isolation.level=read_committed")) == 1, 30, "the committed record")
    moldau_json(node, "group reset-offsets g --topic small --to-latest --execute")
    for topic in ("small", "__consumer_offsets", "__transaction_state"):
        cluster.in_sync(topic, 3, within=30)
    assert cluster.alive


@case(full=True)
def three_full_disks_stop_only_producers_until_a_trim(context):
    cluster = small_cluster(context)
    producer, node = open_transaction(cluster), cluster.brokers[1]
    create(cluster, "t", [1, 2, 3], configs={"segment.bytes": "4000000"})
    first, second, third = (records(producer_id=77, producer_epoch=0, base_sequence=n) for n in range(3))
    append(node, "t", first)
    data = records(200_000)
    wait_until(lambda: send(leader(cluster, "t"), "t", data) == STORAGE_ERROR, 60, "a refusal")
    wait_until(lambda: all("is full:" in each.process.output() for each in cluster.brokers.values()), 30, "three full disks")
    node = leader(cluster, "t")
    assert send(node, "t", second) == STORAGE_ERROR
    assert gauge(node, "reserve") == DISK_BYTES / 8 > gauge(node, "free") >= DISK_BYTES / 16
    assert reasons(moldau_json(node, "cluster health", code=1)) == {"disk_full"}
    assert reasons(json.loads(get(cluster.brokers[2], "/health")[1])) == {"disk_full"}
    assert [(d["broker"], d["total_bytes"]) for d in moldau_json(node, "cluster describe")["log_dirs"]] == [(n, DISK_BYTES) for n in (1, 2, 3)]
    check_everything_else_works(cluster, producer)

    moldau_json(node, "topic trim t --before 150")
    moldau_json(node, "cluster health --wait --max-wait 30")
    assert leader(cluster, "t") is node
    assert [send(node, "t", data) for data in (third, second, third)] == [NOT_ENOUGH_REPLICAS, 0, 0]


@case(full=True)
def three_disks_filled_to_the_last_byte_allow_a_restart_and_a_deletion(context):
    cluster = small_cluster(context)
    producer, nodes = open_transaction(cluster), list(cluster.brokers.values())
    create(cluster, "t", [1, 2, 3])
    produce_until_refused(nodes[0], "t")
    for node in nodes:
        node.disk.fill_completely()
    check_everything_else_works(cluster, producer)
    kill_together(*nodes)
    for node in nodes:
        node.disk.fill_completely()
        node.launch()
    for node in nodes:
        node.start_waiting()
    cluster.in_sync("small", 3)
    assert send(leader(cluster, "small"), "small", records()) == STORAGE_ERROR
    delete(cluster, "t")
    wait_until(lambda: send(leader(cluster, "small"), "small", records()) == 0, 30, "a write")


@case(full=True)
def one_full_disk_gives_up_its_leaders_and_follows_a_trim(context):
    cluster = small_cluster(context)
    full, other, data = cluster.brokers[1], cluster.brokers[2], records(200_000)
    topics = {"plain": {"segment.bytes": "2000000"}, "quorum": {"quorum.required.acks": "2"}}
    moldau(full, "features", "upgrade", "--feature", "quorum.acks.version=1")
    for topic, configs in topics.items():
        create(cluster, topic, [1, 2, 3], configs=configs)
    for _ in range(100):
        append(full, "plain", data)
    full.disk.fill_completely()
    for topic in topics:
        cluster.wait_for(topic, lambda p: p["leader_id"] == 2, "another leader")
        append(other, topic, data)
    cluster.in_sync("plain", 2)
    moldau_json(other, "topic trim plain --before 90")
    moldau_json(other, "cluster health --wait --max-wait 30")


@case(full=True)
def a_follower_without_a_free_byte_holds_up_no_offset_commit(context):
    cluster = small_cluster(context)
    create(cluster, "t", [1, 2, 3])
    moldau(cluster, "produce", "t", input=b"x")
    moldau(cluster, "consume", "t", "--group", "g", "--exit")
    cluster.in_sync("__consumer_offsets", 3)
    coordinator = leader(cluster, "__consumer_offsets")
    next(node for node in cluster.brokers.values() if node is not coordinator).disk.fill_completely()
    cluster.in_sync("__consumer_offsets", 2, within=15)  # an idle follower never lags
    moldau_json(coordinator, "group reset-offsets g --topic t --to-earliest --execute")


@case(full=True)
def a_broker_that_cannot_write_its_metadata_log_is_fenced_until_it_can(context):
    cluster = small_cluster(context)
    full, other = cluster.brokers[1], cluster.brokers[2]
    full.disk.fill_completely(instead_of=full.data / ".moldau.reserve")
    wait_until(lambda: try_many_partitions(other), 30, "a change that needs a new block")
    wait_until(lambda: moldau_json(other, "cluster brokers")[0]["fenced"], 30, "fencing")
    full.disk.give_room()
    moldau_json(other, "cluster health --wait --max-wait 50")


def try_many_partitions(node):
    assignments = [{"partition_index": index, "broker_ids": [2]} for index in range(100)]
    topic = {"name": "many", "num_partitions": -1, "replication_factor": -1, "assignments": assignments, "configs": []}
    return node.call("CreateTopics", 7, {"timeout_ms": 10000, "topics": [topic]})["topics"][0]["error_code"] in (0, 36)


@case()
def the_disk_reserve_changes_while_the_node_runs(context):
    node = context.new_broker().start()
    moldau_json(node, "topic create t")
    append(node, "t", records())
    moldau_json(node, f"config alter broker 1 --set moldau.disk.reserve.bytes={1 << 62}")
    wait_until(lambda: send(node, "t", records()) == STORAGE_ERROR, 10, "a refusal")
    assert reasons(moldau_json(node, "cluster health", code=1)) == {"disk_full"}
    moldau_json(node, "config alter broker 1 --delete moldau.disk.reserve.bytes")
    append(node, "t", records())
    assert (node.data / ".moldau.reserve").stat().st_size <= 256 << 10
