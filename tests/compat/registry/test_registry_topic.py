"""The registry owns _schemas: how it takes the topic over, protects it, notices a loss, and hands it back."""
import json

from compat.healing.small_logs import flip_bit
from compat.mirror.mirroring import Mirror, node
from confluent_kafka import Consumer
from harness import rdkafka
from harness.broker import MOLDAU
from harness.cluster import Cluster
from harness.commands import answer, moldau, moldau_json, reasons
from harness.processes import run
from harness.registry import KEY, Registry, record, registry_cluster, registry_node
from harness.waiting import wait_until


def refusal(broker, *arguments, input=None):
    done = moldau(broker, *arguments, input=input, check=False)
    assert done.returncode == 1, done
    return done.stderr


def health_message(broker):
    """Waits until the health check reports the registry."""
    def find():
        verdicts.append(json.loads(moldau(broker, "cluster", "health", "--format", "json", check=False).stdout))
        return "schema_registry" in reasons(verdicts[-1]) and json.dumps(verdicts[-1])
    verdicts = []
    return wait_until(find, 30, lambda: f"the reason schema_registry: {verdicts[-1]}")


def test_it_is_off_by_default_and_leaves_the_topic_alone(context):
    broker = context.broker
    rdkafka.create(broker, "_schemas", config={"cleanup.policy": "compact"})
    assert KEY in refusal(broker, "schema", "list")
    moldau(broker, "produce", "_schemas", "--key-separator", "=", input=b"key=value\n")
    moldau(broker, "topic", "delete", "_schemas", "--yes")


def test_a_wrong_listener_is_refused_with_the_choices(context):
    broker = context.new_broker(kind="moldau")
    for value in ("127.0.0.1:8081", "CONTROLLER://:8081", "PLAINTEXT://host", f"PLAINTEXT://{broker.bootstrap}"):
        broker.properties[KEY] = value
        done = run([MOLDAU, "config", "check", broker.write_properties()])
        assert done.returncode == 1 and KEY in done.stdout + done.stderr, done


def test_a_starting_broker_closes_connections_so_that_clients_try_another(context):
    cluster, registry = Cluster(context, ["moldau"] * 3, controller=None, formatted=False), Registry()
    alone = cluster.brokers[1]  # without a quorum, it does not finish its start
    alone.properties |= registry.key()
    alone.launch()

    def is_closed():
        try:
            raise AssertionError(registry.request("GET", "/subjects"))
        except ConnectionError as error:
            return not isinstance(error, ConnectionRefusedError)
    wait_until(is_closed, 30, "a connection that is closed without a response")


def test_health_reports_a_topic_that_cannot_be_created(context):
    broker, _ = registry_node(context, {"offsets.topic.replication.factor": "3"})
    refusal(broker, "schema", "list", "--timeout", "0.5")
    assert "offsets.topic.replication.factor" in health_message(broker)


def test_an_export_of_the_cluster_leaves_it_out(context):
    broker, registry = registry_node(context)
    registry.register("a", "int")
    exported = moldau(broker, "export")
    assert "_schemas" not in exported.stdout and "moldau schema export" in exported.stderr


def test_nothing_can_remove_its_records_until_it_is_turned_off(context):
    broker, registry = registry_node(context)
    assert registry.register("a", "int") == 1
    for line in ("topic delete _schemas -y", "topic alter _schemas --partitions 2", "config alter topic _schemas --set cleanup.policy=delete",
                 "config alter topic _schemas --delete flush.messages", "produce _schemas --key-separator ="):
        assert "schema registry" in refusal(broker, *line.split(), input=b"key=value\n"), line
    trim = {"topics": [{"name": "_schemas", "partitions": [{"partition_index": 0, "offset": 1}]}], "timeout_ms": 5000}
    assert broker.call("DeleteRecords", 2, trim)["topics"][0]["partitions"][0]["error_code"] == 17  # INVALID_TOPIC_EXCEPTION

    broker.stop()
    del broker.properties[KEY]
    broker.start()
    assert answer(broker, "schema", "show", "a")["id"] == 1  # it stays on without a listener
    assert "moldau.schema.registry.listener" in moldau(broker, "features", "disable", "--feature", "moldau.registry.version").stderr
    moldau(broker, "topic", "delete", "_schemas", "--yes")


def test_a_takeover_waits_for_a_suitable_topic_and_for_the_old_registry(context):
    broker, registry = registry_node(context, {"group.initial.rebalance.delay.ms": "0"})
    rdkafka.create(broker, "_schemas")
    assert "cleanup.policy=compact" in health_message(broker)

    old = Consumer({"bootstrap.servers": broker.bootstrap, "group.id": "schema-registry"})
    old.subscribe(["_schemas"])
    wait_until(lambda: old.poll(0.1) or old.assignment(), 30, "the old registry to join its group")
    wait_until(lambda: "Another schema registry is running" in health_message(broker), 30, "the second obstacle")
    moldau(broker, "config", "alter", "topic", "_schemas", "--set", "cleanup.policy=compact")
    assert "Another schema registry is running" in health_message(broker)

    old.close()
    assert registry.register("a", "int") == 1
    wait_until(lambda: moldau(broker, "cluster", "health", check=False).returncode == 0, 30, "a healthy cluster")


def test_a_mirrored_topic_is_taken_over_after_its_promotion(context):
    source, old = registry_node(context, folder="source")
    assert [old.register("a", record("A", *fields)) for fields in ((), ("x",))] == [1, 2]
    new = Registry()
    mirror = Mirror(context, source, node(context, "target", new.key())).create("--topics", "_schemas")
    mirror.until_equal()
    mirror.run("promote")
    assert [new.register("a", record("A", *fields)) for fields in (("x",), ("x", "y"))] == [2, 3]
    mirror.target.stop()
    mirror.target.start()
    assert new.register("b", "int") == 4


def test_a_killed_node_continues_by_itself(context):
    broker, registry = registry_node(context)
    assert registry.register("a", "int") == 1
    broker.kill9()
    broker.make_crash_unclean()
    broker.start()
    assert [registry.register("a", "int"), registry.register("b", "string")] == [1, 2]


def test_skipping_the_last_records_stops_changes_until_the_next_id_is_set(context):
    broker, registry = registry_node(context)
    assert [registry.register("a", "int"), registry.register("b", "string")] == [1, 2]
    segment = next((broker.data / "_schemas-0").glob("*.log"))
    flip_bit(segment, segment.read_bytes().rindex(b"string"))
    moldau_json(broker, "storage scrub _schemas", 1)
    moldau(broker, "storage", "skip", "_schemas", "--partition", "0", "--offsets", "3-4", "--yes")
    broker.stop()
    broker.start()
    status, response = registry.try_register("c", "long")
    assert status == 500 and "moldau schema resume" in response["message"], response
    assert registry.register("a", "int") == 1
    assert "offset 3" in health_message(broker)
    moldau(broker, "schema", "resume", "--next-id", "100")
    assert registry.register("c", "long") == 100


def test_an_unclean_election_stops_changes(context):
    cluster, registries = registry_cluster(context)
    assert registries[1].register("a", "int") == 1
    cluster.in_sync("_schemas", 3)
    cluster.brokers[3].stop()
    assert registries[1].register("b", "string") == 2
    for number in (1, 2):
        cluster.brokers[number].stop()
    stale = cluster.brokers[3].start()
    moldau(stale, "elect", "unclean", "_schemas")
    cluster.brokers[1].start()  # it serves nothing below min.insync.replicas
    assert registries[3].register("a", "int") == 1
    assert "elected uncleanly" in health_message(stale)
    assert registries[3].try_register("c", "long")[0] == 500
