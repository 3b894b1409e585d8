"""`moldau consume` reads what Confluent's serializers write, and their deserializers read what `moldau produce` writes."""
import datetime
import decimal
import json
import uuid

from harness import rdkafka
from harness.cases import case
from harness.commands import lines, moldau
from harness.schema_registry import Registry, framed
from harness.venv import require
from compat.schemas.shop_messages import LINE, LINE_JSON, ORDER, ORDER_JSON, PROTOS, Key


def avro_record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def logical(kind, name, **more):
    return {"type": kind, "logicalType": name, **more}


def confluent(module=""):
    return require("confluent_kafka.schema_registry" + module)


class Peer:
    """Confluent's client, with a registry and a node."""

    def __init__(self, context):
        self.node = context.broker
        self.registry = context.close_at_end(Registry())
        self.client = confluent().SchemaRegistryClient({"url": self.registry.url})
        self.options = ("--schema-registry", self.registry.url)

    def reference(self, name, subject, schema):
        self.client.register_schema(subject, schema)
        return confluent().SchemaReference(name, subject, 1)

    def round_trip(self, topic, serialize, deserialize, pairs, *produce_options):
        """Each pair is a Python value and its JSON. The output of consume is the input of produce."""
        field = require("confluent_kafka.serialization").SerializationContext
        rdkafka.create(self.node, topic)
        messages = []
        for value, _ in pairs:
            where = field(topic, "value", [])
            messages.append({"value": serialize(value, where), "headers": where.headers})
        rdkafka.produce_all(self.node, topic, messages)
        printed = moldau(self.node, "consume", topic, "-e", "--format", "json", *self.options).stdout
        assert [json.loads(line).get("value", line) for line in printed.splitlines()] == [shown for _, shown in pairs]
        moldau(self.node, "produce", topic, "--input", "json", "--value-subject", f"{topic}-value", *self.options, *produce_options,
               input=printed.encode())
        ours = rdkafka.read(self.node, topic, len(pairs), offset=len(pairs), fetch_wait_max_ms=10)
        assert [deserialize(message.value(), field(topic, "value", message.headers())) for message in ours] == [value for value, _ in pairs]


@case()
def avro_makes_a_round_trip_with_confluents_serializers(context):
    peer, schema, avro = Peer(context), confluent().Schema, confluent(".avro")
    country = peer.reference("shop.Country", "country", schema(json.dumps({"type": "enum", "name": "shop.Country", "symbols": ["AT", "CZ"]}), "AVRO"))
    address = peer.reference("shop.Address", "shop/address +č",
                             schema(json.dumps(avro_record("shop.Address", country="shop.Country")), "AVRO", [country]))
    moment = datetime.datetime(2023, 11, 14, 22, 13, 20, 123000, datetime.UTC)
    fields = {  # the type, the value and its JSON
        "id": ("long", -2**63, -2**63),
        "text": ("string", 'čaj "\x1b},', 'čaj "\x1b},'),
        "ratio": ("double", 0.1, 0.1),
        "raw": ("bytes", b"\x00\xff", "AP8="),
        "price": (logical("bytes", "decimal", precision=25, scale=2), decimal.Decimal("-12345678901234567890.05"), "-12345678901234567890.05"),
        "day": (logical("int", "date"), datetime.date(1969, 12, 31), "1969-12-31"),
        "time": (logical("int", "time-millis"), moment.time(), "22:13:20.123"),
        "placed": (logical("long", "timestamp-millis"), moment, "2023-11-14T22:13:20.123Z"),
        "paid": (logical("long", "timestamp-micros"), moment.replace(microsecond=1), "2023-11-14T22:13:20.000001Z"),
        "trace": (logical("string", "uuid"), uuid.UUID(int=7), str(uuid.UUID(int=7))),
        "to": (["null", "shop.Address"], {"country": "CZ"}, {"country": "CZ"}),
        "mixed": ({"type": "array", "items": ["null", "long", "string"]}, [None, 5, "5"], [None, 5, "5"]),
        "lines": ({"type": "map", "values": avro_record("Line", gift="boolean")}, {"tea": {"gift": True}}, {"tea": {"gift": True}}),
    }
    types, value, shown = ({name: columns[i] for name, columns in fields.items()} for i in range(3))
    order = schema(json.dumps(avro_record("shop.Order", **types)), "AVRO", [address])
    pairs = [(value, shown), (value | {"to": None}, shown | {"to": None}), (None, None)]
    peer.round_trip("avro", avro.AvroSerializer(peer.client, order), avro.AvroDeserializer(peer.client), pairs)
    peer.round_trip("raw", avro.AvroSerializer(peer.client, '"bytes"'), avro.AvroDeserializer(peer.client), [(b"\x00\xff", "AP8=")])


@case()
def protobuf_makes_a_round_trip_with_confluents_serializers(context):
    peer, protobuf = Peer(context), confluent(".protobuf")
    in_header = {"schema.id.serializer": confluent().header_schema_id_serializer}
    for topic, value, shown, settings, options in (("first", Key(region="eu"), {"region": "eu"}, {}, ()),
                                                   ("second", ORDER, ORDER_JSON, {}, ("--value-message", "Order")),
                                                   ("nested", LINE, LINE_JSON, in_header, ("--value-message", "shop.Order.Line"))):
        serialize = protobuf.ProtobufSerializer(type(value), peer.client, settings)
        peer.round_trip(topic, serialize, protobuf.ProtobufDeserializer(type(value), {}, peer.client), [(value, shown)], *options)
    assert any(path.startswith("/schemas/guids/") for path in peer.registry.requests)

    # Python registers descriptors. Java registers text, and Confluent's server returns it.
    peer.registry.register("money", (PROTOS / "shop/money.proto").read_text(), "PROTOBUF")
    money = {"name": "shop/money.proto", "subject": "money", "version": 1}
    schema_id = peer.registry.register("text", (PROTOS / "shop/order.proto").read_text(), "PROTOBUF", [money])
    rdkafka.produce_all(peer.node, "second", [{"value": framed(schema_id, b"\x02\x02" + ORDER.SerializeToString())}])
    last = lines(peer.node, "second", "-e", *peer.options)[-1]
    assert (last["value"], last["value_schema"]) == (ORDER_JSON, {"format": "protobuf", "id": schema_id, "message": "shop.Order"})


@case()
def json_schema_makes_a_round_trip_with_confluents_serializers(context):
    peer, schema, serdes = Peer(context), confluent().Schema, confluent(".json_schema")
    address = peer.reference("address.json", "address", schema(json.dumps({"type": "object", "required": ["city"]}), "JSON"))
    properties = {"id": {"type": "integer"}, "to": {"oneOf": [{"type": "null"}, {"$ref": "address.json"}]}}
    order = schema(json.dumps({"title": "Order", "type": "object", "properties": properties}), "JSON", [address])
    values = [{"id": 10**30 + 1, "to": {"city": "Plzeň", "value": [1.5, "\\"]}}, {"id": 2, "to": None}]
    deserialize = serdes.JSONDeserializer(None, schema_registry_client=peer.client)
    peer.round_trip("json", serdes.JSONSerializer(order, peer.client), deserialize, [(value, value) for value in values])
    refused = moldau(peer.node, "produce", "json", "--value-subject", "json-value", *peer.options, input=b'{"to":{}}', check=False)
    assert refused.returncode == 1 and "line 1: cannot encode the value" in refused.stderr, refused
