"""Mutated payloads through a broker's validation, and through fastavro, protobuf and jsonschema.

A format's `stricter` has the reasons for which Moldau may refuse what the library accepts. It may accept nothing that the library refuses."""
import base64
import collections
import io
import json
import random

import fastavro
import jsonschema
import pytest
from google.protobuf import descriptor_pb2, descriptor_pool, message, message_factory
from harness import bodies, topics
from harness.batches import batch
from harness.registry import registry_node
from harness.schema_registry import framed

Field = descriptor_pb2.FieldDescriptorProto
PER_BATCH = 500


def mutated_bytes(dice, data):
    data = bytearray(data)
    for _ in range(dice.choice([1, 1, 1, 2, 4])):
        at, byte = dice.randrange(len(data) + 1), dice.choice([0, 1, 2, 0x7f, 0x80, 0xff, dice.randrange(256), dice.randrange(32, 127)])
        data[at:at + dice.choice([0, 1, 1, 1, 1, 3])] = dice.choice([b"", *[bytes([byte])] * 5])
    return bytes(data)


class Avro:
    kind, prefix = "AVRO", b""
    schema = {"type": "record", "name": "Order", "fields": [{"name": name, "type": kind} for name, kind in {
        "count": "int", "time": "long", "paid": "boolean", "rate": "float", "sum": "double", "note": ["null", "string"], "raw": "bytes",
        "state": {"type": "enum", "name": "State", "symbols": ["A", "B", "C"]}, "hash": {"type": "fixed", "name": "Hash", "size": 3},
        "tags": {"type": "map", "values": "int"}, "parts": {"type": "array", "items": "Order"}}.items()]}
    stricter = ("bytes follow", "not a boolean", "fit into an int", "has no index -", "wrong size", "invalid number")

    def __init__(self):
        self.parsed = fastavro.parse_schema(self.schema)

    def value(self, dice, depth=0):
        return {"count": dice.choice([0, -2**31, 300]), "time": dice.getrandbits(62), "paid": dice.random() < 0.5, "rate": 0.5, "sum": dice.random(),
                "note": dice.choice([None, "né €", "plain text"]), "raw": dice.randbytes(3), "state": dice.choice("ABC"), "hash": b"abc",
                "tags": {"k": 1, "l": 70_000}, "parts": [self.value(dice, 1) for _ in range(0 if depth else dice.randrange(3))]}

    def payload(self, dice):
        out = io.BytesIO()
        fastavro.schemaless_writer(out, self.parsed, self.value(dice))
        return mutated_bytes(dice, out.getvalue())

    def accepts(self, payload):
        try:
            fastavro.schemaless_reader(io.BytesIO(payload), self.parsed)
        except (EOFError, IndexError, ValueError, OverflowError, MemoryError):
            return False
        return True


class Protobuf:
    kind, prefix, stricter = "PROTOBUF", b"\0", ("is not of type",)

    def __init__(self):
        file = descriptor_pb2.FileDescriptorProto(name="order.proto", syntax="proto3")
        order = file.message_type.add(name="Order", enum_type=[{"name": "State", "value": [{"name": "A", "number": 0}]}])
        order.nested_type.add(name="TagsEntry", options={"map_entry": True},
                              field=[{"name": "key", "number": 1, "type": Field.TYPE_STRING},
                                     {"name": "value", "number": 2, "type": Field.TYPE_INT32}])
        for name in "int32", "sint64", "bool", "float", "double", "fixed32", "string", "bytes":
            for label, suffix in (Field.LABEL_OPTIONAL, ""), (Field.LABEL_REPEATED, "s"):
                order.field.add(name=f"a_{name}{suffix}", type=Field.Type.Value(f"TYPE_{name.upper()}"), label=label)
        order.field.add(name="state", type=Field.TYPE_ENUM, type_name=".Order.State")
        order.field.add(name="tags", type=Field.TYPE_MESSAGE, type_name=".Order.TagsEntry", label=Field.LABEL_REPEATED)
        order.field.add(name="parts", type=Field.TYPE_MESSAGE, type_name=".Order", label=Field.LABEL_REPEATED)
        for number, field in enumerate(order.field, 1):
            field.number = number
        self.schema = base64.b64encode(file.SerializeToString()).decode()
        built = descriptor_pool.DescriptorPool().AddSerializedFile(file.SerializeToString())
        self.order = message_factory.GetMessageClass(built.message_types_by_name["Order"])

    def value(self, dice, depth=0):
        values = {"int32": -1, "sint64": dice.getrandbits(62), "bool": True, "float": 0.5, "double": dice.random(), "fixed32": 7,
                  "string": "né €", "bytes": b"\xff"}
        fields = {f"a_{name}": value for name, value in values.items()} | {f"a_{name}s": [value] * 2 for name, value in values.items()}
        return self.order(**dict(dice.sample(list(fields.items()), 6)), state=1, tags={"k": 1},
                          parts=[self.value(dice, 1) for _ in range(0 if depth else dice.randrange(3))])

    def payload(self, dice):
        return mutated_bytes(dice, self.value(dice).SerializeToString())

    def accepts(self, payload):
        try:
            self.order.FromString(payload)
        except message.DecodeError:
            return False
        return True


