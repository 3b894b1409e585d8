"""Brokers keep records out that do not match their schemas: docs/features/schema-validation.md."""
import json

import pytest
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import SerializationContext
from compat.recovery.undoing import Store
from harness import bodies, rdkafka, topics
from harness.admin_port import metrics
from harness.batches import batch
from harness.commands import moldau
from harness.registry import record, registry_cluster, registry_node
from harness.schema_registry import framed
from harness.waiting import wait_until

INVALID_RECORD, NOT_ENOUGH_REPLICAS = 87, 19
ON = {"confluent.value.schema.validation": "true"}
ORDER = record("Order", "note", namespace="shop")
GOOD, BAD = b"\x02x", b"\x02\xff"


def produce(node, values, topic="orders", **named):
    """The error code, and the errors of the records by their index."""
    (response,) = node.call("Produce", 9, bodies.produce(topic, batch(values, **named)))["responses"][0]["partition_responses"]
    return response["error_code"], {each["batch_index"]: each["batch_index_error_message"] for each in response["record_errors"]}


def validating_node(context, configs=None):
    node, registry = registry_node(context)
    topics.create_on(node, "orders", [1], configs=ON | (configs or {}))
    return node, registry


@pytest.mark.parametrize("compression", ["producer", "zstd"])
def test_each_guilty_record_is_named_with_its_fault(context, compression):
    node, registry = validating_node(context, {"compression.type": compression})
    own, other = registry.register("orders-value", ORDER), registry.register("other-value", "string")
    values = [framed(own, GOOD), framed(own, BAD), None, b"plain", framed(99, GOOD), framed(other, GOOD), framed(own, GOOD * 2)]
    for gzip in False, True:
        assert produce(node, values, gzip=gzip) == (INVALID_RECORD, {
            1: f'the value does not match schema {own}: field "note": the string is not UTF-8', 3: "the value has no schema id",
            4: "the value names schema 99, but the registry has no such schema",
            5: f'the value names schema {other}, which is not registered under the subject "orders-value"',
            6: f"the value does not match schema {own}: 2 bytes follow the value"})
    assert metrics(node)['moldau_schema_invalid_records_total{topic="orders"}'] == 10
    moldau(node, "schema", "delete", "orders-value", "--yes")
    assert registry.register("orders-value", "string") == other
    assert produce(node, [framed(own, GOOD), None, framed(other, GOOD)], gzip=True) == (0, {})
    assert [message.value() for message in rdkafka.read(node, "orders", 3)] == [framed(own, GOOD), None, framed(other, GOOD)]


def test_the_second_mode_only_counts_and_logs(context):
    node, registry = validating_node(context, {"moldau.schema.validation.mode": "log"})
    assert produce(node, [b"plain", framed(registry.register("orders-value", ORDER), BAD)]) == (0, {})
    assert metrics(node)['moldau_schema_invalid_records_total{topic="orders"}'] == 2
    wait_until(lambda: "orders-0: accepted a record that fails schema validation: the value has no schema id" in node.log.read_text(), 10, "the log")


def test_a_restore_copies_records_unchecked(context):
    (node, _), store = registry_node(context), Store(context)
    topics.create_on(node, "orders", [1])
    assert produce(node, [b"plain"]) == (0, {})
    topics.alter_configs(node.port, "orders", ON)
    store.take(node)
    store.call(node, "restore", "--topic orders --as copy")
    assert produce(node, [b"plain"], "copy")[0] == INVALID_RECORD and rdkafka.read(node, "copy", 1)[0].value() == b"plain"


def test_keys_and_record_names(context):
    strategy = "io.confluent.kafka.serializers.subject.{}Strategy"
    node, registry = validating_node(context, {"confluent.key.schema.validation": "true",
                                               "confluent.key.subject.name.strategy": strategy.format("RecordName"),
                                               "confluent.value.subject.name.strategy": strategy.format("TopicRecordName")})
    key = framed(registry.register("shop.Order", ORDER), GOOD)
    events = registry.register("orders-shop.Paid", 'syntax = "proto3"; package shop; message Sent {} message Paid {}', "PROTOBUF")
    paid = framed(events, b"\x02\x02")
    assert produce(node, [paid], key=key) == produce(node, [paid]) == (0, {})
    assert "orders-shop.Sent" in produce(node, [paid, framed(events, b"\0")], key=key)[1][1]
    assert produce(node, [paid], key=b"7")[1] == {0: "the key has no schema id"}


def test_a_value_that_takes_too_much_work_is_refused_and_a_large_one_is_not(context):
    node, registry = validating_node(context)
    registry.call("PUT", "config", body={"compatibility": "NONE"})
    nulls = registry.register("orders-value", {"type": "array", "items": "null"})
    numbers = registry.register("orders-value", {"items": {"minimum": 0}}, "JSON")
    assert "too much work" in produce(node, [framed(nulls, b"\xfe" * 8 + b"\x01\0")])[1][0]
    assert produce(node, [framed(numbers, json.dumps([1] * 50_000).encode())], gzip=True) == (0, {})


def test_confluents_serializer_with_the_guid_in_a_header(context):
    node, registry = validating_node(context)
    write = AvroSerializer(SchemaRegistryClient({"url": registry.url}), json.dumps(ORDER), conf={"schema.id.serializer": header_schema_id_serializer})
    where, errors = SerializationContext("orders", "value", []), []
    value = write({"note": "a note"}, where)
    producer = rdkafka.producer(node, enable_idempotence=True, log_level=0)
    for sent in value, BAD, value:
        producer.produce("orders", sent, headers=where.headers, on_delivery=lambda error, _: errors.append(error and error.code()))
        assert producer.flush(30) == 0
    assert errors == [None, INVALID_RECORD, None]
    message = rdkafka.read(node, "orders", 2)[1]
    read = AvroDeserializer(SchemaRegistryClient({"url": registry.url}))
    assert read(message.value(), SerializationContext("orders", "value", message.headers())) == {"note": "a note"}
    moldau(node, "produce", "orders", input=b'{"note":"a note"}\n')
    assert moldau(node, "consume", "orders", "--decode", "--exit").stdout.splitlines() == ['{"note":"a note"}'] * 3


def test_without_the_registry_known_schemas_pass_and_others_wait_in_order(context):
    cluster, registries = registry_cluster(context)
    topics.create_on(cluster.brokers[1], "_schemas", [2], configs={"cleanup.policy": "compact"})
    topics.create_on(cluster.brokers[1], "orders", [1], configs=ON)
    known, unknown = (registries[1].register("orders-value", record("Order", name)) for name in "ab")
    assert produce(cluster.brokers[1], [framed(known, GOOD)]) == (0, {})
    cluster.brokers[2].kill9()
    assert produce(cluster.brokers[1], [framed(unknown, GOOD)]) == (NOT_ENOUGH_REPLICAS, {})
    assert [produce(cluster.brokers[1], [framed(known, payload)])[0] for payload in (GOOD, BAD)] == [0, INVALID_RECORD]
    producer = rdkafka.producer(cluster.brokers[1], enable_idempotence=True, batch_num_messages=1, log_level=0)
    values = [framed(unknown if n == 3 else known, b"\x02%d" % n) for n in range(10)]
    for value in values:
        producer.produce("orders", value)
    assert len(rdkafka.read(cluster.brokers[1], "orders", 3, offset=2)) == 3
    cluster.brokers[2].start()
    assert producer.flush(60) == 0
    assert [message.value() for message in rdkafka.messages_to_end(cluster.brokers[1], "orders")][2:] == values
