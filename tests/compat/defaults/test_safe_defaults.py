"""What a cluster does with no setting at all."""
import os
import shutil
import time

import pytest
from compat.defaults.plain import DEFAULT_CONFIG, factors, made_plain, plain_cluster, plain_node, shown
from compat.healing.power_loss import lose_power
from harness import ROOT, bodies, rdkafka, released
from harness.batches import batch
from harness.bodies_admin import BROKER, GROUP
from harness.cluster import Cluster, kill_together, replacement_for
from harness.commands import moldau, receive
from harness.disks import Disk, why_not
from harness.load import SteadyLoad, verify
from harness.loop_disks import LoopDisk
from harness.topics import OFFSETS, alter_configs, append, create_on
from harness.waiting import wait_until

NOT_ENOUGH_REPLICAS = 19
NEVER = str(2**63 - 1)
SWITCHED = "the cluster uses Moldau's defaults:"


def record():
    return batch([b"x"], int(time.time() * 1000))


def produce_error(node, topic):
    return node.call("Produce", 9, bodies.produce(topic, record()))["responses"][0]["partition_responses"][0]["error_code"]


def committed(cluster):
    consumer = rdkafka.library().Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "billing"})
    found = consumer.committed([rdkafka.library().TopicPartition("orders", index) for index in range(3)], 60)
    consumer.close()
    return [partition.offset for partition in found]


def wait_for_factor(node, topic, factor):
    wait_until(lambda: factors(node, topic) == {factor}, 60, lambda: f"{factor} replicas of {topic}: {factors(node, topic)}")


def test_the_min_isr_follows_the_replicas_of_a_partition(context):
    cluster = plain_cluster(context, only_brokers=2).start()
    first, topics = cluster.brokers[1], {"three": [1, 2, 3], "two": [1, 2], "one": [1]}
    for name, replicas in topics.items():
        create_on(first, name, replicas)
    assert [shown(first, name, "min.insync.replicas") for name in topics] == [(value, DEFAULT_CONFIG) for value in "211"]
    assert shown(first, "one", "flush.messages") == ("1", DEFAULT_CONFIG)
    assert "min.insync" not in moldau(first, "export").stdout
    for number in 2, 3:
        cluster.brokers[number].stop()
    cluster.in_sync("three", 1)
    assert [produce_error(first, name) for name in topics] == [NOT_ENOUGH_REPLICAS, 0, 0]

    alter_configs(first.port, "", {"moldau.defaults": "kafka"}, BROKER)
    append(first, "three", record())
    assert shown(first, "one", "flush.messages") == (NEVER, DEFAULT_CONFIG)
    alter_configs(first.port, "", {"moldau.defaults": None}, BROKER)
    wait_until(lambda: shown(first, "one", "flush.messages")[0] == "1", 30, "syncs")
    assert produce_error(first, "three") == 0, "a partition that takes writes goes on"


def test_a_factor_that_nobody_chose_grows_with_the_cluster(context):
    cluster = plain_cluster(context, only_brokers=2).start([1])
    first = cluster.brokers[1]
    moldau(first, "topic", "create", "orders", "-p", "2")
    moldau(first, "topic", "create", "scratch", "-r", "1")
    rdkafka.produce_all(first, "automatic", [{"value": "a"}])
    moldau(first, "consume", "automatic", "--group", "billing", "--exit")
    moldau(first, "cluster", "health")
    load = SteadyLoad(first, "orders", 2, enable_idempotence=True)
    for number in 2, 3:
        cluster.brokers[number].start()
    for topic in "orders", "automatic", OFFSETS:
        wait_for_factor(first, topic, 3)
    load.end()
    assert not load.refused and factors(first, "scratch") == {1}
    verify(first, load, once=True)


def test_three_nodes_keep_their_records_when_one_loses_its_disk(context):
    cluster = plain_cluster(context).start()
    moldau(cluster, "topic", "create", "orders", "-p", "3")
    for partition in range(3):
        rdkafka.produce_all(cluster, "orders", [{"value": "a"}] * 10, partition)
    lost = cluster.brokers[3]
    lost.kill9()
    shutil.rmtree(lost.data)
    lost.start()
    cluster.in_sync("orders", 3)
    assert len(receive(cluster, "orders")) == 30


def test_the_packaged_file_sets_no_replication_factor():
    assert "replication.factor" not in (ROOT / "packaging" / "server.properties").read_text()


@pytest.mark.full
@pytest.mark.parametrize("nodes", [1, 3])
def test_a_power_cut_of_all_nodes_loses_no_record_and_no_position(context, nodes):
    cluster = plain_cluster(context, ["moldau"] * nodes)
    disks = [context.close_at_end(LoopDisk(node, "ext4", megabytes=1000)) for node in cluster.brokers.values()]
    cluster.start()
    moldau(cluster, "topic", "create", "orders", "-p", "3")
    load = SteadyLoad(cluster, "orders", 3)
    load.wait_for(500)
    moldau(cluster, "consume", "orders", "--group", "billing", "-n", "50")
    positions = committed(cluster)
    load.wait_for(500)
    kill_together(*cluster.brokers.values())
    for disk in disks:
        disk.cut_power()
    cluster.start()
    load.wait_for(500)
    load.end()
    verify(cluster, load, once=False)
    assert committed(cluster) == positions and sum(max(offset, 0) for offset in positions) == 50


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_group_moves_back_when_an_unsynced_log_loses_its_end(context, nodes):
    cluster = plain_cluster(context, ["moldau"] * nodes).start()
    moldau(cluster, "topic", "create", "orders", "-p", "3", "-c", f"flush.messages={NEVER}")
    rdkafka.produce_all(cluster, "orders", [{"value": "kept"}] * 3)
    segments = {path: path.stat().st_size for node in cluster.brokers.values() for path in node.data.glob("orders-0/*.log")}
    rdkafka.produce_all(cluster, "orders", [{"value": "lost"}] * 2)
    moldau(cluster, "consume", "orders", "--group", "billing", "--exit")
    lose_power(*cluster.brokers.values())
    for path, size in segments.items():
        os.truncate(path, size)
    cluster.start()
    rdkafka.produce_all(cluster, "orders", [{"value": "new"}] * 4)
    wait_until(lambda: committed(cluster)[0] == 3, 60, lambda: f"the end of the log: {committed(cluster)}")
    assert moldau(cluster, "consume", "orders", "--group", "billing", "--exit").stdout == "new\n" * 4
    cluster.stop()
    assert committed(cluster.start())[0] == 7


