"""What schema validation adds to the CPU of the load `app`. Both topics are on one node, and take turns."""
import dataclasses
import functools
import json
import struct
import time
from collections.abc import Callable
from typing import Any

from app_client import LIBRDKAFKA, Application
from figures import Figure, Setting
from figures_app import CONSUMERS, PARTITIONS, RATE, watch
from subjects import new_subject
from harness.batches import varint
from harness.messages import uvarint
from harness.registry import Registry

STAMP = b"0" * 17
ITEM = {"sku": "A-1000-XL", "name": "Größentabelle für Hosen", "count": 3, "price": 12.5, "gift": True}
TYPES = {"sku": "string", "name": "string", "count": "int", "price": "double", "gift": "boolean"}
JSON_TYPES = {"string": "string", "int": "integer", "double": "number", "boolean": "boolean"}
SIZES = {"small": (6, RATE), "large": (600, RATE // 10)}  # items of a record, and records a second


@dataclasses.dataclass(frozen=True)
class Format:
    schema: Any
    encode: Callable[[int], bytes]  # an order with STAMP, and so many items


def _avro(items: int) -> bytes:
    texts = [str(ITEM[name]).encode() for name in ("sku", "name")]
    item = b"".join(varint(len(text)) + text for text in texts) + varint(3) + struct.pack("<d?", 12.5, True)
    return bytes(varint(len(STAMP)) + STAMP + varint(items) + item * items + b"\0")


def _protobuf(items: int) -> bytes:
    def sized(number: int, data: bytes) -> bytes:
        return bytes(uvarint(number << 3 | 2) + uvarint(len(data)) + data)
    item = sized(1, str(ITEM["sku"]).encode()) + sized(2, str(ITEM["name"]).encode()) + b"\x18\x03\x21" + struct.pack("<d", 12.5) + b"\x28\x01"
    return b"\0" + sized(1, STAMP) + sized(2, item) * items


def _json(items: int) -> bytes:
    return json.dumps({"sent": STAMP.decode(), "items": [ITEM] * items}, ensure_ascii=False, separators=(",", ":")).encode()


FORMATS = {
    "avro": Format({"type": "record", "name": "Order", "fields": [{"name": "sent", "type": "string"}, {"name": "items", "type": {
        "type": "array", "items": {"type": "record", "name": "Item",
                                   "fields": [{"name": name, "type": kind} for name, kind in TYPES.items()]}}}]}, _avro),
    "protobuf": Format('syntax = "proto3"; message Order { string sent = 1; repeated Item items = 2; }'
                       "message Item { string sku = 1; string name = 2; int32 count = 3; double price = 4; bool gift = 5; }", _protobuf),
    "json": Format({"type": "object", "properties": {"sent": {"type": "string"}, "items": {"type": "array", "items": {
        "type": "object", "required": list(TYPES), "properties": {name: {"type": JSON_TYPES[kind]} for name, kind in TYPES.items()}}}}}, _json),
}


def _cpu_per_record(subject: Any, topic: str, value: bytes, rate: int, secs: float) -> float:
    frame = ",".join(part.hex() for part in value.split(STAMP))
    with Application(LIBRDKAFKA, subject.bootstrap, topic, rate, CONSUMERS, settings={"value.frame": frame}) as application:
        time.sleep(LIBRDKAFKA.warmup_s)
        window = watch(subject, secs)
        return window.values(application.finish())["cpu"]


def _ratios(name: str, size: str, setting: Setting) -> dict[str, list[float]]:
    if "moldau" not in setting.subjects:
        return {}
    options, registry, (items, rate) = vars(setting.options), Registry(), SIZES[size]
    subject = new_subject("moldau", setting.folder, registry.key())
    try:
        subject.start()
        subject.create("plain", PARTITIONS)
        subject.create("checked", PARTITIONS, {"confluent.value.schema.validation": "true"})
        value = struct.pack(">bi", 0, registry.register("checked-value", FORMATS[name].schema, name.upper())) + FORMATS[name].encode(items)
        turns = [[_cpu_per_record(subject, topic, value, rate, options["secs"]) for topic in ("plain", "checked")] for _ in range(options["runs"])]
    finally:
        subject.stop()
    return {"moldau": [checked / plain for plain, checked in turns]}


FIGURES = [Figure(f"validation-{name}-{size}", f"the load of `app` with {size} records of {name}: CPU with schema validation", "times without",
                  functools.partial(_ratios, name, size), at_most=1.25 if (name, size) == ("avro", "small") else None, group="validation")
           for name in FORMATS for size in SIZES]
