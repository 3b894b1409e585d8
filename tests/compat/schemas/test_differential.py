"""Seeded values, valid or not, through Moldau and through Python's protobuf and fastavro.

What Moldau writes, they accept and encode alike. What they write, Moldau shows so that it encodes to the same value again."""
import base64
import io
import json
import random

import fastavro
import pytest
from google.protobuf import any_pb2, descriptor_pb2, descriptor_pool, duration_pb2, field_mask_pb2, json_format, message_factory
from google.protobuf import struct_pb2, timestamp_pb2, wrappers_pb2
from harness.commands import lines, moldau
from harness.console import Console
from harness.schema_registry import Registry, framed

SCALARS = [None, True, False, 0, 1, -1, 7, 2**31 - 1, 2**31, -2**31 - 1, 2**32, 2**63 - 1, 2**63, -2**63, -2**63 - 1, 2**64,
           1.5, -0.0, 0.1, 1e39, 1e-50,
           "", "a", "é\n", "7", " 7", "+7", "1.5", "0x1", "NaN", "nan", "-Infinity", "true", "A", "B",
           "YQ==", "-_8", "Y", "a.bC,d", "a_b", "1.5s", "-0.25s",
           "315576000001s", "2025-03-01T14:30:00.5+01:00", "0001-01-01T00:00:00Z", "0000-01-01T00:00:00Z",
           "2025-02-30T00:00:00Z", "01-03-25T14:30:00Z"]
OBJECTS = [{}, [], {"seconds": 1}, {"int32": 1}, {"@type": "a/All", "sint64": -1}, {"@type": "a/Other"},
           {"@type": "a/google.protobuf.Duration", "value": "1s"}]
Field = descriptor_pb2.FieldDescriptorProto
KNOWN = {"Any": any_pb2, "Duration": duration_pb2, "FieldMask": field_mask_pb2, "Struct": struct_pb2, "Value": struct_pb2,
         "Timestamp": timestamp_pb2, "Int64Value": wrappers_pb2, "BytesValue": wrappers_pb2}


def any_value(dice, shape):
    """Mostly of that shape."""
    shape = shape if dice.random() < 0.9 else dice.choice(["one", "list", "map"])
    if shape == "list":
        return [any_value(dice, "one") for _ in range(dice.randint(1, 2))]
    if shape == "map":
        return {key: any_value(dice, "one") for key in dice.sample(["1", "-2", "0", "k"], dice.randint(1, 2))}
    return dice.choice(SCALARS + OBJECTS)


class Protobuf:
    kind, prefix = "PROTOBUF", b"\0"

    def __init__(self):
        self.pool, modules = descriptor_pool.DescriptorPool(), list(dict.fromkeys(KNOWN.values()))
        file = descriptor_pb2.FileDescriptorProto(name="all.proto", syntax="proto3", dependency=[each.DESCRIPTOR.name for each in modules])
        file.enum_type.add(name="E", value=[{"name": "A", "number": 0}, {"name": "B", "number": 1}])
        message = file.message_type.add(name="All", oneof_decl=[{"name": "choice"}])
        types = {name[5:].lower(): {"type": number} for name, number in Field.Type.items() if name != "TYPE_GROUP"}
        types["enum"]["type_name"], types["message"]["type_name"] = ".E", ".All"
        types |= {name.lower(): {"type": Field.TYPE_MESSAGE, "type_name": ".google.protobuf." + name} for name in KNOWN}
        for name, kind in types.items():
            entry = message.nested_type.add(name=f"{name.capitalize()}MapEntry", options={"map_entry": True}, field=[
                {"name": "key", "number": 1, "type": Field.TYPE_SINT32}, {"name": "value", "number": 2, **kind}])
            message.field.add(name=name, **kind)
            message.field.add(name=name + "_list", label=Field.LABEL_REPEATED, **kind)
            message.field.add(name=name + "_map", label=Field.LABEL_REPEATED, type=Field.TYPE_MESSAGE, type_name=".All." + entry.name)
        for name, kind in types.items():
            message.field.add(name=name + "_one", oneof_index=0, **kind)
        for number, field in enumerate(message.field, 1):
            field.number = number
        for module in modules:
            self.pool.AddSerializedFile(module.DESCRIPTOR.serialized_pb)
        self.pool.Add(file)
        self.All = message_factory.GetMessageClass(self.pool.FindMessageTypeByName("All"))
        self.schema, self.names = base64.b64encode(file.SerializeToString()).decode(), [field.name for field in message.field]

    def encode(self, value):
        return json_format.ParseDict(value, self.All(), descriptor_pool=self.pool).SerializeToString(deterministic=True)

    def canonical(self, payload):
        return self.All.FromString(payload).SerializeToString(deterministic=True)


