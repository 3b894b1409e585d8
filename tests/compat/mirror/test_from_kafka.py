"""Applications move from Apache Kafka, while brokers on both sides are killed. (--all)"""
import pytest

from clients.clients import CLIENTS
from compat.clients.programs import assert_read, perform, records
from compat.mirror.mirroring import Mirror, node, sources
from compat.transactions.counting import CountingRun
from compat.transactions.transactional import PARTITIONS, REPLICATED
from harness import rdkafka
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.commands import send
from harness.processes import run
from kafka.zookeeper import ZooKeeperCluster

pytestmark = [pytest.mark.full, pytest.mark.timeout(1200)]
GROUPS = [client for client in CLIENTS if client.name in ("java_4_4", "confluent", "franz_go")]
SAFE = {**REPLICATED, "min.insync.replicas": "2"}


def second_cluster(context):
    cluster = Cluster(context, ["moldau"] * 3, None, sources(context) | SAFE, prefix="target")
    for broker in cluster.brokers.values():
        run([MOLDAU, "storage", "format", "--cluster-id", "dGhlLW90aGVyLWNsdXN0ZQ", "--config", broker.write_properties()], check=True)
    cluster.formatted = False
    return cluster.start()


@pytest.mark.parametrize("version", ["2.8.2", "3.9.2", "4.4.0"])
def test_streams_and_consumer_groups_move_with_exact_results(context, version):
    source = (Cluster(context, ["kafka"] * 3, None, SAFE) if version == "4.4.0" else ZooKeeperCluster(context, version, 3, SAFE)).start()
    target = second_cluster(context)
    for topic in ("out", "orders"):
        rdkafka.create(source, topic, PARTITIONS, replicas=3)
    mirror = Mirror(context, source, target).create()
    counting = context.close_at_end(CountingRun(context, source))
    application = counting.start("before", "consumer.session.timeout.ms=15000")
    perform(GROUPS[1], source.any_alive(), "produce,orders,300,lz4")
    before = [records(perform(client, source.any_alive(), f"consume,orders,{client.name},100")) for client in GROUPS]
    counting.catch_up()
    for cluster in (source, target):
        victim = cluster.brokers[cluster.in_sync("out", 3)[0]["leader_id"]]
        victim.kill9()
        counting.catch_up()
        cluster.wait_for("out", lambda p: len(p["isr_nodes"]) == 2, "a smaller ISR")
        victim.start()
        cluster.in_sync("out", 3)
    application.kill9()  # promote waits until the source has aborted its transaction and ended its session
    counting.feeder.stop()
    mirror.run("promote")
    assert mirror.run("verify")["result"] == "equal"
    for broker in source.brokers.values():
        broker.kill9()

    counting.move_to(target)
    counting.start("after")
    for client, earlier in zip(GROUPS, before, strict=True):
        assert_read(earlier + records(perform(client, target.any_alive(), f"consume,orders,{client.name},200")), 300)
    counting.catch_up()
    counting.finish()


def test_every_client_reads_past_the_seal(context):
    source = node(context, "source")
    send(source, "t", ["k:before"], "-K:")
    mirror = Mirror(context, source).create()
    mirror.run("promote")
    send(mirror.target, "t", ["k:after"], "-K:")
    for client in CLIENTS:
        if client.name != "kafka_python_2_0_2":  # it delivers all control records, also the markers of transactions
            assert records(perform(client, mirror.target, f"consume,t,{client.name},2")) == [(0, 0, "k", "before"), (0, 2, "k", "after")], client.name
