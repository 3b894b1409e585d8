"""Client telemetry (KIP-714): nodes that collect it, and OTLP payloads."""
import struct

from kafka import kafka

from . import ROOT
from .processes import run


def telemetry_node(context, properties=None, kind=None, folder="broker"):
    """Not started. Apache Kafka advertises the APIs only with a plugin."""
    node = context.new_broker(properties, kind, folder)
    if node.kind == "moldau":
        node.properties["telemetry.enable"] = "true"
        return node
    plugin = context.folder / f"{folder}-plugin"
    run(["javac", "-proc:none", "-cp", f"{kafka.fetch()}/*", "-d", plugin, ROOT / "tests/compat/java/ParsingReporter.java"], check=True)
    node.plugins = (plugin,)
    node.properties["metric.reporters"] = "ParsingReporter"
    return node


def field(number, content):
    """A length-delimited protobuf field with a number below 16."""
    head, size = [number << 3 | 2], len(content)
    while size > 127:
        head.append(size & 127 | 128)
        size >>= 7
    return bytes([*head, size]) + content


def gauge(name, value, **attributes):
    """MetricsData with one point; several can be concatenated. The name and the attributes' values are bytes."""
    point = struct.pack("<Bd", 4 << 3 | 1, value)
    point += b"".join(field(7, field(1, key.encode()) + field(2, field(1, text))) for key, text in attributes.items())
    return field(1, field(2, field(2, field(1, name) + field(5, field(1, point)))))


def push_body(subscription, metrics, **fields):
    """`subscription` is a response to GetTelemetrySubscriptions."""
    assert subscription["error_code"] == 0, subscription
    return {key: subscription[key] for key in ("client_instance_id", "subscription_id")} | {"metrics": metrics, **fields}