class Avro:
    kind, prefix = "AVRO", b""

    def __init__(self):
        types = {name: name for name in ("boolean", "int", "long", "float", "double", "string")}
        types |= {f"{name}_{shape}": {"type": kind, key: name}
                  for name in types for shape, kind, key in (("list", "array", "items"), ("map", "map", "values"))}
        types["enum"] = {"type": "enum", "name": "E", "symbols": ["A", "B"]}
        self.parsed = {"type": "record", "name": "All",
                       "fields": [{"name": name, "type": ["null", kind], "default": None} for name, kind in types.items()]}
        self.schema, self.names = json.dumps(self.parsed), list(types)

    def encode(self, value):
        [(name, given)] = value.items()
        text = json.dumps(given)  # Moldau's documented spellings, as Python has them
        if name.startswith(("float", "double")):
            text = text.replace('"NaN"', "NaN").replace('"-Infinity"', "-Infinity")
        if name.startswith(("int", "long")):
            text = text.replace("-0.0", "0")
        out = io.BytesIO()
        fastavro.schemaless_writer(out, self.parsed, {name: json.loads(text)})
        return out.getvalue()

    def canonical(self, payload):
        return payload


@pytest.mark.parametrize("count", [1000, pytest.param(20_000, marks=pytest.mark.full)])
@pytest.mark.parametrize("library", [Protobuf, Avro])
def test_moldau_agrees_with(context, library, count):
    other, dice, registry = library(), random.Random(count), context.close_at_end(Registry())
    head = framed(registry.register("t-value", other.schema, other.kind), other.prefix)
    node = context.new_broker({"moldau.schema.registry.url": registry.url}).start()
    for topic in "t", "theirs", "again":
        moldau(node, "topic", "create", topic, "--partitions", "1")

    def stored(topic):
        values = [base64.b64decode(record["value_base64"]) if "value_base64" in record else record["value"].encode()
                  for record in lines(node, topic, "-e")]
        return [other.canonical(value.removeprefix(head)) for value in values]
    accepted, console = [], Console(node)
    for name in dice.choices(other.names, k=count):
        value = {name: any_value(dice, name.partition("_")[2])}
        body = json.dumps({"value": {"json": json.dumps(value)}})
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {console.token}"}
        response = console.raw("POST", "/api/v1/topics/t/records", headers, body)
        assert response.status == 200 or name in str(response.json()), value
        accepted += [value] * (response.status == 200)
    expected = [other.encode(value) for value in accepted]
    assert count / 10 < len(accepted) < count / 2
    assert not [value for value, ours, theirs in zip(accepted, stored("t"), expected, strict=True) if ours != theirs]

    if library is Protobuf:  # joined messages are merged
        expected += [b"".join(dice.choices(expected, k=20)) for _ in range(count // 10)]
    records = "".join(json.dumps({"value_base64": base64.b64encode(head + payload).decode()}) + "\n" for payload in expected)
    moldau(node, "produce", "theirs", "--input", "json", input=records.encode())
    shown = lines(node, "theirs", "-e", "--value-format", "schema", "--schema-registry", registry.url)
    exact = [(record["value"], payload) for record, payload in zip(shown, expected, strict=True) if "note" not in record["value_schema"]]
    assert len(exact) >= len(accepted)
    moldau(node, "produce", "again", "--schema-registry", registry.url, "--value-subject", "t-value",
           input="".join(json.dumps(value) + "\n" for value, _ in exact).encode())
    assert stored("again") == [other.canonical(payload) for _, payload in exact]