@pytest.mark.full
@pytest.mark.parametrize("old", ["kafka", "0.5"])
def test_a_cluster_changes_over_with_its_last_old_node_under_load(context, old):
    cluster = Cluster(context, ["kafka" if old == "kafka" else "moldau"] * 3, controller=None)
    for node in cluster.brokers.values():
        node.program = released.program() if old == "0.5" else None
    cluster.start()
    rdkafka.create(cluster, "orders", 3, replicas=3)
    rdkafka.create(cluster, "pair", 1, replicas=2)
    loads = [SteadyLoad(cluster, topic, count, enable_idempotence=True) for topic, count in (("orders", 3), ("pair", 1))]
    for number, node in list(cluster.brokers.items()):
        assert shown(cluster.brokers[1], "orders", "min.insync.replicas")[0] == "1"
        node.stop()
        cluster.brokers[number] = replacement_for(context, node, "moldau").start()
        cluster.in_sync("orders", 3)
        cluster.in_sync("pair", 2)
        for load in loads:
            load.wait_for(200)
    wait_until(lambda: shown(cluster.brokers[1], "orders", "min.insync.replicas") == ("2", DEFAULT_CONFIG), 60, "the new min ISR")
    assert shown(cluster.brokers[1], "pair", "min.insync.replicas")[0] == shown(cluster.brokers[1], "pair", "flush.messages")[0] == "1"
    assert sum(node.log.read_text().count(SWITCHED) for node in cluster.brokers.values()) == 1
    if old == "0.5":
        cluster.brokers[3].stop()
        cluster.brokers[3].program = released.program()
        cluster.brokers[3].start()
        wait_until(lambda: shown(cluster.brokers[1], "orders", "min.insync.replicas")[0] == "1", 60, "the min ISR of 0.5")
        assert shown(cluster.brokers[1], "orders", "flush.messages")[0] == "1", "the other nodes go on syncing"
    for load in loads:
        load.wait_for(200)
        load.end()
        assert not load.refused
        verify(cluster, load, once=True)


def test_a_queue_skips_no_job_and_drops_none(context):
    node = plain_node(context).start()
    moldau(node, "topic", "create", "jobs")
    moldau(node, "produce", "jobs", input=b"good\nbad\n")
    assert shown(node, "workers", "errors.deadletterqueue.topic.name", GROUP) == ("dlq.workers", DEFAULT_CONFIG)
    assert shown(node, "workers", "share.isolation.level", GROUP) == ("read_committed", DEFAULT_CONFIG)
    client, deliveries = rdkafka.library(), []
    with client.ShareConsumer({"bootstrap.servers": node.bootstrap, "group.id": "workers", "share.acknowledgement.mode": "explicit"}) as worker:
        worker.subscribe(["jobs"])

        def work():
            for job in worker.poll(0.1):
                deliveries.append((job.value(), time.monotonic()))
                on_failure = client.AcknowledgeType.RELEASE if len(deliveries) == 2 else client.AcknowledgeType.REJECT
                worker.acknowledge(job, client.AcknowledgeType.ACCEPT if job.value() == b"good" else on_failure)
            worker.commit_sync()
            return len(deliveries) == 3
        wait_until(work, 60, lambda: f"three deliveries: {deliveries}")
    assert [value for value, _ in deliveries] == [b"good", b"bad", b"bad"] and deliveries[2][1] - deliveries[1][1] >= 1
    wait_until(lambda: moldau(node, "consume", "dlq.workers", "--exit", check=False).stdout == "bad\n", 30, "the dead letter")


@pytest.mark.skipif(os.path.exists("/tmp/kafka-logs/meta.properties"), reason="a node would use Kafka's directory on this machine")
def test_a_file_without_log_dirs_keeps_its_data_out_of_the_temporary_directory(context):
    node = plain_node(context)
    del node.properties["log.dirs"]
    node.start()
    assert (node.folder / "data" / "meta.properties").exists()

    node.stop()
    (node.folder / "elsewhere").mkdir()
    node.wrapper = ["env", "--chdir", "elsewhere"]
    node.launch()
    assert node.process.wait(30) == 1 and f"has data in {node.folder / 'data'}" in node.log_tail()
    shutil.rmtree(node.folder / "data")
    node.start()


def test_a_sole_voter_begins_no_cluster_where_its_disk_is_missing(context):
    if reason := why_not():
        pytest.skip(reason)
    node = plain_node(context)
    disk = Disk(node.folder / "disk")
    made_plain(node, **{"log.dirs": str(disk.folder / "data")})
    try:
        node.start().stop()
        shutil.rmtree(disk.folder / "data")
        node.start().stop()  # an empty disk is no missing one
    finally:
        disk.close()
    node.launch()
    assert node.process.wait(30) == 1 and not (disk.folder / "data").exists()
    os.remove(node.log_tail().rsplit("`rm ", 1)[1].split("`")[0].strip("'"))
    node.start()