class Json:
    kind, prefix, stricter = "JSON", b"", ("range of a double",)
    schema = {"$schema": "http://json-schema.org/draft-07/schema#", "type": "object", "required": ["id", "state"],
              "additionalProperties": False, "properties": {
        "id": {"type": "integer", "minimum": 1}, "state": {"enum": ["new", "paid"]}, "code": {"type": "string", "pattern": "^[A-Z]{2}[0-9]+$"},
        "note": {"oneOf": [{"type": "null"}, {"type": "string", "maxLength": 12}]}, "sum": {"type": "number", "exclusiveMaximum": 1000},
        "tags": {"type": "array", "uniqueItems": True, "items": {"type": "string"}},
        "parts": {"type": "array", "maxItems": 2, "items": {"$ref": "#"}}}}

    def __init__(self):
        self.validator = jsonschema.Draft7Validator(self.schema)

    def value(self, dice, depth=0):
        value = {"id": dice.randint(1, 999), "state": "new", "code": "DE17", "note": dice.choice([None, "né €", "plain text"]), "sum": 12.5,
                 "tags": ["a", "b"], "parts": [self.value(dice, 1) for _ in range(0 if depth else dice.randrange(3))]}
        if dice.random() < 0.3:
            value[dice.choice([*value, "other"])] = dice.choice([None, 0, 1.0, 1000, True, "paid", "x" * 13, [], ["a", "a"], {}])
        return value

    def payload(self, dice):
        text = json.dumps(self.value(dice), ensure_ascii=dice.random() < 0.5).encode()
        return mutated_bytes(dice, text) if dice.random() < 0.6 else text

    def accepts(self, payload):
        try:
            return self.validator.is_valid(json.loads(payload.decode()))
        except ValueError:
            return False


@pytest.mark.parametrize("count", [PER_BATCH, pytest.param(10_000, marks=pytest.mark.full)])
def test_validation_agrees_with_the_libraries(context, count):
    node, registry = registry_node(context)
    for form in Avro(), Protobuf(), Json():
        dice, seen = random.Random(1), collections.Counter()
        topics.create_on(node, form.kind, [1], configs={"confluent.value.schema.validation": "true"})
        schema_id = registry.register(f"{form.kind}-value", form.schema, form.kind)
        for _ in range(count // PER_BATCH):
            payloads = [form.payload(dice) for _ in range(PER_BATCH)]
            response = node.call("Produce", 9, bodies.produce(form.kind, batch([framed(schema_id, form.prefix + each) for each in payloads])))
            errors = response["responses"][0]["partition_responses"][0]["record_errors"]
            faults = {each["batch_index"]: each["batch_index_error_message"] for each in errors}
            for index, payload in enumerate(payloads):
                if form.accepts(payload) == (index not in faults):
                    seen["both refuse" if index in faults else "both accept"] += 1
                    continue
                reasons = [reason for reason in form.stricter if reason in faults.get(index, "")]
                assert reasons, (form.kind, payload, faults.get(index))
                seen[reasons[0]] += 1
        print(f"  {count} of {form.kind}: {dict(seen)}")
        assert min(seen["both accept"], seen["both refuse"]) > count / 10
