"""The metrics that clients push (KIP-714) appear in /metrics."""
import gzip

from harness import rdkafka
from harness.admin_port import metrics
from harness.cases import case
from harness.client import Connection
from harness.commands import answer, moldau, send
from harness.processes import Process
from harness.telemetry import field, gauge, push_body, telemetry_node
from harness.waiting import wait_until
from kafka import kafka

UNSUPPORTED_VERSION, INVALID_RECORD, TELEMETRY_TOO_LARGE = 35, 87, 118
ACCEPTED = 'moldau_telemetry_pushes_total{error="NONE"}'


def started(context, properties=None):
    return telemetry_node(context, properties, "moldau").start()


def series(node, prefix="kafka_client_", *labels):
    return {name: value for name, value in metrics(node).items() if name.startswith(prefix) and all(label in name for label in labels)}


def push(node, payload, client_id="raw", **fields):
    with Connection(node.port) as connection:
        subscription = connection.call("GetTelemetrySubscriptions", 0, {}, client_id)
        return connection.call("PushTelemetry", 0, push_body(subscription, payload, **fields), client_id)["error_code"]


def subscribe(node, *settings):
    moldau(node, "config", "alter", "client-metrics", "apps", "--set=interval.ms=200", *(f"--set={each}" for each in settings))
    wait_until(lambda: any(row["value"] == "200" for row in answer(node, "config", "describe", "client-metrics", "apps")), 30, "the subscription")


@case()
def telemetry_needs_its_key_and_nothing_else(context):
    off, on = context.new_broker(kind="moldau", folder="off").start(), started(context)
    without, with_key = ({api["api_key"] for api in node.call("ApiVersions", 0, {})["api_keys"]} for node in (off, on))
    assert with_key - without == {71, 72}
    assert [off.call(api, 0, {})["error_code"] for api in ("GetTelemetrySubscriptions", "PushTelemetry")] == [UNSUPPORTED_VERSION] * 2
    assert not series(off, "moldau_telemetry_")

    def requested():
        response = on.call("GetTelemetrySubscriptions", 0, {})
        return response["requested_metrics"], response["push_interval_ms"]
    assert requested() == (["*"], 30_000)
    subscribe(on, "metrics=a,b")
    wait_until(lambda: requested() == (["a", "b"], 200), 30, "the new subscription")
    moldau(on, "config", "alter", "client-metrics", "apps", "--delete=metrics", "--delete=interval.ms")
    wait_until(lambda: requested() == (["*"], 30_000), 30, "the built-in subscription")


@case()
def telemetry_series_are_escaped_and_bounded(context):
    node = started(context, {"telemetry.max.series": "3", "telemetry.max.bytes": "2000"})
    assert push(node, gauge(b"x 1\nup", 7, topic=b'"} 1\n\xff\\', client_id=b"other"), 'a"b') == 0
    ((name, value),) = series(node).items()
    assert name.startswith(r'kafka_client_x_1_up{client_id="a\"b",client_instance_id="') and value == 7
    assert name.endswith(r'",topic="\"} 1\\n\\xff\\"}'), name

    good, padding = gauge(b"good", 1), field(15, bytes(500_000))
    assert push(node, good + good[:-1]) == INVALID_RECORD
    assert push(node, good + padding) == TELEMETRY_TOO_LARGE
    assert push(node, gzip.compress(good + padding), compression_type=1) == TELEMETRY_TOO_LARGE
    assert series(node) == {name: 7}

    assert push(node, b"".join(gauge(b"m%d" % i, i) for i in range(10))) == 0
    own = metrics(node)
    assert (len(series(node)), own["moldau_telemetry_series"], own["moldau_telemetry_dropped_points_total"], own[ACCEPTED]) == (3, 3, 8, 2)
    node.stop()


@case()
def telemetry_of_librdkafka_follows_the_subscription(context):
    node = started(context)
    rdkafka.create(node, "orders")
    subscribe(node, "metrics=org.apache.kafka.producer.", "match=client_id=shop-.*")
    producers = [rdkafka.producer(node, client_id=name) for name in ("other", "shop-1")]
    for producer in producers:
        producer.produce("orders", b"v")
        assert producer.flush(30) == 0
    wait_until(lambda: metrics(node)[ACCEPTED] >= 3, 30, "three pushes")
    assert series(node, "kafka_client_producer_connection_creation_total")
    wait_until(lambda: any(0 < ms < 30_000 for ms in series(node, "kafka_client_producer_node_request_latency_max").values()), 30, "a latency")
    assert series(node, "kafka_client_producer_node_request_latency_avg", 'client_id="shop-1"', 'node_id="1"')
    assert series(node, "moldau_telemetry_client_info", 'client_software_name="confluent-kafka-python"')
    assert not series(node, "kafka_client_", 'client_id="other"')

    subscribe(node, "metrics=org.apache.kafka.producer.connection.")
    wait_until(lambda: not series(node, "kafka_client_producer_node_"), 30, "a push for the changed subscription")
    assert series(node, "kafka_client_producer_connection_creation_rate")
    node.stop()


@case(full=True)
def telemetry_of_java_counts_every_consumed_record(context):
    node = started(context, {"group.initial.rebalance.delay.ms": "0"})
    rdkafka.create(node, "orders")
    subscribe(node, "metrics=*", "match=client_software_name=apache-kafka-java")
    arguments = ["--bootstrap-server", node.bootstrap, "--topic", "orders", "--group", "billing", "--from-beginning"]
    consumer = Process(kafka.tool_command("console-consumer", arguments), context.folder / "consumer.log")

    def consumed():
        return sum(series(node, "kafka_client_consumer_fetch_manager_records_consumed_total", 'group_id="billing"', 'topic="orders"').values())
    for total in (5, 10):
        send(node, "orders", range(5))
        wait_until(lambda total=total: consumed() == total, 60, lambda: f"the count in {series(node)}")
    consumer.terminate()
    assert consumed() == 10 and metrics(node)["moldau_telemetry_dropped_points_total"] == 0


@case()
def telemetry_keeps_the_totals_and_lags_of_a_client_with_1000_partitions(context):
    node = started(context)
    names = (b"records.lead", b"records.lead.min", b"records.lag.max", b"records.lag.avg", b"records.lag")
    payload = b"".join(gauge(name, 1, topic=b"t" * 200, partition=b"%d" % index) for name in names for index in range(1000))
    assert len(payload) > 1 << 20 and push(node, gzip.compress(payload + gauge(b"rate", 1)), compression_type=1) == 0
    assert [len(series(node, f"kafka_client_{name}{{")) for name in ("rate", "records_lag")] == [1, 1000]
