"""Requests of client telemetry (KIP-714), from a user without any ACL. Each request has a client instance of its own."""
import gzip
import uuid

from harness.bodies_admin import METRICS
from harness.telemetry import field, gauge, push_body
from harness.topics import alter_configs
from harness.waiting import wait_until
from pair import Row

USER = "nobody"
MAX_BYTES = 1000
PROPERTIES = {"telemetry.max.bytes": str(MAX_BYTES)}
GET, PUSH = "GetTelemetrySubscriptions", "PushTelemetry"
POINT = gauge(b"a.b", 1.5, topic=b"orders")
# Moldau unpacks eight times as much as Kafka (docs/features/telemetry.md).
LARGEST, TOO_LARGE, TOO_LARGE_UNPACKED = (field(15, b"x" * (size - 3)) for size in (MAX_BYTES, MAX_BYTES + 1, 8 * MAX_BYTES + 1))
SUBSCRIPTIONS = {
    "part-of-the-id": {"metrics": "*", "interval.ms": "100", "match": "client_id=ra"},
    "one-condition-fails": {"metrics": "*", "match": "client_id=raw,client_software_name=other"},
    "slow": {"metrics": "a.", "interval.ms": "3600000"},
    "matches": {"metrics": "a.", "interval.ms": "200000",
                "match": r"client_id=(?i)(?:RAW),client_software_name=unknown,client_source_address=127\.0\.0\.1,client_source_port=\d+"},
}


def prepare(side):
    for name, values in SUBSCRIPTIONS.items():
        alter_configs(side.broker.port, name, values, METRICS)
    wait_until(lambda: side.prepare(GET, 0, {})["push_interval_ms"] == 200_000, 30, "the last subscription")
    side.log_in(USER)


def instance(_, name):
    return {"client_instance_id": uuid.uuid5(uuid.NAMESPACE_OID, name)}


def push(*earlier, metrics=POINT, **fields):
    """`earlier`: the fields of the pushes that precede it."""
    def body(side, name):
        side.known[name] = side.connection.call(GET, 0, instance(side, name))
        for each in earlier:
            side.connection.call(PUSH, 0, push_body(side.known[name], POINT, **each))
        return push_body(side.known[name], metrics, **fields)
    return body


AFTERWARDS = ((GET, 0, instance), (PUSH, 0, lambda side, name: push_body(side.known[name], POINT)))
VALUES = {"compression_type": (-128, -1, 0, 1, 2, 3, 4, 5, 127), "metrics": (b"", b"\0", POINT[:-1], POINT * 2, LARGEST, TOO_LARGE),
          "client_instance_id": (uuid.UUID(int=0), uuid.UUID(int=1))}
ZIPPED = VALUES | {"metrics": (b"", gzip.compress(POINT)[:15], *map(gzip.compress, (b"", POINT[:-1], LARGEST, TOO_LARGE_UNPACKED)))}
ROWS = [
    Row(GET, instance, {"client_instance_id": (uuid.UUID(int=1), uuid.UUID(int=77))}, again=True, then=((GET, 0, instance),)),
    Row(GET, lambda *_: {}, label="a new instance", plain=True, unequal={"subscription_id"}),
    Row(PUSH, lambda side, name: instance(side, name) | {"metrics": POINT}, label="an unknown instance", again=True, then=((GET, 0, instance),)),
    Row(PUSH, push(), VALUES, again=True, then=AFTERWARDS),
    Row(PUSH, push(metrics=gzip.compress(POINT), compression_type=1), ZIPPED, again=True, then=AFTERWARDS, label="compressed"),
    Row(PUSH, push({}), VALUES, again=True, then=AFTERWARDS, label="too early"),
    Row(PUSH, push({}, terminating=True), VALUES, again=True, then=AFTERWARDS, label="the last one"),
    Row(PUSH, push({"terminating": True}), VALUES, again=True, then=AFTERWARDS, label="after the last one"),
]
