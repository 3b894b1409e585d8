"""Spring Boot's transactional listeners and retry topics, over TLS with SCRAM. (./dev release-check pipelines)"""
import pytest

from clients import clients
from compat.pipelines.pipeline import (MARKS, PATIENCE_S, PROPERTIES, Application, Feed, Reader, assert_same_by_key,
                                       delete_and_undelete, kill_and_restart, slow_down_and_recover, wait_for_offsets)
from compat.recovery.undoing import Store, destroy_after_a_point
from compat.transactions.transactional import values
from harness import rdkafka
from harness.certificates import Authority
from harness.cluster import Cluster
from harness.commands import answer
from harness.processes import free_port
from harness.topics import knows
from harness.waiting import wait_until

pytestmark = MARKS
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
SESSION_MS = 10_000  # for so long, a killed application keeps its partitions
TOPICS = ("orders", "invoices", "parcels", "shipped", "parcels-dlt")


def secured_cluster(context):
    """Returns the cluster, and Spring's properties for its listener SAFE. Only the test's own clients and the nodes use PLAINTEXT."""
    authority = Authority(context.folder / "ca")
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties={
        **PROPERTIES, **authority.issue("server").key_store(),
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SAFE:SASL_SSL",
        "sasl.enabled.mechanisms": "SCRAM-SHA-512", "listener.name.safe.scram-sha-512.sasl.jaas.config": f"{SCRAM};",
        "group.consumer.session.timeout.ms": SESSION_MS, "group.consumer.min.session.timeout.ms": SESSION_MS})
    addresses = [f"127.0.0.1:{free_port()}" for _ in cluster.brokers]
    for broker, address in zip(cluster.brokers.values(), addresses, strict=True):
        broker.format_arguments = ("--add-scram", "SCRAM-SHA-512=[name=shop,password=shop-secret]")
        for key in ("listeners", "advertised.listeners"):
            broker.properties[key] += f",SAFE://{address}"
    return cluster.start(), {
        "bootstrap-servers": ",".join(addresses), "security.protocol": "SASL_SSL", **authority.trust_store("properties."),
        "properties.sasl.mechanism": "SCRAM-SHA-512", "properties.sasl.jaas.config": f'{SCRAM} username="shop" password="shop-secret";'}


def start_spring(spring, cluster, settings, protocol="consumer"):
    """Returns its arguments."""
    settings = settings | {"admin.fail-fast": "true", "producer.transaction-id-prefix": "shop-", "consumer.isolation-level": "read_committed",
                 "consumer.auto-offset-reset": "earliest", "consumer.properties.group.protocol": protocol}
    if protocol == "classic":
        settings["consumer.properties.session.timeout.ms"] = SESSION_MS
    arguments = [f"--spring.kafka.{key}={value}" for key, value in settings.items()]
    spring.start(*arguments)
    wait_until(lambda: spring.check() or all(knows(broker, topic) for broker in cluster.brokers.values() for topic in TOPICS),
               PATIENCE_S, "the topics that Spring creates")
    return arguments


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_spring_with_tls_and_scram_survives_kills(context, protocol):
    spring = Application(context, "SpringOrders", clients.spring_jars())
    cluster, settings = secured_cluster(context)
    arguments = start_spring(spring, cluster, settings, protocol)
    orders, parcels = context.close_at_end(Feed(cluster, "orders", 6, 20)), context.close_at_end(Feed(cluster, "parcels", 3, 5))
    invoices, outcomes = context.close_at_end(Reader(cluster, "invoices")), context.close_at_end(Reader(cluster, "shipped", "parcels-dlt"))

    def progress():  # includes a rollback and a dead letter
        for output, count in ((invoices, orders.count + 50), (outcomes, parcels.count + 10)):
            output.wait_for(count, orders.check, parcels.check, spring.check)

    progress()
    slow_down_and_recover(cluster, "invoices", progress)
    delete_and_undelete(cluster, "invoices", invoices, orders, 60, progress)
    for broker in cluster.brokers.values():
        kill_and_restart(cluster, broker, progress)
    spring.process.kill9()
    spring.start(*arguments)
    progress()

    ordered, sent = orders.finish(), parcels.finish()
    wait_for_offsets(cluster, "billing", "orders", ordered)
    wait_for_offsets(cluster, "shipping", "parcels", sent)
    invoices.wait_for(ordered, spring.check)
    outcomes.wait_for(sent, spring.check)
    assert_same_by_key([(int(record.key), record.value.decode()) for record in invoices.confirmed(cluster)],
                       [(n % 6, f"invoice {n}") for n in range(ordered)])
    # Retry topics keep no order, so each parcel is a key of its own.
    assert_same_by_key([(int(record.value), record.topic) for record in outcomes.confirmed(cluster)],
                       [(n, "shipped" if n % 10 else "parcels-dlt") for n in range(sent)])
    written = sum(len(rdkafka.read_to_end(cluster, "invoices", index, "read_uncommitted")[0]) for index in range(3))
    assert written - ordered >= ordered // 50, "the log lacks the invoices that were rolled back"
    assert answer(cluster, "group", "describe", "billing")[0]["type"] == protocol


def test_spring_continues_in_a_restored_cluster(context):
    spring, store = Application(context, "SpringOrders", clients.spring_jars()), Store(context)
    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES).start()
    start_spring(spring, cluster, {"bootstrap-servers": cluster.bootstrap})
    feeds = [context.close_at_end(Feed(cluster, "orders", 6, 40)), context.close_at_end(Feed(cluster, "parcels", 3, 10))]
    context.close_at_end(Reader(cluster, "invoices")).wait_for(100, spring.check)
    point = destroy_after_a_point(cluster, store, spring.process)
    for feed in feeds:
        feed.close()

    cluster = Cluster(context, ["moldau"] * 3, controller=None, properties=PROPERTIES, formatted=False, prefix="restored").start()
    store.call(cluster, "restore", f"--at {point}")
    start_spring(spring, cluster, {"bootstrap-servers": cluster.bootstrap})
    orders, parcels = ([int(value) for index in range(count) for value in values(cluster, index, topic=topic)]
                       for topic, count in (("orders", 6), ("parcels", 3)))
    wait_for_offsets(cluster, "billing", "orders", len(orders))
    wait_for_offsets(cluster, "shipping", "parcels", len(parcels))
    invoices, outcomes = context.close_at_end(Reader(cluster, "invoices")), context.close_at_end(Reader(cluster, "shipped", "parcels-dlt"))
    invoices.wait_for(len(orders), spring.check)
    outcomes.wait_for(len(parcels), spring.check)
    assert_same_by_key([(int(record.key), record.value.decode()) for record in invoices.confirmed(cluster)],
                       [(n % 6, f"invoice {n}") for n in orders])
    assert_same_by_key([(int(record.value), record.topic) for record in outcomes.confirmed(cluster)],
                       [(n, "shipped" if n % 10 else "parcels-dlt") for n in parcels])
